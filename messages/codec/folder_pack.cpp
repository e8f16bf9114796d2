// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/folder_pack.hpp"

#include "messages/codec/utf8.hpp"
#include "messages/crypto/sha256_pair.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace troupe::folders {

// ---- pack_reader

pack_result pack_reader::add(std::string_view piece) {
  constexpr std::size_t line_max = 32'768; // an error can have a whole path
  pack_result done;
  while (done && !piece.empty()) {
    if (is_complete())
      return unexpected(explained{"the pack goes on behind its end"});
    const auto some = piece.substr(0, left_ > 0 ? left_ : std::min(piece.find('\n'), line_max) + 1);
    piece.remove_prefix(some.size());
    if (left_ > 0) {
      left_ -= some.size();
      done = content(some).and_then([&] { return left_ == 0 ? end_file(current_) : pack_result{}; });
    } else if (line_.append(some).size() > line_max) {
      return unexpected(explained{"a line of the pack is too long"});
    } else if (line_.ends_with('\n')) {
      done = take_line(line_);
      line_.clear();
    }
  }
  return done;
}

pack_result pack_reader::take_line(std::string_view line) {
  if (line == pack_end) {
    names_.pop_back();
    return end_folder();
  }
  line.remove_suffix(1);
  if (line.starts_with(pack_error))
    return unexpected(explained{printable(line.substr(pack_error.size()))});
  auto next = parse_line(line, store_);
  if (!next)
    return unexpected(next.error());
  current_ = *std::move(next);
  if (std::exchange(names_.back(), current_.name) >= current_.name)
    return unexpected(explained{path() + " occurs twice, or the names are not sorted by their bytes"});
  if (const auto fits = check_limits(names_.size() + (current_.is_folder() ? 1 : 0), ++entries_); !fits)
    return unexpected(explained{path() + ": " + fits.error().text});
  if (current_.is_folder())
    return begin(current_, 0).map([&] { names_.emplace_back(); });
  const auto skipped = std::min(skipped_, current_.size);
  skipped_ -= skipped;
  left_ = current_.size - skipped;
  return begin(current_, skipped).and_then([&] { return left_ == 0 ? end_file(current_) : pack_result{}; });
}

std::string pack_reader::path() const {
  return fmt::format("{}", fmt::join(names_, "/"));
}

// ---- folder_cutter

pack_result folder_cutter::begin(const entry& next, std::uint64_t skipped) {
  if (files_.add_small && !next.is_folder() && skipped == 0 && next.size > 0 &&
      next.size <= file_cutter::small_max) {
    small_.emplace_back(next, "");
    return {};
  }
  pass_small_on();
  if (next.is_folder())
    open_.push_back({next.name});
  return {};
}

pack_result folder_cutter::content(std::string_view piece) {
  if (small_.empty())
    files_.add(as_bytes(piece));
  else
    small_.back().second += piece;
  return {};
}

pack_result folder_cutter::end_file(const entry& file) {
  if (small_.empty())
    list({file.kind, file.size, file.size > 0 ? files_.finish() : digest{}, file.name});
  else if (small_.size() == sha256_lanes)
    pass_small_on();
  return {};
}

/// Must come before any other entry is cut, or the listing would lose its order.
void folder_cutter::pass_small_on() {
  if (small_.empty())
    return;
  const auto files = std::exchange(small_, {});
  std::vector<byte_view> contents;
  contents.reserve(files.size());
  for (const auto& [file, content] : files)
    contents.push_back(as_bytes(content));
  const auto hashes = files_.add_small(contents);
  for (std::size_t i = 0; i < files.size(); ++i)
    list({files[i].first.kind, files[i].first.size, hashes.at(i), files[i].first.name});
}

pack_result folder_cutter::end_folder() {
  pass_small_on();
  const auto folder = std::move(open_.back());
  open_.pop_back();
  files_.add(as_bytes(folder.listing));
  root_ = files_.finish();
  if (!open_.empty())
    list({entry_kind::folder, folder.listing.size(), root_, folder.name});
  return {};
}

void folder_cutter::list(const entry& stored) {
  open_.back().listing.append(line_of(stored, store()));
}

expected<digest, explained> folder_cutter::finish() const {
  if (!is_complete())
    return unexpected(explained{"the pack ends before its last line `end`"});
  return root_;
}

} // namespace troupe::folders
