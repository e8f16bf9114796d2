// SPDX-License-Identifier: BSD-3-Clause
// The actor that opens and owns a store of files or chunks (docs/decisions/0023-file-services.md). An order
// names a method of the store, and has its arguments. The actor calls the method and sends the result back as
// a message, so it never runs code of others. Those who send orders limit how many of theirs wait.
//
// Besides its orders, a store has these members:
//   actor_name
//   settle()             called before and after each order, for example to undo abandoned uploads
//   tidy(wall_ms)        called each minute, soon after a full disk, and again at once while it returns true
//   sync_all()           called when the node stops; the next start notices a loss by the synced index
//   broken_invariant()   empty if all is well
#pragma once

#include "actors/runtime/shell/error.hpp"
#include "actors/runtime/shell/mailbox_round.hpp"
#include "actors/runtime/shell/promise.hpp"
#include "actors/runtime/shell/supervisor.hpp"
#include "messages/types/assert.hpp"

#include <atomic>
#include <mutex>
#include <tuple>

namespace troupe::store {

template <class Method>
struct order_signature;
template <class Store, class Result, class... Parameters>
struct order_signature<Result (Store::*)(Parameters...)> {
  static_assert((!std::ranges::borrowed_range<std::decay_t<Parameters>> && ...),
                "an order must own its data");
  using arguments = std::tuple<std::decay_t<Parameters>...>;
  using result = Result;
  using owner = Store; ///< the store, or a part that it converts to
};
template <auto Method>
using arguments_of = typename order_signature<decltype(Method)>::arguments;
template <auto Method>
using result_of = typename order_signature<decltype(Method)>::result;

template <auto Method>
struct order {
  arguments_of<Method> arguments;
  reply_promise<result_of<Method>> answer = {}; ///< if nobody waits for it, the actor logs an error
};

/// `then` runs on the actor `by`. Urgent orders go before the others.
template <auto Method, class Handle>
void ask(const Handle& store, arguments_of<Method> arguments, const asker& by,
         std::function<void(result_of<Method>)> then, bool is_urgent = false) {
  order<Method> next{std::move(arguments), {by, std::move(then)}};
  is_urgent ? post_urgent(store, std::move(next)) : post(store, std::move(next));
}
template <auto Method, class Handle>
void tell(const Handle& store, arguments_of<Method> arguments) {
  post(store, order<Method>{std::move(arguments)});
}

/// What outlives the runs of a store's actor.
template <class Store>
struct home {
  std::function<expected<std::shared_ptr<Store>, explained>()> open;
  /// For the first run, as a node must not start with a store that cannot be opened.
  expected<void, explained> open_first() {
    return open().map([&](const auto& opened) { store = opened; });
  }
  std::shared_ptr<Store> store;
  /// Called on the actor after each order, so that it can send what has changed.
  std::function<void(Store&)> tell_changes = [](Store&) {};
  /// A supervisor that is killed cannot wait for its children. So a new run takes the store from an earlier
  /// one that is still there, as soon as that one has completed its order.
  std::mutex guard = {};
  const void* owner = nullptr;
  std::atomic<std::uint64_t> runs = 0; ///< only the latest may take the store, whichever gets there first
};

/// One run of the actor.
template <class Store>
class keeper {
public:
  static inline const char* name = Store::actor_name;

  keeper() = default;
  keeper(const keeper&) = delete;
  keeper& operator=(const keeper&) = delete;
  ~keeper() {
    if (home_)
      with_store([&](Store& store) {
        check(store);
        home_->store = nullptr;
      });
  }

  /// Throws if the store cannot be opened, so that the supervisor tries again later.
  void open(std::shared_ptr<home<Store>> at, const node_context& context, std::uint64_t run) {
    home_ = std::move(at);
    context_ = context;
    const std::scoped_lock lock{home_->guard};
    if (run != home_->runs)
      return;
    if (std::exchange(home_->owner, this)) {
      home_->store = nullptr; // an order may have left it half changed
      const auto opened = home_->open();
      if (!opened)
        throw std::runtime_error{opened.error().text};
      home_->store = *opened;
    }
    home_->tell_changes(*home_->store);
  }

