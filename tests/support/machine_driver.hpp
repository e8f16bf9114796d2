// SPDX-License-Identifier: BSD-3-Clause
// Runs any machine of agreement without actors, as the replica actor would. It is the machine's clock, crypto
// worker and store, and it keeps all other effects for the test. Signatures are keyed hashes.
//
//   machine_driver node{1, view_of(4)};
//   brb::totality machine{node.shared()};
//   machine.on_connected(actor_number(2));
//   node.pass(100ms);
//   CHECK(node.sent<brb::delivered_message>().size() == 1);
#pragma once

#include "actors/agreement/replica_part.hpp"
#include "actors/store/memory_record_store.hpp"

#include <initializer_list>

namespace troupe::test {

inline constexpr std::string_view cluster_network = "test";

/// The id of test actor number `i`. Keys ascend with `i`.
peer_id actor_number(std::size_t i);
/// Replaces the Ed25519 signature of `signer` over `message`.
signature stub_sign(const peer_id& signer, byte_view message);

/// Actors 0 to `members` - 1 in generation 0.
membership::view view_of(std::size_t members);
/// The same group one generation later, with these actors as members.
membership::view next_generation(membership::view before, std::initializer_list<std::size_t> members);

/// A signed request of `source` to add `value` to the set. Its dot is the sequence number.
brb::send_ptr request_of(const membership::view& in, std::size_t source, std::uint64_t sequence,
                         std::uint64_t value);
/// The certificate of a request, with its payload, under the request's generation.
brb::certificate_ptr certificate_of(const membership::view& in, const brb::send_ptr& request,
                                    std::initializer_list<std::size_t> signers);
/// The checkpoint after the first `slots` requests of `source`, each of which adds its sequence number.
brb::stable_checkpoint checkpoint_of(const membership::view& in, std::size_t source, std::uint64_t slots,
                                     std::initializer_list<std::size_t> signers);

template <class Message>
struct sent_packet {
  peer_id to;
  Message what;
};

class machine_driver {
public:
  /// Continues from `memory`, like a replica that restarts.
  machine_driver(std::size_t self, std::shared_ptr<brb::replica_memory> memory);
  machine_driver(std::size_t self, membership::view group);

  /// For the constructor of a machine. Change `options` before.
  brb::replica_part shared() { return {options, *memory, journal, out}; }

  /// Carries out effects until there are none. Jobs and writes are answered unless they are held.
  void settle();
  /// Lets time pass, and settles after each timer.
  void pass(duration span);

  /// Records the slots of `source` up to `last` as delivered, and settles. Each adds its sequence number.
  void deliver_up_to(std::size_t source, std::uint64_t last, std::initializer_list<std::size_t> signers = {});

  /// Answers one of the held `jobs`, or the oldest of the held `writes`, and settles.
  void answer_job(std::size_t which = 0);
  void answer_write(bool stored = true);

  /// Settles, and takes out the effects of one kind.
  template <class Effect>
  std::vector<Effect> take() {
    return take_where<Effect>([](brb::effect& one) {
      const auto* wanted = std::get_if<Effect>(&one);
      return wanted ? std::optional{*wanted} : std::nullopt;
    });
  }
  /// Settles, and takes out the sent packets of one kind.
  template <class Message>
  std::vector<sent_packet<Message>> sent() {
    return take_where<sent_packet<Message>>([](brb::effect& one) -> std::optional<sent_packet<Message>> {
      const auto* order = std::get_if<brb::send_packet>(&one);
      const auto* wanted = order ? std::get_if<Message>(&order->what) : nullptr;
      return wanted ? std::optional{sent_packet<Message>{order->to, *wanted}} : std::nullopt;
    });
  }
  /// Settles, and takes out the reasons of all refusals.
  std::vector<brb::refusal::reason> refused();

  brb::agreement_options options;
  const std::shared_ptr<brb::replica_memory> memory;
  membership::view& view = memory->members.view;
  brb::outbox out;
  brb::journal journal{*memory, out};

  /// Optional hooks in place of the replica: they pass events to the machine, and call its flush().
  std::function<void(const brb::effect&)> on_effect;
  std::function<void()> on_flush;

  bool holds_jobs = false;
  bool holds_writes = false;
  bool store_fails = false;
  std::deque<crypto_job> jobs;
  std::deque<brb::effect> writes; ///< persist and save_checkpoint

  std::vector<brb::effect> effects; ///< all others, until they are taken
  std::vector<bytes> records;       ///< the promise log; it is never compacted
  store::memory_record_store checkpoint_store;
  std::size_t signatures_made = 0;
  std::size_t signatures_checked = 0;

private:
  template <class Result, class Select>
  std::vector<Result> take_where(Select select) {
    settle();
    std::vector<Result> found;
    std::erase_if(effects, [&](brb::effect& one) {
      auto selected = select(one);
      if (selected)
        found.push_back(*std::move(selected));
      return selected.has_value();
    });
    return found;
  }

  bool drain();
  void finish_job(std::size_t which);
  void finish_write(bool stored);

  std::set<time_point> wakes_;
};

/// For comparisons with machine_driver::refused().
template <class... Codes>
std::vector<brb::refusal::reason> reasons(Codes... codes) {
  return {brb::refusal::reason{codes}...};
}

} // namespace troupe::test
