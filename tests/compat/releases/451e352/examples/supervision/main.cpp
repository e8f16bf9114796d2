// SPDX-License-Identifier: BSD-3-Clause
// supervision STEP: ten steps to actors that are restarted when they fail. docs/guides/supervision.md goes
// through them.
#include <troupe/api.hpp>
#include <troupe/console.hpp>
#include <troupe/service.hpp>

#include <iostream>
#include <stdexcept>

using namespace troupe;

// ---- The actors

struct greet {
  std::string name;
};
using greeter = handle<takes<greet>>;

greeter::behavior_type greeter_actor(greeter::pointer, node_context context) {
  return {[context](const greet& whom) {
    if (whom.name.empty())
      throw std::runtime_error{"there is nobody to greet"};
    context.line(log_level::info, "hello " + whom.name);
  }};
}

struct tick {};
using worker = handle<takes<tick>>;

/// Counts once a second, and fails at every third number.
worker::behavior_type worker_actor(worker::pointer self, node_context context, std::shared_ptr<int> count) {
  send(self, worker{self}, tick{});
  return {[=](tick) {
    context.line(log_level::info, context.name + " counts " + std::to_string(++*count));
    if (*count % 3 == 0)
      throw std::runtime_error{std::to_string(*count) + " is too much"};
    send_after(self, worker{self}, std::chrono::seconds{1}, tick{});
  }};
}

// ---- What the steps have in common

/// Gets each line that you type. Returns false if it is a command of the console. The actors of the step end
/// with this function.
using reader = std::function<bool(const std::string& line)>;

template <class Handle>
reader keep(const Handle& actor) {
  const std::shared_ptr<void> owner{nullptr, [actor](void*) { ask_to_stop(actor); }};
  return [owner](const std::string&) { return false; };
}

reader supervise(const service_links& node, const supervision_options& rules, std::vector<child> children) {
  return keep(spawn_supervisor(*node.system, node.context.named("family"), rules, std::move(children)));
}

/// A worker that begins behind `first` whenever it is started.
child counting(const std::string& name, int first = 0) {
  return make_child({name}, [first](caf::actor_system& on, const node_context& as) {
    return spawn(on, as, worker_actor, std::make_shared<int>(first));
  });
}

// ---- The steps

reader an_actor(const service_links& node) {
  return keep(spawn(*node.system, node.context.named("greeter"), greeter_actor));
}

reader a_message(const service_links& node) {
  const auto actor = spawn(*node.system, node.context.named("greeter"), greeter_actor);
  return [actor, kept = keep(actor)](const std::string& line) {
    post(actor, greet{line});
    return true;
  };
}

reader a_crash(const service_links& node) {
  return keep(spawn(*node.system, node.context.named("worker"), worker_actor, std::make_shared<int>(0)));
}

reader a_supervisor(const service_links& node) {
  return supervise(node, {}, {counting("worker")});
}

reader too_many_restarts(const service_links& node) {
  return supervise(node, {.intensity = 3, .period = std::chrono::seconds{5}}, {counting("worker", 2)});
}

reader state_that_survives(const service_links& node) {
  const auto count = std::make_shared<int>(0); // belongs to the start function, and not to the actor
  return supervise(node, {}, {make_child({"worker"}, [count](caf::actor_system& on, const node_context& as) {
                     return spawn(on, as, worker_actor, count);
                   })});
}

reader two_children(const service_links& node) {
  return supervise(node, {.plan = strategy::one_for_all, .intensity = 10},
                   {counting("slow"), counting("hasty", 1)});
}

reader escalation(const service_links& node) {
  const auto team = make_child({"team"}, [](caf::actor_system& on, const node_context& as) {
    return spawn_supervisor(on, as, {.intensity = 1}, {counting("worker")});
  });
  return supervise(node, {}, {team});
}

/// Its address stays the same when it is restarted.
child greeting(const greeter& address) {
  return make_child({"greeter"}, address, [](caf::actor_system& on, const node_context& as) {
    return spawn(on, as, greeter_actor);
  });
}

reader a_stable_address(const service_links& node) {
  const auto address = spawn_proxy<greeter>(*node.system, node.context.named("address"));
  return [address, kept = supervise(node, {}, {greeting(address)})](const std::string& line) {
    post(address, greet{line});
    return true;
  };
}

/// Everything that the last step adds to a node.
service greeting_service() {
  return {"greeting", {}, [](const service_links& node, const auto&, auto&) {
            const auto address = spawn_proxy<greeter>(*node.system, node.context.named("address"));
            console_command command{
              "greet", "help: greet <name>", "greet somebody", {console_command::argument::rest}, 1};
            command.run = [address](const std::vector<std::string>& words, const console_answer& done) {
              post(address, greet{words.front()});
              done(std::string{});
            };
            service_parts parts;
            parts.children.push_back(greeting(address));
            parts.commands.push_back(std::move(command));
            parts.save = save_json([] { return "{}"; }); // it has no state that belongs into a snapshot
            return parts;
          }};
}

reader a_service(const service_links&) {
  return [](const std::string&) { return false; }; // the node has started its actors
}

int main(int count, char** arguments) {
  constexpr std::array steps{
    an_actor,     a_message,  a_crash,          a_supervisor, too_many_restarts, state_that_survives,
    two_children, escalation, a_stable_address, a_service};
  const auto number = count == 2 ? std::strtoul(arguments[1], nullptr, 10) : 0;
  if (number < 1 || number > steps.size()) {
    std::cerr << "usage: supervision STEP, from 1 to " << steps.size() << '\n';
    return 2;
  }
  const auto out = std::make_shared<console>(log_level::info); // prints the log, and answers to commands
  node::options with{.log = out};
  with.config.services["agreement.type"] = "none"; // no voting group
  if (steps[number - 1] == a_service)
    with.services = {greeting_service()};

  runtime threads;
  const auto self = node::start(threads, with).value();
  const auto page = api_server::start(threads, {self.get()}, {}).value();
  out->say("open " + page->url() + "/#/actors in a browser; Ctrl-D ends the step");
  const auto read = steps[number - 1](self->links());
  repl::session commands{*self, *out, [] { return false; }};
  for (std::string line; std::getline(std::cin, line);)
    if (!read(line) && commands.run(line) == repl::session::after::quit)
      break;
}
