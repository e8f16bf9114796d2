// SPDX-License-Identifier: BSD-3-Clause
// Uses the embedding API as a program of 2271f87 does, with its include paths and its CMake target.
#include "actors/agreement/agreement_interface.hpp"
#include "actors/brb/operations.hpp"
#include "actors/datatype/data_type.hpp"
#include "actors/datatype/data_types.hpp"
#include "actors/runtime/message_kind.hpp"
#include "actors/runtime/shell/proxy.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "messages/codec/frame_writer.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/admin/admin_routes.hpp"
#include "node/admin/metrics_text.hpp"
#include "node/node.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <condition_variable>
#include <mutex>

namespace deprecated_api_test {

/// A message that is no plain struct.
class note {
public:
  explicit note(std::string text = {}) : text_(std::move(text)) {}
  const std::string& text() const { return text_; }

private:
  std::string text_;
};

} // namespace deprecated_api_test

template <>
inline constexpr std::string_view troupe::signal_name<deprecated_api_test::note> = "test.note";

namespace deprecated_api_test {
namespace {

using namespace troupe;
using namespace std::chrono_literals;
using numbers = std::set<std::uint64_t>;
using lines = std::vector<std::string>;
using messages = message_list<note>;

constexpr auto patience = 60s;
constexpr auto delivered = brb::answer_when::delivered;

std::unique_ptr<node> start(runtime& threads, node_config config = {}) {
  auto started = node::start(threads, {std::move(config), nullptr, nullptr});
  REQUIRE(started);
  return std::move(*started);
}

/// The error of a call, or "" if it succeeds.
std::string error_in(const std::function<void(node::answer<node::outcome>)>& call) {
  const auto outcome = ask<node::outcome>(call);
  return outcome ? "" : outcome.error().text;
}

std::vector<peer_status> peers_of(node& asked) {
  return ask<std::vector<peer_status>>([&](auto done) { asked.peers(done); });
}

bool gets_voters(node& asked, std::ptrdiff_t count) {
  return asked.wait_until(
    [&] { return std::ranges::count(peers_of(asked), true, &peer_status::voting) == count; }, patience);
}

bool gets_set(node& asked, const numbers& wanted) {
  return asked.wait_until([&] { return ask<numbers>([&](auto done) { asked.read(done); }) == wanted; },
                          patience);
}

void connect(node& from, node& to) {
  from.connect(to.listen_addresses().front(), [](const auto&) {});
  for (auto* each : {&from, &to})
    REQUIRE(each->wait_until([&] { return std::ranges::any_of(peers_of(*each), &peer_status::session); },
                             patience));
}

/// Lines that actors write and the test waits for.
class journal {
public:
  void add(std::string line) {
    const std::scoped_lock lock{mutex_};
    lines_.push_back(std::move(line));
    grown_.notify_all();
  }
  lines wait_for(std::size_t count) {
    std::unique_lock lock{mutex_};
    grown_.wait_for(lock, patience, [&] { return lines_.size() >= count; });
    return lines_;
  }

private:
  std::mutex mutex_;
  std::condition_variable grown_;
  lines lines_;
};

using listener = peer::subscriber::extend<takes<note>>;

listener::behavior_type listener_actor(listener::pointer, node_context, journal* heard) {
  return {[=](const peer::joined&) { heard->add("joined"); },
          [=](const peer::identified& event) { heard->add("identified " + event.told->agent_version); },
          [=](const peer::left&) { heard->add("left"); }, [=](const note& got) { heard->add(got.text()); }};
}

/// Has the handler of `identified` in the last place, which takes another path through CAF's check.
peer::subscriber::behavior_type counting_actor(peer::subscriber::pointer, node_context, journal* heard) {
  return {[=](const peer::joined&) { heard->add("joined"); }, [](const peer::left&) {},
          [=](const peer::identified&) { heard->add("identified"); }};
}

/// Overrides every function that data_type of 2271f87 has.
class constant final : public data_type {
public:
  std::unique_ptr<outlook> look_ahead(const peer_id&) const override { return nullptr; }
  void apply(const peer_id&, byte_view) override {}
  std::string read() const override { return "7"; }
  digest state() const override { return sha256(as_bytes(std::string_view{"own"})); }
  bytes save() const override { return {7}; }
  bool load(byte_view) override { return true; }
};

} // namespace

TEST_CASE("the methods of node form a group and change its set") {
  runtime threads;
  const auto first = start(threads);
  const auto second = start(threads);
  CHECK(first->type() == "orswot");
  CHECK(error_in([&](auto done) { first->add(1, done); }) == "NoGroup");
  connect(*second, *first);
  for (auto* each : {first.get(), second.get()})
    REQUIRE(error_in([&](auto done) { each->trust(first->self(), done); }).empty());
  REQUIRE(error_in([&](auto done) { first->join(second->self(), done); }).empty());
  REQUIRE(gets_voters(*first, 2));
  REQUIRE(gets_voters(*second, 2));

  CHECK(error_in([&](auto done) { first->add(1, done); }).empty());
  CHECK(error_in([&](auto done) { first->execute({"add", {"2"}}, done); }).empty());
  CHECK(ask<lines>([&](auto done) { first->execute_all({{"add", {"3"}}, {"fly", {}}}, done); }) ==
        lines{"", "UnknownAction"});
  REQUIRE(gets_set(*second, {1, 2, 3}));
  CHECK(error_in([&](auto done) { second->remove(2, done); }).empty());
  CHECK(gets_set(*first, {1, 3}));

  CHECK(error_in([&](auto done) { first->anti_entropy(second->self(), done); }).empty());
  CHECK(error_in([&](auto done) { first->retry(done); }).empty());
  CHECK(ask<std::string>([&](auto done) { first->dump(done); }).find(short_name(second->self())) !=
        std::string::npos);

  REQUIRE(error_in([&](auto done) { first->leave(second->self(), done); }).empty());
  REQUIRE(gets_voters(*first, 1));
  REQUIRE(error_in([&](auto done) { first->untrust(first->self(), done); }).empty());
  CHECK(gets_voters(*first, 0));
}

TEST_CASE("the members of node_config reach agreement") {
  runtime threads;
  node_config config;
  config.type = "register";
  config.batch_delay_ms = 20;
  const auto alone = start(threads, config);
  CHECK(alone->type() == "register");
  REQUIRE(error_in([&](auto done) { alone->trust(alone->self(), done); }).empty());
  REQUIRE(error_in([&](auto done) { alone->execute({"set", {"blue"}}, done, delivered); }).empty());
  const auto value =
    ask<expected<std::string, explained>>([&](auto done) { alone->ask_type({"get", {}}, done); });
  CHECK(value.value().find("blue") != std::string::npos);

  const auto refusal = [&](auto member, auto wrong) {
    node_config bad;
    bad.*member = wrong;
    const auto started = node::start(threads, {bad, nullptr, nullptr});
    return started ? "" : started.error().text;
  };
  constexpr std::uint64_t too_large = 1u << 30;
  for (const auto& [member, name] : {std::pair{&node_config::members_max, "members_max"},
                                     {&node_config::batch_operations, "batch_operations"},
                                     {&node_config::checkpoint_every, "checkpoint_every"},
                                     {&node_config::checkpoint_interval_s, "checkpoint_interval_s"},
                                     {&node_config::coded_send_min, "coded_send_min"},
                                     {&node_config::coded_send_members, "coded_send_members"}})
    CHECK(refusal(member, too_large).find(name) != std::string::npos);
  CHECK(refusal(&node_config::anti_entropy, "never").find("anti_entropy") != std::string::npos);
}

TEST_CASE("a node without join_consent does not join") {
  runtime threads;
  node_config config;
  config.join_consent = false;
  const auto sponsor = start(threads);
  const auto unwilling = start(threads, config);
  connect(*unwilling, *sponsor);
  for (auto* each : {sponsor.get(), unwilling.get()})
    REQUIRE(error_in([&](auto done) { each->trust(sponsor->self(), done); }).empty());
  CHECK(error_in([&](auto done) { sponsor->join(unwilling->self(), done); }) == "JoinWithoutConsent");
}

TEST_CASE("actors use a node through peers_actor and context") {
  journal heard;
  journal heard_late;
  journal frames;
  runtime threads;
  node_config named;
  named.agent_version = "other/1";
  const auto own = start(threads);
  const auto other = start(threads, named);
  const auto early = spawn(threads.actors(), own->context().named("early"), listener_actor, &heard);
  const auto late = spawn(threads.actors(), own->context().named("late"), counting_actor, &heard_late);
  post(early, note{"note"});
  post(own->peers_actor(), peer::subscribe{early});

  peer::lane_spec lane;
  lane.protocol = "/example/text/1";
  lane.sink = [&frames](const peer::received&, const frame_run& run) {
    for (const auto& item : run.items)
      frames.add(std::string{as_text(run.payload(item))});
    return true;
  };
  post(own->peers_actor(), lane);
  post(other->peers_actor(), lane);
  connect(*other, *own);
  CHECK(heard.wait_for(3) == lines{"note", "joined", "identified other/1"});
  post(own->peers_actor(), peer::subscribe{late});
  CHECK(heard_late.wait_for(2) == lines{"joined", "identified"});

  frame_writer writer;
  writer.append(1, as_bytes(std::string_view{"one"}));
  writer.append(1, as_bytes(std::string_view{"two"}));
  CHECK(writer.frames() == 2);
  post(own->peers_actor(), peer::send_frames{other->self(), lane.protocol, writer.take()});
  CHECK(writer.frames() == 0);
  CHECK(frames.wait_for(2) == lines{"one", "two"});

  spawn(threads.actors(), own->context().named("asker"), [&](caf::event_based_actor* self, node_context) {
    request(self, own->peers_actor(), patience, peer::list_peers{other->self()})
      .then([&](const peer::peer_list& list) { frames.add(to_base58(list.at(0).peer)); });
  });
  CHECK(frames.wait_for(3).back() == to_base58(other->self()));

  own->disconnect(other->self());
  CHECK(heard.wait_for(4).at(3) == "left");
  ask_to_stop(early);
  ask_to_stop(late);
}

TEST_CASE("64 subscribers hear of a peer without troupe's protocols, and one more does not") {
  constexpr std::size_t subscribers_max = 64;
  journal heard;
  journal refused;
  runtime threads;
  const auto own = start(threads);
  const auto foreign = start(threads);
  for (auto* each : {own.get(), foreign.get()})
    each->unmount(peer::session_protocol);
  std::vector<listener> subscribers;
  for (std::size_t i = 0; i <= subscribers_max; ++i) {
    auto* lines_to = i < subscribers_max ? &heard : &refused;
    subscribers.push_back(spawn(threads.actors(), own->context().named("ear"), listener_actor, lines_to));
    post(own->peers_actor(), peer::subscribe{subscribers.back()});
  }
  foreign->connect(own->listen_addresses().front(), [](const auto&) {});
  CHECK(heard.wait_for(subscribers_max).at(subscribers_max - 1).starts_with("identified"));
  foreign->stop();
  const auto all = heard.wait_for(2 * subscribers_max);
  CHECK(std::ranges::count(all, "left") == subscribers_max);
  CHECK(std::ranges::count(all, "joined") == 0);
  post(subscribers.back(), note{"last"});
  CHECK(refused.wait_for(1) == lines{"last"});
  for (const auto& each : subscribers)
    ask_to_stop(each);
}

TEST_CASE("a command that is lost in a restart has the error Restarting") {
  /// A node whose replica has ended.
  struct without_replica final : deprecated::node_methods {
    const node* real = nullptr;
    std::any handles;
    const service_links& links() const override { return real->links(); }
    const std::any* handles_of(std::string_view) const override { return &handles; }
  };
  runtime threads;
  const auto real = start(threads);
  const auto ended = spawn_proxy<brb::replica_handle>(threads.actors(), real->context().named("ended"));
  ask_to_stop(ended);
  without_replica host;
  host.real = real.get();
  host.handles = agreement::running{ended, "orswot", nullptr};
  CHECK(error_in([&](auto done) { host.add(1, done); }) == "Restarting");
  CHECK(ask<lines>([&](auto done) { host.execute_all({{"add", {"1"}}}, done); }) == lines{"Restarting"});
}

TEST_CASE("data types have a state") {
  CHECK(static_cast<const data_type&>(constant{}).state() == sha256(as_bytes(std::string_view{"own"})));
  const auto set = make_data_type("orswot").value();
  const auto empty = set->state();
  const auto source = key_pair::generate().id();
  set->apply(source, set->look_ahead(source)->prepare({"add", {"3"}}).value());
  CHECK(set->read() == "{3}");
  CHECK(set->state() != empty);
  CHECK(set->state() == sha256(set->save()));
  CHECK_FALSE(make_data_type("abacus"));
}

TEST_CASE("admin_routes serves its sources") {
  admin_sources sources;
  sources.ready = [] { return false; };
  sources.metrics = [](const auto& done) { done({{"apples", "in stock", metric::kind::gauge, {}, 4}}); };
  sources.peers = [](const auto& done) {
    peer_status voter;
    voter.voting = true;
    done({voter});
  };
  const auto get = [&](const std::string& path, const std::string& token = "") {
    const transport::http_handler serve = admin_routes(sources, token);
    return ask<transport::http_response>(
      [&](auto done) { serve(transport::http_request{"GET", path}, done); });
  };
  CHECK(get("/livez").status == 200);
  CHECK(get("/readyz").status == 503);
  CHECK(get("/metrics").body.find("\napples 4\n") != std::string::npos);
  CHECK(get("/api/v1/peers").body.find(R"("voting":true)") != std::string::npos);
  CHECK(get("/api/v1/peers", "secret").status == 401);
  CHECK(get("/statusz").status == 404);
}

TEST_CASE("a multiaddr tells the value of a component") {
  constexpr std::uint32_t tcp = 6;
  constexpr std::uint32_t ip6 = 41;
  const auto address = multiaddr::parse("/ip4/127.0.0.1/tcp/4001").value();
  CHECK(address.value_of(tcp) == "4001");
  CHECK_FALSE(address.value_of(ip6));
}

} // namespace deprecated_api_test
