// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/cluster_routes.hpp"

#include "node/cluster/node_calls.hpp"

namespace troupe::cluster {
namespace {

constexpr std::chrono::seconds order_limit{8}; // the server ends a request after 10 s

http_response response_with(const flat<wire::ClusterAnswer>& answer) {
  if (!answer)
    return http_error(503, "the answer of the controller was damaged");
  if (const auto error = text_of(answer->error()); !error.empty())
    return http_error(answer->failure() == wire::ClusterFailure::command ? 404 : 503, error);
  return json_response(text_of(answer->text()));
}

} // namespace

std::vector<api_route> cluster_routes(const caller_handle& caller, const call_taker& controller) {
  const auto serve = [&](const std::string& order) -> http_handler {
    return [=](const http_request& request, const http_reply& reply) {
      request_from<flat<wire::ClusterAnswer>>(
        caller, controller, order_limit, order_call(order, std::string{request.last_segment()}),
        [reply](const flat<wire::ClusterAnswer>& answer) { reply(response_with(answer)); },
        [reply](const std::string&) { reply(http_error(503, "the controller does not answer")); });
    };
  };
  const std::string base = "/api/v1/cluster";
  std::vector<api_route> routes{{base, serve("status")},
                                {base + "/balance", serve("balance"), "POST"},
                                {base + "/upgrade", serve("upgrade"), "POST"},
                                {base + "/end", serve("end"), "POST"}};
  for (const std::string order : {"drain", "resume", "kill", "add", "remove"})
    routes.push_back({base + "/" + order + "/*", serve(order), "POST"});
  return routes;
}

} // namespace troupe::cluster
