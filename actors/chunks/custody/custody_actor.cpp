// SPDX-License-Identifier: BSD-3-Clause
// The actor that owns the lane for insured chunks. It signs messages, and connects to their receivers. What
// it cannot deliver is dropped, as the senders repeat what is not answered.
#include "actors/chunks/exchange_interface.hpp"

namespace troupe::chunks::custody {
namespace {

// When so many messages wait for a signature, each peer only gets its share. So none can silence this node.
constexpr std::size_t unsigned_max = 4'096;
constexpr std::size_t unsigned_share = 64;
constexpr std::chrono::seconds sealed_within{10}; // a crypto worker that restarts loses its jobs
constexpr std::size_t unsent_bytes_max = 8U << 20U;
constexpr std::chrono::seconds reached_within{5};

using custody_address = peer::with_messages<lane_handle::extend<takes<peer::lane_credit>>, custody_messages>;
using custody_inside = custody_address::extend<takes<crypto_result>, takes<resume>>;
using custody_pointer = self_ptr<custody_inside, struct custody_lane>;

struct custody_lane {
  custody_pointer self = nullptr;
  service_pointer service;
  std::set<peer_id> open;
  std::map<std::uint64_t, std::pair<send_to, time_point>> signing; ///< by ticket
  std::map<peer_id, std::size_t> shares;                           ///< of these
  std::uint64_t last_ticket = 0;
  std::map<peer_id, std::vector<chunk_ptr>> unsent; ///< until the lane opens
  std::size_t unsent_bytes = 0;
  static inline const char* name = "custody";
  custody_lane() = default;

  void pass_on(arrived next) const {
    if (std::holds_alternative<testimony>(next.message) || std::holds_alternative<decision>(next.message))
      post(service->policyholder, std::move(next));
    else
      post(service->insurer, std::move(next));
  }

  void take(send_to order) {
    const auto [signed_part, seal] = seal_in(order.message);
    if (seal == nullptr)
      return deliver(std::move(order));
    const auto now = service->links.context.clock->now();
    while (!signing.empty() && now - signing.begin()->second.second >= sealed_within)
      end_signing(signing.begin()->first);
    auto& share = shares[order.peer];
    if (signing.size() >= unsigned_max && share >= unsigned_share)
      return;
    ++share;
    signing.try_emplace(++last_ticket, std::move(order), now);
    service->links.desk.crypto.run(self, {ticket{last_ticket}, {}, {signed_part}});
  }
  void take(const crypto_result& result) {
    if (!signing.contains(result.id.value()))
      return;
    auto order = end_signing(result.id.value());
    *seal_in(order.message).second = result.signatures.front();
    deliver(std::move(order));
  }
  send_to end_signing(std::uint64_t id) {
    auto order = std::move(signing.extract(id).mapped().first);
    if (--shares.at(order.peer) == 0)
      shares.erase(order.peer);
    return order;
  }

  void deliver(send_to order) {
    if (order.peer == service->links.self)
      return pass_on({{order.peer, nullptr}, std::move(order.message)});
    auto frame = frame_of(order.message);
    if (open.contains(order.peer))
      return post(service->links.peers, peer::send_frames{order.peer, custody_protocol, std::move(frame)});
    if (unsent_bytes + frame->size() > unsent_bytes_max)
      return;
    if (!unsent.contains(order.peer))
      connect_to(order.peer);
    unsent_bytes += frame->size();
    unsent[order.peer].push_back(std::move(frame));
  }
  void connect_to(const peer_id& node) {
    send_after(self, asker{self}, reached_within, resume{[this, node] { flush(node); }});
    overlay::nodes{service->links, {service->overlay}}.find(
      node, [peers = service->links.peers, node](const auto& found) {
        if (found)
          post(peers, peer::reach{node, found->nodes.front()->addresses});
      });
  }
  void flush(const peer_id& node) {
    for (auto& frame : unsent[node]) {
      unsent_bytes -= frame->size();
      if (open.contains(node))
        post(service->links.peers, peer::send_frames{node, custody_protocol, std::move(frame)});
    }
    unsent.erase(node);
  }
  void take(const peer::lane_credit& credit) {
    if (credit.bytes > 0 ? open.insert(credit.peer).second : open.erase(credit.peer) > 0) {
      post(service->insurer, lane_changed{credit.peer, credit.bytes > 0});
      flush(credit.peer);
    }
  }
};

custody_inside::behavior_type custody_actor(custody_pointer self, node_context,
                                            const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  return peer::behavior_for<custody_inside>(
    custody_messages,
    [&state](const peer::received& how, const auto& table) {
      if (auto message = message_in(*table))
        return state.pass_on({how, *std::move(message)});
      state.service->punish(how.from, "malformed message about insured chunks", peer::malformed_message_cost);
    },
    [&state](send_to& order) { state.take(std::move(order)); },
    [&state](const peer::lane_credit& credit) { state.take(credit); },
    [&state](const crypto_result& result) { state.take(result); }, resumes);
}

} // namespace

void add_custody(const std::shared_ptr<running>& service, service_parts& parts) {
  const auto address =
    spawn_proxy<custody_address>(*service->links.system, service->links.context.named("custody-address"));
  service->custody_lane = address;
  parts.children.push_back(
    make_insurer(service)); // first, as it learns of all open lanes when their owner restarts
  auto& lane =
    parts.lanes.emplace_back(peer::lane_spec{.protocol = custody_protocol, .frame_max = 512U << 10U});
  parts.children.push_back(
    peer::lane_owner({"custody"}, address, custody_messages, lane, service->links.peers,
                     [service](auto& system, const auto& context, bool) {
                       return spawn(system, context, custody_actor, service_pointer{service});
                     }));
  parts.children.push_back(make_policyholder(service));
}

} // namespace troupe::chunks::custody
