// SPDX-License-Identifier: BSD-3-Clause
// The crypto workers of a node, which verify and sign for its machines. Each is a child of the node's own
// supervisor. Shells reach them through a crypto_desk (actors/runtime/shell/crypto_desk.hpp). The results are
// one-way messages, which carry the ticket of the request.
#pragma once

#include "actors/runtime/shell/crypto_desk.hpp"
#include "actors/runtime/shell/supervisor.hpp"
#include "messages/crypto/keys.hpp"

namespace troupe::crypto {

/// How signatures are made and checked. The laboratory usually replaces it by a much cheaper scheme.
struct scheme {
  signature (*sign)(const key_pair& identity, byte_view message);
  crypto_desk::check_function verify;
};
/// Ed25519, used by all real nodes.
extern const scheme ed25519;

struct options {
  std::size_t workers = 2; ///< actors that check signatures in parallel; 1 in simulations
  /// Size of waiting messages; above it, the requesting actors check by themselves.
  std::size_t waiting_bytes_max = 16u << 20;
  std::size_t seen_max = 16384; ///< remembered valid signatures, of all workers together
  scheme signatures = ed25519;
  std::shared_ptr<signature_counters> counted = std::make_shared<signature_counters>();
  /// The node's key pair. With it, an actor signs and checks by itself while nothing waits.
  std::optional<key_pair> in_place = {};
};

/// The desk with the workers' addresses. The workers are not running yet.
crypto_desk open_desk(caf::actor_system& system, const node_context& context, const options& how);

/// The workers of that desk. Start them before the actors that use them. `identity` is the node's key pair,
/// with which they sign. `how` must be the same as for the desk.
std::vector<child> workers(const crypto_desk& desk, const key_pair& identity, const options& how);

} // namespace troupe::crypto
