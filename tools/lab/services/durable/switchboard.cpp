// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/durable/switchboard.hpp"

#include "actors/runtime/shell/send.hpp"
#include "tools/lab/services/durable/actor_watch.hpp"

namespace troupe::lab {

class switchboard::plug final : public durable::worker_link {
public:
  plug(std::shared_ptr<switchboard> board, std::string address)
    : board_(std::move(board)), address_(std::move(address)) {}
  plug(const plug&) = delete;
  plug& operator=(const plug&) = delete;
  ~plug() override {
    use([this](line_end&) { board_->unplug(address_); });
  }

  void watch(durable::link_watcher watcher, std::size_t number, std::size_t count) override {
    use([&](line_end& own) {
      own.watchers.set(std::move(watcher), number, count);
      std::erase_if(own.announced,
                    [&](auto channel) { return durable::router_of(channel, count) == number; });
      board_->dial(address_);
    });
  }
  void keep(std::set<std::string> addresses) override {
    use([&](line_end& own) {
      own.wanted = std::move(addresses);
      board_->dial(address_);
    });
  }
  void send(durable::channel_id channel, durable::packet content) override {
    use([&](line_end&) { board_->send(address_, channel, std::move(content)); });
  }

private:
  void use(const std::function<void(line_end&)>& work) const {
    const std::scoped_lock lock{board_->guard_};
    if (const auto own = board_->ends_.find(address_);
        own != board_->ends_.end() && own->second.owner == this)
      work(own->second);
  }

  std::shared_ptr<switchboard> board_;
  std::string address_;
};

std::shared_ptr<durable::worker_link> switchboard::plug_in(const std::string& address, const peer_id& node) {
  auto added = std::make_shared<plug>(shared_from_this(), address);
  const std::scoped_lock lock{guard_};
  unplug(address);
  ends_.emplace(address, line_end{node, added.get()});
  if (!std::exchange(is_looked_after_, true))
    look_after_all();
  return added;
}

switchboard::traffic switchboard::carried() {
  const std::scoped_lock lock{guard_};
  return carried_;
}

void switchboard::unplug(const std::string& address) {
  const auto own = ends_.find(address);
  if (own == ends_.end())
    return;
  own->second.watchers = {};
  for (const auto& [other, channel] : std::map{own->second.channels})
    close(channel);
  ends_.erase(own);
}

void switchboard::dial(const std::string& address) {
  auto& own = ends_.at(address);
  for (const auto& other : own.wanted) {
    if (!own.channels.contains(other) && ends_.contains(other) && !cut_since(address, other) &&
        !cut_since(other, address)) {
      connections_[++last_channel_] = {{address, other}};
      own.channels[other] = ends_.at(other).channels[address] = last_channel_;
    }
    if (const auto open = own.channels.find(other);
        open != own.channels.end() && own.announced.insert(open->second).second)
      post(own.watchers.of(open->second), durable::channel_opened{open->second, other});
  }
}

void switchboard::send(const std::string& from, durable::channel_id channel, durable::packet content) {
  const auto open = connections_.find(channel);
  if (open == connections_.end())
    return;
  const std::size_t side = open->second.addresses[0] == from ? 0 : 1;
  const auto& receiver = ends_.at(open->second.addresses.at(1 - side));
  if (world_ == nullptr)
    return arrive(receiver, channel, std::move(content));
  if (rng_.chance(breaks_per_million_))
    return close(channel);
  if (watch_ && watch_->watches_links()) {
    std::vector<durable::packet> under_way;
    for (const auto& each : open->second.under_way.at(side))
      under_way.push_back(each.content);
    watch_->packet_sent(content, under_way);
  }
  const auto& sender = ends_.at(from).node;
  const auto& faults = world_->faults();
  const auto& conditions = faults.of(sender, receiver.node);
  auto& departs = open->second.busy_until.at(side);
  departs = std::max(departs, world_->now());
  if (conditions.bandwidth > 0)
    departs +=
      duration{static_cast<std::int64_t>(content.view().size() * 1'000'000'000 / conditions.bandwidth)};
  const auto due =
    std::max(departs + transport::drawn_delay(conditions, rng_), faults.stalled_until(sender, receiver.node));
  open->second.under_way.at(side).push_back({due, std::move(content)});
  later(due, [channel](switchboard& board) { board.deliver(channel); });
}

void switchboard::deliver(durable::channel_id channel) {
  const auto open = connections_.find(channel);
  for (std::size_t side = 0; open != connections_.end() && side < 2; ++side) {
    const auto& to = open->second.addresses.at(1 - side);
    auto& parcels = open->second.under_way.at(side);
    for (; !parcels.empty() && parcels.front().due <= world_->now() &&
           !cut_since(open->second.addresses.at(side), to);
         parcels.pop_front())
      arrive(ends_.at(to), channel, std::move(parcels.front().content));
  }
}

void switchboard::arrive(const line_end& at, durable::channel_id channel, durable::packet content) {
  ++carried_.packets;
  carried_.bytes += content.view().size();
  post(at.watchers.of(channel), durable::packet_arrived{channel, std::move(content)});
}

void switchboard::close(durable::channel_id channel) {
  const auto addresses = connections_.extract(channel).mapped().addresses;
  for (std::size_t side = 0; side < 2; ++side) {
    auto& end = ends_.at(addresses.at(side));
    end.channels.erase(addresses.at(1 - side));
    end.announced.erase(channel);
    post(end.watchers.of(channel), durable::channel_closed{channel});
  }
}

void switchboard::look_after_all() {
  constexpr std::chrono::seconds silence_max{5};
  is_looked_after_ = world_ != nullptr && !ends_.empty();
  if (!is_looked_after_)
    return;
  for (auto next = connections_.begin(); next != connections_.end();) {
    const auto& [channel, open] = *next++;
    const auto now = world_->now();
    const auto since = std::min(cut_since(open.addresses[0], open.addresses[1]).value_or(now),
                                cut_since(open.addresses[1], open.addresses[0]).value_or(now));
    now - since >= silence_max ? close(channel) : deliver(channel);
  }
  for (const auto& [address, end] : ends_)
    dial(address);
  later(world_->now() + std::chrono::milliseconds{200}, [](switchboard& board) { board.look_after_all(); });
}

std::optional<time_point> switchboard::cut_since(const std::string& from, const std::string& to) const {
  return world_ == nullptr ? std::nullopt
                           : world_->faults().blocked_since(ends_.at(from).node, ends_.at(to).node);
}

void switchboard::later(time_point at, std::function<void(switchboard&)> work) {
  world_->schedule(at, [known = weak_from_this(), work = std::move(work)] {
    if (const auto board = known.lock()) {
      const std::scoped_lock lock{board->guard_};
      work(*board);
    }
  });
}

} // namespace troupe::lab
