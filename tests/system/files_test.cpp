// SPDX-License-Identifier: BSD-3-Clause
// Files between real nodes, as users put and get them.
#include "messages/codec/content_id.hpp"
#include "tests/system/api_node.hpp"

#include <boost/json.hpp>

#include <memory>
#include <thread>

namespace files_system_test {

using namespace troupe;
using namespace troupe::test;
namespace fs = std::filesystem;

class file_node : public api_node {
public:
  using api_node::api_node;

  std::string put(const fs::path& file) const {
    const auto done = ask({"put", file.string()});
    INFO(done.output);
    REQUIRE(done.code == 0);
    return done.output.substr(0, done.output.size() - 1);
  }
  http_response fetch(const std::string& method, const std::string& path, http_fields headers = {}) const {
    return api_node::fetch(method, "/api/v1/blocks" + path, std::move(headers));
  }
  /// A number in the status of a file, or 0 if it is unknown.
  std::uint64_t status(const std::string& cid, const char* field) const {
    const auto told = fetch("GET", "/" + cid + "/status");
    return told.status == 200 ? boost::json::parse(told.body).at(field).to_number<std::uint64_t>() : 0;
  }
  std::uint64_t duplicates() const {
    const auto all = api_node::fetch("GET", "/metrics");
    const std::string name = "\ntroupe_blocks_duplicate_bytes_total ";
    REQUIRE(all.status == 200);
    REQUIRE(all.body.find(name) != std::string::npos);
    return std::stoull(all.body.substr(all.body.find(name) + name.size()));
  }
};

TEST_CASE("files: put on one node, and get from another", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "photo", 5'000'001, 1);
  const file_node first{at / "1", ""};
  const file_node second{at / "2", first.address()};
  const auto cid = first.put(at / "photo");
  CHECK(cid.starts_with("zDv"));
  REQUIRE(second.ask({"get", cid, "-o", at / "copy"}).code == 0);
  CHECK(text_of(at / "copy") == text_of(at / "photo"));
  CHECK(second.ask({"get", cid}).output == text_of(at / "photo")); // piped
  CHECK(second.ask({"ls"}).output.find("100%  photo") != std::string::npos);
  const auto about = second.ask({"stat", cid}).output;
  CHECK(about.find("5 of 5 parts") != std::string::npos);
  CHECK(about.find("type") == std::string::npos); // it has none
  CHECK(second.ask({"rm", cid}).code == 0);
  for (const std::string command : {"stat", "rm"}) {
    const auto refused = second.ask({command, cid});
    CHECK(refused.code == 1);
    CHECK(refused.output == "troupe: " + command + ": this node has nothing of this file\n");
  }
  const auto piped = second.ask({"put", "--name", "greeting"}, "hello");
  REQUIRE(piped.code == 0);
  CHECK(first.ask({"get", piped.output.substr(0, piped.output.size() - 1)}).output == "hello");
}

TEST_CASE("files: ls tells running downloads from interrupted ones", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "film", 3'000'000, 5);
  file_node first{at / "1", ""};
  const file_node second{at / "2", first.address()};
  const auto cid = first.put(at / "film");
  REQUIRE(second.fetch("HEAD", "/" + cid).status == 200); // gets the name and the size, but no part
  first.kill();
  const auto lists = [&](const std::string& line) {
    for (int tries = 0; tries < 100; ++tries, std::this_thread::sleep_for(std::chrono::milliseconds{20}))
      if (second.ask({"ls"}).output.find(line) != std::string::npos)
        return true;
    return false;
  };
  CHECK(lists("  0%  film  [expires ")); // soon, as the node notices that nobody needs the file
  REQUIRE(second.fetch("POST", "/" + cid).status == 202);
  CHECK(lists("  0%  film (downloading)  [expires "));
  const std::string unknown = "zDvZRwzm1ePSzKSXt57D5YxHwcSDmsCyYN65wW4HT7fuX9HrzFXy";
  REQUIRE(second.fetch("POST", "/" + unknown).status == 202);
  CHECK(lists(unknown + "  (looking for a peer that has it)\n"));
}

TEST_CASE("files: a get that looks for a file ends when it is put on the same node", "[system][files]") {
  const temporary_directory scratch;
  const file_node node{scratch.path(), ""};
  const std::string cid = "zDvZRwzm1ePSzKSXt57D5YxHwcSDmsCyYN65wW4HT7fuX9HrzFXy";
  child_process get{{TROUPE_BINARY, "get", cid, "--api", node.api()}};
  for (int tries = 0; tries < 100 && node.ask({"ls"}).output.find(cid) == std::string::npos; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  REQUIRE(node.ask({"put"}, "some file contents").output == cid + "\n");
  CHECK(get.wait().value_or(-1) == 0);
  CHECK(get.output() == "some file contents");
}

TEST_CASE("files: an interrupted get goes on where it stopped", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "film", 3'000'000, 2);
  const file_node node{at / "1", ""};
  const auto cid = node.put(at / "film");
  const auto whole = text_of(at / "film");
  const auto partial = (at / "copy").string() + "." + cid.substr(cid.size() - 8) + ".part";
  std::ofstream{partial, std::ios::binary} << whole.substr(0, 1'234'567);
  REQUIRE(node.ask({"get", cid, "-o", at / "copy"}).code == 0);
  CHECK(text_of(at / "copy") == whole);
  CHECK_FALSE(fs::exists(partial));
}

