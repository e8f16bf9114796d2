// SPDX-License-Identifier: BSD-3-Clause
// Finds and lists the entries of a private file or folder. It reads only the segments that it needs, through
// a node in this process or over HTTP, so the key stays with the caller. Answers come on the thread that
// delivers the ciphertext.
#pragma once

#include "actors/store/files/entry_reader.hpp"
#include "messages/codec/listing_page.hpp"
#include "messages/codec/private_content.hpp"

namespace troupe::folders {

class private_reader {
public:
  template <class T>
  using answer = std::function<void(expected<T, folder_problem>)>;
  /// Reads at least this range of the ciphertext.
  using sealed_source = std::function<void(const byte_range&, answer<std::string>)>;

  private_reader(const shared_key& key, std::uint64_t sealed_size, sealed_source from)
    : key_(key), sealed_size_(sealed_size), from_(std::move(from)) {}

  /// An empty path leads to the file or folder itself. Links are not followed.
  void resolve(std::string_view path, const answer<private_entry>& done) const;
  void list(const private_entry& folder, const answer<std::vector<private_entry>>& done) const;
  /// Answers with the folder's pack without any content, as `skip_all` makes it of a public folder.
  void outline(const private_entry& folder, const answer<std::string>& done) const;
  segment_opener opener(const byte_range& wanted) const { return {key_, sealed_size_, wanted}; }

private:
  void read(const byte_range& wanted, const answer<std::string>& done) const;
  void walk(const private_entry& at, std::string_view path, const answer<private_entry>& done) const;
  void search(const private_entry& folder, const page_search& open, const answer<private_entry>& done) const;

  shared_key key_;
  std::uint64_t sealed_size_;
  sealed_source from_;
};

} // namespace troupe::folders
