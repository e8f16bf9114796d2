// SPDX-License-Identifier: BSD-3-Clause
// Random orders to a chunk store, against a model of what it has promised to keep.
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_random_test {

using namespace chunk_store_test;

struct trial {
  static constexpr std::size_t files = 6;
  struct open_upload {
    chunk_store::ticket ticket;
    std::size_t file;
  };

  chunk_store_test::machine on;
  random_stream rng;
  addresses all;
  std::set<digest> held;      ///< came from peers, and are only here
  std::set<digest> confirmed; ///< peers were told since the last loss that these are here
  std::set<digest> damaged;   ///< and not stored again
  std::set<std::size_t> own;  ///< files that were put here
  std::set<std::size_t> pinned;
  std::vector<open_upload> uploads;
  std::uint64_t losses = on.losses();

  explicit trial(std::uint64_t seed) : rng(seed) {
    on.how.quota = 40 * chunk_size;
    on.open();
    for (std::uint64_t i = 0; i < 70; ++i)
      all.push_back(at(i % 3, i));
  }

  static digest root_of(std::size_t file) { return {9, static_cast<std::uint8_t>(file)}; }
  addresses range(std::size_t first, std::size_t count) const {
    const auto some = std::span{all}.subspan(first, count);
    return {some.begin(), some.end()};
  }
  /// Neighbours share chunks.
  addresses chunks_of(std::size_t file) const { return range(8 * file, 12); }
  void were_stored(const addresses& some) {
    for (const auto& one : some)
      damaged.erase(one);
  }

  void sync_from_peer() {
    const auto offered = range(rng.below(all.size() - 4), 4);
    const auto missing = on->find_missing(offered, nullptr);
    addresses wanted;
    for (std::size_t i = 0; missing && i < offered.size(); ++i)
      if ((*missing)[i])
        wanted.push_back(offered[i]);
    if (!missing || !put(*on.now, wanted))
      return;
    were_stored(wanted);
    held.insert(wanted.begin(), wanted.end());
    confirmed.insert(offered.begin(), offered.end());
  }
  void begin(std::size_t file) {
    const auto ticket = store::make_upload_ticket();
    REQUIRE(on->begin_upload(ticket, rng.below(2) == 0 ? store::writer::owner : store::writer::peer));
    if (!on->add_to_upload(ticket, batch_of(chunks_of(file))))
      return;
    were_stored(chunks_of(file));
    uploads.push_back({ticket, file});
  }
  void end_upload(bool finishes) {
    if (uploads.empty())
      return;
    std::swap(uploads[rng.below(uploads.size())], uploads.back());
    if (finishes && on->finish_upload(uploads.back().ticket, root_of(uploads.back().file)))
      own.insert(uploads.back().file);
    uploads.pop_back();
  }
  void pin_file(std::size_t file) {
    REQUIRE(on->begin_pin(root_of(file), false));
    if (on->pin(nullptr, root_of(file), 0, batch_of(chunks_of(file))) && on->end_pin(root_of(file), 12))
      pinned.insert(file);
    else
      pinned.erase(file);
  }
  void restart() {
    REQUIRE(on->sync());
    on.disk->lose_unsynced();
    on.records->lose_unsynced();
    on.open();
    uploads.clear();
  }

  void step() {
    const auto file = rng.below(files);
    const auto kind = rng.below(20);
    if (kind < 4) {
      sync_from_peer();
    } else if (kind < 7) {
      begin(file);
    } else if (kind < 11) {
      end_upload(kind < 9);
    } else if (kind == 11) {
      pin_file(file);
    } else if (kind == 12) {
      REQUIRE(on->unpin(root_of(file)));
      pinned.erase(file);
    } else if (kind < 15) {
      REQUIRE(on->remove(root_of(file)));
      own.erase(file);
      pinned.erase(file);
    } else if (kind == 15) {
      on.spread();
      held.clear();
    } else if (kind == 16) {
      restart();
    } else if (kind == 17) {
      REQUIRE(on->tidy(0));
    } else if (kind == 18) {
      REQUIRE(on->release(root_of(file)));
      own.erase(file);
    } else {
      const auto& chunk = all[rng.below(all.size())];
      damage(on, chunk);
      damaged.insert(chunk);
      REQUIRE(on.read(chunk).empty());
    }
    on->settle();
  }

  void check() {
    REQUIRE_THAT(on->broken_invariant(), Catch::Equals(""));
    if (std::exchange(losses, on.losses()) != on.losses())
      confirmed.clear();
    auto kept = held;
    auto kept_files = own;
    kept_files.insert(pinned.begin(), pinned.end());
    for (const auto& one : uploads)
      kept_files.insert(one.file);
    for (const auto file : kept_files)
      std::ranges::copy(chunks_of(file), std::inserter(kept, kept.end()));
    std::erase_if(kept, [&](const digest& one) { return damaged.contains(one); });
    REQUIRE(has_all(on, {kept.begin(), kept.end()}));
    REQUIRE(has_all(on, {confirmed.begin(), confirmed.end()}));
  }
};

TEST_CASE("chunk store: whatever happens, nothing that is kept or confirmed is lost silently",
          "[unit][chunks]") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    trial run{seed};
    for (int step = 0; step < 120; ++step) {
      CAPTURE(seed, step);
      run.step();
      run.check();
    }
  }
}

} // namespace chunk_store_random_test
