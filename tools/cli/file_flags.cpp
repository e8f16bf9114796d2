// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/file_flags.hpp"

#include "actors/chunks/custody/custody_text.hpp"
#include "messages/codec/blocks_codec.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/coding/chunk_kinds.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/put_command.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <memory>

namespace troupe::cli {
namespace {

constexpr unsigned copies_max = 32; // a node refuses more

/// The type becomes a header of the request.
std::string refuse_controls(const std::string& value) {
  const auto is_control = [](unsigned char letter) {
    return (letter < ' ' && letter != '\t') || letter == 0x7f;
  };
  return std::ranges::any_of(value, is_control) ? "cannot have control characters" : std::string{};
}

std::string refuse_start(const std::string& path) {
  return refuse_path(path.substr(0, path.find('/')));
}

void add_put(CLI::App& app, std::function<int()>& chosen) {
  const auto options = std::make_shared<content_options>();
  auto& to = *options;
  auto& put = *app.add_subcommand("put", "store a file or folder on a running node, and print its address");
  put.callback([&chosen, options] { chosen = [options] { return run_put(*options); }; });
  add_api_options(put, to);
  put.add_flag("--json", to.json, "print JSON only");
  put.add_option("file", to.file, "a file or a folder; default or -: standard input")->type_name("FILE");
  auto* const name = put.add_option("--name", to.name, "another name for the file")->type_name("NAME");
  auto* const type = put.add_option("--type", to.type, "its MIME type, such as text/plain")
                       ->type_name("TYPE")
                       ->check(refuse_controls);
  put
    .add_flag("--overlay", to.in_overlay,
              "put it on the network, and not only on this node: it stays when this node is gone, and has no "
              "name. --copies, --parity and --insure imply this")
    ->excludes(name)
    ->excludes(type);
  add_content_options(put, to);
  auto* const only_hash =
    put.add_flag("--only-hash", to.only_hash, "only print the address: store nothing, and ask no node");
  put
    .add_flag("--private", to.is_private,
              "encrypt it here, with its names. The address then has the key, so only those who get the "
              "address can read it")
    ->excludes(type)
    ->excludes(only_hash);
  const auto refuse_term = [](const std::string& text) {
    const auto term = chunks::custody::parse_term(text);
    return term ? std::string{} : term.error().text;
  };
  put
    .add_option("--insure", to.insure,
                "let the nodes in chunks.insurers answer for it for so long, such as 30d. Prints the policy "
                "for `troupe challenge`, which has the address: keep it")
    ->type_name("TERM")
    ->check(refuse_term)
    ->excludes(only_hash);
}

void add_get_options(CLI::App& get, file_options& to) {
  get.add_option("--offset", to.offset, "skip so many bytes")->type_name("BYTES");
  get.add_option("--length", to.length, "get at most so many bytes")->type_name("BYTES");
  get
    .add_option("--wait", to.wait,
                "keep trying until nothing more has come for so long, even if no peer is connected")
    ->type_name("SECONDS");
  get
    .add_option("-o,--output", to.file,
                "write to this file, or into this folder, which for a folder must be new or empty; -: "
                "standard output. Default: the file's own name, "
                "or standard output if that is piped and --json is not given")
    ->type_name("FILE");
}

} // namespace

void add_content_options(CLI::App& put, content_options& to) {
  put.add_flag("--pin", to.pin, "pin it, too: the node then gets damaged chunks again by itself");
  put
    .add_option(
      "--copies", to.copies,
      "wait until so many other nodes have each chunk; 0: do not wait. Default: 2, or 1 if only one "
      "full node is connected")
    ->type_name("N")
    ->check(CLI::Range(0u, copies_max));
  const auto set_parity = [&to](const std::string& text) {
    const auto parity = text == "true" ? chunks::parity_default : typed::parse_number(text).value_or(0);
    if (parity < 1 || parity > chunks::parity_max)
      throw CLI::ValidationError{"must be a number from 1 to 64"};
    to.parity = static_cast<std::uint8_t>(parity);
  };
  put.add_flag("--parity")
    ->description("keep it readable if 32 of each 128 chunks are lost; --parity=N: 1 to 64 of them")
    ->each(set_parity);
  put.add_flag("--follow-links", to.follows_links,
               "store what the links in a folder lead to, even outside of it, and not the links themselves");
  put.add_flag("--hidden", to.takes_hidden,
               "also store the entries of a folder whose names begin with a dot, such as .git and .env");
  put.add_flag("--secrets", to.takes_secrets,
               "also store private keys and data directories, which become public");
  put
    .add_option(
      "--exclude", to.excluded,
      "leave out the entries of a folder with this name or path, such as node_modules or '*.map'; repeatable")
    ->type_name("PATTERN")
    ->allow_extra_args(false);
}

void add_files(CLI::App& app, std::function<int()>& chosen) {
  const auto add = [&](const char* name, const char* help, int (*run)(const file_options&)) {
    auto options = std::make_shared<file_options>();
    auto* command = app.add_subcommand(name, help);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    if (run == run_get || run == run_pin || run == run_ls || run == run_stat || run == run_check)
      command
        ->add_option("--max-price", options->max_price, "pay peers up to so much for each byte. Default: 0")
        ->type_name("N")
        ->check(CLI::Range(std::uint64_t{0}, blocks::price_max));
    command->callback(
      [&chosen, name, options, run] { chosen = [=] { return run_paying(name, *options, run); }; });
    return std::pair{command, options};
  };
  const auto add_address = [](const auto& to, const char* help) {
    to.first->add_option("address", to.second->cid, help)
      ->required()
      ->type_name("ADDRESS")
      ->check(refuse_start);
  };
  add_put(app, chosen);
  const auto get =
    add("get", "get a file or folder from a running node, which downloads it if necessary", run_get);
  const auto* const any_address =
    "zDv.., or 64 hexadecimal digits if it was put into the overlay, or feed:ID; #KEY and /PATH may follow";
  add_address(get, any_address);
  add_get_options(*get.first, *get.second);
  const auto ls =
    add("ls", "list the files of a running node with their pins and expiry, and its downloads; or a folder",
        run_ls);
  ls.first->add_option("address", ls.second->cid, any_address)->type_name("ADDRESS")->check(refuse_start);
  add_address(add("stat", "tell what a running node has of a file, and how long it keeps it", run_stat),
              any_address);
  const auto rm = add(
    "rm", "delete a file from a running node; its copies in the overlay give way when nodes need the room",
    run_rm);
  add_address(rm, any_address);
  rm.first->add_flag("--keep-copies", rm.second->keeps_copies,
                     "only delete it here, and leave it in the overlay for good");
  add_address(
    add("pin", "let a running node get a whole file and keep it, or keep and follow a feed", run_pin),
    any_address);
  add_address(add("unpin",
                  "take the pin off a file or feed, so that a running node may delete it for room, unless it "
                  "was put into the overlay there",
                  run_unpin),
              any_address);
  const auto gc =
    add("gc", "delete what a running node has only cached, and free the space on its disk", run_gc);
  gc.first->add_flag("--all", gc.second->all,
                     "also delete the chunks that it holds for others, even if no other node has them: their "
                     "files can be lost");
  const auto check =
    add("check", "verify what a running node has stored, or that other nodes can deliver a file", run_check);
  auto* const checked =
    check.first
      ->add_option(
        "address", check.second->cid,
        "get this file from other nodes, and leave the node's own copy alone. Default: read and verify "
        "all that the node has stored")
      ->type_name("ADDRESS")
      ->check(refuse_start);
  check.first
    ->add_flag("--repair", check.second->repair,
               "in the overlay: store missing chunks again, from parity or from this node's copy")
    ->needs(checked);
}

} // namespace troupe::cli
