// SPDX-License-Identifier: BSD-3-Clause
// How a light node reads a file from the streams of full nodes. Some lack chunks, lie, or say nothing.
#include "actors/chunks/files/downloads.hpp"

#include "actors/chunks/sync/file_stream.hpp"
#include "actors/peer/send_lane.hpp"
#include "actors/runtime/timer_table.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace downloads_test {

using namespace troupe;
using namespace troupe::chunks;
using namespace std::chrono_literals;

constexpr std::uint64_t two_batches = batch_bytes + 10 * chunk_size + 5;

/// Node 1 is the closest one to the file, then node 2, and so on.
const peer_id& peer(std::size_t number) {
  static const std::vector all{key_pair::from_seed({1}).id(), key_pair::from_seed({2}).id(),
                               key_pair::from_seed({3}).id()};
  return all.at(number - 1);
}

struct full_node {
  stream_server machine = {};
  std::set<digest> lost = {};
  bool is_silent = false;
  std::function<void(offered_message&)> change_offer = [](auto&) {};
  std::function<void(bytes&)> change_chunk = [](auto&) {};
  std::size_t sent = 0;  ///< chunks
  std::size_t ended = 0; ///< subscriptions, by the light node
};

/// A light node with one file to read, and full nodes. What they send waits in a queue.
class world {
public:
  explicit world(std::uint64_t size) : content(size) { random_stream{size}.fill(content); }

  bytes content;
  std::map<std::uint8_t, full_node> full;
  std::vector<stream_errc> refused;
  bool is_here = false; ///< the light node has stored the file itself
  time_point now{1h};

  void connect(const std::vector<std::uint8_t>& numbers) {
    if (chunks_.empty()) {
      file_splitter cut{[this](const digest& address, bytes chunk) { chunks_[address] = std::move(chunk); }};
      cut.add(content);
      file_ = cut.finish();
    }
    surroundings around;
    around.is_light = true;
    for (const auto one : numbers) {
      auto at = file_;
      at.back() ^= one;
      around.full.push_back({peer(one), at});
      if (full.try_emplace(one).second)
        serve(one, stream_server::credit{1u << 20});
    }
    connected_ = {numbers.begin(), numbers.end()};
    give(moved{std::make_shared<const surroundings>(std::move(around))});
  }

  struct reader {
    std::uint64_t id;
    std::uint64_t first;
    std::uint64_t end;
    std::string got = {};
    bool is_waiting = false;
    bool is_over = false;
    bool has_failed = false;
  };
  reader& open(std::uint64_t first, std::uint64_t end) {
    const auto id = readers_.size() + 1;
    return readers_.emplace(id, reader{id, first, end}).first->second;
  }
  void want(reader& by) {
    by.is_waiting = true;
    give(downloads::want{by.id, file_, by.first + by.got.size(), by.end});
  }
  /// Gets the next piece.
  void read(reader& by) {
    want(by);
    while (by.is_waiting && now < time_point{2h})
      step();
    REQUIRE_FALSE(by.is_waiting);
  }
  /// Nothing if the file cannot be read as a stream.
  std::optional<std::string> read_all(std::uint64_t first, std::uint64_t end) {
    auto& by = open(first, end);
    while (!by.is_over)
      read(by);
    by.got.resize(std::min<std::size_t>(by.got.size(), end - first));
    return by.has_failed ? std::nullopt : std::optional{by.got};
  }
  void leave(const reader& by) { give(downloads::leave{by.id}); }
  /// Until nothing more happens, without advancing time.
  void settle() {
    while (!events_.empty())
      step();
  }
  void pass(duration span) {
    now += span;
    while (const auto timer = timers_.due(now)) {
      light_.expire(*timer, now);
      drain();
    }
  }
  std::string part(std::uint64_t first, std::uint64_t end) const {
    return std::string{as_text(content).substr(first, end - first)};
  }
  digest address_at(std::size_t chunk) const {
    return chunks::address_of(chunk_size, byte_view{content}.subspan(chunk * chunk_size, chunk_size));
  }

  // ---- effects of the light node

