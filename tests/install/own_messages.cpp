// SPDX-License-Identifier: BSD-3-Clause
// A program's plain structs are messages if it gives them to troupe. CAF goes on checking all others.
// With -DPLAIN_CAF, the compiler must refuse each of the strangers.
#include <troupe/node.hpp>
#include <troupe/service.hpp>

#include <caf/scoped_actor.hpp>

#include <iostream>

namespace {

using namespace troupe;
using namespace std::chrono_literals;

template <int Number>
struct stranger {
  std::string text;
};

#ifdef PLAIN_CAF
caf::behavior plain_actor(caf::event_based_actor* self, caf::typed_actor<caf::reacts_to<stranger<1>>> to) {
  self->send(to, stranger<1>{});
  caf::anon_send(caf::actor{self}, stranger<2>{});
  caf::make_message(stranger<3>{});
  return {[](int) { return stranger<4>{}; }};
}
#else
static_assert(!caf::is_allowed_unsafe_message_type<stranger<0>>::value);
static_assert(!caf::is_allowed_unsafe_message_type<std::vector<stranger<0>>>::value);
#endif

// Each of these structs reaches troupe in one way only.
struct amount {
  int value;
};
struct question {
  int factor;
};
struct product {
  int value;
};
struct in_list {
  int value;
};
struct in_template {
  int value;
};
struct in_reply {
  int value;
};
struct untyped {
  int value;
};

using adder = handle<takes<amount>, answers<product, question>, answers<std::vector<in_list>, int>>;

template <class Content>
using box = handle<takes<Content>>;
using boxed = box<in_template>;
static_assert(caf::is_allowed_unsafe_message_type<in_template>::value);

// The interfaces are CAF's own types, and templates can deduce their parts.
static_assert(std::is_same_v<takes<amount>, caf::reacts_to<amount>>);
template <class Content>
constexpr bool is_box(const handle<takes<Content>>*) {
  return true;
}
static_assert(is_box(static_cast<const boxed*>(nullptr)));

adder::behavior_type adder_actor(adder::pointer, node_context) {
  const auto sum = std::make_shared<int>(0);
  return {[sum](amount more) { *sum += more.value; },
          [sum](question asked) { return product{*sum * asked.factor}; },
          [sum](int count) { return std::vector(static_cast<std::size_t>(count), in_list{*sum}); }};
}

caf::behavior untyped_actor(caf::event_based_actor*, node_context) {
  return {[](const std::string&, untyped given) -> reply<in_reply> { return in_reply{given.value}; }};
}

} // namespace

int main() {
  runtime threads;
  const auto own = node::start(threads, {}).value();
  const auto& links = own->links();
  const auto sums = spawn(*links.system, links.context.named("adder"), adder_actor);
  const auto echo = spawn(*links.system, links.context.named("echo"), untyped_actor);
  const caf::scoped_actor self{*links.system};
  const auto ignore = [](const caf::error&) {};

  post(sums, amount{1});
  send(self.ptr(), sums, amount{2});
  self->send(sums, amount{4});
  std::vector<int> answered;
  request(self.ptr(), sums, 60s, question{3})
    .receive([&](product got) { answered.push_back(got.value); }, ignore);
  request(self.ptr(), sums, 60s, 2)
    .receive([&](const std::vector<in_list>& got) { answered.push_back(got.at(1).value); }, ignore);
  request(self.ptr(), echo, 60s, "a literal", untyped{5})
    .receive([&](in_reply got) { answered.push_back(got.value); }, ignore);
  ask_to_stop(sums);
  ask_to_stop(echo);
  std::cout << short_name(own->self()) << '\n';
  return answered == std::vector{21, 7, 5} ? 0 : 1;
}
