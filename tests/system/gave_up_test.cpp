// SPDX-License-Identifier: BSD-3-Clause
// A node whose parts fail again and again gives up. The program that started or embeds it gets the reason,
// and the node is no longer ready.
#include "actors/runtime/shell/clock.hpp"
#include "node/node.hpp"
#include "node/tree/node_tree.hpp"
#include "transport/http/http_client.hpp"

#include <catch2/catch.hpp>
#include <troupe/agreement.hpp>
#include <troupe/api.hpp>
#include <troupe/broadcast.hpp>
#include <troupe/chunks.hpp>
#include <troupe/files.hpp>
#include <troupe/overlay.hpp>
#include <troupe/pubsub.hpp>
#include <troupe/stream.hpp>

#include <future>
#include <stdexcept>

namespace gave_up_test {

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Throws in every actor that writes a line with this text.
class breaking_sink final : public log_sink {
public:
  explicit breaking_sink(std::string text) : text_(std::move(text)) {}
  bool wants(log_level level) const override { return level != log_level::off; }
  void write(log_level, std::string_view, time_point, std::string_view line) override {
    if (line.find(text_) != std::string_view::npos && !line.starts_with("crashed"))
      throw std::runtime_error{"it broke"};
  }

private:
  std::string text_;
};

/// A tree in which only the store is started.
node_handles tree_with(runtime& on, std::function<caf::strong_actor_ptr()> start_store) {
  auto& system = on.actors();
  const node_context context{make_system_clock(system), nullptr, random_stream{1}, "n"};
  auto links = make_links(system, context, {}, "test", {});
  const child store{{"store"}, [=](auto&, const auto&) { return start_store(); }, {}};
  const auto front = spawn_front(system, context, links.peers,
                                 std::make_shared<address_table>(peer_id{}, multiaddr{}), nullptr);
  return {spawn_supervisor(system, context, {}, {store}), std::move(links), front, {}};
}

/// A node that has given up.
struct broken_node {
  broken_node() {
    auto why = said.get_future();
    for (int i = 0; i < 1000 && why.wait_for(10ms) != std::future_status::ready; ++i)
      self->connect(self->listen_addresses().front(), [](const node::outcome&) {});
    REQUIRE_FALSE(self->ready());
  }

  std::promise<void> said;
  runtime shared{1};
  std::unique_ptr<node> self =
    node::start(shared, {.log = std::make_shared<breaking_sink>("connect to ourselves"),
                         .gave_up = [this](const std::string&) { said.set_value(); }})
      .value();
};

/// The error that the callback gets.
template <class Call>
std::string error_from(Call call) {
  const auto told = std::make_shared<std::promise<std::string>>();
  auto waiting = told->get_future();
  call([told](const auto& result) { told->set_value(result ? "no error" : result.error().text); });
  return waiting.wait_for(20s) == std::future_status::ready ? waiting.get() : "no answer";
}

} // namespace

TEST_CASE("node: after it has given up, every call says so", "[system][node]") {
  const broken_node broken;
  auto& self = *broken.self;
  const std::string why =
    "the supervisor has given up: more than 3 restarts in 5 s, the last of peers: it broke";
  CHECK(error_from([&](auto done) { self.connect(self.listen_addresses().front(), done); }) == why);
  CHECK(error_from([&](auto done) { self.ping(self.self(), done); }) == why);
  CHECK(error_from([&](auto done) { agreement::group{self}.add(1, done); }) == why);
  CHECK(error_from([&](auto done) { agreement::group{self}.read(done); }) == why);
  CHECK(error_from([&](auto done) { broadcast::messenger{self}.broadcast(as_bytes("a"), done); }) == why);
  CHECK(error_from([&](auto done) { pubsub::topics{self}.publish("a", as_bytes("a"), done); }) == why);
  CHECK(error_from([&](auto done) { overlay::nodes{self}.view(done); }) == why);
  CHECK(error_from([&](auto done) { blocks::files{self}.list(done); }) == why);
  CHECK(error_from([&](auto done) { chunks::files{self}.find({}, done); }) == why);
}

TEST_CASE("node: after it has given up, streams are closed and not forgotten", "[system][node]") {
  const broken_node broken;
  int closed = 0;
  peer::stream_events events;
  events.closed = [&](transport::transport_errc) { ++closed; };
  post(broken.self->links().peers, peer::open_stream_to(broken.self->self(), {}, {"/mine/1"}, events));
  CHECK(closed == 1);
}

