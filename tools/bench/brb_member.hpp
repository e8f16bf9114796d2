// SPDX-License-Identifier: BSD-3-Clause
// A node under load, as `troupe node` runs it: troupe's own broadcast with the register data type.
#pragma once

#include "actors/agreement/agreement_interface.hpp"
#include "node/node.hpp"
#include "tools/bench/group_member.hpp"

#include <atomic>
#include <memory>
#include <optional>

namespace troupe::bench {

class brb_member final : public group_member {
public:
  /// Throws std::runtime_error with one line for the user if the node does not start.
  brb_member(runtime& on, const member_options& options);

  multiaddr address() const override { return node_->listen_addresses().front(); }
  void meet(const std::vector<multiaddr>& everybody) override;
  appetite full_load() const override;
  void ask(std::size_t commands, std::function<void(std::size_t refused)> done) override;
  member_counts counts() override;

  /// What it reads, and whether it reaches a value.
  std::string read();
  bool reach(const std::string& value);
  /// Called on the joiner, then on the member that proposes it.
  void connect(const multiaddr& to);
  void propose(const peer_id& joiner);

private:
  member_options options_;
  std::atomic<std::uint64_t> ids_{0};
  std::unique_ptr<node> node_;
  std::optional<agreement::group> group_;
};

/// Connects to the members with smaller ids and waits until it has a session with all members.
/// Throws if that takes too long.
void find_one_another(node& self, const std::vector<multiaddr>& everybody);
/// The node's metrics that are counted here. `frames`, `made` and `checked` include all protocols.
member_counts counts_of(node& self);

} // namespace troupe::bench
