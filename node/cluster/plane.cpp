// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/plane.hpp"

#include "actors/runtime/shell/clock.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/function_view.hpp>
#include <caf/io/middleman.hpp>
#include <fmt/format.h>

namespace troupe::cluster {
namespace {

// Both are off by default, and then a lost machine would never be noticed. A process that ends is noticed at
// once. CAF counts a message only when it is complete, so a large one must arrive within this time.
constexpr std::chrono::seconds heartbeat_every{1};
constexpr std::chrono::seconds silence_max{5};
constexpr std::chrono::seconds publish_limit{5};

template <class... Tables>
void add_flats(caf::actor_system_config& config) {
  (config.add_message_type<flat<Tables>>(flat_name<Tables>), ...);
}

} // namespace

void configure(caf::actor_system_config& config) {
  add_flats<wire::ClusterJoin, wire::ClusterWelcome, wire::ClusterReport, wire::ClusterOrders,
            wire::ClusterQuit, wire::ClusterCall, wire::ClusterAnswer, wire::WorkerPacket>(config);
  config.set("middleman.heartbeat-interval", caf::timespan{heartbeat_every});
  config.set("middleman.connection-timeout", caf::timespan{silence_max});
  config.set("middleman.workers", 0); // a flat is read faster than it is passed to another thread
  config.load<caf::io::middleman>();
}

expected<std::unique_ptr<plane>, explained>
plane::open(runtime& on, const std::filesystem::path& certificates, const std::string& name,
            transport::tls::cluster_credentials::name_check accepts, std::shared_ptr<log_sink> log) {
  return transport::tls::cluster_credentials::load(certificates, name, std::move(accepts))
    .map([&](auto credentials) {
      return std::unique_ptr<plane>{new plane{on.actors(), std::move(credentials), std::move(log)}};
    });
}

plane::plane(caf::actor_system& system,
             std::shared_ptr<const transport::tls::cluster_credentials> credentials,
             std::shared_ptr<log_sink> log)
  : system_(system), credentials_(std::move(credentials)),
    refused_(std::make_shared<refusals>(
      [log = std::move(log), clock = make_system_clock(system)](const std::string& line) {
        if (log && log->wants(log_level::warn))
          log->write(log_level::warn, "cluster", clock->now(), line);
      })) {
  close_broker_mailbox_at_end(system);
}

caf::io::middleman_actor plane::new_middleman() const {
  return spawn_tls_middleman(system_, credentials_,
                             [refused = refused_](const std::string& from, const std::string& why) {
                               refused->add("a connection with " + from, why);
                             });
}

expected<std::uint16_t, explained> plane::publish(const caf::strong_actor_ptr& who,
                                                  const std::set<std::string>& interface,
                                                  const http_address& at) {
  const auto middleman = new_middleman();
  auto ask_middleman = caf::make_function_view(middleman, caf::duration{publish_limit});
  const auto port = ask_middleman(caf::publish_atom_v, at.port, who, interface, at.host, true);
  caf::anon_send_exit(middleman, caf::exit_reason::kill); // the broker has the socket now
  if (!port)
    return unexpected(explained{fmt::format(
      "the cluster cannot listen on {}: the address is in use or not of this machine", at.text())});
  return *port;
}

} // namespace troupe::cluster
