// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/files/packed_folder.hpp"

#include "actors/runtime/sure_answer.hpp"
#include "messages/types/fetched_body.hpp"

#include <fmt/format.h>

#include <atomic>
#include <map>
#include <mutex>

namespace troupe::folders {
namespace {

/// Goes through the entries of a folder, depth first, and reads listings before they are needed.
class folder_walk {
public:
  struct step {
    enum class kind : std::uint8_t { wait, visit, leave_folder } what;
    entry visited = {};
  };

  folder_walk(file_source from, entry folder) : from_(std::move(from)), open_{{std::move(folder)}} {}

  bool is_over() const { return open_.empty(); }
  /// `wake` is called when it is worth asking again after `wait`.
  expected<step, explained> next(const std::function<void()>& wake) {
    auto& folder = open_.back();
    while (folder.next == folder.entries.size()) {
      if (folder.read_to >= folder.listing.size && folder.read_to > 0) {
        open_.pop_back();
        return step{step::kind::leave_folder};
      }
      if (!reading_)
        reading_ = listing_of(folder.listing, folder.read_to, wake);
      if (reading_->result() == nullptr)
        return step{step::kind::wait};
      if (const auto taken = take(folder, *std::exchange(reading_, nullptr)->result()); !taken)
        return unexpected(taken.error());
    }
    read_ahead(folder, wake);
    const auto visited = folder.entries[folder.next++];
    if (visited.is_folder()) {
      --folder.folders_ahead;
      open_.push_back({visited});
    }
    return step{step::kind::visit, visited};
  }
  /// Of the latest entry.
  std::string path() const {
    std::string text;
    for (const auto& folder : open_)
      if (folder.next > 0)
        text.append(text.empty() ? "" : "/").append(folder.entries[folder.next - 1].name);
    return text;
  }

private:
  static constexpr std::size_t ahead_max = 8;          // listings, in each open folder
  static constexpr std::size_t kept_max = 256;         // listings, so that repeated ones are read once
  static constexpr std::size_t kept_size_max = 65'536; // bytes of each
  static constexpr std::size_t piece_size = 1U << 19U; // bytes of a listing that are read at once

  struct open_folder {
    entry listing;
    std::uint64_t read_to = 0;       ///< bytes of it
    std::vector<entry> entries = {}; ///< of its latest piece
    std::size_t next = 0;
    std::size_t ahead = 0;         ///< the first entry that read_ahead() has not seen
    std::size_t folders_ahead = 0; ///< between the two
  };
  using listing_key = std::pair<digest, std::uint64_t>;

  pack_result take(open_folder& folder, const entry_reader::piece& text) {
    if (!text)
      return unexpected(explained{text.error().text});
    auto part = parse_part(*text, folder.read_to, folder.listing.size, from_.store);
    if (!part)
      return unexpected(part.error());
    if (!folder.entries.empty() && !part->entries.empty() &&
        folder.entries.back().name >= part->entries.front().name)
      return misplaced(part->entries.front().name);
    return check_limits(open_.size(), entries_ += part->entries.size()).map([&] {
      folder = {std::move(folder.listing), part->next, std::move(part->entries)};
    });
  }
  void read_ahead(open_folder& folder, const std::function<void()>& wake) {
    while (folder.ahead < folder.entries.size() && folder.folders_ahead < ahead_max)
      if (const auto& coming = folder.entries[folder.ahead++]; coming.is_folder()) {
        ++folder.folders_ahead;
        if (coming.size <= kept_size_max)
          listing_of(coming, 0, wake);
      }
  }
  std::shared_ptr<entry_reader> listing_of(const entry& folder, std::uint64_t first,
                                           const std::function<void()>& wake) {
    const listing_key key{folder.hash, folder.size};
    if (const auto known = kept_.find(key); known != kept_.end())
      return known->second;
    auto reader = std::make_shared<entry_reader>(from_, folder, first, piece_size);
    reader->fill(piece_size, wake);
    if (folder.size <= kept_size_max)
      kept_.emplace(kept_order_.emplace_back(key), reader);
    for (; kept_order_.size() > kept_max; kept_order_.pop_front())
      kept_.erase(kept_order_.front());
    return reader;
  }

  file_source from_;
  std::vector<open_folder> open_;
  std::shared_ptr<entry_reader> reading_; // the next piece of the innermost listing
  std::uint64_t entries_ = 0;
  std::map<listing_key, std::shared_ptr<entry_reader>> kept_;
  std::deque<listing_key> kept_order_;
};

class pack_body final : public fetched_body, public std::enable_shared_from_this<pack_body> {
public:
  pack_body(file_source from, const entry& folder, std::uint64_t skipped)
    : from_(std::move(from)), walk_(from_, folder), skipped_(skipped) {}

