// SPDX-License-Identifier: BSD-3-Clause
// Two ends of a socket in one process.
#include "tools/process/child_process.hpp"
#include "transport/tls/cluster_authority.hpp"
#include "transport/tls/cluster_socket.hpp"

#include <catch2/catch.hpp>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace cluster_socket_test {

using namespace troupe;
using namespace troupe::transport::tls;

struct end {
  std::unique_ptr<cluster_socket> socket;
  bool works = true;
  std::string received = {};

  void read() {
    std::array<std::uint8_t, 4096> room{};
    std::size_t done = 0;
    works = works && socket->read(room, done);
    received.append(reinterpret_cast<const char*>(room.data()), done);
  }
  void write(std::string_view text) {
    std::size_t done = 0;
    works = works && socket->write(as_bytes(text), done);
  }
};

struct pair_of_ends {
  int descriptors[2];
  end dialler, listener;

  pair_of_ends(std::shared_ptr<const cluster_credentials> dials,
               std::shared_ptr<const cluster_credentials> listens) {
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, descriptors) == 0);
    dialler.socket = std::make_unique<cluster_socket>(std::move(dials), descriptors[0], false);
    listener.socket = std::make_unique<cluster_socket>(std::move(listens), descriptors[1], true);
  }
  ~pair_of_ends() {
    ::close(descriptors[0]);
    ::close(descriptors[1]);
  }
  void run() {
    for (int i = 0; i < 10; ++i) {
      dialler.read();
      listener.read();
    }
  }
};

struct certificates {
  temporary_directory at;
  explicit certificates(const std::string& cluster = "c1") {
    REQUIRE(make_cluster_authority(at.path(), cluster));
    for (const auto* name : {"controller", "worker-1"})
      REQUIRE(issue_cluster_certificate(at.path(), name));
  }
  auto of(const std::string& name, const std::string& accepts) const {
    auto loaded =
      cluster_credentials::load(at.path(), name, [accepts](std::string_view who) { return who == accepts; });
    REQUIRE(loaded);
    return *loaded;
  }
};

TEST_CASE("cluster: two processes of one cluster can talk", "[unit][tls][cluster]") {
  const certificates all;
  pair_of_ends ends{all.of("worker-1", "controller"), all.of("controller", "worker-1")};
  ends.dialler.write("written before the handshake");
  ends.run();
  REQUIRE(ends.listener.received == "written before the handshake");
  ends.listener.write("an answer");
  ends.run();
  REQUIRE(ends.dialler.received == "an answer");
  REQUIRE((ends.dialler.socket->is_secure() && ends.listener.socket->is_secure()));
  REQUIRE(all.of("worker-1", "")->cluster() == "c1");
}

TEST_CASE("cluster: certificates of another cluster, name or time are refused", "[unit][tls][cluster]") {
  const certificates all;
  const certificates others;
  const auto refused = [&](const auto& dials) {
    pair_of_ends ends{dials, all.of("controller", "worker-1")};
    ends.dialler.write("a secret");
    ends.run();
    CHECK_FALSE(ends.listener.works);
    CHECK(ends.listener.received.empty());
    CHECK_FALSE(ends.listener.socket->is_secure());
    return ends.listener.socket->why();
  };
  CHECK(refused(all.of("controller", "controller")) == "it has the certificate of 'controller'");
  CHECK_FALSE(refused(others.of("worker-1", "controller")).empty());
  REQUIRE(issue_cluster_certificate(all.at.path(), "old", std::chrono::seconds{-1}));
  CHECK(refused(all.of("old", "controller")) == "certificate verify failed (certificate has expired)");
}

TEST_CASE("cluster: renewed certificates are used without a restart, and fit the old ones",
          "[unit][tls][cluster]") {
  const certificates all;
  REQUIRE(renew_cluster_certificate(all.at.path(), "worker-1", -std::chrono::hours{1}));
  std::filesystem::last_write_time(all.at.path() + "/worker-1.pem",
                                   {}); // the next one may come within a tick
  const auto worker = all.of("worker-1", "controller");
  const temporary_directory elsewhere;
  std::filesystem::copy(all.at.path(), elsewhere.path());
  const auto controller =
    cluster_credentials::load(elsewhere.path(), "controller", [](std::string_view) { return true; }).value();
  const auto connects = [&] {
    pair_of_ends ends{worker, controller};
    ends.run();
    return ends.listener.socket->is_secure();
  };
  REQUIRE_FALSE(connects());
  const auto ended = worker->valid_until();
  for (const auto* name : {"authority", "worker-1"})
    REQUIRE(renew_cluster_certificate(all.at.path(), name));
  REQUIRE(connects());
  REQUIRE(worker->valid_until() > ended + std::chrono::days{3'000});
}

TEST_CASE("cluster: the side that connects checks the name, too", "[unit][tls][cluster]") {
  const certificates all;
  pair_of_ends ends{all.of("worker-1", "controller"), all.of("worker-1", "worker-1")};
  ends.dialler.write("a secret");
  ends.run();
  REQUIRE_FALSE(ends.dialler.works);
  REQUIRE(ends.listener.received.empty());
}

TEST_CASE("cluster: what is no TLS is refused, and what waits for the handshake is limited",
          "[unit][tls][cluster]") {
  const certificates all;
  pair_of_ends ends{all.of("worker-1", "controller"), all.of("controller", "worker-1")};
  REQUIRE(::write(ends.descriptors[0], "GET / HTTP/1.1\r\n\r\n", 18) == 18);
  ends.listener.read();
  REQUIRE_FALSE(ends.listener.works);
  ends.dialler.write(std::string(cluster_socket::early_bytes_max, 'x'));
  REQUIRE(ends.dialler.works);
  ends.dialler.write("x");
  REQUIRE_FALSE(ends.dialler.works);
}

TEST_CASE("cluster: certificates are never overwritten, and keys are private", "[unit][tls][cluster]") {
  const certificates all;
  REQUIRE_FALSE(issue_cluster_certificate(all.at.path(), "worker-1"));
  REQUIRE_FALSE(make_cluster_authority(all.at.path(), "c2"));
  const auto mode = std::filesystem::status(all.at.path() + "/worker-1.key").permissions();
  REQUIRE(mode == (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
  REQUIRE_FALSE(cluster_credentials::load(all.at.path(), "worker-7", nullptr));
}

} // namespace cluster_socket_test
