// SPDX-License-Identifier: BSD-3-Clause
// `troupe feed put`, `get`, `follow` and `ls`, through a running node.
#include "messages/codec/folder_listing.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/key_in_text.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/feed_update.hpp"
#include "tools/cli/file_flags.hpp"
#include "tools/cli/flag_values.hpp"
#include "tools/cli/node_job.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/cli/publish_command.hpp"
#include "tools/cli/put_source.hpp"
#include "tools/process/pause.hpp"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include <iostream>
#include <sstream>

namespace troupe::cli {
namespace {

bool has_chunk_peers(const api_options& options) {
  const auto state = ask_node(options, "GET", "/overlay");
  return !state || number_in(boost::json::parse(*state).as_object(), "connected") != 0U;
}

/// Returns the exit code.
int await_update_copies(const feed_options& options, const std::string& id, std::uint64_t number) {
  if (!options.copies && !has_chunk_peers(options)) {
    complain("feed put: no full node is connected, so the update is only on this node (keep it running)");
    return exit_partial;
  }
  progress_line shown{options.json ? "" : "feed put", 0};
  shown.show("waiting for other nodes to copy the update");
  const auto done =
    run_job(options, "/feeds/" + id + "/copies",
            {{"number", std::to_string(number)}, {"copies", std::to_string(options.copies.value_or(0))}});
  shown.end();
  if (done)
    return exit_ok;
  complain(
    fmt::format("feed put: the update is stored, but lacks copies: {} (keep the node running and connected)",
                done.error().text));
  return exit_partial;
}

bool was_address(const api_options& options, const std::string& id, std::uint64_t number) {
  const auto update =
    transfer(options, {"GET", "/feeds/" + id, {{"number", std::to_string(number)}}}, answer_limit);
  return update && update->status == 200 &&
         folders::path_in_update(boost::json::parse(update->body).at("content").as_string().c_str());
}

/// The block store gives a file to no other node by itself, so the feed would outlive what it leads to.
void warn_if_only_here(const api_options& options, const std::string& content) {
  const auto path = folders::path_in_update(content);
  const auto place = place_of(path ? path->substr(0, path->find('/')) : "");
  const auto answer = place ? ask_node(options, "GET", place->path + "/status") : unexpected(place.error());
  if (place && place->in_overlay && !answer)
    complain(
      fmt::format("feed put: this node does not keep {0} as a file of its own, so it goes with the upload "
                  "that has it (`troupe pin {0}` keeps it)",
                  place->address));
  if (answer &&
      (!place->in_overlay || number_in(boost::json::parse(*answer).as_object(), "only_here").value_or(0) > 0))
    complain(
      fmt::format("feed put: only this node is known to have {}, so keep it running{}", place->address,
                  place->in_overlay ? "" : " (or put the content on the network with `troupe publish`)"));
}

} // namespace

int put_update(const feed_options& options, const std::function<void(const boost::json::object&)>& print) {
  constexpr std::chrono::minutes stored_within{10}; // a light node waits for a full one
  if (options.feed.empty())
    return usage_error("feed put", "the topic is empty (is a shell variable unset?)");
  if (options.text == "-" && ::isatty(STDIN_FILENO) != 0)
    return usage_error("feed put", "give a text, or pipe one into it");
  auto content = options.text == "-"
                   ? put_source::open("").and_then([](put_source input) { return input.next(); })
                   : options.text;
  if (!content)
    return fail("feed put", content.error().text);
  if (content->empty()) // `troupe put .. | troupe feed put site` must not take a site away when put fails
    return usage_error("feed put", "the text is empty (has the command failed that should make it?)");
  if (!key_in(*content).empty()) // The node refuses it, too, but must not even see the key.
    return fail("feed put",
                "the text has the address of a private file with its key, which would become public");
  const http_request request{
    "POST", "/feeds", {{"topic", options.feed}}, {}, whole_body(content->substr(0, small_body_bytes))};
  const auto answer = transfer(options, request, stored_within);
  if (!answer || answer->status != 200)
    return fail("feed put", answer ? refusal_at(options, request.path, *answer) : answer.error().text);
  const auto told = boost::json::parse(answer->body).as_object();
  const auto id = text_in(told, "id");
  const auto number = number_in(told, "number").value_or(0);
  print(told);
  std::cout.flush();
  warn_if_only_here(options, *content);
  if (number > 1 && !folders::path_in_update(*content) && was_address(options, id, number - 1))
    complain(
      "feed put: the update before was an address, and this one is none, so feed:ID leads nowhere now");
  return options.copies == 0U ? exit_ok : await_update_copies(options, id, number);
}

namespace {

int run_feed_put(const feed_options& options) {
  return put_update(options, [&](const boost::json::object& told) {
    std::cout << (options.json
                    ? boost::json::serialize(told)
                    : fmt::format("{} {}", text_in(told, "id"), number_in(told, "number").value_or(0)))
              << '\n';
  });
}

std::string content_in(const boost::json::object& update) {
  if (update.contains("content_hex"))
    return std::string{as_text(from_hex(text_in(update, "content_hex")).value_or(bytes{}))};
  return boost::json::value_to<std::string>(update.at("content"));
}

std::string update_line(const boost::json::object& update) {
  const auto content = update.contains("lost") ? "(damaged on the disk)" : content_in(update);
  return fmt::format("{} {}", number_in(update, "number").value_or(0),
                     printable(content.substr(0, content.find_last_not_of("\r\n") + 1)));
}

int run_feed_ls(const feed_options& options) {
  return print_answer(
    "feed ls", ask_node(options, "GET", "/feeds"), options.json, [](const boost::json::object& told) {
      for (const auto& update : told.at("feeds").as_array())
        std::cout << text_in(update.as_object(), "id") << ' ' << update_line(update.as_object()) << '\n';
    });
}

int run_feed_get(const feed_options& options) {
  const auto answer =
    ask_node(options, "GET", "/feeds/" + options.feed, {{"number", std::to_string(options.number)}});
  return print_answer("feed get", answer, options.json, [](const boost::json::object& update) {
    std::istringstream content{content_in(update)};
    if (::isatty(STDOUT_FILENO) == 0)
      std::cout << content.str();
    else
      for (std::string line; std::getline(content, line);)
        std::cout << printable(line) << '\n';
  });
}

/// Prints the lines of the node's answers, and knows where to go on.
struct followed_feed {
  const feed_options* options;
  std::uint64_t next;
  std::uint64_t printed = 0;
  std::string rest = {};

