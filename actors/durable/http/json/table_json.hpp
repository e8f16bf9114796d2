// SPDX-License-Identifier: BSD-3-Clause
// Converts between JSON and the tables of a user's schema, so that HTTP clients and the command line need no
// FlatBuffers (docs/reference/http-api.md, "Durable actors"). The functions keep no state, and any thread may
// call them.
#pragma once

#include "actors/durable/http/json/table_schema.hpp"

#include <boost/json/value.hpp>

namespace troupe::durable {

/// Returns the encoded table. If the JSON does not fit the schema, the error names the field and says what it
/// must be.
expected<std::string, explained> table_from_json(const table_schema& table, const boost::json::value& json);

/// Like table_from_json(), for the body of a request. An empty body counts as {}.
expected<std::string, explained> table_from_text(const table_schema& table, std::string_view text);

/// Returns whether the enum was declared with `bit_flags`. Such an enum takes any number, as a combination of
/// flags has no name.
bool has_flags(const reflection::Enum& of);
/// Returns whether the type is a vector or an array of plain bytes, which a request may write as base64.
bool holds_bytes(const table_schema& owner, const reflection::Type& type);

/// How an answer writes the values that JSON has no type for.
enum class json_form : std::uint8_t {
  plain,  ///< Bytes are an array of numbers, and NaN and the infinities are null.
  base64, ///< Bytes are a string.
  /// For JavaScript, which has to find these values without the schema: `{"$bytes": BASE64}`,
  /// `{"$signed_bytes": BASE64}`, `{"$float": "NaN"}`, and `{"$integer": DIGITS}` from 2^53 on.
  tagged,
};

/// Returns the table as JSON, with all fields, including those that have their default. A deprecated
/// field is only included if `body` has a value for it. Returns nullopt if
/// `body` is not a valid table of this type. It is safe to pass damaged bytes.
std::optional<boost::json::value> table_to_json(const table_schema& table, std::string_view body,
                                                json_form form = json_form::plain);

/// Like table_to_json(), but finds the table by its name, and also knows `done` and `refusal`. Returns a JSON
/// null if this program has no such table, or if `body` is not valid.
boost::json::value message_to_json(std::string_view table, std::string_view body,
                                   json_form form = json_form::plain);

/// Returns bytes that are equal for two bodies of a table exactly if a handler would see the same message in
/// both. So it does not matter who has encoded a body, in which order its fields are, or whether it leaves
/// out a default, an empty string or an empty vector. A missing table differs from an empty one, -0 differs
/// from 0, and all NaNs are equal. The bytes stay the same if a later schema appends, renames or deprecates
/// fields.
///
/// Returns nullopt if this program has no such table, if `body` is not valid, or if a union in it has a
/// member that this program lacks. The result is at most about four times as large as `body`.
std::optional<std::string> meaning_of(std::string_view table, std::string_view body);

} // namespace troupe::durable
