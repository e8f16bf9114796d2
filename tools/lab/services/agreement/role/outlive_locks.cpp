// SPDX-License-Identifier: BSD-3-Clause
// Tries to get two contents of one slot certified by using a growing group. It asks the smallest quorum of
// the first voters for one content and keeps the certificate. When all outside nodes have joined, each in its
// own generation, it asks those without a lock for the other content. They are a quorum of the larger group,
// unless somebody tells them about the lock. Then it sends both certificates.
#include "actors/agreement/group/quorum.hpp"
#include "tools/lab/services/agreement/role/echoing_member.hpp"
#include "tools/lab/services/agreement/role/makers.hpp"
#include "tools/lab/services/agreement/role/own_content.hpp"

namespace troupe::lab {
namespace {

constexpr std::uint32_t ticks_until_asked_again = 20;

class outlive_locks final : public echoing_member {
public:
  explicit outlive_locks(role_options options) : echoing_member(std::move(options)) {
    const auto enough = brb::quorum(with().voters.size()) - 1; // and the node itself
    for (const auto& voter : with().voters)
      if (voter != with().self && first_.asked.size() < enough)
        first_.asked.insert(voter);
    for (const auto& other : with().others)
      if (!first_.asked.contains(other))
        second_.asked.insert(other);
  }

  /// One slot is enough.
  void execute(byte_view payload) override {
    if (first_.content)
      return;
    other_payload_ = other_operation(payload);
    first_.content.emplace(with(), 1, to_bytes(payload));
    ask(first_);
  }

  void tick() override {
    if (++ticks_ % ticks_until_asked_again != 0)
      return;
    ask(first_);
    ask(second_);
  }

private:
  struct side {
    std::set<peer_id> asked;
    std::optional<own_content> content;
  };

  void asked(const peer_id& from, const brb::send_ptr& what) override {
    echoing_member::asked(from, what);
    last_ = std::max(last_, what->gen);
    ask_the_grown_group();
  }

  void echoed(const peer_id& from, const brb::echo_message& what) override {
    if (first_.content && first_.content->count(with(), from, what))
      ask_the_grown_group();
    if (second_.content && second_.content->count(with(), from, what)) {
      hand_out(first_);
      hand_out(second_);
    }
  }

  void ask_the_grown_group() {
    const auto nodes = with().others.size() + 1;
    const bool all_joined = last_.value() == nodes - with().voters.size();
    if (second_.content || !all_joined || !first_.content || !first_.content->certificate())
      return;
    electorate grown{last_, {with().others.begin(), with().others.end()}};
    grown.members.insert(with().self);
    second_.content.emplace(with(), 1, std::move(other_payload_), std::move(grown));
    ask(second_);
  }

  void ask(const side& which) {
    if (which.content && !which.content->certificate())
      for (const auto& member : which.asked)
        tell(member, which.content->request());
  }

  void hand_out(const side& which) {
    for (const auto& member : which.asked)
      tell(member, brb::certificate_packet{which.content->certificate(), true});
  }

  side first_;
  side second_;
  bytes other_payload_;
  generation last_; ///< named by an honest source
  std::uint32_t ticks_ = 0;
};

} // namespace

std::unique_ptr<role> make_outlive_locks(role_options options) {
  return std::make_unique<outlive_locks>(std::move(options));
}

} // namespace troupe::lab
