// SPDX-License-Identifier: BSD-3-Clause
// The messages about chunks as structs, which tests can fill in and compare. Each converts to the message
// that machines take. decode() and view_of() return nothing if a message is not valid. Also makes small
// chunks.
#pragma once

#include "messages/codec/chunks_codec.hpp"
#include "tests/support/only_frame.hpp"

#include <algorithm>
#include <concepts>
#include <cstring>

namespace troupe::chunks {

inline chunk_ptr encode_answer(std::uint64_t id, std::optional<byte_view> data) {
  const auto copy = to_bytes(data.value_or(byte_view{}));
  return answer_frame(id, data ? &copy : nullptr);
}
inline std::vector<bool> bits_in(const wire::StreamWanted& answer) {
  std::vector<bool> bits;
  while (bits.size() < std::size_t{8} * answer.wanted()->size())
    bits.push_back(is_wanted(answer, bits.size()));
  return bits;
}

struct request_message {
  std::uint64_t id;
  digest address;
  std::uint8_t hops = 0;
  chunk_ptr frame() const { return request_frame(id, address, hops); }
  operator flat<wire::ChunkRequest>() const { return test::only_frame<wire::ChunkRequest>(frame()); }
};
inline std::optional<request_message> decode(const wire::ChunkRequest& from) {
  return test::if_valid(is_valid(from), request_message{from.id(), address_in(from), from.hops()});
}
inline chunk_ptr encode(const request_message& message) {
  return message.frame();
}

struct cancel_message {
  std::uint64_t id;
  chunk_ptr frame() const { return make_frame(wire::CreateChunkCancel, id); }
  operator flat<wire::ChunkCancel>() const { return test::only_frame<wire::ChunkCancel>(frame()); }
};
inline std::optional<cancel_message> decode(const wire::ChunkCancel& from) {
  return test::if_valid(is_valid(from), cancel_message{from.id()});
}
inline chunk_ptr encode(const cancel_message& message) {
  return message.frame();
}

struct answer_view {
  std::uint64_t id;
  std::optional<byte_view> data; ///< nothing: not found
  chunk_ptr frame() const { return encode_answer(id, data); }
  operator flat<wire::ChunkAnswer>() const { return test::only_frame<wire::ChunkAnswer>(frame()); }
};
inline std::optional<answer_view> view_of(const wire::ChunkAnswer& from) {
  return test::if_valid(
    is_valid(from),
    answer_view{from.id(), from.data() ? std::optional{bytes_in(from.data())} : std::nullopt});
}

struct invite_message {
  stream_name stream;
  std::uint64_t epoch;
  std::uint64_t last;
  chunk_ptr frame() const { return invite_frame(stream, epoch, last); }
  operator flat<wire::StreamInvite>() const { return test::only_frame<wire::StreamInvite>(frame()); }
};
inline std::optional<invite_message> decode(const wire::StreamInvite& from) {
  return test::if_valid(is_valid(from), invite_message{stream_in(from), from.epoch(), from.last()});
}
inline chunk_ptr encode(const invite_message& message) {
  return message.frame();
}

struct subscribe_message {
  std::uint32_t id;
  stream_name stream;
  std::uint64_t first;
  std::uint64_t last; ///< 0: open
  chunk_ptr frame() const { return subscribe_frame(id, stream, first, last); }
  operator flat<wire::StreamSubscribe>() const { return test::only_frame<wire::StreamSubscribe>(frame()); }
};
inline std::optional<subscribe_message> decode(const wire::StreamSubscribe& from) {
  return test::if_valid(is_valid(from),
                        subscribe_message{from.id(), stream_in(from), from.first(), from.last()});
}
inline chunk_ptr encode(const subscribe_message& message) {
  return message.frame();
}

struct offered_message {
  std::uint32_t id;
  std::uint64_t first;
  std::uint64_t last;
  std::uint64_t newest;
  std::vector<digest> hashes;
  bytes proof = {};
  chunk_ptr frame() const { return offered_frame(id, first, last, newest, hashes, proof); }
  operator flat<wire::StreamOffered>() const { return test::only_frame<wire::StreamOffered>(frame()); }
};
inline std::optional<offered_message> decode(const wire::StreamOffered& from) {
  return test::if_valid(is_valid(from), offered_message{from.id(), from.first(), from.last(), from.newest(),
                                                        hashes_in(from), to_bytes(bytes_in(from.proof()))});
}
inline chunk_ptr encode(const offered_message& message) {
  return message.frame();
}

struct wanted_message {
  std::uint32_t id;
  std::vector<bool> wanted; ///< of the hashes in the offer; decoded with up to 7 more entries
  std::uint64_t first = 0;  ///< the next range
  std::uint64_t last = 0;   ///< 0: open
  bool more = true;
  chunk_ptr frame() const { return wanted_frame(id, wanted, first, last, more); }
  operator flat<wire::StreamWanted>() const { return test::only_frame<wire::StreamWanted>(frame()); }
};
inline std::optional<wanted_message> decode(const wire::StreamWanted& from) {
  return test::if_valid(is_valid(from),
                        wanted_message{from.id(), bits_in(from), from.first(), from.last(), from.more()});
}
inline chunk_ptr encode(const wanted_message& message) {
  return message.frame();
}

struct delivery_view {
  std::uint32_t id;
  byte_view data;
  chunk_ptr frame() const {
    const auto copy = to_bytes(data);
    return make_frame(wire::CreateStreamDeliveryDirect, id, &copy);
  }
  operator flat<wire::StreamDelivery>() const { return test::only_frame<wire::StreamDelivery>(frame()); }
};
inline std::optional<delivery_view> view_of(const wire::StreamDelivery& from) {
  return test::if_valid(is_valid(from), delivery_view{from.id(), bytes_in(from.data())});
}

struct unsubscribe_message {
  std::uint32_t id;
  chunk_ptr frame() const { return unsubscribe_frame(id); }
  operator flat<wire::StreamUnsubscribe>() const {
    return test::only_frame<wire::StreamUnsubscribe>(frame());
  }
};
inline std::optional<unsubscribe_message> decode(const wire::StreamUnsubscribe& from) {
  return test::if_valid(is_valid(from), unsubscribe_message{from.id()});
}
inline chunk_ptr encode(const unsubscribe_message& message) {
  return message.frame();
}

struct quit_message {
  std::uint32_t id;
  quit_reason why;
  chunk_ptr frame() const { return quit_frame(id, why); }
  operator flat<wire::StreamQuit>() const { return test::only_frame<wire::StreamQuit>(frame()); }
};
inline std::optional<quit_message> decode(const wire::StreamQuit& from) {
  return test::if_valid(is_valid(from), quit_message{from.id(), static_cast<quit_reason>(from.why())});
}
inline chunk_ptr encode(const quit_message& message) {
  return message.frame();
}

struct refused_message {
  stream_name stream;
  quit_reason why;
  chunk_ptr frame() const { return refused_frame(stream, why); }
  operator flat<wire::StreamRefused>() const { return test::only_frame<wire::StreamRefused>(frame()); }
};
inline std::optional<refused_message> decode(const wire::StreamRefused& from) {
  return test::if_valid(is_valid(from),
                        refused_message{stream_in(from), static_cast<quit_reason>(from.why())});
}
inline chunk_ptr encode(const refused_message& message) {
  return message.frame();
}

struct synced_message {
  bool synced;
  bool forgot = false;
  chunk_ptr frame() const { return make_frame(wire::CreateChunksSynced, synced, forgot, false); }
  operator flat<wire::ChunksSynced>() const { return test::only_frame<wire::ChunksSynced>(frame()); }
};
inline std::optional<synced_message> decode(const wire::ChunksSynced& from) {
  return test::if_valid(is_valid(from), synced_message{from.synced(), from.forgot()});
}
inline chunk_ptr encode(const synced_message& message) {
  return message.frame();
}

struct stored_message {
  stream_name stream;
  std::uint64_t last;
  chunk_ptr frame() const { return stored_frame(stream, last); }
  operator flat<wire::StreamStored>() const { return test::only_frame<wire::StreamStored>(frame()); }
};
inline std::optional<stored_message> decode(const wire::StreamStored& from) {
  return test::if_valid(is_valid(from), stored_message{stream_in(from), from.last()});
}
inline chunk_ptr encode(const stored_message& message) {
  return message.frame();
}

} // namespace troupe::chunks

