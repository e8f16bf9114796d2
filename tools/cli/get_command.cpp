// SPDX-License-Identifier: BSD-3-Clause
// `troupe get`: a file or a part of it, through a running node. Goes on with an interrupted download.
#include "actors/store/posix_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/private_address.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/content_root.hpp"
#include "tools/cli/file_access.hpp"
#include "tools/cli/get_folder.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/open_file.hpp"
#include "tools/cli/private_file.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <optional>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

using wanted_part = folders::byte_range;

/// Where a file is written until it is complete.
struct target {
  std::string name = {}; ///< empty: standard output
  fs::path partial = {}; ///< renamed at the end; empty: the target is no regular file
  open_file to = {};
  std::uint64_t size = 0;          ///< bytes that are there
  std::optional<file_access> old = {}; ///< of the file that is replaced; empty: there is none
  bool has_reader = true;          ///< false: a pipe that nobody reads any more
};

unexpected<explained> cannot_write(const std::string& name) {
  const auto* const why = std::strerror(errno);
  return unexpected(
    explained{fmt::format("{} cannot be written: {}", name.empty() ? "standard output" : name, why)});
}

/// The last part of a name that a stranger has chosen, or the address.
std::string own_name(const remote_file& about) {
  const auto last = fs::path{about.name}.filename().string();
  return last.empty() || (last.front() == '.' && !about.kind) ? about.address : last;
}

/// The open file that a name stands for. A shell passes >(command) as /dev/fd/N. Opening such a name again
/// would fail for a socket, and write over the beginning of a log that was opened to append to it.
std::optional<int> descriptor_in(std::string_view name) {
  if (name == "-" || name == "/dev/stdout")
    return STDOUT_FILENO;
  if (name == "/dev/stderr")
    return STDERR_FILENO;
  for (const std::string_view folder : {"/dev/fd/", "/proc/self/fd/"}) {
    if (!name.starts_with(folder))
      continue;
    int number = -1;
    const auto* const end = name.data() + name.size();
    const auto [read, failed] = std::from_chars(name.data() + folder.size(), end, number);
    if (failed == std::errc{} && read == end && number >= 0)
      return number;
  }
  return std::nullopt;
}

/// A name that a stranger has chosen never stands for a file that exists.
expected<std::string, explained> choose_name(const file_options& options, const remote_file& about) {
  try {
    if (options.file.empty() || fs::is_directory(options.file)) {
      const auto name = fs::path{options.file} / own_name(about);
      if (fs::exists(fs::symlink_status(name)))
        return unexpected(explained{name.string() + " exists already (choose another name with -o)"});
      return name.string();
    }
    const bool is_link = fs::is_symlink(options.file) && fs::exists(options.file);
    return is_link ? fs::canonical(options.file).string() : options.file;
  } catch (const fs::filesystem_error& failed) { // the name is too long, or its folder may not be read
    return unexpected(
      explained{fmt::format("{} cannot be written: {}", failed.path1().string(), failed.code().message())});
  }
}

/// Opens a file for a single `get`. Another one may have finished and renamed it before it is locked here, so
/// its name is looked up again. As everybody can guess the name, a link there may be a trap.
expected<open_file, explained> open_alone(const std::string& name, mode_t mode) {
  constexpr int tries_max = 10;
  for (int tries = 0; tries < tries_max; ++tries) {
    open_file made{::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_APPEND | O_NOFOLLOW, mode)};
    struct stat locked {};
    struct stat named {};
    if (!made)
      return cannot_write(name);
    if (::flock(made.get(), LOCK_EX | LOCK_NB) != 0)
      break;
    if (::fstat(made.get(), &locked) != 0)
      return cannot_write(name);
    if (::stat(name.c_str(), &named) == 0 && named.st_dev == locked.st_dev && named.st_ino == locked.st_ino)
      return made;
  }
  return unexpected(explained{"another get writes to " + name});
}

/// Nothing if the content goes to a file of its own.
std::optional<int> descriptor_for(const file_options& options) {
  const bool is_piped = options.file.empty() && !options.json && ::isatty(STDOUT_FILENO) == 0;
  return is_piped ? STDOUT_FILENO : descriptor_in(options.file);
}

