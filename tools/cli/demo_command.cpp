// SPDX-License-Identifier: BSD-3-Clause
// `troupe demo`: four real nodes in this process, connected by TLS over loopback, form a voting group and add
// a number each. One node is lost and comes back. Before that, a durable actor in a process of its own
// survives kill -9. Exits with 0 only if it does, and if all four end with the same set.
#include "tools/cli/commands.hpp"

#include "actors/agreement/agreement_interface.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/blocks/blocks_interface.hpp"
#include "actors/broadcast/broadcast_interface.hpp"
#include "node/api/api_server.hpp"
#include "node/node.hpp"
#include "tools/bench/counter_kinds.hpp"
#include "tools/process/child_process.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <cmath>
#include <filesystem>
#include <iostream>
#include <mutex>

namespace troupe::cli {
namespace {

namespace json = boost::json;
using clock = std::chrono::steady_clock;
using elements = std::set<std::uint64_t>;

constexpr std::size_t nodes = 4;
constexpr std::chrono::seconds step_limit{20};

/// Prints the important lines of a node's log: connections lost and dialled again.
class spectator final : public log_sink {
public:
  spectator(std::size_t number, bool quiet) : number_(number), quiet_(quiet) {}
  bool wants(log_level level) const override { return level >= log_level::info; }
  void write(log_level, std::string_view, time_point, std::string_view line) override {
    if (quiet_ || line.find("redial") == std::string_view::npos)
      return;
    const std::lock_guard guard{mutex()};
    std::cout << fmt::format("           node {}: {}\n", number_, line) << std::flush;
  }
  static std::mutex& mutex() {
    static std::mutex one;
    return one;
  }

private:
  std::size_t number_;
  bool quiet_;
};

class demo {
public:
  explicit demo(const demo_options& options) : quiet_(options.json), begun_(clock::now()) {
    addresses_.fill(options.transport == "quic" ? "/ip4/127.0.0.1/udp/0/quic-v1" : "/ip4/127.0.0.1/tcp/0");
  }

  bool run() {
    return step("a durable actor counts to 3, its process gets kill -9, and a new one counts on to 4",
                "durable", [&] { return count_through_kill(); }) &&
           step("start four nodes on loopback, TLS between them", "start", [&] { return start_all(); }) &&
           step("node 1 founds a voting group of one", "genesis", [&] { return genesis(); }) &&
           step("nodes 2, 3 and 4 join; more than a third of the members approve each, and then all vote",
                "join", [&] { return join_all(); }) &&
           step("nodes 1, 2 and 4 add 1, 2 and 4", "add",
                [&] { return add({0, 1, 3}) && settled({1, 2, 4}, nodes); }) &&
           step("node 1 sends a broadcast, and the others get it once", "broadcast",
                [&] { return broadcast(); }) &&
           step("node 1 stores a file, and node 4 downloads it from there", "file",
                [&] { return share_file(); }) &&
           step("node 4 is cut off; three of four still agree, so node 3 adds 3", "cut",
                [&] {
                  running_[3].reset();
                  return add({2}) && settled({1, 2, 3, 4}, 3);
                }) &&
           step("node 4 is back under its old key and catches up", "recover",
                [&] { return start(3) && settled({1, 2, 3, 4}, nodes); });
  }

  json::object report(bool ok) {
    json::array reads;
    for (std::size_t i = 0; i < nodes; ++i) {
      json::array one;
      if (running_[i])
        for (const auto element : read(i))
          one.emplace_back(element);
      reads.push_back(one);
    }
    return {{"ok", ok}, {"nodes", nodes}, {"reads", reads}, {"steps", steps_}};
  }

