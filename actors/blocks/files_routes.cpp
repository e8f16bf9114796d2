// SPDX-License-Identifier: BSD-3-Clause
// The HTTP routes of the block exchange.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "actors/store/files/upkeep_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::blocks {
namespace {

constexpr const char* unknown_type = "application/octet-stream";

namespace json = boost::json;

json::object object_of(const file_status& of) {
  json::object told{{"cid", of.id.text()},
                    {"name", mended_utf8(of.about.name)},
                    {"type", mended_utf8(of.about.type)},
                    {"size", of.about.size},
                    {"tree", to_hex(of.about.tree)},
                    {"parts", of.parts_all()},
                    {"stored", of.parts},
                    {"pinned", of.is_pinned},
                    {"expires_ms", of.expires_ms > 0 ? json::value(of.expires_ms) : json::value(nullptr)},
                    {"folder", of.folder.has_value()}};
  if (of.folder) {
    told["entries"] = of.folder->entries;
    told["missing"] = of.folder->missing;
    told["total"] = of.folder->size;
  }
  return told;
}

json::object object_of(const download::report& of) {
  json::array peers;
  for (const auto& one : of.sources)
    peers.push_back({{"peer", to_base58(one.peer)},
                     {"actor", short_name(one.peer)},
                     {"has", one.has},
                     {"sent", one.got},
                     {"requested", one.waiting}});
  json::object made{{"cid", content_id{content::manifest, of.file}.text()},
                    {"stored", of.stored},
                    {"peers", std::move(peers)}};
  if (of.about) {
    made["name"] = mended_utf8(of.about->name);
    made["size"] = of.about->size;
    made["parts"] = parts_in(*of.about);
  }
  return made;
}

std::string file_json(const file_status& of) {
  return json::serialize(object_of(of));
}

std::string files_json(const file_list& all, const downloads& running) {
  json::array files;
  for (const auto& one : all.files)
    files.push_back(object_of(one));
  json::array transfers;
  for (const auto& one : running)
    transfers.push_back(object_of(one));
  return json::serialize(json::object{{"files", std::move(files)},
                                      {"used", all.used},
                                      {"quota", all.quota},
                                      {"downloads", std::move(transfers)}});
}

/// In `filename*`, `%` and what may not stand in a header becomes %xx (RFC 8187). Some clients only read
/// `filename`, which has `_` for all that they may take for something else (RFC 6266, appendix D).
std::string attachment(const std::string& name) {
  std::string plain;
  std::string encoded;
  for (const char each : name) {
    const auto byte = static_cast<unsigned char>(each);
    const bool is_harmless =
      byte >= ' ' && byte < 0x7f && std::string_view{"\"\\%/;"}.find(each) == std::string_view::npos;
    if (is_harmless || (byte & 0xc0) != 0x80) // one for each character of UTF-8
      plain += is_harmless ? each : '_';
    if (std::isalnum(byte) != 0 || each == '.' || each == '-' || each == '_')
      encoded += each;
    else
      encoded += fmt::format("%{:02X}", byte);
  }
  if (plain.starts_with('.')) // a stranger must not choose the name of a hidden file
    plain.front() = '_';
  return name.empty() ? "attachment"
                      : fmt::format("attachment; filename=\"{}\"; filename*=UTF-8''{}", plain, encoded);
}

http_response content_of(const files& of, const content_id& id, const manifest& about) {
  auto answer = served_file(id.text(), {about.size, [of, id](std::uint64_t first, std::uint64_t size) {
                                          return of.read(id, first, size);
                                        }});
  if (!about.type.empty())
    answer.content_type = about.type;
  answer.headers.emplace_back("Content-Disposition", attachment(about.name));
  return answer;
}

void put(const files& of, const http_request& asked, std::string name, const http_reply& reply) {
  if (!asked.body)
    return reply(http_error(422, "an empty file cannot be stored"));
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  std::string type{asked.header("content-type")};
  if (type.starts_with("application/x-www-form-urlencoded") || type == unknown_type) // as curl sends it
    type.clear();
  const auto body = folders::screened_body(asked, std::nullopt, reply);
  if (!body)
    return;
  body->allow(file_size_max);
  of.put(body, std::move(name), std::move(type), answer_with(reply, [](const content_id& id) {
           return fmt::format(R"({{"cid":"{}"}})", id.text());
         }));
}

void pin_file(const files& buyer, const content_id& id, const http_request& asked, const http_reply& reply) {
  if (buyer.service()->keeps_nothing) // Without `wait`, the answer would come before the refusal.
    return reply(http_error(409, store::nothing_is_kept));
  const auto waits = switch_in(asked, "wait", reply);
  if (waits && *waits)
    buyer.pin(id, job::start(buyer.service()->links.caller, reply).outcome([](const auto&) { return "{}"; }));
  else if (waits)
    buyer.find(id, or_refuse(reply, [buyer, id, reply](const manifest&) {
                 buyer.pin(id, [](const auto&) {}); // the list of files shows how far it is
                 reply({202, "application/json", "{}"});
               }));
}

/// Answers when the download has begun or is queued. The list of files shows how far it is.
void fetch_file(const files& of, const content_id& id, const http_reply& reply) {
  const auto once = std::make_shared<sure_answer<http_response>>(reply, http_error(503, job_was_lost));
  const auto answer = [once](http_response response) { once->end(std::move(response)); };
  of.fetch(id, [answer](const expected<manifest, file_problem>& about) {
    if (!about && about.error().status == 503)
      answer_done(answer)(about);
  });
  of.transfers([answer](const downloads&) { answer({202, "application/json", "{}"}); }); // after a refusal
}

/// Makes a handler of requests whose path has an address in its second segment.
template <class Serve>
http_handler with_address(Serve serve) {
  return [serve](const http_request& asked, const http_reply& reply) {
    const auto id = parse_content_id(address_in_path(asked.path));
    if (!id || id->kind != content::manifest)
      return reply(http_error(400, "this is not the address of a file, which begins with zDv"));
    if constexpr (std::is_invocable_v<Serve, content_id, http_reply>)
      serve(*id, reply);
    else
      serve(*id, asked, reply);
  };
}

/// Like with_address. `serve` first gets the files with the request's max_price.
template <class Serve>
api_route paid_route(const files& of, std::string method, std::string path, Serve serve,
                     std::vector<std::string> parameters = {}) {
  parameters.emplace_back("max_price");
  const auto handler = [of, serve](const http_request& asked, const http_reply& reply) {
    if (const auto max_price = max_price_in(asked, reply))
      with_address(std::bind_front(serve, of.paying(*max_price)))(asked, reply);
  };
  return {std::move(path), handler, std::move(method), false, std::move(parameters)};
}

void list_debts(const files& of, const http_request&, const http_reply& reply) {
  of.debts(answer_with(reply, [](const std::vector<debt>& debts) {
    json::array peers;
    for (const auto& [peer, owed_to_us, we_owe] : debts)
      peers.push_back({{"peer", to_base58(peer)}, {"owed_to_us", owed_to_us}, {"we_owe", we_owe}});
    return json::serialize(json::object{{"peers", std::move(peers)}});
  }));
}

void tell_spent(const files& of, const http_request&, const http_reply& reply) {
  reply(json_response(fmt::format(R"({{"spent":{}}})", of.service()->payments->spent.load())));
}

void settle_debt(const files& of, const http_request& asked, const http_reply& reply) {
  const auto peer = parse_peer_id(asked.last_segment());
  if (!peer)
    return reply(http_error(400, "this is not the id of a peer"));
  of.settle(*peer, answer_with(reply, [peer](const settlement& done) {
    return json::serialize(
      json::object{{"peer", to_base58(*peer)}, {"paid", done.paid}, {"total", done.total}});
  }));
}

} // namespace

