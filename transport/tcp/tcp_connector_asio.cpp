// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/tcp_connector.hpp"

#include "transport/address/socket_address.hpp"
#include "transport/tcp/acceptor_asio.hpp"
#include "transport/tcp/tcp_connection_asio.hpp"

#include <cstring>

namespace troupe::transport {
namespace {

class tcp_connector final : public connector {
public:
  using tcp = boost::asio::ip::tcp;

  explicit tcp_connector(const connection_setup& setup) : setup_(setup) {}

  expected<std::uint16_t, explained> listen(const ip_endpoint& at) override {
    const auto& options = *setup_.options;
    const auto listener = std::make_shared<acceptor>(setup_.loop->context());
    const auto bound = listener->open(to_asio(at), {.reuse_address = options.reuse_address,
                                                    .v6_only = !(options.dual_stack && at.wildcard()),
                                                    .backlog = options.backlog});
    if (!bound)
      return unexpected{bound.error()};
    setup_.loop->post([this, listener] {
      if (closed_)
        return;
      listeners_.push_back(listener);
      listener->start([this](tcp::socket socket) {
        accept(std::move(socket));
        setup_.loop->end_turn();
      });
    });
    return bound->port();
  }

  std::shared_ptr<connection> dial(link_id id, const ip_endpoint& to,
                                   std::optional<peer_id> wanted) override {
    return std::make_shared<tcp_connection>(setup_, link_facts{id, {}, to_multiaddr(to), direction::outbound},
                                            std::move(wanted), tcp::socket{setup_.loop->context()},
                                            to_asio(to));
  }

  void close() override {
    closed_ = true;
    for (const auto& listener : listeners_)
      listener->close();
  }

private:
  static tcp::endpoint to_asio(const ip_endpoint& plain) {
    const socket_address address{plain};
    tcp::endpoint endpoint;
    std::memcpy(endpoint.data(), address.data(), address.size());
    return endpoint;
  }

  // Destroying the socket closes it.
  void accept(tcp::socket socket) {
    boost::system::error_code error;
    const auto peer = socket.remote_endpoint(error);
    if (error) {
      live_counters::add(setup_.counters->accepted);
      return live_counters::add(
        setup_.counters->ended[static_cast<std::size_t>(transport_errc::connection_lost)]);
    }
    const auto from = to_multiaddr(socket_address{peer.data()}.endpoint(transport_kind::tcp));
    if (const auto id = setup_.owner->accepted(from))
      setup_.owner->adopt(std::make_shared<tcp_connection>(
        setup_, link_facts{*id, {}, from, direction::inbound}, std::nullopt, std::move(socket), peer));
  }

  connection_setup setup_;
  std::vector<std::shared_ptr<acceptor>> listeners_;
  bool closed_ = false;
};

} // namespace

std::unique_ptr<connector> make_tcp_connector(const connection_setup& setup) {
  return std::make_unique<tcp_connector>(setup);
}

} // namespace troupe::transport
