// SPDX-License-Identifier: BSD-3-Clause
// What the encoders and decoders of messages/schema/durable.fbs share.
#pragma once

#include "messages/types/bytes.hpp"
#include "wire/durable_generated.h"

namespace troupe::durable {

using byte_vector = flatbuffers::Vector<std::uint8_t>;

/// A builder that leaves empty strings and vectors out, to keep records small. Readers must therefore treat a
/// missing field as empty.
class record_builder : public flatbuffers::FlatBufferBuilder {
public:
  record_builder() : flatbuffers::FlatBufferBuilder(512) {}

  flatbuffers::Offset<byte_vector> add(std::string_view data) {
    return data.empty() ? flatbuffers::Offset<byte_vector>{}
                        : CreateVector(as_bytes(data).data(), data.size());
  }
  template <class Table>
  auto add(const std::vector<flatbuffers::Offset<Table>>& tables) {
    return tables.empty() ? decltype(CreateVector(tables)){} : CreateVector(tables);
  }
  auto add(const std::vector<std::string>& texts) {
    return texts.empty() ? decltype(CreateVectorOfStrings(texts)){} : CreateVectorOfStrings(texts);
  }
  template <class Table>
  std::string finish(flatbuffers::Offset<Table> root) {
    Finish(root);
    return std::string{as_text({GetBufferPointer(), GetSize()})};
  }
};

inline std::string string_of(const byte_vector* data) {
  return data == nullptr ? std::string{} : std::string{as_text({data->data(), data->size()})};
}

template <class Table>
const Table* verified_root(const std::string& value) {
  flatbuffers::Verifier verifier{as_bytes(value).data(), value.size()};
  return verifier.VerifyBuffer<Table>(nullptr) ? flatbuffers::GetRoot<Table>(value.data()) : nullptr;
}

template <class Vector>
void each_of(const Vector* entries, const auto& visit) {
  if (entries != nullptr)
    for (const auto* entry : *entries)
      visit(*entry);
}

std::vector<std::string> strings_of(const auto* texts) {
  std::vector<std::string> all;
  each_of(texts, [&](const flatbuffers::String& text) { all.push_back(text.str()); });
  return all;
}

} // namespace troupe::durable
