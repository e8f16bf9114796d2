// SPDX-License-Identifier: BSD-3-Clause
// The replica actors of two nodes, with real keys: sessions over frames, crashes and restarts. A desk answers
// their tickets, and a peers actor passes their frames to the other node.
#include "actors/agreement/checkpoint/recovery.hpp"
#include "actors/agreement/replica_interface.hpp"
#include "actors/agreement/types/orswot.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "actors/store/memory_record_store.hpp"

#include "messages/codec/frame_writer.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

#include <caf/scoped_actor.hpp>

#include <cstring>
#include <set>
#include <utility>

namespace replica_actor_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

struct wires {
  std::map<std::pair<peer_id, std::string>, peer::lane_spec> lanes; ///< the lanes of each node
  std::size_t messages = 0;                                         ///< with one or more frames
  bool cut = false;
  caf::strong_actor_ptr last_sender; ///< of a frame
};

struct desk_state {
  std::vector<bytes> log;
  bool slow_disk = false; ///< writes are lost without an answer
  std::size_t writes = 0;
  std::size_t jobs = 0;
  caf::strong_actor_ptr replica; ///< the last one that wrote
};

using desk_handle = store::orders_handle::extend_with<crypto_handle>;

/// The promise log and the crypto worker of one node.
desk_handle::behavior_type desk_actor(self_ptr<desk_handle, int> self, node_context, key_pair key,
                                      desk_state* state) {
  return {[self, state](const persist_order& order) {
            ++state->writes;
            state->replica = caf::actor_cast<caf::strong_actor_ptr>(order.who);
            if (state->slow_disk)
              return;
            state->log.insert(state->log.end(), order.what.records.begin(), order.what.records.end());
            send(self, order.who, persisted{order.what.id, true});
          },
          [self, key, state](const crypto_order& order) {
            ++state->jobs;
            crypto_result result{order.what.id, {}, {}};
            for (const auto& one : order.what.checks)
              result.valid.push_back(verify_ed25519(one.signer, one.message, one.seal));
            for (const auto& one : order.what.to_sign)
              result.signatures.push_back(key.sign(one));
            send(self, order.who, result);
          },
          [](const store::record_order&) {},
          [](const store::supersede_order&) {},
          [](const verify_order&) {},
          [](const sign_order&) {}};
}

constexpr std::uint64_t poison = 666;
std::size_t applied = 0; ///< by all values of the type below

/// A set whose validation throws for one element.
class fragile_set : public data_type {
public:
  std::unique_ptr<outlook> look_ahead(const peer_id& source) const override {
    return std::make_unique<fragile_outlook>(set_.look_ahead(source));
  }
  void apply(const peer_id& source, byte_view operation) override {
    ++applied;
    set_.apply(source, operation);
  }
  std::string read() const override { return set_.read(); }
  bytes save() const override { return set_.save(); }
  bool load(byte_view saved) override { return set_.load(saved); }

private:
  struct fragile_outlook : outlook {
    explicit fragile_outlook(std::unique_ptr<outlook> of) : inner(std::move(of)) {}
    expected<bytes, std::string> prepare(const command& what) const override { return inner->prepare(what); }
    std::optional<std::string> admit(byte_view operation) override {
      if (orswot::decode(operation)->members.at(0) == poison)
        throw std::runtime_error{"poison"};
      return inner->admit(operation);
    }
    std::unique_ptr<outlook> inner;
  };
  orswot::replica set_;
};

peer::peers_handle::behavior_type peers_actor(self_ptr<peer::peers_handle, int> self, node_context,
                                              peer_id own, std::shared_ptr<wires> net,
                                              std::vector<std::string>* complaints) {
  return {[self, own, net](const peer::send_frames& order) {
            net->last_sender = self->current_sender();
            const auto lane = net->lanes.find({order.to, order.protocol});
            if (net->cut || lane == net->lanes.end())
              return;
            ++net->messages;
            REQUIRE(lane->second.sink(peer::received{own, nullptr}, frames_in(order.frames)));
          },
          [](const peer::lane_spec&) {},
          [](const peer::mount_protocol&) {},
          [](const peer::unmount&) {},
          [](const peer::subscribe&) {},
          [](const peer::watch_connections&) {},
          [](const peer::watch_trouble&) {},
          [](const peer::use_locator&) {},
          [](const peer::located&) {},
          [](const peer::connect&) {},
          [](const peer::configure&) {},
          [](const peer::reach&) {},
          [](const peer::disconnect&) {},
          [](const peer::protect&) {},
          [complaints](const peer::misbehaved& event) { complaints->push_back(event.what); },
          [](const peer::open_stream&) {},
          [](const peer::list_peers&) { return peer::peer_list{}; }};
}

