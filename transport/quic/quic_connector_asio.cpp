// SPDX-License-Identifier: BSD-3-Clause
#include "transport/quic/quic_connector.hpp"

#include "transport/quic/quic_connection_asio.hpp"

namespace troupe::transport {
namespace quic {
namespace {

class quic_connector final : public connector {
public:
  quic_connector(const connection_setup& setup, std::unique_ptr<credentials> ours)
    : setup_(setup), context_(std::move(ours), setup.options->key) {}

  expected<std::uint16_t, explained> listen(const ip_endpoint& at) override {
    const auto socket = std::make_shared<udp_socket>(setup_);
    if (const int error = socket->bind(at))
      return unexpected{explained{explain_bind_error(error)}};
    const auto port = socket->local().endpoint(transport_kind::quic).port;
    setup_.loop->post([this, socket] {
      if (closed_)
        return;
      listeners_.push_back(socket);
      socket->start([this, listener = socket.get()](const udp_path& path, byte_view datagram) {
        route(*listener, path, datagram);
      });
    });
    return port;
  }

  std::shared_ptr<connection> dial(link_id id, const ip_endpoint& to,
                                   std::optional<peer_id> wanted) override {
    auto outbound = std::make_shared<quic_connection>(
      setup_, link_facts{id, {}, to_multiaddr(to), direction::outbound}, context_, routes_);
    outbound->connect(to, std::move(wanted));
    return outbound;
  }

  void close() override {
    closed_ = true;
    for (const auto& listener : listeners_)
      listener->close();
  }

private:
  void route(udp_socket& listener, const udp_path& path, byte_view datagram) {
    const auto id = destination_of(datagram);
    if (!id)
      return;
    auto found = routes_.find(as_text(*id));
    if (found == routes_.end() && datagram.size() > sizeof(reset_token))
      found = routes_.find(as_text(datagram.last(sizeof(reset_token))));
    if (found != routes_.end())
      return found->second->receive(listener, path, datagram);
    const auto greeting = context_.greetings.greet(datagram, path.remote, io_loop::now());
    if (const auto* answer = std::get_if<bytes>(&greeting))
      listener.send(path, *answer, answer->size());
    else
      accept(listener, path, datagram, std::get<proven_initial>(greeting));
  }

  void accept(udp_socket& listener, const udp_path& path, byte_view datagram, const proven_initial& initial) {
    const auto from = to_multiaddr(path.remote.endpoint(transport_kind::quic));
    const auto id = setup_.owner->accepted(from);
    if (!id) {
      const auto refusal = greeter::refusal(initial);
      listener.send(path, refusal, refusal.size());
      return;
    }
    const auto inbound = std::make_shared<quic_connection>(
      setup_, link_facts{*id, {}, from, direction::inbound}, context_, routes_);
    inbound->accept(listener.shared_from_this(), path, initial);
    setup_.owner->adopt(inbound);
    inbound->receive(listener, path, datagram);
  }

  connection_setup setup_;
  session_context context_;
  route_table routes_;
  std::vector<std::shared_ptr<udp_socket>> listeners_;
  bool closed_ = false;
};

} // namespace
} // namespace quic

expected<std::unique_ptr<connector>, explained> make_quic_connector(const connection_setup& setup) {
  auto ours = quic::credentials::make(*setup.identity);
  if (!ours)
    return unexpected{ours.error()};
  return std::make_unique<quic::quic_connector>(setup, std::move(*ours));
}

} // namespace troupe::transport
