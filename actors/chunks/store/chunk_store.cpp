// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/chunk_store.hpp"

#include "actors/chunks/store/chunk_reader.hpp"
#include "actors/overlay/address.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/file_tree.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

using store::store_errc;
using store::writer;

constexpr auto all_chunks = group_table::all_chunks;

/// Stops at the first error.
store_result<> for_all(const auto& items, const auto& work) {
  for (const auto& item : items)
    if (const auto done = work(item); !done)
      return unexpected(done.error());
  return {};
}

bool may_be_ending(const store::value_store::value& chunk) {
  return chunk.data.size() == ending_size;
}

group_table::group group_of(const feed_update& update) {
  return {
    .id = {}, .last = 0, .use = group_table::role::pinned, .file = update.feed(), .update = update.number};
}

} // namespace

// ---- opening

chunk_store::chunk_store(std::shared_ptr<store::value_store> values, const digest& self,
                         std::shared_ptr<address_filter> filter, const secret_source& secrets)
  : values_(std::move(values)), filter_(std::move(filter)), self_(self),
    intake_({*values_, *filter_, groups_, space_}, self, secrets ? secrets() : digest{},
            std::bind_front(&chunk_store::add_held, this)),
    claims_(*values_, groups_, ledger_, secrets,
            [this](const auto& ending) { return add_held({ending}, no_claim); }) {}

store_result<std::shared_ptr<chunk_store>> chunk_store::open(std::shared_ptr<store::value_store> values,
                                                             const digest& self, bool complete,
                                                             std::uint64_t random,
                                                             std::shared_ptr<address_filter> filter,
                                                             const secret_source& secrets) {
  if (!filter)
    filter = std::make_shared<address_filter>(values->quota() / chunk_size);
  const std::shared_ptr<chunk_store> opened{new chunk_store{values, self, std::move(filter), secrets}};
  opened->damage_told_ = values->forgotten(); // Below, that damage gives the store a new epoch.
  const auto before = values->size();
  auto done =
    values->remove_undeclared().and_then([&] { return opened->load(random); }); // interrupted uploads
  if (done && (opened->ledger_.epoch() == 0 || !complete)) {
    done = opened->ledger_.renew_epoch(random).and_then([&] { return opened->groups_.check_pins(true); });
  } else if (done && values->size() < before) {
    done = opened->ledger_.note_loss();
  }
  if (!done && done.error() != store_errc::no_space) // the owner needs the node to free space
    return unexpected(done.error());
  return std::shared_ptr{opened};
}

store_result<> chunk_store::load(std::uint64_t random) {
  const auto collections = values_->collections();
  if (!collections)
    return unexpected(collections.error());
  groups_.load(*collections);
  feeds_.load(*collections);
  feed_pins_.load(*collections);
  claims_.load(*collections);
  versions_.load(*collections);
  for (const auto& [id, expires, content] : *collections)
    if (id[0] == state_kind)
      ledger_.load(content);
    else if (id[0] == progress_kind)
      progress_.load(id);
  for (const auto& [at, group] : groups_.all())
    ledger_.note_number(at.first, group.last);
  return values_->each_key([this](const digest& address) { filter_->add(address); }).and_then([&] {
    return custody_.load(*collections, random);
  });
}

// ---- reading

store_result<std::vector<bytes>> chunk_store::read(const std::vector<digest>& addresses) {
  const auto may_be_read = [this](const digest& address) {
    return filter_->may_have(address) && !feeds_.withholds(address);
  };
  return read_or_forget(*values_, addresses, may_be_read);
}

store_result<listed_chunks> chunk_store::list(std::size_t bin, std::uint64_t first, std::uint64_t last,
                                              std::size_t count) {
  const auto newest = ledger_.newest().at(bin);
  first = std::max<std::uint64_t>(first == 0 && last == 0 ? newest : first, 1);
  return groups_.list(bin, first, last == 0 ? newest : std::min(last, newest), count)
    .map([&](listed_chunks found) {
      // If nothing was found, the answer covers the whole range, so that the peer does not ask again. No
      // chunk can appear in it later, as peers only ask for numbers that have been given out.
      return listed_chunks{found.addresses, first, found.addresses.empty() && last != 0 ? last : found.last,
                           newest, found.claims};
    });
}

