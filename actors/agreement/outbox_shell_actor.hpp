// SPDX-License-Identifier: BSD-3-Clause
// The actor side of an outbox. It runs inputs with the node's time, and carries out the orders that the
// replica and its instances have in common. Frames for one peer are sent together. Used on the actor's
// thread.
#pragma once

#include "actors/agreement/replica_interface.hpp"
#include "actors/runtime/trace/active_trace.hpp"

namespace troupe::brb {

/// Frames for one peer are sent as soon as they have this many bytes.
constexpr std::size_t frame_batch_bytes = 64u << 10;

/// Penalty points for a peer. 0 for errors that honest peers make, too.
std::uint32_t cost_of(const refusal::reason& why);

template <class Self>
class outbox_shell {
public:
  outbox_shell(Self self, node_context context, options_ptr options, replica_links links)
    : self_(self), context_(std::move(context)), options_(std::move(options)), links_(std::move(links)) {
    out_.set_time(context_.clock->now());
  }

protected:
  /// Runs `input`, then passes all effects to `serve`. A crash is charged to `peer`, if it is not empty.
  void run(const peer_id& peer, const outbox::task& input, auto&& serve) {
    out_.set_time(context_.clock->now());
    out_.verbose = context_.log && context_.log->wants(options_->quiet ? log_level::debug : log_level::info);
    out_.run_for({peer, current_trace().context}, [&] {
      input();
      while (auto next = out_.poll()) {
        std::optional<trace_scope> scope;
        if (!next->why.trace.same_trace(current_trace().context))
          scope.emplace(next->why.trace);
        out_.run_for(next->why, [&] { serve(next->what); });
      }
    });
  }

  void carry_out(const send_packet& order) {
    const auto key = std::pair{order.to, is_voting(order.what)};
    // A trace follows a message, so its frames travel alone.
    const bool traced = current_trace().context.valid();
    if (traced && unsent_.contains(key)) {
      const trace_scope none{{}};
      send_frames(unsent_.extract(key));
    }
    auto& batch = unsent_[key];
    batch.frames.push_back(to_frame(order.what));
    batch.size += std::visit([](const auto& one) { return one.view().size(); }, batch.frames.back());
    if (traced || batch.size >= frame_batch_bytes)
      send_frames(unsent_.extract(key));
  }

  void carry_out(const refusal& order) {
    const auto why = std::string{std::visit([](auto code) { return name(code); }, order.why)};
    context_.line(static_cast<log_level>(order.severity),
                  "[CLI] dropping packet: " + (order.detail.empty() ? why : why + "(" + order.detail + ")"));
    if (why == name(brb_errc::overloaded))
      ++options_->memory->counters.overloaded;
    if (const auto cost = cost_of(order.why); cost > 0 && order.from != options_->self)
      send(self_, links_.peers, peer::misbehaved{order.from, why, cost});
  }

  void carry_out(const note& line) { context_.line(static_cast<log_level>(line.severity), line.text); }
  void carry_out(crypto_job& job) { links_.crypto.run(self_, std::move(job)); }

  void send_all_frames() {
    const trace_scope none{{}};
    while (!unsent_.empty())
      send_frames(unsent_.extract(unsent_.begin()));
  }

  const Self self_;
  const node_context context_;
  const options_ptr options_;
  const replica_links links_;
  outbox out_;

private:
  struct frame_batch {
    std::vector<frame> frames;
    std::size_t size = 0;
  };
  using batches = std::map<std::pair<peer_id, bool>, frame_batch>; ///< by peer, and whether they are votes

  void send_frames(const typename batches::node_type& batch) {
    const auto& [to, voting] = batch.key();
    send(self_, links_.peers,
         peer::send_frames{
           to, lane_name(voting ? voting_protocol_id : protocol_id, options_->type.name_with_rules()),
           write_frames(batch.mapped().frames)});
  }

  batches unsent_;
};

} // namespace troupe::brb
