// SPDX-License-Identifier: BSD-3-Clause
// Owns the connections of a network, admits new ones, and reports their links to the observer. Its state is
// used on the I/O thread only, except for mounts, addresses and counters.
#include "transport/net/socket_network.hpp"

#include "messages/codec/peer_id_text.hpp"
#include "messages/types/assert.hpp"
#include "transport/address/own_addresses.hpp"
#include "transport/net/connection.hpp"
#include "transport/net/dialler.hpp"
#include "transport/net/notice_filter.hpp"
#include "transport/ping/responder.hpp"
#include "transport/quic/quic_connector.hpp"
#include "transport/relay/relay_service.hpp"
#include "transport/tcp/tcp_connector.hpp"
#include "transport/tls/context.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <map>
#include <mutex>

namespace troupe::transport {
namespace {

constexpr auto tick_interval = std::chrono::milliseconds{200};
// How often to look for changed interfaces, which costs a few system calls.
constexpr unsigned ticks_per_address_check = 25;

constexpr std::size_t descriptors_reserved = 256;

std::uint64_t system_wall_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

class network_core final : public socket_network, connection_owner, dial_host, relay_host {
public:
  network_core(network_options options, std::unique_ptr<tls::context> identity);
  ~network_core() override;
  /// Must succeed before any other call.
  expected<void, explained> prepare_quic();

  // ---- socket_network, any thread
  void start(network_observer& observer) override;
  expected<multiaddr, transport_error> listen(const multiaddr& at) override;
  void dial(dial_request request) override;
  void mount(protocol what) override;
  void unmount(const std::string& id) override;
  void stop() override;
  const peer_id& self() const override { return self_; }
  std::vector<multiaddr> listen_addresses() const override;
  std::vector<std::string> protocols() const override;
  void post(std::function<void()> task) override;
  void at_turn_end(std::function<void()> hook) override;
  network_counters counters() const override;
  std::size_t connections_max() const override { return options_.admission.connections_max; }
  void announce(std::vector<multiaddr> addresses) override;
  void check_links() override;
  std::vector<ip_network> interfaces() const override;
  reachability reachable() const override;

private:
  // ---- connection_owner
  std::optional<link_id> accepted(const multiaddr& from) override;
  void adopt(std::shared_ptr<connection> fresh) override;
  void progressed(connection& on) override;
  void authenticated(connection& on) override;
  void up(connection& on) override;
  void down(connection& on, const transport_error& why) override;
  void gone(connection& on) override;

  // ---- dial_host
  link_id next_link_id() override { return std::exchange(next_id_, next_id_.next()); }
  void connect(link_id id, const ip_endpoint& to, std::optional<peer_id> wanted) override;
  void connect_through(link_id id, const multiaddr& relay, const peer_id& wanted) override {
    relay_.connect(id, relay, wanted);
  }
  void end_handshake(link_id id, const transport_error& why) override;
  void dial_failed(dial_id id, const transport_error& why) override;
  void after(duration delay, std::function<void()> task) override;

  // ---- relay_host
  link_ptr direct_link_to(const peer_id& peer) const override;
  std::vector<multiaddr> announced_addresses() const override { return identify_.announced_addresses(); }
  std::uint64_t unix_seconds() const override { return system_wall_ms() / 1000; }
  void log(const std::string& line) override;
  void notice(const std::string& line) override;

  bool is_denied(const multiaddr& address) const;
  void note_refusal(const std::string& who, const multiaddr& from, std::string_view why);
  connector& connector_for(transport_kind kind) { return kind == transport_kind::tcp ? *tcp_ : *quic_; }
  connection_setup setup();
  void arm_tick();
  void tick();
  void stop_here();
  identify_seams seams_for_identify();
  template <class Change>
  void change_addresses(Change change);
  void count_end(transport_errc why);

