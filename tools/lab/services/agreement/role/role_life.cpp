// SPDX-License-Identifier: BSD-3-Clause
// A faulty node on troupe's own lanes: the production peers and a role. It has no disk, and
// its memory is not compared.
#include "actors/agreement/types/orswot.hpp"
#include "tools/lab/cluster/peers_life.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/agreement/role/role_actor.hpp"
#include "tools/lab/services/agreement/signing_of.hpp"
#include "tools/lab/services/agreement/workload/membership.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

class role_life final : public peers_life {
public:
  role_life(life_options with, role_maker make)
    : peers_life(std::move(with)), front_(address<role_handle>("role-address")) {
    start(lanes(), [&](const peer::peers_handle& peers) {
      return make_child({"role"}, front_, [peers, make, how = role_options_of()](auto& on, const auto& as) {
        return spawn_role(on, as, peers, make, how);
      });
    });
  }

  void execute(const command& what, answered done) override {
    const auto ahead = data_.look_ahead(options().nodes->id(options().self));
    if (auto made = ahead->prepare({what.action, {std::to_string(what.value)}})) {
      data_.apply(options().nodes->id(options().self), *made);
      post(front_, role_command{std::move(*made)});
    }
    done(no_answer);
  }
  void install(std::uint64_t, const std::set<node_index>&) override {}
  std::shared_ptr<node_status> ask() override { return std::make_shared<node_status>(); }
  node_memory memory() const override { return {}; }
  node_backlog backlog() const override { return {}; }

private:
  known_data_type type_of_group() const {
    auto type = data_types().front();
    type.needs_approval = !options().settings.contains(open_group_setting);
    return type;
  }

  role_options role_options_of() const {
    role_options how;
    how.self = options().nodes->id(options().self);
    how.network = lab_network_id;
    how.rules = type_of_group().name_with_rules();
    how.keys = signing_of(options());
    for (const auto voter : options().voters)
      how.voters.insert(options().nodes->id(voter));
    for (node_index i = 0; i < options().nodes->size(); ++i)
      if (i != options().self)
        how.others.push_back(options().nodes->id(i));
    how.rng = options().context.rng.split("role");
    how.consent = [nodes = options().nodes, how = options().signatures](const peer_id& joiner,
                                                                        byte_view message) {
      return signing_as(nodes->key(*nodes->find(joiner)), how).sign(message);
    };
    // The run has the keys of all nodes. Signatures for another network are not valid in this one.
    how.elsewhere = how.consent;
    return how;
  }

  peer::peers_options lanes() const {
    auto how = peers_options();
    const auto usual = std::make_shared<const brb::agreement_options>(
      brb::agreement_options{.self = {}, .network = lab_network_id, .type = type_of_group()});
    for (auto& lane : brb::replica_lanes(usual, front_))
      mount(how, std::move(lane));
    how.memory->subscribers = {peer::subscriber{front_}};
    return how;
  }

  orswot::replica data_;
  role_handle front_;
};

expected<std::unique_ptr<node_life>, explained> start_liar(life_options options, const scenario& in,
                                                           std::string_view role) {
  if (in.algorithm != algorithm::troupe)
    return start_broadcast(std::move(options), in.algorithm, role);
  return std::make_unique<role_life>(std::move(options), named(liars(), role)->make);
}

std::string why_not_outside(const scenario& in, node_index who) {
  if (!always_votes(in, who))
    return {};
  return fmt::format("{} is a voter all the time, outsider-echoes needs one that is not: set voters to less "
                     "than its number, or let it leave",
                     node_name(who));
}

} // namespace

void add_liars(service_tables& to) {
  for (const auto& each : liars())
    to.roles.push_back({each.name, start_liar, each.outside ? why_not_outside : nullptr});
}

} // namespace troupe::lab
