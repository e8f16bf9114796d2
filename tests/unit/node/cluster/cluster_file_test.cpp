// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/controller.hpp"
#include "tools/process/child_process.hpp"
#include "transport/tls/cluster_socket.hpp"

#include <catch2/catch.hpp>

#include <filesystem>

namespace cluster_file_test {

using namespace troupe;
using namespace troupe::cluster;
namespace fs = std::filesystem;

TEST_CASE("cluster: init goes on where an earlier one was interrupted", "[unit][cluster]") {
  const std::vector<std::string> in_order{"certificates/authority.key",
                                          "certificates/authority.pem",
                                          "certificates/controller.key",
                                          "certificates/controller.pem",
                                          "certificates/service.key",
                                          "certificates/service.pem",
                                          "cluster.json",
                                          "certificates/worker-1.key",
                                          "certificates/worker-1.pem"};
  const temporary_directory whole;
  REQUIRE(make_cluster(whole.path(), 2, 1));
  for (std::size_t made = 0; made <= in_order.size(); ++made) {
    const temporary_directory part;
    fs::create_directory(part.path() + "/certificates");
    for (std::size_t i = 0; i < made; ++i)
      fs::copy(fs::path{whole.path()} / in_order[i], fs::path{part.path()} / in_order[i]);
    INFO(made << " files were there");
    REQUIRE(make_cluster(part.path(), 2, 1));
    const auto file = read_cluster_file(part.path());
    REQUIRE(file);
    for (const auto* name : {"controller", "service", "worker-1"}) {
      const auto loaded =
        transport::tls::cluster_credentials::load(part.path() + "/certificates", name, nullptr);
      REQUIRE(loaded); // the certificate fits the key
      REQUIRE((*loaded)->cluster() == file->id);
    }
  }
}

TEST_CASE("cluster: init adds nodes and never removes one", "[unit][cluster]") {
  const temporary_directory folder;
  REQUIRE(make_cluster(folder.path(), 2, 0));
  const auto before = read_cluster_file(folder.path()).value();
  REQUIRE(make_cluster(folder.path(), 3, 0));
  REQUIRE(make_cluster(folder.path(), 1, 0));
  const auto after = read_cluster_file(folder.path()).value();
  REQUIRE(after.id == before.id);
  REQUIRE(after.nodes == std::vector<std::string>{"node-1", "node-2", "node-3"});
}

TEST_CASE("cluster: the folder remembers which workers are drained", "[unit][cluster]") {
  const temporary_directory folder;
  REQUIRE(read_drained(folder.path()).empty());
  for (const auto* name : {"worker-1", "worker-2", "worker-2"})
    REQUIRE(write_drained(folder.path(), name, true));
  REQUIRE(write_drained(folder.path(), "worker-1", false));
  REQUIRE(write_drained(folder.path(), "worker-7", false));
  REQUIRE(read_drained(folder.path()) == std::set<std::string>{"worker-2"});
}

} // namespace cluster_file_test
