// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/dial_bench.hpp"

#include "tools/bench/bench_lanes.hpp"
#include "transport/net/socket_network.hpp"

#include <future>
#include <vector>

namespace troupe::bench {
namespace {

constexpr std::chrono::seconds patience{10};

/// A network that dials one peer and stores its link.
class dialler final : public transport::network_observer {
public:
  dialler(const multiaddr& to, transport::security_protocol security) : to_(to) {
    transport::network_options options{key_pair::generate()};
    options.security = {security};
    auto made = transport::socket_network::make(std::move(options));
    if (made)
      network_ = std::move(*made);
  }
  ~dialler() override {
    if (network_)
      network_->stop();
  }

  void start() { network_->start(*this); }
  bool usable() const { return network_ != nullptr; }
  void dial() { network_->dial({dial_id{1}, to_.peer(), {to_}}); }
  /// Returns null if the dial failed or took too long.
  transport::link_ptr await_link() {
    auto waiting = up_.get_future();
    return waiting.wait_for(patience) == std::future_status::ready ? waiting.get() : nullptr;
  }
  /// Does what Connect() and ClosePeer() do in go-libp2p: it dials, waits for identify, and closes.
  bool dial_and_close() {
    up_ = {};
    is_identified_ = false;
    const auto identified = (identified_ = {}).get_future();
    const auto down = (down_ = {}).get_future();
    dial();
    const auto link = await_link();
    if (!link || identified.wait_for(patience) != std::future_status::ready)
      return false;
    link->close(transport::transport_errc::closed_locally);
    return down.wait_for(patience) == std::future_status::ready;
  }
  transport::socket_network& network() { return *network_; }

  void link_up(const transport::link_ptr& up, std::optional<dial_id>) override { up_.set_value(up); }
  void link_identified(const transport::link_ptr&, const transport::identity&) override {
    if (!std::exchange(is_identified_, true))
      identified_.set_value();
  }
  void link_down(const transport::link_ptr&, transport::transport_errc) override {
    std::exchange(down_, {}).set_value();
  }
  void dial_failed(dial_id, const transport::transport_error&) override { up_.set_value(nullptr); }

private:
  multiaddr to_;
  std::unique_ptr<transport::socket_network> network_;
  std::promise<transport::link_ptr> up_;
  std::promise<void> identified_;
  std::promise<void> down_;
  bool is_identified_ = false;
};

std::vector<std::unique_ptr<dialler>> make_diallers(const listener& to, std::size_t count) {
  using enum transport::security_protocol;
  std::vector<std::unique_ptr<dialler>> made;
  for (std::size_t i = 0; i < count; ++i) {
    made.push_back(std::make_unique<dialler>(to.address(), to.transport() == "noise" ? noise : tls));
    if (made.back()->usable())
      made.back()->start();
  }
  return made;
}

} // namespace

handshake_figures measure_handshakes(listener& to, std::size_t count, std::size_t at_once) {
  // Keys and certificates are made before the time is measured.
  const auto diallers = make_diallers(to, at_once == 1 ? 1 : count);
  for (const auto& each : diallers)
    if (!each->usable())
      return {};
  const auto cpu_before = cpu_microseconds() + to.cpu_used();
  const auto begun = clock::now();
  for (std::size_t i = 0; at_once > 1 && i < std::min(at_once, count); ++i)
    diallers[i]->dial();
  for (std::size_t i = 0; i < count; ++i) {
    if (at_once == 1 ? !diallers.front()->dial_and_close() : !diallers[i]->await_link())
      return {};
    if (at_once > 1 && i + at_once < count)
      diallers[i + at_once]->dial();
  }
  const std::chrono::duration<double> took = clock::now() - begun;
  const auto cpu_ms = static_cast<double>(cpu_microseconds() + to.cpu_used() - cpu_before) / 1000;
  return {static_cast<double>(count) / took.count(), cpu_ms / static_cast<double>(count)};
}

struct idle_connections::impl {
  std::vector<std::unique_ptr<dialler>> diallers;
  std::vector<transport::link_ptr> links;
};

idle_connections::idle_connections(const listener& to, std::size_t count) : impl_(std::make_unique<impl>()) {
  impl_->diallers = make_diallers(to, count);
  for (const auto& each : impl_->diallers) {
    each->dial();
    impl_->links.push_back(each->await_link());
  }
}

idle_connections::~idle_connections() = default;

bool idle_connections::echo_on_each(std::size_t size) {
  bool whole = true;
  for (const auto& link : impl_->links) {
    if (!link)
      return false;
    auto done = std::make_shared<std::promise<bool>>();
    auto waiting = done->get_future();
    link->open({echo_protocol}, echo_once(size, [done](bool complete) { done->set_value(complete); }));
    whole = waiting.wait_for(patience) == std::future_status::ready && waiting.get() && whole;
  }
  return whole;
}

} // namespace troupe::bench
