// SPDX-License-Identifier: BSD-3-Clause
// shared_set NUMBER: a set of numbers with an HTTP front end. All processes have the same set, and each can
// change it. Process 1 founds the group, and the others join it (examples/README.md).
#include <troupe/agreement.hpp>
#include <troupe/api.hpp>
#include <troupe/text.hpp>

#include <algorithm>
#include <iostream>
#include <utility>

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
        reply(http_error(503, "not done yet: " + done.error().text));
    };
    set.execute({action, {std::string{asked.last_segment()}}}, answer, brb::answer_when::delivered);
  };
}

http_handler list(const agreement::group& set) {
  return [set](const http_request&, const http_reply& reply) {
    set.read([reply](const std::set<std::uint64_t>& items) {
      std::string text;
      for (const auto item : items)
        text += (text.empty() ? "" : ", ") + std::to_string(item);
      reply(json_response("[" + text + "]"));
    });
  };
}

/// The first process proposes everybody who connects. A service that strangers can reach compares the ids
/// with a list. Returns how many are in the group.
std::size_t form_group(node& self, const agreement::group& set, bool is_first) {
  const auto first_address = "/tcp/" + std::to_string(node_ports + 1);
  const auto done = [](const node::outcome&) {}; // what has failed is tried again
  std::size_t members = 0;
  for (const auto& peer : ask<std::vector<peer_status>>([&](auto told) { self.peers(told); })) {
    const auto who = parse_peer_id(peer.peer).value();
    if (std::ranges::count(peer.marks, std::string{"voting"}) > 0)
      ++members;
    else if (is_first && peer.session)
      set.join(who, done);
    else if (is_first ? peer.self : peer.session && peer.address.ends_with(first_address))
      set.trust(who, done);
  }
  return members;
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

  for (std::size_t members = 0;;) {
    const auto now = form_group(**self, set, number == 1);
    if (std::exchange(members, now) != now)
      std::cout << "processes that share the set: " << now << std::endl;
    (*self)->wait_until([] { return false; }, std::chrono::seconds{1}); // a pause
  }
}
