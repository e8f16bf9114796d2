// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/segments/value_store.hpp"

#include "messages/coding/crc32c.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

namespace troupe::store {
namespace {

constexpr std::size_t unsynced_index_max = 4u << 20; // bytes; the record store must not sync before the log
constexpr std::uint64_t index_change_size = 64u << 10; // bytes that a small change of the index may take
constexpr log_place loss_reported{0, 1}; // of a missing value, so that only one start counts it as damage

bool is_data_only(const part_record& what) {
  return what.collection == digest{};
}

/// Values of the index whose segment is gone, or is too short for them.
expected<std::vector<digest>, store_errc> values_beyond(value_log& log, value_index& index) {
  std::vector<digest> made;
  std::map<std::uint32_t, std::uint64_t> sizes; // at least; so only a few values of a segment need a read
  const auto done = index.each_value([&](const digest& key, const value_index::value& one) {
    const auto end = one.at.offset + one.size;
    if (one.at.segment == 0 || end <= sizes[one.at.segment])
      return;
    if (const auto last = log.read({one.at.segment, end - 1}, 1))
      sizes[one.at.segment] = end;
    else if (last.error() == store_errc::record_damaged)
      made.push_back(key);
  });
  return done.map([&] { return std::move(made); });
}

void punch_holes(const std::map<log_place, std::uint64_t>& sizes, const hole_puncher& punch) {
  for (auto next = sizes.begin(); next != sizes.end();) {
    const auto first = next->first;
    auto end = first; // neighbours go together, as the disk only frees whole blocks
    for (; next != sizes.end() && next->first == end; ++next)
      end.offset += next->second;
    punch(value_log::file_of(first.segment), first.offset, end.offset - first.offset);
  }
}

value_log::new_record declaration_of(const value_store::collection_entry& what) {
  return {collection_record{what.id, what.expires_ms, what.content}};
}

void add_joined(std::vector<byte_view>& data, byte_view more) {
  if (!data.empty() && data.back().data() + data.back().size() == more.data())
    data.back() = {data.back().data(), data.back().size() + more.size()}; // one write for neighbours
  else
    data.push_back(more);
}

} // namespace

/// Gathers the records for one append to the log. They get the data of each value that the store lacks, once.
class planned_records {
public:
  planned_records(value_log& log, value_index& index) : index_(index), reader_(log, index) {}

