// SPDX-License-Identifier: BSD-3-Clause
// A node as in production (node/tree/node_tree.cpp) with the laboratory's network, disk and clock.
#include "actors/agreement/agreement_interface.hpp"
#include "actors/agreement/checkpoint/recovery.hpp"
#include "actors/durable/durable_interface.hpp"
#include "actors/overlay/overlay_interface.hpp"
#include "actors/store/promise_log.hpp"
#include "actors/survey/survey_interface.hpp"
#include "node/services.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/cluster/lane_tap.hpp"
#include "tools/lab/cluster/node_life.hpp"
#include "tools/lab/cluster/stub_signatures.hpp"
#include "tools/lab/disk/lab_store_actor.hpp"
#include "tools/lab/services/agreement/stored_promise.hpp"
#include "tools/lab/venue/sim_venue.hpp"

#include <caf/abstract_actor.hpp>
#include <caf/actor_cast.hpp>

#include <atomic>
#include <mutex>

namespace troupe::lab {
namespace {

constexpr auto request_limit = node_life::answer_limit;

struct opened_log {
  store::opened_promises promises;
  std::shared_ptr<brb::replica_memory> memory;
};

/// The laboratory reads the memory of agreement. With another data type, the service opens its own.
bool reads_agreement(const life_options& of) {
  return !of.data_type && !of.settings.contains("agreement.type");
}

std::string outcome_of(const brb::executed& answer) {
  const auto& error = answer.errors.front();
  return error == brb::replica_restarted || error == brb::no_answer_in_time ? no_answer : error;
}

expected<opened_log, explained> open_log(const life_options& of) {
  const auto& disk = of.storage;
  const auto& id = of.nodes->id(of.self);
  auto opened = of.first ? store::promise_log::create(disk, id, of.tuned.log_segment_size)
                         : store::promise_log::open(disk, id, of.tuned.log_segment_size);
  if (!opened)
    return unexpected(opened.error());
  if (!reads_agreement(of))
    return opened_log{*std::move(opened), std::make_shared<brb::replica_memory>(lab_network_id)};
  std::vector<std::string> remarks;
  auto memory = brb::recover(*opened, *disk, data_types().front(), lab_network_id, remarks);
  if (!memory)
    return unexpected(memory.error());
  for (const auto& line : remarks)
    of.context.line(log_level::warn, line);
  return opened_log{*std::move(opened), *std::move(memory)};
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

class production_life final : public node_life {
public:
  production_life(life_options options, std::shared_ptr<brb::replica_memory> memory)
    : options_(std::move(options)), memory_(std::move(memory)) {}

  /// Must be called first. Fails if one of its services cannot run.
  expected<void, explained> begin(const store::opened_promises& promises) {
    options_.tell->saw({options_.at->now(), options_.self, started{}});
    stored_->cover(memory_->checkpoint.delivered());
    // These slots are covered, even if the checkpoint cannot be read now.
    tell_covered(memory_->lost ? memory_->lost->covered : memory_->checkpoint.delivered(), options_);
    tell_stored(promises.records);
    if (const auto tree = start(promises); !tree)
      return tree;
    caf::actor_cast<caf::abstract_actor*>(handles_.root)->attach_functor([ended = ended_] { *ended = true; });
    options_.port.network->start(*options_.port.bridge);
    for (const auto voter : options_.first ? options_.voters : std::set<node_index>{})
      change({membership::change_kind::join, options_.nodes->id(voter)}, true, nullptr);
    for (const auto other : options_.contacts)
      connect_to(other);
    return {};
  }

  void connect_to(node_index other) override {
    post(handles_.links.peers,
         peer::connect{{options_.nodes->address(other).with_peer(options_.nodes->id(other))}});
  }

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
  void install(std::uint64_t, const std::set<node_index>&) override {}

  std::shared_ptr<node_status> ask() override {
    auto found = std::make_shared<node_status>();
    from_outside([to = replica_, at = options_.at, nodes = options_.nodes, found](auto* self) {
      request(self, to, request_limit, brb::get_view{})
        .then(
          [=](const brb::view_message& told) {
            at->hand_over([=, now = told.now] { fill(*found, *now, *nodes); });
          },
          [](const caf::error&) {});
      request(self, to, request_limit, brb::read_value{})
        .then(
          [=](const brb::value_read& told) {
            at->hand_over([=, text = told.text.value_or("")] { found->value = text; });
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
  const node_handles* tree() const override { return &handles_; }
  std::uint64_t dials() const override { return counters_->dials; }
  std::vector<std::uint64_t> roots() const override {
    return {caf::actor_cast<caf::actor_addr>(handles_.root).id(),
            caf::actor_cast<caf::actor_addr>(handles_.front).id(),
            caf::actor_cast<caf::actor_addr>(handles_.links.caller).id()};
  }
  caf::actor_addr store() const override { return *store_; }
  void stop() override { end_tree(handles_); }
  bool ended() const override { return *ended_; }
  void kill() override { end_tree(handles_, caf::exit_reason::kill); }

private:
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

  expected<void, explained> start(const store::opened_promises& promises) {
    const auto& own = options_.nodes->key(options_.self);
    node_parts parts{own, {}, {}, {}, std::make_shared<address_table>(own.id(), options_.port.address)};
    parts.peers.network = options_.port.network;
    parts.peers.bridge = options_.port.bridge;
    parts.peers.unit = options_.port.unit;
    parts.peers.network_id = lab_network_id;
    parts.peers.introduce = options_.introduces;
    parts.peers.counters = counters_;
    parts.peers.version_max = static_cast<std::uint16_t>(parts.peers.version_max + (options_.newer ? 1 : 0));
    apply(options_.tuned, parts.crypto);
    if (options_.signatures == lab::signatures::stub)
      parts.crypto.signatures = stub_scheme;
    parts.start_store = [log = promises.log, of = options_, kept = stored_,
                         now = store_](caf::actor_system& system, const node_context& as) {
      lab_store_options how{log, of.faults, of.tuned.sync_max, of.port.unit != nullptr, {}, of.storage};
      how.stored = [of, kept](byte_view record) { tell(record, of, *kept); };
      const auto store = spawn_lab_store(system, as, std::move(how));
      *now = caf::actor_cast<caf::actor_addr>(store);
      return store;
    };
    auto links = make_links(options_.at->system(), options_.context, own.id(), lab_network_id, parts.crypto);
    // All nodes are on this machine, whatever their addresses are.
    survey::enable(links, std::make_shared<survey::observers>([](const peer_id&) { return true; }));
    parts.mounted_as = [tap = tapped(options_), spoil = options_.spoil, peers = links.peers](auto lane) {
      return tap(spoil ? spoil(std::move(lane), peers) : std::move(lane));
    };
    stored_state stored;
    stored.promises = promises;
    stored.records = options_.storage;
    stored.values = [of = options_.storage](const std::string& name) { return of->files(name); };
    const auto adjust = [this](brb::agreement_options& how) {
      how.quiet = true; // the lab reads refusals at level info, but needs no lines about other packets
      if (reads_agreement(options_))
        how.memory = memory_;
      how.checkpointed = [of = options_, kept = stored_](const brb::delivered_vector& slots) {
        kept->cover(slots);
        tell_covered(slots, of);
      };
      apply(options_.tuned, how);
    };
    auto all = services_with(agreement::agreement_service(adjust, options_.data_type));
    if (auto* const simulated = dynamic_cast<sim_venue*>(options_.at))
      *std::ranges::find(all, "overlay", &service::name) =
        overlay::overlay_service_with(std::bind_front(&sim_venue::open_record, simulated));
    // That of the program would have a store of its own, and run real tasks. The workload "calls" adds
    // another one.
    std::erase_if(all, [](const service& each) { return each.name == durable::service_name; });
    all.insert(all.end(), options_.services.begin(), options_.services.end());
    auto services = make_services(all, links, options_.settings, stored);
    if (!services)
      return unexpected(services.error());
    if (const auto* agreement = agreement::running_in(*services))
      replica_ = agreement->replica;
    handles_ = start_tree(std::move(links), std::move(parts), std::move(*services));
    return {};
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
    post(handles_.links.caller, call{std::move(job)});
  }

  answered handed_over(answered done) const {
    return [at = options_.at, done = std::move(done)](const std::string& error) {
      if (done)
        at->hand_over([done, error] { done(error); });
    };
  }

  void change(const membership::reconfig& what, bool forced, answered done) {
    from_outside([to = replica_, what, forced, done = handed_over(std::move(done))](auto* self) {
      request(self, to, request_limit, brb::change_members{what, forced})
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

  life_options options_;
  std::shared_ptr<brb::replica_memory> memory_;
  mutable std::map<slot, named_certificate> digests_;
  std::shared_ptr<peer::peer_counters> counters_ = std::make_shared<peer::peer_counters>();
  std::shared_ptr<stored_memory> stored_ = std::make_shared<stored_memory>();
  std::shared_ptr<caf::actor_addr> store_ = std::make_shared<caf::actor_addr>();
  std::shared_ptr<std::atomic<bool>> ended_ = std::make_shared<std::atomic<bool>>(false);
  node_handles handles_;
  brb::replica_handle replica_;
};

} // namespace

std::string text(const command& what) {
  return what.action + " " + std::to_string(what.value);
}

expected<std::unique_ptr<node_life>, explained> start_production(life_options options) {
  auto opened = open_log(options);
  if (!opened)
    return unexpected(opened.error());
  auto life = std::make_unique<production_life>(std::move(options), std::move(opened->memory));
  if (const auto begun = life->begin(opened->promises); !begun)
    return unexpected(begun.error());
  return std::unique_ptr<node_life>{std::move(life)};
}

} // namespace troupe::lab
