// SPDX-License-Identifier: BSD-3-Clause
// This process's end of the connections between the processes of a cluster.
#pragma once

#include "actors/runtime/node_context.hpp"
#include "node/cluster/addresses.hpp"
#include "node/cluster/cluster_interface.hpp"
#include "node/cluster/refusals.hpp"
#include "node/cluster/tls_middleman.hpp"
#include "node/runtime.hpp"

#include <caf/send.hpp>

#include <future>
#include <set>

namespace troupe::cluster {

/// For the constructor of the runtime: loads the middleman and registers the messages.
void configure(caf::actor_system_config& config);

/// Whether a certificate has the name of a worker. That is any name but those of the other three.
inline bool is_worker_name(std::string_view name) {
  return !name.empty() && name != "authority" && name != "controller" && name != "service";
}

class plane {
public:
  /// `on` must have been made with cluster::configure.
  static expected<std::unique_ptr<plane>, explained>
  open(runtime& on, const std::filesystem::path& certificates, const std::string& name,
       transport::tls::cluster_credentials::name_check accepts, std::shared_ptr<log_sink> log);
  plane(const plane&) = delete;
  plane& operator=(const plane&) = delete;

  const std::string& cluster() const { return credentials_->cluster(); }
  const transport::tls::cluster_credentials& credentials() const { return *credentials_; }
  /// A middleman blocks while it dials, so each attempt gets its own. End it with caf::exit_reason::kill.
  caf::io::middleman_actor new_middleman() const;
  /// Lets other processes connect to this actor, and returns the port. Port 0 chooses a free one. Blocks:
  /// do not call it on a thread of the runtime.
  template <class Handle>
  expected<std::uint16_t, explained> publish(const Handle& who, const http_address& at) {
    return publish(caf::actor_cast<caf::strong_actor_ptr>(who), system_.message_types(who), at);
  }
  const std::shared_ptr<refusals>& refused() const { return refused_; }

private:
  expected<std::uint16_t, explained> publish(const caf::strong_actor_ptr& who,
                                             const std::set<std::string>& interface, const http_address& at);
  plane(caf::actor_system& system, std::shared_ptr<const transport::tls::cluster_credentials> credentials,
        std::shared_ptr<log_sink> log);

  caf::actor_system& system_;
  std::shared_ptr<const transport::tls::cluster_credentials> credentials_;
  std::shared_ptr<refusals> refused_;
};

/// Ends an actor, and waits until it uses nothing any more. Never call it from an actor.
template <class Handle>
void end_and_wait(const Handle& who) {
  if (!who)
    return;
  const auto ended = std::make_shared<std::promise<void>>();
  who->attach_functor([ended] { ended->set_value(); });
  ask_to_stop(who);
  ended->get_future().wait();
}

/// Connects to what is published there, from within an actor. Calls `then` with its handle, or `failed` with
/// a line for the user.
template <class Handle = controller_handle, class Self, class Then, class Failed>
void connect(Self* self, const plane& through, const http_address& to, Then then, Failed failed) {
  constexpr std::chrono::seconds connect_limit{15};
  const auto middleman = through.new_middleman();
  const std::shared_ptr<void> at_the_end{
    nullptr, [middleman](void*) { caf::anon_send_exit(middleman, caf::exit_reason::kill); }};
  request(self, middleman, connect_limit, caf::connect_atom_v, to.host, to.port)
    .then(
      [self, then, failed, to, at_the_end](const caf::node_id&, const caf::strong_actor_ptr& who,
                                           const std::set<std::string>& interface) {
        if (!who)
          return failed("nothing is published at " + to.text());
        if (!self->system().assignable(interface, self->system().message_types(Handle{})))
          return failed(to.text() + " is something else, or of another version");
        then(caf::actor_cast<Handle>(who));
      },
      [failed, to](const caf::error&) {
        failed(to.text() + " does not answer, or refuses the certificate");
      });
}

} // namespace troupe::cluster
