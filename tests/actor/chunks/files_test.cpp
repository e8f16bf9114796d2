// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders, and the routes that use it, with the store of one node. Other nodes are a map of
// chunks.
#include "actors/chunks/chunks_interface.hpp"

#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "messages/codec/hex.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

#include <boost/json.hpp>

namespace chunks_files_actor_test {

using namespace troupe;
using namespace troupe::chunks;

namespace {

struct others {
  std::map<digest, bytes> chunks;
  std::set<std::size_t> grown; // bins
  sync_state synced;
};

struct no_state {};

retrieval_handle::behavior_type found_elsewhere(self_ptr<retrieval_handle, no_state>, node_context,
                                                others* from) {
  return {[from](const want_chunk& one) {
            const auto known = from->chunks.find(one.chunk);
            known == from->chunks.end() ? one.done(unexpected(explained{"nobody has the chunk"}))
                                        : one.done(known->second);
          },
          [](const chunks_offered&) {}, [](const moved&) {}};
}

upstream_handle::behavior_type upstream_of(self_ptr<upstream_handle, no_state>, node_context, others* to) {
  return {[to](const bins_grown& what) { to->grown.insert(what.bins.begin(), what.bins.end()); },
          [](const outlet&) {}, [](const file_stored& what) { what.done(handover::outcome::safe); },
          [](const handover::progress&) {}};
}

downstream_handle::behavior_type downstream_of(self_ptr<downstream_handle, no_state>, node_context,
                                               others* to) {
  return {[to](get_sync_state) { return to->synced; }, [](lanes_lost) {}, [](const lane_changed&) {},
          [](const moved&) {}};
}

struct scene {
  explicit scene(std::uint64_t quota = 100'000'000) {
    const auto values =
      store::value_store::open(std::make_shared<store::memory_storage>(),
                               std::make_shared<store::memory_record_store>(), {quota, 1u << 20})
        .value()
        .store;
    stored = chunk_store::open(values, sha256(as_bytes("node")), true, 1).value();
    setup.links.system = &on.system();
    setup.links.caller = caller = spawn_caller(on.system(), on.context("caller"));
    setup.retrieval = spawn(on.system(), on.context("retrieval"), found_elsewhere, &rest);
    setup.upstream = spawn(on.system(), on.context("upstream"), upstream_of, &rest);
    setup.store = spawn_store(on.system(), on.context("store"), stored, setup.upstream, false);
    setup.downstream = spawn(on.system(), on.context("downstream"), downstream_of, &rest);
  }
  ~scene() { on.stop(caller, setup.store, setup.retrieval, setup.upstream, setup.downstream); }

  files users() const {
    return {setup.links, {setup.store, setup.upstream, setup.downstream, chunk_source{setup}}};
  }
  template <class T, class Call>
  expected<T, chunk_problem> ask(Call call) {
    std::optional<expected<T, chunk_problem>> got;
    call([&got](expected<T, chunk_problem> how) { got = std::move(how); });
    on.run();
    return got.value();
  }
  /// Other nodes have the file at once.
  digest put(const std::string& text) {
    const auto file = ask<digest>([&](auto done) { users().put(whole_body(text), done); });
    for (std::size_t bin = 0; bin < chunk_store::bins; ++bin)
      stored->note_copies(bin, stored->newest()[bin]);
    return file.value();
  }
  expected<std::string, explained> read(const std::shared_ptr<http_body>& body) {
    for (std::string all;;) {
      expected<std::string, explained> piece;
      body->next([&](expected<std::string, explained> one) { piece = std::move(one); });
      on.run();
      if (!piece || piece->empty())
        return piece.map([&](const auto&) { return all; });
      all += *piece;
    }
  }
  store_state state() {
    return ask<store_state>([&](auto done) { users().status(done); }).value();
  }
  http_response serve(const std::string& method, const std::string& route, const std::string& path,
                      http_request asked = {}) {
    http_response got;
    asked.path = "/api/v1/chunks" + path;
    for (const auto& one : chunk_routes(users()))
      if (one.method == method && one.path == route)
        one.serve(asked, [&got](http_response answer) { got = std::move(answer); });
    on.run();
    return got;
  }

