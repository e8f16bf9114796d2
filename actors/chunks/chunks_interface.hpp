// SPDX-License-Identifier: BSD-3-Clause
// Chunks as a service (docs/protocols/chunks.md): files are cut into chunks, which move to the nodes that are
// responsible for them, and can be read everywhere. Embedders use it through `chunks::files`.
#pragma once

#include "actors/chunks/store/chunk_store.hpp"
#include "actors/chunks/sync/downstream.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "messages/coding/file_tree.hpp"

namespace troupe::chunks {

service chunks_service();

struct running;
/// The service's service_parts::handles.
using service_pointer = std::shared_ptr<const running>;

struct chunk_problem {
  unsigned status;  ///< of HTTP
  std::string text; ///< one line for the user
  bool is_final = false; ///< with 503: the node has tried for long enough, and is not just busy
  static chunk_problem of(store::store_errc why);
};

struct put_options {
  std::uint8_t parity = 0; ///< parity chunks in each group of 128, up to parity_max
  bool is_pack = false;    ///< the content is a whole folder (docs/protocols/folders.md)
  std::string version_of = {}; ///< the topic of the own feed that the file is a version of; see feeds::trim
};

/// What other nodes have of a file or folder.
struct health {
  std::uint64_t chunks = 0;
  std::uint64_t size = 0;     ///< bytes of these
  std::uint64_t missing = 0;  ///< chunks that no other node has delivered
  std::uint64_t repaired = 0; ///< those of them that other nodes have again
  std::string why_lost = {};  ///< empty if all of the content can be read
};

/// Files as trees of chunks. Methods may be called from any thread. Answers come on threads of the runtime,
/// so callbacks must not block; their exceptions are logged.
class files {
public:
  template <class T>
  using answer = std::function<void(expected<T, chunk_problem>)>;

  explicit files(const service_host& on);
  explicit files(service_pointer service) : service_(std::move(service)) {}

