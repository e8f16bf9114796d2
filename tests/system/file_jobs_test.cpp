// SPDX-License-Identifier: BSD-3-Clause
// The commands for files with a mock node: its jobs, its lists, and its answers when it is busy.
#include "actors/runtime/served_file.hpp"
#include "tests/system/api_node.hpp"
#include "tests/system/shown_by.hpp"
#include "transport/http/http_server.hpp"

#include <boost/json.hpp>

#include <map>
#include <memory>
#include <mutex>

namespace file_jobs_test {

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;
namespace json = boost::json;

namespace {

const std::string address(64, 'a');
const std::string cid = "zDvZRwzm1ePSzKSXt57D5YxHwcSDmsCyYN65wW4HT7fuX9HrzFXy";
const std::string copies_route = "POST /chunks/" + address + "/copies";

/// Answers each request, such as "POST /chunks/gc?all=true", with the next of its answers. The last one is
/// repeated, and other requests get 404.
class mock_node {
public:
  using script = std::map<std::string, std::vector<http_response>>;

  explicit mock_node(script answers) : answers_(std::move(answers)) {
    const auto serve = [this](const http_request& asked, const http_reply& reply) {
      auto line = asked.method + " " + asked.path.substr(std::string_view{"/api/v1"}.size());
      for (const auto& [name, value] : asked.query)
        line.append("?").append(name).append("=").append(value);
      read_whole(
        asked, [this, line, reply](const auto& body) { reply(answer(line, body.value_or(""))); }, 8u << 20);
    };
    server_ = transport::http_server::listen("127.0.0.1", 0, serve).value();
  }

  std::vector<std::string> command(std::vector<std::string> words) const {
    words.insert(words.begin(), TROUPE_BINARY);
    words.insert(words.end(), {"--api", "127.0.0.1:" + std::to_string(server_->port())});
    return words;
  }
  finished_process ask(std::vector<std::string> words, const std::string& input = {}) const {
    return run(command(std::move(words)), input);
  }
  /// Of each time that this was asked.
  std::vector<std::string> bodies(const std::string& line) {
    const std::lock_guard lock{mutex_};
    return bodies_[line];
  }

private:
  http_response answer(const std::string& line, std::string body) {
    const std::lock_guard lock{mutex_};
    auto& seen = bodies_[line];
    seen.push_back(std::move(body));
    const auto known = answers_.find(line);
    if (known == answers_.end())
      return http_error(404, "no route for " + line);
    return known->second[std::min(seen.size(), known->second.size()) - 1];
  }

  const script answers_;
  std::mutex mutex_;
  std::map<std::string, std::vector<std::string>> bodies_;
  std::unique_ptr<transport::http_server> server_; // last: it uses the others
};

http_response job(const std::vector<std::string>& lines) {
  http_response made{200, "application/x-ndjson"};
  for (const auto& one : lines)
    made.body += one + "\n";
  return made;
}

http_response result(const std::string& object) {
  return job({R"({"result":)" + object + "}"});
}

http_response busy(unsigned status = 503, const std::string& seconds = "1") {
  auto made = http_error(status, "too busy");
  made.headers = {{"Retry-After", seconds}};
  return made;
}

http_response stored() {
  return json_response(R"({"address":")" + address + R"("})");
}

const std::string block_files = R"({"files":[
  {"cid":"zDv1","name":"mine","size":2048,"parts":1,"stored":1,"pinned":true,"expires_ms":null},
  {"cid":"zDv2","name":"a\nb","size":9,"parts":2,"stored":1,"pinned":false,"expires_ms":1800316800000}],
  "used":2048,"quota":4096,"downloads":[]})";
const std::string overlay_files = R"({"files":[
  {"address":"01","size":5,"pinned":true,"complete":true,"only_here":0},
  {"address":"02","size":null,"pinned":true,"complete":false,"only_here":0},
  {"address":"03","size":7,"pinned":false,"complete":true,"only_here":3}],"used":12,"quota":1024})";

} // namespace

