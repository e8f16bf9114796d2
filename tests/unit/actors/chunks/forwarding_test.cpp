// SPDX-License-Identifier: BSD-3-Clause
// A network of nodes that fetch chunks from each other in virtual time. It shows whether the rules of
// `next_hop` and `fetch` work together: requests find the chunk after few hops, and fail soon if nobody has
// it.
#include "actors/chunks/retrieval/fetch.hpp"
#include "actors/overlay/kademlia.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

#include <functional>

namespace forwarding_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;

constexpr std::size_t full_nodes = 200;
constexpr std::size_t light_nodes = 10;
constexpr duration time_limit = 10s;

enum class habit { helpful, silent, lying };

peer_id id_of(std::size_t node) {
  return *peer_id::from_multihash(std::array<std::uint8_t, 3>{0, 1, static_cast<std::uint8_t>(node)});
}
std::size_t node_of(const peer_id& who) {
  return who.multihash()[2];
}

struct network {
  struct waiter {
    std::uint64_t id;             ///< of the request, or of the result
    std::vector<std::size_t> way; ///< the nodes that have forwarded the request, the last one is this node
    std::uint8_t hops;
  };
  struct search {
    fetch machine;
    std::map<std::uint64_t, waiter> waiters = {};
    time_point due = {};
  };
  struct node {
    std::shared_ptr<surroundings> around = std::make_shared<surroundings>();
    habit does = habit::helpful;
    std::set<digest> stored = {};
    std::map<digest, search> searches = {};
    answer_times times = {};
  };
  struct result {
    std::optional<std::uint8_t> hops; ///< nothing: not found
    duration took;
  };

  std::vector<node> nodes{full_nodes + light_nodes};
  std::multimap<time_point, std::function<void()>> agenda;
  time_point now{1h};
  time_point last_end{}; ///< of any fetch
  random_stream rng;
  std::uint64_t next_id = 1;
  std::size_t requests = 0;
  std::size_t circles = 0;
  std::vector<result> results;

  /// Each node knows its neighbours, and so many nodes of each farther bin.
  network(std::uint64_t seed, std::size_t per_bin = 2) : rng(seed) {
    std::vector<overlay::address> all(full_nodes);
    for (std::size_t i = 0; i < nodes.size(); ++i)
      rng.fill(i < full_nodes ? all[i] : nodes[i].around->self);
    for (std::size_t i = 0; i < full_nodes; ++i) {
      auto& around = *nodes[i].around;
      around.self = all[i];
      around.depth = health_of(overlay::kademlia{all[i]}, all).per_bin.size();
      std::map<std::size_t, std::size_t> known;
      for (std::size_t n = 0, other = rng.below(full_nodes); n < full_nodes;
           ++n, other = (other + 1) % full_nodes)
        if (const auto bin = overlay::proximity(all[i], all[other]);
            other != i && (bin >= around.depth || known[bin]++ < per_bin))
          around.full.push_back({id_of(other), all[other]});
    }
    for (std::size_t i = full_nodes; i < nodes.size(); ++i) {
      nodes[i].around->is_light = true;
      for (int n = 0; n < 4; ++n) {
        const auto other = rng.below(full_nodes);
        nodes[i].around->full.push_back({id_of(other), all[other]});
      }
    }
  }

  /// Stores a chunk at all nodes that are responsible for it. Returns whether one of them will send it.
  bool store(const digest& chunk) {
    bool any = false;
    for (auto& one : nodes)
      if (is_responsible(*one.around, chunk)) {
        one.stored.insert(chunk);
        any |= one.does == habit::helpful;
      }
    return any;
  }

  /// A user of this node wants the chunk.
  void get(std::size_t by, const digest& chunk) { add(by, chunk, {results.size(), {by}, 0}, {}); }
  void run() {
    while (!agenda.empty()) {
      const auto next = agenda.extract(agenda.begin());
      now = next.key();
      next.mapped()();
    }
  }

  void send(std::size_t from, std::size_t to, std::function<void()> what) {
    agenda.emplace(now + 5ms + (from + to) % 21 * 1ms, std::move(what));
  }

