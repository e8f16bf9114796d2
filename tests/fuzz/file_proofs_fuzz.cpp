// SPDX-License-Identifier: BSD-3-Clause
// False proofs and false trees of files. The first byte chooses: if it is even, the others are changes to a
// true proof, which must not be accepted then. If it is odd, they are the chunks of a file that is read.
#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/file_tree.hpp"

#include <cstdlib>

using namespace troupe;
using namespace troupe::chunks;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

struct true_file {
  digest root{};
  std::vector<batch_prover::proven> batches;

  explicit true_file(std::size_t size) {
    bytes content(size);
    for (std::size_t i = 0; i < size; ++i)
      content[i] = static_cast<std::uint8_t>(i % 251);
    std::map<digest, bytes> chunks;
    file_splitter cut{[&](const digest& address, bytes chunk) { chunks[address] = std::move(chunk); }};
    cut.add(content);
    root = cut.finish();
    while (batches.size() < batches_of(size)) {
      batch_prover prover{root, batches.size()};
      while (const auto next = prover.needs())
        require(prover.add(chunks.at(*next)).has_value());
      batches.push_back(prover.result());
    }
  }
};

/// Each change has 3 bytes: what, where, and a value.
void change_proof(std::size_t choice, byte_view changes) {
  static const std::array files{true_file{5}, true_file{chunk_size + 1}, true_file{batch_bytes + 1}};
  const auto& file = files[choice % files.size()];
  std::uint64_t number = choice / files.size() % file.batches.size();
  auto [hashes, proof, size] = file.batches[number];
  for (; changes.size() >= 3; changes = changes.subspan(3)) {
    const auto what = changes[0] % 5;
    const auto where = changes[1], value = changes[2];
    if (what == 0 && !proof.empty())
      proof[where % proof.size()] ^= value;
    else if (what == 1 && !hashes.empty())
      hashes[where % hashes.size()][0] ^= value;
    else if (what == 2)
      proof.resize(std::size_t{where} + value);
    else if (what == 3)
      hashes.resize(where);
    else if (what == 4)
      number = std::uint64_t{value} << where % 64;
  }
  const bool is_true = number < file.batches.size() && hashes == file.batches[number].hashes &&
                       proof == file.batches[number].proof;
  const auto checked = check_batch(file.root, number, hashes, proof);
  require(checked.has_value() == is_true && checked.value_or(size) == size);
}

/// Each chunk follows its length, which is one byte. In a chunk that has addresses, each byte after the span
/// stands for the address of an earlier one. The last chunk is the root.
void read_tree(std::uint64_t first, byte_view input) {
  std::map<digest, bytes> chunks;
  std::vector<digest> addresses{digest{}};
  while (input.size() > span_size && addresses.size() < 32) {
    const auto raw = input.subspan(1, std::min<std::size_t>(span_size + input[0] % 129u, input.size() - 1));
    input = input.subspan(1 + raw.size());
    auto chunk = to_bytes(raw);
    if (const auto span = flatbuffers::ReadScalar<std::uint64_t>(chunk.data()); span == chunk_size) {
      chunk.resize(span_size + chunk_size);
    } else if (span > chunk_size) {
      chunk.resize(span_size);
      for (const auto earlier : raw.subspan(span_size))
        std::ranges::copy(addresses[earlier % addresses.size()], std::back_inserter(chunk));
    }
    chunks[addresses.emplace_back(address_of_chunk(chunk))] = chunk;
  }
  file_joiner joiner{addresses.back(), first};
  std::uint64_t read = 0;
  for (int round = 0; round < 50 && !joiner.done(); ++round) {
    for (const auto& address : joiner.next(8))
      if (!chunks.contains(address) || !joiner.add(address, chunks.at(address)))
        return;
    read += joiner.take().size();
    require(read <= *joiner.size() - first);
  }
  require(!joiner.done() || read == *joiner.size() - first);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  const byte_view rest{data + 1, size - 1};
  const std::size_t choice = data[0] / 2;
  data[0] % 2 == 0 ? change_proof(choice, rest) : read_tree(choice * choice, rest);
  return 0;
}
