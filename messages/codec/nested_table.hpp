// SPDX-License-Identifier: BSD-3-Clause
// Tables that travel as bytes inside other messages. Included by codec sources only.
#pragma once

#include "messages/types/flat.hpp"

namespace troupe {

template <class Table>
bytes nested_bytes(flatbuffers::FlatBufferBuilder& builder, flatbuffers::Offset<Table> root) {
  builder.Finish(root);
  return to_bytes({builder.GetBufferPointer(), builder.GetSize()});
}

/// Verifies an aligned copy of the bytes. Null if they are no such table.
template <class Table>
flat<Table> nested_table(byte_view encoded) {
  const auto copy = chunk::copy_of(encoded);
  return flat<Table>::adopt(copy, copy->data(), copy->size()).value_or(flat<Table>{});
}

/// Copies a vector of numbers. The verifier does not check that those of 8 bytes are aligned.
template <class Number>
std::vector<Number> numbers_of(const flatbuffers::Vector<Number>& encoded) {
  std::vector<Number> numbers(encoded.size());
  std::copy_n(encoded.Data(), numbers.size() * sizeof(Number),
              reinterpret_cast<std::uint8_t*>(numbers.data()));
  return numbers;
}

} // namespace troupe
