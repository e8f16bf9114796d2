// SPDX-License-Identifier: BSD-3-Clause
#include "actors/peer/session_streams.hpp"

#include "actors/peer/lane_handlers.hpp"

#include <algorithm>

namespace troupe::peer {

void session_streams::open(which one, const std::string& protocol, transport::link& on,
                           std::shared_ptr<link_port> port, bool is_awaited) {
  const auto place = place_of(one);
  if (place == 0)
    held_.clear();
  streams_.reserve(place + 1); // The capacity must not double, as there is such a list for each peer.
  streams_.resize(std::max(streams_.size(), place + 1));
  if (const auto& before = streams_[place].lane)
    before->finish();
  streams_[place] = {std::make_shared<std::atomic<std::uint64_t>>(0), nullptr, nullptr};
  on.open({protocol}, std::make_unique<frame_lane_out>(on.id(), protocol, std::move(port),
                                                       streams_[place].drained, is_awaited));
}

void session_streams::write(which to, chunk_ptr frames) {
  const auto place = place_of(to);
  if (place < streams_.size() && streams_[place].lane)
    streams_[place].lane->write(std::move(frames));
  else if (place == 0 && held_.size() < held_control_max)
    held_.push_back(std::move(frames));
}

void session_streams::end() {
  for (std::size_t place = 0; place < streams_.size(); ++place) {
    auto& one = streams_[place];
    if (one.lane)
      one.lane->finish();
    if (one.lane || place > 0) // a control stream that is not open yet must still send the reason
      one = {};
  }
}

void session_streams::reset(which one) {
  if (const auto& lane = streams_.at(place_of(one)).lane)
    lane->reset();
}

std::optional<session_streams::which> session_streams::find(const drain_counter& known_by) const {
  const auto found = std::ranges::find(streams_, known_by, &stream::drained);
  if (found == streams_.end())
    return std::nullopt;
  const auto place = found - streams_.begin();
  return place == 0 ? which{} : which{slot{static_cast<std::uint32_t>(place - 1)}};
}

std::optional<session_streams::which> session_streams::opened(const lane_opened& event) {
  const auto known = find(event.drained);
  if (!known) {
    event.lane->finish(); // the stream is not needed any more
    return std::nullopt;
  }
  auto& one = streams_[place_of(*known)];
  one.lane = event.lane;
  if (*known) {
    ++counters_->lanes_open;
    one.counted.reset(counters_.get());
  } else {
    for (auto& frame : std::exchange(held_, {}))
      one.lane->write(std::move(frame));
  }
  return known;
}

std::optional<session_streams::which> session_streams::closed(const lane_closed& event) {
  using transport::transport_errc;
  if (event.why == transport_errc::link_closed || event.why == transport_errc::connection_lost ||
      event.why == transport_errc::stopped)
    return std::nullopt; // with its link, which is an event of its own
  const auto known = find(event.drained);
  if (known)
    streams_[place_of(*known)] = {};
  return known;
}

} // namespace troupe::peer
