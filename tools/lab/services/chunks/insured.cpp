// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/chunks/insured.hpp"

#include "actors/overlay/address.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/coding/file_tree.hpp"
#include "tools/lab/check/check.hpp"

#include <fmt/format.h>

#include <numeric>

namespace troupe::lab {
namespace {

class insured_check final : public check {
public:
  insured_check(std::string_view name, insured_rule rule) : check(name), rule_(rule) {}

  void saw(const observation& what) override {
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    if (!event)
      return;
    if (const auto* conviction = dynamic_cast<const conviction_event*>(event->get()))
      cheats_.insert(conviction->cheat);
    const auto told = std::dynamic_pointer_cast<const insured_event>(*event);
    if (!told || told->rule != rule_)
      return;
    if (told->count)
      summary_ = told;
    else
      complain(what.at, told->words);
  }

  bool hears_frames() const override { return rule_ == insured_rule::cheats_shunned; }
  void heard(const frame_seen& frame) override {
    if (cheats_.contains(frame.to) && (frame.name == "custody.offer" || frame.name == "custody.application"))
      complain(frame.received, fmt::format("{} has sent {} to {}, which is a proven cheat",
                                           node_name(frame.from), frame.name, node_name(frame.to)));
  }

  void judge(const final_state& end, duration at) override {
    if (summary_)
      checked(end, *summary_->count, summary_->words);
    else if (!end.reached)
      checked(end, 0, "");
    else if (end.unsettled.empty())
      complain(at, "nothing was judged: this needs a workload of kind \"insured\", and a quorum of voters");
    else
      complain(at, end.unsettled);
  }

private:
  insured_rule rule_;
  std::set<node_index> cheats_;
  std::shared_ptr<const insured_event> summary_;
};

} // namespace

void add_insured_checks(service_tables& to) {
  const auto add = [&](insured_rule rule, std::string_view name, std::string_view says) {
    to.checks.push_back({name, says, [=] { return std::make_unique<insured_check>(name, rule); }, false});
  };
  add(insured_rule::no_false_guilt, "no-false-guilt",
      "no correct node with an intact disk is found guilty, or noted as a cheat");
  add(insured_rule::losses_blamed, "losses-blamed",
      "each insured chunk that no node has, or a chunk above it, leads to a guilty or silent node");
  add(insured_rule::cheats_shunned, "cheats-shunned",
      "faulty insurers are found guilty or silent, and proven cheats get no more chunks to insure");
}

std::vector<node_index> insured_spec::insurers_among(std::size_t nodes) const {
  std::vector<node_index> all(nodes);
  std::iota(all.begin(), all.end(), node_index{0});
  return insurers.empty() ? all : insurers;
}

bytes chunk_near(const peer_id& node, std::size_t bits, random_stream& rng) {
  constexpr std::uint8_t size = 8;
  const auto place = *overlay::address_of(node);
  bytes made(chunks::span_size + size);
  made[0] = size; // the span, little endian
  do
    rng.fill(std::span{made}.last(size));
  while (overlay::proximity(place, chunks::address_of_chunk(made)) < bits);
  return made;
}

} // namespace troupe::lab
