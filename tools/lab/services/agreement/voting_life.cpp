// SPDX-License-Identifier: BSD-3-Clause
// A production node of a program that has agreement. It takes the commands of workloads, and tells the checks
// what the node has locked and delivered.
#include "actors/agreement/agreement_interface.hpp"
#include "actors/agreement/checkpoint/recovery.hpp"
#include "node/services.hpp"
#include "tools/lab/cluster/production_life.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/agreement/stored_promise.hpp"

#include <mutex>

namespace troupe::lab {
namespace {

/// The laboratory reads the memory of agreement. With another data type, the service opens its own.
bool reads_agreement(const life_options& of) {
  return !of.data_type && !of.settings.contains("agreement.type");
}

std::string outcome_of(const brb::executed& answer) {
  const auto& error = answer.errors.front();
  return error == brb::replica_restarted || error == brb::no_answer_in_time ? no_answer : error;
}

expected<std::shared_ptr<brb::replica_memory>, explained> recover_memory(const life_options& of,
                                                                         store::opened_promises& promises) {
  if (!reads_agreement(of))
    return std::make_shared<brb::replica_memory>(lab_network_id);
  std::vector<std::string> remarks;
  auto memory = brb::recover(promises, *of.records, data_types().front(), lab_network_id, remarks);
  if (!memory)
    return unexpected(memory.error());
  for (const auto& line : remarks)
    of.context.line(log_level::warn, line);
  return *std::move(memory);
}

void tune(const tunables& from, brb::agreement_options& to) {
  static_assert(tunables::coded_members_least == brb::coded_members_min);
  to.operation_resend_first = from.operation_resend_first;
  to.vote_resend_first = from.vote_resend_first;
  to.resend_max = from.resend_max;
  to.anti_entropy_every = from.anti_entropy_every;
  to.batch_operations = from.batch_operations;
  to.coding = {from.coded_payload_min, from.coded_members_min};
  to.checkpoint_every = from.checkpoint_every;
  to.checkpoint_at_least_every = from.checkpoint_at_least_every;
}

/// What a life has stored, as reported by its store. Thread-safe.
class stored_memory {
public:
  void saw(const observation& what) {
    const std::scoped_lock lock{guard_};
    if (const auto* lock_made = event_in<locked>(what);
        lock_made && !all_.delivered.contains(lock_made->where))
      all_.open.emplace(lock_made->where, lock_made->what);
    if (const auto* done = event_in<delivered>(what)) {
      all_.open.erase(done->where);
      all_.delivered.emplace(done->where, done->what);
    }
  }
  void cover(const brb::delivered_vector& slots) {
    const std::scoped_lock lock{guard_};
    covered_ = slots;
  }

  /// The slots of its last checkpoint.
  brb::delivered_vector covered() const {
    const std::scoped_lock lock{guard_};
    return covered_;
  }

  node_memory read() const {
    const std::scoped_lock lock{guard_};
    return all_;
  }

private:
  mutable std::mutex guard_;
  node_memory all_;
  brb::delivered_vector covered_;
};

class voting_life final : public production_life {
public:
  voting_life(life_options options, std::shared_ptr<brb::replica_memory> memory)
    : production_life(std::move(options)), memory_(std::move(memory)) {}

  void execute(const command& what, answered done) override {
    const auto when =
      what.answered == answer_kind::delivered ? brb::answer_when::delivered : brb::answer_when::promised;
    post(replica_, brb::make_execute({{what.action, {std::to_string(what.value)}}}, when,
                                     [done = handed_over(std::move(done))](const brb::executed& answer) {
                                       done(outcome_of(answer));
                                     }));
  }
  void join(node_index whom, answered done) override {
    change({membership::change_kind::join, options_.nodes->id(whom)}, false, std::move(done));
  }
  void leave(node_index whom, answered done) override {
    change({membership::change_kind::leave, options_.nodes->id(whom)}, false, std::move(done));
  }

  std::shared_ptr<node_status> ask() override {
    auto found = std::make_shared<node_status>();
    from_outside([to = replica_, at = options_.at, nodes = options_.nodes, found](auto* self) {
      request(self, to, answer_limit, brb::get_view{})
        .then(
          [=](const brb::view_message& told) {
            at->hand_over([=, now = told.now] { fill(*found, *now, *nodes); });
          },
          [](const caf::error&) {});
      request(self, to, answer_limit, brb::read_value{.may_be_old = true})
        .then(
          [=](const brb::value_read& told) {
            at->hand_over([=, text = told.text ? *told.text : told.text.error()] { found->value = text; });
          },
          [](const caf::error&) {});
    });
    return found;
  }

  /// On other threads the actors' memory cannot be read, so what they have stored is used instead.
  node_memory memory() const override {
    auto all = options_.at->world() ? remembered() : stored_->read();
    options_.digests->add(stored_->covered(), *options_.nodes, all.delivered);
    return all;
  }
  node_backlog backlog() const override {
    node_backlog now;
    if (!options_.at->world()) {
      for (const auto& [where, what] : stored_->read().open)
        ++now.open[where.source];
      return now;
    }
    for (const auto& [source, kept] : memory_->sources)
      if (const auto open = kept.locks.size(); open > 0)
        if (const auto which = options_.nodes->find(source))
          now.open.emplace(*which, open);
    return now;
  }
  std::size_t kept() const override {
    return options_.at->world() && !memory_->lost ? memory_->since_checkpoint() : 0;
  }

private:
  void recall(const store::opened_promises& promises) override {
    stored_->cover(memory_->checkpoint.delivered());
    // These slots are covered, even if the checkpoint cannot be read now.
    tell_covered(memory_->lost ? memory_->lost->covered : memory_->checkpoint.delivered(), options_);
    tell_stored(promises.records);
  }

