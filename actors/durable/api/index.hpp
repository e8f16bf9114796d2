// SPDX-License-Identifier: BSD-3-Clause
// An index finds the actors of a kind by a value of their state (docs/guides/indexes.md).
#pragma once

#include "actors/durable/indexes/index_records.hpp"

#include <functional>

namespace troupe::durable {

/// Declares an index, which the kind lists in its `keeps`. `Getter` is a pointer to a member of the state, or
/// a lambda that takes the state. An actor for which the getter returns nullopt is not in the index.
template <class Getter>
struct index {
  std::string_view name;
  Getter value_of;
};
template <class Getter>
index(std::string_view, Getter) -> index<Getter>;

/// Converts a value of an index to its stored bytes.
template <class Value>
struct index_codec {
  static constexpr bool is_text = std::is_convertible_v<Value, std::string_view>;
  static_assert(
    is_text || std::is_arithmetic_v<Value> || std::is_enum_v<Value>,
    "troupe: the value of an index is a string, a number, a bool, an enum, or a std::optional of these");
  using value_type = std::conditional_t<is_text, std::string, Value>;
  using plain = typename std::conditional_t<std::is_enum_v<Value>, std::underlying_type<Value>,
                                            std::type_identity<Value>>::type;
  using widest = std::conditional_t<std::is_floating_point_v<plain>, double,
                                    std::conditional_t<std::is_signed_v<plain>, std::int64_t, std::uint64_t>>;

  static constexpr std::string_view type = is_text                           ? "string"
                                           : std::is_same_v<plain, bool>     ? "bool"
                                           : std::is_floating_point_v<plain> ? "float"
                                           : std::is_signed_v<plain>         ? "int"
                                                                             : "uint";

  static std::string pack(const auto& value) {
    return encode_indexed(static_cast<std::conditional_t<is_text, std::string_view, widest>>(value));
  }
  /// Returns an empty text for nullopt, which no value is encoded as.
  template <class Given>
  static std::string pack(const std::optional<Given>& value) {
    return value ? pack(*value) : "";
  }
};
template <class Value>
struct index_codec<std::optional<Value>> : index_codec<Value> {};

template <class Kind, class Getter>
using index_codec_of =
  index_codec<std::remove_cvref_t<std::invoke_result_t<const Getter&, const decltype(Kind::state)&>>>;

/// Asks for the actors whose value meets all conditions that are set.
template <class Value>
struct query {
  std::optional<Value> is = std::nullopt;
  std::optional<Value> from = std::nullopt;
  std::optional<Value> until = std::nullopt; ///< The first value that is not wanted.
  bool backward = false;                     ///< The largest value comes first.
  std::size_t limit = 100;                   ///< The most keys of a page, up to 1,000.
  std::string after = {};                    ///< The `next` of the page before.
};

template <class Kind, class Getter, class Value>
call_request request_for(const index<Getter>& by, const query<Value>& wanted) {
  using values = index_codec_of<Kind, Getter>;
  index_query encoded{values::pack(wanted.from), values::pack(wanted.until), wanted.after, wanted.limit,
                      wanted.backward};
  if (wanted.is)
    encoded.only(values::pack(wanted.is));
  return encoded.request(Kind::kind, by.name, values::type);
}

} // namespace troupe::durable
