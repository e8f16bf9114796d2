// SPDX-License-Identifier: BSD-3-Clause
// `troupe testbed`: peers in one process exchange a traced PING, move money, and take consistent snapshots.
// Exits with 0 only if the PONG came and all snapshots are consistent. With `--overlay`, nodes find each
// other instead, and all must be healthy in time.
#include "tools/cli/commands.hpp"

#include "messages/codec/traceparent.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/api_server.hpp"
#include "node/config/config_loader.hpp"
#include "node/repl/line_source.hpp"
#include "tools/testbed/overlay_testbed.hpp"
#include "tools/testbed/testbed.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;
using clock = std::chrono::steady_clock;

/// Times the number of peers: so the whole network makes 10,000 transfers a second, whatever its size.
constexpr std::chrono::microseconds between_transfers{100};
constexpr std::chrono::milliseconds between_later_transfers{20}; // so that --hold leaves the machine in peace
constexpr std::chrono::seconds all_healthy_within{60};
constexpr std::size_t snapshots_min = 3;
constexpr std::size_t snapshots_max = 50; // one of them will meet messages in flight

/// Prints warnings of the peers.
class warnings final : public log_sink {
public:
  bool wants(log_level level) const override { return level >= log_level::warn; }
  void write(log_level, std::string_view actor, time_point, std::string_view line) override {
    complain(fmt::format("testbed: {}: {}", actor, line));
  }
};

/// The peers have settings of their own, but the API checks the tokens that variables set for every node.
expected<std::unique_ptr<api_server>, explained> serve_api(runtime& shared, std::vector<node*> peers,
                                                           const std::string& address,
                                                           std::vector<api_route> routes = {}) {
  const auto loaded = load_config({.file = {}, .variables = environment_variables(), .flags = {}});
  if (!loaded)
    return unexpected(loaded.error().front());
  auto with = api_server::options_of(loaded->config);
  with.address = address;
  with.routes = std::move(routes);
  with.cannot_store =
    "this is a testbed, which keeps no files (give them to a node that has a data directory)";
  return api_server::start(shared, std::move(peers), std::move(with));
}

double ms_since(clock::time_point begun) {
  return std::chrono::duration<double, std::milli>(clock::now() - begun).count();
}

std::string several(std::size_t count, std::string_view what) {
  return fmt::format("{} {}{}", count, what, count == 1 ? "" : "s");
}

double rounded(double ms) {
  return std::round(10 * ms) / 10;
}

/// The messages whose numbers were checked.
std::uint64_t messages_in(const snapshot::result& one) {
  std::uint64_t total = 0;
  for (const auto& [node, services] : one.nodes)
    for (const auto& each : services)
      for (const auto& to : each.channels)
        total += to.sent;
  return total;
}

class show {
public:
  explicit show(const testbed_options& options) : options_(options) {}

  expected<void, explained> run() {
    return check().and_then([&] { return set_up(); }).and_then([&] { return ping(); }).and_then([&] {
      return take_snapshots();
    });
  }

  /// Keeps the network until a signal comes.
  void hold(const repl::stop_signal& stop) const {
    bed_->move_money(between_later_transfers);
    say(fmt::format("open {} in a browser; Ctrl-C ends the network", api_->url()));
    stop.wait();
  }

  json::object report(bool ok) const {
    return {{"ok", ok},
            {"peers", options_.peers},
            {"links", bed_ ? bed_->links() : 0},
            {"setup_ms", rounded(setup_ms_)},
            {"ping_ms", ping_ms_},
            {"trace_id", trace_},
            {"snapshots", snapshots_},
            {"url", api_ ? api_->url() : ""}};
  }

private:
  expected<void, explained> check() {
    to_ = options_.to.value_or(0);
    if (options_.from >= options_.peers || to_ >= options_.peers)
      return unexpected(explained{fmt::format("the peers have the numbers 0 to {}", options_.peers - 1)});
    if (!options_.to) // any but the sender
      to_ = (options_.from + 1 +
             random_stream{options_.seed.value_or(seed_from_system())}.below(options_.peers - 1)) %
            options_.peers;
    if (to_ == options_.from)
      return unexpected(
        explained{"a peer cannot send a PING to itself (give --from and --to different numbers)"});
    return {};
  }

