// SPDX-License-Identifier: BSD-3-Clause
// The stored mailboxes of a shard (docs/protocols/durable.md, "Mailboxes"). A shard must take the messages of
// another shard in their order, so one message for an actor that cannot take it would hold up all later ones.
// Such a message is parked instead: it moves into a mailbox of its actor, and then counts as received.
//
// Most shards have no mailbox. One exists from the first message that is parked until its last message has
// been handled. Meanwhile all messages for its actor go through it, or they would overtake the parked ones.
//
// The record that lists the mailboxes also lists the actors that are paused, so this class keeps those, too.
// Pure.
#pragma once

#include "actors/durable/shard/store_view.hpp"

namespace troupe::durable {

class mailboxes {
public:
  /// Returns false if the record is damaged. `value` is nullopt if the shard has no mailboxes.
  bool take_list(const std::optional<std::string>& value);
  /// Adds the changed list and the scans that the mailboxes need to the job.
  void write(store_job& next);
  bool has_job() const;
  /// Returns the keys of damaged records, like letter_queue::take_page().
  std::vector<std::string> take_page(const std::string& from, const record_page& page, const store_job& next);

  /// Whether the actor's messages go through a mailbox, which is either its own or that of its kind.
  bool has_one(const actor_name& actor) const {
    return !list_->by_owner.empty() && find(actor) != list_->by_owner.end();
  }
  /// Returns how the keys in that mailbox begin, or "" if the actor has none.
  std::string prefix_for(const actor_name& actor) const {
    return has_one(actor) ? mailbox_prefix(find(actor)->second.id) : "";
  }
  /// Whether the actor's mailbox has mailbox_max messages.
  bool is_full(const actor_name& actor) const;
  /// Stores the message, and returns its key. If its actor has no mailbox, a new one is made: for the actor,
  /// or for its whole kind if `for_kind` is set or the shard has shard_mailboxes_max.
  std::string put(letter message, std::uint64_t serial, bool for_kind, store_job& next);
  void erase(const std::string& key, store_job& next);

  /// A name with an empty key stands for a whole kind.
  void set_paused(const actor_name& name, bool is_paused);
  /// Replaces the actors and kinds whose handlers are blocked. They are not stored.
  void set_blocked(std::set<actor_name> names);
  std::shared_ptr<const std::set<actor_name>> blocked() const { return blocked_; }
  /// Holds the actor's messages back until end_waits(), as the first one has to wait. That is not stored.
  void put_off(const actor_name& actor);
  bool is_put_off(const actor_name& actor) const { return put_off_->contains(actor); }
  void end_waits();

  const mailboxes_record& list() const { return *list_; }
  /// The same for filters, which have to see later changes, and must stay valid when this object moves.
  std::shared_ptr<const mailboxes_record> shared_list() const { return list_; }
  /// The first messages of each mailbox, by the mailbox's id.
  const std::map<std::uint64_t, letter_queue>& queues() const { return queues_; }
  std::uint64_t messages() const;

private:
  using place = decltype(mailboxes_record::by_owner)::const_iterator;
  place find(const actor_name& actor) const;
  letter_queue& queue_of(const actor_name& owner, std::uint64_t id);
  void reload_those_of_kinds();

  std::shared_ptr<mailboxes_record> list_ = std::make_shared<mailboxes_record>();
  std::shared_ptr<std::set<actor_name>> blocked_ = std::make_shared<std::set<actor_name>>();
  std::shared_ptr<std::set<actor_name>> put_off_ = std::make_shared<std::set<actor_name>>();
  bool is_changed_ = false;
  std::map<std::uint64_t, letter_queue> queues_;
};

} // namespace troupe::durable