/// Opens what an interrupted `get` has left, or a new file. A part of a file always begins anew, as its bytes
/// cannot be checked. So does a private file, whose address says nothing about them.
expected<target, explained> open_target(const file_options& options, const remote_file& about,
                                        bool is_whole) {
  target made{options.file};
  if (const auto number = descriptor_for(options)) {
    if (::fcntl(*number, F_GETFD) < 0) // otherwise a connection to the node could get this number
      return cannot_write(options.file);
    if (*number == STDOUT_FILENO)
      made.name.clear();
    made.to = open_file{*number};
    return made;
  }
  auto name = choose_name(options, about);
  if (!name)
    return unexpected(name.error());
  made.name = *std::move(name);
  struct stat known {};
  const bool is_there = ::stat(made.name.c_str(), &known) == 0;
  if (is_there && !S_ISREG(known.st_mode)) { // a device or a pipe
    made.to = open_file{::open(made.name.c_str(), O_WRONLY | O_CLOEXEC)};
    return made.to ? expected<target, explained>{std::move(made)} : cannot_write(made.name);
  }
  if (is_there)
    made.old = access_of(made.name);
  const fs::path last{made.name};
  made.partial =
    last.parent_path() / fmt::format("{}.{}.part", last.filename().string().substr(0, 200),
                                     is_whole ? about.address.substr(about.address.size() - 8) : "range");
  // In place of another file it is private until it is complete, as it does not have that one's group yet.
  auto partial = open_alone(made.partial.string(), made.old                              ? 0600
                                                   : about.kind == "program" && is_whole ? 0777
                                                                                         : 0666);
  if (!partial)
    return unexpected(partial.error());
  made.to = *std::move(partial);
  if (made.old)
    ::fchmod(made.to.get(), 0600); // an earlier get may have made it before there was a file to replace
  if (((!is_whole || about.root.empty()) && ::ftruncate(made.to.get(), 0) != 0) ||
      ::fstat(made.to.get(), &known) != 0)
    return cannot_write(made.partial);
  made.size = static_cast<std::uint64_t>(known.st_size);
  return made;
}

expected<void, explained> write_to(target& what, std::string_view piece) {
  while (!piece.empty()) {
    const auto done = ::write(what.to.get(), piece.data(), piece.size());
    if (done < 0 && errno == EINTR)
      continue;
    if (done < 0) {
      what.has_reader = errno != EPIPE;
      return cannot_write(what.name);
    }
    piece.remove_prefix(static_cast<std::size_t>(done));
    what.size += static_cast<std::uint64_t>(done);
  }
  return {};
}

/// Whether the file has this address. What an earlier `get` has left may have been changed.
bool is_intact(const target& what, const remote_file& about) {
  content_root root{about.in_overlay, about.parity};
  return root.add_from(what.to.get(), what.size) &&
         to_hex(about.kind ? root.finish_entry() : root.finish()) == about.root;
}

/// Copies the complete content into the old file, which so keeps all that decides who may use it. Unlike
/// renaming, this can stop halfway, so the partial file stays until the end.
expected<void, explained> write_over(const target& made) {
  const open_file old{::open(made.name.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)};
  const auto failure = [&made](const char* what) {
    const auto* const why = std::strerror(errno);
    return unexpected(explained{
      fmt::format("{} {}: {} (the content is in {})", made.name, what, why, made.partial.string())});
  };
  if (!old)
    return failure(
      "is unchanged, as a new file cannot get its owner, group and permissions, and it cannot be "
      "written");
  const auto size = static_cast<off_t>(made.size);
  if (size > 0 && ::fallocate(old.get(), FALLOC_FL_KEEP_SIZE, 0, size) != 0 &&
      (errno == ENOSPC || errno == EDQUOT))
    return failure("is unchanged");
  for (off_t at = 0; at < size;)
    if (::sendfile(old.get(), made.to.get(), &at, static_cast<std::size_t>(size - at)) <= 0)
      return failure("is only partly written");
  if (::ftruncate(old.get(), size) != 0 || (::fsync(old.get()) != 0 && errno != EINVAL))
    return failure("is only partly written");
  std::error_code ignored;
  fs::remove(made.partial, ignored);
  return {};
}

/// Gives a complete file its name.
expected<void, explained> finish(const remote_file& about, const wanted_part& part, const target& made,
                                 bool is_resumed, progress_line& shown) {
  std::error_code failed;
  if (is_resumed)
    shown.say("checking the whole file");
  if (made.size != part.size || (is_resumed && !is_intact(made, about))) {
    fs::remove(made.partial, failed);
    return unexpected(
      explained{made.partial.string() + " was damaged, and is removed now (run the same command again)"});
  }
  if (!made.old && fs::exists(made.name, failed))
    return unexpected(explained{fmt::format("{} was made by somebody else meanwhile: the content is in {}",
                                            made.name, made.partial.string())});
  shown.say("writing it to the disk");
  if (made.old) {
    // A download can take long, so the old file is looked at again.
    const auto given = give_access(made.to.get(), access_of(made.name).value_or(*made.old));
    if (!given.is_same)
      return write_over(made);
    for (const auto& name : given.lost) {
      shown.end();
      complain(
        fmt::format("get: {} loses its attribute {}, which cannot be copied", made.name, printable(name)));
    }
  }
  // Otherwise a crash could leave an empty file in place of the old one. Network file systems also report a
  // full disk only now.
  if (::fsync(made.to.get()) != 0 && errno != EINVAL) { // EINVAL: the file system cannot do it
    const auto error = cannot_write(made.partial);
    fs::remove(made.partial, failed); // it may read well, although the disk has something else
    return error;
  }
  fs::rename(made.partial, made.name, failed);
  if (failed)
    return unexpected(explained{
      fmt::format("{} cannot be renamed to {}: {}", made.partial.string(), made.name, failed.message())});
  // EACCES: one may write to a folder without the right to open it.
  if (const int error = store::sync_folder(fs::absolute(made.name).parent_path());
      error != 0 && error != EINVAL && error != EACCES)
    return unexpected(
      explained{fmt::format("{} cannot be written: {}", made.name, store::error_text(error))});
  return {};
}

