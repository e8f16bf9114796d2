// SPDX-License-Identifier: BSD-3-Clause
// Who may use a file after `troupe get -o` has replaced it.
#include "tests/support/skip.hpp"
#include "tests/system/api_node.hpp"

#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace replaced_file_test {

using namespace troupe;
using namespace troupe::test;
using Catch::Matchers::Contains;
namespace fs = std::filesystem;

namespace {

constexpr unsigned stranger = 4321; // as a user and as a group
constexpr const char* access_acl = "system.posix_acl_access";
const std::string old_text = "the old content";

/// An ACL that lets the stranger read, as Linux stores it on a little-endian machine.
std::string acl_for_stranger() {
  constexpr auto nobody = static_cast<std::uint32_t>(ACL_UNDEFINED_ID);
  const struct {
    posix_acl_xattr_header head;
    posix_acl_xattr_entry entries[5];
  } acl{{POSIX_ACL_XATTR_VERSION},
        {{ACL_USER_OBJ, 6, nobody},
         {ACL_USER, 4, stranger},
         {ACL_GROUP_OBJ, 0, nobody},
         {ACL_MASK, 4, nobody},
         {ACL_OTHER, 0, nobody}}};
  return {reinterpret_cast<const char*>(&acl), sizeof acl};
}

bool set_attribute(const std::string& file, const char* name, const std::string& value) {
  return ::setxattr(file.c_str(), name, value.data(), value.size(), 0) == 0;
}

std::string attribute_of(const std::string& file, const char* name) {
  char value[256];
  const auto size = ::getxattr(file.c_str(), name, value, sizeof value);
  return size < 0 ? "none" : std::string{value, static_cast<std::size_t>(size)};
}

/// Root without its special rights stands for an ordinary user. Another user might not reach the program.
std::vector<std::string> without_rights(std::vector<std::string> command) {
  command.insert(command.begin(), {"setpriv", "--bounding-set=-all", "--inh-caps=-all"});
  return command;
}

/// A node with the new content, and a file that is to be replaced.
struct replacement {
  replacement() { std::ofstream{file} << old_text; }

  std::vector<std::string> get() const {
    return {TROUPE_BINARY, "get", cid, "-o", file, "--api", node.api()};
  }
  std::string partial() const { return file + "." + cid.substr(cid.size() - 8) + ".part"; }
  bool give_away(mode_t mode) const {
    return ::chown(file.c_str(), stranger, stranger) == 0 && ::chmod(file.c_str(), mode) == 0;
  }
  bool is_given_away(mode_t mode) const {
    struct stat now{};
    return ::stat(file.c_str(), &now) == 0 && now.st_uid == stranger && now.st_gid == stranger &&
           (now.st_mode & 07777) == mode;
  }

  const temporary_directory scratch;
  const api_node node{scratch.path() + "/node", ""};
  const std::string cid = node.ask({"put"}, "new").output.substr(0, 52);
  const std::string file = scratch.path() + "/file";
};

} // namespace

TEST_CASE("get: keeps the owner and group of a file that it replaces", "[system][files]") {
  const mode_t mode = GENERATE(0640u, 02750u);
  const replacement at;
  if (!at.give_away(mode))
    return report_skip("only root can give a file away");
  std::ifstream reader{at.file};
  CHECK(run(at.get()).code == 0);
  CHECK(text_of(at.file) == "new");
  CHECK(at.is_given_away(mode));
  std::string line;
  std::getline(reader, line);
  CHECK(line == old_text); // it was replaced in one step
}

TEST_CASE("get: keeps the ACL and the attributes of a file that it replaces", "[system][files]") {
  const replacement at;
  if (!set_attribute(at.file, access_acl, acl_for_stranger()) || !set_attribute(at.file, "user.note", "kept"))
    return report_skip("this file system has no ACLs or no extended attributes");
  CHECK(run(at.get()).code == 0);
  CHECK(text_of(at.file) == "new");
  CHECK(attribute_of(at.file, access_acl) == acl_for_stranger());
  CHECK(attribute_of(at.file, "user.note") == "kept");
}

TEST_CASE("get: a file that it replaces does not get the default ACL of its folder", "[system][files]") {
  const replacement at;
  if (!set_attribute(at.scratch.path(), "system.posix_acl_default", acl_for_stranger()))
    return report_skip("this file system has no ACLs");
  CHECK(run(at.get()).code == 0);
  CHECK(attribute_of(at.file, access_acl) == "none");
}

TEST_CASE("get: writes into a file whose owner it cannot give to a new one", "[system][files]") {
  const replacement at;
  if (!at.give_away(0666) || run(without_rights({"true"})).code != 0)
    return report_skip("this needs root, and setpriv");
  CHECK(run(without_rights(at.get())).code == 0);
  CHECK(text_of(at.file) == "new");
  CHECK(at.is_given_away(0666));
  CHECK_FALSE(fs::exists(at.partial()));
}

TEST_CASE("get: leaves a file alone if it can neither keep its owner nor write into it", "[system][files]") {
  const replacement at;
  if (!at.give_away(0644) || run(without_rights({"true"})).code != 0)
    return report_skip("this needs root, and setpriv");
  const auto done = run(without_rights(at.get()));
  CHECK(done.code == 1);
  CHECK_THAT(done.output, Contains("is unchanged") && Contains(at.partial()));
  CHECK(text_of(at.file) == old_text);
  CHECK(at.is_given_away(0644));
  CHECK(text_of(at.partial()) == "new");
  CHECK(fs::status(at.partial()).permissions() == fs::perms{0600});
}

TEST_CASE("get: tells of an attribute that it cannot copy", "[system][files]") {
  const replacement at;
  if (!set_attribute(at.file, "user.note", "secret") || run(without_rights({"true"})).code != 0)
    return report_skip("this needs extended attributes, root, and setpriv");
  fs::permissions(at.file, fs::perms{0200}); // to read an attribute, one must be allowed to read the file
  const auto done = run(without_rights(at.get()));
  CHECK(done.code == 0);
  CHECK_THAT(done.output, Contains("loses its attribute user.note"));
}

} // namespace replaced_file_test
