// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/public_settings.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/runtime/state_interface.hpp"
#include "messages/codec/typed_text.hpp"
#include "node/api/metrics_text.hpp"
#include "node/public/site_folder.hpp"
#include "node/tree/node_tree.hpp"
#include "transport/http/http_client.hpp"
#include "transport/http/https_context.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

std::string canonical_origin(std::string_view given) {
  auto origin = typed::lower_case(given);
  if (origin.ends_with('/'))
    origin.pop_back();
  if (origin.ends_with(origin.starts_with("https:") ? ":443" : ":80"))
    origin.resize(origin.rfind(':'));
  return origin;
}

/// An entry such as "192.0.2.0/24" or "subject ada" matches no caller, and would silently block nobody.
bool names_one_caller(std::string_view name) {
  const bool is_range = name.find_first_not_of("0123456789abcdefABCDEF.:/") == std::string_view::npos &&
                        name.find('/', name.find_first_of(".:")) != std::string_view::npos;
  return !is_range && !name.starts_with("subject ") && !name.starts_with("address ");
}

expected<void, explained> check_site(const public_settings& with) {
  if (std::error_code ignored; !std::filesystem::is_directory(with.site, ignored))
    return unexpected(explained{fmt::format("public.site: {} is no folder", with.site)});
  return with.check_hidden({with.key, with.keys, "."});
}

expected<void, explained> check_issuers(const public_settings& with, const section_values& values) {
  if (with.issuers.empty() && with.keys.empty() && with.tokens.audiences.empty())
    return {};
  if (with.tokens.issuer.empty() || values.text("audience").empty())
    return unexpected(explained{fmt::format("{} is missing: tokens need an issuer and an audience",
                                            with.tokens.issuer.empty() ? "issuer" : "audience")});
  for (const auto& each : with.issuers) {
    const bool is_discovered = each.keys == discovery_url_of(each.rules.issuer);
    if (is_discovered && !transport::https_host_of(each.keys))
      return unexpected(
        explained{each.prefix.empty()
                    ? "keys is missing, which only an issuer that begins with https:// can do without"
                    : fmt::format("more_issuers: '{}' does not begin with https://", each.rules.issuer)});
    if (const auto usable = check_key_source(each.keys); !usable)
      return unexpected(explained{"keys: " + usable.error().text});
  }
  return {};
}

expected<void, explained> check_public_section(const section_values& values) {
  const public_settings with{values};
  const auto wrong = [](const std::string& why) { return unexpected(explained{"public." + why}); };
  if (!with.is_on())
    return {};
  const auto at = transport::parse_http_address(with.listen);
  if (!at)
    return wrong("listen: " + at.error().text);
  if (with.certificate.empty() != with.key.empty())
    return wrong("certificate and public.key are needed together");
  if (!with.key.empty())
    if (const auto loaded = transport::server_certificate::load(with.certificate, with.key); !loaded)
      return wrong("certificate or public.key: " + loaded.error().text);
  for (const auto& each : with.origins)
    if (const auto host = each.find("://");
        each != "*" &&
        (host == std::string::npos || each.find_first_of("/*?#, ", host + 3) != std::string::npos))
      return wrong(fmt::format("origins: '{}' is no origin, such as https://shop.example", each));
    else if (std::ranges::any_of(each, [](unsigned char letter) { return letter > 0x7f; }))
      return wrong(fmt::format("origins: browsers send '{}' in punycode, so write its form with xn--", each));
  for (const auto& each : values.list("proxies"))
    if (!transport::ip_network::parse(each))
      return wrong(fmt::format("proxies: '{}' is no address or network, such as 10.0.0.0/8", each));
  for (const auto& each : with.blocked)
    if (!names_one_caller(each))
      return wrong(
        fmt::format("blocked: '{}' is no single subject or address, such as ada or 192.0.2.1", each));
  if (const auto usable = check_issuers(with, values); !usable)
    return wrong(usable.error().text);
  if (!with.issuers.empty() && !at->loopback() && with.key.empty() && !with.behind_proxy)
    return wrong(
      "listen is not a loopback address, so tokens need TLS: set public.certificate and public.key, "
      "or public.behind_proxy if a proxy ends TLS");
  return with.site.empty() ? expected<void, explained>{} : check_site(with);
}

} // namespace

