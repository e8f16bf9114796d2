// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/ids_codec.hpp"

#include "messages/codec/finished_table.hpp"

#include <algorithm>

namespace troupe {

void append_ids(bytes& to, std::span<const named_operation> all) {
  for (const auto& [id, command] : all) {
    to.append_range(id);
    to.append_range(command);
  }
}

expected<std::vector<named_operation>, agreement_codec_errc> read_ids(byte_view from) {
  constexpr std::size_t entry_size = sizeof(id_hash) + sizeof(command_hash);
  if (from.size() % entry_size != 0)
    return unexpected(agreement_codec_errc::malformed);
  std::vector<named_operation> all;
  for (; !from.empty(); from = from.subspan(entry_size)) {
    auto& [id, command] = all.emplace_back();
    std::copy_n(from.begin(), id.size(), id.begin());
    std::copy_n(from.subspan(id.size()).begin(), command.size(), command.begin());
  }
  return all;
}

} // namespace troupe

namespace troupe::brb {
namespace {

expected<id_hash, agreement_codec_errc> id_hash_in(const flatbuffers::Vector<std::uint8_t>& from) {
  id_hash id{};
  if (from.size() != id.size())
    return unexpected(agreement_codec_errc::malformed);
  std::copy_n(from.data(), id.size(), id.begin());
  return id;
}

} // namespace

flat<wire::BrbIdsQuery> encode(const ids_query& message) {
  flatbuffers::FlatBufferBuilder builder;
  const auto group = troupe::to_wire(message.group);
  const auto after = builder.CreateVector(message.after.data(), message.after.size());
  return finished(builder, wire::CreateBrbIdsQuery(builder, &group, message.delivered, after));
}

flat<wire::BrbIds> encode(const ids_page& message) {
  flatbuffers::FlatBufferBuilder builder;
  bytes ids;
  append_ids(ids, message.all);
  const auto after = builder.CreateVector(message.after.data(), message.after.size());
  return finished(builder, wire::CreateBrbIds(builder, after, builder.CreateVector(ids.data(), ids.size())));
}

expected<ids_query, agreement_codec_errc> decode(const wire::BrbIdsQuery& from) {
  return id_hash_in(*from.after()).map([&](const id_hash& after) {
    return ids_query{from_wire(*from.group()), from.delivered(), after};
  });
}

expected<ids_page, agreement_codec_errc> decode(const wire::BrbIds& from) {
  const auto after = id_hash_in(*from.after());
  auto all = read_ids({from.ids()->data(), from.ids()->size()});
  if (!after || !all || (!all->empty() && all->front().id <= *after) ||
      std::ranges::adjacent_find(*all, std::greater_equal{}, &named_operation::id) != all->end())
    return unexpected(agreement_codec_errc::malformed);
  if (all->size() > page_ids_max)
    return unexpected(agreement_codec_errc::too_many);
  return ids_page{*after, *std::move(all)};
}

} // namespace troupe::brb
