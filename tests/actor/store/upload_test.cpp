// SPDX-License-Identifier: BSD-3-Clause
// How an upload reads its body, and which run of an actor owns the store. The store is one that only collects
// texts.
#include "actors/runtime/shell/crypto_desk.hpp" // first: a local name in it would shadow `asker`
#include "actors/store/files/facade_interface.hpp"
#include "tests/actor/store/service_scene.hpp"

namespace upload_actor_test {

using namespace troupe;
using service_scene::slow_body;
using store::store_errc;

namespace {

struct text_store {
  static constexpr const char* actor_name = "texts";

  expected<void, store_errc> add(const store::upload_ticket& upload, const std::string& piece) {
    if (piece == "too much")
      return unexpected(store_errc::no_space);
    uploads.begin(upload, {});
    *uploads.find(upload) += piece;
    return {};
  }
  expected<std::string, store_errc> finish(const store::upload_ticket& upload) {
    return std::exchange(*uploads.find(upload), {});
  }
  expected<std::string, store_errc> list_undone() { return undone; }
  expected<void, store_errc> call(const std::function<void()>& work) {
    work();
    return {};
  }
  void settle() {
    uploads.sweep([this](const std::string& text) { undone += text; });
  }
  expected<void, store_errc> sync_all() { return {}; }
  expected<bool, store_errc> tidy(std::uint64_t) {
    ++tidied;
    return false;
  }
  std::string broken_invariant() const { return {}; }

  store::upload_table<std::string> uploads;
  std::string undone;
  int tidied = 0;
};
using texts = store::store_actor<text_store, &text_store::add, &text_store::finish, &text_store::list_undone,
                                 &text_store::call>;

struct problem {
  unsigned status;
  std::string text;
  static problem of(store_errc why) { return {why == store_errc::no_space ? 507u : 503u, describe(why)}; }
};

class text_upload final : public store::upload<texts::address, std::string, problem> {
public:
  using upload::upload;

private:
  void begin() override { read(); }
  void take(byte_view piece) override {
    if (piece.empty())
      order<&text_store::finish>({ticket_}, [this](const auto& text) { end(*text); });
    else
      order<&text_store::add>({ticket_, std::string{as_text(piece)}});
  }
};

/// Answers at once, with one byte after the other.
struct quick_body : http_body {
  explicit quick_body(std::size_t all) : size(all) {}
  void next(taker take) override { take(std::string(asked++ < size ? 1 : 0, 'a')); }
  std::size_t size;
  std::size_t asked = 0;
};

struct scene {
  ~scene() { on.stop(root, address, caller); }

  /// Until then, orders wait.
  void start_store() {
    const auto home = std::make_shared<store::home<text_store>>();
    home->store = stored;
    root =
      spawn_supervisor(on.system(), on.context("root"), {}, {texts::make({"texts"}, address, home, false)});
    on.run();
  }
  void put(std::shared_ptr<http_body> body) {
    const reply_promise<text_upload::outcome> done{caller, [this](auto how) { told = std::move(how); }};
    std::make_shared<text_upload>(address, caller, std::move(body), done)->start();
    on.run();
  }
  void give(slow_body& to, expected<std::string, explained> piece) {
    to.give(std::move(piece));
    on.run();
  }
  std::string undone() {
    std::string text;
    store::ask<&text_store::list_undone>(address, {}, caller, [&](const auto& all) { text = all.value(); });
    on.run();
    return text;
  }

