// SPDX-License-Identifier: BSD-3-Clause
// One replica on a machine_driver, for machines that only work together. The test plays all its peers.
#pragma once

#include "actors/agreement/replica.hpp"
#include "tests/support/machine_driver.hpp"

namespace troupe::test {

class replica_driver : public machine_driver {
public:
  /// Starts from a view, or from the memory of a replica that has crashed.
  template <class Start>
  replica_driver(std::size_t self, Start from) : machine_driver(self, std::move(from)) {
    on_effect = [this](const brb::effect& one) { replica.on_event(one); };
    on_flush = [this] { replica.flush(); };
    settle();
  }

  /// These three settle.
  void receive(std::size_t from, const brb::packet& what) {
    out.run_for({actor_number(from)}, [&] { replica.on_packet(actor_number(from), what); });
    settle();
  }
  void receive(std::size_t from, const brb::certificate_ptr& what) {
    receive(from, brb::certificate_packet{what});
  }
  void change_view(membership::view to) {
    view = std::move(to);
    out.push(brb::members_changed{});
    settle();
  }

  /// What the node would know after a power cut: this view, and the records of its log.
  std::shared_ptr<brb::replica_memory> memory_from_log(membership::view group) const {
    auto made = std::make_shared<brb::replica_memory>(options.network);
    made->members.view = std::move(group);
    for (const auto& record : records)
      made->remember(decode_promise(record, options.network).value());
    return made;
  }

  brb::replica replica{shared()};
};

/// A copy of a shared message, after `edit`.
template <class Message, class Edit>
std::shared_ptr<const Message> edited(const std::shared_ptr<const Message>& original, Edit edit) {
  auto copy = std::make_shared<Message>(*original);
  edit(*copy);
  return copy;
}

/// The same request, for the members of another generation.
inline brb::send_ptr asked_under(std::uint64_t gen, const brb::send_ptr& request) {
  return edited(request, [&](auto& copy) { copy.gen = generation{gen}; });
}

inline brb::certificate_ptr without_payload(const brb::certificate_ptr& proof) {
  return edited(proof, [](auto& copy) { copy.payload.clear(); });
}

/// For comparisons with receivers_of().
inline std::vector<peer_id> actor_numbers(std::initializer_list<std::size_t> numbers) {
  std::vector<peer_id> all;
  for (const auto number : numbers)
    all.push_back(actor_number(number));
  return all;
}

template <class Message>
std::vector<peer_id> receivers_of(const std::vector<sent_packet<Message>>& packets) {
  std::vector<peer_id> all;
  for (const auto& one : packets)
    all.push_back(one.to);
  return all;
}

} // namespace troupe::test
