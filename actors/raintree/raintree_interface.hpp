// SPDX-License-Identifier: BSD-3-Clause
// The actor of the tree. The broadcast service runs it, and gets what it delivers.
#pragma once

#include "actors/raintree/tree.hpp"
#include "actors/runtime/service_interface.hpp"

#include <array>
#include <atomic>

namespace troupe::raintree {

struct get_status {};
using tree_handle =
  handle<takes<tree::broadcast>, takes<tree::members_changed>, answers<tree::status, get_status>>;
/// Gets the messages that the tree delivers. Keeping the peer::received slows down their sender.
using tree_output = handle<takes<peer::received, batch<wire::RainTreeMessage>>>;

struct tree_counters {
  std::atomic<std::uint64_t> sent{0};
  std::array<std::atomic<std::uint64_t>, tree::happenings> happened{};
};
std::vector<metric> metrics_of(const tree_counters& from);

struct tree_parts {
  tree_handle at;
  child actor;
  peer::lane_spec lane;
  std::shared_ptr<tree_counters> counters;
};
/// `members` is the first list, which may be empty.
tree_parts make_tree(const service_links& links, const tree::options& how, const member_list& members,
                     const tree_output& to);

} // namespace troupe::raintree