  expected<void, explained> set_up() {
    explain("Each peer is a libp2p host with a key of its own. Its peer id contains the public key, and its "
            "multiaddr says how to reach it: /ip4/127.0.0.1/tcp/PORT/p2p/PEER-ID.");
    const auto begun = clock::now();
    auto made = testbed::testbed::set_up({options_.peers, std::make_shared<warnings>()});
    if (!made)
      return unexpected(made.error());
    bed_ = std::move(*made);
    setup_ms_ = ms_since(begun);
    auto serving = serve_api(bed_->shared(), bed_->peers(), options_.api);
    if (!serving)
      return unexpected(serving.error());
    api_ = std::move(*serving);
    say(fmt::format("{} peers are up, with {} between them, in {:.0f} ms", options_.peers,
                    several(bed_->links(), "connection"), setup_ms_));
    explain("Every peer has dialled all that come after it. A connection is TCP, encrypted with TLS 1.3. "
            "What libp2p "
            "calls the swarm, or switch, keeps these connections.");
    return {};
  }

  expected<void, explained> ping() {
    explain("A stream is a conversation between two peers about one protocol, here /testbed/1. Multiplexing "
            "(yamux) "
            "puts many streams on one connection.");
    const auto got = bed_->ping(options_.from, to_);
    if (!got)
      return unexpected(explained{fmt::format("peer {} did not answer: {}", to_, got.error().text)});
    ping_ms_ = std::chrono::duration<double, std::milli>(got->took).count();
    trace_ = trace_id_text(got->trace);
    say(fmt::format("peer {} ({}) sent PING to peer {} ({}), and got PONG after {:.2f} ms: trace {}",
                    options_.from, name_of(options_.from), to_, name_of(to_), ping_ms_, trace_));
    explain("Both ends have closed the stream; the connection stays. The trace id travelled with the PING, "
            "so the page "
            "shows the steps of both peers together.");
    return {};
  }

  expected<void, explained> take_snapshots() {
    explain(
      "Each peer has a bank account with 1000, and begins to send money to the others. A snapshot records "
      "all "
      "accounts, and the transfers that are on their way, while the money keeps moving (Chandy and Lamport, "
      "1985). If nothing is lost or counted twice, the sum is what was paid in.");
    bed_->move_money(between_transfers * options_.peers);
    bool any_in_flight = false;
    for (std::size_t i = 0; i < snapshots_min || (!any_in_flight && i < snapshots_max); ++i) {
      const auto one = bed_->take_snapshot();
      const auto ms = static_cast<double>(one->ended_us - one->begun_us) / 1'000;
      snapshots_.push_back({{"id", snapshot::text_of(one->id)},
                            {"consistent", one->consistent()},
                            {"in_flight", one->in_flight()},
                            {"messages_checked", messages_in(*one)},
                            {"ms", ms}});
      if (!one->consistent())
        return unexpected(explained{fmt::format("snapshot {}: {}", i + 1, one->why)});
      say(fmt::format("snapshot {} is consistent: {} in flight, {} checked, {:.1f} ms", i + 1,
                      several(one->in_flight(), "transfer"), several(messages_in(*one), "message"), ms));
      any_in_flight |= one->in_flight() > 0;
    }
    if (!any_in_flight)
      return unexpected(explained{"no snapshot met a message in flight"});
    return {};
  }

  void say(const std::string& line) const {
    if (!options_.json)
      std::cout << line << std::endl;
  }
  void explain(const std::string& text) const {
    if (options_.explain)
      say("  " + text);
  }

