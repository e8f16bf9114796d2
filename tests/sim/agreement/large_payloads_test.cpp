// SPDX-License-Identifier: BSD-3-Clause
// Large payloads on a cluster of replicas. They are delivered with message loss and with
// faulty members that forward fragments, and the source sends fewer bytes than with full copies.
#include "tests/support/agreement_cluster.hpp"
#include "tests/support/blob_type.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace large_payloads_test {

using namespace troupe;
using namespace troupe::test;

namespace {

using traffic = std::map<peer_id, std::size_t>; ///< payload bytes of frames by sender

void count(agreement_cluster& in, traffic& to) {
  in.lose = [&to](const peer_id& from, const peer_id&, const brb::packet& what) {
    to[from] += std::visit([](const auto& one) { return one.view().size(); }, brb::to_frame(what));
    return false;
  };
}

void use(agreement_cluster& in, brb::coding_rules rules) {
  in.configure([&](auto& options) { options.coding = rules; });
}

command put(std::size_t size, std::uint64_t mark) {
  return {"put", {std::to_string(size), std::to_string(mark)}};
}

/// The traffic of one broadcast of `size` bytes by member 0 of `members`.
traffic traffic_of(std::size_t members, std::size_t size, brb::coding_rules rules) {
  agreement_cluster cluster(members, members, 1, blob_type);
  use(cluster, rules);
  traffic sent;
  count(cluster, sent);
  cluster[0].execute(put(size, 1));
  cluster.run();
  REQUIRE(cluster.all_read(fmt::format("{{1: {}}}", size)));
  return sent;
}

std::size_t busiest(const traffic& of) {
  std::size_t most = 0;
  for (const auto& [who, sent] : of)
    if (who != actor_number(0))
      most = std::max(most, sent);
  return most;
}

constexpr brb::coding_rules never{0, 7};
constexpr brb::coding_rules always{1, 4};

std::ptrdiff_t count_of(const std::vector<brb::refusal::reason>& refused, brb::brb_errc code) {
  return std::ranges::count(refused, brb::refusal::reason{code});
}

void play_to_the_end(agreement_cluster& cluster) {
  for (int round = 0; round < 12; ++round) {
    cluster.expire_all();
    while (cluster.deliver_random())
      continue;
  }
  cluster.lose = nullptr;
  for (int round = 0; round < 4; ++round) {
    cluster.expire_all();
    cluster.run();
  }
}

} // namespace

