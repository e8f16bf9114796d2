// SPDX-License-Identifier: BSD-3-Clause
// shared_set NUMBER: a set of numbers with an HTTP front end. All processes have the same set, and each can
// change it. Process 1 founds the group, and the others join it (examples/README.md).
#include "form_group.hpp"

#include <troupe/agreement.hpp>
#include <troupe/api.hpp>

#include <iostream>

using namespace troupe;

constexpr int http_ports = 8000; // process 1 has 8001 and 9001
constexpr int node_ports = 9000;

/// Answers when the command has happened here, such as `add 7` for /items/7.
http_handler change(const agreement::group& set, const std::string& action) {
  return [=](const http_request& asked, const http_reply& reply) {
    const auto answer = [reply](const node::outcome& done) {
      if (done)
        reply(json_response("{}"));
      else if (done.error().text == "BadArgument")
        reply(http_error(400, "an item is a number from 0 to 18446744073709551615"));
      else
        reply(http_error(503, "not done yet, but it may still happen: " + done.error().text));
    };
    set.execute({action, {std::string{asked.last_segment()}}}, answer, brb::answer_when::delivered);
  };
}

http_handler list(const agreement::group& set) {
  return [set](const http_request&, const http_reply& reply) {
    set.read([reply](const expected<std::set<std::uint64_t>, explained>& items) {
      if (!items)
        return reply(http_error(503, items.error().text));
      std::string text;
      for (const auto item : *items)
        text += (text.empty() ? "" : ", ") + std::to_string(item);
      reply(json_response("[" + text + "]"));
    });
  };
}

int fail(const explained& why) {
  std::cerr << "shared_set: " << why.text << '\n';
  return 1;
}

int main(int count, char** arguments) {
  const int number = count == 2 ? std::atoi(arguments[1]) : 0;
  if (number < 1 || number > 99) {
    std::cerr << "usage: shared_set NUMBER, where the processes have the numbers 1, 2, and so on\n";
    return 2;
  }
  node_config config;
  config.listen = {"/ip4/127.0.0.1/tcp/" + std::to_string(node_ports + number)};
  if (number != 1)
    config.peers = {"127.0.0.1:" + std::to_string(node_ports + 1)};
  config.data = "set-" + std::to_string(number); // a folder, so that a restarted process knows everything

  runtime threads;
  const auto self = node::start(threads, {.config = config});
  if (!self)
    return fail(self.error());
  const agreement::group set{**self};
  api_server::options http{.address = "127.0.0.1:" + std::to_string(http_ports + number)};
  http.routes = {{"/items", list(set)},
                 {"/items/*", change(set, "add"), "PUT"},
                 {"/items/*", change(set, "remove"), "DELETE"}};
  const auto server = api_server::start(threads, {self->get()}, http);
  if (!server)
    return fail(server.error());
  std::cout << (*server)->url() << "/items" << std::endl;

  form_group(**self, number, "set-members");
}
