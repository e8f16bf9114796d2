// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/guides/own-protocols.md, word for word below the line.
// ----
#include <troupe/node.hpp>
#include <troupe/stream.hpp>

#include <future>
#include <iostream>

using namespace troupe;

const std::string proto = "/test/proto/1.0.0";

/// For each stream that a peer opens: sends every message back.
peer::stream_events answer(const peer_id&) {
  const auto stream = std::make_shared<peer::stream>();
  peer::stream_events events;
  events.opened = [stream](const peer::stream& self, std::string_view) { *stream = self; };
  events.message = [stream](byte_view message) { stream->write(message); };
  events.finished = [stream] { stream->close(); }; // the peer will send no more
  return events;
}

int main() {
  std::promise<transport::transport_errc> ended; // before the nodes, which use it until they stop
  runtime threads;                               // shared by all nodes of the process
  const auto server = node::start(threads, {}).value();
  const auto client = node::start(threads, {}).value();
  server->mount(peer::serve_streams({proto}, answer).what);

  peer::stream_events events;
  events.opened = [](const peer::stream& self, std::string_view) {
    self.write(as_bytes("hello"));
    self.close(); // we will send no more; the answer still comes
  };
  events.message = [](byte_view message) { std::cout << as_text(message) << '\n'; };
  events.closed = [&](transport::transport_errc why) { ended.set_value(why); };
  client->open_stream({server->self(), server->listen_addresses(), proto},
                      std::make_unique<peer::stream_handler>(events, peer::stream_rules{}));

  const auto why = ended.get_future().get();
  if (why == transport::transport_errc::none)
    return 0;
  std::cerr << transport::name_of(why) << '\n';
  return 1;
}
