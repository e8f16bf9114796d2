// SPDX-License-Identifier: BSD-3-Clause
// Encodes what the lambda of flow::with() returns, for the journal. type() is stored, too, so that a replay
// never reads the bytes as another type. unpack() passes each table to `read`, which migrates it.
#pragma once

#include "actors/durable/api/message.hpp"
#include "actors/durable/store/records.hpp"

#include <bit>

namespace troupe::durable {

/// This primary template is only chosen for a type that cannot be recorded, and explains the mistake.
template <class Value>
struct recorded_value {
  static_assert(from_schema<Value>,
                "troupe: the lambda of with() returns nothing, a table, a std::string, a number, a bool or "
                "an enum, or a std::optional or std::vector of these");
  static constexpr std::string_view table = done_table;
  static std::string type();
  static std::string pack(const Value&);
  static Value unpack(const std::string&, const auto& read);
};

template <class Value>
  requires(from_schema<Value> || std::is_same_v<Value, done>)
struct recorded_value<Value> : codec<Value> {
  static std::string type() { return std::string{codec<Value>::table}; }
  static Value unpack(const std::string& stored, const auto& read) {
    return read(stored, std::type_identity<Value>{});
  }
};

template <>
struct recorded_value<std::string> {
  static constexpr std::string_view table = done_table;
  static std::string type() { return "string"; }
  static std::string pack(std::string value) { return value; }
  static std::string unpack(std::string stored, const auto&) { return stored; }
};

template <class Value>
  requires(std::is_arithmetic_v<Value> || std::is_enum_v<Value>)
struct recorded_value<Value> {
  using widest = std::conditional_t<std::is_floating_point_v<Value>, double, std::int64_t>;
  static constexpr std::string_view table = done_table;

  static std::string type() {
    return (std::is_floating_point_v<Value> ? "float" : "int") + std::to_string(8 * sizeof(Value));
  }
  static std::string pack(Value value) {
    return big_endian(std::bit_cast<std::uint64_t>(static_cast<widest>(value)));
  }
  static Value unpack(const std::string& stored, const auto&) {
    return static_cast<Value>(std::bit_cast<widest>(number_in(stored)));
  }
};

template <class Value>
struct recorded_value<std::optional<Value>> {
  static constexpr std::string_view table = recorded_value<Value>::table;
  static std::string type() { return recorded_value<Value>::type() + '?'; }
  static std::string pack(const std::optional<Value>& value) {
    return value ? '+' + recorded_value<Value>::pack(*value) : "";
  }
  static std::optional<Value> unpack(const std::string& stored, const auto& read) {
    return stored.empty() ? std::nullopt
                          : std::optional<Value>{recorded_value<Value>::unpack(stored.substr(1), read)};
  }
};

template <class Value>
struct recorded_value<std::vector<Value>> {
  static constexpr std::string_view table = recorded_value<Value>::table;
  static std::string type() { return recorded_value<Value>::type() + "[]"; }
  static std::string pack(const std::vector<Value>& values) {
    std::string stored;
    for (const auto& each : values)
      append_key_text(stored, recorded_value<Value>::pack(each), false);
    return stored;
  }
  static std::vector<Value> unpack(std::string_view stored, const auto& read) {
    std::vector<Value> values;
    while (stored.size() >= 2)
      values.push_back(recorded_value<Value>::unpack(take_key_text(stored, false), read));
    return values;
  }
};

/// The tables that the flows of a kind record. A kind does not list them, so each use of with() adds its
/// table before main() begins. Otherwise the catalog would miss a change that makes a replay misread such a
/// table.
template <class Kind>
std::set<std::string_view>& recorded_tables() {
  static std::set<std::string_view> tables;
  return tables;
}
template <class Kind, class Recorded>
inline const bool is_recorded_by = recorded_tables<Kind>().insert(Recorded::table).second;

} // namespace troupe::durable
