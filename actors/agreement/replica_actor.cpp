// SPDX-License-Identifier: BSD-3-Clause
// The replica actor: it turns messages into inputs of the replica, and its orders into messages. It
// supervises the instances of our own broadcasts.
#include "actors/agreement/broadcast/instance_actor.hpp"
#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/agreement/frame_texts.hpp"
#include "actors/agreement/memory_json.hpp"
#include "actors/agreement/outbox_shell_actor.hpp"
#include "actors/agreement/replica.hpp"
#include "actors/agreement/replica_state_interface.hpp"
#include "actors/agreement/types/orswot.hpp"
#include "actors/peer/lane_sink_interface.hpp"

namespace troupe::brb {

namespace {

/// Sent to itself. It queues behind the waiting messages, so that they share one job, one sync and one batch.
struct flush_now {};

constexpr std::size_t followers_max = 1024; ///< requests that wait for operations

using replica_inside = replica_handle::extend<takes<crypto_result>, takes<persisted>, takes<certified>,
                                              takes<flush_now>, takes<timer_fired>>;
struct replica_state;
using replica_self = self_ptr<replica_inside, replica_state>;

class replica_shell : outbox_shell<replica_self> {
public:
  replica_shell(replica_self self, node_context context, options_ptr options, replica_links links);

  void start();
  replica_inside::behavior_type behaviour();

private:
  struct open_request {
    std::shared_ptr<sure_answer<executed>> done;
    std::size_t commands;
    time_point deadline;
  };

  struct follower {
    std::string position;
    caf::typed_response_promise<operations_told> promised;
    time_point deadline;
  };

  void feed(const outbox::task& input, const peer_id& from = {});
  request_id open(std::shared_ptr<sure_answer<executed>> done, std::size_t commands);
  caf::typed_response_promise<executed> answer_later(const std::function<void(request_id)>& start);
  void receive(const peer::received& origin, const frame& incoming);
  void expire_requests();
  bool try_answer(follower& waiting);
  void follow(follower one);
  void answer_followers();
  void flush();
  void serve(effect& next);
  value_read read(const read_value& asked);

  using outbox_shell::carry_out;
  void carry_out(persist& order);
  void carry_out(save_checkpoint& order);
  void carry_out(change_records& order);
  void carry_out(answer& order);
  void carry_out(start_instance& order) { instances_.start(std::move(order)); }
  void carry_out(tell_instance& order);
  void carry_out(stop_instance& order) { instances_.stop(order.sequence); }

