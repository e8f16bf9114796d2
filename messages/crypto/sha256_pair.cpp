// SPDX-License-Identifier: BSD-3-Clause
#include "messages/crypto/sha256_pair.hpp"

#ifdef __x86_64__
#include <cpuid.h>
#include <immintrin.h>

#include <algorithm>
#include <cstring>
#endif

namespace troupe {

#ifdef __x86_64__
// NOLINTBEGIN(portability-simd-intrinsics)
namespace {

constexpr std::size_t sha_block_size = 64; // bytes

// The constants of FIPS 180-4. The instructions want the state in the order F E B A and H G D C.
constexpr std::array<std::uint32_t, 8> sha_start{0x9b05688c, 0x510e527f, 0xbb67ae85, 0x6a09e667,
                                                 0x5be0cd19, 0x1f83d9ab, 0xa54ff53a, 0x3c6ef372};
constexpr std::array<std::uint32_t, 64> sha_constants{
  0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
  0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
  0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
  0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
  0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
  0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
  0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
  0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

__m128i load_words(const void* from) {
  return _mm_loadu_si128(static_cast<const __m128i*>(from));
}

struct sha_state {
  __m128i abef = load_words(sha_start.data());
  __m128i cdgh = load_words(&sha_start[4]);
};

/// The latest 16 words of the message schedule.
struct sha_schedule {
  __m128i oldest, older, newer, newest;
};

/// The four words that begin seven before the schedule's end. `_mm_alignr_epi8` would not compile with g++ 12
/// and -O0 after precompiled headers of fmt 9, which leave `__OPTIMIZE__` defined.
[[gnu::target("ssse3"), gnu::always_inline]] inline __m128i seven_words_back(const sha_schedule& words) {
  using four_words [[gnu::vector_size(16)]] = std::uint32_t;
  return reinterpret_cast<__m128i>(__builtin_shufflevector(
    reinterpret_cast<four_words>(words.newer), reinterpret_cast<four_words>(words.newest), 1, 2, 3, 4));
}

[[gnu::target("sha,ssse3"), gnu::always_inline]] inline void
four_rounds(sha_state& state, sha_schedule& words, const std::uint8_t* block, std::size_t round) {
  const auto big_endian = _mm_set_epi8(12, 13, 14, 15, 8, 9, 10, 11, 4, 5, 6, 7, 0, 1, 2, 3);
  const auto next = round < 16
                      ? _mm_shuffle_epi8(load_words(block + 4 * round), big_endian)
                      : _mm_sha256msg2_epu32(_mm_add_epi32(_mm_sha256msg1_epu32(words.oldest, words.older),
                                                           seven_words_back(words)),
                                             words.newest);
  words = {words.older, words.newer, words.newest, next};
  const auto input = _mm_add_epi32(next, load_words(&sha_constants[round]));
  state.cdgh = _mm_sha256rnds2_epu32(state.cdgh, state.abef, input);
  state.abef = _mm_sha256rnds2_epu32(state.abef, state.cdgh, _mm_shuffle_epi32(input, 0x0e));
}

sha_state sum_of(const sha_state& left, const sha_state& right) {
  return {_mm_add_epi32(left.abef, right.abef), _mm_add_epi32(left.cdgh, right.cdgh)};
}

[[gnu::target("sha,ssse3")]] std::array<sha_state, 2> compress_pair(std::array<sha_state, 2> states,
                                                                    byte_view first, byte_view second) {
  for (std::size_t offset = 0; offset < first.size(); offset += sha_block_size) {
    auto left = states[0];
    auto right = states[1];
    sha_schedule left_words{};
    sha_schedule right_words{};
#pragma GCC unroll 16
    for (std::size_t round = 0; round < 64; round += 4) {
      four_rounds(left, left_words, first.data() + offset, round);
      four_rounds(right, right_words, second.data() + offset, round);
    }
    states = {sum_of(states[0], left), sum_of(states[1], right)};
  }
  return states;
}

[[gnu::target("ssse3")]] digest digest_in(const sha_state& state) {
  const auto reversed = _mm_set_epi8(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);
  const auto front = _mm_shuffle_epi8(_mm_unpackhi_epi64(state.cdgh, state.abef), reversed);
  const auto back = _mm_shuffle_epi8(_mm_unpacklo_epi64(state.cdgh, state.abef), reversed);
  digest hash{};
  std::memcpy(hash.data(), &front, sizeof front);
  std::memcpy(&hash[sizeof front], &back, sizeof back);
  return hash;
}

bool has_sha_instructions() {
  unsigned features = 0;
  unsigned unused = 0;
  unsigned more_unused = 0;
  unsigned last_leaf = 0;
  return __get_cpuid_count(7, 0, &last_leaf, &features, &unused, &more_unused) != 0 &&
         (features & bit_SHA) != 0;
}

// ---- one message in each lane of a vector

using sha_lanes [[gnu::vector_size(4 * sha256_lanes)]] = std::uint32_t;
struct alignas(64) sha_words {
  sha_lanes all;
};

[[gnu::target("avx512f"), gnu::always_inline]] inline sha_lanes turned(sha_lanes words, unsigned bits) {
  return words >> bits | words << (32 - bits);
}

/// A block of zeros needs no `words`. Its schedule is all zeros, too, which saves a third of the work.
template <bool IsZeros>
[[gnu::target("avx512f")]] void compress_lanes(std::array<sha_words, 8>& state,
                                               const std::array<sha_words, 64>& words) {
  auto a = state[0].all, b = state[1].all, c = state[2].all, d = state[3].all;
  auto e = state[4].all, f = state[5].all, g = state[6].all, h = state[7].all;
#pragma GCC unroll 64
  for (std::size_t round = 0; round < 64; ++round) {
    auto first =
      h + sha_constants[round] + (g ^ (e & (f ^ g))) + (turned(e, 6) ^ turned(e, 11) ^ turned(e, 25));
    if constexpr (!IsZeros)
      first += words[round].all;
    const auto second = (turned(a, 2) ^ turned(a, 13) ^ turned(a, 22)) + ((a & b) | (c & (a | b)));
    h = g, g = f, f = e, e = d + first, d = c, c = b, b = a, a = first + second;
  }
  state[0].all += a, state[1].all += b, state[2].all += c, state[3].all += d;
  state[4].all += e, state[5].all += f, state[6].all += g, state[7].all += h;
}

[[gnu::target("avx512f"), gnu::always_inline]] inline void extend_schedule(std::array<sha_words, 64>& words) {
  for (std::size_t i = 16; i < words.size(); ++i) {
    const auto early = words[i - 15].all;
    const auto late = words[i - 2].all;
    words[i].all = words[i - 16].all + words[i - 7].all +
                   (turned(early, 7) ^ turned(early, 18) ^ early >> 3U) +
                   (turned(late, 17) ^ turned(late, 19) ^ late >> 10U);
  }
}

/// Returns the block at this offset of a message that is filled up to `size`. At the offset `size`, that is
/// SHA-256's own padding.
std::array<std::uint32_t, 16> padded_block(byte_view message, std::size_t size, std::size_t offset) {
  std::array<std::uint32_t, 16> block{};
  if (offset == size) {
    const std::uint64_t bits = __builtin_bswap64(std::uint64_t{8} * size);
    block[0] = 0x80;
    std::memcpy(&block[14], &bits, sizeof bits);
  } else if (offset + sha_block_size <= message.size()) {
    std::memcpy(block.data(), &message[offset], sha_block_size);
  } else if (offset < message.size()) {
    std::memcpy(block.data(), &message[offset], message.size() - offset);
  }
  return block;
}

/// Only AVX-512 rotates a vector in one instruction.
[[gnu::target("avx512f")]] void hash_lanes(std::span<const byte_view> messages, std::size_t size,
                                           std::vector<digest>& hashes) {
  constexpr std::array<std::size_t, 8> place_in_start{3, 2, 7, 6, 1, 0, 5, 4};
  std::array<sha_words, 8> state{};
  std::array<sha_words, 64> words{};
  for (std::size_t i = 0; i < state.size(); ++i)
    state[i].all += sha_start[place_in_start[i]];
  const auto longest = std::ranges::max(messages, {}, [](byte_view each) { return each.size(); }).size();
  for (std::size_t offset = 0; offset <= size; offset += sha_block_size) {
    if (offset >= longest && offset < size) {
      compress_lanes<true>(state, words);
      continue;
    }
    for (std::size_t lane = 0; lane < messages.size(); ++lane)
      for (std::size_t i = 0; const auto word : padded_block(messages[lane], size, offset))
        words[i++].all[lane] = __builtin_bswap32(word);
    extend_schedule(words);
    compress_lanes<false>(state, words);
  }
  for (std::size_t lane = 0; lane < messages.size(); ++lane) {
    auto& hash = hashes.emplace_back();
    for (std::size_t i = 0; i < hash.size(); ++i)
      hash[i] = static_cast<std::uint8_t>(state[i / 4].all[lane] >> (24 - i % 4 * 8));
  }
}

} // namespace
// NOLINTEND(portability-simd-intrinsics)
#endif

std::array<digest, 2> sha256_pair(byte_view first, byte_view second) {
#ifdef __x86_64__
  static const bool is_supported = has_sha_instructions();
  if (is_supported && first.size() == second.size() && first.size() % sha_block_size == 0) {
    std::array<std::uint8_t, sha_block_size> padding{0x80};
    const std::uint64_t bits = __builtin_bswap64(std::uint64_t{8} * first.size());
    std::memcpy(&padding[sha_block_size - sizeof bits], &bits, sizeof bits);
    const auto states = compress_pair(compress_pair({}, first, second), padding, padding);
    return {digest_in(states[0]), digest_in(states[1])};
  }
#endif
  return {sha256(first), sha256(second)};
}

std::vector<digest> sha256_padded(std::span<const byte_view> messages, std::size_t size) {
  std::vector<digest> hashes;
#ifdef __x86_64__
  while (messages.size() - hashes.size() >= sha256_lanes / 3 && __builtin_cpu_supports("avx512f"))
    hash_lanes(messages.subspan(hashes.size(), std::min(sha256_lanes, messages.size() - hashes.size())), size,
               hashes);
#endif
  const auto padded = [&](std::size_t index) {
    auto whole = to_bytes(messages[index]);
    whole.resize(size);
    return whole;
  };
  while (hashes.size() + 1 < messages.size())
    for (const auto& hash : sha256_pair(padded(hashes.size()), padded(hashes.size() + 1)))
      hashes.push_back(hash);
  if (hashes.size() < messages.size())
    hashes.push_back(sha256(padded(hashes.size())));
  return hashes;
}

} // namespace troupe
