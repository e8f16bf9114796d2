// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/public_command.hpp"

#include "actors/store/posix_file.hpp"
#include "node/program.hpp"
#include "node/public/module_types.hpp"
#include "node/public/public_port.hpp"
#include "node/public/public_settings.hpp"
#include "node/public/token_checker.hpp"
#include "node/services.hpp"
#include "tools/cli/node_api.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>
#include <iostream>
#include <ranges>
#include <unistd.h>

namespace troupe::cli {
namespace {

/// The file gets its name only when it is whole, and never replaces one that another command has made
/// meanwhile.
expected<void, explained> make_key_file(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0)
    return {};
  auto draft = path + ".XXXXXX";
  const store::unique_fd file{::mkstemp(draft.data())};
  const auto text = key_set::generate();
  const bool is_made = file.get() >= 0 && ::write(file.get(), text.data(), text.size()) == std::ssize(text) &&
                       ::fsync(file.get()) == 0 &&
                       (::link(draft.c_str(), path.c_str()) == 0 || errno == EEXIST);
  const auto why = std::generic_category().message(errno);
  ::unlink(draft.c_str());
  if (!is_made)
    return unexpected(explained{fmt::format("{} cannot be written: {}", path, why)});
  complain(fmt::format("token: made the secret key {}. Whoever has it can log in as anybody", path));
  return {};
}

} // namespace

int run_token(const token_options& options) {
  const auto loaded = read_settings(options);
  if (!loaded)
    return refuse(loaded.error());
  const auto with = public_settings_in(loaded->config, services());
  if (!with)
    return refuse({{"token: only a program with durable actors has a public port"}});
  if (with->keys.empty() || is_key_url(with->keys) || with->tokens.issuer.empty() ||
      with->tokens.audiences.empty())
    return refuse(
      {{"token: give the node's --config, with public.issuer, public.audience, and a file as public.keys"}});
  const auto now_s =
    static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds{1});
  boost::json::object claims{{"iss", with->tokens.issuer},
                             {"aud", with->tokens.audiences.front()},
                             {"sub", options.subject},
                             {"exp", now_s + options.seconds}};
  for (const auto& each : options.claims) {
    const auto equals = each.find('=');
    boost::system::error_code is_text;
    const auto value = boost::json::parse(each.substr(equals + 1), is_text);
    if (equals == std::string::npos ||
        !claims.emplace(each.substr(0, equals), is_text ? boost::json::value(each.substr(equals + 1)) : value)
           .second)
      return refuse({{"token: write --claim NAME=VALUE, with a name that the token does not have yet"}});
  }
  const auto keys = make_key_file(with->keys).and_then([&] { return read_key_file(with->keys); });
  const auto token =
    keys.and_then([&](const key_set& set) { return set.sign(boost::json::serialize(claims)); });
  if (!token)
    return fail("token", token.error().text);
  if (const auto valid = keys->verify(*token, with->tokens, 1'000 * now_s); !valid)
    return fail("token", valid.error().text);
  return print_answer("token",
                      options.json
                        ? boost::json::serialize(boost::json::object{{"token", *token}, {"claims", claims}})
                        : *token,
                      true, nullptr);
}

int run_types(const std::string& file) {
  if (open_routes(this_program().kinds, {}).empty())
    return refuse({{"types: this program opens no message and no log (give a kind `opens`)"}});
  std::ofstream written;
  if (file != "-")
    written.open(file);
  auto& out = file != "-" ? written : std::cout;
  if (!(out << durable::module_types_of(this_program().kinds) << std::flush))
    return fail("types",
                fmt::format("{} cannot be written: {}", file, std::generic_category().message(errno)));
  return exit_ok;
}

boost::json::object public_summary(const node_config& config) {
  const auto with = public_settings_in(config, services());
  auto routes = open_routes(this_program().kinds, this_program().webhooks);
  if (!with || (routes.empty() && !with->is_on()))
    return {};
  if (with->is_on() && !with->key.empty())
    std::ignore = transport::server_certificate::load(
      with->certificate, with->key, [](const std::string& line) { complain("warning: " + line); });
  routes.emplace_back("GET /api/v1/socket", "callers, for the routes above");
  routes.emplace_back("GET /api/v1/{openapi.json,troupe.js,troupe.d.ts}", "anybody");
  if (!with->site.empty())
    routes.emplace_back("GET /*", "anybody, from the folder " + with->site);
  boost::json::array open;
  for (const auto& [route, to] : routes)
    open.push_back(boost::json::object{{"route", route}, {"to", to}});
  return {{"url", !with->is_on() ? "" : (with->key.empty() ? "http://" : "https://") + with->listen},
          {"issuer", fmt::to_string(fmt::join(with->issuers | std::views::transform([](const auto& each) {
                                                return each.rules.issuer;
                                              }),
                                              " and "))},
          {"audience", fmt::to_string(fmt::join(with->tokens.audiences, " or "))},
          {"anonymous", with->anonymous},
          {"origins", boost::json::value_from(with->origins)},
          {"open", open}};
}

void print_public_summary(const boost::json::object& summary) {
  const auto url = text_in(summary, "url");
  std::cout << (url.empty() ? "the public port is closed. With public.listen, it would open:\n"
                            : "the public port " + url + " opens:\n");
  for (const auto& each : summary.at("open").as_array())
    std::cout << fmt::format("  {:<48} to {}\n", text_in(each.as_object(), "route"),
                             text_in(each.as_object(), "to"));
  const auto issuer = text_in(summary, "issuer");
  std::cout << fmt::format(
    "tokens: {}\ncallers without a token: {}\npages of other sites: {}\n",
    issuer.empty() ? "none are accepted"
                   : fmt::format("from {}, for {}", issuer, text_in(summary, "audience")),
    summary.at("anonymous").as_bool() ? "accepted" : "refused",
    summary.at("origins").as_array().empty() ? "refused" : boost::json::serialize(summary.at("origins")));
}

} // namespace troupe::cli
