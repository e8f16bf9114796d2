// SPDX-License-Identifier: BSD-3-Clause
// `troupe get`: a file or a part of it, through a running node. Goes on with an interrupted download.
#include "actors/store/posix_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/manifest.hpp"
#include "messages/coding/block_tree.hpp"
#include "messages/coding/file_tree.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/open_file.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"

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
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr int attempts_max = 5;                // in a row without progress
constexpr std::chrono::seconds find_limit{12}; // a node looks for a file for less than 10 s
constexpr std::chrono::seconds data_limit{95}; // without any data; a node waits for a part for up to 90 s

/// What the node has told about a file.
struct remote_file {
  std::string address;
  bool in_overlay;       ///< otherwise it is one of the block exchange
  std::string path;      ///< of the API
  std::string root;      ///< of the tree that proves its content, in hex
  std::string name = {}; ///< chosen by a stranger; files of the overlay have none
  std::uint64_t size = 0;
};

/// The size of the body that an answer to HEAD leaves out.
std::uint64_t size_in(const http_response& answer) {
  for (const auto& [name, value] : answer.headers)
    if (name == "content-length")
      return std::strtoull(value.c_str(), nullptr, 10);
  return 0;
}

expected<remote_file, explained> find_file(const file_options& options) {
  const auto digits = from_hex(options.cid);
  const bool in_overlay = digits && digits->size() == sizeof(digest);
  if (!in_overlay && !options.cid.starts_with("zDv"))
    return unexpected(no_address(options.cid));
  const auto address = in_overlay ? to_hex(*digits) : options.cid;
  remote_file made{address, in_overlay, (in_overlay ? "/chunks/" : "/blocks/") + address, address};
  // The answer has no content, which may need a long time. With HEAD, a refusal would have no text, either.
  http_request first{"GET", made.path};
  first.headers = {{"If-None-Match", "*"}};
  const auto found = transfer(options, first, find_limit);
  if (!found)
    return unexpected(found.error());
  if (found->status != 304)
    return unexpected(explained{in_overlay ? chunks_refusal(options, *found) : refusal(*found)});
  if (in_overlay) {
    const auto head = transfer(options, {"HEAD", made.path}, find_limit);
    if (!head)
      return unexpected(head.error());
    if (head->status != 200)
      return unexpected(explained{refusal(*head)});
    made.size = size_in(*head);
    return made;
  }
  const auto told = ask_node(options, "GET", made.path + "/status");
  if (!told)
    return unexpected(told.error());
  const auto about = json::parse(*told).as_object();
  made.root = text_in(about, "tree");
  made.name = text_in(about, "name");
  made.size = about.at("size").to_number<std::uint64_t>();
  return made;
}

/// The bytes that the user wants.
struct wanted_part {
  std::uint64_t first;
  std::uint64_t size;
};

