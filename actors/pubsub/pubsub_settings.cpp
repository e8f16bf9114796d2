// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/pubsub_settings.hpp"

#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>

namespace troupe::pubsub {
namespace {

using verdict_on_setting = expected<void, explained>;

constexpr double score_value_max = 1e9;

unexpected<explained> wrong_entry(std::string_view name, std::string_view entry, std::string_view why) {
  return unexpected(explained{fmt::format("pubsub.{}: '{}' {}", name, printable(entry, printed_max), why)});
}

/// A number of a score, or a time in milliseconds.
template <class Owner>
struct score_field {
  std::string_view name;
  double Owner::* number;
  duration Owner::* time = nullptr;

  void set(Owner& in, double value) const {
    if (number)
      in.*number = value;
    else
      in.*time = std::chrono::milliseconds{std::llround(value)};
  }
};

constexpr auto topic_score_fields = std::to_array<score_field<topic_scoring>>(
  {{"weight", &topic_scoring::weight},
   {"mesh_time_weight", &topic_scoring::mesh_time_weight},
   {"mesh_time_quantum_ms", nullptr, &topic_scoring::mesh_time_quantum},
   {"mesh_time_cap", &topic_scoring::mesh_time_cap},
   {"first_weight", &topic_scoring::first_weight},
   {"first_decay", &topic_scoring::first_decay},
   {"first_cap", &topic_scoring::first_cap},
   {"deficit_weight", &topic_scoring::deficit_weight},
   {"delivery_decay", &topic_scoring::delivery_decay},
   {"delivery_cap", &topic_scoring::delivery_cap},
   {"delivery_threshold", &topic_scoring::delivery_threshold},
   {"delivery_activation_ms", nullptr, &topic_scoring::delivery_activation},
   {"delivery_window_ms", nullptr, &topic_scoring::delivery_window},
   {"failure_weight", &topic_scoring::failure_weight},
   {"failure_decay", &topic_scoring::failure_decay},
   {"invalid_weight", &topic_scoring::invalid_weight},
   {"invalid_decay", &topic_scoring::invalid_decay}});

constexpr auto peer_score_fields = std::to_array<score_field<peer_scoring>>(
  {{"topics_cap", &peer_scoring::topics_cap},
   {"application_weight", &peer_scoring::application_weight},
   {"colocation_weight", &peer_scoring::colocation_weight},
   {"colocation_threshold", &peer_scoring::colocation_threshold},
   {"penalty_weight", &peer_scoring::penalty_weight},
   {"penalty_threshold", &peer_scoring::penalty_threshold},
   {"penalty_decay", &peer_scoring::penalty_decay},
   {"penalty_step", &peer_scoring::penalty_step},
   {"gossip_threshold", &peer_scoring::gossip_threshold},
   {"publish_threshold", &peer_scoring::publish_threshold},
   {"graylist_threshold", &peer_scoring::graylist_threshold},
   {"exchange_threshold", &peer_scoring::exchange_threshold},
   {"opportunistic_threshold", &peer_scoring::opportunistic_threshold},
   {"decay_interval_ms", nullptr, &peer_scoring::decay_interval},
   {"retention_ms", nullptr, &peer_scoring::retention}});

/// An entry of a list, "VALUE" for all topics or "TOPIC:VALUE" for one. A topic may contain colons.
struct scoped_entry {
  explicit scoped_entry(std::string_view entry) : text(entry) {
    const auto colon = entry.rfind(':');
    if (colon != std::string_view::npos)
      topic = typed::trimmed(entry.substr(0, colon));
    value = typed::lower_case(typed::trimmed(entry.substr(colon + 1)));
  }

