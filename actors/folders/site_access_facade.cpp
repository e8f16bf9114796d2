// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/exchange_interface.hpp"
#include "actors/folders/site_access_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "messages/codec/typed_text.hpp"

#include <algorithm>

namespace troupe::folders {
namespace {

/// A proxy on this machine connects from loopback, too. Most pass on the public host or name their client.
bool is_from_this_machine(const http_request& asked) {
  const auto is_loopback = [](std::string_view ip) {
    return ip == "::1" || ip == "[::1]" || ip.starts_with("::ffff:127.") ||
           (ip.starts_with("127.") && ip.find_first_not_of("0123456789.") == std::string_view::npos);
  };
  const auto header = typed::lower_case(asked.header("host"));
  const auto host = header.ends_with(']') ? header : header.substr(0, header.rfind(':'));
  const bool is_proxied = std::ranges::any_of(std::array{"forwarded", "x-forwarded-for", "x-real-ip", "via"},
                                              [&](const char* name) { return !asked.header(name).empty(); });
  return is_loopback(asked.peer) && !is_proxied &&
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

} // namespace

void when_admitted(const tree& of, const site_lists& lists, const http_request& asked, const site_name& site,
                   const http_reply& reply, const std::function<void()>& then) {
  const auto hash = site.address.hash;
  if (of.is_blocked(hash))
    return reply(http_error(410, blocked_text));
  // A gateway with listed sites counts as public, as a visitor behind a proxy can look like a local client.
  const bool is_local = lists.listed.empty() && is_from_this_machine(asked);
  if (lists.serves_all || is_local || lists.listed.contains(site.text()))
    return then();
  const auto refuse = [reply] {
    reply(http_error(403, "this gateway only serves what its operator has put, published or pinned, or has "
                          "listed in node.gateway_sites (node.gateway_serves_all lifts that)"));
  };
  if (site.address.store == store_kind::blocks) // blocks::files::status would read all listings of a folder.
    return store::ask_for_user<&blocks::library::status>(
      of.block_store().service(), {blocks::content_id{blocks::content::manifest, hash}},
      blocks::files::answer<blocks::file_status>{
        if_kept(reply, std::mem_fn(&blocks::file_status::is_pinned), then, refuse)});
  if (!site.is_feed)
    return of.overlay().list(hash, if_kept(reply, std::not_fn(std::ranges::empty), then, refuse));
  const chunks::feeds feeds{of.overlay().service()};
  const auto is_pinned = [hash](const auto& all) {
    return std::ranges::contains(all, hash, &chunks::pinned_feed::feed);
  };
  const auto is_own = [hash](const auto& all) {
    return std::ranges::contains(all, hash, &chunks::own_feed::id);
  };
  feeds.pins(if_kept(reply, is_pinned, then, [=] { feeds.list(if_kept(reply, is_own, then, refuse)); }));
}

} // namespace troupe::folders
