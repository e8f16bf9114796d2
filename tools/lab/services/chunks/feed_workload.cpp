// SPDX-License-Identifier: BSD-3-Clause
// The workload "feeds". An operation puts one update, and is not repeated. In each of its lives, a correct
// node follows all feeds from their start. Runs on the laboratory's thread.
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "messages/codec/signing.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/run/drawn_time.hpp"
#include "tools/lab/scenario/scenario_form.hpp"
#include "tools/lab/services/chunks/chunks.hpp"
#include "tools/lab/services/overlay/overlay_tables.hpp"
#include "tools/lab/shrink/smaller.hpp"
#include "tools/lab/workload/workload.hpp"

#include <fmt/format.h>

#include <bit>

namespace troupe::lab {
namespace {

using namespace std::chrono_literals;

struct feeds_spec {
  static constexpr std::string_view kind = "feeds";

  std::uint32_t count = 10;
  duration first = 2s;
  duration every = 500ms;       ///< mean time between two updates, exponentially distributed
  std::vector<node_index> from; ///< the owners; empty: every node

  friend bool operator==(const feeds_spec&, const feeds_spec&) = default;
};

class feed_workload final : public workload {
public:
  feed_workload(const feeds_spec& spec, workload_options options)
    : workload(std::move(options)), spec_(spec) {}

  void start() override { plan_update({options_.load_from + spec_.first}); }
  bool done() const override { return rounds_ == spec_.count; }
  std::string missing(const std::map<node_index, node_status>&) override;
  void add_operations(std::vector<operation_record>& to) const override {
    to.insert(to.end(), puts_.begin(), puts_.end());
  }

private:
  struct follower {
    std::uint64_t life = 0; ///< of its node
    std::shared_ptr<chunks::feed_follower> source;
    std::uint64_t last = 0; ///< the number that it has got
  };
  struct feed {
    std::set<std::string> unnumbered;              ///< contents that were put, and not seen since
    std::map<std::uint64_t, std::string> contents; ///< as each number was seen first
    std::map<node_index, follower> followers;
  };
  using news = expected<chunks::feed_follower::news, chunks::chunk_problem>;

  cluster& nodes() const { return *options_.nodes; }
  chunks::feeds feeds_of(node_index who) const {
    return chunks::feeds{tree_host{*nodes().life(who)->tree()}};
  }
  void tell(node_index who, std::size_t updates, const std::string& error) const {
    nodes().tell(
      {now(), who, std::make_shared<const chunk_event>(chunk_event::step::followed, updates, error)});
  }
  void complain(node_index owner, node_index who, const std::string& what) const {
    tell(who, 0, fmt::format("in the feed of {}, {} {}", node_name(owner), node_name(who), what));
  }

  void plan_update(const due_time& due);
  void put(node_index owner);
  void renew_followers();
  void listen(node_index owner, node_index who);
  void hear(node_index owner, node_index who, const news& heard);
  void compare(node_index owner, node_index who, const chunks::feed_update& update);

