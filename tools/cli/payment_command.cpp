// SPDX-License-Identifier: BSD-3-Clause
// `troupe debts` and `settle`, and what other commands say about their cost (docs/guides/files.md).
#include "tools/cli/commands.hpp"
#include "tools/cli/file_flags.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/private_file.hpp"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>

namespace troupe::cli {
namespace {

struct payment_options : api_options {
  std::string peer;
};

void print_debts(const boost::json::object& answer) {
  const auto print_row = [](const auto& peer, const auto& owed_to_us, const auto& we_owe) {
    std::cout << fmt::format("{:<52}  {:>14}  {:>14}\n", peer, owed_to_us, we_owe);
  };
  const auto& peers = answer.at("peers").as_array();
  if (peers.empty())
    std::cout << "no debts\n";
  else
    print_row("peer", "owed to us", "we owe");
  for (const auto& row : peers) {
    const auto& debt = row.as_object();
    print_row(text_in(debt, "peer"), number_in(debt, "owed_to_us").value(),
              number_in(debt, "we_owe").value());
  }
}

void print_settlement(const boost::json::object& answer) {
  const auto paid = number_in(answer, "paid").value();
  std::cout << (paid == 0 ? "nothing is owed" : fmt::format("paid {}", paid)) << " to "
            << text_in(answer, "peer") << '\n';
}

int run_debts(const payment_options& options) {
  return print_answer("debts", ask_node(options, "GET", "/blocks/debts"), options.json, print_debts);
}

int run_settle(const payment_options& options) {
  return print_answer("settle", ask_node(options, "POST", "/blocks/settle/" + options.peer), options.json,
                      print_settlement);
}

/// Returns nothing if the node does not answer. The command itself then reports why.
std::optional<std::uint64_t> spent_by(const api_options& options) {
  const auto told = transfer(options, {"GET", "/blocks/spent"}, answer_limit);
  boost::system::error_code failed;
  const auto read = boost::json::parse(told ? told->body : "", failed);
  return read.is_object() ? number_in(read.get_object(), "spent") : std::nullopt;
}

/// The sum starts again when the node does, and is then unknown.
std::optional<std::uint64_t> paid_meanwhile(const file_options& options) {
  const auto now = options.spent_before ? spent_by(options) : std::nullopt;
  return now && *now >= *options.spent_before ? std::optional{*now - *options.spent_before} : std::nullopt;
}

} // namespace

int run_paying(const std::string& command, file_options options, int (*run)(const file_options&)) {
  if (run != run_get && run != run_ls) { // Only these two decrypt.
    auto address = without_key(options.cid);
    if (!address)
      return fail(command, address.error().text);
    options.cid = *std::move(address);
  }
  if (options.max_price > 0)
    options.spent_before = spent_by(options);
  const int code = run(options);
  if (const auto paid = paid_meanwhile(options).value_or(0); paid > 0 && (!options.json || code != exit_ok))
    complain(fmt::format("{}: the node has paid {} on credit (`troupe debts` shows to whom)", command, paid));
  return code;
}

boost::json::object with_paid(const file_options& options, boost::json::object result) {
  if (const auto paid = paid_meanwhile(options))
    result["paid"] = *paid;
  return result;
}

void add_payments(CLI::App& app, std::function<int()>& chosen) {
  const auto options = std::make_shared<payment_options>();
  const auto add = [&](const char* name, const char* help, int (*run)(const payment_options&)) {
    auto* const command = app.add_subcommand(name, help);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  add("debts", "list what a running node and its peers owe each other for files", run_debts);
  add("settle", "pay what a running node owes a peer, through the accounts of their group", run_settle)
    ->add_option("peer", options->peer, "its id, or a short one such as i:3497d6")
    ->required()
    ->type_name("PEER")
    ->check(refuse_path);
}

} // namespace troupe::cli
