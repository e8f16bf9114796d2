// SPDX-License-Identifier: BSD-3-Clause
// Traces across runtimes with different clocks, and what a worker does with unusual answers.
#include "actors/runtime/trace/active_trace.hpp"
#include "messages/codec/traceparent.hpp"
#include "node/cluster/node_calls.hpp"
#include "node/cluster/worker_traces.hpp"
#include "tools/testbed/testbed.hpp"

#include <boost/asio/use_future.hpp>
#include <catch2/catch.hpp>

#include <future>

namespace whole_trace_test {

using namespace troupe;
using namespace std::chrono_literals;

std::future<std::string> story_at(const node& asked, const trace_context& id) {
  const auto story = std::make_shared<std::promise<std::string>>();
  auto future = story->get_future();
  const auto tracing = std::ranges::find(asked.services(), "trace", &running_service::name);
  tracing->parts.commands.front().run({trace_id_text(id)},
                                      [story](const expected<std::string, explained>& text) {
                                        story->set_value(text ? *text : text.error().text);
                                      });
  return future;
}

trace_context record_step(const node& recording, const std::string& name, const trace_context& cause = {}) {
  return trace_step{recording.links().context, name, cause}.context();
}

std::size_t count_in(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (auto place = text.find(part); place != std::string::npos; place = text.find(part, place + 1))
    ++count;
  return count;
}

TEST_CASE("whole trace: 21 nodes of one process, and one whose clock is an hour behind", "[system][trace]") {
  const auto bed = testbed::testbed::set_up({21, nullptr}).value();
  runtime late{2};
  auto anchor = late.traces()->anchor();
  anchor.at += 1h;
  const_cast<std::shared_ptr<trace_recorder>&>(late.traces()) = std::make_shared<trace_recorder>(7, anchor);
  const auto outside = node::start(late, {.config = testbed::testbed_config()}).value();
  REQUIRE(outside->connect(bed->peers().front()->listen_addresses().front(), boost::asio::use_future).get());
  trace_context cause;
  for (const auto* member : bed->peers())
    cause = record_step(*member, "before", cause);
  cause = record_step(*bed->peers().front(), "after", record_step(*outside, "between", cause));
  for (const auto* asked : {outside.get(), bed->peers().back()}) {
    std::string story;
    for (const auto end = std::chrono::steady_clock::now() + 30s;
         count_in(story, "+") != 23 && std::chrono::steady_clock::now() < end;)
      story = story_at(*asked, cause).get(); // until the surveyors have heard of the new session
    INFO(story);
    CHECK(count_in(story, ": before") == 21);
    CHECK(story.rfind(": before") < story.find(": between"));
    CHECK(story.find(": between") < story.find(": after"));
    CHECK(count_in(story, "corrected: ") == (asked == outside.get() ? 21U : 1U));
    CHECK(count_in(story, "missing: ") == 0);
  }
}

class halted_clock final : public node_clock {
public:
  time_point now() const override { return time_point{1s}; }
  std::uint64_t wall_ms() const override { return 1; }
};

/// The answers of a controller whose other worker has just gone.
cluster::call_taker::behavior_type with_lost_worker(cluster::call_taker::pointer, node_context) {
  return {[](const flat<wire::ClusterCall>& question) {
    return cluster::asks_for_trace(*question)
             ? cluster::not_running(question->node()->str())
             : cluster::call_succeeded(R"({"workers": [{"name": "worker-2", "state": "connected"}]})");
  }};
}

TEST_CASE("whole trace: a worker names a lost one, and limits questions and answers", "[system][trace]") {
  using cluster::worker_traces;
  runtime process{2};
  const auto own = node::start(process, {.config = testbed::testbed_config()}).value();
  const node_context context{std::make_shared<halted_clock>(), nullptr, random_stream{0}, "worker-1"};
  const auto traces = std::make_shared<worker_traces>(context, process.traces(), own->links().context.name);
  const auto relay = spawn(process.actors(), context, with_lost_worker);
  traces->serve(*own, relay);
  const auto id = [&] {
    const trace_step step{own->links().context, "forwarded"};
    describe_step("peer", "worker-2");
    return step.context();
  }();
  for (int i = 0; i < worker_traces::question_rate::burst; ++i)
    CHECK(story_at(*own, id).get().find("missing: worker-2: ") != std::string::npos);
  CHECK(count_in(story_at(*own, id).get(), "other workers: they could not be asked: too many") == 1);
  const auto question = cluster::trace_call("worker-1", trace_id_text(id));
  for (int i = 0; i < worker_traces::answer_rate::burst; ++i)
    CHECK(cluster::text_of(traces->answer(*question)->error()).empty());
  CHECK(cluster::text_of(traces->answer(*question)->error()).starts_with("it gets too many"));
  ask_to_stop(relay);
}

} // namespace whole_trace_test
