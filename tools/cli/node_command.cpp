// SPDX-License-Identifier: BSD-3-Clause
// `troupe node`: starts a node and runs commands from standard input until it ends or a signal arrives. As a
// service, it tells the service manager how it does, and reads its settings again on SIGHUP.
#include "tools/cli/commands.hpp"

#include "actors/trace/trace_interface.hpp"
#include "node/api/api_server.hpp"
#include "node/api/gateway.hpp"
#include "node/api/usual_port.hpp"
#include "node/config/default_folder.hpp"
#include "node/console/console.hpp"
#include "node/program.hpp"
#include "node/public/public_port.hpp"
#include "node/repl/line_source.hpp"
#include "node/repl/repl_session.hpp"
#include "node/unsent_messages.hpp"
#include "tools/cli/reload.hpp"
#include "tools/cli/signal_watch.hpp"
#include "tools/cli/store_wait.hpp"
#include "tools/process/pause.hpp"
#include "tools/process/service_manager.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <optional>

#include <malloc.h>
#include <poll.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

/// For the last messages of a script, unless a signal ends the node.
constexpr std::chrono::seconds last_messages_limit{5};

/// Returns false if messages that were reported as sent are still here.
bool send_last_messages(const node& on, const repl::stop_signal& stop) {
  constexpr std::chrono::milliseconds stop_looked_for_every{100};
  const auto deadline = std::chrono::steady_clock::now() + last_messages_limit;
  while (!wait_until_sent(on.links(), on.services(), stop_looked_for_every) && !stop.raised())
    if (std::chrono::steady_clock::now() >= deadline)
      return false;
  return true;
}

/// Returns the exit code: 1 if any line failed, or its message or answer is lost.
int read_commands(node& on, console& out, const repl::stop_signal& stop) {
  const bool terminal = ::isatty(STDIN_FILENO) == 1;
  // Otherwise the prompt would be written into a log or pager.
  const bool edited = terminal && ::isatty(STDOUT_FILENO) == 1;
  repl::session session{on, out, [&stop] { return stop.raised(); }};
  const auto lines =
    edited ? repl::edited_lines(stop, session.command_names()) : repl::piped_lines(STDIN_FILENO, stop);
  for (;;) {
    if (edited)
      out.flush(); // the editor writes its prompt directly to the terminal
    const auto line = lines->next();
    if (!line || session.run(*line) == repl::session::after::quit)
      break;
  }
  session.finish();
  if (terminal)
    return exit_ok;
  bool failed = session.failed() > 0;
  if (!send_last_messages(on, stop)) {
    out.say("the last messages may not have arrived: a peer is away or does not read");
    failed = true;
  }
  if (session.has_answered() && out.flush() && out.has_failed()) { // a lost log is no error
    complain("standard output could not be written in full (is the disk full?)");
    failed = true;
  }
  return failed ? exit_failed : exit_ok;
}

/// Gives the frames of all other services some time to arrive, such as the proof of a script's last `add`.
void wait_for_acknowledgements(node& on) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds{500};
  const auto unacknowledged = [&on] {
    ask<std::vector<peer_status>>([&](auto done) { on.peers(done); }); // after all that was sent before
    const auto all = ask<std::vector<metric>>([&](auto done) { on.metrics(done); });
    return std::ranges::any_of(all, [](const metric& one) {
      return (one.name == "troupe_retained_bytes" || one.name == "troupe_pubsub_queued_bytes") &&
             one.value > 0;
    });
  };
  do // frames count only once the actor of their peer has them
    pause(std::chrono::milliseconds{5});
  while (unacknowledged() && std::chrono::steady_clock::now() < until);
}

void say_ready(const node& running) {
  const auto addresses = running.listen_addresses();
  std::string state = addresses.empty() ? "READY=1\nSTATUS=running" : "READY=1\nSTATUS=listening on";
  for (const auto& address : addresses)
    state += " " + address.text();
  tell_service_manager(state);
}

void reload(const config_options& options, node_config& current, node& running, const gateway& sites,
            console& out) {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  tell_service_manager(fmt::format("RELOADING=1\nMONOTONIC_USEC={}",
                                   std::chrono::duration_cast<std::chrono::microseconds>(now).count()));
  reload_settings(options, current, running, sites, out);
  say_ready(running);
}

expected<gateway, explained> start_gateway(const node& running, const node_config& config, auto& out) {
  if (config.gateway == "off" || config.gateway.empty())
    return gateway{};
  auto started = gateway::start(running, gateway::options_of(config));
  if (started)
    out.say("[GATEWAY] " + started->url());
  return started;
}

/// `troupe publish` makes its link from this route. Neither value can have a character that JSON escapes.
std::vector<api_route> gateway_routes(const gateway& sites, const node_config& config) {
  if (sites.url().empty())
    return {};
  const auto told = fmt::format(R"({{"url":"{}","domain":"{}"}})", sites.url(), config.gateway_domain);
  return {{"/api/v1/gateway",
           [told](const http_request&, const http_reply& reply) { reply(json_response(told)); }}};
}

api_server::options api_settings(const node_config& config, const gateway& sites, const public_port* port) {
  auto with = api_server::options_of(config);
  with.routes = gateway_routes(sites, config);
  with.ready = [port] { return port == nullptr || port->is_ready(); };
  return with;
}

