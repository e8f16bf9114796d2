// SPDX-License-Identifier: BSD-3-Clause
// `troupe lab show`: serves the web page of a node with a result in place of a node.
#include "node/api/page_routes.hpp"
#include "tools/cli/commands.hpp"
#include "tools/lab/command/lab_commands.hpp"
#include "tools/lab/result/results_folder.hpp"
#include "transport/http/http_server.hpp"

#include <fmt/format.h>

#include <csignal>
#include <fstream>
#include <iostream>

namespace troupe::lab {
namespace {

/// Folders of earlier releases have only results.json, which the page can open, too.
expected<std::string, explained> page_data_in(const std::filesystem::path& folder) {
  if (const auto results = read_results(folder); !results)
    return unexpected(results.error());
  std::error_code error;
  const auto file =
    folder / (std::filesystem::exists(folder / "page.json", error) ? "page.json" : "results.json");
  const auto size = std::filesystem::file_size(file, error);
  if (error || size > results_bytes_max)
    return unexpected(
      explained{file.string() + ": " + (error ? error.message() : "it is too large for a result")});
  std::string text(size, '\0');
  if (!std::ifstream{file, std::ios::binary}.read(text.data(), static_cast<std::streamsize>(size)))
    return unexpected(explained{file.string() + ": it cannot be read"});
  return text;
}

} // namespace

int run(const show_command& options) {
  const auto data = page_data_in(options.folder);
  if (!data)
    return cli::usage_error("lab show", data.error().text);
  auto routes = page_routes();
  const auto serve = [&data](const http_request&, const http_reply& reply) { reply(json_response(*data)); };
  routes.push_back({{"/page.json", serve}, api_guard::host});
  sigset_t stop;
  sigemptyset(&stop);
  sigaddset(&stop, SIGINT);
  sigaddset(&stop, SIGTERM);
  ::pthread_sigmask(SIG_BLOCK, &stop, nullptr); // before the server's thread begins
  const std::string host = "127.0.0.1";
  const auto server =
    transport::http_server::listen(host, options.port, api_handler(std::move(routes), {host, ""}), {},
                                   std::make_shared<transport::http_counters>(), {.tells_users = true});
  if (!server) {
    cli::complain("lab show: " + server.error().text);
    return cli::exit_failed;
  }
  std::cout << fmt::format("open http://{}:{}/#/lab (Ctrl-C ends)", host, (*server)->port()) << std::endl;
  int received = 0;
  return ::sigwait(&stop, &received) == 0 ? cli::exit_ok : cli::exit_failed;
}

} // namespace troupe::lab
