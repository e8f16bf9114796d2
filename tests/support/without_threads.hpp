// SPDX-License-Identifier: BSD-3-Clause
// For tests of what happens when the system has no further thread.
#pragma once

#include <pthread.h>

#include <cstddef>

namespace troupe::test {

/// While it lives, no thread can start, as its stack would be too large.
struct without_threads {
  without_threads() { set_stack_size(std::size_t{1} << 60); }
  ~without_threads() { set_stack_size(8U << 20); }

  static void set_stack_size(std::size_t size) {
    pthread_attr_t defaults;
    pthread_attr_init(&defaults);
    pthread_attr_setstacksize(&defaults, size);
    pthread_setattr_default_np(&defaults);
    pthread_attr_destroy(&defaults);
  }
};

} // namespace troupe::test
