// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/flows/message_digest.hpp"

#include "actors/durable/http/json/table_schema.hpp"
#include "messages/coding/crc32c.hpp"

#include <flatbuffers/reflection.h>

#include <bit>
#include <set>

namespace troupe::durable {
namespace {

// An encoding is 1, plus 1 for each required field, plus this for each deprecated one.
constexpr std::uint32_t per_deprecated_field = 1U << 10U;

/// check_tables() refuses other members of a union, and vectors of unions, but the test kit does not ask it.
bool is_table(const table_schema& schema, const reflection::EnumVal* member) {
  return member != nullptr && member->union_type()->base_type() == reflection::Obj &&
         !schema.nested(*member->union_type()).object->is_struct();
}

std::uint32_t count_fields(const table_schema& schema, std::set<const reflection::Object*>& seen) {
  std::uint32_t count = 0;
  if (!seen.insert(schema.object).second)
    return count;
  for (const auto* field : *schema.object->fields()) {
    const auto& type = *field->type();
    if (item_type(type) == reflection::UType)
      continue;
    if (field->deprecated())
      count += per_deprecated_field;
    else if (field->required())
      ++count;
    if (item_type(type) == reflection::Obj)
      count += count_fields(schema.nested(type), seen);
    else if (type.base_type() == reflection::Union)
      for (const auto* member : *schema.enum_of(type)->values())
        if (is_table(schema, member))
          count += count_fields(schema.nested(*member->union_type()), seen);
  }
  return count;
}

std::uint32_t encoding_of(const table_schema& schema) {
  thread_local std::map<const reflection::Object*, std::uint32_t> known;
  auto& encoding = known[schema.object];
  if (std::set<const reflection::Object*> seen; encoding == 0)
    encoding = 1 + count_fields(schema, seen);
  return encoding;
}

std::uint32_t hash_of_table(const table_schema& schema, const flatbuffers::Table& table);

/// `place` has a number, a struct, or the offset of a text or a table. A number hashes alike in each type.
std::uint32_t hash_of_item(const table_schema& schema, const reflection::Type& type,
                           const std::uint8_t* place) {
  if (is_scalar(item_type(type))) {
    const auto number = with_scalar(item_type(type), [&](auto zero) {
      return static_cast<double>(flatbuffers::ReadScalar<decltype(zero)>(place));
    });
    return number == 0 ? 0 : crc32c(std::bit_cast<std::array<std::uint8_t, sizeof number>>(number));
  }
  if (item_type(type) == reflection::String) {
    const auto* const text = flatbuffers::GetRoot<flatbuffers::String>(place);
    return text->size() == 0 ? 0 : crc32c({text->Data(), text->size()});
  }
  const auto nested = schema.nested(type);
  return nested.object->is_struct() ? crc32c({place, static_cast<std::size_t>(nested.object->bytesize())})
                                    : hash_of_table(nested, *flatbuffers::GetAnyRoot(place));
}

/// Adds the hashes of all values up. So a value that moves to another field leaves the sum as it is.
std::uint32_t hash_of_table(const table_schema& schema, const flatbuffers::Table& table) {
  std::uint32_t sum = 0;
  for (const auto* field : *schema.object->fields()) {
    const auto& type = *field->type();
    const auto* const place = table.GetAddressOf(field->offset());
    if (place == nullptr || item_type(type) == reflection::UType || type.element() == reflection::Union)
      continue;
    if (type.base_type() == reflection::Union) {
      // FlatBuffers keeps the type of a union in the field just before the union.
      const auto type_field = static_cast<flatbuffers::voffset_t>(field->offset() - sizeof field->offset());
      const auto* const member =
        schema.enum_of(type)->values()->LookupByKey(table.GetField<std::uint8_t>(type_field, 0));
      if (is_table(schema, member))
        sum += hash_of_item(schema, *member->union_type(), place);
      continue;
    }
    if (!is_sequence(type)) {
      sum += hash_of_item(schema, type, place);
      continue;
    }
    const auto& items = *flatbuffers::GetRoot<flatbuffers::VectorOfAny>(place);
    const auto size = flatbuffers::GetTypeSizeInline(type.element(), type.index(), *schema.schema);
    if (size == 1) // Hashing a blob byte by byte would be slow.
      sum += items.size() == 0 ? 0 : crc32c({items.Data(), items.size()});
    else
      for (std::size_t i = 0; i < items.size(); ++i)
        sum += hash_of_item(schema, type, items.Data() + i * size);
  }
  return sum;
}

} // namespace

message_digest message_digest::of(std::string_view table, std::string_view body) {
  const auto schema = find_table(table);
  if (!schema)
    return {.bytes = crc32c(as_bytes(body)), .encoding = 1};
  return {crc32c(as_bytes(body)), hash_of_table(*schema, *flatbuffers::GetAnyRoot(as_bytes(body).data())),
          encoding_of(*schema)};
}

bool has_deprecated_field(std::string_view table) {
  const auto schema = find_table(table);
  return schema && encoding_of(*schema) > per_deprecated_field;
}

bool message_digest::matches(const message_digest& now) const {
  return bytes == now.bytes || (encoding != 0 && encoding != now.encoding && values == now.values);
}

} // namespace troupe::durable
