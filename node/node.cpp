// SPDX-License-Identifier: BSD-3-Clause
#include "node/node.hpp"

#include "actors/peer/guarded_handler.hpp"
#include "actors/peer/stream.hpp"
#include "node/assembly.hpp"
#include "node/node_metrics.hpp"
#include "node/peer_metrics.hpp"
#include "node/ping_once.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

constexpr std::chrono::seconds request_limit{5};
constexpr std::chrono::seconds connect_limit{1}; // the node keeps dialling after this time
constexpr const char* has_no_peers = "this program has only durable actors, and connects to no peers";

} // namespace

struct node::impl {
  std::unique_ptr<assembly> parts;
};

node::node() = default;

expected<std::unique_ptr<node>, explained> node::start(runtime& on, options with) {
  return assembly::make(on, std::move(with)).map([](std::unique_ptr<assembly> made) {
    std::unique_ptr<node> started{new node};
    started->impl_ = std::make_unique<impl>(impl{std::move(made)});
    return started;
  });
}

node::~node() {
  stop();
}

void node::stop() {
  impl_->parts->stop();
}

const peer_id& node::self() const {
  return links().self;
}

const node_config& node::config() const {
  return impl_->parts->config();
}

std::vector<multiaddr> node::listen_addresses() const {
  return impl_->parts->listen_addresses();
}

bool node::ready() const {
  return impl_->parts->ready();
}

// ---- services

const service_links& node::links() const {
  return impl_->parts->handles().links;
}

const std::any* node::handles_of(std::string_view service) const {
  return tree_host{impl_->parts->handles()}.handles_of(service);
}

const std::vector<running_service>& node::services() const {
  return impl_->parts->handles().services;
}

// ---- peers

void node::connect(const multiaddr& to, answer<outcome> done) {
  if (!links().peers)
    return done(unexpected(explained{has_no_peers}));
  links().context.line(log_level::trace, fmt::format("[P2P] router cmd SayHello({})", to.text()));
  links().context.line(log_level::trace, "[P2P] Sent network msg successfully.");
  post(impl_->parts->handles().front, front_connect{to, connect_limit, std::move(done)});
}

void node::disconnect(const peer_id& peer) {
  post(links().peers, peer::disconnect{peer});
}

void node::set_peers(const std::vector<multiaddr>& all) {
  post(links().peers, peer::configure{all});
}

node::outcome node::set_access(const std::vector<std::string>& allow, const std::vector<std::string>& deny) {
  return impl_->parts->set_access(allow, deny);
}

node::outcome node::set_observers(const std::vector<std::string>& observers) {
  return impl_->parts->set_observers(observers);
}

void node::set_announced(const std::vector<multiaddr>& addresses) {
  std::vector<multiaddr> plain;
  std::ranges::transform(addresses, std::back_inserter(plain), &multiaddr::without_peer);
  impl_->parts->network().announce(std::move(plain));
}

void node::ping(const peer_id& peer, answer<expected<duration, explained>> done) {
  if (!links().peers)
    return done(unexpected(explained{has_no_peers}));
  if (const auto why = why_given_up(links().peers))
    return done(unexpected(explained{*why}));
  open_stream({peer, {}, ping_protocol}, ping_once(links().context, std::move(done)));
}

void node::peers(answer<std::vector<peer_status>> done) {
  if (!links().peers)
    return done(peer_lines({}, *this));
  request_from<peer::peer_list>(
    links().caller, links().peers, request_limit, peer::list_peers{},
    [this, done](const peer::peer_list& known) { done(peer_lines(known, *this)); },
    [this, done](const std::string&) { done(peer_lines({}, *this)); });
}

// ---- watching

void node::watch(duration every, std::function<void()> alive) {
  const auto pause = [=, this](caller_handle::pointer self) {
    alive();
    send_after(self, caller_handle{self}, every,
               call{[=, this](caller_handle::pointer) { watch(every, alive); }});
  };
  ask_services(impl_->parts->handles(),
               [=, this] { impl_->parts->network().post([=, this] { post(links().caller, call{pause}); }); });
}

void node::metrics(answer<std::vector<metric>> done) {
  peers([this, done](const std::vector<peer_status>& known) {
    const auto& parts = *impl_->parts;
    std::vector<metric> all;
    if (links().peers) {
      all = metrics_of(impl_->parts->network().counters(), known);
      add_peer_metrics(all, parts.counters(), parts.retained(), parts.restarts(), parts.signatures());
    } else {
      add_restart_metrics(all, parts.restarts());
    }
    if (const auto* pusher = parts.pusher()) {
      const auto& push = pusher->counters();
      all.push_back(counter("troupe_trace_pushed_total", "steps sent to the collector", push.sent()));
      all.push_back(
        counter("troupe_trace_push_dropped_total", "steps that the collector did not get", push.dropped()));
    }
    for (const auto& one : services())
      if (one.parts.metrics)
        for (auto& each : one.parts.metrics()) {
          each.name = fmt::format("troupe_{}_{}", one.name, each.name);
          all.push_back(std::move(each));
        }
    done(std::move(all));
  });
}

bool node::wait_until(const std::function<bool()>& holds, duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  auto& changes = impl_->parts->changes();
  for (;;) {
    const auto seen = changes.count();
    if (holds())
      return true;
    if (!changes.wait_past(seen, deadline))
      return false;
  }
}

// ---- protocols of the embedder

void node::mount(transport::protocol what) {
  impl_->parts->network().mount(peer::guarded({std::move(what)}, links().context, impl_->parts->bridge()));
}

void node::unmount(const std::string& id) {
  impl_->parts->network().unmount(id);
}

void node::open_stream(open_stream_request what, transport::lane_handler_ptr handler) {
  post(links().peers, peer::open_stream{what.peer,
                                        std::move(what.addresses),
                                        {std::move(what.protocol)},
                                        peer::closed_if_dropped(std::move(handler))});
}

} // namespace troupe
