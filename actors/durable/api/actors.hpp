// SPDX-License-Identifier: BSD-3-Clause
// Lets a program call the durable actors of a node: `troupe::durable::actors actors{*node};`
// (docs/guides/durable-actors.md, "Calling from C++").
//
// The program owns the handles in this file. They are cheap to copy, and any thread may use them. They post
// messages to the node's runtime, so they must not outlive that runtime.
#pragma once

#include "actors/durable/api/call.hpp"
#include "actors/durable/api/kind_of.hpp"
#include "messages/types/completion_asio.hpp"

#include <functional>
#include <optional>

namespace troupe {
class service_host;
}

namespace troupe::durable {

class call_client;
template <class Kind>
class actor_ref;

/// Keeps actor_ref::follow() going until its last copy is destroyed or reset. That waits for a callback which
/// runs on another thread, and none runs afterwards.
using subscription = std::shared_ptr<void>;

/// A handle to all durable actors of a node, or of the cluster to which the node belongs.
class actors {
public:
  /// If the node was started without kinds, every call through this handle fails with `not_found`.
  explicit actors(const service_host& node);
  /// Used by cluster::client, which calls the actors of a cluster without running a node.
  explicit actors(std::shared_ptr<call_client> service) : service_(std::move(service)) {}

  /// Returns a reference to the actor with this key. An actor always exists, so nothing is created or loaded
  /// here. A key has 1 to 256 bytes of any value; with any other key, calls fail with `invalid`.
  template <class Kind>
  actor_ref<Kind> at(std::string key) const {
    return {*this, std::move(key)};
  }

  /// The untyped form of actor_ref::ask(): the message and the answer are encoded tables. `done` is called
  /// exactly once, on one of the threads for handlers. If the node has no kinds, `done`
  /// runs before this function returns.
  void call(call_request&& request, std::chrono::nanoseconds timeout,
            std::function<void(call_outcome)> done) const;

  /// Completes `token` with an `expected<found_keys, call_error>`: one page of the actors whose value in the
  /// index fits. The page has the effects of all calls that were answered before. `timeout` and `token` are
  /// as for actor_ref::ask(). While the index is being filled, the query fails with `unavailable`.
  template <class Kind, class Getter, class Token>
  auto find(const index<Getter>& by, const query<typename index_codec_of<Kind, Getter>::value_type>& wanted,
            std::chrono::nanoseconds timeout, Token&& token) const {
    return complete_with<expected<found_keys, call_error>>(
      std::forward<Token>(token),
      [all = *this, request = request_for<Kind>(by, wanted), timeout](auto done) mutable {
        all.call(std::move(request), timeout,
                 [done = std::move(done)](const call_outcome& outcome) mutable { done(keys_in(outcome)); });
      });
  }

  /// The untyped form of actor_ref::follow(). If `take` throws, it gets that exception as its last error.
  [[nodiscard]] subscription follow(actor_name actor, std::string log, log_position after,
                                    std::function<void(const expected<log_page, call_error>&)> take) const;

private:
  template <class Kind>
  friend class actor_ref;

  /// Ends a call with `invalid`, on the thread on which call() would end it.
  void refuse(const char* why, std::function<void(call_outcome)> done) const;

  std::shared_ptr<call_client> service_; // null if the node has no kinds
};

/// Names one actor of the kind `Kind`. Holding a reference does not keep the actor in memory.
template <class Kind>
class actor_ref {
public:
  /// The outcome of a call: the value that the handler of `Message` returned, or an error. A handler that
  /// returns void gives `troupe::done`.
  template <class Message>
  using result = expected<answer_of<Kind, Message>, call_error>;

  actor_ref(actors all, std::string key) : all_(std::move(all)), key_(std::move(key)) {}

  /// Returns a copy of this reference whose calls carry an idempotency key, so that the program can safely
  /// repeat a call whose outcome it does not know. For 24 hours, the same message with the same key gets the
  /// first answer again, and the handler does not run. Another message with that key fails with `key_reused`.
  ///
  /// The key has 1 to 256 bytes, and only counts for this actor. With any other key, or for a kind in
  /// memory, ask() fails with `invalid`.
  actor_ref once(std::string idempotency_key) const {
    auto keyed = *this;
    keyed.idempotency_key_ = std::move(idempotency_key);
    return keyed;
  }

