// SPDX-License-Identifier: BSD-3-Clause
#include "tools/process/service_manager.hpp"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe {
namespace {

std::string_view variable(const char* name) {
  const char* const text = std::getenv(name);
  return text ? text : "";
}

/// 0 if it is no number.
std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
  return failed == std::errc{} && end == text.data() + text.size() ? number : 0;
}

} // namespace

void tell_service_manager(std::string_view lines) {
  const auto path = variable("NOTIFY_SOCKET");
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof to.sun_path)
    return;
  path.copy(to.sun_path, path.size());
  if (path.front() == '@') // not in the file system
    to.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0)
    return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  // A manager that does not read must not block a running node. It can do without all messages but READY.
  const int flags = MSG_NOSIGNAL | (lines.starts_with("READY=1") ? 0 : MSG_DONTWAIT);
  static_cast<void>(
    ::sendto(socket, lines.data(), lines.size(), flags, reinterpret_cast<const sockaddr*>(&to), size));
  ::close(socket);
}

std::optional<duration> watchdog_limit() {
  const auto limit = number_in(variable("WATCHDOG_USEC"));
  const auto process = variable("WATCHDOG_PID"); // the variables may come from a parent that is the service
  if (limit == 0 || (!process.empty() && number_in(process) != static_cast<std::uint64_t>(::getpid())))
    return std::nullopt;
  return std::chrono::microseconds{limit};
}

} // namespace troupe