TEST_CASE("files: the name of a stranger's file replaces nothing", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  const file_node node{at / "1", ""};
  const auto put = node.ask({"put", "--name", "Makefile"}, "evil");
  REQUIRE(put.code == 0);
  const auto cid = put.output.substr(0, put.output.size() - 1);
  fs::create_directory(at / "folder");
  REQUIRE(node.ask({"get", cid, "-o", at / "folder"}).code == 0);
  CHECK(text_of(at / "folder" / "Makefile") == "evil");
  std::ofstream{at / "folder" / "Makefile"} << "mine";
  const auto refused = node.ask({"get", cid, "-o", at / "folder"});
  CHECK(refused.code == 1);
  CHECK(refused.output.find("exists already") != std::string::npos);
  CHECK(text_of(at / "folder" / "Makefile") == "mine");
}

TEST_CASE("files: ranges, versions and errors over HTTP", "[system][files]") {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  write_file(at / "data", 2'500'000, 3);
  const file_node node{at / "1", ""};
  const auto cid = node.put(at / "data");
  const auto whole = text_of(at / "data");
  const auto part = node.fetch("GET", "/" + cid, {{"Range", "bytes=1000000-1999999"}});
  CHECK(part.status == 206);
  CHECK(part.body == whole.substr(1'000'000, 1'000'000));
  CHECK(node.fetch("GET", "/" + cid, {{"Range", "bytes=2499999-"}}).body == whole.substr(2'499'999));
  CHECK(node.fetch("GET", "/" + cid, {{"Range", "bytes=2500000-"}}).status == 416);
  CHECK(node.fetch("GET", "/" + cid, {{"If-None-Match", '"' + cid + '"'}}).status == 304);
  CHECK(node.fetch("HEAD", "/" + cid).status == 200);
  CHECK(node.fetch("GET", "/nonsense").status == 400);
  const std::string unknown = "zDvZRwzm1ePSzKSXt57D5YxHwcSDmsCyYN65wW4HT7fuX9HrzFXy";
  CHECK(node.fetch("GET", "/" + unknown).status == 404);
  CHECK(node.fetch("DELETE", "/" + unknown).status == 404);
  CHECK(node.ask({"put"}, "").code == 1); // an empty file
}

/// Kills nodes while a file is on its way, and starts them again.
void transfer_with_kills(int kills, std::size_t size) {
  const temporary_directory scratch;
  const fs::path at{scratch.path()};
  random_stream rng{4};
  auto sender = std::make_unique<file_node>(at / "1", "");
  const auto address = sender->address();
  const auto listen = address.substr(0, address.find("/p2p/"));
  auto receiver = std::make_unique<file_node>(at / "2", address);
  for (std::uint64_t file = 0; kills > 0; ++file) {
    write_file(at / "file", size, 100 + file);
    const auto cid = sender->put(at / "file");
    std::uint64_t stored = 0;
    while (stored * (1u << 20) < size) {
      receiver->fetch("POST", "/" + cid);
      std::this_thread::sleep_for(std::chrono::milliseconds{20 + rng.below(200)});
      const auto now = receiver->status(cid, "stored");
      REQUIRE(now >= stored); // nothing is lost
      stored = now;
      REQUIRE(receiver->duplicates() == 0); // and nothing came twice
      if (kills-- <= 0)
        continue;
      if (rng.below(2) == 0) {
        sender->kill();
        sender = std::make_unique<file_node>(at / "1", "", listen);
      } else {
        receiver->kill();
        receiver = std::make_unique<file_node>(at / "2", address);
      }
    }
    REQUIRE(receiver->ask({"get", cid, "-o", at / "copy"}).code == 0);
    REQUIRE(text_of(at / "copy") == text_of(at / "file"));
    for (const auto* node : {sender.get(), receiver.get()})
      REQUIRE(node->ask({"rm", cid}).code == 0);
  }
}

TEST_CASE("files: killed nodes lose nothing, and get nothing twice", "[system][files]") {
  transfer_with_kills(12, 64u << 20);
}

TEST_CASE("files: 200 kills", "[.kills]") {
  transfer_with_kills(200, 256u << 20);
}

} // namespace files_system_test
