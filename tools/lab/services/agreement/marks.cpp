// SPDX-License-Identifier: BSD-3-Clause
// The reasons for which nodes refuse packets. They are read from the tables of error
// names, so the list is complete.
#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/agreement/group/membership_errc.hpp"
#include "messages/codec/signing.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/agreement/algorithm/bracha_machine.hpp"
#include "tools/lab/services/agreement/algorithm/original_machine.hpp"

#include <limits>

namespace troupe::lab {
namespace {

/// The answer of every table for a number that is no error.
constexpr std::string_view no_error = "Unknown";

template <class Errc>
void add_names(std::set<std::string_view>& to) {
  for (unsigned code = 1; code <= std::numeric_limits<std::uint8_t>::max(); ++code)
    if (const auto known = name(static_cast<Errc>(code)); known != no_error)
      to.insert(known);
}

} // namespace

void add_marks(service_tables& to) {
  auto& ours = to.marks[algorithm::troupe];
  add_names<brb::brb_errc>(ours);
  add_names<membership::membership_errc>(ours);
  add_names<agreement_codec_errc>(ours);
  // These only answer the node's own commands.
  ours.erase(name(membership::membership_errc::not_an_actor));
  ours.erase(name(membership::membership_errc::vote_in_progress));
  // This comes from the promise log; the node would refuse to start.
  ours.erase(name(agreement_codec_errc::bad_record));

  add_names<original::errc>(to.marks[algorithm::original]);
  add_names<bracha::errc>(to.marks[algorithm::bracha]);
  to.marks[algorithm::bracha].erase(name(bracha::errc::window_full)); // only answers the node's own command
}

} // namespace troupe::lab
