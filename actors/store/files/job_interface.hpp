// SPDX-License-Identifier: BSD-3-Clause
// The answer to an HTTP request whose work can take longer than a request may (docs/reference/http-api.md,
// "Jobs"). It has a line of JSON for each step, and a last one with the result or the error. Thread-safe.
#pragma once

#include "actors/runtime/served_file.hpp"
#include "actors/runtime/shell/caller.hpp"

#include <memory>
#include <mutex>

namespace troupe {

/// Runs a job on the actor after a pause. From any thread.
inline void run_after(const caller_handle& actor, duration pause, std::function<void()> work) {
  post(actor, call{[pause, work = std::move(work)](caller_handle::pointer self) {
         send_after(self, caller_handle{self}, pause, resume{work});
       }});
}

class job final : public http_body, public std::enable_shared_from_this<job> {
public:
  /// The server ends an answer that is silent for 10 s, so an empty line follows after this time.
  static constexpr duration silent_max = std::chrono::seconds{1};

  /// The running task reports through this weak reference, so it notices if the client leaves.
  class reporter {
  public:
    explicit reporter(std::weak_ptr<job> to) : job_(std::move(to)) {}
    /// Returns whether somebody still reads. A line that has not been sent yet is replaced.
    bool progress(const std::string& json) const { return write(json + "\n", false); }
    /// It expires when the client has left.
    std::weak_ptr<const void> client() const { return job_; }
    /// Makes a callback for the outcome. The result is the JSON that `to_json` makes of the value. A line
    /// before the error says if a store has no room.
    auto outcome(auto to_json) const {
      return [self = *this, to_json](const auto& result) {
        self.write(result ? "{\"result\":" + std::string{to_json(*result)} + "}\n"
                          : hint_for(result.error()) + http_error(0, result.error().text).body,
                   true);
      };
    }

  private:
    static const char* hint_for(const explained&) { return ""; }
    static const char* hint_for(const auto& problem) {
      return problem.status == 507 ? "{\"full\":true}\n" : "";
    }
    bool write(std::string line, bool is_last) const {
      const auto reader = job_.lock();
      return reader && reader->write(std::move(line), is_last);
    }
    std::weak_ptr<job> job_;
  };

  /// Answers the request. `on_silence`, which may be null, can report progress.
  static reporter start(const caller_handle& timers, const http_reply& reply,
                        std::function<void(const reporter&)> on_silence = nullptr) {
    const std::shared_ptr<job> body{new job{timers, std::move(on_silence)}};
    reply({200, "application/x-ndjson", {}, {{"Cache-Control", "no-store"}}, body});
    return reporter{body};
  }

  void next(taker take) override {
    std::unique_lock lock{guard_};
    if (!line_.empty() || is_over_) {
      auto line = std::exchange(line_, {});
      lock.unlock();
      return take(std::move(line));
    }
    take_ = std::move(take);
    if (!std::exchange(is_timed_, true))
      run_after(timers_, silent_max, [weak = weak_from_this()] { break_silence(weak.lock()); });
  }

private:
  job(caller_handle timers, std::function<void(const reporter&)> on_silence)
    : timers_(std::move(timers)), on_silence_(std::move(on_silence)) {}

  bool write(std::string line, bool is_last) {
    std::unique_lock lock{guard_};
    if (std::exchange(is_over_, is_over_ || is_last))
      return false;
    const auto take = std::exchange(take_, nullptr);
    line_ = take ? std::string{} : line;
    lock.unlock();
    if (take)
      take(std::move(line));
    return true;
  }
  static void break_silence(const std::shared_ptr<job>& self) {
    if (!self)
      return;
    std::unique_lock lock{self->guard_};
    self->is_timed_ = false;
    const auto take = std::exchange(self->take_, nullptr);
    lock.unlock();
    if (take)
      take("\n");
    if (self->on_silence_)
      self->on_silence_(reporter{self});
  }

  const caller_handle timers_;
  const std::function<void(const reporter&)> on_silence_;
  std::mutex guard_; // guards what follows
  std::string line_; // that waits for the client
  taker take_;
  bool is_timed_ = false;
  bool is_over_ = false;
};

/// Gives `work` a callback that answers with {}. With `wait=true` the answer is a job, so the work may take
/// long.
void answer_when_done(const caller_handle& timers, const http_request& asked, const http_reply& reply,
                      auto work) {
  if (const auto waits = switch_in(asked, "wait", reply))
    *waits ? work(job::start(timers, reply).outcome([](const auto&) { return "{}"; }))
           : work(answer_done(reply));
}

} // namespace troupe
