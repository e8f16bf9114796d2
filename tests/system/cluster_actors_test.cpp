// SPDX-License-Identifier: BSD-3-Clause
// A worker within a program of its own, and those who call its actors from C++.
#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/packets.hpp"
#include "actors/durable/leases/cluster_interface.hpp"
#include "actors/durable/store/embedded_store.hpp"
#include "actors/runtime/shell/clock.hpp"
#include "node/cluster/cluster_client.hpp"
#include "node/cluster/cluster_file.hpp"
#include "node/cluster/gateway_actor.hpp"
#include "node/cluster/worker.hpp"
#include "probe_generated.h"
#include "tools/lab/processes/link_proxy.hpp"
#include "tools/process/child_process.hpp"
#include "transport/tls/cluster_socket.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_future.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/io/basp/header.hpp>
#include <caf/scoped_actor.hpp>
#include <catch2/catch.hpp>

#include <atomic>
#include <list>
#include <thread>

#include <poll.h>

namespace cluster_actors_test {

namespace basp = caf::io::basp;
using namespace troupe;
using namespace std::chrono_literals;
using boost::asio::use_future;
using boost::asio::ip::tcp;
using probe::NoteT;

struct adder {
  static constexpr auto kind = "adder";
  using takes = durable::messages<NoteT>;
  NoteT state;

  NoteT on(const NoteT& note, durable::turn&) { return {note.text, state.number += note.number}; }
};
struct unknown_adder : adder {
  static constexpr auto kind = "unknown";
};

struct logging_adder : adder {
  static constexpr auto kind = "logging";
  static constexpr durable::stored_log<NoteT> notes{"notes"};
  static constexpr durable::index by_sum{"sum", &NoteT::number};
  using keeps = durable::collections<notes, by_sum>;

  void on(const NoteT& note, durable::turn& current) { current[notes].append(adder::on(note, current)); }
};

/// Sleeps for as many milliseconds as its note says.
struct sleeper {
  static constexpr auto kind = "sleeper";
  using takes = durable::messages<NoteT>;
  static durable::waits<NoteT> on(NoteT note, durable::flow<sleeper>& flow) {
    try {
      co_await flow.sleep(note.number * 1ms);
    } catch (const durable::cancelled&) {
      note.text = "cancelled";
    }
    co_return note;
  }
};

struct one_worker {
  one_worker() {
    REQUIRE(cluster::make_cluster(folder.path(), 0, 1));
    cluster::worker::options options{folder.path(), "worker-1", {}, {}, nullptr, [](const std::string&) {}};
    options.store = cluster::embedded_store;
    options.kinds = durable::kinds<adder, logging_adder, sleeper>;
    worker = cluster::worker::start(there, options).value();
    client = cluster::client::connect(here, folder.path() + "/certificates",
                                      "127.0.0.1:1," + worker->addresses().front())
               .value();
  }

  /// Opens a plain connection to the worker's port.
  tcp::socket dial(const char* from = "127.0.0.1") {
    tcp::socket made{io, {boost::asio::ip::make_address(from), 0}};
    made.connect({boost::asio::ip::address_v4::loopback(),
                  transport::parse_http_address(worker->addresses().front()).value().port});
    return made;
  }

