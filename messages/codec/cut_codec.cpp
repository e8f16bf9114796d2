// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/cut_codec.hpp"

#include "messages/codec/frame_reader.hpp"
#include "messages/codec/nested_table.hpp"
#include "wire/cut_generated.h"
#include "wire/snapshot_generated.h"

namespace troupe::snapshot {
namespace {

// Several entries of a report can refer to the same bytes, so a small one could grow into gigabytes.
constexpr std::size_t decoded_lanes_bytes_max = 2U << 20U;

flatbuffers::Offset<wire::CutLane> add_lane(flatbuffers::FlatBufferBuilder& builder,
                                            const lane_record& lane) {
  std::vector<flatbuffers::Offset<wire::CutMessage>> frames;
  frames.reserve(lane.in_flight.size());
  for (const auto& frame : lane.in_flight)
    frames.push_back(wire::CreateCutMessageDirect(builder, frame.number, frame.type, frame.size,
                                                  frame.received_us, frame.text.c_str(), &frame.payload));
  const auto protocol = builder.CreateSharedString(lane.protocol);
  const auto service = builder.CreateSharedString(lane.service);
  return wire::CreateCutLane(builder, lane.peer, protocol, service, lane.is_reliable, lane.sent,
                             lane.received, lane.unlisted, lane.markers, lane.marker_us, lane.is_blurred,
                             frames.empty() ? 0 : builder.CreateVector(frames), lane.has_participant);
}

std::optional<lane_record> read_lane(const wire::CutLane& table) {
  lane_record lane{table.peer(),
                   table.protocol()->str(),
                   table.service()->str(),
                   table.is_reliable(),
                   table.sent(),
                   table.received(),
                   table.unlisted(),
                   table.markers(),
                   table.marker_us(),
                   table.is_blurred(),
                   {},
                   table.has_participant()};
  if (lane.service.size() > service_name_max || lane.protocol.size() > recorded_frame::payload_max)
    return std::nullopt;
  if (table.messages() == nullptr)
    return lane;
  for (const auto* frame : *table.messages()) {
    if (std::max(frame->text()->size(), frame->payload()->size()) > recorded_frame::payload_max)
      return std::nullopt;
    lane.in_flight.push_back({frame->number(), frame->type(), frame->size(), frame->received_us(),
                              frame->text()->str(), numbers_of(*frame->payload())});
  }
  return lane;
}

} // namespace

cut_plan::cut_plan(marker members)
  : members_(std::move(members)), links_((size() * size() + 7) / 8), called_ns_(size()) {}

std::uint64_t cut_plan::called_ns(const peer_id& node) const {
  const auto place = place_of(node);
  return place < size() ? called_ns_[place] : 0;
}

std::size_t cut_plan::place_of(const peer_id& node) const {
  const auto& keys = members_.members;
  return static_cast<std::size_t>(std::ranges::find(keys, member_key(node)) - keys.begin());
}

bool cut_plan::has_link(std::size_t row, std::size_t column) const {
  const auto bit = (row * size()) + column;
  return row < size() && column < size() && (links_[bit / 8] & (1U << (bit % 8))) != 0;
}

void cut_plan::link(const peer_id& first, const peer_id& second) {
  const auto row = place_of(first);
  const auto column = place_of(second);
  for (const auto bit : {(row * size()) + column, (column * size()) + row})
    links_.at(bit / 8) |= static_cast<std::uint8_t>(1U << (bit % 8));
}

bool cut_plan::are_linked(const peer_id& first, const peer_id& second) const {
  return has_link(place_of(first), place_of(second));
}

std::size_t cut_plan::links_of(const peer_id& member) const {
  const auto row = place_of(member);
  std::size_t links = 0;
  for (std::size_t column = 0; column < size(); ++column)
    links += has_link(row, column) ? 1U : 0U;
  return links;
}

bytes cut_plan::encode() const {
  flatbuffers::FlatBufferBuilder builder;
  return nested_bytes(
    builder, wire::CreateCutPlanDirect(builder, members_.id.number, &members_.members, &links_, &called_ns_));
}

std::optional<cut_plan> cut_plan::decode(const peer_id& initiator, byte_view encoded) {
  const auto table = nested_table<wire::CutPlan>(encoded);
  if (!table || table->members()->size() > members_max)
    return std::nullopt;
  cut_plan plan{marker{{initiator, table->number()}, numbers_of(*table->members())}};
  if (!std::ranges::is_sorted(plan.members_.members) || table->links()->size() != plan.links_.size() ||
      table->called_ns()->size() != plan.size())
    return std::nullopt;
  plan.links_ = numbers_of(*table->links());
  plan.called_ns_ = numbers_of(*table->called_ns());
  return plan;
}

expected<bytes, explained> encode_report(const cut_report& report) {
  std::size_t size = 0;
  for (const auto& state : report.services)
    size += size_of(state);
  if (size > saved_bytes_max)
    return unexpected(explained{"the state of all services is too large"});
  flatbuffers::FlatBufferBuilder builder;
  const auto framed = frames_in(encode(message{node_report{{}, report.services}}));
  const auto services = to_bytes(framed.payload(framed.items.front()));
  std::vector<flatbuffers::Offset<wire::CutLane>> lanes;
  lanes.reserve(report.lanes.size());
  for (const auto& lane : report.lanes)
    lanes.push_back(add_lane(builder, lane));
  return nested_bytes(builder, wire::CreateCutReportDirect(builder, &services, &lanes));
}

std::optional<cut_report> decode_report(byte_view encoded) {
  const auto table = nested_table<wire::CutReport>(encoded);
  if (!table)
    return std::nullopt;
  const auto nested =
    nested_table<wire::SnapshotReport>({table->services()->data(), table->services()->size()});
  auto states = nested ? decode(*nested) : std::nullopt;
  if (!states)
    return std::nullopt;
  cut_report report{std::move(states->services)};
  std::size_t size = 0;
  for (const auto* entry : *table->lanes()) {
    auto lane = read_lane(*entry);
    size += lane ? size_of(*lane) : 0;
    if (!lane || size > decoded_lanes_bytes_max)
      return std::nullopt;
    report.lanes.push_back(*std::move(lane));
  }
  return report;
}

std::size_t size_of(const lane_record& lane) {
  std::size_t size = sizeof lane + lane.protocol.size() + lane.service.size();
  for (const auto& frame : lane.in_flight)
    size += recorded_frame::overhead + frame.text.size() + frame.payload.size();
  return size;
}

} // namespace troupe::snapshot
