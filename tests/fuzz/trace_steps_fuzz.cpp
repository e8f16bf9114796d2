// SPDX-License-Identifier: BSD-3-Clause
// Any bytes as the answer of a worker. What can be read can be written again, merged and shown.
#include "actors/trace/trace_json.hpp"
#include "actors/trace/whole_trace.hpp"
#include "messages/codec/traceparent.hpp"
#include "messages/types/assert.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const auto content = trace::decode_steps({data, size});
  if (!content || content->spans.empty())
    return 0;
  TROUPE_ASSERT(trace::decode_steps(encode(*content)).has_value());
  const std::vector<trace::worker_answer> workers{{"worker-1", to_bytes({data, size})}};
  const auto whole = trace::merge_answers(trace_id_text(content->spans.front().context),
                                          {.own = *content, .workers = workers});
  TROUPE_ASSERT(whole.has_value());
  for (const auto& span : whole->spans)
    TROUPE_ASSERT(span.queued <= span.begun && span.begun <= span.ended && span.ended <= trace::latest_date);
  TROUPE_ASSERT(!trace_json(*whole).empty() && !trace::perfetto_json(whole->spans, {}).empty());
  return 0;
}
