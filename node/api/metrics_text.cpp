// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/metrics_text.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <algorithm>

namespace troupe {
namespace {

prometheus::ClientMetric client_metric(const metric& from) {
  prometheus::ClientMetric made;
  for (const auto& [name, value] : from.labels)
    made.label.push_back({name, value});
  if (from.what == metric::kind::counter)
    made.counter.value = from.value;
  else if (from.what == metric::kind::gauge)
    made.gauge.value = from.value;
  else
    made.histogram = {from.buckets.empty() ? 0 : from.buckets.back().second, from.value, {}};
  for (const auto& [bound, count] : from.buckets)
    made.histogram.bucket.push_back({count, bound});
  return made;
}

} // namespace

std::string metrics_text(const std::vector<metric>& all) {
  std::vector<prometheus::MetricFamily> families;
  for (const auto& each : all) {
    auto family =
      std::find_if(families.begin(), families.end(), [&](const auto& f) { return f.name == each.name; });
    if (family == families.end()) {
      prometheus::MetricFamily made;
      made.name = each.name;
      made.help = each.help;
      made.type = each.what == metric::kind::counter ? prometheus::MetricType::Counter
                  : each.what == metric::kind::gauge ? prometheus::MetricType::Gauge
                                                     : prometheus::MetricType::Histogram;
      family = families.insert(families.end(), std::move(made));
    }
    family->metric.push_back(client_metric(each));
  }
  return prometheus::TextSerializer{}.Serialize(families);
}

std::vector<metric> http_metrics(const transport::http_counters& server, const std::string& prefix,
                                 const std::string& port) {
  std::vector<metric> all{
    counter(prefix + "connections_total", "connections to " + port, server.connections),
    gauge(prefix + "connections_open", "connections to " + port + " now", server.connections_open),
    counter(prefix + "displaced_total", "connections closed because there were too many", server.displaced),
    counter(prefix + "requests_total", "requests to " + port, server.requests),
    counter(prefix + "slow_readers_total", "connections closed because the client took no bytes",
            server.slow_readers)};
  for (std::size_t status = 0; status < server.answers.size(); ++status)
    if (const auto count = server.answers[status].load(); count > 0)
      all.push_back({prefix + "answers_total",
                     "answers by status",
                     metric::kind::counter,
                     {{"status", std::to_string(status)}},
                     static_cast<double>(count)});
  return all;
}

} // namespace troupe
