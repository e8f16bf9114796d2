// SPDX-License-Identifier: BSD-3-Clause
// The workload "insured". An operation puts a file and insures it, and is not repeated. In the quiet phase
// all nodes delete what they may at the same moment. So no spare copy hides that an insurer has lost a chunk.
#include "actors/chunks/exchange_interface.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/chunks/verdict_book.hpp"
#include "tools/lab/services/overlay/overlay_tables.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <deque>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

class insured_workload final : public workload {
public:
  insured_workload(const insured_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec), insurers_(spec.insurers_among(nodes().size())),
      book_(nodes(), *options_.what, options_.rng.split("verdicts")) {}

  void start() override {
    plan_file({options_.load_from + spec_.first});
    repeat(spec_.delete_every, &insured_workload::delete_somewhere);
    repeat(spec_.challenge_every, &insured_workload::challenge_any);
  }
  bool done() const override { return rounds_ == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override {
    for (const auto& one : files_)
      to.push_back(one.operation);
  }

private:
  static constexpr std::chrono::days term{30};  // longer than any run
  static constexpr duration spread_within = 3s; // connections, chunks, duties and accusations

  using task = void (insured_workload::*)();
  struct file {
    operation_record operation;
    digest root{};
    std::size_t size = 0;    ///< chunks
    std::set<digest> unseen; ///< those that no store has shown at the end
    chunks::custody::policy policy;
  };

  cluster& nodes() const { return *options_.nodes; }
  bool has_store(node_index who) const { return nodes().up(who) && nodes().life(who)->tree() != nullptr; }
  std::vector<node_index> stores() const;
  chunks::files files_of(node_index who) const {
    return chunks::files{tree_host{*nodes().life(who)->tree()}};
  }
  chunks::insurance insurance_of(node_index who) const { return chunks::insurance{files_of(who).service()}; }
  /// A callback that the next step of the quiet phase waits for. Nothing happens if the node crashes first.
  auto awaited(node_index who, auto then) {
    const std::pair job{who, life_number(nodes(), who)};
    jobs_.insert(job);
    return handed_over([this, job, then](const auto& answer) {
      if (jobs_.extract(job) && life_number(nodes(), job.first) == job.second)
        then(answer);
    });
  }

  void repeat(duration mean, task what);
  void plan_file(const due_time& due);
  bytes content_for(node_index insurer);
  void put(std::optional<node_index> by, node_index meant_for);
  void finish(file& one, const expected<chunks::custody::policy, chunks::chunk_problem>& policy);
  void delete_on(node_index who);
  void delete_somewhere();
  void challenge(const file& one, bool follows_receipts, bool is_final);
  void challenge_any();

  // The steps of the quiet phase.
  void await_detection() { resume_at_ = now() + options_.what->network.detection; }
  void let_spread() { resume_at_ = now() + spread_within; }
  void insure_if_none();
  void count_evicted();
  void cut_power();
  void delete_everywhere();
  void search_stores();
  void challenge_rest();
  void ask_for_cheats();
  void insure_near_cheats();
  void report();

  const insured_spec& spec_;
  std::vector<node_index> insurers_;
  verdict_book book_;
  std::uint32_t rounds_ = 0;
  std::deque<file> files_;
  std::vector<file*> insured_;
  std::multiset<std::pair<node_index, std::uint64_t>> jobs_; // nodes, and the numbers of their lives
  std::size_t next_step_ = 0;
  duration resume_at_{};
  std::size_t challenged_ = 0; // of insured_, at the end
  bool has_restarted_ = false;
  std::uint64_t evicted_ = 0;
};

std::vector<node_index> insured_workload::stores() const {
  std::vector<node_index> all;
  for (node_index i = 0; i < nodes().size(); ++i)
    if (has_store(i))
      all.push_back(i);
  return all;
}

// ---- the load

void insured_workload::repeat(duration mean, task what) {
  if (mean > 0s)
    options_.plan->at(drawn_after(now(), options_.rng, mean), [this, mean, what](duration) {
      (this->*what)();
      repeat(mean, what);
    });
}

void insured_workload::plan_file(const due_time& due) {
  options_.plan->at(due, [this](duration when) {
    put(spec_.from.empty() ? somebody({}) : spec_.from[options_.rng.below(spec_.from.size())],
        insurers_[rounds_ % insurers_.size()]);
    if (++rounds_ < spec_.count)
      plan_file(drawn_after(when, options_.rng, spec_.every));
  });
}

/// The last chunk is handed on until it reaches this insurer. So each gets a duty, whatever the keys are.
bytes insured_workload::content_for(node_index insurer) {
  const auto& id = nodes().who().id(insurer);
  std::size_t bits = 0;
  for (const auto other : insurers_)
    if (other != insurer)
      bits = std::max(bits, chunks::custody::bin_at(id, nodes().who().id(other)) + 1);
  bytes content((spec_.chunks - 1) * chunks::chunk_size);
  options_.rng.fill(content);
  const auto last = chunk_near(id, bits, options_.rng);
  content.insert(content.end(), last.begin() + chunks::span_size, last.end());
  return content;
}

void insured_workload::put(std::optional<node_index> by, node_index meant_for) {
  if (!by || !has_store(*by))
    return;
  const auto content = content_for(meant_for);
  auto& one = files_.emplace_back();
  one.operation.on = *by;
  one.operation.what = fmt::format("file {}", files_.size());
  one.operation.invoked = now();
  one.operation.workload = insured_spec::kind;
  chunks::file_splitter splitter{[&](const digest& address, const bytes&) { one.unseen.insert(address); }};
  splitter.add(content);
  one.root = splitter.finish();
  one.size = one.unseen.size();
  const auto insure = [this, &one, who = *by](const expected<digest, chunks::chunk_problem>& root) {
    if (!root)
      return finish(one, unexpected(root.error()));
    insurance_of(who).insure(*root, term,
                             awaited(who, [this, &one](const auto& policy) { finish(one, policy); }));
  };
  files_of(*by).put(whole_body(std::string{as_text(content)}), awaited(*by, insure));
}

void insured_workload::finish(file& one,
                              const expected<chunks::custody::policy, chunks::chunk_problem>& policy) {
  one.operation.answered = now();
  one.operation.outcome = policy ? operation_record::result::ok : operation_record::result::failed;
  if (policy) {
    one.policy = *policy;
    insured_.push_back(&one);
  } else {
    one.operation.error = policy.error().text;
  }
}

/// `troupe rm` for its insured files, and `troupe gc --all`.
void insured_workload::delete_on(node_index who) {
  const auto ignore = [](const auto&) {};
  for (const auto* one : insured_)
    if (one->operation.on == who)
      files_of(who).remove(one->root, awaited(who, ignore));
  files_of(who).collect_garbage(true, awaited(who, ignore));
}

void insured_workload::delete_somewhere() {
  if (const auto all = stores(); !all.empty())
    delete_on(all[options_.rng.below(all.size())]);
}

void insured_workload::challenge(const file& one, bool follows_receipts, bool is_final) {
  const auto judge = [this, name = one.operation.what, is_final](const auto& trial) {
    if (trial)
      book_.add_verdict(name, *trial, is_final);
    else if (is_final)
      book_.complain(insured_rule::losses_blamed, name + " cannot be challenged: " + trial.error().text);
  };
  if (const auto by = somebody({}))
    insurance_of(*by).challenge(one.policy, {.follows_receipts = follows_receipts}, awaited(*by, judge));
}

void insured_workload::challenge_any() {
  const bool follows_receipts = options_.rng.below(2) == 0;
  if (!insured_.empty())
    challenge(*insured_[options_.rng.below(insured_.size())], follows_receipts, false);
}

// ---- the quiet phase

std::string insured_workload::missing(const std::map<node_index, node_status>&) {
  using self = insured_workload;
  static constexpr std::array steps{
    // The nodes as the faults have left them.
    &self::await_detection, &self::let_spread, &self::insure_if_none, &self::challenge_rest,
    &self::count_evicted, &self::let_spread,
    // Only what they must keep. The stores are searched twice, as a chunk on its way is in none of them.
    &self::cut_power, &self::await_detection, &self::let_spread, &self::delete_everywhere,
    &self::search_stores, &self::challenge_rest, &self::search_stores,
    // What comes of the verdicts.
    &self::let_spread, &self::ask_for_cheats, &self::insure_near_cheats, &self::report};
  std::erase_if(jobs_, [this](const auto& job) { return life_number(nodes(), job.first) != job.second; });
  while (jobs_.empty() && now() >= resume_at_ && next_step_ < steps.size())
    (this->*steps.at(next_step_++))();
  if (!jobs_.empty())
    return node_name(jobs_.begin()->first) + " has not answered a request about insured files";
  return next_step_ < steps.size() ? "the insured files have not been judged yet" : "";
}

void insured_workload::insure_if_none() {
  if (!insured_.empty())
    return;
  put(somebody(insurers_), insurers_.front());
  let_spread();
}

void insured_workload::count_evicted() {
  for (const auto who : stores())
    files_of(who).status(awaited(who, [this](const auto& state) { evicted_ += state ? state->deleted : 0; }));
}

/// It also ends the copies that retrieval keeps in memory.
void insured_workload::cut_power() {
  for (const auto who : stores()) {
    nodes().storage(who).lose_power(0);
    nodes().crash(who);
    nodes().start(who);
  }
  has_restarted_ = true;
  challenged_ = 0;
}

void insured_workload::delete_everywhere() {
  for (const auto who : stores())
    delete_on(who);
}

void insured_workload::search_stores() {
  for (const auto who : stores())
    for (auto* one : insured_) {
      const std::vector<digest> addresses{one->unseen.begin(), one->unseen.end()};
      const auto note = [one, addresses](const auto& found) {
        for (std::size_t i = 0; found && i < found->size(); ++i)
          if (!(*found)[i].empty())
            one->unseen.erase(addresses[i]);
      };
      if (const auto service = files_of(who).service(); !addresses.empty())
        store::ask<&chunks::chunk_store::read>(service->store, {addresses}, service->links.caller,
                                               awaited(who, note));
    }
}

void insured_workload::challenge_rest() {
  for (; challenged_ < insured_.size() && jobs_.size() < chunks::insurance::jobs_max; ++challenged_)
    challenge(*insured_[challenged_], !has_restarted_, true);
  if (challenged_ < insured_.size())
    --next_step_;
}

void insured_workload::ask_for_cheats() {
  for (const auto who : stores()) {
    if (nodes().lies(who))
      continue;
    const auto ask_for_proofs =
      [this, who](const expected<chunks::custody::custody_state, chunks::chunk_problem>& known) {
        if (!known)
          return book_.complain(insured_rule::no_false_guilt, node_name(who) + ": " + known.error().text);
        book_.add_cheats(who, known->cheats);
        for (const auto& cheat : known->cheats)
          insurance_of(who).proof_against(cheat, awaited(who, [this, who, cheat](const auto& proof) {
                                            book_.add_proof(who, cheat, proof.value_or(bytes{}));
                                          }));
      };
    insurance_of(who).status(awaited(who, ask_for_proofs));
  }
}

/// Each correct node insures a chunk that would go to the cheat.
void insured_workload::insure_near_cheats() {
  for (const auto cheat : book_.convict()) {
    for (const auto who : stores())
      if (!nodes().lies(who))
        put(who, cheat);
    let_spread();
  }
}

void insured_workload::report() {
  for (const auto* one : std::span{insured_}.first(challenged_))
    book_.add_losses(one->operation.what, one->size, one->unseen.size());
  if (challenged_ == 0)
    for (const auto rule :
         {insured_rule::no_false_guilt, insured_rule::losses_blamed, insured_rule::cheats_shunned})
      book_.complain(rule,
                     "no file was insured" + (files_.empty() ? "" : ": " + files_.back().operation.error));
  book_.close(evicted_, insured_.size() - challenged_);
}

} // namespace

