// SPDX-License-Identifier: BSD-3-Clause
// The actor that runs `giver` and `taker`, and answers challenges. It runs on each node: one that is no
// longer listed may still have duties, and every node passes on proofs against cheats.
#include "actors/chunks/custody/chunk_repair.hpp"
#include "actors/chunks/custody/giver.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/store/files/job_interface.hpp"

namespace troupe::chunks::custody {
namespace {

constexpr std::size_t rescues_max =
  1'024; // challenges that wait for a lost chunk; further ones get no answer
constexpr std::chrono::seconds rescued_within{5};
constexpr std::chrono::seconds reassured_every{3};

using insurer_inside = with_timers<insurer_handle>::extend<takes<resume>>;

/// Carries out the effects of the machines.
struct insurer_state {
  asker self;
  service_pointer service;
  std::optional<shell<giver, insurer_inside, std::reference_wrapper<insurer_state>>> giving;
  std::optional<taker> taking;
  struct lost_chunk {
    peer_id challenger;
    challenge question;
    testimony answer;
  };
  std::size_t rescues = 0;
  std::deque<lost_chunk> to_repair; ///< From parity, one at a time, as each costs up to 128 requests.
  static inline const char* name = "insurer";
  insurer_state() = default;

  std::uint64_t now() const { return wall_seconds(service->links); }
  void log_failure(const auto& result) const {
    if (!result)
      giving->context().line(log_level::warn,
                             std::string{"insured chunks: "} + store::describe(result.error()));
  }
  void serve_taker() {
    while (auto effect = taking->poll())
      std::visit(*this, *std::move(effect));
  }

  void operator()(send_to order) const { post(service->custody_lane, std::move(order)); }
  void operator()(const offer_request& order) {
    store::ask<&custody_store::next_offer>(
      service->store, {order, now()}, self,
      [this, bin = order.bin](auto next) { giving->feed(giver::was_read{bin, std::move(next)}); });
  }
  void operator()(const takeover& receipt) {
    store::ask<&custody_store::accept>(
      service->store, {receipt}, self,
      [this, bin = receipt.log.bin](auto is_accepted) { giving->feed(giver::was_saved{bin, is_accepted}); });
  }
  void operator()(taker::keep order) {
    const auto were_insured = [this, peer = order.peer](const store_result<std::vector<digest>>& missing) {
      log_failure(missing);
      taking->stored(peer, missing, service->counters.lag > 0);
      serve_taker();
    };
    put_chunks(service, self, std::move(order.chunks),
               [this, were_insured, leaves = order.leaves](store_result<> done) {
                 done
                   ? store::ask<&custody_store::insure>(service->store, {leaves, now()}, self, were_insured)
                   : were_insured(unexpected(done.error()));
               });
  }
  void operator()(const taker::underwrite& order) {
    const auto is_at_work = std::make_shared<bool>(true);
    underwrite_file(service, self, order.terms, [this, order, is_at_work](objection why) {
      *is_at_work = false;
      taking->underwritten(order.peer, {order.terms, why});
      serve_taker();
    });
    reassure(order, is_at_work);
  }
  /// On a slow link, the repeats of an application wait behind the chunks, so they cannot be answered in
  /// time.
  void reassure(const taker::underwrite& order, const std::shared_ptr<bool>& is_at_work) {
    const resume again{[=, this] {
      if (!*is_at_work)
        return;
      (*this)(send_to{order.peer, decision{order.terms, objection::busy}});
      reassure(order, is_at_work);
    }};
    run_after(service->links.caller, reassured_every, [actor = self, again] { post(actor, again); });
  }
  void operator()(const taker::punish& order) const {
    service->punish(order.peer, order.why, peer::malformed_message_cost);
  }
  void operator()(const accusation& proven) const {
    store::tell<&custody_store::note_cheat>(service->store, {proven});
  }

