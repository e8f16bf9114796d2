// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/files/chunk_walk.hpp"

#include <algorithm>

namespace troupe::chunks {

void chunk_walk::next(const std::function<void(step)>& done) {
  if (!std::exchange(has_begun_, true))
    return visit_roots({root_}, done);
  if (!parents_.empty())
    return visit_groups(done);
  if (!with_.entries)
    return done({});
  with_.entries->next(step_size, [self = shared_from_this(), done](auto roots) {
    if (!roots || roots->empty())
      return done(roots.map([](const auto&) { return chunk_list{}; }));
    self->visit_roots(*std::move(roots), done);
  });
}

/// Waits for all answers.
void chunk_walk::get(const std::vector<digest>& addresses, const std::function<void(chunk_list)>& then) {
  if (addresses.empty())
    return then({});
  struct answers {
    std::shared_ptr<chunk_walk> walk;
    std::function<void(chunk_list)> then;
    std::size_t open;
    chunk_list chunks = {};

    void add(std::size_t place, found_chunk chunk) {
      chunks[place].content = std::move(chunk).value_or(bytes{});
      if (--open == 0)
        then(std::move(chunks));
    }
  };
  const auto all = std::make_shared<answers>(answers{shared_from_this(), then, addresses.size()});
  for (const auto& address : addresses)
    all->chunks.push_back({address});
  with_.from(addresses, [all](std::size_t place, found_chunk chunk) {
    const auto& spare = all->walk->with_.spare;
    if (!chunk)
      all->chunks[place].missing = chunk.error();
    if (chunk || !spare)
      return all->add(place, std::move(chunk));
    spare({all->chunks[place].address},
          [all, place](std::size_t, found_chunk other) { all->add(place, std::move(other)); });
  });
}

bool chunk_walk::is_new(const digest& address) {
  if (seen_.size() == seen_max)
    seen_.clear();
  return seen_.insert(address).second;
}

void chunk_walk::descend(const visited& parent) {
  if (const auto shape = checked_shape(parent.content); shape && !shape->is_data() && is_new(parent.address))
    parents_.push_back(parent.content);
}

// ---- roots

void chunk_walk::visit_roots(std::vector<digest> addresses, const std::function<void(step)>& done) {
  std::ranges::sort(addresses);
  addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
  get(addresses, [this, done](const chunk_list& roots) {
    std::vector<digest> copies;
    for (const auto& root : roots)
      if (needs_copies(root))
        std::ranges::copy(addresses_of_copies(root.address), std::back_inserter(copies));
    get(copies, [this, done, roots](const chunk_list& found) { done(merge_copies(roots, found)); });
  });
}

bool chunk_walk::needs_copies(const visited& root) const {
  const auto shape = checked_shape(root.content);
  return !shape || (with_.visits_copies && (shape->is_data() ? expects_copies_ : shape->parity > 0));
}

/// Restores each root from its copies, and these from the root.
chunk_walk::step chunk_walk::merge_copies(chunk_list roots, const chunk_list& copies) {
  chunk_list all;
  std::span rest{copies};
  for (auto& root : roots) {
    const auto own = rest.first(needs_copies(root) ? root_copies : 0);
    rest = rest.subspan(own.size());
    const auto intact = std::ranges::find_if(own, [](const visited& copy) { return !copy.content.empty(); });
    if (intact != own.end())
      root.content = to_bytes(root_in_copy(intact->content));
    const auto shape = checked_shape(root.content);
    if (!shape && !root.content.empty())
      return unexpected(explained{"this is the address of a chunk that is no file"});
    const bool has_copies = intact != own.end() || (shape && shape->parity > 0);
    if (root.address == root_)
      expects_copies_ = has_copies;
    for (std::uint8_t number = 0; has_copies && with_.visits_copies && number < root_copies; ++number)
      all.push_back({own[number].address, copy_of_root(root.content, number), own[number].missing});
    descend(root);
    all.push_back(std::move(root));
  }
  return all;
}

// ---- groups

void chunk_walk::visit_groups(const std::function<void(step)>& done) {
  const auto groups = std::make_shared<std::vector<parity_group>>();
  std::vector<digest> addresses;
  for (; !parents_.empty() && addresses.size() < step_size; parents_.pop_back()) {
    const auto& group =
      groups->emplace_back(checked_shape(parents_.back()).value_or(tree_shape{}), parents_.back());
    std::ranges::copy(group.addresses(), std::back_inserter(addresses));
  }
  get(addresses, [this, groups, done](chunk_list chunks) {
    std::span rest{chunks};
    for (auto& group : *groups) {
      if (const auto completed = complete(group, rest.first(group.addresses().size())); !completed)
        return done(unexpected(explained{describe(completed.error())}));
      rest = rest.subspan(group.addresses().size());
    }
    done(std::move(chunks));
  });
}

expected<void, tree_errc> chunk_walk::complete(parity_group& group, std::span<visited> members) {
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (!members[i].content.empty() && checked_shape(members[i].content) != group.shape().child(i))
      return unexpected(tree_errc::wrong_span);
    group.add(members[i].address, members[i].content);
  }
  if (group.can_restore() && !(group.restore_children() && group.restore_parity()))
    return unexpected(tree_errc::false_parity);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (members[i].content.empty())
      members[i].content = group.chunk_at(i);
    descend(members[i]);
  }
  return {};
}

} // namespace troupe::chunks
