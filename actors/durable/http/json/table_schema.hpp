// SPDX-License-Identifier: BSD-3-Clause
// The schemas that troupe_schema() has compiled into this program, in the binary form of FlatBuffers. The
// conversions to and from JSON and the catalog learn the fields of a user's tables from them.
//
// One global registry holds the schemas. It is filled before main() begins and only read afterwards, so any
// thread may read it without a lock.
#pragma once

#include "actors/durable/store/records.hpp"

#include <flatbuffers/reflection_generated.h>

namespace troupe::durable {

/// Registers the tables of a schema. The headers that troupe_schema() generates call this function. It keeps
/// pointers into the bytes, so they must be static. It always returns true, so that it can initialise a
/// static variable. Bytes that are no valid schema are ignored.
bool add_schema(const unsigned char* binary_schema, std::size_t size);

/// A table or a struct, together with the schema in which the types of its fields are defined.
struct table_schema {
  const reflection::Schema* schema;
  const reflection::Object* object;

  /// Returns the fields in the order of their ids, without the deprecated ones.
  std::vector<const reflection::Field*> fields() const;
  /// Returns the table or struct that `type` names. `type` must belong to this schema, and must name one.
  table_schema nested(const reflection::Type& type) const;
  /// Returns the enum or union that `type` names, or null if it names neither.
  const reflection::Enum* enum_of(const reflection::Type& type) const;
};

/// Looks up a table by its name with the namespace, such as "bank.Deposit". Returns nullopt if no schema has
/// it.
std::optional<table_schema> find_table(std::string_view name);

/// Returns the type of the elements for a vector or an array, and otherwise the type itself.
reflection::BaseType item_type(const reflection::Type& type);
bool is_sequence(const reflection::Type& type);
bool is_scalar(reflection::BaseType type);
/// Calls `visit` with a zero of the C++ type that stores this scalar, so that one generic lambda handles all
/// scalars.
template <class Visitor>
auto with_scalar(reflection::BaseType type, const Visitor& visit) {
  switch (type) {
  case reflection::Byte:
    return visit(std::int8_t{});
  case reflection::Short:
    return visit(std::int16_t{});
  case reflection::UShort:
    return visit(std::uint16_t{});
  case reflection::Int:
    return visit(std::int32_t{});
  case reflection::UInt:
    return visit(std::uint32_t{});
  case reflection::Long:
    return visit(std::int64_t{});
  case reflection::ULong:
    return visit(std::uint64_t{});
  case reflection::Float:
    return visit(float{});
  case reflection::Double:
    return visit(double{});
  default: // A bool and the type field of a union are also stored as one unsigned byte.
    return visit(std::uint8_t{});
  }
}

/// Returns whether a field has the attribute `discard`, by which a schema gives up the values of a deprecated
/// field.
bool is_discarded(const reflection::Field& field);

/// Each entry of a layout has a note, which is a further entry under this prefix and the same path. The form
/// of the entries themselves stays as it is, so that stored layouts compare equal, also those that have no
/// notes. A note's `type` has further facts that decide how bytes are read. Its `name`
/// is empty for a field that is in use, and otherwise one of the two marks below.
constexpr std::string_view note_prefix = "(notes)/";
constexpr std::string_view deprecated_mark = "deprecated";
constexpr std::string_view discarded_mark = "discarded"; ///< Deprecated, and no stored value matters.

/// Adds an entry to `to` for each field and each member of an enum or union, under paths that begin with
/// `root`. An entry has all that decides how stored bytes are read, so the catalog can detect changes that
/// would misread them. Fails for types that cannot be converted to JSON, such as a vector of unions.
expected<void, explained> add_layout(const table_schema& table, const std::string& root, kind_record& to);

} // namespace troupe::durable
