// SPDX-License-Identifier: BSD-3-Clause
// What only long uploads reach: the server receives them in place, and the storage syncs them early.
#include "actors/store/folder_storage.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "actors/store/segments/value_store.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/scratch_folder.hpp"
#include "tests/system/http_client.hpp"
#include "transport/http/http_server.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace long_writes_test {

using namespace troupe;
namespace fs = std::filesystem;

namespace {

bytes long_content() {
  bytes content(5U << 20U);
  random_stream{1}.fill(content);
  return content;
}

std::string in_chunks(std::string_view content) {
  constexpr std::array<std::size_t, 5> sizes{700'000, 1, 65'536, 70'000, 9};
  std::string sent = "Transfer-Encoding: chunked\r\n\r\n";
  for (std::size_t i = 0; !content.empty(); ++i) {
    const auto next = content.substr(0, sizes.at(i % sizes.size()));
    sent += fmt::format("{:x}\r\n{}\r\n", next.size(), next);
    content.remove_prefix(next.size());
  }
  return sent + "0\r\n\r\n";
}

} // namespace

TEST_CASE("long writes: an upload arrives unchanged, and ends where the next request begins",
          "[system][http]") {
  const std::string content{as_text(long_content())};
  const auto compare = [&](const http_request& request, const http_reply& reply) {
    request.body->allow(content.size());
    const auto answer = [&content, reply,
                         path = request.path](const expected<std::string, http_response>& body) {
      reply(body ? http_response{200, "text/plain", path + (*body == content ? " same" : " differs")}
                 : body.error());
    };
    read_whole(request, answer, 2 * content.size());
  };
  const auto server = transport::http_server::listen("127.0.0.1", 0, compare).value();
  test::http_client client{server->port()};
  const auto head = [](std::string_view path) {
    return fmt::format("POST {} HTTP/1.1\r\nHost: a\r\n", path);
  };
  client.send(head("/length") + fmt::format("Content-Length: {}\r\n\r\n", content.size()) + content +
              head("/chunks") + in_chunks(content) + head("/longer") + in_chunks(content + "x"));
  CHECK_THAT(client.receive(), Catch::Contains("/length same") && Catch::Contains("/chunks same") &&
                                 Catch::Contains("HTTP/1.1 413"));
}

TEST_CASE("long writes: the failure of an early sync is reported once, for its file", "[system][store]") {
  const test::scratch_folder folder;
  store::folder_storage disk{folder.path()};
  const auto content = long_content();
  fs::create_symlink("/dev/null", folder.path() / "failing"); // it takes writes, but no sync
  REQUIRE(disk.append("failing", content));
  REQUIRE(disk.begin("other"));
  REQUIRE(disk.append("other", content));
  CHECK(disk.sync("other"));
  fs::remove(folder.path() / "failing");
  REQUIRE(disk.begin("failing")); // from now on, the system reports success
  SECTION("by a sync") {
    CHECK_FALSE(disk.sync("failing"));
  }
  SECTION("by a cut") {
    CHECK_FALSE(disk.truncate("failing", 0));
  }
  SECTION("but not for a new file of that name") {
    REQUIRE(disk.remove("failing"));
    REQUIRE(disk.begin("failing"));
  }
  CHECK(disk.sync("failing"));
}

TEST_CASE("long writes: a removed file is closed, so a full disk gets its space", "[system][store]") {
  const test::scratch_folder folder;
  store::folder_storage disk{folder.path()};
  REQUIRE(disk.begin("long"));
  REQUIRE(disk.append("long", long_content()));
  REQUIRE(disk.remove("long"));
  std::error_code ignored;
  for (const auto& descriptor : fs::directory_iterator{"/proc/self/fd"})
    CHECK(fs::read_symlink(descriptor, ignored).parent_path() != folder.path());
}

/// A store in which each part fills a segment.
struct evicting_store {
  struct watched_storage : test::faulty_storage {
    using faulty_storage::faulty_storage;
    void evict(const std::string& name) override {
      evicted.push_back(name);
      if (name == only_in_cache)
        REQUIRE(truncate(name, size(name).value() - 1));
    }
    std::vector<std::string> evicted;
    std::string only_in_cache; ///< The disk lacks the end of this file.
  };

  store::value_store::opened open() {
    return store::value_store::open(disk, index, {.segment_size = 1'000, .evicts_downloads = true}).value();
  }
  bool put(std::uint8_t segment, store::writer by = store::writer::peer) {
    const bytes content(1'000, segment);
    const store::value_store::value value{sha256(content), content};
    return values->put({1}, segment, {}, {&value, 1}, by).has_value();
  }

  std::shared_ptr<watched_storage> disk =
    std::make_shared<watched_storage>(std::make_shared<store::memory_storage>());
  std::shared_ptr<store::record_store> index = std::make_shared<store::memory_record_store>();
  std::shared_ptr<store::value_store> values = open().store;
};

TEST_CASE_METHOD(evicting_store, "long writes: older segments of peers are evicted, but not the owner's",
                 "[system][store]") {
  for (std::uint8_t segment = 1; segment <= 7; ++segment)
    REQUIRE(put(segment, segment <= 3 ? store::writer::owner : store::writer::peer));
  CHECK(disk->evicted == std::vector{store::value_log::file_of(4), store::value_log::file_of(5)});
}

TEST_CASE_METHOD(evicting_store, "long writes: a segment whose sync has failed stays in the cache",
                 "[system][store]") {
  REQUIRE((put(1, store::writer::owner) && put(2)));
  disk->fail(test::faulty_storage::call::sync, store::store_errc::no_space);
  REQUIRE_FALSE(put(3));
  disk->heal();
  REQUIRE((put(3) && put(4) && put(5)));
  CHECK(disk->evicted == std::vector{store::value_log::file_of(3)});
}

TEST_CASE_METHOD(evicting_store, "long writes: a start trusts the disk, and not the cache",
                 "[system][store]") {
  REQUIRE((put(1) && put(2)));
  disk->only_in_cache = store::value_log::file_of(2);
  values.reset();
  index = std::make_shared<store::memory_record_store>();
  CHECK(open().lost > 0);
}

} // namespace long_writes_test
