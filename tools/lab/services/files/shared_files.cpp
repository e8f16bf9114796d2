// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/files/shared_files.hpp"

#include "actors/blocks/entry_cutter.hpp"
#include "actors/folders/folders_interface.hpp"
#include "messages/codec/folder_pack.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/services/files/drawn_folder.hpp"
#include "tools/lab/services/files/files.hpp"
#include "tools/lab/workload/compare_body.hpp"

namespace troupe::lab {
namespace {

constexpr duration again_after = std::chrono::milliseconds{500};

/// Those of all entries and listings.
std::vector<digest> addresses_in(const std::string& pack) {
  std::vector<digest> all;
  blocks::entry_cutter entries{[](const blocks::new_entries&) {}};
  folders::folder_cutter folder{
    folders::store_kind::blocks,
    {[&](byte_view content) { entries.add(content); }, [&] { return all.emplace_back(entries.finish()); }}};
  static_cast<void>(folder.add(pack)); // A node has taken it.
  return all;
}

} // namespace

void shared_files::tell_liars(file& one) {
  for (node_index who = 0; one.id && who < nodes_->size(); ++who)
    if (nodes_->lies(who) && life_of(who) != 0 && one.told_liars.insert(life_of(who)).second)
      tell_file_liar(*nodes_->life(who),
                     one.is_folder ? addresses_in(*one.content) : std::vector{one.id->hash});
}

void shared_files::pursue() {
  if (!nodes_)
    return;
  for (std::size_t i = 0; i < all_.size(); ++i) {
    auto& one = all_[i];
    tell_liars(one);
    for (auto& [who, at] : one.copies) {
      const auto life = life_of(who);
      if (life == 0 || has(who, at) || at.asked_in == life || at_->now() < at.again_at ||
          (!one.id && who != one.by))
        continue;
      at.asked_in = life;
      one.id ? get(i, who) : put(i);
    }
  }
}

std::function<void(shared_files::outcome)> shared_files::answer_for(std::size_t index, node_index who,
                                                                    std::uint64_t life) {
  return [=, all = shared_from_this()](const outcome& how) {
    all->at_->hand_over([=] { all->ended(index, who, life, how); });
  };
}

void shared_files::put(std::size_t index) {
  const auto& one = all_[index];
  const auto done = answer_for(index, one.by, life_of(one.by));
  const auto stored = [=, all = shared_from_this()](const auto& made) {
    if (made)
      all->at_->hand_over([=, id = *made] { all->all_[index].id = id; });
    done({made ? "" : made.error().text});
  };
  const tree_host on{*nodes_->life(one.by)->tree()};
  if (!one.is_folder)
    return blocks::files{on}.put(whole_body(*one.content), one.name, "", stored);
  folders::tree{on}.put(whole_body(*one.content), {}, [stored](const auto& made) {
    stored(made.map([](const folders::file_address& folder) {
      return blocks::content_id{blocks::content::manifest, folder.hash};
    }));
  });
}

void shared_files::get(std::size_t index, node_index who) {
  const auto& one = all_[index];
  const auto done = answer_for(index, who, life_of(who));
  const auto compared = [done](std::string error, bool is_wrong) { done({std::move(error), is_wrong}); };
  if (one.is_folder)
    return compare_folder(*nodes_->life(who), {folders::store_kind::blocks, one.id->hash}, one.content,
                          compared, one.max_price);
  const auto on = blocks::files{tree_host{*nodes_->life(who)->tree()}}.paying(one.max_price);
  const auto fetch = [=, id = *one.id, content = one.content] {
    on.fetch(id, [=](const expected<blocks::manifest, blocks::file_problem>& how) {
      if (!how)
        return done({how.error().text});
      compare_body(on.read(id), content, compared);
    });
  };
  if (who != one.by || nodes_->damaged(who))
    return fetch();
  // The node has said that the file is durable, so it must still have all of it.
  on.status(*one.id, [=](const expected<blocks::file_status, blocks::file_problem>& known) {
    if (!known || known->parts < known->parts_all())
      return done({known ? "parts that were durable are gone" : known.error().text,
                   known || known.error().status != 503});
    fetch();
  });
}

void shared_files::ended(std::size_t index, node_index who, std::uint64_t life, const outcome& how) {
  auto& one = all_[index];
  auto& at = one.copies.at(who);
  if (at.asked_in != life)
    return; // it has restarted meanwhile
  at.asked_in = 0;
  at.error = how.error;
  at.again_at = at_->now() + again_after;
  if (how.is_wrong && nodes_)
    nodes_->tell({at_->now(), who,
                  std::make_shared<const file_event>(index, one.name + " is wrong: " + how.error, true)});
  if (!how.error.empty())
    return;
  at.whole_in = life;
  if (at.whole_at)
    return;
  at.whole_at = at_->now();
  if (who == one.by)
    one.ready_at = at_->now();
  if (nodes_)
    nodes_->tell({at_->now(), who, std::make_shared<const file_event>(index, "has " + one.name, false)});
  pursue();
}

bool shared_files::is_lost(const file& one) const {
  return nodes_ && std::ranges::none_of(one.copies, [&](const auto& each) {
           const auto& [who, at] = each;
           const bool has_it = at.whole_at || (who == one.by && !one.id); // it tries again to store it
           return has_it && nodes_->up(who) && !nodes_->damaged(who);
         });
}

} // namespace troupe::lab
