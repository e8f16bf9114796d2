// SPDX-License-Identifier: BSD-3-Clause
#include "node/console/console.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include <poll.h>
#include <unistd.h>

namespace troupe {
namespace {

constexpr std::chrono::seconds repeats_collapse_within{5};
constexpr std::chrono::seconds last_lines_limit{1}; // shorter than the two seconds in which a node must stop
constexpr std::chrono::milliseconds stop_looked_for_every{100};

/// Returns false if the text is lost although somebody may want it.
bool write_out(std::string_view text) {
  while (!text.empty()) {
    const auto written = ::write(STDOUT_FILENO, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) { // another process that uses the same pipe or terminal made it non-blocking
      pollfd room{STDOUT_FILENO, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return errno == EPIPE;
    }
  }
  return true;
}

} // namespace

struct console::queue {
  std::mutex guard;
  std::condition_variable changed;
  std::deque<std::string> lines;
  bool writing = false; ///< a line was taken from `lines` and is being written
  bool ended = false;
  bool failed = false;
  std::size_t dropped = 0;
  std::string last; ///< the last log line
  time_point last_at{};
  std::size_t repeats = 0; ///< how often it was repeated since it was written

  bool all_written() const { return lines.empty() && !writing; }
  void push(std::string line) {
    if (lines.size() >= queued_lines_max) {
      lines.pop_front();
      ++dropped;
    }
    lines.push_back(std::move(line) + "\n");
    changed.notify_all();
  }
  bool is_repeat(std::string_view line, time_point at) {
    if (line == last && at - last_at < repeats_collapse_within) {
      ++repeats;
      return true;
    }
    if (const auto count = std::exchange(repeats, 0); count > 0)
      push(fmt::format("(the same line {} more time{})", count, count == 1 ? "" : "s"));
    last = line;
    last_at = at;
    return false;
  }
  void write_all() {
    std::unique_lock hold{guard};
    for (;;) {
      changed.wait(hold, [this] { return !lines.empty() || ended; });
      if (lines.empty())
        return;
      const auto line = std::move(lines.front());
      lines.pop_front();
      writing = true;
      hold.unlock();
      const bool written = write_out(line);
      hold.lock();
      failed = failed || !written;
      writing = false;
      changed.notify_all();
    }
  }
};

console::console(log_level least, std::function<bool()> stopped)
  : queue_(std::make_shared<queue>()), writer_([from = queue_] { from->write_all(); }),
    stopped_(std::move(stopped)), least_(least) {}

console::~console() {
  const bool written = flush();
  {
    const std::lock_guard hold{queue_->guard};
    queue_->ended = true;
    queue_->lines.clear();
  }
  queue_->changed.notify_all();
  if (written)
    writer_.join();
  else
    writer_.detach();
}

bool console::wants(log_level level) const {
  return level >= least_ && level != log_level::off;
}

void console::write(log_level level, std::string_view, time_point at, std::string_view line) {
  if (!wants(level))
    return;
  const std::lock_guard hold{queue_->guard};
  // Only warnings repeat themselves. A trace shows every event, and two people may say the same.
  if (least_ == log_level::trace || level < log_level::warn || !queue_->is_repeat(line, at))
    queue_->push(std::string{line});
}

void console::say(std::string_view text) {
  std::unique_lock hold{queue_->guard};
  while (queue_->lines.size() >= queued_lines_max && !stopped_())
    queue_->changed.wait_for(hold, stop_looked_for_every);
  queue_->push(std::string{text});
}

bool console::flush() {
  std::unique_lock hold{queue_->guard};
  std::optional<std::chrono::steady_clock::time_point> until;
  while (!queue_->all_written()) {
    const auto now = std::chrono::steady_clock::now();
    if (!until && stopped_())
      until = now + last_lines_limit;
    if (until && now >= *until)
      return false;
    queue_->changed.wait_for(hold, stop_looked_for_every);
  }
  return true;
}

std::size_t console::dropped() const {
  const std::lock_guard hold{queue_->guard};
  return queue_->dropped;
}

bool console::has_failed() const {
  const std::lock_guard hold{queue_->guard};
  return queue_->failed;
}

log_level parse_log_level(std::string_view word) {
  constexpr std::array<std::string_view, 6> words{"trace", "debug", "info", "warn", "error", "off"};
  for (std::size_t i = 0; i < words.size(); ++i)
    if (words[i] == word)
      return static_cast<log_level>(i);
  return log_level::info;
}

} // namespace troupe
