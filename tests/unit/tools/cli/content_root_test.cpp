// SPDX-License-Identifier: BSD-3-Clause
// The root that is computed piece by piece is that of the whole tree.
#include "tools/cli/content_root.hpp"

#include "messages/codec/manifest.hpp"
#include "messages/coding/block_tree.hpp"
#include "messages/types/random_stream.hpp"

#include <catch2/catch.hpp>

namespace content_root_test {

using namespace troupe;

TEST_CASE("content root: equals that of the block tree, for each shape", "[unit][cli]") {
  cli::content_root growing{false};
  std::vector<digest> leaves;
  random_stream random{1};
  bytes block(blocks::block_size);
  for (int count = 1; count <= 70; ++count) {
    INFO(count << " blocks");
    random.fill(block);
    const auto begun = byte_view{block}.first(1'000);
    growing.add(begun);
    leaves.push_back(blocks::hash_block(begun));
    CHECK(cli::content_root{growing}.finish() == blocks::block_tree{leaves}.root());
    growing.add(byte_view{block}.subspan(begun.size()));
    leaves.back() = blocks::hash_block(block);
    CHECK(cli::content_root{growing}.finish() == blocks::block_tree{leaves}.root());
  }
}

} // namespace content_root_test
