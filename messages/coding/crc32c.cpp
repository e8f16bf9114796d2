// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/crc32c.hpp"

#include <isa-l/crc.h>

#include <algorithm>

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace troupe {
namespace {

constexpr std::size_t step_max = 1u << 30; ///< ISA-L takes the length as int

#ifdef __x86_64__
/// ISA-L 2.30 leaves the upper halves of the vector registers in use. On Intel's processors, that slows down
/// all SSE code behind it.
[[gnu::target("avx")]] void clear_upper_halves() {
  _mm256_zeroupper();
}
#endif

} // namespace

std::uint32_t crc32c(byte_view data, std::uint32_t before) {
  auto crc = ~before;
  while (!data.empty()) {
    const auto step = data.first(std::min(data.size(), step_max));
    // ISA-L only reads, though the parameter is not const.
    crc = crc32_iscsi(const_cast<std::uint8_t*>(step.data()), static_cast<int>(step.size()), crc);
    data = data.subspan(step.size());
  }
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx"))
    clear_upper_halves();
#endif
  return ~crc;
}

} // namespace troupe
