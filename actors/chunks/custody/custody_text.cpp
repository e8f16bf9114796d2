// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/custody/custody_text.hpp"

#include "actors/chunks/custody/judge.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <map>

namespace troupe::chunks::custody {
namespace {

namespace json = boost::json;

template <class Array>
std::optional<Array> array_in_hex(std::string_view text) {
  const auto content = from_hex(typed::trimmed(text));
  Array value{};
  if (!content || content->size() != value.size())
    return std::nullopt;
  std::ranges::copy(*content, value.begin());
  return value;
}

/// Empty if it is missing, or no text.
std::string text_at(const json::value* field) {
  return field != nullptr && field->is_string() ? std::string{field->get_string()} : std::string{};
}

/// The error is the name of a field.
expected<policy, const char*> policy_in(const json::object& fields) {
  const auto* const until = fields.if_contains("until");
  const auto* const members = fields.if_contains("insurers");
  if (until == nullptr || !until->is_int64())
    return unexpected<const char*>{"until"};
  if (members == nullptr || !members->is_array())
    return unexpected<const char*>{"insurers"};
  std::vector<std::string> ids;
  for (const auto& member : members->get_array())
    ids.push_back(text_at(&member));
  const auto insurers = parse_insurers(text_at(fields.if_contains("network")), ids);
  const auto insurer = parse_peer_id(typed::canonical_id(text_at(fields.if_contains("insurer"))));
  const auto address = text_at(fields.if_contains("address"));
  const auto file = parse_address(address.substr(0, address.find('#'))); // without the key of a private file
  const auto index = parse_address(text_at(fields.if_contains("index"))).value_or(digest{});
  const auto seal = array_in_hex<signature>(text_at(fields.if_contains("signature")));
  if (!insurers || !insurer)
    return unexpected{insurers ? "insurer" : "insurers"};
  if (!file || !seal)
    return unexpected{file ? "signature" : "address"};
  return policy{{*file, index, static_cast<std::uint64_t>(until->get_int64()), insurers->hash()},
                *insurers,
                *insurer,
                *seal};
}

const char* name_of(outcome how) {
  return outcome_names.at(static_cast<std::size_t>(how));
}

/// `found` is null for a fork.
json::object finding_json(const judged_finding& judged, const finding* found) {
  json::array chain;
  for (const auto& node : judged.chain) {
    json::object hop{{"peer", to_base58(node)}, {"actor", short_name(node)}};
    if (found != nullptr)
      hop["bin"] = bin_at(node, found->address);
    chain.push_back(std::move(hop));
  }
  json::object told{{"verdict", name_of(judged.ruled.is)},
                    {"peer", to_base58(judged.chain.back())},
                    {"why", judged.ruled.why},
                    {"chain", std::move(chain)}};
  if (found != nullptr)
    told.insert({{"chunk", to_hex(found->address)}, {"chunks", found->alike}});
  return told;
}

} // namespace

expected<std::chrono::seconds, explained> parse_term(std::string_view text) {
  const std::map<char, std::uint64_t> units{
    {'s', 1}, {'m', 60}, {'h', 3'600}, {'d', day_seconds}, {'w', 7 * day_seconds}, {'y', 365 * day_seconds}};
  const auto word = typed::lower_case(typed::trimmed(text));
  const auto unit = word.empty() || typed::trimmed(text).ends_with('M')
                      ? units.end()
                      : units.find(word.back()); // M may mean months
  const auto count = typed::parse_number(word.substr(0, word.size() - 1)).value_or(0);
  if (unit == units.end() || count == 0)
    return unexpected(
      explained{"must be a time such as 30d: a whole number from 1, then s, m (minutes), h, d, w or y"});
  if (count > insured_days_max * day_seconds / unit->second)
    return unexpected(explained{fmt::format("must be at most {} days", insured_days_max)});
  return std::chrono::seconds{count * unit->second};
}

std::optional<digest> parse_address(std::string_view text) {
  return array_in_hex<digest>(typed::canonical_id(text));
}

std::string policy_text(const policy& insured) {
  json::array members;
  for (const auto& member : insured.insurers.members)
    members.emplace_back(to_base58(member));
  json::object fields{{"address", to_hex(insured.terms.file)}, {"until", insured.terms.until},
                      {"insurer", to_base58(insured.insurer)}, {"network", insured.insurers.network},
                      {"insurers", std::move(members)},        {"signature", to_hex(insured.seal)}};
  if (insured.terms.index != digest{})
    fields["index"] = to_hex(insured.terms.index);
  return json::serialize(fields);
}

expected<policy, explained> parse_policy(std::string_view text) {
  boost::system::error_code failed;
  const auto fields = json::parse(typed::trimmed(text), failed);
  if (failed || !fields.is_object())
    return unexpected(explained{"this is no policy: it must be one JSON object and nothing else (`troupe put "
                                "--overlay --insure 30d FILE` prints one)"});
  const auto insured = policy_in(fields.get_object());
  if (!insured)
    return unexpected(
      explained{fmt::format("this is no policy: its field \"{}\" is missing or malformed", insured.error())});
  return check_policy(*insured).map([&] { return *insured; });
}

expected<std::string, explained> evidence_text(const evidence& content, bool with_file) {
  return judge(content).map([&](const std::vector<judged_finding>& rulings) {
    const auto* const trial = std::get_if<verdict>(&content);
    json::object told{{"verdict", name_of(trial != nullptr ? outcome_of(trial->chunks) : outcome::guilty)}};
    if (trial != nullptr) {
      told.insert({{"address", to_hex(trial->insured.terms.file)},
                   {"until", trial->insured.terms.until},
                   {"time", trial->time}});
      for (std::size_t i = 0; i < outcome_names.size(); ++i)
        told[outcome_names.at(i)] = trial->chunks.at(i);
    }
    json::array findings;
    for (std::size_t i = 0; i < rulings.size(); ++i)
      findings.push_back(finding_json(rulings[i], trial != nullptr ? &trial->findings[i] : nullptr));
    told["findings"] = std::move(findings);
    if (with_file)
      told["file"] = to_hex(encode_evidence(content));
    return json::serialize(told);
  });
}

} // namespace troupe::chunks::custody
