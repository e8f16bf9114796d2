// SPDX-License-Identifier: BSD-3-Clause
// Writes an encoded table as JSON, guided by the table's schema. It keeps no state, and runs on the caller's
// thread.
#include "actors/durable/http/json/table_json.hpp"

#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/message.hpp"
#include "actors/durable/http/json/table_buffer.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/base64.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <utility>

namespace troupe::durable {
namespace {

class table_reader {
public:
  table_reader(std::string_view body, json_form form) : body_(body), raw_(body), form_(form) {}

  boost::json::value read_root(const table_schema& table) { return read_table(table, body_.follow(0), 0); }

private:
  static boost::json::value tagged(const char* tag, std::string_view text) {
    return boost::json::object{{tag, text}};
  }

  boost::json::value bytes_json(const reflection::Type& type, std::string_view data) const {
    const auto text = base64_encoded(as_bytes(data));
    return form_ == json_form::base64
             ? boost::json::value(text)
             : tagged(type.element() == reflection::UByte ? "$bytes" : "$signed_bytes", text);
  }

  template <class Number>
  boost::json::value scalar_json(const table_schema& owner, const reflection::Type& type,
                                 Number number) const {
    if constexpr (std::is_floating_point_v<Number>) {
      if (!std::isfinite(number) && form_ == json_form::tagged)
        return tagged("$float", std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
      if (!std::isfinite(number))
        return nullptr;
      // Convert by way of the number's shortest text. A plain cast would show the float 0.1 as 0.10000000149.
      const auto text = fmt::format("{}", number);
      double exact = 0;
      std::from_chars(text.data(), text.data() + text.size(), exact);
      return exact;
    } else {
      if (item_type(type) == reflection::Bool)
        return number != 0;
      if (const auto* names = owner.enum_of(type))
        for (const auto* member : *names->values())
          if (member->value() == static_cast<std::int64_t>(number))
            return boost::json::string{member->name()->string_view()};
      constexpr std::int64_t exact_max = (std::int64_t{1} << 53) - 1;
      if (form_ == json_form::tagged &&
          (std::cmp_greater(number, exact_max) || std::cmp_less(number, -exact_max)))
        return tagged("$integer", std::to_string(number));
      return number;
    }
  }

  /// Counts items, and the bytes of strings. Many offsets can point to the same table, vector or string, so
  /// without this limit a small buffer could expand to a huge document.
  void count_output(std::size_t amount) {
    items_ += amount;
    if (items_ > 2 * body_.size() + table_buffer::depth_max)
      throw malformed_table{};
  }

  boost::json::value read_item(const table_schema& owner, const reflection::Type& type, std::size_t at,
                               std::size_t depth) {
    count_output(1);
    if (is_scalar(item_type(type)))
      return with_scalar(item_type(type), [&]<class Number>(Number) {
        return scalar_json(owner, type, body_.number_at<Number>(at));
      });
    if (item_type(type) == reflection::String) {
      const auto text = body_.string_at(at);
      count_output(text.size());
      return boost::json::string{mended_utf8(text)};
    }
    const auto nested = owner.nested(type);
    if (!nested.object->is_struct())
      return read_table(nested, body_.follow(at), depth + 1);
    boost::json::object json;
    for (const auto* field : nested.fields())
      json[field->name()->string_view()] = read_value(nested, *field->type(), at + field->offset(), depth);
    return json;
  }

  boost::json::value read_value(const table_schema& owner, const reflection::Type& type, std::size_t at,
                                std::size_t depth) {
    if (!is_sequence(type))
      return read_item(owner, type, at, depth);
    const auto [first, count] = body_.items_of(type, at);
    if (form_ != json_form::plain && holds_bytes(owner, type)) {
      if (first > raw_.size() || count > raw_.size() - first)
        throw malformed_table{};
      count_output(count);
      return bytes_json(type, raw_.substr(first, count));
    }
    boost::json::array items;
    for (std::size_t i = 0, size = item_size(owner, type); i < count; ++i)
      items.push_back(read_item(owner, type, first + i * size, depth));
    return items;
  }

  /// Returns the value that the user's struct has for a missing field, so that the JSON shows what a handler
  /// sees.
  boost::json::value default_of(const table_schema& owner, const reflection::Field& field) const {
    const auto& type = *field.type();
    if (type.base_type() == reflection::String)
      return "";
    if (form_ != json_form::plain && holds_bytes(owner, type))
      return bytes_json(type, "");
    if (is_sequence(type))
      return boost::json::array{};
    if (!is_scalar(type.base_type()) || field.optional())
      return nullptr;
    return with_scalar(type.base_type(), [&]<class Number>(Number) {
      return scalar_json(owner, type, default_number<Number>(field));
    });
  }

  boost::json::value read_member(const table_schema& owner, const reflection::Field& field,
                                 std::size_t table_at, std::size_t depth) {
    const auto* const member = body_.member_of(owner, field, table_at);
    if (member == nullptr || member->value() == 0)
      return nullptr;
    return read_item(owner, *member->union_type(), body_.place_of(table_at, field.offset()), depth);
  }

  boost::json::value read_table(const table_schema& table, std::size_t at, std::size_t depth) {
    if (depth > table_buffer::depth_max)
      throw malformed_table{};
    boost::json::object json;
    const auto add = [&](const reflection::Field& field) {
      const auto place = body_.place_of(at, field.offset());
      json[field.name()->string_view()] = place == 0 ? default_of(table, field)
                                          : field.type()->base_type() == reflection::Union
                                            ? read_member(table, field, at, depth)
                                            : read_value(table, *field.type(), place, depth);
    };
    for (const auto* field : table.fields())
      add(*field);
    // What `migrate` has not read yet would otherwise look as if it were lost.
    for (const auto* field : *table.object->fields())
      if (field->deprecated() && !is_discarded(*field) && body_.place_of(at, field->offset()) != 0)
        add(*field);
    return json;
  }

  table_buffer body_;
  std::string_view raw_;
  json_form form_;
  std::size_t items_ = 0;
};

} // namespace

std::optional<boost::json::value> table_to_json(const table_schema& table, std::string_view body,
                                                json_form form) {
  try {
    return table_reader{body, form}.read_root(table);
  } catch (const malformed_table&) {
    return std::nullopt;
  }
}

boost::json::value message_to_json(std::string_view table, std::string_view body, json_form form) {
  if (table == done_table || table == next_page_table || table == flow_table || table == query_table ||
      table.starts_with(place_table_prefix))
    return boost::json::object{};
  if (is_refusal_table(table) && !refused_by(body).code.empty())
    return boost::json::object{{"reason", mended_utf8(reason_in(body))}, {"code", refused_by(body).code}};
  if (is_refusal_table(table))
    return boost::json::object{{"reason", mended_utf8(reason_in(body))}};
  const auto schema = find_table(table);
  return (schema ? table_to_json(*schema, body, form) : std::nullopt).value_or(nullptr);
}

} // namespace troupe::durable
