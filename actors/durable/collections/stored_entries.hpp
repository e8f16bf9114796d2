// SPDX-License-Identifier: BSD-3-Clause
// The entries of all maps and logs in one shard: writes them, loads those that turns have missed, and erases
// those that no actor has any more (docs/protocols/durable.md, "Collections"). Part of shard_data.
//
// The cache may drop an entry that is not written yet. That is safe because a job commits before it reads,
// and because the changes of the following job are laid over whatever a job has read.
#pragma once

#include "actors/durable/collections/entry_reader.hpp"
#include "actors/durable/collections/turn_entries.hpp"
#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

class stored_entries {
public:
  using serials = std::function<std::uint64_t()>;

  /// The logs that grow make their term of `term_seed`, which must be random for each lease.
  explicit stored_entries(std::uint64_t term_seed = 0) : term_seed_(term_seed) {}

  std::shared_ptr<entry_reader> reader_for(const collection_records& of_actor) const {
    return std::make_shared<entry_reader>(of_actor, cache_);
  }
  /// The next job loads what the reader has missed, and take_result() then ends its miss.
  void load(std::shared_ptr<entry_reader> missed) { wanted_.push_back(std::move(missed)); }

  /// Adds the change to `next`, and returns whether the actor's record has changed.
  bool apply(collection_records& of_actor, const std::string& name, collection_change change,
             const serials& next_serial, store_job& next);
  /// Makes a range of records garbage.
  void drop(key_range entries, const serials& next_serial, store_job& next);
  /// Lets the next job read some garbage, which the job after it erases.
  void collect_garbage();

  bool has_job() const { return !wanted_.empty() || is_collecting_ || garbage_.wants_refill(); }
  void add_reads(store_job& next);
  /// Takes the records with entry_prefix and garbage_prefix. Returns the keys of garbage that is damaged.
  std::vector<std::string> take_result(const job_result& result, store_job& next);
  void limit_memory(std::size_t bytes_max) { cache_->limit(bytes_max); }
  std::size_t cached_bytes() const { return cache_->bytes(); }

private:
  void take_loaded(entry_reader& reader, entry_cache::interval loaded, const store_job& next);
  bool take_page(entry_reader& reader, const record_page& page, const store_job& next);
  void erase_garbage(const std::string& range_key, letter rest, const record_page& page, store_job& next);

  std::uint64_t term_seed_;
  std::shared_ptr<entry_cache> cache_ = std::make_shared<entry_cache>();
  // The turn_scheduler and the log_watches limit the number of these readers.
  std::vector<std::shared_ptr<entry_reader>> wanted_;  // They wait for the next job.
  std::vector<std::shared_ptr<entry_reader>> loading_; // They wait for the job at the store.
  letter_queue garbage_{std::string{garbage_prefix}};  // Each range goes from a letter's tag to its body.
  std::vector<std::pair<std::string, shared_letter>>
    collected_; // The garbage that the job at the store reads.
  /// What has been added since the last job. The next one collects more than that, or garbage would pile up.
  struct growth {
    std::size_t ranges = 0;
    std::size_t entries = 0;
    std::size_t bytes = 0;
  };
  growth added_;
  bool is_collecting_ = false;
};

} // namespace troupe::durable
