// SPDX-License-Identifier: BSD-3-Clause
// Files as trees of chunks (docs/protocols/chunks.md): cuts a file into chunks, reads any part of it, and
// proves that chunks belong to it. Chunks are 8 bytes of span, then up to 4 KiB of content. Pure.
#pragma once

#include "messages/coding/chunk_tree.hpp"
#include "messages/types/expected.hpp"

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::chunks {

/// The address of a chunk with its span, 8 to 4,104 bytes.
digest address_of_chunk(byte_view chunk);

using chunk_taker = std::function<void(const digest& address, bytes chunk)>;

/// Makes the intermediate chunks of a file from the addresses below them. Each is passed on as soon as it is
/// complete.
class tree_builder {
public:
  explicit tree_builder(chunk_taker made) : made_(std::move(made)) {}
  /// The next address of the lowest level. `span`: bytes of the file below it.
  void add(const digest& address, std::uint64_t span) { add_to(0, address, span); }
  /// The next chunk of the file itself, which is passed on, too.
  void add(byte_view content) { add(pass_on(content.size(), content), content.size()); }
  /// Continues a file after its first batches, without their content. Call it before anything is added: with
  /// the root, and then with each chunk whose address it returns, until it returns nothing. `offset`: where
  /// the next batch begins in the chunk, which must be before its end.
  std::optional<digest> skip(std::uint64_t& offset, byte_view chunk);
  bool empty() const { return levels_.empty(); } ///< nothing was added yet
  /// The address of the file, which must not be empty(). Nothing may be added after that.
  digest finish();

private:
  struct level {
    bytes addresses; ///< that are in no chunk yet, fewer than chunk_branches
    std::uint64_t span = 0;
  };
  void add_to(std::size_t number, const digest& address, std::uint64_t span);
  void move_up(std::size_t number);
  digest pass_on(std::uint64_t span, byte_view content);

  chunk_taker made_;
  std::vector<level> levels_; // the lowest first
};

/// Cuts a file into chunks. Each is passed on as soon as it is complete, those of the file itself in order.
class file_splitter {
public:
  explicit file_splitter(chunk_taker made) : tree_(std::move(made)) {}
  void add(byte_view more);
  std::optional<digest> skip(std::uint64_t& offset, byte_view chunk) { return tree_.skip(offset, chunk); }
  digest finish();

private:
  tree_builder tree_;
  bytes content_; // of the next chunk
};

enum class tree_errc : std::uint8_t {
  wrong_span = 1, ///< a chunk stands for more or fewer bytes than it should
  wrong_size,     ///< a chunk has more or fewer addresses, or bytes, than its span needs
  beyond_end,     ///< the file has no such byte or batch
  wrong_proof,    ///< the addresses do not belong to the file
};
/// A one-line explanation.
const char* describe(tree_errc code);

/// The span of a chunk of a file. Fails with wrong_size if the length of the chunk does not fit the span. The
/// address does not tell that: it stays the same when zeros are added to the end of a chunk, or cut off. So
/// whoever gets a chunk of a file from another node should check this, too.
expected<std::uint64_t, tree_errc> checked_span(byte_view chunk);

/// Reads bytes of a file from `first` on. It says which chunks it needs, and gets them in any order. After an
/// error, the rest of the file cannot be read.
class file_joiner {
public:
  /// It needs no chunk that has only bytes from `end` on.
  file_joiner(const digest& root, std::uint64_t first, std::uint64_t end = ~std::uint64_t{0});

  /// Chunks to get next, in the order in which they are needed. Intermediate chunks are needed earlier than
  /// those of the file itself. `ahead`: how many may be on their way or waiting to be taken.
  /// If a chunk occurs several times in the file, it is returned once for all places that are due now, and
  /// again for later ones, as it is not kept.
  std::vector<digest> next(std::size_t ahead);
  /// A chunk has come. Its address must have been checked. Chunks that are not awaited are ignored.
  expected<void, tree_errc> add(const digest& address, byte_view chunk);
  /// The content that is complete up to here, in order; may be empty.
  bytes take();
  bool done() const { return size_ && parts_.empty(); } ///< everything was taken
  /// Of the file. Nothing before the first chunk has come.
  std::optional<std::uint64_t> size() const { return size_; }

private:
  struct part {
    digest address;
    std::uint64_t span;
    bool requested = false;
    std::optional<bytes> content = {}; ///< of a chunk that waits to be taken
  };
  void fill(std::uint64_t offset, byte_view content);

  std::uint64_t first_;
  std::uint64_t end_;
  std::optional<std::uint64_t> size_;
  std::map<std::uint64_t, part> parts_;          // what was not taken yet, by offset in the file
  std::multimap<digest, std::uint64_t> awaited_; // offsets of the parts that wait for a chunk
  std::size_t ready_ = 0;                        // parts with content
};

// ---- batches: the data chunks of a file, 128 at a time, as they are streamed

/// Bytes of the file in a batch. The last one can have fewer. Batch n begins at byte n * batch_bytes.
constexpr std::uint64_t batch_bytes = chunk_branches * chunk_size;
/// How many batches a file of this size has.
std::uint64_t batches_of(std::uint64_t file_size);
/// How many chunks a file_splitter passes on before batch number `batch`, counted from 0.
std::uint64_t chunks_before(std::uint64_t batch);

/// Intermediate chunks that the proof of a batch needs, from the root down. Each is the address of a chunk,
/// which must be given before the next one is known.
///
/// A proof is the size of the file (8 bytes, little endian), then the bmt_path of the next lower chunk in
/// each intermediate chunk from the root down. It ends above the chunk that has the addresses of the batch,
/// as the receiver makes that one from the hashes. If the file is a single chunk, its bmt_root proves the
/// size.
class batch_prover {
public:
  /// `number`: from 0 on.
  batch_prover(const digest& root, std::uint64_t number) : number_(number), needs_(root) {}
  /// The chunk that is needed next. Nothing if the batch is known.
  std::optional<digest> needs() const { return needs_; }
  /// The address of the chunk must have been checked. After an error, the batch cannot be proven.
  expected<void, tree_errc> add(byte_view chunk);

  struct proven {
    std::vector<digest> hashes; ///< of the data chunks
    bytes proof;                ///< at most proof_max bytes
    std::uint64_t file_size;
  };
  /// Only if nothing is needed any more.
  proven result() const;

private:
  std::uint64_t number_;
  std::optional<digest> needs_;
  std::uint64_t span_ = 0;   // of the chunk that is needed; unknown for the root
  std::uint64_t offset_ = 0; // of the batch within that chunk
  proven made_{};
};
/// Checks the proof, and returns the size of the file. The only error is wrong_proof. A tree_builder makes
/// the intermediate chunks from the hashes.
expected<std::uint64_t, tree_errc> check_batch(const digest& root, std::uint64_t number,
                                               const std::vector<digest>& hashes, byte_view proof);

} // namespace troupe::chunks
