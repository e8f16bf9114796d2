// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/erasure.hpp"

#include "messages/types/assert.hpp"

#include <isa-l/erasure_code.h>

#include <algorithm>
#include <optional>

namespace troupe::coding {
namespace {

constexpr std::size_t table_size = 32; // size in bytes of ISA-L's expanded table for one coefficient

bytes matrix_of(erasure_code code) {
  bytes matrix(code.total * code.needed);
  gf_gen_cauchy1_matrix(matrix.data(), static_cast<int>(code.total), static_cast<int>(code.needed));
  return matrix;
}

/// Multiplies the matrix `rows` with the sources, which all have `length` bytes.
void combine(std::size_t length, std::size_t columns, const bytes& rows, std::vector<std::uint8_t*> sources,
             std::vector<std::uint8_t*> results) {
  if (length == 0 || results.empty())
    return;
  bytes coefficients = rows;
  bytes tables(rows.size() * table_size);
  ec_init_tables(static_cast<int>(columns), static_cast<int>(results.size()), coefficients.data(),
                 tables.data());
  ec_encode_data(static_cast<int>(length), static_cast<int>(columns), static_cast<int>(results.size()),
                 tables.data(), sources.data(), results.data());
}

/// The first `needed` different fragments, sorted by index.
expected<std::vector<indexed_fragment>, erasure_errc> chosen(std::span<const indexed_fragment> fragments,
                                                             erasure_code code, std::size_t length) {
  std::vector<std::optional<indexed_fragment>> by_index(code.total);
  std::size_t found = 0;
  for (const auto& one : fragments) {
    if (one.index >= code.total)
      return unexpected(erasure_errc::wrong_index);
    if (one.data.size() != length)
      return unexpected(erasure_errc::wrong_length);
    if (found == code.needed || by_index[one.index])
      continue;
    by_index[one.index] = one;
    ++found;
  }
  if (found < code.needed)
    return unexpected(erasure_errc::too_few);
  std::vector<indexed_fragment> result;
  for (const auto& one : by_index)
    if (one)
      result.push_back(*one);
  return result;
}

/// The coefficients that compute the missing parts of the payload from the chosen fragments. These end with
/// one parity fragment for each missing part. Only their equations are solved, as the cost is cubic.
bytes rows_for(const std::vector<std::size_t>& missing, const std::vector<indexed_fragment>& given,
               erasure_code code) {
  const auto matrix = matrix_of(code);
  const auto lost = missing.size();
  const auto present = code.needed - lost;
  const auto factor = [&](std::size_t parity, std::size_t part) {
    return matrix[given[present + parity].index * code.needed + part];
  };
  bytes square;
  for (std::size_t parity = 0; parity < lost; ++parity)
    for (const auto part : missing)
      square.push_back(factor(parity, part));
  bytes inverse(square.size());
  const auto singular = gf_invert_matrix(square.data(), inverse.data(), static_cast<int>(lost));
  TROUPE_ASSERT(singular == 0); // cannot fail: any square of a Cauchy matrix has an inverse
  bytes rows(lost * code.needed);
  for (std::size_t row = 0; row < lost; ++row)
    for (std::size_t parity = 0; parity < lost; ++parity) {
      const auto weight = rows[row * code.needed + present + parity] = inverse[row * lost + parity];
      for (std::size_t i = 0; i < present; ++i)
        rows[row * code.needed + i] ^= gf_mul(weight, factor(parity, given[i].index));
    }
  return rows;
}

/// Computes the parity fragments from the parts of the payload.
void fill_parity(std::vector<std::uint8_t*> sources, std::span<bytes> parity, erasure_code code,
                 std::size_t length) {
  std::vector<std::uint8_t*> results;
  for (auto& fragment : parity)
    results.push_back(fragment.data());
  const auto matrix = matrix_of(code);
  combine(length, code.needed,
          {matrix.begin() + static_cast<std::ptrdiff_t>(code.needed * code.needed), matrix.end()},
          std::move(sources), std::move(results));
}

void require(erasure_code code) {
  TROUPE_ASSERT(code.needed >= 1 && code.needed <= code.total && code.total <= fragments_max);
}

} // namespace

std::vector<bytes> encode(byte_view payload, erasure_code code) {
  require(code);
  const auto length = fragment_size(payload.size(), code.needed);
  std::vector<bytes> fragments(code.total, bytes(length));
  for (std::size_t i = 0; i < code.needed && i * length < payload.size(); ++i) {
    const auto part = payload.subspan(i * length, std::min(length, payload.size() - i * length));
    std::copy(part.begin(), part.end(), fragments[i].begin());
  }
  std::vector<std::uint8_t*> sources;
  for (std::size_t i = 0; i < code.needed; ++i)
    sources.push_back(fragments[i].data());
  fill_parity(std::move(sources), std::span{fragments}.subspan(code.needed), code, length);
  return fragments;
}

std::vector<bytes> encode_parity(byte_view payload, erasure_code code) {
  require(code);
  TROUPE_ASSERT(payload.size() % code.needed == 0);
  const auto length = payload.size() / code.needed;
  std::vector<std::uint8_t*> sources;
  for (std::size_t i = 0; i < code.needed; ++i)
    sources.push_back(const_cast<std::uint8_t*>(payload.data()) + i * length); // ISA-L only reads them
  std::vector<bytes> parity(code.total - code.needed, bytes(length));
  fill_parity(std::move(sources), parity, code, length);
  return parity;
}

expected<bytes, erasure_errc> decode(std::span<const indexed_fragment> fragments, erasure_code code,
                                     std::size_t size) {
  require(code);
  const auto length = fragment_size(size, code.needed);
  const auto given = chosen(fragments, code, length);
  if (!given)
    return unexpected(given.error());
  bytes payload(length * code.needed);
  std::vector<std::uint8_t*> sources;
  std::vector<bool> present(code.needed, false);
  for (const auto& one : *given) {
    sources.push_back(const_cast<std::uint8_t*>(one.data.data())); // ISA-L only reads them
    if (one.index >= code.needed)
      continue;
    present[one.index] = true;
    std::copy(one.data.begin(), one.data.end(),
              payload.begin() + static_cast<std::ptrdiff_t>(one.index * length));
  }
  std::vector<std::size_t> missing;
  std::vector<std::uint8_t*> results;
  for (std::size_t i = 0; i < code.needed; ++i)
    if (!present[i]) {
      missing.push_back(i);
      results.push_back(payload.data() + i * length);
    }
  if (!missing.empty() && length > 0)
    combine(length, code.needed, rows_for(missing, *given, code), std::move(sources), std::move(results));
  payload.resize(size);
  return payload;
}

} // namespace troupe::coding
