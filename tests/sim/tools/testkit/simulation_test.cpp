// SPDX-License-Identifier: BSD-3-Clause
// The test kit for programs that embed troupe: nodes with a service of the test, their disks, and each fault.
#include <troupe/agreement.hpp>
#include <troupe/data_type.hpp>
#include <troupe/service.hpp>
#include <troupe/test.hpp>

#include <catch2/catch.hpp>

#include <algorithm>
#include <sstream>

namespace simulation_test {

using namespace troupe;
using namespace std::chrono_literals;
using test::fault;
using test::simulation;
using elements = expected<std::set<std::uint64_t>, explained>;

namespace {

const std::string protocol = "/test/mail/1";

/// The texts that a node has got, and how often it has started.
struct mail {
  std::shared_ptr<std::vector<std::string>> got = std::make_shared<std::vector<std::string>>();
  std::uint64_t starts = 0;
};

/// Without actors: in a simulation there is only one thread. Counts its starts on the disk.
service mail_service() {
  return {"mail", {}, [](const service_links& links, const auto&, stored_state& stored) {
            const auto key = to_bytes(as_bytes("mail/starts"));
            mail own;
            if (const auto before = stored.records->read(key).value())
              own.starts = before->size();
            post(links.store, store::record_order{{{key, bytes(++own.starts)}}, true});
            service_parts parts;
            parts.save = save_json([] { return "{}"; });
            const auto receive = [own](const peer::received&, const frame_run& run) {
              for (const auto& item : run.items) {
                const auto text = as_text(run.payload(item));
                if (text == "bad")
                  return false;
                if (text == "crash")
                  throw std::runtime_error{"a bug"};
                own.got->emplace_back(text);
              }
              return true;
            };
            parts.lanes.push_back({.protocol = protocol, .sink = receive});
            parts.handles = own;
            return parts;
          }};
}

mail mail_of(const simulation::node& on) {
  return std::any_cast<mail>(*on.handles_of("mail"));
}

void write(const simulation::node& from, const simulation::node& to, std::string_view text) {
  post(from.links().peers, peer::send_frames{to.self(), protocol, single_frame(1, as_bytes(text))});
}

/// `count` connected nodes.
void add_nodes(simulation& to, int count) {
  while (count-- > 0)
    to.add_node({.services = {mail_service()}});
  to.connect_all();
  to.run_for(1s);
}

/// One stroke for each command. The planted bug: it loses a stroke when it is loaded.
template <bool HasBug>
class strokes final : public simple_data_type {
public:
  bool knows(const command& what) const override { return what.action == "count"; }
  void carry_out(const peer_id&, const command&) override { all_ += '|'; }
  std::string read() const override { return all_; }
  bool load(byte_view saved) override {
    all_ = as_text(saved);
    if (HasBug && !all_.empty())
      all_.pop_back();
    return true;
  }

private:
  std::string all_;
};

template <class Name>
concept names_a_type = requires(Name name) { data_type_named<strokes<false>>(name); };
static_assert(!names_a_type<std::string> && !names_a_type<std::string_view>, "the name would dangle");

bool all_read(simulation& world, const std::string& wanted) {
  return std::ranges::all_of(world.nodes(), [&](const auto& each) {
    const agreement::group group{each};
    return world.ask<expected<std::string, explained>>([&](auto done) { group.ask({"read"}, done); })
             .value_or("") == wanted;
  });
}

} // namespace

TEST_CASE("test kit: nodes run a service of the test and keep its disk", "[sim][testkit]") {
  simulation world{1};
  add_nodes(world, 2);
  const auto& a = world.nodes()[0];
  const auto& b = world.nodes()[1];
  CHECK(a.name() == "n1");
  write(a, b, "hello");
  world.eventually(1s, [&] { return *mail_of(b).got == std::vector<std::string>{"hello"}; });
  CHECK(mail_of(b).starts == 1);

  b.crash();
  CHECK_FALSE(b.up());
  CHECK_THROWS_AS(b.links(), std::logic_error);
  b.start();
  CHECK(mail_of(b).starts == 2);
  CHECK(mail_of(b).got->empty());
  world.run_for(5s);
  write(a, b, "again");
  world.eventually(1min, [&] { return !mail_of(b).got->empty(); });
}

TEST_CASE("test kit: classes for embedders work, and ask() waits for their answers", "[sim][testkit]") {
  simulation world{2};
  const auto& node = world.add_node();
  const agreement::group group{node};
  using outcome = agreement::group::outcome;
  CHECK(world.ask<outcome>([&](auto done) { group.trust(node.self(), done); }));
  CHECK(world.ask<outcome>([&](auto done) { group.add(3, done, brb::answer_when::delivered); }));
  CHECK(world.ask<elements>([&](auto done) { group.read(done); }).value() == std::set<std::uint64_t>{3});
  CHECK_THROWS_WITH(world.ask<int>([](const auto&) {}, 1s), Catch::Contains("simulation_test.cpp"));
  CHECK(world.now() > 1s);
}

TEST_CASE("test kit: nodes run with settings, also without agreement", "[sim][testkit]") {
  simulation world{3};
  const auto& none = world.add_node({.settings = {{"agreement.type", std::string{"none"}}}});
  CHECK_FALSE(none.handles_of("agreement"));
  CHECK_FALSE(world.ask<elements>([&](auto done) { agreement::group{none}.read(done); }).has_value());
  CHECK_THROWS_WITH(world.form_group(), Catch::Contains("without agreement"));
  const auto& other = world.add_node({.settings = {{"agreement.type", std::string{"register"}}}});
  CHECK(agreement::group{other}.type() == "register");
  other.crash();
  other.start();
  CHECK(agreement::group{other}.type() == "register");
  CHECK_THROWS_WITH(world.add_node({.settings = {{"mail.size", true}}}), Catch::Contains("mail.size"));
  CHECK_THROWS_WITH(world.add_node({.services = {mail_service(), mail_service()}}),
                    Catch::Contains("called mail"));
  const service refuses{
    "refuses", {}, [](const auto&, const auto&, auto&) { return unexpected(explained{"it is Monday"}); }};
  CHECK_THROWS_WITH(world.add_node({.services = {refuses}}), Catch::Contains("does not start: it is Monday"));
}

TEST_CASE("test kit: a faulty node changes, drops and repeats frames", "[sim][testkit]") {
  simulation world{4};
  add_nodes(world, 3);
  const auto& liar = world.nodes()[0];
  const auto& second = world.nodes()[1];
  const auto& third = world.nodes()[2];
  liar.change_frames(protocol, [&](const peer_id& to, const test::frame& sent) {
    CHECK(sent.type == 1);
    const test::frame other{1, to_bytes(as_bytes("no"))};
    return to == second.self() ? std::vector{other, other} : std::vector<test::frame>{};
  });
  for (const auto* to : {&second, &third}) {
    write(liar, *to, "yes");
    write(*to, liar, "yes");
  }
  world.run_for(1s);
  CHECK(*mail_of(second).got == std::vector<std::string>{"no", "no"});
  CHECK(mail_of(third).got->empty());
  CHECK(*mail_of(liar).got == std::vector<std::string>{"yes", "yes"});

  liar.change_frames(protocol, nullptr);
  write(liar, third, "yes");
  world.eventually(1s, [&] { return *mail_of(third).got == std::vector<std::string>{"yes"}; });
}

TEST_CASE("test kit: each fault passes", "[sim][testkit]") {
  const auto kind =
    GENERATE(fault::crash, fault::power_failure, fault::pause, fault::disk_full, fault::partition, fault::cut,
             fault::lost_connection, fault::slow_link, fault::actor_crash);
  INFO("kind " << static_cast<int>(kind));
  simulation world{5};
  add_nodes(world, 3);
  world.faults({{.what = kind, .at = 1s, .lasts = 5s, .nodes = {0, 1}, .delay = 3s}});
  world.run_for(2s);
  const auto& from = world.nodes()[0];
  const auto& to = world.nodes()[1];
  CHECK((from.up() && to.up()) == (kind != fault::crash && kind != fault::power_failure));
  CHECK(world.story().find("fault: ") != std::string::npos);
  if (from.up() && to.up()) {
    write(from, to, "early");
    world.run_for(1s);
    // A pause or partition of both does not separate them.
    const bool late = kind == fault::cut || kind == fault::slow_link;
    if (late || kind == fault::disk_full)
      CHECK(mail_of(to).got->empty() == late);
  }
  world.heal();
  world.run_for(1min);
  for (const auto& each : world.nodes())
    CHECK(each.up());
  write(from, to, "late");
  world.eventually(10s, [&] { return std::ranges::count(*mail_of(to).got, "late") == 1; });
}

TEST_CASE("test kit: a partition separates exactly the given nodes", "[sim][testkit]") {
  simulation world{6};
  add_nodes(world, 4);
  world.faults({{.what = fault::partition, .at = 0s, .lasts = 2s, .nodes = {3}}});
  world.run_for(100ms);
  write(world.nodes()[0], world.nodes()[3], "a");
  write(world.nodes()[0], world.nodes()[1], "a");
  world.run_for(1s);
  CHECK(mail_of(world.nodes()[3]).got->empty());
  CHECK(mail_of(world.nodes()[1]).got->size() == 1);
  world.eventually(1min, [&] { return mail_of(world.nodes()[3]).got->size() == 1; });
  CHECK_THROWS_AS(world.faults({{.what = fault::pause, .nodes = {4}}}), std::invalid_argument);
  CHECK_THROWS_AS(world.faults({{.what = fault::pause, .every = 0s}}), std::invalid_argument);
}

TEST_CASE("test kit: a crash that no fault has caused fails the test", "[sim][testkit]") {
  simulation world{7};
  add_nodes(world, 2);
  write(world.nodes()[0], world.nodes()[1], "bad"); // refused, which is no crash
  world.run_for(1s);
  write(world.nodes()[1], world.nodes()[0], "crash");
  CHECK_THROWS_WITH(world.run_for(1s), Catch::Contains("a bug"));
}

TEST_CASE("test kit: it finds a bug that was planted in a data type", "[sim][testkit]") {
  const bool has_bug = GENERATE(false, true);
  const auto type =
    has_bug ? data_type_named<strokes<true>>("strokes") : data_type_named<strokes<false>>("strokes");
  simulation world{8};
  for (int i = 0; i < 4; ++i)
    world.add_node({.data_type = type});
  world.form_group();
  for (const auto& each : world.nodes()) {
    const agreement::group group{each};
    REQUIRE(world.ask<agreement::group::outcome>([&](auto done) { group.execute({"count"}, done); }));
  }
  const auto restart_and_compare = [&] {
    world.run_for(30s); // until there is a checkpoint
    for (const auto& each : world.nodes())
      each.crash();
    world.heal();
    world.eventually(10s, [&] { return all_read(world, "||||"); });
  };
  if (has_bug)
    CHECK_THROWS_AS(restart_and_compare(), std::runtime_error);
  else
    CHECK_NOTHROW(restart_and_compare());
}

TEST_CASE("test kit: actors of two nodes crash at the same time", "[sim][testkit]") {
  simulation world{9};
  add_nodes(world, 2);
  world.faults({{.what = fault::actor_crash, .at = 0s, .nodes = {0}},
                {.what = fault::actor_crash, .at = 0s, .nodes = {1}}});
  world.run_for(10ms);
  write(world.nodes()[0], world.nodes()[1], "a"); // only actors with a message crash
  write(world.nodes()[1], world.nodes()[0], "a");
  world.run_for(5s);
  std::set<std::string> hit;
  std::istringstream story{world.story()};
  for (std::string line; std::getline(story, line);)
    if (line.find(" ended: ") != std::string::npos)
      hit.insert(line.substr(line.find(" s: ") + 4, 2));
  INFO(world.story());
  CHECK(hit == std::set<std::string>{"n1", "n2"});
}

} // namespace simulation_test
