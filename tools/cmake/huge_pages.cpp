// SPDX-License-Identifier: BSD-3-Clause
// tools/dev preloads this library into the compilers. g++ maps most of its memory itself, so malloc's setting
// for huge pages misses that memory. Where the kernel gives huge pages only on request, they save g++ a tenth
// of its time.
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): those of glibc are reserved
extern "C" void* mmap(void* place, size_t size, int access, int flags, int file, off_t offset) noexcept {
  constexpr size_t huge_page = 2U << 20U;
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  auto* const mapped = reinterpret_cast<void*>(::syscall(SYS_mmap, place, size, access, flags, file, offset));
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0 && size >= huge_page)
    ::madvise(mapped, size, MADV_HUGEPAGE);
  return mapped;
}
