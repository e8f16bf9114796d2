// SPDX-License-Identifier: BSD-3-Clause
// The actor that answers queries of indexes, one at a time. It has a thread and a reader of its own, so that
// no commit waits for a query. Each query is an open call, so open_calls limits this actor's mailbox.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/indexes/index_search.hpp"
#include "actors/durable/shard/shared_status.hpp"
#include "actors/durable/store/guarded_store.hpp"

namespace troupe::durable {

namespace {

/// A query is tried again after each of these pauses, which covers a short fill and a lost connection.
constexpr std::array query_pauses_ms{20, 100, 400};

/// For a store that has no reader. It takes turns with the commits, a few ranges at a time.
class locked_reader final : public frozen_store {
public:
  explicit locked_reader(guarded_store& of) : of_(of) {}

  expected<std::vector<record_page>, explained> scan(std::span<const shard_range> ranges) override {
    constexpr std::size_t ranges_in_turn = 64;
    std::vector<record_page> pages;
    while (pages.size() < ranges.size()) {
      const std::scoped_lock lock{of_.guard};
      for (const auto& [shard, keys] :
           ranges.subspan(pages.size(), std::min(ranges_in_turn, ranges.size() - pages.size()))) {
        auto page = of_.records->scan(shard, keys);
        if (!page)
          return unexpected(explained{describe(page.error())});
        pages.push_back(*std::move(page));
      }
    }
    return pages;
  }

private:
  guarded_store& of_;
};

using queries_inside = queries_handle::extend<takes<resume>>;

struct query_server {
  static inline const char* name = "durable-queries";

  void serve(const query_order& order, std::size_t tries) {
    const auto& call = order.call;
    const auto left = call.deadline - service->settings.links.context.clock->now();
    const auto found =
      left > duration::zero() && !service->client->calls().is_closed()
        ? search_index(service->settings.kinds, service->statuses.size(), call.request->message, open())
        : unexpected(call_error{call_errc::timed_out, "no answer came in time", true});
    if (!found && found.error().code == call_errc::unavailable && tries < query_pauses_ms.size())
      if (const std::chrono::milliseconds pause{query_pauses_ms.at(tries)}; 2 * pause < left)
        return send_after(self, asker{self}, pause,
                          resume{[this, order, tries] { serve(order, tries + 1); }});
    service->client->calls().end(
      order.shard, {call.entry, call.tries, found.map([](const auto& keys) { return encode(keys); })});
  }

  frozen_store& open() {
    if (!reader || reader->has_failed()) {
      const std::scoped_lock lock{service->store->guard};
      reader = service->store->records->open_reader();
    }
    if (!reader)
      reader = std::make_unique<locked_reader>(*service->store);
    return *reader;
  }

  worker_pointer service;
  queries_inside::pointer self = nullptr;
  std::unique_ptr<frozen_store> reader;
};

queries_inside::behavior_type durable_query_actor(self_ptr<queries_inside, query_server> self, node_context,
                                                  const worker_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  return {[&state](const query_order& order) { state.serve(order, 0); }, resumes};
}

} // namespace

child make_queries(const worker_pointer& service) {
  return make_child({"queries"}, service->addresses.queries,
                    [service](caf::actor_system& system, const node_context& context) {
                      return service->settings.simulated
                               ? spawn(system, context, durable_query_actor, service)
                               : spawn_at<caf::detached>(system, nullptr, context, durable_query_actor,
                                                         service);
                    });
}

} // namespace troupe::durable