  /// It holds the peer's credit until the store has answered. So a peer cannot have too many challenges open.
  void take(const peer::received& how, const challenge& question) {
    const auto was_read = [this, how, question](store_result<testimony> answer) {
      log_failure(answer);
      if (answer && (answer->next || !answer->chunk.empty()))
        testify(how.from, *std::move(answer));
      else if (answer && rescues < rescues_max)
        rescue({how.from, question, *answer});
    };
    store::ask<&custody_store::testify>(service->store, {question}, self, was_read);
  }
  /// The node only says "missing" if its peers have answered that they lack the chunk, too, and if no parity
  /// brings it back. After a timeout it says nothing, as it may well have the chunk for the next challenge.
  void rescue(const lost_chunk& lost) {
    ++rescues;
    const auto came = [=, this](std::size_t, const found_chunk& content) {
      if (content || can_pass(content.error()))
        conclude(lost, content);
      else if (lost.question.parent.empty())
        repair(lost, [] {});
      else if (to_repair.push_back(lost); to_repair.size() == 1)
        repair_groups();
    };
    service->source(self, rescued_within)({lost.question.address}, came);
  }
  void repair_groups() {
    repair(to_repair.front(), [this] {
      if (to_repair.pop_front(); !to_repair.empty())
        repair_groups();
    });
  }
  void repair(const lost_chunk& lost, const std::function<void()>& then) {
    repair_chunk(service->source(self, rescued_within), lost.question.address, lost.question.parent,
                 [=, this](const found_chunk& content) {
                   conclude(lost, content);
                   then();
                 });
  }
  void conclude(lost_chunk lost, const found_chunk& content) {
    --rescues;
    lost.answer.chunk = content.value_or(bytes{});
    if (content)
      put_chunks(service, self, {{lost.question.address, *content}},
                 [this](store_result<> done) { log_failure(done); });
    if (content || !can_pass(content.error()))
      testify(lost.challenger, std::move(lost.answer));
  }
  void testify(const peer_id& challenger, testimony answer) const {
    ++service->counters.challenges;
    answer.time = std::max(answer.time, now());
    (*this)(send_to{challenger, std::move(answer)});
  }

  template <class Message>
  void take(const peer::received& how, const Message& message) {
    const sent_by<Message> input{how.from, message};
    if constexpr (std::same_as<Message, takeover> || std::same_as<Message, refusal>) {
      giving->feed(input);
    } else if constexpr (requires { taking->take(input, now()); }) {
      taking->take(input, now());
      serve_taker();
    }
  }

  void expose(const std::set<peer_id>& cheats, const std::set<peer_id>& to) {
    if (cheats.empty())
      return;
    store::ask<&custody_store::accusations>(service->store, {cheats}, self, [this, to](const auto& proofs) {
      log_failure(proofs);
      for (const auto& charge : proofs.value_or(std::vector<accusation>{}))
        for (const auto& peer : to)
          (*this)(send_to{peer, charge});
    });
  }
  void take(const lane_changed& lane) {
    giving->feed(lane);
    if (lane.is_open)
      expose(taking->cheats(), {lane.peer});
  }
  void take(const custody_state& stored) {
    service->counters.insured = stored.used.held;
    service->counters.receipts = stored.used.receipts;
    service->counters.cheats = stored.cheats.size();
    service->links.news("chunks");
    giving->feed(stored);
    const auto convicted = taking->set_cheats(stored.cheats);
    for (const auto& cheat : convicted)
      giving->context().line(log_level::warn,
                             (cheat == service->links.self ? "this node" : short_name(cheat)) +
                               " is proven to have broken its duty as an insurer, and gets no more chunks");
    expose(convicted, giving->machine().snapshot());
  }
};

insurer_inside::behavior_type insurer_actor(self_ptr<insurer_inside, insurer_state> self,
                                            node_context context, const service_pointer& service) {
  auto& state = self->state;
  state.self = asker{self};
  state.service = service;
  state.giving.emplace(self, context, ticket_desk{}, giver{service->links.self, service->insuring.insurers},
                       std::ref(state));
  state.taking.emplace(service->links.self, service->insuring);
  store::ask<&chunk_store::describe>(service->store, {}, state.self, [&state](const auto& summary) {
    summary ? state.take(summary->duties) : void(); // otherwise the store restarts, and this actor with it
  });
  return {[&state](const arrived& next) {
            charged_to(next.how.from, [&] {
              std::visit([&](const auto& message) { state.take(next.how, message); }, next.message);
            });
          },
          [&state](const lane_changed& lane) { state.take(lane); },
          [&state](const custody_state& stored) { state.take(stored); },
          [&state](const timer_fired& fired) { state.giving->wake(fired); }, resumes};
}

} // namespace

child make_insurer(const std::shared_ptr<running>& service) {
  service->insurer =
    spawn_proxy<insurer_handle>(*service->links.system, service->links.context.named("insurer-address"));
  return make_child({"insurer"}, service->insurer, [service](auto& system, const auto& context) {
    return spawn(system, context, insurer_actor, service_pointer{service});
  });
}

} // namespace troupe::chunks::custody
