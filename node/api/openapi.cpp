// SPDX-License-Identifier: BSD-3-Clause
#include "node/api/openapi.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/http/json/json_schema.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "openapi_source.hpp"
#include "project_version.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

namespace troupe {
namespace {

class openapi_writer {
public:
  using object = boost::json::object;
  using array = boost::json::array;

  explicit openapi_writer(bool needs_token)
    : document_(boost::json::parse(openapi_source).as_object()),
      described_(document_.at("paths").as_object()) {
    document_.at("info").as_object()["version"] = TROUPE_VERSION;
    if (!needs_token)
      document_.at("security").as_array().push_back(object{});
    for (const auto& item : described_)
      templates_.emplace(pattern_of(item.key()), std::string{item.key()});
  }

  void add(const guarded_route& served) {
    const auto& route = served.route;
    if (!route.path.starts_with('/')) // no request gets there
      return;
    // OpenAPI forbids two paths that differ only in the names of their parameters.
    const auto known = templates_.find(route.path);
    const auto path = known == templates_.end() ? template_of(route.path) : known->second;
    const auto method = method_key(route.method);
    const auto* const text = known == templates_.end() || served.is_embedders
                               ? nullptr
                               : described_.at(path).as_object().if_contains(method);
    auto operation = text == nullptr ? plain_operation(served, path) : text->as_object();
    if (served.guard != api_guard::token)
      operation["security"] = array{};
    add_operation(path, method, std::move(operation));
  }

  /// Each message gets a copy of the route for all calls, with its own schemas.
  void add(const durable::kind& kind) {
    const auto& any_call = described_.at("/api/v1/durable/{kind}/{key}/{message}").at("post").as_object();
    auto& schemas = document_.at("components").at("schemas").as_object();
    for (const auto& handler : kind.handlers) {
      if (!handler.is_callable())
        continue;
      const auto message = durable::short_name_of(handler.table);
      auto call = any_call;
      call["operationId"] = fmt::format("{}.{}", kind.name, message);
      call["summary"] = fmt::format("Send {} to an actor of the kind {}", message, kind.name);
      call.at("tags").as_array().front() = std::string{kind.name};
      auto& parameters = call.at("parameters").as_array();
      parameters.clear();
      parameters.push_back(component("parameters/key"));
      parameters.push_back(component("parameters/bytes"));
      if (kind.is_stored()) { // other kinds refuse the key, and match no ETag
        parameters.push_back(component("parameters/idempotency_key"));
        parameters.push_back(component("parameters/if_match"));
      }
      if (handler.begin_flow != nullptr)
        parameters.push_back(component("parameters/prefer"));
      else
        call.at("responses").as_object().erase("202");
      json_body(call.at("requestBody")) = json_schema_of(handler.table, durable::json_direction::in, schemas);
      json_body(call.at("responses").at("200")) =
        json_schema_of(handler.answer_table, durable::json_direction::out, schemas);
      const auto* const input = schemas.if_contains(fmt::format("{}-in", handler.table));
      call.at("requestBody").as_object()["required"] =
        input != nullptr && input->as_object().contains("required");
      if (const auto* const comment =
            input == nullptr ? nullptr : input->as_object().if_contains("description"))
        call["description"] = *comment;
      add_operation(fmt::format("/api/v1/durable/{}/{{key}}/{}", kind.name, message), "post",
                    std::move(call));
    }
    if (kind.has_flows())
      add_flows(kind);
    for (const auto& kept : kind.collections)
      add(kind, kept);
  }

  /// Each log and map gets a copy of its route, with the schema of its entries.
  void add(const durable::kind& kind, const durable::kind::collection& kept) {
    const auto* const sort = kept.is_log() ? "_logs" : "_maps";
    auto read =
      described_.at(fmt::format("/api/v1/durable/{{kind}}/{{key}}/{}/{{name}}", sort)).at("get").as_object();
    read["operationId"] = fmt::format("{}.{}.{}", kind.name, sort, kept.name);
    read.at("tags").as_array().front() = std::string{kind.name};
    auto& parameters = read.at("parameters").as_array();
    // The first three are the kind, the key and the name, of which only the key is left to choose.
    parameters.erase(parameters.begin() + 2);
    parameters.erase(parameters.begin());
    const auto entry = json_schema_of(kept.table, durable::json_direction::out,
                                      document_.at("components").at("schemas").as_object());
    auto& answer = read.at("responses").at("200");
    json_body(answer).at_pointer("/properties/entries/items/properties/value") = entry;
    if (kept.is_log())
      answer.at("content").at("text/event-stream").at("x-event-data") = entry;
    add_operation(fmt::format("/api/v1/durable/{}/{{key}}/{}/{}", kind.name, sort, kept.name), "get",
                  std::move(read));
  }

