// SPDX-License-Identifier: BSD-3-Clause
#include "tests/support/block_world.hpp"

#include "actors/peer/send_lane.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/only_frame.hpp"

#include <algorithm>
#include <stdexcept>

namespace troupe::test {

using blocks::content_id;
using blocks::download;
using blocks::file_part;
using blocks::peer_context;

namespace {

constexpr std::size_t lane_credit = 8u << 20;
constexpr std::uint32_t banned_at = 100;

std::shared_ptr<store::value_store> make_store() {
  return store::value_store::open(std::make_shared<store::memory_storage>(),
                                  std::make_shared<store::memory_record_store>(), {.quota = 1u << 30})
    .value()
    .store;
}

peer_id id_of_node(std::size_t i) {
  return key_pair::from_seed({static_cast<std::uint8_t>(i + 1)}).id();
}

/// All blocks differ. Only their beginning is random, which is cheaper.
bytes random_content(std::size_t size, std::uint64_t seed) {
  random_stream rng{seed};
  bytes made(size);
  for (std::size_t at = 0; at < size; at += blocks::block_size)
    rng.fill(std::span{made}.subspan(at, std::min<std::size_t>(8, size - at)));
  return made;
}

void must(const expected<void, blocks::blocks_errc>& how) {
  if (!how)
    throw std::runtime_error(describe(how.error()));
}

} // namespace

template <class Machine>
struct block_world::place {
  std::size_t owner;
  Machine machine;
  digest file = {};        ///< of a download
  std::size_t peer = 0;    ///< of a context
  std::size_t storing = 0; ///< parts of a download
  timer_table timers = timer_table{};
};

struct block_world::node {
  peer_id id;
  blocks::library files{make_store()};
  std::map<std::size_t, std::shared_ptr<place<peer_context>>> peers = {};
  std::map<digest, std::shared_ptr<place<download>>> downloads = {};
  std::map<digest, expected<void, std::string>> results = {};
  std::function<void(std::uint32_t&, file_part&)> lie = nullptr;
  bool is_silent = false;
  duration delay = {};
  std::uint64_t uplink = 0; ///< bytes per second; 0: no limit
  time_point busy_until = {};
};

block_world::block_world(std::size_t nodes, duration delay) : delay_(delay) {
  for (std::size_t i = 0; i < nodes; ++i)
    nodes_.push_back(std::make_unique<node>(node{id_of_node(i)}));
}

block_world::~block_world() = default;

std::size_t block_world::index_of(const peer_id& who) const {
  const auto at = std::ranges::find(nodes_, who, [](const auto& one) { return one->id; });
  return static_cast<std::size_t>(at - nodes_.begin());
}

duration block_world::finish(duration limit) {
  constexpr duration step = std::chrono::milliseconds{10};
  const auto start = now();
  const auto is_busy = [](const auto& one) { return !one->downloads.empty(); };
  while (now() - start < limit && std::ranges::any_of(nodes_, is_busy))
    run(step);
  return now() - start;
}

// ---- machines

template <class Machine, class Input>
void block_world::feed(const std::shared_ptr<place<Machine>>& to, const Input& what) {
  to->machine.handle(what, now());
  drain(to);
}

template <class Machine>
void block_world::drain(const std::shared_ptr<place<Machine>>& of) {
  while (auto next = of->machine.poll()) {
    const auto* timer = std::get_if<arm>(&*next);
    if (!timer) {
      act(of, std::move(*next));
      continue;
    }
    of->timers.arm(timer->timer, now() + timer->after);
    after(timer->after, [this, weak = std::weak_ptr{of}] {
      const auto self = weak.lock();
      while (const auto due = self ? self->timers.due(now()) : std::nullopt) {
        self->machine.expire(*due, now());
        drain(self);
      }
    });
  }
}

void block_world::act(const std::shared_ptr<place<download>>& of, download::effect what) {
  auto& home = *nodes_[of->owner];
  if (const auto* order = std::get_if<download::send>(&what)) {
    if (const auto peer = home.peers.find(index_of(order->to)); peer != home.peers.end())
      feed(peer->second, peer_context::say{order->what});
  } else if (const auto* about = std::get_if<download::add_manifest>(&what)) {
    (void)home.files.add_manifest(about->what, 0);
  } else if (auto* part = std::get_if<download::add_part>(&what)) {
    ++of->storing;
    after({}, [this, of, &home, about = *of->machine.about(),
               part = std::make_shared<download::add_part>(std::move(*part))] {
      --of->storing;
      const auto how =
        blocks::check_part(about, part->number, std::move(part->what)).and_then([&](const auto& good) {
          return home.files.add_part(good);
        });
      feed(of, download::stored{part->from, part->number, how});
    });
  } else if (const auto* bad = std::get_if<download::punish>(&what)) {
    punish(of->owner, index_of(bad->who), bad->why, bad->cost);
  } else if (const auto* news = std::get_if<download::progress>(&what)) {
    for (const auto& [i, peer] : home.peers)
      feed(peer, peer_context::news{blocks::alias_of(of->file, nodes_[i]->id), news->number});
  } else if (std::holds_alternative<download::duplicate>(what)) {
    ++duplicates;
  } else if (const auto* end = std::get_if<download::ended>(&what)) {
    home.results.insert_or_assign(of->file,
                                  end->how.map_error([](const explained& why) { return why.text; }));
    home.downloads.erase(of->file);
  }
  std::size_t in_flight = of->storing;
  for (const auto& one : of->machine.snapshot().sources)
    in_flight += one.waiting;
  most_in_flight = std::max(most_in_flight, in_flight);
}

void block_world::act(const std::shared_ptr<place<peer_context>>& of, peer_context::effect what) {
  auto& home = *nodes_[of->owner];
  const auto answer = [&](auto made) { after({}, [=, this] { feed(of, made); }); };
  if (auto* order = std::get_if<peer_context::send>(&what)) {
    send(of->owner, of->peer, std::move(order->what));
  } else if (const auto* question = std::get_if<peer_context::look_up>(&what)) {
    const auto held = home.files.holding_for(question->file, nodes_[of->peer]->id).value();
    answer(peer_context::found{question->file, held.about, held.parts});
  } else if (const auto* wanted = std::get_if<peer_context::read_part>(&what)) {
    auto part = home.files.read_for(wanted->file, nodes_[of->peer]->id, wanted->number, wanted->is_small);
    auto number = wanted->number;
    if (part && home.lie)
      home.lie(number, *part);
    answer(peer_context::part_read{wanted->file, number, std::move(part)});
  } else if (const auto* bad = std::get_if<peer_context::punish>(&what)) {
    punish(of->owner, of->peer, bad->why, bad->cost);
  }
}

void block_world::punish(std::size_t by, std::size_t who, const std::string& why, std::uint32_t cost) {
  punished.push_back({by, who, why, cost});
  std::uint32_t all = 0;
  for (const auto& one : punished)
    all += one.by == by && one.who == who ? one.cost : 0;
  if (all >= banned_at)
    after({}, [=, this] { disconnect(by, who); });
}

template <class Input>
void block_world::tell_downloads(std::size_t i, const Input& what) {
  const auto all = nodes_[i]->downloads; // one may end
  for (const auto& [file, one] : all)
    feed(one, what);
}

// ---- files

content_id block_world::add(std::size_t i, std::size_t size, std::uint64_t seed) {
  auto& files = nodes_[i]->files;
  const auto upload = store::make_upload_ticket();
  must(files.begin_upload(upload));
  const auto content = random_content(size, seed);
  for (byte_view rest = content; !rest.empty();) {
    const auto part = rest.first(std::min(blocks::part_size, rest.size()));
    must(files.add_to_upload(upload, blocks::new_part{to_bytes(part)}));
    rest = rest.subspan(part.size());
  }
  const auto id = files.finish_upload(upload, "", "").value();
  for (const auto& [peer, at] : nodes_[i]->peers)
    feed(at, peer_context::news{blocks::alias_of(id.hash, nodes_[peer]->id), std::nullopt});
  return id;
}

void block_world::copy(const content_id& id, std::size_t from, std::size_t to,
                       const std::vector<std::uint32_t>& parts) {
  auto& files = nodes_[to]->files;
  const auto about = nodes_[from]->files.find(id)->about;
  must(files.add_manifest(about, 0));
  for (const auto number : parts)
    must(files.add_part(
      blocks::check_part(about, number, nodes_[from]->files.read(id, number).value()).value()));
}

void block_world::fetch(std::size_t i, const content_id& id) {
  auto& home = *nodes_[i];
  home.results.erase(id.hash);
  const auto made = std::make_shared<place<download>>(
    place<download>{i,
                    download{{id.hash, std::chrono::seconds{5}, std::chrono::seconds{30},
                              random_stream{i + 1}, true, false, blocks::alias_of(id.hash, home.id)}},
                    id.hash});
  home.downloads.insert_or_assign(id.hash, made);
  made->machine.start(now());
  for (const auto& [peer, at] : home.peers)
    feed(made, download::peer_came{nodes_[peer]->id});
  feed(made, home.files.holding(id.hash).value());
}

void block_world::abandon(std::size_t i, const content_id& id) {
  if (const auto one = nodes_[i]->downloads.find(id.hash); one != nodes_[i]->downloads.end())
    feed(std::shared_ptr{one->second}, download::abandoned{});
}

void block_world::need(std::size_t i, const content_id& id, std::uint32_t part) {
  feed(nodes_[i]->downloads.at(id.hash), download::needed{part});
}

std::size_t block_world::stored(std::size_t i, const content_id& id) {
  return nodes_[i]->files.holding(id.hash).value().parts.size();
}

std::optional<expected<void, std::string>> block_world::result(std::size_t i, const content_id& id) const {
  const auto& all = nodes_[i]->results;
  const auto known = all.find(id.hash);
  return known == all.end() ? std::nullopt : std::optional{known->second};
}

bool block_world::complete(std::size_t i, const content_id& id) const {
  const auto how = result(i, id);
  return how && *how;
}

// ---- the network

void block_world::connect(std::size_t a, std::size_t b) {
  for (const auto& [one, other] : {std::pair{a, b}, std::pair{b, a}}) {
    const auto made = std::make_shared<place<peer_context>>(place<peer_context>{one, {}, {}, other});
    nodes_[one]->peers[other] = made;
    feed(made, peer_context::credit{lane_credit});
  }
  for (const auto& [one, other] : {std::pair{a, b}, std::pair{b, a}})
    tell_downloads(one, download::peer_came{nodes_[other]->id});
}

void block_world::disconnect(std::size_t a, std::size_t b) {
  for (const auto& [one, other] : {std::pair{a, b}, std::pair{b, a}})
    if (nodes_[one]->peers.erase(other) > 0)
      tell_downloads(one, download::peer_went{nodes_[other]->id});
}

void block_world::kill(std::size_t i) {
  while (!nodes_[i]->peers.empty())
    disconnect(i, nodes_[i]->peers.begin()->first);
}

void block_world::slow_down(std::size_t i, duration by) {
  nodes_[i]->delay = by;
}

void block_world::limit_uplink(std::size_t i, std::uint64_t bytes_per_second) {
  nodes_[i]->uplink = bytes_per_second;
}

void block_world::silence(std::size_t i, bool is_silent) {
  nodes_[i]->is_silent = is_silent;
}

void block_world::lie(std::size_t i, std::function<void(std::uint32_t&, file_part&)> how) {
  nodes_[i]->lie = std::move(how);
}

void block_world::send(std::size_t from, std::size_t to, chunk_ptr what) {
  auto& home = *nodes_[from];
  const auto known = home.peers.find(to);
  if (known == home.peers.end())
    return;
  auto ready = now();
  if (home.uplink > 0) {
    const auto takes =
      std::chrono::duration<double>(static_cast<double>(what->size()) / static_cast<double>(home.uplink));
    ready = home.busy_until = std::max(now(), home.busy_until) + std::chrono::duration_cast<duration>(takes);
  }
  after(ready - now() + delay_ + home.delay,
        [=, this, link = std::weak_ptr{known->second}, what = std::move(what)] {
          const auto sender = link.lock();
          if (!sender)
            return; // the connection has ended
          if (!nodes_[from]->is_silent)
            deliver(from, to, what);
          feed(sender, peer_context::credit{peer::credit_cost(*what)});
        });
}

// ---- frames

namespace {

template <class Table>
flat<Table> valid_frame(const frame_run& run, const frame_run::item& at) {
  auto message = frame_as<Table>(run, at);
  if (!blocks::is_valid(*message))
    throw std::runtime_error("a node has sent a message that is not valid");
  return message;
}

} // namespace

void block_world::deliver(std::size_t from, std::size_t to, const chunk_ptr& frames) {
  auto& home = *nodes_[to];
  const auto to_context = [&](const auto& what) { feed(std::shared_ptr{home.peers.at(from)}, what); };
  const auto to_download = [&](std::uint64_t prefix, const auto& what) {
    const auto one = std::ranges::find_if(
      home.downloads, [&](const auto& each) { return blocks::prefix_of(each.first) == prefix; });
    if (one != home.downloads.end())
      feed(std::shared_ptr{one->second}, what);
  };
  const auto& who = nodes_[from]->id;
  const auto answer = [&]<class Table>(const flat<Table>& message) {
    to_download(blocks::prefix_of(blocks::file_in(*message)), from_peer<Table>{who, message});
  };
  const auto all = frames_in(frames);
  for (const auto& at : all.items) {
    flat<wire::BlocksPiece> piece;
    if (at.type == frame_type_v<wire::BlocksPiece>)
      piece = frame_as<wire::BlocksPiece>(all, at);
    const bool begins_part = piece && piece->name()->offset() == 0;
    const passing frame{from, to, at.type,
                        begins_part ? std::optional{piece->name()->number()} : std::nullopt};
    if (arrives && !arrives(frame))
      continue;
    if (frame.part)
      parts_sent.push_back(frame);
    if (piece)
      to_download(piece->name()->file(), download::piece_came{who, *piece});
    else if (at.type == frame_type_v<wire::BlocksWant>)
      to_context(valid_frame<wire::BlocksWant>(all, at));
    else if (at.type == frame_type_v<wire::BlocksCancel>)
      to_context(valid_frame<wire::BlocksCancel>(all, at));
    else if (at.type == frame_type_v<wire::BlocksGet>)
      to_context(valid_frame<wire::BlocksGet>(all, at));
    else if (at.type == frame_type_v<wire::BlocksHave>)
      answer(valid_frame<wire::BlocksHave>(all, at));
    else
      answer(valid_frame<wire::BlocksRefusal>(all, at));
  }
}

} // namespace troupe::test
