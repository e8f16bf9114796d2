// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/http/json/unknown_fields.hpp"

#include "actors/durable/http/json/table_buffer.hpp"

#include <algorithm>

namespace troupe::durable {
namespace {

class unknown_field_search {
public:
  explicit unknown_field_search(std::string_view body) : body_(body), tables_left_(body.size()) {}

  bool in_body(const table_schema& table) { return in_table(table, body_.follow(0), 0); }

private:
  bool in_table(const table_schema& table, std::size_t at, std::size_t depth) {
    // Many offsets can point to the same table, so without the count a small body could take any time.
    if (depth > table_buffer::depth_max || tables_left_-- == 0)
      throw malformed_table{};
    const auto& fields = *table.object->fields();
    const auto vtable_at = at - static_cast<std::size_t>(body_.number_at<flatbuffers::soffset_t>(at));
    for (std::size_t entry =
           flatbuffers::FieldIndexToOffset(static_cast<flatbuffers::voffset_t>(fields.size()));
         entry < body_.number_at<flatbuffers::voffset_t>(vtable_at); entry += sizeof(flatbuffers::voffset_t))
      if (body_.number_at<flatbuffers::voffset_t>(vtable_at + entry) != 0)
        return true;
    return std::any_of(fields.begin(), fields.end(), [&](const reflection::Field* field) {
      return !field->deprecated() && in_field(table, *field, at, depth);
    });
  }

  bool in_field(const table_schema& table, const reflection::Field& field, std::size_t table_at,
                std::size_t depth) {
    const auto place = body_.place_of(table_at, field.offset());
    const auto& type = *field.type();
    if (place == 0)
      return false;
    if (type.base_type() == reflection::Union) {
      const auto* const member = body_.member_of(table, field, table_at);
      return member == nullptr || (member->value() != 0 && in_table(table.nested(*member->union_type()),
                                                                    body_.follow(place), depth + 1));
    }
    if (item_type(type) != reflection::Obj || table.nested(type).object->is_struct())
      return false;
    const auto [first, count] =
      is_sequence(type) ? body_.items_of(type, place) : table_buffer::items{place, 1};
    for (std::size_t i = 0; i < count; ++i)
      if (in_table(table.nested(type), body_.follow(first + i * sizeof(flatbuffers::uoffset_t)), depth + 1))
        return true;
    return false;
  }

  table_buffer body_;
  std::size_t tables_left_;
};

} // namespace

bool has_unknown_field(std::string_view table, std::string_view body) {
  const auto schema = find_table(table);
  try {
    return schema && unknown_field_search{body}.in_body(*schema);
  } catch (const malformed_table&) {
    return false;
  }
}

} // namespace troupe::durable
