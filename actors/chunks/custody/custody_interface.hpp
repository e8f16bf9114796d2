// SPDX-License-Identifier: BSD-3-Clause
// The actors for insured chunks, and their messages. `custody` owns the lane, and signs what is sent on it.
// `insurer` takes duties on, passes them on, and answers for them. `policyholder` works for the node's users.
#pragma once

#include "actors/chunks/custody/insurance_interface.hpp"
#include "actors/chunks/custody/taker.hpp"
#include "actors/runtime/shell/promise.hpp"

namespace troupe::chunks::custody {

inline const std::string custody_protocol = "/troupe/custody/1";

struct arrived {
  peer::received how; ///< holds the credit of the peer
  custody_message message;
};
struct want_policy {
  policy draft;
  std::set<peer_id> cheats;
  reply_promise<expected<policy, chunk_problem>> done;
};
struct want_verdict {
  policy insured;
  challenge_options options;
  reply_promise<expected<verdict, chunk_problem>> done;
};

using lane_handle = handle<takes<send_to>>;
using insurer_handle = handle<takes<arrived>, takes<lane_changed>, takes<custody_state>>;
using policyholder_handle = handle<takes<arrived>, takes<want_policy>, takes<want_verdict>>;

inline std::uint64_t wall_seconds(const service_links& links) {
  return links.context.clock->wall_ms() / 1'000;
}

/// Adds the actors, and completes `service` with their addresses.
void add_custody(const std::shared_ptr<running>& service, service_parts& parts);
child make_insurer(const std::shared_ptr<running>& service);
child make_policyholder(const std::shared_ptr<running>& service);

/// Gets all chunks that the terms cover, and makes them and their leaves durable. `done` runs on the actor
/// `on`.
void underwrite_file(const service_pointer& service, const asker& on, const policy_terms& terms,
                     std::function<void(objection)> done);
/// Stores chunks whose addresses have been checked. Likewise.
void put_chunks(const service_pointer& service, const asker& on, std::vector<std::pair<digest, bytes>> chunks,
                std::function<void(store_result<>)> done);

} // namespace troupe::chunks::custody
