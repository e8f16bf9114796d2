// SPDX-License-Identifier: BSD-3-Clause
// Joins the parts of a service's state.
#include "actors/runtime/state_interface.hpp"

#include <algorithm>
#include <mutex>

namespace troupe {
namespace {

/// Answers when all parts have come, when the last taker is gone, or at end(). Thread-safe.
class joined_state {
public:
  joined_state(std::size_t count, saved_answer done) : parts_(count), done_(std::move(done)) {}
  joined_state(const joined_state&) = delete;
  joined_state& operator=(const joined_state&) = delete;
  ~joined_state() { end("a part of the service is restarting, or has stopped"); }

  void add(std::size_t index, expected<boost::json::object, explained> part) {
    std::unique_lock lock{guard_};
    parts_[index] = part ? *std::move(part) : boost::json::object{{"unavailable", part.error().text}};
    const bool is_whole = std::ranges::all_of(parts_, [](const auto& fields) { return fields.has_value(); });
    lock.unlock();
    if (is_whole)
      end("");
  }

  void end(std::string_view why_missing) {
    std::unique_lock lock{guard_};
    const auto done = std::exchange(done_, nullptr);
    if (!done)
      return;
    boost::json::object state;
    for (auto& part : parts_)
      if (part)
        for (auto& field : *part)
          state[field.key()] = std::move(field.value());
      else
        state["unavailable"] = why_missing;
    lock.unlock();
    snapshot::saved saved;
    saved.state = boost::json::serialize(state);
    done(std::move(saved));
  }

private:
  std::mutex guard_;
  std::vector<std::optional<boost::json::object>> parts_;
  saved_answer done_;
};

} // namespace

save_function save_parts(const service_links& links, std::vector<state_part> parts) {
  return [caller = links.caller, parts = std::move(parts)](const snapshot::marker&, saved_answer done) {
    auto state = std::make_shared<joined_state>(parts.size(), std::move(done));
    for (std::size_t index = 0; index < parts.size(); ++index)
      parts[index]([state, index](auto fields) { state->add(index, std::move(fields)); });
    const std::weak_ptr<joined_state> waiting = std::exchange(state, nullptr);
    if (waiting.expired())
      return;
    const resume give_up{[waiting] {
      if (const auto late = waiting.lock())
        late->end("a part of the service is busy");
    }};
    post(caller, call{[give_up](caller_handle::pointer self) {
           send_after(self, caller_handle{self}, state_within, give_up);
         }});
  };
}

save_function save_gauges(std::function<std::vector<metric>()> metrics) {
  return save_json([metrics = std::move(metrics)] {
    boost::json::object state;
    for (const auto& number : metrics())
      if (number.what == metric::kind::gauge && number.labels.empty())
        state[number.name] = static_cast<std::uint64_t>(number.value);
    return boost::json::serialize(state);
  });
}

} // namespace troupe
