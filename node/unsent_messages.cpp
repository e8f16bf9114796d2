// SPDX-License-Identifier: BSD-3-Clause
#include "node/unsent_messages.hpp"

#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"

#include <future>

namespace troupe {
namespace {

/// Looks at the queues on a timer of the caller actor, so that the threads that send need not signal
/// anything.
struct unsent_watch {
  static constexpr std::chrono::milliseconds interval{2};

  broadcast::messenger messenger;
  pubsub::topics topics;
  std::weak_ptr<std::promise<void>> all_sent; ///< expires when nobody waits any more

  /// In this order, as a broadcast moves on to a topic.
  bool has_unsent() const { return messenger.has_unsent() || topics.has_unsent(); }

  void operator()(caller_handle::pointer self) const {
    const auto waiter = all_sent.lock();
    if (!waiter)
      return;
    if (has_unsent())
      send_after(self, caller_handle{self}, interval, call{*this});
    else
      waiter->set_value();
  }
};

} // namespace

bool wait_until_sent(const service_host& host, duration limit) {
  const auto all_sent = std::make_shared<std::promise<void>>();
  const auto sent = all_sent->get_future();
  const unsent_watch watch{broadcast::messenger{host}, pubsub::topics{host}, all_sent};
  if (!watch.has_unsent())
    return true;
  post(host.links().caller, call{watch});
  return sent.wait_for(limit) == std::future_status::ready;
}

} // namespace troupe
