// SPDX-License-Identifier: BSD-3-Clause
// Runs the real actors of the block exchange with storage in memory. The test plays the peer and the overlay.
#pragma once

#include "actors/blocks/exchange_interface.hpp"
#include "actors/store/memory_record_store.hpp"
#include "actors/store/memory_storage.hpp"
#include "tests/actor/store/service_scene.hpp"
#include "tests/support/faulty_storage.hpp"

namespace block_scene {

using namespace troupe;
using namespace troupe::blocks;
using namespace service_scene;

/// A file on another node.
struct remote_file {
  explicit remote_file(const std::string& text, const std::string& name = "name") {
    const auto upload = store::make_upload_ticket();
    REQUIRE(in.begin_upload(upload));
    for (std::size_t first = 0; first < text.size(); first += part_size)
      REQUIRE(in.add_to_upload(upload, new_part{to_bytes(as_bytes(text.substr(first, part_size)))}));
    id = in.finish_upload(upload, name, "text/plain").value();
    about = in.find(id).value().about;
  }
  /// That of the scene's node, which has no id.
  digest alias() const { return alias_of(id.hash, {}); }
  chunk_ptr have() const { return have_frame(alias(), about, {{0, parts_in(about)}}); }
  std::vector<chunk_ptr> part(std::uint32_t number) {
    return encode(id.hash, number, in.read(id, number).value());
  }

  library in{store::value_store::open(std::make_shared<store::memory_storage>(),
                                      std::make_shared<store::memory_record_store>(), {})
               .value()
               .store};
  content_id id;
  manifest about;
};

struct scene : one_node {
  scene() {
    home->open = [this] {
      ++opened;
      index = std::make_shared<store::memory_record_store>();
      const auto now = store::value_store::open(disk, index, {.segment_size = 1'000}).value().store;
      values = now;
      REQUIRE(now->remove_undeclared());
      return std::make_shared<library>(now, opened << 16);
    };
    REQUIRE(home->open_first());
    service.reset(new running{links, 0, spawn(on.system(), on.context("providers"), providers_actor, this)});
    add_actors(service, home, false, actors.parts);
    actors.parts.routes = file_routes(users());
    actors.start(links);
    on.run();
  }
  ~scene() {
    actors.stop();
    on.run();
    on.stop(service->providers);
  }

  files users() const { return files{service}; }
  template <class T>
  expected<T, file_problem> ask(const std::function<void(files::answer<T>)>& call) {
    return answer_to<expected<T, file_problem>>(call);
  }
  expected<content_id, file_problem> put(const std::string& text, const std::string& type = "") {
    return ask<content_id>([&](auto done) { users().put(whole_body(text), "name", type, done); });
  }
  file_list list() {
    return ask<file_list>([&](auto done) { users().list(done); }).value();
  }

  const std::shared_ptr<test::faulty_storage> disk =
    std::make_shared<test::faulty_storage>(std::make_shared<store::memory_storage>());
  std::shared_ptr<store::memory_record_store> index;
  std::weak_ptr<store::value_store> values;
  const std::shared_ptr<store::home<library>> home = std::make_shared<store::home<library>>();
  std::uint64_t opened = 0; ///< how often the store was opened
  std::shared_ptr<running> service;
  std::vector<overlay::providers::offer> offers;

private:
  static overlay::providers_handle::behavior_type
  providers_actor(self_ptr<overlay::providers_handle, no_state>, node_context, scene* to) {
    using overlay::providers;
    return {[to](const providers::offer& offer) { to->offers.push_back(offer); }, [](providers::resized) {},
            [](const providers::seek& what) { return providers::sought{what.file, 0}; }};
  }
};

} // namespace block_scene
