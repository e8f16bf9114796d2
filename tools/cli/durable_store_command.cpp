// SPDX-License-Identifier: BSD-3-Clause
// `durable backup` and `durable copy`, which open the stores themselves.
#include "tools/cli/durable_flags.hpp"

#include "actors/durable/store/embedded_store.hpp"
#include "actors/durable/store/postgres_store.hpp"
#include "actors/durable/store/store_copy.hpp"
#include "actors/store/data_directory.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include <iostream>

namespace troupe::cli {
namespace {

struct copy_clock final : node_clock {
  time_point now() const override { return time_point{std::chrono::steady_clock::now().time_since_epoch()}; }
  std::uint64_t wall_ms() const override {
    return static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                      std::chrono::milliseconds{1});
  }
};

struct opened_actor_store {
  std::optional<store::data_directory> directory; ///< holds the lock
  std::shared_ptr<durable::actor_store> records;
};

expected<opened_actor_store, explained> open_actor_store(const std::string& place, bool must_exist) {
  if (place.find_first_of(":=") != std::string::npos && !place.starts_with('/') &&
      !place.starts_with("./")) // also a mistyped URL
    return durable::open_postgres_store(place,
                                        [](const std::string& line) { complain("durable copy: " + line); })
      .map([](auto records) { return opened_actor_store{std::nullopt, std::move(records)}; });
  const auto folder = std::filesystem::path{place} / durable::embedded_store_folder;
  if (std::error_code ignored; must_exist && !std::filesystem::exists(folder, ignored))
    return unexpected(explained{"there are no durable actors in " + printable(place)});
  if (std::error_code ignored; std::filesystem::exists(folder.parent_path() / "cluster.json", ignored))
    return durable::open_shared_store(folder, std::make_shared<copy_clock>()).map([](auto records) {
      return opened_actor_store{std::nullopt, std::move(records)};
    });
  auto directory = store::data_directory::open(place);
  if (!directory)
    return unexpected(directory.error());
  return durable::open_embedded_store(folder, std::make_shared<copy_clock>()).map([&](auto records) {
    return opened_actor_store{*std::move(directory), std::move(records)};
  });
}

} // namespace

int run_durable_backup(const durable_options& options) {
  const auto folder = std::filesystem::path{options.data} / durable::embedded_store_folder;
  if (const auto copied = durable::copy_embedded_store(folder, options.copy); !copied)
    return fail("durable backup", copied.error().text);
  if (options.json)
    std::cout << boost::json::object{{"copy", mended_utf8(options.copy)}} << '\n';
  else
    std::cout << "copied to " << options.copy << '\n';
  return exit_ok;
}

int run_durable_copy(const durable_options& options) {
  const auto source = open_actor_store(options.data, true);
  const auto target = source ? open_actor_store(options.copy, false) : unexpected(source.error());
  if (!target)
    return fail("durable copy", target.error().text);
  const auto owner =
    fmt::format("copy-{}-{}", ::getpid(), std::chrono::system_clock::now().time_since_epoch().count());
  progress_line progress{options.json ? "" : "durable copy", 0};
  const auto actors = durable::copy_store(*source->records, *target->records, owner,
                                          [&](std::size_t size) { progress.add(size); });
  progress.end();
  if (!actors)
    return fail("durable copy", actors.error().text);
  if (options.json)
    std::cout << boost::json::object{{"actors", *actors}} << '\n';
  else
    std::cout << "actors copied: " << *actors << '\n';
  return exit_ok;
}

} // namespace troupe::cli
