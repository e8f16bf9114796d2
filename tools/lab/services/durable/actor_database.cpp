// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/actor_database.hpp"

#include "actors/durable/shard/task_limits.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "actors/durable/store/records.hpp"
#include "tools/lab/services/durable/actor_watch.hpp"
#include "tools/lab/services/durable/shard_invariants.hpp"

#include <fmt/format.h>

namespace troupe::lab {

using durable::commit_outcome;

class actor_database::connection final : public durable::actor_store {
public:
  connection(std::shared_ptr<actor_database> database, std::shared_ptr<disk> faults,
             std::uint32_t lost_per_million, random_stream rng)
    : database_(std::move(database)), faults_(std::move(faults)), lost_per_million_(lost_per_million),
      rng_(rng), history_(rng.split("bookmarks")) {}

  durable::bookmarks* history() override { return &history_; }

  result<std::vector<durable::claim_result>>
  claim(const std::string& owner, std::span<const std::string> names, duration term) override {
    if (names.empty())
      return {};
    const auto has_won = [](const auto& results) {
      return std::ranges::any_of(*results, &durable::claim_result::epoch);
    };
    return marked([&](auto& records) { return records.claim(owner, names, term); }, has_won)
      .map([this](auto results) {
        for (auto& each : results)
          each.epoch = history_.from_store(each.epoch);
        return results;
      });
  }
  result<std::vector<bool>> renew(std::span<const durable::lease> leases, duration term) override {
    if (leases.empty())
      return {};
    std::vector<durable::lease> stored;
    for (const auto& [name, epoch] : leases)
      stored.push_back({name, history_.to_store(epoch)});
    return marked([&](auto& records) { return records.renew(stored, term); },
                  [term](const auto& renewed) {
                    return term != durable::while_member && std::ranges::count(*renewed, true) > 0;
                  });
  }
  result<> release(const std::string& owner, std::span<const std::string> names) override {
    return unreliably([&](auto& records) { return records.release(owner, names); });
  }
  result<> annotate(const std::string& owner, const std::string& name, const std::string& note) override {
    return marked([&](auto& records) { return records.annotate(owner, name, note); },
                  [](const auto&) { return true; });
  }
  result<std::vector<std::string>> notes(const std::string& prefix, durable::lease_state state) override {
    return unreliably([&](auto& records) { return records.notes(prefix, state); });
  }
  result<std::vector<std::optional<std::string>>> load(durable::shard_id shard,
                                                       std::span<const std::string> keys) override {
    return unreliably([&](auto& records) { return records.load(shard, keys); });
  }
  result<durable::record_page> scan(durable::shard_id shard, const durable::key_range& range) override {
    return unreliably([&](auto& records) { return records.scan(shard, range); });
  }

  std::vector<commit_outcome> commit(std::span<const durable::shard_commit> commits) override {
    const std::scoped_lock lock{database_->guard_};
    if (database_->outages > 0)
      return std::vector(commits.size(), commit_outcome::unknown);
    let_late_commit_arrive();
    const auto required = history_.required();
    if (has_gone_back(required))
      return std::vector(commits.size(), commit_outcome::unknown);
    const auto written = try_disk();
    const bool is_full = !written && written.error() == store::store_errc::no_space;
    const bool is_lost = (!written && !is_full) || rng_.chance(lost_per_million_);
    std::vector<commit_outcome> outcomes;
    for (auto each : commits) {
      each.epoch = history_.to_store(each.epoch);
      if (is_full && !each.changes.empty()) {
        outcomes.push_back(commit_outcome::no_space);
      } else if (!is_lost) {
        outcomes.push_back(database_->write(each));
        if (outcomes.back() == commit_outcome::done && !each.changes.empty())
          history_.confirm(leave_bookmark(), required);
      } else {
        outcomes.push_back(commit_outcome::unknown);
        const auto fate = rng_.below(3); // written now, later, or never
        if (fate == 0)
          database_->write(each);
        else if (fate == 1)
          database_->late_.push_back(each);
      }
    }
    return outcomes;
  }

private:
  /// Writes a byte, only to meet the faults that a write would meet.
  result<> try_disk() {
    const std::string file = "probe";
    const auto begun = faults_->size(file) ? result<>{} : faults_->begin(file);
    return begun.and_then([&] { return faults_->append(file, as_bytes("x")); }).and_then([&] {
      return faults_->sync(file);
    });
  }

