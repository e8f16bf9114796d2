// SPDX-License-Identifier: BSD-3-Clause
// The base of simple data types of your own, such as a counter (docs/guides/embedding.md). Every member may
// give any command at any time. All replicas carry out all commands, those of one member in order, but those
// of different members in any order: so the result must not depend on it. Pure. For other types, implement
// data_type.
#pragma once

#include "actors/agreement/types/data_types.hpp"

#include <type_traits>

namespace troupe {

class simple_data_type : public data_type {
public:
  /// Limits of a command. All texts count, with the name of the action.
  static constexpr std::size_t arguments_max = 16;
  static constexpr std::size_t bytes_max = 65'535;

  /// Whether the type has such a command. Must depend on nothing else, as all members have to agree.
  virtual bool knows(const command& what) const = 0;
  /// Carries out a command of a member. Only called if the type knows the command.
  virtual void carry_out(const peer_id& source, const command& what) = 0;
  /// By default what read() returns. Override this if that is not the whole state.
  bytes save() const override { return to_bytes(as_bytes(read())); }

  std::unique_ptr<outlook> look_ahead(const peer_id& source) const final;
  void apply(const peer_id& source, byte_view operation) final;
  command command_of(byte_view operation) const final;
};

/// The operation of a simple type as text, such as `increase(2)`.
std::string describe_command(byte_view operation);

/// The name of a data type. Nobody copies its text, so only a constant compiles.
struct data_type_name {
  consteval data_type_name(const char* literal) : text(literal) {}
  std::string_view text;
};

/// For node::options::data_type. Use a literal as name, and not that of another type.
template <class Type>
known_data_type data_type_named(data_type_name name) {
  static_assert(std::is_base_of_v<simple_data_type, Type>);
  return {name.text, []() -> std::unique_ptr<data_type> { return std::make_unique<Type>(); },
          describe_command};
}

} // namespace troupe