struct node_under_test {
  node_under_test(stage& in, std::shared_ptr<wires> with, std::uint8_t seed, bool manual)
    : on(in), net(std::move(with)), key(key_pair::from_seed({seed})), name("n" + std::to_string(seed)) {
    options.self = key.id();
    options.network = "test";
    options.type.make = []() -> std::unique_ptr<data_type> { return std::make_unique<fragile_set>(); };
    options.manual_anti_entropy = manual;
    options.checkpoint_every = 0; // the test has no store for them
    start();
  }

  /// Starts from the promise log.
  void start() {
    store::opened_promises log;
    log.records = disk.log;
    store::memory_record_store no_checkpoint;
    std::vector<std::string> remarks;
    options.memory = brb::recover(log, no_checkpoint, options.type, options.network, remarks).value();
    const auto context = on.context(name);
    desk = spawn(on.system(), context.named("desk"), desk_actor, key, &disk);
    peers = spawn(on.system(), context.named("peers"), peers_actor, key.id(), net, &complaints);
    replica = spawn_proxy<brb::replica_handle>(on.system(), context.named("address"));
    supervisor_hooks hooks;
    hooks.blame = [this](const peer_id& peer, const std::string&) { blamed.push_back(peer); };
    const auto start_replica = [this](caf::actor_system&, const node_context& as) {
      return spawn_replica(as);
    };
    root =
      spawn_supervisor(on.system(), context, {}, {make_child({"replica"}, replica, start_replica)}, hooks);
    for (auto& lane : brb::replica_lanes(std::make_shared<const brb::agreement_options>(options), replica))
      net->lanes[{key.id(), lane.protocol}] = lane;
    on.run();
  }

  brb::replica_handle spawn_replica(const node_context& as) {
    const crypto_desk crypto{{{desk, nullptr}}, verify_ed25519};
    return brb::spawn_replica(on.system(), as, std::make_shared<const brb::agreement_options>(options),
                              {peers, crypto, desk, replica});
  }

  void stop() {
    on.stop(root, peers, desk);
    disk.replica = nullptr;
  }

  template <class Answer, class Question>
  std::optional<Answer> ask(Question question) {
    caf::scoped_actor self{on.system()};
    auto waiting = self->request(replica, 10s, std::move(question));
    on.run();
    REQUIRE(self->has_next_message());
    std::optional<Answer> result;
    waiting.receive([&](const Answer& answer) { result = answer; }, [](const caf::error&) {});
    return result;
  }

  template <class Command>
  std::string run(Command command) {
    return ask<brb::executed>(std::move(command)).value().errors.front();
  }
  std::string trust(const node_under_test& other) {
    return run(brb::change_members{{membership::change_kind::join, other.key.id()}, true});
  }
  std::string join(const node_under_test& other) {
    return run(brb::change_members{{membership::change_kind::join, other.key.id()}, false});
  }
  /// The result is set when the replica answers.
  std::shared_ptr<std::optional<std::string>> submit(std::uint64_t value,
                                                     brb::answer_when when = brb::answer_when::promised) {
    const auto result = std::make_shared<std::optional<std::string>>();
    post(replica, brb::make_execute({{"add", {std::to_string(value)}}}, when,
                                    [result](const brb::executed& done) { *result = done.errors.front(); }));
    on.run();
    return result;
  }
  std::string add(std::uint64_t value) { return submit(value)->value(); }
  std::string read() { return ask<brb::value_read>(brb::read_value{}).value().text.value(); }
  membership::view_ptr view() { return ask<brb::view_message>(brb::get_view{}).value().now; }
  std::size_t voters() { return view()->voters().size(); }

  /// This node's request for a slot.
  brb::frame request(std::uint64_t sequence, std::uint64_t value, bool forged = false) {
    const auto payload = orswot::encode({orswot::action::add, key.id(), sequence, {value}, {}});
    const brb::operation_header header{*view()->group, key.id(), sequence, view()->gen, sha256(payload), 1};
    const auto seal = forged ? signature{} : key.sign(brb::header_digest(options.network, header));
    return brb::encode(brb::send_message{header.gen, header, seal, payload});
  }
  void receive(const node_under_test& from, std::vector<brb::frame> frames) {
    post(replica, brb::frames_received{{from.key.id(), nullptr}, std::move(frames)});
    on.run();
  }

  stage& on;
  std::shared_ptr<wires> net;
  key_pair key;
  std::string name;
  brb::agreement_options options;
  desk_state disk;
  std::vector<std::string> complaints;
  std::vector<peer_id> blamed;
  desk_handle desk;
  peer::peers_handle peers;
  brb::replica_handle replica;
  supervisor_handle root;
};

