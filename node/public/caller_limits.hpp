// SPDX-License-Identifier: BSD-3-Clause
// Counts what each caller of the public port uses, so that one caller cannot crowd out the others.
// Thread-safe.
#pragma once

#include "messages/types/time.hpp"
#include "node/public/public_settings.hpp"

#include <mutex>

namespace troupe {

class caller_limits {
public:
  /// A call or a stream counts until its permit is destroyed, which may be after the caller_limits.
  using permit = std::shared_ptr<void>;

  explicit caller_limits(const public_settings& with)
    : interval_(duration{std::chrono::seconds{1}} / with.calls_s), calls_max_(with.open_calls),
      streams_max_(with.streams) {}

  /// The error says which limit the caller has reached.
  expected<permit, explained> admit(const std::string& account, bool is_stream, time_point now) {
    constexpr std::chrono::seconds burst{5};
    const std::scoped_lock lock{guard_};
    if (accounts_.size() >= sweep_at_) {
      std::erase_if(accounts_, [&](const auto& each) {
        return each.second.use_count() == 1 && each.second->paid_until <= now;
      });
      sweep_at_ = 2 * accounts_.size() + 64;
    }
    auto& used = accounts_[account];
    used = used ? used : std::make_shared<usage>();
    auto& open = is_stream ? used->streams : used->calls;
    if (const auto most = is_stream ? streams_max_ : calls_max_; open >= most)
      return unexpected(explained{"this caller has its limit of " + std::to_string(most) +
                                  (is_stream ? " streams" : " open calls")});
    if (used->paid_until + interval_ > now + burst)
      return unexpected(explained{"this caller has made too many requests: slow down"});
    used->paid_until = std::max(used->paid_until, now) + interval_;
    ++open;
    return permit{&open, [used](auto* count) { --*count; }};
  }

private:
  struct usage {
    std::atomic<std::uint64_t> calls = 0;
    std::atomic<std::uint64_t> streams = 0;
    time_point paid_until; // When the requests so far would have ended at the allowed rate.
  };

  const duration interval_;
  const std::uint64_t calls_max_;
  const std::uint64_t streams_max_;
  std::mutex guard_;
  std::map<std::string, std::shared_ptr<usage>> accounts_;
  std::size_t sweep_at_ = 0;
};

} // namespace troupe
