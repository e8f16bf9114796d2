// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/file_writer.hpp"

#include "actors/blocks/stored_folders.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/coding/block_tree.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

using store::value_store;

/// Declares files whose blocks are stored, in the order in which it gets them. Files of one block wait for
/// each other, and share a write.
class file_declarer {
public:
  explicit file_declarer(value_store& in) : in_(&in) {}

  /// Gives the parts of the file their proofs. The manifest comes last: if the node is killed before, nothing
  /// is left of the file.
  expected<void, blocks_errc> declare(const block_tree& tree, const value_store::collection_entry& file) {
    const auto& leaves = tree.leaves();
    if (leaves.size() == 1) { // Its only part needs no proof.
      waiting_.push_back({file, {leaves.front(), {}}});
      return waiting_.size() < waiting_max ? expected<void, blocks_errc>{} : flush();
    }
    if (const auto done = flush(); !done)
      return done;
    for (std::size_t first = 0; first < leaves.size(); first += part_blocks) {
      std::vector<value_store::value> blocks;
      for (auto i = first; i < std::min(first + part_blocks, leaves.size()); ++i)
        blocks.push_back({leaves[i], {}});
      if (const auto done = in_->put(file.id, static_cast<std::uint32_t>(first / part_blocks),
                                     joined(tree.path(first, level_of_parts(leaves.size()))), blocks);
          !done)
        return checked(done);
    }
    return checked(in_->declare(file));
  }
  expected<void, blocks_errc> flush() {
    return waiting_.empty() ? expected<void, blocks_errc>{}
                            : checked(in_->put_small(std::exchange(waiting_, {})));
  }

private:
  static constexpr std::size_t waiting_max = 256; // Their records fill about one write of the log.

  value_store* in_;
  std::vector<value_store::small_collection> waiting_;
};

} // namespace

file_writer::~file_writer() {
  if (in_)
    in_->discard(place_);
}

expected<void, blocks_errc> file_writer::store_blocks(std::span<const value_store::value> blocks) {
  if (added_ > in_->quota())
    return unexpected(blocks_errc::quota_exceeded);
  const auto used = in_->used();
  return checked(in_->put(place_, parts_++, {}, blocks, store::writer::owner)).map([&] {
    added_ += in_->used() - std::min(used, in_->used());
  });
}

expected<void, blocks_errc> file_writer::add(const new_part& next) {
  auto& file = files_.empty() ? files_.emplace_back() : files_.back();
  if (file.size + next.content_.size() > file_size_max)
    return unexpected(blocks_errc::too_long);
  if (file.size % part_size != 0 || next.content_.empty() || next.content_.size() > part_size)
    return unexpected(blocks_errc::wrong_size);
  return store_blocks(blocks_of_part(next.content_, next.blocks_)).map([&] {
    file.size += next.content_.size();
    file.leaves.insert(file.leaves.end(), next.blocks_.begin(), next.blocks_.end());
  });
}

expected<void, blocks_errc> file_writer::add(new_entries next) {
  std::vector<value_store::value> blocks;
  for (byte_view rest{next.content}; const auto& [key, size] : next.blocks) {
    blocks.push_back({key, rest.first(size)});
    rest = rest.subspan(size);
  }
  std::ranges::move(next.files, std::back_inserter(files_));
  return blocks.empty() ? expected<void, blocks_errc>{} : store_blocks(blocks);
}

expected<content_id, blocks_errc>
file_writer::finish(const std::string& name, const std::string& type, std::uint64_t expires_ms,
                    const std::function<expected<void, blocks_errc>(const digest& file)>& make_room) {
  if (files_.empty() || files_.back().size == 0)
    return unexpected(blocks_errc::wrong_size);
  if (mended_utf8(name).size() > name_size_max || mended_utf8(type).size() > name_size_max)
    return unexpected(blocks_errc::too_long);
  // A listing goes before its entries. So what a crash leaves is an incomplete folder, which `rm` can delete.
  std::vector<digest> added;
  std::vector<value_store::collection_entry> changed;
  content_id id{};
  file_declarer declarer{*in_};
  expected<void, blocks_errc> done;
  for (bool is_entry = false; done && !files_.empty(); files_.pop_back(), is_entry = true) {
    const block_tree tree{std::move(files_.back().leaves)};
    const manifest about{tree.root(), files_.back().size, is_entry ? "" : mended_utf8(name),
                         is_entry ? "" : mended_utf8(type)};
    const auto hash = id_of(about).hash;
    if (!is_entry) {
      id = {content::manifest, hash};
      done = make_room ? make_room(hash) : done;
    } else {
      entries_.push_back({.size = about.size, .hash = hash});
    }
    done = done.and_then([&] { return checked(in_->find(hash)); }).and_then([&](const auto& before) {
      const auto until = !is_entry ? expires_ms : before && before->expires_ms == 0 ? 0 : kept_for_folder;
      if (!before)
        added.push_back(hash);
      else if (before->expires_ms != until)
        changed.push_back(*before);
      return declarer.declare(tree, {hash, until, encode(about)});
    });
  }
  done = done.and_then([&] { return declarer.flush(); }).and_then([&] { return checked(in_->sync()); });
  if (!done) {
    for (const auto& file : changed) // if that fails, too, the file only stays longer
      static_cast<void>(in_->declare(file));
    for (; !added.empty(); added.pop_back())
      in_->discard(added.back());
    return unexpected(done.error());
  }
  std::exchange(in_, nullptr)->discard(place_);
  return id;
}

} // namespace troupe::blocks
