// SPDX-License-Identifier: BSD-3-Clause
#include "actors/agreement/agreement_interface.hpp"

#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

namespace troupe::agreement {
namespace {

constexpr const char* is_off = "this node runs without agreement: start it with another --type than none";
constexpr std::chrono::milliseconds follow_again_after{250};

group::outcome outcome_of(const std::string& error) {
  return error.empty() ? group::outcome{} : unexpected(explained{error});
}

/// Calls `then` with the answer, or `failed` with the error.
template <class Answer, class Question, class Then, class Failed>
void ask_replica(const caller_handle& caller, const brb::replica_handle& to, Question question, Then then,
                 Failed failed) {
  if (!to)
    return failed(std::string{is_off});
  request_from<Answer>(caller, to, brb::answer_timeout, std::move(question), std::move(then),
                       std::move(failed));
}

template <class Question>
void request_outcome(const caller_handle& caller, const brb::replica_handle& to, Question question,
                     group::answer<group::outcome> done) {
  ask_replica<brb::executed>(
    caller, to, std::move(question),
    [done](const brb::executed& answered) { done(outcome_of(answered.errors.front())); },
    [done](const std::string& why) { done(outcome_of(why)); });
}

} // namespace

group::group(const service_host& on) : caller_(on.links().caller) {
  if (const auto* handles = on.handles_of("agreement"))
    *this = group{on.links(), std::any_cast<const running&>(*handles)};
}

void group::change(const membership::reconfig& what, bool forced, answer<outcome> done) const {
  request_outcome(caller_, replica_, brb::change_members{what, forced, keeps_quorum_}, std::move(done));
}

void group::trust(const peer_id& actor, answer<outcome> done) const {
  change({membership::change_kind::join, actor}, true, std::move(done));
}

void group::untrust(const peer_id& actor, answer<outcome> done) const {
  change({membership::change_kind::leave, actor}, true, std::move(done));
}

void group::join(const peer_id& actor, answer<outcome> done) const {
  change({membership::change_kind::join, actor}, false, std::move(done));
}

void group::leave(const peer_id& actor, answer<outcome> done) const {
  change({membership::change_kind::leave, actor}, false, std::move(done));
}

void group::replace(const peer_id& old_key, const peer_id& new_key, answer<outcome> done) const {
  if (old_key.empty())
    return done(outcome_of(std::string{name(membership::membership_errc::not_an_actor)}));
  change({membership::change_kind::join, new_key, old_key}, false, std::move(done));
}

void group::view(answer<membership::view_ptr> done) const {
  ask_replica<brb::view_message>(
    caller_, replica_, brb::get_view{}, [done](const brb::view_message& told) { done(told.now); },
    [done](const std::string&) { done(nullptr); });
}

group group::confirmed() const {
  auto copy = *this;
  copy.keeps_quorum_ = false;
  return copy;
}

void group::file(answer<expected<std::string, explained>> done) const {
  const auto failed = [done](const std::string& why) { done(unexpected(explained{why})); };
  ask_replica<brb::view_message>(
    caller_, replica_, brb::get_view{},
    [done, failed, rules = rules_](const brb::view_message& told) {
      if (told.now->founders.empty())
        return failed(std::string{brb::name(brb::brb_errc::no_group)});
      done(group_file(rules, told.now->founders, told.now->repair_log));
    },
    failed);
}

void group::next_file(answer<expected<std::string, explained>> done) const {
  const auto failed = [done](const std::string& why) { done(unexpected(explained{why})); };
  ask_replica<brb::value_saved>(
    caller_, replica_, brb::save_value{},
    [done, failed, now = rules_](const brb::value_saved& told) {
      if (!told.state || told.now->voters().empty())
        return failed(
          std::string{name(told.state ? brb::brb_errc::no_group : brb::brb_errc::checkpoint_damaged)});
      if (told.state->size() > first_value_max)
        return failed(fmt::format("the value has {} bytes, and a file has room for {}", told.state->size(),
                                  first_value_max));
      if (told.heir)
        return failed(fmt::format("{} has not yet taken over from its old key (wait for it, or let it leave)",
                                  short_name(*told.heir)));
      auto next = now;
      next.type.needs_approval = true;
      next.type.begins_with = std::make_shared<const first_state>(*told.state);
      done(group_file(next, told.now->voters()));
    },
    failed);
}

void group::operations_after(std::string position, answer<page> done, bool waits) const {
  ask_replica<brb::operations_told>(
    caller_, replica_, brb::get_operations{std::move(position), waits},
    [done](const brb::operations_told& told) {
      done(told.page.map_error([](brb::brb_errc why) { return explained{std::string{brb::name(why)}}; }));
    },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

subscription group::follow(std::string position, answer<page> on_page) const {
  auto handler = std::make_shared<answer<page>>(std::move(on_page));
  follow_from(std::move(position), handler);
  return subscription{[handler = std::move(handler)] {}};
}

void group::follow_from(std::string position, const std::weak_ptr<answer<page>>& on_page) const {
  operations_after(position, [*this, position, on_page](const page& told) {
    const auto handler = on_page.lock();
    if (!handler)
      return;
    if (told) {
      // The caller actor runs this function, so the next page cannot overtake this one. The request comes
      // first, as an exception of the handler would otherwise end the subscription.
      follow_from(told->position, on_page);
      if (!told->is_empty())
        (*handler)(told);
    } else if (!replica_ || why_given_up(replica_) ||
               told.error().text == name(brb::brb_errc::bad_position)) {
      (*handler)(told);
    } else {
      post(caller_, call{[*this, position, on_page](caller_handle::pointer self) {
             send_after(self, caller_, follow_again_after,
                        call{[*this, position, on_page](auto*) { follow_from(position, on_page); }});
           }});
    }
  });
}

void group::status_of(std::string id, answer<expected<brb::operation_status, explained>> done) const {
  ask_replica<brb::operation_told>(
    caller_, replica_, brb::get_operation{std::move(id)},
    [done](const brb::operation_told& told) {
      done(told.status.map_error([](brb::brb_errc why) { return explained{std::string{brb::name(why)}}; }));
    },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

void group::forget_ids(answer<outcome> done) const {
  request_outcome(caller_, replica_, brb::give_up_ids{}, std::move(done));
}

std::string_view name(brb::operation_status status) {
  constexpr std::array<std::string_view, 4> names{"unknown", "waiting", "suspended", "delivered"};
  return names.at(static_cast<std::size_t>(status));
}

void group::execute_all(std::vector<command> what, answer<std::vector<std::string>> done,
                        brb::answer_when when) const {
  if (!replica_)
    return done(std::vector<std::string>(what.size(), is_off));
  if (const auto why = why_given_up(replica_))
    return done(std::vector<std::string>(what.size(), *why));
  // The caller actor runs `done`, so that it cannot hold up or crash the replica.
  post(replica_, brb::make_execute(std::move(what), when,
                                   [caller = caller_, done = std::move(done)](brb::executed result) mutable {
                                     post(caller, call{[done = std::move(done), result = std::move(result)](
                                                         auto*) { done(result.errors); }});
                                   }));
}

void group::execute(command what, answer<outcome> done, brb::answer_when when) const {
  execute_all(
    {std::move(what)}, [done](const std::vector<std::string>& errors) { done(outcome_of(errors.front())); },
    when);
}

void group::add(std::uint64_t element, answer<outcome> done, brb::answer_when when) const {
  execute({"add", {std::to_string(element)}}, std::move(done), when);
}

void group::remove(std::uint64_t element, answer<outcome> done, brb::answer_when when) const {
  execute({"remove", {std::to_string(element)}}, std::move(done), when);
}

void group::read(answer<expected<std::set<std::uint64_t>, explained>> done) const {
  ask_replica<brb::value_read>(
    caller_, replica_, brb::read_value{},
    [done](const brb::value_read& value) {
      if (!value.text)
        return done(unexpected(explained{value.text.error()}));
      done(value.values);
    },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

void group::ask(command question, answer<expected<std::string, explained>> done) const {
  ask_replica<brb::value_read>(
    caller_, replica_, brb::read_value{std::move(question)},
    [done](const brb::value_read& value) {
      done(value.text.map_error([](const std::string& error) { return explained{error}; }));
    },
    [done](const std::string& why) { done(unexpected(explained{why})); });
}

void group::catch_up(const peer_id& from, answer<outcome> done) const {
  request_outcome(caller_, replica_, brb::catch_up_from{from}, std::move(done));
}

void group::retry(answer<outcome> done) const {
  request_outcome(caller_, replica_, brb::retry_all{}, std::move(done));
}

void group::dump(answer<std::string> done) const {
  ask_replica<brb::dump_text>(
    caller_, replica_, brb::get_dump{}, [done](const brb::dump_text& dump) { done(dump.text); },
    [done](const std::string& why) { done(why); });
}

} // namespace troupe::agreement
