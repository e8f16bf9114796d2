// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/agreement/workload/membership.hpp"

#include "actors/agreement/agreement_options.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "tools/lab/scenario/scenario_fields.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

bool opens_group(const workload_spec& spec) {
  const auto* changes = spec.as<membership_spec>();
  return changes && !changes->approved;
}

class membership_workload final : public workload {
public:
  membership_workload(const membership_spec& spec, workload_options options);

  void start() override;
  bool done() const override { return next_ == changes_.size(); }
  std::string missing(const std::map<node_index, node_status>& status) override;

private:
  struct change {
    bool joins;
    node_index whom;
  };

  void plan_next(duration when);
  void propose(const change& what);
  void approve(const change& what);
  void install(const change& what);
  std::string refusal(node_index whom) const; ///< For example " (MembersAtCapacity)", or empty.

  const membership_spec& spec_;
  std::vector<change> changes_;
  std::size_t next_ = 0;
  std::set<node_index> members_;
  /// For each change, by its kind and subject, the members that have stored their approval.
  std::map<std::pair<bool, node_index>, std::set<node_index>> approvers_;
  /// The last error of a proposal about each node. Shared, as answers may arrive after
  /// this object is destroyed.
  std::shared_ptr<std::map<node_index, std::string>> refusals_ =
    std::make_shared<std::map<node_index, std::string>>();
};

membership_workload::membership_workload(const membership_spec& spec, workload_options options)
  : workload(std::move(options)), spec_(spec), members_(options_.nodes->voters()) {
  for (const auto whom : spec_.join)
    changes_.push_back({true, whom});
  for (const auto whom : spec_.leave)
    changes_.push_back({false, whom});
}

void membership_workload::start() {
  if (!changes_.empty())
    plan_next(options_.load_from + spec_.first);
}

void membership_workload::plan_next(duration when) {
  options_.plan->at(when, [this, when] {
    const auto what = changes_[next_++];
    approvers_.erase({what.joins, what.whom});
    if (options_.what->algorithm == algorithm::troupe)
      propose(what);
    else
      install(what);
    if (!done())
      plan_next(when + spec_.every);
  });
}

/// Asks only as many members as the change lacks. A change with enough approvals has to happen by itself.
void membership_workload::approve(const change& what) {
  const auto key = std::pair{what.joins, what.whom};
  std::vector<node_index> others;
  std::ranges::set_difference(members_, approvers_[key], std::back_inserter(others));
  while (!others.empty() && members_.size() - others.size() < membership::approvals_needed(members_.size())) {
    const auto by = somebody(others);
    if (!by)
      return;
    std::erase(others, *by);
    const auto told = handed_over([this, key, by](const std::string& error) {
      (*refusals_)[key.second] = error;
      if (error.empty())
        approvers_[key].insert(*by);
    });
    auto& life = *options_.nodes->life(*by);
    what.joins ? life.join(what.whom, told) : life.leave(what.whom, told);
  }
}

void membership_workload::propose(const change& what) {
  if (std::ranges::none_of(options_.what->workloads, opens_group))
    return approve(what);
  const auto by = somebody({members_.begin(), members_.end()});
  if (!by)
    return;
  const auto told = [refusals = refusals_, whom = what.whom](const std::string& error) {
    (*refusals)[whom] = error;
  };
  if (what.joins)
    options_.nodes->life(*by)->join(what.whom, told);
  else
    options_.nodes->life(*by)->leave(what.whom, told);
}

std::string membership_workload::refusal(node_index whom) const {
  const auto told = refusals_->find(whom);
  return told == refusals_->end() || told->second.empty() ? "" : " (" + told->second + ")";
}

void membership_workload::install(const change& what) {
  if (what.joins)
    members_.insert(what.whom);
  else
    members_.erase(what.whom);
  for (node_index i = 0; i < options_.nodes->size(); ++i)
    options_.plan->at(now() + spec_.stagger * i, [this, i, generation = next_, members = members_] {
      if (options_.nodes->up(i))
        options_.nodes->life(i)->install(generation, members);
    });
}

std::string membership_workload::missing(const std::map<node_index, node_status>& status) {
  if (options_.what->algorithm != algorithm::troupe)
    return {};
  // A node that has left hears of no later generation.
  std::optional<std::uint64_t> latest;
  for (const auto& [node, told] : status)
    latest = std::max<decltype(latest)>(latest, told.generation);
  for (const auto& [node, told] : status) {
    if (!told.generation || told.generation != latest)
      continue;
    const auto& members = told.members.at(*told.generation);
    std::map<node_index, change> last; // a node may join and leave several times
    for (const auto& each : changes_)
      last.insert_or_assign(each.whom, each);
    for (const auto& [whom, wanted] : last)
      if (members.contains(whom) != wanted.joins) {
        members_ = members;
        propose(wanted);
        return node_name(whom) + (wanted.joins ? " is no member yet" : " is still a member") + refusal(whom);
      }
    return {};
  }
  return {};
}

