// SPDX-License-Identifier: BSD-3-Clause
// The registry of schemas, which any thread may read once main() has begun, and the layouts for the catalog.
#include "actors/durable/http/json/table_schema.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// The registry is a local static because add_schema() runs while globals are initialised. A global map might
/// not have been constructed yet.
std::map<std::string, table_schema, std::less<>>& known_tables() {
  static std::map<std::string, table_schema, std::less<>> tables;
  return tables;
}

const flatbuffers::String* attribute_of(const reflection::Field& field, const char* key) {
  const auto* const found = field.attributes() == nullptr ? nullptr : field.attributes()->LookupByKey(key);
  // An attribute may have no value, and must still be found.
  return found == nullptr ? nullptr : found->value() != nullptr ? found->value() : found->key();
}

/// Finds a table as flatc does: in the namespace of `user`, and then in the namespaces around that.
const reflection::Object* table_named(const std::string& name, const table_schema& user) {
  for (auto space = user.object->name()->str(); !space.empty();) {
    space.pop_back();
    space.erase(space.rfind('.') + 1);
    if (const auto* found = user.schema->objects()->LookupByKey((space + name).c_str()))
      return found;
  }
  return nullptr;
}

class layout_writer {
public:
  explicit layout_writer(kind_record& to) : to_(to) {}

  expected<void, explained> add(const table_schema& table, const std::string& path) {
    // A table that contains itself is already being described further up, and would otherwise recurse for
    // ever.
    if (const auto above = open_.find(table.object); above != open_.end()) {
      note(path).type += "repeats " + above->second;
      return {};
    }
    open_.emplace(table.object, path);
    // Deprecated fields are included. They keep their ids, and would otherwise look as if they had been
    // removed.
    for (const auto* field : *table.object->fields())
      if (const auto added = add_field(table, *field, fmt::format("{}/{}", path, field->id())); !added)
        return added;
    open_.erase(table.object);
    return {};
  }

private:
  kind_record::field& note(const std::string& path) { return to_.fields[std::string{note_prefix} + path]; }

  /// Notes what the field's own entry leaves out.
  void add_note(const reflection::Field& field, const reflection::Object* nested, const std::string& path) {
    auto& [facts, mark] = note(path);
    // The verifier rejects stored bytes that do not meet these demands.
    facts = nested != nullptr && nested->is_struct() ? fmt::format("align {} ", nested->minalign()) : "";
    for (const auto* key : {"nested_flatbuffer", "flexbuffer", "offset64"})
      if (attribute_of(field, key) != nullptr)
        facts += fmt::format("{} ", key);
    if (field.deprecated())
      mark = is_discarded(field) ? discarded_mark : deprecated_mark;
  }

  /// The verifier also looks into a nested buffer. Its table gets a root of its own, as stored layouts have
  /// no entries below the field.
  expected<void, explained> add_nested_buffer(const table_schema& owner, const std::string& name,
                                              std::string path) {
    const auto* const table = table_named(name, owner);
    if (table == nullptr)
      return {};
    std::ranges::replace(path, '/', ' ');
    const auto root = "(inside " + path + ")";
    to_.fields[root] = {"table", table->name()->str()};
    return add({owner.schema, table}, root);
  }

  expected<void, explained> add_field(const table_schema& table, const reflection::Field& field,
                                      const std::string& path) {
    const auto& type = *field.type();
    const auto name = table.object->name()->str() + "." + field.name()->str();
    const auto unsupported = [&] {
      return unexpected(
        explained{fmt::format("{} has a type that durable actors cannot use: a union may only hold "
                              "tables, and cannot be in a vector",
                              name)});
    };
    if (type.base_type() > reflection::Array || type.element() == reflection::Union)
      return unsupported();
    const auto* const nested = item_type(type) == reflection::Obj ? table.nested(type).object : nullptr;
    // This text is stored in the catalog and compared with that of later programs, so its form must not
    // change. It uses the numbers of the types, which are the same in all versions of FlatBuffers.
    to_.fields[path] = {fmt::format("{} {} {} {} {} {} {} {}", static_cast<int>(type.base_type()),
                                    static_cast<int>(type.element()), type.fixed_length(),
                                    field.default_integer(), field.default_real(),
                                    is_scalar(type.base_type()) && field.optional(), field.required(),
                                    nested != nullptr && nested->is_struct() ? nested->bytesize() : 0),
                        name};
    add_note(field, nested, path);
    if (const auto* inner = attribute_of(field, "nested_flatbuffer"))
      return add_nested_buffer(table, inner->str(), path);
    if (nested != nullptr)
      return add(table.nested(type), path);
    if (table.enum_of(type) == nullptr)
      return {};
    for (const auto* member : *table.enum_of(type)->values()) {
      const auto member_path = fmt::format("{}/{}", path, member->value());
      to_.fields[member_path] = {"member", name + "." + member->name()->str()};
      note(member_path) = {};
      if (type.base_type() != reflection::Union || member->value() == 0)
        continue;
      if (member->union_type()->base_type() != reflection::Obj ||
          table.nested(*member->union_type()).object->is_struct())
        return unsupported();
      if (const auto added = add(table.nested(*member->union_type()), member_path); !added)
        return added;
    }
    return {};
  }

  kind_record& to_;
  // The tables on the way to the current field, with their paths.
  std::map<const reflection::Object*, std::string> open_;
};

} // namespace

bool add_schema(const unsigned char* binary_schema, std::size_t size) {
  if (flatbuffers::Verifier verifier{binary_schema, size}; reflection::VerifySchemaBuffer(verifier)) {
    const auto* const schema = reflection::GetSchema(binary_schema);
    for (const auto* object : *schema->objects())
      known_tables().emplace(object->name()->str(), table_schema{schema, object});
  }
  return true;
}

std::optional<table_schema> find_table(std::string_view name) {
  const auto found = known_tables().find(name);
  return found == known_tables().end() ? std::nullopt : std::optional{found->second};
}

std::vector<const reflection::Field*> table_schema::fields() const {
  std::vector<const reflection::Field*> all;
  for (const auto* field : *object->fields())
    if (!field->deprecated())
      all.push_back(field);
  std::ranges::sort(all, {}, &reflection::Field::id);
  return all;
}

table_schema table_schema::nested(const reflection::Type& type) const {
  return {schema, schema->objects()->Get(static_cast<flatbuffers::uoffset_t>(type.index()))};
}

const reflection::Enum* table_schema::enum_of(const reflection::Type& type) const {
  return type.index() < 0 || item_type(type) == reflection::Obj
           ? nullptr
           : schema->enums()->Get(static_cast<flatbuffers::uoffset_t>(type.index()));
}

bool is_sequence(const reflection::Type& type) {
  return type.base_type() == reflection::Vector || type.base_type() == reflection::Array;
}

reflection::BaseType item_type(const reflection::Type& type) {
  return is_sequence(type) ? type.element() : type.base_type();
}

bool is_scalar(reflection::BaseType type) {
  return type >= reflection::UType && type <= reflection::Double;
}

bool is_discarded(const reflection::Field& field) {
  // The field that has the type of a union is made by flatc, and has no value of its own to lose.
  return field.type()->base_type() == reflection::UType || attribute_of(field, "discard") != nullptr;
}

expected<void, explained> add_layout(const table_schema& table, const std::string& root, kind_record& to) {
  return layout_writer{to}.add(table, root);
}

} // namespace troupe::durable
