// SPDX-License-Identifier: BSD-3-Clause
// The write-ahead log of the embedded store (docs/protocols/durable.md, "The store"). A commit appends one
// entry and syncs once. After a checkpoint, the file is overwritten from its start. The entries since then
// begin with the checkpoint's random salt, which tells them from older ones. Blocking.
#pragma once

#include "actors/durable/store/actor_store.hpp"
#include "actors/store/posix_file.hpp"

namespace troupe::durable {

class journal {
public:
  static constexpr std::size_t size_max = 8U << 20U; ///< the next process reads all of it at its start
  static constexpr std::size_t salt_size = 8;

  /// The changes of one commit.
  class entry {
  public:
    void add(std::string_view key, const std::optional<std::string>& value);

  private:
    friend journal;
    std::string changes_;
  };

  /// Reads the entries with this salt into `changes`, and makes sure that they are durable. Without a salt,
  /// the file is made if it is missing. The error completes "the journal ...".
  static expected<journal, std::string> open(const std::filesystem::path& file, const std::string& salt,
                                             record_changes& changes);

  /// Returns false if the entry is not durable, for example as the journal or the disk is full.
  bool append(const entry& commit);
  /// A sync has failed, so the last entry may or may not survive. Nothing is appended until restart().
  bool is_in_doubt() const { return is_in_doubt_; }
  const std::string& salt() const { return salt_; }
  /// Call it after a checkpoint has stored all entries. New entries get this salt, and overwrite the old
  /// ones.
  void restart(std::string salt);

private:
  journal(store::unique_fd file, std::string salt, std::size_t end, std::size_t size)
    : file_(std::move(file)), salt_(std::move(salt)), end_(end), size_(size) {}

  bool write_at(std::size_t offset, std::string_view data) const;

  store::unique_fd file_;
  std::string salt_; // empty before the first checkpoint
  std::size_t end_;  // of the last entry
  std::size_t size_; // of the file
  bool is_in_doubt_ = false;
};

} // namespace troupe::durable
