// SPDX-License-Identifier: BSD-3-Clause
// The real actors of the chunk service, on a disk in memory.
#pragma once

#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "tests/actor/store/service_scene.hpp"
#include "tests/support/faulty_storage.hpp"

namespace chunk_scene {

using namespace troupe;
using namespace troupe::chunks;
using namespace service_scene;

using members = std::vector<overlay::member>;
using chunk_map = std::map<digest, bytes>;
using disk_call = test::faulty_storage::call;

inline chunk_map chunks_of(const std::string& text) {
  chunk_map all;
  file_splitter cut{[&](const digest& address, bytes chunk) { all[address] = std::move(chunk); }};
  cut.add(as_bytes(text));
  cut.finish();
  return all;
}
/// All chunks of a file with parity.
struct coded_file {
  coded_file(std::size_t size, std::uint8_t parity) : text(random_text(size)) {
    file_splitter cut{[&](const digest& address, bytes chunk) { chunks[address] = std::move(chunk); },
                      parity};
    cut.add(as_bytes(text));
    root = cut.finish();
  }
  /// The children of an intermediate chunk, and then their parity.
  std::vector<digest> group_of(const digest& parent) const {
    return parity_group{checked_shape(chunks.at(parent)).value(), chunks.at(parent)}.addresses();
  }

  std::string text;
  chunk_map chunks;
  digest root{};
};

inline digest root_of(const std::string& text) {
  return tree_of(as_bytes(text)).root;
}

unsigned status_of(const auto& result) {
  return result ? 200 : result.error().status;
}

/// What an honest peer that has these chunks offers for a range of a file.
inline chunk_ptr offer_of(const chunk_map& chunks, std::uint32_t id, const stream_name& stream,
                          std::uint64_t first, std::uint64_t last) {
  const auto source = [&](const std::vector<digest>& which, const auto& each) {
    for (std::size_t place = 0; place < which.size(); ++place)
      each(place, chunks.at(which[place]));
  };
  chunk_ptr offer;
  collect_file(source, {id, stream, first, last}, [&](const auto& found) {
    offer = offered_frame(id, found.value().first, found->last, found->newest, found->hashes, found->proof);
  });
  return offer;
}

struct node_options {
  std::uint64_t quota = 100'000'000;
  std::size_t segment_size = 1u << 20;
  bool syncs = true;
  std::size_t depth_before = 0; ///< as an earlier run of the node has left it
  digest self = {1};
  overlay::role as = overlay::role::full;
};

inline std::shared_ptr<chunk_store> open_chunks(const std::shared_ptr<store::storage>& disk,
                                                const node_options& with,
                                                std::shared_ptr<address_filter> filter = nullptr) {
  const auto values = store::value_store::open(disk, std::make_shared<store::memory_record_store>(),
                                               {with.quota, with.segment_size});
  return chunk_store::open(values.value().store, with.self, true, 1, std::move(filter)).value();
}

/// The service, with a stand-in for the overlay.
class chunk_node {
public:
  chunk_node(const service_links& links, service_actors& actors, const node_options& with)
    : with_(with), actors_(actors) {
    const auto filter = std::make_shared<address_filter>(with.quota / chunk_size);
    home->open = [log = disk, with, filter, count = opened] {
      ++*count;
      return open_chunks(log, with, filter);
    };
    REQUIRE(home->open_first());
    REQUIRE(stored().set_depth(with.depth_before, true));
    const auto table = spawn(*links.system, links.context.named("overlay"), overlay_actor, table_);
    service.reset(new running{links, table, with.syncs, filter});
    add_actors(service, home, false, actors.parts);
    actors.parts.routes = chunk_routes(users());
    set_table({}, 0);
    actors.start(links);
  }

  files users() const { return files{service}; }
  chunk_store& stored() const { return *home->store; }
  std::uint64_t count() const { return stored().status().value().chunks; }
  bool has_all(const chunk_map& chunks) const {
    return std::ranges::all_of(
      chunks, [&](const auto& one) { return stored().read({one.first}).value().front() == one.second; });
  }
  /// Tells who is in the overlay. Other nodes, which the service does not see, give the table its depth.
  void set_table(members around, std::size_t depth) const {
    overlay::kademlia table{with_.self};
    for (std::size_t bin = 0; depth > 0 && bin <= depth; ++bin)
      for (std::uint8_t i = 1; i <= 8; ++i) {
        auto other = with_.self;
        other[bin / 8] ^= static_cast<std::uint8_t>(0x80 >> bin % 8);
        other.back() ^= i;
        table.connect(other, {});
      }
    REQUIRE(table.depth() == depth);
    table_->now = {std::make_shared<const overlay::hive::view>(
      overlay::hive::view{std::move(table), std::move(around), {}, with_.as, 1})};
    for (const auto& watcher : table_->watchers)
      post(watcher, table_->now);
  }
  /// Lets the node publish feeds.
  void give_key(const key_pair& key) {
    auto& links = service->links;
    signer = spawn(*links.system, links.context.named("crypto"), signer_actor, key);
    links.self = key.id();
    links.desk.crypto = crypto_desk{{{signer, nullptr}}, nullptr};
  }
  /// The chunks that are left if the power fails now.
  std::shared_ptr<chunk_store> after_power_cut() const {
    const auto copy = std::make_shared<store::memory_storage>(*memory);
    copy->lose_unsynced();
    return open_chunks(copy, {});
  }
  const chunk_counters& counted() const { return service->counters; }
  void stop() const {
    actors_.stop();
    if (signer)
      ask_to_stop(signer);
    ask_to_stop(service->overlay);
  }

