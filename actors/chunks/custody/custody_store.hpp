// SPDX-License-Identifier: BSD-3-Clause
// The part of a chunk store that knows what the node answers for, and who has cheated
// (docs/protocols/custody.md). Its methods are orders of the store's actor. Times are seconds since 1970.
// Blocking. Single-threaded.
#pragma once

#include "actors/chunks/custody/custody_log.hpp"
#include "actors/chunks/store/bin_ledger.hpp"

#include <list>
#include <set>

namespace troupe::chunks::custody {

struct custody_state {
  custody_log::usage used = {}; ///< of all logs
  std::set<peer_id> cheats = {};
  friend bool operator==(const custody_state&, const custody_state&) = default;
};

struct new_leaves {
  peer_id owner; ///< this node
  digest insurers{};
  std::uint64_t until = 0;
  std::vector<digest> addresses = {};
};

/// Asks for the next offer of a bin.
struct offer_request {
  digest insurers{};
  std::size_t bin = 0;
  std::vector<digest> wanted = {}; ///< chunks to send with it, if they belong to it
  bool skips = false;              ///< nobody takes the latest offer
  bool rewinds = false;            ///< offer those again that were skipped
};

class custody_store {
public:
  static constexpr std::uint64_t runs_max = 262'144;
  /// Bytes of the quota for each leaf. Leaves stay when their chunks have moved on, so they need their own
  /// limit.
  static constexpr std::uint64_t quota_per_leaf = 1'024;
  static constexpr std::size_t proof_size_max = 65'000; ///< bytes; of a longer one only the cheat is noted
  static constexpr std::size_t accusations_max = 64;    ///< in one answer

  custody_store(store::value_store& values, bin_ledger& ledger) : values_(values), ledger_(ledger) {}

  /// These logs get no more leaves. So even a store from a backup never signs a second root for a size.
  /// `random`: for the ids of new ones.
  store_result<> load(const std::vector<store::value_store::collection_entry>& collections,
                      std::uint64_t random);
  /// It must succeed before value_store::expire() is called.
  store_result<> expire(std::uint64_t wall_ms);
  const custody_state& state() const { return state_; }

  // ---- orders

  /// Those that are not stored. Fails with quota_exceeded unless `total` more chunks can be insured.
  store_result<std::vector<digest>> lacking(const std::vector<digest>& addresses, std::uint64_t total);
  /// Like lacking(), and damaged chunks count as missing. If none is, the chunks and their leaves are durable
  /// afterwards.
  store_result<std::vector<digest>> insure(const new_leaves& leaves, std::uint64_t now);
  /// Only has durable leaves. A run that has lost a wanted chunk is left out.
  store_result<std::optional<offer>> next_offer(const offer_request& request, std::uint64_t now);
  /// The signature must have been checked. Returns whether the receipt covers the latest offer of its log.
  /// From then on, these chunks can be deleted like others.
  store_result<bool> accept(const takeover& receipt);
  /// Without a seal. Its time is the earliest that may be signed. "Missing" is only the result if the disk
  /// works, and has neither chunk nor receipt.
  store_result<testimony> testify(const challenge& question);

  store_result<> note_cheat(const accusation& proven);
  store_result<std::vector<accusation>> accusations(const std::set<peer_id>& against);

private:
  struct open_log {
    custody_log* log = nullptr;
    std::uint64_t day = 0;
  };

  custody_log& log_for(const new_leaves& leaves, std::size_t bin, std::size_t count, std::uint64_t now);
  store_result<> add_chunks(offer& to, const std::vector<digest>& wanted);
  store_result<std::vector<digest>> damaged(const std::vector<digest>& addresses);
  store_result<bytes> read(const digest& address);
  store_result<> sync();
  void count();

  store::value_store& values_;
  bin_ledger& ledger_;
  std::list<custody_log> logs_;
  std::array<open_log, bin_count> open_{}; // those that get new leaves
  custody_state state_;
  std::uint64_t last_id_ = 0;
  std::uint64_t horizon_ = 0; // duties up to this time were deleted, even if the clock has gone back since
  bool is_synced_ = false;    // all leaves are durable
};

} // namespace troupe::chunks::custody
