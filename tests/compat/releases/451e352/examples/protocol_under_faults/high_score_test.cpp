// SPDX-License-Identifier: BSD-3-Clause
// The example of docs/guides/testing.md, word for word below the line.
// ----
#include <troupe/service.hpp>
#include <troupe/test.hpp>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <set>

using namespace troupe;
using namespace std::chrono_literals;

// ---- The protocol: all nodes know the highest score of a game.

const std::string protocol = "/example/scores/1";

struct score {
  std::uint64_t points;
  std::optional<peer_id> from = {}; // another node; empty: a player on this one
};
using score_handle = handle<takes<score>, takes<peer::joined>, takes<peer::left>>;

struct high_score { // what other code on the node gets
  score_handle actor;
  std::shared_ptr<std::atomic<std::uint64_t>> points = std::make_shared<std::atomic<std::uint64_t>>(0);
};

struct score_state {
  std::set<peer_id> others; // the connected nodes
  static inline const char* name = "scores";
};

score_handle::behavior_type score_actor(self_ptr<score_handle, score_state> self, node_context,
                                        const peer::peers_handle& peers, const high_score& own) {
  send(self, peers, peer::subscribe{own.actor}); // from now on, `joined` and `left` come
  const auto tell = [=](const peer_id& other) {
    const auto text = std::to_string(*own.points);
    send(self, peers, peer::send_frames{other, protocol, single_frame(1, as_bytes(text))});
  };
  return {[=](const score& what) {
            if (what.points > *own.points) {
              *own.points = what.points;
              std::ranges::for_each(self->state.others, tell);
            } else if (what.points < *own.points && what.from) {
              tell(*what.from); // it has missed something, perhaps because its actor had crashed
            }
          },
          [=](const peer::joined& who) {
            self->state.others.insert(who.peer);
            tell(who.peer);
          },
          [=](const peer::left& who) { self->state.others.erase(who.peer); }};
}

service score_service() {
  return {"scores", {}, [](const service_links& links, const auto&, auto&) {
            const high_score own{spawn_proxy<score_handle>(*links.system, links.context.named("scores"))};
            service_parts parts;
            parts.save = save_json([own] { return std::to_string(*own.points); });
            // Gets the messages of other nodes. False: one is malformed, and its sender is to blame.
            const auto receive = [own](const peer::received& how, const frame_run& run) {
              for (const auto& item : run.items) {
                const auto text = as_text(run.payload(item));
                score told{0, how.from};
                if (std::from_chars(text.data(), text.data() + text.size(), told.points).ec != std::errc{})
                  return false;
                post(own.actor, told);
              }
              return true;
            };
            parts.lanes.push_back({.protocol = protocol, .sink = receive});
            parts.children.push_back(make_child(
              {"scores"}, own.actor, [own, peers = links.peers](auto& system, const auto& context) {
                return spawn(system, context, score_actor, peers, own);
              }));
            parts.handles = own;
            return parts;
          }};
}

// ---- The test: after ten seconds of play and trouble, all nodes agree.

high_score score_on(const service_host& node) {
  return std::any_cast<high_score>(*node.handles_of("scores"));
}

int main() {
  using test::fault;
  test::for_seeds(1, 20, [](test::simulation& world) {
    for (int i = 0; i < 4; ++i)
      world.add_node({.services = {score_service()}});
    world.connect_all();
    world.faults({{fault::crash}, {fault::partition}, {fault::pause}, {fault::actor_crash}});
    for (std::uint64_t points = 1; points <= 100; ++points) {
      const auto& player = world.nodes()[world.rng().below(4)];
      if (player.up())
        post(score_on(player).actor, score{points});
      world.run_for(100ms);
    }
    world.heal();
    world.eventually(1min, [&] {
      const std::uint64_t highest = *score_on(world.nodes()[0]).points;
      return highest > 0 && std::ranges::all_of(world.nodes(), [&](const auto& node) {
               return *score_on(node).points == highest;
             });
    });
  });
}