  void let_late_commit_arrive() {
    if (auto& late = database_->late_; !late.empty() && rng_.below(2) == 0) {
      database_->write(late.front());
      late.pop_front();
    }
  }

  template <class Operation>
  std::invoke_result_t<Operation, durable::actor_store&> unreliably(const Operation& operation) {
    const std::scoped_lock lock{database_->guard_};
    let_late_commit_arrive();
    if (database_->outages > 0 || (faults_->size("probe") && !faults_->sync("probe")))
      return unexpected(store::store_errc::io_failed);
    auto answer = operation(static_cast<durable::actor_store&>(database_->records_));
    if (rng_.chance(lost_per_million_))
      return unexpected(store::store_errc::io_failed);
    return answer;
  }

  bool has_gone_back(std::span<const durable::bookmark> required) {
    const bool lacks_one = std::ranges::any_of(
      required, [this](const auto& each) { return database_->bookmarks_[each.writer] < each.number; });
    if (lacks_one)
      history_.begin_generation();
    return lacks_one;
  }

  durable::bookmark leave_bookmark() {
    const auto mark = history_.next(0);
    database_->bookmarks_[mark.writer] = mark.number;
    return mark;
  }

  /// Like unreliably(), for an operation that checks the bookmarks. As in PostgreSQL, it only leaves one if
  /// it has written something.
  template <class Operation>
  std::invoke_result_t<Operation, durable::actor_store&> marked(const Operation& operation,
                                                                const auto& has_written) {
    using answer = std::invoke_result_t<Operation, durable::actor_store&>;
    const auto required = history_.required();
    std::optional<durable::bookmark> written;
    auto done = unreliably([&](durable::actor_store& records) -> answer {
      if (has_gone_back(required))
        return unexpected(store::store_errc::io_failed);
      auto outcome = operation(records);
      if (outcome && has_written(outcome))
        written = leave_bookmark();
      return outcome;
    });
    if (done && written)
      history_.confirm(*written, required);
    return done;
  }

  std::shared_ptr<actor_database> database_;
  std::shared_ptr<disk> faults_;
  std::uint32_t lost_per_million_;
  random_stream rng_;
  durable::bookmarks history_;
};

std::shared_ptr<durable::actor_store>
actor_database::connect(std::shared_ptr<disk> faults, std::uint32_t lost_per_million, random_stream rng) {
  return std::make_shared<connection>(shared_from_this(), std::move(faults), lost_per_million, rng);
}

commit_outcome actor_database::write(const durable::shard_commit& commit) {
  const auto outcome = records_.commit({&commit, 1}).front();
  if (watch && outcome == commit_outcome::done && !commit.changes.empty())
    watch->after_commit(records_, commit.shard);
  return outcome;
}

std::function<void(duration)> actor_database::begin_lag(duration now) {
  const std::scoped_lock lock{guard_};
  return [self = shared_from_this(), records = records_, marks = bookmarks_, since = now](duration until) {
    const std::scoped_lock held{self->guard_};
    self->records_ = records;
    self->bookmarks_ = marks;
    self->late_.clear(); // They were on their way to the former primary.
    self->lost_times_.emplace_back(since, until);
  };
}

expected<durable::history, explained> actor_database::read(std::size_t shards) {
  const std::scoped_lock lock{guard_};
  return read_history(records_, shards, 0);
}

std::vector<durable::flow_record> actor_database::open_flows(std::size_t shards) {
  using namespace durable;
  const std::scoped_lock lock{guard_};
  std::vector<flow_record> found;
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard)
    for (const auto page = records_.scan(shard, range_of({flow_prefix}, SIZE_MAX));
         const auto& [key, value] : page.value().records)
      if (serial_in(key) == 0)
        found.push_back(decode<flow_record>(value).value());
  return found;
}

std::string actor_database::take_history(std::size_t shards, std::uint64_t due_by_ms) {
  const std::scoped_lock lock{guard_};
  auto found = read_history(records_, shards, due_by_ms).and_then([this](durable::history stored) {
    return readers.added_to(std::move(stored));
  });
  if (!found)
    return found.error().text;
  found->has_gone_back = !lost_times_.empty();
  found->all_calls = {calls.begin(), calls.end()};
  for (auto& call : found->all_calls)
    if (std::ranges::any_of(lost_times_, [&](const auto& lost) {
          return call.begun <= lost.second && call.ended >= lost.first;
        })) {
      call.outcome = unexpected(durable::call_error{durable::call_errc::timed_out, undone_call});
      call.ended = duration::max();
    }
  history_ = *std::move(found);
  return {};
}

