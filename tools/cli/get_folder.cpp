// SPDX-License-Identifier: BSD-3-Clause
// It goes through the folder twice. First it reads only the listings, to see that all is valid and fits on
// the disk, and how far an earlier get has come. Then it writes. Every entry is opened from its own folder,
// and never through a link.
#include "tools/cli/get_folder.hpp"

#include "actors/store/files/packed_folder.hpp"
#include "actors/store/posix_file.hpp"
#include "tools/cli/content_root.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/open_file.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <iostream>

namespace troupe::cli {
namespace {

using folders::pack_result;

constexpr auto lost_and_found = "lost+found";

open_file open_entry(const open_file& folder, const std::string& name, int flags, mode_t mode = 0) {
  return open_file{::openat(folder.get(), name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, mode)};
}

/// Nothing unless it is a regular file with no other name, which could be outside of the target.
std::optional<std::uint64_t> own_size(const open_file& file) {
  struct stat status{};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink > 1)
    return std::nullopt;
  return status.st_size;
}

/// A new file system has this folder, which a user cannot tell from an empty one, and should not delete.
bool has_only_lost_and_found(const std::filesystem::path& folder) {
  std::error_code failed;
  for (std::filesystem::directory_iterator at{folder, failed};
       !failed && at != std::filesystem::directory_iterator{}; at.increment(failed))
    if (at->path().filename() != lost_and_found || at->is_symlink(failed) || !at->is_directory(failed))
      return false;
  return !failed;
}

struct folder_job {
  const file_options* options;
  std::string path; ///< in the API
  folders::file_address address;
  std::filesystem::path target;
  const private_file* sealed; ///< Such a folder is always written from its start.
  open_file root = {};
  open_file marker = {};
  bool is_resumed = false;
  std::uint64_t done = 0;  ///< bytes of content that are written, in the order of the pack
  std::uint8_t parity = 0; ///< of the latest file that was checked

  digest surveyed = {}; ///< see note_line()

  /// It is in the target until the folder is complete. No listing can have its own address in it.
  std::string marker_name() const {
    const auto subfolder = sealed != nullptr ? fmt::format("-{}", sealed->found().pack.first) : "";
    return ".troupe-" + address.text() + subfolder + ".part";
  }

  /// The listings and the pack of a private folder are two texts, which its author could make differ.
  void note_line(digest& lines, const folders::entry& next) const {
    if (sealed != nullptr)
      lines = sha256({lines, as_bytes(line_of({next.kind, next.size, {}, next.name}, address.store))});
  }

  unexpected<explained> unwritable(const std::string& entry = "") const {
    const auto why = store::error_text(errno);
    return unexpected(explained{fmt::format("{} cannot be written: {}", (target / entry).string(), why)});
  }

  bool has_link(const open_file& folder, const folders::entry& wanted) const {
    std::string found(wanted.size + 1, '\0');
    content_root hashed{address.store == folders::store_kind::overlay};
    if (std::cmp_not_equal(::readlinkat(folder.get(), wanted.name.c_str(), found.data(), found.size()),
                           wanted.size))
      return false;
    hashed.add(as_bytes(found).first(wanted.size));
    return hashed.finish_entry() == wanted.hash;
  }

  bool has_content(const open_file& file, const folders::entry& wanted) {
    const bool in_overlay = address.store == folders::store_kind::overlay;
    const auto matches = [&] {
      content_root hashed{in_overlay, wanted.size > chunks::chunk_size ? parity : std::uint8_t{0}};
      return hashed.add_from(file.get(), wanted.size) && hashed.finish_entry() == wanted.hash;
    };
    if (matches())
      return true;
    const auto told =
      in_overlay ? ask_path(*options, folders::file_address{address.store, wanted.hash}.text()) : "{}";
    const auto used = number_in(boost::json::parse(told.value_or("{}")).as_object(), "parity").value_or(0);
    return std::exchange(parity, static_cast<std::uint8_t>(used)) != used && matches();
  }
};

/// The first pass.
class folder_survey final : public folders::pack_reader {
public:
  folder_survey(folder_job& job, progress_line& shown)
    : pack_reader(job.address.store, folders::skip_all), job_(&job), shown_(&shown) {
    open_.push_back(open_entry(job.root, ".", O_DIRECTORY));
    auto existing = std::filesystem::absolute(job.target);
    while (::statvfs(existing.c_str(), &disk_) != 0 && existing.has_relative_path())
      existing = existing.parent_path();
  }

