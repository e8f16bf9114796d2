// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/role/role_actor.hpp"

#include "messages/codec/frame_writer.hpp"

namespace troupe::lab {
namespace {

using role_inside = with_timers<role_handle>;

struct role_state {
  std::unique_ptr<role> how;
  std::string rules;
  static inline const char* name = "liar";
};
using role_self = role_inside::stateful_pointer<role_state>;

struct to_frames {
  const peer_id& to;

  peer::send_frames operator()(const brb::packet& what) const {
    const auto frame = brb::to_frame(what);
    return {to, brb::is_voting(what) ? brb::voting_protocol_id : brb::protocol_id,
            brb::write_frames({&frame, 1})};
  }
  peer::send_frames operator()(const role::raw_frame& what) const {
    return {to, what.protocol, single_frame(what.type, what.payload)};
  }
};

void pump(role_self self, const peer::peers_handle& peers) {
  while (const auto order = self->state.how->poll()) {
    auto frames = std::visit(to_frames{order->to}, order->what);
    frames.protocol = brb::lane_name(frames.protocol, self->state.rules);
    send(self, peers, std::move(frames));
  }
}

role_inside::behavior_type role_actor(role_self self, node_context context, peer::peers_handle peers,
                                      role_maker make, role_options options) {
  self->state.how = make(options);
  self->state.rules = options.rules;
  const auto wait = [=] {
    send_after(self, handle<takes<timer_fired>>{self}, role_tick,
               timer_fired{context.clock->now() + role_tick});
  };
  wait();
  return {// Frames that an honest node would refuse to decode are not passed to the role.
          [=](const brb::frames_received& batch) {
            for (const auto& frame : batch.frames)
              if (const auto what = brb::to_packet(frame, options.network)) {
                const auto* vote = std::get_if<membership::signed_vote_ptr>(&*what);
                self->state.how->handle(batch.how.from, vote ? role::received{*vote} : role::received{*what});
              }
            pump(self, peers);
          },
          [=](const peer::joined& event) {
            self->state.how->joined(event.peer);
            pump(self, peers);
          },
          [](const peer::left&) {},
          [=](const role_command& what) {
            self->state.how->execute(what.payload);
            pump(self, peers);
          },
          [=](timer_fired) {
            self->state.how->tick();
            pump(self, peers);
            wait();
          }};
}

} // namespace

role_handle spawn_role(caf::actor_system& system, node_context context, peer::peers_handle peers,
                       role_maker make, role_options options) {
  return spawn(system, std::move(context), role_actor, std::move(peers), make, std::move(options));
}

} // namespace troupe::lab
