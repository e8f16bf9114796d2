// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/store_wait.hpp"

#include "actors/durable/store/postgres_store.hpp"
#include "tools/process/machine_clock.hpp"

#include <fmt/format.h>

#include <utility>

namespace troupe::cli {

bool await_store(const std::string& url, const std::function<bool()>& is_stopped_soon,
                 const std::function<void(const std::string&)>& say) {
  constexpr std::chrono::seconds patience{20};
  constexpr int moments_max = 4;
  const auto until = std::chrono::steady_clock::now() + patience;
  std::string said;
  for (int moments = 1;
       const auto trouble = durable::why_postgres_is_away(url, std::make_shared<machine_clock>());
       moments = std::min(2 * moments, moments_max)) {
    if (std::exchange(said, trouble->text) != trouble->text)
      say(fmt::format("{} (waits for up to {} s)", said, patience.count()));
    for (int i = 0; i < moments; ++i)
      if (is_stopped_soon() || std::chrono::steady_clock::now() >= until)
        return false;
  }
  return true;
}

} // namespace troupe::cli