  void add(std::size_t to, const digest& chunk, waiter what, const std::optional<overlay::address>& origin) {
    auto& at = nodes[to];
    if (!at.searches.contains(chunk)) {
      at.searches.emplace(chunk, search{fetch{chunk, at.around, at.times.patience(), next_id}});
      next_id += fetch::asked_max;
    }
    auto& in = at.searches.at(chunk);
    const auto who = next_id++;
    const auto hops = what.hops;
    if (hops == 0)
      results.push_back({{}, now.time_since_epoch()});
    in.waiters.emplace(who, std::move(what));
    in.machine.handle(fetch::wait{who, now + time_limit, origin, hops}, now);
    drain(to, chunk);
  }

  void requested(std::size_t to, const request_message& what, std::vector<std::size_t> way) {
    const auto from = way.back();
    const auto& at = nodes[to];
    if (at.does == habit::silent)
      return;
    if (at.does == habit::lying || at.stored.contains(what.address))
      return answer(to, from, what.address, what.id,
                    at.does == habit::lying ? std::nullopt : std::optional{bytes{what.hops}});
    const auto& origin = *nodes[from].around;
    way.push_back(to);
    add(to, what.address, {what.id, std::move(way), what.hops},
        origin.is_light ? std::nullopt : std::optional{origin.self});
  }

  void answer(std::size_t from, std::size_t to, const digest& chunk, std::uint64_t id,
              std::optional<bytes> data) {
    send(from, to, [=, this] { give(to, chunk, fetch::answered{id, data}); });
  }

  template <class Input>
  void give(std::size_t to, const digest& chunk, const Input& what) {
    if (const auto in = nodes[to].searches.find(chunk); in != nodes[to].searches.end()) {
      in->second.machine.handle(what, now);
      drain(to, chunk);
    }
  }

  void drain(std::size_t at, const digest& chunk) {
    auto& in = nodes[at].searches.at(chunk);
    std::optional<fetch::over> over;
    while (const auto next = in.machine.poll())
      if (const auto* timer = std::get_if<arm>(&*next))
        wake(at, chunk, in, timer->after);
      else if (const auto* asks = std::get_if<fetch::request>(&*next))
        forward(at, in, asks->to, {asks->id, chunk, asks->hops});
      else if (const auto* cancels = std::get_if<fetch::cancelled>(&*next))
        send(at, node_of(cancels->to),
             [=, this, to = node_of(cancels->to), id = cancels->id] { leave(to, chunk, id); });
      else if (const auto* missed = std::get_if<fetch::missed>(&*next))
        end(at, chunk, in.waiters.extract(missed->who).mapped(), {});
      else if (const auto* took = std::get_if<fetch::measured>(&*next))
        nodes[at].times.add(took->latency);
      else if (std::holds_alternative<fetch::over>(*next))
        over = std::get<fetch::over>(*next);
    if (!over)
      return;
    for (const auto& [who, waiting] : std::exchange(in.waiters, {}))
      end(at, chunk, waiting, over->chunk.value());
    nodes[at].searches.erase(chunk);
    last_end = now;
  }

  void wake(std::size_t at, const digest& chunk, search& in, duration after) {
    in.due = now + after;
    agenda.emplace(in.due, [=, this] {
      const auto still = nodes[at].searches.find(chunk);
      if (still == nodes[at].searches.end() || still->second.due != now)
        return;
      still->second.machine.expire(timer_id{1}, now);
      drain(at, chunk);
    });
  }

  /// The request is sent for a waiter with one hop less.
  void forward(std::size_t from, const search& in, const peer_id& peer, const request_message& what) {
    ++requests;
    const auto to = node_of(peer);
    const auto cause = std::ranges::find_if(in.waiters, [&](const auto& one) {
      return one.second.hops + 1 == what.hops && std::ranges::count(one.second.way, to) == 0;
    });
    if (cause == in.waiters.end()) {
      ++circles;
      return;
    }
    send(from, to, [=, this, way = cause->second.way] { requested(to, what, way); });
  }

