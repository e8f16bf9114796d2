// SPDX-License-Identifier: BSD-3-Clause
// The actor that sends calls and messages to the workers that own their shards, and takes those of other
// processes (docs/protocols/cluster.md, "Calls"). Several routers can share the channels. The first one also
// ends the calls whose time is up. While that one does not run, new calls fail at once, because nobody would
// end them.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/calls/link_interface.hpp"
#include "actors/durable/calls/packets.hpp"
#include "actors/durable/calls/transfer_window.hpp"
#include "actors/durable/http/json/unknown_fields.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "actors/runtime/trace/active_trace.hpp"

namespace troupe::durable {
namespace {

/// The least time between two looks at the deadlines. Each look reads all open calls, so one for each
/// deadline would keep the router busy.
constexpr duration deadline_precision = std::chrono::milliseconds{10};
/// A worker returns calls while its plan differs from the caller's, or while it has no room. Without a pause,
/// the calls would bounce between the two as fast as the network allows.
constexpr duration returned_pause = std::chrono::milliseconds{20};
/// Longer than a new worker needs to connect. Otherwise each worker that joins would count as cut off.
constexpr duration unreachable_after = std::chrono::seconds{2};
constexpr duration links_checked_every = std::chrono::milliseconds{500};

using router_inside =
  router_handle::extend<takes<channel_opened>, takes<channel_closed>, takes<packet_arrived>, takes<resume>>;

class call_router {
public:
  static inline const char* name = "router";
  call_router() = default;
  call_router(const call_router&) = delete;
  call_router& operator=(const call_router&) = delete;
  ~call_router() {
    if (service_ && number_ == 0)
      calls().set_closed(true);
  }

  void start(router_inside::pointer self, const node_context& context, worker_pointer service,
             std::size_t number) {
    self_ = self;
    number_ = number;
    context_ = context;
    service_ = std::move(service);
    run_ = service_->client->begin_router_run();
    if (number == 0) {
      calls().set_closed(false);
      end_late_calls();
      service_->client->feeds().retry(); // The last run may have ended during the pause.
    }
    if (!service_->settings.link)
      return;
    service_->settings.link->watch(link_watcher{self}, number, service_->settings.threads.routers);
    adopt(service_->cluster->latest().plan);
    if (!service_->settings.is_client && number == 0)
      check_links();
  }

  // ---- deadlines

  void look_at_deadlines(time_point at) {
    if (next_look_ && *next_look_ <= at)
      return;
    next_look_ = at;
    after(std::max(at - context_.clock->now(), deadline_precision), [this, at] {
      if (next_look_ == at)
        end_late_calls();
    });
  }

  void retry_watches() {
    after(log_feeds::pause, [this] { service_->client->feeds().retry(); });
  }

  // ---- the plan and the channels

  void adopt(std::shared_ptr<const cluster_plan> plan) {
    const auto before = std::exchange(plan_, std::move(plan));
    auto addresses = service_->settings.seeds;
    for (const auto& each : plan_->members)
      if (is_peer(each) && (!each.has_loopback_address() || each.machine == service_->settings.self.machine))
        addresses.insert(each.address);
    if (number_ == 0)
      service_->settings.link->keep(std::move(addresses));
    // Takes back the calls from workers that are now gone or cut off. Otherwise those calls would wait until
    // the channel closes, although their shards have a new owner.
    for (const auto& each : plan_->members)
      if (const auto* was = before->find(each.name); was != nullptr && was->standing != each.standing &&
                                                     (each.is_gone() || each.standing == standing::cut_off))
        if (const auto open = channels_.find(each.address); open != channels_.end())
          calls().recall(open->second);
    // Headers spread the new version. The controller sends one to all workers, so that they read the plan
    // before their next round. Every process sends one to a leaving worker, which waits for that.
    for (const auto& each : plan_->members)
      if (const auto open = channels_.find(each.address);
          open != channels_.end() &&
          (plan_->controller == service_->settings.self.name || each.standing == standing::leaving))
        queue_header(open->second);
    for (const auto& [channel, header] : last_headers_)
      if (header.wants_plan)
        drafts_[channel].add_plan(*plan_);
    find_routes();
  }

  void take(const channel_opened& opened) {
    if (!opened.address.empty())
      channels_[opened.address] = opened.channel;
    queue_header(opened.channel);
    find_routes();
  }

  void take(channel_closed closed) {
    std::erase_if(channels_, [&](const auto& each) { return each.second == closed.channel; });
    last_headers_.erase(closed.channel);
    windows_.erase(closed.channel);
    calls().recall(closed.channel);
    find_routes();
  }

