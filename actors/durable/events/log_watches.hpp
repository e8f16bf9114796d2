// SPDX-License-Identifier: BSD-3-Clause
// The part of a shard that answers reads of logs, and keeps the watches that wait for new entries
// (docs/protocols/durable.md, "Events"). It runs no handler, so the logs of a blocked or paused actor can be
// read. open_calls limits the number of watches. Pure.
//
// Each page waits for the shard's next commit. Otherwise a reader could get an entry that a crash undoes.
#pragma once

#include "actors/durable/events/log_page.hpp"
#include "actors/durable/shard/shard_moment.hpp"

namespace troupe::durable {

class log_watches {
public:
  void add(attempt call, const std::vector<kind>& kinds, output_gate& out);
  /// Answers what can be answered. Call it just before a job leaves, so that a page and its entries share
  /// that commit, and after a job has ended, before its records can leave the memory again.
  void serve(const shard_moment& at);
  /// Ends the watches that have waited for long enough. Call it about once a second.
  void end_old(const shard_moment& at);
  /// The shard has dropped its records, so all watches go back to be repeated.
  void reset(output_gate& out);

private:
  struct watch {
    std::string key; // That of the actor's record.
    attempt call;
    log_read wanted;
    bool is_cold = false; // Its entries were not in memory.
    // These two are set while entries are loaded. The reader knows nothing of what was appended since `log`.
    std::shared_ptr<entry_reader> reader = nullptr;
    collection_record log = {};
  };

  bool try_answer(const shard_moment& at, watch& one, bool may_load);
  static std::optional<call_outcome> read(shard_data& data, watch& one, const collection_record& log,
                                          log_page page);

  std::vector<watch> due_;
  std::multimap<std::string, watch> waiting_; // By the key of the actor's record, which need not stay loaded.
};

} // namespace troupe::durable