  /// A kind gets a copy of the address of a result. An id does not tell its message, so the schema allows the
  /// answer of each flow.
  void add_flows(const durable::kind& kind) {
    array answers;
    for (const auto& handler : kind.handlers)
      if (handler.begin_flow != nullptr)
        answers.push_back(json_schema_of(handler.answer_table, durable::json_direction::out,
                                         document_.at("components").at("schemas").as_object()));
    auto item = described_.at("/api/v1/durable/{kind}/{key}/_flows/{id}").as_object();
    json_body(item.at("get").at("responses").at("200")) =
      answers.size() == 1 ? answers.front().as_object() : object{{"anyOf", answers}};
    for (const auto* const method : {"get", "delete"}) {
      auto& operation = item.at(method).as_object();
      operation["operationId"] = fmt::format("{}._flows.{}", kind.name, method);
      operation.at("tags").as_array().front() = std::string{kind.name};
      auto& parameters = operation.at("parameters").as_array();
      parameters.erase(parameters.begin()); // The first parameter is the kind.
      add_operation(fmt::format("/api/v1/durable/{}/{{key}}/_flows/{{id}}", kind.name), method,
                    std::move(operation));
    }
  }

  std::string text() {
    document_["paths"] = paths_;
    return boost::json::serialize(document_);
  }

  /// Removes what only operators have, and each component that the remaining paths do not refer to.
  void make_public() {
    for (auto& item : paths_)
      for (auto& operation : item.value().as_object()) {
        auto& parameters = operation.value().at("parameters").as_array();
        const auto is_closed = [](const boost::json::value& each) {
          return each == component("parameters/if_match") ||
                 (each.as_object().contains("name") && each.at("name") == "force");
        };
        parameters.erase(std::remove_if(parameters.begin(), parameters.end(), is_closed), parameters.end());
        auto& responses = operation.value().at("responses").as_object();
        responses.erase("412");
        for (const auto* status : {"403", "429"})
          responses.emplace(status, component("responses/error"));
        if (operation.key() == "delete")
          responses["200"] = object{{"description", "The flow was asked to cancel."}};
      }
    object used;
    copy_components(paths_, used);
    for (const auto& scheme : document_.at("components").at("securitySchemes").as_object())
      used["securitySchemes"].emplace_object()[scheme.key()] =
        object{{"type", "http"}, {"scheme", "bearer"}, {"bearerFormat", "JWT"}};
    document_["components"] = std::move(used);
    document_["info"] = object{{"title", "The public port"}, {"version", "1"}};
    document_.erase("tags");
  }

private:
  void copy_components(const boost::json::value& user, object& to) const {
    if (const auto* const items = user.if_array())
      for (const auto& each : *items)
        copy_components(each, to);
    for (const auto& field : user.is_object() ? user.get_object() : object{}) {
      if (field.key() != "$ref") {
        copy_components(field.value(), to);
        continue;
      }
      const auto pointer = std::string_view{field.value().as_string()}.substr(1);
      const auto names = segments_in(pointer);
      if (to.emplace(names.at(1), object{})
            .first->value()
            .as_object()
            .emplace(names.at(2), document_.at(names[0]).at(names[1]).at(names[2]))
            .second)
        copy_components(document_.at(names[0]).at(names[1]).at(names[2]), to);
    }
  }

  static object component(const std::string& name) { return object{{"$ref", "#/components/" + name}}; }
  static boost::json::value& json_body(boost::json::value& of) {
    return of.at("content").at("application/json").at("schema");
  }

