// SPDX-License-Identifier: BSD-3-Clause
// A service is everything that one subsystem adds to a node, described by one value that the subsystem's own
// folder makes. node/all_services.cpp lists troupe's services. Services do not depend on node/ or
// transport/: they work with service_links, and their classes for embedders are made from a service_host.
#pragma once

#include "actors/peer/peer_interface.hpp"
#include "actors/runtime/completion_token.hpp"
#include "actors/runtime/metric.hpp"
#include "actors/runtime/setting.hpp"
#include "actors/runtime/shell/caller.hpp"
#include "actors/runtime/shell/crypto_desk.hpp"
#include "actors/runtime/shell/supervisor.hpp"
#include "actors/store/data_directory.hpp"
#include "actors/store/store_interface.hpp"
#include "messages/codec/snapshot_codec.hpp"
#include "messages/types/http.hpp"

#include <any>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

namespace survey {
class observers;
} // namespace survey

/// What a service may use of its node. Copies are cheap. Handles stay valid when the
/// actors behind them restart.
struct service_links {
  caf::actor_system* system = nullptr;
  node_context context{nullptr, nullptr, random_stream{0}, {}}; ///< the node's own
  peer_id self;
  std::string network; ///< the configured network id
  peer::peers_handle peers; ///< null in a program that has only durable actors (node/peer_layer.hpp)
  store::orders_handle store;
  ticket_desk desk;
  caller_handle caller;
  /// Call it when something visible to users may have changed. From any thread; must not be null.
  std::function<void()> changed = [] {};
  /// Tells readers of the API's events that there is something new about a topic, such as "trace"
  /// (docs/reference/http-api.md). From any thread; cheap if nobody reads.
  std::function<void(std::string_view topic)> news = [](std::string_view) {};
  /// The service_parts::handles of the services before this one in the list, by name. A service can use
  /// these.
  std::map<std::string, std::any, std::less<>> services = {};
  /// False if the node would refuse a connection to this peer at this address. From any thread.
  std::function<bool(const peer_id&, const multiaddr&)> may_connect = [](auto&, auto&) { return true; };
  /// For actors/survey/survey_interface.hpp. The surveyor is null if the node takes no part in surveys.
  caf::actor surveyor = nullptr;
  std::shared_ptr<survey::observers> observers = nullptr;
  /// Whether others can dial this node. From any thread.
  std::function<peer::reachability()> reachable = [] { return peer::reachability{}; };
  /// False if what users store has to outlive the node: they have not asked for memory (node.in_memory).
  bool may_forget = true;
};

/// The state that earlier runs of the node have stored in its data directory.
struct stored_state {
  store::opened_promises promises;
  std::shared_ptr<store::record_store> records;
  const store::data_directory* directory = nullptr; ///< null without a data directory
  /// Storages for files and chunks, by name, in place of the data directory. May be null.
  std::function<std::shared_ptr<store::storage>(const std::string& name)> values = nullptr;
  std::vector<std::string> remarks = {}; ///< log lines about damage that was found and repaired
  bool has_new_key = false;              ///< This start has made the node's key.
  std::filesystem::path key_file = {};   ///< The file that node.key names; empty without that setting.
};

/// Gets the text to print, or an error line. Called once, from any thread.
using console_answer = std::function<void(expected<std::string, explained>)>;

/// A command of the node's console, such as `join <id>`.
struct console_command {
  enum class argument : std::uint8_t {
    text,
    number, ///< 0 to 2^64 - 1, passed on as it was typed
    peer,   ///< passed on as an id in base58
    rest    ///< the rest of the line, with all its words
  };

  std::string_view name;
  std::string_view usage; ///< printed if the arguments are invalid
  std::string help;
  std::vector<argument> arguments = {};
  std::size_t arguments_min = 0; ///< minimum number of arguments; the maximum is the size of `arguments`
  bool ignores_more = false;     ///< warn of additional arguments instead of refusing them
  std::function<void(const std::vector<std::string>& arguments, console_answer done)> run = nullptr;
  /// After this time the console continues without the answer.
  duration timeout = std::chrono::seconds{6};
  /// Called before the command runs. Passes on a warning if the user should repeat the command to confirm
  /// it, or nothing. May be null.
  std::function<void(const std::vector<std::string>& arguments,
                     std::function<void(std::optional<std::string>)>)>
    confirm = nullptr;
  /// Replaces `run` when the user repeats the command after a warning from `confirm`. May be null.
  decltype(run) run_confirmed = nullptr;
  /// The command may end with a word such as `--id=invoice-17`, which `run` gets after the arguments.
  bool takes_id = false;
  static constexpr std::string_view id_flag = "--id=";
};

/// A condition for the console's `wait`, such as `wait voting 3`.
struct console_condition {
  std::string_view name;
  std::string_view usage; ///< "voting <n>"
  /// The argument is one word, or everything within braces. The error says that it is malformed.
  std::function<void(const std::string& argument, std::function<void(expected<bool, explained>)>)> holds;
};

