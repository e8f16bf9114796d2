// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/events/log_page.hpp"

#include "actors/durable/store/record_builder.hpp"

namespace troupe::durable {

std::string encode(const log_read& wanted) {
  record_builder out;
  return out.finish(wire::CreateDurableLogRead(out, wanted.after.number, wanted.after.term, wanted.count));
}

template <>
std::optional<log_read> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableLogRead>(value);
  return root == nullptr ? std::nullopt
                         : std::optional{log_read{{root->number(), root->term()}, root->count()}};
}

std::string encode(const log_page& page) {
  record_builder out;
  return out.finish(wire::CreateDurableLogPage(out, page.end.number, page.end.term, page.is_reset, page.first,
                                               page.last, out.add(page.entries)));
}

template <>
std::optional<log_page> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableLogPage>(value);
  if (root == nullptr)
    return std::nullopt;
  return log_page{{root->number(), root->term()},
                  root->is_reset(),
                  root->first(),
                  root->last(),
                  strings_of(root->entries())};
}

} // namespace troupe::durable
