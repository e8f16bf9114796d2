// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/checkpoint/recovery.hpp"

#include "actors/agreement/checkpoint/checkpoint_records.hpp"
#include "actors/runtime/crypto_job.hpp"
#include "messages/codec/promise_seal.hpp"

#include <fmt/format.h>

namespace troupe::brb {

namespace {

struct decoded_log {
  std::vector<promise> promises;
  delivered_vector covered; ///< slots that are in a checkpoint instead of the log
  bool has_gaps = false;
};

expected<decoded_log, explained> decode_log(std::span<const bytes> records, std::string_view network,
                                            std::vector<std::string>& remarks) {
  decoded_log log;
  for (std::size_t i = 0; i < records.size(); ++i) {
    auto read = decode_promise(records[i], network);
    if (read) {
      if (const auto* covered = std::get_if<covered_promise>(&*read))
        log.covered = covered->up_to;
      log.promises.push_back(*std::move(read));
    } else if (look_at_seal(records[i]) == promise_seal::lost_delivery) {
      // The lock of the slot is a separate record, so it still holds.
      log.has_gaps = true;
      remarks.push_back(
        fmt::format("[BRB] promise {} is damaged: it said that an operation was delivered, which "
                    "is fetched from the others again",
                    i));
    } else if (look_at_seal(records[i]) == promise_seal::damaged) {
      return unexpected(explained{fmt::format(
        "promise {} of the promise log is damaged: the node would contradict what it has promised (keep the "
        "directory as it is and start with a new one, which has a new key: the group sees a new actor)",
        i)});
    } else {
      return unexpected(
        explained{fmt::format("promise {} of the promise log cannot be read: a newer troupe may have "
                              "written it (use that one, or start with a new data directory)",
                              i)});
    }
  }
  return log;
}

/// Returns false if a whole window of deliveries follows a missing one.
bool remember_all(const std::vector<promise>& promises, replica_memory& memory) {
  // A delivery that was fetched again comes after later ones in the log.
  std::map<peer_id, std::map<std::uint64_t, certificate_ptr>> deliveries;
  for (const auto& one : promises) {
    memory.remember(one);
    if (const auto* done = std::get_if<delivered_promise>(&one))
      deliveries[done->what->header.source][done->what->header.sequence] = done->what;
  }
  bool fetchable = true;
  for (const auto& [source, all] : deliveries) {
    for (const auto& [sequence, proof] : all)
      memory.remember(delivered_promise{proof});
    const auto stranded = std::distance(all.upper_bound(memory.of(source).delivered()), all.end());
    fetchable = fetchable && static_cast<std::uint64_t>(stranded) < window_size;
  }
  return fetchable;
}

/// A signature in the promise, if it has one.
std::optional<signature_check> signature_in(const promise& what, std::string_view network) {
  const auto of_header = [&](const operation_header& header, const signature& seal) {
    return signature_check{header.source, header_digest(network, header), seal};
  };
  if (const auto* lock = std::get_if<lock_promise>(&what))
    return of_header(lock->what.header, lock->what.seal);
  if (const auto* done = std::get_if<delivered_promise>(&what))
    return of_header(done->what->header, done->what->header_seal);
  if (const auto* proof = std::get_if<equivocation_promise>(&what))
    return of_header(proof->what.first, proof->what.first_seal);
  if (const auto* own = std::get_if<own_vote_promise>(&what))
    return signature_check{own->vote->voter, own->vote->id, own->vote->seal};
  if (const auto* decided = std::get_if<decided_promise>(&what))
    return signature_check{decided->vote->voter, decided->vote->id, decided->vote->seal};
  return std::nullopt;
}

} // namespace

expected<std::shared_ptr<replica_memory>, explained>
recover(const store::opened_promises& log, store::record_store& records, const known_data_type& type,
        std::string_view network, std::vector<std::string>& remarks) {
  const auto decoded = decode_log(log.records, network, remarks);
  if (!decoded)
    return unexpected(decoded.error());
  auto stored = read_checkpoint(records);
  if (stored && stored->state && !type.first_value()->load(*stored->state))
    return unusable_checkpoint(
      fmt::format("its state is not one of {} (start with the --type it was made with)", type.name));
  // An older checkpoint does not help either: the records between the two are gone.
  if (log.compacted && stored && (!stored->proof || !covers(stored->delivered(), decoded->covered)))
    stored = unusable_checkpoint(stored->proof ? "it is older than the one the promise log relies on"
                                               : "it is missing");
  if (log.compacted && !stored && decoded->covered.empty())
    return unexpected(explained{stored.error().text +
                                " (keep the directory as it is; start with a new one, which has a new key)"});

  const auto memory = std::make_shared<replica_memory>(std::string{network});
  if (stored && stored->proof) {
    memory->saving = stored->delivered();
    memory->rebase(*stored);
  } else if (log.compacted) { // otherwise the log still has all that a damaged checkpoint covers
    memory->saving = decoded->covered;
    memory->lost = {stored.error().text, decoded->covered};
    memory->forget(decoded->covered);
    // Compaction may have removed the lock that fixed the group id, so we take it from the checkpoint.
    if (const auto proof = read_proof(records); proof && *proof)
      memory->members.freeze((*proof)->what.group);
  }
  memory->ids.load(records);
  memory->history.load(records);
  if (!remember_all(decoded->promises, *memory) && decoded->has_gaps)
    return unexpected(
      explained{"a promise of the promise log is damaged: it said that an operation was delivered, and "
                "too many were delivered behind it to be fetched again (start with a new data directory)"});
  memory->ids.look_for_gaps();
  if (const auto group = memory->members.view.group; group && memory->lost)
    memory->members.freeze(*group);
  return memory;
}

std::optional<std::string> signed_network(std::span<const bytes> records,
                                          std::span<const std::string> names) {
  for (const auto& record : records.first(std::min(records.size(), promises_tried_max)))
    for (const auto& name : names)
      if (const auto read = decode_promise(record, name))
        if (const auto one = signature_in(*read, name);
            one && verify_ed25519(one->signer, one->message, one->seal))
          return name;
  return std::nullopt;
}

} // namespace troupe::brb
