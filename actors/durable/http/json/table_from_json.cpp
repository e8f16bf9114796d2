// SPDX-License-Identifier: BSD-3-Clause
// Builds a table from JSON, guided by the table's schema. The JSON comes from HTTP clients, so each value is
// checked against its field's type and range. It keeps no state, and runs on the caller's thread.
#include "actors/durable/http/json/table_json.hpp"

#include "actors/durable/http/json/exact_parser.hpp"
#include "actors/durable/http/json/table_buffer.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/base64.hpp"
#include "messages/types/bytes.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>
#include <utility>

namespace troupe::durable {
namespace {

/// Thrown for a value that does not fit its field. table_from_json() catches it and returns an error.
struct misfit {
  // The path is built while the exception travels up, so that valid input does not pay for it.
  std::string path;
  std::string complaint;
};

/// Runs `work`, and puts `step`, a field's name or an index, in front of the path of any misfit that it
/// throws.
template <class Work>
auto below(std::string_view step, const Work& work) {
  try {
    return work();
  } catch (misfit& failure) {
    failure.path =
      std::string{step} + (failure.path.empty() || failure.path.front() == '[' ? "" : ".") + failure.path;
    throw;
  }
}

/// Returns the float that is nearest to the number's text, or nullopt if the number is too large. A cast
/// would round a second time, and so turn a few texts, such as 7.038531e-26, into the neighbour of their
/// float.
std::optional<float> nearest_float(double real) {
  const auto text = fmt::format("{}", real);
  if (float nearest = 0; std::from_chars(text.data(), text.data() + text.size(), nearest).ec == std::errc{})
    return nearest;
  return std::abs(real) < 1 ? std::optional{static_cast<float>(real)} : std::nullopt;
}

/// Returns the text of a value in json_form::tagged, or null if the JSON lacks this tag.
const boost::json::string* tagged_text(const boost::json::value& json, std::string_view tag) {
  const auto* const only =
    json.is_object() && json.get_object().size() == 1 ? json.get_object().if_contains(tag) : nullptr;
  return only != nullptr ? only->if_string() : nullptr;
}

/// Returns nullopt if the JSON is not a number that this type can hold. An integer may be written like 5.0.
/// One of 64 bits may also be a string of digits, as JavaScript's own numbers would round it.
template <class Number>
std::optional<Number> number_from(const boost::json::value& json) {
  if constexpr (std::is_floating_point_v<Number>) {
    if (json.is_int64() || json.is_uint64())
      return json.is_int64() ? static_cast<Number>(json.get_int64()) : static_cast<Number>(json.get_uint64());
    if (!json.is_double() || !std::isfinite(json.get_double()))
      return std::nullopt;
    if constexpr (std::is_same_v<Number, float>)
      return nearest_float(json.get_double());
    else
      return json.get_double();
  } else {
    if (const auto* digits = json.is_string() ? json.if_string() : tagged_text(json, "$integer");
        digits != nullptr && sizeof(Number) == sizeof(std::int64_t)) {
      Number whole = 0;
      const auto [end, failed] = std::from_chars(digits->begin(), digits->end(), whole);
      return failed == std::errc{} && end == digits->end() ? std::optional{whole} : std::nullopt;
    }
    const auto fitting = [](auto whole) {
      return std::in_range<Number>(whole) ? std::optional{static_cast<Number>(whole)} : std::nullopt;
    };
    // From 2^53 on, the parser may have rounded a double, so it could be another integer than the client
    // wrote.
    constexpr double exact_max = 9007199254740992.0;
    if (const auto* real = json.if_double();
        real != nullptr && std::abs(*real) < exact_max && std::trunc(*real) == *real)
      return fitting(static_cast<std::int64_t>(*real));
    return json.is_int64()    ? fitting(json.get_int64())
           : json.is_uint64() ? fitting(json.get_uint64())
                              : std::nullopt;
  }
}

const reflection::EnumVal& member_named(const reflection::Enum& of, const boost::json::value* json) {
  std::vector<std::string> names;
  for (const auto* member : *of.values()) {
    if (json != nullptr && json->is_string() &&
        std::string_view{json->get_string()} == member->name()->string_view())
      return *member;
    names.push_back(member->name()->str());
  }
  throw misfit{"", fmt::format("must be one of {}", fmt::join(names, ", "))};
}

/// Returns the value of an enum, which the JSON gives as a name or as a number. The number must be that of a
/// member, or a handler would get a value that no branch of its `switch` expects.
template <class Number>
Number enum_from(const reflection::Enum& of, const boost::json::value& json) {
  const auto number = number_from<Number>(json);
  if (number && has_flags(of))
    return *number;
  // The type of a union must be a name.
  if (number && json.is_number() && !of.is_union())
    for (const auto* member : *of.values())
      if (static_cast<Number>(member->value()) == *number)
        return *number;
  return static_cast<Number>(member_named(of, &json).value());
}

std::string bytes_from_base64(std::string_view text) {
  if (auto data = base64_decoded(text))
    return *std::move(data);
  throw misfit{"", "must be an array, or a string in base64"};
}

const boost::json::array& array_in(const boost::json::value& json) {
  if (!json.is_array())
    throw misfit{"", "must be an array"};
  return json.get_array();
}

/// Returns the JSON as an object, and refuses keys that are not among `fields`. Such a key is usually
/// misspelt, and ignoring it would silently give the intended field its default.
const boost::json::object& object_in(const boost::json::value& json,
                                     const std::vector<const reflection::Field*>& fields) {
  if (!json.is_object())
    throw misfit{"", "must be an object"};
  for (const auto& given : json.get_object()) {
    const std::string_view key{given.key()};
    if (std::ranges::any_of(fields, [&](const auto* field) { return field->name()->string_view() == key; }))
      continue;
    std::vector<std::string> names;
    for (const auto* field : fields)
      names.push_back(field->name()->str());
    throw misfit{printable(key, printed_max),
                 names.empty() ? "is unknown: there are no fields"
                               : fmt::format("is unknown: the fields are {}", fmt::join(names, ", "))};
  }
  return json.get_object();
}

/// Returns the value of a field, or nullptr if the field is missing. A JSON null counts as missing.
const boost::json::value* value_of(const boost::json::object& json, std::string_view name) {
  const auto* const value = json.if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

class table_writer {
public:
  std::string write(const table_schema& table, const boost::json::value& json) {
    out_.Finish(add_table(table, json));
    return std::string{as_text({out_.GetBufferPointer(), out_.GetSize()})};
  }

private:
  using offset = flatbuffers::Offset<void>;

  /// Returns whether values of this type are stored in place, as scalars and structs are, instead of behind
  /// an offset.
  static bool is_inline(const table_schema& owner, const reflection::Type& type) {
    return is_scalar(item_type(type)) ||
           (item_type(type) == reflection::Obj && owner.nested(type).object->is_struct());
  }
  static std::size_t alignment_of(const table_schema& owner, const reflection::Type& type) {
    return item_type(type) == reflection::Obj
             ? static_cast<std::size_t>(owner.nested(type).object->minalign())
             : with_scalar(item_type(type), [](auto zero) { return sizeof zero; });
  }

  static std::string scalar_bytes(const table_schema& owner, const reflection::Type& type,
                                  const boost::json::value& json) {
    if (item_type(type) == reflection::Bool) {
      if (!json.is_bool())
        throw misfit{"", "must be true or false"};
      return {static_cast<char>(json.get_bool())};
    }
    return with_scalar(item_type(type), [&]<class Number>(Number) {
      auto number = number_from<Number>(json);
      if constexpr (std::is_integral_v<Number>)
        if (const auto* const members = owner.enum_of(type))
          number = enum_from<Number>(*members, json);
      using limits = std::numeric_limits<Number>;
      const bool may_be_rounded =
        limits::digits > 53 && json.is_double() && std::abs(json.get_double()) > 1e15;
      if (!number)
        throw misfit{
          "", fmt::format("must be a {} from {} to {}{}", limits::is_integer ? "whole number" : "number",
                          limits::lowest(), limits::max(),
                          may_be_rounded ? ", with all its digits (in JavaScript, a BigInt)" : "")};
      const auto stored = flatbuffers::EndianScalar(*number);
      std::string data(sizeof stored, '\0');
      std::memcpy(data.data(), &stored, sizeof stored);
      return data;
    });
  }

  /// Returns the bytes of a scalar or a struct. The missing fields of a struct are zero.
  static std::string inline_bytes(const table_schema& owner, const reflection::Type& type,
                                  const boost::json::value& json) {
    if (item_type(type) != reflection::Obj)
      return scalar_bytes(owner, type, json);
    const auto layout = owner.nested(type);
    const auto fields = layout.fields();
    const auto& object = object_in(json, fields);
    std::string data(static_cast<std::size_t>(layout.object->bytesize()), '\0');
    for (const auto* field : fields)
      if (const auto* value = value_of(object, field->name()->string_view()))
        below(field->name()->string_view(), [&] {
          const auto& inner = *field->type();
          const auto part =
            is_sequence(inner) ? joined_bytes(layout, inner, *value) : inline_bytes(layout, inner, *value);
          if (is_sequence(inner) && part.size() != inner.fixed_length() * item_size(layout, inner))
            throw misfit{"", fmt::format("must have {} elements", inner.fixed_length())};
          data.replace(field->offset(), part.size(), part);
        });
    return data;
  }

  static std::string joined_bytes(const table_schema& owner, const reflection::Type& type,
                                  const boost::json::value& json) {
    if (json.is_string() && holds_bytes(owner, type))
      return bytes_from_base64({json.get_string().data(), json.get_string().size()});
    for (const auto& [tag, sort] :
         {std::pair{"$bytes", reflection::UByte}, {"$signed_bytes", reflection::Byte}})
      if (const auto* const text = holds_bytes(owner, type) ? tagged_text(json, tag) : nullptr) {
        auto data = bytes_from_base64(*text);
        if (sort != type.element() && std::ranges::any_of(data, [](char each) { return (each & 0x80) != 0; }))
          throw misfit{"", sort == reflection::Byte ? "must not have a negative byte"
                                                    : "must not have a byte above 127"};
        return data;
      }
    std::string data;
    for (std::size_t i = 0; const auto& item : array_in(json))
      data += below(fmt::format("[{}]", i++), [&] { return inline_bytes(owner, type, item); });
    return data;
  }

  /// Adds a string or a table to the buffer, and returns its offset.
  offset add_item(const table_schema& owner, const reflection::Type& type, const boost::json::value& json) {
    if (item_type(type) != reflection::String)
      return add_table(owner.nested(type), json);
    if (!json.is_string())
      throw misfit{"", "must be a string"};
    return out_.CreateString(json.get_string().data(), json.get_string().size()).Union();
  }

  offset add_vector(const table_schema& owner, const reflection::Type& type, const boost::json::value& json) {
    if (!is_inline(owner, type)) {
      std::vector<offset> items;
      for (const auto& item : array_in(json))
        items.push_back(
          below(fmt::format("[{}]", items.size()), [&] { return add_item(owner, type, item); }));
      return out_.CreateVector(items).Union();
    }
    // The vector is laid out by hand, as the builder's functions for raw vectors differ between versions of
    // FlatBuffers.
    const auto data = joined_bytes(owner, type, json);
    out_.PreAlign(data.size(), std::max(alignment_of(owner, type), sizeof(flatbuffers::uoffset_t)));
    out_.PushBytes(as_bytes(data).data(), data.size());
    return out_.PushElement(static_cast<flatbuffers::uoffset_t>(data.size() / item_size(owner, type)));
  }

  /// Adds the table of a union. The field NAME_type of the same object says which table that is.
  offset add_member(const table_schema& table, const reflection::Field& field,
                    const boost::json::object& object) {
    const auto type_field = field.name()->str() + "_type";
    const auto* const type_name = value_of(object, type_field);
    const auto& member = below(type_field, [&] {
                           return std::ref(member_named(*table.enum_of(*field.type()), type_name));
                         }).get();
    return below(field.name()->string_view(), [&] {
      if (member.value() == 0)
        throw misfit{"", "must be null if its type is NONE"};
      return add_table(table.nested(*member.union_type()), *value_of(object, field.name()->string_view()));
    });
  }

  offset add_table(const table_schema& table, const boost::json::value& json) {
    const auto fields = table.fields();
    const auto& object = object_in(json, fields);
    // FlatBuffers cannot build anything else while a table is open. So strings, vectors and nested tables are
    // added first, and the fields are collected until the table can be written in one go.
    std::vector<std::pair<const reflection::Field*, offset>> outside;
    std::vector<std::pair<const reflection::Field*, std::string>> inside;
    for (const auto* field : fields) {
      const auto name = field->name()->string_view();
      const auto& type = *field->type();
      const auto* const value = value_of(object, name);
      const auto* const type_name =
        type.base_type() == reflection::Union ? value_of(object, std::string{name} + "_type") : nullptr;
      if (value == nullptr && (field->required() || (type_name != nullptr && *type_name != "NONE")))
        throw misfit{std::string{name}, "is required"};
      if (value == nullptr)
        continue;
      if (type.base_type() == reflection::Union)
        outside.emplace_back(field, add_member(table, *field, object));
      else if (is_sequence(type))
        outside.emplace_back(field, below(name, [&] { return add_vector(table, type, *value); }));
      else if (is_inline(table, type))
        inside.emplace_back(field, below(name, [&] { return inline_bytes(table, type, *value); }));
      else
        outside.emplace_back(field, below(name, [&] { return add_item(table, type, *value); }));
    }
    const auto start = out_.StartTable();
    for (const auto& [field, data] : inside) {
      out_.Align(alignment_of(table, *field->type()));
      out_.PushBytes(as_bytes(data).data(), data.size());
      out_.TrackField(field->offset(), out_.GetSize());
    }
    for (const auto& [field, place] : outside)
      out_.AddOffset(field->offset(), place);
    return out_.EndTable(start);
  }

  flatbuffers::FlatBufferBuilder out_{256};
};

} // namespace

expected<std::string, explained> table_from_json(const table_schema& table, const boost::json::value& json) {
  try {
    return table_writer{}.write(table, json);
  } catch (const misfit& failure) {
    return unexpected(explained{failure.path.empty()
                                  ? "the message " + failure.complaint
                                  : fmt::format("the field {} {}", failure.path, failure.complaint)});
  }
}

expected<std::string, explained> table_from_text(const table_schema& table, std::string_view text) {
  // Stay below the 64 nested tables that the verifier of FlatBuffers accepts, or the handler could not decode
  // the message.
  constexpr unsigned depth_max = 60;
  text = typed::trimmed(text);
  const auto json = parse_exactly(text.empty() ? "{}" : text, depth_max);
  if (!json)
    return unexpected(explained{"the body " + json.error().text});
  return table_from_json(table, *json);
}

bool has_flags(const reflection::Enum& of) {
  return of.attributes() != nullptr && of.attributes()->LookupByKey("bit_flags") != nullptr;
}

bool holds_bytes(const table_schema& owner, const reflection::Type& type) {
  return is_sequence(type) && (type.element() == reflection::Byte || type.element() == reflection::UByte) &&
         owner.enum_of(type) == nullptr;
}

} // namespace troupe::durable