  test::stage on;
  others rest;
  std::shared_ptr<chunk_store> stored;
  caller_handle caller;
  exchange_setup setup;
};

std::string random_text(std::size_t size) {
  bytes made(size);
  random_stream{size}.fill(made);
  return std::string{as_text(made)};
}

using pins = std::vector<chunk_store::pinned_file>;

/// The chunks of a file on another node.
digest put_elsewhere(scene& on, const std::string& text) {
  file_splitter cut{[&](const digest& address, bytes chunk) { on.rest.chunks[address] = std::move(chunk); }};
  cut.add(as_bytes(text));
  return cut.finish();
}

} // namespace

TEST_CASE("chunk files: what was put can be read, from any byte on", "[actor][chunks]") {
  scene now;
  const auto text = random_text(6'000'001); // several jobs
  const auto file = now.put(text);
  CHECK(file == tree_of(as_bytes(text)).root);
  CHECK_FALSE(now.rest.grown.empty());
  CHECK(now.ask<std::uint64_t>([&](auto done) { now.users().find(file, done); }).value() == text.size());
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(now.read(now.users().read(file, 5'000'000)).value() == text.substr(5'000'000));
  CHECK(now.read(now.users().read(now.put(""))).value().empty());
}

TEST_CASE("chunk files: peers hear of chunks that get new numbers", "[actor][chunks]") {
  scene now;
  const auto put = [&](const std::string& text) {
    return now.ask<digest>([&](auto done) { now.users().put(whole_body(text), done); });
  };
  const auto text = random_text(1'000'000);
  REQUIRE(put(text));
  const auto before = now.stored->newest();
  now.rest.grown.clear();
  REQUIRE(put(text + "more")); // keeps the chunks of the first file, too
  std::set<std::size_t> grown;
  for (std::size_t bin = 0; bin < chunk_store::bins; ++bin)
    if (now.stored->newest()[bin] > before[bin])
      grown.insert(bin);
  CHECK(now.rest.grown == grown);
}

TEST_CASE("chunk files: a file that does not fit is refused", "[actor][chunks]") {
  scene now{1'000'000};
  const auto how =
    now.ask<digest>([&](auto done) { now.users().put(whole_body(random_text(6'000'000)), done); });
  CHECK(how.error().status == 507);
}

TEST_CASE("chunk files: a full store takes a whole file, or refuses it", "[actor][chunks]") {
  scene now{10'000'000};
  now.put(random_text(9'000'000));
  const auto text = random_text(8'500'000); // several jobs
  const auto file = now.put(text);
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(now.put(text) == file);
  CHECK(now.read(now.users().read(file)).value() == text);
  const auto how =
    now.ask<digest>([&](auto done) { now.users().put(whole_body(random_text(10'500'000)), done); });
  REQUIRE_FALSE(how);
  CHECK(how.error().status == 507);
}

TEST_CASE("chunk files: a pinned file is here as a whole, and stays", "[actor][chunks]") {
  scene now{3'000'000};
  const auto text = random_text(1'500'000);
  const auto file = put_elsewhere(now, text);
  const auto pinned = now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); });
  CHECK(pinned.value() == tree_of(as_bytes(text)).chunks);
  now.rest.chunks.clear();
  now.put(random_text(1'000'000));
  now.put(random_text(1'100'000)); // takes the place of the file before it
  CHECK(now.read(now.users().read(file)).value() == text);
  CHECK(now.state().pinned == pins{{file, true, false}});
  CHECK(now.ask<std::monostate>([&](auto done) { now.users().unpin(file, done); }));
  CHECK(now.state().pinned.empty());
}

/// The address of a chunk that is stored in the second job.
digest late_chunk(const std::string& text) {
  return address_of(chunk_size, as_bytes(text).subspan(1'400 * chunk_size, chunk_size));
}

TEST_CASE("chunk files: a pin goes on when a missing chunk is there", "[actor][chunks]") {
  scene now;
  const auto text = random_text(6'000'000);
  const auto file = put_elsewhere(now, text);
  const auto missing = now.rest.chunks.extract(late_chunk(text));
  const auto how = now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); });
  CHECK(how.error().status == 404);
  CHECK(how.error().text == "nobody has the chunk");
  CHECK(now.state().pinned == pins{{file, false, false}});
  CHECK(boost::json::parse(now.serve("GET", "", "").body).at("incomplete").as_array().size() == 1);

  // As after a start: this actor knows nothing of the pin, and there are no peers at first.
  const auto elsewhere = std::exchange(now.rest.chunks, {});
  const auto resumes = make_pins(now.users()).start(now.on.system(), now.on.context("pins"));
  now.on.pass(std::chrono::minutes{1});
  CHECK(now.state().pinned == pins{{file, false, false}});
  now.rest.chunks = elsewhere;
  now.rest.chunks.emplace(missing.key(), missing.mapped());
  now.on.pass(std::chrono::minutes{10});
  CHECK(now.state().pinned == pins{{file, true, false}});
  now.on.stop(caf::actor_cast<caf::actor>(resumes));
}

