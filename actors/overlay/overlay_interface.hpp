// SPDX-License-Identifier: BSD-3-Clause
// The overlay as a service (docs/protocols/overlay.md): nodes find each other, and stay connected to those
// that they need. Embedders use it through `overlay::nodes`.
#pragma once

#include "actors/overlay/hive.hpp"
#include "actors/overlay/providers/providers.hpp"
#include "actors/runtime/service_interface.hpp"

namespace troupe::overlay {

service overlay_service();
/// For simulations, whose nodes share the records that they have checked.
service overlay_service_with(record_book::opener open);

// ---- messages to the service

struct get_view {};
struct view_answer {
  std::shared_ptr<const hive::view> what;
};
/// See hive::find.
struct look_up {
  address target;
  bool exact;
};
/// Is told about the table, now and shortly after each change.
using table_watcher = handle<takes<view_answer>>;
struct watch_table {
  table_watcher who;
};
using overlay_handle =
  handle<answers<view_answer, get_view>, answers<lookup::found, look_up>, takes<watch_table>>;
/// Tells others which files this node has, and connects to nodes that have a file.
using providers_handle =
  handle<takes<providers::offer>, takes<providers::resized>, answers<providers::sought, providers::seek>>;

/// The service's service_parts::handles.
struct running {
  overlay_handle at;
  providers_handle files = {};
};

// ---- for embedders

/// The nodes of the network. Methods may be called from any thread, and call back once, on a thread of the
/// actor system.
class nodes {
public:
  template <class T>
  using answer = std::function<void(expected<T, explained>)>;

  explicit nodes(const service_host& on);
  nodes(const service_links& links, running parts)
    : self_(links.self), caller_(links.caller), parts_(std::move(parts)) {}

  /// Finds where a node can be reached. The error says why not.
  void find(const peer_id& who, answer<lookup::found> done) const;
  /// Up to four nodes that are closest to an address, the closest first, without this one.
  void closest(const address& to, answer<lookup::found> done) const;
  /// The table of this node.
  void view(answer<std::shared_ptr<const hive::view>> done) const;

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto find(const peer_id& who, completion_token auto token) const {
    return with_token<answer<lookup::found>>(std::move(token),
                                             [=, *this](auto done) { this->find(who, done); });
  }
  auto closest(const address& to, completion_token auto token) const {
    return with_token<answer<lookup::found>>(std::move(token),
                                             [=, *this](auto done) { this->closest(to, done); });
  }
  auto view(completion_token auto token) const {
    return with_token<answer<std::shared_ptr<const hive::view>>>(std::move(token),
                                                                 [*this](auto done) { this->view(done); });
  }

private:
  void ask(look_up what, answer<lookup::found> done) const;

  peer_id self_;
  caller_handle caller_;
  running parts_;
};

// Private to this folder:
std::vector<api_route>
overlay_routes(const nodes& of,
               const std::function<peer::reachability()>& reachable = service_links{}.reachable);
std::vector<console_command>
overlay_commands(const nodes& of,
                 const std::function<peer::reachability()>& reachable = service_links{}.reachable);

} // namespace troupe::overlay
