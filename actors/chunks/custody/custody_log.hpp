// SPDX-License-Identifier: BSD-3-Clause
// One log of the chunks that a node answers for, with the receipts for it (docs/protocols/custody.md, "On the
// disk"). Leaves are added in runs that end at the same time. Until a receipt covers a run, or it expires, a
// collection refers to its chunks: its hold. So nothing else in the store can delete them. Blocking.
// Single-threaded.
#pragma once

#include "actors/chunks/store/group_table.hpp"
#include "messages/codec/custody_codec.hpp"
#include "messages/coding/log_tree.hpp"

#include <map>

namespace troupe::chunks::custody {

class custody_log {
public:
  struct usage {
    std::uint64_t leaves = 0;
    std::uint64_t held = 0; ///< leaves that have neither expired nor a receipt
    std::uint64_t runs = 0;
    std::uint64_t receipts = 0;
    friend bool operator==(const usage&, const usage&) = default;
  };

  custody_log(store::value_store& values, const log_name& name) : values_(values), name_(name) {}

  /// Reads the runs, up to the first one that is damaged. The holds of the others stay until they expire.
  store_result<> load();
  /// The chunks must be stored. After an error, nothing more may be appended. Not durable before a sync.
  store_result<> append(std::span<const digest> addresses, std::uint64_t until);

  /// The first run that is held, unsigned and without chunks. It stays the same until release() or skip().
  store_result<std::optional<offer>> next_offer(std::uint64_t now);
  /// That run stays here, and is not offered again before rewind().
  void skip() { next_ = std::min(next_ + 1, runs_.size()); }
  void rewind() { next_ = 0; }
  /// Stores a receipt, in place of the one that it extends. Returns false unless it covers that run.
  store_result<bool> save(const takeover& receipt);
  /// Ends the hold of that run. Its receipt must be durable.
  store_result<> release();

  /// To a node that has taken the chunk over for at least so long.
  store_result<std::optional<pointer>> point(const digest& address, std::uint64_t until);
  /// The latest end time of a leaf that has expired by then, or 0.
  std::uint64_t latest_expired(std::uint64_t wall_ms) const;
  /// Marks expired runs as no longer held. Returns whether the whole log has expired.
  bool expire(std::uint64_t wall_ms);

  const log_name& name() const { return name_; }
  usage used() const { return {tree_.size(), held_, runs_.size(), receipts_.size()}; }

private:
  struct run {
    std::uint32_t first = 0;
    std::uint64_t until = 0;
    bool is_held = false;
    std::vector<std::uint32_t> prints =
      {}; ///< a few bytes of each address, ascending: the index of the leaves

    std::uint32_t end() const { return first + static_cast<std::uint32_t>(prints.size()); }
  };
  class reader;

  digest id_of(collection_kind kind, std::uint32_t first = 0) const;
  void remember(std::span<const digest> addresses, std::uint64_t until, bool is_held);

  store::value_store& values_;
  log_name name_;
  coding::log_tree tree_;
  std::vector<run> runs_;
  std::map<std::uint32_t, takeover> receipts_; // by the first leaf that each was accepted for
  std::size_t next_ = 0;                       // no earlier run is to be offered
  std::uint64_t held_ = 0;
  std::uint64_t until_ = 0; // the latest of any leaf
};

} // namespace troupe::chunks::custody
