// SPDX-License-Identifier: BSD-3-Clause
// Keeps certificates for a while after a checkpoint has covered them, so that a program can go on reading
// operations where it has stopped. They are in memory and in the record store. Agreement needs none of them.
// Pure; part of the replica's memory.
#pragma once

#include "actors/store/record_store.hpp"
#include "messages/codec/brb_codec.hpp"

#include <chrono>
#include <deque>

namespace troupe::brb {

class replica_memory;

struct history_limits {
  std::uint64_t bytes = 0; ///< 0: nothing is kept
  std::chrono::milliseconds age = std::chrono::hours{24};
};

class operation_history {
public:
  /// Leaves out the records that are damaged. A reader is then told that it has missed their slots.
  void load(store::record_store& from);
  /// Takes over the `covered` slots, and drops what is beyond the limits. Returns the same changes for the
  /// store.
  std::vector<store::record_change> add(const replica_memory& memory, const delivered_vector& covered,
                                        const history_limits& limits, std::uint64_t now_ms);
  /// The certificate of this slot or of the next later one that is kept. Null if there is none.
  certificate_ptr first_from(const peer_id& source, std::uint64_t sequence) const;

private:
  /// The certificates of one record.
  struct batch {
    std::uint64_t number;
    std::uint64_t added_ms;
    std::uint64_t size; ///< bytes of the record
    std::vector<certificate_ptr> certificates = {};
  };

  void insert(batch what);
  void drop_oldest();

  std::deque<batch> batches_; ///< the oldest comes first
  std::map<std::pair<peer_id, std::uint64_t>, certificate_ptr> by_slot_;
  delivered_vector last_added_;
  std::uint64_t last_number_ = 0;
  std::uint64_t size_ = 0;
};

} // namespace troupe::brb
