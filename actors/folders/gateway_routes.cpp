// SPDX-License-Identifier: BSD-3-Clause
// The gateway: serves folders and feeds to browsers (docs/reference/files.md, "The gateway"). A site is
// either below a path such as /ADDRESS/, or has a host of its own. The answers are made on the node's caller.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/folders/page_versions.hpp"
#include "actors/folders/paths_interface.hpp"
#include "actors/folders/site_access_interface.hpp"
#include "actors/folders/site_host.hpp"
#include "actors/runtime/served_file.hpp"
#include "messages/codec/media_type.hpp"
#include "messages/codec/percent_encoding.hpp"

#include <fmt/format.h>

namespace troupe::folders {
namespace {

std::string html_text(std::string_view text) {
  std::string escaped;
  for (const char letter : text)
    escaped += letter == '<' || letter == '>' || letter == '&' ? fmt::format("&#{};", int{letter})
                                                               : std::string{letter};
  return escaped;
}

constexpr std::size_t folder_rows_max = 2'000; // 4 MiB with the worst names

http_response folder_page(const place& at, const listing_part& first) {
  auto answer = served_file("list-" + file_address{at.root.store, at.found.hash}.text(), {0, nullptr});
  answer.content_type = "text/html; charset=utf-8";
  answer.body =
    fmt::format("<!doctype html>\n<meta name=viewport content='width=device-width'><meta name=color-scheme "
                "content='light dark'>\n"
                "<title>{0}/</"
                "title>\n<style>body{{font-family:sans-serif;margin:2em}}td+td{{padding-left:2em;text-align:"
                "right}}</style>\n"
                "<h1>{0}/</h1>\n<table>\n{1}",
                html_text(at.found.name), at.found.name.empty() ? "" : "<tr><td><a href=\"../\">../</a>\n");
  for (const auto& listed : first.entries)
    answer.body +=
      fmt::format("<tr><td><a href=\"./{0}{2}\">{1}{2}</a><td>{3}\n", percent_encoded(listed.name),
                  html_text(listed.name), listed.is_folder() ? "/" : "",
                  listed.is_folder() ? "" : fmt::format("{} bytes", listed.size));
  answer.body += "</table>\n";
  if (first.next < at.found.size)
    answer.body += "<p>Further entries are not shown. <code>troupe ls</code> lists all.\n";
  return answer;
}

http_response redirect_to(const std::string& target) {
  return {302, "text/plain", "", {{"Location", target}}};
}

/// What all requests to a gateway share.
struct gateway_state {
  const site_lists lists;
  page_versions versions = {};
};

/// One request for a path of a site.
struct visit {
  tree of;
  std::shared_ptr<gateway_state> gateway;
  site_name site;
  std::string path; ///< Within the site. It begins with a slash, or is empty.
  bool has_own_host;
  /// Links in a page only work below a slash. This target is relative, so it also fits behind a proxy.
  std::string with_slash;
  std::string without_slash; ///< likewise; empty unless the client has sent a slash at the end
  http_reply reply;
  browser visitor;
  bool is_for_page;  ///< The browser navigates, and does not load a part of a page.
  bool is_for_frame; ///< That page may be a part of another one.
  bool takes_html;

  // `root` is an address, which a path may follow.

  void serve(const std::string& root) const {
    of.resolve(root + path, [*this, root](const expected<place, folder_problem>& at) {
      if (!at && at.error().is_absent)
        return serve_page_or(root, [=, *this] { serve_in_place(root, fallbacks(), at.error()); });
      or_refuse(reply, [&](const place& found) { serve_place(root, found); })(at);
    });
  }

  /// The parts of a page come from the page's version, unless that version lacks them or is gone.
  void serve_feed(const digest& feed) const {
    if (!of.overlay().service())
      return reply(http_error(404, chunks::running::absent));
    const auto of_page =
      is_for_page && !is_for_frame ? std::nullopt : gateway->versions.find(feed, visitor, now_ms());
    if (!of_page)
      return serve_latest(feed);
    auto first_try = *this;
    first_try.has_own_host = false; // That version's home page must not stand in for a new file.
    first_try.reply = [*this, feed](http_response answer) {
      answer.status == 404 || answer.status >= 500 ? serve_latest(feed) : reply(std::move(answer));
    };
    first_try.serve(*of_page);
  }

private:
  struct fallback {
    std::string path;
    unsigned status;
  };

  std::uint64_t now_ms() const { return of.overlay().service()->links.context.clock->wall_ms(); }