namespace troupe::test {

/// Passes each message to `to`, and each delivered chunk as a delivery_view.
template <class To>
void take_stream_frames(const chunk_ptr& frames, To&& to) {
  const auto run = frames_in(frames);
  for (const auto& at : run.items)
    switch (at.type) {
    case frame_type_v<wire::StreamSubscribe>:
      to(chunks::decode(*frame_as<wire::StreamSubscribe>(run, at)).value());
      break;
    case frame_type_v<wire::StreamOffered>:
      to(chunks::decode(*frame_as<wire::StreamOffered>(run, at)).value());
      break;
    case frame_type_v<wire::StreamWanted>:
      to(chunks::decode(*frame_as<wire::StreamWanted>(run, at)).value());
      break;
    case frame_type_v<wire::StreamDelivery>:
      to(chunks::view_of(*frame_as<wire::StreamDelivery>(run, at)).value());
      break;
    case frame_type_v<wire::StreamUnsubscribe>:
      to(chunks::decode(*frame_as<wire::StreamUnsubscribe>(run, at)).value());
      break;
    case frame_type_v<wire::StreamQuit>:
      to(chunks::decode(*frame_as<wire::StreamQuit>(run, at)).value());
      break;
    case frame_type_v<wire::StreamStored>:
      if constexpr (std::invocable<To&, chunks::stored_message>)
        to(chunks::decode(*frame_as<wire::StreamStored>(run, at)).value());
      break;
    case frame_type_v<wire::StreamInvite>:
      if constexpr (std::invocable<To&, chunks::invite_message>)
        to(chunks::decode(*frame_as<wire::StreamInvite>(run, at)).value());
      break;
    case frame_type_v<wire::ChunksSynced>:
      if constexpr (std::invocable<To&, chunks::synced_message>)
        to(chunks::decode(*frame_as<wire::ChunksSynced>(run, at)).value());
      break;
    case frame_type_v<wire::StreamRefused>:
      if constexpr (std::invocable<To&, chunks::refused_message>)
        to(chunks::decode(*frame_as<wire::StreamRefused>(run, at)).value());
      break;
    }
}

/// A different address for each number.
inline digest address_of(std::uint64_t number) {
  digest made{};
  std::memcpy(made.data(), &number, sizeof number);
  return made;
}
inline std::uint64_t number_of(const digest& address) {
  std::uint64_t made;
  std::memcpy(&made, address.data(), sizeof made);
  return made;
}
inline std::vector<digest> addresses_of(std::uint64_t first, std::uint64_t last) {
  std::vector<digest> made;
  for (auto i = first; i <= last; ++i)
    made.push_back(address_of(i));
  return made;
}

/// The chunks of these tests begin with their address.
inline bytes chunk_with(const digest& address, std::size_t size = sizeof(digest)) {
  bytes made(size);
  std::ranges::copy(address, made.begin());
  return made;
}
inline digest address_in(byte_view chunk) {
  digest made;
  std::ranges::copy(chunk.first(made.size()), made.begin());
  return made;
}

} // namespace troupe::test
