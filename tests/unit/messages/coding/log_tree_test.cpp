// SPDX-License-Identifier: BSD-3-Clause
#include "messages/coding/log_tree.hpp"

#include "messages/codec/hex.hpp"

#include <catch2/catch.hpp>

#include <bit>
#include <cstring>

namespace log_tree_test {

using namespace troupe;
using namespace troupe::coding;

digest leaf_at(std::uint64_t index) {
  digest leaf{};
  std::memcpy(leaf.data(), &index, sizeof(index));
  return leaf;
}

log_tree tree_with(std::uint64_t size) {
  log_tree tree;
  while (tree.size() < size)
    tree.append(leaf_at(tree.size()));
  return tree;
}

/// MTH and PATH, as RFC 6962 defines them.
digest naive_root(std::uint64_t first, std::uint64_t end, std::uint64_t index, std::vector<digest>& path) {
  if (end - first == 1)
    return leaf_at(first);
  const auto middle = first + std::bit_floor(end - first - 1);
  const auto left = naive_root(first, middle, index, path);
  const auto right = naive_root(middle, end, index, path);
  if (first <= index && index < end)
    path.push_back(index < middle ? right : left);
  return node_digest(left, right);
}

TEST_CASE("log tree: the test vectors of Certificate Transparency", "[custody]") {
  const std::vector<std::pair<const char*, const char*>> leaves_and_roots{
    {"", "6e340b9cffb37a989ca544e6bb780a2c78901d3fb33738768511a30617afa01d"},
    {"00", "fac54203e7cc696cf0dfcb42c92a1d9dbaf70ad9e621f4bd8d98662f00e3c125"},
    {"10", "aeb6bcfe274b70a14fb067a5e5578264db0fa9b51af5e0ba159158f329e06e77"},
    {"2021", "d37ee418976dd95753c1c73862b9398fa2a2cf9b4ff0fdfe8b30cd95209614b7"},
    {"3031", "4e3bbb1f7b478dcfe71fb631631519a3bca12c9aefca1612bfce4c13a86264d4"},
    {"40414243", "76e67dadbcdf1e10e1b74ddc608abd2f98dfb16fbce75277b5232a127f2087ef"},
    {"5051525354555657", "ddb89be403809e325750d3d263cd78929c2942b7942a34b77e122c9594a74c8c"},
    {"606162636465666768696a6b6c6d6e6f", "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328"}};
  log_frontier tree;
  CHECK(to_hex(tree.root()) == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  for (const auto& [leaf, root] : leaves_and_roots) {
    tree.append(leaf_digest(from_hex(leaf).value()));
    CHECK(to_hex(tree.root()) == root);
  }
}

TEST_CASE("log tree: each earlier state agrees with a naive tree, and can be continued", "[custody]") {
  const auto tree = tree_with(270);
  for (std::uint64_t size = 1; size <= tree.size(); ++size)
    for (const auto index : {std::uint64_t{0}, size * 2 / 3, size - 1}) {
      CAPTURE(size, index);
      std::vector<digest> path;
      const auto root = naive_root(0, size, index, path);
      REQUIRE(tree.path(index, size, leaf_at) == path);
      REQUIRE(is_in_tree(root, leaf_at(index), index, size, path));
      auto continued = tree.frontier(index, leaf_at);
      while (continued.size < size)
        continued.append(leaf_at(continued.size));
      REQUIRE(continued.root() == root);
    }
}

TEST_CASE("log tree: a path proves one leaf at one place", "[custody]") {
  constexpr std::uint64_t size = 13;
  for (std::uint64_t index = 0; index < size; ++index) {
    std::vector<digest> path;
    const auto root = naive_root(0, size, index, path);
    for (std::uint64_t other = 0; other < 3 * size; ++other) {
      CHECK(is_in_tree(root, leaf_at(index), other, size, path) == (other == index));
      CHECK(is_in_tree(root, leaf_at(other), index, size, path) == (other == index));
    }
    CHECK(!is_in_tree(root, root, index, size, {}));
    path.push_back(root);
    CHECK(!is_in_tree(root, leaf_at(index), index, size, path));
  }
  CHECK(!is_in_tree({}, {}, 0, 0, {}));
}

TEST_CASE("log tree: a path among 2^20 leaves has 640 bytes, and needs at most 128 leaves", "[custody]") {
  const auto tree = tree_with(1U << 20U);
  constexpr std::uint64_t index = 777'777;
  for (const auto size : {tree.size(), tree.size() - 1}) {
    std::size_t reads = 0;
    const auto path = tree.path(index, size, [&](std::uint64_t at) {
      ++reads;
      return leaf_at(at);
    });
    CHECK(std::span{path}.size_bytes() == 640);
    CHECK(reads <= 128);
    CHECK(is_in_tree(tree.frontier(size, leaf_at).root(), leaf_at(index), index, size, path));
  }
}

} // namespace log_tree_test
