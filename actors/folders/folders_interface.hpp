// SPDX-License-Identifier: BSD-3-Clause
// Folders and paths, in both stores (docs/protocols/folders.md). They have no actors of their own.
#pragma once

#include "actors/blocks/blocks_interface.hpp"
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "actors/folders/lru_cache.hpp"
#include "actors/store/files/packed_folder.hpp"
#include "messages/codec/listing_page.hpp"
#include "messages/types/gateway_rules.hpp"

#include <set>

namespace troupe::folders {

/// A file or folder that a path has led to. Only use it with the node that has resolved it.
struct place {
  file_address root; ///< where the path begins; for a feed, the address in its latest update
  entry found;
  std::uint8_t parity = 0; ///< if it is in the overlay, and has more than one chunk
  std::string path = {};   ///< from the root, with a slash before each name
  std::string type = {};   ///< if it was put into the block store with a type or a name
};

inline constexpr const char* blocked_text = "the operator of this gateway has blocked this content";

struct put_options {
  store_kind store = store_kind::blocks;
  std::uint8_t parity = 0;     ///< only in the overlay
  std::string version_of = {}; ///< likewise; see chunks::put_options
};

/// Methods may be called from any thread. Answers come on threads of the runtime, so callbacks must not
/// block. To pin, check or remove a folder, give its address to blocks::files or chunks::files.
class tree {
public:
  template <class T>
  using answer = std::function<void(expected<T, folder_problem>)>;

  explicit tree(const service_host& on) : blocks_(on), chunks_(on) {}
  tree(blocks::files in_blocks, chunks::files in_overlay)
    : blocks_(std::move(in_blocks)), chunks_(std::move(in_overlay)) {}

  /// See blocks::files::paying.
  tree paying(std::uint64_t max_price) const {
    auto copy = *this;
    copy.blocks_ = blocks_.paying(max_price);
    return copy;
  }
  /// Returns a tree that deletes the oldest cached files of the block store when a download needs their room.
  tree evicting() const {
    auto copy = *this;
    copy.evicts_ = true;
    return copy;
  }
  /// Returns a tree that answers with the status 410 for each path to or through a file with such a hash.
  tree blocking(std::set<digest> hashes) const {
    auto copy = *this;
    copy.blocked_ = std::make_shared<const std::set<digest>>(std::move(hashes));
    return copy;
  }
  bool is_blocked(const digest& hash) const { return blocked_ && blocked_->contains(hash); }

  /// Stores a folder, and answers when it is durable. pack_of_files() and pack_of_directory() make a pack.
  /// Hidden entries, keys and data directories are refused, unless the latter or unscreened() has let them
  /// in.
  void put(std::shared_ptr<http_body> pack, put_options options, answer<file_address> done) const;
  /// `path`: such as "ADDRESS/img/logo.png" or "feed:ID/index.html". Links are followed as long as they stay
  /// within the folder with that address.
  void resolve(std::string_view path, answer<place> done) const;
  /// Goes on from a folder.
  void resolve_in(const place& folder, std::string_view path, answer<place> done) const;
  void list(const place& folder, answer<std::vector<entry>> done) const;
  /// Up to `count` entries. `first` is 0, or the listing_part::next of an earlier answer.
  void list_part(const place& folder, std::uint64_t first, std::size_t count,
                 answer<listing_part> done) const;
  /// The content from byte `first` on. `size`: how many bytes are needed. More may come.
  std::shared_ptr<http_body> read(const place& file, std::uint64_t first = 0,
                                  std::uint64_t size = ~std::uint64_t{0}) const;
  /// The whole folder, for a pack_reader.
  std::shared_ptr<http_body> pack(const place& folder, std::uint64_t skipped = 0) const;

  const blocks::files& block_store() const { return blocks_; }
  const chunks::files& overlay() const { return chunks_; }

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto put(const std::shared_ptr<http_body>& pack, put_options options, completion_token auto token) const {
    return with_token<answer<file_address>>(std::move(token),
                                            [=, *this](auto done) { this->put(pack, options, done); });
  }
  auto resolve(std::string_view path, completion_token auto token) const {
    return with_token<answer<place>>(
      std::move(token), [*this, text = std::string{path}](auto done) { this->resolve(text, done); });
  }
  auto resolve_in(const place& folder, std::string_view path, completion_token auto token) const {
    return with_token<answer<place>>(std::move(token), [*this, folder, text = std::string{path}](auto done) {
      this->resolve_in(folder, text, done);
    });
  }
  auto list(const place& folder, completion_token auto token) const {
    return with_token<answer<std::vector<entry>>>(std::move(token),
                                                  [=, *this](auto done) { this->list(folder, done); });
  }

private:
  struct path_walk;
  /// The pages of large listings, by the hash and size of the listing and the page's number: about 20 MiB.
  using page_cache = lru_cache<std::tuple<digest, std::uint64_t, std::uint64_t>, listing_page, 512>;

  template <class T>
  bool admit(store_kind store, answer<T>& done) const;
  file_source source_of(const file_address& root) const;
  void measure(const place& listed, const answer<place>& done) const;
  void open(const file_address& root, const std::string& path, answer<place> done) const;
  void walk(path_walk at, const answer<place>& done) const;
  void search(const place& folder, const page_search& open, const answer<entry>& done) const;
  void read_page(const place& folder, std::uint64_t number, const answer<page_cache::value_ptr>& done) const;
  void follow_link(path_walk at, const entry& link, const answer<place>& done) const;
  void make_room(const place& wanted, const std::function<void()>& then) const;

  blocks::files blocks_;
  chunks::files chunks_;
  bool evicts_ = false;
  std::shared_ptr<const std::set<digest>> blocked_;
  std::shared_ptr<page_cache> pages_ = std::make_shared<page_cache>();
};

/// Below /api/v1/files.
std::vector<api_route> folder_routes(const tree& of);
/// Serves folders and feeds to browsers. Give it a port of its own. Fails if a rule is malformed.
expected<http_handler, explained> gateway_handler(const tree& of, const gateway_rules& rules);
expected<void, explained> check_rules(const gateway_rules& rules);

} // namespace troupe::folders
