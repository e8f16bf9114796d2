// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/mailboxes.hpp"

#include "actors/durable/api/limits.hpp"

namespace troupe::durable {
namespace {

std::uint64_t mailbox_id_in(std::string_view key) {
  return number_in(key.substr(1));
}

} // namespace

bool mailboxes::take_list(const std::optional<std::string>& value) {
  auto list = value ? decode<mailboxes_record>(*value) : mailboxes_record{};
  if (!list)
    return false;
  *list_ = *std::move(list);
  for (const auto& [owner, mailbox] : list_->by_owner)
    queue_of(owner, mailbox.id);
  return true;
}

/// In the mailbox of a kind, the messages of an actor that is paused, blocked or put off stay in the store.
/// Otherwise they would fill the window, and hold up the kind's other actors.
letter_queue& mailboxes::queue_of(const actor_name& owner, std::uint64_t id) {
  const auto has_to_wait = [list = list_, blocked = blocked_, put_off = put_off_](const letter& message) {
    return list->paused.contains(message.to) || blocked->contains(message.to) ||
           put_off->contains(message.to);
  };
  return queues_.try_emplace(id, mailbox_prefix(id), owner.key.empty() ? has_to_wait : letter_queue::filter{})
    .first->second;
}

void mailboxes::set_paused(const actor_name& name, bool is_paused) {
  if (is_paused)
    list_->paused.insert(name);
  else
    list_->paused.erase(name);
  is_changed_ = true;
  if (const auto shared = list_->by_owner.find({name.kind, {}}); shared != list_->by_owner.end())
    queues_.at(shared->second.id).reload();
}

void mailboxes::set_blocked(std::set<actor_name> names) {
  *blocked_ = std::move(names);
  reload_those_of_kinds();
}

void mailboxes::put_off(const actor_name& actor) {
  put_off_->insert(actor);
  reload_those_of_kinds();
}

void mailboxes::end_waits() {
  put_off_->clear();
  reload_those_of_kinds();
}

void mailboxes::reload_those_of_kinds() {
  for (const auto& [owner, mailbox] : list_->by_owner)
    if (owner.key.empty())
      queues_.at(mailbox.id).reload();
}

void mailboxes::write(store_job& next) {
  if (std::exchange(is_changed_, false))
    next.commit.changes[{mailboxes_prefix}] = list_->empty() ? std::nullopt : std::optional{encode(*list_)};
  for (const auto& [id, queue] : queues_)
    queue.refill(next);
}

bool mailboxes::has_job() const {
  return is_changed_ ||
         std::ranges::any_of(queues_, [](const auto& each) { return each.second.wants_refill(); });
}

std::vector<std::string> mailboxes::take_page(const std::string& from, const record_page& page,
                                              const store_job& next) {
  // The mailbox may have become empty, and gone, since the scan was sent.
  const auto queue = queues_.find(mailbox_id_in(from));
  return queue == queues_.end() ? std::vector<std::string>{} : queue->second.take_page(from, page, next);
}

/// The actor's own mailbox comes first. It can only have been made while its kind had none, so its messages
/// are the older ones.
mailboxes::place mailboxes::find(const actor_name& actor) const {
  const auto own = list_->by_owner.find(actor);
  return own != list_->by_owner.end() ? own : list_->by_owner.find({actor.kind, {}});
}

bool mailboxes::is_full(const actor_name& actor) const {
  const auto found = find(actor);
  return found != list_->by_owner.end() && found->second.messages >= mailbox_max;
}

std::string mailboxes::put(letter message, std::uint64_t serial, bool for_kind, store_job& next) {
  const auto found = find(message.to);
  const auto owner = found != list_->by_owner.end() ? found->first
                     : for_kind || list_->by_owner.size() >= shard_mailboxes_max
                       ? actor_name{message.to.kind, {}}
                       : message.to;
  auto& mailbox = list_->by_owner.try_emplace(owner, mailboxes_record::mailbox{serial, 0}).first->second;
  ++mailbox.messages;
  is_changed_ = true;
  auto key = mailbox_prefix(mailbox.id) + big_endian(serial);
  queue_of(owner, mailbox.id).put(key, std::move(message), next);
  return key;
}

void mailboxes::erase(const std::string& key, store_job& next) {
  const auto id = mailbox_id_in(key);
  const auto mailbox =
    std::ranges::find(list_->by_owner, id, [](const auto& each) { return each.second.id; });
  TROUPE_ASSERT(mailbox != list_->by_owner.end());
  queues_.at(id).erase(key, next);
  is_changed_ = true;
  if (--mailbox->second.messages > 0)
    return;
  list_->by_owner.erase(mailbox);
  queues_.erase(id);
}

std::uint64_t mailboxes::messages() const {
  std::uint64_t sum = 0;
  for (const auto& [owner, mailbox] : list_->by_owner)
    sum += mailbox.messages;
  return sum;
}

} // namespace troupe::durable
