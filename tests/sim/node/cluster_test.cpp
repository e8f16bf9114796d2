// SPDX-License-Identifier: BSD-3-Clause
// Four nodes with all kinds of faults agree in the end on the accepted operations, and no supervisor gives
// up. Each seed gives a schedule of operations, joins, broken links, one-way cuts, node crashes (every
// second one with a torn write) and actor crashes. The network loses, duplicates and reorders a tenth of all
// frames. Then the faults end, and virtual time runs until all nodes agree. To repeat a seed:
// TROUPE_SIM_SEED=n sim_tests "[cluster]".
#include "tests/support/lab_nodes.hpp"
#include "tests/support/orswot_reference.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace cluster_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t nodes = 4;
constexpr duration load_until = 20s; // or until there were enough faults
constexpr std::size_t crashes_min = 3;
// Virtual time; a peer charged with a crash may be banned for five minutes.
constexpr duration agreed_within = 15min;
/// A supervisor allows three restarts in five seconds.
constexpr duration between_actor_crashes = 2s;

/// The answer to one operation.
struct asked {
  std::size_t on;
  orswot::action what;
  std::uint64_t value;
  std::string answer = "no answer";
};

class run {
public:
  explicit run(std::uint64_t seed) : rng_(random_stream{seed}.split("schedule")), cluster_(seed, nodes) {}

  /// Returns an empty text, or what is wrong.
  std::string go() {
    rough_network();
    for (std::size_t i = 0; i < nodes; ++i)
      cluster_.start(i);
    for (std::size_t i = 0; i < nodes; ++i)
      cluster_.trust(i, 0);
    pass(1s);
    while (time() < load_until || (!enough_trouble() && time() < 3 * load_until)) {
      pass(std::chrono::milliseconds{10 + rng_.below(150)});
      act();
      trouble();
      come_back(false);
    }
    cluster_.sink().disarm();
    cluster_.world().heal_all();
    come_back(true);
    const auto end = time() + agreed_within;
    while (!agreed() && time() < end)
      pass(1s);
    judge();
    judge_trouble();
    if (!cluster_.stop_all(30s))
      complain("a tree did not stop");
    trace_ = cluster_.trace();
    if (const auto left = cluster_.tear_down())
      complain(std::to_string(left) + " actors left over");
    return wrong_;
  }
  std::pair<digest, std::uint64_t> trace() const { return trace_; }
  std::size_t accepted() const { return accepted_; }
  const crash_sink& sink() { return cluster_.sink(); }

private:
  duration time() { return cluster_.scheduler().now().time_since_epoch(); }
  void pass(duration span) { cluster_.scheduler().run_for(span); }
  std::size_t draw(std::size_t below) { return static_cast<std::size_t>(rng_.below(below)); }
  void complain(const std::string& what) { wrong_ += what + "; "; }

