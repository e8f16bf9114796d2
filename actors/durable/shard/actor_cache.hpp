// SPDX-License-Identifier: BSD-3-Clause
// The cache of a shard's actors. An actor with many flows has two records, which the cache loads as one.
#pragma once

#include "actors/durable/flows/flow_list.hpp"
#include "actors/durable/shard/store_view.hpp"
#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {

class actor_cache : public record_cache<loaded_actor> {
public:
  static bool owns(const std::string& key) {
    return key.front() == actor_prefix || key.front() == flow_list_prefix;
  }

  /// An actor is not ready until its flow list has been read. Otherwise a turn could miss some of its flows.
  void take_loaded(const std::string& key, const std::optional<std::string>& value, store_job& next) {
    if (key.front() == flow_list_prefix)
      return take_list(known(key.substr(1)), value.value_or(""));
    record_cache::take_loaded(key, value);
    if (auto& actor = known(key); actor.record.has_flow_list) {
      actor.is_loaded = false;
      next.loads.push_back(flow_list_key(key));
    }
  }

  void take_left_out(const std::string& key, store_job& next) {
    key.front() == flow_list_prefix ? next.loads.push_back(key) : cancel_load(key);
  }

  void write(record_changes& changes) {
    write_with([&](std::string key, state_record& actor) {
      const auto own_bytes = write_actor(std::move(key), actor, changes);
      return own_bytes + flow_list_bytes(actor);
    });
  }

private:
  void take_list(entry& actor, const std::string& list) {
    actor.is_loaded = true;
    actor.is_damaged = !add_flow_list(actor.record, list);
    if (actor.is_damaged)
      actor.record = {};
    resize(actor, actor.size + flow_list_bytes(actor.record));
  }
};

} // namespace troupe::durable
