// SPDX-License-Identifier: BSD-3-Clause
// Large payloads as fragments of an erasure code, after AVID (Cachin and Tessaro 2005). If t = floor((n-1)/3)
// of n members may lie, n - 2t fragments restore the payload. These are more than t, so one of them is from
// an honest member, who had it from the source: if they do not fit together, the source is at fault. Pure;
// owned by `fragments`. See docs/protocols/brb.md, Large payloads.
#pragma once

#include "messages/codec/brb_codec.hpp"
#include "messages/coding/erasure.hpp"

#include <map>
#include <memory>
#include <optional>

namespace troupe::brb {

constexpr std::size_t coded_members_min = 4; ///< fewer would need the source's fragment, which is not sent

/// When a source sends fragments instead of full copies.
struct coding_rules {
  std::size_t payload_min = 64u << 10; ///< bytes; 0 = never
  std::size_t members_min = 7;         ///< at least coded_members_min
};
bool sent_coded(const coding_rules& rules, std::size_t payload, std::size_t members);

/// The erasure code for a group of coded_members_min to signers_max members.
coding::erasure_code code_for(std::size_t members);
/// One fragment for each member, in their order. The payload must be the header's.
std::vector<fragment_ptr> cut(const operation_header& header, const signature& seal, byte_view payload,
                              std::size_t members);

/// Collects the fragments of one source's undelivered payloads. A member counts once per slot, whatever root
/// it names, and only given_max of its fragments may wait.
class coded_payloads {
public:
  static constexpr std::size_t given_max = 8; ///< fragments of one member that wait: one for each open slot

  enum class verdict : std::uint8_t {
    kept,         ///< more are needed
    late,         ///< not needed any more, which is normal
    full,         ///< too many fragments of this member are waiting
    bad_fragment, ///< it does not match its root: the sender's fault
    bad_encoding, ///< the fragments do not give the header's payload: the source's fault
    whole,        ///< the payload is complete
  };
  struct outcome {
    verdict what = verdict::late;
    bool first = false; ///< this is the owner's first valid fragment of the slot
    bytes payload = {};
  };
  /// Whose fragment it is, and its index.
  struct place {
    peer_id owner;
    std::size_t index = 0;
    std::size_t members = 0;
  };

  /// The slot must lie within the window.
  outcome take(const place& at, const fragment_ptr& what);
  /// Whether fragments of this header's payload are waiting for more.
  bool collects(const operation_header& header) const;
  /// The payload is complete, or cannot be restored: further fragments are late.
  void close(std::uint64_t sequence);
  /// Forgets the slots up to this one.
  void forget(std::uint64_t up_to);
  /// Bytes of all waiting fragments.
  std::size_t held() const;

private:
  struct collection {
    bool closed = false;
    std::set<peer_id> given;
    std::map<peer_id, fragment_ptr> waiting; ///< by owner
  };

  std::size_t waiting_of(const peer_id& owner) const;
  static outcome assemble(const collection& from, const fragment_message& last, coding::erasure_code code);

  std::map<std::uint64_t, collection> slots_; ///< window_size
};

} // namespace troupe::brb
