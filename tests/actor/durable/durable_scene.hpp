// SPDX-License-Identifier: BSD-3-Clause
// The real actors of the durable service on a store in memory, with kinds that do what each test tells them.
#pragma once

#include "actors/durable/api/actors.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "actors/durable/worker_interface.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "probe_generated.h"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

namespace durable_scene {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;
using probe::JobT;
using probe::NoteT;
using probe::PeekT;

/// What a turn does after it has added the note's number to the state, by the note's text.
inline std::map<std::string, std::function<void(NoteT& state, turn&)>> scripts;
inline std::function<NoteT(const JobT&, task&)> job_script;

struct counter_actor {
  static constexpr auto kind = "counter";
  using takes = messages<NoteT, PeekT, refusal>;
  using tasks = messages<JobT>;
  NoteT state;

  NoteT on(const NoteT& note, turn& current) {
    state.number += note.number;
    if (const auto script = scripts.find(note.text); script != scripts.end())
      script->second(state, current);
    return {"answer", state.number};
  }
  NoteT on(const PeekT&, turn&) const { return state; }
  void on(const refusal& refused, turn& current) { state.text = current.tag() + ": " + refused.reason; }
  static NoteT run(const JobT& job, task& current) { return job_script(job, current); }
  static NoteT stand_in(const JobT& job, task& current) { return job_script(job, current); }
};

struct later_counter : counter_actor {
  static constexpr unsigned version = 2;
  static void migrate(NoteT& old, unsigned from) { old.number *= from == 1 ? 100 : 0; }
};

struct memory_counter {
  static constexpr auto kind = "memory";
  static constexpr bool in_memory = true;
  using takes = messages<NoteT>;
  NoteT sum;

  NoteT on(const NoteT& note, turn& current) {
    sum.number += note.number;
    if (const auto script = scripts.find(note.text); script != scripts.end())
      script->second(sum, current);
    return sum;
  }
};

/// A store in memory whose commits can fail.
class moody_store final : public local_store {
public:
  using local_store::local_store;

  std::map<std::string, std::string, std::less<>> table;
  std::optional<store::store_errc> write_error; ///< for all writes
  std::size_t answers_to_lose = 0;              ///< of the next writes of records
  std::size_t writes = 0;

private:
  result<> walk(durable::walked_keys keys, const durable::record_visitor& visit) override {
    for (auto at = table.lower_bound(keys.from); at != table.end() && visit(at->first, at->second);)
      ++at;
    return {};
  }
  result<> write(std::span<const shard_commit* const> commits) override {
    if (write_error)
      return unexpected(*write_error);
    ++writes;
    for (const auto* each : commits)
      for (const auto& [key, value] : each->changes)
        value ? void(table[table_key(each->shard, key)] = *value)
              : void(table.erase(table_key(each->shard, key)));
    if (answers_to_lose == 0 || commits.front()->shard >= catalog_shard)
      return {};
    --answers_to_lose;
    return unexpected(store::store_errc::io_failed);
  }
};

using note_outcome = expected<NoteT, call_error>;

class scene final : public service_host {
public:
  explicit scene(std::size_t shards = 2) : shards_(shards) {
    scripts.clear();
    links_.system = &on.system();
    links_.caller = spawn_caller(on.system(), on.context("caller"));
    start();
  }
  ~scene() override {
    on.stop(root_, links_.caller);
    scripts.clear();
    job_script = nullptr;
  }

  /// As after kill -9: the new process has the same records.
  void restart(const std::vector<kind>& program = kinds<counter_actor, memory_counter>) {
    on.stop(root_);
    auto table = std::move(store->table);
    start(program, std::move(table));
  }
  void stop() {
    ask_to_stop(root_);
    on.run();
  }

  /// The outcome is there once the call has ended.
  template <class Kind = counter_actor, class Message = NoteT>
  auto begin(const std::string& key, const Message& message,
             const std::optional<std::string>& idempotency_key = {}, duration timeout = 5s) {
    auto outcome = std::make_shared<std::optional<note_outcome>>();
    const auto actor = actors{*this}.at<Kind>(key);
    (idempotency_key ? actor.once(*idempotency_key) : actor)
      .ask(message, timeout, [outcome](const note_outcome& answer) {
        CHECK_FALSE(outcome->has_value());
        *outcome = answer;
      });
    return outcome;
  }
  template <class Kind = counter_actor, class Message = NoteT>
  note_outcome ask(const std::string& key, const Message& message,
                   const std::optional<std::string>& idempotency_key = {}) {
    const auto outcome = begin<Kind>(key, message, idempotency_key);
    for (on.pass(0s); !*outcome;)
      on.pass(10ms);
    return **outcome;
  }
  std::int64_t number(const std::string& key) { return ask(key, PeekT{}).value().number; }

  http_response http(const std::string& method, const std::string& pattern, const std::string& path,
                     http_fields query = {}) {
    std::optional<http_response> response;
    for (const auto& route : parts_.routes)
      if (route.path == pattern && route.method == method)
        route.serve({method, "/api/v1/durable" + path, query},
                    [&](http_response answer) { response = std::move(answer); });
    on.pass(100ms);
    return response.value();
  }
  /// The stored records of all shards whose keys begin with this byte.
  std::vector<std::string> records(char prefix) const {
    std::vector<std::string> values;
    for (const auto& [key, value] : store->table)
      if (key[0] == 0 && key[2] == prefix)
        values.push_back(value);
    return values;
  }
  worker_state& service() const { return *std::any_cast<worker_pointer>(parts_.handles); }

  const service_links& links() const override { return links_; }
  const std::any* handles_of(std::string_view) const override { return &parts_.handles; }

  test::stage on;
  std::shared_ptr<moody_store> store;

private:
  void start(const std::vector<kind>& program = kinds<counter_actor, memory_counter>,
             decltype(moody_store::table) table = {}) {
    links_.context = on.context("life " + std::to_string(++lives_));
    store = std::make_shared<moody_store>(links_.context.clock);
    store->table = std::move(table);
    const auto durable = durable_service(program, {{store, shards_, 0s, 4}});
    stored_state none;
    parts_ = *durable.make(links_, {durable.settings, {}}, none).value();
    root_ = spawn_supervisor(on.system(), links_.context, parts_.supervision, parts_.children);
    on.run();
  }

  std::size_t shards_;
  std::size_t lives_ = 0;
  service_links links_;
  service_parts parts_;
  supervisor_handle root_;
};

inline call_errc code_of(const note_outcome& outcome) {
  REQUIRE_FALSE(outcome);
  return outcome.error().code;
}

inline bool fails_with(const note_outcome& outcome, std::string_view part) {
  UNSCOPED_INFO((outcome ? "an answer" : outcome.error().text));
  return !outcome && outcome.error().text.find(part) != std::string::npos;
}

} // namespace durable_scene
