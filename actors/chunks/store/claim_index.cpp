// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/store/claim_index.hpp"

namespace troupe::chunks {

claim_index::claim_index(const store::value_store& values, group_table& groups, const digest& secret)
  : values_(values), groups_(groups) {
  std::copy_n(secret.begin(), key_.size(), key_.begin());
}

store_result<bool> claim_index::lists(const digest& claim, std::size_t bin, const digest& address) {
  const auto known = groups_.by_claim().find(claim);
  if (known == groups_.by_claim().end())
    return false;
  if ((hashes_ > (2 * values_.size()) + spare_hashes_max || lists_.size() > lists_max) &&
      !lists_.contains({claim, bin})) {
    lists_.clear();
    hashes_ = 0;
  }
  const auto& places = known->second.places;
  const auto edition = known->second.editions.at(bin);
  auto& list = lists_[{claim, bin}];
  if (list.edition != edition)
    hashes_ -= std::exchange(list, {.hashes = {}, .edition = edition}).hashes.size();
  for (auto at = places.upper_bound({bin, list.read_to}); at != places.end() && at->first == bin; ++at) {
    const auto chunks = groups_.chunks_of(*at);
    if (!chunks)
      return unexpected(chunks.error());
    for (const auto& chunk : *chunks)
      if (const std::array hash{short_hash(chunk, key_)}; !list.hashes.contains(hash.front())) {
        list.hashes.insert(hash.begin(), hash.end());
        ++hashes_;
      }
    list.read_to = at->second;
  }
  return list.hashes.contains(short_hash(address, key_));
}

} // namespace troupe::chunks
