// SPDX-License-Identifier: BSD-3-Clause
// The machine between the routers and the application (docs/protocols/broadcast.md, "Incoming messages"). It
// delivers each broadcast once, however many ways it comes. It checks the signature itself, because a forged
// message that it remembered would suppress the real one. Pure.
#pragma once

#include "actors/broadcast/router.hpp"
#include "actors/runtime/machine.hpp"
#include "actors/runtime/recent_set.hpp"
#include "messages/codec/broadcast_codec.hpp"
#include "messages/crypto/short_hash.hpp"
#include "messages/types/random_stream.hpp"

#include <map>
#include <string>
#include <variant>
#include <vector>

namespace troupe::broadcast {

/// How a message came. `custom`: over a router of the program.
enum class route : std::uint8_t { gossip, tree, direct, custom };
std::string_view name_of(route which);

class deduplicator {
public:
  struct options {
    peer_id self = {};
    std::string network = {};
    /// Older messages are refused, so they cannot be sent again, and so are messages from so far ahead.
    duration age_max = std::chrono::minutes{5};
    std::size_t checks_max = 16'384; ///< signatures being checked; more messages are dropped
    duration check_within = std::chrono::seconds{30};
  };
  /// What outlives a restart of the actor. One machine at a time uses it.
  struct memory {
    explicit memory(random_stream rng) { rng.fill(hash_key); }

    short_hash_key hash_key{};
    /// Two keys for each message. They are kept as long as a message from the future could be accepted.
    recent_set seen{1u << 21, std::chrono::minutes{10}};
  };

  // ---- inputs
  struct arrived {
    peer_id from;
    route by;
    flat<wire::BroadcastEnvelope> envelope; ///< from open_envelope(); null if that has refused it
    std::uint64_t wall_ms;                  ///< the time since 1970
    /// Set if the router wants to know what became of the message. It is answered with `judged`.
    std::optional<std::uint64_t> question = {};
    /// Kept while the signature is checked, which slows down a sender that is too fast.
    std::shared_ptr<const void> credit = nullptr;
  };

  // ---- effects
  struct judged {
    std::uint64_t question;
    reception result;
    trace_context trace = {}; ///< of a valid message, which the router then passes on
  };
  struct deliver {
    flat<wire::BroadcastEnvelope> envelope;
    peer_id from; ///< who sent it to this node
    route by;
  };
  enum class drop_reason : std::uint8_t {
    malformed,
    misdirected, ///< for somebody else, or a private message that came as a broadcast
    too_old,     ///< or from the future: the clocks differ by more than allowed
    wrong_signature,
    repeated,  ///< came again, perhaps another way
    overloaded ///< too many were being checked
  };
  static constexpr std::size_t drop_reasons = 6;
  struct dropped {
    drop_reason why;
  };
  using effect = std::variant<judged, deliver, dropped, verify, arm>;

  deduplicator(options how, std::shared_ptr<memory> kept) : is_(std::move(how)), kept_(std::move(kept)) {}

  void start(time_point) {}
  void handle(arrived copy, time_point now);
  void handle(const verified& told, time_point now);
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  std::size_t snapshot() const { return kept_->seen.size(); }

private:
  /// A message whose signature is being checked. Copies that come meanwhile wait for the result.
  struct check {
    arrived first;
    std::uint64_t message_key; ///< stands for all that is signed
    std::uint64_t copy_key;    ///< also covers the signature, as routers ask about each copy
    time_point due;
    std::vector<std::uint64_t> later_questions = {};
  };

  std::optional<drop_reason> fault_of(const arrived& copy) const;
  void drop(const arrived& copy, drop_reason why, reception result);
  void end(const check& ended, reception result);

  options is_;
  std::shared_ptr<memory> kept_;
  ticket last_ticket_;
  std::map<ticket, check> checks_;
  std::map<std::uint64_t, ticket> by_copy_key_;
  bool is_ticking_ = false;
  effect_queue<effect> effects_;
};

} // namespace troupe::broadcast
