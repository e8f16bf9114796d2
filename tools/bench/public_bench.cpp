// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/public_bench.hpp"

#include "messages/crypto/web_token.hpp"
#include "node/cluster/cluster_file.hpp"
#include "tools/bench/counter_load.hpp"
#include "tools/bench/counter_servers.hpp"
#include "tools/bench/http_load.hpp"
#include "tools/bench/samples.hpp"
#include "transport/address/interfaces.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <csignal>
#include <future>

namespace troupe::bench {
namespace {

constexpr std::size_t public_callers = 64;
constexpr std::size_t public_rounds = 5;
/// Each subject has a rate limit. With fewer subjects, the benchmark would measure that limit.
constexpr std::size_t public_subjects = 1'000;

std::string open_path(const connection_plan& plan, const std::string& key, const char* message) {
  return key.empty() ? key : (plan.socket_callers > 0 ? "open/" : "/api/v1/durable/open/") + key + message;
}

/// A new server process, which has seen each of its counters and each token of users() once.
class public_server {
public:
  public_server(std::size_t keys, bool limits_rate) : keys_(keys) {
    const auto secret = key_set::generate();
    signer_ = key_set::parse(secret, true).value();
    std::ofstream{folder_.path() + "/keys.json"} << secret;
    if (!limits_rate)
      std::ofstream{folder_.path() + "/calls_s"} << 1'000'000'000;
    // The cluster is only made for its certificates.
    if (const auto made = cluster::make_cluster(folder_.path() + "/cluster", 0, 1); !made)
      throw std::runtime_error{made.error().text};
    server_ = troupe_counters.start(folder_.path());
    port_ = static_cast<std::uint16_t>(
      std::stoul(server_.processes.front().read_after("public https://127.0.0.1:")));
    std::generate_n(std::back_inserter(tokens_), public_subjects, [&] { return new_token(); });
    const auto plan = users(public_callers);
    std::size_t sent = 0;
    http_callers{plan}.post(
      [&] {
        return sent < std::max(keys, public_subjects)
                 ? open_path(plan, fmt::format("k{}", sent++ % keys), "/Add")
                 : "";
      },
      [&](std::string_view body, duration) { count(body); });
  }