store_result<store_state> chunk_store::status() {
  const auto only_here =
    std::min(groups_.count_above(space_.copied()), values_->size()); // a chunk can have several numbers
  store_state state{values_->size(), values_->used(), values_->quota(), space_.deleted(), only_here, {}};
  for (const auto& [root, pin] : groups_.pins())
    state.pinned.push_back({root, pin.chunks == all_chunks, !pin.upload.expired()});
  return state;
}

store_result<std::vector<kept_file>> chunk_store::kept_files(const std::optional<digest>& only) {
  return list_kept_files(groups_, space_.copied(), only, std::bind_front(&chunk_store::read, this));
}

store_summary chunk_store::summary() const {
  return {ledger_.epoch(),      ledger_.newest(), ledger_.depth(), ledger_.latest_loss(ledger_.depth()),
          values_->forgotten(), values_->quota(), custody_.state()};
}

// ---- adding

/// Lists chunks in new groups, and stores the data that is missing. The groups of an upload only take a
/// number for their id, and are not declared yet: if the node ends, they are deleted when it starts again.
store_result<> chunk_store::add(const chunk_batch& batch, group_table::group as, open_upload* upload) {
  std::array<std::vector<store::value_store::value>, bins> by_bin;
  std::set<digest> seen;
  for (const auto& chunk : batch.chunks)
    if (seen.insert(chunk.key).second) {
      by_bin[std::min(overlay::proximity(self_, chunk.key), bins - 1)].push_back(chunk);
      filter_->add(chunk.key);
    }
  // chunk_intake has decided whether endings need room.
  const bool is_owners = as.use == role::pinned || std::ranges::all_of(batch.chunks, may_be_ending);
  const auto by = is_owners ? writer::owner : upload ? upload->by : writer::peer;
  for (std::size_t bin = 0; bin < bins; ++bin)
    for (std::span rest{by_bin[bin]}; !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), group_table::chunks_max));
      rest = rest.subspan(some.size());
      const auto first = ledger_.take_numbers(bin, upload ? 1 : some.size());
      if (!first)
        return unexpected(first.error());
      const auto id = group_table::id_for({bin, *first});
      const auto used = values_->used();
      const group_traits traits{
        batch.is_bundle, std::ranges::any_of(some, is_of_other_kind, &store::value_store::value::data)};
      auto done = values_->put(id, 0, {}, some, by);
      if (done && upload) {
        upload->traits.add(traits);
        upload->groups.emplace_back(id, some.size());
        upload->bytes += values_->used() - std::min(used, values_->used());
      } else if (done) {
        std::tie(as.id, as.last, as.traits) = std::tuple{id, ledger_.newest()[bin], traits};
        done = groups_.save({bin, *first}, as);
      }
      if (!done) {
        values_->discard(id);
        return done;
      }
    }
  for (const auto& chunk : batch.chunks)
    if (may_be_ending(chunk)) {
      groups_.note_stored(chunk);
      claims_.note_ending(chunk.key);
    }
  return as.update == 0 ? feeds_.note(batch.chunks) : store_result<>{};
}

store_result<> chunk_store::add_held(std::vector<store::value_store::value> chunks, const digest& claim) {
  return add({std::move(chunks)}, {.id = {}, .last = 0, .claim = claim});
}

store_result<std::vector<bool>> chunk_store::find_missing(const std::vector<digest>& addresses,
                                                          const ticket& upload,
                                                          const std::vector<digest>& claims) {
  const auto damaged = values_->forgotten();
  const auto chunks = read(addresses);
  damage_told_ += values_->forgotten() - damaged; // this peer sends them again
  if (!chunks)
    return unexpected(chunks.error());
  std::vector<bool> missing;
  chunk_batch found;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    missing.push_back((*chunks)[i].empty());
    if (auto* const open = missing.back() ? nullptr : uploads_.find(upload)) {
      found.chunks.push_back({addresses[i], {}});
      open->traits.has_other_kinds |= is_of_other_kind((*chunks)[i]);
    }
  }
  if (!upload)
    return intake_.consider(addresses, claims, std::move(missing));
  return add_to_upload(upload, found)
    .and_then([&] { return intake_.make_room_before(addresses, missing); })
    .map([&] { return std::move(missing); });
}