std::optional<std::uint64_t> max_price_in(const http_request& asked, const http_reply& reply) {
  const auto max_price = count_in(asked, "max_price", price_max, reply);
  // Any site can make a browser send a GET, for example for an image.
  if (const auto site = asked.header("sec-fetch-site");
      max_price > 0U && (site == "cross-site" || site == "same-site")) {
    reply(http_error(403, "pages of other sites cannot spend this node's money"));
    return std::nullopt;
  }
  return max_price;
}

std::vector<api_route> file_routes(const files& of) {
  const auto list = [of](const http_request&, const http_reply& reply) {
    of.list(or_refuse(reply, [of, reply](const file_list& all) {
      of.transfers(
        [reply, all](const downloads& running) { reply(json_response(files_json(all, running))); });
    }));
  };
  const auto get = [](const files& buyer, const content_id& id, const http_reply& reply) {
    buyer.find(id, or_refuse(reply, [buyer, id, reply](const manifest& about) {
                 reply(content_of(buyer, id, about));
               }));
  };
  const auto status = [of](const content_id& id, const http_reply& reply) {
    of.status(id, answer_with(reply, file_json));
  };
  const auto remove = [of](const content_id& id, const http_request& asked, const http_reply& reply) {
    answer_when_done(of.service()->links.caller, asked, reply,
                     [&](auto done) { of.remove(id, files::answer<std::monostate>{done}); });
  };
  const auto post = [of](const http_request& asked, const http_reply& reply) {
    put(of, asked, std::string{asked.parameter("name")}, reply);
  };
  const auto put_named = [of](const http_request& asked, const http_reply& reply) { // for `curl -T FILE URL/`
    put(of, asked, asked.has_parameter("name") ? std::string{asked.parameter("name")} : asked.name, reply);
  };
  const auto timers = of.service()->links.caller;
  const auto unpin = [of](const content_id& id, const http_request& asked, const http_reply& reply) {
    answer_when_done(of.service()->links.caller, asked, reply,
                     [&](auto done) { of.unpin(id, files::answer<std::monostate>{done}); });
  };
  const auto check = [timers](const files& buyer, const content_id& id, const http_reply& reply) {
    const auto report = job::start(timers, reply);
    buyer.check_peers(id, report.client(), [report](const expected<std::monostate, file_problem>& got) {
      if (!got && got.error().status != 404 &&
          !got.error().has_stalled) // that says nothing about the other nodes
        return report.outcome([](auto) { return ""; })(got);
      store::availability(report)(got ? expected<void, explained>{}
                                      : unexpected(explained{got.error().text}));
    });
  };
  std::vector<api_route> routes{
    {"", list},
    storing({.path = "", .serve = post, .method = "POST", .parameters = {"name", "secrets"}}),
    storing({.path = "/*", .serve = put_named, .method = "PUT", .parameters = {"name", "secrets"}}),
    {"/debts", std::bind_front(list_debts, of)},
    {"/spent", std::bind_front(tell_spent, of)},
    {"/settle/*", std::bind_front(settle_debt, of), "POST", true},
    paid_route(of, "GET", "/*", get),
    paid_route(of, "POST", "/*", fetch_file),
    {.path = "/*", .serve = with_address(remove), .method = "DELETE", .parameters = {"wait"}},
    {"/*/status", with_address(status)},
    storing(paid_route(of, "POST", "/*/pin", pin_file, {"wait"})),
    {.path = "/*/pin", .serve = with_address(unpin), .method = "DELETE", .parameters = {"wait"}},
    paid_route(of, "POST", "/*/check", check)};
  for (const auto* name : {"/gc", "/check", "/debts", "/spent"}) // a file may have the name of a route
    routes.push_back(
      storing({.path = name, .serve = put_named, .method = "PUT", .parameters = {"name", "secrets"}}));
  store::add_upkeep_routes(routes, of, timers,
                           [](const digest& file) { return content_id{content::manifest, file}.text(); });
  return routes;
}

} // namespace troupe::blocks
