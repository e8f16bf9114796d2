// SPDX-License-Identifier: BSD-3-Clause
// Actors may send plain structs and batches to each other, although CAF cannot serialise them: these never
// leave the process. Headers that declare typed handles include this through typed.hpp.
//
// CAF is only told about the structs that are given to troupe, in an interface or to a function of send.hpp.
// It goes on checking all others (docs/decisions/0026-guest-in-other-programs.md).
#pragma once

#include "messages/types/flat.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/detail/type_traits.hpp>

#include <type_traits>
#include <vector>

namespace troupe::local_message {

// An alias such as takes<T> cannot specialise CAF's trait, so it marks T in another way. key<T> only declares
// the function was_declared(), and instantiating declaration<T> defines it. Its return type is `auto`, so a
// call only compiles after that. The concept declared_struct tests whether it does.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-function"
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wnon-template-friend"
#endif
template <class Part>
struct key {
  friend auto was_declared(key);
};

template <class Part>
struct declaration : std::true_type {
  friend auto was_declared(key<Part>) {}
};
#pragma GCC diagnostic pop

/// Declares a type, and the types in it if it is a template such as std::vector<T>.
template <class Part>
struct declare : declaration<Part> {};
template <template <class...> class Holder, class... Parts>
struct declare<Holder<Parts...>>
  : std::bool_constant<(declaration<Holder<Parts...>>::value && ... && declare<Parts>::value)> {};

template <class Result, class>
using first_of = Result;

/// An alias of `Result`. As a side effect, using it allows `Parts` as messages.
template <class Result, class... Parts>
using declaring = first_of<Result, typename declare<caf::detail::type_list<Parts...>>::type>;

/// What CAF can serialise, such as its own exit messages, stays as it is.
template <class Signal>
concept declared_struct =
  std::is_class_v<Signal> && std::is_aggregate_v<Signal> && !caf::detail::is_serializable<Signal>::value &&
  requires { was_declared(key<Signal>{}); };

} // namespace troupe::local_message

template <troupe::local_message::declared_struct Signal>
struct caf::allowed_unsafe_message_type<Signal> : std::true_type {};

template <class Signal>
struct caf::allowed_unsafe_message_type<std::vector<Signal>> : caf::allowed_unsafe_message_type<Signal> {};

template <class Table>
struct caf::allowed_unsafe_message_type<troupe::batch<Table>> : std::true_type {};