  void print_reads() {
    for (std::size_t i = 0; i < nodes; ++i)
      if (running_[i])
        std::cout << fmt::format("node {} ({}) reads {{{}}}\n", i + 1, short_name(running_[i]->self()),
                                 fmt::join(read(i), ", "));
  }

private:
  template <class Work>
  bool step(const char* words, const char* name, Work&& work) {
    const auto at = clock::now();
    if (!quiet_)
      say(fmt::format("{:7.1f} ms  {}", ms(begun_, at), words));
    const bool ok = work();
    steps_.push_back({{"name", name}, {"ms", std::llround(ms(at, clock::now()))}});
    if (!ok)
      complain(fmt::format("demo: {}: failed: {}", name, why_.empty() ? "no agreement in time" : why_));
    return ok;
  }

  bool count_through_kill() {
    const auto count = [this](int calls) {
      // The process gets kill -9 at the end of this function.
      child_process server{
        {std::filesystem::read_symlink("/proc/self/exe"), "demo", "--counter", scratch_.path() + "/counter"},
        {.environment = {}, .directory = {}, .ends_with_parent = true}};
      const auto url = server.read_until("http://", step_limit);
      if (!url || !url->starts_with("http://"))
        throw std::runtime_error{"the demo's counter has not started: " + server.output()};
      api_options at;
      at.api = url->substr(url->rfind('/') + 1);
      expected<std::string, explained> answer;
      while (answer && calls-- > 0)
        answer = ask_node(at, "POST", "/durable/counter/demo/Add");
      if (!answer)
        throw std::runtime_error{"the demo's counter does not answer: " + answer.error().text};
      return json::parse(*answer).at("value").to_number<int>();
    };
    const bool goes_on = count(3) == 3 && count(1) == 4;
    why_ = goes_on ? "" : "the count is wrong";
    return goes_on;
  }

  bool start(std::size_t i) {
    node_config config;
    config.data = fmt::format("{}/node{}", scratch_.path(), i + 1);
    config.network = "troupe-demo";
    config.services.insert_or_assign("broadcast.members", std::string{"voting"});
    config.services.insert_or_assign("agreement.type",
                                     std::string{"orswot"}); // a program may have another default
    config.listen = {addresses_[i]};
    std::filesystem::create_directories(config.data);
    auto made = node::start(runtime_, {config, std::make_shared<spectator>(i + 1, quiet_), {}});
    if (!made) {
      why_ = made.error().text;
      return false;
    }
    running_[i] = std::move(*made);
    addresses_[i] = running_[i]->listen_addresses().front().without_peer().text();
    return true;
  }

  bool start_all() {
    for (std::size_t i = 0; i < nodes; ++i)
      if (!start(i))
        return false;
    for (std::size_t i = 0; i < nodes; ++i)
      for (std::size_t j = 0; j < i; ++j)
        if (!done(
              [&](auto answer) { running_[j]->connect(running_[i]->listen_addresses().front(), answer); }))
          return false;
    return true;
  }

  bool genesis() {
    for (const auto& each : running_)
      if (!done([&](auto answer) { agreement::group{*each}.trust(running_[0]->self(), answer); }))
        return false;
    return true;
  }

  bool join_all() {
    for (std::size_t i = 1; i < nodes; ++i) {
      const auto& joiner = *running_[i];
      for (std::size_t member = 0; member < membership::approvals_needed(i); ++member)
        if (!done([&](auto answer) { group(member).join(joiner.self(), answer); }))
          return false;
      // A joiner must ask for the vote, as the others send it nothing before it is a member.
      if (!voting(0, i + 1) || !done([&](auto answer) { group(i).catch_up(running_[0]->self(), answer); }))
        return false;
      for (std::size_t j = 1; j <= i; ++j)
        if (!voting(j, i + 1))
          return false;
    }
    return true;
  }

  bool add(const std::vector<std::size_t>& by) {
    return std::all_of(by.begin(), by.end(), [&](std::size_t i) {
      return done([&](auto answer) { group(i).add(i + 1, answer); });
    });
  }