struct pair_of_nodes {
  explicit pair_of_nodes(bool manual = true) : a(on, net, 1, manual), b(on, net, 2, manual) {}
  ~pair_of_nodes() {
    a.stop();
    b.stop();
    *net = {}; // addresses keep their actors alive
  }

  void form_group() {
    REQUIRE(a.trust(a).empty());
    REQUIRE(b.trust(a).empty());
    REQUIRE(a.join(b).empty());
    REQUIRE(b.run(brb::catch_up_from{a.key.id()}).empty());
    REQUIRE(a.voters() == 2);
    REQUIRE(b.voters() == 2);
  }

  void crash(const caf::strong_actor_ptr& victim) {
    caf::anon_send(caf::actor_cast<caf::actor>(victim),
                   caf::exit_msg{victim->address(), crash_error("injected", {})});
    on.run();
  }

  std::shared_ptr<wires> net = std::make_shared<wires>();
  stage on;
  node_under_test a;
  node_under_test b;
};

} // namespace

TEST_CASE("replica actor: two nodes run a complete session over frames", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  const auto actors = at.on.system().registry().running();
  REQUIRE(at.b.read() == "{}");
  REQUIRE(at.b.add(3).empty());
  REQUIRE(at.a.read() == "{3}");
  REQUIRE(at.b.read() == "{3}");
  CHECK(at.a.complaints.empty());
  CHECK(at.b.complaints.empty());
  at.net->last_sender = nullptr;
  CHECK(at.on.system().registry().running() == actors); // the instance has ended
}

TEST_CASE("replica actor: commands return the name of their error", "[actor][brb]") {
  pair_of_nodes at;
  REQUIRE(at.a.add(1) == "NoGroup");
  REQUIRE(at.a.join(at.b) == "NoMembers");
  REQUIRE(at.a.trust(at.a).empty());
  REQUIRE(at.a.join(at.a) == "JoinRequestForExistingMember");
}

TEST_CASE("replica actor: a new session starts anti-entropy unless that is manual", "[actor][brb]") {
  const bool manual = GENERATE(true, false);
  pair_of_nodes at(manual);
  REQUIRE(at.a.trust(at.a).empty());
  REQUIRE(at.b.trust(at.a).empty());
  REQUIRE(at.a.join(at.b).empty());
  post(at.b.replica, peer::joined{at.a.key.id(), {}});
  at.on.run();
  REQUIRE(at.b.voters() == (manual ? 1 : 2));
}

TEST_CASE("replica actor: lost requests are sent again", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.net->cut = true;
  REQUIRE(at.b.add(3).empty());
  at.on.pass(2s);
  REQUIRE(at.b.read() == "{}");
  at.net->cut = false;
  at.on.pass(10s);
  REQUIRE(at.a.read() == "{3}");
  REQUIRE(at.b.read() == "{3}");
}

TEST_CASE("replica actor: without a quorum a command times out, and happens later", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.net->cut = true;
  const auto first = at.b.submit(1, brb::answer_when::delivered);
  at.on.pass(2s);
  const auto second = at.b.submit(2, brb::answer_when::delivered);
  at.on.pass(brb::answer_timeout - 1s);
  CHECK(*first == brb::no_answer_in_time);
  CHECK_FALSE(*second);
  at.on.pass(2s);
  CHECK(*second == brb::no_answer_in_time);
  at.net->cut = false;
  at.on.pass(30s);
  CHECK(at.a.read() == "{1, 2}");
}

TEST_CASE("replica actor: a batch of frames takes one job, one write and one message back", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.on.pass(1s);
  std::vector<brb::frame> requests;
  for (std::uint64_t sequence = 1; sequence <= 8; ++sequence)
    requests.push_back(at.b.request(sequence, sequence));
  at.a.disk.jobs = at.a.disk.writes = at.net->messages = 0;
  at.a.receive(at.b, requests);
  CHECK(at.a.options.memory->of(at.b.key.id()).locks.size() == 8);
  CHECK(at.a.disk.jobs == 1);
  CHECK(at.a.disk.writes == 1);
  CHECK(at.net->messages == 1);
}

TEST_CASE("replica actor: a node that is stopped stores its last delivery, and continues", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  REQUIRE(at.b.add(3).empty());
  ask_to_stop(at.b.root);
  at.on.run();
  at.b.stop();
  at.net->cut = true;
  at.b.start();
  REQUIRE(at.b.voters() == 2);
  REQUIRE(at.b.read() == "{3}");
  at.net->cut = false;
  REQUIRE(at.b.add(4).empty());
  REQUIRE(at.a.read() == "{3, 4}");
}

