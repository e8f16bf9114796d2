// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/call_source.hpp"

#include "node/program.hpp"
#include "tools/lab/services/durable/random_calls.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

constexpr std::size_t follow_ups_per_step = 1'000;

std::function<void(durable::user&)> step_of(const calls_spec& spec, std::uint64_t seed,
                                            const random_stream& rng) {
  if (const auto* own = named(this_program().workloads, spec.pattern))
    return own->step;
  if (spec.pattern == random_pattern_name)
    return random_pattern(callable_messages(this_program().kinds), spec.count, seed, rng.split("random"));
  if (spec.pattern == saga_pattern_name)
    return call_sagas;
  if (spec.pattern == booking_pattern_name)
    return call_bookings;
  return [spec](durable::user& user) { call_ledgers(user, spec); };
}

} // namespace

std::vector<std::string_view> pattern_names() {
  auto names = names_of(this_program().workloads);
  if (!this_program().kinds.empty())
    names.push_back(random_pattern_name);
  names.push_back(ledger_pattern_name);
  names.push_back(saga_pattern_name);
  names.push_back(booking_pattern_name);
  return names;
}

call_source::call_source(const calls_spec& spec, std::uint64_t seed, const random_stream& rng)
  : step_(step_of(spec, seed, rng)), keys_(spec.keys), follow_ups_max_(follow_ups_per_step * spec.count) {}

std::vector<durable::call_record> call_source::step(random_stream& rng) {
  std::vector<durable::call_record> calls;
  durable::user user{rng, keys_, calls};
  step_(user);
  return calls;
}

std::vector<durable::call_record> call_source::follow(durable::call_record& ended, random_stream& rng) {
  std::vector<durable::call_record> calls;
  auto user = durable::user{rng, keys_, calls}.as(ended.message.who());
  if (const auto then = std::exchange(ended.then, nullptr))
    then(user, ended.outcome);
  follow_ups_ += calls.size();
  if (follow_ups_ > follow_ups_max_)
    throw std::runtime_error{fmt::format("the continuations of a workload have made more than {} calls for "
                                         "each of its steps (does one of them call again for ever?)",
                                         follow_ups_per_step)};
  return calls;
}

} // namespace troupe::lab
