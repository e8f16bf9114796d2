// SPDX-License-Identifier: BSD-3-Clause
// Brings the indexes of a shard up to date after the version or the build of a kind has changed
// (docs/protocols/durable.md, "Indexes"). Part of shard_data. Pure.
//
// A pass reads one page of actors at a time. A thread for handlers works out their values, as that needs the
// code of the user. The filler then loads the actors whose entries differ, and corrects those entries. Turns
// go on meanwhile: a turn that changes a state also writes its entries, so the filler leaves such an actor
// alone.
#pragma once

#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/shard/store_view.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/runtime/machine.hpp"

#include <atomic>

namespace troupe::durable {

class index_filler {
public:
  /// Has `first` load the fill_record of each kind with indexes. The kinds must outlive the filler.
  index_filler(std::span<const kind> kinds, store_job& first);

  void take_loaded(const std::string& key, const std::optional<std::string>& value);
  void take_page(const record_page& page);
  /// Does what needs no other thread. A paused kind waits, as its `migrate` may be what crashes the process.
  /// Returns whether anything was written.
  bool advance(record_cache<loaded_actor>& actors, const std::set<actor_name>& paused, store_job& next,
               time_point now);
  bool has_job() const { return stage_ == stage::to_scan; }
  void add_reads(store_job& next);

  bool has_work() const { return stage_ == stage::to_evaluate; }
  turn_job begin_evaluation();
  void end_evaluation(const turn_job& ended);

  /// A damaged actor of this kind is deleted. Its entries are unknown, so a pass over all entries must find
  /// them.
  void purge(std::string_view kind_name, store_job& next);
  /// Stops the pass of a kind if any shard has crashed the process in such a pass, and returns whether it
  /// did. Skipping one actor would not do, as many states may have the same flaw.
  bool stop_after_crash(const letter& culprit, store_job& next);
  /// Stops a pass whose thread does not get past one state. Otherwise each reload of the shard would block
  /// one more thread. Call this about once a second.
  void stop_if_stuck(store_job& next);
  /// Says why each stopped pass has stopped, by the name of its kind.
  std::map<std::string, std::string> troubles() const;
  /// Continues to fill the kind's indexes, if that work has stopped.
  void resume(std::string_view kind_name, store_job& next);
  /// The lines for the log, about actors that are left out and passes that have stopped.
  std::vector<note> take_notes() { return std::exchange(notes_, {}); }

private:
  enum class stage : std::uint8_t { idle, to_scan, scanning, to_evaluate, evaluating, correcting };
  struct pass {
    const kind* of;
    fill_record stored = {};
    std::uint64_t left_out = 0; ///< In this pass so far.

    key_range rest() const;
    void save(store_job& next) const;
  };
  struct suspect {
    std::string key;          ///< That of the actor's record.
    std::string entry = {};   ///< In a purge: an entry that has to go unless the actor lists it.
    state_record wanted = {}; ///< Otherwise: the record as it was read, with the entries that it should have.
  };
  struct batch {
    record_page page;
    std::vector<suspect> suspects = {};
    std::vector<std::string> failures = {};
    std::atomic<std::size_t> current = 0; ///< The record that evaluate() works on.
    std::atomic<int> looks = 0;           ///< How often stop_if_stuck() has seen that record.

    void evaluate(const kind& of, actor_name& blamed);
  };

  void end_page(store_job& next);
  void stop(pass& stopped, std::string trouble, store_job& next);

  std::vector<pass> passes_;
  std::size_t current_ = 0;
  stage stage_ = stage::idle;
  bool is_restarted_ = false; // purge() has moved the cursor of the current pass, so its page must not.
  std::shared_ptr<batch> batch_;
  std::shared_ptr<letter> evaluated_; // Tells this filler's job from one of records that were dropped.
  std::vector<note> notes_;
};

} // namespace troupe::durable
