// SPDX-License-Identifier: BSD-3-Clause
// The users of a run. A workload puts requests on the agenda, receives the answers, and records them. Each
// kind has a class in the folder of its service.
#pragma once

#include "tools/lab/cluster/cluster.hpp"
#include "tools/lab/run/agenda.hpp"

#include <memory>
#include <vector>

namespace troupe::lab {

struct workload_options {
  const scenario* what = nullptr;
  cluster* nodes = nullptr;
  agenda* plan = nullptr;
  random_stream rng{0};
  duration load_from{};
  std::uint64_t seed = 0; ///< the seed of the whole run, from which `rng` is derived
};

class workload {
public:
  explicit workload(workload_options options) : options_(std::move(options)) {}
  virtual ~workload() = default;
  workload(const workload&) = delete;
  workload& operator=(const workload&) = delete;

  /// Puts the first request on the agenda.
  virtual void start() = 0;
  /// True once all requests were sent. Some answers may still be missing.
  virtual bool done() const = 0;
  /// Called in the quiet phase with the state of the correct nodes. Returns what is still missing, or an
  /// empty text. May repeat requests.
  virtual std::string missing(const std::map<node_index, node_status>& status) = 0;
  virtual void add_operations(std::vector<operation_record>&) const {}
  /// For workloads that send messages to many nodes.
  virtual std::optional<spread_record> spread() const { return std::nullopt; }

protected:
  duration now() const { return options_.nodes->at().now(); }
  /// Draws a correct node that is up, from `of` or from all nodes.
  std::optional<node_index> somebody(const std::vector<node_index>& of);
  /// A callback for any thread. It calls `then` on the laboratory's thread, unless the workload is gone.
  auto handed_over(auto then) const {
    return [at = &options_.nodes->at(), alive = std::weak_ptr{alive_}, then](auto... answer) {
      at->hand_over([=] {
        if (!alive.expired())
          then(answer...);
      });
    };
  }

  workload_options options_;

private:
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

/// `spec` must outlive the workload.
std::unique_ptr<workload> make_workload(const workload_spec& spec, workload_options options);

} // namespace troupe::lab
