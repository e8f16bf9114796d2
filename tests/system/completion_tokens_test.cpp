// SPDX-License-Identifier: BSD-3-Clause
// The calls of an embedding program take the completion tokens of Asio, and each of them ends.
#include "messages/crypto/keys.hpp"

#include <catch2/catch.hpp>
#include <troupe/agreement.hpp>
#include <troupe/broadcast.hpp>
#include <troupe/chunks.hpp>
#include <troupe/files.hpp>
#include <troupe/folders.hpp>
#include <troupe/node.hpp>
#include <troupe/overlay.hpp>
#include <troupe/pubsub.hpp>

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>

#include <thread>

namespace completion_tokens_test {

using namespace troupe;
using namespace std::chrono_literals;
namespace asio = boost::asio;
using asio::use_future;

namespace {

template <class T>
T result_of(std::future<T> waiting) {
  REQUIRE(waiting.wait_for(30s) == std::future_status::ready);
  return waiting.get();
}

/// A node that is the only member of its group.
struct founder {
  founder() { REQUIRE(result_of(group.trust(self->self(), use_future))); }

  runtime threads{2};
  std::unique_ptr<node> self = [this] {
    node::options with;
    with.config.in_memory = true;
    return node::start(threads, with).value();
  }();
  agreement::group group{*self};
};

/// A node on which no service runs.
struct without_services final : service_host {
  const service_links& links() const override { return none; }
  const std::any* handles_of(std::string_view) const override { return nullptr; }

