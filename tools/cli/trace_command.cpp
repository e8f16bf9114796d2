// SPDX-License-Identifier: BSD-3-Clause
// `troupe trace`: the traces of a running node.
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>

namespace troupe::cli {

namespace json = boost::json;

int run_trace_list(const trace_command_options& options) {
  const auto body = ask_node(options, "GET", "/trace",
                             {{"limit", std::to_string(options.limit)}, {"search", options.search}});
  return print_answer("trace", body, options.json, [&options](const json::object& answer) {
    const auto& traces = answer.at("traces").as_array();
    for (const auto& each : traces) {
      const auto& one = each.as_object();
      const auto steps = one.at("spans").to_number<std::int64_t>();
      const auto id = text_in(one, "id");
      const bool is_padded = id.starts_with("000000000000"); // as are all ids of 64 bits
      std::cout << fmt::format("{}  {:>9} us  {:>5} {}  {}  {}{}\n", is_padded ? id : id.substr(0, 12),
                               one.at("us").to_number<std::int64_t>(), steps, steps == 1 ? "step " : "steps",
                               text_in(one, "node"), text_in(one, "name"),
                               one.at("failed").as_bool() ? "  failed" : "");
    }
    if (traces.empty())
      std::cout << (options.search.empty() ? "no traces yet: type a command such as `peers` into the node\n"
                                           : "no trace has that text\n");
  });
}

int run_trace_show(const trace_command_options& options) {
  const auto body =
    ask_node(options, "GET", "/trace/" + options.id, {{"local", options.local ? "true" : "false"}});
  return print_answer("trace", body, options.json, [](const json::object& answer) {
    const auto print = [](const json::value& lines) {
      for (const auto& line : lines.as_array())
        std::cout << printable({line.as_string().data(), line.as_string().size()}) << "\n";
    };
    print(answer.at("story"));
    print(answer.at("notes"));
  });
}

int run_trace_dump(const trace_command_options& options) {
  return print_answer("trace", ask_node(options, "POST", "/trace/dump"), options.json,
                      [](const json::object& answer) { std::cout << text_in(answer, "file") << "\n"; });
}

int run_trace_export(const trace_command_options& options) {
  const auto body =
    ask_node(options, "GET", "/trace/export",
             {{"format", options.format}, {"id", options.id}, {"local", options.local ? "true" : "false"}});
  const auto warn = [](const json::object& answer) {
    if (const auto* missing = answer.if_contains("missing"))
      for (const auto& entry : missing->as_array())
        complain(fmt::format("trace: missing: {}: {}", text_in(entry.as_object(), "node"),
                             text_in(entry.as_object(), "why")));
  };
  if (body && !options.id.empty() && print_answer("trace", body, false, warn) != exit_ok)
    return exit_failed;
  if (options.output.empty() || !body)
    return print_answer("trace", body, true, [](const json::object&) {});
  errno = 0;
  std::ofstream file{options.output, std::ios::binary};
  file << *body;
  file.close();
  if (file)
    return exit_ok;
  complain(fmt::format("trace: cannot write {}: {}", options.output, std::strerror(errno)));
  return exit_failed;
}

} // namespace troupe::cli