  std::uint64_t files = 0;
  std::uint64_t size = 0; ///< bytes

private:
  pack_result begin(const folders::entry& next, std::uint64_t) override {
    job_->note_line(job_->surveyed, next);
    const auto there = open_.back() ? open_entry(open_.back(), next.name, O_RDONLY) : open_file{};
    const auto stored = there ? own_size(there).value_or(0) : 0;
    if (next.is_folder()) {
      open_.emplace_back(there ? ::dup(there.get()) : -1);
    } else {
      const bool may_be_done = job_->sealed == nullptr && job_->done == size;
      if (next.is_link())
        job_->done += may_be_done && job_->has_link(open_.back(), next) ? next.size : 0;
      else if (may_be_done && stored > 0 &&
               (stored < next.size || (stored == next.size && job_->has_content(there, next))))
        job_->done += stored; // a file that is only begun is checked when it is complete
      size += next.size;
      if (++files % 1'000 == 0)
        shown_->show(fmt::format("looking at the folder: {} files", files));
    }
    const auto block = std::max<std::uint64_t>(disk_.f_frsize, 1);
    blocks_ += (next.size - std::min(stored, next.size) + block - 1) / block;
    inodes_ += there ? 0U : 1U;
    // Some file systems tell no limits.
    if ((disk_.f_blocks > 0 && blocks_ > disk_.f_bavail) || (disk_.f_files > 0 && inodes_ > disk_.f_favail) ||
        size > INT64_MAX)
      return unexpected(explained{fmt::format(
        "the folder does not fit on the disk: {} are free, and it needs {} for the first {} files alone",
        size_text(disk_.f_bavail * block), size_text(size), files)});
    return {};
  }
  pack_result content(std::string_view) override { return {}; }
  pack_result end_file(const folders::entry&) override { return {}; }
  pack_result end_folder() override {
    open_.pop_back();
    return {};
  }

  folder_job* job_;
  progress_line* shown_;
  std::vector<open_file> open_; // not open: the folder does not exist yet
  struct statvfs disk_{};
  std::uint64_t blocks_ = 0; // that are needed
  std::uint64_t inodes_ = 0;
};

/// The second pass, from folder_job::done on.
class folder_writer final : public folders::pack_reader {
public:
  folder_writer(folder_job& job, progress_line& shown)
    : pack_reader(job.address.store, job.done), job_(&job), shown_(&shown) {
    open_.push_back(open_entry(job.root, ".", O_DIRECTORY));
  }

  digest lines = {};            ///< see folder_job::note_line()
  bool has_failed_here = false; ///< so asking the node again is of no use
  std::chrono::steady_clock::time_point written_at = std::chrono::steady_clock::now();

private:
  pack_result unwritable() {
    has_failed_here = true;
    if (errno != EEXIST || job_->is_resumed)
      return job_->unwritable(path());
    ::unlinkat(job_->root.get(), job_->marker_name().c_str(),
               0); // the next get would replace the other entry
    return unexpected(
      explained{path() + " exists already (does this disk take capitals and small letters for the same?)"});
  }