  service_links none;
};

void check_feeds_and_folders_fail(const service_host& on) {
  const auto fails = [](auto waiting) { return !result_of(std::move(waiting)); };
  const chunks::feeds feeds{on};
  CHECK(fails(feeds.put("news", "a", use_future)));
  CHECK(fails(feeds.await_copies({}, 1, 1, use_future)));
  CHECK(fails(feeds.get({}, 0, use_future)));

  const folders::tree paths{on};
  CHECK(fails(paths.put(folders::pack_of_files({}), {}, use_future)));
  CHECK(fails(paths.resolve(std::string(64, 'a'), use_future)));
  CHECK(fails(paths.resolve_in({}, "a", use_future)));
  CHECK(fails(paths.list({}, use_future)));
}

/// Makes every call of the services, none of which can work.
void check_all_fail(const service_host& on) {
  const auto fails = [](auto waiting) { return !result_of(std::move(waiting)); };
  const auto who = on.links().self;
  const agreement::group group{on};
  CHECK(fails(group.trust(who, use_future)));
  CHECK(fails(group.untrust(who, use_future)));
  CHECK(fails(group.join(who, use_future)));
  CHECK(fails(group.leave(who, use_future)));
  CHECK(fails(group.view(use_future)));
  CHECK(fails(group.add(1, use_future)));
  CHECK(fails(group.remove(1, use_future)));
  CHECK(fails(group.read(use_future)));
  CHECK(fails(group.execute({"add", {"1"}}, use_future)));
  CHECK(fails(group.ask({"read"}, use_future)));
  CHECK(fails(group.catch_up(who, use_future)));
  CHECK(fails(group.retry(use_future)));
  CHECK_FALSE(result_of(group.execute_all({{"add", {"1"}}, {"add", {"2"}}}, use_future)).at(1).empty());
  CHECK_FALSE(result_of(group.dump(use_future)).empty());

  const broadcast::messenger messenger{on};
  CHECK(fails(messenger.broadcast(as_bytes("a"), use_future)));
  CHECK(fails(messenger.send(who, as_bytes("a"), use_future)));
  CHECK(result_of(messenger.receive(who, as_bytes("a"), use_future)) != broadcast::reception::fresh);
  CHECK(result_of(messenger.members(use_future)).members == 0);

  const pubsub::topics topics{on};
  CHECK(fails(topics.publish("news", as_bytes("a"), use_future)));
  CHECK(result_of(topics.list(use_future)).empty());

  const overlay::nodes nodes{on};
  CHECK(fails(nodes.find(who, use_future)));
  CHECK(fails(nodes.closest({}, use_future)));
  CHECK(fails(nodes.view(use_future)));

  const blocks::files files{on};
  CHECK(fails(files.put(whole_body("a"), "a", "text/plain", use_future)));
  CHECK(fails(files.find({}, use_future)));
  CHECK(fails(files.fetch({}, use_future)));
  CHECK(fails(files.status({}, use_future)));
  CHECK(fails(files.list(use_future)));
  CHECK(fails(files.remove({}, use_future)));
  CHECK(fails(files.pin({}, use_future)));
  CHECK(fails(files.unpin({}, use_future)));
  CHECK(fails(files.collect_garbage(use_future)));
  CHECK(fails(files.check(nullptr, use_future)));
  CHECK(fails(files.check_peers({}, {}, use_future)));
  CHECK(fails(next_piece(files.read({}), use_future)));
  CHECK(result_of(files.transfers(use_future)).empty());

  const chunks::files kept{on};
  CHECK(fails(kept.put(whole_body("a"), use_future)));
  CHECK(fails(kept.await_copies({}, 1, use_future)));
  CHECK(fails(kept.find({}, use_future)));
  CHECK(fails(kept.pin({}, use_future)));
  CHECK(fails(kept.complete_pin({}, use_future)));
  CHECK(fails(kept.unpin({}, use_future)));
  CHECK(fails(kept.remove({}, use_future)));
  CHECK(fails(kept.status(use_future)));
  CHECK(fails(kept.streams(use_future)));
  CHECK(fails(kept.list(std::nullopt, use_future)));
  CHECK(fails(kept.collect_garbage(true, use_future)));
  CHECK(fails(kept.check(nullptr, use_future)));
  CHECK(fails(kept.put_with(whole_body("a"), {}, use_future)));
  CHECK(fails(kept.check_health({}, true, nullptr, use_future)));
  check_feeds_and_folders_fail(on);
}

asio::awaitable<std::string> add_and_read(agreement::group group) {
  co_await group.add(3, asio::use_awaitable, brb::answer_when::delivered);
  const command question{"read"};
  co_return (co_await group.ask(question, asio::use_awaitable)).value_or("failed");
}

asio::awaitable<std::string> put_and_read(blocks::files files) {
  const auto id = co_await files.put(whole_body("hello"), "a", "text/plain", asio::use_awaitable);
  const auto body = files.read(id.value());
  co_return (co_await next_piece(body, asio::use_awaitable)).value_or("failed");
}

asio::awaitable<int> count_errors(agreement::group group, int calls) {
  int errors = 0;
  for (int i = 0; i < calls; ++i) {
    const auto outcome = co_await group.retry(asio::use_awaitable);
    errors += outcome ? 0 : 1;
  }
  co_return errors;
}

template <class T>
T run(asio::awaitable<T> coroutine) {
  asio::io_context io;
  auto waiting = asio::co_spawn(io, std::move(coroutine), use_future);
  io.run_for(30s);
  return result_of(std::move(waiting));
}

} // namespace

TEST_CASE("tokens: futures", "[system][tokens]") {
  founder on;
  const auto other = node::start(on.threads, {}).value();
  CHECK(result_of(on.group.execute({"add", {"7"}}, use_future, brb::answer_when::delivered)));
  CHECK(result_of(on.group.read(use_future)).value() == std::set<std::uint64_t>{7});
  result_of(on.self->connect(other->listen_addresses().front(), use_future)); // a busy machine may be late
  CHECK(result_of(on.self->ping(other->self(), use_future)));
  CHECK(result_of(on.self->peers(use_future)).size() == 2);
  CHECK_FALSE(result_of(on.self->metrics(use_future)).empty());
}

TEST_CASE("tokens: coroutines", "[system][tokens]") {
  const founder on;
  CHECK(run(add_and_read(on.group)) == "{3}");
  CHECK(run(put_and_read(blocks::files{*on.self})) == "hello");
}

TEST_CASE("tokens: errors that come at once do not fill the stack of a coroutine", "[system][tokens]") {
  CHECK(run(count_errors(agreement::group{without_services{}}, 50'000)) == 50'000);
}

TEST_CASE("tokens: a deferred call starts later, and owns its arguments", "[system][tokens]") {
  founder on;
  std::promise<std::string> came;
  const auto other = node::start(on.threads, {}).value();
  const auto listening = broadcast::messenger{*other}.on_message(
    [&](const broadcast::incoming& message) { came.set_value(std::string{as_text(message.content)}); });
  std::string text = "first";
  auto later = broadcast::messenger{*on.self}.send(other->self(), as_bytes(text), asio::deferred);
  text = "other";
  for (int i = 0; i < 30 && !result_of(on.self->connect(other->listen_addresses().front(), use_future)); ++i)
    continue;
  const auto late_result = result_of(std::move(later)(use_future));
  CHECK(late_result);
  CHECK(result_of(came.get_future()) == "first");
}

TEST_CASE("tokens: a callback runs on its executor, and may be one that only moves", "[system][tokens]") {
  const founder on;
  asio::io_context io;
  std::thread::id ran_on;
  on.group.read(asio::bind_executor(io, [&](const auto&) { ran_on = std::this_thread::get_id(); }));
  io.run_for(30s);
  CHECK(ran_on == std::this_thread::get_id());

  std::promise<bool> told;
  auto waiting = told.get_future();
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the callback owns the promise, and frees it
  on.group.read([mine = std::move(told)](const auto& all) mutable { mine.set_value(all.has_value()); });
  const auto awaited = result_of(std::move(waiting));
  CHECK(awaited);
  on.group.retry(asio::detached);
}

TEST_CASE("tokens: plain callbacks go to the methods that take a std::function", "[system][tokens]") {
  const auto generic = [](const auto& outcome) { static_cast<void>(outcome.has_value()); };
  STATIC_REQUIRE(plain_callback<std::decay_t<decltype(generic)>>);
  STATIC_REQUIRE(plain_callback<submission::answer>);
  STATIC_REQUIRE(plain_callback<void (*)(node::outcome)>);
  const pubsub::topics topics{without_services{}};
  topics.publish("news", {});
  topics.publish("news", {}, nullptr);
  topics.publish("news", {}, {});
  void (pubsub::topics::* const publish)(std::string, byte_view, submission::answer) const =
    &pubsub::topics::publish;
  (topics.*publish)("news", {}, generic);
}

TEST_CASE("tokens: every call fails on a node without the service", "[system][tokens]") {
  check_all_fail(without_services{});
}

TEST_CASE("tokens: every call fails on a node that has stopped", "[system][tokens]") {
  const founder on;
  on.self->stop();
  check_all_fail(*on.self);
  CHECK_FALSE(result_of(on.self->connect(multiaddr{}, use_future)));
  CHECK_FALSE(result_of(on.self->ping(on.self->self(), use_future)));
  CHECK(result_of(on.self->peers(use_future)).size() <= 1);
  result_of(on.self->metrics(use_future));
}

TEST_CASE("tokens: a call that waits ends when the node stops", "[system][tokens]") {
  const founder on;
  REQUIRE(result_of(on.group.trust(key_pair::generate().id(), use_future))); // so there is no quorum
  auto waiting = on.group.add(1, use_future, brb::answer_when::delivered);
  REQUIRE(waiting.wait_for(50ms) == std::future_status::timeout);
  on.self->stop();
  const auto awaited = result_of(std::move(waiting));
  CHECK_FALSE(awaited);
}

TEST_CASE("tokens: a program hears of delivered operations, and goes on from a position", "[system]") {
  std::promise<brb::delivered_operation> heard;
  std::promise<std::string> refused;
  const founder on;
  const auto before = result_of(on.group.operations_after(brb::from_now, use_future)).value().position;
  auto following =
    on.group.follow(before, [&heard](const auto& page) { heard.set_value(page->operations.at(0)); });
  REQUIRE(result_of(on.group.add(7, use_future)));
  const auto first = result_of(heard.get_future());
  following = on.group.follow("soon", [&refused](const auto& page) { refused.set_value(page.error().text); });
  CHECK(result_of(refused.get_future()) == "BadPosition");
  CHECK(first.source == on.self->self());
  CHECK(first.what.arguments == std::vector<std::string>{"7"});
  REQUIRE(result_of(on.group.remove(7, use_future, brb::answer_when::delivered)));
  const auto next = result_of(on.group.operations_after(first.position, use_future)).value();
  REQUIRE(next.operations.size() == 1);
  CHECK(next.operations[0].what.action == "remove");
}

} // namespace completion_tokens_test
