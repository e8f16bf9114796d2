// SPDX-License-Identifier: BSD-3-Clause
// Files as trees of chunks. Files of zeros consist of a few different chunks, so they are cheap in any size.
#include "messages/coding/file_tree.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/hex.hpp"
#include "messages/types/random_stream.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <cstring>
#include <set>

namespace file_tree_test {

using namespace troupe;
using namespace troupe::chunks;
using sizes = std::vector<std::size_t>;

namespace {

constexpr std::uint64_t size_max = ~std::uint64_t{0};

using chunk_map = std::map<digest, bytes>;

struct node {
  digest address;
  std::uint64_t span;
};

node put(chunk_map& to, std::uint64_t span, byte_view content) {
  bytes chunk(span_size);
  std::memcpy(chunk.data(), &span, span_size);
  chunk.insert(chunk.end(), content.begin(), content.end());
  const auto address = address_of(span, content);
  to.emplace(address, std::move(chunk));
  return {address, span};
}

node put_above(chunk_map& to, const std::vector<node>& below) {
  bytes content;
  std::uint64_t span = 0;
  for (const auto& one : below) {
    content.insert(content.end(), one.address.begin(), one.address.end());
    span += one.span;
  }
  return put(to, span, content);
}

/// Groups all addresses of a level before those of the next one.
digest put_levels(chunk_map& to, std::vector<node> level) {
  while (level.size() > 1) {
    std::vector<node> above;
    for (auto from = level.begin(); from != level.end();) {
      const auto end = from + std::min<std::ptrdiff_t>(chunk_branches, level.end() - from);
      above.push_back(end - from == 1 ? *from : put_above(to, {from, end}));
      from = end;
    }
    level = std::move(above);
  }
  return level.front().address;
}

/// The same for zeros: on each level, all chunks are equal, except the last one.
digest put_zeros(chunk_map& to, std::uint64_t size) {
  const bytes zeros(chunk_size);
  auto equal = put(to, chunk_size, zeros);
  auto count = size / chunk_size;
  std::vector<node> last;
  if (size == 0 || size % chunk_size != 0)
    last.push_back(put(to, size % chunk_size, byte_view{zeros}.first(size % chunk_size)));
  while (count + last.size() > 1) {
    last.insert(last.begin(), count % chunk_branches, equal);
    if (last.size() > 1)
      last = {put_above(to, last)};
    count /= chunk_branches;
    if (count > 0)
      equal = put_above(to, std::vector<node>(chunk_branches, equal));
  }
  return last.empty() ? equal.address : last.front().address;
}

struct stored_file {
  digest root{};
  std::vector<digest> data; ///< addresses of the chunks of the file itself
  chunk_map chunks;
};

stored_file split(byte_view content, std::size_t piece) {
  stored_file made;
  file_splitter splitter{[&](const digest& address, const bytes& chunk) {
    if (checked_span(chunk).value() <= chunk_size)
      made.data.push_back(address);
    made.chunks.emplace(address, chunk);
  }};
  for (; !content.empty(); content = content.subspan(std::min(piece, content.size())))
    splitter.add(content.first(std::min(piece, content.size())));
  made.root = splitter.finish();
  return made;
}

bytes random_bytes(std::size_t size) {
  bytes made(size);
  random_stream{size}.fill(made);
  return made;
}

/// Only the intermediate chunks of a file, whose last chunk has 7 bytes.
stored_file without_data(std::size_t chunks) {
  stored_file made;
  random_stream rng{chunks};
  tree_builder tree{
    [&](const digest& address, bytes chunk) { made.chunks.emplace(address, std::move(chunk)); }};
  for (std::size_t i = 0; i < chunks; ++i) {
    rng.fill(made.data.emplace_back());
    tree.add(made.data.back(), i + 1 < chunks ? chunk_size : 7);
  }
  made.root = tree.finish();
  return made;
}

} // namespace

// ---- making the tree

TEST_CASE("file tree: files of all sizes have the right chunks", "[unit][chunks]") {
  const auto whole = batch_bytes;
  for (const auto size : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{4'095}, std::uint64_t{4'096},
                          std::uint64_t{4'097}, whole - 1, whole, whole + 1, whole + 4'096, whole + 4'097}) {
    CAPTURE(size);
    const bytes file(size);
    chunk_map right;
    const auto root = put_zeros(right, size);
    if (size < chunk_size)
      right.erase(address_of(chunk_size, bytes(chunk_size)));
    const auto made = split(file, 1'000);
    CHECK(made.root == root);
    CHECK(made.chunks == right);
    CHECK(made.data.size() == std::max<std::size_t>(1, (size + chunk_size - 1) / chunk_size));
    CHECK(tree_of(file).root == root);
  }
  CHECK(to_hex(split(bytes(4'097, 0xa5), 4'097).root) ==
        "d8f2f616141078c965aca7fc8d2a5c4a936b758ed4c2546b4a0a6f5a8639865b");
}

TEST_CASE("file tree: a tree can go on behind any batch", "[unit][chunks]") {
  for (const auto count : sizes{129, 300, 128 * 128 + 1, 128 * 129 + 1, 128 * 130 + 5}) {
    const auto file = without_data(count);
    for (const std::uint64_t batch : {0u, 1u, 2u, 100u, 128u, 129u, 130u}) {
      if (batch * chunk_branches >= count)
        break;
      CAPTURE(count, batch);
      std::size_t made = 0;
      tree_builder tree{[&](const digest& address, const bytes&) {
        ++made;
        CHECK(file.chunks.contains(address));
      }};
      auto offset = batch * batch_bytes;
      for (std::optional next{file.root}; next && file.chunks.contains(*next);)
        next = tree.skip(offset, file.chunks.at(*next));
      for (auto i = batch * chunk_branches; i < count; ++i)
        tree.add(file.data[i], i + 1 < count ? chunk_size : 7);
      CHECK(tree.finish() == file.root);
      CHECK(chunks_before(batch) - batch * chunk_branches + made == file.chunks.size());
    }
  }
}

TEST_CASE("file tree: an address that is alone in its group moves up, over several levels",
          "[unit][chunks]") {
  for (const auto count : sizes{1, 2, 127, 128, 129, 130, 128 * 128, 128 * 128 + 1, 128 * 129 + 1}) {
    CAPTURE(count);
    const auto made = without_data(count);
    std::vector<node> level;
    for (const auto& one : made.data)
      level.push_back({one, chunk_size});
    level.back().span = 7;
    chunk_map right;
    CHECK(made.root == put_levels(right, level));
    CHECK(made.chunks == right);
  }
}

TEST_CASE("file tree: intermediate chunks are passed on as soon as they are complete", "[unit][chunks]") {
  std::size_t made = 0;
  tree_builder tree{[&](const digest&, const bytes&) { ++made; }};
  for (std::size_t i = 1; i <= 128 * 128; ++i) {
    tree.add(digest{}, chunk_size);
    if (made != i / 128 + i / (128 * 128))
      FAIL(made << " chunks after " << i << " addresses");
  }
}

// ---- reading

namespace {

/// Reads to the end. The chunks come in random order.
bytes read(const stored_file& from, std::uint64_t first, std::size_t ahead, random_stream rng) {
  file_joiner joiner{from.root, first};
  bytes made;
  std::vector<digest> coming;
  while (!joiner.done()) {
    const auto more = joiner.next(ahead);
    coming.insert(coming.end(), more.begin(), more.end());
    REQUIRE(!coming.empty());
    REQUIRE(coming.size() <= ahead);
    std::swap(coming[rng.below(coming.size())], coming.back());
    REQUIRE(joiner.add(coming.back(), from.chunks.at(coming.back())));
    coming.pop_back();
    const auto some = joiner.take();
    REQUIRE(some.size() <= ahead * chunk_size);
    made.insert(made.end(), some.begin(), some.end());
  }
  CHECK(coming.empty());
  CHECK(joiner.take().empty());
  return made;
}

/// The first error while a file is read.
std::optional<tree_errc> error_in(const digest& root, const chunk_map& chunks, std::uint64_t first = 0) {
  file_joiner joiner{root, first};
  while (!joiner.done()) {
    for (const auto& one : joiner.next(1'000))
      if (const auto done = joiner.add(one, chunks.at(one)); !done)
        return done.error();
    joiner.take();
  }
  return std::nullopt;
}

} // namespace

TEST_CASE("file joiner: reads from any byte on, with chunks in any order", "[unit][chunks]") {
  random_stream rng{1};
  for (const auto size : sizes{0, 1, 4'095, 4'096, 4'097, 3 * 4'096, 128 * 4'096, 129 * 4'096 + 5}) {
    const auto content = random_bytes(size);
    const auto file = split(content, size + 1);
    std::set<std::size_t> offsets{0, size / 2, size - size / 4'096 % 2, size};
    for (int i = 0; i < 4; ++i)
      offsets.insert(rng.below(size + 1));
    for (const auto first : offsets)
      for (const auto ahead : sizes{1, 2, 60, 1'000}) {
        CAPTURE(size, first, ahead);
        const auto made = read(file, first, ahead, rng.split(std::to_string(first)));
        CHECK(std::ranges::equal(made, byte_view{content}.subspan(first)));
      }
  }
}

TEST_CASE("file joiner: it tells the size, and refuses to begin beyond the end", "[unit][chunks]") {
  for (const auto size : sizes{0, 10, 10'000}) {
    const auto file = split(bytes(size), 1'000);
    file_joiner joiner{file.root, size + 1};
    CHECK_FALSE(joiner.size());
    REQUIRE(joiner.next(1) == std::vector{file.root});
    CHECK(joiner.next(1).empty());
    CHECK(joiner.add(file.root, file.chunks.at(file.root)) == unexpected{tree_errc::beyond_end});
    CHECK(joiner.size() == size);
    CHECK_FALSE(joiner.done());
  }
}

TEST_CASE("file joiner: a huge file takes no more memory than a small one", "[unit][chunks]") {
  stored_file file;
  file.root = put_zeros(file.chunks, size_max);
  CHECK(read(file, size_max - 1'000'000, 16, random_stream{1}) == bytes(1'000'000));
  // The addresses that it keeps come from intermediate chunks. So it may only request those that it needs
  // soon.
  for (const auto first : {std::uint64_t{0}, size_max / 2, size_max / 3, size_max / 128 * 77}) {
    file_joiner joiner{file.root, first};
    std::size_t requested = 0;
    bytes made;
    while (made.empty()) {
      const auto more = joiner.next(16);
      REQUIRE(!more.empty());
      requested += more.size();
      for (const auto& one : more)
        REQUIRE(joiner.add(one, file.chunks.at(one)));
      made = joiner.take();
    }
    CHECK(requested <= 12);
    CHECK(made.size() <= 16 * chunk_size);
  }
}

TEST_CASE("file joiner: no more than `ahead` chunks wait, also if it becomes less", "[unit][chunks]") {
  const auto content = random_bytes(300 * chunk_size);
  const auto file = split(content, content.size());
  file_joiner joiner{file.root, 0};
  const auto add = [&](const std::vector<digest>& which) {
    for (const auto& one : which)
      REQUIRE(joiner.add(one, file.chunks.at(one)));
  };
  add(joiner.next(200)); // the root
  add(joiner.next(200)); // the chunks below it
  CHECK(joiner.next(0).empty());
  auto some = joiner.next(200);
  CHECK(some.size() == 200);
  const auto first = some.front();
  some.erase(some.begin());
  add(some);
  CHECK(joiner.next(200).empty()); // they wait for the first one
  CHECK(joiner.take().empty());
  add({first});
  CHECK(joiner.next(3).empty());
  CHECK(joiner.take().size() == 200 * chunk_size);
  CHECK(joiner.next(3).size() == 3);
}

TEST_CASE("file joiner: a repeated chunk is requested once for all places that are due", "[unit][chunks]") {
  stored_file file;
  file.root = put_zeros(file.chunks, 2 * batch_bytes);
  file_joiner joiner{file.root, 0};
  const auto add_next = [&] {
    const auto next = joiner.next(100);
    REQUIRE(next.size() == 1);
    REQUIRE(joiner.add(next.front(), file.chunks.at(next.front())));
    REQUIRE(joiner.add(next.front(), file.chunks.at(next.front()))); // again: ignored
    return joiner.take().size();
  };
  CHECK(add_next() == 0); // the root
  CHECK(add_next() == 0); // both chunks below it
  CHECK(add_next() == 100 * chunk_size);
  CHECK(add_next() == 100 * chunk_size);
  CHECK(add_next() == 56 * chunk_size);
  CHECK(joiner.done());
}

TEST_CASE("file joiner: hostile chunks with valid addresses are refused", "[unit][chunks]") {
  chunk_map chunks;
  const auto error_of = [&](std::uint64_t span, const bytes& content) {
    return error_in(put(chunks, span, content).address, chunks);
  };
  const auto data = put(chunks, chunk_size, bytes(chunk_size));
  const auto rest = put(chunks, 5, bytes(5));
  const auto joined = [](const std::vector<digest>& all) {
    bytes made;
    for (const auto& one : all)
      made.insert(made.end(), one.begin(), one.end());
    return made;
  };
  CHECK_FALSE(error_of(chunk_size + 5, joined({data.address, rest.address})));

  // wrong length
  CHECK(error_of(5, bytes(4, 1)) == tree_errc::wrong_size);
  CHECK(error_of(5, bytes(6, 1)) == tree_errc::wrong_size);
  CHECK(error_of(size_max, {}) == tree_errc::wrong_size);
  CHECK(error_of(size_max, joined({data.address})) == tree_errc::wrong_size);
  CHECK(error_of(chunk_size + 5, bytes(63, 1)) == tree_errc::wrong_size);
  CHECK(error_of(chunk_size + 5, joined({data.address, rest.address, rest.address})) ==
        tree_errc::wrong_size);
  for (std::size_t size = 0; size < span_size; ++size)
    CHECK(error_in(data.address, {{data.address, bytes(size)}}) == tree_errc::wrong_size);

  auto longer = chunks.at(rest.address);
  longer.push_back(0);
  CHECK(address_of_chunk(longer) == rest.address);
  CHECK(error_in(rest.address, {{rest.address, longer}}) == tree_errc::wrong_size);

  // chunks that do not fit their place
  CHECK(error_of(chunk_size + 6, joined({data.address, rest.address})) == tree_errc::wrong_span);
  CHECK(error_of(chunk_size + 5, joined({rest.address, data.address})) == tree_errc::wrong_span);
  CHECK(error_of(chunk_size + 5, joined({data.address, data.address})) == tree_errc::wrong_span);
  const auto pair = put(chunks, 2 * chunk_size, joined({data.address, data.address}));
  CHECK(error_of(2 * chunk_size, joined({data.address, pair.address})) == tree_errc::wrong_span);
  const auto deep = put(chunks, size_max, random_bytes(8 * 32));
  CHECK(error_of(size_max, joined(std::vector(8, deep.address))) == tree_errc::wrong_span);
}

// ---- batches

namespace {

batch_prover::proven prove(const digest& root, const chunk_map& chunks, std::uint64_t number) {
  batch_prover prover{root, number};
  while (const auto next = prover.needs())
    REQUIRE(prover.add(chunks.at(*next)));
  return prover.result();
}

/// Checks a proof, and all that differ from it a little. `batches`: that the file has.
void check_changes(const digest& root, std::uint64_t number, const batch_prover::proven& right,
                   std::uint64_t batches) {
  const auto accepts = [&](const digest& of, std::uint64_t at, const std::vector<digest>& hashes,
                           byte_view proof) {
    const auto size = check_batch(of, at, hashes, proof);
    return size ? *size == right.file_size : size.error() != tree_errc::wrong_proof;
  };
  const auto& [hashes, proof, file_size] = right;
  REQUIRE(accepts(root, number, hashes, proof));
  auto changed = proof;
  for (auto& one : changed)
    for (const auto bit : {0x01, 0x80}) {
      one = static_cast<std::uint8_t>(one ^ bit);
      CHECK_FALSE(accepts(root, number, hashes, changed));
      one = static_cast<std::uint8_t>(one ^ bit);
    }
  for (std::size_t size = 0; size < proof.size(); ++size) // copies, so that sanitizers see where they end
    CHECK_FALSE(accepts(root, number, hashes, to_bytes(byte_view{proof}.first(size))));
  for (const auto more : sizes{1, 32, 224}) {
    changed = proof;
    changed.resize(proof.size() + more);
    CHECK_FALSE(accepts(root, number, hashes, changed));
  }
  for (std::uint64_t other = 0; other < batches + 3; ++other)
    CHECK(accepts(root, other, hashes, proof) == (other == number));
  CHECK_FALSE(accepts(root, size_max, hashes, proof));
  CHECK_FALSE(accepts(hashes.front() == root ? digest{} : hashes.front(), number, hashes, proof));
  CHECK_FALSE(accepts(root, number, {}, proof));
  auto others = hashes;
  others.emplace_back();
  CHECK_FALSE(accepts(root, number, others, proof));
  others.resize(hashes.size() - 1);
  CHECK_FALSE(accepts(root, number, others, proof));
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    others = hashes;
    others[i][31] ^= 1;
    CHECK_FALSE(accepts(root, number, others, proof));
  }
  others = hashes;
  std::ranges::reverse(others);
  CHECK(accepts(root, number, others, proof) == (hashes.size() == 1));
}

} // namespace

TEST_CASE("batches: all of them together have the data chunks and make the file's tree", "[unit][chunks]") {
  std::vector<stored_file> files;
  for (const auto size : sizes{0, 1, 4'096, 4'097})
    files.push_back(split(random_bytes(size), size + 1));
  for (const auto chunks : sizes{127, 128, 129, 130, 257, 128 * 128, 128 * 128 + 1, 128 * 128 + 130})
    files.push_back(without_data(chunks));
  for (const auto& file : files) {
    CAPTURE(file.data.size());
    const auto size = checked_span(file.chunks.at(file.root)).value();
    std::vector<digest> data;
    chunk_map chunks;
    tree_builder tree{[&](const digest& address, bytes chunk) { chunks.emplace(address, std::move(chunk)); }};
    for (std::uint64_t i = 0; i < batches_of(size); ++i) {
      const auto made = prove(file.root, file.chunks, i);
      REQUIRE(check_batch(file.root, i, made.hashes, made.proof) == size);
      auto at = i * batch_bytes;
      for (const auto& one : made.hashes) {
        tree.add(one, std::min<std::uint64_t>(chunk_size, size - at));
        at += chunk_size;
      }
      data.insert(data.end(), made.hashes.begin(), made.hashes.end());
    }
    CHECK(data == file.data);
    CHECK(tree.finish() == file.root);
    auto above = file.chunks;
    std::erase_if(above, [](const auto& one) { return checked_span(one.second).value() <= chunk_size; });
    CHECK(chunks == above);
  }
}

TEST_CASE("batches: every change of a proof is refused", "[unit][chunks]") {
  for (const auto size : sizes{0, 5, 4'096, 4'097}) {
    const auto file = split(random_bytes(size), size + 1);
    check_changes(file.root, 0, prove(file.root, file.chunks, 0), 1);
  }
  const auto one_moved = without_data(128 * 128 + 1);
  check_changes(one_moved.root, 128, prove(one_moved.root, one_moved.chunks, 128), 129);
  const auto deep = without_data(128 * 128 + 130);
  const auto last = prove(deep.root, deep.chunks, 129);
  CHECK(last.hashes.size() == 2);
  CHECK(last.proof.size() == span_size + 2 * bmt_path_size);
  check_changes(deep.root, 129, last, 130);
}

TEST_CASE("batches: the proof is short enough for the largest file", "[unit][chunks]") {
  for (const auto size :
       {size_max, size_max - chunk_size + 2, std::uint64_t{1} << 61, (std::uint64_t{1} << 61) + 1}) {
    chunk_map chunks;
    const auto root = put_zeros(chunks, size);
    const auto last = batches_of(size) - 1;
    for (const auto number : {std::uint64_t{0}, last / 3, last - 1, last}) {
      CAPTURE(size, number);
      const auto made = prove(root, chunks, number);
      CHECK(made.proof.size() <= proof_max);
      CHECK(made.file_size == size);
      CHECK(check_batch(root, number, made.hashes, made.proof) == size);
    }
    batch_prover beyond{root, last + 1};
    CHECK(beyond.add(chunks.at(root)) == unexpected{tree_errc::beyond_end});
  }
}

TEST_CASE("batches: a file with a wrong chunk is not proven", "[unit][chunks]") {
  chunk_map chunks;
  const auto data = put(chunks, chunk_size, bytes(chunk_size));
  const auto full = put_above(chunks, std::vector<node>(128, data));
  const auto half = put_above(chunks, std::vector<node>(64, data));
  const auto short_root = put(chunks, 2 * full.span, full.address);
  batch_prover refused{short_root.address, 0};
  CHECK(refused.add(chunks.at(short_root.address)) == unexpected{tree_errc::wrong_size});
  bytes both = to_bytes(full.address);
  both.insert(both.end(), half.address.begin(), half.address.end());
  const auto wrong = put(chunks, 2 * full.span, both);
  batch_prover prover{wrong.address, 1};
  REQUIRE(prover.add(chunks.at(wrong.address)));
  CHECK(prover.needs() == half.address);
  CHECK(prover.add(chunks.at(half.address)) == unexpected{tree_errc::wrong_span});
}

TEST_CASE("file tree: a range needs no chunks behind its end", "[unit][chunks]") {
  bytes content(2 * batch_bytes + 5);
  random_stream{1}.fill(content);
  chunk_map all;
  file_splitter cut{[&](const digest& address, bytes chunk) { all.emplace(address, std::move(chunk)); }};
  cut.add(content);
  const auto root = cut.finish();
  const auto check = [&](std::uint64_t first, std::uint64_t end, std::size_t chunks, std::size_t read_to) {
    CAPTURE(first, end);
    file_joiner joiner{root, first, end};
    std::size_t asked = 0;
    for (auto next = joiner.next(500); !next.empty(); next = joiner.next(500))
      for (const auto& address : next) {
        REQUIRE(joiner.add(address, all.at(address)));
        ++asked;
      }
    CHECK(asked == chunks);
    CHECK(joiner.take() == to_bytes(byte_view{content}.first(read_to).subspan(first)));
    CHECK(joiner.done());
  };
  check(0, 1, 3, chunk_size); // the root, one chunk below it, and the data
  check(7, chunk_size, 3, chunk_size);
  check(7, chunk_size + 1, 4, 2 * chunk_size);
  check(batch_bytes - 1, batch_bytes, 3, batch_bytes);
  check(batch_bytes - 1, batch_bytes + 1, 5, batch_bytes + chunk_size);
  check(2 * batch_bytes, size_max, 2, content.size());
}

} // namespace file_tree_test