  // ---- packets

  void flush() {
    auto mail = shared().outbox(number_).take();
    // The bookmarks are read after the mail was taken, so they cover all commits that the mail comes from. If
    // the store has lost such a commit, the message has an older generation, and is_covered() drops it.
    own_marks_ = history() != nullptr ? history()->own() : bookmarks::of_generation{};
    for (const auto shard : mail.shards)
      forward_calls(shard);
    for (const auto& [channel, shard, ended] : mail.answers)
      add_to(channel, shard, ended);
    // Transfers and receipts without a route are dropped. The sending shard's next probe brings both back.
    for (auto& messages : mail.transfers)
      if (const auto channel = routes_[messages.to]; channel != 0 && !messages.letters.empty())
        windows_[channel].add(std::move(messages));
      else if (channel != 0 && !windows_[channel].holds(messages.from, messages.to) && is_covered(messages))
        add_to(channel, messages);
    for (auto& [channel, window] : windows_)
      while (const auto messages = window.take()) {
        if (!is_covered(*messages)) {
          window.arrived(transfer_bytes(*messages));
          continue;
        }
        for (const auto& [serial, content] : messages->letters)
          record_forwarding(content->trace, messages->to);
        add_to(channel, *messages);
      }
    for (const auto& received : mail.receipts)
      if (const auto channel = routes_[received.to]; channel != 0 && is_covered(received))
        add_to(channel, received);
    for (auto& [channel, draft] : drafts_)
      send_draft(channel, draft);
    drafts_.clear();
    // A leaving worker may stop once every process that talks to it has the plan without its shards.
    auto known = plan_->version;
    for (const auto& [channel, header] : last_headers_)
      known = std::min(known, header.plan_version);
    if (shared().note_known_plan(number_, known) == plan_->version && service_->cluster->is_leaving &&
        service_->cluster->plan_known_to_all.exchange(plan_->version) != plan_->version)
      service_->settings.changed();
  }

  void take(const packet_arrived& arrived) {
    const auto& content = *arrived.content;
    take_header(arrived.channel, content);
    const auto now = context_.clock->now();
    for_each_in(content.calls(), [&](const wire::WorkerCall& call) {
      auto asked = read_call(call, content.session(), now);
      if (!is_own(call.shard()))
        add_to(arrived.channel, call.shard(), attempt_ended{call.number(), call.tries(), std::nullopt});
      else if (const auto& message = asked.request->message;
               content.build() != service_->settings.self.build &&
               has_unknown_field(message.table, message.body))
        add_to(arrived.channel, call.shard(), attempt_ended{call.number(), call.tries(), field_unknown()});
      else
        calls().admit(call.shard(), arrived.channel, std::move(asked));
    });
    for_each_in(content.answers(), [&](const wire::WorkerAnswer& answer) {
      if (answer.is_returned())
        pause(answer.shard());
      calls().end(answer.shard(), read_answer(answer));
    });
    take_messages(content);
    if (content.transfer_bytes() > 0)
      drafts_[arrived.channel].confirm(content.transfer_bytes());
    if (content.arrived_bytes() > 0)
      windows_[arrived.channel].arrived(content.arrived_bytes());
    flush();
  }

private:
  static void for_each_in(const auto* parts, const auto& visit) {
    if (parts != nullptr)
      for (const auto* part : *parts)
        visit(*part);
  }
  static call_outcome field_unknown() {
    return unexpected(call_error{
      call_errc::unavailable, "the actor is on a worker whose program lacks a field of this message", true});
  }
  bookmarks* history() const {
    return service_->settings.is_client ? nullptr : service_->store->records->history();
  }
  bool is_covered(const auto& message) const { return message.generation == own_marks_.generation; }
  void after(duration delay, std::function<void()> work) {
    const trace_scope none{{}};
    send_after(self_, asker{self_}, delay, resume{std::move(work)});
  }
  open_calls& calls() const { return service_->client->calls(); }
  shared_routes& shared() const { return service_->client->routes(); }
  /// Makes the next flush() send a packet on this channel, even an empty one. From its header, the peer
  /// learns this process's identity, its run and its plan's version, and whether it wants the plan.
  void queue_header(channel_id channel) { drafts_.try_emplace(channel); }
  bool is_peer(const member& other) const {
    return !other.is_gone() && other.protocol == cluster_protocol && !other.address.empty() &&
           other.address != service_->settings.self.address;
  }
  /// Returns the channel to this very process, or 0. The address alone is not enough: another process may
  /// have it by now, even one of another cluster. So the channel only counts once a header has named the
  /// process.
  channel_id channel_to(const member& other) const {
    const auto open = channels_.find(other.address);
    const auto header = open == channels_.end() ? last_headers_.end() : last_headers_.find(open->second);
    return header != last_headers_.end() && header->second.session == other.process ? open->second : 0;
  }
  bool is_own(shard_id shard) const {
    const auto* const owner = plan_->owner_of(shard);
    return owner != nullptr && owner->process == service_->settings.self.process &&
           shard < service_->addresses.shards.size();
  }

