// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/node_calls.hpp"

#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/traceparent.hpp"
#include "messages/codec/typed_text.hpp"
#include "node/catalog.hpp"
#include "node/repl/actor_names.hpp"
#include "node/repl/node_commands.hpp"
#include "node/repl/repl_command.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::cluster {
namespace {

using words = std::vector<std::string>;

/// Copies, as the node may end before they are used.
std::vector<console_command> commands_of(node& on) {
  auto all = repl::node_commands(on, [](std::string_view) {});
  for (const auto& service : on.services())
    for (const auto& command : service.parts.commands)
      repl::add_command(all, command);
  return all;
}

std::string help(const std::vector<console_command>& commands) {
  std::string text;
  for (const auto& each : commands)
    text += fmt::format("{}{:<14}{}", text.empty() ? "" : "\n", each.name, each.help);
  return text;
}

/// Runs a command of the console, which may name peers as the console's user does.
void execute(node& on, words line, const call_answer& done) {
  const auto all = commands_of(on);
  if (line.size() == 1 && typed::lower_case(line.front()) == "help")
    return done(call_succeeded(help(all)));
  const auto* what = line.empty() ? nullptr : repl::find_command(all, line.front());
  if (!what)
    return done(call_failed(fmt::format("unknown command '{}': help lists them",
                                        repl::shown(line.empty() ? std::string{} : line.front()))));
  const bool is_confirmed = line.back() == "--force";
  if (is_confirmed && !what->run_confirmed)
    return done(call_failed(fmt::format("{} takes no --force", what->name)));
  if (is_confirmed)
    line.pop_back();
  const auto arguments = repl::arguments_of(*what, line);
  if (!arguments)
    return done(call_failed(arguments.error().text));
  if (const auto warning = repl::surplus_warning(*what, line))
    on.links().context.line(log_level::warn, *warning);
  const auto run = [action = is_confirmed ? what->run_confirmed : what->run, done](const words& given) {
    action(given, [done](const expected<std::string, explained>& told) {
      done(told ? call_succeeded(*told) : call_failed(told.error().text, wire::ClusterFailure::command));
    });
  };
  if (std::ranges::count(what->arguments, console_command::argument::peer) == 0)
    return run(*arguments); // at once: commands of the node itself need it
  on.peers([kinds = what->arguments, run, arguments = *arguments,
            done](const std::vector<peer_status>& known) mutable {
    for (std::size_t i = 0; i < std::min(arguments.size(), kinds.size()); ++i)
      if (kinds[i] == console_command::argument::peer) {
        const auto who = repl::resolve(arguments[i], known);
        if (!who)
          return done(call_failed(who.error().text));
        arguments[i] = *who;
      }
    run(arguments);
  });
}

} // namespace

void carry_out(node& on, const flat<wire::ClusterCall>& what, const call_answer& done) {
  const trace_step step{on.links().context, wire::EnumNameClusterRequest(what->request_type()),
                        read_traceparent(text_of(what->traceparent()))};
  if (const auto* command = what->request_as_ClusterExecute()) {
    words line;
    if (const auto* given = command->words())
      for (const auto* each : *given)
        line.push_back(each->str());
    return execute(on, std::move(line), done);
  }
  if (const auto take = linked_catalog().take_cluster_call; take && take(on, *what, done))
    return;
  done(call_failed("this node does not know the request"));
}

flat<wire::ClusterCall> order_call(const std::string& order, const std::string& subject) {
  flatbuffers::FlatBufferBuilder b;
  const auto request = wire::CreateClusterAdministerDirect(b, order.c_str());
  const auto named = b.CreateString(subject);
  return finished(
    b, wire::CreateClusterCall(b, named, 0, wire::ClusterRequest::ClusterAdminister, request.Union()));
}

flat<wire::ClusterAnswer> call_failed(const std::string& why, wire::ClusterFailure code) {
  flatbuffers::FlatBufferBuilder b;
  return finished(
    b, wire::CreateClusterAnswerDirect(b, why.empty() ? "it failed" : why.c_str(), nullptr, nullptr, code));
}

flat<wire::ClusterAnswer> not_running(const std::string& node) {
  return call_failed(node + " does not run now", wire::ClusterFailure::not_running);
}

flat<wire::ClusterAnswer> call_succeeded(const std::string& text, byte_view data) {
  flatbuffers::FlatBufferBuilder b;
  const auto told = b.CreateString(text);
  const auto bytes = b.CreateVector(data.data(), data.size());
  return finished(b, wire::CreateClusterAnswer(b, 0, told, bytes));
}

} // namespace troupe::cluster
