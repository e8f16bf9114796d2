// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/random_calls.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/http/json/table_json.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <limits>

namespace troupe::lab {
namespace {

/// The sorts of unusual values that a run sends. One sort can hide what another would find: after an extreme
/// deposit, no payment overdraws the account. So three of four runs do without one sort.
struct unusual_values {
  explicit unusual_values(std::uint64_t seed)
    : strings(seed % 4 != 1), extremes(seed % 4 != 2), omissions(seed % 4 != 3) {}

  bool strings;
  bool extremes; ///< Of numbers, and of the lengths of vectors.
  bool omissions;
};

/// Draws one message. Ordinary values are small, and an ordinary string is one of the workload's keys, so
/// that calls often meet each other.
class message_drawer {
public:
  message_drawer(durable::user& user, unusual_values allowed)
    : user_(user), allowed_(allowed), is_ordinary_(user.number(0, 2) != 0) {}

  boost::json::value draw_table(const durable::table_schema& table, unsigned depth) {
    boost::json::object json;
    for (const auto* field : table.fields()) {
      const auto& type = *field->type();
      const auto name = field->name()->str();
      const bool is_optional = !field->required() && !table.object->is_struct();
      if (type.base_type() == reflection::UType || (is_optional && is_left_out(type, depth)))
        continue;
      if (type.base_type() != reflection::Union) {
        json[name] =
          durable::is_sequence(type) ? draw_items(table, type, depth) : draw_item(table, type, depth);
      } else if (const auto* member = draw_member(table, type, depth)) {
        json[name + "_type"] = member->name()->str();
        json[name] = draw_table(table.nested(*member->union_type()), depth + 1);
      }
    }
    return json;
  }

private:
  // Schemas can be recursive. Beyond either limit, a message gets only what its schema requires.
  static constexpr unsigned depth_max = 3;
  static constexpr std::size_t bytes_max = durable::message_max / 16;
  static constexpr std::size_t value_bytes = 16; // A guess at the size of a value, without its text.

  bool is_full(unsigned depth) const { return depth >= depth_max || bytes_ >= bytes_max; }
  bool is_unusual(bool is_allowed, std::int64_t one_in) {
    return is_allowed && !is_ordinary_ && bytes_ < bytes_max && user_.number(1, one_in) == 1;
  }
  template <class Items>
  auto one_of(const Items& items) {
    const auto count = static_cast<std::int64_t>(items.size());
    return items[static_cast<flatbuffers::uoffset_t>(user_.number(0, count - 1))];
  }

  bool is_left_out(const reflection::Type& type, unsigned depth) {
    // A handler sees a missing string as an empty one.
    const bool is_string = type.base_type() == reflection::String;
    return is_full(depth) || is_unusual(allowed_.omissions && (allowed_.strings || !is_string), 3);
  }

  /// Returns null if the union has no member but NONE.
  const reflection::EnumVal* draw_member(const durable::table_schema& owner, const reflection::Type& type,
                                         unsigned depth) {
    std::vector<const reflection::EnumVal*> members;
    for (const auto* member : *owner.enum_of(type)->values())
      if (member->value() != 0)
        members.push_back(member);
    if (members.empty())
      return nullptr;
    if (!is_full(depth))
      return one_of(members);
    // A tree whose branches are required unions only ends if its leaves are chosen.
    return std::ranges::min(members, {}, [&](const reflection::EnumVal* member) {
      return std::ranges::count_if(owner.nested(*member->union_type()).fields(), [](const auto* field) {
        const auto base = field->type()->base_type();
        return field->required() && (base == reflection::Union || base == reflection::Obj);
      });
    });
  }

  boost::json::value draw_items(const durable::table_schema& owner, const reflection::Type& type,
                                unsigned depth) {
    boost::json::array items;
    if (type.base_type() == reflection::Array) {
      while (items.size() < type.fixed_length())
        items.push_back(draw_item(owner, type, depth));
      return items;
    }
    // More than a byte can count, and few enough that a turn may send a message for each item.
    const auto count = is_unusual(allowed_.extremes, 4) ? user_.number(257, 500) : user_.number(0, 3);
    while (std::ssize(items) < count && !is_full(depth))
      items.push_back(draw_item(owner, type, depth));
    return items;
  }

