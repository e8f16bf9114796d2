// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/packs.hpp"

#include "actors/folders/link_check.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/codec/folder_pack.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <deque>

namespace troupe::folders {
namespace {

/// A line of the pack. Without a name, it is the end of a folder.
struct scanned {
  std::string name = {};
  entry_kind kind = entry_kind::folder;
  std::uint64_t size = 0;
  std::pair<std::int64_t, std::int64_t> changed = {};
  std::string target = {}; ///< Only for a link.

  static scanned of(const std::string& name, const struct stat& status) {
    if (S_ISDIR(status.st_mode))
      return {name};
    return {name,
            (status.st_mode & S_IXUSR) != 0 ? entry_kind::program : entry_kind::file,
            static_cast<std::uint64_t>(status.st_size),
            {status.st_mtim.tv_sec, status.st_mtim.tv_nsec}};
  }
  std::string line() const {
    return name.empty() ? std::string{pack_end} : line_of({kind, size, {}, name}, {});
  }
  friend bool operator==(const scanned&, const scanned&) = default;
};

store::unique_fd open_in(const store::unique_fd& folder, const std::string& name, bool follows_links) {
  return store::unique_fd{::openat(folder.get(), name.c_str(),
                                   O_RDONLY | O_NONBLOCK | O_CLOEXEC | (follows_links ? 0 : O_NOFOLLOW))};
}

bool matches(std::string_view pattern, const std::filesystem::path& within) {
  while (pattern.ends_with('/'))
    pattern.remove_suffix(1);
  const auto text = pattern.find('/') == std::string_view::npos ? within.filename() : within;
  while (pattern.starts_with('/') || pattern.starts_with("./"))
    pattern.remove_prefix(1);
  return ::fnmatch(std::string{pattern}.c_str(), text.c_str(), FNM_PATHNAME) == 0;
}

std::string cannot_read() {
  return "cannot be read: " + store::error_text(errno);
}

/// Sorted. The error completes "PATH ..".
expected<std::vector<std::string>, std::string> names_in(const store::unique_fd& folder) {
  dirent** found = nullptr;
  const int count = folder ? ::scandirat(folder.get(), ".", &found, nullptr, nullptr) : -1;
  if (count < 0)
    return unexpected(cannot_read());
  const auto release = [](void* memory) { std::free(memory); }; // NOLINT(*-no-malloc): scandirat uses malloc
  std::vector<std::string> names;
  for (auto* const next : std::span{found, static_cast<std::size_t>(count)}) {
    if (const std::string_view name{static_cast<const char*>(next->d_name)}; name != "." && name != "..")
      names.emplace_back(name);
    release(next);
  }
  release(static_cast<void*>(found));
  std::ranges::sort(names);
  return names;
}

struct directory_scan {
  static constexpr std::size_t told_max = 20; // problems

  std::filesystem::path root;
  const directory_options* options;
  std::deque<scanned> lines = {};
  std::uint64_t entries = 0;
  std::size_t problems = 0;
  std::string told = {};
  std::vector<std::pair<dev_t, ino_t>> open_folders = {};
  std::string start = std::string(screened_bytes, '\0'); ///< Takes the start of each file.
  bool has_secrets = false;

  // All paths are those within `root`.

  void refuse(const std::filesystem::path& path, const std::string& why) {
    if (++problems <= told_max)
      told += fmt::format("\n  {} {}", printable((path.empty() ? root : root / path).string()), why);
  }

  bool leaves_out(const std::filesystem::path& path) const {
    if (std::ranges::any_of(options->excluded, [&](const auto& each) { return matches(each, path); }))
      return true;
    if (options->takes_hidden || !is_hidden(path.filename().native()))
      return false;
    if (options->warn_of)
      options->warn_of(root / path);
    return true;
  }

  std::optional<std::string_view> start_of(const store::unique_fd& file) {
    const auto size = ::pread(file.get(), start.data(), start.size(), 0);
    return size < 0 ? std::nullopt
                    : std::optional{std::string_view{start.data(), static_cast<std::size_t>(size)}};
  }

  /// Returns false if the file cannot be read.
  bool screen(const store::unique_fd& file, const std::filesystem::path& path) {
    if (!file || options->takes_secrets)
      return bool{file};
    const auto text = start_of(file);
    if (const auto found = text ? secret_in(*text) : std::nullopt) {
      has_secrets = true;
      *found == secret::private_key ? refuse(path, "has a private key")
                                    : refuse(path.parent_path(), "is a data directory");
    }
    return text.has_value();
  }

