// SPDX-License-Identifier: BSD-3-Clause
// The first byte chooses a table of snapshots, the rest is its content. What is accepted must be within the
// limits, and must come back unchanged after encoding.
#include "messages/codec/snapshot_codec.hpp"
#include "messages/types/flat.hpp"
#include "wire/snapshot_generated.h"

#include <cstdlib>

using namespace troupe;
using namespace troupe::snapshot;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

/// Null unless the bytes are a valid table.
template <class Table>
flat<Table> table_in(byte_view content) {
  const auto owner = chunk::copy_of(content);
  return flat<Table>::adopt(owner, owner->data(), content.size()).value_or(flat<Table>{});
}

/// Returns the message in `content`, if it is accepted.
template <class Table>
auto round_trip(byte_view content) {
  const auto table = table_in<Table>(content);
  auto first = table ? decode(*table) : std::nullopt;
  if (first) {
    const auto frame = encode(*first);
    const auto again = table_in<Table>(frame->view().subspan(frame_prefix(frame_numbered)));
    require(static_cast<bool>(again));
    const auto second = decode(*again);
    require(second && std::ranges::equal(encode(*second)->view(), frame->view()));
  }
  return first;
}

void check_report(const node_report& report) {
  require(report.services.size() <= services_max);
  for (const auto& service : report.services) {
    require(service.service.size() <= service_name_max && service.state.size() <= saved_bytes_max);
    require(service.channels.size() <= members_max && service.clock.size() <= members_max);
  }
}

void check_stamp(byte_view content) {
  const auto table = table_in<wire::SnapshotStamp>(content);
  const auto first = table ? read_stamp(*table) : std::nullopt;
  if (!first)
    return;
  flatbuffers::FlatBufferBuilder builder;
  builder.Finish(add_stamp(builder, *first));
  const auto second = read_stamp(*flat<wire::SnapshotStamp>::of(builder));
  require(first->clock.size() <= members_max);
  require(second && second->number == first->number && second->clock == first->clock);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  const byte_view content{data + 1, size - 1};
  switch (data[0] % 5) {
  case 0:
    if (const auto accepted = round_trip<wire::SnapshotMarker>(content))
      require(accepted->members.size() <= members_max && std::ranges::is_sorted(accepted->members));
    break;
  case 1:
    if (const auto accepted = round_trip<wire::SnapshotReport>(content))
      check_report(*accepted);
    break;
  case 2:
    round_trip<wire::SnapshotAcknowledgement>(content);
    break;
  case 3:
    if (const auto accepted = round_trip<wire::SnapshotAbort>(content))
      require(accepted->why.size() <= why_max);
    break;
  default:
    check_stamp(content);
  }
  return 0;
}