store_result<stream_progress> chunk_store::find_progress(const digest& stream, std::uint64_t epoch,
                                                         std::size_t counted_on) {
  space_.set_counted_on(
    std::min(space_.counted_on(), counted_on)); // set_counted_on() may still be on its way
  const auto losses = ledger_.latest_loss(std::min(ledger_.depth(), counted_on));
  return progress_.find(stream).map([&](const auto& found) {
    return found && found->epoch == epoch && found->losses >= losses
             ? *found
             : stream_progress{epoch, ledger_.latest_loss()};
  });
}

store_result<> chunk_store::set_depth(std::size_t depth, bool serves) {
  space_.set_serves(serves);
  return ledger_.set_depth(depth);
}

store_result<> chunk_store::set_counted_on(std::size_t first_bin) {
  space_.set_counted_on(first_bin);
  return {};
}

store_result<> chunk_store::set_copies(const bin_numbers& copied, const bin_numbers& safe) {
  space_.set_copies(copied, safe);
  return {};
}

store_result<> chunk_store::set_withdrawal(const withdrawal& current) {
  space_.set_withdrawal(current);
  return {};
}

// ---- uploads

store_result<> chunk_store::begin_upload(const ticket& upload, writer by, std::uint64_t size) {
  // If deleting is not enough, the upload may still succeed, as some of its chunks may be stored already.
  if (const auto needed = size + size / 16, room = values_->room(by); needed > room)
    if (const auto done = space_.make_room(needed - room, by, space_.excess(size));
        !done && done.error() != store_errc::quota_exceeded)
      return done;
  uploads_.begin(upload, {by});
  return {};
}

store_result<> chunk_store::add_to_upload(const ticket& upload, const chunk_batch& batch) {
  auto* const open = uploads_.find(upload);
  if (!open)
    return unexpected(store_errc::restarted);
  const auto size = intake_.room_for(batch.chunks);
  // The owner's upload may exceed the quota until it is finished.
  auto done = open->by == writer::peer && size > 0 ? space_.make_room_for_peer(size) : store_result<>{};
  done = done.and_then([&] { return add(batch, {}, open); });
  if (done && open->bytes > values_->quota())
    done = unexpected(store_errc::quota_exceeded);
  if (!done)
    uploads_.end(upload);
  return done;
}

/// Counts these groups, whose chunks are stored already, and those of an upload if there is one.
store_result<std::uint64_t> chunk_store::excess_with(std::vector<digest> groups,
                                                     const open_upload* finishing) {
  std::vector<digest> unfinished;
  uploads_.each([&](const open_upload& upload) {
    for (const auto& [id, count] : upload.groups)
      (&upload == finishing ? groups : unfinished).push_back(id);
  });
  return store::excess_with(*values_, std::move(groups), unfinished);
}

store_result<digest> chunk_store::finish_upload(const ticket& upload, const digest& file,
                                                const upload_purpose& purpose) {
  auto* const open = uploads_.find(upload);
  if (!open)
    return unexpected(store_errc::restarted);
  const auto room =
    users_.make_room(file, purpose.version_of, open->by, [&] { return excess_with({}, open); });
  if (room || room.error() != store_errc::relied_on)
    uploads_.end(upload);
  const auto claim = room.and_then([&]() -> store_result<digest> {
    if (file == digest{} || purpose.repair_of != digest{})
      return file == digest{} ? purpose.claim : claims_.find(purpose.repair_of);
    return versions_.note_upload(file, purpose.version_of, users_.wishes_for(file)).and_then([&] {
      return claims_.renew(file);
    });
  });
  return claim.and_then([&](const digest& id) { return publish(*open, file, id); }).and_then([&] {
    return claim;
  });
}

