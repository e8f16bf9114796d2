// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/link_figures.hpp"

#include "tools/bench/bench_lanes.hpp"
#include "tools/bench/message_bench.hpp"

#include <future>

namespace troupe::bench {
namespace {

/// A future for the argument of a lane's `done` callback.
template <class T>
struct awaited {
  std::shared_ptr<std::promise<T>> promise = std::make_shared<std::promise<T>>();
  std::future<T> value = promise->get_future();
  auto callback() const {
    return [promise = promise](T result) { promise->set_value(std::move(result)); };
  }
};

double rate(std::uint64_t bytes, double seconds) {
  return seconds > 0 ? static_cast<double>(bytes) / seconds / 1e6 : 0;
}

} // namespace

std::string link_figures::start(const std::string& running_listener) {
  if (running_listener.empty())
    listener_ = std::make_unique<listener>(binary_, transport_);
  const auto address =
    listener_ ? listener_->address() : multiaddr::parse(running_listener).value_or(multiaddr{});
  if (!address.peer())
    return "the listening process did not start";
  peer_ = *address.peer();
  auto made = quiet_node(runtime_, transport_);
  if (!made)
    return made.error().text;
  node_ = std::move(*made);
  const auto connected = ask<node::outcome>([&](auto done) { node_->connect(address, done); });
  return connected ? "" : "cannot connect to the listening process: " + connected.error().text;
}

double link_figures::stream_mb_s(std::size_t streams, std::uint64_t total) {
  std::vector<awaited<double>> lanes(streams);
  const auto begun = clock::now();
  for (const auto& lane : lanes)
    node_->open_stream({peer_, {}, sink_protocol}, source(total / streams, lane.callback()));
  double longest = 0;
  for (auto& lane : lanes) {
    const double seconds = lane.value.get();
    if (seconds < 0)
      return 0;
    longest = std::max(longest, seconds);
  }
  // Several lanes open one after another, so the whole time span counts.
  return rate(total, streams == 1 ? longest : std::chrono::duration<double>(clock::now() - begun).count());
}

double link_figures::messages_s(std::uint64_t count) {
  return messages_per_second(runtime_, *node_, peer_, count);
}

std::vector<double> link_figures::idle_pings(std::size_t count) {
  awaited<std::vector<round_trip>> trips;
  node_->open_stream({peer_, {}, "/ipfs/ping/1.0.0"}, pings(count, trips.callback()));
  std::vector<double> us;
  for (const auto& trip : trips.value.get())
    us.push_back(trip.us);
  return us;
}

link_figures::loaded link_figures::loaded_pings(std::uint64_t total) {
  node_->open_stream({peer_, {}, stuck_protocol}, flood());
  awaited<double> bulk;
  awaited<std::vector<round_trip>> trips;
  auto ended = std::make_shared<std::atomic<clock::rep>>(0);
  node_->open_stream({peer_, {}, sink_protocol},
                     source(total, [ended, promise = bulk.promise](double seconds) {
                       *ended = clock::now().time_since_epoch().count();
                       promise->set_value(seconds);
                     }));
  node_->open_stream({peer_, {}, "/ipfs/ping/1.0.0"}, pings(1000, trips.callback()));
  const double seconds = bulk.value.get();
  loaded result{{}, rate(total, seconds)};
  for (const auto& trip : trips.value.get())
    if (trip.at.time_since_epoch().count() <= *ended)
      result.pings.push_back(trip.us);
  return result;
}

handshake_figures link_figures::handshakes(std::size_t count, std::size_t at_once) {
  return listener_ ? measure_handshakes(*listener_, count, at_once) : handshake_figures{};
}

double link_figures::idle_connection_bytes(std::size_t count) {
  // Uses a new listener, as memory left over in its allocator from earlier figures would be counted.
  listener fresh{binary_, transport_};
  if (!fresh.healthy())
    return 0;
  { // The first connections allocate what all later ones share, so they are not counted.
    idle_connections warm_up{fresh, 8};
    if (!warm_up.echo_on_each(60'000))
      return 0;
  }
  const auto before = fresh.resident();
  idle_connections many{fresh, count};
  if (!many.echo_on_each(60'000) || fresh.identified() < count)
    return 0;
  return static_cast<double>(fresh.resident() - before) / static_cast<double>(count);
}

} // namespace troupe::bench
