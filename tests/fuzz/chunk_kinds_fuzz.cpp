// SPDX-License-Identifier: BSD-3-Clause
// Updates, copies of roots, and chunks with parity. The first byte chooses what the others are: a chunk,
// changes to a true one, or a file with parity and the fate of its chunks.
#include "messages/codec/chunks_codec.hpp"
#include "tests/support/chunk_pool.hpp"
#include "tests/support/fuzz_script.hpp"

#include <cstdlib>

using namespace troupe;
using namespace troupe::chunks;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

void check_chunk(byte_view chunk) {
  const auto update = decode_update(chunk);
  require(!update || encode_update(*update) == to_bytes(chunk));
  const auto address = checked_address(chunk);
  if (!address)
    return;
  require(chunk.size() >= span_size && chunk.size() <= chunk_data_max);
  require(is_of_other_kind(chunk) || (checked_span(chunk) && address_of_chunk(chunk) == address));
  if (const auto shape = checked_shape(chunk); shape && !shape->is_data()) {
    std::uint64_t below = 0;
    for (std::size_t i = 0; i < shape->children(); ++i)
      below += shape->child(i).size;
    require(below == shape->size && shape->children() > 1 &&
            shape->children() + shape->parity <= chunk_branches);
  }
}

/// Only the true chunk belongs at its address, and nobody else can make an update.
void change_chunk(test::fuzz_script& script) {
  static const auto root = make_chunk(tree_shape{5'000, 1}.span(), bytes(3 * sizeof(digest)));
  static const std::array all{encode_update(test::signed_update(7, "text")), root, copy_of_root(root, 1),
                              copy_of_root(make_chunk(3, bytes(3)), 0)};
  const auto& original = all[script.next() % all.size()];
  auto chunk = original;
  while (!script.empty()) {
    const auto what = script.next();
    const std::size_t where = script.next();
    if (what < 20)
      chunk.resize(what * std::size_t{256} + where);
    else if (!chunk.empty())
      chunk[where % chunk.size()] ^= script.next();
  }
  check_chunk(chunk);
  const auto address = checked_address(chunk);
  require((address == checked_address(original)) == (chunk == original));
  require(!address || !decode_update(chunk) || chunk == all.front());
}

/// Whether each group has all of its children, or enough chunks to restore them.
bool survives(const test::chunk_pool& pool, const digest& parent, const std::set<digest>& gone, int parity) {
  const auto group = pool.group_below(parent);
  return std::ranges::count_if(group, [&](const auto& one) { return gone.contains(one); }) <= parity &&
         std::ranges::all_of(group, [&](const auto& one) { return survives(pool, one, gone, parity); });
}

/// A reader gets no false byte, fails only if too much is lost, and waits only for silent holders.
void read_file(test::fuzz_script& script) {
  test::chunk_pool pool;
  const auto parity = static_cast<std::uint8_t>(1 + script.next() % parity_max);
  const std::size_t different = 1U + script.next();
  std::string content;
  for (std::size_t left = script.next(); left > 0; --left)
    content.append(chunk_size, static_cast<char>(left % different));
  content.append(script.next(), 'x');
  const auto file = pool.put(content, parity);
  const auto first = content.size() * script.next() / 255;
  pool.rng = random_stream{script.next()};
  pool.late_per_million = script.next() * 2'000U;
  pool.answers_once = script.next() % 4 == 1;
  std::set<digest> gone;
  for (const auto& [address, chunk] : pool.stored) {
    const auto fate = script.next() % 4;
    if (fate >= 2)
      gone.insert(address);
    if (fate == 3)
      pool.silent.insert(address);
  }
  const auto is_gone = [&](const digest& one) { return gone.contains(one); };
  const bool is_readable = !pool.answers_once && survives(pool, file, gone, parity) &&
                           !(is_gone(file) && std::ranges::all_of(addresses_of_copies(file), is_gone));
  pool.lose(gone);
  const auto got = pool.read(file, first);
  content.erase(0, first);
  if (is_readable || got.error.empty())
    require(got.is(content) && pool.open.empty() && pool.unanswered.empty());
  else
    require(content.starts_with(got.content) &&
            (got.error.starts_with(describe(fetch_errc::not_found)) || !pool.unanswered.empty()));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  test::fuzz_script script{{data, size}};
  if (const auto choice = script.next(); choice == 2) // rarely, as it takes much longer
    read_file(script);
  else
    choice % 2 == 0 ? check_chunk(script.take(size)) : change_chunk(script);
  return 0;
}
