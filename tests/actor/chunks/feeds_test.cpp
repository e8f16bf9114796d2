// SPDX-License-Identifier: BSD-3-Clause
// Publishing, finding and following feeds, with the actors of one node. The test is its peer.
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "messages/codec/signing.hpp"
#include "tests/actor/chunks/chunk_scene.hpp"

#include <fmt/format.h>

#include <bit>

namespace feeds_actor_test {

using namespace chunk_scene;
using namespace std::chrono_literals;

namespace {

using found_update = expected<feed_update, chunk_problem>;
using lines = std::vector<std::string>;
using status_counts = std::map<unsigned, std::size_t>;

constexpr std::size_t table_limit = 1'024; // of searches, of waiting updates, and of known feeds

const key_pair& owner() {
  static const auto key = key_pair::from_seed({7});
  return key;
}

/// Its content is its number.
feed_update signed_update(std::uint64_t number, const std::string& topic = "news",
                          const key_pair& by = owner()) {
  feed_update update{
    std::bit_cast<digest>(key_of(by.id())), sha256(as_bytes(topic)), number, {}, std::to_string(number)};
  update.seal = by.sign(update.signed_digest());
  return update;
}

digest place_of(const feed_update& update) {
  return address_of_update(update.feed(), update.number);
}

/// Update 1 of the feed. `field` was different when it was signed; "nothing" gives the true update.
bytes update_with_changed(const std::string& field) {
  auto update = signed_update(1);
  auto original = update;
  const auto stranger = key_pair::from_seed({8});
  if (field == "content")
    original.content = "other";
  if (field == "number")
    original.number = 2;
  if (field == "topic")
    original.topic = {};
  if (field == "key")
    original = signed_update(1, "news", stranger);
  update.seal = (field == "key" ? stranger : owner()).sign(original.signed_digest());
  return encode_update(field == "address" ? signed_update(2) : update);
}

struct feed_scene : scene {
  feed_scene() { give_key(owner()); }

  void publish_elsewhere(std::uint64_t first, std::uint64_t last, std::uint64_t step = 1) {
    for (auto number = first; number <= last; number += step)
      elsewhere[address_of_update(feed, number)] = encode_update(signed_update(number));
  }
  found_update publish(const std::string& content, const std::string& topic = "news") {
    return ask<feed_update>([&](auto done) { user.put(topic, content, done); });
  }
  found_update get(std::uint64_t number = 0) {
    return ask<feed_update>([&](auto done) { user.get(feed, number, done); });
  }
  const auto& feed_lane() const {
    return *std::ranges::find(actors.parts.lanes, feeds_protocol, &peer::lane_spec::protocol);
  }
  void open_feed_lane(const peer_id& to) {
    feed_lane().credit(to, 1U << 20U);
    on.run();
  }
  void say_about_feed(const chunk_ptr& frames) {
    CHECK(feed_lane().sink({peer, nullptr}, frames_in(frames)));
    on.run();
  }
  /// The peer answers the latest question.
  void tell_latest(std::uint64_t number) {
    const auto questions = got<wire::FeedQuestion>();
    REQUIRE_FALSE(questions.empty());
    say_about_feed(feed_update_frame(questions.back()->id(), encode_update(signed_update(number))));
  }
  /// The numbers of the updates that peers have got since the last call; 0 for an empty answer.
  std::vector<std::uint64_t> sent_updates() {
    std::vector<std::uint64_t> numbers;
    for (const auto& sent : got<wire::FeedUpdate>())
      numbers.push_back(decode_update(bytes_in(sent->data())).value_or(feed_update{}).number);
    return numbers;
  }
  /// A callback that counts in `statuses`.
  auto count_status() const {
    return [counts = statuses](const found_update& how) { ++(*counts)[status_of(how)]; };
  }

  const feeds user{service};
  const digest feed = signed_update(1).feed();
  const std::shared_ptr<status_counts> statuses = std::make_shared<status_counts>();
};

/// Notes all that a follower gets.
struct listener {
  listener(const feed_scene& now, std::uint64_t first) : follower(now.user.follow(now.feed, first).value()) {
    listen();
  }
  void listen() {
    follower->next(
      [this, alive = std::weak_ptr{follower}](const expected<feed_follower::news, chunk_problem>& news) {
        if (alive.expired()) // the last call is answered even then
          return;
        if (!news)
          return heard.push_back(news.error().text);
        if (news->update || news->lost > 0)
          heard.push_back(news->update ? news->update->content : fmt::format("lost {}", news->lost));
        listen();
      });
  }

