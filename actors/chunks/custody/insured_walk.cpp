// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/insured_walk.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/packed.hpp"
#include "messages/coding/file_tree.hpp"

#include <algorithm>
#include <numeric>

namespace troupe::chunks::custody {
namespace {

using kind = insured_chunk::kind;

struct branch {
  digest address{};
  kind is = kind::tree;
  std::uint64_t weight = 1; ///< data chunks below it, as far as its parent tells
};

std::vector<branch> roots_of(const policy_terms& terms) {
  std::vector<branch> roots{{terms.file}};
  if (terms.index != digest{})
    roots.push_back({terms.index, kind::index});
  return roots;
}

/// Does not look at the length, as an address stays the same when zeros are added or cut off. So the address
/// alone decides what is below a chunk.
std::optional<tree_shape> shape_by_span(byte_view content) {
  const auto span = unpacker{content}.u64();
  const tree_shape shape{span << 8U >> 8U, static_cast<std::uint8_t>(span >> 56U)};
  return shape.parity <= (shape.is_data() ? 0 : parity_max) ? std::optional{shape} : std::nullopt;
}

std::vector<branch> branches_of(kind parent, byte_view content) {
  const auto shape = shape_by_span(content);
  if (!shape || parent == kind::data || (shape->is_data() && parent == kind::tree))
    return {};
  std::vector<branch> branches(shape->content_size() / sizeof(digest));
  auto padded = to_bytes(content);
  padded.resize(span_size + chunk_size);
  for (std::size_t i = 0; i < branches.size(); ++i) {
    std::ranges::copy(byte_view{padded}.subspan(span_size + i * sizeof(digest), sizeof(digest)),
                      branches[i].address.begin());
    if (shape->is_data())
      continue;
    branches[i].is = parent == kind::tree && shape->child(i).is_data() ? kind::data : parent;
    const auto unit = parent == kind::index ? sizeof(digest) : chunk_size;
    branches[i].weight = (shape->child(i).size + unit - 1) / unit;
  }
  return branches;
}

/// How many samples each branch gets. No data chunk or entry is drawn again before all others were.
std::vector<std::uint64_t> draw(const std::vector<branch>& branches, std::uint64_t samples,
                                random_stream& random) {
  std::vector<std::uint64_t> left(branches.size());
  std::ranges::transform(branches, left.begin(), &branch::weight);
  auto total = std::accumulate(left.begin(), left.end(), std::uint64_t{0});
  auto drawn = left;
  for (auto& count : drawn)
    count *= samples / total;
  for (auto rest = samples % total; rest > 0; --rest, --total) {
    std::size_t chosen = 0;
    for (auto lot = random.below(total); lot >= left[chosen]; ++chosen)
      lot -= left[chosen];
    --left[chosen];
    ++drawn[chosen];
  }
  return drawn;
}

std::optional<digest> address_of_any(byte_view content) {
  const auto address = checked_address(content);
  // The release 01d6d71 has also stored chunks with spans of 2^56 bytes and more.
  return address || !checked_span(content) ? address : address_of_chunk(content);
}

} // namespace

bool is_chunk_at(const digest& address, byte_view content) {
  return address_of_any(content) == address;
}

bool is_covered(const policy_terms& terms, const std::vector<bytes>& parents, const digest& address) {
  auto branches = roots_of(terms);
  for (const auto& content : parents) {
    const auto parent = std::ranges::find_if(branches, [at = address_of_any(content)](const branch& next) {
      return next.address == at && next.is != kind::data;
    });
    if (parent == branches.end())
      return false;
    branches = branches_of(parent->is, content);
  }
  return std::ranges::count(branches, address, &branch::address) > 0;
}

insured_walk::insured_walk(const policy_terms& terms, std::uint64_t samples, std::uint64_t seed)
  : random_(seed) {
  for (const auto& root : roots_of(terms))
    waiting_.push_back({root.address, root.is, samples});
}

std::optional<insured_chunk> insured_walk::next() {
  while (!waiting_.empty()) {
    auto last = std::move(waiting_.back());
    waiting_.pop_back();
    if (seen_.size() == seen_max)
      seen_.clear();
    if (seen_.emplace(last.address, last.is).second)
      return last;
  }
  return std::nullopt;
}

bool insured_walk::descend(const insured_chunk& parent, const bytes& content) {
  if (parent.is != kind::data && !shape_by_span(content))
    return false;
  const auto branches = branches_of(parent.is, content);
  if (branches.empty() || parent.parents->size() == depth_max)
    return branches.empty();
  const auto parents = std::make_shared<std::vector<bytes>>(*parent.parents);
  parents->push_back(content);
  const auto drawn = draw(branches, parent.samples, random_);
  for (auto i = branches.size(); i-- > 0;)
    if (parent.samples == 0 || drawn[i] > 0)
      waiting_.push_back({branches[i].address, branches[i].is, drawn[i], parents});
  return true;
}

} // namespace troupe::chunks::custody
