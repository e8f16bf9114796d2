// SPDX-License-Identifier: BSD-3-Clause
#include "actors/durable/events/log_feeds.hpp"

#include "actors/durable/api/limits.hpp"

#include <utility>

namespace troupe::durable {

expected<log_page, call_error> page_in(const call_outcome& outcome) {
  if (auto page = outcome ? decode<log_page>(*outcome) : std::nullopt)
    return *std::move(page);
  return unexpected(outcome ? call_error{call_errc::failed, "the answer is no page of a log"}
                            : outcome.error());
}

void log_feeds::send(const log_place& place) const {
  hooks_.watch(place,
               {.message = {.to = place.actor,
                            .body = encode(log_read{place.after, read_entries_max}),
                            .tag = place.log},
                .asks = place.is_start ? call_request::action::read_log : call_request::action::watch});
}

void log_feeds::wait(const log_place& place, std::weak_ptr<log_reader> reader) {
  std::unique_lock lock{guard_};
  const auto [found, is_new] = feeds_.try_emplace(place);
  found->second.readers.push_back(std::move(reader));
  lock.unlock();
  if (is_new)
    send(place);
}

void log_feeds::end(const log_place& place, const call_outcome& outcome) {
  const auto news = std::make_shared<log_news>();
  const auto& page = news->page = page_in(outcome);
  std::unique_lock lock{guard_};
  const auto found = feeds_.find(place);
  auto& [readers, failures] = found->second;
  std::erase_if(readers, [](const auto& reader) { return reader.expired(); });
  failures = page ? 0 : failures + 1;
  const bool gives_up = !page && (!may_pass(page.error()) || page.error().code == call_errc::timed_out ||
                                  failures >= watch_timeout / pause);
  if (readers.empty() || gives_up || (page && (page->has_news() || place.is_start))) {
    const auto ended = feeds_.extract(found);
    lock.unlock();
    for (const auto& each : ended.mapped().readers)
      if (const auto reader = each.lock())
        reader->take(news);
  } else if (page) {
    lock.unlock();
    send(place);
  } else if (paused_.push_back(place); paused_.size() == 1) {
    lock.unlock();
    hooks_.pause();
  }
}

void log_feeds::retry() {
  std::unique_lock lock{guard_};
  const auto places = std::exchange(paused_, {});
  lock.unlock();
  for (const auto& place : places)
    send(place);
}

std::size_t log_feeds::watches() const {
  const std::scoped_lock lock{guard_};
  return feeds_.size();
}

} // namespace troupe::durable
