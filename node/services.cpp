// SPDX-License-Identifier: BSD-3-Clause
#include "node/services.hpp"

#include "actors/agreement/agreement_interface.hpp"
#include "actors/blocks/blocks_interface.hpp"
#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/chunks/chunks_interface.hpp"
#include "actors/durable/durable_interface.hpp"
#include "actors/echo/echo_interface.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "actors/trace/trace_interface.hpp"
#include "node/program.hpp"

#include <algorithm>

namespace troupe {

namespace {

std::vector<service> standard_services() {
  return {
    agreement::agreement_service(), echo::echo_service(),     pubsub::pubsub_service(),
    broadcast::broadcast_service(),                           // uses pubsub
    overlay::overlay_service(),     blocks::blocks_service(), // uses overlay
    chunks::chunks_service(),       trace::trace_service(),
  };
}

std::vector<service> with_additions(std::vector<service> all, const program& additions) {
  if (additions.data_type.value)
    all.front() = agreement::agreement_service(nullptr, *additions.data_type.value);
  if (!additions.kinds.empty())
    all.push_back(durable::durable_service(additions.kinds));
  for (const auto& own : additions.services)
    all.push_back(*own.value);
  return all;
}

} // namespace

const std::vector<service>& services() {
  static const auto all = with_additions(standard_services(), this_program());
  return all;
}

std::vector<service> services_with(service instead) {
  auto all = services();
  *std::ranges::find(all, instead.name, &service::name) = std::move(instead);
  return all;
}

} // namespace troupe