  /// The files of a store lie below the one that marks their data directory.
  void screen_parents(const std::filesystem::path& of) {
    std::error_code ignored;
    for (auto folder = std::filesystem::canonical(of, ignored); folder.has_relative_path();) {
      folder = folder.parent_path();
      if (secret_in(start_of(open_in({}, folder / "format", true)).value_or("")) == secret::data_directory) {
        has_secrets = true;
        return refuse({}, "is within the data directory " + printable(folder.string()));
      }
    }
  }

  void add_folder(const store::unique_fd& folder, const std::filesystem::path& path) {
    auto names = names_in(folder);
    struct stat status{};
    if (!names || ::fstat(folder.get(), &status) != 0)
      return refuse(path, names ? cannot_read() : names.error());
    if (std::ranges::count(open_folders, std::pair{status.st_dev, status.st_ino}) > 0)
      return refuse(path, "leads back to a folder that it is in (leave it out with --exclude)");
    std::erase_if(*names, [&](const std::string& name) { return leaves_out(path / name); });
    if (const auto fits = check_limits(open_folders.size() + 1, entries += names->size()); !fits)
      return refuse(path, "is too much: " + fits.error().text);
    open_folders.emplace_back(status.st_dev, status.st_ino);
    for (const auto& name : *names)
      add_entry(folder, name, path / name);
    open_folders.pop_back();
    lines.emplace_back();
  }

  void add_entry(const store::unique_fd& folder, const std::string& name, const std::filesystem::path& path) {
    const bool follows = options->follows_links;
    struct stat status{};
    if (const auto valid = check_name(name); !valid)
      refuse(path, "has a name that " + valid.error().text);
    else if (::fstatat(folder.get(), name.c_str(), &status, follows ? 0 : AT_SYMLINK_NOFOLLOW) != 0 ||
             (S_ISREG(status.st_mode) && !screen(open_in(folder, name, follows), path)))
      refuse(path, follows && errno == ENOENT ? "is a link that leads nowhere" : cannot_read());
    else if (S_ISLNK(status.st_mode))
      add_link(folder, name, path);
    else if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode))
      refuse(path, "is a device, pipe or socket");
    else if (lines.emplace_back(scanned::of(name, status)).kind == entry_kind::folder)
      add_folder(open_in(folder, name, follows), path);
  }

  void add_link(const store::unique_fd& folder, const std::string& name, const std::filesystem::path& path) {
    std::string target(link_size_max + 1, '\0');
    const auto size = ::readlinkat(folder.get(), name.c_str(), target.data(), target.size());
    if (size < 0)
      return refuse(path, cannot_read());
    target = target.substr(0, static_cast<std::size_t>(size));
    lines.push_back({name, entry_kind::link, target.size(), {}, target});
  }

  void check_links() {
    if (!std::ranges::contains(lines, entry_kind::link, &scanned::kind))
      return;
    link_map entries;
    std::filesystem::path folder;
    for (const auto& line : lines) {
      if (line.name.empty()) {
        folder = folder.parent_path();
        continue;
      }
      entries[folder / line.name] = {line.kind, line.target};
      if (line.kind == entry_kind::folder)
        folder /= line.name;
    }
    for (const auto& [path, one] : entries)
      if (const auto works =
            one.kind == entry_kind::link ? check_link(entries, path) : expected<void, explained>{};
          !works)
        refuse(path, "is a link that " + works.error().text);
  }
};

class directory_pack final : public http_body {
public:
  directory_pack(store::unique_fd root, const std::string& path, std::deque<scanned> lines,
                 std::uint64_t size, bool follows_links)
    : lines_(std::move(lines)), size_(size), follows_links_(follows_links) {
    open_.emplace_back(path, std::move(root));
  }
  std::optional<std::uint64_t> known_size() const override { return size_; }
  void next(taker take) override {
    std::string piece;
    piece.reserve(piece_size + 2 * entry_name_max);
    while (!lines_.empty() && piece.size() < piece_size)
      if (const auto why = left_ ? read_file(*left_, piece) : begin_line(piece); !why.empty()) {
        std::filesystem::path path;
        for (const auto& [name, file] : open_)
          path /= name;
        return take(unexpected(explained{fmt::format("{} {}", printable(path.string()), why)}));
      }
    take(std::move(piece));
  }

private:
  static constexpr std::size_t piece_size = 1U << 18U;

  // Both return an error that completes "PATH ..", or "".