  std::string_view text;
  std::optional<std::string> topic;
  std::string value;
};

parameters& parameters_for(configuration& in, const scoped_entry& entry) {
  return entry.topic ? in.by_topic.try_emplace(*entry.topic, in.all_topics.with).first->second
                     : in.all_topics.with;
}

verdict_on_setting set_ids(configuration& in, const scoped_entry& entry) {
  const auto* const found = std::ranges::find(message_id_names, entry.value);
  if (found == message_id_names.end())
    return wrong_entry(
      "message_ids", entry.text,
      fmt::format("is none of {}, with or without TOPIC: before it", fmt::join(message_id_names, ", ")));
  const auto form = static_cast<message_ids>(found - message_id_names.begin());
  if (form != message_ids::content && form != message_ids::automatic && !in.all_topics.with_signatures)
    return wrong_entry("message_ids", entry.text,
                       "needs pubsub.signed, as these ids are made of author and number");
  parameters_for(in, entry).ids = form;
  return {};
}

verdict_on_setting set_score(configuration& in, const scoped_entry& entry) {
  const std::string_view assignment = entry.value;
  const auto equals = assignment.find('=');
  const auto name = typed::trimmed(assignment.substr(0, equals));
  auto digits = typed::trimmed(assignment.substr(equals + 1));
  digits.remove_prefix(digits.starts_with('+') && !digits.starts_with("+-") ? 1 : 0);
  double value = 0;
  const auto [stop, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (equals == std::string_view::npos || failed != std::errc{} || stop != digits.data() + digits.size())
    return wrong_entry("score", entry.text, "is not NAME=NUMBER or TOPIC:NAME=NUMBER");
  const auto least = name.ends_with("_ms") ? 0 : -score_value_max;
  if (std::isnan(value) || value < least || value > score_value_max)
    return wrong_entry("score", entry.text,
                       fmt::format("is not from {:.0f} to {:.0f}", least, score_value_max));
  const auto* const of_topic = std::ranges::find(topic_score_fields, name, &score_field<topic_scoring>::name);
  const auto* const of_peer = std::ranges::find(peer_score_fields, name, &score_field<peer_scoring>::name);
  if (of_topic != topic_score_fields.end())
    of_topic->set(parameters_for(in, entry).scoring, value);
  else if (of_peer == peer_score_fields.end())
    return wrong_entry("score", entry.text,
                       "names no parameter of scores (see docs/protocols/pubsub-scores.md)");
  else if (entry.topic)
    return wrong_entry("score", entry.text, "is the same for all topics: leave the topic out");
  else
    of_peer->set(in.all_topics.scoring, value);
  return {};
}

/// The entries for all topics come first, so that those for one topic build on them.
verdict_on_setting read_lists(const section_values& values, configuration& into) {
  for (const bool has_topic : {false, true})
    for (const auto& [name, set] : {std::pair{"message_ids", &set_ids}, std::pair{"score", &set_score}})
      for (const auto& text : values.list(name)) {
        const scoped_entry entry{text};
        if (entry.topic && entry.topic->empty())
          return wrong_entry(name, text, "has no topic before its colon");
        if (auto done = entry.topic.has_value() == has_topic ? set(into, entry) : verdict_on_setting{}; !done)
          return done;
      }
  return {};
}

verdict_on_setting read_addresses(const section_values& values, configuration& into) {
  for (const auto& text : values.list("direct_peers")) {
    const auto address = multiaddr::parse(text);
    if (!address || !address->peer())
      return wrong_entry("direct_peers", text, "is no address that ends with /p2p and a peer id");
    into.direct_peers.emplace(*address->peer(), *address);
  }
  for (const auto& text : values.list("shared_addresses")) {
    const bool is_ip6 = text.find(':') != std::string::npos;
    const auto address = multiaddr::parse(fmt::format("/ip{}/{}", is_ip6 ? 6 : 4, typed::trimmed(text)));
    if (!address || address->components().size() != 1)
      return wrong_entry("shared_addresses", text, "is no IP address");
    into.shared_addresses.insert(
      address->value_of(is_ip6 ? multiaddr_code::ip6 : multiaddr_code::ip4).value());
  }
  return {};
}

/// The errors do not quote an entry, as it has a secret.
verdict_on_setting read_keys(const section_values& values, configuration& into) {
  for (std::size_t number = 1; const auto& text : values.list("keys")) {
    const scoped_entry entry{text};
    const auto key = shared_key::parse(entry.value);
    if (!key || entry.topic.value_or("").empty())
      return unexpected(explained{fmt::format("pubsub.keys: entry {} is not TOPIC:KEY with 64 hexadecimal "
                                              "digits (`openssl rand -hex 32` makes a key)",
                                              number)});
    if (!into.keys.emplace(*entry.topic, *key).second)
      return unexpected(
        explained{fmt::format("pubsub.keys: entry {} is a second one for its topic", number)});
    ++number;
  }
  return {};
}

verdict_on_setting check_scores(const configuration& chosen) {
  const auto& scoring = chosen.all_topics.scoring;
  const auto check = [&](const std::string& scope, const topic_scoring& topic) {
    return scoring.check()
      .and_then([&] { return topic.check(); })
      .and_then([&] { return scoring.is_on ? scoring.check_free_rider(topic) : verdict_on_setting{}; })
      .map_error([&](const explained& why) { return explained{"pubsub.score: " + scope + why.text}; });
  };
  auto outcome = check("", chosen.all_topics.with.scoring);
  for (const auto& [name, with] : chosen.by_topic)
    if (outcome)
      outcome = check(fmt::format("in the topic {}, ", printable(name, printed_max)), with.scoring);
  return outcome;
}

} // namespace

std::vector<setting> configuration::settings() {
  const parameters usual;
  const std::vector<std::string> none;
  return {
    setting{"signed", "sign messages, and refuse those without signature; the same on all nodes of a topic",
            true},
    setting{"keys", "encrypt the messages of these topics, each as TOPIC:KEY with 64 hexadecimal digits",
            none}
      .as_secret(),
    setting{"keep_subscriptions",
            "the console's subscriptions outlive a restart; in a cluster, the default is true", false},
    setting{"d", "peers that a node exchanges all messages of a topic with", std::uint64_t{usual.d}}.range(
      0, 64),
    setting{"d_low", "below so many, more are added", std::uint64_t{usual.d_low}}.range(0, 64),
    setting{"d_high", "above so many, some are removed", std::uint64_t{usual.d_high}}.range(0, 96),
    setting{"heartbeat_ms", "how often a topic's peers are checked and told of missed messages",
            static_cast<std::uint64_t>(usual.heartbeat / std::chrono::milliseconds{1})}
      .range(10, 60'000),
    setting{"flood_publish", "send own messages to all peers of a topic, which is faster but costs more",
            usual.flood_publish},
    setting{"direct_peers",
            "addresses with /p2p of peers that always get all messages; they should list this node too",
            none},
    setting{"message_ids", "how messages are recognised: standard, rust, js or content, also as TOPIC:rust",
            none},
    setting{"scoring", "score peers, and keep bad ones out of the meshes", true},
    setting{"score", "parameters of scores, each as NAME=NUMBER or TOPIC:NAME=NUMBER", none},
    setting{"shared_addresses", "IP addresses that many peers may have without a lower score", none},
    setting{"peer_exchange", "tell a peer for which a mesh has no room of other peers", usual.peer_exchange},
    setting{"strategy", "to whom messages are passed on; the other two are for experiments",
            std::string{strategy_names[0]}}
      .one_of({strategy_names.begin(), strategy_names.end()}),
    setting{"network_size", "the number of nodes that randomsub assumes", std::uint64_t{usual.network_size}}
      .range(1, 1'000'000),
  };
}

expected<configuration, explained> configuration::read(const section_values& values) {
  configuration chosen;
  chosen.all_topics.with_signatures = values.flag("signed");
  chosen.all_topics.scoring.is_on = values.flag("scoring");
  auto& with = chosen.all_topics.with;
  with.d = values.number("d");
  with.d_low = values.number("d_low");
  with.d_high = values.number("d_high");
  with.d_out = std::min({with.d_out, std::max<std::size_t>(with.d_low, 1) - 1, with.d / 2});
  with.heartbeat = std::chrono::milliseconds{values.number("heartbeat_ms")};
  with.flood_publish = values.flag("flood_publish");
  with.peer_exchange = values.flag("peer_exchange");
  with.routing = static_cast<forwarding>(std::ranges::find(strategy_names, values.text("strategy")) -
                                         strategy_names.begin());
  with.network_size = values.number("network_size");
  return with.check()
    .map_error([&](const explained& why) {
      return explained{fmt::format("pubsub: {} (d = {}, d_low = {}, d_high = {})", why.text, with.d,
                                   with.d_low, with.d_high)};
    })
    .and_then([&] { return read_addresses(values, chosen); })
    .and_then([&] { return read_lists(values, chosen); })
    .and_then([&] { return read_keys(values, chosen); })
    .and_then([&] { return check_scores(chosen); })
    .map([&] { return chosen; });
}

topic::options configuration::options_of(const std::string& topic) const {
  auto options = all_topics;
  options.name = topic;
  if (const auto own = by_topic.find(topic); own != by_topic.end())
    options.with = own->second;
  return options;
}

} // namespace troupe::pubsub
