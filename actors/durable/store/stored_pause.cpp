// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/stored_pause.hpp"

#include "actors/durable/store/claimed_store.hpp"
#include "actors/durable/store/records.hpp"
#include "messages/codec/utf8.hpp"

namespace troupe::durable {
namespace {

claimed_store::step change_pause(claimed_store& store, shard_id shard, const actor_name& name,
                                 bool is_paused) {
  const std::string key{mailboxes_prefix};
  return store.load(shard, key).and_then([&](const std::optional<std::string>& value) -> claimed_store::step {
    auto list = value ? decode<mailboxes_record>(*value) : mailboxes_record{};
    if (!list)
      return store.failure(fmt::format("a record of shard {} is damaged", shard));
    if (!is_paused && !name.key.empty() && list->paused.contains({name.kind, {}}))
      return unexpected(explained{"the actor's whole kind is paused (resume the kind first)"});
    if (is_paused ? !list->paused.insert(name).second : list->paused.erase(name) == 0)
      return {};
    if (is_paused && !name.key.empty() && list->paused.size() > shard_pauses_max)
      return unexpected(explained{fmt::format(
        "{} actors of its shard are paused already (pause their kind instead)", shard_pauses_max)});
    return store.commit(shard, {{key, list->empty() ? std::nullopt : std::optional{encode(*list)}}}, true);
  });
}

} // namespace

expected<void, explained> set_stored_pause(actor_store& store, const std::string& owner,
                                           const actor_name& name, bool is_paused) {
  if (name.kind.empty() || name.kind.size() > kind_name_max || name.key.size() > key_max)
    return unexpected(
      explained{fmt::format("a kind has 1 to {} bytes, and a key at most {}", kind_name_max, key_max)});
  claimed_store claimed{store, "store", owner};
  auto step = claimed.claim()
                .and_then([&] { return claimed.load(catalog_shard, name.kind); })
                .and_then([&](const std::optional<std::string>& entry) -> claimed_store::step {
                  if (!entry)
                    return unexpected(explained{"the store has no kind " + printable(name.kind)});
                  return {};
                });
  for (shard_id shard = 0; step && shard < static_cast<shard_id>(shard_count); ++shard)
    if (name.key.empty() || shard == shard_of(name, shard_count))
      step = change_pause(claimed, shard, name, is_paused);
  return step;
}

} // namespace troupe::durable
