// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders. Followers and the callbacks of users run on the node's caller.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/files/job_interface.hpp"
#include "messages/codec/signing.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>

#include <bit>

namespace troupe::chunks {
namespace {

void get_update(const service_pointer& service, const digest& feed, std::uint64_t number, duration within,
                const feeds::answer<feed_update>& done) {
  const auto came = [number, done](std::size_t, const found_chunk& chunk) {
    if (const auto update = decode_update(chunk.value_or(bytes{})))
      return done(*update);
    const auto why = chunk ? fetch_errc::not_found : chunk.error();
    done(unexpected(chunk_problem{can_pass(why) ? 503U : 404U,
                                  fmt::format("update {} was not found: {}", number, describe(why))}));
  };
  service->source(service->links.caller, within)({address_of_update(feed, number)}, came);
}

/// Takes the updates that peers push. It also requests the next update each second, as pushes can get lost.
/// A node remembers "not found" for that long, so it passes on one request for all followers that ask it.
class subscribed_follower final : public feed_follower,
                                  public std::enable_shared_from_this<subscribed_follower> {
public:
  subscribed_follower(service_pointer service, const digest& feed, std::uint64_t first)
    : service_(std::move(service)), feed_(feed), next_(first) {}
  subscribed_follower(const subscribed_follower&) = delete;
  subscribed_follower& operator=(const subscribed_follower&) = delete;
  ~subscribed_follower() override { --service_->counters.followers; }

  void next(taker user) override {
    const auto call = std::make_shared<taker>(guarded(service_->links.context, std::move(user)));
    post(service_->links.caller, resume{while_alive([this, call] {
           call_ = call;
           if (!std::exchange(is_listening_, true))
             listen();
           misses_ == 0 || is_pushed()
             ? look(call)
             : run_after(service_->links.caller, pause_, while_alive([this, call] { look(call); }));
         })});
  }

private:
  /// A call of next(). The taker is empty once it has been answered, by a poll or by a push.
  using open_call = std::shared_ptr<taker>;

  static constexpr duration polled_every = fetch::remembered + std::chrono::milliseconds{20};
  static constexpr duration poll_within =
    std::chrono::seconds{2};                       // then other peers than a silent one are asked again
  static constexpr std::size_t searched_every = 5; // polls; it finds updates behind a lost one
  static constexpr std::size_t later_ones_tried = 8;
  static constexpr std::size_t overdue_max = 10; // polls in which an update may still arrive

  template <class Work>
  struct alive_guard {
    std::weak_ptr<const void> follower;
    Work work;
    void operator()(const auto&... arguments) const {
      if (const auto self = follower.lock())
        work(arguments...);
    }
  };
  template <class Work>
  alive_guard<Work> while_alive(Work work) {
    return {weak_from_this(), std::move(work)};
  }
  void search(const feeds::answer<feed_update>& then) {
    post(service_->feeds, want_latest{feed_, {service_->links.caller, while_alive(then)}});
  }

  /// Like while_alive, and `work` is also left out if the call has been answered meanwhile.
  template <class Work>
  auto while_open(const open_call& call, Work work) {
    return while_alive([call, work](const auto&... arguments) { *call ? work(arguments...) : void(); });
  }
  bool is_pushed() const { return next_ > 0 && pushed_.number == next_; }

  void listen() {
    const auto came = [this](const expected<feed_update, chunk_problem>& update) {
      if (!update) // The actor has restarted.
        return run_after(service_->links.caller, polled_every, while_alive([this] { listen(); }));
      if (update->number > pushed_.number) {
        pushed_ = *update;
        latest_ = std::max(latest_, pushed_.number);
        if (const auto call = call_.lock(); call && next_ > 0 && pushed_.number >= next_)
          look(call);
      }
      listen();
    };
    post(service_->feed_exchange,
         await_update{feed_, pushed_.number, {service_->links.caller, while_alive(came)}});
  }

  void look(const open_call& call) {
    if (*call)
      next_ == 0 ? begin(call) : is_pushed() ? pass_on({pushed_}, call) : poll(call);
  }

  void begin(const open_call& call) {
    search([this, call](const expected<feed_update, chunk_problem>& latest) {
      if (latest)
        return pass_on({*latest}, call);
      next_ = latest.error().status == 404 ? 1 : 0;
      ++misses_;
      pass_on({}, call);
    });
  }

  void poll(const open_call& call) {
    const auto came = [this, call](const expected<feed_update, chunk_problem>& update) {
      if (update)
        return pass_on({*update}, call);
      const bool is_missing = update.error().status == 404;
      if (is_missing && latest_ > next_ && ++overdue_ >= overdue_max)
        return confirm_loss(call);
      pause_ = polled_every / (is_missing ? 1 : 4);
      if (++misses_ % searched_every == 0 && !std::exchange(is_searching_, true))
        search([this](const expected<feed_update, chunk_problem>& latest) {
          is_searching_ = false;
          latest_ = latest ? latest->number : latest_;
        });
      pass_on({}, call);
    };
    // A slow link needs more time.
    get_update(service_, feed_, next_, std::max(poll_within, 4 * service_->patience.load()),
               while_open(call, came));
  }

  /// A node without peers finds nothing. So an update is only lost while peers deliver a later one. The
  /// latest one alone is not enough to ask for, as it may have been pushed, and be lost since.
  void confirm_loss(const open_call& call) {
    std::vector<digest> later;
    for (auto number = next_ + 1; number < latest_ && later.size() < later_ones_tried; ++number)
      later.push_back(address_of_update(feed_, number));
    later.push_back(address_of_update(feed_, latest_));
    const auto came = [this, call, open = std::make_shared<std::size_t>(later.size())](
                        std::size_t, const found_chunk& chunk) {
      if (--*open > 0 && !chunk)
        return;
      overdue_ = 0;
      pass_on({.lost = chunk ? next_ : 0}, call);
    };
    service_->probe(file_find_limit)(later, while_open(call, came));
  }

  void pass_on(const news& found, const open_call& call) {
    if (const auto number = found.update ? found.update->number : found.lost; number > 0) {
      next_ = number + 1;
      misses_ = overdue_ = 0;
    }
    std::exchange(*call, nullptr)(found);
  }

  service_pointer service_;
  digest feed_;
  std::uint64_t next_;       // 0: the latest
  std::uint64_t latest_ = 0; // as far as known
  std::size_t misses_ = 0;   // polls for next_
  std::size_t overdue_ = 0;  // those of them since a later update is known
  duration pause_ = polled_every;
  bool is_searching_ = false;
  bool is_listening_ = false;
  feed_update pushed_;        // The latest update that was pushed.
  std::weak_ptr<taker> call_; // The latest call of next().
};

} // namespace

expected<digest, explained> parse_feed_id(std::string_view text) {
  const auto id = typed::lower_case(typed::trimmed(text));
  const auto address = folders::file_address::parse(id.starts_with("feed:") ? id.substr(5) : id);
  if (!address || address->store != folders::store_kind::overlay)
    return unexpected(explained{"the id of a feed has 64 hexadecimal digits (`troupe feed put` prints it)"});
  return address->hash;
}

digest own_feed_id(const running& service, std::string_view topic) {
  return feed_update{std::bit_cast<digest>(key_of(service.links.self)), sha256(as_bytes(topic))}.feed();
}

void feeds::versions(std::string_view topic, answer<std::vector<site_version>> done) const {
  if (store::admit(service_, done))
    store::ask_for_user<&site_versions::list>(service_, {own_feed_id(*service_, topic)}, std::move(done));
}

void feeds::trim(std::string_view topic, const trim_options& options,
                 answer<std::vector<site_version>> done) const {
  if (store::admit(service_, done))
    store::ask_for_user<&site_versions::trim>(service_, {own_feed_id(*service_, topic), options},
                                              std::move(done));
}

void feeds::put(std::string_view topic, std::string content, answer<feed_update> done) const {
  if (!store::admit_to_keep(service_, done))
    return;
  if (content.size() > update_content_max)
    return done(unexpected(chunk_problem{
      413, fmt::format("an update has at most {} bytes (put a file, and its address into the feed)",
                       update_content_max)}));
  if (folders::secret_in(content) == folders::secret::private_key)
    return done(unexpected(chunk_problem{
      400, "the update has a private key, and would become public (to publish it all the same, put it as a "
           "file with --secrets, and its address into the feed)"}));
  feed_update update{std::bit_cast<digest>(key_of(service_->links.self)), sha256(as_bytes(topic))};
  update.content = std::move(content);
  post(service_->feeds, publish_update{std::move(update), {service_->links.caller, done}});
}

void feeds::await_copies(const digest& feed, std::uint64_t number, std::size_t copies,
                         answer<std::size_t> done) const {
  if (store::admit(service_, done))
    await_upload(service_, copies_of_update(feed, number, copies), done);
}

void feeds::get(const digest& feed, std::uint64_t number, answer<feed_update> done) const {
  if (store::admit(service_, done))
    number == 0 ? post(service_->feeds, want_latest{feed, {service_->links.caller, done}})
                : get_update(service_, feed, number, file_find_limit, done);
}

void feeds::list(answer<std::vector<own_feed>> done) const {
  store::ask_for_user<&feed_table::latest_of_own>(service_, {}, std::move(done));
}

void feeds::pin(const digest& feed, answer<feed_pin_result> done) const {
  if (store::admit_to_keep(service_, done))
    post(service_->feed_pins, pin_feed{feed, {service_->links.caller, done}});
}

void feeds::unpin(const digest& feed, answer<std::monostate> done) const {
  store::ask_for_user<&pinned_feeds::unpin>(
    service_, {feed}, std::move(done), [service = service_](const auto& user, auto was_pinned) {
      post(service->feed_pins, feed_unpinned{});
      *was_pinned ? user(std::monostate{}) : user(unexpected(chunk_problem{404, "this feed is not pinned"}));
    });
}

void feeds::pins(answer<std::vector<pinned_feed>> done) const {
  store::ask_for_user<&pinned_feeds::list>(service_, {}, std::move(done));
}

expected<std::shared_ptr<feed_follower>, chunk_problem> feeds::follow(const digest& feed,
                                                                      std::uint64_t first) const {
  if (!service_)
    return unexpected(chunk_problem{503, running::absent});
  const bool has_room = ++service_->counters.followers <= followers_max;
  std::shared_ptr<feed_follower> follower = std::make_shared<subscribed_follower>(service_, feed, first);
  if (!has_room)
    return unexpected(chunk_problem{503, "too many feeds are being followed: try again later"});
  return follower;
}

} // namespace troupe::chunks
