// SPDX-License-Identifier: BSD-3-Clause
// Encodes and decodes the messages, answers and states of durable actors. Their types are the structs that
// flatc makes for the tables of a schema, such as bank::DepositT for `table Deposit`. Any thread may use
// these functions, as each thread owns its builder.
#pragma once

#include <flatbuffers/flatbuffers.h>

#include <chrono>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>

namespace troupe::durable {

/// A list of message types: `using takes = troupe::messages<bank::DepositT, bank::PayT>;`
template <class... Messages>
struct messages {
  template <class Message>
  static constexpr bool has = (std::is_same_v<Message, Messages> || ...);
};

template <class List>
inline constexpr bool is_message_list = false;
template <class... Messages>
inline constexpr bool is_message_list<messages<Messages...>> = true;

/// Returns the kind's list `internal`, or an empty list. A member of that name which is no list of messages
/// is the user's own affair.
template <class Kind>
constexpr auto internal_messages() {
  if constexpr (requires { requires is_message_list<typename Kind::internal>; })
    return typename Kind::internal{};
  else
    return messages<>{};
}
template <class Kind>
using internal_of = decltype(internal_messages<Kind>());

/// Whether `Kind` lists `Message` in `takes` or in `internal`. Callers outside can only send the former.
template <class Kind, class Message>
inline constexpr bool can_receive =
  Kind::takes::template has<Message> || internal_of<Kind>::template has<Message>; // NOLINT(misc-redundant-*)

/// Throw this exception to say no on purpose. Unlike after other exceptions, the runtime does not try again.
///
/// From a handler, it undoes the turn of a stored actor, and a caller gets call_errc::refused with the text.
/// From a task, it ends the task for good. An actor that asked, or that started the task, gets a `refusal`.
class refused : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
  /// `name` lets programs tell refusals apart, as in "out_of_stock": 1 to 64 letters, digits, '_', '-' and
  /// '.'. Callers over HTTP get `http_status`, which is from 400 to 499. Throws std::invalid_argument
  /// otherwise.
  refused(const std::string& why, std::string name, unsigned http_status = 409);

  std::string code; ///< Empty if the refusal has none.
  unsigned status = 409;
};

/// A refusal of work that may have happened all the same, such as a task that has reached its time limit.
class uncertain : public refused {
public:
  using refused::refused;
};

/// Throw this from a task to choose the pause before its next try. That try counts as failed.
class retry_after : public std::runtime_error {
public:
  explicit retry_after(std::chrono::milliseconds length, const std::string& why = "it has asked for a pause")
    : std::runtime_error{why}, pause{length} {}

  std::chrono::milliseconds pause;
};

/// The message that an actor gets in place of an answer, if its turn::ask() or its task was refused. The kind
/// must list `refusal` in its `takes` or `internal`, or the refused question or task becomes a dead letter.
struct refusal {
  std::string reason;
  std::string code = {}; ///< That of the `refused`.
};
/// Stands for the answer of a handler or a task that returns void.
struct done {};

// `refusal` and `done` are in no schema. Their letters are stored under these names, which must not change.
constexpr std::string_view refusal_table = "troupe.refusal";
constexpr std::string_view done_table = "troupe.done";
constexpr char code_mark = '\x1f'; ///< See call_error::stored().
/// Only flows get this sort of refusal.
constexpr std::string_view uncertain_table = "troupe.uncertain";
inline bool is_refusal_table(std::string_view table) {
  return table == refusal_table || table == uncertain_table;
}
/// The body of a refusal is a call_error::stored(). For a flow, a NUL and the encoded question or task may
/// follow. That letter becomes a dead letter if no code waits for the step.
inline std::string_view error_in(std::string_view refusal) {
  return refusal.substr(0, refusal.find('\0'));
}
inline std::string_view reason_in(std::string_view refusal) {
  return error_in(refusal).substr(0, error_in(refusal).find(code_mark));
}
/// Returns the exception for such a body.
refused refused_by(std::string_view refusal);

