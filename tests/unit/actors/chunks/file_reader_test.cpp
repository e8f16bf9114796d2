// SPDX-License-Identifier: BSD-3-Clause
// Reading a file whose chunks come in any order, late, or never.
#include "actors/chunks/files/file_reader.hpp"

#include "messages/types/random_stream.hpp"

#include <catch2/catch.hpp>

namespace file_reader_test {

using namespace troupe;
using namespace troupe::chunks;

namespace {

using chunk_answer = std::function<void(found_chunk)>;

struct scene {
  std::map<digest, bytes> chunks;
  bytes content;
  digest file;
  std::vector<std::pair<digest, chunk_answer>> asked; // and not answered yet
  std::size_t most = 0;                               // requests at the same time
  random_stream rng{7};
  std::shared_ptr<file_reader> reader;
  std::string got;
  std::string error;
  bool is_over = false;
  bool is_waiting = false;

  scene(std::size_t size, std::uint64_t first) : content(size) {
    random_stream{size}.fill(content);
    file_splitter cut{[&](const digest& address, bytes chunk) { chunks.emplace(address, std::move(chunk)); }};
    cut.add(content);
    file = cut.finish();
    reader = std::make_shared<file_reader>(
      [this](const std::vector<digest>& all, const auto& done) {
        for (std::size_t i = 0; i < all.size(); ++i)
          asked.emplace_back(all[i], std::bind_front(done, i));
        most = std::max(most, asked.size());
      },
      file, first);
  }

  void read() {
    is_waiting = true;
    reader->next([this](const expected<std::string, explained>& piece) {
      is_waiting = false;
      is_over = !piece || piece->empty();
      piece ? got += * piece : error = piece.error().text;
    });
  }
  /// Answers one of the requests.
  void answer(std::size_t which) {
    const auto [chunk, done] = std::move(asked[which]);
    asked.erase(asked.begin() + static_cast<std::ptrdiff_t>(which));
    const auto known = chunks.find(chunk);
    known == chunks.end() ? done(unexpected(fetch_errc::not_found)) : done(known->second);
  }
  /// Reads until the end or an error.
  void read_all(bool in_order) {
    while (!is_over) {
      if (!is_waiting)
        read();
      else
        answer(in_order ? 0 : rng.below(asked.size()));
    }
  }
  std::string expected_from(std::size_t first) const {
    return std::string{as_text(byte_view{content}.subspan(first))};
  }
};

} // namespace

TEST_CASE("file reader: chunks may come in any order", "[unit][chunks]") {
  for (const std::size_t size : {0u, 1u, 4'096u, 4'097u, 600'000u, 3'000'001u})
    for (const std::size_t first : {std::size_t{0}, size / 2, size}) {
      INFO(size << " from " << first);
      scene now{size, first};
      now.read_all(false);
      CHECK(now.error.empty());
      CHECK(now.got == now.expected_from(first));
      CHECK(now.most <= file_reader::ahead_max);
    }
}

TEST_CASE("file reader: a slow reader limits what is requested, and a fast one gets more", "[unit][chunks]") {
  scene now{8'000'000, 0};
  now.read();
  while (!now.asked.empty()) // nobody reads meanwhile, except for the first piece
    now.answer(0);
  CHECK(now.most <= file_reader::ahead_first + 1);
  now.read();
  CHECK(now.got.size() <= (file_reader::ahead_first + 2) * chunk_size);
  now.read_all(true);
  CHECK(now.most == file_reader::ahead_max);
  CHECK(now.got == now.expected_from(0));
}

TEST_CASE("file reader: a chunk that is not found ends the file", "[unit][chunks]") {
  scene now{100'000, 0};
  const auto lost = byte_view{now.content}.subspan(10 * chunk_size, chunk_size);
  now.chunks.erase(address_of(chunk_size, lost));
  now.read_all(true);
  CHECK(now.error == describe(fetch_errc::not_found) + std::string{" (at offset 40960)"});
  CHECK(now.got == now.expected_from(0).substr(0, 10 * chunk_size));
}

TEST_CASE("file reader: a start beyond the end is an error", "[unit][chunks]") {
  scene now{5'000, 5'001};
  now.read_all(true);
  CHECK(now.error == "the file is shorter");
}

TEST_CASE("file reader: nothing more is requested when the reader has left", "[unit][chunks]") {
  scene now{1'000'000, 0};
  now.read();
  now.answer(0);
  const auto open = now.asked.size();
  REQUIRE(open > 0);
  now.reader = nullptr;
  now.answer(0);
  CHECK(now.asked.size() == open - 1);
}

} // namespace file_reader_test