  std::optional<text_upload::outcome> told;
  std::shared_ptr<text_store> stored = std::make_shared<text_store>();
  test::stage on;
  caller_handle caller = spawn_caller(on.system(), on.context("caller"));
  texts::address address = spawn_proxy<texts::address>(on.system(), on.context("address"));
  supervisor_handle root;
};

} // namespace

TEST_CASE("upload: the body is not read while too many orders wait", "[actor][store]") {
  scene now;
  const auto body = std::make_shared<quick_body>(100);
  now.put(body);
  CHECK(body->asked == text_upload::orders_max);
  now.start_store();
  CHECK(now.told.value().value() == std::string(100, 'a'));
  CHECK(body->asked == 101);
}

TEST_CASE("upload: a body that answers at once can have very many pieces", "[actor][store]") {
  constexpr std::size_t pieces = 30'000; // more than the stack has room for, if each needed a call
  scene now;
  now.start_store();
  now.put(std::make_shared<quick_body>(pieces));
  CHECK(now.told.value().value().size() == pieces);
  CHECK(now.undone().empty());
}

TEST_CASE("upload: a full disk makes the store tidy up early, once a minute", "[actor][store]") {
  scene now;
  now.start_store();
  const auto fail_twice = [&] {
    for (int i = 0; i < 2; ++i) {
      const auto body = std::make_shared<slow_body>();
      now.put(body);
      now.give(*body, "too much");
      now.on.pass(std::chrono::seconds{1});
    }
  };
  fail_twice();
  CHECK(now.stored->tidied == 1);
  now.on.pass(std::chrono::minutes{1});
  CHECK(now.stored->tidied == 2);
  fail_twice();
  CHECK(now.stored->tidied == 3);
}

TEST_CASE("upload: it is undone if the body breaks off, or the store fails", "[actor][store]") {
  scene now;
  now.start_store();
  const auto body = std::make_shared<slow_body>();
  now.put(body);
  now.give(*body, "begun");
  REQUIRE(now.undone().empty());
  unsigned status = 0;
  SECTION("the body has an error") {
    now.give(*body, unexpected(explained{"the client has left"}));
    status = 400;
  }
  SECTION("the body drops its callback") {
    body->waiting = nullptr;
    now.on.run();
    status = 400;
  }
  SECTION("the store has an error, while the body still waits for more") {
    now.give(*body, "too much");
    status = 507;
  }
  REQUIRE_FALSE(now.told.value());
  CHECK(now.told->error().status == status);
  CHECK(now.undone() == "begun");
}

TEST_CASE("store actor: an urgent order only waits for the one that has begun", "[actor][store]") {
  scene now;
  now.start_store();
  const auto urgent_orders = GENERATE(1, 7);
  std::string served;
  for (int write = 0; write < 3; ++write)
    store::tell<&text_store::call>(
      now.address, {[&] {
        for (int read = 0; served.empty() && read < urgent_orders; ++read)
          store::ask<&text_store::call>(now.address, {[&] { served += 'r'; }}, now.caller, [](auto) {}, true);
        served += 'W';
      }});
  // The simulation gives an actor one message at a time. Let it take many, as a real thread does.
  auto& jobs = dynamic_cast<caf::scheduler::test_coordinator&>(now.on.system().scheduler()).jobs;
  REQUIRE(jobs.size() == 1);
  const caf::intrusive_ptr<caf::resumable> turn{std::exchange(jobs, {}).front(), false};
  REQUIRE(turn->resume(now.on.system().dummy_execution_unit(), 100) == caf::resumable::awaiting_message);
  CHECK(served == (urgent_orders == 1 ? "WrWW" : "WrrrrrrWrW")); // many of them do not stop the others
}

TEST_CASE("store actor: an earlier run that begins late does not take the store", "[actor][store]") {
  scene now;
  const auto home = std::make_shared<store::home<text_store>>();
  home->open = [] { return std::make_shared<text_store>(); };
  REQUIRE(home->open_first());
  const auto keeper = texts::make({"texts"}, now.address, home, false);
  now.on.run();
  const auto earlier = keeper.start(now.on.system(), now.on.context("earlier"));
  const auto later = caf::actor_cast<texts::address>(keeper.start(now.on.system(), now.on.context("later")));
  REQUIRE(dynamic_cast<caf::scheduler::test_coordinator&>(now.on.system().scheduler()).prioritize(later));
  now.on.stop(caf::actor_cast<caf::actor>(earlier));
  bool is_served = false;
  store::ask<&text_store::list_undone>(later, {}, now.caller,
                                       [&](const auto& how) { is_served = how.has_value(); });
  now.on.run();
  CHECK(is_served);
  now.on.stop(later);
}

} // namespace upload_actor_test