  void operator()(const arm& what) { timers_.arm(what.timer, now + what.after); }
  void operator()(const downloads::look& what) {
    events_.emplace_back([=, this] {
      give(
        downloads::found{what.reader, is_here ? std::nullopt : std::optional{std::uint64_t{content.size()}}});
    });
  }
  void operator()(const downloads::send& what) {
    for (auto& [number, node] : full)
      if (what.to == peer(number) && connected_.contains(number))
        events_.emplace_back([=, this, to = number] {
          test::take_stream_frames(what.what, [&](const auto& message) { serve(to, message); });
        });
  }
  void operator()(const downloads::piece& what) {
    auto& to = readers_.at(what.reader);
    to.got += what.content;
    to.is_waiting = false;
    to.is_over = what.content.empty();
  }
  void operator()(const downloads::failed& what) {
    auto& to = readers_.at(what.reader);
    to.is_waiting = false;
    to.is_over = to.has_failed = true;
  }
  void operator()(const downloads::refuse& what) { refused.push_back(what.why); }

private:
  template <class Input>
  void give(const Input& what) {
    light_.handle(what, now);
    drain();
  }
  void drain() {
    while (auto next = light_.poll())
      std::visit([this](const auto& one) { (*this)(one); }, *next);
  }
  void step() {
    if (!events_.empty()) {
      const auto next = std::move(events_.front());
      events_.pop_front();
      return next();
    }
    pass(500ms);
  }

  /// Passes an input to a full node, if it is one.
  template <class Input>
  void serve(std::uint8_t number, const Input& what) {
    auto& node = full.at(number);
    node.ended += std::same_as<Input, unsubscribe_message> ? 1u : 0u;
    if constexpr (requires { node.machine.handle(what, now); })
      node.machine.handle(what, now);
    while (auto next = node.machine.poll())
      std::visit([&](const auto& one) { carry_out(number, one); }, *next);
  }
  chunk_source chunks_of(std::uint8_t number) const {
    return [this, number](const std::vector<digest>& all, const auto& done) {
      for (std::size_t i = 0; i < all.size(); ++i)
        done(i, full.at(number).lost.contains(all[i]) ? found_chunk{unexpected(fetch_errc::not_found)}
                                                      : found_chunk{chunks_.at(all[i])});
    };
  }
  void carry_out(std::uint8_t number, const stream_server::collect& order) {
    events_.emplace_back([=, this] {
      collect_file(chunks_of(number), order,
                   [&](const auto& found) { found ? serve(number, *found) : serve(number, found.error()); });
    });
  }
  void carry_out(std::uint8_t number, const stream_server::read& order) {
    events_.emplace_back([=, this] {
      get_chunks(chunks_of(number), order.which, [&](std::vector<bytes> found) {
        serve(number, stream_server::was_read{order.id, std::move(found)});
      });
    });
  }
  void carry_out(std::uint8_t number, const stream_server::send& order) {
    events_.emplace_back([=, this] {
      if (!full.at(number).is_silent)
        test::take_stream_frames(order.what, [&](const auto& message) { hear(number, message); });
      serve(number, stream_server::credit{peer::credit_cost(*order.what)});
    });
  }
  template <class Other>
  void carry_out(std::uint8_t, const Other&) {}

  void hear(std::uint8_t from, offered_message what) {
    full.at(from).change_offer(what);
    give(from_peer<wire::StreamOffered>{peer(from), what});
  }
  void hear(std::uint8_t from, const quit_message& what) {
    give(from_peer<wire::StreamQuit>{peer(from), what});
  }
  void hear(std::uint8_t from, const delivery_view& what) {
    auto chunk = to_bytes(what.data);
    full.at(from).change_chunk(chunk);
    ++full.at(from).sent;
    give(downloads::delivered{peer(from), what.id, chunk});
  }
  template <class Other>
  void hear(std::uint8_t, const Other&) {}

  downloads light_{100};
  timer_table timers_;
  digest file_{};
  std::map<digest, bytes> chunks_;
  std::set<std::uint8_t> connected_;
  std::map<std::uint64_t, reader> readers_;
  std::deque<std::function<void()>> events_;
};

