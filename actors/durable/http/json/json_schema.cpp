// SPDX-License-Identifier: BSD-3-Clause
// Writes JSON Schema for tables, on the caller's thread. Its rules mirror table_from_json.cpp and
// table_to_json.cpp. Change them together, or generated clients will disagree with the server.
#include "actors/durable/http/json/json_schema.hpp"

#include "actors/durable/http/json/table_json.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/bytes.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <limits>

namespace troupe::durable {
namespace {

/// Returns the `///` comment of a table, a field, an enum or a member, or "" if it has none.
template <class Declaration>
std::string comment_of(const Declaration& declared) {
  std::string text;
  if (declared.documentation() != nullptr)
    for (const auto* line : *declared.documentation()) {
      const auto words = line->string_view();
      // Only the blank behind the slashes goes. Further ones have a meaning in Markdown.
      text.append(text.empty() ? "" : "\n").append(words.substr(words.starts_with(' ') ? 1 : 0));
    }
  return mended_utf8(text);
}

/// Returns the comment of an enum or a union, followed by a list of the members that have comments. JSON
/// Schema has no place of its own for those.
std::string comments_of(const reflection::Enum& members) {
  std::string list;
  for (const auto* member : *members.values())
    if (const auto comment = comment_of(*member); !comment.empty())
      list += fmt::format("\n- `{}`: {}", member->name()->str(), comment);
  auto own = comment_of(members);
  if (list.empty())
    return own;
  return own.empty() ? list.substr(1) : own + "\n" + list;
}

class json_schema_writer {
public:
  using object = boost::json::object;
  using array = boost::json::array;

  json_schema_writer(json_direction direction, object& schemas)
    : is_input_(direction == json_direction::in), schemas_(schemas) {}

  object reference_to(const table_schema& table) {
    // No name in a FlatBuffers schema has a dash, so the suffix keeps these names apart from all others in
    // the document.
    const auto name = table.object->name()->str() + (is_input_ ? "-in" : "-out");
    // Enter the name before describing the table. Otherwise a table that contains itself would recurse for
    // ever.
    if (schemas_.emplace(name, nullptr).second) {
      auto described = describe(table);
      schemas_[name] = std::move(described);
    }
    return object{{"$ref", "#/components/schemas/" + name}};
  }

private:
  static object of_type(const char* type) { return object{{"type", type}}; }

  static void add_description(object& schema, const std::string& text) {
    if (!text.empty())
      schema["description"] = text;
  }

  /// Makes `schema` accept a further JSON type, such as "null". The new type comes last in the list, because
  /// generators of clients take the first one as the usual type.
  static void add_type(object& schema, const char* further) {
    auto& type = schema.at("type");
    if (type.is_string())
      type = array(1, type);
    if (type.get_array().back() != further)
      type.get_array().emplace_back(further);
  }

  /// Returns a schema that also allows null.
  static object or_null(object schema) {
    if (schema.contains("type") && !schema.contains("enum")) {
      add_type(schema, "null");
      return schema;
    }
    if (auto* const choices = schema.if_contains("anyOf")) {
      choices->as_array().push_back(of_type("null"));
      return schema;
    }
    return object{{"anyOf", array{schema, of_type("null")}}};
  }

  /// Returns the default of each field, by converting an empty table. So the documented defaults cannot
  /// differ from those that table_to_json() writes.
  static object defaults_of(const table_schema& table) {
    flatbuffers::FlatBufferBuilder empty;
    empty.Finish(flatbuffers::Offset<void>{empty.EndTable(empty.StartTable())});
    return table_to_json(table, as_text({empty.GetBufferPointer(), empty.GetSize()})).value().as_object();
  }

  template <class Number>
  object number_schema() const {
    using limits = std::numeric_limits<Number>;
    auto schema = of_type(limits::is_integer ? "integer" : "number");
    if constexpr (limits::is_integer) {
      // Generators of clients choose their integer type by the format, and might otherwise pick one that is
      // too small.
      schema["format"] = limits::digits < 32 ? "int32" : limits::digits < 64 ? "int64" : "uint64";
      schema["minimum"] = limits::min();
      schema["maximum"] = limits::max();
    } else {
      constexpr bool is_float = std::is_same_v<Number, float>;
      schema["format"] = is_float ? "float" : "double";
      if (!is_input_)
        // JSON has no infinity and no NaN, so an answer has null in their place.
        return or_null(std::move(schema));
      if (is_float) {
        schema["minimum"] = static_cast<double>(limits::lowest());
        schema["maximum"] = static_cast<double>(limits::max());
      }
    }
    return schema;
  }

