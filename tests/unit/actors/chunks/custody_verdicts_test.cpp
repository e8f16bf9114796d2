// SPDX-License-Identifier: BSD-3-Clause
// The side of the policyholder: judge, insured_walk, audit and application.
#include "actors/chunks/custody/application.hpp"
#include "actors/chunks/custody/audit.hpp"
#include "actors/chunks/custody/custody_text.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"
#include "tests/unit/actors/chunks/machine_probe.hpp"

#include <catch2/catch.hpp>

namespace custody_verdicts_test {

using namespace custody_world;
using namespace std::chrono_literals;

bool says(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// ---- the judge

struct hearing : insured_file {
  std::optional<ruling> rule(const testimony& answer) const {
    return rule_on(trial.insured, duty_after(trial, subject, pointer_to(b, a)), answer);
  }
  /// Whether the pointer makes `b` guilty for this reason.
  bool is_flawed(const pointer& next, std::string_view why) const {
    const auto ruled = rule({{}, today, {}, next});
    return ruled && ruled->is == outcome::guilty && says(ruled->why, why);
  }
  pointer resigned(const std::function<void(takeover&)>& change) const {
    auto next = pointer_to(c, b);
    change(next.receipt);
    next.receipt = sealed_by(c, next.receipt);
    return next;
  }
  bool is_refused(const std::function<void(verdict&)>& change, std::string_view why) const {
    auto changed = verdict_against_b();
    change(changed);
    const auto judged = judge(changed);
    return !judged && says(judged.error().text, why);
  }
};

TEST_CASE_METHOD(hearing, "judge: only the chunk, a pointer or the end of the term excuse", "[custody]") {
  CHECK(rule({{}, today, stock.all.at(subject)}).value().is == outcome::held);
  CHECK(!rule({{}, today, {}, pointer_to(c, b)}));
  CHECK(!rule({{}, today, {}, pointer_to(c, b, term_end + 1)}));
  CHECK(rule({{}, term_end}).value().is == outcome::expired);
  CHECK(rule({{}, term_end - 1}).value().is == outcome::guilty);
  CHECK(rule({{}, today, stock.all.at(file)}).value().is == outcome::guilty);
  CHECK(rule({{}, today, bytes(3)}).value().is == outcome::guilty);
}

TEST_CASE_METHOD(hearing, "judge: each flaw of a pointer convicts the node that shows it", "[custody]") {
  CHECK(is_flawed(pointer_to(keys_near(subject, 3, 1).back(), b), "no insurer"));
  CHECK(is_flawed(resigned([](takeover& it) { it.log.insurers = {}; }), "no insurer"));
  CHECK(is_flawed(pointer_to(c, a), "another node"));
  CHECK(is_flawed(pointer_to(a, b), "not closer"));
  CHECK(is_flawed(pointer_to(b, b), "not closer"));
  CHECK(is_flawed(resigned([](takeover& it) { ++it.log.bin; }), "not closer"));
  CHECK(is_flawed(resigned([](takeover& it) { ++it.first; }), "does not cover"));
  CHECK(is_flawed(resigned([](takeover& it) { --it.state.size; }), "does not cover"));
  auto next = pointer_to(c, b, term_end - 1);
  CHECK(is_flawed(next, "too early"));
  next.until = term_end;
  CHECK(is_flawed(next, "does not cover"));
  next.receipt = sealed_by(b, pointer_to(c, b).receipt);
  CHECK(is_flawed(next, "forged"));
  subject = overlay::address_of(b.id()).value(); // in the last bin, like the node itself
  CHECK(is_flawed(pointer_to(b, b), "not closer"));
}

TEST_CASE_METHOD(hearing, "judge: a verdict must be supported by its findings", "[custody]") {
  CHECK(is_refused([](verdict& it) { it.findings[0].parents.clear(); }, "does not belong"));
  CHECK(is_refused([](verdict& it) { it.findings[0].answers.emplace_back(); }, "after its end"));
  CHECK(is_refused([](verdict& it) { it.findings[0].answers.pop_back(); }, "do not support"));
  CHECK(is_refused([](verdict& it) { it.chunks = {3}; }, "do not support"));
  CHECK(is_refused([&](verdict& it) { it = trial; }, "do not support"));
  CHECK(is_refused([](verdict& it) { it.findings.resize(findings_max + 1); }, "too many"));
  // An answer from before the node has signed the receipt:
  CHECK(is_refused([&](verdict& it) { it.findings[0].answers[1] = answer_of(b, {}, {}); }, "this challenge"));
}

TEST_CASE_METHOD(hearing, "judge: a changed bit is refused, and never shifts the blame", "[custody]") {
  const auto original = verdict_against_b();
  const auto proof = encode_evidence(original);
  CHECK(convicts(proof, b.id()));
  CHECK(!convicts(proof, a.id()));
  for (std::size_t bit = 0; bit < 8 * proof.size(); ++bit) {
    CAPTURE(bit);
    auto changed = proof;
    changed[bit / 8] ^= static_cast<std::uint8_t>(1U << bit % 8);
    REQUIRE(!decode_evidence(changed));
    auto repaired = decode_evidence(with_new_checksum(changed));
    const auto judged = repaired.and_then(judge);
    if (!judged)
      continue;
    REQUIRE(judged->at(0).chain.back() == b.id());
    auto& accepted = std::get<verdict>(*repaired); // may only differ in the word of the challenger
    accepted.time = original.time;
    accepted.chunks = original.chunks;
    accepted.findings.at(0).alike = 1;
    REQUIRE(encode_evidence(accepted) == proof);
  }
}

TEST_CASE_METHOD(hearing, "judge: a fork needs two signed roots for one log and size", "[custody]") {
  const auto one = offer_from(0, {subject}).handover;
  const auto is_guilty = [&](const log_handover& other) {
    const bool result = convicts(encode_evidence(log_fork{one, other}), a.id());
    CHECK(convicts(encode_evidence(log_fork{other, one}), a.id()) == result);
    return result;
  };
  CHECK(is_guilty(offer_from(0, {file}).handover));
  CHECK(is_guilty(offer_from(1, {file, subject}).handover));
  CHECK(!is_guilty(one));
  CHECK(!is_guilty(offer_from(1, {subject, file}).handover));
  CHECK(!is_guilty(offer_from(0, {file}, 2).handover));
  CHECK(!is_guilty(sealed_by(b, offer_from(0, {file}).handover)));
}

TEST_CASE_METHOD(hearing, "judge: a policy needs a listed insurer, and a list has a limit", "[custody]") {
  CHECK(parse_policy(policy_text(trial.insured)).value().terms == trial.insured.terms);
  CHECK(!check_policy(policy_for({}))); // the file is its own index
  insurers = list_of({b});
  CHECK(!check_policy(policy_for(file)));
  std::vector ids(2, to_base58(a.id()));
  while (ids.size() <= insurers_max)
    ids.push_back(to_base58(public_key::from_ed25519(numbered(ids.size())).id()));
  insurers = parse_insurers("", ids).value();
  CHECK(check_policy(policy_for(file)));
  std::ranges::reverse(ids);
  CHECK(parse_insurers("", ids).value().hash() == insurers.hash());
  ids.push_back(to_base58(b.id()));
  CHECK(!parse_insurers("", ids));
  CHECK(!parse_insurers("", {short_name(a.id())}));
  insurers.members.push_back(b.id());
  CHECK(!check_policy(policy_for(file)));
}

// ---- the walk

struct walked_shelf : shelf {
  /// None if the walk refuses the tree.
  addresses walk(const policy_terms& terms, std::uint64_t samples = 0, std::uint64_t seed = 0) const {
    addresses visited;
    for (insured_walk way{terms, samples, seed}; const auto next = way.next();) {
      REQUIRE(is_covered(terms, *next->parents, next->address));
      visited.push_back(next->address);
      if (!way.descend(*next, all.at(next->address)))
        return {};
    }
    return visited;
  }
  digest add_parent(const digest& child, std::uint64_t child_size) {
    return add(make_chunk(2 * child_size, packer{}.raw(child).raw(child).take()));
  }
};

TEST_CASE_METHOD(walked_shelf, "insured walk: visits each chunk once, also parity", "[custody]") {
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, 130 * chunk_size + 1})
    for (const auto parity : {std::uint8_t{0}, parity_default}) {
      all.clear();
      const auto visited = walk({add_random(size, parity)});
      CHECK(visited.size() == all.size());
      CHECK(std::set(visited.begin(), visited.end()).size() == all.size());
    }
  CHECK(walk({add_file(bytes(9 * chunk_size))}).size() == 2);
}

