// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/routes_interface.hpp"

#include "actors/agreement/broadcast/brb_errc.hpp"
#include "actors/agreement/group/approval_rules.hpp"
#include "actors/agreement/group/quorum_warning.hpp"
#include "actors/agreement/operation_events_interface.hpp"
#include "actors/agreement/types/data_types.hpp"
#include "actors/durable/http/call_headers.hpp"
#include "actors/runtime/message_feed.hpp"
#include "actors/runtime/shell/error.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/typed_text.hpp"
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
    const auto id = durable::idempotency_key_of(request);
    if (!id)
      return reply(http_error(400, id.error().text));
    read_whole(request, [=](const expected<std::string, http_response>& body) {
      if (!body)
        return reply(body.error());
      auto wanted = command_from(*body);
      if (!wanted)
        return reply(http_error(400, wanted.error().text));
      wanted->id = *id;
      serve(of, *std::move(wanted), reply);
    });
  };
}

void serve_command(const group& of, command wanted, const http_reply& reply) {
  const auto answer = [reply, has_id = !wanted.id.empty()](const group::outcome& how) {
    reply(how ? json_response("{}") : failed_command_response(how.error().text, has_id));
  };
  of.execute(std::move(wanted), answer, brb::answer_when::delivered);
}

/// group::ask tells these as text, like the refusals of the data type.
bool is_no_answer(const std::string& error) {
  return error == brb::no_answer_in_time || error == brb::replica_restarted ||
         error == cause_of(caf::make_error(caf::sec::request_receiver_down)).text;
}

http_response failed_question_response(const explained& error) {
  return is_no_answer(error.text) || error.text.starts_with(brb::name(brb::brb_errc::not_following))
           ? try_again_response(error.text)
           : failed_command_response(error.text);
}

void serve_question(const group& of, command question, const http_reply& reply) {
  of.ask(std::move(question), [reply](const expected<std::string, explained>& answer) {
    reply(answer ? json_response(json::serialize(json::object{{"value", mended_utf8(*answer)}}))
                 : failed_question_response(answer.error()));
  });
}

void serve_operation(const group& of, const http_request& request, const http_reply& reply) {
  if (request.parameter("id").empty())
    return reply(http_error(400, "name the operation's Idempotency-Key, as in ?id=invoice-17"));
  const auto id = durable::idempotency_key_in(request.parameter("id"));
  if (!id)
    return reply(http_error(400, id.error().text));
  of.status_of(*id, [reply](const expected<brb::operation_status, explained>& status) {
    reply(status ? json_response(json::serialize(json::object{{"status", name(*status)}}))
                 : failed_question_response(status.error()));
  });
}

/// Nothing if its value is neither true nor false.
std::optional<bool> switch_in(const http_request& request, std::string_view parameter) {
  return request.has_parameter(parameter) ? typed::parse_switch(request.parameter(parameter)) : false;
}

void serve_file(const group& of, const http_request& request, const http_reply& reply) {
  const auto is_next = switch_in(request, "next");
  if (!is_next)
    return reply(http_error(400, "next is true or false"));
  const auto answer = [reply](const expected<std::string, explained>& text) {
    reply(text ? http_response{200, "application/toml", *text} : failed_question_response(text.error()));
  };
  *is_next ? of.next_file(answer) : of.file(answer);
}

void serve_operations(const group& of, const http_request& request, const http_reply& reply) {
  // A browser that connects again repeats the URL, and names its position in this header.
  auto position = request.header("last-event-id");
  if (position.empty())
    position = request.has_parameter("after") ? request.parameter("after") : brb::from_now;
  of.operations_after(
    std::string{position},
    [of, reply, after = std::string{position}](const group::page& first) {
      reply(first ? operation_events(of, after, *first) : failed_question_response(first.error()));
    },
    false);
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
    if (!change.replaces.empty()) {
      request["change"] = "replace";
      request["replaces"] = member_json(change.replaces);
    }
    request["approved_by"] = std::move(members);
    request["missing"] = membership::approvals_missing(change, now);
    all.push_back(std::move(request));
  }
  return all;
}

void serve_members(const group& of, const peer_id& self, const http_reply& reply) {
  of.view([type = of.type(), self, reply](const membership::view_ptr& now) {
    if (!now)
      return reply(try_again_response(group_is_silent));
    json::array members;
    for (const auto& voter : now->voters()) {
      auto member = member_json(voter);
      member["reachable"] = now->reachable.contains(voter) && (voter != self || !now->has_lost_promises);
      members.push_back(std::move(member));
    }
    json::array founders;
    for (const auto& one : now->founders)
      founders.push_back(member_json(one));
    const json::object answer{{"type", type},
                              {"generation", now->gen.value()},
                              {"members", members},
                              {"founders", founders},
                              {"group_changes", now->needs_approval ? "approved" : "open"},
                              {"requests", requests_json(*now)},
                              {"health", standing_line(*now, self, now->reachable).value_or("")}};
    reply(json_response(json::serialize(answer)));
  });
}

