// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/exchange_interface.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/folders/site_access_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "messages/codec/typed_text.hpp"

#include <algorithm>

namespace troupe::folders {
namespace {

/// A proxy on this machine connects from loopback, too. The gateway recognises it by a public host name, by a
/// header such as X-Forwarded-For, or because it runs as another user.
bool is_from_this_machine(const http_request& asked) {
  const auto is_loopback = [](std::string_view ip) {
    return ip == "::1" || ip == "[::1]" || ip.starts_with("::ffff:127.") ||
           (ip.starts_with("127.") && ip.find_first_not_of("0123456789.") == std::string_view::npos);
  };
  const auto header = typed::lower_case(asked.header("host"));
  const auto host = header.ends_with(']') ? header : header.substr(0, header.rfind(':'));
  return is_loopback(asked.peer) && asked.is_own_user && !names_proxy(asked) &&
         (host.empty() || is_loopback(host) || host == "0.0.0.0" || host == "localhost" ||
          host.ends_with(".localhost"));
}

/// Makes the callback for a store's answer. It calls `then` if `test` finds the site there, and `otherwise`
/// if not. An error other than 404 goes to the client.
auto if_kept(const http_reply& reply, auto test, const std::function<void()>& then,
             const std::function<void()>& otherwise) {
  return [=](const auto& result) {
    if (!result && result.error().status != 404)
      return reply(http_error(result.error().status, result.error().text));
    const bool is_kept = result && test(*result);
    is_kept ? then() : otherwise();
  };
}

void when_file_is_kept(const tree& of, const file_address& file, const http_reply& reply,
                       const std::function<void()>& then, const std::function<void()>& otherwise) {
  if (file.store == store_kind::overlay)
    return store::ask_for_user<&chunks::user_files::keeps>(
      of.overlay().service(), {file.hash},
      chunks::files::answer<bool>{if_kept(reply, std::identity{}, then, otherwise)});
  // blocks::files::status would read all listings of a folder.
  store::ask_for_user<&blocks::library::status>(
    of.block_store().service(), {blocks::content_id{blocks::content::manifest, file.hash}},
    blocks::files::answer<blocks::file_status>{
      if_kept(reply, std::mem_fn(&blocks::file_status::is_pinned), then, otherwise)});
}

void when_feed_is_kept(const tree& of, const digest& feed, const http_reply& reply,
                       const std::function<void()>& then, const std::function<void()>& otherwise) {
  const auto decide = [=](const chunks::site_keeping& site) {
    if (site.in_blocks)
      return when_file_is_kept(of, {store_kind::blocks, *site.in_blocks}, reply, then, otherwise);
    site.is_kept ? then() : otherwise();
  };
  store::ask_for_user<&chunks::user_files::keeps_site>(
    of.overlay().service(), {feed}, chunks::files::answer<chunks::site_keeping>{or_refuse(reply, decide)});
}

} // namespace

bool names_proxy(const http_request& asked) {
  constexpr std::array headers{"forwarded",         "x-forwarded-for", "x-forwarded-host",
                               "x-forwarded-proto", "x-real-ip",       "via"};
  return std::ranges::any_of(headers, [&](const char* name) { return !asked.header(name).empty(); });
}

void when_admitted(const tree& of, const site_lists& lists, const http_request& asked, const site_name& site,
                   const http_reply& reply, const std::function<void()>& then) {
  if (of.is_blocked(site.address.hash))
    return reply(http_error(410, blocked_text));
  // A gateway with listed sites or a domain counts as public, as a visitor behind a proxy can look like a
  // local client.
  const bool is_local = lists.listed.empty() && lists.domain.empty() && is_from_this_machine(asked);
  if (lists.serves_all || is_local || lists.listed.contains(site.text()))
    return then();
  const auto refuse = [reply] {
    reply(http_error(403, "this gateway only serves what its operator has put, published or pinned, or has "
                          "listed in node.gateway_sites (node.gateway_serves_all lifts that)"));
  };
  site.is_feed ? when_feed_is_kept(of, site.address.hash, reply, then, refuse)
               : when_file_is_kept(of, site.address, reply, then, refuse);
}

} // namespace troupe::folders
