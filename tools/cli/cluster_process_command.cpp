// SPDX-License-Identifier: BSD-3-Clause
// `troupe cluster controller` and `worker`: the processes of a cluster, in the foreground.
#include "actors/durable/store/postgres_store.hpp"
#include "actors/store/posix_file.hpp"
#include "node/cluster/controller.hpp"
#include "node/cluster/folder_probe.hpp"
#include "node/cluster/worker.hpp"
#include "node/console/console.hpp"
#include "node/repl/line_source.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/store_wait.hpp"
#include "tools/lab/services/durable/durable.hpp"
#include "tools/process/heart.hpp"
#include "tools/process/machine_clock.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fstream>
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
  // `cluster down` tells the controller to end, and sends SIGTERM as well. If that signal came once `stop`
  // is gone, it would turn an orderly exit into the code 143.
  std::signal(SIGTERM, [](int) {});
  const auto out = std::make_shared<console>(log_level::info, [&stop] { return stop.raised(); });
  const auto listen = transport::parse_http_address(options.listen);
  if (!listen)
    return unexpected(listen.error());
  runtime shared{0, cluster::configure};
  const auto running = cluster::controller::start(
    shared, {options.folder, *listen, options.api, options.workers, out, [&stop] { stop.raise(); }});
  if (!running)
    return unexpected(running.error());
  const auto dialled = cluster::is_wildcard(listen->host) ? cluster::outward_address() : listen->host;
  const auto join = transport::http_address{dialled, (*running)->port()}.text();
  out->say(fmt::format("[CLUSTER] waits for workers on {}", join));
  out->say("[API] " + (*running)->api_url());
  const auto self = this_process();
  const auto written = write_object(file_of_controller(options), {{"listen", join},
                                                                  {"api", (*running)->api()},
                                                                  {"api_url", (*running)->api_url()},
                                                                  {"host", cluster::host_name()},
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

/// Tells the other commands where the workers are. Without this file, they need --store or --join.
class worker_file {
public:
  explicit worker_file(const cluster_options& options)
    : path_(file_of_worker(options, options.name)), content_(read_object(path_)),
      store_(options.store == cluster::embedded_store ? options.store : "postgres") {}

  /// With the port of the last run in place of any free one, so that callers find the worker again.
  std::string as_before(const std::string& wanted, const char* field) const {
    const auto* const value = content_.if_contains(field);
    const auto last = value != nullptr && value->is_string()
                        ? transport::parse_http_address(value->get_string())
                        : unexpected(explained{});
    const auto asked = transport::parse_http_address(wanted == "auto" ? "127.0.0.1:0" : wanted);
    const bool is_free_choice =
      wanted.empty() || (asked && asked->port == 0 && last && asked->host == last->host);
    return is_free_choice && last && cluster::refuses_connections(*last) ? last->text() : wanted;
  }

  void update(const cluster::worker& of) {
    const auto addresses = of.addresses();
    const auto api = of.api_url();
    if (addresses.empty())
      return;
    boost::json::object now{{"listen", addresses.front()},
                            {"api", api.substr(api.rfind('/') + 1)},
                            {"api_url", api},
                            {"store", store_},
                            {"addresses", boost::json::value_from(addresses)},
                            {"path", fs::absolute(path_).string()}};
    if (std::exchange(content_, now) == now)
      return;
    // Without a sync, which could take so long that this process counts as frozen.
    std::error_code ignored;
    fs::create_directory(path_.parent_path(), ignored);
    const auto draft = path_.string() + ".new";
    if (std::ofstream{draft} << now << std::endl)
      fs::rename(draft, path_, ignored);
  }

private:
  fs::path path_;
  boost::json::object content_;
  std::string store_;
};

/// The error is a mistake in the flags.
expected<cluster::worker::options, explained> worker_options(const cluster_options& flags) {
  if (flags.join.empty() == flags.store.empty())
    return unexpected(explained{"a worker needs either --store, or --join with a shared folder"});
  if (flags.store.empty() && !flags.listen.empty())
    return unexpected(
      explained{"--listen needs --store: otherwise the worker only connects to its controller"});
  cluster::worker::options with{
    fs::absolute(flags.folder), flags.name, {}, {}, nullptr, nullptr, flags.store, flags.address};
  for (const auto& [flag, text, address] : {std::tuple{"--join ", flags.join, &with.controller},
                                            std::tuple{"--listen ", flags.listen, &with.accept},
                                            std::tuple{"--announce ", flags.announce, &with.announce}}) {
    const auto parsed = text.empty() ? cluster::http_address{} : transport::parse_http_address(text);
    if (!parsed)
      return unexpected(explained{flag + parsed.error().text});
    *address = *parsed;
  }
  if (!flags.announce.empty() && flags.store.empty())
    return unexpected(explained{"--announce needs --store: otherwise nobody dials this worker"});
  if (!flags.announce.empty() && (with.announce.port == 0 || cluster::is_wildcard(with.announce.host)))
    return unexpected(
      explained{fmt::format("others cannot dial --announce {} (give a real host and port)", flags.announce)});
  if (!flags.announce.empty() && with.accept.port == 0) // A published port leads to a fixed one.
    with.accept = {flags.listen.empty() ? "0.0.0.0" : with.accept.host, with.announce.port};
  with.takes_new_store = flags.takes_new_store;
  if (!flags.address.empty() && !cluster::is_wildcard(flags.address))
    with.listen = fmt::format("/{}/{}/tcp/0", flags.address.find(':') == std::string::npos ? "ip4" : "ip6",
                              flags.address);
  with.api = !flags.api.empty() ? flags.api : flags.store.empty() ? "off" : "auto";
  with.workers = flags.workers;
  if (flags.kinds.starts_with("lab+"))
    with.kinds = lab::lab_kinds(static_cast<std::uint32_t>(std::stoul(flags.kinds.substr(4))));
  return with;
}

/// Takes the port of a worker that waits for its store, and closes each connection at once. `cluster down`
/// would otherwise take the worker for one that has ended.
class waiting_port {
public:
  explicit waiting_port(const cluster::http_address& at) {
    addrinfo wanted{};
    wanted.ai_flags = AI_PASSIVE;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (at.port == 0 || ::getaddrinfo(at.host.empty() ? nullptr : at.host.c_str(),
                                      std::to_string(at.port).c_str(), &wanted, &found) != 0)
      return;
    socket_ = store::unique_fd{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
    const int on = 1;
    if (::setsockopt(socket_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        ::bind(socket_.get(), found->ai_addr, found->ai_addrlen) != 0 ||
        ::listen(socket_.get(), SOMAXCONN) != 0)
      socket_ = {}; // The worker reports a port that is in use when it starts.
    ::freeaddrinfo(found);
  }

  void turn_away() const {
    while (socket_ && store::unique_fd{::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC)})
      continue;
  }

private:
  store::unique_fd socket_;
};

/// Returns false if the database is still away after some time.
bool wait_for_store(const cluster::worker::options& with, const repl::stop_signal& stop, console& out) {
  if (with.store.empty() || with.store == cluster::embedded_store)
    return true;
  const cluster::folder_probe probe{with.folder, with.name};
  const waiting_port port{with.accept};
  const auto is_stopped = [&] {
    port.turn_away();
    if (is_stopped_soon(stop.descriptor()))
      stop.raise();
    return stop.raised();
  };
  return await_store(with.store, is_stopped, [&](const std::string& line) { out.say("[CLUSTER] " + line); });
}

/// Fails /readyz, hands the shards over, and goes on passing calls on until a load balancer has noticed.
void leave(cluster::worker& worker, std::chrono::seconds delay) {
  const auto until =
    std::chrono::steady_clock::now() + (worker.is_watched() ? delay : std::chrono::seconds{0});
  worker.hand_over();
  if (const auto left = until - std::chrono::steady_clock::now(); left > duration::zero())
    pause(std::chrono::ceil<std::chrono::milliseconds>(left));
}

/// A worker, in this process. Returns the exit code.
int work(const cluster_options& flags, cluster::worker::options with) {
  const repl::stop_signal stop;
  const auto out = std::make_shared<console>(log_level::info, [&stop] { return stop.raised(); });
  std::mutex guard;
  std::optional<std::string> ending; // why, if it was not a signal
  std::optional<runtime> shared;
  with.log = out;
  with.ended = [&](const std::string& why) {
    const std::lock_guard hold{guard};
    ending = ending.value_or(why);
    stop.raise();
  };
  worker_file file{flags};
  auto preferred = with;
  if (!with.store.empty()) {
    preferred.api = file.as_before(with.api, "api");
    if (const auto last = transport::parse_http_address(file.as_before(flags.listen, "listen"));
        last && flags.announce.empty())
      preferred.accept = {with.accept.host, last->port};
  }
  // The second try does without the ports of the last run, and covers a database that has failed just then.
  expected<std::unique_ptr<cluster::worker>, explained> running;
  bool has_store = true;
  for (const auto* tried : {&preferred, &with}) {
    has_store = wait_for_store(*tried, stop, *out);
    if (stop.raised())
      return exit_ok;
    // A try that has failed keeps its port until its runtime ends. With one thread, a blocked actor would
    // stop all nodes, and nobody could report it.
    shared.emplace(std::clamp(std::thread::hardware_concurrency(), worker_threads_min, worker_threads_max),
                   cluster::configure);
    running = cluster::worker::start(*shared, *tried);
    if (!running)
      shared.reset();
    if (running || !has_store)
      break;
  }
  if (!running) {
    cluster_failed(running.error().text);
    return has_store && !durable::why_postgres_is_away(with.store, std::make_shared<machine_clock>())
             ? exit_failed
             : exit_try_again;
  }
  auto& worker = **running;
  if (!with.store.empty())
    out->say(flags.announce.empty() ? "[CLUSTER] listening on " + worker.addresses().front()
                                    : fmt::format("[CLUSTER] listening on {}, and announced as {}",
                                                  with.accept.text(), flags.announce));
  if (!worker.public_url().empty())
    out->say("[PUBLIC] " + worker.public_url());
  if (!worker.api_url().empty())
    out->say("[API] " + worker.api_url());
  beat_until_stopped(stop.descriptor(), [&] {
    file.update(worker);
    return worker.is_responsive();
  });
  std::unique_lock hold{guard};
  const auto why = ending;
  hold.unlock();
  if (!why)
    leave(worker, std::chrono::seconds{flags.stop_delay});
  running->reset();
  return why.value_or("").empty() ? exit_ok : cluster_failed(*why);
}

} // namespace

int run_cluster_controller(const cluster_options& options) {
  const auto done = control(options);
  return done ? exit_ok : cluster_failed(done.error().text);
}

int run_cluster_worker(const cluster_options& options) {
  const auto with = worker_options(options);
  if (!with) // with the code for wrong settings, so that a service manager does not try again
    return usage_error("cluster", with.error().text);
  if (options.beating)
    return work(options, *with);
  if (const auto usable = check_own_address(options.address); !usable)
    return cluster_failed(usable.error().text);
  const repl::stop_signal stop;
  std::vector<std::string> again{fs::read_symlink("/proc/self/exe").string(), "cluster", "worker",
                                 "--beating"};
  for (const auto& [flag, value] : {std::pair{"--folder", options.folder},
                                    {"--name", options.name},
                                    {"--join", options.join},
                                    {"--listen", options.listen},
                                    {"--api", options.api},
                                    {"--address", options.address},
                                    {"--announce", options.announce},
                                    {"--stop-delay", std::to_string(options.stop_delay)},
                                    {"--workers", std::to_string(options.workers)},
                                    {"--kinds", options.kinds}})
    if (!value.empty())
      again.insert(again.end(), {flag, value});
  // A restart after a crash has to refuse an empty store again.
  const auto at_first =
    options.takes_new_store ? std::vector<std::string>{"--new-store"} : std::vector<std::string>{};
  const int code = keep_alive(
    again, stop.descriptor(), [](const std::string& line) { complain("cluster: " + line); },
    {{store_variable, options.store}}, std::chrono::seconds{options.stop_delay}, at_first);
  return code == exit_try_again ? exit_failed : code;
}

} // namespace troupe::cli
