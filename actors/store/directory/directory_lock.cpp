// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/directory/directory_lock.hpp"

#include "messages/codec/hex.hpp"
#include "messages/crypto/random.hpp"

#include <unistd.h>

#include <array>
#include <cerrno>

namespace troupe::store {
namespace {

const std::string& mark_of_this_process() {
  // Never destroyed: a node in a global variable still writes while exit() destroys the statics.
  static const auto* const mark = [] {
    std::array<std::uint8_t, 8> random{};
    fill_from_system(random);
    return new std::string{to_hex(byte_view{random}) + '\n'};
  }();
  return *mark;
}

} // namespace

void mark_lock(const unique_fd& lock) {
  const auto& mark = mark_of_this_process();
  // Other machines only see the mark after a sync. On a full disk the node starts without a mark.
  if (::pwrite(lock.get(), mark.data(), mark.size(), 0) != std::ssize(mark) ||
      ::ftruncate(lock.get(), std::ssize(mark)) != 0 || ::fdatasync(lock.get()) != 0) [[maybe_unused]]
    const int ignored = ::ftruncate(lock.get(), 0);
}

lock_state state_of_lock(const std::filesystem::path& directory) {
  const auto mark = read_file(directory / "lock", 64); // opening it anew bypasses the cache of NFS
  if (mark)
    return mark->empty() || as_text(*mark) == mark_of_this_process() ? lock_state::own : lock_state::foreign;
  if (mark.error() == EMFILE || mark.error() == ENFILE) // that says nothing about the lock
    return lock_state::own;
  return mark.error() == ENOENT ? lock_state::missing : lock_state::foreign;
}

} // namespace troupe::store
