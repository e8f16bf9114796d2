// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/indexes/index_filler.hpp"

#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

namespace troupe::durable {

namespace {

// Pages are small, as all shards fill at the same time, and calls wait for the jobs of them all.
constexpr std::size_t filled_page_bytes = 32U << 10U;
constexpr std::size_t filled_page_actors = 16;

std::string fill_key(const kind& of) {
  return fill_prefix + std::string{of.name};
}

std::string actors_prefix(const kind& of) {
  return actor_key({std::string{of.name}, {}});
}

} // namespace

key_range index_filler::pass::rest() const {
  const auto prefix = stored.is_purging() ? index_prefix_of(of->name) : actors_prefix(*of);
  return {stored.cursor, range_of(prefix, 0).until, filled_page_bytes, filled_page_actors};
}

void index_filler::pass::save(store_job& next) const {
  next.commit.changes[fill_key(*of)] = encode(stored);
}

index_filler::index_filler(std::span<const kind> kinds, store_job& first) {
  for (const auto& each : kinds)
    if (!each.indexes.empty())
      first.loads.push_back(fill_key(*passes_.emplace_back(pass{&each}).of));
}

void index_filler::take_loaded(const std::string& key, const std::optional<std::string>& value) {
  auto& [of, stored, left_out] =
    *std::ranges::find(passes_, key, [](const pass& each) { return fill_key(*each.of); });
  stored = decode<fill_record>(value.value_or("")).value_or(fill_record{});
  // A version in between may have had no index, and so no pass that could have purged.
  const bool purges = stored.is_purging() || (value && stored.version + 1 < of->version);
  const auto start = purges ? index_prefix_of(of->name) : actors_prefix(*of);
  if (stored.version > of->version)
    stored.cursor.clear();
  else if (stored.version < of->version)
    stored = {.version = of->version, .cursor = start, .earlier_version = stored.ready_version()};
  // This program may have the fix for the actors that are left out. And in a rolling upgrade, another build
  // may have written entries after fit_indexes() has looked.
  else if ((stored.is_ready && stored.left_out > 0) || stored.build != of->build)
    stored.cursor = start;
  else if (!purges)
    left_out = stored.left_out;
  stored.build = of->build;
}

bool index_filler::stop_after_crash(const letter& culprit, store_job& next) {
  for (auto& each : passes_)
    if (culprit.table.empty() && each.of->name == culprit.to.kind && !each.stored.cursor.empty()) {
      each.stored.trouble = fmt::format("the state of {} has crashed the process", printable(culprit.to.key));
      each.save(next); // All shards stop, and the report of the crash is in the log already.
      return true;
    }
  return false;
}

void index_filler::stop(pass& stopped, std::string trouble, store_job& next) {
  notes_.push_back({note::level::error, stopped_fill_text(stopped.of->name, trouble)});
  stopped.stored.trouble = std::move(trouble);
  stopped.save(next);
}

/// This function counts how often it sees the same record. A clock would also run while the whole process is
/// frozen, and would then report a hang.
void index_filler::stop_if_stuck(store_job& next) {
  constexpr int looks_max = 10;
  if (stage_ != stage::evaluating || ++batch_->looks < looks_max)
    return;
  const auto culprit = actor_with(batch_->page.records.at(batch_->current).first);
  stop(passes_[current_], fmt::format("the program's code hangs on the state of {}", printable(culprit.key)),
       next);
  stage_ = stage::idle;
  is_restarted_ = false;
  evaluated_ = nullptr;
}

std::map<std::string, std::string> index_filler::troubles() const {
  std::map<std::string, std::string> all;
  for (const auto& each : passes_)
    if (!each.stored.trouble.empty())
      all.emplace(each.of->name, stopped_fill_text(each.of->name, each.stored.trouble));
  return all;
}

void index_filler::resume(std::string_view kind_name, store_job& next) {
  for (auto& each : passes_)
    if (each.of->name == kind_name && !std::exchange(each.stored.trouble, {}).empty())
      each.save(next);
}

void index_filler::purge(std::string_view kind_name, store_job& next) {
  for (auto& each : passes_)
    if (each.of->name == kind_name) {
      each.stored.cursor = index_prefix_of(kind_name);
      each.stored.trouble.clear();
      each.stored.earlier_version = 0;
      each.left_out = 0;
      each.save(next);
      is_restarted_ = is_restarted_ || (stage_ > stage::to_scan && &each == &passes_[current_]);
    }
}

// ---- one page

void index_filler::add_reads(store_job& next) {
  if (stage_ != stage::to_scan)
    return;
  next.scans.push_back(passes_[current_].rest());
  stage_ = stage::scanning;
}

void index_filler::take_page(const record_page& page) {
  batch_ = std::make_shared<batch>();
  batch_->page = page;
  stage_ = page.records.empty() ? stage::correcting : stage::to_evaluate;
}

turn_job index_filler::begin_evaluation() {
  stage_ = stage::evaluating;
  const auto* const of = passes_[current_].of;
  evaluated_ = std::make_shared<letter>(letter{.to = {std::string{of->name}, {}}});
  turn_job job{evaluated_, of, nullptr};
  job.chore = [of, work = batch_, blamed = evaluated_] { work->evaluate(*of, blamed->to); };
  return job;
}

void index_filler::batch::evaluate(const kind& of, actor_name& blamed) {
  for (std::size_t place = 0; const auto& [key, value] : page.records) {
    current = place++;
    looks = 0;
    if (key.front() == index_prefix) {
      if (const auto actor = indexed_actor(key, value))
        suspects.push_back({actors_prefix(of) + *actor, key});
      continue;
    }
    blamed = actor_with(key);
    auto record = decode<state_record>(value);
    std::vector<std::string> wanted;
    try {
      if (!record)
        throw std::runtime_error{"its stored state is damaged"};
      if (!record->state.empty())
        wanted = of.indexed(of.make(record->state, record->version).get());
    } catch (...) {
      failures.push_back(fmt::format("{} {} is left out of its indexes: {}", of.name, printable(blamed.key),
                                     error_of_exception().text));
    }
    if (record && std::exchange(record->indexed, wanted) != wanted)
      suspects.push_back({key, {}, *std::move(record)});
  }
}

void index_filler::end_evaluation(const turn_job& ended) {
  if (ended.message == evaluated_)
    stage_ = stage::correcting;
}

bool index_filler::advance(record_cache<loaded_actor>& actors, const std::set<actor_name>& paused,
                           store_job& next, time_point now) {
  const auto correct = [&](const suspect& one) {
    auto* const found = actors.find(one.key, next, now);
    if (found == nullptr || found->is_damaged)
      return found != nullptr;
    auto& actor = found->record;
    if (!one.entry.empty()) {
      if (std::ranges::none_of(actor.indexed,
                               [&](const auto& own) { return own + actor_with(one.key).key == one.entry; }))
        next.commit.changes[one.entry] = std::nullopt;
    } else if (actor.state == one.wanted.state && actor.version == one.wanted.version) {
      set_indexed(actor, one.key, one.wanted.indexed, next.commit.changes);
      actors.mark_changed(one.key, *found);
    }
    return true;
  };
  const bool writes = stage_ == stage::correcting;
  if (writes)
    std::erase_if(batch_->suspects, correct);
  if (writes && batch_->suspects.empty())
    end_page(next);
  for (std::size_t i = 0; stage_ == stage::idle && i < passes_.size(); ++i)
    if (!passes_[i].stored.cursor.empty() && passes_[i].stored.trouble.empty() &&
        !paused.contains({std::string{passes_[i].of->name}, {}})) {
      current_ = i;
      stage_ = stage::to_scan;
    }
  return writes;
}

void index_filler::end_page(store_job& next) {
  stage_ = stage::idle;
  const auto ended = std::exchange(batch_, nullptr);
  if (std::exchange(is_restarted_, false))
    return;
  auto& [of, stored, left_out] = passes_[current_];
  if (ended->page.next.empty()) // The scan has met damage, so nobody knows which actors it has missed.
    return stop(passes_[current_], "the store is damaged", next);
  if (left_out == 0 && !ended->failures.empty())
    notes_.push_back({note::level::error, ended->failures.front()});
  left_out += ended->failures.size();
  stored.left_out = std::max(stored.left_out, left_out);
  if (ended->page.next != passes_[current_].rest().until)
    stored.cursor = ended->page.next;
  else if (stored.is_purging())
    stored.cursor = actors_prefix(*of);
  else
    stored = {.version = of->version, .is_ready = true, .left_out = left_out, .build = of->build};
  passes_[current_].save(next);
}

} // namespace troupe::durable
