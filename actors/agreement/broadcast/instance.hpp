// SPDX-License-Identifier: BSD-3-Clause
// One broadcast of this node. It requests echoes, collects a quorum and sends the certificate. Our own lock
// is synced before it starts. Members that miss the certificate get it from `totality`. Pure; owned by one
// instance actor. See docs/protocols/brb.md.
#pragma once

#include "actors/agreement/agreement_options.hpp"
#include "actors/agreement/outbox.hpp"

namespace troupe::brb {

constexpr std::size_t generations_asked_max = 4; ///< for one slot, when members change meanwhile

class instance {
public:
  /// Sends the requests.
  instance(const agreement_options& options, outbox& out, start_instance what);

  void handle(const echo_received& input);
  void handle(const resend& order);
  void handle(const membership::view_ptr& now);

private:
  /// The echoes under one generation, by member.
  struct round {
    std::map<peer_id, signature> valid;
    std::map<peer_id, signature> unverified;
    std::set<peer_id> verifying;

    bool has(const peer_id& who) const {
      return valid.contains(who) || unverified.contains(who) || verifying.contains(who);
    }
  };

  void ask(generation gen);
  void send_request(generation gen, const peer_id& member);
  void count_echo(generation gen, const peer_id& member, const signature& seal);
  void advance(generation gen);
  void certify(generation gen);

  const agreement_options& options_;
  outbox& out_;
  const send_ptr request_;
  const operation_header& header_;
  membership::view_ptr view_;
  std::map<generation, round> rounds_; ///< empty once the certificate is out
  bool coded_ = false;                 ///< the first requests were fragments
};

} // namespace troupe::brb
