// SPDX-License-Identifier: BSD-3-Clause
// Reads one entry of a folder from either store, and checks that it has the size that its listing says.
// Single-threaded.
#pragma once

#include "messages/codec/folder_listing.hpp"
#include "messages/types/http.hpp"

namespace troupe::folders {

struct folder_problem {
  unsigned status = 500;  ///< of HTTP
  std::string text;       ///< one line for the user
  bool is_absent = false; ///< The listings were read, and they show that the path leads nowhere.
};

/// How code for both stores reads files. All callbacks run on one actor.
struct file_source {
  store_kind store = store_kind::blocks;
  /// At least `size` bytes from `first` on, if the file has them.
  std::function<std::shared_ptr<http_body>(const digest& file, std::uint64_t first, std::uint64_t size)> open;
  /// Runs a job on that actor. From any thread. A node that stops drops the job.
  std::function<void(std::function<void()>)> run;
};

class entry_reader : public std::enable_shared_from_this<entry_reader> {
public:
  using piece = expected<std::string, folder_problem>;

  /// `needed`: the reader will be asked for no more bytes than these.
  entry_reader(const file_source& from, const entry& file, std::uint64_t first,
               std::uint64_t needed = ~std::uint64_t{0});

  /// Reads so many bytes, or the rest. Then it calls `done`, unless the reader is destroyed before.
  void fill(std::size_t size_min, std::function<void()> done);
  /// What fill() has read. Null while it runs.
  const piece* result() const { return is_filling_ ? nullptr : &content_; }
  bool has_more() const { return left_ > 0; }

private:
  void read(std::size_t size_min, std::function<void()> done);

  std::shared_ptr<http_body> body_;
  std::uint64_t left_;
  piece content_;
  bool is_filling_ = false;
};

/// Looks whether a file of this size begins like a listing.
void sniff_folder(const file_source& from, const digest& file, std::uint64_t size,
                  const std::function<void(expected<bool, folder_problem>)>& done);
/// Reads up to `count` entries, from the byte `first` of the listing on.
void read_listing(const file_source& from, const entry& folder, std::uint64_t first, std::size_t count,
                  const std::function<void(expected<listing_part, folder_problem>)>& done);

} // namespace troupe::folders
