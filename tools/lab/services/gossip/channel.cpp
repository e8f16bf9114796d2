// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/gossip/channel.hpp"

#include "actors/broadcast/broadcast_interface.hpp"
#include "actors/pubsub/pubsub_interface.hpp"
#include "tools/lab/services/gossip/gossip.hpp"

#include <fmt/format.h>

#include <charconv>
#include <map>

namespace troupe::lab {
namespace {

std::optional<std::uint64_t> id_in(byte_view content) {
  const auto text = as_text(content);
  std::uint64_t id = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), id);
  return read.ec == std::errc{} ? std::optional{id} : std::nullopt;
}

} // namespace

std::string content_of(std::uint64_t id, std::size_t size) {
  return fmt::format("{:<{}}", id, size);
}

channel open_topic(const tree_host& on, taker take) {
  const pubsub::topics topics{on};
  const auto senders = std::make_shared<std::map<std::uint64_t, peer_id>>(); // only used by the topic's actor
  channel made;
  made.send = [topics](byte_view content, submission::answer done) {
    topics.publish_valid(lab_topic, content, std::move(done));
  };
  made.subscriptions.push_back(
    topics.validate(lab_topic, [senders](const pubsub::message_ptr& what, const peer_id& from,
                                         const std::function<void(pubsub::verdict)>& done) {
      if (const auto id = id_in(what->data()))
        senders->insert_or_assign(*id, from);
      done(pubsub::verdict::accept);
    }));
  made.subscriptions.push_back(
    topics.subscribe(lab_topic, [senders, take = std::move(take)](const pubsub::message_ptr& what) {
      const auto id = id_in(what->data());
      if (!id)
        return;
      const auto from = senders->extract(*id);
      take(*id, from ? from.mapped() : what->author());
    }));
  return made;
}

channel open_broadcasts(const tree_host& on, taker take, const raintree::member_list& members) {
  const troupe::broadcast::messenger messenger{on};
  messenger.handle_event(members);
  channel made;
  made.send = [messenger](byte_view content, submission::answer done) {
    messenger.broadcast(content, std::move(done));
  };
  made.subscriptions.push_back(
    messenger.on_message([take = std::move(take)](const troupe::broadcast::incoming& what) {
      if (const auto id = id_in(what.content))
        take(*id, what.from);
    }));
  return made;
}

} // namespace troupe::lab