TEST_CASE("node: after it has given up, routes answer 503", "[system][node]") {
  broken_node broken;
  const auto pass_on = [](const http_request&, const http_reply&) {}; // as to an actor that is down
  const auto fail = [](const http_request&, const http_reply&) { throw std::runtime_error{"it broke"}; };
  const auto api =
    api_server::start(broken.shared, {broken.self.get()},
                      {.address = "127.0.0.1:0", .routes = {{"/own", pass_on}, {"/throws", fail}}})
      .value();
  const auto at =
    transport::parse_http_address(api->url().substr(std::string_view{"http://"}.size())).value();
  const auto check = [&](const http_request& request, const std::string& text) {
    CAPTURE(request.path);
    const auto answer = transport::http_fetch(at, request, 30s).value_or(http_response{0});
    CHECK(answer.status == 503);
    CHECK_THAT(answer.body, Catch::Contains(text));
  };
  for (const std::string name : {"agreement/value", "pubsub", "overlay", "blocks", "chunks"})
    check({"GET", "/api/v1/" + name}, "has given up");
  check({"GET", "/own"}, "without an answer");
  CHECK(transport::http_fetch(at, {"GET", "/throws"}, 30s).value().status == 500);
}

TEST_CASE("node: when a part fails too often it reports why and is no longer ready", "[system][node]") {
  std::promise<std::string> said;
  auto why = said.get_future();
  runtime shared{1};
  const auto made =
    node::start(shared, {node_config{}, std::make_shared<breaking_sink>("connect to ourselves"), nullptr,
                         [&](const std::string& text) { said.set_value(text); }});
  REQUIRE(made);
  auto& running = **made;
  REQUIRE(running.ready());
  // Each crashes the peers actor. Those that arrive while it is down have no effect.
  for (int i = 0; i < 1000 && why.wait_for(10ms) != std::future_status::ready; ++i)
    running.connect(running.listen_addresses().front(), [](const node::outcome&) {});
  REQUIRE(why.wait_for(0s) == std::future_status::ready);
  REQUIRE(why.get() == "more than 3 restarts in 5 s, the last of peers: it broke");
  REQUIRE_FALSE(running.ready());
}

TEST_CASE("node: it reports a service whose supervisor has given up, and goes on", "[system][node]") {
  using fragile = handle<takes<int>>;
  fragile address;
  const auto make = [&](const service_links& links, const section_values&, stored_state&) {
    address = spawn_proxy<fragile>(*links.system, links.context);
    const auto behaviour = [](fragile::pointer, node_context) -> fragile::behavior_type {
      return {[](int) { throw std::runtime_error{"it broke"}; }};
    };
    service_parts parts{.save = save_json([] { return "{}"; })};
    parts.children = {make_child({"worker"}, address, [=](caf::actor_system& on, const node_context& as) {
      return spawn(on, as, behaviour);
    })};
    parts.supervision = {.intensity = 0};
    return std::optional{parts};
  };
  std::promise<std::string> said;
  runtime shared{1};
  const auto tell = [&](const std::string& name, const std::string& why) {
    said.set_value(name + ": " + why);
  };
  const auto self =
    node::start(shared, {.services = {{.name = "mine", .make = make}}, .service_gave_up = tell}).value();
  post(std::exchange(address, {}), 1);
  auto told = said.get_future();
  REQUIRE(told.wait_for(30s) == std::future_status::ready);
  CHECK(told.get() == "mine: more than 0 restarts in 5 s, the last of worker: it broke");
  CHECK(self->ready());
}

TEST_CASE("node: one that cannot start reports why", "[system][node]") {
  runtime shared{1};
  const auto failing =
    tree_with(shared, []() -> caf::strong_actor_ptr { throw std::runtime_error{"no thread"}; });
  REQUIRE(await_tree(failing, 30s).error().text ==
          "more than 3 restarts in 5 s, the last of store: no thread");
  REQUIRE(stop_tree(failing, 1s));
  const auto silent = tree_with(shared, []() { return caf::strong_actor_ptr{}; });
  REQUIRE(await_tree(silent, 0s).error().text == "its actors do not answer within 0 s");
  REQUIRE(stop_tree(silent, 5s));
}

} // namespace gave_up_test
