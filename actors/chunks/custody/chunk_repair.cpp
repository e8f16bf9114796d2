// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/chunk_repair.hpp"

#include "messages/coding/parity_group.hpp"

namespace troupe::chunks::custody {
namespace {

/// Passes the chunks at these addresses to `compute`, with empty ones for those that have not come.
void compute_from(const chunk_source& from, const std::vector<digest>& addresses,
                  const std::function<bytes(const std::vector<bytes>&)>& compute,
                  const std::function<void(found_chunk)>& done) {
  struct answers {
    std::vector<bytes> chunks;
    std::size_t count = 0;
    fetch_errc failure = fetch_errc::not_found;
  };
  const auto all = std::make_shared<answers>(std::vector<bytes>(addresses.size()));
  from(addresses, [all, compute, done](std::size_t place, found_chunk chunk) {
    if (chunk)
      all->chunks[place] = *std::move(chunk);
    else if (can_pass(chunk.error()))
      all->failure = chunk.error();
    if (++all->count < all->chunks.size())
      return;
    auto made = compute(all->chunks);
    made.empty() ? done(unexpected(all->failure)) : done(std::move(made));
  });
}

bytes root_from(const std::vector<bytes>& copies) {
  const auto intact = std::ranges::find_if_not(copies, &bytes::empty);
  return intact == copies.end() ? bytes{} : to_bytes(root_in_copy(*intact));
}

bytes member_from(parity_group group, std::size_t place, const std::vector<bytes>& members) {
  for (std::size_t i = 0; i < members.size(); ++i)
    group.add(group.addresses()[i], members[i]);
  return group.can_restore() && group.restore_children() && group.restore_parity() ? group.chunk_at(place)
                                                                                   : bytes{};
}

} // namespace

void repair_chunk(const chunk_source& from, const digest& address, byte_view parent,
                  const std::function<void(found_chunk)>& done) {
  if (const auto shape = checked_shape(parent); shape && shape->parity > 0) {
    const parity_group group{*shape, parent};
    const auto& members = group.addresses();
    if (const auto place = static_cast<std::size_t>(std::ranges::find(members, address) - members.begin());
        place < members.size())
      return compute_from(from, members, std::bind_front(member_from, group, place), done);
  }
  compute_from(from, addresses_of_copies(address), root_from, done);
}

} // namespace troupe::chunks::custody