  std::string begin_line(std::string& piece) {
    const auto& line = lines_.front();
    piece.append(line.line()).append(line.target);
    if (line.name.empty())
      open_.pop_back();
    else if (line.kind != entry_kind::link &&
             !open_.emplace_back(line.name, open_in(open_.back().second, line.name, follows_links_)).second)
      return cannot_read();
    if (line.kind == entry_kind::folder || line.kind == entry_kind::link)
      lines_.pop_front();
    else
      left_ = line.size;
    return {};
  }

  std::string read_file(std::uint64_t left, std::string& piece) {
    const int file = open_.back().second.get();
    const auto before = piece.size();
    piece.resize(before + std::min<std::uint64_t>(left + 1, piece_size - before)); // one more shows growth
    const auto got = ::read(file, &piece[before], piece.size() - before);
    const auto count = static_cast<std::size_t>(std::max<ssize_t>(got, 0));
    piece.resize(before + count);
    if (got < 0)
      return errno == EINTR ? "" : cannot_read();
    left_ = left - count;
    if (count > 0 && count < left)
      return {};
    struct stat status{};
    if (count != left || ::fstat(file, &status) != 0 ||
        scanned::of(lines_.front().name, status) != lines_.front())
      return "was changed meanwhile (try again when it is complete)";
    left_.reset();
    open_.pop_back();
    lines_.pop_front();
    return {};
  }

  std::deque<scanned> lines_;
  std::uint64_t size_;
  bool follows_links_;
  std::vector<std::pair<std::string, store::unique_fd>> open_; // folders, and then perhaps a file
  std::optional<std::uint64_t> left_;                          // bytes of that file
};

void pack_into(std::string& pack, const std::map<std::string_view, std::string_view>& files) {
  std::map<std::pair<std::string_view, bool>, std::map<std::string_view, std::string_view>> entries;
  for (const auto& [path, content] : files)
    if (const auto slash = path.find('/'); !path.empty())
      entries[{path.substr(0, slash), slash != std::string_view::npos}][path.substr(slash + 1)] = content;
  for (const auto& [key, within] : entries) {
    const auto& [name, is_folder] = key;
    const auto content = is_folder ? "" : within.begin()->second;
    if (const auto valid = check_name(name); !valid)
      pack += fmt::format("{}the name \"{}\" {}\n", pack_error, printable(name), valid.error().text);
    pack
      .append(
        scanned{std::string{name}, is_folder ? entry_kind::folder : entry_kind::file, content.size()}.line())
      .append(content);
    if (is_folder)
      pack_into(pack, within);
  }
  pack += pack_end;
}

} // namespace

std::shared_ptr<http_body> pack_of_files(const std::map<std::string, std::string>& files) {
  std::string pack;
  pack_into(pack, {files.begin(), files.end()});
  return whole_body(std::move(pack));
}

expected<std::shared_ptr<http_body>, explained>
pack_of_directory(const std::filesystem::path& directory, store_kind, const directory_options& options) {
  std::error_code unknown;
  const bool is_file = options.is_site && std::filesystem::is_regular_file(directory, unknown);
  auto how = options;
  how.follows_links = options.follows_links || is_file;
  directory_scan scan{is_file ? directory.parent_path() : directory, &how};
  store::unique_fd root{
    ::open(is_file ? (scan.root / ".").c_str() : directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!options.takes_secrets)
    scan.screen_parents(directory);
  if (is_file) {
    scan.add_entry(root, directory.filename(), directory.filename());
    scan.lines.emplace_back();
  } else {
    scan.add_folder(root, {});
  }
  if (options.is_site && scan.problems == 0)
    scan.check_links();
  if (options.is_site && scan.problems == 0 && std::ranges::none_of(scan.lines, &scanned::size))
    return unexpected(explained{"the folder is empty: it has no file with any content"});
  if (scan.problems > directory_scan::told_max)
    scan.told += fmt::format("\n  and {} more", scan.problems - directory_scan::told_max);
  if (scan.has_secrets)
    scan.told +=
      "\nKeys and data directories would become public (leave them out with --exclude, or store them "
      "with --secrets; in a program, see directory_options)";
  if (scan.problems > 0)
    return unexpected(explained{"the folder cannot be stored:" + scan.told});
  std::uint64_t size = 0;
  for (const auto& next : scan.lines)
    size += next.line().size() + next.size;
  // The scan has screened it.
  return unscreened(std::make_shared<directory_pack>(std::move(root), scan.root.string(),
                                                     std::move(scan.lines), size, how.follows_links));
}

} // namespace troupe::folders
