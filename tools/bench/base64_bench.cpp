// SPDX-License-Identifier: BSD-3-Clause
#include "tools/bench/base64_bench.hpp"

#include "actors/durable/http/json/table_json.hpp"
#include "messages/crypto/base64.hpp"
#include "tools/bench/samples.hpp"
#include "tools/process/child_process.hpp"

#include <boost/json.hpp>

#include <random>

namespace troupe::bench {
namespace {

constexpr std::size_t blob_bytes = 675'000;
constexpr int base64_rounds = 101;

constexpr auto python_base64 = R"(
import base64, json, statistics, sys, timeit
text = sys.stdin.read()
def read(): return base64.b64decode(json.loads(text)["data"])
def write(data=read()): return json.dumps({"data": base64.b64encode(data).decode()})
print(json.dumps([1e3 * statistics.median(timeit.repeat(f, number=1, repeat=int(sys.argv[1]))) for f in (read, write)]))
)";

double median_ms_of(const auto& work) {
  samples times;
  for (int round = 0; round < base64_rounds; ++round) {
    const auto begun = std::chrono::steady_clock::now();
    work();
    times.push_back(1'000 * seconds_since(begun));
  }
  return median(times);
}

} // namespace

void measure_base64(bool with_python, boost::json::object& figures) {
  bytes data(blob_bytes);
  std::ranges::generate(data, [random = std::mt19937{blob_bytes}]() mutable { return random() & 0xffU; });
  const auto text = boost::json::serialize(boost::json::object{{"data", base64_encoded(data)}});
  const auto blob = durable::find_table("troupe_counter.Blob").value();
  std::string body, written;
  figures["base64_read_ms"] = median_ms_of([&] { body = durable::table_from_text(blob, text).value(); });
  figures["base64_write_ms"] = median_ms_of([&] {
    written = boost::json::serialize(durable::table_to_json(blob, body, durable::json_form::base64).value());
  });
  if (written != text)
    throw std::runtime_error{"bytes have changed on their way through base64"};
  if (!with_python)
    return;
  const auto python = run({"python3", "-c", python_base64, std::to_string(base64_rounds)}, text);
  if (python.code != 0)
    throw std::runtime_error{"python3 has failed: " + python.output};
  const auto times = boost::json::parse(python.output);
  figures["python_read_ms"] = times.at(0);
  figures["python_write_ms"] = times.at(1);
}

} // namespace troupe::bench
