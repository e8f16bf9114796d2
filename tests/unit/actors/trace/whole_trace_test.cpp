// SPDX-License-Identifier: BSD-3-Clause
#include "actors/trace/whole_trace.hpp"

#include "actors/trace/trace_json.hpp"
#include "messages/codec/nested_table.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/runtime.hpp"
#include "wire/trace_generated.h"

#include <catch2/catch.hpp>

namespace whole_trace_test {

using namespace troupe;
using namespace troupe::trace;
using namespace std::chrono_literals;
using survey::outcome;

constexpr std::uint64_t high = 0xab00'0000'0000'0000;
constexpr time_point noon{400'000h};

/// Twins have the same short name.
peer_id peer_at(std::uint8_t number, std::uint8_t twin = 0) {
  bytes multihash(34, number);
  multihash[0] = 0x12;
  multihash[1] = 0x20;
  multihash.back() = twin;
  return peer_id::from_multihash(multihash).value();
}
std::string name_at(std::uint8_t number) {
  return short_name(peer_at(number));
}
trace_span step(std::uint8_t number, std::uint64_t id, std::uint64_t parent = 1, duration after = 1ms) {
  const auto time = noon + after;
  return {{high, 1, id, trace_sampled},
          parent,
          trace_span::kind::consumer,
          "work",
          name_at(number) + "/actor",
          time,
          time,
          time};
}
steps steps_of(std::vector<trace_span> spans) {
  return {{trace_id{high, 1}}, std::move(spans)};
}

struct scene {
  trace_answers collected{.own = steps_of({step(1, 1, 0, 0s)})};

  survey::finding& answer(const peer_id& from, const steps& content = {}) {
    return (*collected.nodes)[from] = {{.node = from, .result = outcome::answered, .body = encode(content)}};
  }
  void send_to(const std::string& name) { collected.own.spans.front().attributes.emplace_back("peer", name); }
  whole_trace merge() const { return merge_answers("AB", collected).value(); }
};

TEST_CASE("whole trace: steps survive the wire, and their text is made printable", "[unit][trace]") {
  auto span = step(1, 2);
  span.queued -= 5us;
  span.ended += 7us;
  span.failed = true;
  span.why = "no room";
  span.attributes = {{"text", ""}, {"number", std::int64_t{-3}}};
  span.links = {{7, 8, 9, 1}};
  CHECK(otlp_json(decode_steps(encode(steps_of({span}))).value().spans, {}) == otlp_json({span}, {}));
  span.name = span.why = span.actor = "\x1b[2J\n" + std::string(5'000, 'x');
  const auto decoded = decode_steps(encode(steps_of({span}))).value().spans;
  CHECK(story_of(decoded).front().find_first_of("\x1b\n") == std::string::npos);
  CHECK(decoded.front().actor.size() < 300);
  CHECK(decoded.front().name.size() < 1'100);
  span.what = trace_span::kind{9};
  CHECK_FALSE(decode_steps(encode(steps_of({span}))));
}

TEST_CASE("whole trace: a small answer does not decode to a large one", "[unit][trace]") {
  const auto repeated = [](std::size_t times) {
    flatbuffers::FlatBufferBuilder builder;
    const std::vector<flatbuffers::Offset<wire::TraceAttribute>> attributes;
    const bytes links;
    const std::string name(100'000, 'x');
    const std::vector spans(times, wire::CreateTraceSpanDirect(builder, 1, 0, 1, name.c_str(), "", 0, 0, 0,
                                                               false, "", &attributes, &links));
    const std::vector<std::uint64_t> id{high, 1};
    return nested_bytes(builder, wire::CreateTraceStepsDirect(builder, &id, &spans));
  };
  CHECK(decode_steps(repeated(1)));
  CHECK_FALSE(decode_steps(repeated(20'000)));
}

TEST_CASE("whole trace: a node picks its own steps, and none for an ambiguous prefix", "[unit][trace]") {
  trace_recorder recorder{1, {}};
  recorder.add(step(1, 1));
  for (auto span = step(2, 2); span.context.trace_low < steps::traces_max + 5; ++span.context.trace_low)
    recorder.add(span);
  const auto prefix = id_prefix::parse("aB0").value();
  CHECK(recorded_steps(recorder, prefix, name_at(1)).spans.size() == 1);
  CHECK(recorded_steps(recorder, prefix).spans.empty());
  CHECK(recorded_steps(recorder, prefix).traces.size() == steps::traces_max);
}

TEST_CASE("whole trace: names the silent nodes, and others only if it leads to them", "[unit][trace]") {
  scene network;
  network.answer(peer_at(2)).result = outcome::silent;
  network.answer(peer_at(3)).result = outcome::stranger;
  network.answer(peer_at(4)).result = outcome::outdated;
  network.answer(peer_at(5));
  CHECK(notes_of(network.merge()) ==
        std::vector<std::string>{
          "missing: i:020202: it did not answer in time (if its link is slow, ask it with --local)"});
  SECTION("by a message") {
    for (std::uint8_t number = 3; number <= 6; ++number)
      network.send_to(name_at(number));
    const auto missing = network.merge().missing;
    CHECK(missing.at(name_at(3)).starts_with("it does not let this node look"));
    CHECK(missing.at(name_at(4)).starts_with("it takes no part"));
    CHECK(missing.at(name_at(5)).starts_with("it has no step"));
    CHECK(missing.at(name_at(6)).starts_with("it is gone"));
  }
  SECTION("by its beginning") {
    network.collected.own.spans.front().parent = 99;
    network.answer(peer_at(1)).outdated = {peer_at(4)};
    CHECK(network.merge().missing.size() == 2);
    CHECK(network.merge().missing.at(name_at(4)).starts_with("the trace may have begun there"));
  }
  SECTION("up to a limit") {
    for (std::size_t i = 0; i < 2 * whole_trace::missing_max; ++i)
      network.send_to(std::to_string(i));
    CHECK(network.merge().missing.size() == whole_trace::missing_max + 1);
  }
}

TEST_CASE("whole trace: tells of a wrong clock of a node without steps", "[unit][trace]") {
  scene network;
  network.send_to(name_at(2));
  network.answer(peer_at(2)).ahead = {1s, 2s};
  CHECK_THAT(network.merge().missing.at(name_at(2)), !Catch::Contains("clock"));
  network.answer(peer_at(2)).ahead = {-601s, -599s};
  CHECK_THAT(network.merge().missing.at(name_at(2)), Catch::Contains("its clock is 10 minutes behind"));
}

TEST_CASE("whole trace: tells that a process no longer follows it", "[unit][trace]") {
  trace_recorder recorder{1, {}};
  const auto first = step(1, 1, 0);
  const auto missing_after = [&](std::uint32_t messages) {
    for (std::uint32_t i = 0; i < messages; ++i) {
      recorder.add(first);
      recorder.admit(first.context);
    }
    const auto own = recorded_steps(recorder, id_prefix::parse("ab").value());
    return merge_answers("ab", {.own = own, .is_local = true}).value().missing;
  };
  CHECK(missing_after(trace_recorder::trace_spans_max).empty());
  CHECK(missing_after(1).at(name_at(1)).starts_with("its process follows only 10000 messages"));
  CHECK(missing_after(9'000).size() == 1); // the first mark is overwritten
}

TEST_CASE("whole trace: without a survey it has the own steps, and says so", "[unit][trace]") {
  scene network;
  network.collected.nodes = unexpected(explained{"busy"});
  CHECK(network.merge().spans.size() == 1);
  CHECK(network.merge().missing.at("other nodes") == "they could not be asked: busy");
}

TEST_CASE("whole trace: a node cannot pose as another one", "[unit][trace]") {
  scene network;
  network.answer(peer_at(1, 1), steps_of({step(1, 2)}));
  network.answer(peer_at(2), steps_of({step(3, 3)}));
  network.answer(peer_at(4), steps_of({step(4, 4)}));
  network.answer(peer_at(4, 1), steps_of({step(4, 5)}));
  network.answer(peer_at(5), {{trace_id{1, 1}}, {step(5, 6)}});
  const auto whole = network.merge();
  CHECK(whole.spans.size() == 3);
  CHECK(whole.nodes.contains(to_base58(peer_at(4))));
  CHECK(whole.nodes.contains(to_base58(peer_at(4, 1))));
  CHECK(whole.missing.at(name_at(2)) == "it has answered with steps of another node");
  CHECK(whole.missing.at(name_at(5)) == "its answer is malformed");
}

TEST_CASE("whole trace: tells of steps for which there is no room", "[unit][trace]") {
  scene network;
  auto large = step(2, 2);
  large.attributes.assign(trace_span::details_max, {std::string(2'000, 'k'), std::string(2'000, 'v')});
  network.answer(peer_at(2), steps_of(std::vector(10, large)));
  CHECK(network.merge().missing.at(name_at(2)).starts_with("there is no room for its last 3 steps"));
  network.collected.own.spans.resize(whole_trace::spans_max - 1, step(1, 7));
  CHECK(network.merge().missing.at(name_at(2)).starts_with("there is no room for its last 9 steps"));
}

TEST_CASE("whole trace: causes choose among the measured offsets of clocks", "[unit][trace]") {
  scene network; // a message goes round in 3 ms; the middles of the ranges are off by 40 ms
  network.answer(peer_at(2), steps_of({step(2, 2, 1, 1h + 1ms)})).ahead = {1h - 10ms, 1h + 90ms};
  network.answer(peer_at(3), steps_of({step(3, 3, 2, -5s + 2ms)})).ahead = {-5s - 90ms, -5s + 10ms};
  network.collected.own.spans.push_back(step(1, 4, 3, 3ms));
  const auto whole = network.merge();
  for (std::uint64_t i = 0; i < 4; ++i)
    CHECK(whole.spans.at(i).context.span == i + 1);
  CHECK(std::chrono::abs(whole.nodes.at(name_at(2)).ahead - 1h) <= whole.nodes.at(name_at(2)).error);
  CHECK(notes_of(whole).back() ==
        "corrected: the clock of i:030303 is 4999.5 ms behind, give or take 1.5 ms");
}

TEST_CASE("whole trace: a process dates its steps finer than in milliseconds", "[unit][trace]") {
  const auto fraction_ns = [] { return runtime{1}.traces()->anchor().unix_ns % 1'000'000; };
  CHECK(fraction_ns() + fraction_ns() > 0);
}

TEST_CASE("whole trace: absurd times stay in range, and do not move this clock", "[unit][trace]") {
  scene network;
  auto span = step(2, 2);
  span.queued = span.begun = GENERATE(time_point::min(), time_point{}, time_point::max());
  const auto told = GENERATE(std::uint64_t{1} << 62U, std::uint64_t{1} << 63U);
  network.answer(peer_at(2), steps_of({span})).ahead = survey::clock_offset::measure(0, told, told, 0);
  network.collected.own.spans.push_back(step(1, 3, 2));
  const auto whole = network.merge();
  CHECK(whole.nodes.at(name_at(1)).ahead == 0s);
  CHECK(whole.spans.front().queued >= time_point{});
  CHECK(whole.spans.back().ended <= latest_date);
}

} // namespace whole_trace_test
