// SPDX-License-Identifier: BSD-3-Clause
// The first byte chooses a table of surveys or of a snapshot's cut. The rest are pairs of a place and a byte,
// which change a valid example. What is accepted must encode again, and be safe to check and to show.
#include "actors/snapshot/snapshot_json.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/codec/nested_table.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/assert.hpp"
#include "wire/survey_generated.h"

using namespace troupe;

namespace {

bytes changed(bytes example, byte_view changes) {
  for (std::size_t i = 0; i + 2 < changes.size(); i += 3)
    example[((changes[i] * 256U) + changes[i + 1]) % example.size()] = changes[i + 2];
  return example;
}

template <class Table>
void check_frame(const chunk_ptr& example, byte_view changes) {
  const auto table =
    nested_table<Table>(changed(to_bytes(example->view().subspan(frame_prefix(frame_numbered))), changes));
  if (const auto message = table ? survey::decode(*table) : std::nullopt)
    TROUPE_ASSERT(frames_in(encode(*message)).items.size() == 1);
}

void check_report(const peer_id& node, byte_view changes) {
  const snapshot::lane_record lane{.peer = snapshot::member_key(node),
                                   .protocol = "/bank",
                                   .sent = 1,
                                   .in_flight = {{1, 7, 1, 9, "pay", {5}}}};
  const auto example = snapshot::encode_report({{{"bank", "{}", 3}}, {lane}}).value();
  snapshot::coordinator core{node, {}};
  const auto id = core.handle(snapshot::take_network{}, {}).value();
  const survey::findings replies{{node, {{node, 1, survey::outcome::answered, changed(example, changes)}}}};
  core.handle(snapshot::roll_called{id, replies}, {});
  core.handle(snapshot::network_cut{id, replies}, {});
  TROUPE_ASSERT(result_json(*core.snapshot().front()).find(R"("state":"running")") == std::string::npos);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  static const auto node = key_pair::from_seed({1}).id();
  const snapshot::member_keys keys{1, snapshot::member_key(node)};
  const byte_view changes{data + 1, size - 1};
  switch (data[0] % 6) {
  case 0:
    if (const auto terms =
          survey::decode_terms(changed(encode(survey::terms{{node, 1}, "trace", {1}, keys}), changes)))
      TROUPE_ASSERT(survey::decode_terms(encode(*terms)).has_value());
    break;
  case 1: {
    const survey::node_reply example{node, 1, survey::outcome::failed, {1}, 2, 3, {node}, {node}};
    if (const auto reply = survey::decode_reply(changed(encode(example), changes)))
      TROUPE_ASSERT(survey::decode_reply(encode(*reply)).has_value());
    break;
  }
  case 2:
    check_frame<wire::SurveyQuestion>(encode(survey::question{{1}, bytes(64), keys, true}), changes);
    break;
  case 3:
    check_frame<wire::SurveyAnswer>(encode(survey::answer{{node, 1}, node, {1}}), changes);
    break;
  case 4: {
    const snapshot::cut_plan example{snapshot::marker{{node, 1}, keys}};
    if (const auto plan = snapshot::cut_plan::decode(node, changed(example.encode(), changes)))
      TROUPE_ASSERT(plan->links_of(node) <= snapshot::members_max);
    break;
  }
  default:
    check_report(node, changes);
  }
  return 0;
}
