// SPDX-License-Identifier: BSD-3-Clause
// Also implements what turn.hpp and kind.hpp only declare. Everything runs on the thread of its caller.
#include "actors/durable/api/surroundings.hpp"

#include "actors/durable/api/kind.hpp"
#include "actors/durable/api/limits.hpp"
#include "actors/durable/api/turn.hpp"
#include "actors/durable/shard/turn_draft.hpp"
#include "actors/durable/shard/turn_runner.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"

namespace troupe::durable {

expected<std::shared_ptr<void>, explained> make_context(const context_maker& maker,
                                                        const section_values* values) try {
  return maker.make(values != nullptr ? *values : section_values{maker.settings, {}});
} catch (...) {
  return unexpected(explained{"the program's context cannot be made: " + error_of_exception().text});
}

void* surroundings::context_as(const std::type_info& type) const {
  if (context == nullptr || *context_type != type)
    throw std::logic_error{context == nullptr
                             ? "the program has no context (add it with `troupe::kinds<...>.with_context`)"
                             : "the program's context has another type"};
  return context.get();
}

std::string surroundings::secret(std::size_t size, random_stream& simulated) const {
  if (size > message_max)
    throw std::length_error{"a secret cannot be larger than a message"};
  bytes drawn(size);
  if (is_simulated)
    simulated.fill(drawn);
  else
    fill_from_system(drawn);
  return to_hex(drawn);
}

const surroundings& no_surroundings() {
  static const surroundings none;
  return none;
}

constinit const kind::handler kind::wakes_flow{flow_table, flow_table, false, nullptr, true};
constinit const kind::task_runner kind::runs_query{query_table, query_table, nullptr, nullptr};

bool kind::has_flows() const {
  return std::ranges::any_of(handlers, [](const handler& each) { return each.begin_flow != nullptr; });
}

bool kind::admits(const letter& message) const {
  const auto is_open = [](const auto* row) { return row != nullptr && row->is_open; };
  return !message.by || ((message.table.empty() ? is_open(collection_named(message.tag))
                                                : is_open(handler_for(message.table))) &&
                         allows(*message.by, message.to.key));
}

bool kind::handler::is_callable() const {
  return !is_internal && table != refusal_table && table != done_table;
}

void turn::forget() {
  if (draft_ != nullptr)
    draft_->forget();
  order(letter_role::forget, current_.to, done{}, {}); // for the timers
}

void turn::log(std::string_view text, log_level level) {
  if (lines_ == nullptr || lines_->size() > turn_log_lines_max)
    return;
  lines_->push_back(lines_->size() < turn_log_lines_max
                      ? log_line{level, printable(text, log_line_max)}
                      : log_line{log_level::warn, "the further lines of this turn are left out"});
}

std::string turn::send_page(void*, std::string_view, turn& page) {
  if (!page.entries_->send_page(page.current_.to, page.now_ms_, page.orders_))
    page.log("a message of send_to_all() has not reached all keys, as the store is damaged",
             log_level::error);
  return {};
}

void task::log(std::string_view text, log_level level) const {
  if (control_ != nullptr && control_->log)
    control_->log({level, printable(text, log_line_max)});
}

} // namespace troupe::durable