  void next(taker take) override {
    {
      const std::scoped_lock lock{guard_};
      take_ = std::move(take);
    }
    wake();
  }
  bool is_worth_retrying() const override { return false; }

private:
  static constexpr std::size_t window_entries = 128;       // that are on their way
  static constexpr std::uint64_t window_bytes = 4U << 20U; // of these, except for the last one
  static constexpr std::size_t piece_min = 65'536;
  static constexpr std::size_t ready_max = 1U << 20U;

  struct item {
    std::string line; ///< empty once it is written
    std::shared_ptr<entry_reader> content = {};
    std::uint64_t size = 0; ///< of that
    std::string path = {};
  };

  /// From any thread. Several calls share one go_on(), so pieces are large.
  void wake() {
    if (is_due_.exchange(true))
      return;
    const auto proceed = [weak = weak_from_this()](bool runs) {
      if (const auto self = weak.lock()) {
        self->is_due_ = false;
        if (runs)
          self->go_on();
        else if (const auto take = self->waiting())
          take(unexpected(explained{job_was_lost}));
      }
    };
    from_.run([job = std::make_shared<sure_answer<bool>>(proceed, false)] { job->end(true); });
  }
  taker waiting() {
    const std::scoped_lock lock{guard_};
    return std::exchange(take_, nullptr);
  }

  void go_on() {
    const std::function<void()> woken = [weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->wake();
    };
    for (widen(woken); ready_.size() < ready_max && !window_.empty() && write(window_.front(), woken);)
      widen(woken);
    if (ready_.empty() && !(window_.empty() && (has_failed_ || walk_.is_over())))
      return;
    if (const auto take = waiting())
      ready_.empty() && broken_ ? take(unexpected(*broken_)) : take(std::exchange(ready_, {}));
  }

  /// Begins to read further entries.
  void widen(const std::function<void()>& woken) {
    using enum folder_walk::step::kind;
    while (!has_failed_ && !walk_.is_over() && window_.size() < window_entries && coming_ < window_bytes) {
      const auto step = walk_.next(woken);
      if (!step)
        return fail(walk_.path(), step.error().text);
      if (step->what == wait)
        return;
      const auto& file = step->visited;
      auto& added =
        window_.emplace_back(item{step->what == visit ? line_of(file, from_.store) : std::string{pack_end}});
      if (file.is_folder())
        continue;
      const auto first = std::min(skipped_, file.size);
      skipped_ -= first;
      if (first == file.size)
        continue;
      coming_ += added.size = file.size - first;
      added.path = walk_.path();
      added.content = std::make_shared<entry_reader>(from_, file, first);
      added.content->fill(piece_min, woken);
    }
  }

  /// Returns false if the item has nothing to write yet.
  bool write(item& front, const std::function<void()>& woken) {
    const auto* const piece = front.content ? front.content->result() : nullptr;
    if (front.content && piece == nullptr)
      return false;
    if (piece != nullptr && !*piece) {
      const auto failed = std::exchange(window_, {}).front();
      has_failed_ = true;
      if (failed.line.empty()) // within a file, a line would be taken for content
        broken_ = explained{failed.path + ": " + piece->error().text};
      else
        fail(failed.path, piece->error().text);
      return true;
    }
    ready_ += std::exchange(front.line, {});
    if (piece != nullptr)
      ready_ += **piece;
    if (piece != nullptr && front.content->has_more()) {
      front.content->fill(piece_min, woken);
    } else {
      coming_ -= front.size;
      window_.pop_front();
    }
    return true;
  }
  void fail(const std::string& path, const std::string& why) {
    has_failed_ = true;
    window_.push_back({fmt::format("{}{}{}{}\n", pack_error, path, path.empty() ? "" : ": ", why)});
  }

  file_source from_;
  folder_walk walk_;
  std::uint64_t skipped_;
  std::deque<item> window_;
  std::uint64_t coming_ = 0; // bytes of its files
  std::string ready_;
  bool has_failed_ = false;
  std::optional<explained> broken_;
  std::atomic<bool> is_due_ = false;
  std::mutex guard_; // guards take_
  taker take_;
};

} // namespace

std::shared_ptr<http_body> packed_folder(file_source from, const entry& folder, std::uint64_t skipped) {
  return std::make_shared<pack_body>(std::move(from), folder, skipped);
}

pack_result folder_index::begin(const entry& next, std::uint64_t skipped) {
  if (!next.is_folder() && skipped < next.size)
    return unexpected(explained{"the folder is larger than any disk"});
  if (next.size > 0)
    hashes_.push_back(next.hash);
  return {};
}

void folder_index::next(std::size_t count,
                        const std::function<void(expected<std::vector<digest>, explained>)>& done) {
  if (hashes_.size() < count && !is_complete())
    return pack_->next([this, count, done](const expected<std::string, explained>& piece) {
      const auto added = piece.and_then([&](const std::string& text) { return add(text); });
      added ? next(count, done) : done(unexpected(added.error()));
    });
  std::vector<digest> some;
  for (; some.size() < count && !hashes_.empty(); hashes_.pop_front())
    some.push_back(hashes_.front());
  done(std::move(some));
}

} // namespace troupe::folders
