// SPDX-License-Identifier: BSD-3-Clause
// Messages that never leave the process. CAF generates about sixty functions for each type of message, mostly
// to print and serialise it, and that slows the build. Local messages need neither, so they all travel in one
// wrapper class, which needs three small functions per type (docs/decisions/0022-build-time.md).
// Only send.hpp uses this.
#pragma once

#include "actors/runtime/shell/message_types.hpp"

#include <caf/mailbox_element.hpp>
#include <caf/make_message.hpp>
#include <caf/type_nr.hpp>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <new>
#include <type_traits>
#include <typeinfo>
#include <utility>

namespace troupe::local_message {

constexpr std::size_t parts_max = 4; ///< longer messages are left to CAF

/// What a message needs to know about the type of a part.
struct part_type {
  std::uint16_t number; ///< CAF's number for a built-in type, else 0
  const std::type_info* info;
  std::size_t size;
  void (*move)(void* target, void* source);
  void (*copy)(void* target, void* source);
  void (*destroy)(void* part);
};

template <class Part>
inline constexpr part_type type_of{
  caf::type_nr<Part>::value,
  &typeid(Part),
  sizeof(Part),
  [](void* target, void* source) { ::new (target) Part(static_cast<Part&&>(*static_cast<Part*>(source))); },
  [](void* target, void* source) { ::new (target) Part(*static_cast<const Part*>(source)); },
  [](void* part) { static_cast<Part*>(part)->~Part(); }};

/// A part that the sender still owns.
struct argument {
  const part_type* type;
  void* value;
  bool is_movable;
};

/// `Part` is as a forwarding reference deduces it.
template <class Part>
argument pass(std::remove_reference_t<Part>& part) {
  using type = std::remove_cvref_t<Part>;
  return {&type_of<type>, const_cast<type*>(std::addressof(part)), std::is_same_v<Part, type>};
}

/// CAF would store the part as it is. It converts some, such as a string literal to a std::string.
template <class Part>
concept unconverted =
  std::is_same_v<Part, typename caf::unbox_message_element<caf::detail::strip_and_convert_t<Part>>::type> &&
  caf::is_serializable_or_whitelisted<Part>::value && alignof(Part) <= alignof(std::max_align_t);

/// One of the parts cannot be serialised, so no other process can get this message. Checking this concept
/// also allows the parts as messages (message_types.hpp). For an untyped receiver, no takes<T> has done so.
template <class... Parts>
concept fits = (declare<std::remove_cvref_t<Parts>>::value && ...) &&
               (caf::allowed_unsafe_message_type<std::remove_cvref_t<Parts>>::value || ...) &&
               (unconverted<std::remove_cvref_t<Parts>> && ...) && sizeof...(Parts) <= parts_max;

/// Moves or copies the arguments into a new message, with one allocation.
caf::mailbox_element_ptr make(caf::strong_actor_ptr sender, caf::message_id id,
                              std::initializer_list<argument> arguments);

/// Sends a request as CAF's request() does. If `receiver` is null, the answer is an error.
void send_request(caf::local_actor& self, caf::actor_control_block* receiver, const caf::duration& timeout,
                  caf::message_id id, std::initializer_list<argument> arguments);

} // namespace troupe::local_message
