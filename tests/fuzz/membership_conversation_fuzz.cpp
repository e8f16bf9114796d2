// SPDX-License-Identifier: BSD-3-Clause
// Runs a voting group of four against this input. Each byte chooses the next event: a forged or honest vote,
// the result of a crypto job in any order, the result of a write, or time. Each own vote must be stored
// before it is sent.
#include "actors/agreement/group/voting.hpp"

#include <cstdlib>

using namespace troupe;

namespace {

constexpr std::string_view network = "fuzz";

peer_id member(std::size_t i) {
  wire::Key32 raw;
  reinterpret_cast<std::uint8_t*>(&raw)[0] = static_cast<std::uint8_t>(i + 1);
  return actor_of(raw);
}

struct conversation {
  brb::agreement_options options{.self = member(0), .network = std::string{network}};
  brb::replica_memory memory{options.network};
  brb::outbox out;
  brb::journal journal{memory, out};
  membership::consents joiners{{options, memory, journal, out}};
  membership::voting group{{options, memory, journal, out}, joiners};
  const membership::view& view = memory.members.view;

  std::vector<crypto_job> jobs;
  std::optional<persist> write;
  std::vector<membership::signed_vote_ptr> votes;
  std::set<digest> stored;
  std::set<digest> made_up; ///< the input's votes, which may be in our name

  void drain() {
    journal.flush();
    out.flush();
    while (auto next = out.poll()) {
      if (auto* job = std::get_if<crypto_job>(&next->what))
        jobs.push_back(std::move(*job));
      else if (auto* order = std::get_if<persist>(&next->what))
        write = std::move(*order);
      else if (const auto* sent = std::get_if<brb::send_packet>(&next->what))
        if (const auto* vote = std::get_if<membership::signed_vote_ptr>(&sent->what))
          on_sent(*vote);
    }
  }

  void on_sent(const membership::signed_vote_ptr& vote) {
    if (vote->voter == member(0) && !stored.contains(vote->id) && !made_up.contains(vote->id))
      std::abort();
    votes.push_back(vote);
  }

  void answer_job(std::uint8_t which, std::uint8_t what) {
    if (jobs.empty())
      return;
    const auto job = jobs.begin() + static_cast<std::ptrdiff_t>(which % jobs.size());
    out.on_result(crypto_result{job->id, std::vector<bool>(job->checks.size(), what < 220),
                                std::vector<signature>(job->to_sign.size())});
    jobs.erase(job);
  }

  void answer_write(bool kept) {
    const auto order = std::exchange(write, std::nullopt);
    if (!order)
      return;
    for (const auto& record : kept ? order->records : std::vector<bytes>{}) {
      const auto read = decode_promise(record, network);
      if (const auto* own = read ? std::get_if<own_vote_promise>(&*read) : nullptr)
        stored.insert(own->vote->id);
      if (const auto* decided = read ? std::get_if<decided_promise>(&*read) : nullptr)
        stored.insert(decided->vote->id);
    }
    out.on_result(persisted{order->id, kept});
  }

  void pass(duration span) {
    out.set_time(out.now() + span);
    out.wake(out.now());
  }

  /// Two votes that may contradict each other.
  std::vector<membership::fault> accused(std::uint8_t first, std::uint8_t second) const {
    auto a = votes[first % votes.size()];
    auto b = votes[(second / 3) % votes.size()];
    if ((second & 64) == 0 || a->id == b->id)
      return {};
    if (b->id < a->id)
      std::swap(a, b);
    return {{a, b}};
  }

  /// A joiner answers, or a sponsor asks.
  void consent(std::uint8_t who, std::uint8_t what) {
    const auto gen = view.gen.next();
    const membership::join_consent given{gen, generation{gen.value() + membership::consent_window - 1}, {}};
    if (what & 1)
      joiners.on_request(member(who % 7), {*view.group, gen, generation{gen.value() + what}});
    else
      joiners.on_answer(member(who % 7), {*view.group, what & 2 ? std::optional{given} : std::nullopt});
  }

  void vote(std::uint8_t voter, std::uint8_t what) {
    const auto gen = generation{view.gen.value() + what % 3};
    auto made =
      what % 4 == 0 || votes.size() < 2
        ? membership::make_proposal(
            network, *view.group, gen, member(voter % 6),
            {what & 8 ? membership::change_kind::join : membership::change_kind::leave, member(what % 7)},
            what & 8 && what & 16
              ? std::optional{membership::join_consent{gen, generation{gen.value() + what % 70}, {}}}
              : std::nullopt)
        : membership::make_ballot(
            network, *view.group, gen, member(voter % 6),
            what & 1 ? membership::ballot_kind::merge : membership::ballot_kind::super_majority,
            {votes[voter % votes.size()], votes[what % votes.size()]}, accused(voter, what));
    if (!made)
      return;
    made_up.insert(made->id);
    votes.push_back(std::make_shared<membership::signed_vote>(std::move(*made)));
    if (votes.size() > 32)
      votes.erase(votes.begin());
    group.on_vote(member(voter % 6), votes.back());
  }
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  conversation with;
  for (std::size_t i = 0; i < 4; ++i)
    with.group.force({membership::change_kind::join, member(i)});
  for (std::size_t i = 0; i + 2 < size && i < 600; i += 3) {
    const auto first = data[i + 1];
    const auto second = data[i + 2];
    switch (data[i] % 7) {
    case 0:
      with.vote(first, second);
      break;
    case 1:
      with.answer_write(first < 200);
      break;
    case 2:
    case 3:
      with.answer_job(first, second);
      break;
    case 4:
      with.group.propose(
        {first & 1 ? membership::change_kind::join : membership::change_kind::leave, member(second % 7)},
        [](auto) {});
      break;
    case 5:
      with.consent(first, second);
      break;
    default:
      with.pass(std::chrono::seconds{first % 32});
    }
    with.drain();
  }
  return 0;
}
