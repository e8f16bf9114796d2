// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/story.hpp"

#include "messages/codec/traceparent.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace troupe::trace {
namespace {

std::int64_t in_us(duration span) {
  return std::chrono::duration_cast<std::chrono::microseconds>(span).count();
}

std::string lower_case_id(std::string_view text) {
  std::string lower{text};
  for (char& c : lower)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
  return lower;
}

/// What became of a message or step, such as "handled in 8 us, queued for 3 us".
std::string outcome_of(const trace_span& span) {
  const auto queued = in_us(span.begun - span.queued);
  const auto worked = in_us(span.ended - span.begun);
  if (span.why.starts_with("dropped"))
    return queued > 0 ? fmt::format("{}, after {} us", span.why, queued) : span.why;
  if (span.failed)
    return fmt::format("failed after {} us: {}", worked, span.why);
  if (span.what == trace_span::kind::consumer)
    return fmt::format("handled in {} us, queued for {} us", worked, queued);
  return worked > 0 ? fmt::format("took {} us", worked) : "";
}

/// What was sent to peers, and further details.
std::string details_of(const trace_span& span) {
  std::string text;
  for (const auto& [name, value] : span.attributes) {
    const auto shown = std::visit([](const auto& each) { return fmt::format("{}", each); }, value);
    if (name == "peer")
      text += (span.failed ? "; for " : "; sent to ") + shown;
    else if (name == "lane")
      text += " on " + shown;
    else if (name == "bytes")
      text += ", " + shown + " bytes";
    else
      text += "; " + name + " " + shown;
  }
  return text;
}

/// The links of a step, such as "; also needed the steps at +5 us, +9 us": its line begins with its own time.
std::string needs_of(const trace_span& span, const std::map<std::uint64_t, const trace_span*>& by_id,
                     time_point start) {
  std::string text;
  for (const auto& each : span.links) {
    const auto known = by_id.find(each.span);
    text += text.empty() ? "; also needed the steps at " : ", ";
    text +=
      known == by_id.end() ? "an unknown time" : fmt::format("+{} us", in_us(known->second->begun - start));
  }
  return text;
}

} // namespace

std::vector<spans_of_trace> traces_in(std::vector<trace_span> all) {
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> places;
  std::vector<spans_of_trace> traces;
  for (auto& span : all) {
    const auto [place, added] =
      places.try_emplace({span.context.trace_high, span.context.trace_low}, traces.size());
    if (added)
      traces.emplace_back();
    traces[place->second].push_back(std::move(span));
  }
  std::ranges::reverse(traces);
  return traces;
}

expected<spans_of_trace, explained> find_trace(std::vector<trace_span> all, std::string_view prefix) {
  const auto wanted = lower_case_id(prefix);
  spans_of_trace found;
  std::size_t fitting = 0;
  for (auto& each : traces_in(std::move(all)))
    if (!wanted.empty() && trace_id_text(each.front().context).starts_with(wanted) && ++fitting == 1)
      found = std::move(each);
  if (fitting == 1)
    return found;
  return unexpected(no_single_trace(prefix, fitting));
}

explained no_single_trace(std::string_view prefix, std::size_t fitting) {
  if (fitting > 1)
    return {fmt::format("{} traces begin with '{}' (write more of the id)", fitting, prefix)};
  return {fmt::format(
    "no trace begins with '{}': only recent ones are kept (list them, and copy the id from there)", prefix)};
}

std::string node_of(const trace_span& span) {
  return span.actor.substr(0, span.actor.find('/'));
}

const trace_span& first_step(const spans_of_trace& trace) {
  const auto root = std::ranges::find(trace, std::uint64_t{0}, &trace_span::parent);
  return root == trace.end() ? trace.front() : *root;
}

bool is_sample(const spans_of_trace& trace) {
  const auto& first = trace.front();
  const bool chosen = first.what == trace_span::kind::consumer || first.name == "slow";
  return trace.size() == 1 && chosen && first.parent == 0 && !first.failed;
}

trace_summary summary_of(const spans_of_trace& trace) {
  const auto& first = first_step(trace);
  trace_summary made{trace_id_text(first.context), first.name, node_of(first), trace.front().begun};
  auto ended = trace.front().ended;
  for (const auto& span : trace) {
    ended = std::max(ended, span.ended);
    made.failed |= span.failed;
  }
  made.took = ended - made.begun;
  made.spans = trace.size();
  return made;
}

std::string line_of(const trace_summary& one) {
  const bool is_padded = one.id.starts_with("000000000000"); // as are all ids of 64 bits
  return fmt::format("{} {} on {}: {} step{} in {} us{}", is_padded ? one.id : one.id.substr(0, 12), one.name,
                     one.node, one.spans, one.spans == 1 ? "" : "s", in_us(one.took),
                     one.failed ? ", failed" : "");
}

std::vector<std::string> story_of(const spans_of_trace& trace) {
  std::map<std::uint64_t, const trace_span*> by_id;
  auto start = trace.front().begun;
  for (const auto& span : trace) {
    by_id.emplace(span.context.span, &span);
    start = std::min(start, span.queued);
  }
  std::vector<std::string> lines;
  lines.reserve(trace.size());
  for (const auto& span : trace) {
    const auto cause = by_id.find(span.parent);
    const bool told = cause != by_id.end() && cause->second->actor != span.actor;
    const auto outcome = outcome_of(span);
    lines.push_back(fmt::format("+{} us {}: {}{}{}{}{}", in_us(span.begun - start), span.actor, span.name,
                                told ? " from " + cause->second->actor : "",
                                outcome.empty() ? "" : ", " + outcome, details_of(span),
                                needs_of(span, by_id, start)));
  }
  return lines;
}

} // namespace troupe::trace
