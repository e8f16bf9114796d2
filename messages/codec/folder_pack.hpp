// SPDX-License-Identifier: BSD-3-Clause
// A pack is a whole folder as one stream of bytes, between a node and its clients
// (docs/protocols/folders.md, "Packs"). Pure.
#pragma once

#include "messages/codec/folder_listing.hpp"

#include <functional>

namespace troupe::folders {

/// Ends a folder. The last one ends the pack.
constexpr std::string_view pack_end = "end\n";
/// Begins a line with which a node gives up.
constexpr std::string_view pack_error = "error ";

using pack_result = expected<void, explained>;

/// Reads a pack in pieces of any size, and checks names, order and limits.
class pack_reader {
public:
  /// `skipped`: the pack leaves out so many bytes of content, from the first file on.
  explicit pack_reader(store_kind store, std::uint64_t skipped = 0) : store_(store), skipped_(skipped) {}
  pack_reader(const pack_reader&) = delete;
  pack_reader& operator=(const pack_reader&) = delete;
  virtual ~pack_reader() = default;

  /// Must not be called again after an error.
  pack_result add(std::string_view piece);
  bool is_complete() const { return names_.empty(); }

protected:
  /// Of the current entry, within the outermost folder.
  std::string path() const;
  store_kind store() const { return store_; }

private:
  /// `skipped`: bytes at the start of the file that do not come.
  virtual pack_result begin(const entry& next, std::uint64_t skipped) = 0;
  virtual pack_result content(std::string_view piece) = 0;
  virtual pack_result end_file(const entry& file) = 0;
  /// Also for the outermost one, which has no begin().
  virtual pack_result end_folder() = 0;

  pack_result take_line(std::string_view line);

  store_kind store_;
  std::uint64_t skipped_;
  std::string line_;
  entry current_;
  std::uint64_t left_ = 0;             // bytes of its content
  std::vector<std::string> names_{""}; // the latest name in each open folder
  std::uint64_t entries_ = 0;
};

/// Cuts one file after the other into blocks or chunks.
struct file_cutter {
  std::function<void(byte_view content)> add;
  std::function<digest()> finish; ///< returns the hash of its address
  /// If this is set, it takes runs of small files in place of the two above, and returns their hashes.
  std::function<std::vector<digest>(std::span<const byte_view> contents)> add_small = nullptr;
  static constexpr std::size_t small_max = 32'768; ///< bytes
};

/// Makes the listings of a pack, and passes them and the files to a cutter. Addresses in the pack are
/// ignored.
class folder_cutter final : public pack_reader {
public:
  folder_cutter(store_kind store, file_cutter files, std::uint64_t skipped = 0)
    : pack_reader(store, skipped), files_(std::move(files)) {}
  /// The hash of the folder's address. Fails if the pack has not ended.
  expected<digest, explained> finish() const;

private:
  struct open_folder {
    std::string name = {};
    std::string listing{listing_head};
  };
  pack_result begin(const entry& next, std::uint64_t skipped) override;
  pack_result content(std::string_view piece) override;
  pack_result end_file(const entry& file) override;
  pack_result end_folder() override;
  void list(const entry& stored);
  void pass_small_on();

  file_cutter files_;
  std::vector<open_folder> open_{1};
  std::vector<std::pair<entry, std::string>>
    small_; // The files for the next add_small(), with their contents.
  digest root_{};
};

} // namespace troupe::folders
