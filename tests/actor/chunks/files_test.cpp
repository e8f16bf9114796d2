// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the routes that use it, with the actors of one node. Its peer is a map of
// chunks.
#include "messages/codec/hex.hpp"
#include "tests/actor/chunks/chunk_scene.hpp"

#include <boost/json.hpp>

namespace chunks_files_actor_test {

using namespace chunk_scene;
using namespace std::chrono_literals;

namespace {

using pins = std::vector<chunk_store::pinned_file>;
using pin_result = expected<std::uint64_t, chunk_problem>;

/// The node holds the chunks of the file for others, which have them at once.
digest put_safely(scene& now, const std::string& text) {
  const auto file = now.put(text).value();
  REQUIRE(now.stored().release(file));
  now.count_as_safe();
  return file;
}

/// The peer has the file. None of its chunks belongs on this node.
digest put_elsewhere(scene& now, const std::string& text) {
  now.meet_holder(chunks_of(text));
  return root_of(text);
}

pin_result pin(scene& now, const digest& file) {
  return now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); });
}

constexpr std::size_t long_size = 4'000'000; // bytes; several orders for the store

/// The address of a chunk near the end of a long file.
digest late_chunk(const std::string& text) {
  return address_of(chunk_size, as_bytes(text).subspan(950 * chunk_size, chunk_size));
}

} // namespace

TEST_CASE("chunk files: what was put can be read, from any byte on", "[actor][chunks]") {
  scene now;
  const auto text = random_text(long_size + 1);
  const auto file = now.put(text).value();
  CHECK(file == root_of(text));
  CHECK(now.ask<std::uint64_t>([&](auto done) { now.users().find(file, done); }).value() == text.size());
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(now.read(now.users().read(file, 3'000'000)).value() == text.substr(3'000'000));
  CHECK(now.read(now.users().read(now.put("").value())).value().empty());
}

TEST_CASE("chunk files: a file that does not fit is refused", "[actor][chunks]") {
  scene now{{.quota = 1'000'000}};
  CHECK(status_of(now.put(random_text(long_size))) == 507);
  CHECK(now.state().chunks == 0);
}

TEST_CASE("chunk files: a full store takes a whole file, or refuses it", "[actor][chunks]") {
  scene now{{.quota = 3'000'000}};
  put_safely(now, random_text(2'700'000));
  const auto text = random_text(2'500'000);
  const auto file = put_safely(now, text);
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(put_safely(now, text) == file);
  CHECK(status_of(now.put(random_text(3'100'000))) == 507);
  CHECK(now.read(now.users().read(file)).value() == text);
}

TEST_CASE("chunk files: a pinned file is here as a whole, and stays", "[actor][chunks]") {
  scene now{{.quota = 3'000'000}};
  const auto text = random_text(1'500'000);
  const auto file = put_elsewhere(now, text);
  CHECK(pin(now, file).value() == tree_of(as_bytes(text)).chunks);
  put_safely(now, random_text(1'000'000));
  put_safely(now, random_text(1'100'000)); // takes the place of the file before it
  CHECK(now.has_all(now.elsewhere));
  CHECK(now.state().pinned == pins{{file, true, false}});
  CHECK(now.ask<std::monostate>([&](auto done) { now.users().unpin(file, done); }));
  CHECK(now.state().pinned.empty());
}

TEST_CASE("chunk files: a pin goes on when a missing chunk is there", "[actor][chunks]") {
  scene now;
  const auto text = random_text(long_size);
  const auto file = put_elsewhere(now, text);
  auto missing = now.elsewhere.extract(late_chunk(text));
  const auto how = pin(now, file);
  REQUIRE(status_of(how) == 404);
  CHECK(how.error().text == std::string{describe(fetch_errc::not_found)} + " (at offset 3891200)");
  CHECK(now.state().pinned == pins{{file, false, false}});
  CHECK(boost::json::parse(now.serve("GET", "", "").body).at("incomplete").as_array().size() == 1);

  // As after a start: no actor knows of the pin, and there are no peers at first.
  now.change_table({});
  now.actors.kill("store");
  now.on.pass(1min);
  CHECK(now.state().pinned == pins{{file, false, false}});
  now.elsewhere.insert(std::move(missing));
  now.meet(15);
  now.on.pass(10min);
  CHECK(now.state().pinned == pins{{file, true, false}});
}

