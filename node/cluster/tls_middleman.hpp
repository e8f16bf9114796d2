// SPDX-License-Identifier: BSD-3-Clause
// CAF's middleman over TLS 1.3 with the certificates of a cluster. CAF's own TLS module does not work with
// OpenSSL 3 (docs/decisions/0019-cluster-over-own-tls.md).
#pragma once

#include "transport/tls/cluster_socket.hpp"

#include <caf/io/middleman_actor.hpp>

#include <functional>
#include <memory>
#include <string>

namespace troupe::cluster {

/// Gets the address of a connection that was refused, and why. Called on the middleman's thread.
using refusal_watcher = std::function<void(const std::string& from, const std::string& why)>;

/// Makes CAF's network broker close its mailbox when the actor system ends. Call this function at least once
/// before spawn_tls_middleman(). Otherwise a middleman that connects during the shutdown leaves a message in
/// that mailbox. The message keeps the middleman alive, and the actor system waits for it for ever.
void close_broker_mailbox_at_end(caf::actor_system& system);

/// Returns an actor with the interface of CAF's own middleman actor. The actor system must have been
/// configured with caf::io::middleman. End it with caf::exit_reason::kill before the actor system is
/// destroyed.
caf::io::middleman_actor
spawn_tls_middleman(caf::actor_system& system,
                    std::shared_ptr<const transport::tls::cluster_credentials> credentials,
                    refusal_watcher refused);

} // namespace troupe::cluster
