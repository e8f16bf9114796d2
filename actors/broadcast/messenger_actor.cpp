// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the console commands that use it.
#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/broadcast/broadcaster.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

namespace troupe::broadcast {
namespace {

constexpr std::chrono::seconds request_limit{5};
constexpr std::chrono::seconds send_limit{30}; // the node gives up on a dial before

} // namespace

messenger::messenger(const service_host& on) : self_(on.links().self), caller_(on.links().caller) {
  if (const auto* handles = on.handles_of("broadcast"))
    parts_ = std::any_cast<const running&>(*handles);
}

messenger::messenger(const service_links& links, running parts)
  : self_(links.self), caller_(links.caller), parts_(std::move(parts)) {}

messenger messenger::with_type(std::string type) const {
  auto typed = *this;
  typed.type_ = std::move(type);
  return typed;
}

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
  if (type_ && !is_type_name(*type_))
    return refuse(type_rule);
  if (to == self_)
    return refuse("that is this node");
  if (to && !to->ed25519_key())
    return refuse("that is no node of troupe, as its key is not Ed25519");
  if (auto who = submission::begin(parts_.desk, content.size(), std::move(done)))
    post(parts_.at, outgoing{to, to_bytes(content), std::move(who), type_.value_or("")});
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
  if (type_ && !is_type_name(*type_)) {
    parts_.desk->context.line(log_level::error, std::string{"on_message: "} + type_rule);
    return {};
  }
  const auto id = parts_.handlers->add([type = type_, handler = std::move(what)](const incoming& message) {
    if (!type || message.type == *type)
      handler(message);
  });
  return subscription{[all = parts_.handlers, id] { all->remove(id); }};
}

subscription messenger::add_router(std::shared_ptr<router> added) const {
  if (!parts_.at || !added)
    return {};
  return subscription{
    [all = parts_.routers, id = parts_.routers->add(std::move(added))] { all->remove(id); }};
}

void messenger::receive(const peer_id& from, byte_view packet, std::function<void(reception)> done) const {
  const auto share = packet.size() + message_overhead;
  if (!parts_.at || !parts_.received->take(share)) {
    if (parts_.at)
      parts_.counts->drop(deduplicator::drop_reason::overloaded);
    return done ? done(reception::ignored) : void();
  }
  auto answer = [load = parts_.received, share, desk = parts_.desk,
                 done = std::move(done)](reception result) {
    load->give_back(share);
    if (done)
      run_guarded(desk->context, [&] { done(result); });
  };
  pass_on(parts_.receiver, *parts_.counts, route::custom, {{from, packet, std::move(answer)}});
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
  one.timeout = send_limit;
  one.run = [=](const std::vector<std::string>& given, const console_answer& done) {
    of.send(*parse_peer_id(given[0]), as_bytes(given[1]), answer("send", done));
  };
  return {all, one};
}

} // namespace troupe::broadcast
