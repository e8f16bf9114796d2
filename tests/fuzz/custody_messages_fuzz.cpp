// SPDX-License-Identifier: BSD-3-Clause
// The messages about insured chunks, into the giver of `a`, the taker of `b`, an audit and an application. A
// step has its kind, its sender and flags, a length (2 bytes) and a body. Kinds from 8 on are events. The
// sender signs what it sends, so that changed messages get past that check.
#include "actors/chunks/custody/application.hpp"
#include "actors/chunks/custody/audit.hpp"
#include "actors/chunks/custody/giver.hpp"
#include "actors/chunks/custody/taker.hpp"
#include "tests/support/fuzz_script.hpp"
#include "tests/unit/actors/chunks/custody_world.hpp"

#include <cstdlib>

using namespace custody_world;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

struct conversation {
  const insured_file& world;
  giver giving{world.a.id(), world.insurers};
  taker taking{world.b.id(), {world.insurers}};
  audit auditing{world.c.id(), world.trial, 0, 1};
  application applying{world.a.id(), {world.trial.insured.terms, world.insurers}, {}};
  time_point now = {};
  bool fails = false;              ///< the store
  addresses leaves{world.subject}; ///< of the giver, which offers the last one
  std::size_t kept = 0;            ///< leaves that the taker has stored
  std::size_t verdicts = 0;
  std::size_t policies = 0;

  // ---- effects
  void operator()(const auto&) const {}
  void operator()(const send_to& order) const {
    require(decode_frame(frame_of(order.message)).has_value());
    if (const auto* receipt = std::get_if<takeover>(&order.message))
      require(receipt->first < receipt->state.size && receipt->state.size - receipt->first <= kept);
    if (const auto* charge = std::get_if<accusation>(&order.message))
      require(convicts(charge->proof, charge->cheat));
  }
  void operator()(const accusation& proven) {
    require(convicts(proven.proof, proven.cheat));
    taking.set_cheats({proven.cheat});
    giving.handle(custody_state{{1, 1}, taking.cheats()}, now);
  }
  void operator()(const taker::keep& order) {
    for (const auto& address : order.leaves.addresses)
      require(bin_at(world.b.id(), address) > bin_at(order.peer, address));
    for (const auto& [address, content] : order.chunks)
      require(is_chunk_at(address, content));
    kept += fails ? 0 : order.leaves.addresses.size();
    taking.stored(order.peer, fails ? order.leaves.addresses : addresses{}, false);
  }
  void operator()(const taker::underwrite& order) {
    taking.underwritten(order.peer, {order.terms, fails ? objection::failed : objection::none});
  }
  void operator()(const offer_request& order) {
    giver::was_read answer{order.bin, unexpected(store::store_errc::io_failed)};
    if (!fails)
      answer.next = std::optional{world.offer_from(static_cast<std::uint32_t>(leaves.size() - 1), leaves)};
    giving.handle(answer, now);
  }
  void operator()(const takeover& receipt) {
    require(world.insurers.has(receipt.taker) && is_signed_by(receipt.taker, receipt));
    leaves.push_back(world.subject);
    giving.handle(giver::was_saved{receipt.log.bin, !fails}, now);
  }
  void operator()(const audit::look_for& search) {
    auditing.handle(
      audit::looked_for{search.parent, fails ? bytes{} : world.stock.all.at(search.parent.address)}, now);
  }
  void operator()(const audit::result& last) {
    require(++verdicts == 1 && last && decode_evidence(encode_evidence(*last)).and_then(judge));
  }
  void operator()(const application::result& last) {
    require(++policies == 1 && (!last || check_policy(*last)));
  }
  void drain() {
    const auto serve = [this](auto& core) {
      while (const auto effect = core.poll())
        std::visit(*this, *effect);
    };
    serve(taking);
    serve(giving);
    serve(auditing);
    serve(applying);
  }

  // ---- inputs
  template <class Message>
  void receive(const peer_id& from, const Message& message) {
    const sent_by<Message> input{from, message};
    if constexpr (std::same_as<Message, testimony>)
      auditing.handle(input, now);
    else if constexpr (std::same_as<Message, decision>)
      applying.handle(input, now);
    else if constexpr (std::same_as<Message, takeover> || std::same_as<Message, refusal>)
      giving.handle(input, now);
    else if constexpr (!std::same_as<Message, challenge>)
      taking.take(input, today);
  }
  void wait() {
    now += audit::answer_within;
    giving.expire(timer_id{1}, now);
    giving.expire(timer_id{handed_bins + 1}, now);
    auditing.expire(timer_id{1}, now);
    applying.expire(timer_id{1}, now);
  }
  void step(test::fuzz_script& script) {
    const std::size_t kind = script.next() % 11U;
    const unsigned flags = script.next();
    const auto body = script.take(unpacker{script.take(2)}.u16());
    const auto& sender = *std::array{&world.a, &world.b, &world.c, &world.stranger}[flags % 4];
    fails = (flags & 4U) != 0;
    if (kind == 8)
      wait();
    else if (kind > 8)
      giving.handle(lane_changed{sender.id(), kind == 9}, now);
    else if (const auto message = decode_body(custody_messages.rows.at(kind).type, body))
      std::visit([&](const auto& one) { receive(sender.id(), one); },
                 (flags & 8U) == 0 ? sent_with(sender, *message) : *message);
  }
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const insured_file world;
  conversation on{world};
  on.giving.handle(lane_changed{world.b.id(), true}, on.now);
  on.giving.handle(custody_state{{1, 1}}, on.now);
  on.auditing.start(on.now);
  on.applying.start(on.now);
  on.drain();
  test::fuzz_script script{{data, size}};
  for (int steps = 0; !script.empty() && steps < 50; ++steps) {
    on.step(script);
    on.drain();
  }
  for (int waits = 0; on.verdicts == 0 || on.policies == 0; ++waits) { // whatever was said, both end
    require(waits < 10);
    on.wait();
    on.drain();
  }
  return 0;
}
