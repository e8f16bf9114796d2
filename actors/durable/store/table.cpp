// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/store/table.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>

namespace troupe::durable {
namespace {

/// `next` and `end` go through the changes in the direction of the walk.
actor_store::result<> walk_merged(const table_walker& table, auto next, auto end, walked_keys keys,
                                  const record_visitor& visit) {
  bool goes_on = true;
  // Both sequences are sorted, so they are merged. This function visits the changes up to and including the
  // key `last`, or all remaining changes for nullopt. It returns whether `last` itself was changed, in which
  // case the table's record is out of date and must be skipped.
  const auto visit_changed = [&](std::optional<std::string_view> last) {
    bool has_last = false;
    for (; goes_on && next != end &&
           (!last || (keys.is_backward ? next->first >= *last : next->first <= *last));
         ++next) {
      goes_on = !next->second || visit(next->first, *next->second);
      has_last = next->first == last;
    }
    return has_last;
  };
  return table(keys,
               [&](std::string_view key, std::string_view value) {
                 if (!visit_changed(key) && goes_on)
                   goes_on = visit(key, value);
                 return goes_on;
               })
    .map([&] { static_cast<void>(visit_changed(std::nullopt)); });
}

} // namespace

std::string table_key(shard_id shard, std::string_view key) {
  std::string joined{static_cast<char>(shard >> 8U), static_cast<char>(shard & 0xffU)};
  return joined.append(key);
}

actor_store::result<> walk_changed(const table_walker& table, const record_changes& changes, walked_keys keys,
                                   const record_visitor& visit) {
  return keys.is_backward ? walk_merged(table, std::reverse_iterator{changes.lower_bound(keys.until)},
                                        changes.rend(), keys, visit)
                          : walk_merged(table, changes.lower_bound(keys.from), changes.end(), keys, visit);
}

table_result<> each_batch(const table_walker& table,
                          const std::function<table_result<>(const record_changes&)>& take) {
  constexpr std::size_t batch_bytes = 2U << 20U;
  record_changes batch;
  std::size_t size = 0;
  table_result<> taken;
  const auto walked = table(all_keys, [&](std::string_view key, std::string_view value) {
    batch.emplace_hint(batch.end(), key, value);
    size += key.size() + value.size();
    if (size >= batch_bytes) {
      taken = take(std::exchange(batch, {}));
      size = 0;
    }
    return taken.has_value();
  });
  if (!walked)
    return walked.error() == store::store_errc::record_damaged
             ? found_damage("some records cannot be read")
             : unexpected(
                 table_error{walked.error(), fmt::format("cannot be read: {}", describe(walked.error()))});
  return taken && !batch.empty() ? take(batch) : taken;
}

bool is_file_at(const store::unique_fd& file, const std::filesystem::path& path) {
  struct stat opened{};
  struct stat named{};
  if (::fstat(file.get(), &opened) != 0 || ::stat(path.c_str(), &named) != 0)
    return errno != ENOENT && errno != ENOTDIR; // Any other error says nothing.
  return opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

unexpected<table_error> file_failure(std::string_view what, int code) {
  const bool is_full = code == ENOSPC || code == EDQUOT || code == EFBIG;
  return unexpected(table_error{is_full ? store::store_errc::no_space : store::store_errc::io_failed,
                                fmt::format("{}: {}", what, store::error_text(code))});
}

unexpected<table_error> found_damage(std::string_view what) {
  return unexpected(
    table_error{store::store_errc::record_damaged, fmt::format("are damaged: {} (restore a backup)", what)});
}

} // namespace troupe::durable
