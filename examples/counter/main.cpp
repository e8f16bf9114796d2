// SPDX-License-Identifier: BSD-3-Clause
// The counter of docs/embedding.md, word for word below the line.
// ----
// counter NUMBER: an HTTP service that counts visits. All processes count together, from number 1 on.
#include <troupe/agreement.hpp>
#include <troupe/api.hpp>
#include <troupe/data_type.hpp>
#include <troupe/text.hpp>

#include <algorithm>
#include <charconv>
#include <iostream>
#include <utility>

using namespace troupe;

class visits final : public simple_data_type {
public:
  bool knows(const command& what) const override { return what.action == "count" && what.arguments.empty(); }
  void carry_out(const peer_id&, const command&) override { ++total_; }
  std::string read() const override { return std::to_string(total_); }
  bool load(byte_view saved) override { // what read() has returned before a restart, or on another process
    const auto text = as_text(saved);
    const auto* const end = text.data() + text.size();
    std::uint64_t total = 0;
    if (const auto found = std::from_chars(text.data(), end, total);
        found.ec != std::errc{} || found.ptr != end)
      return false;
    total_ = total;
    return true;
  }

private:
  std::uint64_t total_ = 0;
};

std::vector<api_route> routes(const agreement::group& group) {
  const auto count = [group](const http_request&, const http_reply& reply) {
    const auto answer = [reply](const node::outcome& done) {
      reply(done ? json_response("{}") : http_error(503, done.error().text));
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

/// Process 1 founds the group, and lets everybody in who connects. The others trust process 1. Returns how
/// many are in the group.
std::size_t form_group(node& self, const agreement::group& group, bool is_first) {
  const auto done = [](const node::outcome&) {}; // what has failed is tried again
  std::size_t members = 0;
  for (const auto& peer : ask<std::vector<peer_status>>([&](auto told) { self.peers(told); })) {
    const auto who = parse_peer_id(peer.peer).value();
    if (std::ranges::count(peer.marks, std::string{"voting"}) > 0)
      ++members;
    else if (is_first && peer.session)
      group.join(who, done);
    else if (is_first ? peer.self : peer.session && peer.address.ends_with("/tcp/9101"))
      group.trust(who, done);
  }
  return members;
}

int main(int count, char** arguments) {
  const int number = count == 2 ? std::atoi(arguments[1]) : 1;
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
  for (std::size_t members = 0;;) {
    const auto now = form_group(**self, group, number == 1);
    if (std::exchange(members, now) != now)
      std::cout << "processes that count together: " << now << std::endl;
    (*self)->wait_until([] { return false; }, std::chrono::seconds{1}); // a pause
  }
}