TEST_CASE("downloads: any part of a file comes as a stream", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1});
  using range = std::pair<std::uint64_t, std::uint64_t>;
  for (const auto& [first, end] :
       {range{0, two_batches}, range{0, 1}, range{batch_bytes - 10, batch_bytes + 10}, range{5'000, 13'000},
        range{two_batches - 1, two_batches}}) {
    INFO(first << " to " << end);
    const auto before = on.full.at(1).sent;
    CHECK(on.read_all(first, end) == on.part(first, end));
    CHECK(on.full.at(1).sent - before == (end - 1) / chunk_size - first / chunk_size + 1);
  }
  CHECK(on.read_all(two_batches - 10, ~std::uint64_t{0}) == on.part(two_batches - 10, two_batches));
  CHECK(on.refused.empty());
}

TEST_CASE("downloads: equal chunks of a batch are sent once", "[unit][chunks]") {
  world on{two_batches};
  std::ranges::fill(on.content, std::uint8_t{7});
  on.connect({1});
  CHECK(on.read_all(0, two_batches) == on.part(0, two_batches));
  CHECK(on.full.at(1).sent == 3); // the last one is shorter
}

TEST_CASE("downloads: another node sends the rest if one sends false data", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1, 2});
  auto& liar = on.full.at(1);
  auto expected_fault = stream_errc::unrequested_chunk;
  SECTION("a chunk with other content") {
    liar.change_chunk = [&](bytes& chunk) {
      if (liar.sent == 100)
        chunk.back() ^= 1;
    };
  }
  SECTION("a chunk that was cut") {
    liar.change_chunk = [](bytes& chunk) { chunk.pop_back(); };
    expected_fault = stream_errc::false_chunk;
  }
  SECTION("hashes of other chunks") {
    liar.change_offer = [](offered_message& offer) { offer.hashes.back()[0] ^= 1; };
    expected_fault = stream_errc::false_proof;
  }
  SECTION("another batch than the requested one") {
    std::optional<offered_message> earlier;
    liar.change_offer = [earlier](offered_message& offer) mutable {
      if (earlier)
        offer = *earlier;
      earlier = offer;
    };
    expected_fault = stream_errc::wrong_range;
  }
  CHECK(on.read_all(0, two_batches) == on.part(0, two_batches));
  CHECK(on.refused == std::vector{expected_fault});
  on.settle();
  const auto sent = liar.sent;
  CHECK(on.read_all(0, 1) == on.part(0, 1));
  CHECK(liar.sent == sent); // nobody asks it for some time
}

TEST_CASE("downloads: another node sends the rest if one lacks a chunk, or leaves", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1, 2});
  SECTION("a chunk is lost") {
    on.full.at(1).lost = {on.address_at(batch_bytes / chunk_size + 3)};
  }
  SECTION("the root is lost") {
    on.full.at(1).lost = {tree_of(on.content).root};
  }
  SECTION("the node leaves") {
    on.full.at(1).change_chunk = [&](const bytes&) {
      if (on.full.at(1).sent == 50)
        on.connect({2});
    };
  }
  const auto begun = on.now;
  CHECK(on.read_all(0, two_batches) == on.part(0, two_batches));
  CHECK(on.full.at(2).sent > 0);
  CHECK(on.now == begun);
  CHECK(on.refused.empty());
}

TEST_CASE("downloads: a silent node costs time only once", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1, 2});
  on.full.at(1).is_silent = true;
  const auto begun = on.now;
  CHECK(on.read_all(0, 10) == on.part(0, 10));
  const auto waited = on.now - begun;
  CHECK(waited >= downloads::patience);
  CHECK(waited <= downloads::patience + 2s);
  CHECK(on.read_all(0, 10) == on.part(0, 10));
  CHECK(on.now - begun == waited);
  on.full.at(1).is_silent = false;
  on.pass(downloads::avoided_for);
  CHECK(on.read_all(0, 10) == on.part(0, 10));
  CHECK(on.full.at(1).sent == 1);
}

TEST_CASE("downloads: on a slow line, a stream waits behind the others", "[unit][chunks]") {
  const bool leaves = GENERATE(false, true);
  world on{two_batches};
  on.connect({1, 2});
  auto& first = on.open(0, batch_bytes);
  auto& second = on.open(0, 10);
  on.full.at(1).change_chunk = [&](const bytes&) {
    on.pass(100ms);
    if (leaves && on.full.at(1).sent == 10)
      on.leave(first); // the chunks are on their way already
  };
  const auto begun = on.now;
  on.want(first);
  on.want(second);
  on.settle();
  REQUIRE(on.now - begun > 2 * downloads::patience);
  CHECK(second.got == on.part(0, chunk_size));
  CHECK(on.full.at(2).sent == 0);
}

