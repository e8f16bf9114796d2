// SPDX-License-Identifier: BSD-3-Clause
// The files of a workload, and which nodes have them. Asks nodes to store and to download them, again and
// again until that has worked. Runs on the laboratory's thread; answers may come after the workload is gone.
#pragma once

#include "messages/codec/content_id.hpp"
#include "tools/lab/cluster/cluster.hpp"

#include <deque>
#include <memory>
#include <set>

namespace troupe::lab {

class shared_files : public std::enable_shared_from_this<shared_files> {
public:
  struct copy {
    std::uint64_t asked_in = 0;       ///< the life of the node that was asked and has not answered; 0: none
    duration again_at{};              ///< it is not asked earlier
    std::optional<duration> whole_at; ///< when it had the whole file for the first time
    std::uint64_t whole_in = 0;       ///< the latest life in which it had it
    std::string error;                ///< of the last attempt
  };
  struct file {
    std::string name;
    node_index by;                      ///< who puts it
    duration at;                        ///< when
    std::optional<duration> ready_at{}; ///< since then others can download it
    std::shared_ptr<const std::string> content;
    bool is_folder = false; ///< then the content is a pack
    std::uint64_t max_price = 0;
    std::optional<blocks::content_id> id{};
    std::set<std::uint64_t> told_liars = {}; ///< the lives of those that know its addresses
    std::map<node_index, copy> copies; ///< of all nodes that should have it, also of `by`
  };

  explicit shared_files(cluster& nodes) : nodes_(&nodes), at_(&nodes.at()) {}

  void add(file what) {
    all_.push_back(std::move(what));
    pursue();
  }
  const std::deque<file>& all() const { return all_; }
  /// Asks all nodes that lack a file and are not being asked.
  void pursue();
  /// From now on, nodes that have restarted since they got a file are asked again, so that losses are found.
  void confirm() { is_last_ = true; }
  bool has(node_index who, const copy& at) const {
    return at.whole_at && (!is_last_ || at.whole_in == life_of(who));
  }
  /// True if nobody can have the whole file, as disks were damaged.
  bool is_lost(const file& one) const;
  /// No node is asked any more.
  void close() { nodes_ = nullptr; }

private:
  struct outcome {
    std::string error;
    bool is_wrong = false; ///< the node has it and it is not what was put
  };

  std::uint64_t life_of(node_index who) const {
    return nodes_ && nodes_->up(who) ? nodes_->life(who)->roots().front() : 0;
  }
  void tell_liars(file& one);
  void put(std::size_t index);
  void get(std::size_t index, node_index who);
  void ended(std::size_t index, node_index who, std::uint64_t life, const outcome& how);
  std::function<void(outcome)> answer_for(std::size_t index, node_index who, std::uint64_t life);

  cluster* nodes_; ///< null after close()
  venue* at_;
  bool is_last_ = false;
  std::deque<file> all_;
};

} // namespace troupe::lab
