// SPDX-License-Identifier: BSD-3-Clause
// Networks of hives in virtual time: they find each other, stay healthy, and refuse what is false.
#include "messages/codec/peer_record.hpp"
#include "tools/lab/services/overlay/hive_world.hpp"

#include <catch2/catch.hpp>

namespace hive_test {

using namespace troupe;
using namespace troupe::overlay;
using lab::hive_world;
using namespace std::chrono_literals;

void add_chain(hive_world& to, std::size_t nodes, const std::function<void(hive::options&)>& how = nullptr) {
  for (std::size_t i = 0; i < nodes; ++i) {
    const auto added = to.add(how);
    if (i > 0)
      to.connect(added, added - 1);
  }
}

bool is_healthy(const hive_world& all) {
  return all.healthy() == all.up();
}

std::size_t refusals(const hive_world& in, overlay_errc why) {
  return static_cast<std::size_t>(std::ranges::count(in.refused, why, &hive_world::refusal::why));
}

TEST_CASE("hive: a chain of 64 nodes becomes a healthy network", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 64);
  CHECK(all.run_until([&] { return is_healthy(all); }, 5s));
  CHECK(all.refused.empty());
  random_stream rng{3};
  for (int i = 0; i < 50; ++i) {
    const auto by = rng.below(64);
    const auto to = (by + 1 + rng.below(63)) % 64;
    const auto found = all.find(by, all.address_of(to), true);
    REQUIRE(found.nodes.size() == 1);
    CHECK(found.nodes.front()->who == all.id_of(to));
    CHECK(found.hops <= 6); // log2 of the nodes
  }
}

TEST_CASE("hive: a bin with enough dials waits for a closer node, but not for long", "[sim][overlay]") {
  hive::options options{};
  std::array<int, 2> missing{5, 1}; // nodes in the bins 0 and 1
  for (std::uint8_t seed = 1; options.restored.size() < 6; ++seed) {
    const auto key = key_pair::from_seed({seed});
    if (const auto bin = proximity(options.self, address_of(key.id()).value()); bin < 2 && missing[bin]-- > 0)
      options.restored.push_back(make_signed_peer_record(key, 1, {}));
  }
  hive node{options};
  timer_id tick{};
  const auto new_dials = [&] {
    int count = 0;
    while (const auto effect = node.poll())
      if (const auto* timer = std::get_if<arm>(&*effect); timer && timer->after == hive::tick_every)
        tick = timer->timer;
      else if (std::holds_alternative<hive::dial>(*effect))
        ++count;
    return count;
  };
  node.start({});
  CHECK(new_dials() == 3);
  node.expire(tick, time_point{hive::tick_every});
  CHECK(new_dials() == 3);
}

