// SPDX-License-Identifier: BSD-3-Clause
// The real actors of the chunk service and of the peers, on a simulated network. Single-threaded.
#pragma once

#include "tests/actor/chunks/chunk_scene.hpp"
#include "tests/support/peer_stage.hpp"

namespace chunk_scene {

using test::peer_stage;

inline service_links links_of(peer_stage& on, std::size_t number) {
  service_links links;
  links.system = &on.system();
  links.context = on.context(number);
  links.caller = spawn_caller(on.system(), on.context(number).named("caller"));
  links.peers = on.at(number).peers;
  return links;
}

/// The chunk service of a node on the network.
class network_node : service_actors, public chunk_node {
public:
  network_node(peer_stage& on, std::size_t number, overlay::role as, const members& around,
               std::uint64_t quota = 100'000'000)
    : chunk_node(links_of(on, number), *this,
                 {.quota = quota, .self = sha256(as_bytes(std::to_string(number))), .as = as}),
      on_(on) {
    for (const auto& lane : parts.lanes)
      on.mount(number, lane);
    set_table(around, 0);
    on.settle();
  }
  ~network_node() {
    chunk_node::stop();
    on_.settle();
  }

  /// Waits for the answer.
  template <class T>
  expected<T, chunk_problem> ask(const std::function<void(files::answer<T>)>& call) {
    const auto got = std::make_shared<std::optional<expected<T, chunk_problem>>>();
    call([got](const auto& how) { *got = how; });
    on_.until([&] { return got->has_value(); }, std::chrono::minutes{5});
    return got->value();
  }
  expected<digest, chunk_problem> put(const std::string& text, put_options options = {}) {
    return ask<digest>([&](auto done) { users().put_with(whole_body(text), options, done); });
  }
  /// Stores chunks as those of a peer.
  void hold(const chunk_map& held) const {
    chunk_batch all;
    for (const auto& [address, chunk] : held)
      all.chunks.push_back({address, chunk});
    store::tell<&chunk_store::put>(service->store, {all});
    on_.settle();
  }
  /// Waits for all pieces.
  std::string read(const digest& file, std::uint64_t first, std::uint64_t size) {
    const auto content = users().read(file, first, size);
    std::string all;
    std::string piece;
    do {
      std::optional<expected<std::string, explained>> got;
      content->next([&](const auto& one) { got = one; });
      on_.until([&] { return got.has_value(); }, std::chrono::minutes{1});
      piece = got.value().value();
      all += piece;
    } while (!piece.empty());
    return all.substr(0, size);
  }

private:
  peer_stage& on_;
};

/// A light node, and the full one that it is connected to.
struct light_and_full {
  struct started_stage : peer_stage {
    started_stage() : peer_stage(3) { start_all(); }
  };
  light_and_full() {
    stage.connect(0, 1);
    stage.run(std::chrono::seconds{1}); // until the lanes are open
  }
  bool is_anybody_blamed() const { return light.counted().refused + full.counted().refused > 0; }

  started_stage stage; ///< its third node is for the test
  network_node light{stage, 0, overlay::role::light, {{stage.id(1), {}, overlay::role::full}}};
  network_node full{stage, 1, overlay::role::full, {{stage.id(0), {}, overlay::role::light}}};
};

} // namespace chunk_scene
