// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/guides/messages.md, word for word below the line.
// ----
#include <troupe/node.hpp>
#include <troupe/pubsub.hpp>
#include <troupe/text.hpp>

#include <iostream>

// chat [ADDRESS]: sends the lines that you type to all who have joined, and prints theirs.
int main(int count, char** arguments) {
  using outcome = troupe::node::outcome;
  troupe::runtime runtime;
  auto node = troupe::node::start(runtime, {}).value();
  std::cout << "others join with: chat " << node->listen_addresses().front().text() << std::endl;

  const troupe::pubsub::topics topics{*node};
  const auto subscription = topics.subscribe("chat", [](const troupe::pubsub::message_ptr& what) {
    const auto text = troupe::printable(troupe::as_text(what->data()));
    std::cout << troupe::short_name(what->author()) + ": " + text + "\n" << std::flush;
  });

  if (count > 1) {
    const auto address = troupe::multiaddr::parse(arguments[1]);
    if (!address) {
      std::cerr << arguments[1] << " is no address\n";
      return 2;
    }
    const auto joined = troupe::ask<outcome>([&](auto done) { node->connect(*address, done); });
    if (!joined) {
      std::cerr << joined.error().text << '\n';
      return 1;
    }
  }

  for (std::string line; std::getline(std::cin, line);) {
    const auto sent =
      troupe::ask<outcome>([&](auto done) { topics.publish("chat", troupe::as_bytes(line), done); });
    if (!sent)
      std::cerr << "not sent: " << sent.error().text << '\n';
  }
}
