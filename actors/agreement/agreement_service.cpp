// SPDX-License-Identifier: BSD-3-Clause
// Defines agreement as a service: how it reads its stored state, and its parts of a node.
#include "actors/agreement/agreement_interface.hpp"
#include "actors/agreement/agreement_settings.hpp"
#include "actors/agreement/checkpoint/recovery.hpp"
#include "actors/agreement/member_mark.hpp"
#include "actors/agreement/replica_state_interface.hpp"
#include "actors/agreement/routes_interface.hpp"
#include "messages/codec/promise_codec.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace troupe::agreement {
namespace {

/// The network name that signatures cover. The nodes of a group must also have the same data type, so the
/// name includes the type unless it is the default.
std::string signed_name(const std::string& network, std::string_view type) {
  return type == default_data_type ? network : fmt::format("{}/{}", network, type);
}

/// The name_with_rules() of the directory's group, or empty. check_recorded_type() reports a damaged file.
std::string recorded_type(const store::data_directory& data) {
  return data.recorded(store::purpose::type).value_or(std::nullopt).value_or("");
}

expected<void, explained> check_recorded_type(const store::data_directory& data,
                                              const known_data_type& type) {
  const auto recorded = recorded_type(data);
  if (recorded.empty() || recorded == type.name_with_rules())
    return data.expect(store::purpose::type, type.name_with_rules());
  const auto refused = [&](std::string_view why, std::string_view remedy) {
    return unexpected(explained{
      fmt::format("the data directory {} cannot be used: {} (start {}, or choose another directory)",
                  data.path().string(), why, remedy)});
  };
  const auto kept = split_rules(recorded);
  if (kept.name != type.name)
    return refused(fmt::format("it holds data of the type {}, not {}", kept.name, type.name),
                   fmt::format("with --type {}", kept.name));
  constexpr std::string_view other_rules = "its group has other rules";
  if (kept.needs_approval != type.needs_approval)
    return refused(other_rules,
                   kept.needs_approval ? "with --group-changes approved" : "with --group-changes open");
  if (kept.opening_balance == type.opening_balance)
    return refused("its group began with another agreement.first_value", "with the file of that group");
  return refused(other_rules, kept.opening_balance == 0
                                ? "without --opening-balance"
                                : fmt::format("with --opening-balance {}", kept.opening_balance));
}

brb::agreement_options options_of(const service_links& links, const section_values& with,
                                  const known_data_type& type) {
  brb::agreement_options options;
  options.self = links.self;
  options.type = type;
  options.network = signed_name(links.network, options.type.name_with_rules());
  options.manual_anti_entropy = with.text("anti_entropy") == "manual";
  options.members_soft_max = with.number("members_max");
  options.consents = with.flag("join_consent");
  options.batch_operations = static_cast<std::uint32_t>(with.number("batch_operations"));
  options.coding = {with.number("coded_send_min"), with.number("coded_send_members")};
  options.checkpoint_every = with.number("checkpoint_every");
  options.checkpoint_at_least_every = std::chrono::seconds{with.number("checkpoint_interval_s")};
  using enum membership::change_kind;
  for (const auto& [key, kind] : {std::pair{"approve_joins", join}, {"approve_leaves", leave}})
    for (const auto& who : nodes_in(with, key).value_or(std::set<peer_id>{}))
      options.approved_in_advance.insert({kind, who});
  options.founders = nodes_in(with, "founders").value_or(std::set<peer_id>{});
  options.repairs = repairs_in(with).value_or(membership::repair_commands{});
  options.readers = nodes_in(with, "readers").value_or(std::set<peer_id>{});
  options.history = {with.number("keep_operations_bytes"),
                     std::chrono::seconds{with.number("keep_operations_s")}};
  options.keep_ids = std::chrono::seconds{with.number("keep_ids_s")};
  options.ids_max = with.number("ids_max");
  options.wall_ms = [clock = links.context.clock] { return clock->wall_ms(); };
  options.changed = links.changed;
  return options;
}

/// Directories of earlier versions do not record their network and type. They take both from the settings,
/// unless something in them was signed for another network or type.
expected<void, explained> check_old_directory(const store::data_directory& data,
                                              const std::vector<bytes>& promises, const std::string& network,
                                              const known_data_type& type) {
  const auto refused = [&](const std::string& why) {
    return unexpected(explained{
      fmt::format("the data directory {} cannot be used: its promises are {}, or choose another directory)",
                  data.path().string(), why)});
  };
  if (!data.recorded(store::purpose::type).value()) {
    if (type.needs_approval && !promises.empty())
      return refused("those of a group without approval (start with --group-changes open");
    std::vector<std::string> names;
    for (const auto& known : data_types())
      names.push_back(signed_name(network, known.name));
    const auto found = brb::signed_network(promises, names);
    for (std::size_t i = 0; i < names.size(); ++i)
      if (found == names[i] && data_types()[i].name != type.name_with_rules())
        return refused(fmt::format("those of --type {}, not {} (start with that type", data_types()[i].name,
                                   type.name_with_rules()));
  }
  if (!data.recorded(store::purpose::network).value()) {
    const auto agreed = signed_name(network, type.name_with_rules());
    // Skips earlier promises: they may be unsigned, and signed_network() tries only a few.
    const auto first =
      std::ranges::find_if(promises, [](const auto& record) { return slot_of(record).has_value(); });
    if (first != promises.end() && !brb::signed_network({first, promises.end()}, {&agreed, 1}))
      return refused(fmt::format("not those of --network {} (start with the one it was made for", network));
  }
  return {};
}

/// A node that cannot read its promises does not start, as it could contradict them.
expected<std::shared_ptr<brb::replica_memory>, explained>
load_memory(const brb::agreement_options& options, const std::string& network, stored_state& stored) {
  if (stored.directory)
    if (const auto fits =
          check_old_directory(*stored.directory, stored.promises.records, network, options.type);
        !fits)
      return unexpected(fits.error());
  auto memory = brb::recover(stored.promises, *stored.records, options.type, options.network, stored.remarks);
  if (!memory)
    return memory;
  if (stored.directory && !stored.directory->recorded(store::purpose::type).value())
    if (const auto recorded = stored.directory->record(store::purpose::type, options.type.name_with_rules());
        !recorded)
      return unexpected(recorded.error());
  return memory;
}

/// Sets up the checks for a node that has kept its key, but may have lost its data directory.
expected<void, explained> guard_key(brb::agreement_options& options, const node_context& context,
                                    const stored_state& stored) {
  options.may_have_signed = !stored.has_new_key;
  if (stored.key_file.empty())
    return {};
  if (stored.directory != nullptr)
    options.is_member = [context, key_file = stored.key_file, data = stored.directory->path()] {
      if (const auto marked = make_member_mark(key_file, data); !marked)
        context.line(log_level::warn, "[MBR] " + marked.error().text);
    };
  return stored.promises.records.empty() ? check_member_mark(stored.key_file) : expected<void, explained>{};
}

/// What a single dishonest member can do under the rules of this group.
std::vector<std::string> risks_of(const known_data_type& type) {
  std::vector<std::string> all;
  if (!type.needs_approval)
    all.emplace_back("the group is open: any one member can change this group, and so take it over (a group "
                     "that is founded in new data directories needs approval)");
  if (type.name == "at2" && type.opening_balance == 0)
    all.emplace_back("the group has no opening balance: each member can open its account with any amount");
  return all;
}

std::vector<metric> metrics_of(const brb::replica_counters& now) {
  return {counter("overloaded_total", "votes, packets and commands refused because a queue was full",
                  now.overloaded),
          gauge("fragment_bytes", "fragments of large payloads that are not whole yet", now.fragment_bytes),
          gauge("unsynced_promises", "promises and deliveries that are not on disk yet", now.unsynced),
          gauge("waiting_commands", "commands that wait for a batch", now.waiting_commands),
          counter("diverged_total", "checkpoints whose state differed from this node's", now.diverged),
          counter("operations_delivered_total", "operations delivered here, of all sources", now.delivered)};
}

/// For strangers: the group, and how many operations this node has delivered.
save_function save_with(const group& of, std::shared_ptr<const brb::replica_memory> memory) {
  return [of, memory = std::move(memory)](const auto&, const saved_answer& done) {
    of.view([done, type = of.type(),
             delivered = memory->counters.delivered.load()](const membership::view_ptr& now) {
      if (!now)
        return done(unexpected(explained{"the voting group does not answer"}));
      std::vector<std::string> voters;
      for (const auto& one : now->voters())
        voters.push_back(fmt::format("\"{}\"", short_name(one)));
      snapshot::saved made;
      made.state = fmt::format(R"({{"type":"{}","generation":{},"voters":[{}],"operations_delivered":{}}})",
                               type, now->gen.value(), fmt::join(voters, ","), delivered);
      done(std::move(made));
    });
  };
}

service_parts parts_of(const service_links& links, const brb::options_ptr& options) {
  const running made{spawn_proxy<brb::replica_handle>(*links.system, links.context.named("replica-address")),
                     std::string{options->type.name},
                     options->memory,
                     {links.network, options->type, options->members_soft_max}};
  const group of{links, made};
  const brb::replica_links with{links.peers, links.desk.crypto, links.store, made.replica, links.observers};
  service_parts parts;
  parts.lanes = brb::replica_lanes(options, made.replica);
  parts.children.push_back(make_child({"replica"}, made.replica, [options, with](auto& on, const auto& as) {
    return brb::spawn_replica(on, as, options, with);
  }));
  parts.metrics = [memory = options->memory] { return metrics_of(memory->counters); };
  parts.status = [made] {
    return std::vector<std::pair<std::string, std::string>>{
      {"type", made.type}, {"operations_delivered", std::to_string(made.memory->counters.delivered)}};
  };
  parts.commands = console_commands(
    links, of, brb::lane_name(brb::protocol_id, options->type.name_with_rules()), risks_of(options->type));
  parts.conditions = console_conditions(of);
  parts.routes = group_routes(of, links.self);
  parts.save = save_with(of, options->memory);
  parts.save_for_observers = save_parts(links, {brb::state_of_replica(made.replica, options)});
  parts.handles = made;
  return parts;
}

} // namespace

