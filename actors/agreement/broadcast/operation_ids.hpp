// SPDX-License-Identifier: BSD-3-Clause
// The ids of this node's operations, by which it recognises a repeat. The ids of a slot are a promise, which
// is written before the slot's lock. A checkpoint moves them from the log to the record store, as each
// compaction of the log would otherwise copy them all. Pure; part of the replica's memory. See
// docs/protocols/brb.md, "Ids".
#pragma once

#include "actors/agreement/types/data_type.hpp"
#include "actors/runtime/hash_map.hpp"
#include "actors/store/record_store.hpp"
#include "messages/codec/promise_codec.hpp"

#include <deque>
#include <map>

namespace troupe::brb {

/// The hashes of a command's id, and of the rest of the command.
named_operation name_of(const command& what);

class operation_ids {
public:
  struct entry {
    std::uint64_t sequence; ///< 0 for an operation of an earlier key
    command_hash command;
  };
  /// What the record store takes over with a checkpoint.
  struct saving {
    std::vector<store::record_change> changes;
    std::uint64_t up_to = 0; ///< The log may drop the ids of the slots before this one.
    std::uint64_t erased_up_to = 0;
    bool keeps_inherited = true; ///< False: the log may drop the ids of earlier keys.
  };

  /// At a start, call load(), then remember() with each record of the log, and then look_for_gaps().
  void load(store::record_store& from);
  /// Replaces the ids of that slot.
  void remember(const named_promise& what);
  void remember(const inherited_promise& what);
  void look_for_gaps();

  /// Null if no slot has the id.
  const entry* find(const id_hash& id) const { return index_.find(id); }
  std::size_t size() const { return index_.size(); }
  /// Whether the record store has lost ids that would not have expired yet.
  bool has_gap() const { return std::max(expired_up_to_, given_up_) < after_gap_; }
  /// When the time of the ids from earlier keys began. Nothing until a record says so.
  std::optional<std::uint64_t> inherited_since() const { return inherited_since_; }
  /// Whether no id of an earlier key is missing that would still count.
  bool has_all_inherited() const { return has_all_inherited_; }
  /// The old key tells its ids in ascending order. Zeros if it has told none yet.
  id_hash last_inherited() const { return inherited_.empty() ? id_hash{} : inherited_.back().id; }
  /// The promise after which no missing id keeps this node from taking new ones.
  inherited_promise promise_to_give_up(std::uint64_t now_ms) const {
    return {inherited_since_.value_or(now_ms), true, after_gap_};
  }
  /// The ids of earlier keys, and those of our slots up to this one, ascending.
  std::vector<named_operation> sorted_up_to(std::uint64_t sequence) const;
  /// The promise that gives these ids to the slot.
  named_promise promise_for(std::uint64_t sequence, std::vector<named_operation> all) const;
  /// The slots after `sequence` that have ids.
  std::vector<std::uint64_t> slots_after(std::uint64_t sequence) const;

  /// Starts the time of the ids of all slots up to this one. An id never expires before its delivery.
  void on_delivered(std::uint64_t sequence, std::uint64_t now_ms);
  void expire(std::uint64_t delivered_before_ms);

  saving to_save() const;
  void on_saved(std::uint64_t up_to, std::uint64_t erased_up_to);

private:
  struct slot {
    named_promise ids;
    bool is_stored = false; ///< It was in the record store at the start.
  };

  void unlist(std::span<const named_operation> ids, std::uint64_t sequence);

  std::map<std::uint64_t, slot> slots_;
  hash_map<id_hash, entry> index_;
  std::deque<std::uint64_t> to_erase_; ///< expired slots that the record store may have, ascending
  std::uint64_t delivered_up_to_ = 0;
  std::uint64_t saved_up_to_ = 0;
  std::uint64_t expired_up_to_ = 0;
  std::uint64_t after_gap_ = 0; ///< the last slot whose predecessor is missing
  std::uint64_t given_up_ = 0;
  std::vector<named_operation> inherited_;
  std::optional<std::uint64_t> inherited_since_;
  bool has_all_inherited_ = false;
};

} // namespace troupe::brb
