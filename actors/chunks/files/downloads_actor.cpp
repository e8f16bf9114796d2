// SPDX-License-Identifier: BSD-3-Clause
// The actor from which the users of a light node get files. On a full node it only says that they have to be
// read chunk by chunk.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/shell.hpp"
#include "actors/store/files/job_interface.hpp"

namespace troupe::chunks {
namespace {

constexpr std::chrono::seconds file_looked_for{8};

using downloads_inside = with_timers<downloads_handle>::extend<takes<resume>>;

/// Carries out the machine's effects.
struct downloads_state {
  asker self;
  service_pointer service;
  std::map<std::uint64_t, reply_promise<expected<std::string, explained>>> waiting; ///< by reader
  std::map<std::uint64_t, std::shared_ptr<file_reader>> roots; ///< likewise, while they are looked for
  std::optional<shell<downloads, downloads_inside, std::reference_wrapper<downloads_state>>> core;
  static inline const char* name = "downloads";
  downloads_state() = default;

  void operator()(downloads::send order) const {
    post(service->streams, outlet{order.to, std::move(order.what)});
  }
  void operator()(const downloads::refuse& order) const {
    service->punish(order.who, describe(order.why), cost_of(order.why));
  }
  void operator()(downloads::piece order) { answer(order.reader, std::move(order.content)); }
  void operator()(const downloads::failed& order) { answer(order.reader, unexpected(explained{})); }
  void answer(std::uint64_t reader, expected<std::string, explained> piece) {
    if (const auto gone = waiting.extract(reader))
      gone.mapped()(std::move(piece));
  }
  /// Finds the size of a file, unless it is stored here.
  void operator()(const downloads::look& order) {
    roots[order.reader] = nullptr;
    const auto was_read = [this, order](const auto& here) {
      if (roots.contains(order.reader))
        here && !here->front().empty() ? end_look(order.reader, {}) : read_root(order);
    };
    store::ask_reader<&chunk_store::read, read_intact>(*service, {{order.file}}, self, was_read);
  }
  void read_root(const downloads::look& order) {
    const auto when_late = [this](std::function<void()> then) {
      run_after(service->links.caller, service->patience, [to = self, then] { post(to, resume{then}); });
    };
    const auto root = roots[order.reader] = std::make_shared<file_reader>(
      service->source(self, file_looked_for, order.reader), order.file, 0, 0, request_control{when_late});
    root->next([this, reader = order.reader](const auto&) { end_look(reader, roots.at(reader)->shape()); });
  }
  void end_look(std::uint64_t reader, std::optional<tree_shape> shape) {
    stop_looking(reader);
    const bool has_stream = shape && shape->parity == 0;
    core->feed(downloads::found{reader, has_stream ? std::optional{shape->size} : std::nullopt});
  }
  void stop_looking(std::uint64_t reader) {
    if (roots.erase(reader) > 0)
      post(service->retrieval, retrieval::leave{reader});
  }
};

downloads_inside::behavior_type downloads_actor(self_ptr<downloads_inside, downloads_state> self,
                                                node_context context, const service_pointer& service) {
  // So peers do not mistake a subscription for one of an earlier run.
  const auto first_id =
    static_cast<std::uint32_t>(context.clock->now().time_since_epoch() / std::chrono::milliseconds{1});
  auto& state = self->state;
  state.self = asker{self};
  state.service = service;
  auto& core = state.core.emplace(self, context, ticket_desk{}, downloads{first_id}, std::ref(state));
  return {[&core](const from_peer<wire::StreamOffered>& offer) { core.feed_from(offer.peer, offer); },
          [&core](const from_peer<wire::StreamQuit>& quit) { core.feed_from(quit.peer, quit); },
          [&core](const deliveries_came& came) {
            for (auto i = came.first; i < came.end; ++i)
              core.feed_from(came.how.from, downloads::delivered{came.how.from, came.all.root(i).id(),
                                                                 bytes_in(came.all.root(i).data())});
          },
          [&state](const read_more& order) {
            state.waiting.insert_or_assign(order.range.reader, order.done);
            state.core->feed(order.range);
          },
          [&state](const downloads::leave& gone) {
            state.stop_looking(gone.reader);
            state.core->feed(gone);
          },
          [&core](const moved& to) { core.feed(to); },
          [&core](timer_fired fired) { core.wake(fired); },
          resumes};
}

} // namespace

void add_downloads(const std::shared_ptr<running>& service, service_parts& parts) {
  service->downloads =
    spawn_proxy<downloads_handle>(*service->links.system, service->links.context.named("downloads-address"));
  parts.children.push_back(
    make_child({"downloads"}, service->downloads, [service](auto& system, const auto& context) {
      return spawn(system, context, downloads_actor, service_pointer{service});
    }));
}

} // namespace troupe::chunks