  lines heard;
  std::shared_ptr<feed_follower> follower;
};

} // namespace

// ---- finding the latest update

TEST_CASE("feeds: the latest of 1,000 updates takes at most 50 lookups, also if 512 is lost",
          "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 1'000);
  if (GENERATE(false, true))
    now.elsewhere.erase(address_of_update(now.feed, 512));
  CHECK(now.get().value().content == "1000");
  const auto lookups = now.counted().feed_lookups.load();
  CHECK(lookups <= 50);
  CHECK(now.got<wire::ChunkRequest>().size() <= lookups);
  CHECK(now.get().value().number == 1'000);
  CHECK(now.counted().feed_lookups.load() == lookups + 4); // from the known number on
}

TEST_CASE("feeds: a timeout is an error, and not the end of the feed", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 2);
  now.unanswered = {address_of_update(now.feed, 2)};
  now.user.get(now.feed, 0, now.count_status());
  now.user.get(now.feed, 2, now.count_status());
  now.user.put("news", "must not become number 2", now.count_status());
  now.on.pass(10s);
  CHECK(*now.statuses == status_counts{{503, 3}});
  CHECK(status_of(now.get(3)) == 404);
}

TEST_CASE("feeds: a peer's answer crosses any gap, and a silent peer only delays it", "[actor][chunks]") {
  feed_scene now;
  now.meet(); // It answers no request for a chunk.
  now.open_feed_lane(now.peer);
  now.open_feed_lane(key_pair::from_seed({9}).id());
  std::optional<found_update> latest;
  now.user.get(now.feed, 0, now.keep_in(latest));
  now.tell_latest(777);
  now.on.pass(4s);
  CHECK(latest.value().value().number == 777);
}

TEST_CASE("feeds: a node tells the latest update that it has stored, also after a restart",
          "[actor][chunks]") {
  feed_scene now;
  now.open_feed_lane(now.peer);
  now.say_about_feed(feed_question_frame(1, now.feed));
  for (const auto number : {90U, 7U})
    now.add(place_of(signed_update(number)), encode_update(signed_update(number)));
  now.say_about_feed(feed_question_frame(2, now.feed));
  CHECK(now.sent_updates() == std::vector<std::uint64_t>{0, 90});
  REQUIRE(now.stored().sync());
  CHECK(static_cast<feed_table&>(*now.after_power_cut()).latest(now.feed).value().number == 90);
}

// ---- forged updates

TEST_CASE("feeds: a forged push reaches no follower, and costs points", "[actor][chunks]") {
  const std::string field = GENERATE("nothing", "content", "number", "topic", "key");
  CAPTURE(field);
  feed_scene now;
  now.meet_holder({});
  now.open_feed_lane(now.peer);
  listener reader{now, 1};
  now.on.run();
  now.say_about_feed(feed_update_frame(0, update_with_changed(field)));
  CHECK(reader.heard.size() == (field == "nothing" ? 1 : 0));
  CHECK(now.faults == (field == "nothing" ? 0 : 1));
}

TEST_CASE("feeds: a forged answer is not stored, and costs points", "[actor][chunks]") {
  const std::string field = GENERATE("nothing", "content", "number", "topic", "key", "address");
  CAPTURE(field);
  const bool is_true = field == "nothing";
  feed_scene now;
  now.meet();
  now.answer_requests();
  now.elsewhere[address_of_update(now.feed, 1)] = update_with_changed(field);
  CHECK(now.get(1).has_value() == is_true);
  CHECK(now.count() == (is_true ? 1 : 0));
  CHECK(now.faults == (is_true ? 0 : 1));
}

TEST_CASE("feeds: a forged update on a stream is not stored, and costs points", "[actor][chunks]") {
  const std::string field = GENERATE("nothing", "content", "number", "topic", "key", "address");
  const bool is_bin = GENERATE(true, false);
  CAPTURE(field, is_bin);
  const bool is_true = field == "nothing";
  feed_scene now;
  const auto address = address_of_update(now.feed, 1);
  const std::uint64_t last = is_bin ? 1 : 2;
  now.open_lane();
  now.meet();
  now.say(invite_frame(
    is_bin ? stream_of_bin(overlay::proximity(digest{}, address)) : stream_of_upload(address), 1, last));
  const auto id = now.got<wire::StreamSubscribe>().at(is_bin ? 1 : 0)->id();
  now.say(offered_frame(id, 1, 1, last, {address}));
  REQUIRE(is_wanted(*now.got<wire::StreamWanted>().at(0), 0));
  now.say(encode_deliveries(id, {update_with_changed(field)}).front());
  now.on.run();
  CHECK(now.count() == (is_true ? 1 : 0));
  CHECK(now.faults == (is_true ? 0 : 1));
}

// ---- publishing

TEST_CASE("feeds: an owner without a record continues behind what peers have", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 5);
  CHECK(now.publish("text").value().number == 6);
  CHECK(now.after_power_cut()->latest_update(now.feed).value() == 6);
  CHECK(now.publish("text", "other").value().number == 1);
}

