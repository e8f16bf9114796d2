// SPDX-License-Identifier: BSD-3-Clause
// Three stores exchange their bins as the streams do, while a fourth party lies about claims.
#include "tests/unit/actors/chunks/chunk_machine.hpp"

namespace chunk_store_claims_test {

using namespace chunk_store_test;
using chunks::claim_of;

constexpr std::size_t bins_used = 2;

struct claiming : machine {
  std::shared_ptr<random_stream> secrets;

  explicit claiming(std::uint64_t seed, std::uint64_t quota_chunks = 40)
    : secrets(std::make_shared<random_stream>(seed)) {
    how.quota = quota_chunks * chunk_size;
    restart();
  }
  void restart() {
    REQUIRE(now->sync());
    now.reset();
    values.store.reset();
    values = store::value_store::open(disk, records, how).value();
    now = chunk_store::open(values.store, self, true, 7, nullptr, [random = secrets] {
            return sha256(as_bytes(std::to_string(random->next())));
          }).value();
  }

  /// Returns false if the store has no room.
  bool take(const addresses& offered, const addresses& claims, const auto& content) const {
    const auto wanted = now->find_missing(offered, nullptr, claims);
    const auto contents = std::make_shared<std::deque<bytes>>();
    chunks::chunk_batch batch{{}, contents};
    for (std::size_t i = 0; wanted && i < offered.size(); ++i)
      if ((*wanted)[i]) {
        batch.chunks.push_back({offered[i], contents->emplace_back(content(offered[i]))});
        batch.claims.push_back(claims[i]);
      }
    return wanted && now->put(batch);
  }
  bool take(const addresses& offered, const digest& claim) const {
    return take(offered, addresses(offered.size(), claim), [](const digest& one) { return content_of(one); });
  }
  void end(const digest& secret) const {
    const auto ending = chunks::ending_of(secret);
    static_cast<void>(now->put({{{claim_of(secret), ending}}}));
  }
  /// Returns whether this store now confirms all that the other one has.
  bool sync_from(const claiming& other) const {
    for (std::size_t bin = 0; bin < chunks::bin_count; ++bin)
      for (std::uint64_t next = 1; next <= other.newest().at(bin);) {
        const auto some = other->list(bin, next, 0, 8).value();
        if (!take(some.addresses, some.claims, [&](const digest& one) { return other.read(one); }))
          return false;
        next = some.last + 1;
      }
    return true;
  }
};

TEST_CASE("claims: a chunk gives way when the last of its claims has ended", "[unit][chunks]") {
  claiming on{1, 12};
  const auto chunks = several(0, 0, 8);
  const bool has_unclaimed = GENERATE(false, true);
  REQUIRE(on.take(chunks, claim_of({1})));
  REQUIRE(on.take(chunks, has_unclaimed ? chunks::no_claim : claim_of({2})));
  on.end({1});
  CHECK_FALSE(on.take(several(0, 100, 8), chunks::no_claim));
  on.restart();
  const auto losses = on.losses();
  on.end({2});
  CHECK(has_all(on, chunks));
  CHECK(on.take(several(0, 100, 8), chunks::no_claim) == !has_unclaimed);
  CHECK(has_all(on, chunks) == has_unclaimed);
  CHECK(on.losses() == losses);
}

TEST_CASE("claims: an offer adds one list for each claim, and no chunk of an ended one", "[unit][chunks]") {
  const claiming on{1};
  for (int again = 0; again < 3; ++again)
    REQUIRE(on.take(several(0, 0, 4), claim_of({1})));
  CHECK(on.newest()[0] == 4);
  on.end({2});
  REQUIRE(on.take(several(0, 10, 4), claim_of({2})));
  CHECK(on.read(at(0, 10)).empty());
}

TEST_CASE("claims: a full store takes the ending that frees it", "[unit][chunks]") {
  const claiming on{1, 8};
  REQUIRE(on.take(several(0, 0, 8), claim_of({1})));
  REQUIRE(on.take({claim_of({1})}, {chunks::no_claim}, [](const digest&) { return chunks::ending_of({1}); }));
  CHECK(on.take(several(0, 100, 7), chunks::no_claim));
}

TEST_CASE("claims: a store from a backup does not use a claim that may have ended", "[unit][chunks]") {
  claiming owner{1};
  const claiming peer{2};
  const digest file{9};
  REQUIRE(upload(*owner.now, file, several(0, 0, 4)));
  const auto before = static_cast<chunks::own_claims&>(*owner.now).find(file);
  owner.restart();
  REQUIRE(upload(*owner.now, file, several(0, 0, 4)));
  CHECK(owner->list(0, 1, 0, 8).value().claims.at(0) != before);
  REQUIRE(peer.take(several(0, 0, 4), before));
  REQUIRE(peer.sync_from(owner));
  REQUIRE(owner->remove(file).value());
  REQUIRE(peer.sync_from(owner));
  CHECK(peer->collect_garbage(false).value() == 4 * chunk_size);
}

TEST_CASE("claims: a file whose claim has ended counts as only here, until it is claimed again",
          "[unit][chunks]") {
  claiming owner{1};
  const claiming peer{2};
  const digest file{9};
  REQUIRE(upload(*owner.now, file, several(0, 0, 4)));
  static_cast<chunks::own_claims&>(*owner.now).end(file);
  REQUIRE(peer.sync_from(owner));
  owner.spread();
  CHECK(peer.read(at(0, 0)).empty());
  CHECK(owner->kept_files(file).value().at(0).only_here == 4);
  REQUIRE(static_cast<chunks::own_claims&>(*owner.now).reclaim(file));
  owner.restart();
  REQUIRE(peer.sync_from(owner));
  CHECK(has_all(peer, several(0, 0, 4)));
}

struct network {
  static constexpr std::size_t files = 6;
  using owned_file = std::pair<std::size_t, std::size_t>; ///< the owner, and the file

