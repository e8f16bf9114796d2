// SPDX-License-Identifier: BSD-3-Clause
// Converts between the packets that processes exchange (messages/schema/workers.fbs) and the structs that
// shards and open_calls work with. Pure.
#pragma once

#include "actors/durable/leases/plan.hpp"
#include "actors/durable/shard/shard_messages.hpp"
#include "actors/durable/store/bookmarks.hpp"
#include "messages/types/flat.hpp"
#include "wire/workers_generated.h"

namespace troupe::durable {

struct packet_header {
  std::uint64_t session; ///< Identifies the sending process.
  std::uint64_t run;     ///< Changes when the sender's router restarts, or its channel closes.
  std::uint64_t build;   ///< See member::build.
  std::uint64_t plan_version;
  bool wants_plan; ///< The sender is a client, which cannot read the plan from the store.
};

class packet_writer {
public:
  void add(shard_id shard, const attempt& call, time_point now);
  void add(shard_id shard, const attempt_ended& answer);
  void add(const transfer& messages);
  void add(const receipt& received);
  /// Tells the other process that so many bytes of its transfers have arrived.
  void confirm(std::uint64_t transfer_bytes) { arrived_bytes_ += transfer_bytes; }
  void add_plan(const cluster_plan& plan) { plan_ = out_.CreateString(encode(plan)); }

  /// A full packet should be finished before more is added, or it could outgrow the limit of a frame. The
  /// part that has filled it still leaves it far below that limit.
  bool is_full() const {
    return out_.GetSize() + receipts_.size() * sizeof(wire::WorkerReceipt) >= bytes_max;
  }
  /// The writer is empty again afterwards. `marks` must cover the commits of its transfers and receipts.
  flat<wire::WorkerPacket> finish(const packet_header& header, std::span<const bookmark> marks = {});

private:
  static constexpr std::size_t bytes_max = 1U << 20U;
  using text = flatbuffers::Offset<flatbuffers::String>;
  /// Most calls of a packet have the same kind and table as the call before, so these texts are written once.
  struct repeated_text {
    std::string content;
    text offset;
  };

  text add_text(std::string_view content);
  text add_text(const std::string& content, repeated_text& last);

  flatbuffers::FlatBufferBuilder out_;
  std::vector<flatbuffers::Offset<wire::WorkerCall>> calls_;
  std::vector<flatbuffers::Offset<wire::WorkerAnswer>> answers_;
  std::vector<flatbuffers::Offset<wire::WorkerTransfer>> transfers_;
  std::vector<wire::WorkerReceipt> receipts_;
  std::vector<std::uint64_t> lost_transfers_;
  std::uint64_t transfer_bytes_ = 0;
  std::uint64_t arrived_bytes_ = 0;
  text plan_;
  repeated_text kind_;
  repeated_text table_;
};

attempt read_call(const wire::WorkerCall& call, std::uint64_t session, time_point now);
attempt_ended read_answer(const wire::WorkerAnswer& answer);
/// Returns nullopt if any letter is damaged. Delivering only the others would skip that letter for good.
std::optional<transfer> read_transfer(const wire::WorkerTransfer& messages);
std::vector<receipt> read_receipts(const wire::WorkerPacket& content);
std::vector<bookmark> read_bookmarks(const wire::WorkerPacket& content);

} // namespace troupe::durable