  /// Each token has a new subject. Without the padding, it would be cheaper to read than that of a provider.
  std::string new_token() {
    return signer_
      .sign(fmt::format(R"({{"iss":"bench","aud":"bench","sub":"user-{}","exp":{},"pad":"{:x<450}"}})",
                        ++subjects_, std::time(nullptr) + 86'400, ""))
      .value();
  }

  connection_plan operators() const { return {server_.ports, public_callers}; }
  connection_plan users(std::size_t connections, std::size_t socket_callers = 0) {
    return {{port_},
            connections,
            [this]() -> std::string_view { return tokens_[turn_++ % tokens_.size()]; },
            socket_callers};
  }
  double memory_kib() const { return 1'024 * anonymous_mib(server_.processes.front().pid()); }

  /// Calls `begin` once the connections are open.
  double calls_s(const connection_plan& plan, duration lasts, const std::function<void()>& begin = [] {}) {
    http_callers callers{plan};
    begin();
    const auto before = calls_;
    const auto begun = bench_clock::now();
    key_source keys{static_cast<std::size_t>(before), 1, keys_, begun + lasts};
    // The time only counts after the first answer, as a busy machine could otherwise get a rate of 0.
    callers.post(
      [&] { return open_path(plan, keys.next(calls_ == before ? begun : bench_clock::now()), "/Add"); },
      [&](std::string_view body, duration) { count(body); });
    return static_cast<double>(calls_ - before) / seconds_since(begun);
  }

  /// A counter at n must have given the answers 1 to n.
  void verify() const {
    const auto plan = operators();
    key_source keys{0, 1, keys_, std::nullopt};
    std::int64_t calls = 0;
    std::int64_t sum = 0;
    http_callers{plan}.post([&] { return open_path(plan, keys.next({}), "/Get"); },
                            [&](std::string_view body, duration) {
                              const auto n = count_in(body);
                              calls += n;
                              sum += n * (n + 1) / 2;
                            });
    if (calls != calls_ || sum != sum_)
      throw std::runtime_error{
        fmt::format("{} answers add up to {}, but the counters have given {} that add up to {}", calls_, sum_,
                    calls, sum)};
  }

private:
  void count(std::string_view answer) {
    ++calls_;
    sum_ += count_in(answer);
  }

  std::size_t keys_;
  temporary_directory folder_;
  key_set signer_;
  counter_server server_;
  std::uint16_t port_ = 0;
  std::vector<std::string> tokens_;
  std::size_t subjects_ = 0;
  std::size_t turn_ = 0;
  std::int64_t calls_ = 0;
  std::int64_t sum_ = 0;
};

struct compared_rate {
  std::string name;
  std::function<double()> measure;
  samples rates = {};
  samples ratios = {};
};

/// Compares each rate with the first. The order rotates, as a store that slows down would favour early runs.
void compare_rates(std::vector<compared_rate> all, boost::json::object& figures) {
  for (std::size_t round = 0; round < public_rounds; ++round) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      auto& each = all[(round + i) % all.size()];
      each.rates.push_back(each.measure());
    }
    for (auto& each : all)
      each.ratios.push_back(each.rates.back() / all.front().rates.back());
  }
  for (const auto& each : all) {
    figures[each.name + "_calls_s"] = median(each.rates);
    if (&each != &all.front())
      figures[each.name + "_ratio"] = median(each.ratios);
  }
}

void measure_public_calls(std::size_t keys, duration lasts, boost::json::object& figures) {
  public_server server{keys, false};
  compare_rates({{"operator", [&] { return server.calls_s(server.operators(), lasts); }},
                 {"https", [&] { return server.calls_s(server.users(public_callers), lasts); }},
                 {"one_socket", [&] { return server.calls_s(server.users(1, public_callers), lasts); }},
                 {"sockets", [&] { return server.calls_s(server.users(public_callers, 1), lasts); }}},
                figures);
  server.verify();
}

/// Returns the rate of the other subjects while a new one floods the connections of `plan`.
double rate_beside_flood(public_server& server, connection_plan plan, duration lasts, samples& refusals_s) {
  plan.next_token = [token = server.new_token()]() -> std::string_view { return token; };
  plan.style = post_style::flood;
  http_callers flooders{plan};
  const auto flood = [&] {
    const auto begun = bench_clock::now();
    double refusals = 0;
    flooders.post(
      [&] { return bench_clock::now() < begun + lasts ? open_path(plan, "flooded", "/Add") : ""; },
      [&](std::string_view body, duration) {
        refusals += body.find("error") == std::string_view::npos ? 0 : 1;
      });
    return refusals / seconds_since(begun);
  };
  std::future<double> flooding;
  const auto rate = server.calls_s(server.users(public_callers), lasts,
                                   [&] { flooding = std::async(std::launch::async, flood); });
  refusals_s.push_back(flooding.get());
  return rate;
}

void measure_floods(std::size_t keys, duration lasts, boost::json::object& figures) {
  public_server server{keys, true};
  const auto https = server.users(std::min<std::size_t>(keys, 1'000));
  const auto sockets = server.users(64, 64); // A subject's 65th WebSocket would be refused.
  samples https_refusals;
  samples socket_refusals;
  compare_rates(
    {{"calm", [&] { return server.calls_s(server.users(public_callers), lasts); }},
     {"https_flood", [&] { return rate_beside_flood(server, https, lasts, https_refusals); }},
     {"socket_flood", [&] { return rate_beside_flood(server, sockets, lasts, socket_refusals); }}},
    figures);
  figures["https_flood_429_s"] = median(https_refusals);
  figures["socket_flood_429_s"] = median(socket_refusals);
  server.verify();
}

double idle_connection_kib(std::size_t connections, std::size_t socket_callers) {
  public_server server{1, true};
  auto plan = server.users(1, socket_callers);
  const auto call_once = [&](http_callers& caller) {
    caller.post([path = open_path(plan, "k0", "/Get")]() mutable { return std::exchange(path, {}); },
                [](std::string_view body, duration) {
                  if (std::cmp_not_equal(count_in(body), public_subjects))
                    throw std::runtime_error{"an idle connection has got a wrong count: " +
                                             std::string{body}};
                });
  };
  const auto before = server.memory_kib();
  std::list<http_callers> idle;
  while (idle.size() < connections) {
    plan.next_token = [token = server.new_token()]() -> std::string_view { return token; };
    call_once(idle.emplace_back(plan));
  }
  const auto grown = server.memory_kib() - before;
  std::ranges::for_each(idle, call_once); // A server that had closed connections would otherwise look frugal.
  return grown / static_cast<double>(connections);
}

} // namespace

boost::json::object measure_public(std::size_t keys, duration lasts) {
  std::signal(SIGPIPE, SIG_IGN); // A write to a closed connection would otherwise end this process silently.
  const auto idle = std::min<std::size_t>(keys, 10'000);
  // The server lets streams take seven eighths of the descriptors that it does not keep for itself.
  const auto port_files = (idle + public_callers) * 8 / 7;
  if (const auto needed = port_files + std::min<std::size_t>(port_files, 8'192);
      transport::raise_descriptor_limit(needed) < needed)
    throw std::runtime_error{
      fmt::format("{} connections need a limit of {} open files: raise it, or lower --keys", idle, needed)};
  boost::json::object figures;
  measure_public_calls(keys, lasts / 3, figures);
  measure_floods(keys, lasts / 3, figures);
  figures["idle_connections"] = idle;
  figures["idle_https_kib"] = idle_connection_kib(idle, 0);
  figures["idle_socket_kib"] = idle_connection_kib(idle, 1);
  return figures;
}

decltype(node_config::services) public_settings_of(const std::string& folder) {
  if (!std::filesystem::exists(folder + "/keys.json"))
    return {};
  decltype(node_config::services) settings{
    {"public.listen", std::string{"127.0.0.1:0"}},
    {"public.certificate", folder + "/cluster/certificates/worker-1.pem"},
    {"public.key", folder + "/cluster/certificates/worker-1.key"},
    {"public.issuer", std::string{"bench"}},
    {"public.connections_s", std::uint64_t{1'000'000}}, // All users have one address here.
    {"public.audience", std::string{"bench"}},
    {"public.keys", folder + "/keys.json"}};
  if (std::uint64_t calls_s = 0; std::ifstream{folder + "/calls_s"} >> calls_s)
    settings["public.calls_s"] = calls_s;
  return settings;
}

} // namespace troupe::bench