  replica_memory& memory_ = *options_->memory;
  journal journal_{memory_, out_};
  std::optional<replica> replica_;
  instance_supervisor instances_;
  std::map<request_id, open_request> requests_;        ///< commands_max, and the joins that wait
  request_id last_request_;
  timer deadline_{out_, [this] { expire_requests(); }}; ///< of the oldest request
  std::vector<follower> followers_;                     ///< the oldest comes first
  timer follower_deadline_{out_, [this] { answer_followers(); }};
  bool flush_requested_ = false;
  bool changed_ = false; ///< the value or the voters, since the last flush
};

struct replica_state {
  /// A supervisor that is killed does not wait for its children, so the last replica may still be running.
  /// `claim` is destroyed after `shell`, and then clears replica_memory::in_use. If `claim` did not keep the
  /// replica_memory alive, that write could go to freed memory.
  std::shared_ptr<void> claim;
  std::optional<replica_shell> shell;
  static inline const char* name = "replica";
};

replica_shell::replica_shell(replica_self self, node_context context, options_ptr options,
                             replica_links links)
  : outbox_shell(self, std::move(context), std::move(options), std::move(links)),
    instances_(self, context_, options_, links_) {}

void replica_shell::start() {
  // Instances have nothing to save, so the replica does not wait for them. Its end kills them.
  self_->set_exit_handler([this](caf::exit_msg& told) {
    if (!failed(told.reason))
      return;
    if (const auto waiting = memory_.counters.waiting_commands.exchange(0); waiting > 0)
      context_.line(log_level::warn, fmt::format("[BRB] agreement ends, and drops {} operations that it has not promised yet", waiting));
    // The last deliveries may still wait for their write.
    if (const auto& rest = memory_.unsynced; told.reason == caf::exit_reason::user_shutdown && !rest.empty())
      send(self_, links_.store, persist_order{{{}, {rest.begin(), rest.end()}}, persist_taker{}});
    self_->quit(told.reason);
  });
  send(self_, links_.peers, peer::subscribe{links_.address}); // it tells us who is connected already
  feed([&] { replica_.emplace(replica_part{*options_, memory_, journal_, out_}); });
}

void replica_shell::feed(const outbox::task& input, const peer_id& from) {
  run(from, input, [this](effect& next) { serve(next); });
  if (self_->mailbox().empty())
    return flush();
  const trace_scope none{{}};
  if (!std::exchange(flush_requested_, true))
    send(self_, handle<takes<flush_now>>{self_}, flush_now{});
}

void replica_shell::flush() {
  for (bool more = true; more;) {
    more = false;
    run(
      {}, [&] { replica_->flush(); },
      [&](effect& next) {
        serve(next);
        more = true;
      });
  }
  send_all_frames();
  if (changed_)
    answer_followers();
  if (std::exchange(changed_, false) && options_->changed)
    options_->changed();
  const trace_scope none{{}};
  if (const auto at = out_.next_wake())
    send_after(self_, handle<takes<timer_fired>>{self_}, *at - out_.now(), timer_fired{*at});
}

request_id replica_shell::open(std::shared_ptr<sure_answer<executed>> done, std::size_t commands) {
  last_request_ = last_request_.next();
  requests_.emplace(last_request_, open_request{std::move(done), commands, out_.now() + answer_timeout});
  if (!deadline_.running())
    deadline_.start(answer_timeout);
  return last_request_;
}

caf::typed_response_promise<executed>
replica_shell::answer_later(const std::function<void(request_id)>& start) {
  auto promised = self_->make_response_promise<executed>();
  const auto deliver = [promised](executed result) mutable { promised.deliver(std::move(result)); };
  const auto done = std::make_shared<sure_answer<executed>>(deliver, executed{{replica_restarted}});
  feed([&] { start(open(done, 1)); });
  return promised;
}

void replica_shell::expire_requests() {
  for (; !requests_.empty(); requests_.erase(requests_.begin())) {
    const auto& oldest = requests_.begin()->second;
    if (oldest.deadline > out_.now())
      return deadline_.start(oldest.deadline - out_.now());
    oldest.done->end({std::vector<std::string>(oldest.commands, no_answer_in_time)});
  }
}

/// Returns false if the follower has to wait longer.
bool replica_shell::try_answer(follower& waiting) {
  auto page = replica_->operations_after(waiting.position);
  if (page && page->is_empty() && out_.now() < waiting.deadline)
    return false;
  waiting.promised.deliver(operations_told{std::move(page)});
  return true;
}

void replica_shell::follow(follower one) {
  if (try_answer(one))
    return;
  if (followers_.size() >= followers_max) {
    one.promised.deliver(operations_told{unexpected(brb_errc::overloaded)});
    return;
  }
  followers_.push_back(std::move(one));
  if (!follower_deadline_.running())
    follower_deadline_.start(feed_patience);
}

void replica_shell::answer_followers() {
  for (auto& one : std::exchange(followers_, {}))
    if (!try_answer(one))
      followers_.push_back(std::move(one));
  if (!followers_.empty())
    follower_deadline_.start(followers_.front().deadline - out_.now());
}

void replica_shell::serve(effect& next) {
  replica_->on_event(next);
  std::visit(
    [this]<class Effect>(Effect& one) {
      if constexpr (requires { this->carry_out(one); })
        carry_out(one);
      if constexpr (std::same_as<Effect, members_changed>) {
        send(self_, links_.peers, peer::protect{"voting", memory_.members.view.voters()});
        if (links_.observers)
          links_.observers->set_voters(memory_.members.view.voters());
      }
      if constexpr (std::same_as<Effect, checkpointed>)
        if (options_->checkpointed)
          options_->checkpointed(memory_.checkpoint.delivered());
      changed_ = changed_ || std::same_as<Effect, delivered> || std::same_as<Effect, members_changed> ||
                 std::same_as<Effect, checkpointed>;
    },
    next);
}

void replica_shell::carry_out(persist& order) {
  send(self_, links_.store, persist_order{std::move(order), persist_taker{self_}});
}

void replica_shell::carry_out(save_checkpoint& order) {
  const auto& covered = order.what.delivered();
  auto records = records_of(order.what);
  std::ranges::move(order.ids.changes, std::back_inserter(records));
  send(self_, links_.store,
       store::supersede_order{order.id, persist_taker{self_}, std::move(records),
                              still_binding(covered, order.ids.up_to, order.ids.keeps_inherited),
                              encode(promise{covered_promise{covered}})});
}

void replica_shell::carry_out(change_records& order) {
  send(self_, links_.store, store::record_order{std::move(order.all), true});
}

void replica_shell::carry_out(answer& order) {
  if (const auto asked = requests_.extract(order.to))
    asked.mapped().done->end({std::move(order.errors)});
}

// An instance that is down misses nothing: it starts with the latest view, and asks all members again.
void replica_shell::carry_out(tell_instance& order) {
  if (const auto* view = std::get_if<membership::view_ptr>(&order.what))
    instances_.set_view(*view);
  const auto to = instances_.find(order.sequence);
  send(self_, to, std::move(order));
}

/// An echo goes to its instance as it has come. The machines judge all other frames.
void replica_shell::receive(const peer::received& origin, const frame& incoming) {
  if (const auto* echo = std::get_if<flat<wire::BrbEcho>>(&incoming);
      echo != nullptr && actor_of((*echo)->statement()->header().source()) == options_->self)
    if (const auto to = instances_.find((*echo)->statement()->header().sequence()))
      return send(self_, to, origin, *echo);
  if (const auto decoded = to_packet(incoming, options_->network))
    replica_->on_packet(origin.from, *decoded);
  else
    out_.refuse(origin.from, decoded.error());
}

value_read replica_shell::read(const read_value& asked) {
  out_.set_time(context_.clock->now());
  if (!asked.may_be_old && !replica_->is_following())
    return {
      unexpected(fmt::format("{} (this node is no member, and gets nothing from the group: it needs "
                             "today's file of the group, and a member that lists it in agreement.readers)",
                             name(brb_errc::not_following))),
      {}};
  if (memory_.lost)
    return {unexpected(std::string{name(brb_errc::checkpoint_damaged)}), {}};
  const auto* set = dynamic_cast<const orswot::replica*>(memory_.value.get());
  return {memory_.value->answer(asked.question), set ? set->values() : std::set<std::uint64_t>{}};
}

replica_inside::behavior_type replica_shell::behaviour() {
  return {
    [this](const frames_received& batch) {
      const auto& from = batch.how.from;
      feed(
        [&] {
          for (const auto& one : batch.frames)
            receive(batch.how, one);
        },
        from);
    },
    [this](execute& wanted) {
      feed([&] {
        const auto id = open(std::move(wanted.done), wanted.what.size());
        replica_->execute(id, std::move(wanted.what), wanted.when);
      });
    },
    [this](const crypto_result& result) { feed([&] { out_.on_result(result); }); },
    [this](const persisted& result) { feed([&] { out_.on_result(result); }); },
    [this](const certified& done) { feed([&] { out_.push(done); }); },
    [this](flush_now) {
      flush_requested_ = false;
      flush();
    },
    [this](const timer_fired& fired) {
      instances_.wake(fired);
      feed([&] { out_.wake(fired.at); });
    },
    [this](const peer::joined& event) { feed([&] { replica_->on_connected(event.peer); }); },
    [this](const peer::left& event) { feed([&] { replica_->on_disconnected(event.peer); }); },
    [this](const change_members& wanted) {
      return answer_later([&](request_id id) {
        replica_->change_members(id, wanted.what, wanted.forced, wanted.keeps_quorum);
      });
    },
    [this](give_up_ids) { return answer_later([&](request_id id) { replica_->give_up_ids(id); }); },
    [this](const catch_up_from& wanted) {
      std::optional<brb_errc> wrong;
      feed([&] { wrong = replica_->catch_up(wanted.peer); });
      return executed{{std::string{wrong ? name(*wrong) : ""}}};
    },
    [this](retry_all) {
      feed([&] { replica_->retry(); });
      return executed{{""}};
    },
    [this](get_operation& asked) {
      operation_told told{operation_status::unknown};
      feed([&] { told.status = replica_->status_of(std::move(asked.id)); });
      return told;
    },
    [this](const read_value& asked) { return read(asked); },
    [this](get_operations& asked) {
      const auto promised = self_->make_response_promise<operations_told>();
      feed([&] {
        follow(
          {std::move(asked.position), promised, out_.now() + (asked.waits ? feed_patience : duration{})});
      });
      return promised;
    },
    [this](save_value) {
      return value_saved{memory_.lost ? std::nullopt : std::optional{memory_.value->save()}, replica_->view(),
                         replica_->pending_heir()};
    },
    [this](get_view) {
      out_.set_time(context_.clock->now());
      return view_message{replica_->view()};
    },
    [this](get_dump) { return dump_text{replica_->dump()}; }};
}

replica_inside::behavior_type replica_actor(replica_self self, node_context context, options_ptr options,
                                            replica_links links) {
  if (options->memory->in_use.exchange(true))
    throw std::runtime_error{"the last replica has not ended yet"};
  self->state.claim = {nullptr, [memory = options->memory](void*) { memory->in_use = false; }};
  auto& shell = self->state.shell.emplace(self, std::move(context), options, std::move(links));
  shell.start();
  return shell.behaviour();
}

} // namespace

std::uint32_t cost_of(const refusal::reason& why) {
  using enum brb_errc;
  const auto is = [&](auto... codes) { return (... || (why == refusal::reason{codes})); };
  if (std::holds_alternative<agreement_codec_errc>(why) ||
      is(brb_errc::signature, proof_contains_invalid_signatures, malformed, bad_fragment, bad_encoding,
         membership::membership_errc::signature))
    return 20;
  if (is(packet_source_is_not_dot, source_already_has_pending_msg))
    return 10;
  return is(not_invited) ? 1 : 0; // a joiner may ask too early, but not a hundred times
}

replica_handle spawn_replica(caf::actor_system& system, node_context context, options_ptr options,
                             replica_links links) {
  return spawn(system, std::move(context), replica_actor, std::move(options), std::move(links));
}

state_part state_of_replica(const replica_handle& address, const options_ptr& options) {
  return state_inside<replica_self>(
    address, [options](replica_self) { return memory_json(options->type.name, *options->memory); });
}

std::vector<peer::lane_spec> replica_lanes(const options_ptr& options,
                                           const handle<takes<frames_received>>& to) {
  peer::lane_spec voting;
  voting.protocol = lane_name(voting_protocol_id, options->type.name_with_rules());
  voting.describe = [options](const frame_run& run, const frame_run::item& at) {
    return frame_texts(run, at, *options);
  };
  // A trace follows a message, so traced frames are passed on alone.
  voting.sink = [to](const peer::received& how, const frame_run& run) {
    frames_received batch{how, {}};
    for (auto item = run.items.begin(); item != run.items.end(); ++item) {
      auto verified = read_frame(run, *item);
      if (verified)
        batch.frames.push_back(*std::move(verified));
      if (const auto next = item + 1; !verified || item->traced || next == run.items.end() || next->traced) {
        const trace_scope scope{run.trace(*item)};
        post(to, std::exchange(batch, {how, {}}));
      }
      if (!verified)
        return false;
    }
    return true;
  };
  voting.sink = peer::actor_sink{caf::actor_cast<caf::actor>(to), voting.sink};
  auto broadcast = voting;
  broadcast.protocol = lane_name(protocol_id, options->type.name_with_rules());
  broadcast.frame_max = 2 * page_bytes_max; // the longest frame is a page of anti-entropy
  return {std::move(broadcast), std::move(voting)};
}

} // namespace troupe::brb
