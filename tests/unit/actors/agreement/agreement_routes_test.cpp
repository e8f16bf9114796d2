// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/routes_interface.hpp"

#include <catch2/catch.hpp>

namespace agreement_routes_test {

std::string status_after(const std::string& error) {
  const auto response = troupe::agreement::failed_command_response(error);
  return std::to_string(response.status) + (response.headers.empty() ? "" : " " + response.headers[0].first);
}

TEST_CASE("agreement routes: only a command that cannot happen is to be repeated", "[unit][api]") {
  CHECK(status_after("BadArgument") == "400");
  CHECK(status_after("InsufficientFunds") == "409");
  CHECK(status_after("NoGroup") == "409");
  CHECK(status_after("Overloaded") == "503 Retry-After");
  CHECK(status_after("SourceAlreadyHasPendingMsg") == "503 Retry-After");
  CHECK(status_after("StoreFailed") == "503");
  CHECK(status_after("restarting") == "503");
  CHECK(status_after("the supervisor has given up: more than 3 restarts in 5 s") == "503");
  CHECK(status_after("no answer in time") == "503");
}

} // namespace agreement_routes_test