workload_kind insured_kind() {
  workload_kind made{};
  made.name = insured_spec::kind;
  made.fresh = []() -> workload_spec { return insured_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    auto& keys = *value.as<insured_spec>();
    on.nodes("insurers", keys.insurers, nodes);
    on.nodes("from", keys.from, nodes);
    on.number("count", keys.count, {1, 1'000});
    on.number("chunks", keys.chunks, {1, chunks::chunk_size / sizeof(digest)});
    on.span("first", keys.first, {0s, 24h}, presence::optional);
    on.span("every", keys.every, {1us, 1h}, presence::optional);
    on.span("delete_every", keys.delete_every, {0s, 24h}, presence::optional);
    on.span("challenge_every", keys.challenge_every, {0s, 24h}, presence::optional);
    on.flag("sync", keys.sync);
    if (in.algorithm != algorithm::troupe || in.signatures != signatures::ed25519)
      on.complain("kind", R"(this workload needs algorithm = "troupe" and signatures = "ed25519")");
    if (std::ranges::any_of(in.workloads, [&](const workload_spec& other) {
          return &other != &value && other.kind() == insured_spec::kind;
        }))
      on.complain("kind",
                  "a scenario can have one workload of this kind, as nodes have one list of insurers");
    if (keys.insurers_among(in.nodes).size() > chunks::custody::insurers_max)
      on.complain("insurers",
                  fmt::format("name at most {} nodes as insurers", chunks::custody::insurers_max));
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<insured_workload>(*spec.as<insured_spec>(), std::move(options));
  };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<insured_spec>();
    for (const auto count : smaller_numbers(next.count, 1)) {
      next.count = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("files cut to {}", count)});
    }
    return all;
  };
  made.without = [](workload_spec& from, node_index gone) {
    auto& keys = *from.as<insured_spec>();
    return drop_node(keys.insurers, gone) && drop_node(keys.from, gone);
  };
  made.prepare = [](const workload_spec& spec, life_options& of) {
    const auto& keys = *spec.as<insured_spec>();
    std::vector<std::string> ids;
    for (const auto who : keys.insurers_among(of.nodes->size()))
      ids.push_back(to_base58(of.nodes->id(who)));
    of.settings["chunks.insurers"] = ids;
    if (!keys.sync)
      of.settings["chunks.sync"] = false;
  };
  return made;
}

} // namespace troupe::lab
