// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/observed.hpp"

#include "actors/runtime/shell/error.hpp"

#include <caf/message.hpp>
#include <caf/system_messages.hpp>

#include <cxxabi.h>

#include <cstdlib>
#include <string_view>
#include <thread>
#include <typeindex>
#include <unordered_map>

namespace troupe {
namespace {

/// "troupe::flat<troupe::wire::Echo>" becomes "Echo".
std::string short_type_name(const std::type_info& type) {
  int failed = 0;
  const std::unique_ptr<char, decltype(&std::free)> full{
    abi::__cxa_demangle(type.name(), nullptr, nullptr, &failed), &std::free};
  std::string_view name = full ? full.get() : type.name();
  for (const std::string_view around : {"troupe::flat<", "troupe::batch<"})
    if (name.starts_with(around) && name.ends_with('>'))
      name = name.substr(around.size(), name.size() - around.size() - 1);
  if (name.find('<') == name.npos && name.rfind(':') != name.npos)
    name.remove_prefix(name.rfind(':') + 1);
  return std::string{name};
}

constexpr std::string_view system_message = "system message"; // of CAF itself

/// The name of a message is that of its last part: the others say where it comes from.
std::string name_of_message(const caf::type_erased_tuple& content) {
  if (content.empty())
    return "empty";
  const auto* type = content.type(content.size() - 1).second;
  if (!type)
    return std::string{system_message};
  static thread_local std::unordered_map<std::type_index, std::string> known; // demangling is slow
  auto& name = known[*type];
  if (name.empty())
    name = short_type_name(*type);
  return name;
}

/// A message of a trace in a mailbox. CAF asks for its content when the actor begins to handle it, and
/// destroys it afterwards.
class traced_message final : public caf::mailbox_element {
public:
  traced_message(caf::mailbox_element_ptr what, std::shared_ptr<const node_context> receiver, bool alone)
    : mailbox_element(std::move(what->sender), what->mid, std::move(what->stages)), what_(std::move(what)),
      receiver_(std::move(receiver)), alone_(alone) {
    const auto& cause = current_trace().context;
    span_.context = alone_ ? receiver_->traces->new_trace() : receiver_->traces->child_of(cause);
    span_.parent = alone_ ? 0 : cause.span;
    span_.what = trace_span::kind::consumer;
    span_.name = name_of_message(std::as_const(*what_).content());
    span_.actor = receiver_->name;
    span_.queued = receiver_->clock->now();
  }
  ~traced_message() override {
    if (!begun_ && span_.name == system_message)
      return; // such as a timeout that no longer matters
    span_.ended = receiver_->clock->now();
    if (begun_) {
      current_trace() = before_;
    } else {
      span_.begun = span_.ended;
      span_.failed = true;
      span_.why = "dropped: the actor has ended, or no longer waits for this answer";
    }
    receiver_->traces->add(std::move(span_));
  }

  caf::type_erased_tuple& content() override {
    begin();
    return what_->content();
  }
  const caf::type_erased_tuple& content() const override { return std::as_const(*what_).content(); }
  caf::message move_content_to_message() override {
    begin();
    return what_->move_content_to_message();
  }
  caf::message copy_content_to_message() const override { return what_->copy_content_to_message(); }

private:
  void begin() {
    if (std::exchange(begun_, true))
      return;
    span_.begun = receiver_->clock->now();
    before_ = std::exchange(current_trace(), {alone_ ? trace_context{} : span_.context, &span_});
  }

  const caf::mailbox_element_ptr what_;
  const std::shared_ptr<const node_context> receiver_;
  const bool alone_; // a sample: the messages that it causes are not recorded
  bool begun_ = false;
  trace_span span_;
  active_trace before_;
};

/// True for one in `every` calls on this thread.
bool sampled(std::uint64_t every) {
  static thread_local std::uint64_t skipped = 0;
  if (every == 0 || ++skipped < every)
    return false;
  skipped = 0;
  return true;
}

} // namespace

caf::mailbox_element_ptr traced(caf::mailbox_element_ptr what,
                                const std::shared_ptr<const node_context>& receiver) {
  const auto& cause = current_trace().context;
  const bool alone = !cause.valid();
  if (alone ? !sampled(receiver->traces->options().sample_every) : !receiver->traces->admit(cause))
    return what;
  return caf::mailbox_element_ptr{new traced_message{std::move(what), receiver, alone}};
}

caf::mailbox_element_ptr carry_out_fault(std::int64_t fault, const caf::actor_addr& in) {
  if (fault == actor_record::crash)
    return caf::make_mailbox_element(nullptr, caf::make_message_id(caf::message_priority::high), {},
                                     caf::exit_msg{in, crash_error("a user made it fail", {})});
  std::this_thread::sleep_for(std::chrono::milliseconds{fault});
  return nullptr;
}

void note_turn(const node_context& who, time_point begun) {
  if (!who.traces || who.clock->now() - begun < who.traces->options().slow)
    return;
  trace_span slow;
  slow.context = who.traces->new_trace();
  slow.name = "slow";
  slow.actor = who.name;
  slow.queued = slow.begun = begun;
  slow.ended = who.clock->now();
  who.traces->add(std::move(slow));
}

} // namespace troupe
