// SPDX-License-Identifier: BSD-3-Clause
// Connects the parts of one peer (link_set, session, dialler) with its links and the peers actor.
#include "actors/peer/peer_actor.hpp"

#include "actors/peer/frame_log.hpp"
#include "actors/peer/lane_recorder.hpp"
#include "actors/peer/link_set.hpp"
#include "actors/peer/session_streams.hpp"
#include "actors/peer/traced_frames.hpp"
#include "actors/runtime/charged.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/types/assert.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace troupe::peer {
namespace {

constexpr timer_id linger_timer{21};
constexpr duration linger = std::chrono::minutes{5};      // keeps the lanes of a peer without a link
constexpr duration crowded_for = std::chrono::minutes{5}; // no dial to a peer that had no room

class peer_shell {
public:
  using self_base = peer_inside::base;

  peer_shell(self_base* self, node_context context, peer_setup setup)
    : self_(self), context_(std::move(context)), setup_(std::move(setup)), remote_(setup_.session.remote),
      share_(setup_.retained), session_(with_share(setup_.session)), dialler_(context_.rng.split("dial")),
      links_(setup_.self < remote_), streams_(setup_.counters),
      log_(context_, setup_.self, remote_, setup_.address_of) {}
  ~peer_shell() {
    session_.link_down(false, now());
    while (const auto effect = session_.poll()) // if this actor has failed, users of its lanes must hear it
      if (const auto* const given = std::get_if<session::credit>(&*effect); given && given->bytes == 0)
        serve(*given);
  }

  void start() {
    session_.reserve(setup_.lanes.size());
    specs_.reserve(setup_.lanes.size());
    for (const auto& spec : std::exchange(setup_.lanes, {}))
      take(mount_lane{spec});
    if (setup_.banned_until)
      dialler_.hold(*setup_.banned_until, now());
    if (setup_.kept)
      dialler_.keep(now());
    arm_timer({linger_timer, linger});
    drain();
  }

  template <class Input>
  void feed(Input&& input) {
    charged_to(remote_, [&] {
      read_drained();
      take(input);
      advance_recorder();
      drain();
    });
  }

  void wake(const timer_fired& fired) {
    timers_.fired(fired.at);
    charged_to(remote_, [&] {
      read_drained();
      while (const auto timer = timers_.due(now())) {
        session_.expire(*timer, now());
        dialler_.expire(*timer, now());
        links_.expire(*timer, now());
        advance_recorder();
        if (*timer == linger_timer && links_.size() == 0)
          tell(idle{});
        drain();
      }
      call_me();
    });
  }

private:
  struct open_link {
    transport::link_ptr link;
    std::shared_ptr<link_port> port;
    std::vector<run_came> early; ///< control frames that arrived before the session moved here
  };

  session_options with_share(session_options options) {
    options.share = &share_;
    return options;
  }
  time_point now() const { return context_.clock->now(); }
  template <class News>
  void tell(News news) {
    send(self_, setup_.news, peer_news{remote_, setup_.session.boot, std::move(news)});
  }

  // ---- messages from the peers actor

  void take(peer_order& order) {
    std::visit([this](auto& what) { take(what); }, order.what);
  }
  void take(take_link& came) {
    const auto which = came.link->id();
    const bool by_us = came.link->dialled() == transport::direction::outbound;
    if (came.ends_dial)
      dialler_.dial_ended(true, now());
    open_.insert_or_assign(which, open_link{came.link, came.port, {}});
    timers_.cancel(linger_timer);
    dialler_.linked(now());
    links_.up(which, by_us, now(), came.link->is_relayed());
  }
  void take(dial_missed_for_peer& missed) { dialler_.dial_ended(false, now(), missed.is_refusal); }
  void take(keep_peer&) {
    // If the user names a connected peer again, the connection may be dead.
    if (auto* on = bound_link())
      on->link->probe(link_set::answer_within);
    dialler_.keep(now());
  }
  void take(release_peer&) {
    dialler_.forget();
    if (links_.size() == 0)
      arm_timer({linger_timer, linger});
  }
  void take(drop_peer& order) {
    if (order.why != session_errc::none)
      session_.refuse(order.why, now());
    drain(); // sends the reason before the connection closes
    dialler_.forget();
    links_.close_all(transport::transport_errc::closed_locally);
  }
  void take(ban_peer& ban) {
    dialler_.hold(ban.until, now());
    links_.close_all(transport::transport_errc::misbehaved);
  }
  void take(mount_lane order) {
    const auto& spec = *order.spec;
    const auto made =
      session_.mount({spec.protocol, spec.mode, spec.retained_max, spec.credit != nullptr}, now());
    if (!made)
      return context_.line(log_level::error, "cannot mount " + spec.protocol +
                                               ": 32 lanes are mounted, or its name is too long");
    specs_.resize(std::max<std::size_t>(specs_.size(), made->value() + 1));
    specs_[made->value()] = order.spec;
  }
  void take(unmount& gone) {
    if (const auto lane = session_.find(gone.protocol))
      session_.unmount(*lane, now());
  }
  void take(const cut_order& order) { recorder_.handle(order, now()); }

