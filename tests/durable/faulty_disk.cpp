// SPDX-License-Identifier: BSD-3-Clause
// A library for LD_PRELOAD that lets storage_test.py imitate two kinds of trouble with a disk.
//
// The first is a power cut. kill -9 cannot imitate one, because the system still writes what was not synced.
// So after each sync of a file, the library copies that file to the folder $SYNCED_FILES, under the number of
// its inode. Those copies are what the disk would have after a power cut.
//
// The second is a compaction that lags behind. Before each sync, the thread of the compactions has to read a
// byte from the FIFO $COMPACTION_PACE, so the test decides how fast that thread gets on.
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

const char* variable(const char* name) {
  return std::getenv(name); // NOLINT(concurrency-mt-unsafe): nothing sets variables
}

void pace_compactions() {
  std::array<char, 16> thread{};
  const auto* const pace = variable("COMPACTION_PACE");
  if (pace == nullptr || ::prctl(PR_GET_NAME, thread.data()) != 0 ||
      !std::string_view{thread.data()}.starts_with("rocksdb:low"))
    return;
  static const int fifo = ::open(pace, O_RDONLY | O_CLOEXEC);
  if (char byte = 0; ::read(fifo, &byte, 1) < 0)
    std::abort();
}

int sync_and_copy(long call, int file) {
  pace_compactions();
  const auto* const folder = variable("SYNCED_FILES");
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
