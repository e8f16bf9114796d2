// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/whole_trace.hpp"

#include "actors/trace/clocks.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace troupe::trace {
namespace {

constexpr const char* further_nodes = "other nodes";

std::string why_no_step(duration ahead) {
  std::string why =
    "it has no step of this trace: it has forgotten it, or the message has not arrived or carried no trace";
  if (const auto minutes = std::chrono::round<std::chrono::minutes>(ahead).count(); std::abs(minutes) > 1)
    why += fmt::format("; its clock is {} minutes {}, so it may have dropped the message", std::abs(minutes),
                       minutes > 0 ? "ahead" : "behind");
  return why;
}

std::string with_hint_if_late(const std::string& why) {
  return why == "it did not answer in time" ? why + " (if its link is slow, ask it with --local)" : why;
}

/// Names the nodes at which trace_recorder::admit has left its mark.
void miss_steps_beyond_limit(whole_trace& trace) {
  for (const auto& span : trace.spans)
    if (span.name == "trace limit")
      trace.missing.try_emplace(
        node_of(span),
        fmt::format("its process follows only {} messages of a trace, so later ones may look lost",
                    trace_recorder::trace_spans_max));
}

class trace_merger {
public:
  trace_merger(const id_prefix& prefix, steps own) : prefix_(prefix), traces_(std::move(own.traces)) {
    trust(own);
    span_count_ = own.spans.size();
    clocks_.push_back({std::move(own.spans), {}});
  }

  void add(const worker_answers& workers) {
    if (!workers)
      return fail("other workers", workers.error());
    for (const auto& answer : *workers) {
      if (!answer.body) {
        (answer.is_silent ? missing_ : absent_)[answer.worker] = with_hint_if_late(answer.body.error().text);
        absent_workers_.push_back(answer.worker);
      } else if (auto content = read(answer.worker, *answer.body)) {
        trust(*content);
        const auto range = survey::clock_offset::measure(answer.sent_ns, content->asked_ns,
                                                         content->answered_ns, answer.received_ns);
        keep(answer.worker, *std::move(content), range);
      }
    }
  }

  /// After the workers, as these also answer for their nodes.
  void add(const expected<survey::findings, explained>& nodes) {
    if (!nodes)
      return fail(further_nodes, nodes.error());
    std::multiset<std::string> names;
    for (const auto& [node, finding] : *nodes)
      names.insert(short_name(node));
    for (const auto& [node, finding] : *nodes)
      if (const auto name = short_name(node); !trusted_nodes_.contains(name))
        add(finding,
            names.count(name) == 1 ? name : to_base58(node)); // anybody can make a key for a short name
  }

  std::size_t fitting() const { return traces_.size(); }
  const std::map<std::string, std::string>& missing() const { return missing_; }

  whole_trace take() {
    align_clocks(clocks_);
    whole_trace trace;
    for (auto& clock : clocks_)
      for (auto& span : clock.spans) {
        auto& node = trace.nodes[node_of(span)];
        node = {node.spans + 1, &clock == &clocks_.front(), clock.ahead,
                std::max(clock.range.most - clock.ahead, clock.ahead - clock.range.least)};
        trace.spans.push_back(std::move(span));
      }
    std::ranges::stable_sort(trace.spans, {}, &trace_span::begun);
    return trace;
  }

  /// Names those that steps have sent something to, or have got a broadcast from.
  void miss_partners(const whole_trace& trace) {
    for (const auto& span : trace.spans)
      for (const auto& [key, value] : span.attributes) {
        const auto* const name = std::get_if<std::string>(&value);
        const bool is_partner =
          key == "peer" ? !span.failed : span.name == "deliver" && (key == "from" || key == "origin");
        if (name == nullptr || !is_partner || trace.nodes.contains(*name) || renamed_.contains(*name))
          continue;
        const auto known = absent_.find(*name);
        if (missing_.size() < whole_trace::missing_max)
          missing_.try_emplace(*name, known == absent_.end() ? why_unknown_ : known->second);
        else
          missing_.try_emplace(further_nodes, "too many are missing to name them all");
      }
  }

  /// No step tells who has sent its message. So if the beginning is missing, this names those that may have
  /// it.
  void miss_beginning(const trace_span& first, const expected<survey::findings, explained>& nodes) {
    if (first.parent == 0 || first.what == trace_span::kind::server)
      return;
    auto suspects = absent_workers_;
    const auto suspect = [&](const peer_id& peer) {
      if (const auto known = nodes->find(peer);
          known != nodes->end() && known->second.result != survey::outcome::answered)
        suspects.push_back(short_name(peer));
    };
    if (nodes)
      for (const auto& [node, finding] : *nodes)
        if (short_name(node) == node_of(first)) {
          std::ranges::for_each(finding.neighbours, suspect);
          std::ranges::for_each(finding.outdated, suspect);
        }
    for (const auto& name : suspects)
      if (const auto known = absent_.find(name); known != absent_.end())
        missing_.try_emplace(name, "the trace may have begun there, but " + known->second);
    if (missing_.empty())
      missing_.emplace("the beginning", "no node that has answered has the step that caused the first one");
  }

private:
  void fail(const std::string& group, const explained& reason) {
    missing_[group] = "they could not be asked: " + reason.text;
    why_unknown_ = "it could not be asked";
  }

