// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench snapshot`: how long consistent snapshots take, and what they cost. 20 bank accounts in this
// process send money to each other directly, without a network, while four of them take snapshots.
#include "actors/runtime/shell/clock.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/crypto/random.hpp"
#include "node/runtime.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/bench/samples.hpp"
#include "tools/cli/commands.hpp"
#include "tools/testbed/bank_service.hpp"

#include "actors/snapshot/snapshot_interface.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <future>
#include <iostream>
#include <thread>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr std::size_t accounts = 20;
constexpr std::size_t initiators = 4;
constexpr std::size_t rounds = 50; // of snapshots that begin at the same time
constexpr std::chrono::milliseconds between_rounds{100};
constexpr std::chrono::milliseconds transfer_pause{2};

/// The lanes of each node, by protocol. Complete before the first message is sent.
using switchboard = std::map<peer_id, std::map<std::string, peer::lane_spec>>;

/// In place of the peers of a node. All others are always connected.
peer::peers_handle::behavior_type direct_peers_actor(peer::peers_handle::pointer self, node_context,
                                                     peer_id own, std::shared_ptr<const switchboard> all) {
  return {[own, all](const peer::send_frames& order) {
            all->at(order.to).at(order.protocol).sink({own, nullptr}, frames_in(order.frames));
          },
          [](const peer::lane_spec&) {},
          [](const peer::mount_protocol&) {},
          [](const peer::unmount&) {},
          [self, own, all](const peer::subscribe& order) {
            for (const auto& [peer, lanes] : *all)
              if (peer != own)
                send(self, order.who, peer::joined{peer, {}});
          },
          [](const peer::watch_connections&) {},
          [](const peer::watch_trouble&) {},
          [](const peer::use_locator&) {},
          [](const peer::located&) {},
          [](const peer::connect&) {},
          [](const peer::configure&) {},
          [](const peer::reach&) {},
          [](const peer::disconnect&) {},
          [](const peer::protect&) {},
          [](const peer::misbehaved&) {},
          [](const peer::open_stream&) {},
          [](const peer::list_peers&) { return peer::peer_list{}; }};
}

struct direct_node final : service_host {
  service_links with;
  std::vector<running_service> services;
  supervisor_handle root;

  const service_links& links() const override { return with; }
  const std::any* handles_of(std::string_view service) const override {
    const auto found = std::ranges::find(services, service, &running_service::name);
    return found == services.end() ? nullptr : &found->parts.handles;
  }
};

class direct_network {
public:
  direct_network() {
    const auto lanes = std::make_shared<switchboard>();
    for (std::size_t i = 0; i < accounts; ++i) {
      const auto self = key_pair::generate().id();
      node_context context{make_system_clock(runtime_.actors()), nullptr, random_stream{seed_from_system()},
                           short_name(self)};
      context.traces = runtime_.traces();
      auto one = std::make_unique<direct_node>();
      one->with = make_links(runtime_.actors(), context, self, "bench", {});
      stored_state nothing;
      one->services = make_services({testbed::bank_service()}, one->with, {}, nothing).value();
      for (const auto& service : one->services)
        for (const auto& lane : service.parts.lanes)
          (*lanes)[self][lane.protocol] = lane;
      nodes_.push_back(std::move(one));
    }
    for (const auto& one : nodes_) {
      std::vector<child> children{
        make_child({"peers"}, one->with.peers, [lanes, self = one->with.self](auto& on, const auto& as) {
          return spawn(on, as, direct_peers_actor, self, std::shared_ptr<const switchboard>{lanes});
        })};
      for (const auto& service : one->services)
        children.insert(children.end(), service.parts.children.begin(), service.parts.children.end());
      one->root = spawn_supervisor(runtime_.actors(), one->with.context, {}, std::move(children), {});
    }
    for (const auto& one : nodes_)
      while (status_of(*one).peers + 1 < accounts)
        std::this_thread::yield();
    for (const auto& one : nodes_)
      testbed::account{*one}.open(transfer_pause);
  }
  ~direct_network() {
    for (const auto& one : nodes_) {
      ask_to_stop(one->with.caller);
      ask_to_stop(one->root);
    }
  }

  const service_host& node(std::size_t i) const { return *nodes_[i]; }
  std::uint64_t transfers() const {
    std::uint64_t total = 0;
    for (const auto& one : nodes_)
      total += status_of(*one).transfers;
    return total;
  }

private:
  static testbed::bank::status status_of(const service_host& one) {
    std::promise<std::optional<testbed::bank::status>> told;
    testbed::account{one}.read([&](auto status) { told.set_value(status); });
    return told.get_future().get().value();
  }

  runtime runtime_;
  std::vector<std::unique_ptr<direct_node>> nodes_;
};

/// Takes snapshots in rounds, and returns the transfers per second meanwhile.
double transfers_per_second(const direct_network& on, std::size_t at_once,
                            std::vector<snapshot::result_ptr>& taken) {
  const auto before = on.transfers();
  const auto begun = std::chrono::steady_clock::now();
  for (std::size_t round = 1; round <= rounds; ++round) {
    std::vector<std::future<snapshot::result_ptr>> running;
    for (std::size_t i = 0; i < at_once; ++i) {
      const auto ended = std::make_shared<std::promise<snapshot::result_ptr>>();
      running.push_back(ended->get_future());
      snapshot::snapshots{on.node(i)}.take(
        [ended](snapshot::result_ptr one) { ended->set_value(std::move(one)); });
    }
    for (auto& each : running)
      taken.push_back(each.get());
    pause(begun + round * between_rounds - std::chrono::steady_clock::now());
  }
  const auto took = std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  return static_cast<double>(on.transfers() - before) / took;
}

} // namespace

int run_bench_snapshot(const snapshot_bench_options& options) {
  const direct_network on;
  std::vector<snapshot::result_ptr> none;
  const auto quiet = transfers_per_second(on, 0, none);
  json::array report;
  bool all_consistent = true;
  if (!options.json)
    std::cout << fmt::format("{} accounts, {:.0f} transfers/s\n", accounts, quiet);
  for (const std::size_t at_once : {std::size_t{1}, initiators}) {
    std::vector<snapshot::result_ptr> taken;
    const auto busy = transfers_per_second(on, at_once, taken);
    bench::samples ms;
    std::size_t consistent = 0;
    std::size_t with_messages = 0;
    for (const auto& one : taken) {
      ms.push_back(static_cast<double>(one->ended_us - one->begun_us) / 1'000);
      consistent += one->consistent() ? 1u : 0u;
      with_messages += one->in_flight() > 0 ? 1u : 0u;
    }
    all_consistent &= consistent == taken.size();
    report.push_back({{"at_once", at_once},
                      {"snapshots", taken.size()},
                      {"consistent", consistent},
                      {"with_messages_in_flight", with_messages},
                      {"p50_ms", bench::percentile(ms, 50)},
                      {"p99_ms", bench::percentile(ms, 99)},
                      {"transfers_s", busy}});
    if (!options.json)
      std::cout << fmt::format(
        "{} at a time: {} of {} snapshots consistent, {} with messages in flight; {:.2f} ms "
        "(median), {:.2f} ms (99 of 100); transfers at {:.0f} %\n",
        at_once, consistent, taken.size(), with_messages, bench::percentile(ms, 50),
        bench::percentile(ms, 99), 100 * busy / quiet);
  }
  if (options.json)
    std::cout << json::serialize(
                   json::object{{"accounts", accounts}, {"transfers_s", quiet}, {"runs", report}})
              << '\n';
  return all_consistent ? exit_ok : exit_failed;
}

} // namespace troupe::cli
