// SPDX-License-Identifier: BSD-3-Clause
// How to declare typed interfaces of actors. Together with send.hpp, spawn.hpp, error.hpp and
// system_config.hpp, this hides what CAF changed after version 0.17 (docs/decisions/0006-thin-caf-facade.md).
#pragma once

#include "actors/runtime/shell/flat_inspect.hpp"
#include "actors/runtime/shell/message_types.hpp"
#include "actors/runtime/signals.hpp"

#include <caf/result.hpp>
#include <caf/typed_actor.hpp>

namespace troupe {

/// A typed handle, such as `handle<takes<a>, answers<b, query>>`.
template <class... Signatures>
using handle = caf::typed_actor<Signatures...>;

/// The actor accepts one-way messages of these types. A plain struct that is named here, in `answers` or in
/// `reply` can be sent within the process, although CAF cannot serialise it.
template <class... Inputs>
using takes = local_message::declaring<caf::reacts_to<Inputs...>, Inputs...>;

/// The actor answers a request of `Inputs` with `Output`.
template <class Output, class... Inputs>
using answers =
  local_message::declaring<typename caf::replies_to<Inputs...>::template with<Output>, Output, Inputs...>;

/// The return type of a request handler: the output or an error (error_of).
template <class Output>
using reply = local_message::declaring<caf::result<Output>, Output>;

/// The first argument of a behaviour function. `self->state` is a State.
template <class Interface, class State>
using self_ptr = typename Interface::template stateful_pointer<State>;

/// The actor that requested a ticket and gets its result.
using ticket_taker = handle<takes<persisted>, takes<verified>, takes<signed_off>>;

/// The interface of a machine's actor: the public one, and the messages from its own shell.
template <class Interface>
using with_shell = typename Interface::template extend<takes<timer_fired>, takes<persisted>, takes<verified>,
                                                       takes<signed_off>>;

/// The public interface of an actor that has timers but no tickets.
template <class Interface>
using with_timers = typename Interface::template extend<takes<timer_fired>>;

} // namespace troupe
