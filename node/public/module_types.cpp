// SPDX-License-Identifier: BSD-3-Clause
// These types mirror table_from_json.cpp, and json_form::tagged as troupe.js decodes it. Change them
// together. Each table is a property of an interface, so that none of its names can clash with a word of
// TypeScript.
#include "node/public/module_types.hpp"

#include "actors/durable/http/json/table_json.hpp"
#include "public_module.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

/// Collects the tables of one direction.
class table_types {
public:
  explicit table_types(bool is_sent) : is_sent_(is_sent) {}

  std::string reference_to(std::string_view name) {
    const auto table = find_table(name);
    return table ? reference_to(*table) : no_fields;
  }

  std::string text() const {
    auto all = fmt::format("\nexport interface {} {{\n", interface());
    for (const auto& [name, type] : tables_)
      all += fmt::format("  \"{}\": {};\n", name, type);
    return all + "}\n";
  }

private:
  /// TypeScript would let `{}` have any field.
  static constexpr auto no_fields = "Record<string, never>";

  const char* interface() const { return is_sent_ ? "SentTables" : "Tables"; }

  std::string reference_to(const table_schema& table) {
    const auto name = table.object->name()->str();
    if (tables_.try_emplace(name).second) // A table may contain itself.
      tables_[name] = describe(table);
    return fmt::format("{}[\"{}\"]", interface(), name);
  }

  std::string item(const table_schema& owner, const reflection::Type& type) {
    const auto sort = item_type(type);
    if (sort == reflection::Obj)
      return reference_to(owner.nested(type));
    if (sort == reflection::String || sort == reflection::Bool)
      return sort == reflection::String ? "string" : "boolean";
    std::string number = sort == reflection::Long || sort == reflection::ULong ? "number | bigint" : "number";
    const auto* const members = owner.enum_of(type);
    if (members == nullptr)
      return number;
    std::string names = has_flags(*members) ? number : "";
    for (const auto* member : *members->values())
      names += fmt::format("{}\"{}\"", names.empty() ? "" : " | ", member->name()->str());
    return names;
  }

  std::string value(const table_schema& owner, const reflection::Type& type) {
    if (holds_bytes(owner, type))
      return std::string{type.element() == reflection::UByte ? "Uint8Array" : "Int8Array"} +
             (is_sent_ ? " | readonly number[]" : "<ArrayBuffer>");
    return is_sequence(type) ? fmt::format("{}({})[]", is_sent_ ? "readonly " : "", item(owner, type))
                             : item(owner, type);
  }

  /// NAME_type says which table the field NAME has.
  std::string choices(const table_schema& owner, const reflection::Field& field) {
    std::string all;
    for (const auto* member : *owner.enum_of(*field.type())->values())
      if (member->value() != 0)
        all += fmt::format(" | {{{0}_type: \"{1}\"; {0}: {2}}}", field.name()->str(), member->name()->str(),
                           reference_to(owner.nested(*member->union_type())));
      else if (!field.required())
        all +=
          fmt::format(" | {{{0}_type{1}: \"NONE\"; {0}{1}: null}}", field.name()->str(), is_sent_ ? "?" : "");
    return fmt::format(" & ({})", all.empty() ? "never" : all.substr(3));
  }

  std::string describe(const table_schema& table) {
    std::string fields, unions;
    for (const auto* field : table.fields()) {
      const auto sort = field->type()->base_type();
      const bool may_be_null = !field->required() && !table.object->is_struct() &&
                               (sort == reflection::Obj || (is_scalar(sort) && field->optional()));
      if (sort == reflection::Union)
        unions += choices(table, *field);
      else if (sort != reflection::UType)
        fields +=
          fmt::format("    {}{}: {}{};\n", field->name()->str(), is_sent_ && !field->required() ? "?" : "",
                      value(table, *field->type()), may_be_null ? " | null" : "");
    }
    return fields.empty() && unions.empty() ? no_fields : fmt::format("{{\n{}  }}{}", fields, unions);
  }

  bool is_sent_;
  std::map<std::string, std::string> tables_;
};

} // namespace

std::string module_types_of(const std::vector<kind>& kinds) {
  const std::string_view general = public_module_types;
  table_types sent{true}, received{false};
  std::string own = "export interface Kinds {\n";
  for (const auto& of : kinds) {
    std::string messages, flows, logs;
    for (const auto& each : of.handlers) {
      if (each.is_open)
        messages += fmt::format("      {}: {{body: {}; answer: {}}};\n", short_name_of(each.table),
                                sent.reference_to(each.table), received.reference_to(each.answer_table));
      if (each.is_open && each.begin_flow != nullptr)
        flows += (flows.empty() ? "" : " | ") + received.reference_to(each.answer_table);
    }
    for (const auto& each : of.collections)
      if (each.is_open)
        logs += fmt::format("      \"{}\": {};\n", each.name, received.reference_to(each.table));
    if (!messages.empty() || !logs.empty())
      own += fmt::format(
        "  \"{}\": {{\n    messages: {{\n{}    }};\n    result: {};\n    logs: {{\n{}    }};\n  }};\n",
        of.name, messages, flows.empty() ? "never" : flows, logs);
  }
  return fmt::format("{}{}}}\n{}{}", general.substr(0, general.find("export type Kinds")), own,
                     received.text(), sent.text());
}

} // namespace troupe::durable