public_settings::public_settings(const section_values& values)
  : listen(typed::canonical_host_port(values.text("listen"))), certificate(values.text("certificate")),
    key(values.text("key")), tokens{values.text("issuer"), values.list("more_audiences")},
    keys(values.text("keys")), site(values.text("site")), blocked(values.list("blocked")),
    anonymous(values.flag("anonymous")),
    behind_proxy(values.flag("behind_proxy") || !values.list("proxies").empty()),
    shares_port(values.flag("shares_port")), calls_s(values.number("calls_s")),
    connections_s(values.number("connections_s")), pages_s(values.number("pages_s")),
    daily_mb(values.number("daily_mb")), open_calls(values.number("open_calls")),
    streams(values.number("streams")), body_bytes(values.number("body_bytes")),
    hook_bytes(values.number("hook_bytes")), idle_s(values.number("idle_s")) {
  if (const auto& audience = values.text("audience"); !audience.empty())
    tokens.audiences.insert(tokens.audiences.begin(), audience);
  if (!tokens.issuer.empty())
    issuers.push_back({tokens, keys.empty() ? discovery_url_of(tokens.issuer) : keys});
  for (const auto& each : values.list("more_issuers")) {
    issuers.push_back({{each, tokens.audiences}, discovery_url_of(each), each + '#'});
    issuers.front().reserved.push_back(each + '#');
  }
  for (const auto& each : values.list("proxies"))
    if (const auto network = transport::ip_network::parse(each))
      proxies.push_back(*network);
  std::ranges::transform(values.list("origins"), std::back_inserter(origins), canonical_origin);
}

expected<void, explained> public_settings::check_hidden(std::initializer_list<std::string> paths) const {
  for (const auto& each : paths)
    if (is_on() && path_within(site, each))
      return unexpected(
        explained{fmt::format("public.site would publish {}: give the site a folder of its own",
                              each == "." ? "the current folder" : each)});
  return {};
}

void add_public_section(std::vector<service>& to) {
  if (std::ranges::count(to, public_section, &service::name) > 0)
    return;
  using number = std::uint64_t;
  const std::string none;
  // Without as_path(), the items of a list would be rewritten like the addresses of peers.
  std::vector table{
    setting{"listen", "host:port of the port for end users; off: none", std::string{"off"}},
    setting{"certificate", "PEM file with the chain of certificates; empty: plain HTTP", none}.as_path(),
    setting{"key", "PEM file with the certificate's key", none}.as_path(),
    setting{"origins", "other sites whose pages may call, such as https://shop.example; *: all",
            std::vector<std::string>{}}
      .as_path(),
    setting{"issuer", "the claim iss that a token must have: the URL of your OpenID provider", none},
    setting{"audience", "the claim aud that a token must have", none},
    setting{"keys", "file or https URL of the issuer's JSON Web Key Set; empty: ask the issuer", none}
      .as_path(),
    setting{"more_issuers", "URLs of further OpenID providers, whose subjects become ISSUER#SUBJECT",
            std::vector<std::string>{}}
      .as_path(),
    setting{"more_audiences", "further values that the claim aud may have", std::vector<std::string>{}}
      .as_path(),
    setting{"site", "folder of static files, served at /", none}.as_path(),
    setting{"anonymous", "pass calls without a token on to the kind's `allows`", false},
    setting{"blocked", "subjects that get 403, and addresses whose callers without a token do",
            std::vector<std::string>{}}
      .as_path(),
    setting{"behind_proxy", "a proxy ends TLS, and adds the caller's address to X-Forwarded-For", false},
    setting{"proxies", "addresses or networks of such proxies; only their X-Forwarded-For then counts",
            std::vector<std::string>{}}
      .as_path(),
    setting{"idle_s", "seconds for which an idle connection stays open; keep it above that of a proxy",
            number{620}}
      .range(1, 86'400),
    setting{"shares_port", "let several workers of one machine listen on this port", false},
    setting{"calls_s", "requests a second of one subject; a burst may have 5 times as many", number{200}}
      .range(1, 1'000'000'000),
    setting{"connections_s", "new connections a second from one address; a burst may have 5 times as many",
            number{200}}
      .range(1, 1'000'000'000),
    setting{"pages_s", "requests a second for the site from one address; a burst may have 5 times as many",
            number{2'000}}
      .range(1, 1'000'000'000),
    setting{"daily_mb", "MiB of messages that one subject may send in a day", number{1'024}}.range(
      1, 1'000'000'000),
    setting{"open_calls", "requests of one subject that wait for their answers", number{128}}.range(
      1, 1'000'000),
    setting{"streams", "followed logs of one subject, and likewise its WebSockets", number{64}}.range(
      1, 1'000'000),
    setting{"body_bytes", "size of the body of a request, or of a WebSocket message", number{256U << 10U}}
      .range(1'024, 8 * durable::message_max),
    setting{"hook_bytes", "size of the body of a webhook", number{25U << 20U}}.range(1'024, 128U << 20U)};
  const auto make = [](const service_links&, const section_values& values, const stored_state&) {
    const public_settings with{values};
    service_parts parts{.save = save_json([] { return "{}"; }), .handles = with};
    parts.metrics = [counters = with.counters] { return http_metrics(*counters, "", "the public port"); };
    return with.is_on() ? std::optional{parts} : std::nullopt;
  };
  to.push_back(
    {.name = public_section, .settings = std::move(table), .make = make, .check = check_public_section});
}

std::optional<public_settings> public_settings_in(const node_config& config,
                                                  const std::vector<service>& all) {
  for (const auto& each : all)
    if (const auto* const check = each.check.target<decltype(&check_public_section)>();
        check != nullptr && *check == check_public_section)
      return public_settings{section_of(each, config.services)};
  return std::nullopt;
}

} // namespace troupe
