// SPDX-License-Identifier: BSD-3-Clause
// The actor that finds the latest updates of feeds, and numbers and signs those of this node, one at a time.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/feeds/feed_search.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

constexpr std::size_t known_feeds_max = 1'024; // whose latest update is in memory: 4 MiB
constexpr std::size_t feed_searches_max = 1'024;
constexpr std::size_t search_steps_max = 256; // an owner can leave gaps that make a search endless
constexpr std::size_t unpublished_max = 1'024;
constexpr std::chrono::seconds signed_within{10}; // a crypto worker that restarts loses its jobs

using feeds_inside = feeds_handle::extend<takes<resume>, takes<crypto_result>>;
using feeds_pointer = self_ptr<feeds_inside, struct feeds_state>;

struct feeds_state {
  struct search {
    want_latest order;
    feed_update latest;
    duration within;    ///< The time limit of each lookup.
    bool is_answered;   ///< A peer has told its latest update.
    std::uint64_t lost; ///< See peers_answer.
    feed_search numbers{latest.number};
    std::size_t steps = 0;
    std::size_t open = 0; ///< lookups
    std::optional<fetch_errc> failure = {};
  };

  feeds_pointer self = nullptr;
  service_pointer service;
  std::map<digest, feed_update> known;
  std::set<digest> confirmed;   ///< The known and own feeds for which a peer has told its latest update.
  std::set<digest> signed_here; ///< The feeds to which this run has added an update.
  std::size_t searches = 0;
  digest given{};                         ///< the latest update that is not only here
  std::deque<publish_update> unpublished; ///< the first one is being published
  std::uint64_t signing = 0;              ///< the ticket of its signature, or a higher number
  static inline const char* name = "feeds";
  feeds_state() = default;

  void remember(const digest& feed, const feed_update& update) {
    if (known.size() == known_feeds_max && !known.contains(feed)) { // any other one, as ids are random
      const auto next = known.upper_bound(feed);
      confirmed.erase(known.extract(next == known.end() ? known.begin() : next).key());
    }
    if (auto& latest = known[feed]; update.number > latest.number)
      latest = update;
  }

  // ---- searching

  void take(const want_latest& order) {
    if (searches == feed_searches_max)
      return order.done(
        unexpected(chunk_problem{503, "too many feeds are being looked up: try again later"}));
    ++searches;
    consult_peers(order.feed, [this, order](const peers_answer& told) {
      const auto latest = known.contains(order.feed) ? known.at(order.feed) : feed_update{};
      const bool is_hasty = order.is_hasty || told.is_answered;
      look_up(std::make_shared<search>(search{order, latest,
                                              is_hasty ? hasty_limit() : file_find_limit - hasty_limit(),
                                              told.is_answered, told.lost}));
    });
  }

  duration hasty_limit() const {
    return std::max<duration>(std::chrono::seconds{1}, 2 * service->patience.load());
  }
  void consult_peers(const digest& feed, const std::function<void(const peers_answer&)>& then) {
    const auto came = [this, feed, then](const expected<peers_answer, chunk_problem>& answer) {
      const auto told = answer.value_or(peers_answer{{}, false});
      if (told.latest.number > 0)
        remember(feed, told.latest);
      const bool is_own = !unpublished.empty() && unpublished.front().update.feed() == feed;
      if (told.is_answered && (is_own || known.contains(feed)))
        confirmed.insert(feed);
      then(told);
    };
    post(service->feed_exchange, ask_peers{feed, hasty_limit(), {asker{self}, came}});
  }

  void look_up(const std::shared_ptr<search>& open) {
    std::vector<digest> addresses;
    for (const auto number : open->numbers.next())
      addresses.push_back(address_of_update(open->order.feed, number));
    if (++open->steps > search_steps_max)
      open->failure = fetch_errc::busy;
    if (addresses.empty() || open->steps > search_steps_max ||
        (open->failure && !open->order.is_hasty && !open->is_answered))
      return end(*open);
    service->counters.feed_lookups += open->open = addresses.size();
    const auto came = [this, open, before = open->latest.number](std::size_t, const found_chunk& chunk) {
      if (const auto update = decode_update(chunk.value_or(bytes{}));
          update && update->number > open->latest.number)
        remember(open->order.feed, open->latest = *update);
      if (!chunk && chunk.error() != fetch_errc::not_found)
        open->failure = chunk.error();
      if (--open->open > 0)
        return;
      open->numbers.answer(open->latest.number > before ? open->latest.number : 0);
      look_up(open);
    };
    service->source(asker{self}, open->within)(addresses, came);
  }

