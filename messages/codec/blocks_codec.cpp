// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/blocks_codec.hpp"

#include "messages/codec/packed.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

constexpr std::uint64_t parts_max = std::uint64_t{1} << 26; // of the largest file

std::vector<wire::PartRange> write(const part_ranges& ranges) {
  std::vector<wire::PartRange> made;
  for (const auto& one : ranges)
    made.emplace_back(one.first, one.count);
  return made;
}

chunk_ptr with_parts(const digest& file, const part_ranges& parts, auto create, auto... more) {
  const auto name = to_wire(file);
  const auto ranges = write(parts);
  return make_frame(create, &name, &ranges, more...);
}

} // namespace

part_ranges ranges_of(const std::vector<std::uint32_t>& numbers) {
  part_ranges made;
  for (const auto one : numbers)
    if (!made.empty() && made.back().first + made.back().count == one)
      ++made.back().count;
    else
      made.push_back({one, 1});
  return made;
}

std::uint64_t count_of(const part_ranges& ranges) {
  std::uint64_t all = 0;
  for (const auto& one : ranges)
    all += one.count;
  return all;
}

part_ranges ranges_in(const flatbuffers::Vector<const wire::PartRange*>* field) {
  part_ranges ranges;
  for (flatbuffers::uoffset_t i = 0; field && i < field->size(); ++i)
    ranges.push_back({field->Get(i)->first(), field->Get(i)->count()});
  return ranges;
}

std::optional<manifest> manifest_in(const wire::BlocksHave& have) {
  const auto about = have.manifest() ? decode_manifest(bytes_in(have.manifest())) : std::nullopt;
  return about && prefix_of(id_of(*about).hash) == prefix_of(file_in(have)) ? about : std::nullopt;
}

bool is_valid(const part_ranges& ranges) {
  std::uint64_t next = 0;
  return ranges.size() <= ranges_max && std::ranges::all_of(ranges, [&](const part_range& range) {
           const auto first = std::exchange(next, std::uint64_t{range.first} + range.count);
           return range.count > 0 && range.first >= first && next <= parts_max;
         });
}

std::uint64_t prefix_of(const digest& file) {
  return flatbuffers::ReadScalar<std::uint64_t>(file.data());
}

digest alias_of(const digest& file, const peer_id& asker) {
  auto alias = sha256({as_bytes("troupe/blocks/alias/v1"), file, asker.multihash()});
  std::copy_n(file.begin(), sizeof(prefix_of(file)), alias.begin());
  return alias;
}

digest announced_as(const digest& file) {
  return sha256({as_bytes("troupe/blocks/announced/v1"), file});
}

chunk_ptr want_frame(const digest& file) {
  const auto name = to_wire(file);
  return make_frame(wire::CreateBlocksWant, &name);
}

chunk_ptr cancel_frame(const digest& file, const part_ranges& parts) {
  return with_parts(file, parts, wire::CreateBlocksCancelDirect);
}

chunk_ptr get_frame(const digest& file, const part_ranges& parts, std::uint64_t price) {
  return with_parts(file, parts, wire::CreateBlocksGetDirect, price);
}

chunk_ptr refusal_frame(const digest& file, const part_ranges& parts, refusal why, std::uint64_t price) {
  return with_parts(file, parts, wire::CreateBlocksRefusalDirect, static_cast<std::uint8_t>(why), price);
}

chunk_ptr have_frame(const digest& file, const std::optional<manifest>& about, const part_ranges& parts,
                     std::uint64_t price) {
  const auto name = to_wire(file);
  const auto encoded = about ? encode(*about) : bytes{};
  const auto ranges = write(parts);
  return make_frame(wire::CreateBlocksHaveDirect, &name, about ? &encoded : nullptr, &ranges, price);
}

bytes payment_statement(std::string_view network, const peer_id& payer, const peer_id& payee,
                        std::uint64_t total) {
  return to_bytes(
    signing_digest("troupe/blocks/payment/v1", network, packer{}.id(payer).id(payee).u64(total).take()));
}

chunk_ptr payment_frame(const peer_id& payer, const peer_id& payee, const signed_total& payment,
                        bool is_awaited) {
  const auto from = key_of(payer);
  const auto to = key_of(payee);
  const auto seal = to_wire(payment.seal);
  return make_frame(wire::CreateBlocksPayment, &from, &to, payment.total, &seal, is_awaited);
}

chunk_ptr account_frame(std::uint64_t price, std::uint64_t credit, const signed_total& latest) {
  const auto seal = to_wire(latest.seal);
  return make_frame(wire::CreateBlocksAccount, price, credit, latest.total, &seal);
}

std::vector<digest> path_in(byte_view joined) {
  std::vector<digest> made((joined.size() + sizeof(digest) - 1) / sizeof(digest));
  for (auto& one : made) { // an incomplete one at the end makes the path too long
    const auto some = joined.first(std::min(one.size(), joined.size()));
    std::ranges::copy(some, one.begin());
    joined = joined.subspan(some.size());
  }
  return made;
}

bytes joined(const std::vector<digest>& path) {
  bytes made;
  for (const auto& one : path)
    made.insert(made.end(), one.begin(), one.end());
  return made;
}

std::vector<chunk_ptr> encode(const digest& file, std::uint32_t number, const file_part& what) {
  std::vector<chunk_ptr> made;
  flatbuffers::FlatBufferBuilder with{piece_size + 1'024};
  for (std::size_t offset = 0; offset < what.data.size(); offset += piece_size) {
    with.Clear();
    const auto size = std::min(piece_size, what.data.size() - offset);
    // The table only gets a gap for the content, which is then copied once: straight into the frame.
    std::uint8_t* unused = nullptr;
    const auto data = with.CreateUninitializedVector(size, &unused);
    flatbuffers::Offset<flatbuffers::Vector<std::uint8_t>> path;
    const wire::PieceName name{prefix_of(file), number, static_cast<std::uint32_t>(offset)};
    if (offset == 0)
      path = with.CreateVector(joined(what.path));
    with.Finish(wire::CreateBlocksPiece(with, &name, path, data));
    frame_writer frame{frame_numbered, size == piece_size ? frame_writer::capacity_default : 0};
    const byte_view table{with.GetBufferPointer(), with.GetSize()};
    const auto gap = static_cast<std::size_t>(GetTemporaryPointer(with, data)->data() - table.data());
    frame.append_joined(
      frame_type_v<wire::BlocksPiece>,
      {table.first(gap), byte_view{what.data}.subspan(offset, size), table.subspan(gap + size)});
    made.push_back(frame.take());
  }
  return made;
}

} // namespace troupe::blocks
