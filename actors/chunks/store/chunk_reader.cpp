// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/chunk_reader.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"
#include "messages/coding/chunk_kinds.hpp"
#include "messages/coding/file_tree.hpp"

#include <algorithm>

namespace troupe::chunks {

std::vector<bytes> read_together(store::value_reader values, std::span<const digest> addresses,
                                 const std::function<bool(const digest&)>& may_be_read) {
  constexpr std::size_t together = 16;
  constexpr auto whole = span_size + chunk_size;
  std::vector<bytes> chunks(addresses.size());
  for (std::size_t first = 0; first + together <= addresses.size(); first += together) {
    const auto some = addresses.subspan(first, together);
    const auto all = std::ranges::all_of(some, may_be_read) ? values.read_all(some, whole) : bytes{};
    for (std::size_t i = 0; all && i < all->size() / whole; ++i)
      if (const auto chunk = byte_view{*all}.subspan(i * whole, whole); unpacker{chunk}.u64() == chunk_size)
        chunks[first + i] = to_bytes(chunk);
  }
  return chunks;
}

expected<std::vector<bytes>, store::store_errc> read_intact(store::value_reader& values,
                                                            const std::vector<digest>& addresses) {
  auto chunks = read_together(values, addresses, [](const digest&) { return true; });
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    if (!chunks[i].empty())
      continue;
    auto chunk = values.read_all({&addresses[i], 1}, chunk_data_max);
    if (!chunk || decode_update(*chunk))
      return unexpected(chunk ? store::store_errc::io_failed : chunk.error());
    chunks[i] = *std::move(chunk);
  }
  return chunks;
}

expected<std::vector<bytes>, store::store_errc>
read_or_forget(store::value_store& values, const std::vector<digest>& addresses,
               const std::function<bool(const digest&)>& may_be_read) {
  auto chunks = read_together(values.reader(), addresses, may_be_read);
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    const auto& address = addresses[i];
    if (!chunks[i].empty() || !may_be_read(address))
      continue;
    auto chunk = values.read_all({&address, 1}, chunk_data_max);
    if (!chunk && chunk.error() == store::store_errc::record_damaged)
      chunk = values.forget(address).map([] { return bytes{}; });
    if (!chunk)
      return unexpected(chunk.error());
    chunks[i] = *std::move(chunk);
  }
  return chunks;
}

} // namespace troupe::chunks
