// SPDX-License-Identifier: BSD-3-Clause
// Files as trees of chunks (docs/protocols/chunks.md): cuts a file into chunks, reads any part of it, and
// proves that chunks belong to it. Chunks are 8 bytes of span, then up to 4 KiB of content. Pure.
#pragma once

#include "messages/coding/parity_group.hpp"
#include "messages/types/expected.hpp"

#include <functional>
#include <map>
#include <memory>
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
  /// With `parity`, it also makes parity chunks and the copies of the root. Then it needs all content.
  explicit tree_builder(chunk_taker made, std::uint8_t parity = 0)
    : made_(std::move(made)), parity_(parity) {}
  /// The next address of the lowest level. `span`: bytes of the file below it.
  void add(const digest& address, std::uint64_t span) { add_to(0, address, span, {}); }
  /// The next chunk of the file itself, which is passed on, too.
  void add(byte_view content) { add_to(0, pass_on(content.size(), content), content.size(), content); }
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
    bytes contents = {}; ///< of these chunks, each padded to chunk_size; only with parity
  };
  void add_to(std::size_t number, const digest& address, std::uint64_t span, byte_view content);
  void move_up(std::size_t number);
  digest pass_on(std::uint64_t span, byte_view content);

  chunk_taker made_;
  std::uint8_t parity_;
  std::vector<level> levels_; // the lowest first
};

/// Cuts a file into chunks. Each is passed on as soon as it is complete, those of the file itself in order.
class file_splitter {
public:
  explicit file_splitter(chunk_taker made, std::uint8_t parity = 0) : tree_(std::move(made), parity) {}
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
  false_parity,   ///< a restored chunk has another address
};
/// A one-line explanation.
const char* describe(tree_errc code);

/// The span of a chunk of a file without parity. Fails with wrong_size if the length of the chunk does not
/// fit the span. The address does not tell that: it stays the same when zeros are added to the end, or cut
/// off.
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
  /// A chunk will not come. Returns the first byte that cannot be read, if nothing can replace the chunk.
  std::optional<std::uint64_t> lose(const digest& address);
  /// Chunks that were on their way at the last call already are late: next() returns what can replace them.
  void note_delay();
  /// Call it after either of these. A group with repeated chunks can have enough already.
  expected<void, tree_errc> restore();
  /// Whether a chunk is on its way that parity or a copy may be able to replace.
  bool minds_delay() const { return !open_.empty() && (!shape_ || shape_->parity > 0); }
  /// Chunks that are on their way, and no longer needed.
  std::vector<digest> take_unneeded();
  /// The content that is complete up to here, in order; may be empty.
  bytes take();
  bool done() const { return shape_ && parts_.empty(); } ///< everything was taken
  /// Of the file. Nothing before the first chunk has come.
  std::optional<std::uint64_t> size() const { return shape_ ? std::optional{shape_->size} : std::nullopt; }
  const std::optional<tree_shape>& shape() const { return shape_; }

private:
  struct group {
    parity_group chunks;
    std::uint64_t offset; ///< in the file
  };
  struct part {
    digest address;
    tree_shape shape;
    std::shared_ptr<group> siblings = {}; ///< null without parity, and once the chunk is there
    bool requested = false;
    std::optional<bytes> content = {}; ///< of a chunk that waits to be taken
  };
  void request(const digest& address);
  void request(std::uint64_t offset, part& needed);
  void replace(const part& missing);
  std::optional<std::uint64_t> first_unreadable() const;
  expected<void, tree_errc> place(const digest& address, byte_view chunk);
  void fill(std::uint64_t offset, byte_view chunk);

  std::uint64_t first_;
  std::uint64_t end_;
  std::optional<tree_shape> shape_;
  std::map<std::uint64_t, part> parts_;          // what was not taken yet, by offset in the file
  std::multimap<digest, std::uint64_t> awaited_; // offsets of the parts that wait for a chunk
  std::size_t ready_ = 0;                        // parts with content
  std::map<digest, bool> open_;                  // chunks on their way; true: note_delay() has seen it
  std::vector<digest> due_;                      // those of them that next() has not returned yet
  std::vector<digest> spare_;                    // those that may not be needed any more
  std::vector<digest> copies_;                   // of the root, while they are looked for
  std::vector<std::shared_ptr<group>> repairs_;  // groups of which all chunks were requested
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
