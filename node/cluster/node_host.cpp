// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/node_host.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/random.hpp"
#include "node/console/console.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::cluster {
namespace {

/// Part of the error when another process has the data directory open (actors/store/data_directory.cpp).
constexpr std::string_view directory_in_use = "another process is using it";

/// Puts the name of the node before its lines, as all nodes of a worker share a log.
class node_log final : public log_sink {
public:
  node_log(std::string node, log_level least, std::shared_ptr<log_sink> to)
    : node_(std::move(node)), least_(least), to_(std::move(to)) {}
  bool wants(log_level level) const override { return level >= least_ && to_ && to_->wants(level); }
  void write(log_level level, std::string_view actor, time_point at, std::string_view line) override {
    to_->write(level, actor, at, fmt::format("{}: {}", node_, line));
  }

private:
  std::string node_;
  log_level least_;
  std::shared_ptr<log_sink> to_;
};

/// std::filesystem throws when the storage fails. That must not end the other nodes of the worker.
template <class Start>
auto or_error(const Start& start) -> decltype(start()) {
  try {
    return start();
  } catch (const std::exception& why) {
    return unexpected(explained{why.what()});
  }
}

} // namespace

using std::chrono::steady_clock;

node_host::node_host(runtime& on, options with)
  : runtime_(on), with_(std::move(with)), rng_(seed_from_system()),
    thread_([this](const std::stop_token& ended) { run(ended); }) {}

node_host::~node_host() {
  thread_ = {};
  std::unique_lock hold{guard_};
  while (stop_one(hold, true))
    ;
}

void node_host::want(std::vector<std::string> nodes, std::vector<std::string> peers) {
  {
    const std::lock_guard hold{guard_};
    peers_ = std::move(peers);
    for (auto& [name, one] : places_)
      one.wanted = std::ranges::find(nodes, name) != nodes.end();
    for (const auto& name : nodes)
      if (const auto [at, is_new] = places_.try_emplace(name, rng_.split(name)); is_new)
        at->second.now.name = name;
    for (auto& [name, one] : places_)
      introduce(one);
    news_ = true;
  }
  wake_.notify_one();
}

/// Connects the node to the others that it was not told about before.
void node_host::introduce(place& one) const {
  if (one.now.state != node_state::running)
    return;
  for (const auto& address : peers_)
    if (const auto to = multiaddr::parse(address);
        to && address != one.now.address && std::ranges::find(one.told, address) == one.told.end())
      one.running->connect(*to, [](const node::outcome&) {});
  one.told = peers_;
}

std::vector<node_status> node_host::report() const {
  const std::lock_guard hold{guard_};
  std::vector<node_status> all;
  for (const auto& [name, one] : places_)
    all.push_back(one.now);
  return all;
}

bool node_host::with_node(const std::string& name, const std::function<void(node&)>& use) const {
  const std::lock_guard hold{guard_};
  const auto known = places_.find(name);
  if (known == places_.end() || known->second.now.state != node_state::running)
    return false;
  use(*known->second.running);
  return true;
}

void node_host::run(const std::stop_token& ended) {
  std::unique_lock hold{guard_};
  while (!ended.stop_requested()) {
    news_ = false;
    if (stop_one(hold, false) || start_one(hold)) // first those that other workers wait for
      continue;
    wake_.wait_until(hold, ended, next_due(), [this] { return news_; });
  }
}

/// Starts one that is due. Returns false if there is none.
bool node_host::start_one(std::unique_lock<std::mutex>& hold) {
  const auto found = std::ranges::find_if(places_, [](const auto& one) {
    return one.second.wanted && !one.second.running && one.second.due <= steady_clock::now();
  });
  if (found == places_.end())
    return false;
  const auto name = found->first;
  auto& one = found->second; // only this thread removes places
  hold.unlock();
  const auto gave_up = [this, name](const std::string& why) {
    {
      const std::lock_guard again{guard_};
      if (const auto known = places_.find(name); known != places_.end()) {
        known->second.gave_up = true;
        known->second.now.why = why;
        news_ = true;
      }
    }
    wake_.notify_one();
  };
  auto made = or_error([&] {
    return with_.config(name).and_then([&](node_config config) {
      auto log = std::make_shared<node_log>(name, parse_log_level(config.log), with_.log);
      return node::start(runtime_, {.config = std::move(config), .log = std::move(log), .gave_up = gave_up});
    });
  });
  hold.lock();
  one.started = steady_clock::now();
  if (made) {
    one.running = std::move(*made);
    const auto addresses = one.running->listen_addresses();
    one.now = {name, node_state::running, to_base58(one.running->self()),
               addresses.empty() ? std::string{} : addresses.front().text()};
    one.told.clear();
    introduce(one);
  } else {
    const bool is_held = made.error().text.find(directory_in_use) != std::string::npos;
    failed(one, is_held ? "it waits until its last worker releases its data" : made.error().text);
  }
  hold.unlock();
  with_.changed();
  hold.lock();
  return true;
}

void node_host::failed(place& one, std::string why) {
  one.now = {one.now.name, node_state::starting, one.now.peer, {}, std::move(why)};
  one.due = steady_clock::now() + one.wait.failed_after(steady_clock::now() - one.started);
}

/// Stops a node that is no longer wanted, or has given up; with `all`, any. Returns false if there is none.
bool node_host::stop_one(std::unique_lock<std::mutex>& hold, bool all) {
  const auto found = std::ranges::find_if(
    places_, [all](const auto& one) { return all || !one.second.wanted || one.second.gave_up; });
  if (found == places_.end())
    return false;
  auto& one = found->second;
  const auto why = one.now.why;
  one.now.state = node_state::stopping; // from here on, no call gets it
  auto ending = std::move(one.running);
  hold.unlock();
  ending.reset();
  hold.lock();
  const bool gave_up = std::exchange(one.gave_up, false);
  if (all || !one.wanted)
    places_.erase(found);
  else if (gave_up)
    failed(one, "it gave up: " + why);
  else
    one.now = {found->first}; // it was wanted again meanwhile
  hold.unlock();
  with_.changed();
  hold.lock();
  return true;
}

steady_clock::time_point node_host::next_due() const {
  auto next = steady_clock::now() + std::chrono::hours{1};
  for (const auto& [name, one] : places_)
    if (one.wanted && !one.running)
      next = std::min(next, one.due);
  return next;
}

} // namespace troupe::cluster
