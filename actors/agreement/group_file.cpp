// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/group_file.hpp"

#include "actors/agreement/group/repairs.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/crypto/base64.hpp"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

namespace troupe::agreement {

std::string group_file(const group_rules& rules, const std::set<peer_id>& founders,
                       const membership::repair_commands& repairs) {
  const auto& type = rules.type;
  auto text = fmt::format("[node]\nnetwork = {}\n\n[agreement]\ntype = \"{}\"\n",
                          boost::json::serialize(boost::json::value(rules.network)), type.name);
  if (type.name == "at2")
    text += type.opening_balance == 0 ? "any_opening_balance = true\n"
                                      : fmt::format("opening_balance = {}\n", type.opening_balance);
  text += fmt::format("group_changes = \"{}\"\nmembers_max = {}\n", type.needs_approval ? "approved" : "open",
                      rules.members_max);
  if (type.begins_with)
    text += fmt::format("first_value = \"{}\"\n", base64_encoded(type.begins_with->saved));
  text += "founders = [\n";
  for (const auto& founder : founders)
    text += fmt::format("  \"{}\",\n", to_base58(founder));
  if (!repairs.empty())
    text += "]\nrepairs = [\n";
  for (const auto& line : membership::lines_of(repairs))
    text += fmt::format("  \"{}\",\n", line);
  return text + "]\n";
}

} // namespace troupe::agreement
