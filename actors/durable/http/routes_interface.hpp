// SPDX-License-Identifier: BSD-3-Clause
// What the routes below /api/v1/durable share (docs/reference/http-api.md, "Durable actors"). A function that
// gets `reply` and returns nothing useful has replied with an error, and its caller must not reply again.
// Only for actors/durable.
#pragma once

#include "actors/durable/http/json/table_json.hpp"
#include "actors/durable/worker_interface.hpp"

#include <boost/json/object.hpp>

namespace troupe::durable {

/// The server ends any request after 10 s. A call has to time out before that, as the server cannot know
/// that a call has not happened.
constexpr std::chrono::seconds http_call_timeout{9};

using route_function = void (*)(const worker_pointer&, const http_request&, const http_reply&);
api_route route_of(const worker_pointer& service, const char* method, std::string path, route_function serve,
                   std::vector<std::string> parameters = {});
std::vector<api_route> work_routes(const worker_pointer& service);
std::vector<api_route> pause_routes(const worker_pointer& service);
std::vector<api_route> dead_letter_routes(const worker_pointer& service);
std::vector<api_route> collection_routes(const worker_pointer& service);
std::vector<api_route> flow_routes(const worker_pointer& service);
/// Returns what the request has to hold while it waits for a flow. It is null if the request has `Prefer:
/// respond-async`, or if so many wait that further ones would leave the server no connection for their
/// signals.
std::shared_ptr<void> permit_to_wait(const worker_state& service, const http_request& request,
                                     bool is_public);
http_response response_of_refusal(const call_error& refusal, bool may_have_happened);
http_response response_of_answer(const kind::handler& handler, const std::string& body, json_form form);
/// Returns the response for the outcome of a flow, which is 202 while the flow goes on.
http_response response_of_flow(const actor_name& actor, const kind::handler& handler,
                               const call_outcome& outcome, bool can_repeat, json_form form);
/// Serves `GET KIND?by=INDEX`.
void serve_query(worker_state& service, const kind& of, const http_request& request, const http_reply& reply);
/// Describes an index for the list of kinds.
boost::json::object index_json(const kind& of, const kind::index& by);
/// Serves `DELETE KIND/KEY?work=true`.
void delete_with_work(const worker_pointer& service, const http_request& request, const http_reply& reply);

// ---- for the public port, once it has checked what is open and allowed

/// `by` is null for an operator.
void serve_call_by(const std::shared_ptr<const caller>& by, const worker_pointer& service,
                   const http_request& request, const http_reply& reply);
void serve_log_to(bool is_public, const worker_pointer& service, const http_request& request,
                  const http_reply& reply);
/// Serves GET and DELETE for a flow. The flow of another subject looks like one that does not exist.
void serve_own_flow(const std::string& subject, const worker_pointer& service, const http_request& request,
                    const http_reply& reply);

// ---- requests

/// Returns the segments of the path behind /api/v1/durable. The path is split before it is decoded, or an
/// encoded slash in a key would split that key.
std::vector<std::string> segments_of(const http_request& request);
/// Replies with 404 if the program has no such kind.
const kind* kind_for(worker_state& service, const std::string& name, const http_reply& reply);
/// Replies with 404 if no kind has a message or a task with this name.
bool knows_message(worker_state& service, std::string_view name, const http_reply& reply);
/// Reads the parameter `bytes`.
std::optional<json_form> form_in(const http_request& request, const http_reply& reply);
/// Returns the value of a parameter that is true or false. One that is left out is false.
std::optional<bool> switch_in(const http_request& request, const char* name, const http_reply& reply);
/// Returns how many entries a list may have.
std::optional<std::size_t> limit_in(const http_request& request, const http_reply& reply);
/// Returns false if the request has a condition that cannot hold, as `subject` has no ETag.
bool has_no_condition(const http_request& request, const char* subject, const http_reply& reply);

// ---- responses

http_response json_of(const boost::json::value& value);
/// Returns the response for a request that is turned down before it has any effect.
http_response rejection(unsigned status, std::string_view why);
/// Returns the response for a failed call. `can_repeat` says that repeating the request is harmless, as it
/// changes nothing or has an idempotency key. Otherwise a call that may have happened gets no Retry-After,
/// since a client that follows this header could apply the call twice.
http_response response_to(const call_error& error, bool can_repeat);
/// Returns the fields that waiting work and dead letters have in common.
boost::json::object letter_json(const letter& stored);

/// Replies with one page of a listing, as {FIELD: [...], "next": ...}. `entry` describes one record. `cursor`
/// makes `next` from the last record, and the client passes that value as `after` to get the following page.
void serve_listing(worker_state& service, listing_request wanted, const http_request& request,
                   const http_reply& reply, const char* field,
                   boost::json::value (*entry)(const listed_record&),
                   std::string (*cursor)(const listed_record&));

} // namespace troupe::durable
