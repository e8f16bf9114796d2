// SPDX-License-Identifier: BSD-3-Clause
// The actors of this node's broadcasts (instance.hpp), and their supervisor, which is a part of the replica
// actor. See docs/decisions/0039-supervised-instances.md.
#pragma once

#include "actors/agreement/replica_interface.hpp"
#include "actors/runtime/shell/supervisor.hpp"

namespace troupe::brb {

using instance_handle =
  handle<takes<peer::received, flat<wire::BrbEcho>>, takes<tell_instance>, takes<crypto_result>>;

/// Restarts of all instances in 5 s. One more ends the replica. A whole pipeline may crash at once.
constexpr std::size_t instance_restarts_max = 3 * pipeline_max;

/// The instance sends its certificate to `replica`. It has no timers.
instance_handle spawn_instance(caf::actor_system& system, node_context context, options_ptr options,
                               replica_links links, handle<takes<certified>> replica, start_instance what);

/// Has one child for each of our slots that is locked and not delivered. A child that crashes starts again
/// with the same signed request, so the members repeat their echoes.
class instance_supervisor {
public:
  /// `replica` must take `certified`, and pass `timer_fired` to wake().
  instance_supervisor(caf::scheduled_actor* replica, const node_context& context, options_ptr options,
                      replica_links links);

  void start(start_instance order);
  void stop(std::uint64_t sequence);
  /// Null if the slot has no instance, or if that waits for its restart.
  instance_handle find(std::uint64_t sequence) const;
  /// Instances start with this view from now on.
  void set_view(membership::view_ptr view) { view_ = std::move(view); }
  void wake(const timer_fired& fired) { children_.wake(fired); }

private:
  caf::scheduled_actor* replica_;
  options_ptr options_;
  replica_links links_;
  std::shared_ptr<log_sink> log_;
  membership::view_ptr view_;
  supervisor children_;
};

} // namespace troupe::brb
