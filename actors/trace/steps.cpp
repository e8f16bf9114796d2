// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/steps.hpp"

#include "actors/trace/story.hpp"
#include "messages/codec/nested_table.hpp"
#include "messages/codec/survey_codec.hpp"
#include "messages/codec/utf8.hpp"
#include "wire/trace_generated.h"

#include <algorithm>
#include <charconv>

namespace troupe::trace {
namespace {

constexpr std::size_t sent_text_max = 1'024;
/// Room for the largest span, and for the list of all.
constexpr std::size_t encoded_spans_max = survey::answer_bytes_max - (384U << 10U);

time_point date_of(std::uint64_t unix_ns) {
  constexpr auto latest = static_cast<std::uint64_t>(latest_date.time_since_epoch().count());
  return time_point{duration{static_cast<duration::rep>(std::min(unix_ns, latest))}};
}

auto add_span(flatbuffers::FlatBufferBuilder& builder, const trace_span& span) {
  const auto add_text = [&builder](const std::string& text) {
    return builder.CreateString(text.size() > sent_text_max ? text.substr(0, sent_text_max) + "..." : text);
  };
  std::vector<flatbuffers::Offset<wire::TraceAttribute>> attributes;
  for (const auto& [name, value] : span.attributes) {
    const auto key = add_text(name);
    const auto* const text = std::get_if<std::string>(&value);
    attributes.push_back(text != nullptr
                           ? wire::CreateTraceAttribute(builder, key, add_text(*text))
                           : wire::CreateTraceAttribute(builder, key, 0, std::get<std::int64_t>(value)));
  }
  bytes links(span.links.size() * trace_context_size);
  for (std::size_t i = 0; i < span.links.size(); ++i)
    write_trace(span.links[i], &links[i * trace_context_size]);
  const auto name = add_text(span.name);
  const auto actor = add_text(span.actor);
  const auto why = add_text(span.why);
  const auto attribute_list = builder.CreateVector(attributes);
  const time_anchor epoch;
  return wire::CreateTraceSpan(builder, span.context.span, span.parent, static_cast<std::uint8_t>(span.what),
                               name, actor, epoch.to_unix_ns(span.queued), epoch.to_unix_ns(span.begun),
                               epoch.to_unix_ns(span.ended), span.failed, why, attribute_list,
                               builder.CreateVector(links));
}

/// The least that the span takes in a message whose parts are not shared.
std::size_t unshared_bytes(const wire::TraceSpan& span) {
  constexpr std::size_t per_span = 48;
  constexpr std::size_t per_attribute = 16;
  auto sum =
    per_span + span.name()->size() + span.actor()->size() + span.why()->size() + span.links()->size();
  for (const auto* attribute : *span.attributes())
    sum += per_attribute + attribute->name()->size() + flatbuffers::GetStringView(attribute->text()).size();
  return sum;
}

bool is_well_formed(const wire::TraceSpan& span) {
  const trace_span::kind kind{span.kind()};
  return span.id() != 0 && kind >= trace_span::kind::internal && kind <= trace_span::kind::consumer &&
         span.attributes()->size() <= trace_span::details_max &&
         span.links()->size() % trace_context_size == 0 &&
         span.links()->size() / trace_context_size <= trace_span::details_max;
}

trace_span read_span(const wire::TraceSpan& table, const trace_id& id) {
  trace_span span;
  span.context = {id.first, id.second, table.id(), trace_sampled};
  span.parent = table.parent();
  span.what = trace_span::kind{table.kind()};
  span.name = printable(table.name()->string_view());
  span.actor = printable(table.actor()->string_view(), steps::actor_bytes_max);
  span.begun = date_of(table.begun_ns());
  span.queued = std::min(span.begun, date_of(table.queued_ns()));
  span.ended = std::max(span.begun, date_of(table.ended_ns()));
  span.failed = table.failed();
  span.why = printable(table.why()->string_view());
  for (const auto* attribute : *table.attributes()) {
    auto& added =
      span.attributes.emplace_back(printable(attribute->name()->string_view()), attribute->number());
    if (const auto* text = attribute->text())
      added.second = printable(text->string_view());
  }
  for (std::size_t offset = 0; offset < table.links()->size(); offset += trace_context_size)
    span.links.push_back(read_trace(table.links()->data() + offset));
  return span;
}

} // namespace

std::optional<id_prefix> id_prefix::parse(std::string_view digits) {
  constexpr std::size_t half = 16; // digits
  if (digits.empty() || digits.size() > 2 * half)
    return std::nullopt;
  id_prefix prefix;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    std::uint64_t digit = 0;
    if (std::from_chars(&digits[i], &digits[i] + 1, digit, 16).ec != std::errc{})
      return std::nullopt;
    const auto shift = 4 * (half - 1 - i % half);
    (i < half ? prefix.bits_.first : prefix.bits_.second) |= digit << shift;
    (i < half ? prefix.mask_.first : prefix.mask_.second) |= std::uint64_t{0xf} << shift;
  }
  return prefix;
}

