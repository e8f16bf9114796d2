// SPDX-License-Identifier: BSD-3-Clause
// This actor tells the network which of this node's claims have ended. While the store is nearly full, it
// also asks the network whether the claims of other nodes have ended. See docs/protocols/chunks.md, "Claims".
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/spawn.hpp"

namespace troupe::chunks {
namespace {

constexpr std::size_t claims_asked_max = 256; // in one round
constexpr std::chrono::seconds claim_rounds_apart{1};
constexpr std::chrono::minutes claims_again_after{1};

using claims_inside = claims_handle::extend<takes<resume>>;
using claims_pointer = self_ptr<claims_inside, struct claims_state>;

struct claims_state {
  claims_pointer self = nullptr;
  service_pointer service;
  claim_work work;
  bool is_telling = false;
  bool is_looking = false;
  bool is_waiting = false;         ///< a timer for the next round is set
  std::uint64_t refusals_seen = 0; ///< when the last round began
  digest asked_up_to{};
  static inline const char* name = "chunk-claims";
  claims_state() = default;

  void take(const claim_work& now) {
    work = now;
    if (work.untold > 0 && !std::exchange(is_telling, true))
      tell();
    if (work.refusals != refusals_seen)
      look();
    else if (work.is_crowded && !std::exchange(is_waiting, true))
      after(claims_again_after, [this] {
        is_waiting = false;
        look();
      });
  }
  void after(duration pause, std::function<void()> then) const {
    send_after(self, asker{self}, pause, resume{std::move(then)});
  }

  // ---- the endings of this node

  void tell() {
    store::ask<&own_claims::announce>(service->store, {}, asker{self}, [this](auto endings) {
      endings ? give(*std::move(endings)) : end_telling(claims_again_after);
    });
  }
  /// A full node's streams take an ending along, so the answer comes at once. A light node waits for a full
  /// one.
  void give(std::vector<digest> endings) {
    if (endings.empty())
      return end_telling(claim_rounds_apart);
    const auto ending = endings.back();
    endings.pop_back();
    const auto given = [this, ending, endings](const expected<std::size_t, chunk_problem>& copies) {
      if (!copies)
        return end_telling(claims_again_after);
      store::tell<&own_claims::note_told>(service->store, {ending});
      give(endings);
    };
    post(service->streams, want_copies{ending, sizeof(digest), std::nullopt, {}, {asker{self}, given}});
  }
  void end_telling(duration pause) {
    after(pause, [this] {
      is_telling = false;
      take(work);
    });
  }

  // ---- the endings of others

  void look() {
    if (std::exchange(is_looking, true))
      return;
    refusals_seen = work.refusals;
    store::ask<&group_table::live_claims>(
      service->store, {asked_up_to, claims_asked_max}, asker{self},
      [this](auto claims) { ask_for(std::move(claims).value_or(std::vector<digest>{})); });
  }
  void ask_for(const std::vector<digest>& claims) {
    asked_up_to = claims.size() == claims_asked_max ? claims.back() : digest{};
    if (claims.empty())
      return end_looking();
    const auto open = std::make_shared<std::size_t>(claims.size());
    service->source(asker{self}, file_find_limit)(
      claims, [this, claims, open](std::size_t place, const found_chunk& ending) {
        if (const auto owner = std::make_shared<bytes>(ending.value_or(bytes{})); ending)
          store::ask<&chunk_store::put>(service->store, {chunk_batch{{{claims[place], *owner}}, owner}},
                                        asker{self},
                                        [this](const store_result<>& stored) { warn_unless(stored); });
        if (--*open == 0)
          end_looking();
      });
  }
  void warn_unless(const store_result<>& stored) const {
    if (!stored)
      service->links.context.line(log_level::warn, std::string{"the end of a claim was not stored: "} +
                                                     store::describe(stored.error()));
  }
  void end_looking() {
    after(claim_rounds_apart, [this] {
      is_looking = false;
      take(work);
    });
  }
};

claims_inside::behavior_type claims_actor(claims_pointer self, node_context, const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  store::ask<&chunk_store::describe_claims>(
    service->store, {}, asker{self}, [&state](const auto& work) { state.take(work.value_or(claim_work{})); });
  return {[&state](const claim_work& work) { state.take(work); }, resumes};
}

} // namespace

child make_claims(const std::shared_ptr<running>& service) {
  service->claims =
    spawn_proxy<claims_handle>(*service->links.system, service->links.context.named("chunk-claims-address"));
  return make_child({"claims"}, service->claims, [service](auto& system, const auto& context) {
    return spawn(system, context, claims_actor, service_pointer{service});
  });
}

} // namespace troupe::chunks
