// SPDX-License-Identifier: BSD-3-Clause
// The only way to start an actor. Its behaviour function takes the actor, its
// node_context, and its own arguments:
// interface::behavior_type x_actor(self_ptr<interface, x_state> self, node_context context, options o); auto
// x = spawn(system, context.named("x"), x_actor, o);
// CAF's default handlers are replaced before the function runs, so that crashes, unexpected messages and
// errors go to the node's log and not to standard output. The actor runs on the pool.
#pragma once

#include "actors/runtime/charged.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/shell/observed.hpp"
#include "actors/runtime/shell/send.hpp"
#include "actors/runtime/shell/spawn_without_arguments.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

namespace troupe {

/// Installs the handlers. Called by spawn.
void guard(caf::scheduled_actor& self, std::shared_ptr<const node_context> context);

template <class Behaviour>
struct behaviour_signature : behaviour_signature<decltype(&Behaviour::operator())> {};
template <class Result, class Self, class... More>
struct behaviour_signature<Result (*)(Self*, node_context, More...)> {
  using result = Result;
  using self = Self;
};
template <class Lambda, class Result, class Self, class... More>
struct behaviour_signature<Result (Lambda::*)(Self*, node_context, More...) const> {
  using result = Result;
  using self = Self;
};

/// The function that CAF runs instead of the behaviour function.
template <class Behaviour, class... More>
class guarded_behaviour {
public:
  using signature = behaviour_signature<Behaviour>;

  guarded_behaviour(Behaviour behaviour, std::shared_ptr<const node_context> context, More... more)
    : behaviour_(std::move(behaviour)), context_(std::move(context)), more_(std::move(more)...) {}

  typename signature::result operator()(typename signature::self* self) const {
    guard(*self, context_);
    return std::apply([&](const More&... more) { return behaviour_(self, *context_, more...); }, more_);
  }

private:
  Behaviour behaviour_;
  std::shared_ptr<const node_context> context_;
  std::tuple<More...> more_;
};

/// CAF passes the actor to the constructor of its state if it can. A struct without constructors whose first
/// member is a bool would take that for true.
template <class Self>
constexpr bool state_takes_actor_for_member() {
  if constexpr (requires(Self& self) { self.state; }) {
    using state = std::remove_cvref_t<decltype(std::declval<Self&>().state)>;
    return std::is_aggregate_v<state> && std::is_constructible_v<state, Self*>;
  }
  return false;
}

/// Starts an actor in a chosen place: on `home` only, or on a thread of its own.
template <caf::spawn_options Options = caf::no_spawn_options, class Behaviour, class... More>
auto spawn_at(caf::actor_system& system, std::shared_ptr<caf::execution_unit> home, node_context context,
              Behaviour behaviour, More&&... more) {
  using wrapped = guarded_behaviour<Behaviour, std::decay_t<More>...>;
  using base = caf::infer_impl_from_fun_t<wrapped>;
  static_assert(!state_takes_actor_for_member<typename wrapped::signature::self>(),
                "give the state a constructor, or another first member");
  const auto shared = std::make_shared<const node_context>(std::move(context));
  caf::actor_config config{home.get()};
  caf::detail::init_fun_factory<base, wrapped> factory;
  config.init_fun = factory(wrapped{std::move(behaviour), shared, std::forward<More>(more)...});
  const auto made = caf::infer_handle_from_fun_t<wrapped>(
    system.spawn_impl<observed<base>, Options>(config, shared, std::move(home)));
  if (shared->spawns)
    shared->spawns->spawned(made.id(), shared->name);
  return made;
}

template <class Behaviour, class... More>
auto spawn(caf::actor_system& system, node_context context, Behaviour behaviour, More&&... more) {
  return spawn_at(system, nullptr, std::move(context), std::move(behaviour), std::forward<More>(more)...);
}

} // namespace troupe