  std::span<const value_log::new_record> all() const { return records_; }
  void add_declaration(const value_store::collection_entry& what) {
    records_.push_back(declaration_of(what));
  }
  /// `part` comes without entries.
  expected<void, store_errc> add_part(part_record part, std::span<const value_store::value> values) {
    std::vector<byte_view> data;
    for (const auto& one : values) {
      const auto stored = index_.find_value(one.key);
      if (!stored)
        return unexpected(stored.error());
      // Data that has changed is replaced. Otherwise, the new part would be as damaged as the others.
      const bool is_lost = !*stored || (*stored)->at.segment == 0 ||
                           (!one.data.empty() && !reader_.read_all({&one.key, 1}, (*stored)->size));
      const bool is_new = is_lost && included_.insert(one.key).second;
      if (is_new && one.data.empty())
        return unexpected(store_errc::record_damaged);
      const auto new_size = static_cast<std::uint32_t>(is_new ? one.data.size() : 0);
      part.entries.push_back({one.key, new_size, crc32c(one.data.first(new_size))});
      if (is_new)
        add_joined(data, one.data);
    }
    records_.push_back({std::move(part), std::move(data)});
    return {};
  }

private:
  value_index& index_;
  value_reader reader_;
  std::vector<value_log::new_record> records_;
  std::set<digest> included_; // The values whose data is in `records_`.
};

// ---- opening

value_store::value_store(std::shared_ptr<storage> log, std::shared_ptr<record_store> index, options how)
  : is_(std::move(how)), reserve_(log, is_.free_space, is_.segment_size),
    log_(std::move(log), reserve_.segment_size()), index_(std::move(index)),
    compactor_(log_, index_, usage_,
               {.apply = [this](const value_log::found& copy) { return apply(copy); },
                .forget = [this](const digest& key) { return forget(key); }}) {}

expected<value_store::opened, store_errc>
value_store::open(std::shared_ptr<storage> log, std::shared_ptr<record_store> index, options how) {
  const std::shared_ptr<value_store> made{new value_store{std::move(log), std::move(index), std::move(how)}};
  auto found = made->recover();
  if (found)
    found->store = made;
  return found;
}

expected<value_store::opened, store_errc> value_store::recover() {
  opened found;
  const auto end = index_.find_end();
  found.rebuilt = !end || !*end;
  const auto counted =
    index_.each_value([&](const digest&, const value_index::value& one) { usage_.add(one); });
  if (found.rebuilt || !counted) {
    found.rebuilt = true;
    usage_ = {};
    if (const auto cleared = index_.clear(); !cleared)
      return unexpected(cleared.error());
  }
  const auto replay = [&](log_place from) {
    return log_.replay(from, [&](const value_log::found& one) { return apply(one); });
  };
  is_rebuilding_ = found.rebuilt;
  const auto lost = replay(found.rebuilt ? log_place{} : **end);
  is_rebuilding_ = false;
  if (!lost)
    return unexpected(lost.error());
  found.lost = *lost;
  const auto gone = values_beyond(log_, index_);
  if (!gone)
    return unexpected(gone.error());
  for (const auto& key : *gone)
    if (const auto done = forget(key); !done)
      return unexpected(done.error());
  if (const auto done = note_losses(found.damaged); !done)
    return unexpected(done.error());
  forgotten_ = found.damaged;
  usage_.estimate_deleted(log_);
  spared_ = log_.end().segment;
  if (found.rebuilt || **end != log_.end())
    index_.set_end(log_.end());
  if (const auto done = index_.commit(); !done)
    return unexpected(done.error());
  // On a full disk, the changes of the index wait in memory.
  if (const auto done = sync(); !done && done.error() != store_errc::no_space)
    return unexpected(done.error());
  reserve_.fit_ballast(log_.size());
  return found;
}

/// Counts the values that were lost since the last start, and drops those that no part needs.
value_store::result value_store::note_losses(std::size_t& damaged) {
  std::vector<std::pair<digest, value_index::value>> unused, lost;
  const auto read = index_.each_value([&](const digest& key, const value_index::value& one) {
    if (one.references == 0)
      unused.emplace_back(key, one);
    else if (one.at == log_place{})
      lost.emplace_back(key, one);
    has_losses_ = has_losses_ || (one.references > 0 && one.at.segment == 0);
  });
  const auto has_lost_parts = read.and_then([this] { return index_.has_lost_parts(); });
  if (!has_lost_parts)
    return unexpected(has_lost_parts.error());
  has_losses_ = has_losses_ || *has_lost_parts;
  for (const auto& [key, one] : unused) {
    usage_.remove(one);
    index_.set_value(key, std::nullopt);
  }
  damaged = lost.size();
  for (const auto& [key, one] : lost)
    index_.set_value(key, value_index::value{.at = loss_reported, .references = one.references});
  return index_.commit();
}

// ---- the effects of records

value_store::result value_store::apply(const value_log::found& what) {
  result done;
  if (const auto* part = std::get_if<part_record>(&what.what))
    done = apply(*part, what);
  else if (const auto* collection = std::get_if<collection_record>(&what.what))
    index_.set_collection(collection->id, value_index::collection_entry{
                                            collection->id, collection->expires_ms, collection->content});
  else
    done = remove_all(std::get<removal_record>(what.what).collection);
  return done.and_then([&] { return index_.commit(); });
}

value_store::result value_store::apply(const part_record& what, const value_log::found& in) {
  const auto known = index_.find_part(what.collection, what.number);
  if (!known)
    return unexpected(known.error());
  const bool is_new = !*known && !is_data_only(what);
  auto data = in.data;
  for (std::size_t i = 0; i < what.entries.size(); ++i) {
    const auto& entry = what.entries[i];
    const auto before = index_.find_value(entry.key);
    if (!before)
      return unexpected(before.error());
    auto now = before->value_or(value_index::value{});
    if (entry.size > 0 && !in.damaged.contains(i)) {
      usage_.remove(now);
      now.at = data;
      now.size = entry.size;
      now.sum = entry.sum;
      usage_.add(now);
    }
    data.offset += entry.size;
    now.references += is_new ? 1 : 0;
    index_.set_value(entry.key, now);
  }
  if (!is_data_only(what))
    index_.set_part(what.collection, what.number, in.at);
  return {};
}

/// The part no longer needs its values.
value_store::result value_store::release(const digest& collection, std::uint32_t number,
                                         const part_record& part) {
  for (const auto& entry : part.entries) {
    const auto known = index_.find_value(entry.key);
    if (!known)
      return unexpected(known.error());
    if (!*known)
      continue;
    auto now = **known;
    // Compaction may have moved the record of another part with this value to a later place in the log.
    if (now.references > 1 || is_rebuilding_) {
      --now.references;
      index_.set_value(entry.key, now);
    } else {
      usage_.remove(now);
      index_.set_value(entry.key, std::nullopt);
    }
  }
  index_.set_part(collection, number, std::nullopt);
  return index_.commit();
}

value_store::result value_store::remove_all(const digest& collection) {
  const auto numbers = index_.parts_of(collection);
  if (!numbers)
    return unexpected(numbers.error());
  for (const auto number : *numbers) {
    const auto done =
      part(collection, number)
        .and_then([&](const auto& one) { return one ? release(collection, number, *one) : result{}; })
        .and_then([&] { return index_.unsynced() > unsynced_index_max ? flush() : result{}; });
    if (!done)
      return done;
  }
  index_.set_collection(collection, std::nullopt);
  incomplete_.erase(collection);
  return {};
}

// ---- changes

value_store::result value_store::append(std::span<const value_log::new_record> records) {
  if (index_.unsynced() > unsynced_index_max)
    if (const auto done = flush(); !done)
      return done;
  const auto write = [&] { return log_.append(records); };
  const auto written = value_log::data_size_of(records) == 0 ? reserve_.borrow_for(write) : write();
  if (!written)
    return unexpected(written.error());
  for (const auto& each : *written)
    if (const auto done = apply(each); !done)
      return done;
  // The end comes last, so that a removal which is interrupted is applied again.
  index_.set_end(log_.end());
  return index_.commit();
}

value_store::result value_store::declare(const collection_entry& what) {
  discarded_.erase(what.id);
  return append(std::array{declaration_of(what)});
}

value_store::result value_store::put(const digest& collection, std::uint32_t number, byte_view about,
                                     std::span<const value> values, writer by) {
  planned_records planned{log_, index_};
  return plan_part(planned, {collection, number, to_bytes(about)}, values).and_then([&] {
    return planned.all().empty() ? result{} : write_planned(planned, by);
  });
}

value_store::result value_store::put_small(std::span<const small_collection> all) {
  planned_records planned{log_, index_};
  for (const auto& [entry, content] : all) {
    if (const auto added = plan_part(planned, {entry.id, 0, {}}, {&content, 1}); !added)
      return added;
    planned.add_declaration(entry);
  }
  return write_planned(planned, writer::peer).map([&] {
    for (const auto& each : all)
      discarded_.erase(each.entry.id);
  });
}

/// Plans nothing for a part that is complete, and only data for one that has lost values.
value_store::result value_store::plan_part(planned_records& in, part_record made,
                                           std::span<const value> values) {
  const auto known = part(made.collection, made.number);
  if (!known || (*known && (!has_losses_ || has_all_of(**known))))
    return known.map([](const auto&) {});
  if (in.all().empty() && is_crowded()) // One compaction is enough for an append.
    static_cast<void>(compact()); // if it fails, the next part tries it again
  return in.add_part(*known ? part_record{} : std::move(made), values);
}

value_store::result value_store::write_planned(const planned_records& planned, writer by) {
  const auto size = value_log::data_size_of(planned.all());
  const auto above_quota = used() + size - std::min(used() + size, is_.quota);
  if (size > 0 && above_quota > (by == writer::owner ? is_.quota : 0))
    return unexpected(store_errc::quota_exceeded);
  const auto write = [&] { return check_room(size, by).and_then([&] { return append(planned.all()); }); };
  auto done = write();
  // Deleted values may still fill the disk.
  for (auto left = log_.segments().size(); !done && done.error() == store_errc::no_space && left > 0;
       --left) {
    if (!compact(usage_.deleted() > 0).value_or(false))
      break;
    done = write();
  }
  if (done)
    reserve_.fit_ballast(log_.size());
  if (done && size > 0 && is_.evicts_downloads)
    evict_behind(by);
  return done;
}

/// Readers of a download follow it closely. What the owner has put is yet to be fetched by others.
void value_store::evict_behind(writer by) {
  const auto last = log_.end().segment;
  if (by == writer::owner) {
    spared_ = last;
  } else if (last > spared_ + 2) {
    spared_ = last - 2;
    log_.evict(spared_);
  }
}

value_store::result value_store::check_room(std::uint64_t size, writer by) {
  if (size == 0 || size + index_.unsynced() <= reserve_.room(by))
    return {};
  // It is close, so the index takes what it needs first.
  if (size <= reserve_.room(by))
    if (const auto done = flush(); !done || size <= reserve_.room(by))
      return done;
  return unexpected(store_errc::no_space);
}

value_store::result value_store::drop(const digest& collection, std::uint32_t number) {
  const auto known = part(collection, number);
  if (!known || !*known)
    return known.map([](const auto&) {});
  for (const auto& entry : (*known)->entries) {
    const auto at = index_.find_value(entry.key);
    if (at && *at && !read_all({&entry.key, 1}, (*at)->size))
      if (const auto done = forget(entry.key); !done)
        return done;
  }
  return has_all_of(**known) ? release(collection, number, **known) : result{};
}

value_store::result value_store::forget(const digest& key) {
  const auto known = index_.find_value(key);
  if (!known || !*known || (*known)->at.segment == 0)
    return known.map([](const auto&) {});
  ++forgotten_;
  has_losses_ = true;
  incomplete_.clear();
  usage_.remove(**known);
  index_.set_value(key, value_index::value{.at = {}, .references = (*known)->references});
  return index_.commit();
}

value_store::result value_store::remove(const digest& collection) {
  const auto known = index_.find_collection(collection);
  const auto parts = index_.parts_of(collection);
  if (!known || !parts)
    return unexpected(known ? parts.error() : known.error());
  // A store of an earlier release may have no ballast, and segments that are too large to be copied.
  if (is_.punch_hole && !parts->empty() && !reserve_.can_lend(log_.largest_size() + index_change_size))
    if (const auto done = punch_out(collection, *parts); !done)
      return done;
  if (!*known && parts->empty())
    return {};
  return append(std::array{value_log::new_record{removal_record{collection}}});
}

/// Gives the disk the space of the values that only these parts contain. That needs no room, unlike the
/// record of a removal. If that record does not follow, the values count as damaged.
value_store::result value_store::punch_out(const digest& collection,
                                           const std::vector<std::uint32_t>& numbers) {
  std::map<digest, std::uint32_t> references;
  std::map<log_place, std::uint64_t> sizes;
  for (const auto number : numbers) {
    const auto found = part(collection, number);
    if (!found)
      return unexpected(found.error());
    for (std::size_t i = 0; *found && i < (*found)->entries.size(); ++i) {
      const auto& key = (*found)->entries[i].key;
      const auto known = index_.find_value(key).value_or(std::nullopt);
      if (known && ++references[key] == known->references && known->at.segment > 0)
        sizes.emplace(known->at, known->size);
    }
  }
  punch_holes(sizes, is_.punch_hole);
  return {};
}

void value_store::discard(const digest& collection) {
  if (!remove(collection))
    discarded_.insert(collection);
}

expected<std::size_t, store_errc> value_store::expire(std::uint64_t now_ms) {
  const auto expired = index_.expired(now_ms);
  if (!expired)
    return unexpected(expired.error());
  auto which = discarded_;
  which.insert(expired->begin(), expired->end());
  for (const auto& one : which)
    if (const auto done = remove(one); !done)
      return unexpected(done.error());
  discarded_.clear();
  return which.size();
}

value_store::result value_store::remove_undeclared() {
  if (const auto damaged = count_damaged_stretches(); !damaged || *damaged > 0)
    return damaged.map([](std::size_t) {});
  return index_.undeclared().map([&](const auto& all) {
    for (const auto& one : all)
      discard(one);
  });
}

// ---- syncs and compaction

value_store::result value_store::flush() {
  return log_.sync().and_then([&] { return reserve_.borrow_for([&] { return index_.sync(); }); });
}

value_store::result value_store::sync(sync_scope what) {
  while (!log_.doubtful().empty()) {
    const auto next = *log_.doubtful().begin();
    if (const auto done = free_segment(next); !done && log_.doubtful().contains(next))
      return done;
  }
  const auto done = what == sync_scope::all ? flush() : log_.sync();
  if (done && compactor_.take_loss())
    return unexpected(store_errc::record_damaged);
  return done;
}

/// Whether the log is longer than the quota allows. Then a quarter of some segment is always unused.
bool value_store::is_crowded() const {
  const auto allowed = std::max(is_.quota, used());
  return log_.size() > allowed && log_.size() - allowed > allowed / 2 + 2 * log_.segment_size();
}

expected<bool, store_errc> value_store::compact(bool thoroughly) {
  using enum segment_usage::choice;
  const auto which = thoroughly ? any_deleted : is_crowded() ? quarter_unused : half_unused;
  expected<bool, store_errc> freed = false;
  // A full disk has no room for copies, but segments without values need almost none.
  for (const auto one : usage_.worth_freeing(log_, which)) {
    const auto done = free_segment(one);
    freed = done.map([] { return true; });
    if (done || !log_.doubtful().empty() || (done.error() == store_errc::no_space && usage_.used_in(one) > 0))
      break; // after an error, the disk does not work, or the others need more room
  }
  reserve_.fit_ballast(log_.size());
  return freed;
}

value_store::result value_store::free_segment(std::uint32_t which) {
  if (!reserve_.can_lend(usage_.used_in(which))) // half a copy would only use up the reserve
    return unexpected(store_errc::no_space);
  return reserve_.borrow_for([&] { return compactor_.free_segment(which); });
}

// ---- reading

std::string value_store::broken_invariant() {
  return audit().broken_invariant(usage_);
}

void value_store::require_intact_index() const {
  if (index_.is_damaged())
    throw std::runtime_error{"the index of the store is damaged, and is made again (check the disk)"};
}

expected<std::vector<std::uint32_t>, store_errc> value_store::parts_of(const digest& collection) {
  auto numbers = index_.parts_of(collection);
  if (!numbers || numbers->empty() || !has_losses_)
    return numbers;
  const auto earlier = incomplete_.find(collection);
  std::vector<std::uint32_t> lacking;
  for (const auto number : earlier == incomplete_.end() ? *numbers : earlier->second) {
    const auto found = part(collection, number);
    if (!found)
      return unexpected(found.error());
    if (!*found || !has_all_of(**found))
      lacking.push_back(number);
  }
  std::erase_if(*numbers, [&](std::uint32_t number) { return std::ranges::binary_search(lacking, number); });
  incomplete_[collection] = std::move(lacking);
  return numbers;
}

bool value_store::has_all_of(const part_record& part) {
  return std::ranges::all_of(part.entries, [&](const auto& one) { return has(one.key).value_or(false); });
}

expected<std::optional<part_record>, store_errc> value_store::part(const digest& collection,
                                                                   std::uint32_t number) {
  if (auto found = reader().part(collection, number); found || found.error() != store_errc::record_damaged)
    return found;
  // Nobody knows which values it had, so these stay until the index is made again.
  index_.lose_part(collection, number);
  ++forgotten_;
  has_losses_ = true;
  return index_.commit().map([] { return std::optional<part_record>{}; });
}

} // namespace troupe::store