  void end_late_calls() {
    next_look_.reset();
    if (const auto next = calls().expire(context_.clock->now()))
      look_at_deadlines(*next);
  }

  void find_routes() {
    routes_.assign(service_->settings.for_shards.shards, 0);
    for (shard_id shard = 0; shard < static_cast<shard_id>(routes_.size()); ++shard) {
      if (is_own(shard)) {
        shared().set_route(number_, shard, false);
        continue;
      }
      calls().return_remote_calls(shard);
      if (const auto* owner = plan_->owner_of(shard); owner != nullptr && is_peer(*owner))
        routes_[shard] = channel_to(*owner);
      shared().set_route(number_, shard, routes_[shard] != 0);
      forward_calls(shard);
    }
    std::set<std::uint64_t> reached;
    for (const auto& each : plan_->members)
      if (channel_to(each) != 0)
        reached.insert(each.process);
    shared().set_reached(number_, std::move(reached));
    flush();
  }

  /// Tells the keeper which workers have had no channel for some time. The keeper puts them into its note,
  /// from which the controller learns who is cut off.
  void check_links() {
    const auto now = context_.clock->now();
    std::map<std::uint64_t, time_point> missing;
    links_broken broken;
    for (const auto& each : plan_->members)
      if (is_peer(each) && !shared().is_reached(each.process)) {
        const auto since = missing_since_.try_emplace(each.process, now).first->second;
        missing.emplace(each.process, since);
        if (now - since >= unreachable_after)
          broken.processes.push_back(each.process);
      }
    missing_since_ = std::move(missing);
    if (std::exchange(reported_, broken.processes) != broken.processes)
      send(self_, service_->addresses.keeper, std::move(broken));
    after(links_checked_every, [this] { check_links(); });
  }

  void take_header(channel_id channel, const wire::WorkerPacket& content) {
    const auto before =
      std::exchange(last_headers_[channel], {content.session(), content.run(), content.build(),
                                             content.plan_version(), content.wants_plan()});
    // The peer is new, or its router has restarted, or the channel has closed only at its end. It may have
    // lost what was sent to it, and it sends no calls here until a header has told it who this process is.
    const bool is_new_run = before.run != content.run();
    if (is_new_run) {
      calls().recall(channel);
      windows_[channel].arrived(UINT64_MAX); // What it has lost will never be confirmed.
      queue_header(channel);
      find_routes();
    }
    if (content.wants_plan() && is_new_run)
      drafts_[channel].add_plan(*plan_);
    if (content.plan_version() <= plan_->version)
      return;
    if (!service_->settings.is_client) {
      if (std::exchange(hinted_version_, content.plan_version()) != content.plan_version())
        send(self_, service_->addresses.keeper, plan_hinted{});
    } else if (auto plan = decode_plan(flatbuffers::GetStringView(content.plan()))) {
      service_->cluster->publish({.plan = std::make_shared<const cluster_plan>(*std::move(plan))});
      adopt(service_->cluster->latest().plan);
    }
  }

  /// Gives the transfers and receipts of a packet to their shards.
  void take_messages(const wire::WorkerPacket& content) {
    const auto generation = history() != nullptr ? history()->require(read_bookmarks(content)) : 0;
    for_each_in(content.transfers(), [&](const wire::WorkerTransfer& messages) {
      auto read = read_transfer(messages);
      if (!read || !is_own(read->to) ||
          (content.build() != service_->settings.self.build && !keep_known(*read)))
        return;
      read->generation = generation;
      const auto& shard = service_->addresses.shards[read->to];
      send(self_, shard, *std::move(read));
    });
    for (auto& received : read_receipts(content))
      if (is_own(received.to)) {
        received.generation = generation;
        send(self_, service_->addresses.shards[received.to], received);
      }
  }