  const feeds_spec& spec_;
  std::uint32_t rounds_ = 0;
  std::vector<operation_record> puts_;
  std::map<node_index, feed> feeds_; // by owner
  bool has_told_ = false;
};

void feed_workload::plan_update(const due_time& due) {
  options_.plan->at(due, [this](duration when) {
    if (const auto owner = somebody(spec_.from))
      put(*owner);
    renew_followers();
    if (++rounds_ < spec_.count)
      plan_update(drawn_after(when, options_.rng, spec_.every));
  });
}

void feed_workload::put(node_index owner) {
  const auto index = puts_.size();
  auto& asked = puts_.emplace_back();
  asked.on = owner;
  asked.what = fmt::format("text {}", index + 1);
  asked.invoked = now();
  asked.workload = feeds_spec::kind;
  feeds_[owner].unnumbered.insert(asked.what);
  const auto was_put = [this, index, owner](const auto& update) {
    auto& operation = puts_[index];
    operation.answered = now();
    operation.outcome = update ? operation_record::result::ok : operation_record::result::failed;
    if (update)
      compare(owner, owner, *update);
    else
      operation.error = update.error().text;
  };
  feeds_of(owner).put(feed_topic, asked.what, handed_over(was_put));
}

void feed_workload::renew_followers() {
  for (auto& [owner, known] : feeds_)
    for (node_index who = 0; who < nodes().size(); ++who) {
      const auto life = life_number(nodes(), who);
      if (life == 0 || nodes().lies(who)) {
        known.followers.erase(who);
      } else if (auto& reader = known.followers[who]; reader.life != life) {
        const auto source = feeds_of(who).follow(blank_update(nodes().who().id(owner)).feed(), 1);
        reader = {life, source.value_or(nullptr)};
        source ? listen(owner, who) : complain(owner, who, "cannot follow: " + source.error().text);
      }
    }
}

void feed_workload::listen(node_index owner, node_index who) {
  const auto& reader = feeds_.at(owner).followers.at(who);
  reader.source->next(handed_over([this, owner, who, life = reader.life](const news& heard) {
    if (life_number(nodes(), who) == life)
      hear(owner, who, heard);
  }));
}

void feed_workload::hear(node_index owner, node_index who, const news& heard) {
  if (!heard) // its node stops; otherwise missing() names it
    return;
  auto& last = feeds_.at(owner).followers.at(who).last;
  if (heard->lost > 0)
    complain(owner, who, fmt::format("has skipped number {}", last = heard->lost));
  if (const auto& update = heard->update) {
    if (update->number != last + 1)
      complain(owner, who, fmt::format("got number {} after {}", update->number, last));
    last = update->number;
    compare(owner, who, *update);
  }
  listen(owner, who);
}

void feed_workload::compare(node_index owner, node_index who, const chunks::feed_update& update) {
  auto& known = feeds_.at(owner);
  const auto [first, is_new] = known.contents.emplace(update.number, update.content);
  const auto seen = fmt::format("has \"{}\" as number {}", update.content, update.number);
  if (first->second != update.content)
    complain(owner, who, fmt::format("{}, which was \"{}\" before", seen, first->second));
  else if (is_new && known.unnumbered.erase(update.content) == 0)
    complain(owner, who, seen + ", but it was never put, or has another number");
}

std::string feed_workload::missing(const std::map<node_index, node_status>&) {
  renew_followers();
  std::size_t updates = 0;
  for (const auto& [owner, known] : feeds_) {
    updates += known.contents.size();
    for (const auto& [who, reader] : known.followers)
      if (known.contents.upper_bound(reader.last) != known.contents.end())
        return fmt::format("{} has not got update {} of {}", node_name(who), reader.last + 1,
                           node_name(owner));
  }
  if (updates == 0) { // faults may have hit every put
    if (const auto owner = somebody(spec_.from); owner && (puts_.empty() || puts_.back().answered))
      put(*owner);
    return "no update was published";
  }
  if (!std::exchange(has_told_, true))
    tell(feeds_.begin()->first, updates, {});
  return {};
}

} // namespace

chunks::feed_update blank_update(const peer_id& owner, std::uint64_t number) {
  return {std::bit_cast<digest>(key_of(owner)), sha256(as_bytes(feed_topic)), number};
}

workload_kind feeds_kind() {
  workload_kind made{};
  made.name = feeds_spec::kind;
  made.fresh = []() -> workload_spec { return feeds_spec{}; };
  made.describe = [](form& on, workload_spec& value, const scenario& in, node_index nodes) {
    auto& keys = *value.as<feeds_spec>();
    on.number("count", keys.count, {1, 10'000});
    on.span("first", keys.first, {0s, 24h}, presence::optional);
    on.span("every", keys.every, {1us, 1h}, presence::optional);
    on.nodes("from", keys.from, nodes);
    if (in.algorithm != algorithm::troupe || in.signatures != signatures::ed25519)
      on.complain("kind", R"(this workload needs algorithm = "troupe" and signatures = "ed25519")");
    if (std::ranges::any_of(in.workloads, [&](const workload_spec& other) {
          return &other != &value && other.kind() == feeds_spec::kind;
        }))
      on.complain("kind", "a scenario can have one workload of this kind: name all owners in its from");
  };
  made.make = [](const workload_spec& spec, workload_options options) -> std::unique_ptr<workload> {
    return std::make_unique<feed_workload>(*spec.as<feeds_spec>(), std::move(options));
  };
  made.smaller = [](const workload_spec& of) {
    std::vector<smaller_workload> all;
    auto next = *of.as<feeds_spec>();
    for (const auto count : smaller_numbers(next.count, 1)) {
      next.count = static_cast<std::uint32_t>(count);
      all.push_back({next, fmt::format("updates cut to {}", count)});
    }
    return all;
  };
  made.without = [](workload_spec& from, node_index gone) {
    return drop_node(from.as<feeds_spec>()->from, gone);
  };
  return made;
}

} // namespace troupe::lab