  random_stream rng;
  std::deque<claiming> stores;
  std::set<owned_file> put;
  std::set<owned_file> pinned;
  std::map<owned_file, std::set<std::size_t>> copies; ///< the stores that have confirmed a file to its owner
  std::uint8_t lies = 0;

  explicit network(std::uint64_t seed) : rng(seed) {
    for (std::uint64_t each = 0; each < 3; ++each)
      stores.emplace_back((3 * seed) + each, 30);
  }
  /// Neighbours share chunks.
  static addresses chunks_of(std::size_t file) {
    addresses all;
    for (auto number = 5 * file; all.size() < 8; ++number)
      all.push_back(at(number % bins_used, number));
    return all;
  }

  void lie(const claiming& to, const claiming& about, std::size_t file) {
    const digest secret{++lies};
    const auto victims =
      static_cast<chunks::own_claims&>(*about.now).find({9, static_cast<std::uint8_t>(file)});
    const std::array claims{claim_of(secret), chunks::cache_claim, victims, chunks_of(file).front()};
    const auto& claim = claims.at(rng.below(claims.size()));
    if (claim != chunks::no_claim)
      to.take(chunks_of(rng.below(files)), claim);
    to.end(secret);
  }
  void sync(std::size_t to, std::size_t from) {
    if (to != from && stores[to].sync_from(stores[from]))
      for (const auto& kept : {put, pinned})
        for (const auto& one : kept)
          if (one.first == from)
            copies[one].insert(to);
  }
  void step() {
    const owned_file one{rng.below(stores.size()), rng.below(files)};
    auto& on = stores[one.first];
    const digest root{9, static_cast<std::uint8_t>(one.second)};
    const auto kind = rng.below(16);
    if (kind < 3 && upload(*on.now, root, chunks_of(one.second)))
      put.insert(one);
    if (kind == 3 && on->begin_pin(root, false))
      on->pin(nullptr, root, 0, batch_of(chunks_of(one.second))) && on->end_pin(root, 8)
        ? void(pinned.insert(one))
        : void(pinned.erase(one));
    if (kind == 4 && on->unpin(root))
      pinned.erase(one);
    if ((kind == 5 || kind == 6) && on->remove(root)) {
      put.erase(one);
      pinned.erase(one);
    }
    if (!put.contains(one) && !pinned.contains(one))
      copies.erase(one);
    if (kind > 6 && kind < 11)
      sync(one.first, rng.below(stores.size()));
    if (kind > 10 && kind < 14)
      lie(on, stores[rng.below(stores.size())], one.second);
    if (kind == 14)
      REQUIRE(on->collect_garbage(false));
    if (kind == 15)
      on.restart();
  }
};

void run_networks(std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    network run{seed};
    for (int step = 0; step < 60; ++step) {
      CAPTURE(seed, step);
      run.step();
      for (const auto& [file, holders] : run.copies)
        for (const auto holder : holders)
          REQUIRE(has_all(run.stores[holder], network::chunks_of(file.second)));
    }
    for (const auto& on : run.stores)
      REQUIRE(on->broken_invariant().empty());
  }
}

TEST_CASE("claims: no lie deletes a copy that its owner still wants", "[unit][chunks]") {
  run_networks(20);
}

TEST_CASE("claims: the same for 10,000 seeds", "[.large][chunks]") {
  run_networks(10'000);
}

} // namespace chunk_store_claims_test