  std::function<void(byte_view)> record_listener() const override {
    return [of = options_, kept = stored_](byte_view record) { tell(record, of, *kept); };
  }

  void adapt(std::vector<service>& all) override {
    const auto adjust = [this](brb::agreement_options& how) {
      how.quiet = true; // the lab reads refusals at level info, but needs no lines about other packets
      if (reads_agreement(options_)) {
        how.memory = memory_;
        how.network = lab_network_id; // the checks read signed records under this name, whatever the rules
      }
      how.checkpointed = [of = options_, kept = stored_](const brb::delivered_vector& slots) {
        kept->cover(slots);
        tell_covered(slots, of);
      };
      tune(options_.tuned, how);
    };
    replace_or_add(all, agreement::agreement_service(adjust, options_.data_type));
  }

  void set_up() override {
    if (const auto* agreement = agreement::running_in(tree()->services))
      replica_ = agreement->replica;
    for (const auto voter : options_.first ? options_.voters : std::set<node_index>{})
      change({membership::change_kind::join, options_.nodes->id(voter)}, true, nullptr);
  }

  /// Reports the stored state at the start. Deliveries that follow a lost one count as undelivered. When the
  /// lost one is delivered again, its record comes after theirs.
  void tell_stored(const std::vector<bytes>& records) {
    const auto begun_with = remembered();
    std::map<slot, observation> deliveries;
    for (const auto& record : records)
      if (const auto seen = seen_in(record, {options_.self, options_.at->now(), *options_.nodes})) {
        const auto* done = event_in<delivered>(*seen);
        if (!done)
          tell(*seen, options_, *stored_);
        else if (begun_with.delivered.contains(done->where))
          deliveries.emplace(done->where, *seen);
      }
    for (const auto& [where, seen] : deliveries)
      tell(seen, options_, *stored_);
  }

  static void tell_covered(const brb::delivered_vector& delivered, const life_options& of) {
    for (const auto& [source, up_to] : delivered)
      if (const auto which = of.nodes->find(source))
        of.tell->saw(observed(of.at->now(), of.self, covered{{*which, up_to}}));
  }

  /// In simulations the actors' own memory is read, so a copy is not needed.
  static void tell(byte_view record, const life_options& of, stored_memory& kept) {
    if (const auto seen = seen_in(record, {of.self, of.at->now(), *of.nodes}))
      tell(*seen, of, kept);
  }
  static void tell(const observation& seen, const life_options& of, stored_memory& kept) {
    if (const auto* done = event_in<delivered>(seen))
      of.digests->saw(done->where, done->what);
    if (!of.at->world())
      kept.saw(seen);
    of.tell->saw(seen);
  }

  node_memory remembered() const {
    node_memory all;
    all.unrecorded = memory_->unsynced.size();
    for (const auto& [id, source] : memory_->sources) {
      const auto which = options_.nodes->find(id);
      if (!which)
        continue;
      for (const auto& [sequence, lock] : source.locks)
        all.open.emplace(slot{*which, sequence}, brb::header_digest(lab_network_id, lock->header));
      for (const auto& done : source.certificates) {
        const slot where{*which, done->header.sequence};
        auto& known = digests_[where];
        if (known.of != done)
          known = {done, brb::header_digest(lab_network_id, done->header)};
        all.delivered.emplace_hint(all.delivered.end(), where, known.is);
      }
    }
    return all;
  }

  void from_outside(std::function<void(caller_handle::pointer)> job) {
    post(tree()->links.caller, call{std::move(job)});
  }

  answered handed_over(answered done) const {
    return [at = options_.at, done = std::move(done)](const std::string& error) {
      if (done)
        at->hand_over([done, error] { done(error); });
    };
  }

  void change(const membership::reconfig& what, bool forced, answered done) {
    from_outside([to = replica_, what, forced, done = handed_over(std::move(done))](auto* self) {
      request(self, to, answer_limit, brb::change_members{what, forced})
        .then([done](const brb::executed& answer) { done(outcome_of(answer)); },
              [done](const caf::error&) { done(no_answer); });
    });
  }

  static void fill(node_status& found, const membership::view& now, const directory& nodes) {
    found.generation = now.gen.value();
    for (const auto& [gen, members] : now.members)
      for (const auto& who : members)
        if (const auto which = nodes.find(who))
          found.members[gen.value()].insert(*which);
  }

  /// Cached, as memory is read often and the content of a certificate never changes.
  struct named_certificate {
    brb::certificate_ptr of;
    digest is{};
  };

  std::shared_ptr<brb::replica_memory> memory_;
  mutable std::map<slot, named_certificate> digests_;
  std::shared_ptr<stored_memory> stored_ = std::make_shared<stored_memory>();
  brb::replica_handle replica_;
};

} // namespace

expected<std::unique_ptr<production_life>, explained> make_voting_life(life_options options,
                                                                       store::opened_promises& promises) {
  auto memory = recover_memory(options, promises);
  if (!memory)
    return unexpected(memory.error());
  return std::make_unique<voting_life>(std::move(options), *std::move(memory));
}

} // namespace troupe::lab
