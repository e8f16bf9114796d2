// SPDX-License-Identifier: BSD-3-Clause
// The handle of the replica actor, its messages, and how it is started.
#pragma once

#include "actors/agreement/broadcast/operations.hpp"
#include "actors/agreement/operation_feed.hpp"
#include "actors/peer/peer_interface.hpp"
#include "actors/runtime/shell/crypto_desk.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "actors/runtime/sure_answer.hpp"
#include "actors/store/store_interface.hpp"
#include "actors/survey/observers.hpp"

namespace troupe::brb {

/// Frames that have arrived together. Their FlatBuffers are verified.
struct frames_received {
  peer::received how;
  std::vector<frame> frames;
};

/// For each command the name of its error, or empty for success.
struct executed {
  std::vector<std::string> errors;
};

/// Errors of commands that may or may not happen.
inline constexpr const char* replica_restarted = "restarting";
inline constexpr const char* no_answer_in_time = "no answer in time";
constexpr duration answer_timeout = std::chrono::seconds{5};

/// Runs these commands on the data type, in order. They may share a broadcast. This is no request, as the
/// timeout of a request costs more than a command. `done` is called once, on any thread.
struct execute {
  std::vector<command> what;
  answer_when when;
  std::shared_ptr<sure_answer<executed>> done;
};
/// Makes an `execute` whose `done` is also called if the replica is down or crashes.
inline execute make_execute(std::vector<command> what, answer_when when, std::function<void(executed)> done) {
  executed if_lost{std::vector<std::string>(what.size(), replica_restarted)};
  return {std::move(what), when,
          std::make_shared<sure_answer<executed>>(std::move(done), std::move(if_lost))};
}

/// Request: trust or untrust if it is forced, otherwise join or leave.
struct change_members {
  membership::reconfig what;
  bool forced = false;
  bool keeps_quorum = false; ///< refuse a join or leave after which the group could decide nothing
};
/// Request: what has become of the operation with this id.
struct get_operation {
  std::string id;
};
struct operation_told {
  expected<operation_status, brb_errc> status;
};
/// Request: take new ids although earlier ones are missing.
struct give_up_ids {};
/// Request: the delivered operations after a position.
struct get_operations {
  std::string position;
  bool waits = true; ///< Without new operations, the answer comes after feed_patience.
};
struct operations_told {
  expected<operation_page, brb_errc> page;
};
constexpr duration feed_patience = std::chrono::seconds{3};
static_assert(feed_patience < answer_timeout);

/// Request: the value as a checkpoint would have it.
struct save_value {};
struct value_saved {
  std::optional<bytes> state; ///< nothing while the checkpoint is damaged
  membership::view_ptr now;
  std::optional<peer_id> heir; ///< see replica::pending_heir()
};

/// Request: catch up from this peer.
struct catch_up_from {
  peer_id peer;
};
/// Request: send again what has not been acknowledged.
struct retry_all {};

/// Request: ask the data type. Without a question, it returns the whole value.
struct read_value {
  command question = {};
  bool may_be_old = false; ///< A node that does not follow the group then answers, too.
};
struct value_read {
  expected<std::string, std::string> text; ///< one line, such as "{1, 3}"; the error is a name
  std::set<std::uint64_t> values;          ///< for a set: its elements
};

struct get_view {};
struct view_message {
  membership::view_ptr now;
};

/// Request: the state of the replica as readable text.
struct get_dump {};
struct dump_text {
  std::string text;
};

using replica_handle =
  handle<takes<frames_received>, takes<execute>, takes<peer::joined>, takes<peer::left>,
         answers<executed, change_members>, answers<executed, catch_up_from>, answers<executed, retry_all>,
         answers<value_read, read_value>, answers<view_message, get_view>, answers<dump_text, get_dump>,
         answers<operation_told, get_operation>, answers<operations_told, get_operations>,
         answers<value_saved, save_value>, answers<executed, give_up_ids>>;

struct replica_links {
  peer::peers_handle peers;
  crypto_desk crypto;
  store::orders_handle store;
  replica_handle address; ///< the replica's own, which stays valid when it restarts
  std::shared_ptr<survey::observers> observers = nullptr; ///< is told who votes; may be null
};

using options_ptr = std::shared_ptr<const agreement_options>;

/// The replica continues from `options->memory`, which must not be null.
replica_handle spawn_replica(caf::actor_system& system, node_context context, options_ptr options,
                             replica_links links);

/// The lanes of broadcast and membership, which pass their frames to `to`.
std::vector<peer::lane_spec> replica_lanes(const options_ptr& options,
                                           const handle<takes<frames_received>>& to);

} // namespace troupe::brb