  bool broadcast() {
    using counts = std::array<std::atomic<int>, nodes>;
    const auto came = std::make_shared<counts>(); // shared, as a handler may run a little longer
    std::vector<subscription> handlers;
    for (std::size_t i = 0; i < nodes; ++i)
      handlers.push_back(broadcast::messenger{*running_[i]}.on_message(
        [came, i, changed = running_[0]->links().changed](const auto&) {
          ++(*came)[i];
          changed();
        }));
    const broadcast::messenger first{*running_[0]};
    return done([&](auto answer) { first.broadcast(as_bytes("hello"), answer); }) &&
           running_[0]->wait_until(
             [&] {
               return std::all_of(came->begin() + 1, came->end(), [](const auto& one) { return one == 1; });
             },
             step_limit) &&
           (*came)[0] == 0;
  }

  bool share_file() {
    const std::string content(3'000'000, 'x');
    const auto put = ask<expected<blocks::content_id, blocks::file_problem>>([&](auto answer) {
      blocks::files{*running_[0]}.put(whole_body(content), "demo.txt", "text/plain", answer);
    });
    if (!put) {
      why_ = put.error().text;
      return false;
    }
    const auto got = ask<expected<blocks::manifest, blocks::file_problem>>(
      [&](auto answer) { blocks::files{*running_[3]}.fetch(*put, answer); });
    why_ = got ? "" : got.error().text;
    return got && got->size == content.size();
  }

  /// Waits until the first `count` nodes read `wanted`.
  bool settled(const elements& wanted, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      if (!running_[i]->wait_until([&] { return read(i) == wanted; }, step_limit))
        return false;
    return true;
  }

  /// Waits until node `i` sees `voters` voters.
  bool voting(std::size_t i, std::size_t voters) {
    const auto holds = [&] {
      const auto now = ask<membership::view_ptr>([&](auto answer) { group(i).view(answer); });
      return now && now->members_of(now->gen)->size() == voters;
    };
    return running_[i]->wait_until(holds, step_limit);
  }

  template <class Call>
  bool done(Call&& call) {
    const auto outcome = ask<node::outcome>(std::forward<Call>(call));
    why_ = outcome ? "" : outcome.error().text;
    return outcome.has_value();
  }

  elements read(std::size_t i) {
    return ask<expected<elements, explained>>([&](auto answer) { group(i).read(answer); })
      .value_or(elements{});
  }
  agreement::group group(std::size_t i) const { return agreement::group{*running_[i]}; }

  static double ms(clock::time_point from, clock::time_point to) {
    return std::chrono::duration<double, std::milli>(to - from).count();
  }

  static void say(const std::string& line) {
    const std::lock_guard guard{spectator::mutex()};
    std::cout << line << '\n' << std::flush;
  }

  bool quiet_;
  clock::time_point begun_;
  temporary_directory scratch_; ///< holds the data directories
  runtime runtime_;
  std::array<std::string, nodes> addresses_;
  std::array<std::unique_ptr<node>, nodes> running_;
  json::array steps_;
  std::string why_;
};

/// Prints the address of its API, and runs until its input ends.
int serve_counter(const std::string& data) {
  runtime shared;
  node::options options{.kinds = bench::counter_kinds()};
  options.config.data = data;
  const auto host = node::start(shared, std::move(options));
  if (!host)
    return fail("demo", host.error().text);
  const auto api = api_server::start(shared, {host->get()}, {"127.0.0.1:0", ""});
  if (!api)
    return fail("demo", api.error().text);
  std::cout << (*api)->url() << std::endl;
  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  return exit_ok;
}

} // namespace

int run_demo(const demo_options& options) {
  if (!options.counter.empty())
    return serve_counter(options.counter);
  demo show{options};
  const bool ok = show.run();
  if (options.json) {
    std::cout << json::serialize(show.report(ok)) << '\n';
  } else {
    show.print_reads();
    std::cout << (ok ? "all four agree\n" : "the nodes do not agree\n");
  }
  return ok ? exit_ok : exit_failed;
}

} // namespace troupe::cli
