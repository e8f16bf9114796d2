// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/text_file.hpp"

#include "actors/broadcast/member_file.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/scratch_folder.hpp"

#include <catch2/catch.hpp>

#include <fstream>

#include <pwd.h>

namespace text_file_test {

using namespace troupe;
using Catch::Contains;

TEST_CASE("text file: it is read up to its limit", "[unit][typed]") {
  const test::scratch_folder folder;
  const auto path = (folder.path() / "text").string();
  CHECK(store::read_text_file(path).error().text == "cannot be read: No such file or directory");
  CHECK(store::read_text_file(folder.path()).error().text == "is a directory: name a file");
  std::ofstream{path} << "\ufeffa\r\n";
  CHECK(store::read_text_file(path, 6).value() == "a\n");
  CHECK_THAT(store::read_text_file(path, 5).error().text, Contains("is larger than 5 bytes"));
  CHECK_THAT(store::read_text_file("/dev/zero").error().text, Contains("is larger than 16777216 bytes"));
}

TEST_CASE("text file: a path may begin with the home folder", "[unit][typed]") {
  const auto home = store::expand_path("~").value();
  CHECK(home.starts_with('/'));
  for (const auto* path : {"~/a", " ~/a\r", "$HOME/a", "${HOME}/a"})
    CHECK(store::expand_path(path).value() == home + "/a");
  CHECK(store::expand_path("~root/a").value() == std::string{::getpwnam("root")->pw_dir} + "/a");
  for (const auto* path : {"./~/a", "a/~", "a/$HOME", ""})
    CHECK(store::expand_path(path).value() == path);
  CHECK_THAT(store::expand_path("~no such user/a").error().text, Contains("home folder that is not known"));
  CHECK_THAT(store::expand_path("'/a'").error().text, Contains("has quotes"));
  CHECK_THAT(store::expand_path("$STATE/a").error().text, Contains("begins with a variable"));
}

TEST_CASE("text file: a path that exists is left as it is", "[unit][typed]") {
  const test::scratch_folder folder;
  const auto path = (folder.path() / "data ").string();
  CHECK(store::expand_path(path).value() == (folder.path() / "data").string());
  std::filesystem::create_directory(path);
  CHECK(store::expand_path(path).value() == path);
}

TEST_CASE("text file: a list of members is the same however it was saved", "[unit][typed]") {
  const test::scratch_folder folder;
  const auto path = (folder.path() / "members").string();
  const std::vector peers{key_pair::generate().id(), key_pair::generate().id()};
  for (const auto* start : {"", "\ufeff"})
    for (const auto* end : {"\n", "\r\n", "\r", "\u00a0\n"}) {
      std::ofstream{path} << start << "# ours" << end << to_base58(peers[0]) << end
                          << " /IP4/192.0.2.1/TCP/1/p2p/" << to_base58(peers[1]) << " # the second" << end;
      const auto listed = broadcast::read_member_file(path).value();
      CHECK(listed.list.members == peers);
      CHECK(listed.addresses.size() == 1);
    }
  std::ofstream{path} << std::string_view{"#\0\n\0", 4};
  CHECK_THAT(broadcast::read_member_file(path).error().text, Contains("UTF-16"));
}

} // namespace text_file_test