TEST_CASE("feeds: no number is used twice, whichever actor restarts during a put", "[actor][chunks]") {
  const std::string actor = GENERATE("store", "feeds");
  const auto steps = GENERATE(range(0, 14));
  CAPTURE(actor, steps);
  feed_scene now;
  REQUIRE(now.publish("first"));
  now.user.put("news", "second", now.count_status());
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  CHECK(now.after_power_cut()->latest_update(now.feed).value() ==
        now.count()); // what peers can get is durable
  now.actors.kill(actor);
  now.on.pass(15s);
  const auto stored = now.count();
  CHECK(
    (*now.statuses == status_counts{{503, 1}} || (*now.statuses == status_counts{{200, 1}} && stored == 2)));
  CHECK(now.publish("third").value().number == stored + 1);
  CHECK(now.get(2).value().content == (stored == 2 ? "second" : "third"));
}

TEST_CASE("feeds: nobody gets an update that the disk has refused", "[actor][chunks]") {
  feed_scene now;
  const auto before = GENERATE(1U, 20U); // the first chunk of a bin needs a sync of its own
  for (unsigned i = 0; i < before; ++i)
    REQUIRE(now.publish("text"));
  now.disk->fail(GENERATE(disk_call::append, disk_call::sync), store::store_errc::io_failed);
  CHECK_FALSE(now.publish("refused"));
  CHECK_FALSE(now.get(before + 1));
  now.disk->heal();
  now.on.pass(1min);
  CHECK(now.publish("accepted").value().number == before + 1);
  CHECK(now.get(before + 1).value().content == "accepted");
}

TEST_CASE("feeds: a signature that never comes does not block later updates", "[actor][chunks]") {
  feed_scene now;
  now.on.stop(now.signer);
  now.user.put("news", "unsigned", now.count_status());
  now.user.put("news", "signed", now.count_status());
  now.on.run();
  now.give_key(owner());
  now.on.pass(10s);
  CHECK(*now.statuses == status_counts{{200, 1}, {503, 1}});
  CHECK(now.get(1).value().content == "signed");
}

TEST_CASE("feeds: an update whose number turns out to be taken is published again", "[actor][chunks]") {
  const auto theirs = GENERATE(1U, 3U);
  const std::string content = GENERATE("1", "new"); // The peer's update 1 has the content "1".
  feed_scene now;
  REQUIRE(now.publish(content).value().number == 1);
  now.open_feed_lane(now.peer);
  now.tell_latest(theirs);
  const auto wanted = theirs == 1 && content == "1" ? 1 : theirs + 1;
  CHECK(now.stored().latest_update(now.feed).value() == wanted);
  CHECK(now.get(wanted).value().content == content);
}

// ---- following

TEST_CASE("feeds: a follower subscribes, and gets a push at once, even while a poll hangs",
          "[actor][chunks]") {
  feed_scene now;
  now.meet(); // It answers no request for a chunk.
  now.open_feed_lane(now.peer);
  listener reader{now, 1};
  now.on.pass(30s);
  CHECK(now.got<wire::FeedFollow>().size() == 2);
  for (const auto number : {1U, 1U, 2U})
    now.say_about_feed(feed_update_frame(0, encode_update(signed_update(number))));
  CHECK(reader.heard == lines{"1", "2"});
}

TEST_CASE("feeds: a subscriber gets new updates for a minute, and its subscriptions are limited",
          "[actor][chunks]") {
  feed_scene now;
  now.open_feed_lane(now.peer);
  const auto store_update = [&now](std::uint64_t number) {
    now.add(place_of(signed_update(number)), encode_update(signed_update(number)));
  };
  for (std::size_t i = 0; i < table_limit; ++i)
    now.say_about_feed(feed_follow_frame(sha256(as_bytes(std::to_string(i)))));
  now.say_about_feed(feed_follow_frame(now.feed));
  store_update(1);
  now.on.pass(1min);
  now.say_about_feed(feed_follow_frame(now.feed));
  store_update(2);
  now.on.pass(1min);
  store_update(3);
  CHECK(now.sent_updates() == std::vector<std::uint64_t>{2});
}

TEST_CASE("feeds: followers get each update once and in order, and share their requests", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 2);
  listener from_first{now, 1};
  listener from_latest{now, 0};
  now.on.pass(100ms);
  now.got<wire::ChunkRequest>();
  now.on.pass(3'500ms);
  CHECK(now.got<wire::ChunkRequest>().size() == 3);
  now.publish_elsewhere(3, 4);
  now.on.pass(2s);
  CHECK(from_first.heard == lines{"1", "2", "3", "4"});
  CHECK(from_latest.heard == lines{"2", "3", "4"});
  from_first.follower = from_latest.follower = nullptr;
  now.got<wire::ChunkRequest>();
  now.on.pass(10s);
  CHECK(now.got<wire::ChunkRequest>().empty());
}