  network_options options_;
  peer_id self_;
  std::unique_ptr<tls::context> identity_;
  noise::identity noise_{options_.key};
  live_counters counters_;
  mounts mounts_;
  byte_budget node_windows_;
  byte_budget node_sends_;
  std::shared_ptr<io_loop> loop_;
  network_observer* observer_ = nullptr;
  gate gate_;
  std::unique_ptr<connector> tcp_;
  std::unique_ptr<connector> quic_;
  std::map<link_id, std::shared_ptr<connection>> connections_;
  link_id next_id_{1};
  dialler dialler_;
  boost::asio::steady_timer ticker_;
  bool started_ = false;
  std::atomic<bool> stopping_{false};
  identify_service identify_;
  unsigned ticks_ = 0;
  std::multimap<peer_id, link_ptr> direct_links_; ///< the links of one peer are in the order of their age
  relay_service relay_{*this, setup()};
  notice_filter notices_;
  mutable std::mutex addresses_mutex_;
  own_addresses addresses_{options_.dual_stack};
  std::vector<ip_network> interfaces_ = interface_networks();
  reachability reachable_;
};

} // namespace

expected<std::unique_ptr<socket_network>, explained> socket_network::make(network_options options) {
  if (options.security.empty() || options.muxers.empty())
    return unexpected{explained{"a network needs at least one security protocol and one muxer"}};
  auto identity = tls::context::make(options.key, system_wall_ms);
  if (!identity)
    return unexpected{identity.error()};
  // Reserve descriptors for files, the admin API and DNS. Otherwise a flood of connections would block them.
  const auto descriptors = raise_descriptor_limit();
  const auto reserved = std::min(descriptors / 2, descriptors_reserved);
  auto& connections = options.admission.connections_max;
  if (descriptors > 1)
    connections = std::min(connections, descriptors - reserved);
  auto network = std::make_unique<network_core>(std::move(options), std::move(*identity));
  if (const auto prepared = network->prepare_quic(); !prepared)
    return unexpected{prepared.error()};
  return network;
}

expected<void, explained> network_core::prepare_quic() {
  return make_quic_connector(setup()).map(
    [this](std::unique_ptr<connector> made) { quic_ = std::move(made); });
}

network_core::network_core(network_options options, std::unique_ptr<tls::context> identity)
  : options_(std::move(options)), self_(options_.key.id()), identity_(std::move(identity)),
    node_windows_(options_.node_bytes_max), node_sends_(options_.node_sends_max),
    loop_(std::make_shared<io_loop>()), gate_(options_.admission), tcp_(make_tcp_connector(setup())),
    dialler_(*this, *loop_, gate_, options_), ticker_(loop_->context()),
    identify_(options_.key, options_.identify, seams_for_identify()) {
  for (auto& one : identify_.protocols())
    mounts_.add(std::move(one));
  for (auto& one : relay_.protocols())
    mounts_.add(std::move(one));
  mounts_.add(ping::responder());
}

network_core::~network_core() {
  stop();
}

void network_core::start(network_observer& observer) {
  TROUPE_ASSERT(!started_);
  started_ = true;
  observer_ = &observer;
  arm_tick();
  loop_->start();
}

void network_core::stop() {
  TROUPE_ASSERT(!loop_->on_thread());
  if (!started_ || stopping_)
    return;
  stopping_ = true;
  loop_->post([this] { stop_here(); });
  loop_->stop();
  dialler_.join();
}

void network_core::stop_here() {
  ticker_.cancel();
  dialler_.stop();
  while (!connections_.empty()) {
    const auto one = connections_.begin()->second;
    one->abandon();
  }
  // Only now, as the connections of QUIC say goodbye through their listener's socket.
  tcp_->close();
  quic_->close();
  observer_ = nullptr;
}

// `change` returns true if peers must be told.
template <class Change>
void network_core::change_addresses(Change change) {
  const std::lock_guard guard{addresses_mutex_};
  if (change(addresses_))
    loop_->post([this] { identify_.changed(); });
}

expected<multiaddr, transport_error> network_core::listen(const multiaddr& at) {
  const auto failed = [&](const std::string& why) {
    return unexpected{
      transport_error{transport_errc::listen_failed, "cannot listen on " + at.text() + ": " + why}};
  };
  auto endpoint = to_endpoint(at);
  if (!endpoint)
    return failed("not an /ip4 or /ip6 address with /tcp/PORT or /udp/PORT/quic-v1");
  const auto port = connector_for(endpoint->kind).listen(*endpoint);
  if (!port)
    return failed(port.error().text);
  endpoint->port = *port;
  auto bound = to_multiaddr(*endpoint);
  change_addresses([&](own_addresses& own) {
    own.set_interfaces(interface_addresses());
    return own.add_listener(bound);
  });
  return bound;
}

void network_core::dial(dial_request request) {
  loop_->post([this, request = std::move(request)] { dialler_.dial(request); });
}

void network_core::announce(std::vector<multiaddr> addresses) {
  loop_->post([this, addresses = std::move(addresses)] { identify_.announce(addresses); });
}

void network_core::check_links() {
  loop_->post([this] {
    for (const auto& [id, one] : connections_)
      if (one->link() && options_.may_connect &&
          !options_.may_connect(one->facts().remote, one->facts().address))
        one->close_link(transport_errc::not_allowed);
  });
}

void network_core::mount(protocol what) {
  mounts_.add(std::move(what));
  loop_->post([this] { identify_.changed(); });
}

void network_core::unmount(const std::string& id) {
  mounts_.remove(id);
  loop_->post([this] { identify_.changed(); });
}

std::vector<std::string> network_core::protocols() const {
  return mounts_.served_ids();
}

std::vector<multiaddr> network_core::listen_addresses() const {
  const std::lock_guard guard{addresses_mutex_};
  return addresses_.all();
}

std::vector<ip_network> network_core::interfaces() const {
  const std::lock_guard guard{addresses_mutex_};
  return interfaces_;
}

reachability network_core::reachable() const {
  const std::lock_guard guard{addresses_mutex_};
  return reachable_;
}

link_ptr network_core::direct_link_to(const peer_id& peer) const {
  const auto [first, end] = direct_links_.equal_range(peer);
  return first == end ? nullptr : std::prev(end)->second;
}

bool network_core::is_denied(const multiaddr& address) const {
  const auto host = options_.denied_networks.empty() ? std::nullopt : first_host(address);
  return host && is_in(options_.denied_networks, *host);
}

void network_core::log(const std::string& line) {
  if (options_.log && !stopping_)
    options_.log(line);
}

void network_core::notice(const std::string& line) {
  if (notices_.admits(line, io_loop::now()))
    log(line);
}

// The port is left out, or each new attempt of the peer would be another line.
void network_core::note_refusal(const std::string& who, const multiaddr& from, std::string_view why) {
  const auto host =
    from.value_of(multiaddr_code::ip4).value_or(from.value_of(multiaddr_code::ip6).value_or("?"));
  notice("refused " + who + (from.relay() ? " through the relay at " : " from ") + host + ": " +
         std::string{why});
}

identify_seams network_core::seams_for_identify() {
  return {[this] { return mounts_.served_ids(); },
          [this] {
            auto all = listen_addresses();
            std::erase_if(all, [this](const multiaddr& one) { return is_denied(one); });
            return all;
          },
          system_wall_ms,
          [this](duration delay, std::function<void()> task) { after(delay, std::move(task)); },
          [this](const link_ptr& on, const identity& told) {
            relay_.identified(on, told, interfaces());
            if (observer_)
              observer_->link_identified(on, told);
          },
          [this] {
            if (observer_)
              observer_->addresses_changed();
          }};
}

void network_core::after(duration delay, std::function<void()> task) {
  auto timer = std::make_shared<boost::asio::steady_timer>(loop_->context());
  timer->expires_after(delay);
  timer->async_wait([this, timer, task = std::move(task)](boost::system::error_code error) {
    if (error || stopping_)
      return;
    task();
    loop_->end_turn();
  });
}

void network_core::post(std::function<void()> task) {
  loop_->post(std::move(task));
}

void network_core::at_turn_end(std::function<void()> hook) {
  loop_->post([this, hook = std::move(hook)] { loop_->at_turn_end(hook); });
}

network_counters network_core::counters() const {
  const auto& from = counters_;
  network_counters to{from.accepted,
                      from.dialled,
                      from.links,
                      from.links_open,
                      from.bytes_received,
                      from.bytes_sent,
                      from.reads,
                      from.writes,
                      {},
                      {},
                      from.reservations,
                      from.circuits,
                      from.bytes_relayed};
  for (std::size_t i = 0; i < to.ended.size(); ++i) {
    to.ended[i] = from.ended[i];
    to.lanes_ended[i] = from.lanes_ended[i];
  }
  return to;
}

void network_core::count_end(transport_errc why) {
  live_counters::add(counters_.ended[static_cast<std::size_t>(why) % counters_.ended.size()]);
}

void network_core::arm_tick() {
  ticker_.expires_after(tick_interval);
  ticker_.async_wait([this](boost::system::error_code error) {
    if (error || stopping_)
      return;
    tick();
    loop_->end_turn();
    arm_tick();
  });
}

void network_core::tick() {
  const auto now = io_loop::now();
  if (++ticks_ % ticks_per_address_check == 0)
    change_addresses([this](own_addresses& own) {
      interfaces_ = interface_networks();
      return own.set_interfaces(interface_addresses());
    });
  // Copied, because a closing connection is removed from the map.
  std::vector<std::shared_ptr<connection>> all;
  all.reserve(connections_.size());
  for (const auto& [id, one] : connections_)
    all.push_back(one);
  for (const auto& one : all)
    one->tick(now);
  dialler_.tick(now);
  auto found = relay_.tick(now);
  identify_.announce_relayed(found.relayed_addresses);
  const std::lock_guard guard{addresses_mutex_};
  reachable_ = std::move(found);
}

connection_setup network_core::setup() {
  return {loop_,      &options_, identity_.get(), &mounts_, &node_windows_, &node_sends_,
          &counters_, this,      &noise_};
}

void network_core::connect(link_id id, const ip_endpoint& to, std::optional<peer_id> wanted) {
  live_counters::add(counters_.dialled);
  adopt(connector_for(to.kind).dial(id, to, std::move(wanted)));
}

void network_core::end_handshake(link_id id, const transport_error& why) {
  if (const auto found = connections_.find(id); found != connections_.end() && !found->second->is_up())
    found->second->fail(why.code, why.detail);
}

void network_core::dial_failed(dial_id id, const transport_error& why) {
  if (relay_service::owns(id))
    relay_.dial_failed(id, why);
  else if (observer_)
    observer_->dial_failed(id, why);
}

std::optional<link_id> network_core::accepted(const multiaddr& from) {
  live_counters::add(counters_.accepted);
  const auto id = next_link_id();
  const auto verdict = is_denied(from) ? gate_verdict{transport_errc::not_allowed, {}}
                                       : gate_.accepted(id, host_of(from), io_loop::now());
  if (verdict.refused != transport_errc::none) {
    count_end(verdict.refused);
    note_refusal("a connection", from,
                 is_denied(from) ? "the address is in peers.deny_addresses" : meaning_of(verdict.refused));
    return std::nullopt;
  }
  if (verdict.evicted)
    end_handshake(*verdict.evicted,
                  {transport_errc::too_many_handshakes, "a newer connection took its place"});
  return id;
}

void network_core::adopt(std::shared_ptr<connection> fresh) {
  connections_.emplace(fresh->id(), fresh);
  fresh->start();
}

void network_core::progressed(connection& on) {
  gate_.progressed(on.id(), io_loop::now());
  dialler_.progressed(on.id());
}

void network_core::authenticated(connection& on) {
  gate_.authenticated(on.id());
  // Posted, because a new attempt can close another connection, which clears the shared output buffer.
  if (on.facts().dialled == direction::outbound)
    loop_->post([this] { dialler_.resume_waiting(); });
}

void network_core::up(connection& on) {
  live_counters::add(counters_.links);
  live_counters::add(counters_.links_open);
  change_addresses(
    [&](own_addresses& own) { return own.used(on.local_address().endpoint(transport_kind::tcp)); });
  const auto wanted = dialler_.reached(on.id());
  if (!on.link()->is_relayed())
    direct_links_.emplace(on.facts().remote, on.link());
  relay_.link_up(*on.link());
  if (observer_)
    observer_->link_up(on.link(), wanted && relay_service::owns(*wanted) ? std::nullopt : wanted);
  identify_.link_up(on.link());
}

void network_core::down(connection& on, const transport_error& why) {
  count_end(why.code);
  const auto& facts = on.facts();
  if (why.code == transport_errc::not_allowed)
    note_refusal(to_base58(facts.remote), facts.address, meaning_of(why.code));
  else if (facts.dialled == direction::inbound && (why.code == transport_errc::negotiation_failed ||
                                                   why.code == transport_errc::certificate_refused))
    note_refusal("a connection", facts.address, why.detail);
  if (on.is_up()) {
    counters_.links_open.fetch_sub(1, std::memory_order_relaxed);
    identify_.link_down(on.id());
    for (auto [next, end] = direct_links_.equal_range(facts.remote); next != end;)
      next = next->second == on.link() ? direct_links_.erase(next) : std::next(next);
    relay_.link_down(*on.link());
    if (observer_)
      observer_->link_down(on.link(), why.code);
    return;
  }
  // Our part of the handshake was done, so the peer knew who we are when it closed.
  const bool is_refusal =
    on.link() && (why.code == transport_errc::connection_lost || why.code == transport_errc::closed_remotely);
  dialler_.missed(on.id(), facts.address,
                  {why.code, why.detail + (is_refusal ? "; it may not allow this node" : ""), is_refusal});
}

void network_core::gone(connection& on) {
  gate_.gone(on.id());
  connections_.erase(on.id());
  dialler_.resume_waiting();
}

} // namespace troupe::transport