TEST_CASE_METHOD(walked_shelf, "insured walk: only the data of an index are addresses", "[custody]") {
  packer entries;
  for (std::size_t size = 1; size < 140; ++size)
    entries.raw(add_random(size));
  const auto entry = add_random(3 * chunk_size);
  const policy_terms folder{add_random(500), add_file(entries.raw(entry).take())};
  CHECK(walk(folder).size() == all.size());
  const auto index = add_file(entry);
  CHECK(is_covered({folder.file, index}, {all.at(index)}, entry));
  CHECK(!is_covered({index}, {all.at(index)}, entry));
  CHECK(!is_covered(folder, {all.at(index)}, entry));
  CHECK(!is_covered({index}, {}, digest{}));
}

TEST_CASE_METHOD(walked_shelf, "insured walk: a tree that poses as data is not covered", "[custody]") {
  const auto hidden = add_random(1);
  const auto tree = add_parent(hidden, chunk_size);
  const auto root = add_parent(tree, chunk_size);
  CHECK(walk({root}) == addresses{root, tree});
  CHECK(!is_covered({root}, {all.at(root), all.at(tree)}, hidden));
}

TEST_CASE_METHOD(walked_shelf, "insured walk: samples differ, and can hit each chunk", "[custody]") {
  const policy_terms terms{add_random(10 * chunk_size + 1, 2)};
  std::set<digest> hit;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    const auto visited = walk(terms, 5, seed);
    CHECK(visited.size() == 1 + 5);
    hit.insert(visited.begin(), visited.end());
  }
  CHECK(hit.size() == all.size());
  CHECK(walk(terms, 1'000).size() == all.size());
  CHECK(walk({add_random(256 * chunk_size)}, 130).size() == 3 + 130);
}

TEST_CASE_METHOD(walked_shelf, "insured walk: refuses what is too deep, or no file", "[custody]") {
  auto root = add_random(1);
  for (std::size_t depth = 0; depth < insured_walk::depth_max; ++depth)
    root = add_parent(root, batch_bytes);
  CHECK(walk({root}).size() == insured_walk::depth_max + 1);
  CHECK(walk({add_parent(root, batch_bytes)}).empty());
  CHECK(walk({add(make_chunk(std::uint64_t{3} << 61U, bytes(3 * sizeof(digest))))}).empty());
  const auto copy = addresses_of_copies(root).front();
  all[copy] = copy_of_root(all.at(root), 0);
  CHECK(walk({copy}).empty());
}

TEST_CASE("insured walk: forgets what it has seen at its limit", "[custody]") {
  insured_walk way{{digest{}}};
  const auto root = way.next().value();
  const auto count_new = [&](const bytes& children) {
    way.descend(root, make_chunk(batch_bytes, children));
    std::size_t count = 0;
    while (way.next())
      ++count;
    return count;
  };
  const bytes repeated(chunk_size, 1);
  bytes others(chunk_size);
  random_stream random{1};
  for (auto seen = 1 + count_new(repeated); seen < insured_walk::seen_max; seen += count_new(others)) {
    if (seen + chunk_branches >= insured_walk::seen_max)
      CHECK(count_new(repeated) == 0);
    random.fill(others);
  }
  CHECK(count_new(repeated) == 1);
}

// ---- the audit

struct audited : insured_file {
  void begin() {
    probe.machine = audit{stranger.id(), trial, 0, 1};
    probe.machine.start(probe.now);
  }
  void reply(const send_to& asked) {
    const auto& question = std::get<challenge>(asked.message);
    testimony answer{digest_of(question), trial.time, stock.all.at(question.address)};
    if (const auto other = instead.find({asked.peer, question.address}); other != instead.end()) {
      answer = other->second;
      answer.question = digest_of(question);
    }
    if (const auto key = std::ranges::find(running, asked.peer, &key_pair::id); key != running.end())
      probe.give(sent_by<testimony>{asked.peer, sealed_by(*key, answer)});
  }
  /// Time only passes while nothing is to be answered. The judge must accept the verdict.
  verdict finish() {
    for (int round = 0; round < 100; ++round) {
      const auto sent = probe.take<send_to>();
      for (const auto& order : sent)
        std::holds_alternative<challenge>(order.message) ? reply(order) : charges.push_back(order);
      for (const auto& [parent] : probe.take<audit::look_for>())
        probe.give(audit::looked_for{parent, is_elsewhere ? stock.all.at(parent.address) : bytes{}});
      if (sent.empty())
        probe.pass(1s);
    }
    const auto results = probe.take<audit::result>();
    REQUIRE(results.size() == 1);
    REQUIRE(results[0]);
    rulings = decode_evidence(encode_evidence(*results[0])).and_then(judge).value();
    return *results[0];
  }
  tally run() {
    begin();
    return finish().chunks;
  }
  void pass_on(const key_pair& from, const key_pair& to) {
    instead[{from.id(), subject}] = {{}, today, {}, pointer_to(to, from)};
  }

  test::machine_probe<audit> probe{audit{stranger.id(), trial, 0, 1}};
  std::vector<key_pair> running{a, b, c};
  std::map<std::pair<peer_id, digest>, testimony> instead; ///< of the chunk
  bool is_elsewhere = false;
  std::vector<send_to> charges;
  std::vector<judged_finding> rulings;
};

TEST_CASE_METHOD(audited, "audit: follows pointers, and blames only the last node", "[custody]") {
  pass_on(a, b);
  pass_on(b, c);
  CHECK(run() == tally{3});
  running.pop_back();
  CHECK(run() == tally{2, 0, 1});
  CHECK(rulings.at(0).chain.back() == c.id());
  CHECK(charges.empty());
  running.push_back(c);
  instead[{c.id(), subject}] = {{}, today};
  CHECK(run() == tally{2, 0, 0, 1});
  CHECK(rulings.at(0).chain == std::vector{a.id(), b.id(), c.id()});
  CHECK(charges.size() == 4);
  CHECK(convicts(std::get<accusation>(charges.at(0).message).proof, c.id()));
}

TEST_CASE_METHOD(audited, "audit: a false time is silence, and no excuse", "[custody]") {
  const auto with_time = [&](std::uint64_t time) {
    instead[{a.id(), subject}] = {{}, time};
    return outcome_of(run());
  };
  CHECK(with_time(today + clock_allowance) == outcome::guilty);
  CHECK(with_time(today + clock_allowance + 1) == outcome::silent);
  CHECK(with_time(today - clock_allowance - 1) == outcome::silent);
  CHECK(with_time(term_end) == outcome::silent);
  trial.time = term_end - clock_allowance;
  CHECK(with_time(term_end) == outcome::expired);
  instead[{a.id(), subject}] = {{}, 0, stock.all.at(subject)};
  trial.time = term_end + clock_allowance;
  CHECK(run() == tally{3});
  ++trial.time;
  CHECK(run() == tally{});
}

TEST_CASE_METHOD(audited, "audit: asks three times, and takes a late answer once", "[custody]") {
  begin();
  const auto first = probe.take<send_to>().at(0);
  const testimony missing{digest_of(std::get<challenge>(first.message)), today};
  probe.give(sent_by<testimony>{a.id(), sealed_by(b, missing)});
  probe.give(sent_by<testimony>{b.id(), sealed_by(b, missing)});
  for (std::size_t tried = 1; tried < audit::tries; ++tried) {
    probe.pass(audit::answer_within - 1s);
    CHECK(probe.take<send_to>().empty());
    probe.pass(1s);
    CHECK(probe.take<send_to>().size() == 1);
  }
  const bool is_too_late = GENERATE(false, true);
  probe.pass(audit::answer_within - (is_too_late ? 0s : 1s));
  reply(first);
  reply(first);
  CHECK(finish().chunks == (is_too_late ? tally{0, 0, 1} : tally{3}));
}

TEST_CASE_METHOD(audited, "audit: limits its challenges, and waits for slow nodes only", "[custody]") {
  trial.insured = policy_for(stock.add_random(100 * chunk_size));
  begin();
  reply(probe.take<send_to>().at(0));
  const auto open = probe.take<send_to>();
  REQUIRE(open.size() == audit::open_max);
  for (std::size_t i = 0; i < 10; ++i) {
    probe.pass(audit::answer_within - 1s);
    reply(open[i]);
    CHECK(probe.take<send_to>().size() == 1);
  }
  for (std::size_t tried = 0; tried < audit::tries; ++tried)
    probe.pass(audit::answer_within);
  CHECK(probe.machine.snapshot() == tally{11, 0, 90});
  CHECK(finish().findings.at(0).alike == 90);
}

TEST_CASE_METHOD(audited, "audit: goes on below a lost parent if another node has it", "[custody]") {
  instead[{a.id(), file}] = {{}, today};
  CHECK(run() == tally{0, 0, 0, 1});
  is_elsewhere = true;
  CHECK(run() == tally{2, 0, 0, 1});
}

TEST_CASE_METHOD(audited, "audit: a loser cannot end it with another reading of a parent", "[custody]") {
  const auto root = stock.add_file(bytes(chunk_size + 1), 1);
  trial.insured = policy_for(root);
  auto padded = stock.all.at(root);
  padded.resize(span_size + 5 * sizeof(digest)); // the root of a giant file, with the same address
  instead[{a.id(), root}] = {{}, today, padded};
  instead[{a.id(), subject}] = {{}, today};
  CHECK(outcome_of(run()) == outcome::guilty);
}

TEST_CASE_METHOD(audited, "audit: limits findings and accusations, and keeps the worst", "[custody]") {
  running = keys_near(subject, 1, findings_max + 5);
  const auto taken = stock.add_far_from(a.id(), running.size());
  running.push_back(a);
  insurers = list_of(running);
  packer children;
  for (std::size_t i = 0; i < taken.size(); ++i) {
    subject = taken[i];
    children.raw(subject);
    pass_on(a, running[i]);
  }
  trial.insured = policy_for(stock.add(make_chunk(taken.size() * chunk_size, children.take())));
  instead[{running[0].id(), taken[0]}] = {{}, today};
  CHECK(run() == tally{taken.size(), 0, 0, 1});
  CHECK(rulings.size() == findings_max);
  CHECK(rulings.at(0).chain.back() == running[0].id());
  CHECK(charges.size() >= audit::informed_max);
  CHECK(charges.size() <= audit::informed_max + 3); // the challenger and the chain
}

// ---- the application

struct applying : insured_file {
  applying() { probe.machine.start(probe.now); }
  peer_id asked() {
    const auto sent = probe.take<send_to>();
    return sent.empty() ? peer_id{} : sent.back().peer;
  }
  void decide(const peer_id& node, objection why) {
    probe.give(sent_by<decision>{node, {trial.insured.terms, why, trial.insured.seal}});
  }
  test::machine_probe<application> probe{application{b.id(), {trial.insured.terms, insurers}, {c.id()}}};
};

TEST_CASE_METHOD(applying, "application: goes from this node to the next one that is no cheat", "[custody]") {
  decide(a.id(), objection::none); // it was not asked
  probe.give(sent_by<decision>{b.id(), {{subject}, objection::failed}});
  CHECK(asked() == b.id());
  SECTION("after an objection") {
    decide(b.id(), objection::no_room);
  }
  SECTION("after a false signature") {
    decide(b.id(), objection::none);
  }
  SECTION("after silence") {
    probe.pass(application::silence_max - application::repeated_every);
    CHECK(asked() == b.id());
    probe.pass(application::repeated_every);
  }
  SECTION("after endless work") {
    for (const auto end = probe.now + application::work_max; probe.now < end;) {
      probe.pass(application::silence_max / 2);
      REQUIRE(asked() == b.id());
      decide(b.id(), objection::busy);
    }
  }
  CHECK(asked() == a.id());
  decide(b.id(), objection::failed);
  decide(a.id(), objection::none);
  decide(a.id(), objection::none);
  probe.pass(1h);
  CHECK(asked().empty());
  const auto results = probe.take<application::result>();
  REQUIRE(results.size() == 1);
  CHECK(policy_text(results[0].value()) == policy_text(trial.insured));
}

TEST_CASE_METHOD(applying, "application: asks only the closest insurers, and tells why it fails",
                 "[custody]") {
  auto keys = keys_near(file, 1, application::asked_max);
  keys.push_back(keys_near(file, 0, 1).back());
  probe.machine = application{test::chunk_peer(1), {trial.insured.terms, list_of(keys)}, {}};
  probe.machine.start(probe.now);
  for (std::size_t i = 0; i < application::asked_max; ++i) {
    const auto node = asked();
    CHECK(bin_at(node, file) == 1);
    decide(node, i == 0 ? objection::too_long : objection::no_room);
  }
  const auto text = probe.take<application::result>().at(0).error().text;
  CHECK(says(text, describe(objection::too_long)));
  CHECK(says(text, describe(objection::no_room)));
  probe.machine = application{a.id(), trial.insured, {a.id(), b.id(), c.id()}};
  probe.machine.start(probe.now);
  CHECK(says(probe.take<application::result>().at(0).error().text, "cheats"));
}

} // namespace custody_verdicts_test