  std::string name_of(std::size_t peer) const { return short_name(bed_->peers()[peer]->self()); }

  const testbed_options& options_;
  std::size_t to_ = 0;
  std::unique_ptr<testbed::testbed> bed_;
  std::unique_ptr<api_server> api_;
  double setup_ms_ = 0;
  double ping_ms_ = 0;
  std::string trace_;
  json::array snapshots_;
};

/// Nodes that each know only one other find those that they need, while the page shows it.
class overlay_show {
public:
  overlay_show(const testbed_options& options, const repl::stop_signal& stop)
    : options_(options), stop_(stop), bed_(std::make_shared<warnings>()) {}

  expected<void, explained> run() {
    const auto begun = clock::now();
    return serve().and_then([&] { return add_others(); }).and_then([&] {
      started_ms_ = ms_since(begun);
      return settle(begun);
    });
  }

  /// The page is there from the start, so there is nothing more to say.
  void hold(const repl::stop_signal& stop) const { stop.wait(); }

  json::object report(bool ok) const {
    return {{"ok", ok},
            {"nodes", options_.overlay},
            {"started_ms", rounded(started_ms_)},
            {"healthy_ms", rounded(healthy_ms_)},
            {"url", api_ ? api_->url() : ""}};
  }

private:
  expected<void, explained> serve() {
    if (const auto first = bed_.add(); !first)
      return unexpected(first.error());
    auto serving = serve_api(bed_.shared(), {&bed_.first()}, options_.api, bed_.routes());
    if (!serving)
      return unexpected(serving.error());
    api_ = std::move(*serving);
    if (!options_.json)
      std::cout << fmt::format("open {}/#/overlay in a browser; Ctrl-C ends the network", api_->url())
                << std::endl;
    return {};
  }

  expected<void, explained> add_others() {
    for (std::size_t i = 1; i < options_.overlay && !stop_.raised(); ++i)
      if (const auto next = bed_.add(); !next)
        return unexpected(next.error());
    return {};
  }

  expected<void, explained> settle(clock::time_point begun) {
    const bool settled = bed_.settle(begun + all_healthy_within, [&] { return stop_.raised(); });
    const auto ms = ms_since(begun);
    if (!settled) {
      const auto healthy = std::ranges::count_if(bed_.look(), &testbed::overlay_testbed::standing::healthy);
      return unexpected(explained{fmt::format("only {} of {} nodes were healthy after {:.1f} s", healthy,
                                              options_.overlay, ms / 1'000)});
    }
    healthy_ms_ = ms;
    if (!options_.json)
      std::cout << fmt::format("{} nodes started in {:.1f} s, and all were healthy {:.1f} s later: each is "
                               "connected to those it needs",
                               options_.overlay, started_ms_ / 1'000, (ms - started_ms_) / 1'000)
                << std::endl;
    return {};
  }

  const testbed_options& options_;
  const repl::stop_signal& stop_;
  testbed::overlay_testbed bed_;
  std::unique_ptr<api_server> api_; // after the nodes that it serves
  double started_ms_ = 0;           // both since the first node began to start
  double healthy_ms_ = 0;
};

template <class Show>
int perform(Show one, const testbed_options& options, bool hold, const repl::stop_signal& stop) {
  const auto done = one.run();
  if (!done)
    complain("testbed: " + done.error().text);
  if (options.json)
    std::cout << json::serialize(one.report(done.has_value())) << std::endl;
  if (done && hold)
    one.hold(stop);
  return done ? exit_ok : exit_failed;
}

} // namespace

int run_testbed(const testbed_options& options) {
  const repl::stop_signal stop; // before any thread starts
  if (options.overlay == 0)
    return perform(show{options}, options, options.hold, stop);
  // There is nothing to see in a network that ends at once, but scripts want the result.
  return perform(overlay_show{options, stop}, options, options.hold || !options.json, stop);
}

} // namespace troupe::cli
