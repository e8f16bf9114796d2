// SPDX-License-Identifier: BSD-3-Clause
// The functions to send messages. All code uses these, because CAF 1.x replaces the member functions behind
// them. Use requests only where speed does not matter; they always have a finite timeout. Elsewhere use
// one-way messages with tickets.
#pragma once

#include "actors/runtime/shell/local_message.hpp"
#include "actors/runtime/shell/typed.hpp"

#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <utility>

namespace troupe {
namespace local_message {

template <class Handle, class... Parts>
using response_of = caf::response_type_unbox<caf::signatures_of_t<Handle>,
                                             caf::detail::type_list<std::remove_cvref_t<Parts>...>>;

/// The receiver takes the message. If not, the functions below leave it to CAF, which explains what is wrong.
template <class Handle, class... Parts>
concept goes_to =
  fits<Parts...> && !std::is_same_v<Handle, caf::group> && response_of<Handle, Parts...>::valid;

/// The same, and the sender gets no answer that it may not understand.
template <class Self, class Handle, class... Parts>
concept goes_one_way =
  goes_to<Handle, Parts...> && (caf::statically_typed<Handle>() || !caf::statically_typed<Self>()) &&
  caf::is_void_response<typename response_of<Handle, Parts...>::type>::value;

} // namespace local_message

/// Sends a one-way message from inside an actor. Ignored if the handle is null.
template <class Self, class Handle, class... Parts>
void send(Self* self, const Handle& to, Parts&&... parts) {
  if (!to)
    return;
  if constexpr (local_message::goes_one_way<Self, Handle, Parts...>)
    to->enqueue(
      local_message::make(self->ctrl(), caf::make_message_id(), {local_message::pass<Parts>(parts)...}),
      self->context());
  else
    self->send(to, std::forward<Parts>(parts)...);
}

/// The same, but ahead of the messages waiting in the mailbox. For control messages only.
template <class Self, class Handle, class... Parts>
void send_urgent(Self* self, const Handle& to, Parts&&... parts) {
  constexpr auto urgent = caf::message_priority::high;
  if (!to)
    return;
  if constexpr (local_message::goes_one_way<Self, Handle, Parts...>)
    to->enqueue(
      local_message::make(self->ctrl(), caf::make_message_id(urgent), {local_message::pass<Parts>(parts)...}),
      self->context());
  else
    self->template send<urgent>(to, std::forward<Parts>(parts)...);
}

/// Sends a one-way message from any thread, without a sender.
template <class Handle, class... Parts>
void post(const Handle& to, Parts&&... parts) {
  if (!to)
    return;
  if constexpr (local_message::goes_to<Handle, Parts...>)
    to->enqueue(local_message::make(nullptr, caf::make_message_id(), {local_message::pass<Parts>(parts)...}),
                nullptr);
  else
    caf::anon_send(to, std::forward<Parts>(parts)...);
}

/// The same, but ahead of the messages waiting in the mailbox.
template <class Handle, class... Parts>
  requires local_message::goes_to<Handle, Parts...>
void post_urgent(const Handle& to, Parts&&... parts) {
  if (to)
    to->enqueue(local_message::make(nullptr, caf::make_message_id(caf::message_priority::high),
                                    {local_message::pass<Parts>(parts)...}),
                nullptr);
}

/// Sends a one-way message after `delay`, on the actor system's clock. It cannot be cancelled; shells use
/// their timer table instead.
template <class Self, class Handle, class Rep, class Period, class... Parts>
void send_after(Self* self, const Handle& to, std::chrono::duration<Rep, Period> delay, Parts&&... parts) {
  if (!to)
    return;
  if constexpr (local_message::goes_one_way<Self, Handle, Parts...>) {
    auto& clock = self->system().clock();
    clock.schedule_message(
      clock.now() + delay, caf::actor_cast<caf::strong_actor_ptr>(to),
      local_message::make(self->ctrl(), caf::make_message_id(), {local_message::pass<Parts>(parts)...}));
  } else
    self->delayed_send(to, delay, std::forward<Parts>(parts)...);
}

/// Sends a request. Continue with `.then(on_value, on_error)`, never `.await`. After `timeout` the
/// error is request_timeout.
template <class Self, class Handle, class Rep, class Period, class... Parts>
auto request(Self* self, const Handle& to, std::chrono::duration<Rep, Period> timeout, Parts&&... parts) {
  if constexpr (local_message::goes_to<Handle, Parts...>) {
    const auto id = self->new_request_id(caf::message_priority::normal);
    local_message::send_request(*self, caf::actor_cast<caf::actor_control_block*>(to), caf::duration{timeout}, id,
                                {local_message::pass<Parts>(parts)...});
    return decltype(self->request(to, timeout, std::forward<Parts>(parts)...)){id.response_id(), self};
  } else
    return self->request(to, timeout, std::forward<Parts>(parts)...);
}

/// Asks an actor to end, as its supervisor would. From any thread.
template <class Handle>
void ask_to_stop(const Handle& who) {
  if (who)
    caf::anon_send_exit(who, caf::exit_reason::user_shutdown);
}

} // namespace troupe
