// SPDX-License-Identifier: BSD-3-Clause
// The HTTP routes that take and show snapshots (docs/reference/http-api.md, "Snapshots of durable actors").
// The routes own one cut_desk. Their handlers run on the thread of the HTTP server, and only queue a request
// or copy a result. The snapshots are read on a thread of the desk, so that neither commits nor turns wait
// for them.
#include "actors/durable/worker_interface.hpp"

#include "actors/durable/api/kinds_interface.hpp"
#include "actors/durable/leases/shared_membership.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "actors/durable/snapshot/spooled_body.hpp"
#include "actors/durable/store/guarded_store.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <condition_variable>
#include <deque>
#include <thread>

namespace troupe::durable {
namespace {

namespace json = boost::json;

/// The most snapshots that wait, are being read or are being sent. Each may fill a temporary file, so this
/// limit also bounds the use of the disk.
constexpr std::size_t open_cuts_max = 4;
// What a client has not taken yet is held in memory up to the first size, and then in a file up to the
// second.
constexpr std::size_t cut_memory_max = 4U << 20U;
constexpr std::size_t cut_file_max = 1U << 30U;
// Snapshots are limited to one in this time on average, after a burst. Each one reads the whole store, so a
// client in a loop would otherwise keep the store busy.
constexpr duration cut_every = std::chrono::milliseconds{100};
constexpr int cuts_in_burst = 100;
/// How often the server sends a space while a snapshot waits or only counts its records. Without these
/// spaces, a client or a proxy would take the silent connection for a dead one.
constexpr duration cut_heartbeat = std::chrono::seconds{1};
/// How many recent snapshots can be fetched again.
constexpr std::size_t kept_cuts_max = 8;
/// Of a snapshot whose lists have more bytes than this, only the summary is kept.
constexpr std::size_t kept_lists_max = 1U << 20U;

/// Lists the workers, each with the number of shards that the plan gives it. The list is only information:
/// the snapshot is read from the store, and the other workers take no part in it.
json::array participants_of_cut(worker_state& service) {
  std::map<std::string, std::size_t> shards;
  const auto plan = service.cluster->latest().plan;
  for (std::size_t shard = 0; shard < service.addresses.shards.size(); ++shard)
    if (const auto* const owner = plan->owner_of(static_cast<shard_id>(shard)))
      ++shards[owner->name];
  json::array participants;
  for (const auto& [name, count] : shards) {
    json::object entry{{"node", name}, {"recorded_us", 0}, {"done_us", 0}};
    entry["state"].emplace_object()[service_name].emplace_object()["shards"] = count;
    participants.push_back(std::move(entry));
  }
  return participants;
}

/// Queues the requests for snapshots, and keeps the recent results. It reads one snapshot at a time, as a
/// store can only be frozen once at a time. Its thread starts with the first request.
class cut_desk {
public:
  explicit cut_desk(worker_pointer service) : service_(std::move(service)) {}
  cut_desk(const cut_desk&) = delete;
  cut_desk& operator=(const cut_desk&) = delete;
  ~cut_desk() {
    std::unique_lock lock{guard_};
    is_closed_ = true;
    lock.unlock();
    changed_.notify_all();
    if (thread_.joinable())
      thread_.join();
  }

  void take(const http_request& request, const http_reply& reply) {
    const auto limit =
      request.has_parameter("limit") ? typed::parse_number(request.parameter("limit")) : UINT64_MAX;
    if (!limit)
      return reply(http_error(400, "limit is a number"));
    const std::scoped_lock lock{guard_};
    const auto now = service_->settings.links.context.clock->now();
    std::erase_if(open_, [](const auto& body) { return body.expired(); });
    if (open_.size() >= open_cuts_max)
      return reply(busy("too many snapshots are under way: try again later"));
    if (paid_until_ >= now + cuts_in_burst * cut_every)
      return reply(busy("too many snapshots were taken just now: try again later"));
    if (!thread_.joinable())
      thread_ = std::thread{[this] { work(); }};
    paid_until_ = std::max(paid_until_, now) + cut_every;
    waiting_.push_back({*limit, reply, std::make_shared<spooled_body>(cut_memory_max, cut_file_max)});
    open_.push_back(waiting_.back().body);
    changed_.notify_all();
  }

  void list(const http_request&, const http_reply& reply) {
    const std::scoped_lock lock{guard_};
    json::object answer;
    auto& summaries = answer["snapshots"].emplace_array();
    for (const auto& cut : kept_)
      summaries.push_back(cut.summary);
    reply(json_response(json::serialize(answer)));
  }

  void show(const http_request& request, const http_reply& reply) {
    const std::scoped_lock lock{guard_};
    const auto found = std::ranges::find(kept_, request.last_segment(), &kept_cut::id);
    reply(found == kept_.end() ? http_error(404, "no such snapshot; only recent ones are kept")
                               : json_response(found->lists + last_line(found->summary)));
  }

private:
  struct order {
    std::uint64_t listed_max;
    http_reply reply; // Null once the response has begun. Later errors can only be told in the body.
    std::shared_ptr<spooled_body> body;
  };
  struct kept_cut {
    std::string id;
    std::string lists = {};
    json::object summary = {};
  };

  static http_response busy(std::string_view why) {
    auto response = http_error(429, why);
    response.headers.emplace_back("Retry-After", "1");
    return response;
  }
  /// Returns the summary without its opening brace, so that it closes the object that the lists have begun.
  static std::string last_line(const json::object& summary) {
    return json::serialize(summary).substr(1) + '\n';
  }

