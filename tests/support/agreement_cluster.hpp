// SPDX-License-Identifier: BSD-3-Clause
// Replicas and their instances without actors, each run by a machine_driver. All nodes are connected. Packets
// wait in one queue per link until the test moves them, and time passes only when the test says so.
#pragma once

#include "actors/agreement/broadcast/instance.hpp"
#include "actors/agreement/replica.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/machine_driver.hpp"

namespace troupe::test {

class agreement_cluster;

class agreement_node {
public:
  agreement_node(agreement_cluster& cluster, std::size_t number, const known_data_type& type);

  // These four return the name of the error, or an empty text.
  std::string trust(std::size_t other) { return change(membership::change_kind::join, other, true); }
  std::string untrust(std::size_t other) { return change(membership::change_kind::leave, other, true); }
  std::string leave(std::size_t other) { return change(membership::change_kind::leave, other, false); }
  /// The joiner is asked for its consent at once, and these packets are never lost.
  std::string join(std::size_t other, std::optional<std::size_t> replaced = {});
  std::string replace(std::size_t old_key, std::size_t new_key) { return join(new_key, old_key); }

  /// The answer is appended to `answers`.
  void execute(std::string action, std::uint64_t value, brb::answer_when when = brb::answer_when::promised);
  void execute(command what, brb::answer_when when = brb::answer_when::promised);
  /// A join or leave as users ask for it, which fails if it would cost the quorum.
  std::string change_carefully(membership::change_kind kind, std::size_t other) { return change(kind, other, false, true); }
  auto status_of(std::string operation) { return replica_->status_of(std::move(operation)); }
  void forget_ids();
  void connect(std::size_t other);
  void disconnect(std::size_t other); ///< It only tells the replica. Packets still pass.
  void ask(std::size_t other); ///< anti-entropy
  void retry();
  void receive(const peer_id& from, const brb::packet& what);

  const brb::replica_memory& memory() const { return *driver_->memory; }
  const data_type& data() const { return *memory().value; }
  std::string read() const { return data().read(); }
  const membership::view& view() const { return driver_->view; }
  const std::set<peer_id>& members() const { return view().voters(); }
  std::size_t live_instances() const { return instances_.size(); }
  /// Whether no own operation and no vote is under way.
  bool quiet() const;
  /// Takes out the reasons of all refusals.
  std::vector<brb::refusal::reason> refused() { return driver_->refused(); }
  /// Has the options, the records, and the notes and refusals until they are taken. A restart replaces it.
  machine_driver& driver() { return *driver_; }

  const peer_id id;
  bool alive = true; ///< false: it takes no packets, and its timers stand still
  std::vector<std::string> answers;

private:
  friend class agreement_cluster;

  void start();
  void restart();
  void feed(const brb::outbox::task& input);
  void carry_out(const brb::effect& order);
  void die_if_told(const persist& order);
  std::string change(membership::change_kind kind, std::size_t other, bool forced, bool keeps_quorum = false,
                     const peer_id& replaced = {});

  agreement_cluster& cluster_;
  const std::size_t number_;
  std::unique_ptr<machine_driver> driver_;
  std::optional<brb::replica> replica_;
  std::map<std::uint64_t, std::unique_ptr<brb::instance>> instances_; ///< they share the replica's outbox
  std::vector<std::unique_ptr<brb::instance>> stopped_;               ///< until their jobs are answered
  std::optional<std::string> last_change_;                            ///< its answer
  std::optional<std::size_t> records_at_death_;
};

class agreement_cluster {
public:
  /// All `nodes` trust the first `members`. Each command gets its own slot. There are no checkpoints, no
  /// rounds of anti-entropy, and no notes below `warn`.
  explicit agreement_cluster(std::size_t nodes, std::size_t members = 0, std::uint64_t seed = 1,
                             std::string_view type = default_data_type);
  agreement_cluster(std::size_t nodes, std::size_t members, std::uint64_t seed, const known_data_type& type);
  agreement_cluster(const agreement_cluster&) = delete;
  agreement_cluster& operator=(const agreement_cluster&) = delete;

  agreement_node& operator[](std::size_t i) { return *nodes[i]; }
  std::size_t size() const { return nodes.size(); }
  agreement_node* find(const peer_id& id);
  /// Changes the options of all nodes. They keep them when they restart.
  void configure(const std::function<void(brb::agreement_options&)>& change);

  void send(const peer_id& from, const peer_id& to, brb::packet what);
  /// Delivers the first packet of one link. Returns false if there is none.
  bool deliver_one(const peer_id& from, const peer_id& to);
  bool deliver_random();
  /// Delivers packets, oldest first, until there are none. No time passes.
  void run();
  /// Time passes, and no packet moves.
  void pass(duration span);
  /// Advances the clock until each running timer has expired at least once.
  void expire_all() { pass(brb::agreement_options{}.resend_max); }
  /// All nodes ask all others, and wait for pages that are held back.
  void anti_entropy_round();
  /// Node `i` starts again from its records, and connects again. Its packets under way are lost.
  void restart(std::size_t i);

  std::size_t queued() const;
  bool all_read(const std::string& expected) const;

  struct message {
    std::uint64_t order;
    brb::packet what;
  };
  std::vector<std::unique_ptr<agreement_node>> nodes;
  std::map<std::pair<peer_id, peer_id>, std::deque<message>> links;
  random_stream rng;
  /// Decides which packets are lost.
  std::function<bool(const peer_id& from, const peer_id& to, const brb::packet& what)> lose;
  /// Called before record number `n` of a node is stored. Decides whether the node dies: 0 no, 1 before
  /// storing, 2 right after it.
  std::function<int(agreement_node& node, std::size_t n)> kill_at_record;

private:
  std::uint64_t order_ = 0;
};

/// All nodes ask all others until nobody learns anything new.
void drain(agreement_cluster& cluster);

/// For agreement_cluster::lose.
template <class Message>
bool all_of_kind(const peer_id&, const peer_id&, const brb::packet& what) {
  return std::holds_alternative<Message>(what);
}

} // namespace troupe::test
