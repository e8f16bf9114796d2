// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/files/files.hpp"

#include "messages/codec/blocks_codec.hpp"
#include "node/tree/node_tree.hpp"
#include "tools/lab/check/check.hpp"

#include <set>

namespace troupe::lab {
namespace {

class whole_files_check final : public check {
public:
  whole_files_check() : check("whole-files") {}

  void saw(const observation& what) override {
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    const auto* told = event ? dynamic_cast<const file_event*>(event->get()) : nullptr;
    if (!told)
      return;
    if (told->is_wrong())
      complain(what.at, node_name(what.node) + ": " + told->text());
    checked(++count_, " copies");
  }

  void judge(const final_state& end, duration at) override {
    if (!end.reached || !end.can_agree) // otherwise nobody was asked at the end
      return;
    for (const auto& one : end.operations)
      if (one.workload == files_spec::kind && one.outcome != operation_record::result::ok)
        complain(at, one.what + " of " + node_name(one.on) + ": " + one.error);
  }

private:
  std::size_t count_ = 0;
};

/// A metric of the service, summed up over the lives of each correct node.
class sums {
public:
  explicit sums(std::string_view name) : name_(name) {}

  const std::map<node_index, double>& read(const cluster& nodes) {
    for (node_index i = 0; i < nodes.size(); ++i)
      if (nodes.up(i) && !nodes.lies(i) && nodes.life(i)->tree())
        read(i, *nodes.life(i));
    return all_;
  }

private:
  void read(node_index who, const node_life& life) {
    for (const auto& service : life.tree()->services) {
      if (service.name != "blocks")
        continue;
      for (const auto& one : service.parts.metrics()) {
        if (one.name != name_)
          continue;
        auto& [which, value] = latest_[who];
        const auto now = life.roots().front();
        all_[who] += one.value - (which == now ? value : 0);
        which = now;
        value = one.value;
      }
    }
  }

  std::string_view name_;
  std::map<node_index, std::pair<std::uint64_t, double>> latest_; ///< the life, and its value
  std::map<node_index, double> all_;
};

class once_check final : public check {
public:
  once_check() : check("no-part-twice") {}

  void look(const cluster& nodes, duration at) override {
    for (const auto& [who, bytes] : twice_.read(nodes))
      if (bytes > 0)
        complain(at, node_name(who) + " got " + std::to_string(static_cast<std::uint64_t>(bytes)) +
                       " bytes again");
    double all = 0;
    for (const auto& [who, bytes] : got_.read(nodes))
      all += bytes;
    checked(static_cast<std::size_t>(all), " bytes");
  }

private:
  sums twice_{"duplicate_bytes_total"};
  sums got_{"received_bytes_total"};
};

class spread_check final : public check {
public:
  spread_check() : check("many-sources") {}

  void look(const cluster& nodes, duration) override { sent_.read(nodes); }
  void judge(const final_state& end, duration at) override {
    double all = 0;
    std::pair<double, node_index> most{0, 0};
    for (const auto& [who, bytes] : sent_.read(end.nodes)) {
      all += bytes;
      most = std::max(most, {bytes, who});
    }
    const auto share = all > 0 ? static_cast<std::size_t>(100 * most.first / all) : 0;
    if (share > 50)
      complain(at, node_name(most.second) + " sent " + std::to_string(share) + " % of all parts");
    checked(share, " % of all parts came from one node", "at most ");
  }

private:
  sums sent_{"sent_bytes_total"};
};

class blame_check final : public check {
public:
  blame_check() : check("fair-blame") {}

  void saw(const observation& what) override {
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    if (const auto* told = event ? dynamic_cast<const blame_event*>(event->get()) : nullptr)
      blamed_.try_emplace(told->whom(), what.at, node_name(what.node) + " " + told->text());
  }
  void judge(const final_state& end, duration) override {
    for (node_index i = 0; i < end.nodes.size(); ++i)
      if (const auto one = blamed_.find(short_name(end.nodes.who().id(i)));
          one != blamed_.end() && !end.nodes.lies(i))
        complain(one->second.first, one->second.second + ", which is " + node_name(i));
    checked(end, blamed_.size(), " liars blamed");
  }

private:
  std::map<std::string, std::pair<duration, std::string>> blamed_; ///< the first time each
};

} // namespace

void add_files(service_tables& to) {
  to.workloads.push_back(files_kind());
  to.checks.insert(
    to.checks.end(),
    {
      {"whole-files", "no node has a whole file with other content, and each download ends with a whole file",
       new_check<whole_files_check>},
      {"no-part-twice", "no node gets a part of a file that it has already", new_check<once_check>, false},
      {"many-sources", "no node sends more than half of all parts of files", new_check<spread_check>, false},
      {"fair-payments",
       "no node owes for false parts, claims more than its peer has stored, or gives much without payment",
       new_payment_check, false},
      {"fair-blame", "no correct node is blamed for what it sends", new_check<blame_check>, false},
    });
  to.actors.insert(to.actors.end(), {"blocks", "blocks-peer", "cashier", "download", "files"});
  for (const auto& row : blocks::exchange_messages.rows)
    to.frames.push_back({row.type, row.name});
  add_file_liars(to);
}

} // namespace troupe::lab
