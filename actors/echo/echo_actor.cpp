// SPDX-License-Identifier: BSD-3-Clause
// The actor of the echo machine, and the service itself.
#include "actors/echo/echo_interface.hpp"
#include "actors/echo/echoes.hpp"
#include "actors/peer/lane_sink_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/runtime/state_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "wire/echo_generated.h"

#include <caf/typed_response_promise.hpp>
#include <fmt/format.h>

namespace troupe::echo {
namespace {

constexpr const char* protocol = "/troupe/echo/1";

using echo_handle = handle<takes<peer::received, flat<wire::Echo>>, answers<ended, ask>>;
using inside = with_timers<echo_handle>;
using self_pointer = self_ptr<inside, struct state>;

/// Carries out the machine's effects.
struct wiring {
  self_pointer self;
  peer::peers_handle peers;
  void operator()(const echoes::send_message& order) const;
  void operator()(const ended& how) const;
};

struct state {
  std::optional<shell<echoes, inside, wiring>> core;
  std::map<request_id, caf::typed_response_promise<ended>> asked;
  static inline const char* name = "echo";
};

void wiring::operator()(const echoes::send_message& order) const {
  send(self, peers, peer::send_frames{order.to, protocol, encode(order.what)});
}

// The request is in `asked` only after feed(ask) has returned, so the machine must not end it before that.
void wiring::operator()(const ended& how) const {
  self->state.asked.extract(how.which).mapped().deliver(how);
}

inside::behavior_type echo_actor(self_pointer self, node_context context, peer::peers_handle peers) {
  auto& core = self->state.core.emplace(self, context, ticket_desk{}, echoes{}, wiring{self, peers});
  return {[&core](const peer::received& how, const flat<wire::Echo>& frame) {
            if (auto what = decode(*frame))
              core.feed_from(how.from, received{how.from, std::move(*what)});
          },
          [self, &core](const ask& what) -> reply<ended> {
            const auto id = core.feed(what);
            if (!id)
              return error_of(runtime_errc::overloaded);
            return self->state.asked.emplace(*id, self->make_response_promise<ended>()).first->second;
          },
          [&core](timer_fired fired) { core.wake(fired); }};
}

boost::json::object saved_state(self_pointer self) {
  return {{"open_requests", self->state.core->snapshot()}};
}

/// `echo <id> <text>`
console_command command(const service_links& links, const echo_handle& to) {
  console_command made{"echo", "help: echo id:8f4e <text>", "send <text> to <id>, which sends it back"};
  made.arguments = {console_command::argument::peer, console_command::argument::rest};
  made.arguments_min = 2;
  made.run = [=](const std::vector<std::string>& given, const console_answer& done) {
    const auto failed = [done](const std::string& why) { done(unexpected(explained{"echo: " + why})); };
    const auto answered = [=](const ended& how) {
      if (!how.round_trip)
        return failed("no answer within 5 s");
      done(fmt::format("{} ({} us)", given[1], *how.round_trip / std::chrono::microseconds{1}));
    };
    if (*parse_peer_id(given[0]) == links.self)
      return failed("that is this node");
    if (given[1].size() > text_max)
      return failed(fmt::format("a text has at most {} bytes", text_max));
    request_from<ended>(links.caller, to, std::chrono::seconds{6}, ask{*parse_peer_id(given[0]), given[1]},
                        answered, failed);
  };
  return made;
}

} // namespace

service echo_service() {
  return {
    "echo", {}, [](const service_links& links, const auto&, auto&) {
      const auto address = spawn_proxy<echo_handle>(*links.system, links.context.named("echo-address"));
      service_parts parts;
      parts.save = save_json([] { return "{}"; }); // for strangers
      parts.save_for_observers = save_parts(links, {state_inside<self_pointer>(address, saved_state)});
      parts.lanes.push_back({.protocol = protocol, .sink = peer::deliver_to<flat<wire::Echo>>(address)});
      parts.children.push_back(make_child({"echo"}, address, [peers = links.peers](auto& on, const auto& as) {
        return spawn(on, as, echo_actor, peers);
      }));
      parts.commands.push_back(command(links, address));
      return parts;
    }};
}

} // namespace troupe::echo
