// SPDX-License-Identifier: BSD-3-Clause
// `troupe cluster controller` and `worker`: the processes of a cluster, in the foreground.
#include "actors/store/posix_file.hpp"
#include "node/cluster/controller.hpp"
#include "node/cluster/worker.hpp"
#include "node/console/console.hpp"
#include "node/repl/line_source.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/process/heart.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <thread>

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

namespace fs = std::filesystem;

constexpr unsigned worker_threads_min = 2;
constexpr unsigned worker_threads_max = 4; // as for a single node

/// The controller, in this process.
expected<void, explained> control(const cluster_options& options) {
  const repl::stop_signal stop;
  const auto out = std::make_shared<console>(log_level::info, [&stop] { return stop.raised(); });
  const auto listen = transport::parse_http_address(options.listen);
  if (!listen)
    return unexpected(listen.error());
  runtime shared{0, cluster::configure};
  const auto running =
    cluster::controller::start(shared, {options.folder, *listen, options.api, options.workers, out});
  if (!running)
    return unexpected(running.error());
  const auto join = transport::http_address{listen->host, (*running)->port()}.text();
  out->say(fmt::format("[CLUSTER] waits for workers on {}", join));
  out->say(fmt::format("[API] http://{}", (*running)->api()));
  const auto self = this_process();
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  const auto written = write_object(file_of_controller(options), {{"listen", join},
                                                                  {"api", (*running)->api()},
                                                                  {"host", host},
                                                                  {"pid", self.pid},
                                                                  {"started", self.started}});
  if (written)
    stop.wait();
  std::error_code ignored;
  fs::remove(file_of_controller(options), ignored);
  return written;
}

/// A worker with a wrong address must not join: it would take nodes, and could start none of them.
expected<void, explained> check_own_address(const std::string& address) {
  if (address.empty())
    return {};
  addrinfo wanted{};
  wanted.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &wanted, &found) != 0)
    return unexpected(explained{fmt::format("--address {} is no IP address, such as 10.0.0.2", address)});
  const store::unique_fd probe{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const int why = probe && ::bind(probe.get(), found->ai_addr, found->ai_addrlen) == 0 ? 0 : errno;
  ::freeaddrinfo(found);
  if (why)
    return unexpected(
      explained{fmt::format("nodes cannot listen on --address {}: {} (choose an address of this machine)",
                            address, std::generic_category().message(why))});
  return {};
}

/// A worker, in this process. The error says why the controller has refused it.
expected<void, explained> work(const cluster_options& options) {
  const repl::stop_signal stop;
  const auto out = std::make_shared<console>(log_level::info, [&stop] { return stop.raised(); });
  const auto controller = transport::parse_http_address(options.listen);
  if (!controller)
    return unexpected(controller.error());
  // With one thread, a blocked actor would stop all nodes, and nobody could report it.
  runtime shared{std::clamp(std::thread::hardware_concurrency(), worker_threads_min, worker_threads_max),
                 cluster::configure};
  std::mutex guard;
  std::string refused;
  const auto ended = [&](const std::string& why) {
    const std::lock_guard hold{guard};
    refused = why;
    stop.raise();
  };
  const auto ip = options.address.find(':') == std::string::npos ? "ip4" : "ip6";
  const auto listen =
    options.address.empty() ? std::string{} : fmt::format("/{}/{}/tcp/0", ip, options.address);
  auto running = cluster::worker::start(
    shared, {fs::absolute(options.folder), options.name, *controller, listen, out, ended});
  if (!running)
    return unexpected(running.error());
  beat_until_stopped(stop.descriptor(), [&] { return (*running)->is_responsive(); });
  running->reset();
  const std::lock_guard hold{guard};
  return refused.empty() ? expected<void, explained>{}
                         : unexpected(explained{"the controller has refused this worker: " + refused});
}

} // namespace

int run_cluster_controller(const cluster_options& options) {
  const auto done = control(options);
  return done ? exit_ok : cluster_failed(done.error().text);
}

int run_cluster_worker(const cluster_options& options) {
  if (options.beating) {
    const auto done = work(options);
    return done ? exit_ok : cluster_failed(done.error().text);
  }
  // With the code for wrong settings, so that a service manager does not try again.
  if (const auto controller = transport::parse_http_address(options.listen); !controller)
    return usage_error("cluster", "--join " + controller.error().text);
  if (const auto usable = check_own_address(options.address); !usable)
    return cluster_failed(usable.error().text);
  const repl::stop_signal stop;
  std::vector<std::string> again{fs::read_symlink("/proc/self/exe").string(),
                                 "cluster",
                                 "worker",
                                 "--beating",
                                 "--folder",
                                 options.folder,
                                 "--join",
                                 options.listen,
                                 "--name",
                                 options.name};
  if (!options.address.empty())
    again.insert(again.end(), {"--address", options.address});
  return keep_alive(again, stop.descriptor(), [](const std::string& line) { complain("cluster: " + line); });
}

} // namespace troupe::cli
