// SPDX-License-Identifier: BSD-3-Clause
// The replies to one survey, at its origin. Each reply names further nodes, so the tally knows who is still
// missing. Pure.
#pragma once

#include "messages/codec/survey_codec.hpp"
#include "messages/types/time.hpp"

#include <map>

namespace troupe::survey {

constexpr std::size_t survey_bytes_max = 64U << 20U; ///< of all answers to one survey

/// How far another clock is ahead of this node's. A question and its answer limit that to a range.
struct clock_offset {
  duration least{};
  duration most{};

  /// The times of one round trip, since 1970. The two in the middle are by the other clock.
  static clock_offset measure(std::uint64_t sent_ns, std::uint64_t asked_ns, std::uint64_t answered_ns,
                              std::uint64_t received_ns);
  /// The middle of the range. Zero if that is in the range, as clocks mostly agree better than it can tell.
  duration likely() const;
};

struct finding : node_reply {
  clock_offset ahead = {};

  /// Why there is no answer, for users. Empty if there is one.
  std::string why() const;
};
/// One for each node that was found, the origin included.
using findings = std::map<peer_id, finding>;

class tally {
public:
  /// If `only` names nodes, it waits for exactly these, and only as long as all of them may still answer.
  tally(const peer_id& origin, const std::vector<peer_id>& only, std::uint64_t sent_ns);

  bool wants(const peer_id& node) const;
  /// The node must be wanted.
  void add(node_reply reply, std::uint64_t received_ns);
  bool is_complete() const { return missing_ == 0 || is_spoiled_; }
  findings take() && { return std::move(findings_); }

private:
  void expect(const peer_id& node, outcome result);

  bool is_closed_; // replies add no nodes
  std::uint64_t sent_ns_;
  findings findings_;
  std::size_t missing_ = 0;
  std::size_t bytes_ = 0;
  bool is_spoiled_ = false;
};

} // namespace troupe::survey