TEST_CASE("chunk files: a pin that goes on replaces a damaged first chunk", "[actor][chunks]") {
  scene now;
  const auto text = random_text(long_size);
  const auto file = put_elsewhere(now, text);
  auto missing = now.elsewhere.extract(late_chunk(text));
  CHECK_FALSE(pin(now, file));
  now.on.pass(2 * fetch::remembered);
  now.elsewhere.insert(std::move(missing));
  const auto name = now.memory->list().value().front();
  const auto segment = now.memory->read(name).value();
  now.memory->flip(name, as_text(segment).find(text.substr(0, chunk_size)), 0);
  CHECK(pin(now, file));
  CHECK(now.has_all(chunks_of(text)));
}

TEST_CASE("chunk files: a pin that goes on does not read again what is pinned", "[actor][chunks]") {
  scene now;
  const auto text = random_text(long_size);
  const auto file = put_elsewhere(now, text);
  auto missing = now.elsewhere.extract(late_chunk(text));
  CHECK_FALSE(pin(now, file));
  now.on.pass(2 * fetch::remembered);
  now.elsewhere.insert(std::move(missing));
  // A read would notice this. The first chunk is always read, as it tells a folder from a file.
  const auto second = as_bytes(text).subspan(chunk_size, chunk_size);
  const auto name = now.memory->list().value().front();
  auto segment = now.memory->read(name).value();
  const auto place = std::ranges::search(segment, second);
  REQUIRE_FALSE(place.empty());
  place.front() ^= 1;
  REQUIRE(now.memory->truncate(name, 0));
  REQUIRE(now.memory->append(name, segment));

  CHECK(pin(now, file).value() == tree_of(as_bytes(text)).chunks);
  CHECK(now.state().pinned == pins{{file, true, false}});
  CHECK(now.service->counters.damaged.load() == 0);
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(now.service->counters.damaged.load() == 1);
}

TEST_CASE("chunk files: unpinning a file ends a running pin", "[actor][chunks]") {
  std::optional<pin_result> told;
  scene now;
  const auto file = put_elsewhere(now, random_text(long_size));
  now.users().pin(file, scene::keep_in(told));
  for (int i = 0; i < 1'000'000 && now.count() == 0; ++i)
    now.on.run_one();
  REQUIRE(now.stored().status().value().pinned == pins{{file, false, true}});
  CHECK(now.ask<std::monostate>([&](auto done) { now.users().unpin(file, done); }));
  CHECK(status_of(told.value()) == 409);
  CHECK(now.state().pinned.empty());
}

TEST_CASE("chunk files: a pin that fails leaves another one of the same file alone", "[actor][chunks]") {
  std::optional<pin_result> failed;
  scene now;
  const auto file = put_elsewhere(now, random_text(long_size));
  const auto& all = *now.service;
  const service_pointer without_peers{new running{all.links,
                                                  all.overlay,
                                                  true,
                                                  all.filter,
                                                  all.insuring,
                                                  false,
                                                  all.store,
                                                  {},
                                                  {},
                                                  all.downloads,
                                                  all.uploads}};
  files{without_peers}.pin(file, scene::keep_in(failed));
  CHECK(pin(now, file));
  CHECK_FALSE(failed.value());
  CHECK(now.state().pinned == pins{{file, true, false}});
}

TEST_CASE("chunk files: a file that does not fit is not pinned", "[actor][chunks]") {
  scene now{{.quota = 2'000'000}};
  CHECK(status_of(pin(now, put_elsewhere(now, random_text(2'500'000)))) == 507);
  CHECK(now.state().pinned.empty());
  CHECK(now.put(random_text(1'900'000))); // its first chunks do not take the space
}

