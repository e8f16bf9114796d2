// SPDX-License-Identifier: BSD-3-Clause
// The counter of docs/guides/embedding.md, word for word below the line.
// ----
// counter NUMBER: an HTTP service that counts visits. All processes count together, from number 1 on.
#include "form_group.hpp"
#include "visits.hpp"

#include <troupe/agreement.hpp>
#include <troupe/api.hpp>

#include <iostream>

using namespace troupe;

std::vector<api_route> routes(const agreement::group& group) {
  const auto count = [group](const http_request&, const http_reply& reply) {
    const auto answer = [reply](const node::outcome& done) {
      if (done)
        reply(json_response("{}"));
      else if (done.error().text == "NoGroup" || done.error().text == "SourceIsNotVotingMember")
        reply(http_error(503, "not counted, as this process has not joined the others yet"));
      else // not 503, which asks clients to try again
        reply(http_error(500, "it may still be counted, so do not send it again: " + done.error().text));
    };
    group.execute({"count"}, answer, brb::answer_when::delivered); // `read` shows it from then on
  };
  const auto read = [group](const http_request&, const http_reply& reply) {
    group.ask({"read"}, [reply](const expected<std::string, explained>& total) {
      reply(total ? json_response(*total) : http_error(503, total.error().text));
    });
  };
  return {{"/visits", count, "POST"}, {"/visits", read}};
}

int main(int count, char** arguments) {
  const int number = count == 2 ? std::atoi(arguments[1]) : 1;
  if (number < 1 || number > 99) {
    std::cerr << "usage: counter NUMBER, from 1 to 99\n";
    return 2;
  }
  node_config config;
  config.listen = {"/ip4/127.0.0.1/tcp/" + std::to_string(9100 + number)};
  config.data = "counter-" + std::to_string(number); // a folder, so that a restarted process knows everything
  if (number != 1)
    config.peers = {"127.0.0.1:9101"};

  runtime threads;
  const auto self = node::start(threads, {.config = config, .data_type = data_type_named<visits>("visits")});
  if (!self) {
    std::cerr << self.error().text << '\n';
    return 1;
  }
  const agreement::group group{**self};
  const auto server =
    api_server::start(threads, {self->get()},
                      {.address = "127.0.0.1:" + std::to_string(8100 + number), .routes = routes(group)});
  if (!server) {
    std::cerr << server.error().text << '\n';
    return 1;
  }
  std::cout << (*server)->url() << "/visits" << std::endl;
  form_group(**self, number, "counter-members");
}
