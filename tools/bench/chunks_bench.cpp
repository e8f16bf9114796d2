// SPDX-License-Identifier: BSD-3-Clause
// `troupe bench chunks`: how fast chunks are hashed, stored, synchronised and retrieved. Crypto++ and dd do
// comparable work in the same call.
#include "actors/chunks/store/chunk_store.hpp"
#include "actors/store/folder_storage.hpp"
#include "actors/store/lmdb_record_store.hpp"
#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/hex.hpp"
#include "messages/coding/chunk_tree.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/random_stream.hpp"
#include "tools/bench/chunk_hops.hpp"
#include "tools/bench/chunk_nodes.hpp"
#include "tools/bench/disk_file.hpp"
#include "tools/bench/rivals.hpp"
#include "tools/cli/commands.hpp"
#include "tools/process/child_process.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <iostream>
#include <map>
#include <numeric>
#include <stdexcept>

namespace troupe::cli {
namespace {

namespace json = boost::json;

// ---- hashing

constexpr int hashing_rounds = 15;
constexpr std::size_t hashed_chunks = 2'000; // in each round

double us_per_chunk(chunks::hash_speed how, byte_view content) {
  const auto begun = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < hashed_chunks; ++i)
    static_cast<void>(chunks::address_with(how, content.size(), content));
  return 1e6 * bench::seconds_since(begun) / hashed_chunks;
}

json::object hashing_run(std::string_view system, double us) {
  return {{"system", system}, {"us_per_chunk", us}, {"mb_s", chunks::chunk_size / us}};
}

/// All take turns, so that changes in the machine's speed affect them alike.
json::array hashing(bool with_rival) {
  bytes content(chunks::chunk_size);
  std::iota(content.begin(), content.end(), std::uint8_t{0});
  const auto address = to_hex(chunks::address_of(content.size(), content));
  std::map<chunks::hash_speed, bench::samples> ours;
  bench::samples theirs;
  json::object told;
  for (int round = 0; round < hashing_rounds; ++round) {
    for (const auto how :
         {chunks::hash_speed::portable, chunks::hash_speed::avx2, chunks::hash_speed::avx512})
      if (how <= chunks::fastest())
        ours[how].push_back(us_per_chunk(how, content));
    if (!with_rival || told.contains("skipped"))
      continue;
    told = bench::cryptopp_rival(hashed_chunks);
    if (told.contains("skipped"))
      continue;
    if (told.at("address").as_string() != address)
      throw std::runtime_error{"Crypto++ calculates another address"};
    theirs.push_back(told.at("us_per_chunk").to_number<double>());
  }
  json::array made;
  for (const auto& [how, times] : ours) {
    auto run = hashing_run(name_of(how), bench::median(times));
    bench::samples ratios;
    for (std::size_t i = 0; i < theirs.size(); ++i)
      ratios.push_back(theirs[i] / times[i]);
    run["times_cryptopp"] = ratios.empty() ? json::value(nullptr) : json::value(bench::median(ratios));
    made.push_back(std::move(run));
  }
  if (told.contains("skipped"))
    made.push_back({{"system", "Crypto++"}, {"skipped", told.at("skipped")}});
  else if (with_rival)
    made.push_back(hashing_run("Crypto++", bench::median(theirs)));
  return made;
}

// ---- storing

constexpr std::size_t stored_together = 1'024;

template <class T>
T or_throw(expected<T, store::store_errc> how) {
  if (!how)
    throw std::runtime_error{fmt::format("chunks cannot be stored: {}", store::describe(how.error()))};
  if constexpr (!std::is_void_v<T>)
    return *std::move(how);
}

/// Stores `count` chunks, and syncs at the end. Their addresses are random, so no time is spent on hashing.
double storing_seconds(std::size_t count) {
  const temporary_directory folder;
  const std::filesystem::path at{folder.path()};
  std::filesystem::create_directories(at / "log");
  const auto self = key_pair::generate().id();
  const auto index = store::lmdb_record_store::make(at / "index", self)
                       .and_then([&] { return store::lmdb_record_store::open(at / "index", self); })
                       .value();
  const auto values =
    or_throw(store::value_store::open(std::make_shared<store::folder_storage>(at / "log"), index, {}));
  const auto into = or_throw(chunks::chunk_store::open(values.store, {}, true, 1));
  random_stream rng{count};
  constexpr auto chunk_bytes = chunks::span_size + chunks::chunk_size;
  bytes data(stored_together * chunk_bytes);
  rng.fill(data);
  std::vector<store::value_store::value> items;
  for (std::size_t i = 0; i < stored_together; ++i)
    items.push_back({{}, byte_view{data}.subspan(i * chunk_bytes, chunk_bytes)});
  const auto begun = std::chrono::steady_clock::now();
  for (std::size_t done = 0; done < count; done += stored_together) {
    for (auto& one : items)
      rng.fill(one.key);
    items.resize(std::min(stored_together, count - done));
    or_throw(into->put({items}));
  }
  or_throw(values.store->sync());
  return bench::seconds_since(begun);
}

// ---- moving

json::object waits_json(const bench::chunk_waits& from) {
  const auto at = [&](double per_cent) {
    return from.ms.empty() ? json::value(nullptr) : json::value(bench::percentile(from.ms, per_cent));
  };
  return {{"p50_ms", at(50)},
          {"p99_ms", at(99)},
          {"max_ms", at(100)},
          {"requests", from.ms.size()},
          {"failed", from.failed}};
}

void add_waits(bench::chunk_waits& to, const bench::chunk_waits& more) {
  to.ms.insert(to.ms.end(), more.ms.begin(), more.ms.end());
  to.failed += more.failed;
}

json::array sync_json(const std::vector<bench::sync_figures>& from, const json::array& hashing_runs) {
  const auto& fastest = hashing_runs.at(static_cast<std::size_t>(chunks::fastest()));
  const auto hashed_s = 1e6 / fastest.at("us_per_chunk").to_number<double>();
  json::array made;
  for (std::size_t i = 0; i < from.front().runs.size(); ++i) {
    bench::samples rates, deliveries;
    for (const auto& one : from) {
      rates.push_back(one.runs[i].chunks_s);
      deliveries.push_back(one.runs[i].deliveries);
    }
    made.push_back({{"sources", i + 1},
                    {"chunks_s", bench::median(rates)},
                    {"deliveries", bench::median(deliveries)},
                    {"share_of_hashing", bench::median(rates) / hashed_s}});
  }
  return made;
}

json::array retrieval(std::size_t nodes) {
  json::array made;
  for (const auto& [hops, times] : bench::retrieval_times(nodes))
    made.push_back({{"hops", hops},
                    {"requests", times.size()},
                    {"p50_us", bench::median(times)},
                    {"p99_us", bench::percentile(times, 99)}});
  return made;
}

json::object measure_chunks(const chunks_bench_options& options) {
  const temporary_directory folder;
  const auto file = folder.path() + "/file";
  const auto size = std::uint64_t{options.megabytes} << 20;
  json::object made{{"hashing", hashing(options.rivals)}};
  bench::make_file(file, size);
  bench::samples store, dd;
  std::vector<bench::sync_figures> synced;
  bench::chunk_waits idle, busy;
  for (unsigned i = 0; i < options.samples; ++i) {
    dd.push_back(bench::mb_s(size, bench::dd_seconds(file)));
    store.push_back(bench::mb_s(size, storing_seconds(size / chunks::chunk_size)));
    synced.push_back(bench::synchronise(file));
    add_waits(idle, synced.back().idle);
    add_waits(busy, synced.back().busy);
  }
  made["store_mb_s"] = bench::median(store);
  made["dd_mb_s"] = bench::median(dd);
  made["synchronisation"] = sync_json(synced, made.at("hashing").as_array());
  made["user_waits"] = json::object{{"idle", waits_json(idle)}, {"synchronising", waits_json(busy)}};
  made["retrieval"] = retrieval(options.nodes);
  return made;
}

// ---- the table

void print_hashing(const json::object& run) {
  std::cout << fmt::format("hashing, {:<24}", std::string{run.at("system").as_string()});
  if (const auto* why = run.if_contains("skipped"))
    return void(std::cout << "skipped: " << std::string{why->as_string()} << '\n');
  std::cout << fmt::format("{:8.0f} MB/s {:8.1f} us a chunk", run.at("mb_s").to_number<double>(),
                           run.at("us_per_chunk").to_number<double>());
  if (const auto* ratio = run.if_contains("times_cryptopp"); ratio && !ratio->is_null())
    std::cout << fmt::format(", {:.2f} times Crypto++", ratio->to_number<double>());
  std::cout << '\n';
}

void print_chunks(const json::object& all) {
  for (const auto& each : all.at("hashing").as_array())
    print_hashing(each.as_object());
  for (const auto& [name, label] :
       {std::pair{"store_mb_s", "storing, synced at the end"}, {"dd_mb_s", "dd, likewise"}})
    std::cout << fmt::format("{:<33}{:8.0f} MB/s\n", label, all.at(name).to_number<double>());
  for (const auto& each : all.at("synchronisation").as_array())
    std::cout << fmt::format(
      "{:<33}{:8.0f} chunks/s, each sent {:.3f} times, {:.2f} of what a core hashes\n",
      fmt::format("synchronisation, {} source(s)", each.at("sources").to_number<int>()),
      each.at("chunks_s").to_number<double>(), each.at("deliveries").to_number<double>(),
      each.at("share_of_hashing").to_number<double>());
  for (const auto& [name, of] : all.at("user_waits").as_object())
    if (of.at("p50_ms").is_number())
      std::cout << fmt::format("{:<33}{:8.1f} ms, p99 {:.1f} ms, at most {:.1f} ms, {} failed\n",
                               fmt::format("a user's request, {}", std::string{name}),
                               of.at("p50_ms").to_number<double>(), of.at("p99_ms").to_number<double>(),
                               of.at("max_ms").to_number<double>(), of.at("failed").to_number<int>());
  for (const auto& each : all.at("retrieval").as_array())
    std::cout << fmt::format("{:<33}{:8.0f} us, p99 {:.0f} us\n",
                             fmt::format("retrieval, {} hop(s)", each.at("hops").to_number<int>()),
                             each.at("p50_us").to_number<double>(), each.at("p99_us").to_number<double>());
}

} // namespace

int run_bench_chunks(const chunks_bench_options& options) {
  json::object all;
  try {
    all = measure_chunks(options);
  } catch (const std::exception& why) {
    complain(fmt::format("bench chunks: {}", why.what()));
    return exit_failed;
  }
  if (options.json)
    std::cout << json::serialize(all) << '\n';
  else
    print_chunks(all);
  return exit_ok;
}

} // namespace troupe::cli