// Takes minutes: sim_tests "[.large]"
TEST_CASE("hive: 2,000 nodes become a healthy network, and find each other", "[.large][overlay]") {
  hive_world all{{}};
  add_chain(all, 2'000);
  // Comparing all tables takes longer than simulating a second.
  std::size_t seconds = 0;
  for (; seconds < 60 && !is_healthy(all); seconds += 5)
    all.run(5s);
  CHECK(all.healthy() == all.up());
  random_stream rng{3};
  std::size_t hops = 0;
  for (int i = 0; i < 200; ++i) {
    const auto by = rng.below(2'000);
    const auto found = all.find(by, all.address_of((by + 1 + rng.below(1'999)) % 2'000), true);
    REQUIRE(found.nodes.size() == 1);
    hops = std::max<std::size_t>(hops, found.hops);
  }
  CAPTURE(seconds);
  CHECK(hops <= 11); // log2 of the nodes: each hop halves the distance at least
}

TEST_CASE("hive: the closest nodes to an address are found", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 40);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  for (std::uint8_t first = 0; first < 250; first = static_cast<std::uint8_t>(first + 25)) {
    address target{first};
    std::vector<address> others;
    for (std::size_t i = 1; i < all.size(); ++i)
      others.push_back(all.address_of(i));
    std::ranges::sort(others, [&](const auto& a, const auto& b) { return is_closer(a, b, target); });
    const auto found = all.find(0, target, false);
    REQUIRE(found.nodes.size() == lookup::closest_max);
    CHECK(found.nodes.front()->at == others.front());
  }
}

TEST_CASE("hive: neighbours are replaced when nodes leave and come", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 48);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  random_stream rng{5};
  for (int round = 0; round < 10; ++round) {
    const auto which = rng.below(48);
    all.stop(which);
    CHECK(all.run_until([&] { return all.connected() == all.up(); }, 10s));
    all.restart(which); // at a new address, without a configured peer
    CHECK(all.run_until([&] { return all.connected() == all.up(); }, 10s));
  }
}

TEST_CASE("hive: a node that was away finds its neighbours again by itself", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 12);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  all.run(hive::saved_every);
  all.stop(5);
  all.run(1min);
  all.restart(5);
  CHECK(all.run_until([&] { return is_healthy(all); }, 10s));
  // Its new address has spread.
  const auto found = all.find(0, all.address_of(5), true);
  REQUIRE(found.nodes.size() == 1);
  CHECK(found.nodes.front()->number == 2);
}

TEST_CASE("hive: a node that has lost all connections forgets nobody", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 12);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  all.run(1s);
  const auto known = all.at(0).table().known_count();
  for (std::size_t i = 1; i < 12; ++i)
    all.stop(i);
  all.run(2 * hive::forgotten_after);
  CHECK(all.at(0).table().known_count() == known);
  CHECK(all.at(0).to_save().size() == known);
  // However long it was offline, it tries them often enough to notice soon when it is back.
  all.run(4h);
  for (const auto& bin : all.at(0).table().known())
    for (const auto& one : bin)
      CHECK(one.tries < 10);
}

TEST_CASE("hive: a node that was not seen for an hour is not recommended, but still known",
          "[sim][overlay]") {
  const address self{};
  std::uint8_t seed = 0;
  const auto key_in_bin = [&](std::size_t bin) {
    for (;;)
      if (auto key = key_pair::from_seed({++seed}); proximity(*address_of(key.id()), self) == bin)
        return key;
  };
  time_point now{1h};
  hive machine{{self}};
  machine.start(now);
  peer_id last;
  for (const std::size_t bin : {0u, 0u, 1u, 1u}) { // so bin 0 has enough, and its other nodes are not dialled
    last = key_in_bin(bin).id();
    const hello_message greeting{1, handshakes::version, *address_of(last), role::full, true};
    machine.handle(hive::received<hello_message>{last, greeting}, now);
  }
  const auto key = key_in_bin(0);
  const auto record = make_signed_peer_record(key, 1, {multiaddr::parse("/ip4/10.0.0.9/tcp/1").value()});
  machine.handle(hive::received<peers_message>{last, peers_message{{record}}}, now);
  const auto is_recommended = [&] {
    return machine.table().closest_to(*address_of(key.id()), 1).front().at == *address_of(key.id());
  };
  CHECK(is_recommended());
  CHECK(machine.to_save() == std::vector<bytes>{record});
  now += hive::recommended_for;
  for (std::uint64_t timer = 1; timer <= 5; ++timer)
    machine.expire(timer_id{timer}, now);
  CHECK_FALSE(is_recommended());
  CHECK(machine.to_save().empty());
  CHECK(machine.table().known_count() == 5);
}

TEST_CASE("hive: a neighbour is found although nobody tells about it", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 12);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  all.lose_gossip = true;
  all.stop(7);
  all.restart(7, false);
  all.connect(7, 3);
  CHECK(all.run_until([&] { return all.connected() == all.up(); }, 60s));
}

TEST_CASE("hive: lookups succeed when 60 % of the nodes are silent", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 60);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  for (std::size_t i = 0; i < 60; ++i)
    if (i % 5 >= 2)
      all.silence(i);
  for (std::size_t by = 0; by < 60; by += 5)
    for (std::size_t to = 1; to < 60; to += 10)
      CHECK(all.find(by, all.address_of(to), true).nodes.size() == 1);
}