  void end(const search& over) {
    --searches;
    // A peer has told what it has, so a silent one does not count. Nor does it for an order that is in a
    // hurry, if any update is known.
    const bool is_known = (over.is_answered && over.failure == fetch_errc::too_late) ||
                          (over.order.is_hasty && over.latest.number > 0);
    if (over.latest.number < over.lost) // An earlier update must not pass for the latest one.
      over.order.done(unexpected(
        chunk_problem{500, fmt::format("update {} of the feed is damaged on this node, and no peer has "
                                       "delivered it (`troupe feed get --number N` reads earlier ones)",
                                       over.lost)}));
    else if (over.failure && !is_known)
      over.order.done(unexpected(
        chunk_problem{503, std::string{"the latest update is not known: "} + describe(*over.failure)}));
    else if (over.latest.number == 0)
      over.order.done(unexpected(chunk_problem{
        404, "no update of this feed was found (check its id, and whether the node is connected)"}));
    else
      over.order.done(over.latest);
  }

  // ---- publishing

  void take(const publish_update& order) {
    if (unpublished.size() == unpublished_max)
      return order.done(
        unexpected(chunk_problem{503, "too many updates wait to be stored: try again later"}));
    unpublished.push_back(order);
    if (unpublished.size() == 1)
      choose_number();
  }

  /// Of two publishers that run at the same time, one may have removed the other's version.
  void choose_number() {
    store::ask<&site_versions::reserve>(
      service->store, {unpublished.front().update}, asker{self}, [this](const auto& is_kept) {
        if (is_kept.value_or(true))
          return follow_latest();
        answer(unexpected(chunk_problem{409, "later versions have replaced this one (publish it again)"}));
      });
  }

  void follow_latest() {
    store::ask<&chunk_store::latest_update>(
      service->store, {unpublished.front().update.feed()}, asker{self}, [this](const auto& latest) {
        if (!latest)
          return answer(unexpected(chunk_problem::of(latest.error())));
        if (*latest == 0)
          return ask_network();
        give(*latest, "nothing was added, as ", [this, next = *latest + 1] { confirm_number(next); });
      });
  }

  /// Waits until a full node has an update. A light node makes no further one before that, as readers cannot
  /// cross a long gap. One that is damaged here is left out.
  void give(std::uint64_t number, const char* consequence, const std::function<void()>& then) {
    const auto wanted = copies_of_update(unpublished.front().update.feed(), number, std::nullopt);
    if (given == wanted.address)
      return then();
    const auto came = [=, this](const expected<std::size_t, chunk_problem>& copies) {
      if (!copies && copies.error().status != 409)
        return answer(unexpected(chunk_problem{
          copies.error().status,
          fmt::format("{}update {} is only on this node: {}", consequence, number, copies.error().text),
          true}));
      given = wanted.address;
      then();
    };
    await_upload(service, wanted, reply_promise<expected<std::size_t, chunk_problem>>{asker{self}, came});
  }

  /// The store may be an old backup. A peer that does not answer must not stop the owner, though.
  void confirm_number(std::uint64_t next) {
    const auto feed = unpublished.front().update.feed();
    if (confirmed.contains(feed))
      sign_as(next);
    else if (known.contains(feed))
      consult_peers(feed, [this, next](const auto&) { sign_as(next); });
    else
      take(want_latest{feed, {asker{self}, [this, next](const auto&) { sign_as(next); }}, true});
  }

  /// Checks the own updates that got their numbers while no peer answered. If the store is an old backup,
  /// such a number may be taken, and no reader would ever see the update.
  void take(feed_peer_came) {
    store::ask<&feed_table::unconfirmed>(service->store, {}, asker{self}, [this](const auto& updates) {
      for (const auto& own : updates.value_or(std::vector<feed_update>{}))
        consult_peers(own.feed(), [this, own](const peers_answer& told) {
          if (!told.is_answered)
            return;
          const bool is_other = told.latest.number >= own.number && told.latest.content != own.content;
          is_other && !signed_here.contains(own.feed()) ? compare_with_peers(own) : settle(own, is_other);
        });
    });
  }