  void add(const survey::finding& finding, const std::string& shown_name) {
    using enum survey::outcome;
    const auto name = short_name(finding.node);
    if (finding.result != answered) {
      const bool is_unwilling =
        finding.result == stranger || finding.result == refused || finding.result == outdated;
      (is_unwilling && name == shown_name ? absent_ : missing_)[shown_name] =
        with_hint_if_late(finding.why());
      return;
    }
    auto content = read(shown_name, finding.body);
    if (!content)
      return;
    if (std::ranges::any_of(content->spans, [&](const trace_span& span) { return node_of(span) != name; })) {
      missing_[shown_name] = "it has answered with steps of another node";
      return;
    }
    const auto known = std::erase_if(content->spans, [this](const trace_span& span) {
      return trusted_spans_.contains(span.context.span); // under the name of its worker
    });
    if (known > 0 || name != shown_name)
      renamed_.insert(name);
    content->rename_node(name, shown_name);
    keep(shown_name, *std::move(content), finding.ahead);
  }

  std::optional<steps> read(const std::string& name, byte_view body) {
    auto content = decode_steps(body);
    if (content &&
        std::ranges::all_of(content->traces, [this](const trace_id& id) { return prefix_.fits(id); }))
      return content;
    missing_[name] = "its answer is malformed";
    return std::nullopt;
  }

  void trust(const steps& content) {
    for (const auto& span : content.spans) {
      trusted_nodes_.insert(node_of(span));
      trusted_spans_.insert(span.context.span);
    }
  }

  void keep(const std::string& name, steps content, const survey::clock_offset& range) {
    traces_.merge(content.traces);
    const auto room = whole_trace::spans_max - std::min(span_count_, whole_trace::spans_max);
    if (content.spans.size() > room) {
      content.left_out += content.spans.size() - room;
      content.spans.resize(room);
      content.spans.shrink_to_fit();
    }
    if (content.left_out > 0)
      missing_[name] =
        fmt::format("there is no room for its last {} steps (ask it with --local)", content.left_out);
    absent_[name] = why_no_step(range.likely());
    span_count_ += content.spans.size();
    clocks_.push_back({std::move(content.spans), range});
  }

  id_prefix prefix_;
  std::set<trace_id> traces_;
  std::vector<clocked_steps> clocks_; // the first is that of this process
  std::size_t span_count_ = 0;
  std::set<std::string> trusted_nodes_; // what this process and the workers have told
  std::set<std::uint64_t> trusted_spans_;
  std::set<std::string> renamed_;
  std::map<std::string, std::string> missing_;
  std::map<std::string, std::string> absent_; // the reason to give if the trace leads to one that has no step
  std::vector<std::string> absent_workers_;
  std::string why_unknown_ = "it is gone, or not connected to a node that has answered";
};

} // namespace

expected<whole_trace, explained> merge_answers(std::string_view digits, trace_answers collected) {
  const auto prefix = id_prefix::parse(digits);
  if (!prefix)
    return unexpected(no_single_trace(digits, 0));
  trace_merger merger{*prefix, std::move(collected.own)};
  merger.add(collected.workers);
  merger.add(collected.nodes);
  if (merger.fitting() > 1)
    return unexpected(no_single_trace(digits, merger.fitting()));
  auto trace = merger.take();
  if (trace.spans.empty()) {
    auto error = no_single_trace(digits, 0);
    if (const auto& missing = merger.missing(); !missing.empty())
      error.text += fmt::format("; missing: {}: {}{}", missing.begin()->first, missing.begin()->second,
                                missing.size() > 1 ? fmt::format(", and {} more", missing.size() - 1) : "");
    return unexpected(std::move(error));
  }
  if (!collected.is_local) {
    merger.miss_partners(trace);
    merger.miss_beginning(first_step(trace.spans), collected.nodes);
    trace.missing = merger.missing();
  }
  miss_steps_beyond_limit(trace);
  return trace;
}

std::vector<std::string> notes_of(const whole_trace& trace) {
  using milliseconds = std::chrono::duration<double, std::milli>;
  std::vector<std::string> lines;
  for (const auto& [name, node] : trace.nodes)
    // A smaller offset is not worth a note.
    if (const milliseconds offset = std::chrono::abs(node.ahead); offset - node.error > milliseconds{1})
      lines.push_back(fmt::format("corrected: the clock of {} is {:.1f} ms {}, give or take {:.1f} ms", name,
                                  offset.count(), node.ahead > duration{} ? "ahead" : "behind",
                                  milliseconds{node.error}.count()));
  for (const auto& [name, why] : trace.missing)
    lines.push_back(printable(fmt::format("missing: {}: {}", name, why)));
  return lines;
}

} // namespace troupe::trace
