// SPDX-License-Identifier: BSD-3-Clause
// Erasing a record of RocksDB needs free space: first for a note in the log, and then for the compaction that
// drops the record. To have that space on a full disk, the store keeps a large file that only takes up room.
// That file is called the reserve.
//
// When the disk is full, the store truncates the reserve, and starts a compaction in the space that has
// become free. Until the reserve fits on the disk again, the store accepts deletions, but refuses the changes
// of handlers.
//
// A file serves better than watching the free space. It also finds quotas, and other programs cannot take it.
#include "actors/durable/store/rocks_store.hpp"

#include "actors/durable/store/commit_count.hpp"
#include "actors/durable/store/local_store.hpp"
#include "actors/durable/store/rocks_options.hpp"
#include "actors/durable/store/rocks_table.hpp"
#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>

namespace troupe::durable {
namespace {

/// The room for a new log and a new manifest, and the step by which the reserve grows.
constexpr std::uint64_t reserve_step = 1U << 20U;

/// Set once exit() has begun to destroy RocksDB's statics. A node in a global variable is only destroyed
/// after that.
std::atomic<bool> is_process_exiting{false};

/// Gives the files that root has made to the owner of the folder. That user's node could not start otherwise,
/// after root has run a command on its store.
void give_files_to_owner(const std::filesystem::path& folder) {
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(folder.c_str(), &owner) != 0 || owner.st_uid == 0)
    return;
  std::error_code failed;
  for (std::filesystem::directory_iterator at{folder, failed};
       !failed && at != std::filesystem::directory_iterator{}; at.increment(failed)) [[maybe_unused]]
    const auto changed = ::lchown(at->path().c_str(), owner.st_uid, owner.st_gid);
}

class reserved_space {
public:
  explicit reserved_space(const std::filesystem::path& folder) : file_(folder / reserve_file) {
    std::error_code missing;
    const auto found = std::filesystem::file_size(file_, missing);
    size_ = missing ? 0 : found;
  }

  std::uint64_t size() const { return size_; }
  std::uint64_t free_space() const {
    std::error_code unknown;
    const auto disk = std::filesystem::space(file_.parent_path(), unknown);
    return unknown || disk.capacity == 0 ? UINT64_MAX : disk.available;
  }
  /// Gives all of the reserve up if the disk lacks room for this size.
  bool resize(std::uint64_t size) {
    const auto file = store::open_file(file_, O_RDWR | O_CREAT);
    if (!file || (size < size_ && ::ftruncate(file->get(), static_cast<off_t>(size)) != 0) ||
        ::posix_fallocate(file->get(), 0, static_cast<off_t>(size)) != 0) {
      release();
      return false;
    }
    size_ = size;
    return true;
  }
  void release() {
    // Some file systems only count the space as free after a sync.
    if (const auto file = store::open_file(file_, O_WRONLY | O_TRUNC))
      static_cast<void>(::fsync(file->get()));
    size_ = 0;
  }

private:
  std::filesystem::path file_;
  std::uint64_t size_;
};

class rocks_store final : public local_store {
public:
  rocks_store(const std::filesystem::path& folder, const std::shared_ptr<const node_clock>& clock,
              std::function<void(const std::string&)> warn, std::function<table_result<>()> raise)
    : local_store(clock), raise_format_(std::move(raise)), folder_(folder), clock_(clock),
      warn_(std::move(warn)), reserve_(folder), file_size_(rocks_file_size(folder)) {}
  rocks_store(const rocks_store&) = delete;
  rocks_store& operator=(const rocks_store&) = delete;
  ~rocks_store() override {
    if (!keeps_its_files())
      return;
    // If this flush fails, nothing is lost: the next process reads the log.
    if (is_writable() && !table_->background_error())
      static_cast<void>(table_->flush());
    table_ = nullptr;
    give_files_to_owner(folder_);
  }

  table_result<> start() {
    open();
    if (!table_ || (!is_writable() && trouble_.code != store_errc::no_space))
      return unexpected(trouble_);
    [[maybe_unused]] static const auto watches_exit = std::atexit([] { is_process_exiting = true; });
    if (auto mark = store::open_file(folder_ / commit_mark::file_name, O_RDONLY))
      own_file_ = *std::move(mark);
    if (table_->had_unfinished_commit())
      warn_("had an unfinished or damaged last commit, which is dropped");
    if (is_writable() && !hold_reserve())
      compact();
    return {};
  }

