// SPDX-License-Identifier: BSD-3-Clause
// Counts what each caller of the public port uses, so that one caller cannot crowd out the others.
// Thread-safe.
#pragma once

#include "messages/types/time.hpp"
#include "node/public/public_settings.hpp"

#include <mutex>

namespace troupe {

/// What one caller uses.
class caller_account {
public:
  explicit caller_account(std::uint64_t calls_s) : interval_(duration{std::chrono::seconds{1}} / calls_s) {}

  bool is_spent(time_point now) const { return paid_until_.load() >= now + burst; }
  bool is_rested(time_point now) const { return paid_until_.load() <= now; }
  /// An account can go into debt, as the cost of an answer is only known afterwards.
  void charge(std::uint64_t requests, std::uint64_t size, time_point now) {
    const auto cost = interval_ * static_cast<duration::rep>(requests * request_bytes + size) / request_bytes;
    for (auto before = paid_until_.load();
         !paid_until_.compare_exchange_weak(before, std::max(before, now) + cost);)
      continue;
  }

  std::atomic<std::uint64_t> calls = 0;
  std::atomic<std::uint64_t> streams = 0;

private:
  static constexpr std::chrono::seconds burst{5};
  static constexpr int request_bytes = 16 << 10; // So many bytes count as one request.

  const duration interval_;
  std::atomic<time_point> paid_until_; // When the requests so far would have ended at the allowed rate.
};

class caller_limits {
public:
  /// A new stream counts as so many requests, as its watch stays in a shard for seconds after the reader has
  /// left. So does a wrong signature, whose check takes long.
  static constexpr std::uint64_t costly_request = 10;

  explicit caller_limits(const public_settings& with) : with_(with) {}

  std::shared_ptr<caller_account> account(const std::string& name, time_point now) {
    const std::scoped_lock lock{guard_};
    if (accounts_.size() >= sweep_at_) {
      std::erase_if(accounts_, [&](const auto& each) {
        return each.second.use_count() == 1 && each.second->is_rested(now);
      });
      sweep_at_ = 2 * accounts_.size() + 1'024;
    }
    auto& found = accounts_[name];
    return found = found ? found : std::make_shared<caller_account>(with_.calls_s);
  }

  /// The call or stream counts as open until the returned pointer is destroyed, which may be after the
  /// caller_limits. The error says which limit the caller has reached.
  expected<std::shared_ptr<caller_account>, explained> admit(const std::string& name, bool is_stream,
                                                             std::uint64_t size, time_point now) {
    const auto used = account(name, now);
    auto& open = is_stream ? used->streams : used->calls;
    std::shared_ptr<caller_account> permit{used.get(), [used, &open](auto*) { --open; }};
    if (const auto most = is_stream ? with_.streams : with_.open_calls; ++open > most)
      return unexpected(explained{"this caller has its limit of " + std::to_string(most) +
                                  (is_stream ? " streams" : " open calls")});
    if (used->is_spent(now))
      return unexpected(explained{"this caller has made too many requests: slow down"});
    used->charge(is_stream ? costly_request : 1, size, now);
    return permit;
  }

private:
  const public_settings& with_;
  std::mutex guard_;
  std::map<std::string, std::shared_ptr<caller_account>> accounts_;
  std::size_t sweep_at_ = 0;
};

} // namespace troupe
