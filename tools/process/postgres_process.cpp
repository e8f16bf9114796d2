// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/postgres_process.hpp"

#include "messages/crypto/random.hpp"
#include "postgres_server_script.hpp"

#include <fmt/format.h>

#include <csignal>
#include <filesystem>

#include <netinet/in.h>
#include <sys/socket.h>

namespace troupe {
namespace {

/// Binds the socket to a free port of loopback, and returns that port. Only a server that asks for this very
/// port can still have it.
std::uint16_t reserve_port(const store::unique_fd& socket) {
  const int yes = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  auto* const general = reinterpret_cast<sockaddr*>(&address);
  if (::bind(socket.get(), general, size) != 0 || ::getsockname(socket.get(), general, &size) != 0)
    throw std::runtime_error{"there is no free port for PostgreSQL"};
  return ntohs(address.sin_port);
}

} // namespace

postgres_process::postgres_process()
  : password_(fmt::format("{:016x}{:016x}", seed_from_system(), seed_from_system())),
    reservation_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)), port_(reserve_port(reservation_)) {
  start();
}

std::string postgres_process::programs() {
  std::string newest;
  std::error_code none;
  for (const auto& version : std::filesystem::directory_iterator{"/usr/lib/postgresql", none})
    if (std::filesystem::exists(version.path() / "bin/postgres", none))
      newest = std::max(newest, (version.path() / "bin").string());
  return newest;
}

void postgres_process::start() {
  if (server_)
    return;
  // Nobody reads its output later, so it only logs its start.
  auto& server =
    server_.emplace(std::vector<std::string>{"bash", "-c", postgres_server_script, "postgres_server",
                                             folder_.path() + "/server", "-c", "listen_addresses=127.0.0.1",
                                             "-p", std::to_string(port_), "-c", "log_checkpoints=off", "-c",
                                             "log_min_error_statement=panic"},
                    process_options{.environment = {{"PGPASSWORD", password_}}, .directory = {}});
  if (!server.read_until("ready to accept connections", child_process::seconds{120}))
    throw std::runtime_error{"PostgreSQL does not start (is the package postgresql installed?): " +
                             server.output()};
}

void postgres_process::crash() {
  if (!server_)
    return;
  server_->signal(SIGQUIT);
  server_->wait();
  server_.reset();
}

std::string postgres_process::url(std::uint16_t through) const {
  return fmt::format("postgresql://postgres:{}@127.0.0.1:{}/postgres", password_,
                     through == 0 ? port_ : through);
}

} // namespace troupe
