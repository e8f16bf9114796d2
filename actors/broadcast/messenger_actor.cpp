// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the console commands that use it.
#include "actors/broadcast/broadcast_interface.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

namespace troupe::broadcast {
namespace {

constexpr std::chrono::seconds request_limit{5};

} // namespace

messenger::messenger(const service_host& on) : self_(on.links().self), caller_(on.links().caller) {
  if (const auto* handles = on.handles_of("broadcast"))
    parts_ = std::any_cast<const running&>(*handles);
}

messenger::messenger(const service_links& links, running parts)
  : self_(links.self), caller_(links.caller), parts_(std::move(parts)) {}

void messenger::submit(std::optional<peer_id> to, byte_view content, submission::answer done) const {
  const auto refuse = [&](std::string why) {
    if (done)
      done(unexpected(explained{std::move(why)}));
  };
  if (!parts_.at)
    return refuse("this node runs without broadcasts");
  if (const auto why = why_given_up(parts_.at))
    return refuse(*why);
  if (content.size() > content_max)
    return refuse(fmt::format("a message has at most {} bytes", content_max));
  if (auto who = submission::begin(parts_.desk, content.size(), std::move(done)))
    post(parts_.at, outgoing{to, to_bytes(content), std::move(who)});
}

void messenger::broadcast(byte_view content, submission::answer done) const {
  submit(std::nullopt, content, std::move(done));
}

void messenger::send(const peer_id& to, byte_view content, submission::answer done) const {
  submit(to, content, std::move(done));
}

bool messenger::has_unsent() const {
  return parts_.at && (parts_.desk->load.waiting() > 0 || *parts_.unacknowledged > 0);
}

subscription messenger::on_message(message_handler what) const {
  if (!parts_.at)
    return {};
  const auto id = parts_.handlers->add(std::move(what));
  return subscription{[all = parts_.handlers, id] { all->remove(id); }};
}

void messenger::handle_event(event what) const {
  post(parts_.at, happened{std::move(what)});
}

void messenger::members(std::function<void(raintree::tree::status)> done) const {
  if (!parts_.tree)
    return done({});
  request_from<raintree::tree::status>(
    caller_, parts_.tree, request_limit, raintree::get_status{},
    [done](const raintree::tree::status& told) { done(told); }, [done](const std::string&) { done({}); });
}

std::vector<console_command> console_commands(const messenger& of) {
  using argument = console_command::argument;
  const auto answer = [](const std::string& command, const console_answer& done) {
    return [=](const outcome& how) {
      done(how ? expected<std::string, explained>{"sent"}
               : unexpected(explained{command + ": " + how.error().text}));
    };
  };
  console_command all{"broadcast", "help: broadcast <text>", "send a text to all nodes"};
  all.arguments = {argument::rest};
  all.arguments_min = 1;
  all.run = [=](const std::vector<std::string>& given, const console_answer& done) {
    of.broadcast(as_bytes(given[0]), answer("broadcast", done));
  };
  console_command one{"send", "help: send id:8f4e <text>", "send a text to <id>"};
  one.arguments = {argument::peer, argument::rest};
  one.arguments_min = 2;
  one.run = [=](const std::vector<std::string>& given, const console_answer& done) {
    const auto to = *parse_peer_id(given[0]);
    if (to == of.address())
      return done(unexpected(explained{"send: that is this node"}));
    of.send(to, as_bytes(given[1]), answer("send", done));
  };
  return {all, one};
}

} // namespace troupe::broadcast
