// SPDX-License-Identifier: BSD-3-Clause
// RPCs of a hostile peer, for the router and a topic. Each begins with its length as two bytes.
#include "actors/pubsub/router.hpp"
#include "messages/codec/broadcast_codec.hpp"
#include "wire/crypto_generated.h" // before the other, which uses it

#include "wire/broadcast_generated.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  using namespace troupe::pubsub;
  const auto peer = key_pair::from_seed({1}).id();
  time_point now{std::chrono::hours{1}};
  router routes{{}, random_stream{1}};
  topic one{{.name = "t", .with_signatures = size % 2 == 0}, random_stream{2}};
  const auto drain = [&] {
    while (auto next = routes.poll())
      if (auto* news = std::get_if<router::tell_topic>(&*next))
        std::visit([&](auto& what) { one.handle(what, now); }, news->what);
    while (auto next = one.poll())
      if (const auto* check = std::get_if<verify>(&*next))
        one.handle(verified{check->id, true}, now);
      else if (auto* news = std::get_if<announcement>(&*next))
        routes.handle(std::move(*news), now);
      else if (auto* rpc = std::get_if<mesh::send_rpc>(&*next))
        rpc->what.take_frames();
  };
  routes.handle(router::connected{peer, true, false}, now);
  routes.handle(router::identified{peer, true}, now);
  routes.handle(router::use{"t", router::usage::subscribed}, now);
  routes.handle(router::stream_opened{peer, protocol::v1_3}, now);
  one.handle(topic::join{}, now);
  byte_view rest{data, size};
  while (rest.size() >= 2) {
    const auto length = std::min<std::size_t>(rest[0] * 256u + rest[1], rest.size() - 2);
    const auto rpc = rest.subspan(2, length);
    rest = rest.subspan(2 + length);
    routes.handle(router::received{peer, rpc}, now);
    drain();
    one.expire(timer_id{1}, now += std::chrono::seconds{1});
    drain();
    const auto copy = chunk::copy_of(rpc);
    if (const auto envelope = broadcast::open_envelope(copy, copy->view()))
      static_cast<void>(broadcast::signed_part("", *envelope));
  }
  return 0;
}