  /// The path must begin with a slash.
  static std::vector<std::string> segments_in(std::string_view path) {
    std::vector<std::string> segments;
    while (!path.empty()) {
      segments.emplace_back(path.substr(1, path.find('/', 1) - 1));
      path.remove_prefix(segments.back().size() + 1);
    }
    return segments;
  }

  /// "/peers/*" for "/peers/{peer}".
  static std::string pattern_of(std::string_view path) {
    std::string pattern;
    for (const auto& segment : segments_in(path))
      if (segment == "{path}")
        pattern += "/**";
      else
        pattern += segment.starts_with('{') ? "/*" : "/" + segment;
    return pattern;
  }

  /// "/peers/{segment2}" for "/peers/*".
  static std::string template_of(std::string_view pattern) {
    std::string path;
    std::size_t number = 0;
    for (const auto& segment : segments_in(pattern)) {
      ++number;
      path += '/';
      if (segment == "*")
        path += fmt::format("{{segment{}}}", number);
      else
        path += percent_encoded(segment, "-_~.");
    }
    return path;
  }

  /// OpenAPI has no place for other methods than these, but allows extensions.
  static std::string method_key(const std::string& method) {
    constexpr std::array<std::string_view, 8> known{"GET",     "PUT",  "POST",  "DELETE",
                                                    "OPTIONS", "HEAD", "PATCH", "TRACE"};
    return (std::ranges::count(known, method) > 0 ? "" : "x-") + typed::lower_case(method);
  }

  /// For a route of which only the table tells something.
  static object plain_operation(const guarded_route& served, const std::string& path) {
    array parameters;
    const auto add_parameter = [&](const std::string& name, bool is_in_path) {
      parameters.push_back(object{{"name", mended_utf8(name)},
                                  {"in", is_in_path ? "path" : "query"},
                                  {"required", is_in_path},
                                  {"schema", object{{"type", "string"}}}});
    };
    for (const auto& segment : segments_in(path))
      if (segment.starts_with('{'))
        add_parameter(segment.substr(1, segment.size() - 2), true);
    for (const auto& name : served.route.parameters)
      add_parameter(name, false);
    const bool is_page = served.guard == api_guard::host;
    object operation{{"summary", is_page ? "A file of the web page" : "A route of this program"}};
    operation["tags"].emplace_array().emplace_back(is_page ? "page" : "program");
    operation["parameters"] = std::move(parameters);
    if (const auto& method = served.route.method; method == "POST" || method == "PUT" || method == "PATCH")
      operation["requestBody"] = component("requestBodies/bytes");
    operation["responses"].emplace_object()["default"] = component("responses/anything");
    return operation;
  }

  /// Also adds the answers that any route can give.
  void add_operation(const std::string& path, const std::string& method, object operation) {
    auto& responses = operation.at("responses").as_object();
    if (!operation.contains("security"))
      responses.emplace("401", component("responses/no_token"));
    responses.emplace("default", component("responses/error"));
    paths_.emplace(path, object{}).first->value().as_object().emplace(method, std::move(operation));
  }

  object document_;
  object described_;
  std::map<std::string, std::string> templates_; ///< the paths of `described_`, by the paths of their routes
  object paths_;
};

} // namespace

std::string openapi_document(const std::vector<guarded_route>& routes,
                             const std::vector<durable::kind>& kinds, bool needs_token) {
  openapi_writer writer{needs_token};
  for (const auto& route : routes)
    writer.add(route);
  for (const auto& kind : kinds)
    writer.add(kind);
  return writer.text();
}

std::string public_openapi_document(std::vector<durable::kind> kinds,
                                    const std::vector<durable::webhook>& hooks, bool needs_token) {
  openapi_writer writer{needs_token};
  for (auto& kind : kinds) {
    std::erase_if(kind.handlers, [](const auto& each) { return !each.is_open; });
    std::erase_if(kind.collections, [](const auto& each) { return !each.is_open; });
    writer.add(kind);
  }
  for (const auto& each : hooks)
    writer.add(
      guarded_route{{.path = "/hooks/" + each.name, .serve = nullptr, .method = "POST"}, api_guard::none});
  writer.make_public();
  return writer.text();
}

} // namespace troupe
