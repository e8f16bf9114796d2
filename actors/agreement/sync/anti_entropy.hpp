// SPDX-License-Identifier: BSD-3-Clause
// Fetches the votes and operations that we have missed, page by page. It asks for the next page when the last
// one is applied. `page_server` is the other side. Pure; owned by the replica. See docs/protocols/brb.md,
// Rules.
#pragma once

#include "actors/agreement/replica_part.hpp"

namespace troupe::brb {

constexpr std::size_t conversations_max = 64;               ///< peers asked at once
constexpr std::uint32_t page_tries_max = 3;                 ///< requests for one page, if we are a member
constexpr duration page_timeout = std::chrono::seconds{10}; ///< to arrive, and then to be applied

/// What a node has reached once it has applied a page.
struct page_end {
  generation gen;
  delivered_vector delivered;
};
page_end end_of(const anti_entropy_page& page);

class anti_entropy : replica_part {
public:
  explicit anti_entropy(const replica_part& shared);

  /// Requests a page, also if the last request has no answer yet. Returns false if too many peers are asked.
  bool ask(const peer_id& peer);
  /// The same on our own initiative, so not if anti-entropy is manual.
  void on_behind(const behind& lack);
  /// Returns whether the page was requested. If so, the caller applies it.
  bool on_page(const peer_id& from, const anti_entropy_page& page);
  /// Something was delivered or decided, so a page may be applied now.
  void on_progress();
  void on_members_changed();
  void on_connected(const peer_id& peer);
  void on_disconnected(const peer_id& peer);

private:
  struct conversation {
    std::optional<page_end> applying; ///< nothing: the page has not come yet
    bool more = false;
  };

  void send_request(const peer_id& peer);
  void expire();

  std::set<peer_id> connected_; ///< the peers actor limits them
  requests<peer_id, conversation> pages_{
    {.timeout = page_timeout, .attempts_max = page_tries_max, .open_max = conversations_max}};
  bool was_member_;   ///< before the last change of the members
  generation was_in_; ///< likewise
  timer timeout_;
  timer round_;
};

} // namespace troupe::brb