  object item_schema(const table_schema& owner, const reflection::Type& type) {
    const auto item = item_type(type);
    if (item == reflection::Obj)
      return reference_to(owner.nested(type));
    if (item == reflection::String || item == reflection::Bool)
      return of_type(item == reflection::String ? "string" : "boolean");
    auto number = with_scalar(item, [this]<class Number>(Number) { return this->number_schema<Number>(); });
    const auto* const members = owner.enum_of(type);
    const bool takes_any_number = members == nullptr || has_flags(*members);
    if (is_input_ && takes_any_number && (item == reflection::Long || item == reflection::ULong)) {
      add_type(number, "string");
      number["pattern"] = item == reflection::Long ? "^-?[0-9]+$" : "^[0-9]+$";
    }
    if (members == nullptr)
      return number;
    array names;
    array numbers;
    for (const auto* member : *members->values()) {
      names.emplace_back(member->name()->str());
      if (item == reflection::ULong)
        numbers.emplace_back(static_cast<std::uint64_t>(member->value()));
      else
        numbers.emplace_back(member->value());
    }
    object named{{"type", "string"}, {"enum", names}};
    add_description(named, comments_of(*members));
    if (item == reflection::UType)
      return named;
    // An answer has a number for each value without a name. That may be a combination of flags, but also any
    // value that a handler has stored.
    if (is_input_ && !takes_any_number)
      number["enum"] = std::move(numbers);
    return object{{"anyOf", array{named, number}}};
  }

  object field_schema(const table_schema& owner, const reflection::Type& type) {
    if (type.base_type() == reflection::Union) {
      array choices;
      for (const auto* member : *owner.enum_of(type)->values())
        if (member->value() != 0)
          choices.push_back(reference_to(owner.nested(*member->union_type())));
      return choices.empty() ? of_type("object") : object{{"anyOf", choices}};
    }
    if (!is_sequence(type))
      return item_schema(owner, type);
    object schema{{"type", "array"}, {"items", item_schema(owner, type)}};
    if (type.base_type() == reflection::Array) {
      schema["minItems"] = type.fixed_length();
      schema["maxItems"] = type.fixed_length();
    }
    if (is_input_ && holds_bytes(owner, type)) {
      add_type(schema, "string");
      schema["contentEncoding"] = "base64";
    }
    return schema;
  }

  /// A union is two fields in JSON: NAME has the table, and NAME_type says which table it is. Returns the
  /// rule that ties them together, without which any table would be valid with any type.
  object union_rule(const table_schema& owner, const reflection::Field& field) {
    const auto name = field.name()->str();
    const auto type_field = name + "_type";
    array choices;
    for (const auto* member : *owner.enum_of(*field.type())->values()) {
      object choice;
      object properties;
      if (member->value() == 0) {
        properties[type_field] = object{{"enum", array{"NONE", nullptr}}};
        properties[name] = of_type("null");
      } else {
        properties[type_field] = object{{"const", member->name()->str()}};
        properties[name] = reference_to(owner.nested(*member->union_type()));
        choice["required"] = array{type_field, name};
      }
      choice["properties"] = std::move(properties);
      choices.push_back(std::move(choice));
    }
    return object{{"oneOf", choices}};
  }

  bool may_be_null(const table_schema& owner, const reflection::Field& field) const {
    if (owner.object->is_struct())
      return is_input_;
    if (field.required())
      return false;
    const auto type = field.type()->base_type();
    return is_input_ || type == reflection::Obj || type == reflection::Union ||
           (is_scalar(type) && field.optional());
  }

  object describe(const table_schema& table) {
    const auto defaults = is_input_ && !table.object->is_struct() ? defaults_of(table) : object{};
    object properties;
    array required;
    array union_rules;
    for (const auto* field : table.fields()) {
      const auto name = field->name()->str();
      const auto& type = *field->type();
      auto property = field_schema(table, type);
      const bool is_nullable = may_be_null(table, *field);
      if (is_nullable)
        property = or_null(std::move(property));
      if (!is_input_ || !is_nullable)
        required.emplace_back(name);
      else if (const auto* const usual = defaults.if_contains(name); usual != nullptr && !usual->is_null())
        property["default"] = *usual;
      if (type.base_type() == reflection::Union)
        union_rules.push_back(union_rule(table, *field));
      add_description(property, comment_of(*field));
      properties[name] = std::move(property);
    }
    auto schema = of_type("object");
    add_description(schema, comment_of(*table.object));
    schema["properties"] = std::move(properties);
    if (!required.empty())
      schema["required"] = std::move(required);
    if (!union_rules.empty())
      schema["allOf"] = std::move(union_rules);
    // Only requests forbid unknown fields. An answer may gain fields in a later version of the kind, and
    // older clients must still accept it.
    if (is_input_)
      schema["additionalProperties"] = false;
    return schema;
  }

  bool is_input_;
  object& schemas_;
};

} // namespace

boost::json::object json_schema_of(std::string_view table, json_direction direction,
                                   boost::json::object& schemas) {
  if (const auto known = find_table(table))
    return json_schema_writer{direction, schemas}.reference_to(*known);
  // `done` and `refusal` are in no schema, and end up here.
  return boost::json::object{{"type", "object"}};
}

} // namespace troupe::durable
