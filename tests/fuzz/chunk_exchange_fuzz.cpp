// SPDX-License-Identifier: BSD-3-Clause
// Two peers send any messages about chunks to all machines that take them. Each message begins with 4 bytes:
// what it is, who sends it, and its length. The kind is the low byte of the frame type; others are events.
// The store and the supervisors answer honestly.
#include "actors/chunks/files/downloads.hpp"
#include "actors/chunks/retrieval/retrieval.hpp"
#include "actors/chunks/sync/downstream.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/chunks/sync/upstream.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/stream_frames.hpp"

#include <cstdlib>

using namespace troupe;
using namespace troupe::chunks;

namespace {

constexpr std::uint64_t newest = 100; // in the bin 3 of all nodes
const std::array peers{key_pair::from_seed({1}).id(), key_pair::from_seed({2}).id()};
const bytes only_chunk{2, 0, 0, 0, 0, 0, 0, 0, 'h', 'i'}; // of the file that is read

void require(bool holds) {
  if (!holds)
    std::abort();
}

template <class Machine>
struct timed {
  Machine machine;
  timer_table timers = timer_table{};
};

struct conversation {
  timed<syncer> sync{syncer{{.stream = stream_of_bin(3), .last = newest, .first_id = 2}}};
  timed<stream_server> server{};
  timed<downstream> down{downstream{true, false}};
  timed<upstream> up{upstream{true}};
  timed<retrieval> single{};
  timed<downloads> reading{downloads{2}};
  time_point now{std::chrono::hours{1}};
  store_summary store{.epoch = 1, .newest = {0, 0, 0, newest}, .quota = 1u << 30};
  std::uint64_t offered_to = 0; ///< the highest number that the syncer was offered

  void start() {
    const surroundings table{{}, 0, {{peers[0], {0x80}}, {peers[1], {0x40}}}};
    const moved around{std::make_shared<surroundings>(table)};
    sync.machine.start(now);
    server.machine.handle(stream_server::credit{1u << 20}, now);
    up.machine.handle(store, now);
    up.machine.handle(table, now);
    down.machine.handle(store, now);
    down.machine.handle(around, now);
    single.machine.handle(around, now);
    reading.machine.handle(around, now);
    reading.machine.handle(downloads::want{1, address_of_chunk(only_chunk), 0, 2}, now);
    for (const auto& peer : peers)
      change_lane({peer, true});
  }
  void change_lane(const lane_changed& lane) {
    up.machine.handle(lane, now);
    down.machine.handle(lane, now);
  }

  // ---- effects
  void act(const syncer::check& order) {
    sync.machine.handle(syncer::checked{order.id, std::vector<bool>(order.hashes.size(), true)}, now);
  }
  void act(const stream_server::collect& order) {
    const auto first = std::max<std::uint64_t>(order.first, 1);
    const auto last = order.last == 0 ? newest : std::min(order.last, newest);
    const auto hashes = test::addresses_of(first, last);
    const auto covered = hashes.empty() && order.last != 0 ? order.last : std::max(last, first - 1);
    server.machine.handle(stream_server::collected{order.id, first, covered, newest, hashes}, now);
  }
  void act(const stream_server::read& order) {
    require(order.which.size() <= stream_server::read_size);
    server.machine.handle(stream_server::was_read{order.id, std::vector(order.which.size(), only_chunk)},
                          now);
  }
  void act(const downstream::start_syncer& order) { down.machine.handle(order.stream, now); }
  void act(const upstream::copies& told) const {
    for (std::size_t bin = 0; bin < bin_count; ++bin) {
      const auto& [copied, safe] = told;
      require(safe[bin] <= copied[bin] && copied[bin] <= store.newest[bin]);
    }
  }
  void act(const retrieval::look_up& order) {
    single.machine.handle(retrieval::looked_up{order.request, {}}, now);
  }
  void act(const retrieval::start_fetch& order) {
    single.machine.handle(retrieval::starting{order.chunk}, now);
  }
  void act(const downloads::look& order) { reading.machine.handle(downloads::found{order.reader, 2}, now); }
  static void act(const downloads::piece& got) { require(got.content.empty() || got.content == "hi"); }
  template <class Other>
  static void act(const Other&) {}