  /// Stores a file here, and answers with its address when it is durable. It stays until remove(). Copies
  /// of its chunks go to the nodes that are responsible for them: see store_state::only_here. A light node
  /// answers when a full one has the file. `whole_body` makes a body of a text. A private key is
  /// refused, unless its body comes from folders::unscreened.
  void put(std::shared_ptr<http_body> content, answer<digest> done) const {
    put_with(std::move(content), {}, std::move(done));
  }
  void put_with(std::shared_ptr<http_body> content, put_options options, answer<digest> done) const;
  /// Answers with the number of copies when so many connected peers have each chunk of a file that was put
  /// here. 0: two, or one if only one full node is connected. Fails when there are too few, or they make no
  /// progress.
  void await_copies(const digest& file, std::size_t copies, answer<std::size_t> done) const;
  /// Finds a file, and answers with its size. The status is 404 if no connected node has found it.
  void find(const digest& file, answer<std::uint64_t> done) const;
  /// The content from byte `first` on. Every chunk is checked. `size`: how many bytes are needed. More may
  /// come.
  std::shared_ptr<http_body> read(const digest& file, std::uint64_t first = 0,
                                  std::uint64_t size = ~std::uint64_t{0}) const;
  /// Gets all chunks of a file or folder, and keeps them here until unpin(). Answers with their number. After
  /// an error or a restart, the node tries again, unless the file does not fit.
  void pin(const digest& file, answer<std::uint64_t> done) const;
  /// Gets the missing chunks of a file that pin() was called for before.
  void complete_pin(const digest& file, answer<std::uint64_t> done) const;
  void unpin(const digest& file, answer<std::monostate> done) const;
  /// Deletes a file that was put or pinned here. Its copies on other nodes give way when those need the room,
  /// unless somebody else keeps the file. The status is 404 if this node does not keep the file, and 409 if a
  /// pinned or own feed leads to the file.
  void remove(const digest& file, answer<std::monostate> done) const;
  /// Like remove(), but the copies on other nodes stay for good.
  void remove_here(const digest& file, answer<std::monostate> done) const;
  /// Like remove() or remove_here(), but the feed with this id does not protect the file, and loses its
  /// versions.
  void remove_from_feed(const digest& file, const digest& feed, bool ends_claims,
                        answer<std::monostate> done) const;
  void status(answer<store_state> done) const;
  void streams(answer<sync_state> done) const;
  /// The files that were put or pinned here: all, or only this one.
  void list(const std::optional<digest>& only, answer<std::vector<kept_file>> done) const;
  /// Deletes chunks of unpinned files, and those that have moved on to other nodes. `all`: also those that
  /// this node holds for others, even if they have no other copy. Answers with their bytes when the disk has
  /// the space back. Calls that are made before that answer may take effect first.
  void collect_garbage(bool all, answer<std::uint64_t> done) const;
  /// Reads and verifies all chunks, while `goes_on` is null or returns true. Then tries to get what
  /// the files that were put or pinned here lack, from peers and from parity.
  void check(std::function<bool(const store::check_report&)> goes_on, answer<store::check_report> done) const;
  /// The content as other nodes deliver it now. What this node has is neither used nor changed.
  std::shared_ptr<http_body> read_from_peers(const digest& file) const;
  /// Requests every chunk of a file or folder from other nodes, while `goes_on` is null or returns true.
  /// `repairs`: restores the missing ones from parity or from this node, and waits until peers have them.
  void check_health(const digest& file, bool repairs, std::function<bool(const health&)> goes_on,
                    answer<health> done) const;
  const service_pointer& service() const { return service_; } ///< internal

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto put(std::shared_ptr<http_body> content, completion_token auto token) const {
    return with_token<answer<digest>>(std::move(token), [=, *this](auto done) { this->put(content, done); });
  }
  auto put_with(std::shared_ptr<http_body> content, put_options options, completion_token auto token) const {
    return with_token<answer<digest>>(std::move(token),
                                      [=, *this](auto done) { this->put_with(content, options, done); });
  }
  auto check_health(const digest& file, bool repairs, std::function<bool(const health&)> goes_on,
                    completion_token auto token) const {
    return with_token<answer<health>>(
      std::move(token), [=, *this](auto done) { this->check_health(file, repairs, goes_on, done); });
  }
  auto await_copies(const digest& file, std::size_t copies, completion_token auto token) const {
    return with_token<answer<std::size_t>>(std::move(token),
                                           [=, *this](auto done) { this->await_copies(file, copies, done); });
  }
  auto find(const digest& file, completion_token auto token) const {
    return with_token<answer<std::uint64_t>>(std::move(token),
                                             [=, *this](auto done) { this->find(file, done); });
  }
  auto pin(const digest& file, completion_token auto token) const {
    return with_token<answer<std::uint64_t>>(std::move(token),
                                             [=, *this](auto done) { this->pin(file, done); });
  }
  auto complete_pin(const digest& file, completion_token auto token) const {
    return with_token<answer<std::uint64_t>>(std::move(token),
                                             [=, *this](auto done) { this->complete_pin(file, done); });
  }
  auto unpin(const digest& file, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->unpin(file, done); });
  }
  auto remove(const digest& file, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->remove(file, done); });
  }
  auto status(completion_token auto token) const {
    return with_token<answer<store_state>>(std::move(token), [*this](auto done) { this->status(done); });
  }
  auto streams(completion_token auto token) const {
    return with_token<answer<sync_state>>(std::move(token), [*this](auto done) { this->streams(done); });
  }
  auto list(const std::optional<digest>& only, completion_token auto token) const {
    return with_token<answer<std::vector<kept_file>>>(std::move(token),
                                                      [=, *this](auto done) { this->list(only, done); });
  }
  auto collect_garbage(bool all, completion_token auto token) const {
    return with_token<answer<std::uint64_t>>(std::move(token),
                                             [=, *this](auto done) { this->collect_garbage(all, done); });
  }
  auto check(std::function<bool(const store::check_report&)> goes_on, completion_token auto token) const {
    return with_token<answer<store::check_report>>(std::move(token),
                                                   [=, *this](auto done) { this->check(goes_on, done); });
  }

private:
  service_pointer service_; // null: the node runs without chunks
};

} // namespace troupe::chunks
