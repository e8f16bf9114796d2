// SPDX-License-Identifier: BSD-3-Clause
// Verdict files, policies and terms, as users pass them. The checksum of a verdict is repaired. The corpus
// has signatures of one policy, and proofs against `b` for a lost chunk and against `a` for a fork.
#include "actors/chunks/custody/custody_text.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"

#include <cstdlib>

using namespace custody_world;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

void check_verdict(const insured_file& world, const bytes& file) {
  const auto content = decode_evidence(file);
  if (!content)
    return;
  require(encode_evidence(*content) == file);
  const auto judged = judge(*content);
  require(evidence_text(*content, true).has_value() == judged.has_value());
  if (!judged)
    return;
  const auto* const trial = std::get_if<verdict>(&*content);
  require(trial == nullptr || policy_text(trial->insured) == policy_text(world.trial.insured));
  for (const auto& [ruled, chain] : *judged)
    require(ruled.is != outcome::guilty || chain.back() == (trial == nullptr ? world.a : world.b).id());
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const insured_file world;
  const byte_view input{data, size};
  const auto repaired = with_new_checksum(input);
  require(!decode_evidence(input) || std::ranges::equal(input, repaired));
  check_verdict(world, repaired);
  if (const auto insured = parse_policy(as_text(input)))
    require(policy_text(*insured) == policy_text(world.trial.insured));
  if (const auto term = parse_term(as_text(input)))
    require(term->count() > 0 && *term <= std::chrono::days{insured_days_max});
  return 0;
}