TEST_CASE("hive: two networks that one node joins never exchange entries", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 10, [](auto& with) { with.network = 1; });
  add_chain(all, 10, [](auto& with) { with.network = 2; });
  all.connect(9, 10);
  all.connect(9, 15);
  CHECK(all.run_until([&] { return is_healthy(all); }, 5s));
  all.run(10s);
  for (std::size_t i = 0; i < 20; ++i)
    for (std::size_t other = 0; other < 20; ++other)
      if ((i < 10) != (other < 10)) {
        CHECK_FALSE(all.at(i).table().find(all.address_of(other)));
      }
  CHECK(refusals(all, overlay_errc::network_mismatch) == 4);
  CHECK(all.find(3, all.address_of(12), true).nodes.empty());
}

TEST_CASE("hive: light nodes and bootnodes are in nobody's table", "[sim][overlay]") {
  hive_world all{{}};
  const auto boot = all.add([](auto& with) { with.as = role::bootnode; });
  for (int i = 0; i < 8; ++i)
    all.connect(all.add(), boot);
  const auto light = all.add([](auto& with) { with.as = role::light; });
  all.connect(light, boot);
  all.run(5s);
  for (std::size_t i = 0; i < all.size(); ++i) {
    CHECK_FALSE(all.at(i).table().find(all.address_of(boot)));
    CHECK_FALSE(all.at(i).table().find(all.address_of(light)));
  }
  CHECK(all.at(1).table().connected_count() == 7);
  CHECK(all.find(light, all.address_of(4), true).nodes.size() == 1);
}

/// A node, and a peer whose messages the test makes itself.
struct pair {
  hive_world all{{}};
  std::size_t node = all.add();
  std::size_t peer = all.add([](auto& with) { with.network = 9; }); // it is refused, and says nothing more
  hello_message greeting{1, handshakes::version, all.address_of(peer), role::full, true};

  pair() {
    all.connect(node, peer);
    all.run(1s);
    all.refused.clear();
  }
  template <class Message>
  void say(std::optional<Message> what) {
    all.feed(node, [&](hive& to, time_point now) {
      to.handle(hive::received<Message>{all.id_of(peer), std::move(what)}, now);
    });
  }
  std::optional<overlay_errc> last() const {
    return all.refused.empty() ? std::nullopt : std::optional{all.refused.back().why};
  }
};

TEST_CASE("hive: each kind of false greeting is refused", "[sim][overlay]") {
  pair on;
  auto wrong = on.greeting;
  wrong.network = 3;
  on.say(std::optional{wrong});
  CHECK(on.last() == overlay_errc::network_mismatch);
  wrong = on.greeting;
  ++wrong.version;
  on.say(std::optional{wrong});
  CHECK(on.last() == overlay_errc::version_mismatch);
  wrong = on.greeting;
  wrong.address = on.all.address_of(on.node);
  on.say(std::optional{wrong});
  CHECK(on.last() == overlay_errc::false_address);
  on.say(std::optional<hello_message>{});
  CHECK(on.last() == overlay_errc::malformed);
  CHECK(on.all.at(on.node).table().connected_count() == 0);
  on.say(std::optional{on.greeting});
  CHECK(on.all.at(on.node).table().connected_count() == 1);
  for (int i = 0; i < 10; ++i)
    on.say(std::optional{on.greeting});
  // Its session may have sent earlier ones again, so it stays in the table and is not banned.
  CHECK(on.last() == overlay_errc::many_handshakes);
  CHECK(cost_of(overlay_errc::many_handshakes) == 0);
  CHECK(on.all.at(on.node).table().connected_count() == 1);
}

TEST_CASE("hive: a peer that changes its role leaves and enters the table", "[sim][overlay]") {
  pair on;
  auto light = on.greeting;
  light.as = role::light;
  on.say(std::optional{light});
  CHECK(on.all.at(on.node).table().connected_count() == 0);
  on.say(std::optional{on.greeting});
  CHECK(on.all.at(on.node).table().connected_count() == 1);
  on.say(std::optional{light});
  CHECK(on.all.at(on.node).table().connected_count() == 0);
}

