// SPDX-License-Identifier: BSD-3-Clause
// Answers the questions about a table that its struct cannot answer, from the schema in the program. The
// functions keep no state, so any thread may call them.
#include "actors/durable/api/message.hpp"

#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/migration.hpp"
#include "actors/durable/http/json/table_schema.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// The verifier has checked all fields that are not deprecated, and the depth. Of a deprecated field, this
/// function only reads the entry in the vtable.
bool holds_deprecated_value(const table_schema& schema, const flatbuffers::Table& table) {
  using table_pointer = const flatbuffers::Table*;
  using table_vector = flatbuffers::Vector<flatbuffers::Offset<flatbuffers::Table>>;
  const auto& fields = *schema.object->fields();
  return std::any_of(fields.begin(), fields.end(), [&](const reflection::Field* field) {
    const auto& type = *field->type();
    const auto place = field->offset();
    if (!table.CheckField(place))
      return false;
    if (field->deprecated())
      return !is_discarded(*field);
    if (type.base_type() == reflection::Union) {
      // FlatBuffers keeps the type of a union in the field just before the union.
      const auto chosen =
        table.GetField<std::uint8_t>(static_cast<flatbuffers::voffset_t>(place - sizeof place), 0);
      const auto* const member = chosen == 0 ? nullptr : schema.enum_of(type)->values()->LookupByKey(chosen);
      return member != nullptr && holds_deprecated_value(schema.nested(*member->union_type()),
                                                         *table.GetPointer<table_pointer>(place));
    }
    if (item_type(type) != reflection::Obj || schema.nested(type).object->is_struct())
      return false;
    const auto holds = [&](table_pointer item) { return holds_deprecated_value(schema.nested(type), *item); };
    if (!is_sequence(type))
      return holds(table.GetPointer<table_pointer>(place));
    const auto& items = *table.GetPointer<const table_vector*>(place);
    return std::any_of(items.begin(), items.end(), holds);
  });
}

} // namespace

bool has_deprecated_value(std::string_view table, std::string_view body) {
  const auto schema = find_table(table);
  return schema && holds_deprecated_value(*schema, *flatbuffers::GetRoot<flatbuffers::Table>(body.data()));
}

void require_whole(std::string_view table, std::string_view current, std::string_view body) {
  if (has_deprecated_value(table, body))
    throw std::runtime_error{fmt::format(
      "a stored {0} has a value in a deprecated field, which would be lost (write `static void "
      "migrate({1}T& now, const Old& old)` in the kind, where Old is a copy of {0} without `deprecated`)",
      current, short_name_of(current))};
}

bool has_pointers(std::string_view table) {
  const auto schema = find_table(table);
  return schema && std::ranges::any_of(schema->fields(), [&](const reflection::Field* field) {
           const auto& type = *field->type();
           if (item_type(type) != reflection::Obj)
             return item_type(type) == reflection::Union;
           // A vector holds structs by value.
           return !is_sequence(type) || !schema->nested(type).object->is_struct();
         });
}

} // namespace troupe::durable
