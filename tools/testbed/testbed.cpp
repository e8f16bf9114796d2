// SPDX-License-Identifier: BSD-3-Clause
#include "tools/testbed/testbed.hpp"

#include "actors/runtime/shell/clock.hpp"
#include "actors/runtime/trace/active_trace.hpp"
#include "tools/testbed/bank_service.hpp"
#include "tools/testbed/ping.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

namespace troupe::testbed {
namespace {

constexpr std::chrono::seconds connect_limit{30};

std::size_t peers_with_account(const node& of) {
  const auto told = ask<std::optional<bank::status>>([&](auto done) { account{of}.read(std::move(done)); });
  return told ? told->peers : 0;
}

node_context context_in(runtime& shared, const std::shared_ptr<log_sink>& log) {
  node_context made{make_system_clock(shared.actors()), log, random_stream{0}, "testbed"};
  made.traces = shared.traces();
  return made;
}

} // namespace

node_config testbed_config() {
  node_config made;
  made.network = "troupe-testbed";
  made.introductions = false;
  made.in_memory = true;
  made.services["agreement.type"] = std::string{"none"};
  return made;
}

void stop_together(const std::vector<node*>& nodes) {
  std::vector<std::jthread> stopping;
  for (auto* each : nodes)
    stopping.emplace_back([each] { each->stop(); });
}

testbed::testbed(const std::shared_ptr<log_sink>& log) : context_(context_in(runtime_, log)) {}

expected<std::unique_ptr<testbed>, explained> testbed::set_up(const options& with) {
  std::unique_ptr<testbed> made{new testbed{with.log}};
  const trace_step step{made->context_, "Setup"};
  describe_step("peers", static_cast<std::int64_t>(with.peers));
  if (auto started = made->new_network(with); !started)
    return unexpected(started.error());
  if (auto connected = made->connect_peers(); !connected)
    return unexpected(connected.error());
  return made;
}

testbed::~testbed() {
  stop_together(peers_);
}

expected<void, explained> testbed::new_network(const options& with) {
  const trace_step step{context_, "NewNetwork"};
  const trace_scope untraced{{}}; // the start of a node takes hundreds of messages
  for (std::size_t i = 0; i < with.peers; ++i) {
    auto made =
      node::start(runtime_, {.config = testbed_config(), .log = with.log, .services = {bank_service()}});
    if (!made)
      return unexpected(made.error());
    nodes_.push_back(std::move(*made));
    peers_.push_back(nodes_.back().get());
    peers_.back()->mount(answer_pings(peers_.back()->links().context.named("testbed")));
  }
  return {};
}

expected<void, explained> testbed::connect_peers() {
  const trace_step step{context_, "connectPeers"};
  for (std::size_t i = 0; i < peers_.size(); ++i)
    for (std::size_t j = i + 1; j < peers_.size(); ++j)
      peers_[i]->connect(peers_[j]->listen_addresses().front(), [](const node::outcome&) {});
  for (auto* each : peers_)
    if (!each->wait_until([&] { return peers_with_account(*each) + 1 == peers_.size(); }, connect_limit))
      return unexpected(
        explained{fmt::format("{} is connected with {} of {} peers after {} s", short_name(each->self()),
                              peers_with_account(*each), peers_.size() - 1, connect_limit.count())});
  return {};
}

expected<pinged, explained> testbed::ping(std::size_t from, std::size_t to) {
  const auto by = peers_.at(from)->links().context.named("testbed");
  const trace_step step{by, "PING", {}};
  describe_step("peer", short_name(peers_.at(to)->self()));
  const auto begun = by.clock->now();
  const auto answer = ask<expected<duration, explained>>([&](auto done) {
    peers_[from]->open_stream({peers_[to]->self(), {}, ping_protocol},
                              send_ping(by, step.context(), std::move(done)));
  });
  if (answer)
    return pinged{by.clock->now() - begun, step.context()};
  fail_step(answer.error().text);
  return unexpected(answer.error());
}

void testbed::move_money(duration pause) {
  for (const auto* each : peers_)
    account{*each}.open(pause);
}

snapshot::result_ptr testbed::take_snapshot() {
  return ask<snapshot::result_ptr>(
    [&](auto done) { snapshot::snapshots{*peers_.front()}.take(std::move(done)); });
}

} // namespace troupe::testbed