  void take(send_frames& sent) {
    const auto lane = session_.find(sent.protocol);
    if (!lane)
      return dropped(admission::not_mounted, sent);
    sent.frames = in_current_trace(std::move(sent.frames), remote_, sent.protocol);
    if (!recorder_.is_idle())
      recorder_.before_send(*lane, now());
    const auto before = session_.frames_taken();
    const auto& spec = *specs_[lane->value()];
    const auto logged = log_.wants(spec) ? sent.frames : chunk_ptr{};
    const auto verdict = session_.send(*lane, std::move(sent.frames), now());
    if (logged && verdict == admission::taken)
      log_.sent(spec, logged, session_.out(*lane).last_number());
    setup_.counters->frames_sent.fetch_add(session_.frames_taken() - before, std::memory_order_relaxed);
    if (verdict != admission::taken)
      return dropped(verdict, sent);
    if (!sent.receipt)
      return;
    sent.receipt(verdict);
    if (spec.mode == delivery::reliable)
      receipts_.insert_or_assign(*lane, std::move(sent.receipt));
  }

  void dropped(admission why, const send_frames& sent) {
    if (sent.receipt)
      sent.receipt(why);
    fail_step("dropped: " + std::string{name_of(why)});
    setup_.counters->dropped(why);
    const bool wrong = why == admission::malformed || why == admission::not_mounted;
    context_.line(wrong ? log_level::error : log_level::debug,
                  "dropped frames for " + sent.protocol + ": " + std::string{name_of(why)});
  }

  // ---- events of the links

  void take(link_event& event) {
    std::visit([this](auto& what) { take(what); }, event.what);
  }
  bool bound(link_id on) const { return links_.bound() == on; }

  void take(identity_came& came) {
    if (bound(came.on) && std::ranges::count(came.told->protocols, session_protocol) > 0)
      session_.spoken(now());
    tell(std::move(came));
    links_.identified();
  }
  void take(link_went& went) {
    links_.down(went.which, now());
    open_.erase(went.which);
  }
  void take(lane_opened& opened) {
    const auto which = streams_.opened(opened);
    if (which && *which)
      session_.lane_opened(**which, now());
    else if (which)
      session_.control_opened(now());
    if (session_.is_apart()) // refused in the meantime, and the peer was told why
      streams_.end();
  }
  void take(lane_closed& closed) {
    const auto which = streams_.closed(closed);
    if (which && *which)
      session_.lane_closed(**which, closed.is_unsupported(), now());
    else if (which)
      session_.control_closed(closed.is_unsupported(), now());
  }
  void take(const lane_drained&) {} // feed() has looked at all lanes
  void take(bytes_refused& refused) {
    context_.line(log_level::debug,
                  "malformed frames on " + refused.protocol + ": " + std::string{name_of(refused.why)});
    if (bound(refused.on) && refused.protocol == session_protocol && !session_.is_apart())
      session_.refuse(session_errc::frame_malformed, now());
    else
      complain(session_errc::frame_malformed);
  }
  void take(run_came& came) {
    if (!bound(came.on))
      return take_early(came);
    if (came.protocol == session_protocol) {
      for (const auto& item : came.run.items)
        session_.control_frame(item.type, came.run.payload(item), now());
      for (slot lane; lane.value() < specs_.size(); lane = lane.next())
        log_.acknowledged(*specs_[lane.value()], session_.out(lane).acked());
      std::erase_if(receipts_, [this](const auto& kept) { return session_.out(kept.first).retained() == 0; });
      return;
    }
    const auto lane = session_.find(came.protocol);
    if (!lane)
      return;
    if (refused_.contains(*lane) && came.credit->lane() == refused_[*lane].lock())
      return; // this stream was reset; the peer repeats the rest on the next one
    const auto part = session_.receive(*lane, came.run, now());
    auto& items = came.run.items;
    items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(part.skip));
    items.resize(part.take);
    came.run.first += part.skip;
    if (items.empty())
      return;
    if (recorder_.is_idle() && !lane_recorder::wants(came.run))
      deliver(*lane, came);
    else
      recorder_.receive(*lane, std::move(came), now());
  }

