// SPDX-License-Identifier: BSD-3-Clause
// Counts what each caller of the public port uses, so that one caller cannot crowd out the others.
// Thread-safe.
#pragma once

#include "messages/types/time.hpp"
#include "node/public/public_settings.hpp"

#include <mutex>
#include <unordered_map>

namespace troupe {

/// A token bucket that holds `capacity` units, and fills within `period`.
class usage_budget {
public:
  usage_budget(std::uint64_t capacity, duration period)
    : period_(period), unit_(static_cast<double>(period.count()) / static_cast<double>(capacity)) {}

  bool is_spent(time_point now) const { return full_at_.load() >= now + period_; }
  /// Returns how long the budget stays spent, which is not positive if it has room.
  duration spent_for(time_point now) const { return full_at_.load() - (now + period_); }
  bool is_full(time_point now) const { return full_at_.load() <= now; }
  /// A budget can go into debt, as the cost of an answer is only known afterwards.
  void charge(std::uint64_t units, time_point now) {
    const duration cost{static_cast<duration::rep>(unit_ * static_cast<double>(units))};
    for (auto before = full_at_.load();
         !full_at_.compare_exchange_weak(before, std::max(before, now) + cost);)
      continue;
  }

private:
  const duration period_;
  const double unit_; // The time in which one unit comes back.
  std::atomic<time_point> full_at_;
};

/// What one caller uses.
struct caller_account {
  static constexpr std::uint64_t burst_s = 5;
  static constexpr std::uint64_t request_bytes = 16U << 10U; ///< So many bytes count as one request.

  caller_account(std::uint64_t requests_s, std::uint64_t daily_mb)
    : traffic(burst_s * requests_s * request_bytes, std::chrono::seconds{burst_s}),
      reading(burst_s * requests_s * request_bytes, std::chrono::seconds{burst_s}),
      messages(daily_mb << 20U, std::chrono::days{1}),
      unreported((daily_mb << 20U) / 10, std::chrono::days{1}) {}

  bool is_spent(time_point now) const { return traffic.is_spent(now); }
  void charge(std::uint64_t requests, std::uint64_t size, time_point now) {
    traffic.charge(requests * request_bytes + size, now);
  }

  void charge_message(std::uint64_t size, time_point now) {
    messages.charge(size, now);
    if (!unreported.is_spent(now))
      unreported.charge(size, now);
  }
  /// Returns true once a day for a heavy caller. Such a caller could otherwise fill the store over many days,
  /// and the operator would not learn who it is.
  bool is_report_due(time_point now) {
    const bool is_due = unreported.is_spent(now) && now >= next_report.load();
    if (is_due)
      next_report = now + std::chrono::days{1};
    return is_due;
  }

  usage_budget traffic;
  usage_budget reading;  ///< The bytes of followed logs count apart, so that a busy log holds up no call.
  usage_budget messages; ///< Limits the bytes that the caller gives to actors, which may store them.
  /// This budget is a tenth of `messages`, so even a caller who stays within the limit can use it up.
  usage_budget unreported;
  std::atomic<time_point> next_report;
  std::atomic<std::uint64_t> calls = 0;
  std::atomic<std::uint64_t> streams = 0;
  std::atomic<std::uint64_t> sockets = 0;
  std::atomic<std::uint64_t> hook_bytes = 0; ///< What the large bodies of this sender hold now.
};

class caller_limits {
public:
  /// A new stream counts as so many requests, as its watch stays in a shard for seconds after the reader has
  /// left. So does a wrong signature, whose check takes long.
  static constexpr std::uint64_t costly_request = 10;

  enum class request_sort : std::uint8_t { message, stream, socket, other };

  explicit caller_limits(const public_settings& with) : with_(with) {}

  /// One name must always come with the same rate.
  std::shared_ptr<caller_account> account(const std::string& name, std::uint64_t requests_s, time_point now) {
    const std::scoped_lock lock{guard_};
    if (accounts_.size() >= sweep_at_) {
      std::erase_if(accounts_, [&](const auto& each) {
        return each.second.use_count() == 1 && each.second->traffic.is_full(now) &&
               each.second->reading.is_full(now) && each.second->messages.is_full(now) &&
               each.second->unreported.is_full(now);
      });
      sweep_at_ = 2 * accounts_.size() + 1'024;
    }
    auto& found = accounts_[name];
    return found = found ? found : std::make_shared<caller_account>(requests_s, with_.daily_mb);
  }

  /// Charges one request to the account, and returns that account. Returns null if it is spent.
  std::shared_ptr<caller_account> count(const std::string& name, std::uint64_t requests_s, time_point now) {
    auto used = account(name, requests_s, now);
    if (used->is_spent(now))
      return nullptr;
    used->charge(1, 0, now);
    return used;
  }

  /// The request counts as open until the returned pointer is destroyed, which may be after the
  /// caller_limits. The error says which limit the caller has reached.
  expected<std::shared_ptr<caller_account>, explained> admit(const std::string& name, request_sort sort,
                                                             std::uint64_t size, time_point now) {
    const bool is_stream = sort == request_sort::stream || sort == request_sort::socket;
    const auto used = account(name, with_.calls_s, now);
    auto& open = sort == request_sort::socket ? used->sockets : is_stream ? used->streams : used->calls;
    std::shared_ptr<caller_account> permit{used.get(), [used, &open](auto*) { --open; }};
    const bool is_surplus = ++open > (is_stream ? with_.streams : with_.open_calls);
    if (used->is_spent(now))
      return unexpected(explained{"this caller has made too many requests: slow down"});
    used->charge(1, 0, now); // A refusal counts, too, so a flood of those ends above.
    if (is_surplus)
      return unexpected(explained{"this caller has its limit of " +
                                  std::to_string(is_stream ? with_.streams : with_.open_calls) +
                                  (sort == request_sort::socket ? " WebSockets"
                                   : is_stream                  ? " streams"
                                                                : " open calls")});
    if (sort == request_sort::message && used->messages.is_spent(now))
      return unexpected(
        explained{"this caller has sent its limit of " + std::to_string(with_.daily_mb) + " MiB a day"});
    used->charge(sort == request_sort::socket ? costly_request - 1 : 0, size, now);
    return permit;
  }

private:
  const public_settings& with_;
  std::mutex guard_;
  std::unordered_map<std::string, std::shared_ptr<caller_account>> accounts_;
  std::size_t sweep_at_ = 0;
};

} // namespace troupe
