// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/leases/plan.hpp"

#include "actors/durable/store/records.hpp"
#include "messages/crypto/sha256.hpp"
#include "wire/workers_generated.h"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::durable {
namespace {

using member_list = std::vector<member*>;
constexpr std::uint16_t no_owner = 0xffff;

bool cannot_reach(const member& from, const member& to) {
  return std::ranges::count(from.unreachable, to.process) > 0;
}

/// Marks the worker with the most broken links as cut off, and repeats that until all others reach each
/// other. A broken link has two ends, so marking all workers that have one would let a single bad worker
/// condemn the whole cluster. In a tie, the controller is spared.
void mark_cut_off(member_list linked, const std::string& controller) {
  if (std::ranges::all_of(linked, [](const member* each) { return each->unreachable.empty(); }))
    return;
  const auto broken_links = [&](const member* of) {
    return std::ranges::count_if(
      linked, [&](const member* other) { return cannot_reach(*of, *other) || cannot_reach(*other, *of); });
  };
  for (;;) {
    const auto worst = std::ranges::max_element(linked, {}, [&](const member* each) {
      return std::pair{broken_links(each), each->name != controller};
    });
    if (broken_links(*worst) == 0)
      return;
    (*worst)->standing = standing::cut_off;
    linked.erase(worst);
  }
}

/// Keeps only the members with the lowest rank. Unlike a filter, this never leaves none: a bad owner is
/// better than no owner.
void keep_best(member_list& members, const auto& rank) {
  if (members.empty())
    return;
  const auto best = rank(*std::ranges::min(members, {}, [&](const member* each) { return rank(*each); }));
  std::erase_if(members, [&](const member* each) { return rank(*each) != best; });
}

/// Sets the standing of the live workers that cannot work with the others, and returns those that can have
/// shards.
member_list find_candidates(plan_inputs& now) {
  const auto controller = *std::ranges::find(now.live, now.controller, &member::name);
  member_list hosts;
  for (auto& each : now.live)
    if (each.protocol != controller.protocol)
      each.standing = standing::incompatible;
    else if (each.name == controller.name || (!each.address.empty() && !controller.address.empty()))
      hosts.push_back(&each);
  mark_cut_off(hosts, controller.name);
  std::erase_if(hosts,
                [](const member* each) { return each->build == 0 || each->is_refused || each->is_retired; });
  return hosts;
}

/// Adds the workers of the previous plan that are not live any more.
void add_gone(const cluster_plan& before, const plan_inputs& now, cluster_plan& plan) {
  for (auto each : before.members)
    if (!std::ranges::binary_search(now.live, each.name, {}, &member::name) && !each.address.empty() &&
        !now.forgotten.contains(each.name) && now.live.size() + plan.members.size() < plan_members_max) {
      const bool has_stopped = each.standing == standing::leaving || each.standing == standing::ended ||
                               now.stopped.contains(each.process);
      each.standing = has_stopped ? standing::ended : standing::lost;
      each.is_given_up |= now.given_up.contains(each.name);
      each.keeps_shards = each.is_unstable = false;
      plan.members.push_back(std::move(each));
    }
}

/// Once a newer build has been in use, the catalog refuses all older kinds. So the build in use stays while
/// any worker holds it, and is then replaced by the oldest of the other builds. The parameter `gone` is the
/// new plan, which so far only lists the workers that are gone.
std::uint64_t choose_build(member_list candidates, const plan_inputs& now, const cluster_plan& gone) {
  if (std::ranges::count(candidates, now.forced_build, &member::build) > 0)
    return now.forced_build;
  if (std::ranges::any_of(gone.members, [&](const member& each) { return gone.holds_build(each); }))
    return gone.build;
  keep_best(candidates, [&](const member& each) {
    return std::tuple{each.is_leaving, now.drained.contains(each.name), each.build != gone.build,
                      each.versions, each.build};
  });
  return candidates.empty() ? gone.build : candidates.front()->build;
}

/// Returns the name of the owner of each shard. The workers in `retired` keep up to their share of their own
/// shards, and get no others: those may have states of the new build already.
std::vector<std::string> spread_shards(const cluster_plan& before, member_list hosts,
                                       const member_list& retired, std::size_t shards) {
  std::map<std::string, std::size_t> had;
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard)
    if (const auto* owner = before.owner_of(shard))
      ++had[owner->name];
  std::map<std::string, std::size_t> room;
  auto rest = shards;
  for (const auto* each : retired)
    rest -= room[each->name] =
      std::min(had[each->name], hosts.empty() ? shards : shards / (hosts.size() + retired.size()));
  // The shards that do not divide evenly go to the workers that have the most already, so fewer have to move.
  std::ranges::stable_sort(hosts, std::greater{}, [&](const member* each) { return had[each->name]; });
  for (std::size_t i = 0; i < hosts.size(); ++i)
    room[hosts[i]->name] = rest / hosts.size() + (i < rest % hosts.size() ? 1 : 0);
  std::vector<std::string> owners(shards);
  for (shard_id shard = 0; shard < static_cast<shard_id>(shards); ++shard)
    if (const auto* owner = before.owner_of(shard); owner != nullptr && room[owner->name] > 0)
      --room[owners[shard] = owner->name];
  auto next = room.begin();
  for (auto& owner : owners)
    if (owner.empty() && !hosts.empty()) {
      while (next->second == 0)
        ++next;
      owner = next->first;
      --next->second;
    }
  return owners;
}

