// SPDX-License-Identifier: BSD-3-Clause
// The score of a gossipsub peer, from its counters and their parameters.
#include "actors/pubsub/score.hpp"
#include "tools/conform/suites.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe::conform {
namespace {

namespace json = boost::json;

constexpr double magnitude_max = 1e9;
constexpr std::uint64_t milliseconds_max = 1'000'000'000'000;
constexpr std::uint64_t colocated_max = 1'000'000;
constexpr std::uint64_t decays_max = 10'000;

/// Reads the fields of one case, and keeps the first error. After that, the values mean nothing.
class score_case {
public:
  outcome evaluate(const json::object& from) {
    decays_ = take(number_field(from, "decays", 0, decays_max, 0));
    pubsub::peer_scoring with;
    with.topics_cap = real(from, "topic_cap", 0, magnitude_max, 0);
    pubsub::score_parts parts;
    if (from.contains("topics"))
      for (const auto& topic : array(from, "topics"))
        add_topic(object(topic, "a topic"), parts);
    double application = 0;
    double penalty = 0;
    std::vector<std::size_t> colocated;
    if (const auto* p5 = part(from, "p5")) {
      with.application_weight = real(*p5, "weight", -magnitude_max, magnitude_max);
      application = real(*p5, "value", -magnitude_max, magnitude_max);
    }
    if (const auto* p6 = part(from, "p6")) {
      with.colocation_weight = punishment(*p6);
      with.colocation_threshold = static_cast<double>(take(number_field(*p6, "threshold", 1, colocated_max)));
      for (const auto& peers : array(*p6, "peers"))
        colocated.push_back(take(whole_number(peers, "an entry of \"peers\"", 0, colocated_max)));
    }
    if (const auto* p7 = part(from, "p7")) {
      with.penalty_weight = punishment(*p7);
      with.penalty_threshold = real(*p7, "threshold");
      penalty = counter(*p7);
    }
    parts.set_others(application, colocated, penalty, with);
    if (error_)
      return unexpected(*error_);
    return json::object{{"score", parts.total(with)}};
  }

private:
  void add_topic(const json::object& from, pubsub::score_parts& to) {
    pubsub::topic_scoring with{.weight = real(from, "weight"), .mesh_time_weight = 0};
    pubsub::topic_tally tally;
    if (from.contains("mesh_ms"))
      tally.mesh_time = time(from, "mesh_ms", 0);
    if (const auto* p1 = part(from, "p1")) {
      with.mesh_time_weight = real(*p1, "weight");
      with.mesh_time_quantum = std::max<duration>(time(*p1, "quantum_ms", 1), std::chrono::milliseconds{1});
      with.mesh_time_cap = real(*p1, "cap");
    }
    if (const auto* p2 = part(from, "p2")) {
      with.first_weight = real(*p2, "weight");
      tally.first = counter(*p2);
    }
    if (const auto* p3 = part(from, "p3")) {
      with.deficit_weight = punishment(*p3);
      with.delivery_threshold = real(*p3, "threshold");
      with.delivery_activation = time(*p3, "activation_ms", 0);
      tally.deliveries = counter(*p3);
    }
    if (const auto* p3b = part(from, "p3b")) {
      with.failure_weight = punishment(*p3b);
      tally.failures = counter(*p3b);
    }
    if (const auto* p4 = part(from, "p4")) {
      with.invalid_weight = punishment(*p4);
      tally.invalid = counter(*p4);
    }
    to.add_topic(tally, with);
  }

  double counter(const json::object& from) {
    const auto raw = real(from, "count");
    auto count = std::min(raw, real(from, "cap", 0, magnitude_max, magnitude_max));
    const auto decay = real(from, "decay", 0, 1, 1);
    for (std::uint64_t i = 0; i < decays_; ++i)
      count = pubsub::decayed(count, decay);
    return count;
  }

  double punishment(const json::object& from) { return real(from, "weight", -magnitude_max, 0); }

  double real(const json::object& from, std::string_view name, double min = 0, double max = magnitude_max,
              std::optional<double> missing = {}) {
    const auto* value = from.if_contains(name);
    if (!value)
      return missing ? *missing : take<double>(bad_case(fmt::format("the field \"{}\" is missing", name)));
    if (!value->is_number() || value->to_number<double>() < min || value->to_number<double>() > max)
      return take<double>(
        bad_case(fmt::format("the field \"{}\" is no number from {} to {}", name, min, max)));
    return value->to_number<double>();
  }

  duration time(const json::object& from, std::string_view name, std::uint64_t min) {
    return std::chrono::milliseconds{take(number_field(from, name, min, milliseconds_max))};
  }

  const json::array& array(const json::object& from, std::string_view name) {
    static const json::array none;
    const auto* found = take(array_field(from, name));
    return found ? *found : none;
  }

  const json::object& object(const json::value& value, std::string_view name) {
    static const json::object none;
    if (!value.is_object())
      take<bool>(bad_case(fmt::format("{} is no object", name)));
    return value.is_object() ? value.get_object() : none;
  }

  const json::object* part(const json::object& from, std::string_view name) {
    const auto* value = from.if_contains(name);
    return value ? &object(*value, fmt::format("the field \"{}\"", name)) : nullptr;
  }

  template <class Value>
  Value take(const expected<Value, explained>& field) {
    if (!field && !error_)
      error_ = field.error();
    return field.value_or(Value{});
  }

  std::uint64_t decays_ = 0;
  std::optional<explained> error_;
};

} // namespace

outcome evaluate_gossip_score(const json::object& from) {
  return score_case{}.evaluate(from);
}

} // namespace troupe::conform
