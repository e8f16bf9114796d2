// SPDX-License-Identifier: BSD-3-Clause
// Serves the queries of indexes (docs/reference/http-api.md, "Durable actors"), on the thread of the HTTP
// server.
#include "actors/durable/http/routes_interface.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/http/json/table_schema.hpp"
#include "actors/durable/indexes/index_records.hpp"
#include "actors/durable/snapshot/cut_reader.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/core/demangle.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

namespace troupe::durable {

namespace {

/// Returns the members of the index's enum, if it has one from the schema of the state. The code that flatc
/// writes does not link an enum to its schema, so the name of the C++ type has to do that.
std::vector<const reflection::EnumVal*> named_values(const kind& of, const kind::index& by) {
  auto name = boost::core::demangle(by.value_type->name());
  for (auto at = name.find("::"); at != std::string::npos; at = name.find("::"))
    name.replace(at, 2, ".");
  for (const auto* each : *find_table(of.state_table).value().schema->enums())
    if (each->name()->string_view() == name)
      return {each->values()->begin(), each->values()->end()};
  return {};
}

template <class Number>
std::optional<std::string> indexed_number(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{encode_indexed(number)}
                                                                  : std::nullopt;
}

/// Returns the encoded value, or says what the text should be.
expected<std::string, explained> indexed_value(const kind& of, const kind::index& by, std::string_view text) {
  if (by.type == "string")
    return encode_indexed(text);
  std::vector<std::string_view> names;
  for (const auto* each : named_values(of, by))
    if (names.emplace_back(each->name()->string_view()) == text)
      return by.type == "int" ? encode_indexed(each->value())
                              : encode_indexed(static_cast<std::uint64_t>(each->value()));
  const auto or_else = [&](const std::optional<std::string>& value,
                           const char* wanted) -> expected<std::string, explained> {
    if (value)
      return *value;
    return unexpected(explained{names.empty() ? wanted : fmt::format("one of {}", fmt::join(names, ", "))});
  };
  if (const auto is_set = typed::parse_switch(text); by.type == "bool")
    return or_else(is_set ? std::optional{encode_indexed(std::uint64_t{*is_set})} : std::nullopt,
                   "true or false");
  if (by.type == "float") // The double that is nearest to 0.1 does not equal the nearest float.
    return or_else(*by.value_type == typeid(float) ? indexed_number<float>(text)
                                                   : indexed_number<double>(text),
                   "a number");
  return by.type == "int" ? or_else(indexed_number<std::int64_t>(text), "a whole number")
                          : or_else(indexed_number<std::uint64_t>(text), "a whole number, 0 or more");
}

const kind::index* index_for(const kind& of, const http_request& request, const http_reply& reply) {
  if (const auto* const found = of.index_named(request.parameter("by")))
    return found;
  std::vector<std::string_view> names;
  for (const auto& each : of.indexes)
    names.push_back(each.name);
  reply(rejection(400, names.empty() ? fmt::format("{} keeps no index", of.name)
                                     : fmt::format("a query needs `by` with an index of {}: {}", of.name,
                                                   fmt::join(names, ", "))));
  return nullptr;
}

} // namespace

boost::json::object index_json(const kind& of, const kind::index& by) {
  boost::json::object shown{{"name", by.name}, {"type", by.type}};
  boost::json::array names;
  for (const auto* each : named_values(of, by))
    names.emplace_back(each->name()->string_view());
  if (!names.empty())
    shown["values"] = std::move(names);
  return shown;
}

void serve_query(worker_state& service, const kind& of, const http_request& request,
                 const http_reply& reply) {
  const auto* const by = index_for(of, request, reply);
  const auto limit = by != nullptr ? limit_in(request, reply) : std::nullopt;
  const auto is_backward = limit ? switch_in(request, "backward", reply) : std::nullopt;
  if (!is_backward)
    return;
  index_query query{{}, {}, std::string{request.parameter("after")}, *limit, *is_backward};
  std::string only;
  for (const auto& [name, bound] : {std::pair{"from", &query.from}, {"until", &query.until}, {"is", &only}}) {
    auto value = request.has_parameter(name) ? indexed_value(of, *by, request.parameter(name)) : "";
    if (!value)
      return reply(rejection(400, fmt::format("`{}` must be {}, not '{}'", name, value.error().text,
                                              printable(request.parameter(name), printed_max))));
    *bound = *std::move(value);
  }
  if (!only.empty())
    query.only(only);
  service.client->find(query.request(of.name, by->name, by->type), http_call_timeout,
                       [reply, name = std::string{of.name}](const call_outcome& outcome) {
                         const auto found = keys_in(outcome);
                         if (!found)
                           return reply(response_to(found.error(), true));
                         boost::json::array actors;
                         for (const auto& key : found->keys)
                           actors.push_back(actor_json({name, key}));
                         boost::json::object page{{"actors", std::move(actors)},
                                                  {"next", found->next.empty()
                                                             ? boost::json::value{}
                                                             : boost::json::value(found->next)}};
                         if (found->left_out > 0)
                           page["left_out"] = found->left_out;
                         reply(json_of(page));
                       });
}

} // namespace troupe::durable
