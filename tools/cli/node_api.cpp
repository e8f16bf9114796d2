// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/node_api.hpp"

#include "actors/durable/http/json/exact_parser.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/key_in_text.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/sha256.hpp"
#include "node/api/usual_port.hpp"
#include "node/config/default_folder.hpp"
#include "node/program.hpp"
#include "tools/cli/cluster_api.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"
#include "transport/http/http_client.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

/// Says what the current folder has that a command would mean, or returns an empty text.
std::string own_of_folder() {
  if (const auto port = marked_other_port())
    return fmt::format("a node at {}:{}", usual_api_address.host, *port);
  std::error_code ignored;
  for (const std::filesystem::path own : {default_folder(), cluster_options{}.folder + "/cluster.json"})
    if (!this_program().kinds.empty() && std::filesystem::exists(own, ignored))
      return own.begin()->string();
  return {};
}

expected<std::string, explained> find_api() {
  if (auto url = this_program().kinds.empty() ? std::nullopt : api_of_cluster({}))
    return *std::move(url);
  // Whoever has a store or a node in this folder does not mean a node that was started in another one.
  const auto own = own_of_folder();
  http_fields wanted{{folder_header, current_folder_id()}};
  if (own == default_folder())
    wanted.emplace_back(program_header, current_program_id());
  if (!own.empty() && usual_port_says(wanted) == false)
    return unexpected(
      explained{fmt::format("this folder has {}, but the process at {} is silent, is another "
                            "program, or was started in another folder (name the node with --api)",
                            own, usual_api_address.text())});
  return usual_api_address.text();
}

/// The answer stays the same for the whole command, so that all its requests reach one node.
const expected<std::string, explained>& automatic_api() {
  static const auto found = find_api();
  return found;
}

/// The variable of a node may name all addresses of this machine.
std::string dialled_host(const std::string& host) {
  return host == "0.0.0.0" ? "127.0.0.1" : host == "::" ? "::1" : host;
}

} // namespace

expected<transport::http_address, explained> api_address_of(const api_options& options) {
  constexpr std::string_view secure = "https://";
  const auto given = typed::lower_case(typed::trimmed(options.api));
  if (given == "auto" && !automatic_api())
    return unexpected(automatic_api().error());
  const auto& url = given == "auto" ? *automatic_api() : options.api;
  const bool may_be_plain = typed::lower_case(typed::trimmed(url)).starts_with("http://");
  auto text = typed::canonical_host_port(url);
  const bool is_tls = text.starts_with(secure);
  if (is_tls) {
    text.erase(0, secure.size());
    if (text.ends_with('/'))
      text.pop_back();
    if (text.find('/') != std::string::npos)
      return unexpected(explained{"it cannot have a path: write https://HOST:PORT"});
    if (text.ends_with(']') || text.find(':') == std::string::npos)
      text += ":443";
  }
  const auto parsed = transport::parse_http_address(text);
  if (!parsed)
    return parsed;
  const transport::http_address at{dialled_host(parsed->host), parsed->port, options.token, is_tls,
                                   options.ca_file};
  if (!at.token.empty() && !at.loopback() && !is_tls && !may_be_plain)
    return unexpected(
      explained{fmt::format("the token would cross the network as plain text: write https://{0}, "
                            "or http://{0} if the network encrypts it",
                            at.text())});
  return at;
}

std::string refusal(const http_response& answer) {
  boost::system::error_code failed;
  const auto read = json::parse(answer.body, failed);
  const auto* told = failed || !read.is_object() ? nullptr : read.get_object().if_contains("error");
  return told && told->is_string() ? text_in(read.get_object(), "error")
                                   : fmt::format("the node answered with status {}", answer.status);
}

std::string refusal_at(const api_options& options, const std::string& path, const http_response& answer) {
  // With 404 a file is unknown, or the route is.
  if (answer.status == 404 && (path.starts_with("/chunks") || path.starts_with("/feeds")) &&
      runs_without_chunks(options))
    return "the node runs without chunks (set its chunks.enabled and overlay.enabled, or use another node)";
  return refusal(answer);
}

bool runs_without_chunks(const api_options& options) {
  const auto state = transfer(options, {"GET", "/chunks"}, answer_limit);
  return state && state->status == 404;
}

explained unreadable_answer() {
  return {"cannot read the answer (is that the API of a troupe node of this version?)"};
}

expected<file_place, explained> place_of(const std::string& address) {
  if (const auto digits = from_hex(address); digits && digits->size() == sizeof(digest))
    return file_place{to_hex(*digits), true, "/chunks/" + to_hex(*digits)};
  if (address.starts_with("zDv"))
    return file_place{address, false, "/blocks/" + address};
  return unexpected(explained{address + " is no address: it begins with zDv, or has 64 hexadecimal digits"});
}

bool is_path(std::string_view argument) {
  return argument.starts_with("feed:") || argument.find('/') != std::string_view::npos;
}

expected<std::string, explained> ask_path(const api_options& options, const std::string& path) {
  auto told = ask_node(options, "GET", "/files/" + path, {{"format", "json"}, {"limit", "0"}});
  boost::system::error_code failed;
  if (const auto read = json::parse(told.value_or(""), failed);
      told && !(read.is_object() && read.get_object().contains("root")))
    return unexpected(unreadable_answer());
  return told;
}

