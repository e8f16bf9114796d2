// SPDX-License-Identifier: BSD-3-Clause
// The input says what the local user does, and which valid or invalid frames a hostile peer sends. No
// consumer may get more than its credit, and the budgets must be whole again in the end.
#include "messages/types/assert.hpp"
#include "tests/support/fuzz_script.hpp"
#include "tests/support/mplex_end.hpp"

using namespace troupe;
using namespace troupe::transport;

namespace {

constexpr stream_id ids = 12;

/// Returns false once the connection has ended.
bool step(test::mplex_end& end, test::fuzz_script& script) {
  const auto action = script.next();
  const stream_id id = script.next() % ids;
  switch (action % 10) {
  case 0:
    end.muxer.open();
    break;
  case 1:
    end.muxer.write(id, chunk::copy_of(bytes(std::size_t{script.next()} * 300)));
    break;
  case 2:
    end.muxer.grant(id, std::exchange(end.events.streams[id].received, {}).size(), end.now);
    end.muxer.deliver_held();
    break;
  case 3:
    end.muxer.finish(id);
    break;
  case 4:
    end.muxer.reset(id);
    break;
  case 5:
    end.output();
    break;
  case 6:
    end.now += std::chrono::milliseconds{200} * script.next();
    return end.muxer.tick(end.now) == transport_errc::none;
  case 7:
    return end.take(script.take(script.next())) == transport_errc::none;
  default:
    const auto flag = script.next() % 7u;
    const auto size = flag == 1 || flag == 2 ? std::size_t{script.next()} * 1024 : 0;
    return end.take(test::mplex_frame(id, flag, bytes(size))) == transport_errc::none;
  }
  return true;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  test::mplex_end end{{.streams = {4, 4, 4}, .send_queue_max = 100'000, .control_max = 16}, 6u << 20};
  for (test::fuzz_script script{{data, size}}; !script.empty() && step(end, script);)
    for (const auto& [id, stream] : end.events.streams)
      TROUPE_ASSERT(stream.received.size() <= initial_window);
  for (const auto id : end.events.opened)
    end.muxer.reset(id);
  for (stream_id id = 1; id < 2 * size + 3; id += 2)
    end.muxer.reset(id);
  TROUPE_ASSERT(end.windows.used() == 0 && end.sends.used() == 0);
  return 0;
}
