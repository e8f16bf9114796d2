// SPDX-License-Identifier: BSD-3-Clause
// The actor that completes pinned files, if the node has ended before all chunks were here, or some were not
// found.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/spawn.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

// After a start there may be no peers yet. Each try asks other nodes for missing chunks, so the pauses grow.
constexpr std::chrono::seconds pins_pause_min{10};
constexpr std::chrono::minutes pins_pause_max{10};

struct look_for_pins {};
/// One after the other.
struct complete_pins {
  std::vector<digest> files;
};
using pins_handle = handle<takes<look_for_pins>, takes<complete_pins>>;

struct pins_actor_state {
  duration pause = pins_pause_min;
  static inline const char* name = "chunk-pins";
};
using pins_pointer = self_ptr<pins_handle, pins_actor_state>;

void look_later(pins_pointer self) {
  auto& pause = self->state.pause;
  send_after(self, pins_handle{self}, pause, look_for_pins{});
  pause = std::min<duration>(2 * pause, pins_pause_max);
}

pins_handle::behavior_type pins_actor(pins_pointer self, node_context, const files& of) {
  look_later(self);
  return {[self, of](look_for_pins) {
            of.status([me = pins_handle{self}](const expected<store_state, chunk_problem>& now) {
              complete_pins next;
              if (now)
                for (const auto& one : now->pinned)
                  if (!one.is_complete && !one.is_active)
                    next.files.push_back(one.root);
              post(me, std::move(next));
            });
          },
          [self, of](complete_pins left) {
            if (left.files.empty())
              return look_later(self);
            const auto file = left.files.back();
            left.files.pop_back();
            // The list of pinned files tells how it went.
            of.complete_pin(file, [me = pins_handle{self}, left](const auto&) { post(me, left); });
          }};
}

} // namespace

child make_pins(const files& of) {
  return make_child({"pins"}, [of](auto& on, const auto& as) { return spawn(on, as, pins_actor, of); });
}

} // namespace troupe::chunks