TEST_CASE("put: waits for the copies that it is told to", "[system][files]") {
  const auto copied = job({R"({"left":3})", "", R"({"result":{"copies":2}})"});
  mock_node node{
    {{"POST /chunks", {stored()}}, {copies_route, {copied}}, {copies_route + "?copies=32", {copied}}}};
  for (const auto& done :
       {node.ask({"put", "--overlay"}, "hello"), node.ask({"put", "--overlay", "--copies", "32"}, "hello"),
        node.ask({"put", "--overlay", "--copies", "0"}, "hello")}) {
    CHECK(done.code == 0);
    CHECK(done.output == address + "\n");
  }
  CHECK(node.bodies(copies_route).size() == 1);
  CHECK(node.bodies(copies_route + "?copies=32").size() == 1);
  CHECK_THAT(shown_by(node.command({"put", "--overlay", "/dev/null"})),
             Contains("other nodes still need 3 chunks"));
}

TEST_CASE("put: ends with 3 unless the node confirms the copies", "[system][files]") {
  for (const auto& answer : {job({R"({"left":3})", R"({"error":"too few peers"})"}), job({R"({"left":0})"}),
                             job({}), job({R"({"result":{"cop)"}), http_error(503, "no peer")}) {
    const auto done =
      mock_node{{{"POST /chunks", {stored()}}, {copies_route, {answer}}}}.ask({"put", "--overlay"}, "hello");
    CHECK(done.code == 3);
    CHECK_THAT(done.output, StartsWith(address + "\ntroupe: put: ") && Contains("do not stop the node"));
  }
}

TEST_CASE("files: wrong flags are refused before the node is asked", "[system][files]") {
  const mock_node node{{}};
  const std::vector<std::vector<std::string>> wrong{{"put", "--copies", "1", "--name", "a"},
                                                    {"put", "--overlay", "--copies", "33"},
                                                    {"put", "--overlay", "--copies", "-1"},
                                                    {"put", "--type", "a\r\nb: c"},
                                                    {"pin"},
                                                    {"unpin", ""},
                                                    {"check", ""},
                                                    {"gc", cid}};
  for (const auto& words : wrong) {
    INFO(words.front() << " " << words.back());
    CHECK(node.ask(words).code == 2);
  }
  for (const auto* command : {"pin", "unpin", "check", "stat"})
    CHECK_THAT(node.ask({command, "nonsense"}).output, Contains("nonsense is no address"));
}

TEST_CASE("pin: asks the store that the address belongs to", "[system][files]") {
  const mock_node node{{{"POST /blocks/" + cid + "/pin?wait=true", {result("{}")}},
                        {"POST /chunks/" + address + "/pin?wait=true", {job({R"({"error":"no space"})"})}},
                        {"DELETE /chunks/" + address + "/pin?wait=true", {result("{}")}}}};
  CHECK(node.ask({"pin", cid}).output == "pinned " + cid + "\n");
  CHECK(node.ask({"pin", cid, "--json"}).output == "{}\n");
  CHECK(node.ask({"unpin", address}).output == "unpinned " + address + "\n");
  const auto refused = node.ask({"pin", address});
  CHECK(refused.code == 1);
  CHECK(refused.output == "troupe: pin: no space\n");
}

TEST_CASE("gc: runs in both stores, also if one fails or is off", "[system][files]") {
  const mock_node node{
    {{"GET /chunks", {json_response("{}")}},
     {"POST /blocks/gc",
      {result(R"({"freed":2048})"), result(R"({"freed":2048})"), job({R"({"error":"bad disk"})"})}},
     {"POST /chunks/gc", {result(R"({"freed":5})")}},
     {"POST /chunks/gc?all=true", {result(R"({"freed":7})")}}}};
  CHECK(node.ask({"gc"}).output == "blocks: 2.0 KiB freed\noverlay: 5 B freed\n");
  CHECK(node.ask({"gc", "--json"}).output == R"({"blocks":{"freed":2048},"overlay":{"freed":5},"freed":2053})"
                                             "\n");
  const auto half = node.ask({"gc", "--all"});
  CHECK(half.code == 3);
  CHECK(half.output == "troupe: gc: blocks: bad disk\noverlay: 7 B freed\n");
  const auto alone = mock_node{{{"POST /blocks/gc", {result(R"({"freed":0})")}}}}.ask({"gc"});
  CHECK(alone.code == 0);
  CHECK(alone.output == "blocks: 0 B freed\n");
  CHECK(mock_node{{{"POST /blocks/gc", {result("{}")}}}}.ask({"gc"}).code == 1);
}

TEST_CASE("check: ends with 1 if something is damaged", "[system][files]") {
  const int damaged = GENERATE(0, 1);
  const auto count = std::to_string(damaged);
  const mock_node node{{{"POST /blocks/check",
                         {job({R"({"checked":1,"total":4})",
                               R"({"result":{"checked":4,"damaged":0,"missing":0,"unreadable":0}})"})}},
                        {"POST /chunks/check",
                         {result(R"({"checked":9,"missing":0,"unreadable":0,"damaged":)" + count + "}")}}}};
  const auto done = node.ask({"check"});
  CHECK(done.code == damaged);
  CHECK_THAT(done.output,
             StartsWith("blocks: 4 parts checked, 0 damaged\noverlay: 9 chunks checked, " + count));
  const auto as_json = node.ask({"check", "--json"});
  CHECK(as_json.code == damaged);
  CHECK(json::parse(as_json.output).at("damaged").as_int64() == damaged);
  CHECK_THAT(shown_by(node.command({"check"})), Contains("check blocks: 1 of 4 parts"));
}

TEST_CASE("check: ends with 1 if other nodes cannot deliver the file", "[system][files]") {
  const mock_node node{
    {{"POST /blocks/" + cid + "/check", {job({R"({"checked":5})", R"({"result":{"available":true}})"})}},
     {"POST /chunks/" + address + "/check", {result(R"({"available":false,"why":"no peer has it"})")}}}};
  CHECK(node.ask({"check", cid}).code == 0);
  const auto lost = node.ask({"check", address});
  CHECK(lost.code == 1);
  CHECK(lost.output == "troupe: check: other nodes cannot deliver the file: no peer has it\n");
  const auto as_json = node.ask({"check", address, "--json"});
  CHECK(as_json.code == 1);
  CHECK_FALSE(json::parse(as_json.output).at("available").as_bool());
}

TEST_CASE("ls: lists both stores with pins and expiry", "[system][files]") {
  const mock_node node{
    {{"GET /blocks", {json_response(block_files)}}, {"GET /chunks/files", {json_response(overlay_files)}}}};
  CHECK(node.ask({"ls"}).output == "zDv1    2.0 KiB  100%  mine  [pinned]\n"
                                   "zDv2        9 B   50%  a\uFFFDb  [expires 2027-01-19 00:00 UTC]\n"
                                   "01        5 B  100%  [pinned]\n"
                                   "02          -     -  [pinned, incomplete]\n"
                                   "03        7 B     -  [not pinned, 3 chunks only here]\n"
                                   "overlay: 12 B of 1.0 KiB used\n"
                                   "2.0 KiB of 4.0 KiB used\n");
  auto all = json::parse(block_files);
  all.as_object()["overlay"] = json::parse(overlay_files);
  all.as_object()["feeds"] = json::array{};
  CHECK(json::parse(node.ask({"ls", "--json"}).output) == all);
}

TEST_CASE("ls: lists the other files if the overlay is off or fails", "[system][files]") {
  const unsigned status = GENERATE(404u, 500u);
  const mock_node node{
    {{"GET /blocks", {json_response(block_files)}}, {"GET /chunks/files", {http_error(status, "no")}}}};
  const auto done = node.ask({"ls"});
  CHECK(done.code == (status == 404 ? 0 : 3));
  CHECK_THAT(done.output, Contains("mine") && Contains("2.0 KiB of 4.0 KiB used\n"));
}

TEST_CASE("stat: tells pins and expiry in both stores", "[system][files]") {
  const auto file = [](const std::string& list, std::size_t number) {
    auto one = json::parse(list).at("files").at(number).as_object();
    one["type"] = "";
    return json_response(json::serialize(one));
  };
  const mock_node node{
    {{"GET /blocks/" + cid + "/status", {file(block_files, 1)}},
     {"GET /chunks/" + address + "/status", {file(overlay_files, 2), file(overlay_files, 1)}}}};
  CHECK_THAT(node.ask({"stat", cid}).output,
             Contains("stored  1 of 2 parts\npinned  no\nexpires 2027-01-19 00:00 UTC\n"));
  CHECK(node.ask({"stat", address}).output ==
        "size    7 bytes\npinned  no\nexpires never\ncopies  3 chunks are only on this node\n");
  CHECK_THAT(node.ask({"stat", address}).output,
             StartsWith("size    unknown\npinned  yes, but chunks are still missing\n"));
}

TEST_CASE("busy node: get waits before each of its requests", "[system][files]") {
  const auto file = served_file(address, {5, [](auto, auto) { return whole_body("hello"); }});
  const mock_node node{{{"GET /chunks/" + address, {busy(429), file, busy(), file, busy(), file}}}};
  const auto begun = std::chrono::steady_clock::now();
  CHECK(node.ask({"get", address}).output == "hello");
  CHECK(std::chrono::steady_clock::now() - begun >= 3s);
}

TEST_CASE("busy node: jobs and other requests are repeated", "[system][files]") {
  const mock_node node{{{"POST /blocks/" + cid + "/pin?wait=true", {busy(), result("{}")}},
                        {"DELETE /blocks/" + cid + "?wait=true", {busy(429, "0"), result("{}")}}}};
  CHECK(node.ask({"pin", cid}).code == 0);
  CHECK_THAT(shown_by(node.command({"rm", cid})), Contains("the node is busy: trying again in 1 s"));
}

TEST_CASE("busy node: a wait that is too long, or not asked for, is a failure at once", "[system][files]") {
  for (const auto& answer : {busy(503, "121"), busy(429, "18446744073709551615"), busy(503, "soon"),
                             busy(500), http_error(503, "too busy")}) {
    const auto done =
      mock_node{{{"DELETE /blocks/" + cid + "?wait=true", {answer, result("{}")}}}}.ask({"rm", cid});
    CHECK(done.code == 1);
    CHECK(done.output == "troupe: rm: too busy\n");
  }
}

TEST_CASE("busy node: put sends all of a file again, and of a pipe if it is short", "[system][files]") {
  const bool is_piped = GENERATE(false, true);
  const std::size_t size = GENERATE(5u, (1u << 20) + 1);
  const temporary_directory scratch;
  const auto file = scratch.path() + "/file";
  write_file(file, size, 1);
  const auto whole = text_of(file);
  mock_node node{{{"POST /chunks", {busy(), stored()}}}};
  const auto done =
    node.ask({"put", "--overlay", "--copies", "0", is_piped ? "-" : file}, is_piped ? whole : "");
  const bool is_repeated = !is_piped || size == 5;
  CHECK(done.code == (is_repeated ? 0 : 1));
  CHECK_THAT(done.output, Contains(is_repeated ? address : "a pipe cannot be read twice"));
  CHECK((node.bodies("POST /chunks") == std::vector(is_repeated ? 2u : 1u, whole)));
}

} // namespace file_jobs_test
