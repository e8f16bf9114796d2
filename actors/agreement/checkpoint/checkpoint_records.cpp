// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/checkpoint_records.hpp"

#include "messages/codec/promise_codec.hpp"

#include <fmt/format.h>

namespace troupe::brb {

namespace {

const bytes proof_key = to_bytes(as_bytes("checkpoint/proof"));
constexpr std::size_t state_chunk = 8u << 20; // bytes of a state in one record
constexpr std::size_t state_chunks_max = state_size_max / state_chunk;

bytes state_key(std::size_t chunk) {
  return to_bytes(as_bytes(fmt::format("checkpoint/state/{:02}", chunk)));
}

} // namespace

unexpected<explained> unusable_checkpoint(std::string_view why) {
  return unexpected(explained{fmt::format("the checkpoint in the record store cannot be used: {}", why)});
}

std::vector<store::record_change> records_of(const stable_checkpoint& what) {
  std::vector<store::record_change> changes{{proof_key, to_bytes(encode(*what.proof).view())}};
  byte_view rest{*what.state};
  for (std::size_t chunk = 0; chunk < state_chunks_max; ++chunk) {
    const auto part = rest.first(std::min(rest.size(), state_chunk));
    rest = rest.subspan(part.size());
    changes.push_back({state_key(chunk), part.empty() ? std::nullopt : std::optional{to_bytes(part)}});
  }
  return changes;
}

expected<checkpoint_ptr, explained> read_proof(store::record_store& from) {
  const auto proof = from.read(proof_key);
  if (!proof)
    return unusable_checkpoint(store::describe(proof.error()));
  if (!*proof)
    return checkpoint_ptr{};
  const auto owner = chunk::copy_of(**proof);
  const auto table = flat<wire::BrbCheckpoint>::adopt(owner, owner->data(), (*proof)->size());
  if (!table)
    return unusable_checkpoint("its proof does not read");
  auto what = decode(**table);
  if (!what)
    return unusable_checkpoint(name(what.error()));
  return std::make_shared<const checkpoint>(std::move(*what));
}

expected<stable_checkpoint, explained> read_checkpoint(store::record_store& from) {
  const auto proof = read_proof(from);
  if (!proof || !*proof)
    return proof.map([](const auto&) { return stable_checkpoint{}; });
  const auto& what = (*proof)->what;
  bytes state;
  for (std::size_t chunk = 0; state.size() < what.state_size && chunk < state_chunks_max; ++chunk) {
    const auto part = from.read(state_key(chunk));
    if (!part)
      return unusable_checkpoint(store::describe(part.error()));
    if (*part)
      state.insert(state.end(), (*part)->begin(), (*part)->end());
  }
  if (sha256(state) != what.state)
    return unusable_checkpoint("its state is not the one that was signed");
  return stable_checkpoint{*proof, std::make_shared<const bytes>(std::move(state))};
}

std::function<bool(byte_view)> still_binding(delivered_vector covered, std::uint64_t ids_from,
                                             bool keeps_inherited) {
  return [covered = std::move(covered), ids_from, keeps_inherited](byte_view record) {
    if (has_inherited_ids(record))
      return keeps_inherited;
    if (const auto named = slot_named_by(record))
      return *named >= ids_from;
    if (const auto before = covered_by(record))
      return *before == covered;
    const auto slot = slot_of(record);
    return !slot || slot->sequence > at(covered, slot->source);
  };
}

} // namespace troupe::brb
