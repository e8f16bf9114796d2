// SPDX-License-Identifier: BSD-3-Clause
// What users see of the chunks: HTTP routes and console commands.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/runtime/served_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::chunks {
namespace {

namespace json = boost::json;

std::string state_json(const store_state& stored, const sync_state& now) {
  json::array pinned;
  json::array incomplete;
  for (const auto& one : stored.pinned) {
    pinned.emplace_back(to_hex(one.root));
    if (!one.is_complete)
      incomplete.emplace_back(to_hex(one.root));
  }
  json::array streams;
  for (const auto& one : now.streams)
    streams.push_back({{"peer", to_base58(one.peer)},
                       {"actor", short_name(one.peer)},
                       {"bin", one.bin},
                       {"newest", one.now.newest},
                       {"lag", one.now.lag},
                       {"synced", one.now.is_synced}});
  json::array peers;
  for (const auto& [peer, is_synced] : now.peers)
    peers.push_back({{"peer", to_base58(peer)}, {"actor", short_name(peer)}, {"synced", is_synced}});
  return json::serialize(json::object{{"chunks", stored.chunks},
                                      {"used", stored.used},
                                      {"quota", stored.quota},
                                      {"deleted", stored.deleted},
                                      {"only_here", now.is_light ? 0 : stored.only_here},
                                      {"pinned", std::move(pinned)},
                                      {"incomplete", std::move(incomplete)},
                                      {"synced", now.is_synced},
                                      {"streams", std::move(streams)},
                                      {"peers", std::move(peers)}});
}

std::string sync_text(const store_state& stored, const sync_state& now) {
  std::string text;
  for (const auto& one : now.streams)
    text += fmt::format("{} bin {}: lag {}\n", short_name(one.peer), one.bin, one.now.lag);
  text += now.is_synced ? "this node has everything" : "this node does not have everything yet";
  if (now.is_light)
    return text;
  if (stored.only_here == 0)
    return text + "\nother nodes have all of its chunks, too";
  return text +
         fmt::format("\n{} chunks are only on this node: keep it running and connected", stored.only_here);
}

/// Answers with the text that `describe` makes of what is stored, and of how far this node is with its peers.
void ask_state(const files& of, std::string (*describe)(const store_state&, const sync_state&),
               const files::answer<std::string>& done) {
  of.status([=](const expected<store_state, chunk_problem>& stored) {
    of.streams([=](const auto& now) {
      done(stored && now
             ? describe(*stored, *now)
             : expected<std::string, chunk_problem>{unexpected(stored ? now.error() : stored.error())});
    });
  });
}

void put_file(const files& of, const http_request& asked, const http_reply& reply) {
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  const auto pin = asked.has_parameter("pin") ? typed::parse_switch(asked.parameter("pin")) : false;
  if (!pin)
    return reply(http_error(400, "write pin=true or pin=false"));
  const auto body = asked.body ? asked.body : whole_body("");
  body->allow(UINT64_MAX);
  of.put(body, or_refuse(reply, [of, pins = *pin, reply](const digest& file) {
           const auto told = fmt::format(R"({{"address":"{}"}})", to_hex(file));
           pins ? of.pin(file, answer_with(reply, [told](auto) { return std::string{told}; }))
                : reply(json_response(told));
         }));
}

void get_file(const files& of, const digest& file, const http_reply& reply) {
  of.find(file, or_refuse(reply, [of, file, reply](std::uint64_t size) {
            auto answer =
              served_file(to_hex(file),
                          {size, [of, file](auto first, auto count) { return of.read(file, first, count); }});
            answer.headers.emplace_back("Content-Disposition", "attachment");
            reply(std::move(answer));
          }));
}

/// Answers when the file is found. A large one needs more time than a request may take.
void pin_file(const files& of, const digest& file, const http_reply& reply) {
  of.find(file, or_refuse(reply, [of, file, reply](std::uint64_t) {
            of.pin(file, [](const auto&) {}); // the list of pinned files shows it
            reply({202, "application/json", "{}"});
          }));
}

template <void (files::*Change)(const digest&, files::answer<std::monostate>) const>
void change_file(const files& of, const digest& file, const http_reply& reply) {
  (of.*Change)(file, answer_done(reply));
}

/// Makes a handler of requests whose path has an address in its second segment.
http_handler with_file(const files& of, void (*serve)(const files&, const digest&, const http_reply&)) {
  return [of, serve](const http_request& asked, const http_reply& reply) {
    const auto address = from_hex(address_in_path(asked.path));
    digest file{};
    if (!address || address->size() != file.size())
      return reply(http_error(400, "the address of a file has 64 hexadecimal digits"));
    std::ranges::copy(*address, file.begin());
    serve(of, file, reply);
  };
}

} // namespace

std::vector<api_route> chunk_routes(const files& of) {
  const auto state = [of](const http_request&, const http_reply& reply) {
    ask_state(of, state_json, answer_with(reply, std::identity{}));
  };
  const auto put = [of](const http_request& asked, const http_reply& reply) { put_file(of, asked, reply); };
  // A name is allowed, as for other files, but those in the overlay do not keep it.
  const std::vector<std::string> parameters{"pin", "name"};
  return {{"", state},
          {.path = "", .serve = put, .method = "POST", .parameters = parameters},
          {.path = "/*", .serve = put, .method = "PUT", .parameters = parameters}, // for `curl -T FILE URL/`
          {"/*", with_file(of, get_file)},
          {"/*", with_file(of, change_file<&files::remove>), "DELETE"},
          {"/*/pin", with_file(of, pin_file), "POST"},
          {"/*/pin", with_file(of, change_file<&files::unpin>), "DELETE"}};
}

std::vector<console_command> chunk_commands(const files& of) {
  console_command sync{
    "sync", "help: sync expects no arguments",
    "show whether this node has all chunks that it should have, and others have those of this node"};
  sync.run = [of](const std::vector<std::string>&, const console_answer& done) {
    ask_state(of, sync_text, [done](const auto& text) {
      done(text.map_error([](const auto& why) { return explained{why.text}; }));
    });
  };
  return {std::move(sync)};
}

} // namespace troupe::chunks
