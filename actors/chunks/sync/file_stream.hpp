// SPDX-License-Identifier: BSD-3-Clause
// Both sides of the stream of a file, on which light nodes give their files to full ones, and read those of
// others (docs/protocols/chunks.md). Only data chunks are sent, in batches with a proof. A full node makes
// the intermediate chunks itself. Pure.
#pragma once

#include "actors/chunks/files/file_reader.hpp"
#include "actors/chunks/sync/stream_server.hpp"
#include "actors/chunks/sync/syncer.hpp"

namespace troupe::chunks {

inline stream_name stream_of_file(const digest& file) {
  return {"FILE", to_bytes(file)};
}
/// The chunks that were put under an address, for what is more than the tree of one file. They are numbered
/// like those of a file, but have no proofs.
inline stream_name stream_of_upload(const digest& address) {
  return {"UPLOAD", to_bytes(address)};
}
inline bool is_upload(const stream_name& stream) {
  return stream.name == "UPLOAD";
}
/// The key of either of these. Nothing if it is another kind of stream.
std::optional<digest> file_of(const stream_name& stream);

/// The last number of the stream. The data chunks have the numbers from 1 on. The one after them has no
/// chunk: the receiver answers its offer once it has stored all others, and so the sender knows that.
std::uint64_t last_in_stream(std::uint64_t file_size);

// ---- the sending side

/// Finds the batch that the order begins with, and its proof. Fails if the range does not begin with a batch,
/// or ends within it, or if a chunk cannot be found. Calls back once.
void collect_file(const chunk_source& from, const stream_server::collect& order,
                  std::function<void(expected<stream_server::collected, stream_server::not_collected>)> done);
/// Gets chunks with their spans, in the same order. Those that cannot be found are empty. Likewise.
void get_chunks(const chunk_source& from, const std::vector<digest>& which,
                std::function<void(std::vector<bytes>)> done);

// ---- the receiving side

/// Checks that an offer has a whole batch of the file, and returns the size of the file. The caller checks
/// whether it is the batch that was requested.
expected<std::uint64_t, stream_errc> check_offer(const digest& file, const wire::StreamOffered& offer);

class offered_file {
public:
  using chunk = std::pair<digest, bytes>;

  /// `last`: the last number of the stream, as the sender says.
  offered_file(const digest& file, std::uint64_t last) : file_(file), last_(last) {}
  offered_file(const offered_file&) = delete;
  offered_file& operator=(const offered_file&) = delete;

  /// Checks an offer before the syncer gets it. Returns the intermediate chunks that are complete now, each
  /// once. Batches can be offered again.
  expected<std::vector<chunk>, stream_errc> add(const wire::StreamOffered& offer);

private:
  digest file_;
  std::uint64_t last_;
  std::uint64_t batches_ = 0; // that have been added
  std::vector<chunk> made_;
  tree_builder tree_{
    [this](const digest& address, bytes content) { made_.emplace_back(address, std::move(content)); }};
};

} // namespace troupe::chunks