/// A route below /api/v1/SERVICE of the HTTP API (docs/reference/http-api.md).
struct api_route {
  std::string path; ///< "" stands for /api/v1/SERVICE itself; "*" for any one segment: "/*/members"
  http_handler serve;
  std::string method = "GET"; ///< which includes HEAD
  /// The last segment names a peer. As in the console, it can be short; it is passed on as an id in base58.
  bool names_peer = false;
  /// The query parameters that `serve` reads, in lower case. If the list is not empty, the server refuses a
  /// request that misspells one of them or gives it two values. It also refuses a parameter that belongs to
  /// another route, except in a GET.
  std::vector<std::string> parameters = {};
  /// `serve` reads http_request::raw_path, whose segments may have any bytes. Other routes refuse a path with
  /// %00.
  bool takes_any_bytes = false;
  /// A success promises that the node keeps a file or a record. A server whose node cannot do so refuses the
  /// request (api_server::options::cannot_store).
  bool stores = false;
  /// `serve` honours the header Idempotency-Key, or refuses it. For all other routes but those of GET, the
  /// server refuses that header, as the client would wrongly believe that a repeat is safe.
  bool takes_idempotency_key = false;
  /// The server refuses each parameter that `parameters` lacks, as its sender may take it for a filter.
  bool refuses_other_parameters = false;
};

/// Returns the route with api_route::stores set.
inline api_route storing(api_route route) {
  route.stores = true;
  return route;
}

/// http_body::next with a completion token of Asio. Keep the body until the piece has come.
auto next_piece(std::shared_ptr<http_body> body, completion_token auto token) {
  return with_token<http_body::taker>(std::move(token), [body](auto done) { body->next(done); });
}

/// Gets what a service has saved for a snapshot, or why it cannot. Called once, from any thread.
using saved_answer = std::function<void(expected<snapshot::saved, explained>)>;
using save_function = std::function<void(const snapshot::marker& what, saved_answer done)>;

/// Saves the JSON that the function returns. It may run inside an actor of the service, so it must not block.
inline save_function save_json(std::function<std::string()> state) {
  return [state = std::move(state)](const auto&, const saved_answer& done) {
    snapshot::saved made;
    made.state = state();
    done(std::move(made));
  };
}

/// Gets the answer to a survey, or why there is none. Called once, from any thread.
using survey_answer = std::function<void(expected<bytes, explained>)>;
using survey_function = std::function<void(const peer_id& origin, const bytes& question, survey_answer done)>;

/// A service as it runs on one node. Its functions may be called from any thread.
struct service_parts {
  /// Saves its state for a consistent snapshot (docs/guides/traces.md). Required.
  save_function save = nullptr;
  std::vector<peer::lane_spec> lanes = {};          ///< protocols on troupe sessions
  std::vector<peer::mount_protocol> protocols = {}; ///< public libp2p protocols, on streams of their own
  std::vector<child> children = {};                 ///< started in order, below a supervisor of their own
  supervision_options supervision = {};
  std::function<std::vector<metric>()> metrics = nullptr;
  std::function<std::vector<std::pair<std::string, std::string>>()> status = nullptr; ///< for /statusz
  std::vector<console_command> commands = {};
  std::vector<console_condition> conditions = {};
  std::vector<api_route> routes = {};
  std::any handles = {}; ///< used by the service's class for embedders
  /// Used in place of `save` for those who may look into the node (docs/reference/trust.md). Any direct peer
  /// may get what `save` saves. May be null.
  save_function save_for_observers = nullptr;
  /// Answers a node that may look into this one (docs/protocols/survey.md). Must not block. May be null.
  survey_function answer_survey = nullptr;
  /// True while messages that the service has accepted from the user have not left the node. A node that
  /// stops waits a moment for them. Must not block. May be null.
  std::function<bool()> has_unsent = nullptr;
};

struct running_service {
  std::string name;
  service_parts parts;
};

struct service {
  /// Such as "agreement": section [agreement], metrics troupe_agreement_*, routes /api/v1/agreement.
  std::string name;
  std::vector<setting> settings = {};
  /// Makes the service for one node, before any actor of the node runs. Returns nothing if the settings
  /// disable it. After an error, which is one line for the user, the node does not start.
  std::function<expected<std::optional<service_parts>, explained>(const service_links&, const section_values&,
                                                                  stored_state&)>
    make;
  /// Checks whether the data directory fits these settings. Changes nothing. May be null.
  std::function<expected<void, explained>(const store::data_directory&, const section_values&)> fits =
    nullptr;
  /// Finds the mistakes in the settings, and in files that they name, that `make` would refuse. It runs
  /// before `make`, and for `troupe config check`. Changes nothing. May be null.
  std::function<expected<void, explained>(const section_values&)> check = nullptr;
  /// Like `check`, but only for a node that has stored nothing yet. It runs before that node makes its data
  /// directory. May be null.
  std::function<expected<void, explained>(const section_values&)> check_first_start = nullptr;
};

/// A node as the classes for embedders see it: `agreement::group group{*node};`.
class service_host {
public:
  virtual ~service_host() = default;
  virtual const service_links& links() const = 0;
  /// The service_parts::handles of a service, or null if it does not run.
  virtual const std::any* handles_of(std::string_view service) const = 0;
};

} // namespace troupe
