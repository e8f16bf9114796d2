// SPDX-License-Identifier: BSD-3-Clause
// Files by content address as a service (docs/protocols/blocks.md). Embedders use it through `blocks::files`.
#pragma once

#include "actors/blocks/download.hpp"
#include "actors/runtime/service_interface.hpp"
#include "actors/store/files/secret_screen.hpp"

namespace troupe::blocks {

service blocks_service();

struct running;
/// The service's service_parts::handles.
using service_pointer = std::shared_ptr<const running>;

using downloads = std::vector<download::report>;

struct file_problem {
  unsigned status;  ///< of HTTP
  std::string text; ///< one line for the user
  bool has_stalled = false; ///< the status is 503, as peers that may have the file do not send it
  static file_problem of(blocks_errc why);
};

/// What was signed for, and is not settled (docs/protocols/payments.md).
struct debt {
  peer_id peer;
  std::uint64_t owed_to_us = 0;
  std::uint64_t we_owe = 0;
};
struct settlement {
  std::uint64_t paid = 0;  ///< what was still owed
  std::uint64_t total = 0; ///< all that this node has ever owed the peer
};

/// The files of a node. Methods may be called from any thread. Answers come on threads of the runtime, so
/// callbacks must not block; their exceptions are logged.
class files {
public:
  template <class T>
  using answer = std::function<void(expected<T, file_problem>)>;

  explicit files(const service_host& on);
  explicit files(service_pointer service) : service_(std::move(service)) {}

  /// A copy whose read, fetch, pin and check_peers pay up to this price for each byte. Others pay nothing.
  /// If that is not enough, or the credit is used up, the status is 402.
  files paying(std::uint64_t max_price) const;
  std::uint64_t max_price() const { return max_price_; }
  void debts(answer<std::vector<debt>> done) const;
  /// Pays what this node owes the peer, through the accounts of their group. It is safe to repeat.
  void settle(const peer_id& peer, answer<settlement> done) const;

  /// Stores a file, and answers with its address when it is durable. `whole_body` makes a body of a text.
  /// A private key is refused, unless its body comes from folders::unscreened.
  void put(std::shared_ptr<http_body> content, std::string name, std::string type,
           answer<content_id> done) const;
  /// Answers when the manifest is known. A file that is not here is looked for at the connected peers,
  /// and then in the overlay.
  void find(const content_id& id, answer<manifest> done) const;
  /// The file's content from byte `first` on. Parts that are missing are downloaded. The download ends when
  /// nobody reads the file any more; what has come stays here. `size`: how many bytes are needed. More may
  /// come.
  std::shared_ptr<http_body> read(const content_id& id, std::uint64_t first = 0,
                                  std::uint64_t size = ~std::uint64_t{0}) const;
  /// Downloads what is missing, and answers when the file is complete.
  void fetch(const content_id& id, answer<manifest> done) const;
  /// What is stored of a file.
  void status(const content_id& id, answer<file_status> done) const;
  void list(answer<file_list> done) const;
  /// Deletes what is stored of a file.
  void remove(const content_id& id, answer<std::monostate> done) const;
  void transfers(std::function<void(downloads)> done) const;
  /// Downloads what is missing, and keeps the file or folder until unpin(). Files that are put here are
  /// pinned, too.
  void pin(const content_id& id, answer<manifest> done) const;
  /// From now on the file is only cached: it expires, and gives way to pinned files.
  void unpin(const content_id& id, answer<std::monostate> done) const;
  /// Deletes the files that are only cached. Answers with their bytes when the disk has the space back.
  void collect_garbage(answer<std::uint64_t> done) const;
  /// Reads and verifies all parts, while `goes_on` is null or returns true. Damaged ones are downloaded
  /// again.
  void check(std::function<bool(const store::check_report&)> goes_on, answer<store::check_report> done) const;
  /// Gets the whole file from other nodes, without using or changing what is here. It ends early if `asker`
  /// is gone.
  void check_peers(const content_id& id, std::weak_ptr<const void> asker, answer<std::monostate> done) const;
  const service_pointer& service() const { return service_; } ///< internal

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto put(std::shared_ptr<http_body> content, std::string name, std::string type,
           completion_token auto token) const {
    return with_token<answer<content_id>>(std::move(token),
                                          [=, *this](auto done) { this->put(content, name, type, done); });
  }
  auto find(const content_id& id, completion_token auto token) const {
    return with_token<answer<manifest>>(std::move(token), [=, *this](auto done) { this->find(id, done); });
  }
  auto fetch(const content_id& id, completion_token auto token) const {
    return with_token<answer<manifest>>(std::move(token), [=, *this](auto done) { this->fetch(id, done); });
  }
  auto status(const content_id& id, completion_token auto token) const {
    return with_token<answer<file_status>>(std::move(token),
                                           [=, *this](auto done) { this->status(id, done); });
  }
  auto list(completion_token auto token) const {
    return with_token<answer<file_list>>(std::move(token), [*this](auto done) { this->list(done); });
  }
  auto remove(const content_id& id, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->remove(id, done); });
  }
  auto transfers(completion_token auto token) const {
    return with_token<std::function<void(downloads)>>(std::move(token),
                                                      [*this](auto done) { this->transfers(done); });
  }
  auto pin(const content_id& id, completion_token auto token) const {
    return with_token<answer<manifest>>(std::move(token), [=, *this](auto done) { this->pin(id, done); });
  }
  auto unpin(const content_id& id, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->unpin(id, done); });
  }
  auto collect_garbage(completion_token auto token) const {
    return with_token<answer<std::uint64_t>>(std::move(token),
                                             [*this](auto done) { this->collect_garbage(done); });
  }
  auto check(std::function<bool(const store::check_report&)> goes_on, completion_token auto token) const {
    return with_token<answer<store::check_report>>(std::move(token),
                                                   [=, *this](auto done) { this->check(goes_on, done); });
  }
  auto check_peers(const content_id& id, std::weak_ptr<const void> asker, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->check_peers(id, asker, done); });
  }
  auto debts(completion_token auto token) const {
    return with_token<answer<std::vector<debt>>>(std::move(token), [*this](auto done) { this->debts(done); });
  }
  auto settle(const peer_id& peer, completion_token auto token) const {
    return with_token<answer<settlement>>(std::move(token),
                                          [=, *this](auto done) { this->settle(peer, done); });
  }

private:
  service_pointer service_; // null: the node runs without files
  std::uint64_t max_price_ = 0;
};

} // namespace troupe::blocks