/// Marks the workers whose build `plan` has replaced, and returns those that keep shards all the same. A lost
/// worker may only be frozen, and come back as the same process, so it is retired like a live one.
member_list retire(std::uint64_t old_build, plan_inputs& now, cluster_plan& plan) {
  for (auto* members : {&now.live, &plan.members})
    for (auto& each : *members)
      if (each.build == old_build && old_build != plan.build && !each.address.empty() && !each.is_retired) {
        each.is_retired = true;
        each.keeps_shards = plan.build == now.forced_build && !each.is_gone();
      }
  member_list keeping;
  for (auto& each : now.live) {
    each.keeps_shards &= each.standing == standing::active && !each.is_leaving && !each.is_refused &&
                         !now.drained.contains(each.name);
    if (each.keeps_shards)
      keeping.push_back(&each);
  }
  return keeping;
}

auto write_member(flatbuffers::FlatBufferBuilder& out, const member& of) {
  return wire::CreateWorkerMemberDirect(
    out, of.name.c_str(), of.process, of.address.c_str(), of.host.c_str(), of.machine.c_str(), of.protocol,
    of.protocol, of.build, of.kinds.c_str(), of.versions, of.is_leaving, of.is_refused, of.shards,
    &of.unreachable, static_cast<std::uint8_t>(of.standing), of.is_retired, of.store_trouble.c_str(),
    of.is_given_up, of.is_unstable, of.keeps_shards);
}

member read_member(const wire::WorkerMember& from) {
  using flatbuffers::GetString;
  member read{from.name()->str(),
              from.process(),
              GetString(from.address()),
              GetString(from.host()),
              GetString(from.machine()),
              from.protocol_max(),
              from.build(),
              GetString(from.kinds()),
              from.versions(),
              from.is_leaving(),
              from.is_refused(),
              from.shards()};
  if (const auto* processes = from.unreachable())
    read.unreachable.assign(processes->begin(), processes->end());
  read.standing = std::min(static_cast<standing>(from.standing()), standing::ended);
  read.is_retired = from.is_retired();
  read.store_trouble = GetString(from.store_trouble());
  read.is_given_up = from.is_given_up();
  read.is_unstable = from.is_unstable();
  read.keeps_shards = from.keeps_shards();
  return read;
}

std::string bytes_in(const flatbuffers::FlatBufferBuilder& out) {
  return std::string{as_text({out.GetBufferPointer(), out.GetSize()})};
}

/// Returns null if the bytes are damaged. The result points into `aligned`, which must outlive it.
template <class Table>
const Table* root_in(const bytes& aligned) {
  flatbuffers::Verifier verifier{aligned.data(), aligned.size()};
  return verifier.VerifyBuffer<Table>(nullptr) ? flatbuffers::GetRoot<Table>(aligned.data()) : nullptr;
}

} // namespace

bool member::has_loopback_address() const {
  return address.starts_with("127.") || address.starts_with("[::1]:") || address.starts_with("localhost:");
}

void describe_kinds(const std::vector<kind>& kinds, member& of) {
  std::map<std::string_view, std::uint32_t> versions;
  std::set<std::string> messages;
  for (const auto& each : kinds) {
    versions[each.name] = each.version;
    for (const auto& handler : each.handlers)
      messages.insert(fmt::format(" {}/{}/{}", each.name, handler.table, handler.answer_table));
  }
  of.kinds.clear();
  of.versions = 0;
  for (const auto& [name, version] : versions) {
    of.kinds += fmt::format("{}{} {}", of.kinds.empty() ? "" : ", ", name, version);
    of.versions += version;
  }
  // The prefix is part of the builds in stored plans. Without it, an unchanged program would wait for the
  // lost workers of such a plan.
  auto all = "records 2 " + of.kinds;
  for (const auto& message : messages)
    all += message;
  // The lowest bit is set because 0 stands for a worker without kinds.
  of.build = kinds.empty() ? 0 : number_in(as_text(sha256({as_bytes(all)}))) | 1U;
}

