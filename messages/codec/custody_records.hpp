// SPDX-License-Identifier: BSD-3-Clause
// What insurers sign, and the verdicts that are made of it (docs/protocols/custody.md). Times are seconds
// since 1970. Pure.
//
// A record is packed as its fields in order (packed.hpp). A list or text follows its length (2 bytes), and an
// optional field follows a byte that is 0 or 1. So each record has exactly one encoding.
#pragma once

#include "messages/crypto/keys.hpp"
#include "messages/crypto/sha256.hpp"

#include <array>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace troupe::chunks::custody {

constexpr std::size_t insurers_max = 512;
constexpr std::size_t handed_bins = 16; ///< chunks that are even closer to a node stay with it
constexpr std::uint32_t log_leaves_max = 1U << 20U;
constexpr std::size_t run_leaves_max = 2'000;  ///< that are stored and offered together
constexpr std::uint64_t clock_allowance = 300; ///< seconds
constexpr std::uint64_t day_seconds = 86'400;
constexpr std::uint64_t insured_days_max = 36'500;
constexpr std::size_t findings_max = 64;             ///< in a verdict
constexpr std::size_t verdict_size_max = 10U << 20U; ///< bytes

/// The nodes that may take chunks over from each other.
struct insurer_list {
  std::string network = {};
  std::vector<peer_id> members = {}; ///< ascending, with Ed25519 keys

  bool has(const peer_id& node) const;
  /// Every signature names it, so a duty never passes to the members of another list.
  digest hash() const;
};

struct policy_terms {
  digest file{};
  digest index{}; ///< for a folder: a file that has the addresses of its entries. Otherwise zeros
  std::uint64_t until = 0;
  digest insurers{};
  friend auto operator<=>(const policy_terms&, const policy_terms&) = default;
};

/// The promise of one insurer to answer for all chunks of a file.
struct policy {
  policy_terms terms = {};
  insurer_list insurers = {};
  peer_id insurer = {};
  signature seal{}; ///< of the terms
};

struct log_name {
  digest insurers{};
  peer_id owner = {};
  std::uint8_t bin = 0;
  std::uint64_t id = 0;
  friend bool operator==(const log_name&, const log_name&) = default;
};

struct log_state {
  std::uint32_t size = 0;
  digest root{};
  friend bool operator==(const log_state&, const log_state&) = default;
};

/// The owner signs its log as it is without the leaves of an offer, and with them.
struct log_handover {
  log_name log = {};
  log_state before = {};
  log_state after = {};
  signature seal{};
};

/// A receipt: `taker` answers for the leaves from `first` on in that state of the log.
struct takeover {
  log_name log = {};
  peer_id taker = {};
  std::uint32_t first = 0;
  log_state state = {};
  signature seal{};
};

/// Shows that another node has taken a chunk over.
struct pointer {
  std::uint64_t until = 0; ///< of the leaf
  std::uint32_t index = 0;
  std::vector<digest> path = {};
  takeover receipt = {};
};

struct challenge {
  digest nonce{};
  digest address{};
  std::uint64_t until = 0; ///< of the policy
  digest insurers{};
  /// The hash of the signature by which the node took on its duty. So nobody can ask before that, and use
  /// the answer later.
  digest duty{};
  bool prefers_pointer = false;
  /// The chunk above this one if it has parity, so that the node can repair a loss. It is not signed.
  bytes parent = {};
};

/// With neither a chunk nor a pointer, it says "missing".
struct testimony {
  digest question{}; ///< the hash of the challenge
  std::uint64_t time = 0;
  bytes chunk = {};
  std::optional<pointer> next = {};
  signature seal{};
};

enum class outcome : std::uint8_t { held, expired, silent, guilty };
constexpr std::array<const char*, 4> outcome_names{"held", "expired", "silent", "guilty"};
/// Numbers of chunks, by outcome.
using tally = std::array<std::uint64_t, outcome_names.size()>;

/// The chain of custody of one chunk.
struct finding {
  digest address{};
  std::vector<bytes> parents = {};     ///< the chunks above it, from the root down
  std::vector<testimony> answers = {}; ///< from the insurer of the policy on. A silent node has none
  std::uint64_t alike = 1;             ///< chunks that ended at the same node in the same way
};

/// Only the findings can be checked. The time and all counts are the word of the challenger.
struct verdict {
  policy insured = {};
  digest nonce{};
  bool prefers_pointers = false;
  std::uint64_t time = 0;
  tally chunks{};
  std::vector<finding> findings = {}; ///< one for each node and outcome, the worst first
};

/// Two roots for one log and size.
struct log_fork {
  log_handover one = {};
  log_handover other = {};
};

using evidence = std::variant<verdict, log_fork>;

/// For the records that messages or the store have.
template <class Record>
bytes pack(const Record& record);
template <class Record>
std::optional<Record> unpack(byte_view packed);

// What is signed:
digest digest_of(const policy_terms& terms);
digest digest_of(const log_handover& handover);
digest digest_of(const takeover& receipt);
digest digest_of(const testimony& answer);

digest digest_of(const challenge& question);
digest leaf_of(const digest& address, std::uint64_t until);

/// A verdict file: a line with its version, the kind (1 byte), the record, and the SHA-256 of all that.
bytes encode_evidence(const evidence& content);
/// Checks no signature.
expected<evidence, explained> decode_evidence(byte_view file);

} // namespace troupe::chunks::custody
