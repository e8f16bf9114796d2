// SPDX-License-Identifier: BSD-3-Clause
// Feeds (docs/protocols/feeds.md): numbered updates that one node signs, under an id that stays the same.
#pragma once

#include "actors/chunks/chunks_interface.hpp"

namespace troupe::chunks {

/// The updates of one feed, each once and in order. It stops looking when it is destroyed.
class feed_follower {
public:
  /// Neither an update nor a loss: nothing has come for about a second.
  struct news {
    std::optional<feed_update> update = {};
    std::uint64_t lost = 0; ///< not 0: this number is skipped, as only later ones can be found
  };
  using taker = std::function<void(expected<news, chunk_problem>)>;

  feed_follower() = default;
  feed_follower(const feed_follower&) = delete;
  feed_follower& operator=(const feed_follower&) = delete;
  virtual ~feed_follower() = default;
  /// Calls `take` once. Must not be called again before that.
  virtual void next(taker take) = 0;
  auto next(completion_token auto token) {
    return with_token<taker>(std::move(token), [this](auto take) { this->next(take); });
  }
};

struct feed_pin_result {
  pinned_feed pinned;
  bool has_all_updates; ///< False if some earlier updates were not found.
};

/// Methods may be called from any thread. Answers come on threads of the runtime, so callbacks must not
/// block.
class feeds {
public:
  template <class T>
  using answer = files::answer<T>;
  static constexpr std::size_t followers_max = 256;

  explicit feeds(const service_host& on) : service_(files{on}.service()) {}
  explicit feeds(service_pointer service) : service_(std::move(service)) {}

  /// Adds an update to this node's feed with that topic, and answers when it is durable. A light node answers
  /// when a full one has it. Updates get their numbers in the order of the calls.
  void put(std::string_view topic, std::string content, answer<feed_update> done) const;
  /// Like files::await_copies, for an update of this node.
  void await_copies(const digest& feed, std::uint64_t number, std::size_t copies,
                    answer<std::size_t> done) const;
  /// `number`: 0 for the latest one. The status is 404 if there is none.
  void get(const digest& feed, std::uint64_t number, answer<feed_update> done) const;
  /// Answers with the latest update of each feed that this node has added updates to.
  void list(answer<std::vector<own_feed>> done) const;
  /// Keeps the updates of a feed on this node, and follows new ones, also after a restart. If the latest
  /// update leads to a file of the overlay, the node keeps that file, too. Answers when it has both. If only
  /// the file is missing, the call fails, but the feed stays pinned and the node keeps trying.
  void pin(const digest& feed, answer<feed_pin_result> done) const;
  /// The status is 404 if the feed is not pinned.
  void unpin(const digest& feed, answer<std::monostate> done) const;
  void pins(answer<std::vector<pinned_feed>> done) const;
  /// The files that are kept as versions of the own feed with this topic, the newest first.
  void versions(std::string_view topic, answer<std::vector<site_version>> done) const;
  /// Removes old versions, and answers with a list of them. The version of the latest update always stays,
  /// and so does a file that the user has also put or pinned.
  void trim(std::string_view topic, const trim_options& options,
            answer<std::vector<site_version>> done) const;
  /// `first`: 0 for the latest one, or for 1 if there is none yet.
  expected<std::shared_ptr<feed_follower>, chunk_problem> follow(const digest& feed,
                                                                 std::uint64_t first = 0) const;

  const service_pointer& service() const { return service_; } ///< internal

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto put(std::string_view topic, const std::string& content, completion_token auto token) const {
    return with_token<answer<feed_update>>(
      std::move(token),
      [*this, name = std::string{topic}, content](auto done) { this->put(name, content, done); });
  }
  auto await_copies(const digest& feed, std::uint64_t number, std::size_t copies,
                    completion_token auto token) const {
    return with_token<answer<std::size_t>>(
      std::move(token), [=, *this](auto done) { this->await_copies(feed, number, copies, done); });
  }
  auto get(const digest& feed, std::uint64_t number, completion_token auto token) const {
    return with_token<answer<feed_update>>(std::move(token),
                                           [=, *this](auto done) { this->get(feed, number, done); });
  }
  auto pin(const digest& feed, completion_token auto token) const {
    return with_token<answer<feed_pin_result>>(std::move(token),
                                               [=, *this](auto done) { this->pin(feed, done); });
  }
  auto unpin(const digest& feed, completion_token auto token) const {
    return with_token<answer<std::monostate>>(std::move(token),
                                              [=, *this](auto done) { this->unpin(feed, done); });
  }
  auto pins(completion_token auto token) const {
    return with_token<answer<std::vector<pinned_feed>>>(std::move(token),
                                                        [*this](auto done) { this->pins(done); });
  }
  auto list(completion_token auto token) const {
    return with_token<answer<std::vector<own_feed>>>(std::move(token),
                                                     [*this](auto done) { this->list(done); });
  }

private:
  service_pointer service_; // null: the node runs without chunks
};

/// 64 hexadecimal digits, with or without `feed:` before them.
expected<digest, explained> parse_feed_id(std::string_view text);

/// Below /api/v1/feeds.
std::vector<api_route> feed_routes(const feeds& of);

} // namespace troupe::chunks