  void rough_network() {
    transport::link_conditions rough;
    rough.delay_mean = 1ms;
    rough.jitter = 1ms;
    rough.raw = {.drop = 100'000, .duplicate = 100'000, .reorder = 100'000};
    cluster_.world().set_conditions(rough);
    cluster_.world().set_detection(3s);
  }

  // ---- load

  void act() {
    const auto on = draw(nodes);
    const auto other = draw(nodes);
    if (!cluster_.up(on))
      return;
    if (rng_.chance(400'000) && members_ < nodes)
      cluster_.join(on, std::max<std::size_t>(1, other), [](const std::string&) {});
    else
      operate(on);
    if (rng_.chance(100'000))
      look(on);
  }

  void operate(std::size_t on) {
    const bool adds = rng_.chance(650'000);
    const auto what = std::make_shared<asked>();
    what->on = on;
    what->what = adds ? orswot::action::add : orswot::action::remove;
    what->value = 1 + draw(6);
    operations_.push_back(what);
    cluster_.execute(on, adds ? "add" : "remove", what->value,
                     [what](const std::string& error) { what->answer = error; });
  }

  /// Counts the members, to stop proposing once all have joined.
  void look(std::size_t on) {
    const auto told = cluster_.ask(on);
    pass(1ms);
    if (told->view && *told->view)
      members_ = std::max(members_, (*told->view)->members.rbegin()->second.size());
  }

  // ---- trouble

  bool enough_trouble() { return breaks_ > 0 && cluster_.sink().injected() >= crashes_min; }

  void trouble() {
    const auto a = draw(nodes);
    const auto b = (a + 1 + draw(nodes - 1)) % nodes;
    const auto kind = draw(100);
    if (kind < 3)
      break_links(a, b);
    else if (kind < 5)
      cut(a, b);
    else if (kind < 7 && cluster_.up(a) && down_ == nodes)
      crash_node(a);
    else if (kind < 40 && cluster_.up(a) && time() >= next_actor_crash_)
      crash_actor(a);
  }

  void break_links(std::size_t a, std::size_t b) {
    cluster_.world().break_links(cluster_.id(a), cluster_.id(b));
    ++breaks_;
  }

  void cut(std::size_t from, std::size_t to) {
    cluster_.world().cut(cluster_.id(from), cluster_.id(to));
    auto& world = cluster_.world();
    world.schedule(world.now() + std::chrono::milliseconds{200 + rng_.below(8000)},
                   [&world, from = cluster_.id(from), to = cluster_.id(to)] { world.heal(from, to); });
  }

  void crash_node(std::size_t which) {
    if (rng_.chance(500'000)) {
      cluster_.tear_next_write(which, draw(400));
      for (int i = 0; i < 5; ++i) {
        operate(which);
        pass(std::chrono::milliseconds{1 + rng_.below(3)});
      }
    }
    if (!cluster_.crash(which))
      complain("actors outlived the crash of " + cluster_.name(which));
    down_ = which;
    back_at_ = time() + std::chrono::milliseconds{100 + rng_.below(4000)};
  }

  void come_back(bool now) {
    if (down_ == nodes || (!now && time() < back_at_))
      return;
    cluster_.start(std::exchange(down_, nodes));
  }

  void crash_actor(std::size_t of) {
    next_actor_crash_ = time() + between_actor_crashes;
    if (rng_.chance(100'000))
      return cluster_.crash_store(of);
    const auto nth = 1 + rng_.below(30);
    cluster_.sink().arm(cluster_.name(of), nth, rng_.chance(300'000));
  }

  // ---- the end

  bool agreed() {
    std::vector<std::shared_ptr<lab_nodes::status>> all;
    std::vector<std::set<slot_key>> asked_at;
    for (std::size_t i = 0; i < nodes; ++i) {
      all.push_back(cluster_.ask(i));
      asked_at.push_back(keys(i));
    }
    pass(1ms);
    wait_.clear();
    for (std::size_t i = 0; i < nodes; ++i) {
      if (!all[i]->view || !all[i]->values) {
        wait_ += cluster_.name(i) + " does not answer; ";
        continue;
      }
      const auto& view = **all[i]->view;
      const auto& first = all[0]->view ? **all[0]->view : view;
      if (view.gen != first.gen || view.members.at(view.gen) != first.members.at(first.gen))
        wait_ += cluster_.name(i) + " is at generation " + std::to_string(view.gen.value()) + " of " +
                 std::to_string(first.gen.value()) + "; ";
      else if (view.members.at(view.gen).size() < nodes)
        wait_ += rejoin(view);
      values_[i] = *all[i]->values;
      if (keys(i) != asked_at[i])
        wait_ += cluster_.name(i) + " has delivered more than it was asked about; ";
      if (keys(i) != keys(0))
        wait_ += cluster_.name(i) + " has delivered " + std::to_string(keys(i).size()) + ", n1 " +
                 std::to_string(keys(0).size()) + "; ";
      if (!cluster_.locked(i).empty())
        wait_ += cluster_.name(i) + " holds " + std::to_string(cluster_.locked(i).size()) +
                 " open slots, first " + short_name(cluster_.locked(i).begin()->first.source) + "." +
                 std::to_string(cluster_.locked(i).begin()->first.sequence) + "; ";
    }
    // Deliveries are recorded a little later.
    for (std::size_t i = 0; wait_.empty() && i < nodes; ++i)
      if (cluster_.stored(i).size() != cluster_.delivered(i).size())
        wait_ += cluster_.name(i) + " has not recorded all it has delivered; ";
    return wait_.empty();
  }

  /// Repeats proposals that failed because of the faults.
  std::string rejoin(const membership::view& now) {
    for (std::size_t i = 1; i < nodes; ++i)
      if (!now.is_member(cluster_.id(i), now.gen)) {
        for (std::size_t by = 0; by < nodes; ++by)
          cluster_.join(by, i, [](const std::string&) {});
        return cluster_.name(i) + " is no member; ";
      }
    return {};
  }

  std::set<slot_key> keys(std::size_t on) {
    std::set<slot_key> result;
    for (const auto& [key, what] : cluster_.delivered(on))
      result.insert(key);
    return result;
  }

  void judge() {
    if (!wait_.empty())
      complain("no agreement: " + wait_);
    std::map<slot_key, digest> slots;
    for (std::size_t i = 0; i < nodes; ++i) {
      for (const auto& [key, what] : cluster_.delivered(i))
        one_digest(slots, key, brb::header_digest(lab::lab_network_id, what->header));
      for (const auto& [key, what] : cluster_.locked(i))
        one_digest(slots, key, what);
      if (cluster_.stored(i).size() != cluster_.delivered(i).size())
        complain(cluster_.name(i) + " stored " + std::to_string(cluster_.stored(i).size()) + " of " +
                 std::to_string(cluster_.delivered(i).size()) + " deliveries");
    }
    const auto happened = operations_delivered();
    const auto expected = reference_values(happened);
    for (std::size_t i = 0; i < nodes; ++i)
      if (values_[i] != expected)
        complain(cluster_.name(i) + " reads " +
                 Catch::StringMaker<std::set<std::uint64_t>>::convert(values_[i]) + " instead of " +
                 Catch::StringMaker<std::set<std::uint64_t>>::convert(expected));
    count_answers();
    for (const auto& what : cluster_.sink().crashes())
      complain("a crash nobody injected: " + what);
    for (const auto& what : cluster_.sink().escalations())
      complain("no restarts left: " + what);
    for (const auto& what : cluster_.sink().stuck())
      complain("did not stop: " + what);
  }

  /// A run without faults would prove nothing.
  void judge_trouble() {
    if (cluster_.sink().injected() < crashes_min)
      complain("only " + std::to_string(cluster_.sink().injected()) + " actors crashed");
    if (breaks_ == 0)
      complain("no connection broke");
    if (accepted_ < 10)
      complain("only " + std::to_string(accepted_) + " operations accepted");
  }

  void one_digest(std::map<slot_key, digest>& slots, const slot_key& key, const digest& what) {
    if (slots.emplace(key, what).first->second != what)
      complain("two digests for slot " + short_name(key.source) + "." + std::to_string(key.sequence));
  }

  std::vector<orswot::operation> operations_delivered() {
    std::vector<orswot::operation> all;
    for (const auto& [key, what] : cluster_.delivered(0)) {
      const auto batch = *brb::decode_batch(what->payload, what->header.operations);
      for (const auto one : batch) {
        const auto op = orswot::decode(one);
        if (!op) {
          complain("a payload that is no operation");
          continue;
        }
        all.push_back(*op);
        ++happened_[{key.source, op->what, op->members.front()}];
      }
    }
    return all;
  }

  /// Accepted operations must have happened, refused ones must not. Those without an answer may have.
  void count_answers() {
    using command = std::tuple<peer_id, orswot::action, std::uint64_t>;
    std::map<command, std::pair<std::size_t, std::size_t>> told; // number of accepted and of unknown results
    for (const auto& what : operations_) {
      auto& [yes, maybe] = told[{cluster_.id(what->on), what->what, what->value}];
      yes += what->answer.empty() ? 1u : 0u;
      // A write that failed may still have been stored.
      maybe += what->answer == "no answer" || what->answer == "StoreFailed" ? 1u : 0u;
      accepted_ += what->answer.empty() ? 1u : 0u;
    }
    for (const auto& [which, count] : happened_)
      told.try_emplace(which);
    for (const auto& [which, counts] : told) {
      const auto count = happened_[which];
      if (count < counts.first || count > counts.first + counts.second)
        complain(short_name(std::get<0>(which)) +
                 (std::get<1>(which) == orswot::action::add ? " add " : " remove ") +
                 std::to_string(std::get<2>(which)) + " happened " + std::to_string(count) + " times, " +
                 std::to_string(counts.first) + " accepted and " + std::to_string(counts.second) +
                 " unanswered");
    }
  }

  random_stream rng_;
  lab_nodes cluster_;
  std::vector<std::shared_ptr<asked>> operations_;
  std::map<std::tuple<peer_id, orswot::action, std::uint64_t>, std::size_t> happened_;
  std::set<std::uint64_t> values_[nodes];
  std::size_t members_ = 1;
  std::size_t accepted_ = 0;
  std::size_t breaks_ = 0;
  std::size_t down_ = nodes; ///< the crashed node; `nodes` = none
  duration back_at_{};
  duration next_actor_crash_ = 3s;
  std::string wait_;
  std::string wrong_;
  std::pair<digest, std::uint64_t> trace_{};
};

void run_seeds(std::uint64_t first, std::uint64_t count) {
  std::uint64_t last = first + count;
  if (const char* only = std::getenv("TROUPE_SIM_SEED")) {
    const auto seed = std::strtoull(only, nullptr, 10);
    if (seed < first || seed >= last)
      return;
    first = seed;
    last = seed + 1;
  }
  std::size_t accepted = 0;
  std::map<std::string, std::size_t> crashed;
  for (auto seed = first; seed < last; ++seed) {
    run one{seed};
    const auto wrong = one.go();
    if (!wrong.empty())
      FAIL_CHECK("seed " << seed << ": " << wrong << "replay: TROUPE_SIM_SEED=" << seed
                         << " build/ci/bin/sim_tests \"[cluster]\"");
    accepted += one.accepted();
    for (const auto& [kind, times] : one.sink().injected_by_kind())
      crashed[kind] += times;
  }
  // If most operations were refused, the schedule would prove nothing.
  CHECK(accepted > 10 * (last - first));
  if (last - first < 100)
    return;
  for (const std::string kind : {"a writer", "replica", "instance", "peers", "peer", "crypto", "the store"}) {
    INFO("crashes of " << kind);
    CHECK(crashed[kind] > 0);
  }
}

} // namespace

TEST_CASE("cluster: all nodes agree in the end with seeds 1 to 100", "[sim][cluster]") {
  run_seeds(1, 100);
}
TEST_CASE("cluster: all nodes agree in the end with seeds 101 to 200", "[sim][cluster]") {
  run_seeds(101, 100);
}
TEST_CASE("cluster: all nodes agree in the end with seeds 201 to 300", "[sim][cluster]") {
  run_seeds(201, 100);
}
TEST_CASE("cluster: all nodes agree in the end with seeds 301 to 400", "[sim][cluster]") {
  run_seeds(301, 100);
}
TEST_CASE("cluster: all nodes agree in the end with seeds 401 to 500", "[sim][cluster]") {
  run_seeds(401, 100);
}

TEST_CASE("cluster: the same seed gives the same trace", "[sim]") {
  run first{7};
  run again{7};
  CHECK(first.go().empty());
  CHECK(again.go().empty());
  CHECK(first.trace() == again.trace());
}

} // namespace cluster_test