  boost::asio::io_context io;
  temporary_directory folder;
  runtime there{2, cluster::configure};
  runtime here{2, cluster::configure};
  std::unique_ptr<cluster::worker> worker;
  std::unique_ptr<cluster::client> client;
};

bool sees(tcp::socket& socket, short event, int within_ms) {
  pollfd watched{socket.native_handle(), event, 0};
  return ::poll(&watched, 1, within_ms) == 1;
}

/// Whether the worker has closed its descriptor: only a closed socket answers new data with a reset.
bool is_reset(tcp::socket& socket) {
  socket.send(boost::asio::buffer("x", 1));
  return sees(socket, POLLERR, 30'000);
}

TEST_CASE("cluster: a client, a worker and its whole nodes call the same actors",
          "[system][cluster][durable]") {
  one_worker now;
  const auto add_one = [](const durable::actors& actors) {
    return actors.at<adder>("a").ask(NoteT{"", 1}, 60s, use_future).get();
  };
  const auto whole =
    node::start(now.there, {.services = {durable::cluster_member{*now.worker->own_node()}.lend()}}).value();
  const auto remote = now.client->actors();
  CHECK(add_one(remote).value().number == 1);
  CHECK(add_one(durable::actors{*now.worker->own_node()}).value().number == 2);
  CHECK(add_one(durable::actors{*whole}).value().number == 3);
  CHECK(remote.at<unknown_adder>("a").ask(NoteT{}, 60s, use_future).get().error().code ==
        durable::call_errc::not_found);
  now.client.reset();
  CHECK_FALSE(add_one(remote).error().may_have_happened());
}

TEST_CASE("cluster: a client connects although a heartbeat is due before the first answer",
          "[system][cluster][durable]") {
  const one_worker now;
  lab::link_proxy link{transport::parse_http_address(now.worker->addresses().front()).value().port};
  link.set({.delay = 550ms}); // A round trip then takes longer than the pause between two heartbeats.
  runtime far{2, cluster::configure};
  const auto client = cluster::client::connect(far, now.folder.path() + "/certificates",
                                               "127.0.0.1:" + std::to_string(link.port()));
  INFO((client ? "" : client.error().text));
  CHECK(client.has_value());
}

TEST_CASE("cluster: a worker closes a connection on which nothing is sent", "[system][cluster][durable]") {
  one_worker now;
  auto silent = now.dial();
  CHECK_FALSE(sees(silent, POLLRDHUP, 3'000)); // A handshake over a slow link needs this time.
  REQUIRE(sees(silent, POLLRDHUP, 30'000));
  CHECK(is_reset(silent));
  CHECK(now.client->actors().at<adder>("a").ask(NoteT{"", 1}, 60s, use_future).get().has_value());
}

TEST_CASE("cluster: a worker keeps at most 256 unfinished handshakes, and closes those of a flood first",
          "[system][cluster][durable]") {
  one_worker now;
  auto slow = now.dial("127.0.0.2");
  std::vector<tcp::socket> flood;
  while (flood.size() < 300)
    flood.push_back(now.dial());
  // Wait only 3 s. After 5 s the worker closes every silent connection, and the test would prove nothing.
  REQUIRE(sees(flood[44], POLLRDHUP, 3'000));
  CHECK_FALSE(sees(flood[45], POLLRDHUP, 0));
  CHECK_FALSE(sees(slow, POLLRDHUP, 0));
  CHECK(std::all_of(flood.begin(), flood.begin() + 45, is_reset));

  runtime other{2, cluster::configure};
  const auto newcomer =
    cluster::client::connect(other, now.folder.path() + "/certificates", now.worker->addresses().front());
  REQUIRE(newcomer.has_value());
  CHECK((*newcomer)->actors().at<adder>("a").ask(NoteT{"", 1}, 60s, use_future).get().has_value());
}

/// An extra connection that sends the client's handshake, so the worker takes it for one of the client's.
/// Nobody reads this connection, so an answer that the worker sends on it is lost.
class spare_connection {
public:
  explicit spare_connection(one_worker& now)
    : client_id_(now.here.actors().node()), socket_(now.dial()),
      secured_(credentials_of(now), socket_.native_handle(), false) {
    socket_.non_blocking(true);
    socket_.set_option(tcp::no_delay{true}); // A delayed greeting would change who has spoken last.
    REQUIRE(secured_.finish_handshake(30s));
  }

  void greet(std::uint8_t flags = 0) {
    std::vector<char> sender;
    REQUIRE_FALSE(caf::binary_serializer{nullptr, sender}(client_id_));
    basp::header header{
      basp::message_type::client_handshake, flags, static_cast<std::uint32_t>(sender.size()), 0, 0, 0};
    std::vector<char> greeting;
    REQUIRE_FALSE(caf::binary_serializer{nullptr, greeting}(header));
    greeting.insert(greeting.end(), sender.begin(), sender.end());
    send(greeting);
  }
  void send(const std::vector<char>& data) {
    std::size_t written = 0;
    REQUIRE(secured_.write({reinterpret_cast<const std::uint8_t*>(data.data()), data.size()}, written));
    REQUIRE(written == data.size());
  }
  void hang_up() { socket_.shutdown(tcp::socket::shutdown_send); }
  bool is_closed_by_worker(int within_ms) { return sees(socket_, POLLRDHUP, within_ms); }

private:
  static std::shared_ptr<const transport::tls::cluster_credentials> credentials_of(const one_worker& now) {
    const auto accepts_all = [](auto) { return true; };
    return transport::tls::cluster_credentials::load(now.folder.path() + "/certificates", "service",
                                                     accepts_all)
      .value();
  }

  caf::node_id client_id_;
  tcp::socket socket_;
  transport::tls::cluster_socket secured_;
};

bool is_answered(const one_worker& now) {
  return now.client->actors().at<adder>("a").ask(NoteT{"", 1}, 20s, use_future).get().has_value();
}

TEST_CASE("cluster: no answer is lost when a spare connection of the caller closes",
          "[system][cluster][durable]") {
  one_worker now;
  REQUIRE(now.client->actors().at<adder>("a").ask(NoteT{"", 1}, 60s, use_future).get().has_value());
  std::list<spare_connection> spares;
  while (spares.size() < 5)
    spares.emplace_back(now);
  // The worker closes a connection after 5 s of silence, so the spare connections repeat their greeting.
  const auto greet_all = [&] {
    for (auto& each : spares)
      each.greet();
    REQUIRE(is_answered(now));
  };

  SECTION("the caller closes the spare connection") {
    for (; !spares.empty(); spares.pop_back())
      greet_all();
  }
  SECTION("the worker closes the spare connection for a malformed message") {
    for (; !spares.empty(); spares.pop_back()) {
      greet_all();
      for (auto& each : spares)
        each.greet(); // The other spare connections have then spoken later than the client.
      spares.back().send(std::vector<char>(basp::header_size, '\xff'));
      REQUIRE(spares.back().is_closed_by_worker(30'000));
    }
  }
  SECTION("the worker closes the spare connection for its silence") {
    spare_connection silent{now};
    silent.greet();
    for (int round = 0; !silent.is_closed_by_worker(100); ++round) {
      REQUIRE(round < 300);
      greet_all();
    }
  }
  SECTION("the spare connection was the route") {
    for (; !spares.empty(); spares.pop_back()) {
      greet_all();
      REQUIRE(is_answered(now)); // The client has then spoken later than the other spare connections.
      spares.back().greet(basp::header::select_connection_flag);
      spares.back().hang_up();
      REQUIRE(spares.back().is_closed_by_worker(30'000));
    }
  }
  CHECK(is_answered(now));
}

TEST_CASE("cluster: calls that are larger together than a frame go in several packets",
          "[system][cluster][durable]") {
  const one_worker now;
  const NoteT large{std::string(durable::message_max - 100, 'x'), 1};
  std::vector<std::future<expected<NoteT, durable::call_error>>> answers;
  for (std::size_t key = 0; key < 2 * frame_length_max / durable::message_max;
       ++key) // they wait for the plan
    answers.push_back(now.client->actors().at<adder>(std::to_string(key)).ask(large, 120s, use_future));
  for (auto& answer : answers)
    CHECK(answer.get().value().text.size() == large.text.size());
}

/// A worker that starts in two steps: its port opens at once, and its router runs after start().
struct starting_worker {
  starting_worker() {
    REQUIRE(cluster::make_cluster(folder.path(), 0, 1));
    plane = cluster::plane::open(there, certificates, "worker-1", accepts_all, nullptr).value();
    door = std::make_shared<cluster::gateway_link>(there.actors(), context, *plane);
    port = plane->publish(door->address(), {"127.0.0.1", 0}).value();
  }
  starting_worker(const starting_worker&) = delete;
  starting_worker& operator=(const starting_worker&) = delete;
  ~starting_worker() {
    host.reset();
    door->stop();
  }

  static bool accepts_all(std::string_view) { return true; }
  void start(const std::string& address) {
    const auto store = durable::open_shared_store(folder.path() + "/durable", context.clock).value();
    const auto actors = durable::clustered_service(
      durable::kinds<adder>, {{"worker-1", 0, address, "host", cluster::machine_id()}, door, store});
    host = node::start(there, {.services = {actors}}).value();
  }

  const temporary_directory folder;
  const std::string certificates = folder.path() + "/certificates";
  runtime there{2, cluster::configure};
  const node_context context{make_system_clock(there.actors()), nullptr, random_stream{1}, "gateway"};
  std::unique_ptr<cluster::plane> plane;
  std::shared_ptr<cluster::gateway_link> door;
  std::uint16_t port = 0;
  std::unique_ptr<node> host;
};

TEST_CASE("cluster: a client reaches its worker again after a connection has closed only at the client's end",
          "[system][cluster][durable]") {
  starting_worker worker;
  lab::link_proxy firewall{worker.port};
  const auto address = "127.0.0.1:" + std::to_string(firewall.port());
  worker.start(address);
  runtime here{2, cluster::configure};
  const auto client = cluster::client::connect(here, worker.certificates, address).value();
  const auto one = client->actors().at<adder>("a");
  REQUIRE(one.ask(NoteT{"", 1}, 60s, use_future).get().value_or(NoteT{}).number == 1);

  // The answer to the second call is lost with the connection.
  firewall.set({.delay = 300ms});
  auto second = one.ask(NoteT{"", 1}, 30s, use_future);
  std::this_thread::sleep_for(450ms);
  firewall.reset_diallers();
  firewall.set({});
  CHECK(second.get().value_or(NoteT{}).number == 2);
  CHECK(one.ask(NoteT{"", 1}, 30s, use_future).get().value_or(NoteT{}).number == 3);
}

TEST_CASE("cluster: a worker answers a greeting that came before its router ran",
          "[system][cluster][durable]") {
  starting_worker worker;
  const auto address = "127.0.0.1:" + std::to_string(worker.port);
  runtime here{2, cluster::configure};
  // The test greets only once, as a client does.
  const node_context own_context{make_system_clock(here.actors()), nullptr, random_stream{2}, "gateway"};
  const auto own_plane =
    cluster::plane::open(here, worker.certificates, "service", starting_worker::accepts_all, nullptr).value();
  const caf::scoped_actor router{here.actors()};
  const auto link = std::make_shared<cluster::gateway_link>(here.actors(), own_context, *own_plane);
  const std::shared_ptr<void> before_the_plane{nullptr, [link](void*) { link->stop(); }};
  link->watch(caf::actor_cast<durable::link_watcher>(router), 0, 1);
  link->keep({address});
  router->receive(
    [&](const durable::channel_opened& opened) {
      link->send(opened.channel, durable::packet_writer{}.finish({1, 1, 1, 0, true}));
    },
    caf::after(60s) >> [] { FAIL("the link did not connect"); });
  const auto is_answered = [&](std::chrono::seconds limit) {
    bool has_arrived = false;
    router->receive([&](const durable::packet_arrived&) { has_arrived = true; }, caf::after(limit) >> [] {});
    return has_arrived;
  };
  CHECK_FALSE(is_answered(1s));
  worker.start(address);
  CHECK(is_answered(60s));
}

TEST_CASE("cluster: a client follows logs and finds actors", "[system][cluster][durable]") {
  const one_worker now;
  const auto all = GENERATE(false, true) ? now.client->actors() : durable::actors{*now.worker->own_node()};
  const auto one = all.at<logging_adder>("a");
  std::vector<std::int64_t> sums;
  std::promise<std::string> ended;
  auto last_words = ended.get_future();
  const auto kept = one.follow(logging_adder::notes, {}, [&](const auto& page) {
    if (!page)
      return ended.set_value(page.error().text);
    for (const auto& [number, note] : page->entries)
      sums.push_back(note.number);
    if (page->end.number == 3)
      throw std::runtime_error{"enough"};
  });
  std::atomic<int> late_pages{0};
  one.follow(logging_adder::notes, {}, [&](const auto&) { ++late_pages; }).reset();
  for (int i = 0; i < 3; ++i)
    REQUIRE(one.ask(NoteT{"", -2}, 60s, use_future).get());
  CHECK(last_words.get() == "enough");
  CHECK(sums == std::vector<std::int64_t>{-2, -4, -6});
  CHECK(late_pages == 0);

  const auto find = [&] {
    return all.find<logging_adder>(logging_adder::by_sum, {.until = -5}, 60s, use_future).get();
  };
  for (int tries = 0; tries < 100 && !find();
       ++tries) // Each try waits a moment for shards that are starting.
    continue;
  CHECK(find().value().keys == std::vector<std::string>{"a"});
  CHECK(all.find<adder>(logging_adder::by_sum, {}, 60s, use_future).get().error().code ==
        durable::call_errc::not_found);
}

TEST_CASE("cluster: a client waits for flows, and cancels them", "[system][cluster][durable]") {
  const one_worker now;
  const auto all = GENERATE(false, true) ? now.client->actors() : durable::actors{*now.worker->own_node()};
  const auto one = all.at<sleeper>("a");
  CHECK(one.ask(NoteT{"slept", 50}, 60s, use_future).get().value().text == "slept");
  std::string id;
  for (int tries = 0; tries < 100 && id.empty();
       ++tries) // A busy machine may not even begin the flow in time.
    id = one.once("key").ask(NoteT{"", 3'600'000}, 300ms, use_future).get().error().flow();
  auto ended = one.await_flow<NoteT>(id, 60s, use_future);
  CHECK(all.at<sleeper>("b").await_flow<NoteT>(id, 60s, use_future).get().error().code ==
        durable::call_errc::not_found);
  REQUIRE(one.cancel_flow(id, 60s, use_future).get());
  CHECK(ended.get().value().text == "cancelled");
  CHECK(one.await_flow<NoteT>(id, 60s, use_future).get().value().text == "cancelled");
  CHECK(one.cancel_flow(id, 60s, use_future).get().error().code == durable::call_errc::not_found);
}

} // namespace cluster_actors_test
