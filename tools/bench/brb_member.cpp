// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/brb_member.hpp"

#include "actors/agreement/broadcast/batch_pacer.hpp"
#include "messages/codec/register_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <stdexcept>

namespace troupe::bench {
namespace {

using std::chrono::seconds;

constexpr duration step_limit = seconds{20};
constexpr duration catch_up_limit = seconds{60};
constexpr std::size_t commands_of_a_request = 64;
/// Batches under way at full load: enough to fill every window of a group of four, with one more batch
/// waiting. In a large group, that many for each member would make commands wait too long.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
// With a sanitizer, a command behind a full window would wait longer than command_patience.
constexpr std::size_t batches_of_a_group = 4 * (brb::pipeline_max / 2);
#else
constexpr std::size_t batches_of_a_group = 4 * (brb::pipeline_max + 2);
#endif
constexpr std::size_t batches_of_a_member = 3;

void check(const node::outcome& done) {
  if (!done)
    throw std::runtime_error{done.error().text};
}

} // namespace

brb_member::brb_member(runtime& on, const member_options& options) : options_(options) {
  node::options with;
  with.config.data = options.data;
  with.config.services["agreement.type"] = "register";
  with.config.repl = false;
  with.config.services["agreement.batch_operations"] = options.batch;
  with.config.services["agreement.ids_max"] = std::uint64_t{100'000'000};
  auto started = node::start(on, std::move(with));
  if (!started)
    throw std::runtime_error{started.error().text};
  node_ = std::move(*started);
  group_.emplace(*node_);
}

void find_one_another(node& self, const std::vector<multiaddr>& everybody) {
  // Redial peers that have not answered within a second.
  for (const auto& one : everybody)
    if (*one.peer() < self.self())
      (void)ask<node::outcome>([&](auto done) { self.connect(one, done); });
  const bool met = self.wait_until(
    [&] {
      const auto known = ask<std::vector<peer_status>>([&](auto done) { self.peers(done); });
      return std::count_if(known.begin(), known.end(), [](const auto& p) { return p.session; }) + 1 >=
             static_cast<std::ptrdiff_t>(everybody.size());
    },
    step_limit);
  if (!met)
    throw std::runtime_error{"the members do not find one another"};
}

void brb_member::meet(const std::vector<multiaddr>& everybody) {
  for (const auto& one : everybody)
    check(troupe::ask<node::outcome>([&](auto done) { group_->trust(*one.peer(), done); }));
  find_one_another(*node_, everybody);
}

appetite brb_member::full_load() const {
  const auto commands = std::min<std::size_t>(options_.batch, commands_of_a_request);
  const auto batches = std::max(batches_of_a_group / options_.members, batches_of_a_member);
  return {(batches * options_.batch + commands - 1) / commands, commands};
}

void brb_member::ask(std::size_t commands, std::function<void(std::size_t refused)> done) {
  const command one{"set", {std::string(options_.op_bytes - last_value::overhead, 'x')}};
  std::vector<command> all(commands, one);
  if (options_.has_ids)
    for (auto& each : all) // as long as a UUID
      each.id = fmt::format("{:036}", ids_++);
  group_->execute_all(
    std::move(all),
    [done = std::move(done)](const std::vector<std::string>& errors) {
      const auto is_error = [](const std::string& error) { return !error.empty(); };
      static std::atomic_flag has_complained;
      if (const auto first = std::ranges::find_if(errors, is_error);
          first != errors.end() && !has_complained.test_and_set())
        std::fprintf(stderr, "bench brb: a member refuses commands: %s\n", first->c_str());
      done(static_cast<std::size_t>(std::ranges::count_if(errors, is_error)));
    },
    brb::answer_when::delivered);
}

member_counts counts_of(node& self) {
  member_counts all;
  for (const auto& one : ask<std::vector<metric>>([&](auto done) { self.metrics(done); })) {
    const auto value = static_cast<std::uint64_t>(one.value);
    if (one.name == "troupe_agreement_operations_delivered_total")
      all.delivered = value;
    else if (one.name == "troupe_frames_sent_total")
      all.frames = value;
    else if (one.name == "troupe_signatures_made_total")
      all.made = value;
    else if (one.name == "troupe_signatures_checked_total")
      all.checked = value;
  }
  return all;
}

member_counts brb_member::counts() {
  return counts_of(*node_);
}

std::string brb_member::read() {
  const auto value = troupe::ask<expected<std::string, explained>>([&](auto done) { group_->ask({}, done); });
  return value ? *value : value.error().text;
}

bool brb_member::reach(const std::string& value) {
  return node_->wait_until([&] { return read() == value; }, catch_up_limit);
}

void brb_member::connect(const multiaddr& to) {
  check(troupe::ask<node::outcome>([&](auto done) { node_->connect(to, done); }));
  check(troupe::ask<node::outcome>([&](auto done) { group_->trust(*to.peer(), done); }));
}

void brb_member::propose(const peer_id& joiner) {
  check(troupe::ask<node::outcome>([&](auto done) { group_->join(joiner, done); }));
}

} // namespace troupe::bench
