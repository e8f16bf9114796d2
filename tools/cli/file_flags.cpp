// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/file_flags.hpp"

#include "tools/cli/commands.hpp"

#include <CLI/CLI.hpp>

#include <memory>

namespace troupe::cli {

void add_api_options(CLI::App& command, api_options& to) {
  command.add_option("--api", to.api, "address of the node's HTTP API")
    ->type_name("HOST:PORT")
    ->capture_default_str();
  command.add_option("--token", to.token, "the node's api_token")->type_name("TOKEN");
}

std::string refuse_path(const std::string& value) {
  if (value.empty())
    return "is empty (is a shell variable unset?)";
  return value.find('/') == std::string::npos ? std::string{} : "cannot have a /";
}

void add_files(CLI::App& app, std::function<int()>& chosen) {
  const auto add = [&](const char* name, const char* help, int (*run)(const file_options&)) {
    auto options = std::make_shared<file_options>();
    auto* command = app.add_subcommand(name, help);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return std::pair{command, options};
  };
  const auto add_address = [](const auto& to, const char* help) {
    to.first->add_option("address", to.second->cid, help)
      ->required()
      ->type_name("ADDRESS")
      ->check(refuse_path);
  };
  const auto put = add("put", "store a file on a running node, and print its address", run_put);
  put.first->add_option("file", put.second->file, "default or -: standard input")->type_name("FILE");
  auto* const name =
    put.first->add_option("--name", put.second->name, "another name for the file")->type_name("NAME");
  auto* const type =
    put.first->add_option("--type", put.second->type, "its MIME type, such as text/plain")->type_name("TYPE");
  auto* const overlay =
    put.first
      ->add_flag("--overlay", put.second->in_overlay,
                 "let the nodes of the overlay store it: it stays when this node is gone, and has no name")
      ->excludes(name)
      ->excludes(type);
  put.first->add_flag("--pin", put.second->pin, "always keep a copy on this node, too")->needs(overlay);
  const auto get = add("get", "get a file from a running node, which downloads it if necessary", run_get);
  const auto* const any_address = "zDv.., or 64 hexadecimal digits if it was put into the overlay";
  add_address(get, any_address);
  get.first->add_option("--offset", get.second->offset, "skip so many bytes")->type_name("BYTES");
  get.first->add_option("--length", get.second->length, "get at most so many bytes")->type_name("BYTES");
  get.first
    ->add_option("-o,--output", get.second->file,
                 "write to this file, or into this folder; -: standard output. Default: the file's own name, "
                 "or standard output if that is piped and --json is not given")
    ->type_name("FILE");
  add("ls", "list the files of a running node, and its downloads", run_ls);
  add_address(add("stat", "tell what a running node has of a file", run_stat),
              "its address, which begins with zDv");
  add_address(add("rm", "delete a file from a running node", run_rm), any_address);
}

} // namespace troupe::cli
