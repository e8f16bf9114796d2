// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/early_sync.hpp"

#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace troupe::store {

bool early_sync::start(const std::string& name, int file) {
  if (running_.valid() && running_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
    return false;
  collect();
  unique_fd copy{::fcntl(file, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)}; // the writer may close its own
  if (!copy)
    return false;
  name_ = name;
  try {
    running_ = std::async(std::launch::async,
                          [copy = std::move(copy)] { return ::fdatasync(copy.get()) == 0 ? 0 : errno; });
  } catch (const std::system_error&) {
    return false;
  }
  return true;
}

int early_sync::finish(const std::string& name) {
  if (name == name_)
    collect();
  const auto failure = failures_.extract(name);
  return failure ? failure.mapped() : 0;
}

void early_sync::collect() {
  if (const int failed = running_.valid() ? running_.get() : 0)
    failures_.emplace(name_, failed);
}

} // namespace troupe::store