TEST_CASE("replica actor: after a crash it continues from its memory within 50 ms", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  REQUIRE(at.b.add(1).empty());
  const auto before = applied;
  at.crash(at.b.disk.replica);
  at.on.pass(50ms);
  REQUIRE(at.b.read() == "{1}");
  CHECK(applied == before); // the value is not rebuilt, so its size does not matter
  REQUIRE(at.b.add(2).empty());
  CHECK(at.a.read() == "{1, 2}");
  CHECK(at.b.blamed.empty());
}

TEST_CASE("replica actor: the crash of an instance does not lose its operation", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.net->cut = true;
  REQUIRE(at.b.add(1).empty());
  at.net->cut = false;
  REQUIRE(at.net->last_sender != at.b.disk.replica);
  at.crash(at.net->last_sender);
  at.on.pass(50ms);
  CHECK(at.a.read() == "{1}");
  CHECK(at.b.read() == "{1}");
}

TEST_CASE("replica actor: an instance reports an echo that is malformed or forged", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.net->cut = true;
  REQUIRE(at.b.add(1).empty());
  auto header = at.b.options.memory->of(at.b.key.id()).locks.at(1)->header;
  at.b.receive(at.a, {brb::encode(brb::echo_message{header.gen, header, {}})});
  CHECK(at.b.complaints == std::vector<std::string>{"Signature"});
  header.operations = 0;
  at.b.receive(at.a, {brb::encode(brb::echo_message{header.gen, header, {}})});
  CHECK(at.b.complaints.size() == 2);
  CHECK(at.b.read() == "{}");
}

TEST_CASE("replica actor: a lock that was on its way to the disk in a crash still counts", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.b.disk.slow_disk = true;
  const auto first = at.b.submit(1);
  REQUIRE(at.a.read() == "{}");
  at.b.disk.slow_disk = false;
  at.crash(at.b.disk.replica);
  CHECK(*first == brb::replica_restarted);
  CHECK(at.b.add(5) == brb::replica_restarted); // while it is down
  at.on.pass(50ms);
  REQUIRE(at.b.add(2).empty());
  CHECK(at.a.read() == "{1, 2}");
  CHECK(at.a.complaints.empty());
}

TEST_CASE("replica actor: a crash by a peer's request is charged to it, however often", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  REQUIRE(at.a.add(1).empty());
  for (int i = 0; i < 10; ++i) // more than its supervisor would allow otherwise
    at.a.receive(at.b, {at.b.request(1, poison)});
  CHECK(at.a.blamed == std::vector(10, at.b.key.id()));
  REQUIRE(at.a.add(2).empty()); // no time has passed
  CHECK(at.b.read() == "{1, 2}");
}

TEST_CASE("replica actor: a crash by our own command fails it at once, and blames nobody", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  CHECK(at.a.add(poison) == brb::replica_restarted);
  at.on.pass(50ms);
  CHECK(at.a.blamed.empty());
  REQUIRE(at.a.add(2).empty());
  CHECK(at.b.read() == "{2}");
}

TEST_CASE("replica actor: a second one does not touch the memory while the first runs", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  bool ended = false;
  const auto second = at.a.spawn_replica(at.on.context("second"));
  second->attach_functor([&] { ended = true; });
  at.on.run();
  CHECK(ended);
  CHECK(at.a.options.memory->in_use);
  CHECK(at.a.add(1).empty());
}

TEST_CASE("replica actor: as the last owner of its memory, it gives up its claim before it frees the memory",
          "[actor][brb]") {
  std::optional<bool> was_freed_in_use;
  pair_of_nodes at;
  at.on.stop(at.a.root);
  const auto kept = at.a.options.memory;
  REQUIRE_FALSE(kept->in_use);
  at.a.options.memory = {kept.get(), [&](brb::replica_memory* memory) { was_freed_in_use = memory->in_use; }};
  const auto last = at.a.spawn_replica(at.on.context("last"));
  at.a.options.memory = nullptr;
  at.on.run();
  REQUIRE(kept->in_use);
  at.on.stop(last);
  CHECK(was_freed_in_use == std::optional{false});
}

TEST_CASE("replica actor: a peer that forges a signature is reported", "[actor][brb]") {
  pair_of_nodes at;
  at.form_group();
  at.a.receive(at.b, {at.b.request(1, 1, true)});
  REQUIRE(at.a.complaints == std::vector<std::string>{"Signature"});
}

TEST_CASE("replica actor: its lane refuses a frame that is no valid FlatBuffer", "[actor][brb]") {
  pair_of_nodes at;
  const auto& lane = at.net->lanes.at({at.a.key.id(), brb::protocol_id});
  const bytes garbage(16, 0xff);
  CHECK_FALSE(
    lane.sink({at.b.key.id(), nullptr}, frames_in(single_frame(frame_type_v<wire::BrbSend>, garbage))));
}

} // namespace replica_actor_test
