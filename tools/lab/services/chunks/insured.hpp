// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's parts for insured chunks (docs/protocols/custody.md): a workload that insures, deletes and
// challenges files, its checks, and insurers that break their duty.
#pragma once

#include "messages/types/peer_id.hpp"
#include "messages/types/random_stream.hpp"
#include "tools/lab/run/observation.hpp"
#include "tools/lab/services/services.hpp"

namespace troupe::lab {

/// [[workload]] of kind "insured".
struct insured_spec {
  static constexpr std::string_view kind = "insured";

  std::vector<node_index> insurers;                   ///< empty: every node
  std::vector<node_index> from;                       ///< who puts files; empty: every correct node
  std::uint32_t count = 5;                            ///< files
  std::uint32_t chunks = 3;                           ///< data chunks of a file, all directly below its root
  duration first = std::chrono::seconds{2};           ///< time of the first file
  duration every = std::chrono::milliseconds{500};    ///< mean time between two, exponentially distributed
  duration delete_every = std::chrono::seconds{1};    ///< likewise; 0 = only at the end
  duration challenge_every = std::chrono::seconds{1}; ///< likewise
  bool sync = true;                                   ///< `chunks.sync` of all nodes

  std::vector<node_index> insurers_among(std::size_t nodes) const;
  friend bool operator==(const insured_spec&, const insured_spec&) = default;
};

workload_kind insured_kind();
void add_insured_checks(service_tables& to);
void add_faulty_insurers(service_tables& to);
bool is_faulty_insurer(std::string_view role);

/// A small chunk with its span, whose address shares so many bits with the node's. Each bit doubles the work.
bytes chunk_near(const peer_id& node, std::size_t bits, random_stream& rng);

enum class insured_rule : std::uint8_t { no_false_guilt, losses_blamed, cheats_shunned };

/// A breach of a rule, or what its check says if it passes.
struct insured_event final : service_event {
  insured_event(insured_rule about, std::string said, std::optional<std::size_t> counted = std::nullopt)
    : rule(about), words(std::move(said)), count(counted) {}

  std::uint64_t number() const override { return words.size() + count.value_or(0); }
  std::string text() const override { return count ? "" : words; }

  insured_rule rule;
  std::string words;
  std::optional<std::size_t> count; ///< stands before the words. Nothing: a breach
};

/// All correct nodes have had the time to learn of a cheat.
struct conviction_event final : service_event {
  explicit conviction_event(node_index who) : cheat(who) {}

  std::uint64_t number() const override { return cheat; }
  std::string text() const override { return node_name(cheat) + " is a proven cheat"; }

  node_index cheat;
};

} // namespace troupe::lab
