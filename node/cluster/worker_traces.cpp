// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/worker_traces.hpp"

#include "actors/runtime/trace/active_trace.hpp"
#include "actors/trace/trace_interface.hpp"
#include "node/cluster/node_calls.hpp"

#include <boost/json.hpp>

namespace troupe::cluster {
namespace {

constexpr const char* trace_order = "trace";
constexpr std::chrono::seconds trace_patience{2};

/// For each worker in the status of a cluster, whether it is lost.
expected<std::map<std::string, bool>, explained> losses_in(const wire::ClusterAnswer& status) {
  if (const auto error = text_of(status.error()); !error.empty())
    return unexpected(explained{error});
  try {
    const auto content = boost::json::parse(text_of(status.text()));
    std::map<std::string, bool> losses;
    for (const auto& entry : content.at("workers").as_array())
      losses.emplace(entry.at("name").as_string().c_str(), entry.at("state").as_string() == "lost");
    return losses;
  } catch (const std::exception&) {
    return unexpected(explained{"the status of the cluster is malformed"});
  }
}

trace::worker_answer read_worker_answer(const std::string& name, const wire::ClusterAnswer& answer) {
  const auto error = text_of(answer.error());
  if (error.empty() && answer.data() != nullptr)
    return {name, bytes{answer.data()->begin(), answer.data()->end()}};
  return {name, unexpected(explained{error}), true};
}

} // namespace

flat<wire::ClusterCall> trace_call(const std::string& worker_name, const std::string& digits) {
  flatbuffers::FlatBufferBuilder builder;
  const auto order = wire::CreateClusterAdministerDirect(builder, trace_order, digits.c_str());
  return finished(builder,
                  wire::CreateClusterCallDirect(builder, worker_name.c_str(), nullptr,
                                                wire::ClusterRequest::ClusterAdminister, order.Union()));
}

bool asks_for_trace(const wire::ClusterCall& request) {
  const auto* const order = request.request_as_ClusterAdminister();
  return order != nullptr && order->order()->string_view() == trace_order;
}

/// One question to all other workers. All answers arrive in the caller's actor.
class worker_traces::collection : public std::enable_shared_from_this<collection> {
public:
  collection(std::shared_ptr<const worker_traces> owner, caller_handle caller, call_taker relay,
             std::function<void(trace::worker_answers)> done)
    : owner_(std::move(owner)), caller_(std::move(caller)), relay_(std::move(relay)), done_(std::move(done)) {
  }

  void start(const std::string& digits) {
    ask(order_call("status"), "the controller did not answer in time",
        [this, digits](const wire::ClusterAnswer& status) {
          auto losses = losses_in(status);
          if (!losses)
            return done_(unexpected(losses.error()));
          losses->erase(owner_->context_.name);
          worker_count_ = losses->size();
          for (const auto& [name, is_lost] : *losses)
            if (is_lost)
              collected_.push_back({name, unexpected(explained{"the cluster has lost this worker"})});
            else
              ask_worker(name, digits);
          end_if_complete();
        });
  }

private:
  void ask(const flat<wire::ClusterCall>& question, const char* if_silent,
           const std::function<void(const wire::ClusterAnswer&)>& take) {
    const trace_scope none{{}};
    const auto answered = [alive = shared_from_this(), take](const flat<wire::ClusterAnswer>& answer) {
      take(*(answer ? answer : call_failed("the answer was damaged")));
    };
    request_from<flat<wire::ClusterAnswer>>(
      caller_, relay_, trace_patience, question, answered,
      [answered, if_silent](const std::string&) { answered(call_failed(if_silent)); });
  }

  void ask_worker(const std::string& name, const std::string& digits) {
    ask(trace_call(name, digits), "it did not answer in time",
        [this, name, sent_ns = owner_->now_ns()](const wire::ClusterAnswer& answer) {
          auto& added = collected_.emplace_back(read_worker_answer(name, answer));
          added.sent_ns = sent_ns;
          added.received_ns = owner_->now_ns();
          end_if_complete();
        });
  }

  void end_if_complete() {
    if (collected_.size() == worker_count_)
      done_(std::move(collected_));
  }

  std::shared_ptr<const worker_traces> owner_;
  caller_handle caller_;
  call_taker relay_;
  std::function<void(trace::worker_answers)> done_;
  std::size_t worker_count_ = 0;
  std::vector<trace::worker_answer> collected_;
};

worker_traces::worker_traces(node_context context, std::shared_ptr<const trace_recorder> recorder,
                             std::string own_node)
  : context_(std::move(context)), recorder_(std::move(recorder)), own_node_(std::move(own_node)) {}

void worker_traces::serve(const service_host& host, const call_taker& relay) {
  const auto ask = [self = shared_from_this(), caller = host.links().caller, relay](
                     const std::string& digits, const std::function<void(trace::worker_answers)>& done) {
    if (self->admit(self->questions_))
      std::make_shared<collection>(self, caller, relay, done)->start(digits);
    else
      done(unexpected(explained{"too many questions about traces (try again in a second)"}));
  };
  trace::collect_from_workers(host, {context_.name, own_node_, ask});
}

flat<wire::ClusterAnswer> worker_traces::answer(const wire::ClusterCall& request) {
  const auto asked_ns = now_ns();
  if (!admit(answers_))
    return call_failed("it gets too many questions (try again in a second)");
  const auto prefix = trace::id_prefix::parse(text_of(request.request_as_ClusterAdminister()->trace()));
  if (!prefix)
    return call_failed("the question is not the id of a trace");
  auto own = trace::recorded_steps(*recorder_, *prefix);
  own.rename_node(own_node_, context_.name);
  own.asked_ns = asked_ns;
  own.answered_ns = now_ns();
  return call_succeeded({}, trace::encode(own));
}

std::uint64_t worker_traces::now_ns() const {
  return recorder_->anchor().to_unix_ns(context_.clock->now());
}

} // namespace troupe::cluster
