// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/api/webhook_fields.hpp"
#include "actors/durable/http/json/exact_parser.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"

#include <utility>

namespace troupe::durable {
namespace {

thread_local webhook_fields* innermost_fields = nullptr;

/// Returns null unless the body is a form. The Content-Type alone is not enough, as curl sends that of a form
/// by default, even with JSON.
boost::json::value form_of(const webhook_request& request) {
  const auto text = typed::trimmed(request.body);
  const auto first_name = text.substr(0, text.find('='));
  if (!typed::lower_case(request.header("content-type")).starts_with("application/x-www-form-urlencoded") ||
      first_name == text || text.starts_with('[') ||
      first_name.find_first_of("{<\" \n") != std::string_view::npos)
    return nullptr;
  boost::json::object form;
  for (const auto& [name, value] : form_fields(text))
    form.emplace(name, std::string_view{mended_utf8(value)});
  return form;
}

} // namespace

webhook_fields::webhook_fields(const webhook_request& of)
  : request_(of), outer_(std::exchange(innermost_fields, this)) {}

webhook_fields::~webhook_fields() {
  innermost_fields = outer_;
}

std::string webhook_fields::find(const webhook_request& in, std::string_view name) {
  return innermost_fields != nullptr && &innermost_fields->request_ == &in ? innermost_fields->text_of(name)
                                                                           : webhook_fields{in}.text_of(name);
}

std::string webhook_fields::text_of(std::string_view name) {
  if (!form_)
    form_ = form_of(request_);
  std::string_view json = request_.body;
  if (const auto* const form = form_->if_object()) {
    if (const auto* const plain = form->if_contains(name.substr(name.starts_with('/') ? 1 : 0)))
      return foreign_text(*plain);
    const auto* const payload = form->if_contains("payload");
    json = payload != nullptr ? typed::trimmed(payload->get_string()) : "";
    if (!json.starts_with('{'))
      return "";
  }
  if (!json_)
    json_ = parse_foreign(json);
  return foreign_text(foreign_field(*json_, name));
}

} // namespace troupe::durable