/// Whether the file has turned out to be a folder. Only its content tells that of a bare address.
bool is_listing(const remote_file& about, const target& got) {
  std::string start(folders::listing_head.size(), '\0');
  return !about.kind && !got.partial.empty() && got.size == about.size &&
         about.size <= folders::listing_size_max &&
         ::pread(got.to.get(), start.data(), start.size(), 0) > 0 && start == folders::listing_head;
}

int get_as_folder(const file_options& options, const remote_file& about) {
  return get_folder(options, about.kind ? about.path : "/files/" + about.address,
                    folders::file_address::parse(about.address).value(),
                    options.file.empty() ? own_name(about) : options.file);
}

/// Downloads what is missing, and tells the user what happens.
expected<void, explained> complete(const file_options& options, const remote_file& about,
                                   const wanted_part& part, target& into, const private_file* sealed) {
  const bool is_resumed = into.size > 0;
  if (is_resumed && !options.json)
    complain(fmt::format("get: goes on from {}, where an earlier get has stopped", size_text(into.size)));
  progress_line shown{options.json ? "" : "get", part.size};
  const bool can_resume = !into.partial.empty() && part.size == about.size && sealed == nullptr;
  const interruption told{[can_resume, partial = into.partial] {
    std::error_code failed;
    const auto size = can_resume ? fs::file_size(partial, failed) : 0;
    return failed || size == 0
             ? std::string{"get: interrupted"}
             : fmt::format("get: interrupted (the same command goes on from {})", size_text(size));
  }};
  const auto write = [&into](std::string_view piece) { return write_to(into, piece); };
  const auto done = sealed != nullptr
                      ? sealed->read({sealed->found().own.first + part.first, part.size}, write, shown)
                      : download_range(options, about, part, into.size, write, shown);
  return done && !into.partial.empty() && !is_listing(about, into)
           ? finish(about, part, into, is_resumed, shown)
           : done;
}

/// `sealed` is null unless the file is private.
int get_file(const file_options& options, const remote_file& about, const private_file* sealed) {
  if (options.offset > about.size)
    return fail("get", fmt::format("the file has only {} bytes", about.size));
  const auto rest = about.size - options.offset;
  const wanted_part part{options.offset, std::min(options.length.value_or(rest), rest)};
  const bool may_be_folder = part.size == about.size && !descriptor_for(options);
  if (may_be_folder && about.kind == "folder")
    return get_as_folder(options, about);
  auto into = open_target(options, about, part.size == about.size);
  if (!into && may_be_folder && !about.kind) // a folder can have targets that a file cannot have
    if (const auto told = ask_path(options, options.cid); told && json::parse(*told).at("kind") == "folder")
      return get_as_folder(options, about);
  if (!into)
    return fail("get", into.error().text);
  if (const auto done = complete(options, about, part, *into, sealed); !done)
    return into->has_reader ? fail("get", done.error().text) : exit_ok;
  if (into->partial.empty())
    return exit_ok;
  if (is_listing(about, *into)) {
    ::unlink(into->partial.c_str());
    return get_as_folder(options, about);
  }
  if (options.json)
    std::cout << json::serialize(with_paid(options, {{"file", into->name}, {"size", part.size}})) << '\n';
  else
    std::cout << fmt::format("{} ({})\n", into->name, size_text(part.size));
  return exit_ok;
}

int get_private(const file_options& options, const private_file& sealed) {
  const auto& found = sealed.found();
  auto about = sealed.stored();
  about.root.clear();
  about.size = found.own.size;
  about.kind = name_of(found.kind);
  // Unless the user has typed the name, a stranger may have chosen it.
  about.name = found.name.starts_with('.') && !options.cid.contains("/" + found.name) ? "" : found.name;
  if (found.kind == folders::entry_kind::link)
    return fail("get", "this is a link, which a private path does not follow (get the folder that it is in)");
  if (!found.is_folder())
    return get_file(options, about, &sealed);
  if (options.offset > 0 || options.length || descriptor_for(options))
    return fail("get", "this is a folder (name a file in it as ADDRESS/PATH, or a new folder with -o)");
  return get_folder(options, "", folders::file_address::parse(about.address).value(),
                    options.file.empty() ? own_name(about) : options.file, &sealed);
}

} // namespace

int run_get(const file_options& options) {
  if (folders::is_private(options.cid)) {
    ::umask(::umask(0) | S_IRWXG | S_IRWXO); // Other users of this machine must not read the content either.
    const auto sealed = private_file::open(options);
    return sealed ? get_private(options, *sealed) : fail("get", sealed.error().text);
  }
  const auto about = find_file(options, options.cid);
  return about ? get_file(options, *about, nullptr) : fail("get", about.error().text);
}

} // namespace troupe::cli
