// SPDX-License-Identifier: BSD-3-Clause
#include "actors/runtime/shell/error.hpp"

#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/sec.hpp>

namespace troupe {

std::string_view error_domain<flat_errc>::name(flat_errc code) {
  switch (code) {
  case flat_errc::not_verified:
    return "not_verified";
  case flat_errc::too_long:
    return "too_long";
  case flat_errc::misaligned:
    return "misaligned";
  }
  return "unknown";
}

// The context may only contain strings, so that it can be sent to a monitor in another process.
caf::error crash_error(const std::string& what, const peer_id& charged) {
  return {static_cast<std::uint8_t>(runtime_errc::crashed), error_domain<runtime_errc>::atom,
          caf::make_message(what, std::string{as_text(charged.multihash())})};
}

caf::error escalation_error(const std::string& why) {
  return {static_cast<std::uint8_t>(runtime_errc::escalated), error_domain<runtime_errc>::atom,
          caf::make_message(why)};
}

caf::error stop_after_escalation(const std::string& why) {
  const caf::error stop = caf::exit_reason::user_shutdown;
  return {stop.code(), stop.category(), caf::make_message(why)};
}

std::string escalation_in(const caf::error& reason) {
  const bool may_have_one = is(reason, runtime_errc::escalated) || reason == caf::exit_reason::user_shutdown;
  return may_have_one && reason.context().match_elements<std::string>()
           ? reason.context().get_as<std::string>(0)
           : std::string{};
}

exit_cause cause_of(const caf::error& reason) {
  if (!failed(reason))
    return {false, "normal", std::nullopt};
  if (reason == caf::exit_reason::user_shutdown)
    return {false, "stopped", std::nullopt};
  if (reason == caf::exit_reason::kill)
    return {true, "killed", std::nullopt};
  if (reason == caf::sec::request_timeout)
    return {true, "no answer in time", std::nullopt};
  if (reason == caf::sec::request_receiver_down)
    return {true, "the actor ended before it answered; try again", std::nullopt};
  if (is(reason, runtime_errc::crashed) && reason.context().match_elements<std::string, std::string>())
    return {true, reason.context().get_as<std::string>(0),
            peer_id::from_multihash(as_bytes(reason.context().get_as<std::string>(1)))};
  if (is(reason, runtime_errc::escalated) && reason.context().match_elements<std::string>())
    return {true, reason.context().get_as<std::string>(0), std::nullopt};
  if (reason.category() == error_domain<runtime_errc>::atom)
    return {true, std::string{name_of(static_cast<runtime_errc>(reason.code()))}, std::nullopt};
  return {true, caf::to_string(reason), std::nullopt};
}

} // namespace troupe
