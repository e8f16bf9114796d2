// SPDX-License-Identifier: BSD-3-Clause
// The receive window of a stream, counted as credit (docs/protocols/yamux.md, "Credit"). It reserves bytes
// from a budget before it grows. Pure: `now` and the round trip time are arguments. Owned by a stream.
#pragma once

#include "messages/types/time.hpp"
#include "transport/admission/byte_budget.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace troupe::transport {

/// Initial window in both directions. yamux defines it, so it is not configurable.
constexpr std::uint32_t initial_window = 256 * 1024;

/// Reserves its size from `budget` as long as it exists.
class receive_window {
public:
  /// The caller must have reserved initial_window; this object releases it.
  explicit receive_window(byte_budget& budget) : budget_(&budget) {}
  receive_window(const receive_window&) = delete;
  receive_window& operator=(const receive_window&) = delete;
  ~receive_window() { budget_->release(size_); }

  /// The peer announces `n` payload bytes. Returns false if that exceeds its credit.
  bool take(std::uint32_t n);
  /// The consumer returns `n` bytes, or all if it holds fewer. Returns the credit to announce once half of
  /// the window has come back. If that took less than 4 round trips or 2 ms, and the budgets allow it, the
  /// credit includes a larger window.
  std::optional<std::uint32_t> give_back(std::size_t n, time_point now, std::optional<duration> round_trip);
  /// Takes the returned credit that is not announced yet, to send it early with another frame.
  std::uint32_t take_returned();
  /// Sets the maximum size. Credit that was announced stays valid.
  void limit(std::uint32_t size_max) { size_max_ = size_max; }

  std::uint32_t size() const { return size_; }
  std::uint32_t available() const { return available_; }
  std::size_t held() const { return held_; } ///< bytes that the consumer has not returned

private:
  std::uint32_t growth(time_point now, std::optional<duration> round_trip);

  byte_budget* budget_;
  std::uint32_t size_ = initial_window;
  std::uint32_t size_max_ = initial_window;
  std::uint32_t available_ = initial_window; ///< what the peer may still send
  std::size_t held_ = 0;
  std::uint32_t returned_ = 0; ///< returned, not announced yet
  std::optional<time_point> announced_;
};

} // namespace troupe::transport
