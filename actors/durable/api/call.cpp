// SPDX-License-Identifier: BSD-3-Clause
// How the error of a call is stored and sent: as its call_errc, and one text that has all else. Pure.
#include "actors/durable/api/call.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/flows/flow_records.hpp"
#include "messages/codec/percent_encoding.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

constexpr std::string_view running_flow_text = "it goes on as the flow ";
constexpr std::string_view uncertain_ending = " may have happened)";
constexpr std::size_t status_digits = 3;

} // namespace

refused::refused(const std::string& why, std::string name, unsigned http_status)
  : std::runtime_error{why}, code{std::move(name)}, status{http_status} {
  constexpr std::size_t code_max = 64;
  if (code.empty() || code.size() > code_max || percent_encoded(code, "_-.") != code || status / 100 != 4)
    throw std::invalid_argument{
      "a refusal needs a code of 1 to 64 letters, digits, '_', '-' and '.', and a status from 400 to 499"};
}

refused refused_by(std::string_view refusal) {
  refused made{std::string{reason_in(refusal)}};
  if (const auto rest = error_in(refusal).substr(reason_in(refusal).size());
      rest.size() > 1 + status_digits) {
    made.status =
      static_cast<unsigned>(typed::parse_number(rest.substr(1, status_digits)).value_or(made.status));
    made.code = rest.substr(1 + status_digits);
  }
  return made;
}

std::string call_error::stored() const {
  return refusal_code.empty() ? text : fmt::format("{}{}{}{}", text, code_mark, refusal_status, refusal_code);
}

std::string call_error::flow() const {
  return flow_id == 0 ? "" : flow_id_text(flow_id);
}

call_error error_from(call_errc code, std::string text) {
  call_error error{code, std::move(text)};
  if (code == call_errc::running && error.text.starts_with(running_flow_text))
    error.flow_id = flow_id_in(std::string_view{error.text}.substr(running_flow_text.size()));
  if (code == call_errc::refused) {
    const auto refusal = refused_by(error.text);
    error.text = refusal.what();
    error.refusal_code = refusal.code;
    error.refusal_status = refusal.status;
    error.is_uncertain = error.text.ends_with(uncertain_ending);
  }
  return error;
}

call_error uncertain_refusal(std::string text) {
  if (!text.ends_with(uncertain_ending))
    text.append(" (it").append(uncertain_ending);
  return error_from(call_errc::refused, std::move(text));
}

unexpected<call_error> still_running(std::uint64_t id) {
  return unexpected(error_from(call_errc::running, std::string{running_flow_text} + flow_id_text(id)));
}

} // namespace troupe::durable
