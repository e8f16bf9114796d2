// SPDX-License-Identifier: BSD-3-Clause
// Files with parity, when their chunks are lost, late or false.
#include "tests/actor/chunks/network_node.hpp"

#include <fmt/format.h>

namespace chunks_parity_actor_test {

using namespace chunk_scene;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

constexpr std::size_t group_bytes = (chunk_branches - parity_default) * chunk_size;

/// Two full groups, and the one above them.
const coded_file& long_file() {
  static const coded_file file{2 * group_bytes, parity_default};
  return file;
}

/// The long file without its root and 32 chunks of each group. In the full groups, these begin at `first`.
chunk_map barely_enough(std::size_t first) {
  const auto& file = long_file();
  const auto top = file.group_of(file.root);
  auto left = file.chunks;
  left.erase(file.root);
  for (std::size_t i = 0; i < parity_default; ++i)
    for (const auto& lost : {top[i], file.group_of(top[0])[first + i], file.group_of(top[1])[first + i]})
      left.erase(lost);
  return left;
}
constexpr std::size_t lost_at_most = 1 + 3 * parity_default;

health health_of(auto& node, const digest& file, bool repairs = false) {
  return node
    .template ask<health>([&](auto done) { node.users().check_health(file, repairs, nullptr, done); })
    .value();
}

/// The full node lacks some chunks, and forwards requests for them to a node that never answers.
struct silent_holder : light_and_full {
  silent_holder(const coded_file& file, const std::vector<digest>& lacking) {
    auto held = file.chunks;
    for (const auto& address : lacking)
      held.erase(address);
    full.hold(held);
    const auto count = [this](const peer::received&, const frame_run& run) {
      requests += messages_in<wire::ChunkRequest>(run).size();
      cancels += messages_in<wire::ChunkCancel>(run).size();
      return true;
    };
    stage.mount(2, {.protocol = retrieval_protocol, .mode = peer::delivery::ephemeral, .sink = count});
    full.set_table({{stage.id(0), {}, overlay::role::light}, {stage.id(2), {}, overlay::role::full}}, 0);
    stage.connect(1, 2);
    stage.run(1s);
  }
  void check_that_all_is_cancelled() {
    stage.run(10ms);
    CHECK(requests > 0);
    CHECK(cancels == requests);
    CHECK(light.counted().fetching.load() == 0);
    CHECK(full.counted().fetching.load() == 0);
    CHECK_FALSE(is_anybody_blamed());
  }

  std::size_t requests = 0; ///< that the silent node has got
  std::size_t cancels = 0;
};

} // namespace

// ---- lost chunks

TEST_CASE("chunk parity: none is requested while the data comes", "[actor][chunks]") {
  scene now;
  const coded_file file{10 * chunk_size, 4};
  now.meet_holder(file.chunks);
  CHECK(now.read(now.users().read(file.root)).value() == file.text);
  now.on.pass(10s);
  CHECK(now.got<wire::ChunkRequest>().size() == 11);
}

