// SPDX-License-Identifier: BSD-3-Clause
// Implements routes_interface.hpp. The functions keep no state, so any thread may call them.
#include "actors/durable/http/routes_interface.hpp"

#include "actors/durable/api/limits.hpp"
#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/http/call_headers.hpp"
#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/http_effect.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::durable {

api_route route_of(const worker_pointer& service, const char* method, std::string path, route_function serve,
                   std::vector<std::string> parameters) {
  return {.path = std::move(path),
          .serve = std::bind_front(serve, service),
          .method = method,
          .parameters = std::move(parameters),
          .takes_any_bytes = true,
          .refuses_other_parameters = true};
}

http_response json_of(const boost::json::value& value) {
  return json_response(boost::json::serialize(value));
}

http_response rejection(unsigned status, std::string_view why) {
  return with_effect(http_error(status, why), false);
}

http_response response_of_answer(const kind::handler& handler, const std::string& body, json_form form) try {
  const auto table = handler.answer_table;
  return json_of(handler.migrated_answer != nullptr
                   ? message_to_json(table, handler.migrated_answer(body), form)
                   : message_to_json(table, body, form));
} catch (const std::exception& loss) {
  return with_effect(
    http_error(500, std::string{"the call was handled, but its answer cannot be read: "} + loss.what()),
    true);
}

http_response response_of_refusal(const call_error& refusal, bool may_have_happened) {
  auto response = http_error(refusal.refusal_status, refusal.text);
  if (!refusal.refusal_code.empty()) // A code needs no escapes.
    response.body.insert(response.body.rfind('}'), fmt::format(R"(, "code": "{}")", refusal.refusal_code));
  return with_effect(std::move(response), may_have_happened);
}

http_response response_to(const call_error& error, bool can_repeat) {
  if (error.code == call_errc::refused)
    return response_of_refusal(error, error.may_have_happened());
  const bool is_doubtful = error.may_have_happened() && !can_repeat;
  const auto status = call_endings.at(static_cast<std::size_t>(error.code)).http_status;
  const auto* const effect = error.may_have_happened() ? " (it may have happened)" : " (it has not happened)";
  auto response =
    with_effect(http_error(status, error.text + (status == 503 ? effect : "")), error.may_have_happened());
  if (response.status == 429 || (response.status == 503 && !is_doubtful && error.code != call_errc::paused))
    response.headers.emplace_back("Retry-After", "1");
  return response;
}

std::vector<std::string> segments_of(const http_request& request) {
  constexpr std::size_t skipped = 3;
  std::vector<std::string> segments;
  segments.reserve(3); // as a call has
  std::string_view rest = request.raw_path.empty() ? request.path : request.raw_path;
  for (std::size_t count = 0; !rest.empty(); ++count) {
    const auto segment = rest.substr(1, rest.find('/', 1) - 1);
    if (count >= skipped)
      segments.push_back(percent_decoded(segment).value_or(""));
    rest.remove_prefix(segment.size() + 1);
  }
  return segments;
}

const kind* kind_for(worker_state& service, const std::string& name, const http_reply& reply) {
  const auto* const found = find_kind(service.settings.kinds, name);
  if (found == nullptr) {
    std::vector<std::string_view> names;
    for (const auto& each : service.settings.kinds)
      names.push_back(each.name);
    reply(rejection(404, fmt::format("there is no kind {}: this program has {}",
                                     printable(name, kind_name_max), fmt::join(names, ", "))));
  }
  return found;
}

bool knows_message(worker_state& service, std::string_view name, const http_reply& reply) {
  const auto has_it = [&](const auto& rows) {
    return std::ranges::any_of(rows, [&](const auto& row) { return short_name_of(row.table) == name; });
  };
  for (const auto& each : service.settings.kinds)
    if (has_it(each.handlers) || has_it(each.tasks))
      return true;
  reply(rejection(404, fmt::format("this program has no message or task {} (leave its namespace out)",
                                   printable(name, printed_max))));
  return false;
}

std::optional<json_form> form_in(const http_request& request, const http_reply& reply) {
  const auto name = request.has_parameter("bytes") ? request.parameter("bytes") : "numbers";
  if (name == "numbers" || name == "base64" || name == "tagged")
    return name == "numbers" ? json_form::plain : name == "base64" ? json_form::base64 : json_form::tagged;
  reply(rejection(400, "bytes is numbers, base64 or tagged"));
  return std::nullopt;
}

std::optional<bool> switch_in(const http_request& request, const char* name, const http_reply& reply) {
  const auto value =
    request.has_parameter(name) ? typed::parse_switch(request.parameter(name)) : std::optional{false};
  if (!value)
    reply(rejection(400, fmt::format("{} is true or false", name)));
  return value;
}

std::optional<std::size_t> limit_in(const http_request& request, const http_reply& reply) {
  constexpr std::size_t listed_by_default = 100;
  constexpr std::size_t listed_max = 1'000;
  const auto limit =
    request.has_parameter("limit") ? typed::parse_number(request.parameter("limit")) : listed_by_default;
  if (limit && *limit != 0 && *limit <= listed_max)
    return limit;
  reply(rejection(400, fmt::format("limit is a number from 1 to {}", listed_max)));
  return std::nullopt;
}

bool has_no_condition(const http_request& request, const char* subject, const http_reply& reply) {
  const auto if_match = if_match_of(request);
  // `*` needs no check, as a request fails anyway if its subject does not exist.
  if (if_match && (if_match->empty() || if_match->front() == "*"))
    return true;
  reply(if_match ? rejection(412, fmt::format("{} has no ETag, so If-Match can only be *", subject))
                 : rejection(400, if_match.error().text));
  return false;
}

boost::json::object letter_json(const letter& stored) {
  // The names are in the order of letter_role.
  constexpr std::array roles{"message", "question", "timer", "task", "expiry"};
  return {{"role", roles.at(static_cast<std::size_t>(stored.role))},
          {"to", actor_json(stored.to)},
          {"from", actor_json(stored.from)},
          {"message", short_name_of(stored.table)},
          {"body", message_to_json(stored.table, stored.body)},
          {"tag", mended_utf8(stored.tag)},
          {"reason", mended_utf8(stored.reason)},
          {"time_ms", stored.time_ms}};
}

void serve_listing(worker_state& service, listing_request wanted, const http_request& request,
                   const http_reply& reply, const char* field,
                   boost::json::value (*entry)(const listed_record&),
                   std::string (*cursor)(const listed_record&)) {
  const auto limit = limit_in(request, reply);
  if (!limit)
    return;
  wanted.count_max = *limit;
  const auto answer = [=](const actor_store::result<listing>& found) {
    if (!found)
      return reply(response_to({call_errc::unavailable, describe(found.error()), true}, true));
    boost::json::array entries;
    std::ranges::transform(found->records, std::back_inserter(entries), entry);
    reply(json_of(boost::json::object{
      {field, std::move(entries)},
      {"next", found->rest.empty() ? boost::json::value{} : boost::json::value(cursor(found->last_read))}}));
  };
  post(service.addresses.store, listing_order{std::move(wanted), {service.settings.links.caller, answer}});
}

} // namespace troupe::durable
