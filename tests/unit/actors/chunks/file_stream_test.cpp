// SPDX-License-Identifier: BSD-3-Clause
// How a file gets from one node to another: what is sent, what the receiver makes itself, and what it
// refuses.
#include "actors/chunks/sync/file_stream.hpp"

#include "messages/types/random_stream.hpp"
#include "tests/support/stream_frames.hpp"

#include <catch2/catch.hpp>

namespace file_stream_test {

using namespace troupe;
using namespace troupe::chunks;

/// A node with the chunks of one file.
struct sender {
  explicit sender(std::size_t file_size) : last(last_in_stream(file_size)) {
    bytes content(file_size);
    random_stream{file_size}.fill(content);
    file_splitter cut{[this](const digest& address, bytes chunk) { chunks[address] = std::move(chunk); }};
    cut.add(content);
    file = cut.finish();
  }

  chunk_source source() const {
    return [this](const std::vector<digest>& all, const auto& done) {
      for (std::size_t i = 0; i < all.size(); ++i)
        done(i, chunks.contains(all[i]) ? found_chunk{chunks.at(all[i])}
                                        : found_chunk{unexpected(fetch_errc::not_found)});
    };
  }
  expected<stream_server::collected, stream_server::not_collected> collect(std::uint64_t first,
                                                                           std::uint64_t end) const {
    std::optional<expected<stream_server::collected, stream_server::not_collected>> made;
    collect_file(source(), {7, stream_of_file(file), first, end},
                 [&](auto found) { made = std::move(found); });
    return made.value();
  }
  offered_message offer(std::uint64_t first) const {
    const auto found = collect(first, last).value();
    return {found.id, found.first, found.last, found.newest, found.hashes, found.proof};
  }

  std::uint64_t last;
  std::map<digest, bytes> chunks;
  digest file{};
};

auto add(offered_file& to, const flat<wire::StreamOffered>& offer) {
  return to.add(*offer);
}

constexpr std::uint64_t three_batches = 300 * chunk_size + 5;

TEST_CASE("file stream: the receiver gets the data chunks, and makes the others", "[unit][chunks]") {
  for (const std::uint64_t size : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{chunk_size}, batch_bytes,
                                   batch_bytes + 1, batch_bytes + chunk_size + 1, three_batches}) {
    INFO(size << " bytes");
    const sender from{size};
    offered_file to{from.file, from.last};
    std::map<digest, bytes> got;
    std::uint64_t next = 1;
    while (next < from.last) {
      const auto offer = from.offer(next);
      CHECK(offer.newest == from.last);
      next = offer.last + 1;
      get_chunks(from.source(), offer.hashes, [&](const std::vector<bytes>& chunks) {
        for (std::size_t i = 0; i < chunks.size(); ++i)
          got.emplace(offer.hashes[i], chunks[i]);
      });
      auto made = add(to, offer).value();
      for (auto& [address, chunk] : made)
        CHECK(got.emplace(address, std::move(chunk)).second);
    }
    CHECK(next == from.last);
    CHECK(from.offer(next).hashes.empty());
    CHECK(add(to, from.offer(next)).value().empty());
    CHECK(got == from.chunks);
  }
}

TEST_CASE("file stream: a batch that is offered again makes no more chunks", "[unit][chunks]") {
  const sender from{three_batches};
  offered_file to{from.file, from.last};
  CHECK(add(to, from.offer(1)).value().size() == 1);
  CHECK(add(to, from.offer(129)).value().size() == 1);
  CHECK(add(to, from.offer(129)).value().empty());
  CHECK(add(to, from.offer(1)).value().empty());
  CHECK(add(to, from.offer(257)).value().size() == 2); // also the root
}

TEST_CASE("file stream: only whole batches are offered, and only of files that can be found",
          "[unit][chunks]") {
  sender from{three_batches};
  CHECK(from.collect(129, from.last));
  CHECK(from.collect(129, 257));
  CHECK_FALSE(from.collect(129, 256)); // the last number of a stream has no chunk
  CHECK_FALSE(from.collect(129, 0));
  CHECK_FALSE(from.collect(0, from.last));
  CHECK_FALSE(from.collect(2, from.last));
  CHECK_FALSE(from.collect(385, 1'000));
  from.chunks.erase(from.file);
  const auto failed = from.collect(129, from.last);
  REQUIRE_FALSE(failed);
  CHECK(failed.error().id == 7);
  CHECK(failed.error().why == quit_reason::failed);
}

TEST_CASE("file stream: chunks that cannot be found are empty", "[unit][chunks]") {
  const sender from{1};
  std::vector<bytes> got;
  get_chunks(from.source(), {digest{}, from.file},
             [&](std::vector<bytes> chunks) { got = std::move(chunks); });
  CHECK(got == std::vector{bytes{}, from.chunks.at(from.file)});
}

TEST_CASE("file stream: false offers are refused", "[unit][chunks]") {
  const sender from{three_batches};
  const auto refused = [&](auto change) {
    auto offer = from.offer(1);
    auto last = from.last;
    change(offer, last);
    offered_file to{from.file, last};
    const auto made = add(to, offer);
    return made ? std::nullopt : std::optional{made.error()};
  };
  CHECK_FALSE(refused([](auto&, auto&) {}));
  CHECK(refused([](auto& offer, auto&) { offer.hashes[5][0] ^= 1; }) == stream_errc::false_proof);
  CHECK(refused([](auto& offer, auto&) { offer.hashes.pop_back(); }) == stream_errc::false_proof);
  CHECK(refused([](auto& offer, auto&) { offer.proof.clear(); }) == stream_errc::false_proof);
  CHECK(refused([&](auto& offer, auto&) { offer = from.offer(129), offer.first = 1; }) ==
        stream_errc::false_proof);
  CHECK(refused([](auto& offer, auto&) { ++offer.first; }) == stream_errc::wrong_range);
  CHECK(refused([](auto& offer, auto&) { ++offer.last; }) == stream_errc::wrong_range);
  CHECK(refused([](auto&, auto& last) { ++last; }) == stream_errc::wrong_range);
  CHECK(refused([](auto& offer, auto&) { offer.hashes.clear(); }) == stream_errc::incomplete_file);
}

TEST_CASE("file stream: names of streams", "[unit][chunks]") {
  const auto file = sha256({});
  CHECK(file_of(stream_of_file(file)) == file);
  CHECK_FALSE(file_of({"FILE", {1}}));
  CHECK_FALSE(file_of({"SYNC", to_bytes(file)}));
}

} // namespace file_stream_test
