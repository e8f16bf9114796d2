// SPDX-License-Identifier: BSD-3-Clause
// The signed records of other nodes: where each of them can be reached. A newer record replaces an older one.
// Pure.
#pragma once

#include "actors/overlay/address.hpp"
#include "actors/overlay/overlay_errc.hpp"
#include "messages/codec/peer_record.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/multiaddr.hpp"

#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace troupe::overlay {

struct node_record {
  peer_id who;
  address at;
  std::uint64_t number; ///< grows with each change
  std::vector<multiaddr> addresses;
  bytes envelope; ///< the signed original
};
using record_ptr = std::shared_ptr<const node_record>;

/// Checks the signature.
expected<record_ptr, overlay_errc> open_record(byte_view envelope);
using record_verifier = std::function<expected<peer_record, codec_errc>(byte_view envelope)>;
/// The same, with `verify` in place of verify_signed_peer_record.
expected<record_ptr, overlay_errc> open_record_with(const record_verifier& verify, byte_view envelope);

class record_book {
public:
  using opener = std::function<expected<record_ptr, overlay_errc>(byte_view envelope)>;

  /// A simulation of many nodes can pass an `open` that checks each record only once.
  explicit record_book(opener open = open_record) : open_(std::move(open)) {}

  /// What adding a record has changed.
  enum class change : std::uint8_t { none, first, newer };
  struct added {
    record_ptr record;
    change what;
  };

  /// Does nothing if the same record is known, and then does not check it again. The error for an older one
  /// is stale_record.
  expected<added, overlay_errc> add(byte_view envelope);
  void forget_if(const std::function<bool(const node_record&)>& is_unused);
  /// Null: unknown.
  record_ptr find(const address& who) const {
    const auto found = known_.find(who);
    return found == known_.end() ? nullptr : found->second;
  }
  /// By address.
  const std::map<address, record_ptr>& all() const { return known_; }

private:
  opener open_;
  std::map<address, record_ptr> known_;
  std::map<digest, address> by_content_; // hashes of envelopes
};

} // namespace troupe::overlay