  template <class Machine>
  void drain(timed<Machine>& of) {
    while (const auto due = of.timers.due(now))
      of.machine.expire(*due, now);
    while (const auto next = of.machine.poll())
      std::visit(
        [&]<class Effect>(const Effect& one) {
          if constexpr (std::is_same_v<Effect, arm>)
            of.timers.arm(one.timer, now + one.after);
          else if constexpr (std::is_same_v<Effect, cancel>)
            of.timers.cancel(one.timer);
          else
            this->act(one);
        },
        *next);
  }
  void drain() {
    drain(sync);
    drain(server);
    drain(down);
    drain(up);
    drain(single);
    drain(reading);
    require(sync.machine.snapshot().complete_to <= offered_to);
  }

  // ---- inputs
  template <class Table>
  void take(const peer_id& from, const flat<Table>& message) {
    const auto give = [&](auto& machine) {
      if constexpr (requires { machine.handle(message, now); })
        machine.handle(message, now);
      else if constexpr (requires { machine.handle(from_peer<Table>{from, message}, now); })
        machine.handle(from_peer<Table>{from, message}, now);
    };
    if constexpr (std::is_same_v<Table, wire::StreamOffered>) {
      offered_to = std::max(offered_to, message->last());
      static_cast<void>(offered_file{address_of_chunk(only_chunk), last_in_stream(2)}.add(*message));
    }
    std::apply([&](auto&... all) { (give(all.machine), ...); },
               std::tie(sync, server, down, up, single, reading));
  }
  void take(const peer_id& from, const flat<wire::StreamDelivery>& message) {
    const auto chunk = bytes_in(message->data());
    if (sync.machine.handle(syncer::delivered{message->id(), address_of_chunk(chunk)}, now))
      sync.machine.handle(syncer::stored{message->id(), 1}, now);
    reading.machine.handle(downloads::delivered{from, message->id(), chunk}, now);
  }
  /// The second parameter only names the table.
  template <template <class> class Message, class Table>
  void receive(std::uint8_t kind, const Message<Table>*, const peer_id& from, byte_view body) {
    if (kind != frame_type_v<Table> % 256)
      return;
    const auto owner = chunk::copy_of(body);
    if (const auto message = flat<Table>::adopt(owner, owner->data(), body.size());
        message && is_valid(**message))
      take(from, *message);
  }
  template <class... Messages>
  void receive(std::uint8_t kind, const message_table<Messages...>&, const peer_id& from, byte_view body) {
    (receive(kind, static_cast<const Messages*>(nullptr), from, body), ...);
  }
  void happen(std::uint8_t kind, const peer_id& who) {
    if (kind < 4) {
      now += std::chrono::milliseconds{50 << (3 * kind)};
    } else if (kind < 6) {
      change_lane({who, kind == 5});
    } else if (kind == 6) {
      ++store.losses;
      down.machine.handle(store, now);
    } else {
      server.machine.handle(stream_server::grown{stream_of_bin(3)}, now);
    }
  }
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  conversation on;
  on.start();
  on.drain();
  byte_view rest{data, size};
  for (std::size_t steps = 0; rest.size() >= 4 && steps < 200; ++steps) {
    const auto kind = static_cast<std::uint8_t>(rest[0] % 24);
    const auto& who = peers[rest[1] % 2];
    const auto body = rest.subspan(4, std::min<std::size_t>(rest[2] * 256u + rest[3], rest.size() - 4));
    rest = rest.subspan(4 + body.size());
    on.receive(kind, retrieval_messages, who, body);
    on.receive(kind, stream_messages, who, body);
    if (kind >= 16)
      on.happen(kind % 16, who);
    on.drain();
  }
  return 0;
}
