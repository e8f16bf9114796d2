// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/gossip/gossip.hpp"

#include "messages/codec/broadcast_codec.hpp"
#include "messages/codec/frame_reader.hpp"
#include "tools/lab/check/check.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

#include <set>

namespace troupe::lab {
namespace {

class delivered_once_check final : public check {
public:
  delivered_once_check() : check("delivered-once") {}

  void saw(const observation& what) override {
    // It remembers messages in memory only.
    if (std::holds_alternative<started>(what.what) || std::holds_alternative<injected>(what.what))
      known_.erase(what.node);
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    const auto* got = event ? dynamic_cast<const message_event*>(event->get()) : nullptr;
    if (!got)
      return;
    if (!known_[what.node].insert(got->id()).second)
      complain(what.at, node_name(what.node) + " " + got->text() + " again");
    checked(++count_, " messages");
  }

private:
  std::map<node_index, std::set<std::uint64_t>> known_;
  std::size_t count_ = 0;
};

class coverage_check final : public check {
public:
  coverage_check() : check("coverage") {}

  void judge(const final_state& end, duration at) override {
    std::size_t count = 0;
    for (const auto& one : end.operations) {
      if (one.workload != pubsub_spec::kind && one.workload != broadcast_spec::kind)
        continue;
      ++count;
      if (one.outcome != operation_record::result::ok)
        complain(at, one.what + " of " + node_name(one.on) + ": " + one.error);
    }
    if (count == 0 && end.reached)
      complain(at, "no message was sent");
    checked(end, count, " messages");
  }
};

} // namespace

void add_gossip(service_tables& to) {
  to.workloads.insert(to.workloads.end(), {pubsub_kind(), broadcast_kind()});
  to.checks.insert(
    to.checks.end(),
    {
      {"delivered-once",
       "no node gets a message of a topic or a broadcast twice, unless one of its actors has restarted",
       new_check<delivered_once_check>},
      {"coverage", "each such message reaches all nodes that have been up since it was sent",
       new_check<coverage_check>, false},
    });
  to.actors.insert(to.actors.end(), {"pubsub", "topic", "raintree", "broadcast", "deduplicator"});
  to.frames.insert(to.frames.end(), {{frame_type_v<wire::RainTreeMessage>, "tree.part"},
                                     {frame_type_v<wire::RainTreeAck>, "tree.ack"},
                                     {frame_type_v<wire::BackgroundMessage>, "broadcast.direct"}});
  add_spammers(to);
}

} // namespace troupe::lab
