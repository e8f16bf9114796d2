// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/custody_records.hpp"

#include "messages/codec/packed.hpp"
#include "messages/codec/signing.hpp"
#include "messages/coding/log_tree.hpp"

#include <algorithm>
#include <tuple>

namespace troupe::chunks::custody {
namespace {

constexpr std::string_view verdict_head = "troupe-verdict 1\n";

template <class T, class Record>
concept record_of = std::same_as<std::remove_const_t<T>, Record>;

auto fields_of(record_of<insurer_list> auto& in) {
  return std::tie(in.network, in.members);
}
auto fields_of(record_of<policy_terms> auto& in) {
  return std::tie(in.file, in.index, in.until, in.insurers);
}
auto fields_of(record_of<policy> auto& in) {
  return std::tie(in.terms, in.insurers, in.insurer, in.seal);
}
auto fields_of(record_of<log_name> auto& in) {
  return std::tie(in.insurers, in.owner, in.bin, in.id);
}
auto fields_of(record_of<log_state> auto& in) {
  return std::tie(in.size, in.root);
}
auto fields_of(record_of<log_handover> auto& in) {
  return std::tie(in.log, in.before, in.after, in.seal);
}
auto fields_of(record_of<takeover> auto& in) {
  return std::tie(in.log, in.taker, in.first, in.state, in.seal);
}
auto fields_of(record_of<pointer> auto& in) {
  return std::tie(in.until, in.index, in.path, in.receipt);
}
auto fields_of(record_of<challenge> auto& in) {
  return std::tie(in.nonce, in.address, in.until, in.insurers, in.duty, in.prefers_pointer);
}
auto fields_of(record_of<testimony> auto& in) {
  return std::tie(in.question, in.time, in.chunk, in.next, in.seal);
}
auto fields_of(record_of<finding> auto& in) {
  return std::tie(in.address, in.parents, in.answers, in.alike);
}
auto fields_of(record_of<verdict> auto& in) {
  return std::tie(in.insured, in.nonce, in.prefers_pointers, in.time, in.chunks, in.findings);
}
auto fields_of(record_of<log_fork> auto& in) {
  return std::tie(in.one, in.other);
}

template <class T>
void write_field(packer& to, const T& value) {
  if constexpr (std::is_integral_v<T>) {
    for (std::size_t i = 0; i < sizeof(T); ++i)
      to.u8(static_cast<std::uint8_t>(static_cast<std::uint64_t>(value) >> (8 * i)));
  } else if constexpr (std::same_as<T, peer_id>) {
    to.id(value);
  } else if constexpr (std::same_as<T, bytes>) {
    to.text(value);
  } else if constexpr (requires { value.has_value(); }) {
    to.u8(value ? 1 : 0);
    if (value)
      write_field(to, *value);
  } else if constexpr (std::ranges::range<T>) {
    if constexpr (requires { value.capacity(); })
      to.u16(static_cast<std::uint16_t>(value.size()));
    for (const auto& item : value)
      write_field(to, item);
  } else {
    std::apply([&](const auto&... field) { (write_field(to, field), ...); }, fields_of(value));
  }
}

template <class T>
void read_field(unpacker& from, T& value) {
  if constexpr (std::is_integral_v<T>) {
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < sizeof(T); ++i)
      number |= std::uint64_t{from.u8()} << (8 * i);
    value = static_cast<T>(number);
  } else if constexpr (std::same_as<T, peer_id>) {
    value = from.id();
  } else if constexpr (std::same_as<T, bytes>) {
    value = to_bytes(from.text());
  } else if constexpr (requires { value.has_value(); }) {
    if (from.u8() != 0)
      read_field(from, value.emplace());
  } else if constexpr (requires { value.capacity(); }) {
    for (const auto count = from.u16(); value.size() < count && from.good();) {
      value.push_back({});
      read_field(from, value.back());
    }
  } else if constexpr (std::ranges::range<T>) {
    for (auto& item : value)
      read_field(from, item);
  } else {
    std::apply([&](auto&... field) { (read_field(from, field), ...); }, fields_of(value));
  }
}

/// A seal is always the last field. The network is a part of the hash of the insurers.
digest digest_without_seal(std::string_view purpose, const auto& record) {
  auto packed = pack(record);
  if constexpr (requires { record.seal; })
    packed.resize(packed.size() - sizeof(signature));
  return signing_digest(purpose, "", packed);
}

} // namespace

template <class Record>
bytes pack(const Record& record) {
  packer to;
  write_field(to, record);
  return to.take();
}

template <class Record>
std::optional<Record> unpack(byte_view packed) {
  unpacker from{packed};
  Record record;
  read_field(from, record);
  if (!from.done() || !std::ranges::equal(pack(record), packed))
    return std::nullopt;
  return record;
}

template bytes pack(const policy_terms&);
template std::optional<policy_terms> unpack(byte_view);
template bytes pack(const log_handover&);
template std::optional<log_handover> unpack(byte_view);
template bytes pack(const takeover&);
template std::optional<takeover> unpack(byte_view);
template bytes pack(const challenge&);
template std::optional<challenge> unpack(byte_view);
template bytes pack(const testimony&);
template std::optional<testimony> unpack(byte_view);

bool insurer_list::has(const peer_id& node) const {
  return std::ranges::find(members, node) != members.end();
}

digest insurer_list::hash() const {
  return digest_without_seal("troupe/custody/insurers/v1", *this);
}

digest digest_of(const policy_terms& terms) {
  return digest_without_seal("troupe/custody/policy/v1", terms);
}

digest digest_of(const log_handover& handover) {
  return digest_without_seal("troupe/custody/handover/v1", handover);
}

digest digest_of(const takeover& receipt) {
  return digest_without_seal("troupe/custody/takeover/v1", receipt);
}

digest digest_of(const testimony& answer) {
  return digest_without_seal("troupe/custody/answer/v1", answer);
}

digest digest_of(const challenge& question) {
  return digest_without_seal("troupe/custody/challenge/v1", question);
}

digest leaf_of(const digest& address, std::uint64_t until) {
  std::array<std::uint8_t, sizeof(address) + sizeof(until)> leaf{};
  std::ranges::copy(address, leaf.begin());
  for (std::size_t i = 0; i < sizeof(until); ++i)
    leaf[sizeof(address) + i] = static_cast<std::uint8_t>(until >> (8 * i));
  return coding::leaf_digest(leaf);
}

bytes encode_evidence(const evidence& content) {
  packer to;
  to.raw(as_bytes(verdict_head)).u8(static_cast<std::uint8_t>(content.index()));
  std::visit([&](const auto& record) { write_field(to, record); }, content);
  const auto body = to.take();
  return packer{}.raw(body).raw(sha256(body)).take();
}

expected<evidence, explained> decode_evidence(byte_view file) {
  if (!as_text(file).starts_with(verdict_head) || file.size() > verdict_size_max)
    return unexpected(explained{"it is no verdict (`troupe challenge POLICY -o FILE` writes one)"});
  const auto body = file.first(file.size() - std::min(file.size(), sizeof(digest)));
  if (body.size() <= verdict_head.size() || !std::ranges::equal(sha256(body), file.last(sizeof(digest))))
    return unexpected(explained{"it was changed or cut off"});
  const auto kind = body[verdict_head.size()];
  const auto record = body.subspan(verdict_head.size() + 1);
  if (auto found = kind == 0 ? unpack<verdict>(record) : std::nullopt)
    return *std::move(found);
  if (const auto found = kind == 1 ? unpack<log_fork>(record) : std::nullopt)
    return *found;
  return unexpected(explained{"it is malformed"});
}

} // namespace troupe::chunks::custody