const member* cluster_plan::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(members, name, {}, &member::name);
  return found != members.end() && found->name == name ? &*found : nullptr;
}

std::size_t cluster_plan::shards_of(std::string_view name) const {
  const auto* const found = find(name);
  return found == nullptr ? 0 : static_cast<std::size_t>(std::ranges::count(owners, found - members.data()));
}

const member* cluster_plan::find_upgraded() const {
  const member* found = nullptr;
  for (const auto& each : members)
    if (each.standing == standing::other_build && each.build != 0 && !each.is_retired &&
        !drained.contains(each.name) && (found == nullptr || each.versions > found->versions))
      found = &each;
  return found;
}

bool cluster_plan::holds_build(const member& worker) const {
  return worker.build == build && build != 0 && !worker.is_retired && !worker.is_given_up &&
         worker.standing != standing::leaving && worker.standing != standing::ended &&
         !drained.contains(worker.name);
}

cluster_plan next_plan(const cluster_plan& before, plan_inputs now) {
  cluster_plan plan{
    .version = before.version, .controller = now.controller, .build = before.build, .drained = now.drained};
  std::ranges::sort(now.live, {}, &member::name);
  for (auto& each : now.live) {
    if (const auto* was = before.find(each.name); was != nullptr && was->process == each.process) {
      each.is_retired = was->is_retired;
      each.keeps_shards = was->keeps_shards;
    }
    each.is_unstable = now.unstable.contains(each.name);
  }
  add_gone(before, now, plan);
  auto hosts = find_candidates(now);
  plan.build = choose_build(hosts, now, plan);
  std::erase_if(hosts, [&](const member* each) { return each->build != plan.build; });
  keep_best(hosts, [&](const member& each) {
    return std::tuple{each.is_leaving, each.standing == standing::cut_off, now.drained.contains(each.name),
                      each.is_unstable};
  });
  const auto owners = spread_shards(before, hosts, retire(before.build, now, plan), now.shards);
  for (auto& each : now.live) {
    if (each.is_leaving)
      each.standing = standing::leaving;
    else if (each.standing == standing::active && (each.build != plan.build || each.is_retired))
      each.standing = standing::other_build;
    plan.members.push_back(std::move(each));
  }
  std::ranges::sort(plan.members, {}, &member::name);
  for (auto& each : plan.members) {
    each.is_leaving = each.is_refused = false;
    each.store_trouble.clear();
    each.shards = 0;
    each.unreachable.clear();
  }
  for (const auto& name : owners)
    plan.owners.push_back(name.empty() ? no_owner
                                       : static_cast<std::uint16_t>(plan.find(name) - plan.members.data()));
  return plan;
}

std::string encode(const member& note) {
  flatbuffers::FlatBufferBuilder out;
  out.Finish(write_member(out, note));
  return bytes_in(out);
}

std::string encode(const cluster_plan& plan) {
  flatbuffers::FlatBufferBuilder out;
  std::vector<flatbuffers::Offset<wire::WorkerMember>> members;
  for (const auto& each : plan.members)
    members.push_back(write_member(out, each));
  std::vector<flatbuffers::Offset<flatbuffers::String>> drained;
  for (const auto& name : plan.drained)
    drained.push_back(out.CreateString(name));
  out.Finish(wire::CreateWorkerPlanDirect(out, plan.version, plan.controller.c_str(), plan.build, &members,
                                          &plan.owners, &drained));
  return bytes_in(out);
}

std::optional<member> decode_member(std::string_view note) {
  const auto aligned = to_bytes(as_bytes(note));
  const auto* const root = root_in<wire::WorkerMember>(aligned);
  return root == nullptr ? std::nullopt : std::optional{read_member(*root)};
}

std::optional<cluster_plan> decode_plan(std::string_view record) {
  const auto aligned = to_bytes(as_bytes(record));
  const auto* const root = root_in<wire::WorkerPlan>(aligned);
  if (root == nullptr)
    return std::nullopt;
  cluster_plan plan{root->version(), flatbuffers::GetString(root->controller()), root->build()};
  for (const auto* each : *root->members())
    plan.members.push_back(read_member(*each));
  plan.owners.assign(root->owners()->begin(), root->owners()->end());
  for (const auto* name : *root->drained())
    plan.drained.insert(name->str());
  return plan;
}

} // namespace troupe::durable
