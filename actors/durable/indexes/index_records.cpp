// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/indexes/index_records.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/store/record_builder.hpp"
#include "messages/crypto/sha256.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace troupe::durable {

namespace {

constexpr std::size_t name_hash_size = 5;
constexpr std::size_t text_hash_size = 16;
static_assert(3 + 2 * name_hash_size + indexed_text_max + 2 + text_hash_size + key_max + 1 <= record_key_max);

std::string short_hash(std::string_view text, std::size_t size) {
  return std::string{as_text(sha256({as_bytes(text)})).substr(0, size)};
}

} // namespace

std::string index_prefix_of(std::string_view kind_name) {
  return index_prefix + short_hash(kind_name, name_hash_size) + '/';
}

std::string index_prefix_of(std::string_view kind_name, std::string_view index_name) {
  return index_prefix_of(kind_name) + short_hash(index_name, name_hash_size) + '/';
}

std::optional<std::string> indexed_actor(const std::string& key, const std::string& value) {
  const auto size = number_in(value);
  return size > 0 && size < key.size() ? std::optional{key.substr(size)} : std::nullopt;
}

void set_indexed(state_record& actor, std::string_view record_key, std::vector<std::string> now,
                 record_changes& changes) {
  if (actor.indexed == now)
    return;
  const auto key = actor_with(record_key).key;
  for (const auto& old : actor.indexed)
    if (std::ranges::count(now, old) == 0)
      changes[old + key] = std::nullopt;
  for (const auto& added : now)
    if (std::ranges::count(actor.indexed, added) == 0)
      changes[added + key] = std::string{static_cast<char>(added.size())};
  actor.indexed = std::move(now);
}

std::string stopped_fill_text(std::string_view kind_name, const std::string& trouble) {
  const std::string name{kind_name};
  return "the indexes of " + name + " cannot be filled, as " + trouble +
         " (fix that, and then type `durable resume " + name + "`)";
}

// ---- values

std::string encode_indexed(std::string_view text) {
  constexpr auto whole_max = indexed_text_max + 2; // The two bytes end the text.
  std::string value;
  append_key_text(value, text.substr(0, whole_max), false);
  return value.size() <= whole_max ? value : value.substr(0, whole_max) + short_hash(text, text_hash_size);
}

std::string encode_indexed(std::int64_t number) {
  std::string value;
  append_key_number(value, static_cast<std::uint64_t>(number), true);
  return value;
}

std::string encode_indexed(std::uint64_t number) {
  return big_endian(number);
}

/// Adding 0 turns -0 into 0. All NaNs are equal, and sort last, as in PostgreSQL.
std::string encode_indexed(double number) {
  const auto bits = std::isnan(number) ? INT64_MAX : std::bit_cast<std::int64_t>(number + 0.0);
  return encode_indexed(bits < 0 ? bits ^ INT64_MAX : bits);
}

// ---- encodings

void index_query::only(const std::string& value) {
  const auto behind = value + std::string(key_max + 1, '\xff');
  from = std::max(from, value);
  until = until.empty() ? behind : std::min(until, behind);
}

bool index_query::is_exact() const {
  return until.size() > key_max; // No encoded value is that long.
}

call_request index_query::request(std::string_view kind_name, std::string_view index_name,
                                  std::string_view type) const {
  record_builder out;
  const std::array parts{out.add(from), out.add(until), out.add(after.substr(0, 2 * record_key_max))};
  return {.message = {.to = {std::string{kind_name}, {}},
                      .table = std::string{type},
                      .body = out.finish(
                        wire::CreateDurableQuery(out, parts[0], parts[1], parts[2], limit, is_backward)),
                      .tag = std::string{index_name}},
          .asks = call_request::action::find};
}

template <>
std::optional<index_query> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableQuery>(value);
  if (root == nullptr)
    return std::nullopt;
  return index_query{string_of(root->from()), string_of(root->until()), string_of(root->after()),
                     root->limit(), root->is_backward()};
}

std::string encode(const found_keys& found) {
  record_builder out;
  const auto keys = out.add(found.keys);
  return out.finish(wire::CreateDurableFound(out, keys, out.add(found.next), found.left_out));
}

expected<found_keys, call_error> keys_in(const call_outcome& outcome) {
  if (const auto* root = outcome ? verified_root<wire::DurableFound>(*outcome) : nullptr)
    return found_keys{strings_of(root->keys()), string_of(root->next()), root->left_out()};
  return unexpected(outcome ? call_error{call_errc::failed, "the answer is no list of keys"}
                            : call_error{outcome.error().code, outcome.error().text, true});
}

std::string encode(const fill_record& record) {
  record_builder out;
  const auto cursor = out.add(record.cursor);
  return out.finish(wire::CreateDurableFill(out, record.version, record.is_ready, record.left_out, cursor,
                                            out.add(record.trouble), record.earlier_version, record.build));
}

template <>
std::optional<fill_record> decode(const std::string& value) {
  const auto* root = verified_root<wire::DurableFill>(value);
  if (root == nullptr)
    return std::nullopt;
  return fill_record{root->version(),
                     root->is_ready(),
                     root->left_out(),
                     string_of(root->cursor()),
                     string_of(root->trouble()),
                     root->earlier_version(),
                     root->build()};
}

} // namespace troupe::durable