  pack_result begin(const folders::entry& next, std::uint64_t skipped) override {
    job_->note_line(lines, next);
    const auto& folder = open_.back();
    is_continued_ = skipped > 0 && skipped < next.size;
    if (job_->is_resumed && skipped == 0) // anything but a folder
      ::unlinkat(folder.get(), next.name.c_str(), 0);
    if (next.is_folder()) {
      const bool may_exist = job_->is_resumed || path() == lost_and_found;
      if (::mkdirat(folder.get(), next.name.c_str(), 0777) != 0 && (errno != EEXIST || !may_exist))
        return unwritable();
      return open_.emplace_back(open_entry(folder, next.name, O_DIRECTORY)) ? pack_result{} : unwritable();
    }
    if (skipped > 0 && !is_continued_)
      return {};
    if (next.is_link()) {
      link_.emplace();
      return {};
    }
    file_ = open_entry(folder, next.name, is_continued_ ? O_RDWR | O_APPEND : O_WRONLY | O_CREAT | O_EXCL,
                       next.kind == folders::entry_kind::program ? 0777 : 0666);
    return file_ ? pack_result{} : unwritable();
  }
  pack_result content(std::string_view piece) override {
    if (link_) {
      link_->append(piece);
      return {};
    }
    errno = store::write_all(file_.get(), as_bytes(piece));
    if (errno != 0)
      return unwritable();
    job_->done += piece.size();
    written_at = std::chrono::steady_clock::now();
    shown_->add(piece.size());
    return {};
  }
  pack_result end_file(const folders::entry& file) override {
    if (link_)
      return make_link(file.name, *std::exchange(link_, std::nullopt));
    const auto written = std::exchange(file_, {});
    if (!is_continued_ || (own_size(written) == file.size && job_->has_content(written, file)))
      return {};
    job_->done -= file.size; // the next attempt writes it anew
    return unexpected(explained{path() + " was damaged"});
  }
  pack_result end_folder() override {
    open_.pop_back();
    return {};
  }

  /// A link only counts as done when it is whole, as nothing can be appended to one.
  pack_result make_link(const std::string& name, const std::string& target) {
    errno = EINVAL;
    if (target.find('\0') != std::string::npos ||
        ::symlinkat(target.c_str(), open_.back().get(), name.c_str()) != 0)
      return unwritable();
    job_->done += target.size();
    shown_->add(target.size());
    return {};
  }