  const std::shared_ptr<store::memory_storage> memory = std::make_shared<store::memory_storage>();
  const std::shared_ptr<test::faulty_storage> disk = std::make_shared<test::faulty_storage>(memory);
  const std::shared_ptr<store::home<chunk_store>> home = std::make_shared<store::home<chunk_store>>();
  const std::shared_ptr<int> opened = std::make_shared<int>(); ///< how often the store was opened
  std::shared_ptr<running> service;
  crypto_handle signer;

private:
  static crypto_handle::behavior_type signer_actor(self_ptr<crypto_handle, no_state>, node_context,
                                                   const key_pair& key) {
    return {[key](const crypto_order& order) {
              post(order.who, crypto_result{order.what.id, {}, {key.sign(order.what.to_sign.at(0))}});
            },
            [](const verify_order&) {}, [](const sign_order&) {}};
  }
  struct watched_table {
    overlay::view_answer now;
    std::vector<overlay::table_watcher> watchers;
  };
  static overlay::overlay_handle::behavior_type overlay_actor(self_ptr<overlay::overlay_handle, no_state>,
                                                              node_context,
                                                              const std::shared_ptr<watched_table>& table) {
    return {[table](overlay::get_view) { return table->now; },
            [](const overlay::look_up&) { return overlay::lookup::found{}; },
            [table](const overlay::watch_table& by) {
              if (std::ranges::count(table->watchers, by.who) == 0)
                table->watchers.push_back(by.who);
              post(by.who, table->now);
            }};
  }

  node_options with_;
  service_actors& actors_;
  std::shared_ptr<watched_table> table_ = std::make_shared<watched_table>();
};

/// One node. The test is its peer, which is in its bin 7.
struct scene : one_node, chunk_node {
  explicit scene(const node_options& with = {}) : chunk_node(links, actors, with) { on.run(); }
  ~scene() {
    stop();
    on.run();
  }

  overlay::member neighbour() const { return {peer, digest{}, overlay::role::full}; }
  void change_table(members around, std::size_t depth = 0) {
    set_table(std::move(around), depth);
    on.run();
  }
  void meet(std::size_t depth = 0) { change_table({neighbour()}, depth); }
  void say_about_chunk(const chunk_ptr& frames) const {
    CHECK(actors.parts.lanes.front().sink({peer, nullptr}, frames_in(frames)));
  }
  /// From now on, the peer answers requests with the chunks in `elsewhere`, except those in `unanswered`.
  void answer_requests() {
    hear = [this](const peer::send_frames& what) {
      for (const auto& request : messages_in<wire::ChunkRequest>(frames_in(what.frames))) {
        const auto known = elsewhere.find(address_in(*request));
        if (!unanswered.contains(address_in(*request)))
          say_about_chunk(answer_frame(request->id(), known == elsewhere.end() ? nullptr : &known->second));
      }
    };
  }

  /// The peer has these chunks, and answers requests. Hardly any of them belongs on this node.
  void meet_holder(chunk_map held) {
    meet(15);
    answer_requests();
    elsewhere.merge(held);
  }

  /// Stores a chunk as one of a peer.
  void add(const digest& address, const bytes& chunk = bytes(100)) {
    CHECK(answer_to<store_result<>>([&](auto done) {
      store::ask<&chunk_store::put>(service->store, {{{{address, chunk}}}}, links.caller, done);
    }));
  }
  /// As if enough peers had all that is stored.
  void count_as_safe() const {
    const auto newest = stored().summary().newest;
    CHECK(stored().set_copies(newest, newest));
  }
  template <class T>
  expected<T, chunk_problem> ask(const std::function<void(files::answer<T>)>& call) {
    return answer_to<expected<T, chunk_problem>>(call);
  }
  expected<digest, chunk_problem> put(const std::string& text) {
    return ask<digest>([&](auto done) { users().put(whole_body(text), done); });
  }
  store_state state() {
    return ask<store_state>([&](auto done) { users().status(done); }).value();
  }

  chunk_map elsewhere;
  std::set<digest> unanswered;
};

} // namespace chunk_scene
