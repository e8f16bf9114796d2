// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/chunks/chunked_files.hpp"

#include "actors/chunks/exchange_interface.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/workload/compare_body.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

constexpr duration put_again_after = std::chrono::milliseconds{500};
constexpr std::size_t files_read_at_once = 8; ///< by each node

chunks::files chunks_of(const node_life& life) {
  return chunks::files{tree_host{*life.tree()}};
}

} // namespace

void chunked_files::add(node_index by, std::string content) {
  const auto before = chunks_.size();
  chunks::file_splitter splitter{[&](const digest& address, bytes chunk) {
    chunks_.push_back({address, files_.size(), places_ ? std::move(chunk) : bytes{}});
  }};
  splitter.add(as_bytes(content));
  const auto address = splitter.finish();
  file made{by, at_->now(), std::make_shared<const std::string>(std::move(content)), address,
            chunks_.size() - before};
  if (places_)
    made.stored_at = made.at;
  files_.push_back(std::move(made));
  put(files_.size() - 1);
}

// ---- putting them

void chunked_files::pursue() {
  for (std::size_t i = 0; i < files_.size(); ++i)
    put(i);
}

void chunked_files::put(std::size_t index) {
  auto& one = files_[index];
  const auto life = nodes_ ? life_number(*nodes_, one.by) : 0;
  if (one.stored_at || life == 0 || one.asked_in == life || at_->now() < one.again_at)
    return;
  one.asked_in = life;
  chunks_of(*nodes_->life(one.by))
    .put(whole_body(*one.content), [=, all = shared_from_this(), wanted = one.address](const auto& made) {
      std::string error;
      if (!made || *made != wanted)
        error = made ? "it got another address" : made.error().text;
      all->at_->hand_over([=] { all->was_put(index, life, error); });
    });
}

void chunked_files::was_put(std::size_t index, std::uint64_t life, const std::string& error) {
  auto& one = files_[index];
  if (one.asked_in != life)
    return; // it has restarted meanwhile
  one.asked_in = 0;
  one.again_at = at_->now() + put_again_after;
  one.error = error;
  if (error.empty())
    one.stored_at = at_->now();
}

std::string chunked_files::unstored() const {
  for (std::size_t i = 0; i < files_.size(); ++i)
    if (const auto& one = files_[i]; !one.stored_at && !nodes_->damaged(one.by))
      return fmt::format("{} has not stored file {}{}{}", node_name(one.by), i + 1,
                         one.error.empty() ? "" : ": ", one.error);
  return {};
}

// ---- looking for their chunks

/// Which chunks each honest node should store. A chunk belongs on the closest node, and on its neighbours.
std::map<node_index, chunked_files::wanted_chunks> chunked_files::assign(const overlay_tables& tables) {
  struct place {
    node_index who;
    overlay::address at;
    std::optional<std::size_t> depth; ///< nothing: a faulty node
  };
  std::vector<place> places;
  for (node_index i = 0; i < nodes_->size(); ++i)
    if (nodes_->up(i))
      places.push_back({i, *overlay::address_of(nodes_->who().id(i)),
                        nodes_->lies(i) ? std::nullopt : std::optional{tables.of(i).depth()}});
  for (auto& one : files_)
    one.may_be_lost = nodes_->damaged(one.by);
  std::map<node_index, wanted_chunks> wanted;
  for (std::size_t i = 0; i < chunks_.size(); ++i) {
    const auto& chunk = chunks_[i];
    if (nodes_->damaged(files_[chunk.file].by))
      continue;
    const auto closest = std::ranges::min_element(places, [&](const place& one, const place& other) {
      return overlay::is_closer(one.at, other.at, chunk.address);
    });
    if (!closest->depth)
      files_[chunk.file].may_be_lost = true; // it belongs on a faulty node
    for (const auto& one : places)
      if (one.depth && closest->depth && overlay::proximity(one.at, closest->at) >= *closest->depth)
        wanted[one.who].push_back(i);
  }
  return wanted;
}

std::shared_ptr<const chunked_files::audit> chunked_files::ask_stores(const overlay_tables& tables) {
  const auto made = std::make_shared<audit>();
  for (auto& [who, wanted] : assign(tables)) {
    ++made->open;
    const tree_host on{*nodes_->life(who)->tree()};
    const auto service = std::any_cast<chunks::service_pointer>(*on.handles_of("chunks"));
    std::vector<digest> addresses;
    chunks::chunk_batch placed{{}, shared_from_this()};
    for (const auto index : wanted) {
      addresses.push_back(chunks_[index].address);
      if (places_)
        placed.chunks.push_back({chunks_[index].address, chunks_[index].data});
    }
    store::tell<&chunks::chunk_store::put>(service->store, {std::move(placed)});
    const auto judge = [made, all = shared_from_this(), who = who, size = wanted.size()](const auto& found) {
      const auto count = found ? static_cast<std::size_t>(std::ranges::count(*found, bytes{})) : size;
      all->at_->hand_over([=] {
        --made->open;
        if (count > 0)
          made->flaw =
            fmt::format("{} lacks {} of {} chunks that it should store", node_name(who), count, size);
      });
    };
    store::ask<&chunks::chunk_store::read>(service->store, {std::move(addresses)}, service->links.caller,
                                           judge);
  }
  return made;
}

void chunked_files::tell_audit(const std::string& flaw) {
  tell(files_.front().by, chunk_event::step::stored, flaw.empty() ? chunks_.size() : 0, flaw);
}

// ---- reading them

void chunked_files::read(std::size_t each, random_stream& rng) {
  for (node_index i = 0; i < nodes_->size(); ++i)
    if (nodes_->up(i) && !nodes_->lies(i))
      readers_.emplace(i, reader{rng.below(files_.size()), std::min(each, files_.size())});
  for (const auto& [who, at] : readers_)
    read_more(who);
}

void chunked_files::read_more(node_index who) {
  auto& at = readers_.at(who);
  while (at.left > 0 && at.open < files_read_at_once) {
    const auto index = at.next++ % files_.size();
    --at.left;
    ++at.open;
    compare_body(chunks_of(*nodes_->life(who)).read(files_[index].address), files_[index].content,
                 [=, all = shared_from_this()](const std::string& error, bool is_wrong) {
                   all->at_->hand_over([=] { all->was_read(who, index, error, is_wrong); });
                 });
  }
}

void chunked_files::was_read(node_index who, std::size_t index, const std::string& error, bool is_wrong) {
  if (!nodes_)
    return;
  const auto& one = files_[index];
  --readers_.at(who).open;
  if (error.empty())
    chunks_read_ += one.chunks;
  else if (is_wrong || !one.may_be_lost)
    tell(who, chunk_event::step::read, 0,
         fmt::format("{} cannot read file {}: {}", node_name(who), index + 1, error));
  if (unread().empty())
    tell(who, chunk_event::step::read, chunks_read_, {});
  else
    read_more(who);
}

std::string chunked_files::unread() const {
  for (const auto& [who, at] : readers_)
    if (at.left + at.open > 0)
      return fmt::format("{} has not read {} files yet", node_name(who), at.left + at.open);
  return {};
}

void chunked_files::tell(node_index who, chunk_event::step which, std::size_t count,
                         std::string error) const {
  nodes_->tell({at_->now(), who, std::make_shared<const chunk_event>(which, count, std::move(error))});
}

} // namespace troupe::lab