  void serve_update(const digest& feed, std::uint64_t number, const std::string& target) const {
    if (!is_for_page)
      return serve(target);
    const auto cookie = gateway->versions.note_page(feed, visitor, number, target, now_ms());
    auto page = *this;
    if (has_own_host)
      page.reply = [reply = reply, cookie](http_response answer) {
        set_header(answer, "Set-Cookie", cookie);
        reply(std::move(answer));
      };
    page.serve(target);
  }

  /// The lookup does not wait for a silent peer, which would take all sites down.
  void serve_latest(const digest& feed) const {
    const auto& service = of.overlay().service();
    const auto found = [*this, feed](const chunks::feed_update& update) {
      if (const auto target = path_in_update(update.content))
        return serve_update(feed, update.number, *target);
      if (path.size() > 1)
        return reply(http_error(409, "the latest update of the feed is no address"));
      reply(
        {200, "text/plain; charset=utf-8", update.content, {{"ETag", fmt::format("\"{}\"", update.number)}}});
    };
    post(service->feeds, chunks::want_latest{feed, {service->links.caller, or_refuse(reply, found)}, true});
  }

  /// A link or a name without its extension may have led to a blocked path.
  bool is_blocked(const std::string& root, const place& at) const {
    const auto above = split_path(root).second + "/";
    return at.path.starts_with(above) && gateway->lists.blocks(site, at.path.substr(above.size()));
  }
  http_response file_at(const std::string& root, const place& file) const {
    return is_blocked(root, file) ? http_error(410, blocked_text) : content_at(of, file);
  }

  /// A name with a dot may be that of a user, as in /users/j.doe, but also that of a missing download.
  bool may_be_page() const {
    const auto bare = path.substr(0, path.find_last_not_of('/') + 1);
    const auto name = bare.substr(bare.rfind('/') + 1);
    return !path.starts_with("/.well-known/") && media_type_of(name) == unknown_media_type &&
           (takes_html || !name.contains('.'));
  }

  /// Serves PATH.html if the site has that file. A request for PATH/ is redirected to PATH, as the page's
  /// relative links would break otherwise.
  void serve_page_or(const std::string& root, const std::function<void()>& otherwise) const {
    const bool has_slash = path.ends_with('/');
    const auto bare = path.substr(0, path.size() - (has_slash ? 1 : 0));
    if (bare.empty() || bare.ends_with('/') || (has_slash && without_slash.empty()))
      return otherwise();
    of.resolve(root + bare + ".html", [=, *this](const expected<place, folder_problem>& page) {
      if (page ? page->found.is_folder() : page.error().is_absent)
        return otherwise();
      or_refuse(reply, [&](const place& file) {
        reply(has_slash ? redirect_to(without_slash) : file_at(root, file));
      })(page);
    });
  }

  void serve_place(const std::string& root, const place& at) const {
    if (!at.found.is_folder() || is_blocked(root, at))
      return reply(file_at(root, at));
    if (!path.ends_with('/'))
      return serve_page_or(root, [*this] { reply(redirect_to(with_slash)); });
    of.resolve_in(at, "index.html", [=, *this](const expected<place, folder_problem>& index) {
      if (index ? !index->found.is_folder() : !index.error().is_absent)
        return or_refuse(reply, [&](const place& file) { reply(file_at(root, file)); })(index);
      serve_page_or(root, [*this, at] {
        of.list_part(at, 0, folder_rows_max, or_refuse(reply, [*this, at](const listing_part& first) {
                       reply(folder_page(at, first));
                     }));
      });
    });
  }

  /// Returns what to serve if the path leads nowhere, the last choice first. A site without a page for errors
  /// is taken for a single-page application. Its missing scripts and images must not get that page, though.
  std::vector<fallback> fallbacks() const {
    if (!has_own_host)
      return {};
    if (!may_be_page())
      return {{"/404.html", 404}};
    return {{"/index.html", 200}, {"/404.html", 404}};
  }