  void leave(std::size_t at, const digest& chunk, std::uint64_t id) {
    const auto in = nodes[at].searches.find(chunk);
    if (in == nodes[at].searches.end())
      return;
    auto& waiters = in->second.waiters;
    const auto gone = std::ranges::find_if(
      waiters, [&](const auto& one) { return one.second.hops > 0 && one.second.id == id; });
    if (gone == waiters.end())
      return;
    const auto who = gone->first;
    waiters.erase(gone);
    give(at, chunk, fetch::leave{who});
  }

  void end(std::size_t at, const digest& chunk, const waiter& who, const std::optional<bytes>& data) {
    if (who.hops > 0)
      return answer(at, who.way[who.way.size() - 2], chunk, who.id, data);
    auto& made = results[who.id];
    made.took = now.time_since_epoch() - made.took;
    if (data)
      made.hops = data->front();
  }
};

digest random_chunk(random_stream& rng) {
  digest made;
  rng.fill(made);
  return made;
}

/// Random nodes fetch chunks, one after the other.
void check_all_found(network& all, std::size_t chunks) {
  for (std::size_t i = 0; i < chunks; ++i) {
    const auto chunk = random_chunk(all.rng);
    if (!all.store(chunk)) // all nodes that have it are faulty
      continue;
    for (int n = 0; n < 10; ++n)
      if (const auto by = all.rng.below(all.nodes.size());
          all.nodes[by].does == habit::helpful && !all.nodes[by].stored.contains(chunk)) {
        all.get(by, chunk);
        all.run();
      }
  }
  std::vector<std::uint8_t> hops;
  for (const auto& one : all.results)
    if (one.hops)
      hops.push_back(*one.hops);
  REQUIRE(hops.size() > 8 * chunks);
  CHECK(hops.size() == all.results.size());
  std::ranges::sort(hops);
  CHECK(hops[hops.size() / 2] <= 3);
  CHECK(hops.back() <= 8);
  CHECK(all.circles == 0);
}

duration slowest(const network& in) {
  return std::ranges::max(in.results, {}, &network::result::took).took;
}
bool is_idle(const network& all) {
  return std::ranges::all_of(all.nodes, [](const auto& one) { return one.searches.empty(); });
}

TEST_CASE("forwarding: every node finds every chunk", "[chunks]") {
  network all{1};
  check_all_found(all, 60);
  CHECK(slowest(all) < 250ms); // 5 ms to 25 ms for each hop, there and back
  CHECK(is_idle(all));
}

TEST_CASE("forwarding: every chunk is found although a tenth of the nodes is faulty", "[chunks]") {
  const auto fault = GENERATE(habit::silent, habit::lying);
  network all{8}; // here, Swarm's rule for a node's own requests would not be enough
  for (std::size_t i = 0; i < full_nodes; i += 10)
    all.nodes[i].does = fault;
  check_all_found(all, 60);
  CHECK(is_idle(all));
}

TEST_CASE("forwarding: a chunk that exists nowhere is given up soon, with few requests", "[chunks]") {
  const auto per_bin = GENERATE(std::size_t{2}, std::size_t{8});
  network all{3, per_bin};
  for (int i = 0; i < 20; ++i) {
    const auto began = all.now;
    all.get(all.rng.below(all.nodes.size()), random_chunk(all.rng));
    all.run();
    CHECK(all.last_end - began < time_limit / 2); // so no request stays open until its time is up
  }
  CHECK(std::ranges::none_of(all.results, [](const auto& one) { return one.hops.has_value(); }));
  CHECK(slowest(all) < 2500ms);
  CHECK(all.requests < all.results.size() * full_nodes);
  CHECK(all.circles == 0);
  CHECK(is_idle(all));
}

TEST_CASE("forwarding: all nodes can want the same chunk at the same time", "[chunks]") {
  network all{4};
  const auto chunk = random_chunk(all.rng);
  const bool exists = GENERATE(true, false);
  if (exists)
    all.store(chunk);
  for (std::size_t i = 0; i < all.nodes.size(); ++i)
    if (!all.nodes[i].stored.contains(chunk))
      all.get(i, chunk);
  all.run();
  CHECK(std::ranges::all_of(all.results, [&](const auto& one) { return one.hops.has_value() == exists; }));
  CHECK(slowest(all) < 1s);
  CHECK(is_idle(all));
}

} // namespace forwarding_test
