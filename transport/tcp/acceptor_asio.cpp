// SPDX-License-Identifier: BSD-3-Clause
#include "transport/tcp/acceptor_asio.hpp"

#include "transport/address/socket_address.hpp"

#include <boost/asio/ip/v6_only.hpp>

namespace troupe::transport {
namespace {

// Short enough, and 20 attempts a second cost almost nothing.
constexpr std::chrono::milliseconds pause_after_error{50};

} // namespace

expected<acceptor::tcp::endpoint, explained> acceptor::open(const tcp::endpoint& at, const options& how) {
  auto error = open_socket(socket_, protocol_ = at.protocol());
  if (!error)
    socket_.non_blocking(true, error);
  if (!error && how.reuse_address)
    socket_.set_option(tcp::acceptor::reuse_address{true}, error);
  if (!error && at.protocol() == tcp::v6())
    socket_.set_option(boost::asio::ip::v6_only{how.v6_only}, error);
  if (const int on = 1; !error && how.reuse_port &&
                        ::setsockopt(socket_.native_handle(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) != 0)
    error = {errno, boost::system::system_category()};
  if (!error)
    socket_.bind(at, error);
  if (!error)
    socket_.listen(how.backlog, error);
  tcp::endpoint bound;
  if (!error)
    bound = socket_.local_endpoint(error);
  if (error)
    return unexpected(explained{explain_bind_error(error.value())});
  return bound;
}

void acceptor::start(std::function<void(tcp::socket)> taken) {
  taken_ = std::move(taken);
  next();
}

/// Returns false after an error that would come again at once. Asio's accept would let programs inherit the
/// connection (see open_socket()).
bool acceptor::accept_one() {
  const int made = ::accept4(socket_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC);
  if (made < 0)
    return errno == EAGAIN || errno == EINTR || errno == ECONNABORTED;
  tcp::socket socket{socket_.get_executor()};
  boost::system::error_code failed;
  socket.assign(protocol_, made, failed);
  if (failed)
    ::close(made);
  else
    taken_(std::move(socket));
  return !failed;
}

void acceptor::next() {
  socket_.async_wait(tcp::acceptor::wait_read, [this](boost::system::error_code failed) {
    if (!socket_.is_open())
      return;
    if (!failed && accept_one())
      return next();
    pause_.expires_after(pause_after_error);
    pause_.async_wait([this](boost::system::error_code) {
      if (socket_.is_open())
        next();
    });
  });
}

void acceptor::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
}

} // namespace troupe::transport