bool contains(const std::vector<node_index>& list, node_index which) {
  return std::find(list.begin(), list.end(), which) != list.end();
}

/// The number of members after all changes, including those of the entry being read.
std::size_t members_after(const scenario& in) {
  std::set<node_index> members;
  for (node_index i = 0; i < in.voters_at_start(); ++i)
    members.insert(i);
  for (const auto& each : in.workloads)
    if (const auto* changes = each.as<membership_spec>()) {
      members.insert(changes->join.begin(), changes->join.end());
      for (const auto who : changes->leave)
        members.erase(who);
    }
  return members.size();
}

/// A join above the limit is always refused, so liveness would fail.
void check_capacity(form& on, const membership_spec& value, const scenario& in) {
  const auto most = brb::agreement_options{}.members_soft_max;
  const bool judged = std::any_of(in.checks.begin(), in.checks.end(),
                                  [](const check_spec& each) { return each.name == "liveness"; });
  if (value.join.empty() || in.algorithm != algorithm::troupe || in.expected_to_fail || !judged)
    return;
  if (const auto members = members_after(in); members > most)
    on.complain("join",
                fmt::format("{} members in the end, but a group takes no join beyond {} "
                            "(MembersAtCapacity), so liveness fails: set fewer voters, let some leave "
                            "here or before, or write expect = \"fail\"",
                            members, most));
}

/// Called only if the number of voters is valid.
void check_voters(form& on, const membership_spec& value, node_index voters) {
  for (const auto joins : value.join)
    if (joins < voters)
      on.complain("join", fmt::format("{0} joins, but it votes from the start, as all of n1 to n{1} do",
                                      node_name(joins), voters));
  for (const auto leaves : value.leave)
    if (leaves >= voters && !contains(value.join, leaves))
      on.complain("leave",
                  fmt::format("{} leaves, but it neither votes from the start nor joins", node_name(leaves)));
  if (voters + value.join.size() > voters_max)
    on.complain("join", fmt::format("{} voters and {} that join: together at most {}", voters,
                                    value.join.size(), voters_max));
}

void describe_membership(form& on, workload_spec& value, const scenario& in, node_index nodes) {
  auto& keys = *value.as<membership_spec>();
  on.nodes("join", keys.join, nodes);
  on.nodes("leave", keys.leave, nodes);
  on.span("first", keys.first, {0s, 24h}, presence::optional);
  on.span("every", keys.every, {0s, 24h}, presence::optional);
  on.span("stagger", keys.stagger, {0s, 1h}, presence::optional);
  on.flag("approved", keys.approved);
  const auto voters = in.voters_at_start();
  // One of these numbers is invalid and was reported.
  if (voters > std::min(in.nodes, voters_max) || nodes != in.nodes)
    return;
  check_voters(on, keys, voters);
  if (voters + keys.join.size() <= voters_max)
    check_capacity(on, keys, in);
}

/// Removes one leaving or joining node.
std::vector<smaller_workload> fewer_changes(const workload_spec& of) {
  std::vector<smaller_workload> all;
  const auto& now = *of.as<membership_spec>();
  const auto without = [&](std::vector<node_index> membership_spec::*list, std::string_view word) {
    for (auto i = (now.*list).size(); i-- > 0;) {
      auto next = now;
      (next.*list).erase((next.*list).begin() + static_cast<std::ptrdiff_t>(i));
      all.push_back({std::move(next), fmt::format("{} does not {}", node_name((now.*list)[i]), word)});
    }
  };
  without(&membership_spec::leave, "leave");
  without(&membership_spec::join, "join");
  return all;
}

bool without_changes_of(workload_spec& from, node_index gone) {
  auto& keys = *from.as<membership_spec>();
  const bool idle = keys.join.empty() && keys.leave.empty();
  drop_node(keys.join, gone);
  drop_node(keys.leave, gone);
  return idle || !keys.approved || !keys.join.empty() || !keys.leave.empty();
}

} // namespace

bool always_votes(const scenario& in, node_index which) {
  return which < in.voters_at_start() &&
         std::none_of(in.workloads.begin(), in.workloads.end(), [&](const workload_spec& each) {
           const auto* changes = each.as<membership_spec>();
           return changes && contains(changes->leave, which);
         });
}

workload_kind membership_kind() {
  return {
    .name = membership_spec::kind,
    .fresh = []() -> workload_spec { return membership_spec{}; },
    .describe = describe_membership,
    .make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
      return std::make_unique<membership_workload>(*spec.as<membership_spec>(), std::move(options));
    },
    .smaller = fewer_changes,
    .without = without_changes_of,
    .prepare =
      [](const workload_spec& spec, life_options& of) {
        if (opens_group(spec))
          of.settings.insert_or_assign(open_group_setting, std::string{"open"});
      },
  };
}

} // namespace troupe::lab
