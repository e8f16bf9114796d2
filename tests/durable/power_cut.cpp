// SPDX-License-Identifier: BSD-3-Clause
// A library for LD_PRELOAD that lets storage_test.py imitate a power cut, as kill -9 leaves all that was
// written. After each sync of a file, the library copies that file to the folder $SYNCED_FILES, under the
// number of its inode. Those copies are what the disk would have.
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

int sync_and_copy(long call, int file) {
  const auto* const folder =
    std::getenv("SYNCED_FILES"); // NOLINT(concurrency-mt-unsafe): nothing sets variables
  if (struct stat about{}; folder != nullptr && ::fstat(file, &about) == 0 && S_ISREG(about.st_mode)) {
    const auto name = std::string{folder} + "/" + std::to_string(about.st_ino);
    const auto draft = name + "." + std::to_string(::gettid());
    const int from = ::open(("/proc/self/fd/" + std::to_string(file)).c_str(), O_RDONLY | O_CLOEXEC);
    const int to = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (::sendfile(to, from, nullptr, static_cast<std::size_t>(about.st_size)) < 0 ||
        std::rename(draft.c_str(), name.c_str()) != 0)
      std::abort();
    ::close(from);
    ::close(to);
  }
  return static_cast<int>(::syscall(call, file));
}

} // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the C library uses reserved names
extern "C" [[gnu::visibility("default")]] int fsync(int file) {
  return sync_and_copy(SYS_fsync, file);
}
extern "C" [[gnu::visibility("default")]] int fdatasync(int file) {
  return sync_and_copy(SYS_fdatasync, file);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