struct counted_store {
  std::shared_ptr<chunk_store> in;
  std::size_t jobs = 0;
};

store_handle::behavior_type counting(self_ptr<store_handle, no_state>, node_context, counted_store* to) {
  return {[to](const store_job& job) {
    ++to->jobs;
    job.run(*to->in);
  }};
}

TEST_CASE("chunk files: a pin that goes on does not read again what is pinned", "[actor][chunks]") {
  scene now;
  const auto text = random_text(6'000'000);
  const auto file = put_elsewhere(now, text);
  const auto missing = now.rest.chunks.extract(late_chunk(text));
  CHECK_FALSE(now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); }));
  now.rest.chunks.emplace(missing.key(), missing.mapped());

  counted_store reads{now.stored};
  auto counted = now.setup;
  counted.store = spawn(now.on.system(), now.on.context("reads"), counting, &reads);
  const files again{now.setup.links,
                    {now.setup.store, now.setup.upstream, now.setup.downstream, chunk_source{counted}}};
  const auto pinned = now.ask<std::uint64_t>([&](auto done) { again.pin(file, done); });
  CHECK(pinned.value() == tree_of(as_bytes(text)).chunks);
  CHECK(now.state().pinned == pins{{file, true, false}});
  CHECK(reads.jobs < 800); // of 1,478 chunks
  now.on.stop(counted.store);
}

TEST_CASE("chunk files: unpinning a file ends a running pin", "[actor][chunks]") {
  scene now;
  const auto file = put_elsewhere(now, random_text(6'000'000));
  std::optional<expected<std::uint64_t, chunk_problem>> told;
  now.users().pin(file, [&](const auto& how) { told = how; });
  for (int i = 0; i < 1'000'000 && now.stored->size() < 1'000; ++i)
    now.on.run_one();
  REQUIRE(now.stored->pinned() == pins{{file, false, true}});
  REQUIRE(now.stored->unpin(file));
  now.on.run();
  CHECK(told.value().error().status == 409);
  CHECK(now.state().pinned.empty());
}

TEST_CASE("chunk files: a pin that fails leaves another one of the same file alone", "[actor][chunks]") {
  scene now;
  const auto text = random_text(6'000'000);
  const auto file = put_elsewhere(now, text);
  auto fewer = now.rest;
  fewer.chunks.erase(late_chunk(text));
  auto unlucky = now.setup;
  unlucky.retrieval = spawn(now.on.system(), now.on.context("unlucky"), found_elsewhere, &fewer);
  const files with_fewer{now.setup.links,
                         {now.setup.store, now.setup.upstream, now.setup.downstream, chunk_source{unlucky}}};
  std::optional<expected<std::uint64_t, chunk_problem>> failed;
  with_fewer.pin(file, [&](const auto& how) { failed = how; });
  CHECK(now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); }));
  CHECK_FALSE(failed.value());
  CHECK(now.state().pinned == pins{{file, true, false}});
  now.on.stop(unlucky.retrieval);
}

TEST_CASE("chunk files: a file that does not fit is not pinned", "[actor][chunks]") {
  scene now{5'000'000};
  const auto file = put_elsewhere(now, random_text(6'000'000));
  const auto how = now.ask<std::uint64_t>([&](auto done) { now.users().pin(file, done); });
  CHECK(how.error().status == 507);
  CHECK(now.state().pinned.empty());
  now.put(random_text(4'000'000)); // its first chunks do not take the space
}

TEST_CASE("chunk files: a node without others can delete what was put on it", "[actor][chunks]") {
  scene now{3'000'000};
  const auto put = [&](std::size_t size) {
    return now.ask<digest>([&](auto done) { now.users().put(whole_body(random_text(size)), done); });
  };
  const auto path = "/" + to_hex(put(2'000'000).value());
  const auto refused = put(1'500'000);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().status == 507);
  CHECK(refused.error().text.find("troupe rm ADDRESS") != std::string::npos);
  CHECK(now.serve("DELETE", "/*", path).status == 200);
  CHECK(now.serve("DELETE", "/*", path).status == 404);
  CHECK(put(1'500'000));
}