/// Where a file is written until it is complete.
struct target {
  std::string name = {}; ///< empty: standard output
  fs::path partial = {}; ///< renamed at the end; empty: the target is no regular file
  open_file to = {};
  std::uint64_t size = 0;          ///< bytes that are there
  std::optional<mode_t> mode = {}; ///< of the file that is replaced; empty: there is none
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
  return last.empty() || last.front() == '.' ? about.address : last;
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

/// Opens what an interrupted `get` has left, or a new file. A part of a file always begins anew, as its bytes
/// cannot be checked.
expected<target, explained> open_target(const file_options& options, const remote_file& about,
                                        bool is_whole) {
  target made{options.file};
  const bool is_piped = options.file.empty() && !options.json && ::isatty(STDOUT_FILENO) == 0;
  if (const auto number = is_piped ? STDOUT_FILENO : descriptor_in(options.file)) {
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
    made.mode = known.st_mode & 0777;
  const fs::path last{made.name};
  made.partial =
    last.parent_path() / fmt::format("{}.{}.part", last.filename().string().substr(0, 200),
                                     is_whole ? about.address.substr(about.address.size() - 8) : "range");
  // It must be writable to go on later, even if the file that it replaces is not.
  auto partial = open_alone(made.partial.string(), made.mode.value_or(0666) | 0600);
  if (!partial)
    return unexpected(partial.error());
  made.to = *std::move(partial);
  if ((!is_whole && ::ftruncate(made.to.get(), 0) != 0) || ::fstat(made.to.get(), &known) != 0)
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

/// Asks for what is missing until everything is there.
expected<void, explained> download(const file_options& options, const remote_file& about,
                                   const wanted_part& part, target& into, progress_line& shown) {
  shown.skip(into.size);
  for (int attempt = 0; into.size < part.size;) {
    const auto before = into.size;
    http_request request{"GET", about.path};
    request.headers = {
      {"Range", fmt::format("bytes={}-{}", part.first + before, part.first + part.size - 1)}};
    bool is_full = false; // the target cannot be written
    const auto answer =
      transfer(options, request, data_limit,
               [&](const http_response&, std::string_view piece) -> expected<void, explained> {
                 shown.add(piece.size());
                 const auto written = write_to(into, piece);
                 is_full = !written;
                 return written;
               });
    if (is_full)
      return unexpected(answer.error());
    const auto why = answer ? refusal(*answer) : answer.error().text;
    // The file was found before. A node that has just started again may not have met its peers yet.
    if (answer && answer->status != 206 && answer->status != 404)
      return unexpected(explained{why});
    attempt = into.size > before ? 0 : attempt + 1;
    if (attempt == attempts_max)
      return unexpected(explained{
        fmt::format("{} of {} have come, and nothing more: {} (run the same command again to go on)",
                    size_text(into.size), size_text(part.size), why)});
    if (into.size < part.size) {
      shown.say("waiting for the rest");
      pause(std::chrono::seconds{attempt}); // the node may start again
    }
  }
  return {};
}

/// Whether the file has this address. What an earlier `get` has left may have been changed.
bool is_intact(const target& what, const remote_file& about) {
  std::vector<digest> leaves;
  chunks::file_splitter chunks{[](const digest&, const bytes&) {}};
  std::string block(blocks::block_size, '\0');
  for (std::uint64_t at = 0; at < what.size; at += block.size()) {
    const auto got = ::pread(what.to.get(), block.data(), block.size(), static_cast<off_t>(at));
    if (got <= 0)
      return false;
    const auto data = as_bytes(std::string_view{block}.substr(0, static_cast<std::size_t>(got)));
    if (about.in_overlay)
      chunks.add(data);
    else
      leaves.push_back(blocks::hash_block(data));
  }
  const auto root = about.in_overlay ? chunks.finish() : blocks::block_tree{std::move(leaves)}.root();
  return to_hex(root) == about.root;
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
  if (!made.mode && fs::exists(made.name, failed))
    return unexpected(explained{fmt::format("{} was made by somebody else meanwhile: the content is in {}",
                                            made.name, made.partial.string())});
  if (made.mode)
    ::fchmod(made.to.get(), *made.mode); // only fails where files have no modes
  // Otherwise a crash could leave an empty file in place of the old one. Network file systems also report a
  // full disk only now.
  shown.say("writing it to the disk");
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

/// Downloads what is missing, and tells the user what happens.
expected<void, explained> complete(const file_options& options, const remote_file& about,
                                   const wanted_part& part, target& into) {
  const bool is_resumed = into.size > 0;
  if (is_resumed && !options.json)
    complain(fmt::format("get: goes on from {}, where an earlier get has stopped", size_text(into.size)));
  progress_line shown{options.json ? "" : "get", part.size};
  const bool can_resume = !into.partial.empty() && part.size == about.size;
  const interruption told{[can_resume, partial = into.partial] {
    std::error_code failed;
    const auto size = can_resume ? fs::file_size(partial, failed) : 0;
    return failed || size == 0
             ? std::string{"get: interrupted"}
             : fmt::format("get: interrupted (the same command goes on from {})", size_text(size));
  }};
  const auto done = download(options, about, part, into, shown);
  return done && !into.partial.empty() ? finish(about, part, into, is_resumed, shown) : done;
}

} // namespace

int run_get(const file_options& options) {
  const auto about = find_file(options);
  if (!about)
    return fail("get", about.error().text);
  if (options.offset > about->size)
    return fail("get", fmt::format("the file has only {} bytes", about->size));
  const auto rest = about->size - options.offset;
  const wanted_part part{options.offset, std::min(options.length.value_or(rest), rest)};
  auto into = open_target(options, *about, part.size == about->size);
  if (!into)
    return fail("get", into.error().text);
  if (const auto done = complete(options, *about, part, *into); !done)
    return into->has_reader ? fail("get", done.error().text) : exit_ok;
  if (into->partial.empty())
    return exit_ok;
  if (options.json)
    std::cout << json::serialize(json::object{{"file", into->name}, {"size", part.size}}) << '\n';
  else
    std::cout << fmt::format("{} ({})\n", into->name, size_text(part.size));
  return exit_ok;
}

} // namespace troupe::cli