/// Gives the groups their numbers. They replace those of an earlier upload of the file.
store_result<> chunk_store::publish(open_upload& upload, const digest& file, const digest& claim) {
  auto earlier = groups_.of_file(file, role::own);
  // A folder has the same address as its listing, and a small file the same with parity as without.
  std::erase_if(earlier, [&](const place& at) { return groups_.all().at(at).traits != upload.traits; });
  const auto use = file == digest{} ? role::held : role::own;
  std::vector<place> published;
  const auto number = [&](const std::pair<digest, std::size_t>& staged) {
    const std::size_t bin = staged.first[1];
    return ledger_.take_numbers(bin, staged.second).and_then([&](std::uint64_t first) {
      const auto saved = groups_.save(
        {bin, first}, {staged.first, ledger_.newest()[bin], use, file, 0, upload.traits, 0, false, claim});
      return saved.map([&] { published.emplace_back(bin, first); });
    });
  };
  const auto done = for_all(upload.groups, number).and_then([&] { return sync(); });
  // What cannot be removed stays in the list of files, so nothing is lost. settle() deletes the rest.
  const auto removed =
    for_all(done ? earlier : published, [&](const place& at) { return groups_.remove(at); });
  if (done || !removed)
    upload.groups.erase(upload.groups.begin(), upload.groups.begin() + std::ssize(published));
  return done;
}

// ---- pins

store_result<std::uint64_t> chunk_store::begin_pin(const digest& root, bool only_if_listed) {
  const bool is_listed = groups_.pins().contains(root);
  const auto before = is_listed ? groups_.pins().at(root) : group_table::pin{};
  const auto pinned = before.chunks == all_chunks ? 0 : before.chunks;
  if (only_if_listed ||
      (is_listed && !before.is_for_feeds)) // The user's own pin has to outlast that of a feed.
    return pinned;
  return groups_.save_pin(root, before.chunks, false).and_then([&] { return sync(); }).map([=] {
    return pinned;
  });
}

store_result<bool> chunk_store::pin(const ticket& upload, const digest& root, std::uint64_t first,
                                    const chunk_batch& batch) {
  const auto known = groups_.pins().find(root);
  if (known == groups_.pins().end() || first > known->second.chunks)
    return false;
  groups_.note_pinner(root, upload);
  const auto end = first + batch.chunks.size();
  if (end <= known->second.chunks) // by an earlier upload, or by another one at the same time
    return true;
  // A stranger's tree can repeat itself without end. Its chunks then take no room, but their lists do.
  if (end > values_->quota() / sizeof(digest) &&
      (batch.is_bundle ||
       std::ranges::any_of(batch.chunks, is_of_other_kind, &store::value_store::value::data)))
    return give_up_pin(root, store_errc::quota_exceeded);
  const auto done =
    claims_.renew(root)
      .and_then([&](const digest& claim) {
        return add(batch, {.id = {}, .last = 0, .use = role::pinned, .file = root, .claim = claim});
      })
      .and_then([&] { return groups_.save_pin(root, end); });
  return done ? true : give_up_pin(root, done.error());
}

store_result<bool> chunk_store::end_pin(const digest& root, std::uint64_t count) {
  const auto known = groups_.pins().find(root);
  if (known == groups_.pins().end() || known->second.chunks < count)
    return false;
  if (known->second.chunks == all_chunks)
    return true;
  std::vector<digest> added;
  if (!known->second.was_complete) // a repair takes no new room
    for (const auto& at : groups_.of_file(root, role::pinned))
      added.push_back(groups_.all().at(at).id);
  const auto room = excess_with(std::move(added), nullptr).and_then([this](std::uint64_t excess) {
    return space_.make_room(excess, writer::owner);
  });
  if (!room)
    return give_up_pin(root, room.error());
  return groups_.save_pin(root, all_chunks).and_then([&] { return sync(); }).map([] { return true; });
}

