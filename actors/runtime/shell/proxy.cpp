// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/proxy.hpp"

#include "messages/types/fifo.hpp"

#include <caf/exit_reason.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>
#include <caf/system_messages.hpp>

#include <mutex>
#include <utility>
#include <vector>

namespace troupe {
namespace {

constexpr std::size_t waiting_max = 256; // messages for a child that is about to start
constexpr std::size_t passed_on_max = 1024; // requests that are remembered

/// A request that was passed on to the child. The child answers the sender directly, so the proxy does not
/// know whether it is still open.
struct passed_request {
  caf::weak_actor_ptr sender;
  caf::message_id id;
};

void fail_request(const caf::error& why, const caf::strong_actor_ptr& sender, caf::message_id request_id,
                  caf::execution_unit* by) {
  if (sender)
    sender->enqueue(caf::make_mailbox_element(nullptr, request_id.response_id(), {}, caf::make_message(why)),
                    by);
}

/// Has no mailbox of its own: the sender's thread puts the message directly into the target's mailbox.
class proxy_actor final : public caf::monitorable_actor {
public:
  proxy_actor(caf::actor_config& config, node_context context, drop_counter dropped)
    : monitorable_actor(config), context_(std::move(context)), dropped_(std::move(dropped)) {}

  const char* name() const override { return "proxy"; }

  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit* by) override {
    const auto& content = what->content();
    // Every message passes here, and this is much faster than CAF's match_elements.
    const auto [number, type] = content.size() == 1 ? content.type(0) : caf::rtti_pair{};
    if (number == 0 && type && *type == typeid(proxy_target))
      return stand_before(content.get_as<proxy_target>(0), by);
    if (number == caf::type_nr<caf::exit_msg>::value)
      return end(content.get_as<caf::exit_msg>(0).reason, by);
    caf::strong_actor_ptr target;
    {
      const std::scoped_lock lock{guard_};
      if (!target_ && holds_ && !ended_ && waiting_.size() < waiting_max)
        return waiting_.push_back(std::move(what));
      target = target_;
      if (target)
        remember(*what);
    }
    if (target)
      return target->enqueue(std::move(what), by);
    refuse(*what, by);
  }

  void on_destroy() override { end(caf::exit_reason::unreachable, nullptr); }

  std::optional<std::string> given_up() const {
    const std::scoped_lock lock{guard_};
    return given_up_;
  }

private:
  /// Needs the lock.
  void remember(const caf::mailbox_element& what) {
    if (!what.mid.is_request() || !what.sender)
      return;
    if (passed_on_.size() == passed_on_max)
      passed_on_.pop_front();
    passed_on_.push_back({caf::actor_cast<caf::weak_actor_ptr>(what.sender), what.mid});
  }

  void refuse(const caf::mailbox_element& what, caf::execution_unit* by) {
    const auto why = given_up();
    if (const auto& cause = current_trace().context; cause.valid())
      record_moment(context_, cause, "message", "dropped: " + why.value_or("the actor is being restarted"));
    if (what.mid.is_request() && what.sender)
      fail_request(why ? escalation_error(*why) : error_of(runtime_errc::restarting), what.sender, what.mid,
                   by);
    else if (dropped_)
      dropped_->fetch_add(1, std::memory_order_relaxed);
  }

  void stand_before(const proxy_target& now, caf::execution_unit* by) {
    std::vector<caf::mailbox_element_ptr> left;
    fifo<passed_request> passed;
    {
      const std::scoped_lock lock{guard_};
      if (ended_)
        return;
      target_ = now.target;
      started_ = started_ || target_;
      if (target_ || now.is_starting) {
        given_up_.reset();
      } else if (!now.escalation.empty()) {
        given_up_ = supervisor_gave_up + now.escalation;
        std::swap(passed, passed_on_);
      }
      holds_ = now.is_starting || (!started_ && !given_up_);
      if (!holds_)
        left = std::exchange(waiting_, {});
      // Under the lock, so that no new message overtakes these. It is held only briefly: enqueue() puts them
      // into the mailbox, and does not run the actor.
      if (target_)
        for (auto& one : std::exchange(left, {})) {
          remember(*one);
          target_->enqueue(std::move(one), by);
        }
    }
    for (auto& one : left)
      refuse(*one, by);
    // CAF does not tell anybody when a response promise is destroyed. A sender that has its answer ignores
    // this one, as it ignores the timeout.
    for (const auto& one : passed)
      fail_request(escalation_error(supervisor_gave_up + now.escalation), one.sender.lock(), one.id, by);
  }

  void end(caf::error reason, caf::execution_unit* by) {
    std::vector<caf::mailbox_element_ptr> left;
    caf::strong_actor_ptr target;
    {
      const std::scoped_lock lock{guard_};
      if (std::exchange(ended_, true))
        return;
      left = std::exchange(waiting_, {});
      target = std::exchange(target_, nullptr);
    }
    for (auto& one : left)
      refuse(*one, by);
    cleanup(std::move(reason), by);
    unregister_from_system();
  }

  const node_context context_;
  const drop_counter dropped_;
  mutable std::mutex guard_;
  caf::strong_actor_ptr target_;
  bool started_ = false; // there was a target before
  bool holds_ = true;    // messages wait for the next target
  bool ended_ = false;
  std::vector<caf::mailbox_element_ptr> waiting_;
  fifo<passed_request> passed_on_;       // the latest ones, also to earlier targets
  std::optional<std::string> given_up_;  // the error for requests
};

} // namespace

std::optional<std::string> why_untyped_given_up(const caf::abstract_actor* address) {
  const auto* proxy = dynamic_cast<const proxy_actor*>(address);
  return proxy ? proxy->given_up() : std::nullopt;
}

caf::actor spawn_untyped_proxy(caf::actor_system& system, node_context context, drop_counter dropped) {
  caf::actor_config config;
  const auto spawns = context.spawns;
  const auto name = context.name;
  auto made = caf::make_actor<proxy_actor, caf::actor>(system.next_actor_id(), system.node(), &system, config,
                                                       std::move(context), std::move(dropped));
  caf::actor_cast<caf::abstract_actor*>(made)->register_at_system();
  if (spawns)
    spawns->spawned(made.id(), name);
  return made;
}

} // namespace troupe
