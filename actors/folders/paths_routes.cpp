// SPDX-License-Identifier: BSD-3-Clause
// Paths over HTTP for programs, below /api/v1/files (docs/reference/http-api.md).
#include "actors/blocks/exchange_interface.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/folders/paths_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "messages/codec/media_type.hpp"
#include "messages/codec/percent_encoding.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::folders {

std::string path_in(const http_request& asked) {
  return asked.raw_path.empty() ? asked.path : percent_decoded(asked.raw_path).value_or(asked.path);
}

bool is_in_feed(std::string_view path) {
  return !file_address::parse(path.substr(0, path.find('/')));
}

void set_header(http_response& answer, const std::string& name, const std::string& value) {
  std::erase_if(answer.headers, [&](const auto& field) { return field.first == name; });
  answer.headers.emplace_back(name, value);
}

http_response content_at(const tree& of, const place& file) {
  auto answer =
    served_file(file_address{file.root.store, file.found.hash}.text(),
                {file.found.size, [of, file](auto first, auto size) { return of.read(file, first, size); }});
  answer.content_type =
    file.found.name.empty() && !file.type.empty() ? file.type : media_type_of(file.found.name);
  if (file.found.size == 0) // the server leaves it out then, and browsers would refuse an empty script
    answer.headers.emplace_back("Content-Type", answer.content_type);
  return answer;
}

namespace {

boost::json::object entry_json(const entry& listed, store_kind store) {
  boost::json::object told{
    {"kind", name_of(listed.kind)}, {"name", listed.name}, {"size", listed.size}, {"address", nullptr}};
  if (listed.hash != digest{})
    told["address"] = file_address{store, listed.hash}.text();
  return told;
}

/// More than fit into a listing of 4 MiB, so a client that knows no `next` gets all of each such folder.
constexpr std::uint64_t listed_default = 400'000;

std::string place_json(const place& at, const listing_part& part) {
  auto told = entry_json(at.found, at.root.store);
  told["root"] = at.root.text();
  told["path"] = at.path;
  if (!at.found.is_folder()) {
    told["parity"] = at.parity;
    return boost::json::serialize(told);
  }
  if (part.next < at.found.size)
    told["next"] = part.next;
  auto text = boost::json::serialize(told); // as objects, the entries would take five times the memory
  text.replace(text.size() - 1, 1, R"(,"entries":[)");
  for (const auto& listed : part.entries)
    text.append(text.ends_with('[') ? "" : ",")
      .append(boost::json::serialize(entry_json(listed, at.root.store)));
  return text + "]}";
}

void get_path(const tree& of, const http_request& asked, const http_reply& reply) {
  const auto format = typed::lower_case(asked.parameter("format"));
  if (!format.empty() && format != "json" && format != "pack" && format != "raw")
    return reply(http_error(400, "write format=json, format=pack or format=raw"));
  const auto skipped = count_in(asked, "skip", skip_all, reply);
  const auto first = skipped ? count_in(asked, "from", listing_size_max, reply) : std::nullopt;
  const auto limit = first ? count_in(asked, "limit", entries_max, reply) : std::nullopt;
  if (!limit)
    return;
  const auto count = asked.has_parameter("limit") ? *limit : listed_default;
  const auto path = path_in(asked).substr(std::string_view{"/api/v1/files/"}.size());
  of.resolve(
    path, or_refuse(reply, [=, skip = *skipped](const place& at) {
      if (format == "pack" && !at.found.is_folder())
        return reply(http_error(400, "only a folder can be packed"));
      if (format == "pack")
        return reply(
          {200, "application/octet-stream", {}, {{"X-Content-Type-Options", "nosniff"}}, of.pack(at, skip)});
      if (at.found.is_folder() && format != "raw")
        return of.list_part(at, *first, count, answer_with(reply, std::bind_front(place_json, at)));
      if (format == "json")
        return reply(json_response(place_json(at, {})));
      auto answer = content_at(of, at);
      set_header(answer, "Content-Disposition", "attachment");
      if (is_in_feed(path))
        set_header(answer, "Cache-Control", "no-cache");
      reply(std::move(answer));
    }));
}

void put_pack(const tree& of, const http_request& asked, const http_reply& reply) {
  const auto in_overlay = switch_in(asked, "overlay", reply);
  if (!in_overlay)
    return;
  if (*in_overlay)
    return of.overlay().service() ? chunks::serve_upload(of.overlay(), true, asked, reply)
                                  : reply(http_error(404, chunks::running::absent));
  if (asked.has_parameter("parity") || asked.has_parameter("copies") || asked.has_parameter("pin") ||
      asked.has_parameter("version_of"))
    return reply(http_error(400, "parity, copies, pin and version_of need overlay=true"));
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  const auto body = screened_body(asked, store_kind::blocks, reply);
  if (!body)
    return;
  body->allow(UINT64_MAX);
  of.put(body, {}, answer_with(reply, [](const file_address& root) {
           return fmt::format(R"({{"address":"{0}","cid":"{0}"}})", root.text());
         }));
}

} // namespace

std::vector<api_route> folder_routes(const tree& of) {
  const auto get = [of](const http_request& asked, const http_reply& reply) {
    if (const auto max_price = blocks::max_price_in(asked, reply))
      get_path(of.paying(*max_price), asked, reply);
  };
  return {{.path = "",
           .serve = std::bind_front(put_pack, of),
           .method = "POST",
           .parameters = {"overlay", "parity", "pin", "copies", "hidden", "secrets", "version_of"},
           .stores = true},
          {.path = "/**", .serve = get, .parameters = {"format", "skip", "from", "limit", "max_price"}}};
}

} // namespace troupe::folders
