// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/posix_file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

namespace troupe::store {
namespace {

// The temporary file of create_whole. Its name starts with a dot, so that listings skip it.
std::filesystem::path unnamed(const std::filesystem::path& path) {
  return path.parent_path() / ("." + path.filename().string() + ".new");
}

} // namespace

unique_fd::~unique_fd() {
  if (fd_ >= 0)
    ::close(fd_);
}

void hold_standard_descriptors() {
  // poll() reports a closed descriptor, so one system call is enough if all three are open.
  std::array<pollfd, 3> standard{{{STDIN_FILENO, 0, 0}, {STDOUT_FILENO, 0, 0}, {STDERR_FILENO, 0, 0}}};
  if (::poll(standard.data(), standard.size(), 0) == 0)
    return;
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd)
    // open() returns the lowest free number, which is this one. If there is no /dev/null, "/" is used, which
    // can be neither read nor written.
    if (::fcntl(fd, F_GETFD) < 0 && ::open("/dev/null", O_RDWR) < 0)
      static_cast<void>(::open("/", O_PATH));
}

expected<unique_fd, int> open_file(const std::filesystem::path& path, int flags) {
  hold_standard_descriptors();
  for (;;) {
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
    if (fd >= 0)
      return unique_fd{fd};
    if (errno != EINTR)
      return unexpected(errno);
  }
}

expected<bytes, int> read_file(const std::filesystem::path& path, std::size_t size_max) {
  // Non-blocking, as a FIFO instead of a file must not block the node.
  const auto file = open_file(path, O_RDONLY | O_NONBLOCK);
  if (!file)
    return unexpected(file.error());
  struct stat facts {};
  if (::fstat(file->get(), &facts) != 0)
    return unexpected(errno);
  if (!S_ISREG(facts.st_mode))
    return unexpected(EINVAL);
  if (facts.st_size < 0 || static_cast<std::uintmax_t>(facts.st_size) > size_max)
    return unexpected(EFBIG);
  bytes content(static_cast<std::size_t>(facts.st_size));
  std::size_t done = 0;
  while (done < content.size()) {
    const auto n = ::read(file->get(), content.data() + done, content.size() - done);
    if (n < 0 && errno == EINTR)
      continue;
    if (n <= 0)
      return unexpected(n < 0 ? errno : EIO);
    done += static_cast<std::size_t>(n);
  }
  return content;
}

int write_all(int fd, byte_view data) {
  while (!data.empty()) {
    const auto n = ::write(fd, data.data(), data.size());
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      return errno;
    data = data.subspan(static_cast<std::size_t>(n));
  }
  return 0;
}

int sync_folder(const std::filesystem::path& folder) {
  const auto opened = open_file(folder, O_RDONLY | O_DIRECTORY);
  if (!opened)
    return opened.error();
  return ::fsync(opened->get()) == 0 ? 0 : errno;
}

int create_whole(const std::filesystem::path& path, byte_view content) {
  const auto draft = unnamed(path);
  ::unlink(draft.c_str()); // left over from a crash; its mode or link target must not be reused
  {
    const auto file = open_file(draft, O_WRONLY | O_CREAT | O_EXCL);
    if (!file)
      return file.error();
    if (const int failed = write_all(file->get(), content)) {
      ::unlink(draft.c_str());
      return failed;
    }
    if (::fsync(file->get()) != 0) {
      const int failed = errno;
      ::unlink(draft.c_str());
      return failed;
    }
  }
  // link() instead of rename(), as it fails if the name exists and so never overwrites a file.
  int failed = ::link(draft.c_str(), path.c_str()) == 0 ? 0 : errno;
  ::unlink(draft.c_str());
  if (failed)
    return failed;
  failed = sync_folder(path.parent_path());
  if (failed)
    ::unlink(path.c_str()); // so that the caller can try again
  return failed;
}

std::string error_text(int code) {
  return std::generic_category().message(code);
}

} // namespace troupe::store
