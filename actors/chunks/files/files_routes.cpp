// SPDX-License-Identifier: BSD-3-Clause
// What users see of the chunks: HTTP routes and console commands.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/feeds/feeds_interface.hpp"
#include "actors/chunks/files/opened_file_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "actors/store/files/upkeep_interface.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <charconv>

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

/// A busy node tells the client to try again.
http_response with_retry_hint(http_response answer, const chunk_problem& why) {
  if (why.status == 503 && !why.is_final)
    answer.headers.emplace_back("Retry-After", "1");
  return answer;
}

json::object file_json(const kept_file& file) {
  return {{"address", to_hex(file.address)},
          {"size", file.size ? json::value(*file.size) : json::value(nullptr)},
          {"pinned", file.is_pinned},
          {"complete", file.is_complete},
          {"only_here", file.only_here},
          {"folder", file.is_folder},
          {"parity", file.parity}};
}

void list_files(const files& of, const http_reply& reply) {
  of.status(or_refuse(reply, [of, reply](const store_state& stored) {
    of.list(std::nullopt,
            answer_with(reply, [used = stored.used, quota = stored.quota](const std::vector<kept_file>& all) {
              json::array listed;
              for (const auto& file : all)
                listed.push_back(file_json(file));
              return json::serialize(
                json::object{{"files", std::move(listed)}, {"used", used}, {"quota", quota}});
            }));
  }));
}

void describe_file(const files& of, const digest& file, const http_request&, const http_reply& reply) {
  of.list(file, or_refuse(reply, [reply](const std::vector<kept_file>& found) {
            reply(found.empty() ? http_error(404, "the file was not put or pinned on this node (`troupe "
                                                  "check ADDRESS` tells whether other nodes have it)")
                                : json_response(json::serialize(file_json(found.front()))));
          }));
}

void await_copies(const files& of, const digest& file, const http_request& asked, const http_reply& reply) {
  const auto copies = count_in(asked, "copies", copies_max, reply);
  if (!copies)
    return;
  const auto tell_left = [of, file](const job::reporter& report) {
    of.list(file, [report](const auto& found) {
      if (found && !found->empty() && found->front().only_here > 0)
        report.progress(fmt::format(R"({{"left":{}}})", found->front().only_here));
    });
  };
  const auto report = job::start(of.service()->links.caller, reply, tell_left);
  of.await_copies(file, *copies,
                  report.outcome([](std::size_t found) { return fmt::format(R"({{"copies":{}}})", found); }));
}

std::string health_json(const health& found) {
  json::object told{{"available", found.why_lost.empty()},
                    {"chunks", found.chunks},
                    {"missing", found.missing},
                    {"repaired", found.repaired}};
  if (!found.why_lost.empty())
    told["why"] = found.why_lost;
  return json::serialize(told);
}

void check_file(const files& of, const digest& file, const http_request& asked, const http_reply& reply) {
  const auto repairs = switch_in(asked, "repair", reply);
  if (!repairs)
    return;
  const auto report = job::start(of.service()->links.caller, reply);
  const auto progress = [report](const health& so_far) {
    return report.progress(fmt::format(R"({{"checked":{}}})", so_far.size));
  };
  of.check_health(file, *repairs, progress, report.outcome(health_json));
}

void get_file(const files& of, const digest& file, const http_request&, const http_reply& reply) {
  files::answer<opened_file> found = or_refuse(reply, [file, reply](const opened_file& opened) {
    const auto& [shape, content] = opened;
    auto answer = served_file(to_hex(file), content);
    answer.headers.emplace_back("Content-Disposition", "attachment");
    if (shape.parity > 0) // a client needs it to compute the address
      answer.headers.emplace_back("Troupe-Parity", std::to_string(shape.parity));
    reply(std::move(answer));
  });
  if (store::admit(of.service(), found))
    open_file(of.service(), file, found);
}

/// Without `wait`, it answers when the file is found.
void pin_file(const files& of, const digest& file, const http_request& asked, const http_reply& reply) {
  if (of.service()->keeps_nothing)
    return reply(http_error(409, store::nothing_is_kept));
  const auto waits = switch_in(asked, "wait", reply);
  if (!waits)
    return;
  of.find(
    file, or_refuse(reply, [=](std::uint64_t) {
      if (*waits)
        return of.pin(file, job::start(of.service()->links.caller, reply).outcome([](auto) { return "{}"; }));
      of.pin(file, [context = of.service()->links.context, file](const auto& pinned) {
        if (!pinned)
          context.line(log_level::warn,
                       fmt::format("{} is not pinned completely: {}", to_hex(file), pinned.error().text));
      });
      reply({202, "application/json", "{}"});
    }));
}