  void serve_in_place(const std::string& root, std::vector<fallback> left, const folder_problem& why) const {
    if (left.empty())
      return reply(http_error(why.status, why.text));
    const auto next = left.back();
    left.pop_back();
    of.resolve(root + next.path, [=, *this](const expected<place, folder_problem>& at) {
      if (at ? at->found.is_folder() : at.error().is_absent)
        return serve_in_place(root, left, why);
      or_refuse(reply, [&](const place& page) {
        auto answer = file_at(root, page);
        answer.status = answer.status == 200 ? next.status : answer.status;
        set_header(answer, "Vary", "Accept");
        reply(std::move(answer));
      })(at);
    });
  }
};

/// Sites below paths share a host, so a sandbox has to give each page an origin of its own. Otherwise they
/// could read each other's storage, and the cookies of other ports. Their own fonts, modules and data are
/// foreign to that origin, so all may read them.
http_response for_browsers(http_response answer, const asked_host& host, bool can_change) {
  std::erase_if(answer.headers, [](const auto& field) { return field.first == "Content-Security-Policy"; });
  if (!host.site)
    set_header(
      answer, "Content-Security-Policy",
      "sandbox allow-scripts allow-forms allow-modals allow-downloads allow-pointer-lock allow-popups "
      "allow-popups-to-escape-sandbox");
  if (host.has_sites_below)
    set_header(answer, "Vary", "Sec-Fetch-Mode, Upgrade-Insecure-Requests");
  set_header(answer, "Access-Control-Allow-Origin", "*");
  set_header(answer, "Access-Control-Expose-Headers", "*");
  set_header(answer, "X-Content-Type-Options", "nosniff");
  set_header(answer, "Cache-Control",
             can_change || answer.status != 200 ? "no-cache" : "public, max-age=31536000, immutable");
  return answer;
}

/// Browsers only send the first header to localhost and over HTTPS.
bool is_navigation(const http_request& asked) {
  return asked.header("sec-fetch-mode") == "navigate" || asked.header("upgrade-insecure-requests") == "1";
}

void serve_site(const tree& of, const std::shared_ptr<gateway_state>& gateway, const http_request& asked,
                const http_reply& client) {
  const auto& lists = gateway->lists;
  const auto host = asked_host::of(asked.header("host"), lists, names_proxy(asked));
  const auto path = host.site ? *host.site + path_in(asked) : path_in(asked).substr(1);
  const auto site = path.substr(0, path.find('/'));
  const http_reply reply = [client, host,
                            can_change = host.is_chosen || is_in_feed(path)](http_response answer) {
    client(for_browsers(std::move(answer), host, can_change));
  };
  if (asked.method != "GET") {
    auto answer = asked.method == "OPTIONS" ? http_response{200, "text/plain"}
                                            : http_error(405, "the gateway only reads");
    answer.headers = {{"Allow", "GET, HEAD, OPTIONS"}, {"Access-Control-Allow-Headers", "*"}};
    return reply(std::move(answer));
  }
  if (path.empty())
    return reply({200, "text/plain", "This is a gateway of troupe. Open /ADDRESS/PATH or /feed:ID/PATH.\n"});
  const auto& raw = asked.raw_path;
  if (const auto label = label_of_site(site); label && host.has_sites_below && is_navigation(asked))
    return reply(
      redirect_to(fmt::format("//{}.{}/{}{}", *label, asked.header("host"),
                              raw.substr(std::min(raw.find('/', 1), raw.size() - 1) + 1), asked.raw_query)));
  const auto name = site_name::parse(site);
  if (!name)
    return reply(http_error(404,
                            "open /ADDRESS/PATH or /feed:ID/PATH (a site with absolute links needs a host of "
                            "its own: open it on localhost)"));
  if (lists.blocks(*name, path.substr(site.size())))
    return reply(http_error(410, blocked_text));
  const auto bare = raw.substr(0, raw.find_last_not_of('/') + 1);
  const auto last_name = bare.substr(bare.rfind('/') + 1);
  const visit wanted{of,
                     gateway,
                     *name,
                     path.substr(site.size()),
                     host.site.has_value(),
                     "./" + last_name + "/" + asked.raw_query,
                     raw.ends_with('/') ? "../" + last_name + asked.raw_query : "",
                     reply,
                     browser::of(asked),
                     is_navigation(asked),
                     asked.header("sec-fetch-dest").ends_with("frame"),
                     asked.header("accept").contains("text/html")};
  when_admitted(of, lists, asked, *name, reply, [wanted, name] {
    name->is_feed ? wanted.serve_feed(name->address.hash) : wanted.serve(name->text());
  });
}

} // namespace

expected<http_handler, explained> gateway_handler(const tree& of, const gateway_rules& rules) {
  return site_lists::of(rules).map([&](const site_lists& lists) -> http_handler {
    return std::bind_front(serve_site, of.paying(0).evicting().blocking(lists.blocked),
                           std::make_shared<gateway_state>(lists));
  });
}

expected<void, explained> check_rules(const gateway_rules& rules) {
  return site_lists::of(rules).map([](const site_lists&) {});
}

} // namespace troupe::folders