void steps::rename_node(std::string_view old_name, std::string_view new_name) {
  for (auto& span : spans)
    if (node_of(span) == old_name)
      span.actor.replace(0, old_name.size(), new_name);
}

steps recorded_steps(const trace_recorder& recorder, const id_prefix& prefix, std::string_view node) {
  steps found;
  found.spans = recorder.spans_if([&](const trace_span& span) {
    const trace_id id{span.context.trace_high, span.context.trace_low};
    if (!prefix.fits(id) || (!node.empty() && node_of(span) != node))
      return false;
    if (found.traces.size() < steps::traces_max)
      found.traces.insert(id);
    return found.traces.size() == 1;
  });
  if (found.traces.size() > 1)
    found.spans.clear();
  for (auto& span : found.spans)
    for (auto* time : {&span.queued, &span.begun, &span.ended})
      *time = date_of(recorder.anchor().to_unix_ns(*time));
  return found;
}

bytes encode(const steps& content) {
  flatbuffers::FlatBufferBuilder builder;
  std::vector<flatbuffers::Offset<wire::TraceSpan>> spans;
  while (spans.size() < content.spans.size() && builder.GetSize() < encoded_spans_max)
    spans.push_back(add_span(builder, content.spans[spans.size()]));
  std::vector<std::uint64_t> halves;
  for (const auto& [high, low] : content.traces) {
    halves.push_back(high);
    halves.push_back(low);
  }
  const auto left_out = content.left_out + content.spans.size() - spans.size();
  return nested_bytes(builder, wire::CreateTraceStepsDirect(builder, &halves, &spans, left_out,
                                                            content.asked_ns, content.answered_ns));
}

std::optional<steps> decode_steps(byte_view encoded) {
  if (encoded.size() > survey::answer_bytes_max)
    return std::nullopt;
  const auto table = nested_table<wire::TraceSteps>(encoded);
  if (!table || table->traces()->size() % 2 != 0 || table->traces()->size() > 2 * steps::traces_max)
    return std::nullopt;
  steps content{{}, {}, table->left_out(), table->asked_ns(), table->answered_ns()};
  const auto halves = numbers_of(*table->traces());
  for (std::size_t i = 0; i < halves.size(); i += 2)
    content.traces.emplace(halves[i], halves[i + 1]);
  std::size_t unshared = 0; // offsets that all lead to one long text would otherwise give gigabytes
  for (const auto* span : *table->spans()) {
    unshared += unshared_bytes(*span);
    if (content.traces.size() != 1 || !is_well_formed(*span) || unshared > encoded.size())
      return std::nullopt;
    content.spans.push_back(read_span(*span, *content.traces.begin()));
  }
  return content;
}

} // namespace troupe::trace
