// SPDX-License-Identifier: BSD-3-Clause
// The actor that sends streams to one peer.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/runtime/shell/shell.hpp"

namespace troupe::chunks {
namespace {

constexpr std::chrono::seconds served_chunk_limit{5}; // to get a chunk of a file from other nodes

using server_inside = with_timers<server_handle>::extend<takes<resume>>;

/// Carries out the machine's effects.
struct server_state {
  asker self;
  peer_id peer;
  service_pointer service;
  bin_set served;
  std::optional<shell<stream_server, server_inside, std::reference_wrapper<server_state>>> core;
  static inline const char* name = "chunk-server";
  server_state() = default;

  void operator()(stream_server::send order) const {
    post(service->links.peers, peer::send_frames{peer, streams_protocol, std::move(order.what)});
  }
  void operator()(const stream_server::punish& order) const { service->punish(peer, order.why, order.cost); }
  void operator()(const stream_server::completed& order) const {
    if (const auto file = file_of(order.stream))
      post(service->streams, handover::progress{peer, file});
  }
  void operator()(const stream_server::collect& order) {
    if (const auto address = file_of(order.stream);
        address && is_upload(order.stream) && order.first != order.last)
      return collect_upload(*address, order);
    if (file_of(order.stream))
      return collect_file(chunks_of_file(), order, [this](const auto& found) {
        found ? core->feed(*found) : core->feed(found.error());
      });
    const auto bin = bin_of(order.stream);
    if (!bin || !served[*bin])
      return core->feed(
        stream_server::not_collected{order.id, bin ? quit_reason::complete : quit_reason::unknown_stream});
    store::ask<&chunk_store::list>(
      service->store, {*bin, order.first, order.last, batch_max}, self, [this, id = order.id](auto found) {
        found ? core->feed(stream_server::collected{id,
                                                    found->first,
                                                    found->last,
                                                    found->newest,
                                                    std::move(found->addresses),
                                                    {},
                                                    std::move(found->claims)})
              : core->feed(stream_server::not_collected{id, quit_reason::failed});
      });
  }
  void operator()(stream_server::read order) {
    const auto were_read = [this, id = order.id](store_result<std::vector<bytes>> found) {
      if (!found) // the peer requests them again
        core->context().line(log_level::error,
                             std::string{"chunks cannot be read: "} + describe(found.error()));
      stream_server::was_read answer{id, std::move(found).value_or(std::vector<bytes>{})};
      service->counters.sent +=
        answer.chunks.size() - static_cast<std::size_t>(std::ranges::count(answer.chunks, bytes{}));
      core->feed(std::move(answer));
    };
    file_of(order.stream)
      ? get_chunks(chunks_of_file(), order.which, were_read)
      : store::ask<&chunk_store::read>(service->store, {std::move(order.which)}, self, were_read);
  }
  /// Fails if the upload has other chunks than the invitation said.
  void collect_upload(const digest& address, const stream_server::collect& order) {
    post(service->streams, handover::progress{peer});
    const auto were_listed = [this, order](store_result<listed_chunks> found) {
      if (!found || found->addresses.empty() || found->newest + 1 != order.last)
        return core->feed(stream_server::not_collected{order.id, quit_reason::failed});
      core->feed(stream_server::collected{order.id, found->first, found->last, order.last,
                                          std::move(found->addresses)});
    };
    store::ask<&chunk_store::list_upload>(service->store, {address, order.first, batch_max}, self,
                                          were_listed);
  }
  /// Gets a file's chunks from this node or others, and reports that the transfer is alive.
  chunk_source chunks_of_file() const {
    post(service->streams, handover::progress{peer});
    return service->source(self, served_chunk_limit);
  }
  void look_at(const bin_set& bins) {
    for (std::size_t bin = 0; bin < bins.size(); ++bin)
      if (bins[bin])
        core->feed(stream_server::grown{stream_of_bin(bin)});
  }
};

server_inside::behavior_type server_actor(self_ptr<server_inside, server_state> self, node_context context,
                                          const peer_id& peer, const service_pointer& service) {
  auto& state = self->state;
  state.self = asker{self};
  state.peer = peer;
  state.service = service;
  auto& core = state.core.emplace(self, context, ticket_desk{}, stream_server{}, std::ref(state));
  return {[&core, peer](const server_input& came) {
            std::visit([&](const auto& input) { core.feed_from(peer, input); }, came.input);
          },
          [&state](const upstream::serve& order) {
            state.look_at(std::exchange(state.served, order.bins) & ~order.bins);
          }, // ends the subscriptions to bins that are no longer served
          [&state](const upstream::grown& grown) { state.look_at(grown.bins); },
          [&core](timer_fired fired) { core.wake(fired); }, resumes};
}

} // namespace

server_handle spawn_server(caf::actor_system& system, const node_context& context, const peer_id& peer,
                           const service_pointer& service) {
  return spawn(system, context, server_actor, peer, service);
}

} // namespace troupe::chunks
