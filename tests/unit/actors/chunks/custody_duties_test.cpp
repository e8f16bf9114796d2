// SPDX-License-Identifier: BSD-3-Clause
// The side of the insurers: custody_store inside of a chunk_store, taker and giver.
#include "actors/chunks/custody/giver.hpp"
#include "actors/chunks/custody/taker.hpp"
#include "actors/chunks/store/chunk_store.hpp"
#include "tests/support/faulty_storage.hpp"
#include "tests/support/mortal_disk.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"
#include "tests/unit/actors/chunks/machine_probe.hpp"

#include <catch2/catch.hpp>

namespace custody_duties_test {

using namespace custody_world;
using namespace std::chrono_literals;
using store::store_errc;
using disk_call = test::faulty_storage::call;

// ---- the store

/// The store of `a`. All of its chunks are in bin 0.
struct insuring : insured_file {
  insuring() { open(); }
  void open() {
    const auto values = store::value_store::open(
                          disk, std::make_shared<test::mortal_records>(records, index_end), {quota, 20'000})
                          .value();
    chunks = chunk_store::open(values.store, overlay::address_of(a.id()).value(),
                               values.lost == 0 && values.damaged == 0, 7)
               .value();
    REQUIRE(chunks->set_depth(0, false)); // so nothing else keeps a chunk
  }
  void cut_power(std::size_t kept = 0) {
    memory->lose_unsynced(kept);
    records->lose_unsynced();
    open();
  }
  void lose_index() {
    records = std::make_shared<store::memory_record_store>();
    open();
  }
  void compact() const {
    while (chunks->free_space(true).value())
      continue;
  }
  void damage(byte_view content) const {
    for (const auto names = memory->list().value(); const auto& name : names)
      if (const auto at = as_text(memory->read(name).value()).find(as_text(content)); at != std::string::npos)
        for (const auto from_end : {1U, 2U}) // A record would survive one wrong bit.
          memory->flip(name, at + content.size() - from_end, 0);
  }
  /// Of the segments and the index.
  std::uint64_t disk_bytes() const {
    REQUIRE((chunks->sync() && records->sync()));
    std::uint64_t size = 0;
    for (const auto names = memory->list().value(); const auto& name : names)
      size += memory->size(name).value();
    for (const auto& key : records->durable_keys())
      size += key.size() + records->read(key).value().value().size();
    return size;
  }

  custody_store& duties() const { return static_cast<custody_store&>(*chunks); }
  custody_log::usage used() const { return duties().state().used; }
  chunk_batch batch_of(const addresses& which) const {
    chunk_batch all;
    for (const auto& address : which)
      all.chunks.push_back({address, stock.all.at(address)});
    return all;
  }
  addresses put(std::size_t count, std::size_t size = 8) {
    auto made = stock.add_far_from(a.id(), count, size);
    REQUIRE(chunks->put(batch_of(made)));
    return made;
  }
  store_result<addresses> try_insure(const addresses& which, std::uint64_t until = term_end) const {
    return duties().insure({a.id(), insurers.hash(), until, which}, now);
  }
  addresses insure(addresses which, std::uint64_t until = term_end) const {
    REQUIRE(try_insure(which, until).value().empty());
    return which;
  }
  bool is_full() { return try_insure(put(1)) == unexpected(store_errc::quota_exceeded); }
  std::optional<offer> next_offer() const { return duties().next_offer({insurers.hash()}, now).value(); }
  static takeover receipt_of(const key_pair& node, const offer& leaves, std::uint32_t first = 0) {
    return sealed_by(node, takeover{leaves.handover.log, node.id(), first, leaves.handover.after});
  }
  log_name hand_over(const key_pair& to, std::uint32_t first = 0) const {
    const auto receipt = receipt_of(to, next_offer().value(), first);
    REQUIRE(duties().accept(receipt).value());
    return receipt.log;
  }
  /// What the judge makes of the answers: "held", "passed", "guilty", or several of them.
  std::string fate(const addresses& which) const {
    std::string all;
    for (const auto& address : which) {
      const auto asked = duty_after(trial, address, {});
      const auto ruled = rule_on(trial.insured, asked, duties().testify(asked.question).value());
      const auto* name = ruled ? outcome_names.at(static_cast<std::size_t>(ruled->is)) : "passed";
      all += all.ends_with(name) ? "" : name;
    }
    return all;
  }
  std::string fate_after_gc(const addresses& which) const {
    REQUIRE(chunks->collect_garbage(true));
    return fate(which);
  }

  std::uint64_t quota = std::uint64_t{1} << 25U;
  std::uint64_t now = today;
  std::shared_ptr<store::memory_storage> memory = std::make_shared<store::memory_storage>();
  std::shared_ptr<store::memory_record_store> records = std::make_shared<store::memory_record_store>();
  std::shared_ptr<test::death> end = std::make_shared<test::death>();
  std::shared_ptr<test::death> index_end = end;
  std::shared_ptr<test::faulty_storage> disk =
    std::make_shared<test::faulty_storage>(std::make_shared<test::mortal_storage>(memory, end));
  std::shared_ptr<chunk_store> chunks;
};

TEST_CASE_METHOD(insuring, "custody store: nothing deletes a chunk before its receipt or its end",
                 "[custody]") {
  quota = 12 * chunk_size;
  open();
  const auto all = stock.add_far_from(a.id(), 3, chunk_size);
  const auto upload = store::make_upload_ticket();
  REQUIRE(chunks->begin_upload(upload, store::writer::owner));
  REQUIRE((chunks->add_to_upload(upload, batch_of(all)) && chunks->finish_upload(upload, file)));
  const auto taken = insure({all[0]});
  const auto kept = insure({all[1]});
  SECTION("remove") {
    REQUIRE(chunks->remove(file).value());
  }
  SECTION("gc --all") {
    REQUIRE((chunks->release(file) && chunks->collect_garbage(true)));
  }
  SECTION("making room") {
    REQUIRE(chunks->release(file));
    for (int i = 0; i < 20; ++i)
      put(1, chunk_size);
  }
  CHECK(chunks->read({all[2]}).value().front().empty());
  CHECK(fate(taken) == "held");
  hand_over(b);
  constexpr auto end_ms = (term_end + clock_allowance) * 1'000;
  REQUIRE(chunks->tidy(end_ms - 1));
  cut_power();
  CHECK(fate_after_gc(taken) == "passed");
  CHECK(fate(kept) == "held");
  REQUIRE(chunks->tidy(end_ms));
  CHECK(chunks->status().value().chunks == 0);
  CHECK(used() == custody_log::usage{});
  open();
  CHECK(used() == custody_log::usage{});
  CHECK(fate(kept) == "expired"); // although the clock of these answers has gone back
  ++trial.insured.terms.until;
  CHECK(fate(kept) == "guilty");
}

TEST_CASE_METHOD(insuring, "custody store: the receipt for one duty does not end another", "[custody]") {
  const auto twice = insure(insure(put(3), today + 1));
  trial.prefers_pointers = true;
  hand_over(b);
  CHECK(fate_after_gc(twice) == "held");
  const auto listed = std::exchange(insurers, list_of({a, stranger}));
  CHECK(!next_offer());
  insure(twice);
  hand_over(stranger);
  CHECK(fate_after_gc(twice) == "held");
  insurers = listed;
  hand_over(b);
  insure(put(1), today + 1);
  hand_over(b); // the receipt that replaces the others must last as long as they did
  insure(put(1), today + 1);
  now += day_seconds;
  CHECK(!next_offer());
  REQUIRE(chunks->tidy(now * 1'000));
  CHECK(used().held == 0);
  open();
  CHECK(fate_after_gc(twice) == "passed");
}

TEST_CASE_METHOD(insuring, "custody store: a receipt must cover the offer", "[custody]") {
  const auto run = insure(put(3));
  const auto good = receipt_of(b, next_offer().value());
  std::vector bad(5, good);
  ++bad[0].first;
  ++bad[1].log.id;
  ++bad[2].state.size;
  bad[3].state.root = {};
  bad[4].state = offer_from(0, {run[0], run[1]}).handover.after;
  for (const auto& receipt : bad)
    CHECK(!duties().accept(receipt).value());
  CHECK(duties().accept(good).value());
  CHECK(fate(run) == "held");
  trial.prefers_pointers = true;
  CHECK(fate(run) == "passed");
  const auto later = insure(put(1));
  CHECK(next_offer().value().handover.before == good.state);
  CHECK(!duties().accept(good).value());
  CHECK(fate_after_gc(later) == "held");
}

TEST_CASE_METHOD(insuring, "custody store: survives restarts, compaction and a lost index", "[custody]") {
  addresses passed;
  for (std::uint32_t i = 0; i < 6; ++i) {
    std::ranges::copy(insure(put(15, 1'000)), std::back_inserter(passed));
    hand_over(i / 2 == 1 ? c : b, i / 2 * 30);
  }
  const auto held = insure(put(5, 1'000));
  const auto offered = wire_bytes(next_offer().value());
  for (int round = 0; round < 4; ++round) {
    round % 2 == 0 ? cut_power() : lose_index();
    CHECK(used() == custody_log::usage{95, 5, 7, 3});
    CHECK(fate_after_gc(passed) == "passed");
    CHECK(fate(held) == "held");
    CHECK(wire_bytes(next_offer().value()) == offered);
    CHECK(chunks->broken_invariant().empty());
    compact();
  }
  CHECK(disk_bytes() < 45'000);
}

/// Notes what the node would have signed while its disk fails.
struct failing : insuring {
  void work() {
    const auto run = stock.add_far_from(a.id(), 2, chunk_size);
    if (chunks->put(batch_of(run)) && try_insure(run) == addresses{})
      promised.insert(promised.end(), run.begin(), run.end());
    if (const auto next = duties().next_offer({insurers.hash()}, now).value_or(std::nullopt)) {
      for (const auto& earlier : offered)
        REQUIRE(!is_fork(earlier, next->handover));
      offered.push_back(next->handover);
      static_cast<void>(duties().accept(receipt_of(b, *next)));
    }
    static_cast<void>(chunks->collect_garbage(true).and_then([&](auto) { return chunks->free_space(true); }));
  }
  void check_recovery() {
    REQUIRE(fate_after_gc(promised).find("guilty") == std::string::npos);
    work();
    while (next_offer())
      hand_over(b);
    cut_power();
    trial.prefers_pointers = true;
    REQUIRE(fate_after_gc(promised) == "passed");
    REQUIRE(chunks->broken_invariant().empty());
    REQUIRE(chunks->tidy(2'000 * term_end));
    REQUIRE(chunks->status().value().chunks == 0);
  }
  addresses promised;
  std::vector<log_handover> offered;
};

TEST_CASE("custody store: a failure at any write makes the node neither guilty nor stuck", "[custody]") {
  const std::string_view then = GENERATE("goes on", "power cut", "torn write", "lost index");
  const auto when = then == "power cut" ? test::death::moment::after : test::death::moment::within;
  for (std::size_t calls = 0;; ++calls) {
    CAPTURE(then, calls);
    failing node;
    if (then == "goes on") { // the index writes to memory, which only fails with the process
      node.index_end = std::make_shared<test::death>();
      node.open();
    }
    node.end->comes_after(calls, when);
    node.work();
    node.work();
    if (!node.end->happened())
      break;
    node.end->undo();
    if (then == "lost index")
      node.lose_index();
    else if (then != "goes on")
      node.cut_power(then == "torn write" ? 300 : 0);
    node.check_recovery();
  }
}

TEST_CASE_METHOD(insuring, "custody store: gives nothing to sign while the disk fails", "[custody]") {
  const auto run = put(1);
  disk->fail(disk_call::sync, store_errc::io_failed);
  CHECK(!try_insure(run));
  CHECK(!duties().next_offer({insurers.hash()}, now));
  disk->heal();
  for (const bool has_receipt : {false, true}) {
    if (has_receipt)
      hand_over(b);
    REQUIRE(chunks->collect_garbage(true));
    disk->fail(disk_call::read, store_errc::io_failed);
    CHECK(!duties().testify(duty_after(trial, run[0], {}).question));
    disk->heal();
    CHECK(fate(run) == (has_receipt ? "passed" : "held"));
  }
}

TEST_CASE_METHOD(insuring, "custody store: takes no duty for a missing or damaged chunk", "[custody]") {
  const auto run = put(2);
  CHECK(try_insure({run[0], subject}).value() == addresses{subject});
  damage(stock.all.at(run[1]));
  CHECK(try_insure(run).value() == addresses{run[1]});
  CHECK(used().leaves == 0);
}

TEST_CASE_METHOD(insuring, "custody store: a lost chunk does not block later runs", "[custody]") {
  const auto lost = insure(put(1));
  const auto later = insure(put(1));
  damage(stock.all.at(lost[0]));
  const auto next = duties().next_offer({insurers.hash(), 0, lost}, now).value().value();
  CHECK(next.addresses == later);
  CHECK(next.chunks.empty());
  hand_over(b, 1);
  CHECK(fate(lost) == "guilty");
  REQUIRE(chunks->put(batch_of(lost)));
  CHECK(fate_after_gc(lost) == "held");
}

TEST_CASE_METHOD(insuring, "custody store: begins a log each day, at each start and after damage",
                 "[custody]") {
  std::set<std::uint64_t> ids;
  const auto is_new = [&] {
    insure(put(1));
    return ids.insert(hand_over(b).id).second;
  };
  CHECK(is_new());
  open();
  CHECK(is_new());
  now += day_seconds - 1;
  CHECK(!is_new());
  ++now;
  CHECK(is_new());
  const auto run = insure(put(1));
  damage(packer{}.u64(term_end).raw(run[0]).take());
  CHECK(!next_offer());
  CHECK(is_new());
  open();
  CHECK(fate_after_gc(run) == "held");
}

TEST_CASE_METHOD(insuring, "custody store: begins a log after 2^20 leaves", "[.million]") {
  quota = std::uint64_t{1} << 34U;
  open();
  insure(addresses(log_leaves_max - 1, put(1).front()));
  const auto last = insure(put(1));
  insure(put(1));
  const auto full = hand_over(b);
  while (used().held > 1)
    REQUIRE(hand_over(b) == full);
  CHECK(hand_over(b) != full);
  CHECK(fate_after_gc(last) == "passed");
  CHECK(duties().testify(duty_after(trial, last[0], {}).question).value().next.value().path.size() == 20);
}

TEST_CASE_METHOD(insuring, "custody store: the runs have a limit", "[.million]") {
  quota = std::uint64_t{1} << 32U;
  open();
  for (const auto run = put(1); used().runs < custody_store::runs_max;)
    insure(run);
  CHECK(is_full());
}

TEST_CASE_METHOD(insuring, "custody store: duties take half of the quota, and leaves have a limit",
                 "[custody]") {
  quota = 20 * (span_size + chunk_size);
  open();
  while (used().leaves < quota / custody_store::quota_per_leaf) {
    insure(put(10));
    CHECK(is_full());
    hand_over(b);
  }
  CHECK(is_full());
  REQUIRE(chunks->tidy(2'000 * term_end));
  CHECK(!is_full());
}

TEST_CASE_METHOD(insuring, "custody store: remembers cheats, and proofs within limits", "[custody]") {
  REQUIRE(duties().note_cheat({b.id(), bytes(custody_store::proof_size_max)}));
  REQUIRE(duties().note_cheat({c.id(), bytes(custody_store::proof_size_max + 1)}));
  for (std::uint8_t i = 0; i < custody_store::accusations_max; ++i)
    REQUIRE(duties().note_cheat({test::chunk_peer(i), {i}}));
  cut_power();
  REQUIRE(chunks->tidy(2'000 * term_end));
  CHECK(duties().state().cheats.contains(c.id()));
  CHECK(duties().accusations({a.id(), c.id()}).value().empty());
  CHECK(duties().accusations({b.id()}).value().at(0).proof.size() == custody_store::proof_size_max);
  CHECK(duties().accusations(duties().state().cheats).value().size() == custody_store::accusations_max);
}

// ---- the taker

struct taking : insured_file {
  offer part(std::uint32_t first, std::uint32_t end, std::uint64_t log = 1) const {
    return offer_from(first, {leaves.begin(), leaves.begin() + end}, log);
  }
  void give(const offer& offered) { probe.machine.take(sent_by<offer>{a.id(), offered}, today); }
  template <class Message>
  Message sent() {
    const auto all = probe.take<send_to>();
    REQUIRE(all.size() == 1);
    return std::get<Message>(all[0].message);
  }
  /// The leaves that the receipt covers.
  std::string range_for(const offer& offered) {
    give(offered);
    if (!probe.take<taker::keep>().empty())
      probe.machine.stored(a.id(), addresses{}, false);
    const auto receipt = sent<takeover>();
    return std::to_string(receipt.first) + ".." + std::to_string(receipt.state.size);
  }
  bool is_punished(const offer& offered) {
    give(offered);
    return probe.take<taker::punish>().size() == 1 && probe.effects.empty();
  }
  policy_terms terms_for(std::uint8_t number, std::uint64_t until = term_end) const {
    return {{number}, {}, until, insurers.hash()};
  }
  objection apply(const peer_id& node, const policy_terms& terms) {
    probe.machine.take(sent_by<policy_terms>{node, terms}, today);
    return sent<decision>().why;
  }
  void finish(const peer_id& node, const decision& result) {
    probe.machine.underwritten(node, result);
    CHECK(sent<decision>().why == result.why);
  }

  addresses leaves = stock.add_far_from(a.id(), 9);
  test::machine_probe<taker> probe{taker{b.id(), {insurers, 30}}};
};

TEST_CASE_METHOD(taking, "taker: a receipt covers only leaves that it has seen", "[custody]") {
  CHECK(range_for(part(3, 5)) == "3..5");
  CHECK(range_for(part(5, 6)) == "3..6");
  CHECK(range_for(part(5, 6)) == "3..6");
  CHECK(range_for(part(7, 8)) == "7..8");
  for (std::uint64_t log = 2; log <= taker::logs_max + 1; ++log)
    CHECK(range_for(part(0, 1, log)) == "0..1");
  CHECK(range_for(part(1, 2, 2)) == "0..2");
  CHECK(range_for(part(8, 9)) == "8..9"); // that log was forgotten
}

TEST_CASE_METHOD(taking, "taker: takes a run that the giver had left out", "[custody]") {
  CHECK(range_for(part(3, 5)) == "3..5");
  CHECK(range_for(part(0, 3)).starts_with("0.."));
}

TEST_CASE_METHOD(taking, "taker: signs nothing that is not stored", "[custody]") {
  const auto refusal_after = [&](const store_result<addresses>& missing, bool is_syncing = false) {
    give(part(0, 2));
    give(part(0, 2));
    REQUIRE(probe.take<taker::keep>().size() == 1);
    probe.machine.stored(a.id(), missing, is_syncing);
    return sent<refusal>();
  };
  CHECK(refusal_after(addresses(wanted_max + 1)).wanted.size() == wanted_max);
  CHECK(refusal_after(leaves).why == objection::lacks_chunks);
  CHECK(refusal_after(leaves, true).why == objection::busy);
  CHECK(refusal_after(unexpected(store_errc::quota_exceeded)).why == objection::no_room);
  CHECK(refusal_after(unexpected(store_errc::no_space)).why == objection::no_room);
  CHECK(refusal_after(unexpected(store_errc::io_failed)).why == objection::failed);
  CHECK(range_for(part(2, 3)) == "2..3");
}

TEST_CASE_METHOD(taking, "taker: punishes offers that do not fit their log", "[custody]") {
  std::vector bad(12, part(3, 5));
  bad[0].peaks = {bad[0].handover.before.root};
  bad[1].handover.before.root = {};
  bad[2].addresses[0] = leaves[0];
  --bad[3].until;
  ++bad[4].handover.after.size;
  bad[5].handover.log.owner = c.id();
  bad[6].chunks = {stock.all.at(leaves[0])};
  bad[7].chunks = {bytes(3)};
  bad[8].addresses.clear();
  bad[8].handover.after = bad[8].handover.before;
  auto in_bin_1 = overlay::address_of(a.id()).value();
  in_bin_1[0] ^= 0x40U;
  bad[9] = bad[10] = offer_from(0, {in_bin_1});
  bad[10].handover.log.bin = 1;
  bad[11] = part(1, 2); // its one peak may stand for a full log
  bad[11].handover.before.size = log_leaves_max;
  bad[11].handover.after.size = log_leaves_max + 1;
  for (auto& offered : bad) {
    CAPTURE(&offered - bad.data());
    offered.handover = sealed_by(a, offered.handover);
    CHECK(is_punished(offered));
  }
  CHECK(is_punished(std::get<offer>(sent_with(c, part(0, 1)))));
  insurers = list_of({b, c});
  probe.machine = taker{b.id(), {insurers}};
  CHECK(is_punished(part(0, 1)));
}

TEST_CASE_METHOD(taking, "taker: a fork gets no receipt, and convicts the giver", "[custody]") {
  range_for(part(0, 2));
  leaves[1] = subject;
  give(part(2, 3));
  CHECK(convicts(probe.take<accusation>().at(0).proof, a.id()));
  CHECK(probe.effects.empty());
  CHECK(probe.machine.set_cheats({a.id()}).size() == 1);
  CHECK(probe.machine.set_cheats({a.id()}).empty());
  give(part(0, 1, 2));
  CHECK(sent<refusal>().why == objection::distrusted);
}

TEST_CASE_METHOD(taking, "taker: notes only proven cheats of its list", "[custody]") {
  for (const auto& node : {a, b, stranger}) {
    probe.machine.take(sent_by<accusation>{c.id(), {node.id(), encode_evidence(verdict_against_b())}}, today);
    CHECK(probe.take<accusation>().empty() == (node.id() != b.id()));
    CHECK(probe.take<taker::punish>().empty() == (node.id() != a.id()));
  }
}

TEST_CASE_METHOD(taking, "taker: takes no proof from a peer that is too long to pass on", "[custody]") {
  auto padded = verdict_against_b();
  auto& lie = padded.findings.front().answers.back();
  lie.chunk.resize(custody_store::proof_size_max);
  lie = sealed_by(b, lie);
  const auto proof = encode_evidence(padded);
  REQUIRE(proof.size() > custody_store::proof_size_max);
  for (const auto& sender : {c, b}) {
    probe.machine.take(sent_by<accusation>{sender.id(), {b.id(), proof}}, today);
    CHECK(probe.take<accusation>().empty() == (sender.id() == c.id()));
  }
}

TEST_CASE_METHOD(taking, "taker: refuses long terms and other lists", "[custody]") {
  CHECK(apply(a.id(), terms_for(1, term_end + clock_allowance + 1)) == objection::too_long);
  CHECK(apply(a.id(), {file, {}, term_end}) == objection::other_insurers);
  CHECK(probe.effects.empty());
  CHECK(apply(a.id(), terms_for(1, term_end + clock_allowance)) == objection::busy);
  probe.machine = taker{stranger.id(), {insurers}};
  CHECK(apply(a.id(), terms_for(1)) == objection::other_insurers);
}

TEST_CASE_METHOD(taking, "taker: serves a few peers at a time, and its own users always", "[custody]") {
  const auto begins = [&](const peer_id& node, std::uint8_t number) {
    CHECK(apply(node, terms_for(number)) == objection::busy);
    return !probe.take<taker::underwrite>().empty();
  };
  CHECK(begins(b.id(), 200));
  for (std::uint8_t i = 0; i <= taker::applicants_max; ++i) {
    CHECK(begins(test::chunk_peer(i), i) == (i < taker::applicants_max));
    CHECK(!begins(test::chunk_peer(i), 100));
  }
  finish(test::chunk_peer(0), {terms_for(0), objection::lacks_chunks});
  CHECK(!begins(a.id(), 1));
  CHECK(begins(a.id(), 0));
  for (std::uint8_t i = 10; i <= 10 + taker::decisions_max; ++i) {
    CHECK(begins(b.id(), i));
    finish(b.id(), {terms_for(i)});
  }
  CHECK(apply(b.id(), terms_for(11)) == objection::none);
  CHECK(begins(b.id(), 10)); // that decision was forgotten
}

// ---- the giver

/// The giver of `a` with its store, and real takers in its bin 0.
struct giving : insuring {
  struct neighbour {
    key_pair key;
    taker core;
    std::set<digest> has = {};
  };

  explicit giving(std::size_t count = 2) {
    auto keys = keys_near(subject, 1, count);
    keys.push_back(a);
    insurers = list_of(keys);
    trial.insured = policy_for(file);
    probe.machine = giver{a.id(), insurers};
    for (const auto& key : std::span{keys}.first(count)) {
      peers.emplace(key.id(), neighbour{key, taker{key.id(), {insurers, 30}}});
      probe.give(lane_changed{key.id(), true});
    }
  }
  addresses add(std::size_t count, std::uint64_t until = term_end) {
    auto run = insure(put(count), until);
    probe.give(duties().state());
    return run;
  }
  /// Lets the store work. Returns the offer that is sent then.
  std::optional<send_to> offered() {
    for (const auto& receipt : probe.take<takeover>())
      probe.give(giver::was_saved{0, duties().accept(receipt)});
    for (std::vector<offer_request> asked; !(asked = probe.take<offer_request>()).empty();)
      probe.give(giver::was_read{0, duties().next_offer(asked[0], now)});
    const auto sent = probe.take<send_to>();
    REQUIRE(sent.size() <= 1);
    return sent.empty() ? std::nullopt : std::optional{sent[0]};
  }
  std::optional<send_to> offered_after(duration time) {
    REQUIRE(!offered());
    probe.pass(time - 1ms);
    REQUIRE(!offered());
    probe.pass(1ms);
    return offered();
  }
  custody_message answer_to(const send_to& sent) {
    auto& peer = peers.at(sent.peer);
    peer.core.take(sent_by<offer>{a.id(), std::get<offer>(sent_with(a, sent.message))}, now);
    auto effect = peer.core.poll().value();
    if (auto* const order = std::get_if<taker::keep>(&effect)) {
      for (const auto& [address, content] : order->chunks)
        peer.has.insert(address);
      std::erase_if(order->leaves.addresses,
                    [&](const digest& one) { return is_synced || peer.has.contains(one); });
      peer.core.stored(a.id(), order->leaves.addresses, false);
      effect = peer.core.poll().value();
    }
    return sent_with(peer.key, std::get<send_to>(effect).message);
  }
  void hear(const peer_id& peer, const custody_message& answer) {
    if (const auto* receipt = std::get_if<takeover>(&answer))
      probe.give(sent_by<takeover>{peer, *receipt});
    else
      probe.give(sent_by<refusal>{peer, std::get<refusal>(answer)});
  }
  void run(duration time = 0s) {
    for (const auto last = probe.now + time; probe.now <= last; probe.pass(1s))
      while (const auto sent = offered())
        if (peers.contains(sent->peer))
          hear(sent->peer, answer_to(*sent));
  }

  test::machine_probe<giver> probe{giver{a.id(), {}}};
  std::map<peer_id, neighbour> peers;
  bool is_synced = true; ///< the takers have all chunks
};

TEST_CASE("giver: stores as much with 1, 10 or 100 steady peers in a bin", "[custody]") {
  std::set<std::uint64_t> sizes;
  for (const std::size_t count : {1U, 10U, 100U}) {
    giving node{count};
    for (int i = 0; i < 20; ++i) {
      node.add(5);
      node.run();
    }
    CHECK(node.used() == custody_log::usage{100, 0, 20, 1});
    sizes.insert(node.disk_bytes());
  }
  CHECK(sizes.size() == 1);
}

TEST_CASE_METHOD(giving, "giver: delivers full runs, which cost at most 100 bytes for a chunk", "[custody]") {
  is_synced = false;
  const auto all = put(run_leaves_max + 100);
  const auto before = disk_bytes();
  insure(all);
  probe.give(duties().state());
  run();
  CHECK(used() == custody_log::usage{all.size(), 0, 2, 1});
  CHECK(disk_bytes() - before <= 100 * all.size());
  CHECK(fate_after_gc({all.front(), all.back()}) == "passed");
}

TEST_CASE_METHOD(giving, "giver: tries silent takers in turn, with growing pauses", "[custody]") {
  add(1);
  auto sent = offered().value();
  for (const duration pause : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
    CHECK(!offered_after(giver::answer_within));
    const auto before = std::exchange(sent, offered_after(pause).value());
    CHECK(sent.peer != before.peer);
  }
  hear(sent.peer, answer_to(sent));
  add(1);
  hear(offered().value().peer, refusal{});
  CHECK(offered_after(giver::pause_min));
}

TEST_CASE_METHOD(giving, "giver: keeps the duty, and turns to another taker", "[custody]") {
  const auto wanted = add(2);
  const auto sent = offered().value();
  auto receipt = std::get<takeover>(answer_to(sent));
  const auto& key = peers.at(sent.peer).key;
  SECTION("if the first one leaves") {
    probe.give(lane_changed{sent.peer, false});
  }
  SECTION("if it fails") {
    hear(sent.peer, refusal{});
  }
  SECTION("if its signature is false") {
    hear(sent.peer, sealed_by(c, receipt));
  }
  SECTION("if its receipt names another node") {
    receipt.taker = c.id();
    hear(sent.peer, sealed_by(key, receipt));
  }
  SECTION("if its receipt leaves a chunk out") {
    ++receipt.first;
    hear(sent.peer, sealed_by(key, receipt));
  }
  SECTION("if it is convicted") {
    probe.give(custody_state{used(), {sent.peer}});
    hear(sent.peer, receipt);
    probe.pass(giver::answer_within - giver::pause_min);
  }
  SECTION("if it never has enough") {
    for (std::size_t i = 0; i < giver::deliveries_max; ++i) {
      hear(sent.peer, refusal{objection::busy, wanted});
      CHECK(std::get<offer>(offered_after(giver::busy_pause).value().message).chunks.size() == 2);
    }
    hear(sent.peer, refusal{objection::lacks_chunks, wanted});
  }
  CHECK(offered_after(giver::pause_min).value().peer != sent.peer);
  CHECK(used().held == 2);
}

TEST_CASE_METHOD(giving, "giver: a run that nobody takes waits behind later ones", "[custody]") {
  const bool is_one_away = GENERATE(false, true);
  CAPTURE(is_one_away);
  if (is_one_away)
    probe.give(lane_changed{peers.extract(peers.begin()).key(), false});
  const auto too_long = add(1, term_end + day_seconds);
  const auto later = add(1);
  run(10min);
  CHECK(fate_after_gc(too_long) == "held");
  CHECK(fate(later) == "passed");
  now += day_seconds;
  run(giver::skipped_for + 2min);
  CHECK(fate(too_long) == "passed");
  open();
  CHECK(fate({too_long[0], later[0]}) == "passed");
}

TEST_CASE_METHOD(giving, "giver: misses no run that comes while the store is asked", "[custody]") {
  add(1);
  REQUIRE(probe.take<offer_request>().size() == 1);
  add(1);
  probe.give(giver::was_read{0, std::optional<offer>{}});
  run();
  CHECK(used().held == 0);
}

TEST_CASE("giver: hands all over in spite of lost and late messages, restarts and disk errors", "[custody]") {
  const auto seed = GENERATE(range(0U, 10U));
  CAPTURE(seed);
  random_stream random{seed};
  giving node{3};
  node.is_synced = false;
  addresses all;
  std::vector<send_to> offers;
  for (int step = 0; step < 150; ++step) {
    const auto lot = random.below(20);
    if (lot == 0)
      node.disk->fail(disk_call::sync, store_errc::io_failed);
    if (const auto sent = node.offered())
      offers.push_back(*sent);
    node.disk->heal();
    if (lot == 1) {
      node.cut_power();
      node.probe = {giver{node.a.id(), node.insurers}};
    }
    if (lot < 4 || offers.empty()) {
      all.push_back(node.add(2).back());
    } else if (lot == 4) {
      node.peers.at(offers.back().peer).core = taker{offers.back().peer, {node.insurers}};
    } else if (lot < 9) {
      node.probe.pass(giver::pause_max);
    } else {
      const auto& sent = lot < 12 ? offers[random.below(offers.size())] : offers.back();
      if (const auto answer = node.answer_to(sent); random.below(4) > 0)
        node.hear(sent.peer, answer);
    }
  }
  node.run(10min);
  REQUIRE(node.fate_after_gc(all) == "passed");
  for (const auto& address : all) {
    const auto answer = node.duties().testify(duty_after(node.trial, address, {}).question);
    CHECK(node.peers.at(answer.value().next.value().receipt.taker).has.contains(address));
  }
}

} // namespace custody_duties_test
