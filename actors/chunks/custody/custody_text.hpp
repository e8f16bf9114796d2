// SPDX-License-Identifier: BSD-3-Clause
// Policies, terms and verdicts as users see them (docs/guides/files.md). Pure.
#pragma once

#include "messages/codec/custody_records.hpp"

#include <chrono>

namespace troupe::chunks::custody {

constexpr const char* no_insurers =
  "the node knows no insurers (list their peer ids in its setting chunks.insurers)";

/// Such as "30d". The error completes the sentence "The term ..".
expected<std::chrono::seconds, explained> parse_term(std::string_view text);
std::optional<digest> parse_address(std::string_view text);

/// One line of JSON.
std::string policy_text(const policy& insured);
/// Also checks its signature.
expected<policy, explained> parse_policy(std::string_view text);

/// Judges it, and returns the rulings as JSON. `with_file`: also the verdict file, in hexadecimal.
expected<std::string, explained> evidence_text(const evidence& content, bool with_file = false);

} // namespace troupe::chunks::custody
