// SPDX-License-Identifier: BSD-3-Clause
// Turns a frozen store into the JSON of a snapshot (docs/reference/http-api.md, "Snapshots of durable
// actors"). A snapshot is also called a cut: the records of all shards at one moment.
//
// A store can be far larger than the memory. So the reader works in steps, writes one line for each entry,
// and keeps only counts and sums. Its owner calls step() and take_text() in turn until step() returns false,
// and then completes the text with summary(). Whether the snapshot is consistent is only known at that point,
// after the entries have gone out.
//
// The thread that takes snapshots (cut_routes.cpp) owns the reader. A step blocks for as long as the store
// does.
#pragma once

#include "actors/durable/api/kind.hpp"
#include "actors/durable/flows/flow_records.hpp"
#include "actors/durable/snapshot/cut_check.hpp"

#include <boost/json/value.hpp>

#include <tuple>

namespace troupe::durable {

/// Describes an actor as {kind, key, path}. A key may have any bytes, but JSON only holds UTF-8, so `key` may
/// be altered. `path` has the exact key, percent-encoded as in a URL.
boost::json::object actor_json(const actor_name& actor);
/// Describes a flow, without its steps.
boost::json::object flow_json(const flow_record& flow);
/// Returns the key of an entry as JSON: an array for a tuple, and the entry's number for a log.
boost::json::value entry_key_json(const kind::collection& in, std::string_view key);

class cut_reader {
public:
  struct options {
    std::vector<kind> kinds;
    std::size_t shards;
    std::uint64_t begun_ms = 0; ///< When the snapshot began, in milliseconds since 1970.
    /// The most entries that each list shows. Further entries are still counted, summed and checked.
    std::uint64_t listed_max = UINT64_MAX;
  };
  cut_reader(std::unique_ptr<frozen_store> records, options settings);

  /// Reads the next pages, and returns whether more steps are needed. If the store fails, the snapshot is
  /// aborted. The last step destroys the frozen store, which is a burden on the live store while it exists.
  bool step();
  /// Ends the snapshot early. All lists are still written and closed, so that the text remains valid JSON.
  void abort(std::string why);
  /// Returns why the snapshot was aborted, or an empty text if it was not.
  const std::string& failure() const { return failure_; }
  /// Returns the text that was written since the last call. All pieces together are the start of a JSON
  /// object: the opening brace, and the lists, each followed by a comma.
  std::string take_text() { return std::exchange(text_, {}); }
  /// Returns the remaining fields of that object, with the verdict. Call it after the last step, or after
  /// abort().
  boost::json::object summary() const;

private:
  struct total {
    std::uint64_t count = 0;
    boost::json::object sums; ///< The sum of each integer field, or null for a sum that has overflowed.
  };

  void begin_pass();
  void end_pass();
  void add_record(shard_id shard, const std::string& key, const std::string& value);
  void add_actor(shard_id shard, const std::string& key, const std::string& value);
  void add_flow(shard_id shard, const std::string& key, const std::string& value);
  void add_collections(shard_id shard, const std::string& key, const std::string& value);
  void add_entry(shard_id shard, const std::string& key, const std::string& value);
  void add_letter(shard_id shard, const std::string& key, const std::string& value);
  /// Adds an entry to the totals, and returns whether the current list has room to show it.
  bool count(const std::string& kind_name, std::string_view table, const boost::json::value& content);
  void list(const boost::json::object& entry);

  // Null once the snapshot is complete or aborted.
  std::unique_ptr<frozen_store> records_;
  options options_;
  cut_check check_;
  std::size_t pass_ = 0;
  std::vector<shard_range> unread_; // The range of keys that this pass has yet to read in each shard.
  // The actor and the name of each collection that is being read, by its shard and the end of its range.
  std::map<std::pair<shard_id, std::string>, std::pair<actor_name, std::string>> owners_;
  bool has_collections_ = false;
  std::uint64_t entries_ = 0; // The entries that this pass has counted, whether listed or not.
  std::uint64_t in_flight_ = 0;
  bool is_shortened_ = false;
  // The totals by pass, kind and table.
  std::map<std::tuple<std::size_t, std::string, std::string>, total> totals_;
  // How many records could not be shown in full, by the reason.
  std::map<std::string, std::uint64_t> left_out_;
  std::string failure_;
  std::string text_ = "{";
};

} // namespace troupe::durable
