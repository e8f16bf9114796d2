// SPDX-License-Identifier: BSD-3-Clause
// Lets the readers of one process share their watches (docs/protocols/durable.md, "Events"). All readers at
// the same position of a log wait for one watch, and get the same page. A reader only asks again when it has
// dealt with its page, so a slow one needs no queue: it falls behind, and has watches of its own until it has
// caught up.
//
// Thread-safe. No lock is held while a hook or a reader runs.
#pragma once

#include "actors/durable/events/log_page.hpp"

#include <array>
#include <functional>
#include <mutex>

namespace troupe::durable {

struct log_place {
  actor_name actor;
  std::string log;
  log_position after;
  /// The reader gets a page at once, even an empty one. Only with the term in that page can it notice that
  /// the store goes back before its first entry.
  bool is_start = false;

  friend auto operator<=>(const log_place&, const log_place&) = default;
};

/// Whether a later watch, or one through another worker, may succeed.
inline bool may_pass(const call_error& error) {
  return error.code == call_errc::overloaded || error.code == call_errc::timed_out ||
         error.code == call_errc::unavailable;
}

/// The result of a watch, which all its readers share. A temporary error is only reported after the watch has
/// failed for about watch_timeout. The client can then try another worker.
struct log_news {
  expected<log_page, call_error> page;
  /// The page as server-sent events, in each json_form. The readers take it one after the other, and the
  /// first one that needs a text writes it for all.
  std::array<std::string, 3> events;
  std::optional<call_error> failure = {}; ///< Why that text ends before the page does.
};

class log_reader {
public:
  virtual ~log_reader() = default;
  virtual void take(const std::shared_ptr<log_news>& news) = 0;
};

class log_feeds {
public:
  static constexpr std::chrono::milliseconds pause{200};

  struct hooks {
    /// Must make the call, and later pass its outcome to end().
    std::function<void(const log_place&, call_request)> watch;
    /// Somebody must call retry() after the pause.
    std::function<void()> pause;
  };
  explicit log_feeds(hooks outside) : hooks_(std::move(outside)) {}

  /// The reader gets the news behind this place once, unless it is destroyed before. It must not block.
  void wait(const log_place& place, std::weak_ptr<log_reader> reader);
  void end(const log_place& place, const call_outcome& outcome);
  /// Repeats the watches that have failed for a reason that may pass.
  void retry();
  std::size_t watches() const;

private:
  struct feed {
    std::vector<std::weak_ptr<log_reader>> readers;
    int failures = 0; // So many watches in a row have failed.
  };

  void send(const log_place& place) const;

  const hooks hooks_;
  mutable std::mutex guard_;
  // Invariant: each place has either one open watch, or one entry in paused_.
  std::map<log_place, feed> feeds_;
  std::vector<log_place> paused_;
};

/// Decodes the answer to `read_log` or `watch`.
expected<log_page, call_error> page_in(const call_outcome& outcome);

} // namespace troupe::durable