TEST_CASE("downloads: a node that was away for a moment hears which streams are over", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1});
  on.full.at(1).is_silent = true; // its offers come too late
  for (std::size_t i = 0; i <= stream_server::subscriptions_max; ++i) {
    on.want(on.open(0, 10));
    on.settle();
    on.connect({});
    on.connect({1});
  }
  on.settle();
  on.full.at(1).is_silent = false;
  CHECK(on.read_all(0, 10) == on.part(0, 10)); // it does not have too many subscriptions
}

TEST_CASE("downloads: there is a limit for streams that could not be ended", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1, 2, 3});
  for (auto& [number, node] : on.full)
    node.is_silent = true;
  on.connect({1});
  for (std::size_t i = 0; i < downloads::readers_max; ++i)
    on.want(on.open(0, 10));
  for (const auto& next : std::vector<std::vector<std::uint8_t>>{{2}, {3}, {}, {1, 2, 3}}) {
    on.settle();
    on.connect(next);
  }
  on.settle();
  CHECK(on.full.at(1).ended == 0);
  CHECK(on.full.at(2).ended + on.full.at(3).ended == downloads::left_max);
}

TEST_CASE("downloads: a slow reader limits what is sent, and delays nobody", "[unit][chunks]") {
  world on{4 * batch_bytes};
  on.connect({1});
  auto& slow = on.open(0, 4 * batch_bytes);
  on.read(slow);
  const auto begun = on.now;
  on.settle();
  const auto sent = on.full.at(1).sent;
  CHECK(sent <= 3 * chunk_branches);
  CHECK(on.read_all(0, 10) == on.part(0, 10));
  CHECK(on.now == begun);
  on.pass(30min); // the node has nothing to send, so it is not to blame
  on.read(slow);
  CHECK(slow.got.size() == sent * chunk_size);
  CHECK(as_text(on.content).starts_with(slow.got));
  on.settle();
  CHECK(on.full.at(1).sent > sent + 1);
}

TEST_CASE("downloads: readers that leave cost the full node nothing", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1});
  for (std::size_t i = 0; i <= stream_server::subscriptions_max; ++i) {
    auto& by = on.open(batch_bytes - 1, batch_bytes + 1);
    on.read(by);
    on.leave(by);
  }
  on.settle();
  CHECK(on.read_all(0, 10) == on.part(0, 10)); // it does not have too many subscriptions
  auto& impatient = on.open(0, 10);
  on.want(impatient);
  on.leave(impatient);
  CHECK(impatient.has_failed);
}

TEST_CASE("downloads: files that no full node can send are read chunk by chunk", "[unit][chunks]") {
  world alone{two_batches};
  alone.connect({});
  CHECK_FALSE(alone.read_all(0, 10));

  world on{two_batches};
  on.connect({1, 2});
  CHECK_FALSE(on.read_all(two_batches, two_batches + 1));
  on.is_here = true;
  CHECK_FALSE(on.read_all(0, 10));
  on.is_here = false;
  on.full.at(1).lost = on.full.at(2).lost = {on.address_at(0)};
  CHECK_FALSE(on.read_all(0, 10));
  CHECK(on.read_all(chunk_size, chunk_size + 10) == on.part(chunk_size, chunk_size + 10));

  world small{chunk_size};
  small.connect({1});
  CHECK_FALSE(small.read_all(0, 10));
}

TEST_CASE("downloads: there is a limit for readers", "[unit][chunks]") {
  world on{two_batches};
  on.connect({1});
  auto& first = on.open(0, 10);
  on.read(first);
  for (std::size_t i = 1; i < downloads::readers_max; ++i)
    on.read(on.open(0, 10));
  CHECK_FALSE(on.read_all(0, 10));
  on.leave(first);
  CHECK(on.read_all(0, 10) == on.part(0, 10));
}

} // namespace downloads_test