  expected<std::unique_ptr<frozen_store>, explained> freeze() override {
    if (!keeps_its_files() || !table_)
      return unexpected(explained{describe(store_errc::io_failed)});
    return frozen(table_->freeze());
  }
  std::unique_ptr<frozen_store> open_reader() override {
    return frozen(
      [table = table_ ? table_->open_reader() : nullptr](walked_keys keys, const record_visitor& visit) {
        return table && !is_process_exiting ? table(keys, visit) : unexpected(store_errc::io_failed);
      });
  }
  result<> raise_format() override {
    return raise_format_().map_error([](const table_error& why) { return why.code; });
  }

private:
  using store_errc = store::store_errc;

  result<> walk(walked_keys keys, const record_visitor& visit) override {
    return table_ && !is_process_exiting ? table_->walk(keys, visit) : unexpected(store_errc::io_failed);
  }
  result<std::optional<std::string>> find(const std::string& key) override {
    if (!table_ && keeps_its_files())
      open_now_and_then();
    return table_ && !is_process_exiting ? table_->find(key) : unexpected(store_errc::io_failed);
  }

  result<> write(std::span<const shard_commit* const> commits) override {
    if (!keeps_its_files())
      return unexpected(store_errc::io_failed);
    if (const auto failed = is_writable() ? table_->background_error() : std::nullopt)
      recover(*failed);
    else if (!is_writable())
      open_now_and_then();
    // The second try has the room that the first one has made the reserve give up.
    for (int tries = 0; tries < 2 && is_writable(); ++tries) {
      if (!may_use_reserve(commits) && !has_reserve())
        return unexpected(store_errc::no_space);
      const auto before = table_->last_commit();
      if (const auto written = table_->write(commits); !written) {
        last_certain_commit_ = before;
        recover(written.error());
      }
      if (table_ && table_->last_commit() > before) {
        look_after_space(commits);
        return {};
      }
    }
    return unexpected(table_ && trouble_.code == store_errc::no_space ? store_errc::no_space
                                                                      : store_errc::io_failed);
  }

  // ---- opening

  bool is_writable() const { return table_ && table_->is_writable(); }

  /// Returns false for good once the folder was removed or replaced, as commits would go to files that no
  /// start reads. The same holds while the process exits.
  bool keeps_its_files() {
    if (!is_abandoned_ && own_file_ && !is_file_at(own_file_, folder_ / commit_mark::file_name)) {
      warn_("were removed or replaced while the node ran, so it takes no further calls (stop the node)");
      is_abandoned_ = true;
    }
    is_abandoned_ = is_abandoned_ || is_process_exiting;
    // Closing the table would delete the files that it does not know, such as those of a restored backup.
    if (static std::atomic<rocks_table*> never_closed; is_abandoned_ && table_)
      never_closed = table_.release();
    return !is_abandoned_;
  }

  void recover(const table_error& why) {
    table_ = nullptr;
    note_trouble(why);
    open();
    if (is_writable() && reserve_.size() == 0)
      compact();
  }

  void note_trouble(const table_error& why) {
    // The store's actor reports a full disk itself.
    if (why.code != store_errc::no_space && why.text != trouble_.text && has_opened_)
      warn_(why.text);
    if (why.code == store_errc::no_space)
      reserve_.release();
    is_damaged_ = is_damaged_ || why.code == store_errc::record_damaged;
    trouble_ = why;
  }

  /// Opens the table for writing, or else for reading, so that calls which change nothing are still answered.
  void open() {
    const auto begun = clock_->now();
    const bool had_reserve = reserve_.size() > 0;
    if (!open_for_writing() && had_reserve && reserve_.size() == 0)
      open_for_writing();
    if (!table_)
      open_for_reading();
    has_opened_ = true;
    next_opening_ = clock_->now() + std::max<duration>(std::chrono::seconds{1}, 10 * (clock_->now() - begun));
  }

  void open_now_and_then() {
    // Each try on a disk without any room would leave an empty log behind.
    const auto probe = reserve_step / 4;
    if (clock_->now() < next_opening_ || (reserve_.size() == 0 && !reserve_.resize(probe)))
      return;
    if (reserve_.size() == probe)
      reserve_.release();
    open();
  }

