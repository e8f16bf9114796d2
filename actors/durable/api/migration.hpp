// SPDX-License-Identifier: BSD-3-Clause
// Decodes stored tables with the `migrate` functions of a kind (docs/decisions/0046-changes-of-schemas.md).
// The templates keep no state, so any thread may use them.
#pragma once

#include "actors/durable/api/message.hpp"

#include <map>

namespace troupe::durable {

// These two only serve to find the type of `old` among the overloads of a kind's `migrate`.
template <class Message, class Old>
Old old_message_in(void (*migrate)(Message&, const Old&));
template <class State, class Old, class Version>
Old old_state_in(void (*migrate)(State&, const Old&, Version));

/// The kind has a `static void migrate(Message& message, const Old& old)`. `Message` may also be a task.
template <class Kind, class Message>
concept migrates_message = requires {
  { old_message_in<Message>(&Kind::migrate) } -> from_schema;
};
template <class Kind, class Message>
using old_message_codec = codec<decltype(old_message_in<Message>(&Kind::migrate))>;

/// The kind has a `static void migrate(State& state, const Old& old, unsigned from_version)`. Here and below,
/// `State` may also be the value of an entry.
template <class Kind, class State = decltype(Kind::state)>
concept migrates_from_old_state = requires {
  { old_state_in<State>(&Kind::migrate) } -> from_schema;
};
template <class Kind, class State = decltype(Kind::state)>
using old_state_codec = codec<decltype(old_state_in<State>(&Kind::migrate))>;

/// The kind has a `static void migrate(State& state, unsigned from_version)`.
template <class Kind, class State = decltype(Kind::state)>
concept migrates_in_place = requires(State& state, std::uint32_t version) { Kind::migrate(state, version); };

template <class Kind>
constexpr std::uint32_t version_of() {
  if constexpr (requires { Kind::version; }) {
    static_assert(Kind::version >= 1, "troupe: the versions of a kind begin with 1");
    return static_cast<std::uint32_t>(Kind::version);
  } else {
    return 1;
  }
}

/// Decodes a message or a task. Letters have no version, so an older one is known by its deprecated fields.
template <class Kind, class Message>
Message read_message(std::string_view body) {
  auto message = codec<Message>::unpack(body);
  if constexpr (migrates_message<Kind, Message>)
    if (has_deprecated_value(codec<Message>::table, body))
      Kind::migrate(message, old_message_codec<Kind, Message>::unpack(body));
  return message;
}

/// Decodes a state or an entry. The migrated value is not stored here, so `migrate` runs again at each read
/// until a turn has stored the value.
template <class Kind, class State>
State read_state(std::string_view stored, std::uint32_t version) {
  static_assert(!migrates_in_place<Kind, State> || !migrates_from_old_state<Kind, State>,
                "troupe: the kind has two functions `migrate` for its state. Move all the work into the one "
                "that gets the old state");
  auto state = codec<State>::unpack(stored);
  if (version >= version_of<Kind>())
    return state;
  if constexpr (migrates_from_old_state<Kind, State>)
    Kind::migrate(state, old_state_codec<Kind, State>::unpack(stored), version);
  else if constexpr (migrates_in_place<Kind, State>)
    Kind::migrate(state, version);
  return state;
}

/// Throws if `body` has a value that the struct of `table` lacks. `current` is for the text.
void require_whole(std::string_view table, std::string_view current, std::string_view body);

/// Decodes the result of a flow's step like a message, but throws instead of losing a value.
template <class Kind, class Result>
Result read_result(std::string_view body) {
  auto result = read_message<Kind, Result>(body);
  if constexpr (migrates_message<Kind, Result>)
    require_whole(old_message_codec<Kind, Result>::table, codec<Result>::table, body);
  else if constexpr (from_schema<Result>)
    require_whole(codec<Result>::table, codec<Result>::table, body);
  return result;
}

/// Decodes a table that flow::with() has returned in this version of the kind. It may be the state or an
/// entry.
template <class Kind, class Table>
Table read_recorded(std::string_view body, std::uint32_t version) {
  if constexpr (migrates_from_old_state<Kind, Table>) {
    auto state = read_state<Kind, Table>(body, version);
    require_whole(old_state_codec<Kind, Table>::table, codec<Table>::table, body);
    return state;
  } else if constexpr (migrates_in_place<Kind, Table>) {
    auto state = read_result<Kind, Table>(body);
    if (version < version_of<Kind>())
      Kind::migrate(state, version);
    return state;
  } else {
    return read_result<Kind, Table>(body);
  }
}

/// Decodes an answer for a caller. An older version may have given that answer: it was kept for a repeated
/// call, its flow has ended before the upgrade, or the actor is still on an older worker. Throws instead of
/// losing a value.
template <class Kind, class Answer>
Answer read_answer(std::string_view body) {
  if constexpr (version_of<Kind>() == 1) {
    return codec<Answer>::unpack(body);
  } else if constexpr (version_of<Kind>() == 2 && migrates_from_old_state<Kind, Answer> &&
                       !migrates_message<Kind, Answer>) {
    // An answer has no version, so the `migrate` of a state only fits while there is one older version.
    auto answer = codec<Answer>::unpack(body);
    return has_deprecated_value(codec<Answer>::table, body) ? read_recorded<Kind, Answer>(body, 1) : answer;
  } else {
    return read_result<Kind, Answer>(body);
  }
}

/// Fills kind::migrated_results before main() begins, as a kind does not list the results of its steps.
template <class Kind>
std::map<std::string_view, std::string_view>& migrated_results() {
  static std::map<std::string_view, std::string_view> tables;
  return tables;
}
/// `Reader` is the kind that may have the `migrate`.
template <class Kind, class Reader, class Result, bool IsRecorded = false>
inline const bool is_result_of = [] {
  if constexpr (migrates_message<Reader, Result>)
    migrated_results<Kind>().emplace(codec<Result>::table, old_message_codec<Reader, Result>::table);
  if constexpr (IsRecorded && migrates_from_old_state<Reader, Result>) // This replaces no entry.
    migrated_results<Kind>().emplace(codec<Result>::table, old_state_codec<Reader, Result>::table);
  return true;
}();

} // namespace troupe::durable
