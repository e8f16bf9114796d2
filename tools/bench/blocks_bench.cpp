// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench blocks`: files between node processes on loopback, and to and from the disk. libtorrent
// transfers the same file in the same call.
#include "tools/bench/disk_file.hpp"
#include "tools/bench/file_nodes.hpp"
#include "tools/bench/raw_tls.hpp"
#include "tools/bench/rivals.hpp"
#include "tools/bench/samples.hpp"
#include "tools/cli/commands.hpp"
#include "tools/process/child_process.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iostream>

#include <unistd.h>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr std::size_t swarm_leechers = 10;

class blocks_bench {
public:
  explicit blocks_bench(const blocks_bench_options& options)
    : options_(options), large_(folder_.path() + "/large"), small_(folder_.path() + "/small") {}

  json::object run() {
    bench::make_file(large_, file_bytes_);
    bench::make_file(small_, file_bytes_ / 4);
    json::object made;
    json::array runs;
    for (const auto& [leechers, file] : {std::pair{std::size_t{1}, large_}, {swarm_leechers, small_}}) {
      runs.push_back(ours(leechers, file));
      if (options_.rivals)
        runs.push_back(libtorrent(leechers, file));
    }
    made["runs"] = std::move(runs);
    disk(made);
    bench::samples raw;
    for (unsigned i = 0; i < options_.samples; ++i)
      if (const auto rate = bench::raw_tls_stream_mb_s(file_bytes_))
        raw.push_back(*rate);
    made["raw_tls_mb_s"] = raw.empty() ? json::value(nullptr) : json::value(bench::median(raw));
    return made;
  }

private:
  /// The median run.
  template <class Run>
  json::object median_of(Run run) const {
    std::vector<json::object> all;
    for (unsigned i = 0; i < options_.samples; ++i)
      all.push_back(run());
    std::ranges::sort(all, {}, [](const json::object& one) {
      const auto* rate = one.if_contains("mb_s");
      return rate ? rate->to_number<double>() : 0;
    });
    return all[all.size() / 2];
  }

  json::object ours(std::size_t leechers, const std::string& file) const {
    return median_of([&] {
      const auto result = bench::transfer_file(file, leechers);
      return json::object{{"system", "troupe"},
                          {"seeders", 1},
                          {"leechers", leechers},
                          {"bytes", result.bytes},
                          {"mb_s", bench::mb_s(result.bytes * leechers, result.seconds)},
                          {"duplicates", result.duplicates},
                          {"control_ratio", result.control_ratio},
                          {"rss_mb", result.rss_mb}};
    });
  }

  json::object libtorrent(std::size_t leechers, const std::string& file) const {
    return median_of([&] {
      const temporary_directory target;
      auto told = bench::libtorrent_rival(file, leechers, target.path());
      json::object made{{"system", "libtorrent"},
                        {"seeders", 1},
                        {"leechers", leechers},
                        {"bytes", std::filesystem::file_size(file)}};
      for (const auto& [name, value] : told)
        made[name] = value;
      if (!told.contains("skipped"))
        made["control_ratio"] = nullptr; // it does not tell
      return made;
    });
  }

  void disk(json::object& to) const {
    bench::samples put, dd, get;
    for (unsigned i = 0; i < options_.samples; ++i) {
      dd.push_back(bench::mb_s(file_bytes_, bench::dd_seconds(large_)));
      const auto one = bench::put_and_read(large_);
      put.push_back(bench::mb_s(file_bytes_, one.put_seconds));
      get.push_back(bench::mb_s(file_bytes_, one.read_seconds));
    }
    to["put_mb_s"] = bench::median(put);
    to["dd_mb_s"] = bench::median(dd);
    to["get_local_mb_s"] = bench::median(get);
  }

  const blocks_bench_options& options_;
  const std::uint64_t file_bytes_ = std::uint64_t{options_.megabytes} << 20;
  const temporary_directory folder_;
  const std::string large_;
  const std::string small_;
};

void print(const json::object& all) {
  std::cout << "system      seeders  leechers       MB/s  duplicates  control  memory\n";
  for (const auto& each : all.at("runs").as_array()) {
    const auto& run = each.as_object();
    const auto head = fmt::format("{:<12}{:>7}{:>10}", std::string{run.at("system").as_string()},
                                  run.at("seeders").to_number<int>(), run.at("leechers").to_number<int>());
    if (const auto* why = run.if_contains("skipped")) {
      std::cout << head << "  skipped: " << std::string{why->as_string()} << '\n';
      continue;
    }
    const auto& control = run.at("control_ratio");
    std::cout << fmt::format(
      "{}{:>11.0f}{:>11.2f}%{:>9}{:>5.0f} MB\n", head, run.at("mb_s").to_number<double>(),
      100 * run.at("duplicates").to_number<double>(),
      control.is_null() ? "" : fmt::format("{:.2f}%", 100 * control.to_number<double>()),
      run.at("rss_mb").to_number<double>());
  }
  for (const auto& [name, label] : {std::pair{"put_mb_s", "put, synced at the end"},
                                    {"dd_mb_s", "dd, likewise"},
                                    {"get_local_mb_s", "get a local file"},
                                    {"raw_tls_mb_s", "raw TLS"}})
    if (!all.at(name).is_null())
      std::cout << fmt::format("{:<24}{:>6.0f} MB/s\n", label, all.at(name).to_number<double>());
}

} // namespace

int run_bench_blocks(const blocks_bench_options& options) {
  json::object all;
  try {
    all = blocks_bench{options}.run();
  } catch (const std::exception& why) {
    complain(fmt::format("bench blocks: {}", why.what()));
    return exit_failed;
  }
  if (options.json)
    std::cout << json::serialize(all) << '\n';
  else
    print(all);
  return exit_ok;
}

} // namespace troupe::cli