  folder_job* job_;
  progress_line* shown_;
  std::vector<open_file> open_;
  open_file file_;
  std::optional<std::string> link_; // The target of the link that is coming.
  bool is_continued_ = false;
};

pack_result read_private_pack(const private_file& folder, std::uint64_t skipped,
                              folders::pack_reader& reader) {
  progress_line silent{"", 0};
  const auto take = [&reader](std::string_view piece) { return reader.add(piece); };
  const auto done = skipped == folders::skip_all ? folder.outline().and_then(take)
                                                 : folder.read(folder.found().pack, take, silent);
  return done && !reader.is_complete() ? unexpected(explained{"the private folder ends too early"}) : done;
}

pack_result read_pack(const folder_job& job, std::uint64_t skipped, folders::pack_reader& reader) {
  if (job.sealed != nullptr)
    return read_private_pack(*job.sealed, skipped, reader);
  constexpr std::chrono::minutes silence_max{15}; // a node fails by itself if it makes no progress
  const http_request request{"GET", job.path, {{"format", "pack"}, {"skip", std::to_string(skipped)}}};
  const auto answer =
    transfer_patiently(*job.options, request, silence_max,
                       [&](const http_response&, std::string_view piece) { return reader.add(piece); });
  if (!answer)
    return unexpected(answer.error());
  if (!reader.is_complete())
    return unexpected(
      explained{answer->status == 200 ? "the answer of the node ends too early" : refusal(*answer)});
  return {};
}

/// Opens the target if it exists. It must be empty, or be what an earlier get of this folder has left.
pack_result claim_target(folder_job& job, bool creates) {
  if (creates && ::mkdir(job.target.c_str(), 0777) != 0 && errno != EEXIST)
    return job.unwritable();
  job.root = open_file{
    ::open(job.target.c_str(), O_DIRECTORY | O_CLOEXEC | (job.options->file.empty() ? O_NOFOLLOW : 0))};
  if (!job.root)
    return errno == ENOENT && !creates ? pack_result{} : job.unwritable();
  job.marker = open_entry(job.root, job.marker_name(), O_RDWR);
  job.is_resumed = static_cast<bool>(job.marker);
  if (!job.is_resumed && !has_only_lost_and_found(job.target))
    return unexpected(explained{job.target.string() +
                                " is not empty (choose a new or empty folder with -o; if it has a file "
                                ".troupe-ADDRESS.part, get that address to go on)"});
  if (!job.is_resumed && !creates)
    return {};
  if (!job.is_resumed)
    job.marker = open_entry(job.root, job.marker_name(), O_RDWR | O_CREAT, 0666);
  if (!job.marker)
    return job.unwritable();
  if (::flock(job.marker.get(), LOCK_EX | LOCK_NB) != 0)
    return unexpected(explained{"another get writes to " + job.target.string()});
  return {};
}

pack_result write_folder(folder_job& job, std::uint64_t size) {
  constexpr int tries_max = 4; // in a row without progress
  if (job.is_resumed && job.sealed == nullptr && !job.options->json)
    complain(fmt::format("get: goes on from {}, where an earlier get has stopped", size_text(job.done)));
  progress_line shown{job.options->json ? "" : "get", size};
  shown.skip(job.done);
  auto farthest = job.done;
  auto progress_at = std::chrono::steady_clock::now();
  for (int tries = 0;; job.is_resumed = true) {
    folder_writer writer{job, shown};
    auto written = read_pack(job, job.done, writer);
    if (written && writer.lines != job.surveyed)
      return unexpected(
        explained{"the private folder has other entries than it lists: do not use what was written"});
    if (written)
      break;
    if (writer.has_failed_here || job.sealed != nullptr) // private_file has tried again by itself
      return written;
    tries = job.done > farthest ? 0 : tries + 1;
    progress_at = tries == 0 ? writer.written_at : progress_at;
    farthest = std::max(farthest, job.done);
    if (!may_try_again(*job.options, tries, tries_max, progress_at, written.error().text))
      return unexpected(explained{
        fmt::format("{} of {} have come, and nothing more: {} (run the same command again to go on)",
                    size_text(job.done), size_text(size), written.error().text)});
    shown.say("waiting for the rest");
    pause(std::chrono::seconds{std::min(tries, tries_max)}); // the node may start again
  }
  shown.say("writing it to the disk");
  if (::syncfs(job.root.get()) != 0 || ::unlinkat(job.root.get(), job.marker_name().c_str(), 0) != 0 ||
      (::fsync(job.root.get()) != 0 && errno != EINVAL))
    return job.unwritable();
  return {};
}

} // namespace

int get_folder(const file_options& options, const std::string& path, const folders::file_address& address,
               const std::string& target, const private_file* sealed) {
  const interruption told{[] { return "get: interrupted (the same command goes on where it has stopped)"; }};
  folder_job job{&options, path, address, target, sealed};
  if (const auto claimed = claim_target(job, false); !claimed)
    return fail("get", claimed.error().text);
  progress_line shown{options.json ? "" : "get", 0};
  folder_survey survey{job, shown};
  auto done = read_pack(job, folders::skip_all, survey);
  shown.end();
  if (done && !job.is_resumed)
    done = claim_target(job, true);
  done = done.and_then([&] { return write_folder(job, survey.size); });
  if (!done)
    return fail("get", done.error().text);
  if (options.json)
    std::cout << with_paid(options, {{"folder", target}, {"files", survey.files}, {"size", survey.size}})
              << '\n';
  else
    std::cout << fmt::format("{} ({} file{}, {})\n", target, survey.files, survey.files == 1 ? "" : "s",
                             size_text(survey.size));
  return exit_ok;
}

} // namespace troupe::cli
