// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/shard/turn_draft.hpp"
#include "actors/durable/flows/flow_records.hpp"

#include <fmt/format.h>

namespace troupe::durable {
namespace {

void require_handler(const kind& of, std::string_view table, std::string_view needed_for) {
  if (of.handler_for(table) == nullptr)
    throw std::invalid_argument{
      fmt::format("{} needs {} in its `takes`, for {}", of.name, short_name_of(table), needed_for)};
}

/// Finds the mistakes in an order while the turn can still fail. Later, the order would be committed, and
/// could only become a dead letter.
void check_order(const std::vector<kind>& kinds, const turn_job& job, const letter& order) {
  constexpr auto delay_ms_max = static_cast<std::uint64_t>(std::chrono::milliseconds{delay_max}.count());
  const auto& of = *job.of;
  require_at_most(order.body.size(), message_max, short_name_of(order.table), "bytes");
  if ((order.role == letter_role::timer || order.role == letter_role::cancel_timer) &&
      is_flow_timer(order.tag) && of.has_flows())
    throw std::invalid_argument{"the names of timers that begin with `troupe.flow` are kept for flows"};
  require_at_most(order.tag.size(), tag_max, "a tag or the name of a timer", "bytes");
  if (order.role == letter_role::message || order.role == letter_role::question) {
    const auto handler = find_handler(kinds, order);
    if (!handler && !kinds.empty())
      throw std::invalid_argument{handler.error().text};
    if (order.to.key.empty())
      throw std::invalid_argument{"the key of a receiver is empty"};
    require_at_most(order.to.key.size(), key_max, "the key of a receiver", "bytes");
    if (order.role == letter_role::question && handler && order.waiter.flow == 0)
      require_handler(of, (*handler)->answer_table, "the answer to its question");
  } else if (order.role == letter_role::timer) {
    if (!of.is_stored())
      throw std::invalid_argument{fmt::format("{} has no state, so it cannot have timers", of.name)};
    require_handler(of, order.table, "its timer");
    if (order.time_ms > job.wall_ms + delay_ms_max)
      throw std::invalid_argument{"a timer is due in more than 100 years"};
    if (order.period_ms != 0 && order.period_ms < static_cast<std::uint64_t>(period_min.count()))
      throw std::invalid_argument{
        fmt::format("a timer repeats more often than every {} ms", period_min.count())};
  } else if (order.role == letter_role::task && of.runner_for(order.table) == nullptr) {
    throw std::invalid_argument{
      fmt::format("{} needs {} in its `tasks`", of.name, short_name_of(order.table))};
  } else if (order.limit_ms > delay_ms_max) {
    throw std::invalid_argument{"the time limit of a task is more than 100 years"};
  } else if (order.at_once.name.empty() != (order.at_once.places == 0) ||
             order.at_once.name.size() > key_max) {
    throw std::invalid_argument{fmt::format(
      "`at_once` needs a name of 1 to {} bytes and at least one place, as in {{\"bank\", 10}}", key_max)};
  } else if (order.role == letter_role::cancel_flows) {
    if (const auto* const handler = of.handler_for(order.table);
        handler == nullptr || handler->begin_flow == nullptr)
      throw std::invalid_argument{
        fmt::format("{} has no flow for {} to cancel", of.name, short_name_of(order.table))};
  } else if (order.role == letter_role::task && order.waiter.flow == 0 && of.has_flows()) {
    if (const auto result = of.runner_for(order.table)->result_table; result != done_table)
      require_handler(of, result, "the result of its task");
  }
}

void check_fan_outs(const std::vector<kind>& kinds, const std::vector<letter>& messages) {
  for (const auto& message : messages)
    if (const auto handler = find_handler(kinds, message); !handler && !kinds.empty())
      throw std::invalid_argument{handler.error().text};
}

} // namespace

turn_draft::turn_draft(const std::vector<kind>& kinds, turn_job& job, const surroundings& around)
  : kinds_(kinds), job_(job), around_(around) {
  if (job.entries)
    entries_.emplace(*job.of, *job.entries, job.has_backlog);
}

turn turn_draft::turn_for(const letter& current) {
  return {
    current, job_.wall_ms, job_.rng, result.orders, around_, &job_.lines, entries_ ? &*entries_ : nullptr,
    this};
}

void* turn_draft::actor() {
  if (!job_.object)
    job_.object = with_delayed_destruction(result.state ? job_.of->make(*result.state, job_.of->version)
                                                        : job_.of->make(job_.state, job_.version));
  return job_.object.get();
}

/// After forget(), an actor that has not been written to has no state. Its object goes, too, as the members
/// beside the state belong to the former actor.
void turn_draft::save_state() {
  const auto& of = *job_.of;
  const auto* const object = job_.object.get();
  const bool is_blank = !forgotten_.empty() && of.has_blank_state(object);
  result.state = is_blank ? "" : of.save(object);
  require_at_most(result.state->size(), state_max, "the state", "bytes");
  result.indexed = is_blank ? std::vector<std::string>{} : of.indexed(object);
  if (std::exchange(has_forgotten_, false))
    job_.object = nullptr;
}

void turn_draft::forget() {
  const auto& of = *job_.of;
  if (entries_)
    entries_->forget();
  has_forgotten_ = true;
  if (of.swap_data != nullptr && !is_in_const_handler_)
    of.swap_data(job_.object.get(), forgotten_.emplace_back(of.make({}, of.version)).get());
}

void turn_draft::run_handler() {
  auto context = turn_for(*job_.message);
  is_in_const_handler_ = job_.handler->is_const;
  result.answer = job_.handler->run(actor(), job_.message->body, context);
  is_in_const_handler_ = false;
  // If a later release has dropped the message, the receivers make dead letters of it. A page that failed
  // would hold up all later ones.
  if (job_.handler == job_.of->next_page)
    return;
  require_at_most(result.answer.size(), message_max, "the answer", "bytes");
  if (job_.of->is_stored() && !job_.handler->is_const) {
    save_state();
  } else if (std::exchange(has_forgotten_, false) &&
             forgotten_.empty()) { // The object is still the former one.
    job_.object = nullptr;
    result.state = job_.of->is_stored() ? std::optional<std::string>{""} : std::nullopt;
  }
  end_turn(0);
}

void turn_draft::end_turn(std::size_t first_order) {
  const auto orders = std::span{result.orders}.subspan(first_order);
  require_at_most(orders.size(), turn_letters_max, "the turn", "messages, timers and tasks");
  std::size_t size = 0;
  for (const auto& order : orders) {
    check_order(kinds_, job_, order);
    size += order.body.size();
  }
  require_at_most(size, turn_bytes_max, "the turn", "bytes of messages, timers and tasks");
  bytes_ += size + orders.size() * sizeof(letter);
  if (entries_) {
    check_fan_outs(kinds_, entries_->sent_to_all());
    bytes_ += entries_->end_turn();
  }
}

turn_result turn_draft::finish() {
  if (entries_)
    result.collections = entries_->take_changes();
  std::erase_if(result.orders, [](const letter& order) { return order.role == letter_role::cancel_flows; });
  return std::move(result);
}

// ---- flows

call_outcome turn_draft::with(const letter& current, const std::function<std::string(void*, turn&)>& use) {
  auto before = save();
  auto context = turn_for(current);
  auto* const object = actor();
  try {
    auto returned = use(object, context);
    save_state();
    return returned;
  } catch (const refused&) {
    restore(std::move(before));
    return unexpected(error_of_exception());
  }
}

void turn_draft::order(letter sent) {
  sent.from = job_.message->to;
  sent.time_ms = job_.wall_ms;
  if (sent.role == letter_role::dead_letter)
    log(sent.reason + " (this is a dead letter)", log_level::warn);
  result.orders.push_back(std::move(sent));
}

void turn_draft::restore(savepoint earlier) {
  has_forgotten_ = false;
  forgotten_.resize(earlier.forgotten);
  job_.object = nullptr;
  result.state = std::move(earlier.state);
  result.indexed = std::move(earlier.indexed);
  result.orders.resize(earlier.orders);
  if (earlier.entries)
    entries_.emplace(*std::move(earlier.entries));
}

} // namespace troupe::durable