  void deliver(slot lane, const run_came& came) {
    log_.came(*specs_[lane.value()], came.run);
    if (!sunk(specs_[lane.value()]->sink, came)) {
      context_.line(log_level::debug, "ended a stream of " + came.protocol + " from " + short_name(remote_) +
                                        ": " + std::string{name_of(session_errc::message_refused)});
      refused_[lane] = came.credit->lane();
      came.credit->lane()->reset();
      complain(session_errc::message_refused);
    }
  }
  /// The peer may move the session to this link before this side does.
  void take_early(run_came& came) {
    const auto on = open_.find(came.on);
    if (came.protocol != session_protocol || on == open_.end())
      return;
    for (const auto& item : came.run.items)
      if (item.type == frame_type_v<wire::SessionHello>)
        if (const auto hello = decode_session_hello(came.run.payload(item)))
          links_.greeted(came.on, hello->boot);
    if (on->second.early.size() < held_control_max)
      on->second.early.push_back(std::move(came));
    links_.followed(on->first, now());
  }
  bool sunk(const decltype(lane_spec::sink)& sink, const run_came& came) {
    try {
      return !sink || sink({remote_, came.credit}, came.run);
    } catch (...) {
      session_.refuse(session_errc::handler_crashed, now());
      drain();
      throw;
    }
  }
  /// Frames are passed on outside of drain(), as a sink that throws needs it.
  void advance_recorder() {
    if (recorder_.is_idle())
      return;
    recorder_.advance(now());
    while (drain_one(recorder_))
      continue;
  }

  void read_drained() {
    streams_.drained([this](slot lane, std::uint64_t total) { session_.drained(lane, total, now()); });
  }

  // ---- effects

  void drain() {
    if (std::exchange(draining_, true))
      return;
    while (drain_one(links_) || drain_one(session_) || drain_one(dialler_) ||
           (session_.is_settled() && links_.settled()))
      continue;
    draining_ = false;
    call_me();
  }
  template <class Machine>
  bool drain_one(Machine& machine) {
    auto effect = machine.poll();
    if (effect)
      std::visit([this](auto& one) { this->serve(one); }, *effect);
    return effect.has_value();
  }
  void call_me() {
    if (const auto at = timers_.wake())
      send_after(self_, handle<takes<timer_fired>>{self_}, *at - now(), timer_fired{*at});
  }
  void arm_timer(const arm& timer) { TROUPE_ASSERT(timers_.arm(timer.timer, now() + timer.after)); }

  void serve(const arm& timer) { arm_timer(timer); }
  void serve(const cancel& timer) { timers_.cancel(timer.timer); }
  void serve(const note& line) { context_.line(static_cast<log_level>(line.severity), line.text); }

  void serve(const link_set::bind& order) {
    recorder_.abandon("the connection to " + short_name(remote_) + " was replaced", now());
    advance_recorder();
    streams_.end();
    session_.link_up(now());
    tell(kept_link{order.link});
    for (auto& run : std::exchange(open_.at(order.link).early, {}))
      take(run);
  }
  void serve(const link_set::unbind&) {
    streams_.end();
    session_.link_down(false, now());
    dialler_.unlinked(now());
    arm_timer({linger_timer, linger});
  }
  void serve(const link_set::probe& order) {
    if (const auto known = open_.find(order.link); known != open_.end())
      known->second.link->probe(link_set::answer_within);
  }
  void serve(const link_set::close& order) {
    if (const auto known = open_.find(order.link); known != open_.end())
      known->second.link->close(order.reason(known->second.port->use.streams > 0));
  }
  void serve(const link_set::seek_direct&) { tell(want_direct{}); }

