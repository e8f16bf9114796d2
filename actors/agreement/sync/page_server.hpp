// SPDX-License-Identifier: BSD-3-Clause
// Answers anti-entropy requests with the votes and certificates that the peer lacks, or with our checkpoint
// if those are forgotten. Only members, joiners under vote and listed readers are answered, and former members
// for their own time. Each gets one page at a time, at a limited rate. Pure; owned by the replica. See
// docs/protocols/brb.md, Rules.
#pragma once

#include "actors/agreement/sync/anti_entropy.hpp"

namespace troupe::brb {

constexpr std::size_t askers_max = 256;
constexpr duration page_interval = duration{std::chrono::seconds{1}} / 32; ///< on average, for one peer
constexpr duration::rep pages_at_once_max = 8;                             ///< in a row, after a pause
/// If the peer's requests do not show that it has applied a page, it gets another one after this time.
constexpr duration page_lost_after = std::chrono::seconds{2};

class page_server : replica_part {
public:
  explicit page_server(const replica_part& shared)
    : replica_part(shared), later_(out_, [this] { serve(); }) {}

  /// Of several requests that have to wait, the last one counts.
  void on_request(const peer_id& from, const anti_entropy_request& what);
  void on_disconnected(const peer_id& peer) { askers_.erase(peer); }

private:
  struct asker {
    std::optional<anti_entropy_request> request; ///< not answered yet
    page_end last_page;
    time_point last_sent{};
    time_point paid_until{}; ///< each page moves it by page_interval
  };

  void serve();
  anti_entropy_page page_for(const peer_id& peer, const anti_entropy_request& asked) const;

  std::map<peer_id, asker> askers_;
  timer later_;
};

} // namespace troupe::brb
