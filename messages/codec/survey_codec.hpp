// SPDX-License-Identifier: BSD-3-Clause
// The messages of surveys (docs/protocols/survey.md). Pure.
#pragma once

#include "messages/codec/snapshot_codec.hpp"

#include <compare>

namespace troupe::wire {
struct SurveyQuestion;
struct SurveyAnswer;
} // namespace troupe::wire

template <>
struct troupe::frame_type<troupe::wire::SurveyQuestion> : std::integral_constant<std::uint16_t, 0x0c01> {};
template <>
struct troupe::frame_type<troupe::wire::SurveyAnswer> : std::integral_constant<std::uint16_t, 0x0c02> {};

namespace troupe::survey {

constexpr std::size_t nodes_max = 1'024; ///< of one survey
constexpr std::size_t question_bytes_max = 16U << 10U;
constexpr std::size_t answer_bytes_max = 2U << 20U;

struct survey_id {
  peer_id origin;
  std::uint64_t number = 0;
  friend auto operator<=>(const survey_id&, const survey_id&) = default;
};

/// What the origin signs.
struct terms {
  survey_id id;
  std::string service;
  bytes body;
  snapshot::member_keys only; ///< the nodes to ask; empty: all
};

struct question {
  bytes signed_terms;
  bytes signature;
  snapshot::member_keys asked; ///< the nodes that have been sent it
  bool is_local = false;       ///< it has only travelled on loopback
};

enum class outcome : std::uint8_t {
  answered = 0,
  failed = 1,   ///< the body says why
  stranger = 2, ///< the origin may not look, but as a direct peer it gets the public part of a snapshot
  refused = 3,  ///< the origin may not look
  busy = 4,     ///< too many questions
  // Never sent:
  silent = 5,
  outdated = 6, ///< it does not know surveys
  surplus = 7,  ///< the first one beyond nodes_max
};

struct node_reply {
  peer_id node;
  std::uint64_t number = 0; ///< of the survey
  outcome result = outcome::silent;
  bytes body = {};
  std::uint64_t asked_ns = 0; ///< since 1970, by the node's clock
  std::uint64_t answered_ns = 0;
  std::vector<peer_id> neighbours = {}; ///< the peers that it has a session with
  std::vector<peer_id> outdated = {};   ///< further ones, which do not know surveys
};

struct answer {
  survey_id id;
  peer_id node;
  bytes content; ///< a node_reply; in a box, unless the node sends it to the origin itself
};

bytes encode(const terms& content);
bytes encode(const node_reply& reply);
chunk_ptr encode(const question& message);
chunk_ptr encode(const answer& message);

/// These return nothing if the message is malformed or exceeds a limit.
std::optional<terms> decode_terms(byte_view encoded);
std::optional<node_reply> decode_reply(byte_view encoded);
std::optional<question> decode(const wire::SurveyQuestion& frame);
std::optional<answer> decode(const wire::SurveyAnswer& frame);

} // namespace troupe::survey