TEST_CASE("feeds: a follower skips an update only if it is lost", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 3, 2);
  listener reader{now, 1};
  now.on.pass(8s);
  REQUIRE(reader.heard == lines{"1"});
  std::string second = "2";
  SECTION("it is lost") {
    second = "lost 2";
  }
  SECTION("it is late") {
    now.publish_elsewhere(2, 2);
  }
  SECTION("its holder is silent") {
    now.unanswered = {address_of_update(now.feed, 2)};
  }
  SECTION("the node has no peers") {
    now.change_table({});
  }
  now.on.pass(1min);
  now.unanswered.clear();
  now.publish_elsewhere(2, 2);
  now.meet(15);
  now.on.pass(5s);
  CHECK(reader.heard == lines{"1", second, "3"});
}

TEST_CASE("feeds: a follower goes on after a restart of actors", "[actor][chunks]") {
  feed_scene now;
  now.meet(); // it does not answer yet
  listener reader{now, GENERATE(0U, 1U)};
  now.on.run();
  now.actors.kill(GENERATE("store", "retrieval", "feeds"));
  now.answer_requests();
  now.publish_elsewhere(1, 1);
  now.on.pass(30s);
  CHECK(reader.heard == lines{"1"});
}

// ---- limits

TEST_CASE("feeds: the content of an update is limited", "[actor][chunks]") {
  feed_scene now;
  CHECK(status_of(now.publish(random_text(update_content_max + 1))) == 413);
  const auto update = now.publish(random_text(update_content_max)).value();
  CHECK(checked_address(encode_update(update)) == address_of_update(now.feed, 1));
  CHECK(now.get(1).value().content == update.content);
}

TEST_CASE("feeds: followers are limited", "[actor][chunks]") {
  const feed_scene now;
  std::vector<std::shared_ptr<feed_follower>> followers;
  while (followers.size() < feeds::followers_max)
    followers.push_back(now.user.follow(now.feed).value());
  CHECK(status_of(now.user.follow(now.feed)) == 503);
  followers.pop_back();
  CHECK(now.user.follow(now.feed));
  followers.clear();
  CHECK(now.counted().followers.load() == 0);
}

TEST_CASE("feeds: searches are limited", "[actor][chunks]") {
  feed_scene now;
  now.meet();
  for (std::size_t i = 0; i < table_limit; ++i)
    now.user.get({static_cast<std::uint8_t>(i % 8)}, 0, now.count_status());
  CHECK(status_of(now.get()) == 503);
  CHECK(now.statuses->empty());
  now.on.pass(10s);
  now.answer_requests();
  CHECK(status_of(now.get()) == 404);
}

TEST_CASE("feeds: a search through many gaps gives up, and the next one continues it", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  now.publish_elsewhere(1, 601, 4);
  CHECK(status_of(now.get()) == 503);
  CHECK(now.get().value().number == 601);
}

TEST_CASE("feeds: waiting updates are limited, and keep their order", "[actor][chunks]") {
  feed_scene now;
  now.meet(); // the first one waits for this peer's answer
  for (std::size_t number = 1; number <= table_limit; ++number)
    now.user.put("news", std::to_string(number), now.count_status());
  CHECK(status_of(now.publish("one too many")) == 503);
  now.answer_requests();
  now.say_about_chunk(answer_frame(now.got<wire::ChunkRequest>().at(0)->id(), nullptr));
  now.on.run();
  CHECK(*now.statuses == status_counts{{200, table_limit}});
  for (const auto number : {1U, 500U, 1'024U})
    CHECK(now.get(number).value().content == std::to_string(number));
}

TEST_CASE("feeds: known feeds are limited, and a forgotten one is found again", "[actor][chunks]") {
  feed_scene now;
  now.meet_holder({});
  std::vector<digest> ids;
  while (ids.size() <= table_limit) {
    const auto update = signed_update(1, std::to_string(ids.size()));
    now.elsewhere[place_of(update)] = encode_update(update);
    ids.push_back(update.feed());
  }
  const auto lookups_for = [&](const digest& id) {
    now.on.pass(2s); // Until then, what was not found takes up the room for fetches.
    const auto before = now.counted().feed_lookups.load();
    REQUIRE(now.ask<feed_update>([&](auto done) { now.user.get(id, 0, done); }));
    return now.counted().feed_lookups - before;
  };
  std::ranges::sort(ids); // so the last one takes the place of the first
  std::ranges::for_each(ids, lookups_for);
  CHECK(lookups_for(ids[1]) == 4);
  CHECK(lookups_for(ids[0]) == 5);
}

} // namespace feeds_actor_test