  open_link* bound_link() {
    const auto known = links_.bound() ? open_.find(*links_.bound()) : open_.end();
    return known == open_.end() ? nullptr : &known->second;
  }
  void open_stream_of(session_streams::which stream, const std::string& protocol, bool is_awaited) {
    if (auto* on = bound_link())
      streams_.open(stream, protocol, *on->link, on->port, is_awaited);
  }
  void serve(const session::open_control&) { open_stream_of({}, session_protocol, false); }
  void serve(const session::open_lane& order) {
    const auto& spec = *specs_[order.lane.value()];
    open_stream_of(order.lane, spec.protocol, spec.credit && spec.mode == delivery::ephemeral);
  }
  void serve(session::write_control& order) { streams_.write({}, std::move(order.frame)); }
  void serve(session::write_lane& order) {
    if (order.again)
      record_repeats(context_, order.frames);
    streams_.write(order.lane, std::move(order.frames));
  }
  void serve(const session::reset_lane& order) { streams_.reset(order.lane); }
  void serve(const session::established& up) {
    context_.line(log_level::debug, "session up with " + short_name(remote_));
    ++setup_.counters->sessions;
    links_.established(up.remote);
    tell(up);
  }
  void serve(const session::ended& over) {
    recorder_.abandon(short_name(remote_) + " has left", now());
    advance_recorder();
    tell(over);
  }
  void serve(const session::parted& how) {
    if (how.why == session_errc::hello_timeout)
      streams_.reset({}); // the peer does not answer, so it would never end the stream
    streams_.end();
    if (how.why == session_errc::none)
      return;
    if (how.why == session_errc::too_many_peers)
      dialler_.postpone(now() + crowded_for);
    context_.line(is_mismatch(how.why) ? log_level::info : log_level::debug,
                  "no session with " + short_name(remote_) + ": " + how.meaning);
    complain(how.why, how.meaning);
  }
  void complain(session_errc why, std::string meaning = {}) {
    setup_.counters->refused(why);
    tell(complaint{why, std::move(meaning)});
  }
  void serve(const session::credit& given) {
    if (const auto& credit = specs_[given.lane.value()]->credit)
      credit(remote_, given.bytes);
  }
  void serve(const lane_recorder::pass& order) { deliver(order.lane, order.frames); }
  void serve(lane_recorder::ended& recording) { recording.cut->done(remote_, std::move(recording.records)); }

  void serve(const dialler::dial& order) { tell(want_dial{order.again}); }

  self_base* self_;
  node_context context_;
  peer_setup setup_;
  peer_id remote_;
  retained_share share_;
  session session_;
  dialler dialler_;
  link_set links_;
  session_streams streams_;
  frame_log log_;
  lane_recorder recorder_{session_, remote_, setup_.held_bytes};
  timer_table timers_;
  std::map<link_id, open_link> open_;
  std::vector<std::shared_ptr<const lane_spec>> specs_;     // by slot
  std::map<slot, std::weak_ptr<transport::lane>> refused_;  // the last stream with a bad message
  std::map<slot, decltype(send_frames::receipt)> receipts_; // the last one of each unacknowledged lane
  bool draining_ = false;
};

struct peer_state {
  std::optional<peer_shell> shell;
  static inline const char* name = "peer";
};

peer_inside::behavior_type peer_actor(self_ptr<peer_inside, peer_state> self, node_context context,
                                      peer_setup setup) {
  self->state.shell.emplace(self, std::move(context), std::move(setup)).start();
  return {[self](link_event& event) { self->state.shell->feed(event); },
          [self](peer_order& order) { self->state.shell->feed(order); },
          [self](send_frames& sent) { self->state.shell->feed(sent); },
          [self](const timer_fired& fired) { self->state.shell->wake(fired); }};
}

} // namespace

peer_handle spawn_peer(caf::actor_system& system, std::shared_ptr<io_unit> unit, node_context context,
                       peer_setup setup) {
  return spawn_pinned(system, std::move(unit), std::move(context), peer_actor, std::move(setup));
}

} // namespace troupe::peer
