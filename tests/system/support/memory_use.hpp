// SPDX-License-Identifier: BSD-3-Clause
// The resident memory of this process, for tests that expect it to stay constant.
#pragma once

#include <cstddef>
#include <fstream>
#include <unistd.h>

#ifdef __SANITIZE_ADDRESS__
extern "C" std::size_t __sanitizer_get_current_allocated_bytes();
#endif

namespace troupe::test {

/// In bytes; 0 if the system does not report it. With the address sanitizer it returns the allocated bytes
/// instead, because the sanitizer keeps freed memory resident.
inline std::size_t resident_bytes() {
#ifdef __SANITIZE_ADDRESS__
  return __sanitizer_get_current_allocated_bytes();
#else
  std::ifstream statm{"/proc/self/statm"};
  std::size_t whole = 0;
  std::size_t resident = 0;
  statm >> whole >> resident;
  return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
#endif
}

} // namespace troupe::test
