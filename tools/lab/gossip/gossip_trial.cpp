// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/gossip/gossip_trial.hpp"

#include "tools/lab/gossip/gossip_world.hpp"

#include <fmt/format.h>

#include <charconv>
#include <set>

namespace troupe::lab {
namespace {

constexpr std::size_t dialled_peers = 10; // of each honest node, so it has about twice as many
constexpr std::size_t sybils_per_node = 4;
constexpr std::size_t victim = 0;
constexpr std::size_t publisher_divisor = 10; // one node of so many publishes
constexpr std::chrono::seconds head_start{2}; // of sybils that are there from the start
constexpr std::chrono::seconds warm_up{10};
constexpr std::chrono::seconds cool_down{8}; // longer than a message is kept
constexpr const char* trial_topic = "t";

/// A message begins with its number.
std::size_t message_number(std::string_view text) {
  std::size_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// Enters every mesh that it can, and obeys the backoffs, so that no rule of the protocol tells against it.
/// It never announces a message, and ignores those who do.
class sybil {
public:
  /// Returns whether the message with this number is passed on.
  using policy = std::function<bool(std::size_t)>;

  sybil(gossip_world& world, std::size_t self, const policy& forwards)
    : world_(world), self_(self), forwards_(forwards) {}

  void take(std::size_t from, const pubsub::rpc& rpc) {
    if (!rpc.subscriptions.empty())
      graft(from);
    if (!rpc.graft.empty())
      mesh_.insert(from);
    for (const auto& prune : rpc.prune) {
      mesh_.erase(from);
      world_.after(std::chrono::seconds{prune.backoff_s.value_or(0) + 1}, [this, from] { graft(from); });
    }
    for (const auto& message : rpc.messages)
      forward(from, message);
  }

private:
  void graft(std::size_t peer) {
    pubsub::rpc_writer rpc;
    rpc.subscribe(trial_topic, true);
    rpc.graft(trial_topic);
    world_.send(self_, peer, std::move(rpc));
    mesh_.insert(peer);
  }

  void forward(std::size_t from, const pubsub::message_view& message) {
    const auto number = message_number(as_text(message.data));
    seen_.resize(std::max(seen_.size(), number + 1));
    if (seen_[number] || !forwards_(number))
      return;
    seen_[number] = true;
    const auto frame = pubsub::frame_message(message);
    for (const auto peer : mesh_)
      if (peer != from) {
        pubsub::rpc_writer rpc;
        rpc.publish(frame);
        world_.send(self_, peer, std::move(rpc));
      }
  }

  gossip_world& world_;
  std::size_t self_;
  const policy& forwards_;
  std::set<std::size_t> mesh_;
  std::vector<bool> seen_;
};

class trial_run {
public:
  explicit trial_run(const gossip_trial& trial)
    : trial_(trial), rng_(random_stream{trial.seed}.split("trial")),
      world_(trial.nodes + sybil_count(trial), options_of(trial)) {}

  gossip_result play(const std::function<void(double)>& progress) {
    start_network();
    const auto copies_before = world_.copies();
    const auto traffic_before = world_.traffic();
    for (std::size_t number = 0; number < messages(); ++number) {
      if (trial_.fault == gossip_fault::sybils && number == messages() / 6)
        connect_sybils();
      publish(number);
      world_.run(duration{std::chrono::seconds{1}} / static_cast<duration::rep>(trial_.rate));
      progress(static_cast<double>(number) / static_cast<double>(messages()));
    }
    world_.run(cool_down);
    auto result = measure();
    const auto deliveries = static_cast<double>(std::max<std::size_t>(world_.deliveries().size(), 1));
    result.copies = static_cast<double>(world_.copies() - copies_before) / deliveries;
    result.traffic = static_cast<double>(world_.traffic() - traffic_before) / deliveries;
    return result;
  }

private:
  struct publication {
    std::size_t author;
    time_point at;
  };

  static std::size_t sybil_count(const gossip_trial& trial) {
    const bool is_attack = trial.fault != gossip_fault::none && trial.fault != gossip_fault::dead;
    return is_attack ? std::max(sybils_per_node * trial.nodes, 2 * dialled_peers * trial.sybil_ratio) : 0;
  }

  static gossip_options options_of(const gossip_trial& trial) {
    gossip_options options{.seed = trial.seed, .spread_percent = 10};
    options.with.routing = trial.routing;
    options.with.network_size = trial.nodes;
    options.scoring.is_on = trial.has_scoring;
    return options;
  }

  std::size_t messages() const { return trial_.seconds * trial_.rate; }
  std::size_t living() const {
    return trial_.nodes - (trial_.fault == gossip_fault::dead ? trial_.nodes / 3 : 0);
  }

  void start_network() {
    for (std::size_t i = 0; i < sybil_count(trial_); ++i) {
      auto* one = sybils_.emplace_back(std::make_unique<sybil>(world_, trial_.nodes + i, forwards_)).get();
      world_.play(trial_.nodes + i,
                  [one](std::size_t from, const pubsub::rpc& rpc) { one->take(from, rpc); });
    }
    if (!sybils_.empty() && trial_.fault != gossip_fault::sybils)
      connect_sybils();
    // At different moments, so that their heartbeats differ.
    for (std::size_t i = 0; i < trial_.nodes; ++i)
      world_.after(std::chrono::milliseconds{rng_.below(1'000)},
                   [this, i] { world_.subscribe(i, trial_topic); });
    world_.run(head_start);
    for (std::size_t i = 0; i < trial_.nodes; ++i)
      for (std::size_t k = 0; k < dialled_peers; ++k)
        world_.connect(i, (i + 1 + rng_.below(trial_.nodes - 1)) % trial_.nodes);
    world_.run(warm_up);
    for (auto i = living(); i < trial_.nodes; ++i)
      world_.play(i, [](std::size_t, const pubsub::rpc&) {});
  }

  void connect_sybils() {
    const bool has_one_target = trial_.fault == gossip_fault::eclipse;
    const auto for_each_node = has_one_target ? sybils_.size() : trial_.sybil_ratio * dialled_peers;
    for (std::size_t i = 0; i < (has_one_target ? victim + 1 : trial_.nodes); ++i)
      for (std::size_t k = 0, first = rng_.below(sybils_.size()); k < for_each_node; ++k)
        world_.connect(trial_.nodes + (first + k) % sybils_.size(), i);
  }

  bool is_forwarded(std::size_t number) const {
    return (trial_.fault == gossip_fault::censorship && published_[number].author != victim) ||
           (trial_.fault == gossip_fault::covert_flash && number < messages() / 2);
  }

  void publish(std::size_t number) {
    const auto publishers = std::max<std::size_t>(living() / publisher_divisor, 1);
    const bool is_censored = trial_.fault == gossip_fault::censorship && number % 4 == 0;
    const auto author = is_censored ? victim : victim + 1 + rng_.below(publishers);
    published_.push_back({author, world_.now()});
    world_.publish(author, fmt::format("{:<{}}", number, trial_.size), trial_topic);
  }

  gossip_result measure() const {
    const bool is_eclipse = trial_.fault == gossip_fault::eclipse;
    const auto counts = [&](const publication& message) {
      return trial_.fault != gossip_fault::censorship || message.author == victim;
    };
    std::vector<duration> latencies;
    for (const auto& delivery : world_.deliveries())
      if (const auto& message = published_.at(message_number(delivery.text));
          counts(message) && (!is_eclipse || delivery.node == victim))
        latencies.push_back(delivery.at - message.at);
    gossip_result result;
    result.expected =
      static_cast<std::size_t>(std::ranges::count_if(published_, counts)) * (is_eclipse ? 1 : living() - 1);
    result.lost = result.expected - latencies.size();
    std::ranges::sort(latencies);
    if (!latencies.empty()) {
      result.p50 = latencies[latencies.size() / 2];
      result.p99 = latencies[latencies.size() * 99 / 100];
      result.slowest = latencies.back();
    }
    result.honest_share = honest_share(is_eclipse ? victim + 1 : living());
    return result;
  }

  double honest_share(std::size_t nodes) const {
    double places = 0;
    double honest = 0;
    for (std::size_t i = 0; i < nodes; ++i)
      for (const auto& peer : world_.status(i, trial_topic).peers) {
        places += peer.in_mesh ? 1 : 0;
        honest += peer.in_mesh && world_.index_of(peer.peer) < trial_.nodes ? 1 : 0;
      }
    return places > 0 ? honest / places : 1;
  }

  gossip_trial trial_;
  random_stream rng_;
  gossip_world world_;
  sybil::policy forwards_ = [this](std::size_t number) { return is_forwarded(number); };
  std::vector<std::unique_ptr<sybil>> sybils_;
  std::vector<publication> published_;
};

} // namespace

gossip_result run_trial(const gossip_trial& trial, const std::function<void(double)>& progress) {
  return trial_run{trial}.play(progress);
}

} // namespace troupe::lab