void say_addresses(const std::vector<multiaddr>& addresses, const node_config& config, console& out) {
  for (const auto& address : addresses)
    out.say(fmt::format("[P2P] listening on {}", address.text()));
  const bool has_key = !config.key.empty() && config.key != node_config{}.key;
  if (const auto store = config.services.find("durable.store");
      store != config.services.end() && store->second != setting_value{std::string{}})
    return;
  if (config.data.empty() && addresses.empty())
    out.say("no --data directory: nothing is stored");
  else if (config.data.empty())
    out.say(
      fmt::format("[P2P] no --data directory: {}nothing is stored", has_key ? "" : "a fresh key, and "));
}

void say_api(const api_server& api, const node_config& config, console& out) {
  out.say("[API] " + api.url());
  if (config.api == "auto" && !api.url().ends_with(usual_api_address.text()))
    out.say(fmt::format("another process has port {}, so commands only reach this node with --api {}",
                        usual_api_address.port, api.url()));
}

/// If the database stays away, the start of the node says so.
void wait_for_database(const node_config& config, const repl::stop_signal& stop, console& out) {
  const auto is_stopped = [&stop] {
    pollfd signal{stop.descriptor(), POLLIN, 0};
    return ::poll(&signal, 1, 200) > 0;
  };
  if (const auto store = config.services.find("durable.store"); store != config.services.end())
    await_store(std::get<std::string>(store->second), is_stopped,
                [&](const std::string& line) { out.say(line); });
}

/// Returns the exit code, or why the node did not start or gave up. After it returns, signals end the process
/// again, even if it is blocked in printing the reason.
expected<int, explained> run(const config_options& options, const node_config& config) {
  // The end of a terminal session ends its nodes, too.
  const bool reloads = !config.repl && ::isatty(STDIN_FILENO) == 0;
  const repl::stop_signal stop{!reloads};
  const auto out = std::make_shared<console>(parse_log_level(config.log), [&stop] { return stop.raised(); });
  wait_for_database(config, stop, *out);
  if (stop.raised())
    return exit_ok;
  std::promise<std::string> why_it_gave_up; // outlives the threads that may set it
  auto gave_up = why_it_gave_up.get_future();
  runtime shared;
  const auto announce = [&](const auto& addresses) { say_addresses(addresses, config, *out); };
  auto started = node::start(shared, {config, out, announce, [&](const std::string& why) {
                                        why_it_gave_up.set_value(why);
                                        stop.raise();
                                      }});
  if (!started)
    return unexpected(started.error());
  auto& running = **started;
  auto sites = start_gateway(running, config, *out);
  if (!sites)
    return unexpected(sites.error());
  auto opened = public_port::start(running, this_program().webhooks, config.data);
  if (!opened)
    return unexpected(opened.error());
  auto& port = *opened;
  if (port)
    out->say("[PUBLIC] " + port->url());
  auto api = config.api == "off"
               ? nullptr
               : api_server::start(shared, {&running}, api_settings(config, *sites, port.get()));
  if (!api)
    return unexpected(api.error());
  if (*api)
    say_api(**api, config, *out);
  const signal_watch dumps{SIGUSR1, [&] {
                             trace::write_dump(running, [out](const expected<std::string, explained>& file) {
                               out->say(file ? "[TRACE] wrote " + *file : "[TRACE] " + file.error().text);
                             });
                           }};
  std::optional<signal_watch> hangups;
  if (reloads)
    hangups.emplace(SIGHUP,
                    [&, current = config]() mutable { reload(options, current, running, *sites, *out); });
  say_ready(running);
  if (const auto limit = watchdog_limit())
    running.watch(*limit / 2, [] { tell_service_manager("WATCHDOG=1"); });
  int code = exit_ok;
  if (config.repl) {
    code = read_commands(running, *out, stop);
    wait_for_acknowledgements(running);
    if (!this_program().kinds.empty() && !stop.raised() && !::isatty(STDIN_FILENO))
      complain(
        "the node stops, as it has no more commands to read (start it with --no-repl to keep it running)");
  } else {
    stop.wait();
  }
  hangups.reset();
  tell_service_manager("STOPPING=1");
  *sites = {};
  if (port)
    port->finish(std::chrono::milliseconds{600});
  api->reset(); // The API would otherwise accept messages that the stopping node never sends.
  port.reset();
  running.stop();
  if (gave_up.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
    return code;
  return unexpected(explained{fmt::format("the node gave up: {} (start it again)", gave_up.get())});
}

/// Files pass through buffers of 1 MiB. By default glibc gives their pages back at once, and has to get them
/// again for the next ones. Each LMDB store allocates 2 MiB of zeros, which take no memory if they are
/// mapped. So the threshold for that must be above 1 MiB, and at most 2.
void keep_freed_memory() {
#ifdef __GLIBC__
  ::mallopt(M_MMAP_THRESHOLD, 2 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 32 << 20);
#endif
}

} // namespace

int run_node(const config_options& options) {
  const auto loaded = load_settings(options);
  if (!loaded)
    return refuse(loaded.error());
  if (loaded->origins.at("node.data") == default_folder_origin)
    complain(describe_default_folder() + " (--data names another folder, and --in-memory stores nothing)");
  keep_freed_memory();
  const auto code = run(options, loaded->config);
  if (code)
    return *code;
  complain(code.error().text);
  return exit_failed;
}

} // namespace troupe::cli