TEST_CASE("large payloads: of seven members the source sends less than half of the full copies",
          "[sim][brb]") {
  const std::size_t size = 100'000;
  const auto full = traffic_of(7, size, never);
  const auto coded = traffic_of(7, size, {});
  REQUIRE(full.at(actor_number(0)) >= 6 * size);
  REQUIRE(coded.at(actor_number(0)) < full.at(actor_number(0)) / 2);
  REQUIRE(coded.at(actor_number(0)) < 2 * size + 10'000);
  REQUIRE(busiest(coded) < 2 * size);
}

TEST_CASE("large payloads: full copies are sent below the threshold and in small groups", "[sim][brb]") {
  const auto small = traffic_of(7, 65'535, {});
  REQUIRE(small == traffic_of(7, 65'535, never));
  REQUIRE(traffic_of(6, 100'000, {}) == traffic_of(6, 100'000, never));
  REQUIRE(traffic_of(7, 65'536, {}) != traffic_of(7, 65'536, never));
}

TEST_CASE("large payloads: fragments alone are enough for every group size from four on", "[sim][brb]") {
  for (std::size_t n = 4; n <= 16; ++n) {
    agreement_cluster cluster(n, n, 1, blob_type);
    use(cluster, always);
    bool full = false;
    cluster.lose = [&](const auto&, const auto&, const brb::packet& what) {
      full = full || std::holds_alternative<brb::send_ptr>(what);
      return false;
    };
    cluster[n - 1].execute(put(1001, 1));
    cluster.run();
    INFO("n " << n);
    REQUIRE(cluster.all_read("{1: 1001}"));
    REQUIRE_FALSE(full);
  }
}

TEST_CASE("large payloads: a third of the members may forward nothing", "[sim][brb]") {
  agreement_cluster cluster(7, 7, 1, blob_type);
  use(cluster, always);
  cluster.lose = [](const peer_id& from, const peer_id&, const brb::packet& what) {
    return std::holds_alternative<brb::fragment_ptr>(what) &&
           (from == actor_number(2) || from == actor_number(5));
  };
  cluster[0].execute(put(100'000, 1));
  cluster.run();
  REQUIRE(cluster.all_read("{1: 100000}"));
}

TEST_CASE("large payloads: prop seven members with message loss deliver all and the same", "[sim][brb]") {
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    agreement_cluster cluster(7, 7, seed, blob_type);
    cluster.lose = [&](const auto&, const auto&, const auto&) { return cluster.rng.chance(150'000); };
    for (std::uint64_t mark = 1; mark <= 8; ++mark) {
      cluster[static_cast<std::size_t>(cluster.rng.below(7))].execute(put(100'000 + mark, mark));
      for (auto steps = cluster.rng.below(60); steps > 0; --steps)
        cluster.deliver_random();
    }
    play_to_the_end(cluster);
    INFO("seed " << seed);
    REQUIRE(cluster.all_read("{1: 100001, 2: 100002, 3: 100003, 4: 100004, 5: 100005, 6: 100006, "
                             "7: 100007, 8: 100008}"));
    for (auto& node : cluster.nodes) {
      REQUIRE(node->quiet());
      const auto refused = node->refused();
      REQUIRE(count_of(refused, brb::brb_errc::bad_fragment) == 0);
      REQUIRE(count_of(refused, brb::brb_errc::bad_encoding) == 0);
      REQUIRE(node->memory().counters.fragment_bytes.load() == 0);
    }
  }
}

TEST_CASE("large payloads: prop members that forward changed fragments are reported and sources are not",
          "[sim][brb]") {
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    agreement_cluster cluster(7, 7, seed, blob_type);
    use(cluster, always);
    bool spoilt = false;
    bool spoiling = false;
    // Members 5 and 6 flip a bit in half of the fragments that they forward.
    cluster.lose = [&](const peer_id& from, const peer_id& to, const brb::packet& what) {
      const auto* fragment = std::get_if<brb::fragment_ptr>(&what);
      if (spoiling)
        return false;
      if (!fragment || from < actor_number(5) || !cluster.rng.chance(500'000))
        return cluster.rng.chance(50'000);
      auto bad = **fragment;
      bad.fragment[bad.fragment.size() / 2] ^= 1;
      spoilt = spoiling = true;
      cluster.send(from, to, brb::packet{std::make_shared<const brb::fragment_message>(std::move(bad))});
      spoiling = false;
      return true;
    };
    for (std::uint64_t mark = 1; mark <= 6; ++mark) {
      cluster[static_cast<std::size_t>(cluster.rng.below(5))].execute(put(500 * mark, mark));
      for (auto steps = cluster.rng.below(60); steps > 0; --steps)
        cluster.deliver_random();
    }
    play_to_the_end(cluster);
    INFO("seed " << seed);
    REQUIRE(spoilt);
    REQUIRE(cluster.all_read("{1: 500, 2: 1000, 3: 1500, 4: 2000, 5: 2500, 6: 3000}"));
    std::ptrdiff_t caught = 0;
    for (auto& node : cluster.nodes) {
      const auto refused = node->refused();
      caught += count_of(refused, brb::brb_errc::bad_fragment);
      REQUIRE(count_of(refused, brb::brb_errc::bad_encoding) == 0);
      REQUIRE(count_of(refused, brb::brb_errc::signature) == 0);
    }
    REQUIRE(caught > 0);
  }
}

TEST_CASE("large payloads: a source that dies after sending its fragments continues after a restart",
          "[sim][brb]") {
  agreement_cluster cluster(7, 7, 1, blob_type);
  cluster[0].execute(put(100'000, 1));
  for (std::size_t i = 1; i < 4; ++i)
    cluster.deliver_one(actor_number(0), actor_number(i));
  cluster.restart(0);
  cluster.run();
  cluster.expire_all();
  cluster.run();
  REQUIRE(cluster.all_read("{1: 100000}"));
  REQUIRE(cluster[0].quiet());
}

// Prints the table of docs/protocols/brb.md: `sim_tests -s "large payloads: the source saves*"`.
TEST_CASE("large payloads: the source saves at least twice what anybody else sends in its place",
          "[sim][brb]") {
  for (const std::size_t n : {7u, 16u})
    for (const std::size_t size : {16u << 10, 64u << 10, 256u << 10}) {
      const auto full = traffic_of(n, size, never);
      const auto coded = traffic_of(n, size, always);
      const auto before = full.at(actor_number(0));
      const auto after = coded.at(actor_number(0));
      INFO(fmt::format("n {} size {} KiB: source {} -> {}, busiest member {} -> {} KiB", n, size >> 10,
                       before >> 10, after >> 10, busiest(full) >> 10, busiest(coded) >> 10));
      CHECK(before - after >= 2 * busiest(coded));
      CHECK(busiest(full) < 1024);
    }
}

} // namespace large_payloads_test
