// SPDX-License-Identifier: BSD-3-Clause
#include "actors/pubsub/topic_rpc.hpp"

#include "actors/pubsub/message_ids.hpp"
#include "wire/topics_generated.h"

namespace troupe::pubsub {
namespace {

/// Lets a builder write into chunks, so that its result needs no copy.
class chunk_allocator final : public flatbuffers::Allocator {
public:
  std::uint8_t* allocate(std::size_t size) override {
    previous_ = std::exchange(current_, chunk::make(size)); // a builder that grows still copies from it
    current_->commit(size);
    return current_->data();
  }
  void deallocate(std::uint8_t*, std::size_t) override {}
  const chunk_ptr& current() const { return current_; }

private:
  chunk_ptr current_;
  chunk_ptr previous_;
};

/// An upper bound for the size of the encoded table, so that the builder allocates only once.
std::size_t size_for(const topic_rpc& part) {
  constexpr std::size_t table_overhead = 160;
  constexpr std::size_t entry_overhead = 32;
  auto size = table_overhead;
  for (const auto message : part.messages)
    size += message.size() + entry_overhead;
  for (const auto* ids : {&part.ihave, &part.iwant})
    for (const auto id : *ids)
      size += 2 * id.size() + entry_overhead;
  return padded(size);
}

/// Adds a vector with a table for each entry. An empty one is left out.
template <class Add>
auto add_tables(flatbuffers::FlatBufferBuilder& builder, const std::vector<byte_view>& entries,
                const Add& add) {
  std::vector<decltype(add(byte_view{}))> tables;
  tables.reserve(entries.size());
  for (const auto entry : entries)
    tables.push_back(add(entry));
  return tables.empty() ? 0 : builder.CreateVector(tables);
}

} // namespace

flat<wire::TopicRpc> encode(const topic_rpc& part) {
  chunk_allocator chunks;
  flatbuffers::FlatBufferBuilder builder{size_for(part), &chunks};
  const auto add_bytes = [&](byte_view data) { return builder.CreateVector(data.data(), data.size()); };
  const auto add_id = [&](byte_view raw) {
    const received_id id{raw};
    const auto standard = id.standard.empty() ? 0 : add_bytes(id.standard);
    return wire::CreateTopicMessageId(builder, add_bytes(raw), standard);
  };
  const auto messages = add_tables(builder, part.messages, [&](byte_view encoded) {
    return wire::CreateTopicMessage(builder, add_bytes(encoded));
  });
  const auto ihave = add_tables(
    builder, part.ihave, [&](byte_view raw) { return wire::CreateTopicMessageId(builder, add_bytes(raw)); });
  const auto iwant = add_tables(builder, part.iwant, add_id);
  builder.Align(alignof(std::uint64_t)); // as each flat<T> is
  builder.Finish(wire::CreateTopicRpc(builder, messages, ihave, iwant, part.graft, part.prune.has_value(),
                                      part.prune ? part.prune->backoff_s : std::nullopt));
  return flat<wire::TopicRpc>::trusted(chunks.current(), builder.GetBufferPointer(), builder.GetSize());
}

} // namespace troupe::pubsub
