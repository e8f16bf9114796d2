// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/broadcast/fragments.hpp"

namespace troupe::brb {

bool fragments::is_open(const operation_header& header) const {
  const auto done = memory_.of(header.source).delivered();
  return header.group == view_.group && header.source != self_ && header.sequence > done &&
         header.sequence <= done + window_size && view_.is_member(header.source, header.gen) &&
         view_.is_member(self_, header.gen);
}

send_ptr fragments::on_fragment(const peer_id& from, const fragment_ptr& what) {
  using enum coded_payloads::verdict;
  const auto& header = what->header;
  const auto& owner = from == header.source ? self_ : from;
  if (!is_open(header) || !view_.is_member(owner, header.gen))
    return nullptr; // honest members send late and early fragments, too
  const auto& members = *view_.members_of(header.gen);
  const auto index = static_cast<std::size_t>(std::distance(members.begin(), members.find(owner)));
  auto taken = by_source_[header.source].take({owner, index, members.size()}, what);
  count_bytes();
  if (taken.first && owner == self_)
    for (const auto& member : members)
      if (member != self_ && member != header.source)
        out_.send(member, what);
  if (taken.what == full)
    out_.refuse(from, brb_errc::overloaded);
  else if (taken.what == bad_fragment)
    out_.refuse(from, brb_errc::bad_fragment);
  else if (taken.what == bad_encoding)
    out_.refuse(header.source, brb_errc::bad_encoding);
  if (taken.what != whole)
    return nullptr;
  return std::make_shared<const send_message>(
    send_message{header.gen, header, what->seal, std::move(taken.payload)});
}

void fragments::close(const operation_header& header) {
  if (!is_open(header))
    return;
  by_source_[header.source].close(header.sequence);
  count_bytes();
}

void fragments::on_progress(const peer_id& source) {
  if (const auto found = by_source_.find(source); found != by_source_.end()) {
    found->second.forget(memory_.of(source).delivered());
    count_bytes();
  }
}

bool fragments::collects(const operation_header& header) const {
  const auto found = by_source_.find(header.source);
  return found != by_source_.end() && found->second.collects(header);
}

void fragments::count_bytes() {
  std::size_t held = 0;
  for (const auto& [source, payloads] : by_source_)
    held += payloads.held();
  memory_.counters.fragment_bytes = held;
}

} // namespace troupe::brb