  bool open_for_writing() {
    using enum rocks_table::mode;
    auto opened = rocks_table::open(folder_, is_damaged_ ? writing_without_compactions : writing);
    if (!opened) {
      note_trouble(opened.error());
      return false;
    }
    table_ = *std::move(opened);
    last_certain_commit_.reset();
    return true;
  }

  /// Callers must see no commit that a power cut could still take back. So after a failed write, the table
  /// must lack that commit. At a start, syncfs() covers a commit that the last process had no time to sync.
  void open_for_reading() {
    auto opened = rocks_table::open(folder_, rocks_table::mode::reading);
    const auto folder = store::open_file(folder_, O_RDONLY | O_DIRECTORY);
    if (opened && folder &&
        (last_certain_commit_ ? (*opened)->last_commit() == *last_certain_commit_
                              : ::syncfs(folder->get()) == 0))
      table_ = *std::move(opened);
  }

  // ---- the reserve

  /// A compaction of a damaged table would fail, and make the store open the table again and again.
  void compact() {
    if (!is_damaged_)
      table_->compact();
  }

  /// Returns the room for a compaction, which writes no more than the table has, and for a new log and
  /// manifest.
  std::uint64_t reserve_wanted() const {
    const auto with_room = [](std::uint64_t size) { return (size / reserve_step + 2) * reserve_step; };
    const auto unflushed = 2 * file_size_;
    return std::min(with_room(table_->size()), std::max(compacted_files_max * file_size_,
                                                        with_room(table_->compaction_backlog() + unflushed)));
  }
  bool hold_reserve() { return reserve_.resize(reserve_wanted()); }

  /// Tries to get the reserve back, if the store has given it up.
  bool has_reserve() {
    if (reserve_.size() > 0 || clock_->now() < next_reserving_)
      return reserve_.size() > 0;
    next_reserving_ = clock_->now() + std::chrono::milliseconds{100};
    // Without the extra room, the disk would be full again at once, or a compaction would fail.
    const auto wanted = reserve_wanted();
    return reserve_.free_space() >= wanted + (table_->is_compacting() ? wanted : wanted / 8) &&
           hold_reserve();
  }

  void look_after_space(std::span<const shard_commit* const> commits) {
    bool has_erased = false;
    for (const auto* commit : commits)
      for (const auto& [key, value] : commit->changes) {
        unreserved_bytes_ += key.size() + (value ? value->size() : 0);
        has_erased = has_erased || !value;
      }
    if (reserve_.size() == 0) {
      if (has_erased)
        compact();
    } else if (unreserved_bytes_ >= reserve_step / 4) {
      unreserved_bytes_ = 0;
      if (reserve_wanted() != reserve_.size() && !hold_reserve())
        compact();
    }
  }

  std::function<table_result<>()> raise_format_;
  std::filesystem::path folder_;
  std::shared_ptr<const node_clock> clock_;
  std::function<void(const std::string&)> warn_;

  std::unique_ptr<rocks_table> table_;               // Null if it cannot even be read.
  table_error trouble_{store_errc::io_failed, ""};   // The last error.
  std::optional<std::uint64_t> last_certain_commit_; // Set while the commit after it may not be durable.
  bool has_opened_ = false;                          // Errors of the first opening are returned, not logged.
  bool is_damaged_ = false;
  store::unique_fd own_file_; // A file of the table, by which the store recognises its folder.
  bool is_abandoned_ = false;
  time_point next_opening_{};

  reserved_space reserve_;
  std::uint64_t file_size_;
  std::uint64_t unreserved_bytes_ = 0; // What was written since the size of the reserve was checked.
  time_point next_reserving_{};
};

} // namespace

table_result<std::shared_ptr<actor_store>> open_rocks_store(const std::filesystem::path& folder,
                                                            std::shared_ptr<const node_clock> clock,
                                                            std::function<void(const std::string&)> warn,
                                                            std::function<table_result<>()> raise_format) {
  const auto opened = std::make_shared<rocks_store>(folder, clock, std::move(warn), std::move(raise_format));
  return opened->start().map([&]() -> std::shared_ptr<actor_store> { return opened; });
}

} // namespace troupe::durable
