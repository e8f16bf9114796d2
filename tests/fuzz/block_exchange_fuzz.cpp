// SPDX-License-Identifier: BSD-3-Clause
// A hostile peer and an honest one send frames of the block exchange to a download and to the peer's context.
// Each message begins with 4 bytes: what it is, who sends it, and its length. The store answers honestly.
#include "actors/blocks/download.hpp"
#include "actors/blocks/peer_context.hpp"
#include "messages/crypto/keys.hpp"
#include "tests/support/block_frames.hpp"

#include <cstdlib>

using namespace troupe;
using namespace troupe::blocks;

namespace {

const manifest about{{}, 40 * part_size - 7, "fuzz"};
const std::array peers{key_pair::from_seed({1}).id(), key_pair::from_seed({2}).id()};

struct conversation {
  download fetch{{id_of(about).hash, std::chrono::seconds{5}, std::chrono::seconds{30}, random_stream{1}}};
  peer_context serve = {};
  time_point now{std::chrono::hours{1}};
  std::vector<std::pair<peer_id, std::uint32_t>> storing = {};
  std::size_t reads = 0;
  std::size_t ends = 0;

  template <class Table, class Then>
  static void with(byte_view data, Then then) {
    auto owner = chunk::copy_of(data);
    const auto* payload = owner->data();
    if (const auto table = flat<Table>::adopt(std::move(owner), payload, data.size()))
      then(*table);
  }

  void drain() {
    while (const auto next = fetch.poll()) {
      if (const auto* part = std::get_if<download::add_part>(&*next))
        storing.emplace_back(part->from, part->number);
      ends += std::holds_alternative<download::ended>(*next) ? 1u : 0u;
    }
    while (const auto next = serve.poll())
      reads += std::holds_alternative<peer_context::read_part>(*next) ? 1u : 0u;
    std::size_t in_flight = storing.size();
    for (const auto& one : fetch.snapshot().sources)
      in_flight += one.waiting;
    if (in_flight > download::in_flight_max || ends > 1 || serve.snapshot() > peer_context::queued_max)
      std::abort();
  }

  void take(std::uint8_t kind, const peer_id& from, byte_view body) {
    const auto serving = [&](const auto& message) {
      if (is_valid(*message))
        serve.handle(message, now);
    };
    const auto fetching = [&]<class Table>(const flat<Table>& message) {
      if (is_valid(*message))
        fetch.handle(from_peer<Table>{from, message}, now);
    };
    switch (kind % 6) {
    case 0:
      return with<wire::BlocksWant>(body, serving);
    case 1:
      return with<wire::BlocksCancel>(body, serving);
    case 2:
      return with<wire::BlocksGet>(body, serving);
    case 3:
      return with<wire::BlocksHave>(body, fetching);
    case 4:
      return with<wire::BlocksRefusal>(body, fetching);
    default:
      return with<wire::BlocksPiece>(
        body, [&](const auto& table) { fetch.handle(download::piece_came{from, *table}, now); });
    }
  }

  /// The next event: the honest peer sends a whole part, or something else happens.
  void happen(std::uint8_t what, const peer_id& who, std::uint32_t number) {
    static const bytes zeros(part_size);
    if (what < 6) {
      now += std::chrono::milliseconds{100 * what};
      fetch.expire(timer_id{1}, now);
      serve.expire(timer_id{1 + what % 2u}, now);
    } else if (what < 9) {
      const auto size = number == 39 ? part_size - 7 : part_size;
      const flat<wire::BlocksPiece> piece =
        part_piece{prefix_of(id_of(about).hash), number, 0, {}, byte_view{zeros}.first(size)};
      fetch.handle(download::piece_came{who, *piece}, now);
    } else if (what < 12 && !storing.empty()) {
      const auto [from, part] = storing.front();
      storing.erase(storing.begin());
      fetch.handle(
        download::stored{from, part,
                         what < 11 ? expected<void, blocks_errc>{} : unexpected(blocks_errc::wrong_tree)},
        now);
    } else if (what == 12) {
      fetch.handle(download::peer_went{who}, now);
    } else if (what == 13) {
      fetch.handle(download::peer_came{who}, now);
    } else if (what == 14) {
      fetch.handle(download::needed{number}, now);
    } else if (reads > 0) {
      --reads;
      serve.handle(peer_context::part_read{{}, number, file_part{bytes(number), {}}}, now);
    }
  }
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  conversation on;
  on.fetch.start(on.now);
  on.serve.handle(peer_context::credit{std::size_t{5} << 20}, on.now);
  for (const auto& who : peers)
    on.fetch.handle(download::peer_came{who}, on.now);
  on.fetch.handle(download::found{about, {3}}, on.now);
  on.fetch.handle(from_peer<wire::BlocksHave>{peers[1], have_message{id_of(about).hash, {}, {{0, 40}}}},
                  on.now);
  on.drain();
  byte_view rest{data, size};
  for (std::size_t steps = 0; rest.size() >= 4 && steps < 200; ++steps) {
    const auto kind = rest[0];
    const auto& who = peers[rest[1] % 2];
    const auto length = std::min<std::size_t>(rest[2] * 256u + rest[3], rest.size() - 4);
    if (kind >= 240) { // the length is a number
      on.happen(kind - 240, who, rest[3] % 64);
      rest = rest.subspan(4);
    } else {
      on.take(kind, who, rest.subspan(4, length));
      rest = rest.subspan(4 + length);
    }
    on.drain();
  }
  return 0;
}
