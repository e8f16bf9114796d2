// SPDX-License-Identifier: BSD-3-Clause
// Private files and folders for embedders (docs/guides/private-files.md). The content is encrypted and
// decrypted in this class, so no store and no peer ever sees it or the key.
#pragma once

#include "actors/folders/folders_interface.hpp"
#include "actors/folders/private_reader.hpp"
#include "messages/codec/private_address.hpp"

namespace troupe::folders {

/// The result of opening a private address: the file or folder, and what is needed to read it.
struct private_place {
  private_entry found;
  place stored; ///< the ciphertext
  private_reader reader;
};

/// Methods may be called from any thread. Answers come on threads of the runtime, so callbacks must not
/// block. To pin, check, insure or remove a private file, use private_address::stored.
class private_files {
public:
  template <class T>
  using answer = tree::answer<T>;

  explicit private_files(const service_host& on) : tree_(on) {}
  explicit private_files(tree in) : tree_(std::move(in)) {}

  /// Each call makes a new key, and so a new address.
  void put(std::shared_ptr<http_body> content, std::string_view name, const put_options& options,
           answer<private_address> done) const;
  /// Likewise for the pack of a folder.
  void put_folder(std::shared_ptr<http_body> pack, const put_options& options,
                  answer<private_address> done) const;
  void resolve(const private_address& address, const answer<private_place>& done) const;
  static void list(const private_place& folder, const answer<std::vector<private_entry>>& done);
  /// The content of a file from byte `first` on, or the pack of a folder. It fails where a bit has changed.
  std::shared_ptr<http_body> read(const private_place& at, std::uint64_t first = 0,
                                  std::uint64_t size = ~std::uint64_t{0}) const;

private:
  void store(std::shared_ptr<http_body> content, const std::shared_ptr<private_writer>& writer,
             const put_options& options, answer<private_address> done) const;

  tree tree_;
};

} // namespace troupe::folders
