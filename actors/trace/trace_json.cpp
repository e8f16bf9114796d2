// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/trace_json.hpp"

#include "actors/trace/whole_trace.hpp"
#include "messages/codec/traceparent.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>

namespace troupe::trace {
namespace {

namespace json = boost::json;

constexpr std::uint64_t ns_in_ms = 1'000'000;

std::int64_t microseconds(duration span) {
  return std::chrono::duration_cast<std::chrono::microseconds>(span).count();
}

/// Only strings can hold bytes that are not UTF-8, so it does no harm to mend the whole text.
std::string text_of(const json::value& what) {
  return mended_utf8(json::serialize(what));
}

/// If a step has sent several messages, it has several attributes of one name. The last one counts.
json::object attributes_of(const trace_span& span) {
  json::object all;
  for (const auto& [name, value] : span.attributes)
    std::visit([&, &key = name](const auto& each) { all[key] = each; }, value);
  return all;
}

const char* name_of_kind(trace_span::kind what) {
  constexpr const char* names[] = {"internal", "server", "client", "producer", "consumer"};
  return names[static_cast<std::size_t>(what) - 1];
}

json::object trace_object(const spans_of_trace& trace, const time_anchor& times) {
  const auto begun = trace.front().begun;
  json::array spans;
  for (const auto& span : trace) {
    json::array links;
    for (const auto& each : span.links)
      links.push_back(json::string{span_id_text(each.span)});
    spans.push_back({{"id", span_id_text(span.context.span)},
                     {"parent", span.parent == 0 ? "" : span_id_text(span.parent)},
                     {"name", span.name},
                     {"kind", name_of_kind(span.what)},
                     {"node", node_of(span)},
                     {"actor", span.actor},
                     {"begun_us", microseconds(span.begun - begun)},
                     {"us", microseconds(span.ended - span.begun)},
                     {"queue_us", microseconds(span.begun - span.queued)},
                     {"failed", span.failed},
                     {"why", span.why},
                     {"attributes", attributes_of(span)},
                     {"links", std::move(links)}});
  }
  return {{"id", trace_id_text(trace.front().context)},
          {"begun_unix_ms", times.to_unix_ns(begun) / ns_in_ms},
          {"spans", std::move(spans)},
          {"story", json::value_from(story_of(trace))}};
}

json::array missing_of(const whole_trace& trace) {
  json::array missing;
  for (const auto& [node, why] : trace.missing)
    missing.push_back({{"node", node}, {"why", why}});
  return missing;
}

// ---- OpenTelemetry

json::object otlp_attribute(std::string_view key, const json::value& value) {
  if (value.is_int64()) // 64-bit integers are strings in the JSON form of Protocol Buffers
    return {{"key", key}, {"value", {{"intValue", std::to_string(value.as_int64())}}}};
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

json::object otlp_span(const trace_span& span, const time_anchor& times) {
  json::array attributes{otlp_attribute("actor.name", json::string{span.actor}),
                         otlp_attribute("queue_us", microseconds(span.begun - span.queued))};
  for (const auto& [name, value] : attributes_of(span))
    attributes.push_back(otlp_attribute(name, value));
  json::array links;
  for (const auto& each : span.links)
    links.push_back({{"traceId", trace_id_text(each)}, {"spanId", span_id_text(each.span)}});
  json::object status{{"code", span.failed ? 2 : 0}};
  if (span.failed)
    status["message"] = span.why;
  return {{"traceId", trace_id_text(span.context)},
          {"spanId", span_id_text(span.context.span)},
          {"parentSpanId", span.parent == 0 ? "" : span_id_text(span.parent)},
          {"name", span.name},
          {"kind", static_cast<int>(span.what)},
          {"startTimeUnixNano", std::to_string(times.to_unix_ns(span.begun))},
          {"endTimeUnixNano", std::to_string(times.to_unix_ns(span.ended))},
          {"attributes", std::move(attributes)},
          {"links", std::move(links)},
          {"status", std::move(status)}};
}

} // namespace

std::string list_json(std::vector<trace_span> all, const time_anchor& times, std::size_t limit,
                      std::string_view search) {
  json::array listed;
  for (const auto& each : traces_in(std::move(all))) {
    if (listed.size() >= limit)
      break;
    if (search.empty() && is_sample(each))
      continue;
    const auto is = summary_of(each);
    const auto fits = [search](const trace_span& span) {
      return span.name.find(search) != span.name.npos || span.actor.find(search) != span.actor.npos;
    };
    if (is.id.find(search) == is.id.npos && std::ranges::none_of(each, fits))
      continue;
    listed.push_back({{"id", is.id},
                      {"name", is.name},
                      {"node", is.node},
                      {"begun_unix_ms", times.to_unix_ns(is.begun) / ns_in_ms},
                      {"us", microseconds(is.took)},
                      {"spans", is.spans},
                      {"failed", is.failed}});
  }
  return text_of(json::object{{"traces", std::move(listed)}});
}

std::string trace_json(const spans_of_trace& trace, const time_anchor& times) {
  return text_of(trace_object(trace, times));
}

std::string trace_json(const whole_trace& trace) {
  json::array nodes;
  for (const auto& [name, node] : trace.nodes)
    nodes.push_back({{"node", name},
                     {"spans", node.spans},
                     {"local", node.is_local},
                     {"clock_ahead_us", microseconds(node.ahead)},
                     {"clock_error_us", microseconds(node.error)}});
  auto answer = trace_object(trace.spans, {});
  answer["nodes"] = std::move(nodes);
  answer["missing"] = missing_of(trace);
  answer["notes"] = json::value_from(notes_of(trace));
  return text_of(json::value(std::move(answer)));
}

std::string with_missing(std::string exported, const whole_trace& trace) {
  if (!trace.missing.empty())
    exported.insert(1, "\"missing\":" + text_of(missing_of(trace)) + ",");
  return exported;
}

std::string file_json(const std::string& path) {
  return text_of(json::object{{"file", path}});
}

std::string otlp_json(const std::vector<trace_span>& spans, const time_anchor& times) {
  // Each span becomes text at once, as the tree of a large export would need several times the memory.
  std::map<std::string, std::string> by_node;
  for (const auto& span : spans) {
    auto& text = by_node[node_of(span)];
    text += (text.empty() ? "" : ",\n") + text_of(otlp_span(span, times));
  }
  std::string all = "{\"resourceSpans\":[";
  for (const auto& [node, text] : by_node) {
    const json::array resource{otlp_attribute("service.name", "troupe"),
                               otlp_attribute("service.instance.id", json::string{node})};
    all += all.ends_with('[') ? "" : ",";
    all += "{\"resource\":{\"attributes\":" + text_of(resource) +
           "},\"scopeSpans\":[{\"scope\":{\"name\":\"troupe\"},\"spans\":[\n" + text + "\n]}]}";
  }
  return all + "]}";
}

} // namespace troupe::trace