void remove_file(const files& of, const digest& file, const http_request& asked, const http_reply& reply) {
  const auto feed = asked.has_parameter("feed") ? parse_feed_id(asked.parameter("feed")) : digest{};
  if (!feed)
    return reply(http_error(400, feed.error().text));
  if (const auto keeps_copies = switch_in(asked, "keep_copies", reply))
    answer_when_done(of.service()->links.caller, asked, reply,
                     [&](auto done) { of.remove_from_feed(file, *feed, !*keeps_copies, done); });
}

void unpin_file(const files& of, const digest& file, const http_request& asked, const http_reply& reply) {
  answer_when_done(of.service()->links.caller, asked, reply,
                   [&](auto done) { of.unpin(file, files::answer<std::monostate>{done}); });
}

/// Makes a handler of requests whose path has an address in its second segment.
http_handler with_file(const files& of,
                       void (*serve)(const files&, const digest&, const http_request&, const http_reply&)) {
  return [of, serve](const http_request& asked, const http_reply& reply) {
    const auto address = from_hex(address_in_path(asked.path));
    digest file{};
    if (!address || address->size() != file.size())
      return reply(http_error(400, "the address of a file has 64 hexadecimal digits"));
    std::ranges::copy(*address, file.begin());
    serve(of, file, asked, reply);
  };
}

} // namespace

void serve_upload(const files& of, bool is_pack, const http_request& asked, const http_reply& reply) {
  if (auto why = refused_upload(asked))
    return reply(*std::move(why));
  const auto pins = switch_in(asked, "pin", reply);
  const auto copies = pins ? count_in(asked, "copies", copies_max, reply) : std::nullopt;
  const auto parity = copies ? count_in(asked, "parity", parity_max, reply) : std::nullopt;
  const auto pack = is_pack ? std::optional{folders::store_kind::overlay} : std::nullopt;
  const auto body = parity ? folders::screened_body(asked, pack, reply) : nullptr;
  if (!body)
    return;
  body->allow(UINT64_MAX);
  const put_options options{static_cast<std::uint8_t>(*parity), is_pack,
                            std::string{asked.parameter("version_of")}};
  of.put_with(body, options,
              [=, is_version = !options.version_of.empty()](const expected<digest, chunk_problem>& file) {
                if (!file)
                  return reply(
                    with_retry_hint(http_error(file.error().status, file.error().text), file.error()));
                const auto tell = [reply, address = to_hex(*file)](const auto& how) {
                  json::object answer{{"address", address}}; // the file is stored in any case
                  if (!how)
                    answer["error"] = how.error().text;
                  const http_response told{how ? 200 : how.error().status, "application/json",
                                           json::serialize(answer) + "\n"};
                  reply(how ? told : with_retry_hint(told, how.error()));
                };
                const auto spread = [=](const expected<std::uint64_t, chunk_problem>& pinned) {
                  pinned && *copies > 0 ? of.await_copies(*file, *copies, tell) : tell(pinned);
                };
                if (!*pins)
                  return spread(0);
                is_version ? pin_for_node(of.service(), *file, false, spread) : of.pin(*file, spread);
              });
}

std::vector<api_route> chunk_routes(const files& of) {
  const auto state = [of](const http_request&, const http_reply& reply) {
    ask_state(of, state_json, answer_with(reply, std::identity{}));
  };
  const auto put = [of](const http_request& asked, const http_reply& reply) {
    serve_upload(of, false, asked, reply);
  };
  // A name is allowed, as for other files, but those in the overlay do not keep it.
  const std::vector<std::string> parameters{"pin", "copies", "name", "parity", "secrets", "version_of"};
  std::vector<api_route> routes{
    {"", state},
    {"/files", [of](const http_request&, const http_reply& reply) { list_files(of, reply); }},
    storing({.path = "", .serve = put, .method = "POST", .parameters = parameters}),
    storing(
      {.path = "/*", .serve = put, .method = "PUT", .parameters = parameters}), // for `curl -T FILE URL/`
    {"/*", with_file(of, get_file)},
    {.path = "/*",
     .serve = with_file(of, remove_file),
     .method = "DELETE",
     .parameters = {"feed", "keep_copies", "wait"}},
    {"/*/status", with_file(of, describe_file)},
    {.path = "/*/check", .serve = with_file(of, check_file), .method = "POST", .parameters = {"repair"}},
    {.path = "/*/copies", .serve = with_file(of, await_copies), .method = "POST", .parameters = {"copies"}},
    storing({.path = "/*/pin", .serve = with_file(of, pin_file), .method = "POST", .parameters = {"wait"}}),
    {.path = "/*/pin", .serve = with_file(of, unpin_file), .method = "DELETE", .parameters = {"wait"}}};
  for (const auto* name : {"/files", "/gc", "/check"}) // a file may have the name of a route
    routes.push_back(storing({.path = name, .serve = put, .method = "PUT", .parameters = parameters}));
  store::add_upkeep_routes(routes, of, of.service()->links.caller,
                           [](const digest& file) { return to_hex(file); });
  return routes;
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
