// SPDX-License-Identifier: BSD-3-Clause
// A store of durable actors of any type, in a folder of its own.
#pragma once

#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/memory_store.hpp"
#include "actors/durable/store/postgres_connection.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "actors/durable/store/records.hpp"
#include "tools/lab/services/durable/actor_database.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/source_tree.hpp"

#include <catch2/catch.hpp>

#include <csignal>
#include <fstream>

namespace actor_store_test {

using namespace troupe;
using namespace troupe::durable;
using namespace std::chrono_literals;

struct hand_clock final : node_clock {
  time_point at{};
  time_point now() const override { return at; }
  std::uint64_t wall_ms() const override { return static_cast<std::uint64_t>(at.time_since_epoch() / 1ms); }
};

struct postgres_server {
  explicit postgres_server(const std::string& folder)
    : url("postgresql://postgres@/postgres?host=" + folder),
      process({in_source_tree("tools/process/postgres_server"), folder}) {
    const auto is_ready = process.read_until("ready to accept connections", 120s).has_value();
    INFO(process.output());
    REQUIRE(is_ready);
  }
  ~postgres_server() {
    process.signal(SIGQUIT);
    process.wait();
  }
  postgres_connection connect() const {
    return postgres_connection::to(url, std::make_shared<hand_clock>()).value();
  }

  std::string url;
  child_process process;
};

struct store_scene {
  explicit store_scene(std::string_view type = "embedded") {
    if (type == "embedded")
      store = open(folder).value();
    else if (type == "shared")
      store = open_shared_store(folder, clock).value();
    else if (type == "postgres")
      store = open_postgres_store(server.emplace(folder).url, clock, [](const auto&) {}).value();
    else if (type == "memory")
      store = std::make_shared<memory_store>(clock);
    else
      store = std::make_shared<lab::actor_database>(clock)->connect(std::make_shared<lab::disk>(), 0,
                                                                    random_stream{1});
  }

  expected<std::shared_ptr<actor_store>, explained> open(const std::filesystem::path& at) const {
    return open_embedded_store(at, clock, [lines = log](const std::string& line) { *lines += line + "\n"; });
  }
  void pass(std::chrono::seconds time) const {
    clock->at += time;
    const auto sql =
      "UPDATE troupe_leases SET expires = expires - interval '" + std::to_string(time.count()) + " s'";
    if (server)
      REQUIRE(server->connect().run_script(sql.c_str()));
  }
  claim_result claim(const std::string& owner, shard_id shard = 1) const {
    return store->claim(owner, std::array{lease_of(shard)}, 3min).value().at(0);
  }
  bool renew(std::uint64_t epoch) const {
    return store->renew(std::array{lease{lease_of(1), epoch}}, 3min).value().at(0);
  }
  commit_outcome commit(std::uint64_t epoch, record_changes changes = {}) const {
    return store->commit(std::array{shard_commit{1, epoch, std::move(changes)}}).at(0);
  }
  std::optional<std::string> load(const std::string& key, shard_id shard = 1) const {
    return store->load(shard, std::array{key}).value().at(0);
  }
  void reopen(const std::filesystem::path& at) {
    store = nullptr;
    store = open(at).value();
  }
  /// Goes on with the files as kill -9 would leave them.
  void kill() {
    const auto left = folder.string() + "-killed";
    // A flush or a compaction may change the files meanwhile.
    for (auto before = file_sizes();; before = file_sizes()) {
      std::error_code failed;
      std::filesystem::remove_all(left);
      std::filesystem::copy(folder, left, failed);
      if (!failed && before == file_sizes())
        break;
    }
    store = nullptr;
    folder = left;
  }
  std::map<std::string, std::uintmax_t> file_sizes() const {
    std::map<std::string, std::uintmax_t> sizes;
    for (std::error_code gone; const auto& each : std::filesystem::directory_iterator{folder})
      sizes[each.path().filename()] = each.file_size(gone);
    return sizes;
  }
  /// Returns the name of the last file that has this text in its name.
  std::string file_with(std::string_view text) const {
    std::string found;
    for (const auto& [name, size] : file_sizes())
      found = name.find(text) != std::string::npos ? name : found;
    return found;
  }
  /// Flips the lowest bit in the first byte of `text`.
  void damage(const std::string& name, std::string_view text) const {
    std::fstream file{folder / name, std::ios::in | std::ios::out | std::ios::binary};
    const std::string content{std::istreambuf_iterator<char>{file}, {}};
    REQUIRE(content.find(text) != std::string::npos);
    file.seekp(static_cast<std::streamoff>(content.find(text)))
      .put(static_cast<char>(text.front() ^ 1))
      .flush();
  }
  std::string refusal() {
    store = nullptr;
    const auto opened = open(folder);
    return opened ? "" : opened.error().text;
  }

  temporary_directory data;
  std::filesystem::path folder = data.path() + "/durable";
  std::shared_ptr<hand_clock> clock = std::make_shared<hand_clock>();
  std::shared_ptr<std::string> log = std::make_shared<std::string>();
  std::optional<postgres_server> server;
  std::shared_ptr<actor_store> store;
};

} // namespace actor_store_test
