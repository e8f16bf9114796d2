// SPDX-License-Identifier: BSD-3-Clause
// The HTTP routes of the block exchange.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::blocks {
namespace {

constexpr const char* unknown_type = "application/octet-stream";

namespace json = boost::json;

json::object object_of(const file_status& of) {
  return {{"cid", of.id.text()},
          {"name", mended_utf8(of.about.name)},
          {"type", mended_utf8(of.about.type)},
          {"size", of.about.size},
          {"tree", to_hex(of.about.tree)},
          {"parts", of.parts_all()},
          {"stored", of.parts},
          {"expires_ms", of.expires_ms > 0 ? json::value(of.expires_ms) : json::value(nullptr)}};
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

/// `%` and what may not stand in a header becomes %xx (RFC 8187).
std::string attachment(const std::string& name) {
  std::string encoded;
  for (const char each : name)
    if (std::isalnum(static_cast<unsigned char>(each)) != 0 || each == '.' || each == '-' || each == '_')
      encoded += each;
    else
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(each));
  return name.empty() ? "attachment" : "attachment; filename*=UTF-8''" + encoded;
}

http_response content_of(const files& of, const content_id& id, const manifest& about) {
  auto answer = served_file(
    id.text(), {about.size, [of, id](std::uint64_t first, std::uint64_t) { return of.read(id, first); }});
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
  asked.body->allow(file_size_max);
  of.put(asked.body, std::move(name), std::move(type), answer_with(reply, [](const content_id& id) {
           return fmt::format(R"({{"cid":"{}"}})", id.text());
         }));
}

/// Makes a handler of requests whose path has an address in its second segment.
template <class Serve>
http_handler with_address(Serve serve) {
  return [serve](const http_request& asked, const http_reply& reply) {
    const auto id = parse_content_id(address_in_path(asked.path));
    if (!id || id->kind != content::manifest)
      return reply(http_error(400, "this is not the address of a file, which begins with zDv"));
    serve(*id, reply);
  };
}

} // namespace

std::vector<api_route> file_routes(const files& of) {
  const auto list = [of](const http_request&, const http_reply& reply) {
    of.list(or_refuse(reply, [of, reply](const file_list& all) {
      of.transfers(
        [reply, all](const downloads& running) { reply(json_response(files_json(all, running))); });
    }));
  };
  const auto get = [of](const content_id& id, const http_reply& reply) {
    of.find(id,
            or_refuse(reply, [of, id, reply](const manifest& about) { reply(content_of(of, id, about)); }));
  };
  const auto status = [of](const content_id& id, const http_reply& reply) {
    of.status(id, answer_with(reply, file_json));
  };
  const auto remove = [of](const content_id& id, const http_reply& reply) {
    of.remove(id, answer_done(reply));
  };
  const auto fetch = [of](const content_id& id, const http_reply& reply) {
    of.fetch(id, [](const auto&) {}); // the list of files shows how far it is
    reply({202, "application/json", "{}"});
  };
  const auto post = [of](const http_request& asked, const http_reply& reply) {
    put(of, asked, std::string{asked.parameter("name")}, reply);
  };
  const auto put_named = [of](const http_request& asked, const http_reply& reply) { // for `curl -T FILE URL/`
    put(of, asked, asked.has_parameter("name") ? std::string{asked.parameter("name")} : asked.name, reply);
  };
  return {{"", list},
          {.path = "", .serve = post, .method = "POST", .parameters = {"name"}},
          {.path = "/*", .serve = put_named, .method = "PUT", .parameters = {"name"}},
          {"/*", with_address(get)},
          {"/*", with_address(fetch), "POST"},
          {"/*", with_address(remove), "DELETE"},
          {"/*/status", with_address(status)}};
}

} // namespace troupe::blocks
