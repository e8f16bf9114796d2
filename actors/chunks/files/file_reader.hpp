// SPDX-License-Identifier: BSD-3-Clause
// The content of a file whose chunks come from this node or from others. Single-threaded.
#pragma once

#include "actors/chunks/retrieval/fetch.hpp"
#include "messages/coding/file_tree.hpp"
#include "messages/types/fetched_body.hpp"

#include <memory>

namespace troupe::chunks {

/// With its span. Its address has been checked.
using found_chunk = expected<bytes, fetch_errc>;
/// Gets chunks, and calls back once for each of them, with its place in the list.
using chunk_source =
  std::function<void(const std::vector<digest>&, const std::function<void(std::size_t, found_chunk)>&)>;

class file_reader final : public fetched_body, public std::enable_shared_from_this<file_reader> {
public:
  /// Chunks that are on their way, or wait for the reader. More if the reader is faster than they come.
  static constexpr std::size_t ahead_first = 64;
  static constexpr std::size_t ahead_max = 256;

  /// Reads the chunks with the bytes from `first` until `end`. Once this object is destroyed, nothing more is
  /// requested.
  file_reader(chunk_source from, const digest& file, std::uint64_t first,
              std::uint64_t end = ~std::uint64_t{0})
    : from_(std::move(from)), joiner_(file, first, end) {}

  void next(taker take) override;
  bool is_worth_retrying() const override { return is_worth_retrying_; }

private:
  std::shared_ptr<taker> waiting();
  void came(const digest& address, const found_chunk& chunk);
  /// `has_waited`: the reader is faster than the chunks come.
  void go_on(bool has_waited);

  const chunk_source from_;
  file_joiner joiner_;
  std::size_t ahead_ = ahead_first;
  // The open requests own it. If they are lost as the node stops, it must go too, as it may own this object.
  std::weak_ptr<taker> take_;
  std::optional<explained> failed_;
  bool is_worth_retrying_ = false;
};

} // namespace troupe::chunks