expected<file_place, explained> resolve_place(const api_options& options, const std::string& path) {
  if (!is_path(path))
    return place_of(path);
  return ask_path(options, path).and_then([&](const std::string& told) -> expected<file_place, explained> {
    const auto about = json::parse(told).as_object();
    // A feed may lead to an entry of a folder, but the overlay keeps that folder as a whole.
    const bool has_names = path.find_first_not_of('/', path.find('/')) != std::string::npos;
    if (const auto root = place_of(text_in(about, "root")); !has_names && root && root->in_overlay)
      return root;
    if (about.at("address").is_null())
      return unexpected(explained{path + " is empty, so nothing of it is stored"});
    return place_of(text_in(about, "address"));
  });
}

expected<http_response, explained> transfer(const api_options& options, http_request request,
                                            std::chrono::milliseconds within,
                                            const transport::http_sink& take) {
  const auto at = api_address_of(options);
  if (!at)
    return unexpected(explained{fmt::format("--api {}: {}", options.api, at.error().text)});
  const auto is_below = [&](std::string_view route) { return request.path.starts_with(route); };
  if (std::ranges::any_of(std::array{"/files/", "/feeds/", "/blocks/", "/chunks/"}, is_below) &&
      !key_in(request.path).empty())
    return unexpected(explained{"the argument has a private key, which no node may see (give ADDRESS#KEY to "
                                "`troupe get` as `troupe put --private` has printed it)"});
  if (options.max_price > 0 &&
      (request.path.starts_with("/blocks/zDv") || request.path.starts_with("/files/")))
    request.query.emplace_back("max_price", std::to_string(options.max_price));
  request.path = "/api/v1" + request.path;
  if (request.path.starts_with("/api/v1/files/")) // a name may have "%2F" in it
    request.raw_path = percent_encoded(request.path, "-_~/");
  auto answer = transport::http_fetch(*at, request, within, take);
  if (answer && answer->status == 401)
    return unexpected(
      explained{"the node wants a token (give its node.api_token with --token-file or --token)"});
  return answer;
}

std::optional<std::chrono::seconds> retry_after(const http_response& answer) {
  const auto field = std::ranges::find(answer.headers, "retry-after", &http_fields::value_type::first);
  if ((answer.status != 429 && answer.status != 503) || field == answer.headers.end())
    return std::nullopt;
  const auto asked = typed::parse_number(field->second);
  if (!asked)
    return std::nullopt;
  constexpr std::uint64_t day = 86'400; // keeps sums of times from overflowing
  return std::chrono::seconds{static_cast<std::int64_t>(std::clamp<std::uint64_t>(*asked, 1, day))};
}

expected<http_response, explained>
repeat_while_busy(const api_options& options,
                  const std::function<expected<http_response, explained>()>& ask) {
  auto answer = ask();
  const auto until = std::chrono::steady_clock::now() + busy_limit;
  for (;; answer = ask()) {
    const auto wait = answer ? retry_after(*answer) : std::nullopt;
    if (!wait || std::chrono::steady_clock::now() + *wait > until)
      return answer;
    progress_line shown{options.json ? "" : "the node is busy", 0};
    shown.show(fmt::format("trying again in {} s", wait->count()));
    pause(*wait);
  }
}

expected<http_response, explained> transfer_patiently(const api_options& options, const http_request& request,
                                                      std::chrono::milliseconds within,
                                                      const transport::http_sink& take) {
  return repeat_while_busy(options, [&] { return transfer(options, request, within, take); });
}

expected<std::string, explained> ask_node(const api_options& options, const std::string& method,
                                          const std::string& path, http_fields query) {
  http_request request{method, path};
  request.query = std::move(query);
  const auto answer = transfer_patiently(options, request, answer_limit);
  if (!answer)
    return unexpected(answer.error());
  if (answer->status != 200)
    return unexpected(explained{refusal_at(options, path, *answer)});
  return answer->body;
}

int print_answer(const std::string& command, const expected<std::string, explained>& body, bool as_json,
                 const std::function<void(const json::object&)>& print) {
  if (!body) {
    complain(command + ": " + body.error().text);
    return exit_failed;
  }
  if (as_json) {
    std::cout << *body << (body->ends_with('\n') ? "" : "\n");
    return exit_ok;
  }
  constexpr unsigned answer_depth_max = 200; // far more than the tables of an actor may be nested
  try {
    print(durable::parse_exactly(*body, answer_depth_max).value().as_object());
  } catch (const std::exception&) { // a field is missing or of another type
    return fail(command, unreadable_answer().text);
  }
  return exit_ok;
}

std::string text_in(const json::object& from, std::string_view name) {
  const auto& text = from.at(name).as_string();
  return printable({text.data(), text.size()});
}

std::optional<std::uint64_t> number_in(const json::object& from, std::string_view name) {
  const auto* const field = from.if_contains(name);
  boost::system::error_code failed;
  const auto number = field ? field->to_number<std::uint64_t>(failed) : 0;
  return field && !failed ? std::optional{number} : std::nullopt;
}

} // namespace troupe::cli