const running* running_in(const std::vector<running_service>& all) {
  const auto found = std::ranges::find(all, "agreement", &running_service::name);
  return found == all.end() ? nullptr : std::any_cast<running>(&found->parts.handles);
}

service agreement_service(std::function<void(brb::agreement_options&)> adjust, const own_type& own) {
  service made;
  made.name = "agreement";
  made.settings = agreement_settings(own);
  made.check = check_rules;
  made.check_first_start = [own](const section_values& with) {
    return with.text("type") == no_type ? expected<void, explained>{}
                                     : check_new_group(with, type_of(with, own, ""));
  };
  made.fits = [own](const store::data_directory& data,
                    const section_values& with) -> expected<void, explained> {
    if (with.text("type") == no_type)
      return {};
    const auto kept = recorded_type(data);
    const auto type = type_of(with, own, kept);
    return check_recorded_type(data, type).and_then([&] { return check_lists(with, type.needs_approval); });
  };
  made.make = [adjust = std::move(adjust),
               own](const service_links& links, const section_values& with,
                    stored_state& stored) -> expected<std::optional<service_parts>, explained> {
    if (with.text("type") == no_type)
      return std::nullopt;
    auto kept = stored.directory ? recorded_type(*stored.directory) : "";
    // A release that recorded no type had no rules either.
    if (stored.directory && kept.empty() && !stored.promises.records.empty())
      kept = with.text("type");
    const auto type = type_of(with, own, kept);
    if (const auto complete = check_new_group(with, type); kept.empty() && !complete)
      return unexpected(complete.error());
    if (const auto fits = check_first_value(type); !fits)
      return unexpected(fits.error());
    if (type.name == "at2" && stored.directory == nullptr && !links.may_forget)
      return unexpected(
        explained{"this node has no data directory, so it would lose its key and its account when it ends "
                  "(start it with --data DIR, or with --in-memory to accept that)"});
    auto options = options_of(links, with, type);
    if (const auto guarded = guard_key(options, links.context, stored); !guarded)
      return unexpected(guarded.error());
    if (adjust)
      adjust(options);
    if (!options.memory) {
      auto memory = load_memory(options, links.network, stored);
      if (!memory)
        return unexpected(memory.error());
      options.memory = std::move(*memory);
    }
    if (const auto& members = options.memory->members;
        !options.founders.empty() && members.is_frozen() && members.view.founders != options.founders)
      return unexpected(explained{"the data directory belongs to a group with other founders than "
                                  "agreement.founders (correct that setting, or choose another directory)"});
    // A smaller group tolerates no faulty member under either rule.
    if (options.memory->members.view.voters().size() >= 4)
      for (const auto& risk : risks_of(options.type))
        stored.remarks.push_back("[MBR] " + risk);
    return parts_of(links, std::make_shared<const brb::agreement_options>(std::move(options)));
  };
  return made;
}

} // namespace troupe::agreement