  /// Sends the message to the actor, and completes `token` with a `result<Message>`. A stored actor answers
  /// only after its turn is committed. Until the timeout, the runtime repeats the call as needed, and the
  /// call still takes effect at most once. After an error, call_error::may_have_happened() tells whether the
  /// call can have taken effect. The timeout must be more than 0, and at most an hour.
  ///
  /// `token` is a callback, or any other completion token of Asio, such as `use_future` or `use_awaitable`. A
  /// callback without an executor runs on one of the threads for handlers. If it blocks, another thread takes
  /// that one's place after a moment.
  ///
  /// Throws std::invalid_argument, and sends nothing, if the message lacks a required field or is nested too
  /// deeply.
  template <class Message, class Token>
  auto ask(const Message& message, std::chrono::nanoseconds timeout, Token&& token) const {
    require_message<Kind, Message>();
    call_request request{{letter_role::message,
                          {Kind::kind, key_},
                          std::string{codec<Message>::table},
                          codec<Message>::pack(message)},
                         idempotency_key_.value_or("")};
    // An empty key would count as none, and each repeat would take effect.
    return send<answer_of<Kind, Message>>(std::move(request), timeout, std::forward<Token>(token),
                                          idempotency_key_ == "" ? "the idempotency key is empty" : nullptr);
  }

  /// Goes on waiting for the flow of an ask() that has ended with `running`. `flow_id` is that error's
  /// flow().
  template <class Message, class Token>
  auto await_flow(std::string flow_id, std::chrono::nanoseconds timeout, Token&& token) const {
    return send<answer_of<Kind, Message>>({.message = {.to = {Kind::kind, key_},
                                                       .table = std::string{codec<Message>::table},
                                                       .tag = std::move(flow_id)},
                                           .asks = call_request::action::await_flow},
                                          timeout, std::forward<Token>(token));
  }

  /// Cancels a flow, and completes `token` with an `expected<done, call_error>` once that is stored. The flow
  /// itself decides how it ends. Fails with `not_found` if the flow is not open.
  template <class Token>
  auto cancel_flow(std::string_view flow_id, std::chrono::nanoseconds timeout, Token&& token) const {
    return send<done>({flow_letter({Kind::kind, key_}, {flow_id_in(flow_id), flow_command::cancel_flow})},
                      timeout, std::forward<Token>(token));
  }

  /// Passes the committed entries behind `after` to `take`, page by page, and then each new one. `take` gets
  /// an `expected<stored_log<Value>::page, call_error>`, on one of the threads for handlers. It may block:
  /// the next page is only fetched when it has returned.
  ///
  /// The subscription outlasts crashes and moves of the actor. So `take` only gets an error that is
  /// permanent, such as a damaged entry or its own exception, and no page follows that error.
  template <class Value, class Callback>
  [[nodiscard]] subscription follow(const stored_log<Value>& log, log_position after, Callback take) const {
    return all_.follow({Kind::kind, key_}, std::string{log.name}, after,
                       [take = std::move(take)](const expected<log_page, call_error>& page) mutable {
                         take(page.map(typed_page<Kind, Value>));
                       });
  }

private:
  /// With a `mistake`, the call fails with that text, and is not sent.
  template <class Answer, class Token>
  auto send(call_request request, std::chrono::nanoseconds timeout, Token&& token,
            const char* mistake = nullptr) const {
    return complete_with<expected<Answer, call_error>>(
      std::forward<Token>(token),
      [all = all_, request = std::move(request), timeout, mistake](auto done) mutable {
        auto take = [done = std::move(done)](call_outcome outcome) mutable {
          done(decoded<Answer>(outcome));
        };
        mistake != nullptr ? all.refuse(mistake, std::move(take))
                           : all.call(std::move(request), timeout, std::move(take));
      });
  }

  /// A client may have another schema than the worker that answered. If the exception for such an answer
  /// escaped on a thread of the runtime, the caller would wait for ever.
  template <class Answer>
  static expected<Answer, call_error> decoded(const call_outcome& outcome) {
    try {
      return outcome.map(read_answer<Kind, Answer>);
    } catch (const std::exception& error) {
      return unexpected(
        call_error{call_errc::unavailable,
                   std::string{"the call was handled, but its answer does not fit this program's schema: "} +
                     error.what()});
    }
  }

  actors all_;
  std::string key_;
  std::optional<std::string> idempotency_key_;
};

} // namespace troupe::durable