  /// Cuts a transfer from another build off before the first message that this program would not handle in
  /// full. The sender keeps probing for the rest until the shard has another owner. Returns false if all
  /// messages were cut off.
  bool keep_known(transfer& messages) {
    auto& letters = messages.letters;
    const auto unknown = std::ranges::find_if(letters, [this](const auto& each) {
      const auto& message = *each.second;
      // A message for which even the build in use has no handler is kept, and becomes a dead letter.
      const bool is_old = plan_->build != service_->settings.self.build;
      return (is_old && !find_handler(service_->settings.kinds, message)) ||
             has_unknown_field(message.table, message.body);
    });
    if (unknown != letters.end() && !std::exchange(has_cut_off_, true))
      context_.line(log_level::warn, "messages of a newer program wait until this worker is replaced");
    const bool keeps_any = unknown != letters.begin() || letters.empty();
    letters.erase(unknown, letters.end());
    return keeps_any;
  }

  /// Forwards no calls for this shard until returned_pause is over.
  void pause(shard_id shard) {
    if (paused_.empty())
      after(returned_pause, [this] {
        for (const auto each : std::exchange(paused_, {}))
          forward_calls(each);
        flush();
      });
    paused_.insert(shard);
  }

  void forward_calls(shard_id shard) {
    const auto channel = routes_.at(shard);
    if (channel == 0 || paused_.contains(shard))
      return;
    calls().hand_over(shard, channel, forwarded_);
    const auto now = context_.clock->now();
    for (const auto& call : forwarded_) {
      record_forwarding(call.request->message.trace, shard);
      add_to(channel, shard, call, now);
    }
    forwarded_.clear();
  }

  /// Notes in the trace which worker gets the call or message. If that worker is lost with its steps, the
  /// trace can still say whose steps are missing.
  void record_forwarding(const trace_context& cause, shard_id shard) const {
    if (const auto* const owner = cause.valid() ? plan_->owner_of(shard) : nullptr) {
      const trace_step step{context_, "forwarded", cause};
      describe_step("peer", owner->name);
    }
  }

  void add_to(channel_id channel, const auto&... part) {
    auto& draft = drafts_[channel];
    if (draft.is_full())
      send_draft(channel, draft);
    draft.add(part...);
  }

  /// Each channel has a run of its own. If a peer has not yet noticed that a connection has closed, CAF puts
  /// the next connection in its place without a word. The new run is then the only sign that packets were
  /// lost, and that this process waits for a header.
  std::uint64_t run_on(channel_id channel) const { return (run_ << 32U) + channel; }

  void send_draft(channel_id channel, packet_writer& draft) const {
    const trace_scope none{{}};
    service_->settings.link->send(
      channel, draft.finish({calls().session(), run_on(channel), service_->settings.self.build,
                             plan_->version, service_->settings.is_client},
                            own_marks_.marks));
  }

  router_inside::pointer self_ = nullptr;
  node_context context_{nullptr, nullptr, random_stream{0}, {}};
  worker_pointer service_;
  std::size_t number_ = 0;
  std::uint64_t run_ = 0;
  std::optional<time_point> next_look_;
  std::shared_ptr<const cluster_plan> plan_ = std::make_shared<const cluster_plan>();
  std::uint64_t hinted_version_ = 0;
  // The channels that this process has dialled, by address.
  std::map<std::string, channel_id> channels_;
  std::map<channel_id, packet_header> last_headers_;
  std::vector<channel_id> routes_; // The channel to each shard's owner. With 0, its calls stay here.
  std::set<shard_id> paused_;
  bool has_cut_off_ = false;
  bookmarks::of_generation own_marks_; // As of the last flush().
  std::map<channel_id, transfer_window> windows_;
  std::map<channel_id, packet_writer> drafts_;         // The packets that the next flush() sends.
  std::vector<attempt> forwarded_;                     // A member only so that its memory is reused.
  std::map<std::uint64_t, time_point> missing_since_;  // Since when each process has had no channel.
  std::optional<std::vector<std::uint64_t>> reported_; // What the keeper was last told.
};

router_inside::behavior_type durable_router_actor(self_ptr<router_inside, call_router> self,
                                                  node_context context, const worker_pointer& service,
                                                  std::size_t number) {
  auto& state = self->state;
  state.start(self, context, service, number);
  return {[&state](deadline_added deadline) { state.look_at_deadlines(deadline.at); },
          [&state](watches_paused) { state.retry_watches(); },
          [&state](mail_waiting) { state.flush(); },
          [&state](plan_changed& changed) { state.adopt(std::move(changed.plan)); },
          [&state](const channel_opened& opened) { state.take(opened); },
          [&state](channel_closed closed) { state.take(closed); },
          [&state](const packet_arrived& arrived) { state.take(arrived); },
          resumes};
}

} // namespace

router_handle spawn_router(caf::actor_system& system, const node_context& context,
                           const worker_pointer& service, std::size_t number) {
  return spawn(system, context, durable_router_actor, service, number);
}

} // namespace troupe::durable
