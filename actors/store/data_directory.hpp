// SPDX-License-Identifier: BSD-3-Clause
// A node's data directory: `format` and `type` (one line each), `identity.key`, `lock`, `promises/` and
// `records/`. One process at a time. Opening changes nothing that it does not understand, and each error says
// what is wrong, why, and what to do. Blocking, for start-up only. The files are described in
// docs/protocols/promise-log.md.
#pragma once

#include "actors/store/posix_file.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/store/record_store.hpp"
#include "messages/crypto/keys.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::store {

/// What the directory is used for, each in a file of one line: the data type, the configured network.
enum class purpose : std::uint8_t { type, network };
/// Nothing if it is not recorded yet; an error if the file is damaged.
expected<std::optional<std::string>, explained> read_purpose(const std::filesystem::path& directory,
                                                             purpose of);

class data_directory {
public:
  /// Opens the directory, and makes it if it is missing or empty. `identity`, if given, becomes the key of a
  /// new directory and must be that of an existing one.
  static expected<data_directory, explained> open(const std::filesystem::path& path,
                                                  const std::optional<key_pair>& identity = std::nullopt);

  /// Refuses what `open` would refuse, but changes nothing and takes no lock, so another process may be using
  /// the directory. Nothing if `open` would make it. The result is only for reading the identity and purpose.
  static expected<std::optional<data_directory>, explained>
  inspect(const std::filesystem::path& path, const std::optional<key_pair>& identity = std::nullopt);

  const key_pair& identity() const { return identity_; }
  const std::filesystem::path& path() const { return path_; }

  expected<std::optional<std::string>, explained> recorded(purpose of) const {
    return read_purpose(path_, of);
  }
  /// Fails and changes nothing if the directory was made for another purpose.
  expected<void, explained> expect(purpose of, std::string_view name) const;
  /// Records the purpose, durably. There must be none yet.
  expected<void, explained> record(purpose of, std::string_view name) const;

  /// Opens and reads the promise log. If that fails the node may run, but must not promise anything.
  expected<opened_promises, explained> open_promises() const;
  /// Opens the record store. Directories of earlier versions have none, so it is made; not if the promises
  /// were `compacted`, as the records then hold what the log has lost.
  expected<std::shared_ptr<record_store>, explained> open_records(bool compacted) const;

private:
  data_directory(std::filesystem::path path, unique_fd lock, key_pair identity);

  std::filesystem::path path_;
  unique_fd lock_; // the lock is held as long as this is open
  key_pair identity_;
};

} // namespace troupe::store