  /// An update of an earlier run may be an old one from a backup. Publishing it again would take the feed
  /// back, so that needs the proof that peers have another update with its number.
  void compare_with_peers(const feed_update& own) {
    const reply_promise<found_chunk> came{
      asker{self}, [this, own](const found_chunk& theirs) {
        if (!theirs && theirs.error() != fetch_errc::not_found)
          return; // The mark stays, so the next peer that connects is asked again.
        if (!theirs)
          service->links.context.line(log_level::warn,
                                      fmt::format("peers have later updates than {} of a feed of this node, "
                                                  "which may hide that one (is its data from a backup?)",
                                                  own.number));
        settle(own, theirs && *theirs != encode_update(own));
      }};
    service->probe(file_find_limit)({address_of_update(own.feed(), own.number)},
                                    [came](std::size_t, const found_chunk& chunk) { came(chunk); });
  }

  /// Publishes the update again if it is hidden, unless a later one of this node has replaced it.
  void settle(const feed_update& own, bool is_hidden) {
    const auto feed = own.feed();
    store::ask<&chunk_store::latest_update>(
      service->store, {feed}, asker{self}, [=, this](const auto& latest) {
        const auto is_of_feed = [&](const publish_update& order) { return order.update.feed() == feed; };
        if (latest == own.number && std::ranges::none_of(unpublished, is_of_feed))
          is_hidden ? publish_again(own)
                    : store::tell<&feed_table::set_unconfirmed>(service->store, {feed, 0});
      });
  }

  void publish_again(const feed_update& own) {
    const auto note = [this, number = own.number](const expected<feed_update, chunk_problem>& again) {
      service->links.context.line(
        log_level::warn,
        fmt::format(
          "peers have an earlier update {} of a feed of this node (is its data from a backup?): {}", number,
          again ? fmt::format("the new one is published again as {}", again->number) : again.error().text));
    };
    take(publish_update{own, {asker{self}, note}});
  }

  /// The key may have been used with another store, or with a later state of this one.
  void ask_network() {
    const auto found = [this](const expected<feed_update, chunk_problem>& latest) {
      if (!latest && latest.error().status != 404)
        return answer(latest);
      sign_as(std::max(latest ? latest->number : 0, unpublished.front().update.number) + 1);
    };
    take(want_latest{unpublished.front().update.feed(), {asker{self}, found}});
  }

  void sign_as(std::uint64_t number) {
    auto& update = unpublished.front().update;
    const auto seen = known.find(update.feed());
    update.number = std::max(number, seen == known.end() ? 0 : seen->second.number + 1);
    service->links.desk.crypto.run(self, {ticket{++signing}, {}, {update.signed_digest()}});
    send_after(self, asker{self}, signed_within, resume{[this, job = signing] {
                 if (job == signing)
                   answer(lost<chunk_problem>());
               }});
  }

  void take(const crypto_result& result) {
    if (result.id != ticket{signing})
      return;
    ++signing;
    auto update = unpublished.front().update;
    update.seal = result.signatures.front();
    // The sync of the update also makes the mark durable that says whether its number is confirmed.
    store::tell<&feed_table::set_unconfirmed>(
      service->store, {update.feed(), confirmed.contains(update.feed()) ? 0 : update.number});
    store::ask<&chunk_store::add_update>(service->store, {update}, asker{self},
                                         [this, update](const auto& is_added) {
                                           if (!is_added)
                                             return answer(unexpected(chunk_problem::of(is_added.error())));
                                           if (!*is_added)
                                             return ask_network();
                                           remember(update.feed(), update);
                                           signed_here.insert(update.feed());
                                           post(service->feed_exchange, spread_update{update, true});
                                           give(update.number, "", [this, update] { answer(update); });
                                         });
  }

  void answer(const expected<feed_update, chunk_problem>& result) {
    ++signing;
    unpublished.front().done(result);
    unpublished.pop_front();
    if (!unpublished.empty())
      choose_number();
  }
};

feeds_inside::behavior_type feeds_actor(feeds_pointer self, node_context, const service_pointer& service) {
  auto& state = self->state;
  state.self = self;
  state.service = service;
  return {[&state](const want_latest& order) { state.take(order); },
          [&state](const publish_update& order) { state.take(order); },
          [&state](feed_peer_came news) { state.take(news); },
          [&state](const crypto_result& result) { state.take(result); }, resumes};
}

} // namespace

void add_feeds(const std::shared_ptr<running>& service, service_parts& parts) {
  service->feeds =
    spawn_proxy<feeds_handle>(*service->links.system, service->links.context.named("feeds-address"));
  parts.children.push_back(
    make_child({"feeds"}, service->feeds, [service](auto& system, const auto& context) {
      return spawn(system, context, feeds_actor, service_pointer{service});
    }));
}

} // namespace troupe::chunks
