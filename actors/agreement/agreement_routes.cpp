// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/routes_interface.hpp"

#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "actors/runtime/message_feed.hpp"
#include "actors/runtime/shell/error.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::agreement {
namespace {

namespace json = boost::json;

constexpr const char* group_is_silent = "the voting group does not answer";

expected<command, explained> command_from(const std::string& text) {
  const auto malformed = [](const std::string& why) {
    return unexpected(explained{why + R"(: send something like {"action": "add", "arguments": ["3"]})"});
  };
  boost::system::error_code failed;
  const auto body = json::parse(text, failed);
  if (failed || !body.is_object())
    return malformed("the body is not a JSON object");
  for (const auto& field : body.get_object())
    if (field.key() != "action" && field.key() != "arguments")
      return malformed(fmt::format("the field {} is unknown", printable(field.key(), printed_max)));
  const auto* const action = body.get_object().if_contains("action");
  if (action == nullptr || !action->is_string())
    return malformed("the field action must be a string");
  command wanted{json::value_to<std::string>(*action)};
  const auto* const arguments = body.get_object().if_contains("arguments");
  if (arguments == nullptr || arguments->is_null())
    return wanted;
  if (!arguments->is_array())
    return malformed("the field arguments must be an array");
  for (const auto& given : arguments->get_array()) {
    // The parser may have rounded any other number.
    if (!given.is_string() && !given.is_int64() && !given.is_uint64())
      return malformed("an argument must be a string, or a whole number of 64 bits");
    wanted.arguments.push_back(given.is_string() ? json::value_to<std::string>(given)
                                                 : json::serialize(given));
  }
  return wanted;
}

/// Makes a handler of requests whose body is a command.
http_handler with_command(const group& of, void (*serve)(const group&, command, const http_reply&)) {
  return [of, serve](const http_request& request, const http_reply& reply) {
    read_whole(request, [=](const expected<std::string, http_response>& body) {
      if (!body)
        return reply(body.error());
      auto wanted = command_from(*body);
      if (!wanted)
        return reply(http_error(400, wanted.error().text));
      serve(of, *std::move(wanted), reply);
    });
  };
}

void serve_command(const group& of, command wanted, const http_reply& reply) {
  const auto answer = [reply](const group::outcome& how) {
    reply(how ? json_response("{}") : failed_command_response(how.error().text));
  };
  of.execute(std::move(wanted), answer, brb::answer_when::delivered);
}

/// group::ask tells these as text, like the refusals of the data type.
bool is_no_answer(const std::string& error) {
  return error == brb::no_answer_in_time || error == brb::replica_restarted ||
         error == cause_of(caf::make_error(caf::sec::request_receiver_down)).text;
}

void serve_question(const group& of, command question, const http_reply& reply) {
  of.ask(std::move(question), [reply](const expected<std::string, explained>& answer) {
    if (answer)
      return reply(json_response(json::serialize(json::object{{"value", mended_utf8(*answer)}})));
    const auto& error = answer.error().text;
    reply(is_no_answer(error) ? try_again_response(error) : failed_command_response(error));
  });
}

void serve_value(const group& of, const http_reply& reply) {
  if (of.type() != default_data_type)
    return serve_question(of, {"read"}, reply);
  of.read([reply](const expected<std::set<std::uint64_t>, explained>& elements) {
    if (!elements)
      return reply(try_again_response(elements.error().text));
    const json::object answer{{"value", fmt::format("{{{}}}", fmt::join(*elements, ", "))},
                              {"elements", json::array(elements->begin(), elements->end())}};
    reply(json_response(json::serialize(answer)));
  });
}

json::object member_json(const peer_id& who) {
  return {{"peer", to_base58(who)}, {"actor", short_name(who)}};
}

json::array requests_json(const membership::view& now) {
  json::array all;
  for (const auto& [change, given] : now.requests) {
    json::array members;
    for (const auto& one : given)
      members.push_back(member_json(one.member));
    auto request = member_json(change.who);
    request["change"] = change.kind == membership::change_kind::join ? "join" : "leave";
    request["approved_by"] = std::move(members);
    request["missing"] = membership::approvals_missing(change, now);
    all.push_back(std::move(request));
  }
  return all;
}

void serve_members(const group& of, const http_reply& reply) {
  of.view([type = of.type(), reply](const membership::view_ptr& now) {
    if (!now)
      return reply(try_again_response(group_is_silent));
    json::array members;
    for (const auto& voter : now->voters())
      members.push_back(member_json(voter));
    json::array founders;
    for (const auto& one : now->founders)
      founders.push_back(member_json(one));
    const json::object answer{{"type", type},
                              {"generation", now->gen.value()},
                              {"members", members},
                              {"founders", founders},
                              {"group_changes", now->needs_approval ? "approved" : "open"},
                              {"requests", requests_json(*now)}};
    reply(json_response(json::serialize(answer)));
  });
}

api_route member_route(const group& of, const std::string& name,
                       void (group::*change)(const peer_id&, group::answer<group::outcome>) const) {
  const auto serve = [of, change](const http_request& asked, const http_reply& reply) {
    (of.*change)(*parse_peer_id(asked.last_segment()), [of, reply](const group::outcome& how) {
      how ? serve_members(of, reply) : reply(failed_command_response(how.error().text));
    });
  };
  return {.path = "/" + name + "/*", .serve = serve, .method = "POST", .names_peer = true};
}

} // namespace

http_response failed_command_response(const std::string& error) {
  const auto is = [&](auto... names) { return (... || (error == names)); };
  using brb::brb_errc;
  if (is("UnknownAction", "BadArgument", "CommandTooLong", "OperationTooLarge"))
    return http_error(400, error);
  if (is(brb::name(brb_errc::overloaded), brb::name(brb_errc::source_already_has_pending_msg),
         brb::name(brb_errc::checkpoint_damaged)))
    return try_again_response(error);
  if (is(brb::name(brb_errc::store_failed), brb::replica_restarted, brb::no_answer_in_time) ||
      error.starts_with(supervisor_gave_up))
    return http_error(503, error + " (the operation may still happen: if you send it again, maybe twice)");
  return http_error(409, mended_utf8(error));
}

std::vector<api_route> group_routes(const group& of) {
  return {{"", [of](const http_request&, const http_reply& reply) { serve_members(of, reply); }},
          {"/value", [of](const http_request&, const http_reply& reply) { serve_value(of, reply); }},
          {"/execute", with_command(of, serve_command), "POST"},
          {"/ask", with_command(of, serve_question), "POST"},
          member_route(of, "trust", &group::trust),
          member_route(of, "untrust", &group::untrust),
          member_route(of, "join", &group::join),
          member_route(of, "leave", &group::leave)};
}

} // namespace troupe::agreement