/// Calls `change` with the group and the function for its answer.
void serve_change(const group& of, const peer_id& self, const http_request& asked, const http_reply& reply,
                  const auto& change) {
  const auto is_forced = switch_in(asked, "force");
  if (!is_forced)
    return reply(http_error(400, "force is true or false"));
  change(*is_forced ? of.confirmed() : of, [of, self, reply](const group::outcome& how) {
    how ? serve_members(of, self, reply) : reply(failed_command_response(how.error().text));
  });
}

void serve_forget_ids(const group& of, const peer_id& self, const http_request&, const http_reply& reply) {
  of.forget_ids([of, self, reply](const group::outcome& how) {
    how ? serve_members(of, self, reply) : reply(failed_command_response(how.error().text));
  });
}

api_route member_route(const group& of, const peer_id& self, const std::string& name,
                       void (group::*change)(const peer_id&, group::answer<group::outcome>) const,
                       std::vector<std::string> parameters = {}) {
  const auto serve = [of, self, change](const http_request& asked, const http_reply& reply) {
    serve_change(of, self, asked, reply, [&](const group& in, const auto& done) {
      (in.*change)(*parse_peer_id(asked.last_segment()), done);
    });
  };
  return {.path = "/" + name + "/*",
          .serve = serve,
          .method = "POST",
          .names_peer = true,
          .parameters = std::move(parameters)};
}

void serve_replacement(const group& of, const peer_id& self, const http_request& asked,
                       const http_reply& reply) {
  const auto new_key = parse_peer_id(asked.parameter("with"));
  if (!new_key)
    return reply(http_error(400, "name the whole id of the new key, as in ?with=12D3KooW.."));
  serve_change(of, self, asked, reply, [&](const group& in, const auto& done) {
    in.replace(*parse_peer_id(asked.last_segment()), *new_key, done);
  });
}

} // namespace

http_response failed_command_response(const std::string& error, bool has_id) {
  const auto is = [&](auto... names) { return (... || (error == names)); };
  using brb::brb_errc;
  if (is("UnknownAction", "BadArgument", "CommandTooLong", "OperationTooLarge",
         brb::name(brb_errc::bad_position)))
    return http_error(400, error);
  if (is(brb::name(brb_errc::overloaded), brb::name(brb_errc::source_already_has_pending_msg),
         brb::name(brb_errc::checkpoint_damaged), brb::name(brb_errc::too_many_ids)))
    return try_again_response(error);
  if (is(brb::name(brb_errc::store_failed), brb::replica_restarted, brb::no_answer_in_time) ||
      error.starts_with(supervisor_gave_up))
    return http_error(
      503, error + (has_id ? " (the operation may still happen: send it again with the same key)"
                           : " (the operation may still happen: if you send it again, maybe twice)"));
  if (has_id && is(brb::name(brb_errc::promises_lost), brb::name(brb_errc::ids_lost)))
    return http_error(503, error + " (this node cannot tell whether the operation has happened before: look "
                                   "for it among the group's operations before you send it to another node)");
  if (is(membership::name(membership::membership_errc::join_without_consent)))
    return http_error(409, error + no_consent_text);
  if (is(membership::name(membership::membership_errc::too_late_to_trust)))
    return http_error(409, error + too_late_to_trust_text);
  if (is(brb::name(brb_errc::id_reused)))
    return http_error(422, error + " (this Idempotency-Key belongs to another operation)");
  if (is(membership::name(membership::membership_errc::quorum_at_risk)))
    return http_error(409, error + " (the group could then decide nothing: add ?force=true if you mean it)");
  return http_error(409, mended_utf8(error));
}

std::vector<api_route> group_routes(const group& of, const peer_id& self) {
  return {{"", [of, self](const http_request&, const http_reply& reply) { serve_members(of, self, reply); }},
          {"/value", [of](const http_request&, const http_reply& reply) { serve_value(of, reply); }},
          {.path = "/file", .serve = std::bind_front(serve_file, of), .parameters = {"next"}},
          {.path = "/operations",
           .serve = std::bind_front(serve_operations, of),
           .parameters = {"after"},
           .refuses_other_parameters = true},
          {.path = "/replace/*",
           .serve = std::bind_front(serve_replacement, of, self),
           .method = "POST",
           .names_peer = true,
           .parameters = {"with", "force"}},
          {.path = "/execute",
           .serve = with_command(of, serve_command),
           .method = "POST",
           .takes_idempotency_key = true},
          {.path = "/operation", .serve = std::bind_front(serve_operation, of), .parameters = {"id"}},
          {"/forget_ids", std::bind_front(serve_forget_ids, of, self), "POST"},
          {"/ask", with_command(of, serve_question), "POST"},
          member_route(of, self, "trust", &group::trust),
          member_route(of, self, "untrust", &group::untrust),
          member_route(of, self, "join", &group::join, {"force"}),
          member_route(of, self, "leave", &group::leave, {"force"})};
}

} // namespace troupe::agreement
