// SPDX-License-Identifier: BSD-3-Clause
// How workers ask each other for the steps of a trace, through the controller (docs/protocols/cluster.md,
// "Traces"). Thread-safe.
#pragma once

#include "actors/survey/rate_limit.hpp"
#include "node/cluster/cluster_routes.hpp"

#include <memory>
#include <mutex>

namespace troupe::cluster {

flat<wire::ClusterCall> trace_call(const std::string& worker_name, const std::string& digits);
bool asks_for_trace(const wire::ClusterCall& request);

class worker_traces : public std::enable_shared_from_this<worker_traces> {
public:
  using question_rate = survey::rate_limit<50>;
  using answer_rate = survey::rate_limit<100>;

  /// The steps of `own_node` get the name of `context`, which is that of the worker.
  worker_traces(node_context context, std::shared_ptr<const trace_recorder> recorder, std::string own_node);

  /// Lets a node of this process collect from the other workers.
  void serve(const service_host& host, const call_taker& relay);
  /// With the steps of the whole process. The request must ask for a trace.
  flat<wire::ClusterAnswer> answer(const wire::ClusterCall& request);

private:
  class collection;

  std::uint64_t now_ns() const;
  bool admit(auto& rate) {
    const std::scoped_lock lock{guard_};
    return rate.admit(context_.clock->now());
  }

  node_context context_;
  std::shared_ptr<const trace_recorder> recorder_;
  std::string own_node_;
  std::mutex guard_;
  question_rate questions_;
  answer_rate answers_;
};

} // namespace troupe::cluster
