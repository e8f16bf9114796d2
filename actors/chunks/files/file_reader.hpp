// SPDX-License-Identifier: BSD-3-Clause
// The content of a file whose chunks come from this node or from others. Single-threaded.
#pragma once

#include "actors/chunks/retrieval/fetch.hpp"
#include "messages/coding/file_tree.hpp"
#include "messages/types/fetched_body.hpp"

#include <memory>

#include <atomic>

namespace troupe::chunks {

/// With its span. Its address has been checked.
using found_chunk = expected<bytes, fetch_errc>;
/// Gets chunks, and calls back once for each of them, with its place in the list.
using chunk_source =
  std::function<void(const std::vector<digest>&, const std::function<void(std::size_t, found_chunk)>&)>;

/// What a reader needs to replace chunks that are late. Without it, it only replaces those that fail.
struct request_control {
  /// Calls back when a chunk that is requested now would be late.
  std::function<void(std::function<void()>)> when_late = nullptr;
  std::function<void(std::vector<digest>)> cancel = nullptr;
};

class file_reader final : public fetched_body, public std::enable_shared_from_this<file_reader> {
public:
  /// Chunks that are on their way, or wait for the reader. More if the reader is faster than they come.
  static constexpr std::size_t ahead_first = 64;
  static constexpr std::size_t ahead_max = 256;

  /// Reads the chunks with the bytes from `first` until `end`. Once this object is destroyed, nothing more is
  /// requested.
  file_reader(chunk_source from, const digest& file, std::uint64_t first,
              std::uint64_t end = ~std::uint64_t{0}, request_control control = {})
    : from_(std::move(from)), control_(std::move(control)), root_(file), joiner_(file, first, end) {}

  void next(taker take) override;
  bool is_worth_retrying() const override { return cause_ && can_pass(*cause_); }
  /// After an error: why a chunk has not come. Nothing if the file is malformed.
  std::optional<fetch_errc> cause() const { return cause_; }
  const std::optional<tree_shape>& shape() const { return joiner_.shape(); }
  bool has_open_requests() const { return open_ > 0; } ///< from any thread

private:
  std::shared_ptr<taker> waiting();
  void came(const digest& address, const found_chunk& chunk);
  /// `has_waited`: the reader is faster than the chunks come.
  void go_on(bool has_waited);
  void lose(const digest& address, fetch_errc why);
  void watch();

  const chunk_source from_;
  const request_control control_;
  const digest root_;
  file_joiner joiner_;
  std::size_t ahead_ = ahead_first;
  // The open requests own it. If they are lost as the node stops, it must go too, as it may own this object.
  std::weak_ptr<taker> take_;
  std::optional<explained> failed_;
  std::optional<fetch_errc> cause_;
  std::optional<fetch_errc> passing_; // of a chunk that might have replaced a lost one
  std::atomic<std::size_t> open_ = 0;
  bool is_timed_ = false;
};

} // namespace troupe::chunks