namespace {

durable::turn_entries::entry_list take_entries(std::map<std::string, std::string>& from,
                                               const durable::key_range& range) {
  durable::turn_entries::entry_list taken;
  for (auto at = from.lower_bound(range.from); at != from.end() && at->first < range.until;
       at = from.erase(at))
    taken.emplace_back(durable::key_in_space(at->first), durable::decode_entry(at->second).value().body);
  return taken;
}

} // namespace

expected<durable::history, explained> read_history(durable::actor_store& store, std::size_t shards,
                                                   std::uint64_t due_by_ms) {
  using namespace durable;
  durable::history found{{}};
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard) {
    head_record head;
    std::uint64_t dead = 0;
    bool has_mailboxes = false;
    std::set<std::string> timers;
    std::set<std::string> named_timers;
    std::map<std::string, std::string> entries; // Those that no actor has claimed yet.
    decltype(record_page::records) all;
    for (key_range rest{"", "\x7f", SIZE_MAX}; rest.from != rest.until;) {
      auto page = store.scan(shard, rest);
      if (!page)
        return unexpected(explained{describe(page.error())});
      std::ranges::move(page->records, std::back_inserter(all));
      rest.from = page->next;
    }
    if (!merge_flow_lists(all))
      return unexpected(explained{fmt::format("the flow lists of shard {} do not fit its actors", shard)});
    for (const auto& [key, value] : all) {
      if (key.front() == head_prefix) {
        head = decode<head_record>(value).value();
      } else if (key.front() == entry_prefix) {
        entries.emplace(key, value);
      } else if (key.front() == flow_prefix) {
        if (serial_in(key) == 0)
          found.open_flows.push_back(decode<flow_record>(value).value());
      } else if (key.front() == garbage_prefix || task_limits::owns(key)) {
        return unexpected(
          explained{fmt::format("shard {} still has removed entries, or a limit with a place taken", shard)});
      } else if (key.front() == actor_prefix) {
        auto actor = decode<state_record>(value).value();
        for (const auto& [name, timer] : actor.timers)
          named_timers.insert(timed_key(agenda_prefix, timer.due_ms, timer.serial));
        for (const auto& [name, collection] : actor.collections)
          if (!belongs_to_runtime(name))
            found.all_entries[{actor_with(key), name}] =
              take_entries(entries, entries_of(found.all_collections[{actor_with(key), name}] = collection));
        if (!actor.state.empty())
          found.all_states.emplace(actor_with(key), std::move(actor.state));
      } else if (key.front() == mailboxes_prefix) {
        has_mailboxes = !decode<mailboxes_record>(value).value().by_owner.empty();
      } else if (key.front() != answers_prefix && key.front() != story_prefix &&
                 key.front() != index_prefix && key.front() != fill_prefix) {
        auto stored = decode<letter>(value).value();
        const bool is_due = stored.role == letter_role::timer && stored.period_ms == 0 &&
                            stored.time_ms <= due_by_ms && stored.table != flow_table;
        if (key.front() == dead_prefix) {
          ++dead;
          found.dead_letters.push_back(std::move(stored));
        } else if (key.front() != agenda_prefix || is_due) {
          return unexpected(explained{
            fmt::format("{} for {} {} still waits",
                        key.front() == cancellation_prefix ? "a cancellation" : short_name_of(stored.table),
                        stored.to.kind, stored.to.key)});
        } else if (stored.role == letter_role::timer) {
          timers.insert(key);
          found.timers.push_back(std::move(stored));
        }
      }
    }
    if (auto wrong = contradiction_in_indexes(all) + contradiction_in_flows(all); !wrong.empty())
      return unexpected(explained{std::move(wrong)});
    if (head.messages != 0 || head.tasks != 0 || head.held_tasks != 0 || head.dead_letters != dead ||
        has_mailboxes || timers != named_timers || !entries.empty())
      return unexpected(explained{fmt::format("the records of shard {} contradict each other", shard)});
  }
  return found;
}

} // namespace troupe::lab