TEST_CASE("chunk files: the routes", "[actor][chunks]") {
  scene now;
  http_request upload;
  upload.body = whole_body("some text");
  upload.query = {{"pin", "true"}};
  const auto told = now.serve("POST", "", "", upload);
  REQUIRE(told.status == 200);
  const std::string address{boost::json::parse(told.body).at("address").as_string()};
  CHECK(address == to_hex(tree_of(as_bytes("some text")).root));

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
  CHECK(missing.body.find("nobody has the chunk") != std::string::npos);

  const auto peer = key_pair::from_seed({}).id();
  now.rest.synced = {{{peer, 3, {120, 20, false}}}, {{peer, true}}, false};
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
  const auto peer = key_pair::from_seed({}).id();
  now.rest.synced = {{{peer, 3, {120, 20, false}}}, {}, true};
  std::string text;
  chunk_commands(now.users()).front().run({}, [&](const expected<std::string, explained>& answer) {
    text = answer.value();
  });
  now.on.run();
  CHECK(text.find(" bin 3: lag 20\nthis node has everything") != std::string::npos);
}

TEST_CASE("chunk files: a sync that has no room on the disk gets it from deleted chunks", "[actor][chunks]") {
  using call = test::faulty_storage::call;
  test::stage on;
  const auto disk = std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  const auto values =
    store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {100'000, 20'000});
  const auto stored = chunk_store::open(values.value().store, {}, true, 1).value();
  const auto actor = spawn_store(on.system(), on.context("store"), stored, {}, false);
  const bytes chunk(1'000);
  // The second ones are closer, and take the place of the others.
  for (const auto first : {std::uint8_t{0x80}, std::uint8_t{1}})
    for (std::uint8_t i = 0; i < 70; ++i)
      REQUIRE(stored->put(std::array{chunk_store::item{{first, i}, chunk}}));
  disk->fail(call::sync, store::store_errc::no_space);
  REQUIRE_FALSE(stored->sync());
  disk->heal();
  disk->fail(call::append, store::store_errc::no_space);
  const auto before = disk->list().value().size();
  on.pass(std::chrono::minutes{1});
  CHECK(disk->list().value().size() < before);
  on.stop(actor);
}

TEST_CASE("chunk files: all who wait for a sync share one", "[actor][chunks]") {
  test::stage on;
  const auto disk = std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  const auto values = store::value_store::open(disk, std::make_shared<store::memory_record_store>(), {});
  const auto stored = chunk_store::open(values.value().store, {}, true, 1).value();
  const auto actor = spawn_store(on.system(), on.context("store"), stored, {}, false);
  const bytes chunk(1'000);
  REQUIRE(stored->put(std::array{chunk_store::item{{0x80}, chunk}})); // which syncs, as it is the first one
  const auto before = disk->syncs;
  int told = 0;
  for (std::uint8_t i = 1; i <= 10; ++i)
    post(actor, store_job{[&, i](chunk_store& in) {
           CHECK(in.put(std::array{chunk_store::item{{0x80, i}, chunk}}));
           in.when_synced([&](bool is_safe) { told += is_safe ? 1 : 0; });
         }});
  on.run();
  CHECK(told == 0);
  on.pass(std::chrono::seconds{1});
  CHECK(told == 10);
  CHECK(disk->syncs == before + 1);
  on.stop(actor);
}

TEST_CASE("chunk files: a node without the service says so", "[actor][chunks]") {
  scene now;
  const files none{now.setup.links, {}};
  CHECK(now.ask<digest>([&](auto done) { none.put(whole_body("a"), done); }).error().status == 503);
  CHECK(now.ask<std::uint64_t>([&](auto done) { none.find({}, done); }).error().status == 503);
  CHECK(now.ask<std::uint64_t>([&](auto done) { none.pin({}, done); }).error().status == 503);
  CHECK(now.ask<sync_state>([&](auto done) { none.streams(done); }).error().status == 503);
  CHECK(now.read(none.read({})).error().text == "this node runs without chunks");
}

} // namespace chunks_files_actor_test
