// SPDX-License-Identifier: BSD-3-Clause
// The actor that reads a store of files or chunks on a thread of its own, so that a read does not wait while
// the store's actor writes or syncs. It passes each order that it cannot answer on to that actor, which alone
// knows whether something is missing, damaged or has just been moved. Those who send orders limit how many
// wait.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "actors/store/files/orders_interface.hpp"
#include "actors/store/segments/value_view.hpp"

namespace troupe::store {

/// Both are null if the store is not on a disk. Its own actor then serves all reads.
struct side_reader {
  std::shared_ptr<value_view> values = nullptr;
  asker actor = {};
};

struct reader_state {
  static inline const char* name = "store-reader";
};

inline asker::behavior_type reader_actor(self_ptr<asker, reader_state>, node_context) {
  return {resumes};
}

inline side_reader add_reader(std::shared_ptr<value_view> values, const service_links& links,
                              const std::string& store, service_parts& parts) {
  const auto address = spawn_proxy<asker>(*links.system, links.context.named(store + "-reader-address"));
  parts.children.push_back(
    make_child({"reader"}, address, [](caf::actor_system& system, const node_context& context) {
      return spawn_at<caf::detached>(system, nullptr, context, reader_actor);
    }));
  return {std::move(values), address};
}

/// Like ask(). `Attempt` gets a value_reader and the arguments, and must fail unless `Method` would give the
/// same result.
template <auto Method, auto Attempt, class Service>
void ask_reader(const Service& service, arguments_of<Method> arguments, const asker& by,
                std::function<void(result_of<Method>)> then, bool is_urgent = true) {
  if (!service.reader.values)
    return ask<Method>(service.store, std::move(arguments), by, std::move(then), is_urgent);
  auto read = [values = service.reader.values, owner = service.store, is_urgent,
               next = order<Method>{std::move(arguments), {by, std::move(then)}}]() mutable {
    std::optional<result_of<Method>> found;
    values->read([&](value_reader& from) {
      found = std::apply([&](const auto&... each) { return Attempt(from, each...); }, next.arguments);
    });
    if (found && *found)
      return next.answer(*std::move(found));
    is_urgent ? post_urgent(owner, std::move(next)) : post(owner, std::move(next));
  };
  post(service.reader.actor, resume{std::move(read)});
}

} // namespace troupe::store
