// SPDX-License-Identifier: BSD-3-Clause
// A private file or folder as the commands read it. The node only gets the address of the ciphertext.
#pragma once

#include "actors/folders/private_reader.hpp"
#include "tools/cli/remote_file.hpp"

namespace troupe::cli {

class private_file {
public:
  /// Finds what `options.cid` leads to. The options must outlive the result.
  static expected<private_file, explained> open(const file_options& options);

  const folders::private_entry& found() const { return found_; }
  const remote_file& stored() const { return stored_; }
  /// Passes a range of the content to `take`, and only bytes that are verified.
  expected<void, explained> read(const folders::byte_range& wanted, const piece_taker& take,
                                 progress_line& shown) const;
  /// See private_reader.
  expected<std::string, explained> outline() const;
  /// What a node would say about a public file or folder, without addresses.
  expected<boost::json::object, explained> describe() const;

private:
  private_file(const file_options& options, remote_file stored, const shared_key& key);

  const file_options* options_;
  remote_file stored_;
  folders::private_reader reader_;
  folders::private_entry found_;
};

/// For the commands that need no key: takes it off a private address. Fails if a path follows.
expected<std::string, explained> without_key(const std::string& address);

} // namespace troupe::cli