  void work() {
    for (;;) {
      std::unique_lock lock{guard_};
      changed_.wait(lock, [this] { return is_closed_ || !waiting_.empty(); });
      if (is_closed_)
        return;
      auto next = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      try {
        read(next);
      } catch (const std::exception& failure) {
        // An exception that left this thread would end the process.
        const auto why = fmt::format("a snapshot has failed: {}", failure.what());
        service_->settings.links.context.line(log_level::error, why);
        if (next.reply)
          next.reply(http_error(503, why));
        next.body->finish({});
      }
    }
  }

  expected<std::unique_ptr<frozen_store>, explained> freeze() const try {
    const std::scoped_lock lock{service_->store->guard};
    return service_->store->records->freeze();
  } catch (const std::exception& failure) {
    return unexpected(explained{printable(failure.what())});
  }

  static void begin_response(order& wanted) {
    if (wanted.reply)
      std::exchange(wanted.reply, nullptr)({.stream = wanted.body});
  }

  /// The server gives up a request that has no status after 10 s, and the snapshots ahead of that request can
  /// take far longer. For a body, the server waits as long as the client does.
  void keep_waiting_requests_alive() {
    const std::scoped_lock lock{guard_};
    for (auto& each : waiting_) {
      begin_response(each);
      static_cast<void>(each.body->append(" ")); // The spaces of a month still fit into the body's memory.
    }
  }

  void read(order& wanted) {
    const auto& clock = *service_->settings.links.context.clock;
    const auto begun = clock.now();
    auto records = freeze();
    cut_reader reader{
      records ? std::move(*records) : nullptr,
      {service_->settings.kinds, service_->addresses.shards.size(), clock.wall_ms(), wanted.listed_max}};
    if (!records)
      reader.abort("the store cannot be read: " + records.error().text);
    auto participants = participants_of_cut(*service_);
    // Take the first step before the response begins, so that an unreadable store still gets an error status.
    if (!reader.step() && wanted.reply)
      return wanted.reply(http_error(503, reader.failure()));
    begin_response(wanted);

    kept_cut cut{fmt::format("{}-{:04x}-{}", service_->settings.self.name,
                             service_->settings.self.process & 0xffffU, ++taken_)};
    std::string unsent;
    auto next_heartbeat = begun + cut_heartbeat;
    while (reader.step()) {
      unsent = reader.take_text();
      if (const auto now = clock.now(); now >= next_heartbeat) {
        next_heartbeat = now + cut_heartbeat;
        keep_waiting_requests_alive();
        if (unsent.empty())
          unsent = " ";
      }
      // If only this order still holds the body, the server has dropped it because the client is gone. After
      // an abort, `unsent` keeps its text, which goes out with the last piece so that the JSON has no gap.
      if (is_closed_ || wanted.body.use_count() == 1)
        reader.abort(is_closed_ ? "the node has stopped" : "its reader has left");
      else if (const auto sent = wanted.body->append(unsent); !sent)
        reader.abort(sent.error().text);
      else if (const auto text = std::exchange(unsent, {}); cut.lists.size() <= kept_lists_max)
        cut.lists += text;
    }
    unsent += reader.take_text();
    cut.lists += unsent;
    cut.summary = reader.summary();
    cut.summary["id"] = cut.id;
    cut.summary["ms"] = 1'000 * in_seconds(clock.now() - begun);
    cut.summary["participants"] = std::move(participants);
    cut.summary["markers"].emplace_array();
    unsent += last_line(cut.summary);
    // Keep the snapshot before its body ends, or a client that asks for the id at once could get a 404.
    keep(std::move(cut));
    wanted.body->finish(std::move(unsent));
  }

  void keep(kept_cut cut) {
    if (cut.lists.size() > kept_lists_max || cut.summary.at("state") == "aborted") {
      cut.lists =
        R"({"actors":[],"messages":[],"timers":[],"tasks":[],"dead_letters":[],"entries":[],"flows":[],)"
        "\n";
      cut.lists.shrink_to_fit();
      cut.summary["shortened"] = true;
    }
    const std::scoped_lock lock{guard_};
    kept_.push_front(std::move(cut));
    if (kept_.size() > kept_cuts_max)
      kept_.pop_back();
  }

  worker_pointer service_;
  std::uint64_t taken_ = 0; // Counts the snapshots, for their ids. Only the desk's thread uses it.
  std::atomic<bool> is_closed_{false};
  std::mutex guard_;
  std::condition_variable changed_;
  std::deque<order> waiting_;
  // A snapshot counts as open for as long as its body exists, which includes the time in which it is sent.
  std::vector<std::weak_ptr<spooled_body>> open_;
  // When the snapshots so far would have begun at the average rate. A request is refused if this time is a
  // whole burst ahead of the clock.
  time_point paid_until_;
  std::deque<kept_cut> kept_; // The newest snapshot comes first.
  std::thread thread_;
};

} // namespace

std::vector<api_route> cut_routes(const worker_pointer& service) {
  const auto desk = std::make_shared<cut_desk>(service);
  const std::string path{cut_path};
  return {
    {.path = path,
     .serve = std::bind_front(&cut_desk::take, desk),
     .method = "POST",
     .parameters = {"limit"},
     .refuses_other_parameters = true},
    {.path = path, .serve = std::bind_front(&cut_desk::list, desk), .refuses_other_parameters = true},
    {.path = path + "/*", .serve = std::bind_front(&cut_desk::show, desk), .refuses_other_parameters = true}};
}

} // namespace troupe::durable