  boost::json::value draw_item(const durable::table_schema& owner, const reflection::Type& type,
                               unsigned depth) {
    bytes_ += value_bytes;
    const auto item = durable::item_type(type);
    if (item == reflection::Obj)
      return draw_table(owner.nested(type), depth + 1);
    if (item == reflection::String)
      return boost::json::string{is_unusual(allowed_.strings, 2) ? draw_odd_string() : user_.key()};
    if (item == reflection::Bool)
      return user_.number(0, 1) == 1;
    if (const auto* names = owner.enum_of(type))
      return boost::json::string{one_of(*names->values())->name()->str()};
    return durable::with_scalar(item, [this]<class Number>(Number) { return draw_number<Number>(); });
  }

  template <class Number>
  boost::json::value draw_number() {
    using limits = std::numeric_limits<Number>;
    if (!is_unusual(allowed_.extremes, 2))
      return user_.number(0, 9) == 0 ? user_.number(limits::is_signed ? -1 : 0, 0) : user_.number(1, 100);
    if constexpr (limits::is_integer)
      return one_of(std::array{limits::lowest(), limits::max()});
    else
      return one_of(std::array<double, 4>{limits::lowest(), limits::max(), limits::denorm_min(), 0.1});
  }

  std::string draw_odd_string() {
    using namespace std::string_view_literals;
    // The last two have letters of 2, 3 and 4 bytes, a byte order mark, and an accent without a letter.
    static constexpr std::array odd{" "sv, "a\0b"sv, "../\"'\\%s{}<\n"sv, "\u00e4\u20ac\U0001f3ad"sv,
                                    "\ufeff\u0301"sv};
    const auto choice = user_.number(0, 2);
    if (choice == 0)
      return {};
    if (choice == 1)
      return std::string{one_of(odd)};
    const auto size = one_of(std::array<std::size_t, 3>{durable::key_max, durable::key_max + 1, 5'000});
    bytes_ += size;
    return std::string(size, 'x');
  }

  durable::user& user_;
  unusual_values allowed_;
  bool is_ordinary_; // Such a message has no unusual value at all.
  std::size_t bytes_ = 0;
};

/// Sends the messages in rounds, each of which has every message once, in a drawn order. If each call drew
/// its message freely, a short run could pass without having run some handler.
class random_caller {
public:
  random_caller(std::vector<callable_message> messages, std::uint32_t steps, std::uint64_t seed,
                random_stream rng)
    : messages_(std::move(messages)), calls_per_step_((messages_.size() + steps - 1) / steps), allowed_(seed),
      rng_(rng) {}

  void operator()(durable::user& caller) {
    std::vector<durable::call_record> unused;
    durable::user dice{rng_, caller.keys(), unused};
    for (std::size_t i = 0; i < calls_per_step_; ++i) {
      const auto message = next_message();
      const auto schema = durable::find_table(message.table).value();
      auto body = durable::table_from_json(schema, message_drawer{dice, allowed_}.draw_table(schema, 0));
      if (!body)
        throw std::logic_error{"the pattern random has drawn a wrong message: " + body.error().text};
      caller.call_with_bytes({std::string{message.kind}, dice.key()}, message.table, *std::move(body));
    }
  }

private:
  callable_message next_message() {
    sent_ %= messages_.size();
    std::swap(messages_[sent_], messages_[sent_ + rng_.below(messages_.size() - sent_)]);
    return messages_[sent_++];
  }

  std::vector<callable_message> messages_; // The first sent_ of them were sent in this round.
  std::size_t sent_ = 0;
  std::size_t calls_per_step_;
  unusual_values allowed_;
  random_stream rng_;
};

} // namespace

std::vector<callable_message> callable_messages(const std::vector<durable::kind>& kinds) {
  std::vector<callable_message> messages;
  for (const auto& each : kinds)
    for (const auto& handler : each.handlers)
      if (handler.is_callable())
        messages.push_back({each.name, handler.table});
  return messages;
}

std::function<void(durable::user&)> random_pattern(std::vector<callable_message> messages,
                                                   std::uint32_t steps, std::uint64_t seed,
                                                   random_stream rng) {
  return random_caller{std::move(messages), steps, seed, rng};
}

} // namespace troupe::lab
