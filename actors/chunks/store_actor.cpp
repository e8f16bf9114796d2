// SPDX-License-Identifier: BSD-3-Clause
// The actor that owns the chunks of a node, and the way to them from any thread.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "actors/runtime/sure_answer.hpp"

namespace troupe::chunks {
namespace {

constexpr std::chrono::minutes tidied_every{1};
constexpr std::chrono::milliseconds synced_after{200}; // all who wait by then share one sync

struct tidy_chunks {};
struct sync_chunks {};
using store_inside = store_handle::extend<takes<tidy_chunks>, takes<sync_chunks>>;

struct store_actor_state {
  store_actor_state() {}   // without it, CAF initialises the first member with the actor's address
  bool is_syncing = false; ///< soon; after a failure with the next tidy_chunks
  static inline const char* name = "chunk-store";
};
using store_pointer = self_ptr<store_inside, store_actor_state>;

bool sync_store(const node_context& context, chunk_store& in, store::sync_scope what) {
  const auto done = in.sync(what);
  if (!done)
    context.line(log_level::error, std::string{"new chunks could not be written to the disk: "} +
                                     store::describe(done.error()));
  return done.has_value();
}

/// Frees one segment at a time, so that jobs need not wait long.
void tidy_up(store_pointer self, const node_context& context, chunk_store& in) {
  const bool is_synced = sync_store(context, in, store::sync_scope::all);
  if (is_synced)
    self->state.is_syncing = false;
  const auto freed = in.compact(); // in any case, as a sync may need room on the disk
  if (is_synced && !freed)
    context.line(log_level::error, std::string{"space of deleted chunks could not be freed: "} +
                                     store::describe(freed.error()));
  if (freed && *freed)
    send(self, handle<takes<tidy_chunks>>{self}, tidy_chunks{});
  else
    send_after(self, handle<takes<tidy_chunks>>{self}, tidied_every, tidy_chunks{});
}

/// Compares with what the latest numbers were before.
void tell_grown_bins(const upstream_handle& to, const chunk_store& in,
                     const std::array<std::uint64_t, chunk_store::bins>& before) {
  bins_grown news;
  for (std::size_t bin = 0; bin < before.size(); ++bin)
    if (in.newest()[bin] > before[bin])
      news.bins.push_back(bin);
  if (!news.bins.empty())
    post(to, std::move(news));
}

store_inside::behavior_type store_actor(store_pointer self, node_context context,
                                        const std::shared_ptr<chunk_store>& in,
                                        const upstream_handle& upstream) {
  send_after(self, handle<takes<tidy_chunks>>{self}, tidied_every, tidy_chunks{});
  return {[=](const store_job& job) {
            const auto before = in->newest();
            job.run(*in);
            tell_grown_bins(upstream, *in, before);
            if (in->is_awaited() && !std::exchange(self->state.is_syncing, true))
              send_after(self, handle<takes<sync_chunks>>{self}, synced_after, sync_chunks{});
          },
          [=](tidy_chunks) { tidy_up(self, context, *in); },
          [=](sync_chunks) { self->state.is_syncing = !sync_store(context, *in, store::sync_scope::log); }};
}

} // namespace

store_handle spawn_store(caf::actor_system& system, const node_context& context,
                         const std::shared_ptr<chunk_store>& in, const upstream_handle& upstream,
                         bool own_thread) {
  if (own_thread)
    return spawn_at<caf::detached>(system, nullptr, context, store_actor, in, upstream);
  return spawn(system, context, store_actor, in, upstream);
}

void chunk_source::get(const digest& chunk, duration within, chunk_answer done) const {
  if (!store_)
    return done(unexpected(explained{"this node stores no chunks"}));
  // Jobs are lost if an actor restarts.
  const auto sure = std::make_shared<sure_answer<expected<bytes, explained>>>(
    std::move(done), unexpected(explained{job_was_lost}));
  const auto then = [=, others = retrieval_](std::optional<bytes> found) {
    if (found)
      sure->end(*std::move(found));
    else
      post(others, want_chunk{chunk, within, [sure](auto how) { sure->end(std::move(how)); }});
  };
  if (auto known = recent_->find(chunk)) // on another actor, so that readers of files do not recurse
    return post(caller_, call{[then, known = std::move(known)](auto*) { then(known); }});
  get_stored(chunk, then);
}

void chunk_source::get_stored(const digest& chunk, std::function<void(std::optional<bytes>)> done) const {
  if (filter_ && !filter_->may_have(chunk))
    return done(std::nullopt);
  const auto job = [chunk, done = std::move(done)](chunk_store& in) {
    done(in.read(chunk).value_or(std::nullopt)); // if the disk has failed, others may have it
  };
  // Somebody waits for this, and nobody for the many jobs of streams.
  caf::anon_send<caf::message_priority::high>(store_, store_job{job});
}

} // namespace troupe::chunks
