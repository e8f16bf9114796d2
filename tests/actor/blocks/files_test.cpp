// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the routes that use it, with the actors of one node.
#include "messages/crypto/keys.hpp"
#include "messages/types/fetched_body.hpp"
#include "tests/actor/blocks/block_scene.hpp"

#include <boost/json.hpp>

namespace blocks_files_actor_test {

using namespace block_scene;
using namespace std::chrono_literals;

namespace {

using disk_call = test::faulty_storage::call;
using found_file = expected<manifest, file_problem>;

constexpr std::size_t downloads_max = 16;

unsigned status_of(const auto& result) {
  return result ? 200 : result.error().status;
}

void send_part(scene& now, remote_file& file, std::uint32_t number) {
  for (const auto& piece : file.part(number))
    now.say(piece);
  now.on.run();
}

} // namespace

TEST_CASE("files: a type that would begin another header is refused", "[actor][blocks]") {
  scene now;
  CHECK(now.put("text", "text/plain"));
  for (const auto* type : {"a/b\r\nX: y", "a/b\x7f"})
    CHECK(status_of(now.put("text", type)) == 422);
}

TEST_CASE("files: a full disk gets room again though expired files cannot be deleted yet",
          "[actor][blocks]") {
  scene now;
  const auto values = now.values.lock();
  const auto removed = sha256(as_bytes("removed"));
  for (std::uint32_t i = 0; i < 10; ++i) {
    const std::string text(600, static_cast<char>('a' + i));
    const store::value_store::value one{sha256(as_bytes(text)), as_bytes(text)};
    REQUIRE(values->put(removed, i, {}, {&one, 1}));
  }
  REQUIRE(values->remove(removed));
  REQUIRE(values->declare({sha256(as_bytes("expired")), 1, {}}));
  const auto before = now.disk->list().value().size();
  now.disk->fail(disk_call::append, store::store_errc::no_space);
  now.on.pass(2min);
  CHECK(now.disk->list().value().size() < before);
}

TEST_CASE("files: an upload of unknown size is told how to get room on a full disk", "[actor][blocks]") {
  std::optional<expected<content_id, file_problem>> told;
  scene now;
  const auto body = std::make_shared<slow_body>();
  now.users().put(body, "", "", scene::keep_in(told));
  now.on.run();
  now.disk->fail(disk_call::append, store::store_errc::no_space);
  body->give(random_text(part_size));
  now.on.run();
  REQUIRE(status_of(told.value()) == 507);
  CHECK_THAT(told->error().text, Catch::Contains("troupe gc") && Catch::Contains("instead of a pipe"));
}

TEST_CASE("files: a disk that has no room for a manifest is reported as full", "[actor][blocks]") {
  using lookup = void (files::*)(const content_id&, files::answer<manifest>) const;
  const auto method = GENERATE(lookup{&files::find}, lookup{&files::fetch});
  std::optional<found_file> told;
  scene now;
  const remote_file file{"text"};
  now.open_lane();
  (now.users().*method)(file.id, scene::keep_in(told));
  REQUIRE(now.got<wire::BlocksWant>().size() == 1);
  now.disk->fail(disk_call::append, store::store_errc::no_space);
  now.disk->fail(disk_call::create, store::store_errc::no_space);
  now.say(file.have());
  now.on.run();
  CHECK(status_of(told.value()) == 507);
}

TEST_CASE("files: a file of a peer is found, read and announced", "[actor][blocks]") {
  std::optional<found_file> told;
  std::optional<expected<std::string, explained>> piece;
  scene now;
  remote_file file{"some text"};
  now.open_lane();
  now.users().find(file.id, scene::keep_in(told));
  now.on.run();
  now.say(file.have());
  CHECK(now.got<wire::BlocksGet>().empty());
  CHECK(told.value().value() == file.about);
  const auto reader = now.users().read(file.id, 5);
  reader->next(scene::keep_in(piece));
  REQUIRE(now.got<wire::BlocksGet>().size() == 1);
  send_part(now, file, 0);
  CHECK(piece.value().value() == "text");
  CHECK(now.offers.back().files == std::vector{announced_as(file.id.hash)});
}

TEST_CASE("files: no question tells the address of a file", "[actor][blocks]") {
  scene now;
  const remote_file file{"text"};
  now.open_lane();
  auto reader = now.users().read(file.id);
  reader->next([](const auto&) {});
  const auto asked = file_in(*now.got<wire::BlocksWant>().at(0));
  CHECK(asked != file.id.hash);
  now.say(have_frame(asked, file.about, {{0, 1}}));
  CHECK(file_in(*now.got<wire::BlocksGet>().at(0)) == asked);
  reader = nullptr;
  now.on.pass(1s);
  CHECK(file_in(*now.got<wire::BlocksCancel>().at(0)) == asked);
}

TEST_CASE("files: what other nodes hear of a file is not enough to read it", "[actor][blocks]") {
  scene now;
  const auto file = now.put("text").value();
  now.open_lane();
  const auto announced = now.offers.back().files.at(0);
  const auto overheard = alias_of(file.hash, key_pair::from_seed({42}).id());
  const auto own = alias_of(file.hash, now.peer);
  const auto name =
    std::array{announced, overheard, alias_of(announced, now.peer), own}.at(GENERATE(0U, 1U, 2U, 3U));
  now.say(get_frame(name, {{0, 1}})); // as for the small files of a folder
  CHECK(now.got<wire::BlocksRefusal>().empty() == (name == own));
  now.say(want_frame(name));
  CHECK((now.got<wire::BlocksHave>().at(0)->manifest() != nullptr) == (name == own));
  now.say(get_frame(name, {{0, 1}}));
  CHECK(now.got<wire::BlocksRefusal>().empty() == (name == own));
  CHECK(now.service->sent == (name == own ? 8 : 0));
}

TEST_CASE("files: a read error withdraws no announcements, and the node tries again", "[actor][blocks]") {
  scene now;
  const auto file = now.put("text").value();
  now.on.pass(59min);
  now.offers.clear();
  now.index->fail_reads(store::store_errc::io_failed);
  now.on.pass(5min);
  CHECK(now.offers.empty());
  CHECK(now.on.log().has("files cannot be announced"));
  now.index->fail_reads(std::nullopt);
  now.on.pass(1min);
  REQUIRE(now.offers.size() == 1);
  CHECK(now.offers[0].all);
  CHECK(now.offers[0].files == std::vector{announced_as(file.hash)});
}

TEST_CASE("files: a reader that goes away ends its download", "[actor][blocks]") {
  scene now;
  const remote_file file{"text"};
  now.open_lane();
  auto reader = now.users().read(file.id);
  reader->next([](const auto&) {});
  now.on.run();
  now.say(file.have());
  now.on.pass(1s);
  REQUIRE(now.got<wire::BlocksGet>().size() == 1);
  CHECK(now.got<wire::BlocksCancel>().empty());
  reader = nullptr;
  now.on.pass(1s);
  CHECK(now.got<wire::BlocksCancel>().size() == 1);
  CHECK(now.answer_to<downloads>([&](auto done) { now.users().transfers(done); }).empty());
}

TEST_CASE("files: downloads whose addresses begin alike take turns", "[actor][blocks]") {
  scene now;
  now.open_lane();
  content_id alike{content::manifest, {1}};
  auto first = now.users().read(alike);
  alike.hash.back() = 1;
  const auto second = now.users().read(alike);
  for (const auto& reader : {first, second})
    reader->next([](const auto&) {});
  CHECK(now.got<wire::BlocksWant>().size() == 1); // a piece only names the first 8 bytes
  first = nullptr;
  now.on.pass(500ms);
  const auto wants = now.got<wire::BlocksWant>();
  REQUIRE_FALSE(wants.empty());
  CHECK(file_in(*wants.back()) == alias_of(alike.hash, {}));
}

TEST_CASE("files: only so many can wait for one download", "[actor][blocks]") {
  constexpr std::size_t waiting_max = 8'192;
  std::map<unsigned, std::size_t> answers; // by status
  scene now;
  for (std::size_t i = 0; i <= waiting_max; ++i)
    now.users().fetch({content::manifest, {7}}, [&](const auto& how) { ++answers[status_of(how)]; });
  now.on.run();
  CHECK(answers == std::map<unsigned, std::size_t>{{503, 1}});
  now.on.pass(1min);
  CHECK(answers[404] == waiting_max);
}

TEST_CASE("files: a download waits for its turn, and is then done", "[actor][blocks]") {
  std::optional<found_file> told;
  scene now;
  remote_file file{"text"};
  now.open_lane();
  std::vector<std::shared_ptr<http_body>> readers;
  for (std::uint8_t i = 0; i < downloads_max; ++i)
    readers.emplace_back(now.users().read({content::manifest, {i}}))->next([](const auto&) {});
  CHECK(now.got<wire::BlocksWant>().size() == downloads_max);
  now.users().fetch(file.id, scene::keep_in(told));
  CHECK(now.got<wire::BlocksWant>().empty());
  readers.pop_back();
  now.on.pass(500ms);
  now.say(file.have());
  REQUIRE(now.got<wire::BlocksGet>().size() == 1);
  send_part(now, file, 0);
  CHECK(told.value().value() == file.about);
}

TEST_CASE("files: only so many can wait for their turn", "[actor][blocks]") {
  constexpr std::size_t queued_max = 4'096;
  std::map<unsigned, std::size_t> answers; // by status
  scene now;
  for (std::size_t i = 0; i < downloads_max + queued_max; ++i)
    now.users().fetch({content::manifest, {static_cast<std::uint8_t>(std::min(i, 2 * downloads_max))}},
                      [&](const auto& how) { ++answers[status_of(how)]; });
  now.on.run();
  CHECK(answers.empty());
  const auto refused = now.serve("GET", "/*", "/" + content_id{content::manifest, {99}}.text());
  CHECK(refused.status == 503);
  CHECK(refused.headers == http_fields{{"Retry-After", "1"}});
  now.on.pass(1min);
  CHECK(answers == std::map<unsigned, std::size_t>{{404, downloads_max + queued_max}});
}

TEST_CASE("files: a download that stalls is 503, and one of a file that nobody has is 404",
          "[actor][blocks]") {
  std::optional<found_file> told;
  std::optional<expected<std::string, explained>> piece;
  scene now;
  const remote_file file{"text"};
  now.open_lane();
  now.users().fetch(file.id, scene::keep_in(told));
  const auto reader = std::dynamic_pointer_cast<fetched_body>(now.users().read(file.id));
  REQUIRE(reader);
  reader->next(scene::keep_in(piece));
  now.on.run();
  unsigned status = 503;
  SECTION("the peer does not answer") {}
  SECTION("the peer does not send what it has") {
    now.say(file.have());
  }
  SECTION("the peer does not know the file") {
    now.say(have_frame(file.alias(), {}, {}));
    status = 404;
  }
  SECTION("the peer only has the manifest") {
    now.say(have_frame(file.alias(), file.about, {}));
    status = 404;
  }
  now.on.pass(1min);
  CHECK(status_of(told.value()) == status);
  CHECK_FALSE(piece.value());
  CHECK(reader->is_worth_retrying() == (status == 503));
}

TEST_CASE("files: a download waits while another one uses the slow link", "[actor][blocks]") {
  std::optional<found_file> first_told, second_told;
  scene now;
  remote_file first{random_text(part_size)}, second{"text"};
  now.open_lane();
  now.users().fetch(first.id, scene::keep_in(first_told));
  now.users().fetch(second.id, scene::keep_in(second_told));
  now.on.run();
  now.say(first.have());
  now.say(second.have());
  for (const auto& piece : first.part(0)) {
    now.on.pass(10s);
    now.say(piece);
  }
  send_part(now, second, 0);
  CHECK(status_of(first_told.value()) == 200);
  CHECK(status_of(second_told.value()) == 200);
}

TEST_CASE("files: a pin that has failed is tried again, with growing pauses", "[actor][blocks]") {
  std::optional<found_file> told;
  scene now;
  remote_file file{"text"};
  now.open_lane();
  now.users().pin(file.id, scene::keep_in(told));
  now.on.run();
  now.say(have_frame(file.alias(), file.about, {}));
  now.on.pass(20min);
  REQUIRE_FALSE(told.value());
  CHECK(now.service->downloads > 4);
  CHECK(now.service->downloads < 12);
  const bool stays_pinned = GENERATE(true, false);
  if (!stays_pinned)
    REQUIRE(now.ask<std::monostate>([&](auto done) { now.users().unpin(file.id, done); }));
  for (int times = 0; times < 66; ++times) {
    now.on.pass(10s);
    now.say(file.have());
    now.got<wire::BlocksGet>();
    send_part(now, file, 0);
  }
  CHECK(now.list().files.at(0).parts == (stays_pinned ? 1 : 0));
}

TEST_CASE("files: a pin fails if the file is unpinned meanwhile", "[actor][blocks]") {
  std::optional<found_file> told;
  scene now;
  remote_file file{"text"};
  now.open_lane();
  now.users().pin(file.id, scene::keep_in(told));
  now.on.run();
  now.say(file.have());
  now.got<wire::BlocksGet>();
  REQUIRE(now.ask<std::monostate>([&](auto done) { now.users().unpin(file.id, done); }));
  send_part(now, file, 0);
  now.on.run();
  CHECK(told.value().error().status == 409);
}

TEST_CASE("files: a range fetches only its own parts", "[actor][blocks]") {
  std::optional<expected<std::string, explained>> piece;
  scene now;
  const auto text = random_text(3 * part_size + 1);
  remote_file file{text};
  now.open_lane();
  const auto reader = now.users().read(file.id, 2 * part_size - 5, 10);
  reader->next(scene::keep_in(piece));
  now.on.run();
  now.say(file.have());
  std::vector<std::uint32_t> sent;
  for (int round = 0; round < 4; ++round)
    for (const auto& get : now.got<wire::BlocksGet>())
      for (const auto& range : ranges_in(get->parts()))
        for (auto number = range.first; number < range.first + range.count; ++number)
          send_part(now, file, sent.emplace_back(number));
  now.on.pass(1s);
  CHECK(now.got<wire::BlocksGet>().empty());
  CHECK(sent == std::vector<std::uint32_t>{1, 2});
  CHECK((piece.value().value() + now.read(reader).value()).substr(0, 10) ==
        text.substr(2 * part_size - 5, 10));
}

TEST_CASE("files: a reader that comes just when a download ends gets the file", "[actor][blocks]") {
  const auto steps = GENERATE(range(0, 10));
  INFO("after " << steps << " steps");
  std::optional<found_file> told;
  scene now;
  remote_file file{"text"};
  now.open_lane();
  auto reader = now.users().read(file.id);
  reader->next([](const auto&) {});
  now.on.run();
  reader = nullptr;
  // The download is about to notice that.
  dynamic_cast<caf::scheduler::test_coordinator&>(now.on.system().scheduler()).clock().advance_time(500ms);
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  now.users().fetch(file.id, scene::keep_in(told));
  now.on.run();
  REQUIRE_FALSE(told.has_value());
  now.say(file.have());
  now.on.run();
  send_part(now, file, 0);
  CHECK(told.value().value() == file.about);
}

// ---- routes

TEST_CASE("files: the routes tell how much of a file is stored, whatever its name contains",
          "[actor][blocks]") {
  scene now;
  remote_file file{random_text(part_size + 1), "a\"\xff\n"};
  const auto path = "/" + file.id.text();
  now.open_lane();
  CHECK(now.serve("GET", "/*/status", path + "/status").status == 404);
  CHECK(now.serve("POST", "/*", path).status == 202);
  now.say(file.have());
  send_part(now, file, 0);
  const auto told = boost::json::parse(now.serve("GET", "/*/status", path + "/status").body);
  CHECK(told.at("cid") == boost::json::value(file.id.text()));
  CHECK(told.at("name") == "a\"\xef\xbf\xbd\n");
  CHECK(told.at("parts") == 2);
  CHECK(told.at("stored") == 1);
  CHECK(told.at("expires_ms").is_null());
  CHECK_THAT(now.serve("GET", "/*", path).headers,
             Catch::VectorContains(http_fields::value_type{
               "Content-Disposition", R"(attachment; filename="a___"; filename*=UTF-8''a%22%EF%BF%BD%0A)"}));
}

TEST_CASE("files: the routes list downloads, also those whose manifest is not known yet", "[actor][blocks]") {
  scene now;
  remote_file file{random_text(part_size + 1)};
  const content_id unknown{content::manifest, {7}};
  now.open_lane();
  for (const auto& id : {file.id, unknown})
    now.serve("POST", "/*", "/" + id.text());
  now.say(file.have());
  send_part(now, file, 0);
  const auto told = boost::json::parse(now.serve("GET", "", "").body);
  CHECK(told.at("files").as_array().size() == 1);
  CHECK(told.at("quota").to_number<std::uint64_t>() == store::value_store::options{}.quota);
  std::map<std::string, boost::json::object> by_address;
  for (const auto& one : told.at("downloads").as_array())
    by_address.emplace(one.at("cid").as_string(), one.as_object());
  REQUIRE(by_address.size() == 2);
  CHECK(by_address.at(file.id.text()).at("parts") == 2);
  CHECK(by_address.at(file.id.text()).at("peers").at(0).at("sent") == 1);
  CHECK_FALSE(by_address.at(unknown.text()).contains("parts"));
}

TEST_CASE("files: the routes check the store, and collect what was unpinned", "[actor][blocks]") {
  scene now;
  const auto path = "/" + now.put("text").value().text();
  CHECK_THAT(now.outcome_of("/check", "/check"),
             Catch::Contains(R"("checked":1,"damaged":0,"repaired":0,"missing":0,)"));
  CHECK(now.outcome_of("/gc", "/gc") == R"({"result":{"freed":0}})");
  CHECK(now.serve("DELETE", "/*/pin", path + "/pin").status == 200);
  CHECK(now.serve("POST", "/gc", "/gc", {"POST", "", {{"all", "true"}}}).status == 400);
  CHECK(now.outcome_of("/gc", "/gc") == R"({"result":{"freed":4}})");
  CHECK(now.list().files.empty());
}

// ---- callbacks and restarts

TEST_CASE("files: a callback that throws restarts nothing", "[actor][blocks]") {
  scene now;
  const auto file = now.put("text").value();
  int calls = 0;
  const auto fails = [&calls](const auto&) {
    ++calls;
    throw std::runtime_error{"a mistake of the embedder"};
  };
  const auto body = now.users().read(file);
  body->next(fails);
  now.users().put(whole_body("more"), "", "", fails);
  now.users().find(file, fails);
  now.users().fetch(file, fails);
  now.users().status(file, fails);
  now.users().list(fails);
  now.users().remove({}, fails);
  now.users().transfers(fails);
  now.on.pass(1s);
  CHECK(calls == 8);
  CHECK(now.on.log().has("a mistake of the embedder"));
  CHECK(now.actors.restarts() == 0);
  CHECK(now.list().files.size() == 2);
}

TEST_CASE("files: peers are served while a callback takes its time", "[actor][blocks]") {
  scene now;
  const auto file = now.put("text").value();
  now.open_lane();
  std::size_t answers = 0;
  now.users().list([&](const auto&) {
    now.say(want_frame(alias_of(file.hash, now.peer)));
    answers = now.got<wire::BlocksHave>().size(); // all other actors run meanwhile
  });
  now.on.run();
  CHECK(answers == 1);
}

TEST_CASE("files: each callback is called once if the node stops first", "[actor][blocks]") {
  const bool is_caller_first = GENERATE(false, true);
  std::vector<unsigned> statuses;
  const auto note = [&statuses](const auto& how) {
    statuses.push_back(status_of(how));
    throw std::runtime_error{"a mistake of the embedder"};
  };
  scene now;
  now.users().find({content::manifest, {7}}, note);
  now.users().fetch({content::manifest, {8}}, note);
  now.on.run();
  REQUIRE(statuses.empty());
  if (is_caller_first)
    now.on.stop(now.links.caller);
  now.actors.stop();
  now.on.run();
  now.on.stop(now.links.caller);
  now.users().find({}, note);
  now.users().put(whole_body("text"), "", "", note);
  now.on.run();
  CHECK(statuses == std::vector<unsigned>(4, 503));
}

TEST_CASE("files: a store that has crashed is opened anew, without the uploads that had begun",
          "[actor][blocks]") {
  std::optional<expected<content_id, file_problem>> told;
  scene now;
  const auto kept = now.put("text").value();
  const auto used = now.list().used;
  const auto body = std::make_shared<slow_body>();
  now.users().put(body, "", "", scene::keep_in(told));
  now.on.run();
  body->give(random_text(part_size + 1));
  now.on.run();
  REQUIRE(now.list().used > used);
  now.actors.kill("files");
  now.on.pass(1s);
  CHECK(now.opened == 2);
  body->give("");
  now.on.run();
  CHECK(status_of(told.value()) == 503);
  CHECK(now.list().used == used);
  CHECK(now.read(now.users().read(kept)).value() == "text");
}

TEST_CASE("files: a store that cannot be opened is tried until its disk works again", "[actor][blocks]") {
  scene now;
  const auto kept = now.put("text").value();
  const auto open =
    std::exchange(now.home->open, [] { return unexpected(explained{"the disk has failed"}); });
  now.actors.kill("files");
  now.on.pass(1min);
  now.home->open = open;
  now.on.pass(1min);
  CHECK(now.read(now.users().read(kept)).value() == "text");
}

} // namespace blocks_files_actor_test