TEST_CASE("chunk parity: a file is read without its root and 32 chunks of each group", "[actor][chunks]") {
  const auto first_lost = GENERATE(0U, 80U); // only data, or also parity
  const auto offset = GENERATE(as<std::size_t>{}, 0, group_bytes + 5'000);
  scene now;
  now.meet_holder(barely_enough(first_lost));
  CHECK((now.read(now.users().read(long_file().root, offset)).value() == long_file().text.substr(offset)));
  CHECK(now.faults == 0);
}

TEST_CASE("chunk parity: without 33 chunks of a group, the error names the offset", "[actor][chunks]") {
  scene now;
  const auto& file = long_file();
  now.meet_holder(barely_enough(10));
  now.elsewhere.erase(file.group_of(file.group_of(file.root)[1]).back());
  const auto content = now.read(now.users().read(file.root));
  REQUIRE_FALSE(content);
  CHECK_THAT(content.error().text, Contains(fmt::format("offset {})", group_bytes + 10 * chunk_size)));
  const auto found = health_of(now, file.root);
  CHECK(found.missing == lost_at_most + 1);
  CHECK_FALSE(found.why_lost.empty());
}

TEST_CASE("chunk parity: one copy of the root is enough", "[actor][chunks]") {
  scene now;
  const coded_file file{GENERATE(100U, 10'000U), 2};
  const auto kept = GENERATE(0U, root_copies - 1U);
  now.meet_holder(file.chunks);
  now.elsewhere.erase(file.root);
  const auto copies = addresses_of_copies(file.root);
  for (const auto& copy : copies)
    if (copy != copies[kept])
      now.elsewhere.erase(copy);
  CHECK(now.read(now.users().read(file.root)).value() == file.text);
}

TEST_CASE("chunk parity: a check counts lost chunks, and a repair brings them back", "[actor][chunks]") {
  light_and_full net;
  const auto& file = long_file();
  auto left = barely_enough(80);
  left.erase(addresses_of_copies(file.root).front());
  net.full.hold(left);
  const auto found = health_of(net.light, file.root);
  CHECK(found.chunks == file.chunks.size());
  CHECK(found.missing == lost_at_most + 1);
  CHECK(found.repaired == 0);
  CHECK(found.why_lost.empty());
  CHECK(net.full.count() == left.size());

  CHECK(health_of(net.light, file.root, true).repaired == found.missing);
  CHECK(net.full.has_all(file.chunks));
  CHECK(health_of(net.light, file.root).missing == 0);
  CHECK_FALSE(net.is_anybody_blamed());
}

TEST_CASE("chunk parity: a pin restores lost chunks", "[actor][chunks]") {
  scene now;
  now.meet_holder(barely_enough(80));
  REQUIRE(now.ask<std::uint64_t>([&](auto done) { now.users().pin(long_file().root, done); }));
  auto tree = long_file().chunks;
  for (const auto& copy : addresses_of_copies(long_file().root))
    tree.erase(copy);
  CHECK(now.has_all(tree));
}

// ---- late chunks

TEST_CASE("chunk parity: a read ends before the requests to a silent holder time out", "[actor][chunks]") {
  const coded_file file{10 * chunk_size, 4};
  const auto group = file.group_of(file.root);
  const bool has_root = GENERATE(false, true);
  const bool is_light = GENERATE(false, true);
  CAPTURE(has_root, is_light);
  silent_holder net{file, {has_root ? file.root : group[0], group[7], group.back()}};
  const auto begun = net.stage.scheduler.now();
  CHECK((is_light ? net.light : net.full).read(file.root, 0, file.text.size()) == file.text);
  CHECK(net.stage.scheduler.now() - begun < 3s);
  net.check_that_all_is_cancelled();
}

TEST_CASE("chunk parity: a reader that stays cancels what parity has replaced", "[actor][chunks]") {
  const coded_file file{10 * chunk_size, 4};
  silent_holder net{file, {file.group_of(file.root).front()}};
  const auto reader = net.light.users().read(file.root);
  reader->next([](const auto& piece) { CHECK(piece); });
  net.stage.run(2s);
  net.check_that_all_is_cancelled();
}

TEST_CASE("chunk parity: no node goes on fetching for a reader that has left", "[actor][chunks]") {
  const coded_file file{10 * chunk_size, 4};
  const bool has_root = GENERATE(false, true);
  CAPTURE(has_root);
  auto lacking = file.group_of(file.root);
  if (has_root)
    lacking.push_back(file.root);
  silent_holder net{file, lacking};
  auto reader = net.light.users().read(file.root);
  reader->next([](const auto&) {});
  net.stage.run(2s);
  CHECK(net.full.counted().fetching.load() > 0);
  reader = nullptr;
  net.check_that_all_is_cancelled();
}

// ---- false chunks

TEST_CASE("chunk parity: false parity is an error, and costs its holder no points", "[actor][chunks]") {
  coded_file file{3 * chunk_size, 1};
  const auto false_parity = make_chunk(chunk_size, bytes(chunk_size, 7));
  auto root = file.chunks.at(file.root);
  std::ranges::copy(address_of_chunk(false_parity), std::span{root}.last(sizeof(digest)).begin());
  const auto address = checked_address(root).value();
  file.chunks.erase(file.group_of(file.root).front());
  file.chunks.insert({{address, root}, {address_of_chunk(false_parity), false_parity}});
  for (std::uint8_t number = 0; number < root_copies; ++number)
    file.chunks[addresses_of_copies(address)[number]] = copy_of_root(root, number);
  scene now;
  now.meet_holder(file.chunks);
  const auto reader = now.users().read(address);
  const auto piece = now.answer_to<expected<std::string, explained>>([&](auto take) { reader->next(take); });
  REQUIRE_FALSE(piece);
  CHECK(piece.error().text == describe(tree_errc::false_parity));
  CHECK(health_of(now, address).why_lost == describe(tree_errc::false_parity));
  CHECK(health_of(now, address, true).repaired == 0);
  CHECK(now.faults == 0);
}

} // namespace chunks_parity_actor_test
