// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/operation_events_interface.hpp"
#include "actors/runtime/message_feed.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::agreement {
namespace {

/// JSON escapes line breaks, so no content can end the event early.
std::string event_text(std::string_view name, const boost::json::object& data, const std::string& position) {
  return fmt::format("event: {}\n{}data: {}\n\n", name, position.empty() ? "" : "id: " + position + "\n",
                     boost::json::serialize(data));
}

std::string events_of(const brb::operation_page& page) {
  std::string text;
  // Only the last event of a page may carry its position, or a client could skip the others.
  for (const auto& one : page.missed)
    text += event_text(
      "missed", {{"source", to_base58(one.source)}, {"first_slot", one.first}, {"last_slot", one.last}},
      page.operations.empty() && &one == &page.missed.back() ? page.position : "");
  for (const auto& one : page.operations) {
    boost::json::array arguments;
    for (const auto& argument : one.what.arguments)
      arguments.emplace_back(mended_utf8(argument));
    text += event_text("operation",
                       {{"source", to_base58(one.source)},
                        {"slot", one.slot},
                        {"index", one.index},
                        {"action", mended_utf8(one.what.action)},
                        {"arguments", std::move(arguments)}},
                       one.position);
  }
  return text;
}

class operation_stream final : public http_body {
public:
  // Some clients forget their position if the first event of a stream has none.
  operation_stream(group of, const std::string& after, const brb::operation_page& first)
    : of_(std::move(of)), position_(std::make_shared<std::string>(first.position)),
      unsent_((first.value ? event_text("subscribed", {{"value", mended_utf8(*first.value)}}, first.position)
                           : event_text("subscribed", {}, after)) +
              events_of(first)) {}

  void next(taker take) override {
    if (!unsent_.empty())
      return take(std::exchange(unsent_, {}));
    of_.operations_after(*position_, [position = position_, take = std::move(take)](const group::page& told) {
      if (!told)
        return take(unexpected(told.error()));
      *position = told->position;
      take(told->is_empty() ? ":\n\n" : events_of(*told)); // An empty piece would end the stream.
    });
  }

private:
  group of_;
  std::shared_ptr<std::string> position_; ///< It needs no lock, as only one call of next() is under way.
  std::string unsent_;
};

} // namespace

http_response operation_events(const group& of, const std::string& after, const brb::operation_page& first) {
  return event_stream_response(std::make_shared<operation_stream>(of, after, first));
}

} // namespace troupe::agreement
