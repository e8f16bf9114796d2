// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/local_message.hpp"

#include <caf/detail/message_data.hpp>
#include <caf/detail/pretty_type_name.hpp>
#include <caf/local_actor.hpp>
#include <caf/sec.hpp>
#include <caf/type_erased_value.hpp>

#include <array>
#include <span>
#include <string>

namespace troupe::local_message {
namespace {

constexpr std::size_t aligned(std::size_t size) {
  constexpr auto step = alignof(std::max_align_t);
  return (size + step - 1) / step * step;
}

caf::message message_of(std::span<const argument> arguments);

/// One part on its own, which CAF asks for when it joins or splits messages.
class single_part final : public caf::type_erased_value {
public:
  explicit single_part(caf::message message) : message_(std::move(message)) {}

  void* get_mutable() override { return message_.get_mutable(0); }
  const void* get() const override { return message_.at(0); }
  caf::rtti_pair type() const override { return message_.type(0); }
  std::string stringify() const override { return message_.stringify(0); }
  caf::type_erased_value_ptr copy() const override { return std::make_unique<single_part>(message_); }
  caf::error load(caf::deserializer&) override { return caf::sec::unknown_type; }
  caf::error save(caf::serializer&) const override { return caf::sec::unknown_type; }

private:
  caf::message message_; // copies itself before it is changed
};

/// The parts of a message. Their values follow the object in the same allocation.
template <class Tuple>
class parts : public Tuple {
public:
  parts() = default;
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts() override {
    for (std::size_t at = 0; at < count_; ++at)
      parts_[at].type->destroy(parts_[at].value);
  }

  /// The allocation is larger than the object, so the sized form must not be used.
  static void operator delete(void* memory) {
    ::operator delete(memory);
  } // NOLINT(misc-new-delete-overloads)

  void fill(std::byte* space, std::span<const argument> arguments) {
    for (const auto& [type, value, is_movable] : arguments) {
      (is_movable ? type->move : type->copy)(space, value);
      parts_[count_++] = {type, space, false};
      token_ = caf::add_to_type_token(token_, type->number);
      space += aligned(type->size);
    }
  }

  std::size_t size() const noexcept override { return count_; }
  std::uint32_t type_token() const noexcept override { return token_; }
  const void* get(std::size_t at) const noexcept override { return parts_[at].value; }
  void* get_mutable(std::size_t at) override { return parts_[at].value; }
  caf::rtti_pair type(std::size_t at) const noexcept override {
    const auto& type = *parts_[at].type;
    return {type.number, type.number == 0 ? type.info : nullptr};
  }
  std::string stringify(std::size_t at) const override {
    return caf::detail::pretty_type_name(*parts_[at].type->info);
  }
  using Tuple::copy;
  caf::type_erased_value_ptr copy(std::size_t at) const override {
    return std::make_unique<single_part>(message_of({&parts_[at], 1}));
  }
  using Tuple::load;
  using Tuple::save;
  caf::error load(std::size_t, caf::deserializer&) override { return caf::sec::unknown_type; }
  caf::error save(std::size_t, caf::serializer&) const override { return caf::sec::unknown_type; }

protected:
  std::span<const argument> to_copy() const { return {parts_.data(), count_}; }
  caf::message move_to_message() {
    auto arguments = parts_;
    for (auto& part : arguments)
      part.is_movable = true;
    return message_of({arguments.data(), count_});
  }

private:
  std::array<argument, parts_max> parts_{};
  std::size_t count_ = 0;
  std::uint32_t token_ = caf::make_type_token<>();
};

template <class Holder, class... Options>
Holder* allocate(std::span<const argument> arguments, Options&&... options) {
  auto size = aligned(sizeof(Holder));
  for (const auto& part : arguments)
    size += aligned(part.type->size);
  auto* memory = static_cast<std::byte*>(::operator new(size));
  std::unique_ptr<Holder> holder{::new (memory) Holder(std::forward<Options>(options)...)};
  holder->fill(memory + aligned(sizeof(Holder)), arguments);
  return holder.release();
}

/// A message in a mailbox.
class element final : public caf::mailbox_element, public parts<caf::type_erased_tuple> {
public:
  element(caf::strong_actor_ptr from, caf::message_id id) : mailbox_element(std::move(from), id, {}) {}

  caf::type_erased_tuple& content() override { return *this; }
  const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override { return move_to_message(); }
  caf::message copy_content_to_message() const override { return message_of(to_copy()); }
};

/// A message that has been taken out of its mailbox, for example to pass it on.
class shared_parts final : public parts<caf::detail::message_data> {
public:
  using parts::copy;
  shared_parts* copy() const override { return allocate<shared_parts>(to_copy()); }
};

caf::message message_of(std::span<const argument> arguments) {
  caf::intrusive_ptr<caf::detail::message_data> data{allocate<shared_parts>(arguments), false};
  return caf::message{caf::detail::message_data::cow_ptr{std::move(data)}};
}

} // namespace

caf::mailbox_element_ptr make(caf::strong_actor_ptr sender, caf::message_id id,
                              std::initializer_list<argument> arguments) {
  return caf::mailbox_element_ptr{allocate<element>(arguments, std::move(sender), id)};
}

void send_request(caf::local_actor& self, caf::actor_control_block* receiver, const caf::duration& timeout,
                  caf::message_id id, std::initializer_list<argument> arguments) {
  if (!receiver)
    return self.eq_impl(id.response_id(), self.ctrl(), self.context(),
                        caf::make_error(caf::sec::invalid_argument));
  receiver->enqueue(make(self.ctrl(), id, arguments), self.context());
  self.request_response_timeout(timeout, id);
}

} // namespace troupe::local_message