/// Returns the error. If the file does not fit, first unpins it and deletes its pinned chunks. A file that is
/// being repaired stays, as it may be the last copy.
store_result<bool> chunk_store::give_up_pin(const digest& root, store_errc why) {
  store_result<> done;
  if ((why == store_errc::quota_exceeded || why == store_errc::no_space) &&
      !groups_.pins().at(root).was_complete)
    done = groups_.drop_pin(root).and_then(
      [&] { return space_.delete_groups(groups_.of_file(root, role::pinned)); });
  if (!groups_.pins().contains(root) && !groups_.by_file().contains(root))
    claims_.end(root);
  return unexpected(done ? why : done.error());
}

store_result<> chunk_store::drop_pin(const digest& root) {
  const bool was_pinned = groups_.pins().contains(root);
  return groups_.unpin(root).map([&] {
    if (was_pinned && !groups_.by_file().contains(root))
      claims_.end(root);
  });
}

// ---- feeds

/// The owner of a pinned feed decides how many updates come, so they only get the room that chunks of peers
/// get.
store_result<> chunk_store::add_pinned(const feed_update& update) {
  const auto chunk = encode_update(update);
  const chunk_batch batch{{{address_of_update(update.feed(), update.number), chunk}}};
  return space_.make_room_for_peer(chunk.size())
    .and_then([&] { return add(batch, group_of(update)); })
    .and_then([&] { return feeds_.note(batch.chunks); });
}

/// The group that pins an update is also the record of its number, so a crash leaves both or neither.
store_result<bool> chunk_store::add_update(const feed_update& update) {
  if (const auto forgotten = feeds_.forget_withheld(); !forgotten)
    return unexpected(forgotten.error());
  const auto feed = update.feed();
  const auto address = address_of_update(feed, update.number);
  const auto is_taken = update.number <= groups_.latest_update(feed) ? true : values_->has(address);
  if (!is_taken || *is_taken)
    return is_taken.map(std::logical_not{});
  const auto chunk = encode_update(update);
  const auto added = add({{{address, chunk}}}, group_of(update));
  const auto synced =
    added.and_then([&] { return versions_.note_update(update); }).and_then([&] { return sync(); });
  if (const auto bin = std::min(overlay::proximity(self_, address), bins - 1); added && !synced)
    static_cast<void>(groups_.remove({bin, ledger_.newest()[bin]})); // otherwise the number is skipped
  if (!synced && values_->has(address).value_or(true))
    feeds_.withhold(address);
  return synced.map([] { return true; });
}

// ---- upkeep

store_result<std::uint64_t> chunk_store::collect_garbage(bool all) {
  const auto before = values_->used();
  return space_.collect_garbage(all).and_then([&] { return sync(); }).map([&] {
    return before - values_->used();
  });
}

void chunk_store::settle() {
  values_->require_intact_index();
  claims_.renew_lapsed();
  const bool has_lost = std::exchange(damage_told_, values_->forgotten()) != values_->forgotten();
  uploads_.sweep([&](const open_upload& upload) {
    for (const auto& [id, count] : upload.groups)
      values_->discard(id);
  });
  if (has_lost) // peers hear of it even if it cannot be saved; tidy() reports a disk that has failed
    static_cast<void>(ledger_.note_loss().and_then([&] { return groups_.check_pins(); }));
}

store_result<bool> chunk_store::tidy(std::uint64_t wall_ms) {
  const auto before = values_->size();
  const auto done =
    custody_.expire(wall_ms)
      .and_then([&] { return values_->expire(wall_ms); }) // also what failed uploads have left behind
      .and_then([&](auto) { return values_->size() < before ? ledger_.note_loss() : store_result<>{}; })
      .and_then([&] { return groups_.check_pins(); })
      .and_then([&] { return feed_pins_.sweep(); })
      .and_then([&] { return space_.limit_unwanted(); })
      .and_then([&] { return sync_all(); });
  const auto freed = values_->compact(); // in any case, as the rest may need room on the disk
  return done || (freed && *freed) ? freed : unexpected(done.error());
}

} // namespace troupe::chunks
