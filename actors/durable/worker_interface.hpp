// SPDX-License-Identifier: BSD-3-Clause
// The actors of the durable service, and the parts that they share (docs/protocols/durable.md, "Where it
// is"). The parts that change are only declared here, so a file includes the headers of those that it uses.
// Only for actors/durable.
#pragma once

#include "actors/durable/api/surroundings.hpp"
#include "actors/durable/durable_interface.hpp"
#include "actors/durable/leases/keeper_messages.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "actors/durable/store/job_queue.hpp"
#include "actors/durable/store/listing.hpp"
#include "actors/durable/store_identity.hpp"
#include "actors/runtime/shell/promise.hpp"

namespace troupe::durable {

class call_client;       // calls/client_interface.hpp
class handler_pool;      // threads/handler_pool.hpp
struct user_code;        // threads/turn_loop.hpp
class shared_membership; // leases/shared_membership.hpp
struct shared_status;    // shard/shared_status.hpp
struct guarded_store;    // store/guarded_store.hpp
class worker_link;       // calls/link_interface.hpp

template <class T>
using store_promise = reply_promise<actor_store::result<T>>;

struct jobs_waiting {
  job_group group;
};
struct lease_order {
  lease_job job;
  store_promise<lease_job_result> done;
};
struct listing_order {
  listing_request request;
  store_promise<listing> done;
};
using store_handle = handle<takes<job_order>, takes<jobs_waiting>, takes<lease_order>, takes<listing_order>>;

/// A call with the action `find`, which its shard passes on.
struct query_order {
  shard_id shard;
  attempt call;
};
using queries_handle = handle<takes<query_order>>;

/// In a simulation, wakes a shard to fetch its calls from open_calls. Otherwise its turn_loop is woken.
struct calls_waiting {};
using shard_handle =
  handle<takes<calls_waiting>, takes<transfer>, takes<receipt>, takes<lease_granted>, takes<lease_renewed>,
         takes<retry_permit_given>, takes<task_ran>, takes<process_crashed>>;

using keeper_handle =
  handle<takes<lease_wanted>, takes<retry_permit_wanted>, takes<task_due>, takes<task_recalled>,
         takes<plan_hinted>, takes<leave_wanted>, takes<links_broken>, takes<plan_wishes>>;

/// Tells the router of a call whose deadline is earlier than all that the router waits for.
struct deadline_added {
  time_point at;
};
/// Wakes the router to empty the router_outbox.
struct mail_waiting {};
struct plan_changed {
  std::shared_ptr<const cluster_plan> plan;
};
/// Asks the router to call log_feeds::retry() after a pause.
struct watches_paused {};
using router_handle =
  handle<takes<deadline_added>, takes<watches_paused>, takes<mail_waiting>, takes<plan_changed>>;

struct thread_counts {
  std::size_t http = 1;
  std::size_t handlers = 1;
  std::size_t writers = 1;
  std::size_t routers = 1;
};

/// What is fixed when the service is made.
struct worker_settings {
  service_links links;
  std::vector<kind> kinds = {};
  std::optional<simulation> simulated = std::nullopt;
  member self;
  /// The name under which the store knows this process as the holder of leases. It differs for each start.
  std::string owner = {};
  shard_options for_shards;
  std::size_t task_threads = 0;
  thread_counts threads = {};
  surroundings around = {};
  /// The way to other processes. Null if the node runs alone.
  std::shared_ptr<worker_link> link = nullptr;
  /// A client calls the actors of a cluster, and hosts none. It has a router, but no store and no other
  /// actor.
  bool is_client = false;
  /// The addresses of the workers that a client asks for its first plan.
  std::set<std::string> seeds = {};
  /// See cluster_options::changed.
  std::function<void()> changed = [] {};
  store_identity identity = {}; ///< Empty unless the store could be mistaken for another one.
};

/// The addresses stay valid when their actors restart. They are set once, before the first call, and are read
/// without a lock afterwards.
struct worker_addresses {
  store_handle store = {};
  std::vector<store_handle> writers = {}; ///< The first one is `store`.
  queries_handle queries = {};            ///< Null if no kind has an index.
  std::vector<shard_handle> shards = {};
  keeper_handle keeper = {};
  std::vector<router_handle> routers = {}; ///< The first one also watches the deadlines.
};

/// Owns the parts that the service's actors and their callers share, so that these parts survive restarts of
/// the actors. Any thread may use them: each part that changes has its own lock.
struct worker_state : std::enable_shared_from_this<worker_state> {
  /// `records` is null for a client.
  worker_state(worker_settings fixed, std::shared_ptr<actor_store> records);
  ~worker_state();
  worker_state(const worker_state&) = delete;
  worker_state& operator=(const worker_state&) = delete;

  const worker_settings settings;
  worker_addresses addresses;
  std::vector<shared_status> statuses; ///< Indexed by shard.
  const std::shared_ptr<user_code> code;
  /// Runs handlers, and the callbacks of calls. Null in a simulation, which runs them within its actors.
  const std::unique_ptr<handler_pool> handlers;
  const std::unique_ptr<guarded_store> store;
  const std::unique_ptr<shared_membership> cluster;
  const std::unique_ptr<call_client> client;
};

/// How long a service that stops waits for handlers and callbacks. The whole node has to stop within two
/// seconds.
constexpr std::chrono::milliseconds stop_patience{400};
using worker_pointer = std::shared_ptr<worker_state>;

child make_store(const worker_pointer& service, std::size_t writer);
child make_queries(const worker_pointer& service);
child make_shards(const worker_pointer& service);
child make_keeper(const worker_pointer& service);
router_handle spawn_router(caf::actor_system& system, const node_context& context,
                           const worker_pointer& service, std::size_t number);
std::vector<metric> metrics_of(worker_state& service);
std::vector<api_route> durable_routes(const worker_pointer& service);
std::vector<api_route> cut_routes(const worker_pointer& service);

} // namespace troupe::durable