  bool is_over() const { return !std::cout || (options->count > 0 && printed == options->count); }

  void add(std::string_view piece) {
    rest += piece;
    for (auto end = rest.find('\n'); end != std::string::npos && !is_over(); end = rest.find('\n')) {
      if (end > 0)
        print(boost::json::parse(rest.substr(0, end)).as_object());
      rest.erase(0, end + 1);
    }
  }
  void print(const boost::json::object& update) {
    const auto number = number_in(update, "number").value_or(0);
    next = number + 1;
    printed += update.contains("lost") ? 0U : 1U;
    if (options->json) {
      std::cout << update << '\n';
    } else if (update.contains("lost")) {
      complain(fmt::format("feed follow: update {} is lost", number));
    } else {
      std::cout << update_line(update) << '\n';
    }
    std::cout.flush();
  }
};

int run_feed_follow(const feed_options& options) {
  constexpr int reconnects_max = 30; // one each second, as the node may start again
  followed_feed followed{&options, options.number};
  for (int reconnects = 0;; --reconnects) {
    const http_request request{
      "GET", "/feeds/" + options.feed + "/follow", {{"from", std::to_string(followed.next)}}};
    followed.rest.clear();
    const auto answer =
      transfer_patiently(options, request, busy_limit, [&](const http_response&, std::string_view piece) {
        reconnects = reconnects_max;
        followed.add(piece);
        return followed.is_over() ? unexpected(explained{}) : expected<void, explained>{};
      });
    if (followed.is_over())
      return exit_ok;
    if (reconnects == 0 || (answer && answer->status != 200))
      return fail("feed follow", answer ? refusal_at(options, request.path, *answer) : answer.error().text);
    pause(std::chrono::seconds{1});
  }
}

} // namespace

void add_feed(CLI::App& app, std::function<int()>& chosen) {
  add_publish(app, chosen);
  auto* const feed = app.add_subcommand("feed", "publish and read updates under an id that stays the same");
  feed->require_subcommand(1);
  const auto options = std::make_shared<feed_options>();
  const auto add = [&](const char* name, const char* help, int (*run)(const feed_options&)) {
    auto* const command = feed->add_subcommand(name, help);
    add_api_options(*command, *options);
    command->add_flag("--json", options->json, "print JSON only");
    command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  const CLI::Range from_one{std::uint64_t{1}, std::uint64_t{INT64_MAX}, "from 1"};
  auto* const put =
    add("put", "add an update to a feed of the node, and print the id and the number", run_feed_put);
  put->add_option("topic", options->feed, "any name; the id follows from it and the node's key")
    ->required()
    ->type_name("NAME");
  put->add_option("text", options->text,
                  "up to 3,960 bytes, such as an address; default or -: standard input");
  put
    ->add_option("--copies", options->copies,
                 "wait until so many other nodes have it; 0: do not wait. Default: as for `troupe put`")
    ->type_name("N")
    ->check(CLI::Range(0U, 32U));
  add("ls", "list the feeds of the node: id, number and text of the latest update", run_feed_ls);
  auto* const get = add("get", "print the latest update of a feed", run_feed_get);
  get->add_option("--number", options->number, "print this one")->type_name("N")->check(from_one);
  auto* const follow = add("follow", "print a line for each update of a feed, as they come", run_feed_follow);
  follow->add_option("--from", options->number, "begin with this one. Default: the latest")
    ->type_name("N")
    ->check(from_one);
  follow->add_option("--count", options->count, "end after so many")->type_name("N")->check(from_one);
  for (auto* const command : {get, follow})
    command->add_option("id", options->feed, "64 hexadecimal digits")
      ->required()
      ->type_name("ID")
      ->check(refuse_path);
}

} // namespace troupe::cli
