// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/types/ledger.hpp"

#include "messages/types/assert.hpp"

namespace troupe::brb {
namespace {

/// Admits the operations of a slot in order. Returns the error of the first one that is refused.
std::optional<std::string> admit_all(data_type::outlook& to, const send_message& slot) {
  const auto all = decode_batch(slot.payload, slot.header.operations);
  if (!all)
    return std::string{name(all.error())};
  for (const auto one : *all)
    if (auto refusal = to.admit(one))
      return refusal;
  return std::nullopt;
}

void apply_batch(data_type& to, const certificate& agreed) {
  if (const auto all = decode_batch(agreed.payload, agreed.header.operations))
    for (const auto one : *all)
      to.apply(agreed.header.source, one);
}

} // namespace

std::unique_ptr<data_type> checkpoint_value(const known_data_type& type, const replica_memory& memory) {
  auto value = type.first_value();
  // These bytes were loaded before: when they were fetched, or when the node started.
  TROUPE_ASSERT(!memory.checkpoint.state || value->load(*memory.checkpoint.state));
  return value;
}

void replay(data_type& value, const delivered_vector& from, const delivered_vector& to,
            const replica_memory& memory) {
  for (const auto& [source, last] : to)
    for (auto sequence = at(from, source) + 1; sequence <= last; ++sequence)
      apply_batch(value, *memory.of(source).certificate_of(sequence));
}

ledger::ledger(const agreement_options& options, replica_memory& memory)
  : options_(options), memory_(memory) {
  refresh();
}

void ledger::refresh() {
  if (memory_.value_is_current || memory_.lost)
    return;
  outlooks_.clear();
  memory_.value = checkpoint_value(options_.type, memory_);
  replay(*memory_.value, memory_.checkpoint.delivered(), memory_.delivered(), memory_);
  memory_.value_is_current = true;
}

std::unique_ptr<data_type::outlook> ledger::look_ahead(const peer_id& source) const {
  auto made = memory_.value->look_ahead(source);
  made->use(*this);
  return made;
}

std::vector<peer_id> ledger::earlier_keys(const peer_id& key) const {
  return memory_.members.view.earlier_keys(key);
}

bool ledger::can_sign(const peer_id& key) const {
  const auto& now = memory_.members.view;
  const auto latest = now.latest_key(key);
  return now.is_member(latest) && !now.retired.contains(latest);
}

ledger::batch ledger::prepare(std::uint64_t sequence, std::span<const command* const> commands,
                              std::span<const send_ptr> before) {
  auto& [ahead, next] = outlooks_[options_.self];
  if (next != sequence) {
    ahead = look_ahead(options_.self);
    for (const auto& slot : before)
      admit_all(*ahead, *slot);
  }
  batch made;
  std::vector<bytes> operations;
  std::size_t size = 0;
  for (const auto* one : commands) {
    auto operation = ahead->prepare(*one);
    if (operation && batch_size(1, operation->size()) > payload_max)
      operation = unexpected(std::string{"OperationTooLarge"});
    if (operation && !operations.empty() &&
        batch_size(operations.size() + 1, size + operation->size()) > batch_bytes_max)
      break;
    const auto refusal = operation ? ahead->admit(*operation) : operation.error();
    made.errors.push_back(refusal.value_or(std::string{}));
    if (!refusal) {
      size += operation->size();
      operations.push_back(*std::move(operation));
    }
  }
  made.operations = static_cast<std::uint32_t>(operations.size());
  if (!operations.empty())
    made.payload = encode_batch(operations);
  next = operations.empty() ? 0 : sequence + 1;
  return made;
}

std::optional<std::string> ledger::validate(const send_message& request) {
  const auto& header = request.header;
  auto& [ahead, next] = outlooks_[header.source];
  if (next != header.sequence) {
    ahead = look_ahead(header.source);
    for (const auto& [sequence, slot] : memory_.of(header.source).locks)
      if (sequence < header.sequence)
        admit_all(*ahead, *slot);
  }
  auto refusal = admit_all(*ahead, request);
  next = refusal ? 0 : header.sequence + 1; // after a refusal, the outlook has a part of the slot
  return refusal;
}

void ledger::apply(const certificate& agreed) {
  memory_.value_is_current = false;
  apply_batch(*memory_.value, agreed);
  memory_.value_is_current = true;
}

} // namespace troupe::brb
