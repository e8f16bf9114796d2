// SPDX-License-Identifier: BSD-3-Clause
// The part of actors.hpp that needs the internals of the service. It is kept out of the header so that users
// do not compile those internals. It runs on the caller's thread.
#include "actors/durable/api/actors.hpp"

#include "actors/durable/calls/client_interface.hpp"
#include "actors/durable/shard/turn_runner.hpp"

namespace troupe::durable {
namespace {

using page_taker = std::function<void(const expected<log_page, call_error>&)>;

call_error no_kinds_error() {
  return {call_errc::not_found, "this node has no kinds: pass them to node::start"};
}

class log_follower final : public log_reader, public std::enable_shared_from_this<log_follower> {
public:
  log_follower(const std::shared_ptr<call_client>& client, log_place from, page_taker take)
    : client_(client), place_(std::move(from)), take_(std::make_shared<page_taker>(std::move(take))) {
    place_.is_start = true;
  }

  void ask() {
    if (const auto client = client_.lock())
      client->feeds().wait(log_place{place_}, weak_from_this());
  }
  void take(const std::shared_ptr<log_news>& news) override {
    if (const auto client = client_.lock())
      client->call_back([self = shared_from_this(), news](const call_outcome&) { self->pass_on(news->page); },
                        {});
  }
  void stop() {
    const std::scoped_lock lock{guard_};
    take_ = nullptr;
  }

private:
  void pass_on(const expected<log_page, call_error>& page) {
    const std::scoped_lock lock{guard_};
    const auto callback = take_;
    if (!callback)
      return;
    if (!page)
      return may_pass(page.error()) ? ask() : (*callback)(page);
    try {
      if (page->has_news())
        (*callback)(page);
    } catch (...) {
      return pass_on(unexpected(error_of_exception()));
    }
    place_.after = page->end;
    place_.is_start = false;
    if (take_)
      ask();
  }

  std::weak_ptr<call_client> client_;
  std::recursive_mutex guard_; // A callback may end its own subscription.
  log_place place_;
  std::shared_ptr<page_taker> take_; // Null once the subscription has ended.
};

} // namespace

actors::actors(const service_host& node) {
  if (const auto* handles = node.handles_of(service_name))
    if (const auto* service = std::any_cast<worker_pointer>(handles))
      service_ = {*service, (*service)->client.get()};
}

void actors::call(call_request&& request, duration timeout, std::function<void(call_outcome)> done) const {
  if (!service_)
    done(unexpected(no_kinds_error()));
  else if (request.asks == call_request::action::find)
    service_->find(std::move(request), timeout, std::move(done));
  else if (const auto& asked = request.message; request.asks == call_request::action::await_flow)
    service_->await_flow(asked.to, asked.tag, timeout,
                         [table = asked.table, done = std::move(done)](const call_outcome& awaited) {
                           done(outcome_of_flow(awaited, table));
                         });
  else
    service_->call(std::move(request), timeout, std::move(done));
}

void actors::refuse(const char* why, std::function<void(call_outcome)> done) const {
  if (!service_)
    return done(unexpected(no_kinds_error()));
  service_->refuse({call_errc::invalid, why}, std::move(done));
}

subscription actors::follow(actor_name actor, std::string log, log_position after, page_taker take) const {
  if (!service_)
    take(unexpected(no_kinds_error()));
  const auto follower = std::make_shared<log_follower>(
    service_, log_place{std::move(actor), std::move(log), after}, std::move(take));
  follower->ask();
  return {follower.get(), [follower](void*) { follower->stop(); }};
}

} // namespace troupe::durable