TEST_CASE("chunk files: a node without others can delete what was put on it", "[actor][chunks]") {
  scene now{{.quota = 300'000}};
  const auto path = "/" + to_hex(now.put(random_text(200'000)).value());
  const auto refused = now.put(random_text(150'000));
  REQUIRE(status_of(refused) == 507);
  CHECK(refused.error().text.find("troupe rm ADDRESS") != std::string::npos);
  CHECK(now.serve("DELETE", "/*", path).status == 200);
  CHECK(now.state().used == 0);
  CHECK(now.serve("DELETE", "/*", path).status == 404);
  CHECK(now.put(random_text(150'000)));
}

TEST_CASE("chunk files: copies count when the peer has confirmed the latest put", "[actor][chunks]") {
  std::optional<expected<std::size_t, chunk_problem>> told;
  scene now;
  const auto file = now.put("text").value();
  CHECK(status_of(now.ask<std::size_t>([&](auto done) { now.users().await_copies(file, 0, done); })) == 503);
  now.open_lane();
  now.meet();
  const auto confirm = [&now](const bin_numbers& last) {
    for (std::size_t bin = 0; bin < bin_count; ++bin)
      now.say(stored_frame(stream_of_bin(bin), last[bin]));
    now.on.run();
  };
  now.users().await_copies(file, 0, scene::keep_in(told));
  now.on.run();
  const auto first = now.stored().summary().newest;
  REQUIRE(now.put("text"));
  confirm(first);
  CHECK_FALSE(told.has_value());
  confirm(now.stored().summary().newest);
  CHECK(told.value().value() == 1);
}

TEST_CASE("chunk files: a check finds a damaged chunk, and a put repairs it", "[actor][chunks]") {
  scene now;
  const auto text = random_text(3 * chunk_size);
  const auto file = now.put(text).value();
  CHECK(now.stored().kept_files(file).value().at(0).size == text.size());
  CHECK_THAT(now.outcome_of("/check", "/check"),
             Catch::Contains(R"("checked":4,"damaged":0,"repaired":0,"missing":0,)"));
  const auto segment = now.memory->list().value().front();
  const auto log = now.memory->read(segment).value();
  const auto place = std::ranges::search(log, as_bytes(text).first(32));
  REQUIRE_FALSE(place.empty());
  now.memory->flip(segment, static_cast<std::size_t>(place.begin() - log.begin()), 3);
  CHECK_THAT(now.outcome_of("/check", "/check"),
             Catch::Contains(R"("checked":4,"damaged":1,"repaired":0,"missing":1,)"));
  CHECK(status_of(now.ask<std::size_t>([&](auto done) { now.users().await_copies(file, 1, done); })) == 500);
  REQUIRE(now.put(text));
  CHECK_THAT(now.outcome_of("/check", "/check"),
             Catch::Contains(R"("checked":4,"damaged":0,"repaired":0,"missing":0,)"));
  CHECK(now.read(now.users().read(file)).value() == text);
}

TEST_CASE("chunk files: the routes", "[actor][chunks]") {
  scene now;
  now.meet();
  now.answer_requests();
  http_request upload;
  upload.body = whole_body("some text");
  upload.query = {{"pin", "true"}};
  const auto told = now.serve("POST", "", "", upload);
  REQUIRE(told.status == 200);
  const std::string address{boost::json::parse(told.body).at("address").as_string()};
  CHECK(address == to_hex(root_of("some text")));

  upload.headers = {{"content-type", "multipart/form-data; boundary=x"}}; // curl -F
  CHECK(now.serve("POST", "", "", upload).status == 415);

  const auto got = now.serve("GET", "/*", "/" + address);
  REQUIRE(got.file);
  CHECK(got.file->size == 9);
  CHECK(now.read(got.file->open(5, 4)).value() == "text");
  const auto empty = now.serve("PUT", "/*", "/notes.txt");
  const std::string nothing{boost::json::parse(empty.body).at("address").as_string()};
  CHECK(now.serve("GET", "/*", "/" + nothing).status == 200);
  CHECK(now.serve("GET", "/*", "/123").status == 400);
  const auto missing = now.serve("GET", "/*", "/" + std::string(64, '0'));
  CHECK(missing.status == 404);
  CHECK(missing.body.find(describe(fetch_errc::not_found)) != std::string::npos);

  now.open_lane();
  now.say(invite_frame(stream_of_bin(3), 1, 20));
  now.say(make_frame(wire::CreateChunksSynced, true, false, false));
  now.on.run();
  const auto state = boost::json::parse(now.serve("GET", "", "").body);
  CHECK(state.at("pinned").as_array().size() == 1);
  CHECK(state.at("chunks").to_number<int>() == 2);
  CHECK(state.at("streams").at(0).at("lag").to_number<int>() == 20);
  CHECK(state.at("peers").at(0).at("synced") == true);
  CHECK(now.serve("DELETE", "/*/pin", "/" + address + "/pin").status == 200);
  CHECK(now.state().pinned.empty());
  CHECK(now.serve("POST", "/*/pin", "/" + address + "/pin").status == 202);
  CHECK(now.state().pinned.size() == 1);
}

TEST_CASE("chunk files: the command sync tells how far the node is", "[actor][chunks]") {
  scene now;
  const auto text = [&] {
    now.on.run();
    const auto run = [&](auto done) { chunk_commands(now.users()).front().run({}, done); };
    return now.answer_to<expected<std::string, explained>>(run).value();
  };
  now.open_lane();
  now.meet();
  CHECK(text().starts_with("this node has everything"));
  now.say(invite_frame(stream_of_bin(3), 1, 20));
  CHECK(text().find(" bin 3: lag 20\nthis node does not have everything yet") != std::string::npos);
}

TEST_CASE("chunk files: a file is not reported as missing if the peer does not answer", "[actor][chunks]") {
  std::optional<expected<std::uint64_t, chunk_problem>> told;
  scene now;
  now.meet();
  now.users().find({0x80}, scene::keep_in(told));
  now.on.pass(10s);
  CHECK(status_of(told.value()) == 503);
}

TEST_CASE("chunk files: a pin is 503 if the peer does not answer, or too many wait", "[actor][chunks]") {
  std::map<unsigned, std::size_t> answers; // by status
  scene now;
  now.meet();
  for (std::size_t i = 0; i < fetch::waiters_max; ++i)
    now.users().find({0x80}, [](const auto&) {});
  now.on.run();
  for (const auto& file : {digest{0x80}, digest{0x81}})
    now.users().pin(file, [&](const auto& how) { ++answers[status_of(how)]; });
  now.on.run();
  CHECK(answers == std::map<unsigned, std::size_t>{{503, 1}});
  now.on.pass(11s);
  CHECK(answers == std::map<unsigned, std::size_t>{{503, 2}});
}

TEST_CASE("chunk files: an upload gets Retry-After if another try can help", "[actor][chunks]") {
  scene now;
  const auto lonely = now.serve("POST", "", "", {"POST", "", {{"copies", "1"}}, {}, whole_body("text")});
  CHECK(lonely.status == 503);
  CHECK(lonely.headers.empty());
  const auto tell_changes =
    std::exchange(now.home->tell_changes, [](chunk_store&) { throw std::runtime_error{"a test"}; });
  const auto restarted = now.serve("POST", "", "", {"POST", "", {}, {}, whole_body("text")});
  now.home->tell_changes = tell_changes;
  CHECK(restarted.status == 503);
  CHECK(restarted.headers == http_fields{{"Retry-After", "1"}});
}

TEST_CASE("chunk files: a reader that goes away cancels its requests", "[actor][chunks]") {
  scene now;
  now.meet();
  const auto text = random_text(10 * chunk_size);
  now.add(root_of(text), chunks_of(text).at(root_of(text)));
  auto first = now.users().read(root_of(text));
  auto second = now.users().read(root_of(text), 7 * chunk_size);
  for (const auto& reader : {first, second})
    reader->next([](const auto&) {});
  REQUIRE(now.got<wire::ChunkRequest>().size() == 10);
  first = nullptr;
  CHECK(now.got<wire::ChunkCancel>().size() == 7);
  second = nullptr;
  CHECK(now.got<wire::ChunkCancel>().size() == 3);
  CHECK(now.service->counters.fetching.load() == 0);
  CHECK(now.service->counters.not_found.load() == 0);
}

TEST_CASE("chunk files: a sync that has no room on the disk gets it from deleted chunks", "[actor][chunks]") {
  scene now{{.quota = 100'000, .segment_size = 20'000}};
  now.meet(4);
  // The second ones are closer, and take the place of the others.
  for (const auto first : {std::uint8_t{0x80}, std::uint8_t{1}}) {
    for (std::uint8_t i = 0; i < 70; ++i)
      now.add({first, i}, bytes(1'000));
    now.count_as_safe();
  }
  now.disk->fail(disk_call::sync, store::store_errc::no_space);
  REQUIRE_FALSE(now.stored().sync());
  now.disk->heal();
  now.disk->fail(disk_call::append, store::store_errc::no_space);
  const auto before = now.disk->list().value().size();
  now.on.pass(1min);
  CHECK(now.disk->list().value().size() < before);
}

TEST_CASE("chunk files: a node without the service says so", "[actor][chunks]") {
  scene now;
  const files none{service_pointer{}};
  CHECK(status_of(now.ask<digest>([&](auto done) { none.put(whole_body("a"), done); })) == 503);
  CHECK(status_of(now.ask<std::uint64_t>([&](auto done) { none.find({}, done); })) == 503);
  CHECK(status_of(now.ask<std::uint64_t>([&](auto done) { none.pin({}, done); })) == 503);
  CHECK(status_of(now.ask<sync_state>([&](auto done) { none.streams(done); })) == 503);
  CHECK(now.read(none.read({})).error().text == "this node runs without chunks");
}

// ---- callbacks and restarts

TEST_CASE("chunk files: a callback that throws restarts nothing", "[actor][chunks]") {
  scene now;
  const auto file = now.put("text").value();
  int calls = 0;
  const auto fails = [&calls](const auto&) {
    ++calls;
    throw std::runtime_error{"a mistake of the embedder"};
  };
  const auto body = now.users().read(file);
  body->next(fails);
  now.users().put(whole_body("more"), fails);
  now.users().find(file, fails);
  now.users().pin(file, fails);
  now.users().unpin({}, fails);
  now.users().remove({}, fails);
  now.users().status(fails);
  now.users().streams(fails);
  now.on.pass(1s);
  CHECK(calls == 8);
  CHECK(now.on.log().has("a mistake of the embedder"));
  CHECK(now.actors.restarts() == 0);
  CHECK(now.state().chunks == 2);
}

TEST_CASE("chunk files: peers get chunks while a callback takes its time", "[actor][chunks]") {
  scene now;
  const auto file = now.put("text").value();
  std::size_t answers = 0;
  const auto waits = [&](const auto&) {
    now.say_about_chunk(request_frame(1, file, 1));
    answers += now.got<wire::ChunkAnswer>().size(); // all other actors run meanwhile
  };
  now.users().status(waits);
  now.on.run();
  now.users().put(whole_body("more"), waits);
  now.on.run();
  CHECK(answers == 2);
}

TEST_CASE("chunk files: each callback is called once if the node stops first", "[actor][chunks]") {
  const bool is_caller_first = GENERATE(false, true); // a node does not wait for the others
  std::vector<unsigned> statuses;
  const auto note = [&statuses](const auto& how) {
    statuses.push_back(status_of(how));
    throw std::runtime_error{"a mistake of the embedder"};
  };
  scene now;
  now.meet(); // it never answers
  now.users().find({0x80}, note);
  now.users().pin({0x81}, note);
  const auto reader = now.users().read({0x82});
  reader->next([&statuses](const auto& piece) { statuses.push_back(piece ? 200 : 503); });
  now.on.run();
  REQUIRE(statuses.empty());
  if (is_caller_first)
    now.on.stop(now.links.caller);
  now.stop();
  now.on.run();
  now.on.stop(now.links.caller);
  now.users().status(note);
  now.users().put(whole_body("text"), note);
  now.on.run();
  CHECK(statuses == std::vector<unsigned>(5, 503));
}

TEST_CASE("chunk files: a store that has crashed is opened anew, without the uploads that had begun",
          "[actor][chunks]") {
  std::optional<expected<digest, chunk_problem>> told;
  scene now;
  const auto kept = now.put("text").value();
  const auto body = std::make_shared<slow_body>();
  now.users().put(body, scene::keep_in(told));
  now.on.run();
  body->give(random_text(1'500'000));
  now.on.run();
  REQUIRE(now.count() > 1);
  const auto tell_changes =
    std::exchange(now.home->tell_changes, [](chunk_store&) { throw std::runtime_error{"a test"}; });
  CHECK(status_of(now.ask<store_state>([&](auto done) { now.users().status(done); })) == 503);
  now.home->tell_changes = tell_changes;
  now.on.pass(1s);
  CHECK(*now.opened == 2);
  body->give("");
  now.on.run();
  CHECK(status_of(told.value()) == 503);
  CHECK(now.state().chunks == 1);
  CHECK(now.read(now.users().read(kept)).value() == "text");
}

TEST_CASE("chunk files: a store that cannot be opened is tried until its disk works again",
          "[actor][chunks]") {
  scene now;
  const auto kept = now.put("text").value();
  const auto open =
    std::exchange(now.home->open, [] { return unexpected(explained{"the disk has failed"}); });
  now.actors.kill("store");
  now.on.pass(1min);
  now.home->open = open;
  now.on.pass(1min);
  CHECK(now.read(now.users().read(kept)).value() == "text");
}

TEST_CASE("chunk files: a put gets one true answer, whichever actor restarts and when", "[actor][chunks]") {
  const std::string actor = GENERATE("store", "retrieval", "streams", "uploads");
  const auto steps = GENERATE(range(0, 14));
  CAPTURE(actor, steps);
  std::vector<unsigned> statuses;
  scene now;
  const auto text = random_text(10'000);
  now.users().put(whole_body(text), [&](const auto& how) { statuses.push_back(status_of(how)); });
  for (int i = 0; i < steps; ++i)
    now.on.run_one();
  now.actors.kill(actor);
  now.on.pass(1s);
  REQUIRE(statuses.size() == 1);
  const bool is_stored = now.state().chunks > 0;
  CHECK((statuses[0] == 503 || (statuses[0] == 200 && is_stored)));
  CHECK(now.has_all(chunks_of(text)) == is_stored);
}

} // namespace chunks_files_actor_test