  template <auto Method>
  void serve(order<Method>& next) {
    with_store([&](Store& store) {
      is_in_order_ = true;
      store.settle();
      auto& owner = static_cast<typename order_signature<decltype(Method)>::owner&>(store);
      auto result = std::apply([&](auto&... arguments) { return (owner.*Method)(std::move(arguments)...); },
                               next.arguments);
      store.settle();
      is_in_order_ = false;
      home_->tell_changes(store);
      if (!result && !next.answer)
        log(describe(result.error()));
      has_lacked_space_ |= !result && result.error() == result_of<Method>::error_type::no_space;
      next.answer(std::move(result));
    });
  }

  /// Returns true once between two calls of begin_period(), as soon as an order has found the disk full. What
  /// a failed upload has left would otherwise keep the node's other stores from writing until the next
  /// minute.
  bool wants_early_tidy() { return has_lacked_space_ && !std::exchange(has_tidied_early_, true); }
  void begin_period() { has_lacked_space_ = has_tidied_early_ = false; }

  /// Does a small part of the work, so that orders need not wait long. Returns whether there is more.
  bool tidy() {
    bool has_more = false;
    with_store([&](Store& store) {
      store.settle();
      const auto more = store.tidy(context_->clock->wall_ms());
      store.settle();
      home_->tell_changes(store);
      more ? void(has_more = *more) : log(describe(more.error()));
      check(store);
    });
    return has_more;
  }

  void sync_all() {
    with_store([&](Store& store) {
      if (const auto done = store.sync_all(); !done)
        log(describe(done.error()));
    });
  }

private:
  void with_store(const auto& work) {
    const std::scoped_lock lock{home_->guard};
    if (home_->owner == this && home_->store)
      work(*home_->store);
  }
  void log(const std::string& error) const {
    context_->line(log_level::error, "the store has failed: " + error);
  }
  /// Checks the store's invariants. That reads the whole index, so it is only done in the laboratory.
  void check(Store& store) const {
    const auto broken = context_->spawns && !is_in_order_ ? store.broken_invariant() : std::string{};
    if (!broken.empty())
      log(broken);
    TROUPE_ASSERT(broken.empty());
  }

  std::shared_ptr<home<Store>> home_;
  std::optional<node_context> context_;
  bool has_lacked_space_ = false;
  bool has_tidied_early_ = false;
  bool is_in_order_ = false; // stays set if an order throws
};

struct tidy_store {
  bool is_early = false;
};

/// The actor of a store that takes these orders.
template <class Store, auto... Methods>
class store_actor {
public:
  using address = handle<takes<order<Methods>>...>;

  /// `own_thread`: for a store on a disk, which is slow.
  static child make(child_spec spec, const address& at, std::shared_ptr<home<Store>> from, bool own_thread) {
    return make_child(std::move(spec), at, [=](caf::actor_system& system, const node_context& context) {
      const std::uint64_t number = ++from->runs;
      return own_thread ? spawn_at<caf::detached>(system, nullptr, context, run, from, number)
                        : spawn(system, context, run, from, number);
    });
  }

private:
  using inside = typename address::template extend<takes<tidy_store>>;
  static constexpr std::chrono::minutes tidied_every{1};

  template <auto Method>
  static auto handler(self_ptr<inside, keeper<Store>> self) {
    return [self](order<Method>& next) {
      self->state.serve(next);
      if (self->state.wants_early_tidy()) // By then, the upload that has failed is undone.
        send_after(self, handle<takes<tidy_store>>{self}, std::chrono::milliseconds{200}, tidy_store{true});
      end_mailbox_round(*self);
    };
  }
  static typename inside::behavior_type run(self_ptr<inside, keeper<Store>> self, node_context context,
                                            const std::shared_ptr<home<Store>>& from, std::uint64_t number) {
    self->state.open(from, context, number);
    self->set_exit_handler([self](caf::exit_msg& told) {
      if (told.reason == caf::exit_reason::user_shutdown)
        self->state.sync_all();
      if (failed(told.reason))
        self->quit(told.reason);
    });
    const auto tidy_after = [self](duration pause, tidy_store order) {
      send_after(self, handle<takes<tidy_store>>{self}, pause, order);
    };
    tidy_after(tidied_every, {});
    return {handler<Methods>(self)..., [=](tidy_store order) {
              if (self->state.tidy()) {
                tidy_after(duration::zero(), order);
              } else if (!order.is_early) {
                self->state.begin_period();
                tidy_after(tidied_every, {});
              }
              end_mailbox_round(*self);
            }};
  }
};

} // namespace troupe::store