/// Returns this thread's builder, emptied. The builder keeps its memory to save allocations, except after a
/// large message, whose memory each thread would otherwise hold for ever.
inline flatbuffers::FlatBufferBuilder& cleared_builder() {
  constexpr std::size_t kept_bytes_max = 64U << 10U;
  static thread_local flatbuffers::FlatBufferBuilder builder;
  builder.GetSize() > kept_bytes_max ? builder.Reset() : builder.Clear();
  return builder;
}

/// Returns whether `body` has a value in a deprecated field, at any depth. The struct of the table lacks such
/// a value. Fields with the attribute `discard` do not count. `body` must have passed codec::unpack().
bool has_deprecated_value(std::string_view table, std::string_view body);
/// Returns whether the struct of this table has pointers, through which even a const struct can be changed.
bool has_pointers(std::string_view table);

template <class Message>
concept from_schema = requires { Message::TableType::GetFullyQualifiedName(); };

/// Converts between a message and its bytes. `table` is the name under which the message is stored and sent.
/// This primary template is only chosen for a type that is no message, and explains the mistake.
template <class Message>
struct codec {
  static_assert(
    from_schema<Message>,
    "troupe: a message, answer or state must be a struct that troupe_schema() has made of a table. Its "
    "name ends with T, as in bank::DepositT");
};

template <from_schema Message>
struct codec<Message> {
  using table_type = typename Message::TableType;
  static constexpr std::string_view table = table_type::GetFullyQualifiedName();

  /// Throws std::invalid_argument if the message lacks a required field, or is nested too deeply.
  static std::string pack(const Message& message) {
    std::string body{pack_unchecked(message)};
    // The builder accepts some messages that the verifier rejects. Without this check, such a message could
    // be stored and never be read again.
    if (!is_valid(body))
      throw std::invalid_argument{"this " + std::string{table} +
                                  " lacks a required field, or is nested too deeply"};
    return body;
  }
  /// Returns bytes that may be no valid table, and that only last until this thread packs again.
  static std::string_view pack_unchecked(const Message& message) {
    auto& builder = cleared_builder();
    builder.Finish(table_type::Pack(builder, &message));
    return {reinterpret_cast<const char*>(builder.GetBufferPointer()), builder.GetSize()};
  }
  /// Throws std::invalid_argument if `body` is not a valid table of this type. FlatBuffers reads numbers in
  /// place, so `body` must be aligned like the buffer of a std::string.
  static Message unpack(std::string_view body) {
    if (!is_valid(body))
      throw std::invalid_argument{"these bytes are no " + std::string{table}};
    Message message;
    flatbuffers::GetRoot<table_type>(body.data())->UnPackTo(&message);
    return message;
  }

private:
  static bool is_valid(std::string_view body) {
    flatbuffers::Verifier verifier{reinterpret_cast<const std::uint8_t*>(body.data()), body.size()};
    return verifier.VerifyBuffer<table_type>(nullptr);
  }
};

template <>
struct codec<refusal> {
  static constexpr std::string_view table = refusal_table;
  static std::string pack(const refusal& message) {
    return message.code.empty() ? message.reason : message.reason + code_mark + "409" + message.code;
  }
  static refusal unpack(std::string_view body) {
    return {std::string{reason_in(body)}, refused_by(body).code};
  }
};

template <>
struct codec<done> {
  static constexpr std::string_view table = done_table;
  static std::string pack(done) { return {}; }
  static done unpack(std::string_view) { return {}; }
};

/// The message type for the return type of a handler or a task: `done` for void, and otherwise the type
/// itself.
template <class Returned>
using as_message = std::conditional_t<std::is_void_v<Returned>, done, std::remove_cvref_t<Returned>>;

/// Calls `function`, and returns its encoded result, which is empty for void.
template <class Function>
std::string pack_result(const Function& function) {
  if constexpr (std::is_void_v<decltype(function())>) {
    function();
    return {};
  } else {
    return codec<as_message<decltype(function())>>::pack(function());
  }
}

} // namespace troupe::durable
