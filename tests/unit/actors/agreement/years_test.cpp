// SPDX-License-Identifier: BSD-3-Clause
// A group of accounts through losses of packets, restarts, restores, lost disks, joins, new keys and repeated
// ids.
#include "actors/agreement/operation_feed.hpp"
#include "tests/support/bank_cluster.hpp"

#include <catch2/catch.hpp>

namespace years_test {

using namespace troupe;
using namespace troupe::brb;
using namespace troupe::test;

class history : bank_cluster {
public:
  explicit history(std::uint64_t seed) : bank_cluster(nodes, seed), rng_(random_stream{seed}.split("years")) {
    for (std::size_t node = 0; node < nodes; ++node)
      backups_.push_back(cluster[node].driver().records);
    heal();
    cluster.lose = [this](const peer_id&, const peer_id&, const packet& what) {
      return !is_voting(what) && rng_.below(100) < loss_percent_;
    };
  }

  void step() {
    const auto member = any_member();
    const auto what = rng_.below(100);
    if (what < 45)
      pay(member);
    else if (what < 55)
      loss_percent_ = rng_.below(3) * 30;
    else if (what < 70)
      cluster.pass(std::chrono::milliseconds{rng_.below(1500)});
    else if (what < 77)
      cluster.restart(member);
    else if (what < 87)
      backups_[member] = cluster[member].driver().records;
    else if (what < 93)
      restore(member);
    else if (what < 98)
      replace(damaged_.value_or(member));
    else
      join();
    for (auto packets = rng_.below(12); packets > 0 && cluster.deliver_random(); --packets)
      continue;
  }

  void check_end() {
    heal();
    if (damaged_)
      replace(*damaged_);
    heal();
    const auto first = members_.front();
    std::int64_t total = 0;
    for (const auto member : members_) {
      CHECK(cluster[member].memory().evidence.empty());
      CHECK(cluster[member].members().size() == members_.size());
      CHECK(cluster[member].read() == cluster[first].read());
      CHECK(balance(member, first) >= 0);
      total += balance(member, first);
    }
    CHECK(total == 100 * std::ssize(members_));
    check_each_id_happened_once(first);
    for (const auto member : members_)
      CHECK(run(member, transfer(first, static_cast<std::uint64_t>(balance(member, first)))).empty());
    CHECK(balance(first, first) == total);
  }

private:
  static constexpr std::size_t nodes = 8;

  std::size_t any_member() { return members_[rng_.below(members_.size())]; }

  void heal() {
    loss_percent_ = 0;
    settle();
  }

  /// The amount tells the id.
  void pay(std::size_t from) {
    const auto amount = 10 + (5 * rng_.below(8));
    cluster[from].execute(transfer(amount / 5 % 4, amount, std::to_string(amount)));
  }

  void check_each_id_happened_once(std::size_t on) {
    std::set<std::pair<peer_id, std::string>> seen;
    for (const auto& one : operations_after(cluster[on].memory(), from_start).value().operations)
      if (one.what.action == "transfer")
        CHECK(seen.emplace(cluster[on].view().latest_key(one.source), one.what.arguments.at(1)).second);
  }

  /// One member at a time is damaged. A lost slot that the answering quorum might not know is no part of the
  /// promise.
  void restore(std::size_t member) {
    if (damaged_ || spare_ == nodes)
      return;
    auto& node = cluster[member];
    const auto last = node.memory().of(node.id).last_locked();
    const auto knows_all = [&](std::size_t other) {
      return other == member || cluster[other].memory().of(node.id).last_locked() == last;
    };
    if (std::ranges::count_if(members_, knows_all) + 1 < std::ssize(members_))
      return;
    node.driver().records = backups_[member];
    if (rng_.below(3) == 0)
      node.driver().records.resize(4); // A new disk only knows the founders.
    cluster.restart(member);
    pay(member);
    damaged_ = member;
  }

  void replace(std::size_t old_key) {
    if (spare_ == nodes)
      return;
    const bool signs = !damaged_ && rng_.below(2) == 0;
    cluster[old_key].alive = signs;
    // The vote needs all others, and the joiner's consent, but open slots of the old key may stay open.
    loss_percent_ = 0;
    for (const auto member : members_)
      cluster[member].replace(old_key, spare_);
    std::erase(members_, old_key);
    damaged_.reset();
    admit();
  }

  void join() {
    if (damaged_ || spare_ + 1 >= nodes)
      return;
    for (const auto member : members_)
      cluster[member].join(spare_);
    admit();
    CHECK(run(members_.back(), {"open", {"100"}}).empty());
  }

  /// A restore that forgets a vote may contradict it, which no answer prevents. So all take new backups.
  void admit() {
    members_.push_back(spare_++);
    heal();
    for (const auto member : members_)
      backups_[member] = cluster[member].driver().records;
  }

  random_stream rng_;
  std::vector<std::size_t> members_{0, 1, 2, 3};
  std::size_t spare_ = 4;
  std::optional<std::size_t> damaged_;
  std::vector<std::vector<bytes>> backups_;
  std::uint64_t loss_percent_ = 0;
};

void check_seeds(std::uint64_t last) {
  for (std::uint64_t seed = 1; seed <= last; ++seed) {
    INFO("seed " << seed);
    history years{seed};
    for (int step = 0; step < 50; ++step)
      years.step();
    years.check_end();
  }
}

TEST_CASE("years: no honest member is expelled, no id happens twice, and money is conserved", "[unit][brb]") {
  check_seeds(20);
}

TEST_CASE("years: the same in 10,000 seeds", "[.million]") {
  check_seeds(10'000);
}

} // namespace years_test