TEST_CASE("hive: a node whose record is known from elsewhere still enters the table", "[sim][overlay]") {
  pair on;
  on.say(std::optional{on.greeting});
  const auto key = key_pair::from_seed({7});
  const auto record = make_signed_peer_record(key, 5, {multiaddr::parse("/ip4/10.0.0.9/tcp/1").value()});
  on.all.feed(on.node, [&](hive& to, time_point now) { to.handle(hive::identified{key.id(), record}, now); });
  on.say(std::optional{peers_message{{record}}});
  CHECK(on.all.at(on.node).table().known_count() == 2);
}

TEST_CASE("hive: false records are refused, and count against their sender", "[sim][overlay]") {
  pair on;
  on.say(std::optional{on.greeting});
  const auto key = key_pair::from_seed({7});
  const auto address = multiaddr::parse("/ip4/10.0.0.9/tcp/1").value();
  const auto record = make_signed_peer_record(key, 5, {address});
  on.say(std::optional{peers_message{{record}}});
  CHECK_FALSE(on.last());
  REQUIRE(on.all.at(on.node).table().known_count() == 2);

  auto changed = record;
  changed.back() ^= 1;
  on.say(std::optional{peers_message{{changed}}});
  CHECK(on.last() == overlay_errc::unsigned_record);
  on.say(std::optional{peers_message{{make_signed_peer_record(key, 4, {address})}}});
  CHECK(on.last() == overlay_errc::stale_record);
  on.say(std::optional{peers_message{
    {make_signed_peer_record(key_pair::from_seed({8}), 1, std::vector<multiaddr>(100, address))}}});
  CHECK(on.last() == overlay_errc::malformed); // too long for others
  for (std::uint32_t i = 0; i <= gossip::heard_per_minute / records_max; ++i)
    on.say(std::optional{peers_message{std::vector<bytes>(records_max, record)}});
  CHECK(on.last() == overlay_errc::many_records);
  CHECK(on.all.at(on.node).table().known_count() == 2);

  // An answer to no question is not even read.
  on.all.refused.clear();
  on.say(std::optional{found_message{99, {changed}}});
  CHECK_FALSE(on.last());
}

TEST_CASE("hive: without discovery, a node keeps to the peers that it was given", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 12);
  const auto hermit = all.add([](hive::options& with) { with.discovery = false; });
  const auto friend_of_hermit = all.add();
  all.connect(hermit, 0);
  all.connect(hermit, friend_of_hermit);
  all.run(5s);
  CHECK(all.at(hermit).table().known_count() == all.at(hermit).table().connected_count());
  CHECK(all.at(friend_of_hermit).table().known_count() == 1);
}

TEST_CASE("hive: nodes that are not reachable are never dialled", "[sim][overlay]") {
  hive_world all{{}};
  add_chain(all, 12);
  REQUIRE(all.run_until([&] { return is_healthy(all); }, 5s));
  const auto saved = all.at(0).to_save();
  REQUIRE(saved.size() > 3);
  const auto allowed = open_record(saved.back()).value()->who;
  hive choosy{{.self = all.address_of(0), .restored = saved, .is_reachable = [&](const node_record& other) {
                 return other.who == allowed;
               }}};
  choosy.start({});
  choosy.handle(hive::find{request_id{1}, all.address_of(1)}, {});
  std::vector<peer_id> dialled;
  while (const auto effect = choosy.poll())
    if (const auto* dial = std::get_if<hive::dial>(&*effect))
      dialled.push_back(dial->who);
  CHECK(dialled == std::vector{allowed});
}

TEST_CASE("hive: a network becomes healthy with few relays and short messages", "[sim][overlay]") {
  const auto bytes_until_healthy = [](gossip_options telling) {
    hive_world all{{.node = {.self = {}, .telling = telling}}};
    add_chain(all, 32);
    REQUIRE(all.run_until([&] { return is_healthy(all); }, 2min));
    return all.message_bytes;
  };
  CHECK(bytes_until_healthy({1, 2}) < bytes_until_healthy({}));
}

} // namespace hive_test
