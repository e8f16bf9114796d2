// SPDX-License-Identifier: BSD-3-Clause
// The file, folder or pipe that `troupe put` reads, piece by piece.
#pragma once

#include "actors/folders/packs.hpp"
#include "messages/codec/private_content.hpp"
#include "tools/cli/open_file.hpp"

#include <cstdint>
#include <string>

#include <sys/stat.h>

namespace troupe::cli {

class put_source {
public:
  /// Without a name it is standard input. A folder is read as a pack for this store.
  static expected<put_source, explained> open(const std::string& name, folders::store_kind store = {},
                                              folders::directory_options how = {});

  /// From now on, the source is one file: the ciphertext of what it was. Each rewind() makes a new key.
  void encrypt(const std::string& name);
  const shared_key& key() const { return sealing_->key(); }

  bool is_folder() const { return pack_ != nullptr && !sealing_; }
  bool is_empty_folder() const { return is_folder() && size() == folders::pack_end.size(); }

  /// An empty piece is the end. Fails there if the file was changed meanwhile.
  expected<std::string, explained> next();
  /// Returns the first piece of a file or pipe, which next() then returns again.
  expected<std::string, explained> peek();
  /// Begins again. A pipe can do so only until its second piece is read.
  bool rewind();
  /// 0 if it is not known. The listings of a private folder come on top.
  std::uint64_t size() const;
  /// Bytes that next() has read.
  std::uint64_t taken() const { return taken_; }

private:
  put_source() = default;
  expected<std::string, explained> next_plain();
  expected<std::string, explained> read_piece();
  bool rewind_plain();
  bool has_changed() const;

  open_file from_;
  struct stat known_{}; ///< before the first byte was read
  off_t start_ = 0;     ///< standard input may be in the middle of a file
  std::string first_;   ///< piece of a pipe
  std::uint64_t taken_ = 0;
  bool has_ended_ = false;
  std::shared_ptr<http_body> pack_;
  std::string name_;
  folders::store_kind store_{};
  folders::directory_options how_;
  std::unique_ptr<folders::private_writer> sealing_;
  std::string private_name_;
};

} // namespace troupe::cli
