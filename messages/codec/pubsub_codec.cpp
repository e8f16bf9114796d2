// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/pubsub_codec.hpp"

#include "messages/codec/protobuf.hpp"
#include "messages/codec/uvarint.hpp"

#include <protozero/types.hpp>
#include <protozero/varint.hpp>

#include <array>
#include <utility>

namespace troupe::pubsub {
namespace {

using tag_type = protozero::pbf_tag_type;
using protozero::pbf_reader;
using protozero::pbf_writer;

// Field numbers of libp2p's rpc.proto.
enum rpc_field : tag_type { rpc_subscriptions = 1, rpc_publish = 2, rpc_control = 3 };
enum subscription_field : tag_type { subscription_on = 1, subscription_topic = 2 };
enum message_field : tag_type {
  message_from = 1,
  message_data = 2,
  message_seqno = 3,
  message_topic = 4,
  message_signature = 5,
  message_key = 6
};
enum control_field : tag_type {
  control_ihave = 1,
  control_iwant = 2,
  control_graft = 3,
  control_prune = 4,
  control_idontwant = 5
};
enum ihave_field : tag_type { ihave_topic = 1, ihave_ids = 2 };
enum prune_field : tag_type { prune_topic = 1, prune_peers = 2, prune_backoff = 3 };
enum peer_field : tag_type { peer_multihash = 1, peer_signed_record = 2 };
constexpr tag_type only_field = 1; // graft: topic; iwant and idontwant: ids

constexpr std::string_view signature_prefix = "libp2p-pubsub:";
constexpr std::size_t suggested_peers_max = 64; // in a PRUNE; more are skipped

bool is_bytes(const pbf_reader& reader, tag_type which) {
  return reader.tag() == which && reader.wire_type() == protozero::pbf_wire_type::length_delimited;
}
bool is_number(const pbf_reader& reader, tag_type which) {
  return reader.tag() == which && reader.wire_type() == protozero::pbf_wire_type::varint;
}

/// Calls `visit` for each field of an embedded message. Throws like protozero if it is malformed.
template <class Visit>
void each_field(byte_view encoded, const Visit& visit) {
  pbf_reader reader{as_text(encoded).data(), encoded.size()};
  while (reader.next())
    if (!visit(reader))
      reader.skip();
}

struct too_many {};

template <class List, class Item>
void add(List& to, Item item) {
  if (to.size() >= rpc_entries_max)
    throw too_many{};
  to.push_back(std::move(item));
}

message_view read_message(byte_view encoded) {
  message_view made{encoded};
  unsigned seen = 0; // a bit for each known field
  each_field(encoded, [&](pbf_reader& reader) {
    const unsigned bit = reader.tag() <= message_key ? 1u << reader.tag() : 0;
    made.is_plain &= bit != 0 && (seen & bit) == 0;
    seen |= bit;
    if (reader.wire_type() != protozero::pbf_wire_type::length_delimited) {
      made.has_wrong_type |= bit != 0;
      return false;
    }
    switch (reader.tag()) {
    case message_from:
      made.from = view_of(reader);
      return true;
    case message_data:
      made.data = view_of(reader);
      return true;
    case message_seqno:
      made.seqno = view_of(reader);
      return true;
    case message_topic:
      made.topic = as_text(view_of(reader));
      return true;
    case message_signature:
      made.signed_by = view_of(reader);
      return true;
    case message_key:
      made.key = view_of(reader);
      return true;
    default:
      return false;
    }
  });
  return made;
}

subscription_change read_subscription(byte_view encoded) {
  subscription_change made{false, {}};
  each_field(encoded, [&](pbf_reader& reader) {
    if (is_number(reader, subscription_on))
      made.on = reader.get_bool();
    else if (is_bytes(reader, subscription_topic))
      made.topic = as_text(view_of(reader));
    else
      return false;
    return true;
  });
  return made;
}

suggested_peer read_suggested_peer(byte_view encoded) {
  suggested_peer peer{};
  each_field(encoded, [&](pbf_reader& reader) {
    if (is_bytes(reader, peer_multihash))
      peer.id = view_of(reader);
    else if (is_bytes(reader, peer_signed_record))
      peer.signed_record = view_of(reader);
    else
      return false;
    return true;
  });
  return peer;
}

pruned read_prune(byte_view encoded) {
  pruned made{};
  each_field(encoded, [&](pbf_reader& reader) {
    if (is_number(reader, prune_backoff))
      made.backoff_s = reader.get_uint64();
    else if (is_bytes(reader, prune_peers) && made.peers.size() < suggested_peers_max)
      made.peers.push_back(read_suggested_peer(view_of(reader)));
    else if (is_bytes(reader, prune_topic))
      made.topic = as_text(view_of(reader));
    else
      return false;
    return true;
  });
  return made;
}

/// `left`: how many ids the RPC may still have.
announced read_ihave(byte_view encoded, std::size_t& left) {
  announced made{};
  each_field(encoded, [&](pbf_reader& reader) {
    if (is_bytes(reader, ihave_topic)) {
      made.topic = as_text(view_of(reader));
    } else if (is_bytes(reader, ihave_ids)) {
      const auto id = view_of(reader);
      if (left > 0) {
        --left;
        made.ids.push_back(id);
      }
    } else {
      return false;
    }
    return true;
  });
  return made;
}

void read_ids(byte_view encoded, std::vector<byte_view>& into) {
  each_field(encoded, [&](pbf_reader& reader) {
    if (!is_bytes(reader, only_field))
      return false;
    if (const auto id = view_of(reader); into.size() < rpc_entries_max)
      into.push_back(id);
    return true;
  });
}

void read_control(byte_view encoded, rpc& into, std::size_t& ihave_left) {
  each_field(encoded, [&](pbf_reader& reader) {
    if (is_bytes(reader, control_ihave)) {
      add(into.ihave, read_ihave(view_of(reader), ihave_left));
    } else if (is_bytes(reader, control_iwant)) {
      read_ids(view_of(reader), into.iwant);
    } else if (is_bytes(reader, control_graft)) {
      each_field(view_of(reader), [&](pbf_reader& graft) {
        if (!is_bytes(graft, only_field))
          return false;
        add(into.graft, as_text(view_of(graft)));
        return true;
      });
    } else if (is_bytes(reader, control_prune)) {
      add(into.prune, read_prune(view_of(reader)));
    } else if (is_bytes(reader, control_idontwant)) {
      read_ids(view_of(reader), into.idontwant);
    } else {
      return false;
    }
    return true;
  });
}

/// Appends the known fields in their order, and then the unknown ones.
void append_message(std::string& to, const message_view& message) {
  pbf_writer writer{to};
  const auto add_if_present = [&](tag_type field, const std::optional<byte_view>& value) {
    if (value)
      add_bytes(writer, field, *value);
  };
  add_if_present(message_from, message.from);
  if (message.data.data())
    add_bytes(writer, message_data, message.data);
  add_if_present(message_seqno, message.seqno);
  add_bytes(writer, message_topic, as_bytes(message.topic));
  add_if_present(message_signature, message.signed_by);
  add_if_present(message_key, message.key);
  if (message.is_plain)
    return;
  pbf_reader reader{as_text(message.encoded).data(), message.encoded.size()};
  for (auto rest = reader.data(); reader.next(); rest = reader.data()) {
    const bool is_unknown = reader.tag() > message_key;
    reader.skip();
    if (is_unknown)
      to.append(rest.data(), rest.size() - reader.length());
  }
}

/// The encoded length of a field or a frame. It is kept on the stack, because each message needs two.
class length_prefix {
public:
  explicit length_prefix(std::size_t length) { add(length); }
  /// With the tag of a field.
  length_prefix(tag_type field, std::size_t length) {
    add(field << 3 | static_cast<tag_type>(protozero::pbf_wire_type::length_delimited));
    add(length);
  }
  byte_view view() const { return as_bytes(std::string_view{text_.data(), size_}); }

private:
  void add(std::uint64_t number) {
    size_ += static_cast<std::size_t>(protozero::add_varint_to_buffer(&text_[size_], number));
  }

  std::array<char, 2 * protozero::max_varint_length> text_{};
  std::size_t size_ = 0;
};

/// Joins the parts behind their length.
chunk_ptr frame_of(std::span<const byte_view> parts) {
  std::size_t size = 0;
  for (const auto part : parts)
    size += part.size();
  const length_prefix prefix{size};
  auto frame = chunk::make(prefix.view().size() + size);
  frame->append(prefix.view());
  for (const auto part : parts)
    if (!part.empty())
      frame->append(part);
  return frame;
}

chunk_ptr frame_encoded(byte_view message) {
  const length_prefix head{rpc_publish, message.size()};
  return frame_of(std::array<byte_view, 2>{head.view(), message});
}

byte_view behind_length(byte_view prefixed) {
  return prefixed.subspan(read_uvarint(prefixed).value().size);
}

/// Packs encoded fields into as few RPCs as the limits of a bundle allow.
class bundler {
public:
  void add_subscription(byte_view field) {
    make_room(field.size(), field.size(), 0);
    parts_.push_back(field);
  }
  void add_message(const chunk_ptr& frame) {
    if (frame->size() >= shared_size_min) {
      end_bundle();
      return frames_.push_back(frame);
    }
    make_room(frame->size(), 0, 1);
    parts_.push_back(behind_length(frame->view()));
  }
  void add_control(std::string_view field) {
    make_room(field.size(), field.size(), 0);
    control_ += field;
  }
  std::vector<chunk_ptr> finish() {
    end_bundle();
    return std::move(frames_);
  }

private:
  void make_room(std::size_t size, std::size_t control_size, std::size_t messages) {
    if (size_ + size > bundle_size_max || control_size_ + control_size > bundle_control_max ||
        messages_ + messages > bundle_messages_max)
      end_bundle();
    size_ += size;
    control_size_ += control_size;
    messages_ += messages;
  }
  void end_bundle() {
    const auto head = length_prefix{rpc_control, control_.size()};
    if (!control_.empty())
      parts_.insert(parts_.end(), {head.view(), as_bytes(control_)});
    if (!parts_.empty())
      frames_.push_back(frame_of(parts_));
    parts_.clear();
    control_.clear();
    size_ = control_size_ = messages_ = 0;
  }

  std::vector<chunk_ptr> frames_;
  // Of the current bundle:
  std::vector<byte_view> parts_;
  std::string control_;
  std::size_t size_ = 0;
  std::size_t control_size_ = 0;
  std::size_t messages_ = 0;
};

} // namespace

expected<rpc, codec_errc> decode_rpc(byte_view encoded) {
  if (encoded.size() > rpc_size_max)
    return unexpected(codec_errc::too_long);
  try {
    rpc made;
    std::size_t ihave_left = rpc_entries_max;
    each_field(encoded, [&](pbf_reader& reader) {
      if (is_bytes(reader, rpc_publish))
        add(made.messages, read_message(view_of(reader)));
      else if (is_bytes(reader, rpc_subscriptions))
        add(made.subscriptions, read_subscription(view_of(reader)));
      else if (is_bytes(reader, rpc_control))
        read_control(view_of(reader), made, ihave_left);
      else
        return false;
      return true;
    });
    return made;
  } catch (const protozero::exception&) {
    return unexpected(codec_errc::malformed);
  } catch (const too_many&) {
    return unexpected(codec_errc::too_long);
  }
}

std::optional<message_view> decode_message(byte_view encoded) {
  try {
    return read_message(encoded);
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
}

bytes signed_part(const message_view& what) {
  auto covered = what;
  covered.signed_by = covered.key = std::nullopt;
  std::string made{signature_prefix};
  append_message(made, covered);
  return to_bytes(as_bytes(made));
}

bytes encode_message(std::string_view topic, byte_view data) {
  const length_prefix data_head{message_data, data.size()};
  const length_prefix topic_head{message_topic, topic.size()};
  bytes encoded;
  encoded.reserve(data_head.view().size() + data.size() + topic_head.view().size() + topic.size());
  for (const auto part : {data_head.view(), data, topic_head.view(), as_bytes(topic)})
    encoded.insert(encoded.end(), part.begin(), part.end());
  return encoded;
}

bytes encode_message(std::string_view topic, byte_view data, const peer_id& from, std::uint64_t seqno) {
  std::array<std::uint8_t, 8> number{};
  for (std::size_t i = 0; i < number.size(); ++i)
    number[i] = static_cast<std::uint8_t>(seqno >> (56 - 8 * i));
  std::string made;
  made.reserve(data.size() + topic.size() + 160); // leaves room for the signature
  pbf_writer writer{made};
  add_bytes(writer, message_from, from.multihash());
  add_bytes(writer, message_data, data);
  add_bytes(writer, message_seqno, number);
  writer.add_string(message_topic, topic.data(), topic.size());
  return to_bytes(as_bytes(made));
}

void add_signature(bytes& encoded_message, byte_view signed_by) {
  std::string field;
  pbf_writer writer{field};
  add_bytes(writer, message_signature, signed_by);
  encoded_message.insert(encoded_message.end(), field.begin(), field.end());
}

chunk_ptr frame_message(const message_view& message) {
  if (message.is_plain)
    return frame_encoded(message.encoded);
  std::string encoded;
  append_message(encoded, message);
  return frame_encoded(as_bytes(encoded));
}

byte_view message_in(const chunk& frame) {
  return behind_length(behind_length(frame.view()).subspan(1));
}

template <class Write>
void rpc_writer::add(std::vector<std::string>& to, std::uint32_t field, const Write& write) {
  std::string content;
  pbf_writer inner{content};
  write(inner);
  pbf_writer{to.emplace_back()}.add_bytes(field, content);
  control_bytes_ += to.back().size();
}

/// Splits the list, so that each part fits into a bundle.
void rpc_writer::add_ids(std::uint32_t field, std::optional<std::string_view> topic,
                         std::span<const byte_view> ids) {
  while (!ids.empty())
    add(control_, field, [&](pbf_writer& writer) {
      auto size = topic.value_or("").size() + 2 * field_overhead;
      if (topic)
        add_bytes(writer, ihave_topic, as_bytes(*topic));
      do {
        size += ids.front().size() + field_overhead;
        add_bytes(writer, topic ? tag_type{ihave_ids} : only_field, ids.front());
        ids = ids.subspan(1);
      } while (!ids.empty() && size + ids.front().size() + field_overhead <= bundle_control_max);
    });
}

void rpc_writer::subscribe(std::string_view topic, bool on) {
  add(subscriptions_, rpc_subscriptions, [&](pbf_writer& writer) {
    writer.add_bool(subscription_on, on);
    writer.add_string(subscription_topic, topic.data(), topic.size());
  });
}

void rpc_writer::publish(byte_view encoded_message) {
  publish(frame_encoded(encoded_message));
}

void rpc_writer::publish(chunk_ptr frame) {
  message_bytes_ += frame->size();
  messages_.push_back(std::move(frame));
}

void rpc_writer::ihave(std::string_view topic, const std::vector<byte_view>& ids) {
  add_ids(control_ihave, topic, ids);
}

void rpc_writer::iwant(const std::vector<byte_view>& ids) {
  add_ids(control_iwant, std::nullopt, ids);
}

void rpc_writer::graft(std::string_view topic) {
  add(control_, control_graft,
      [&](pbf_writer& writer) { writer.add_string(only_field, topic.data(), topic.size()); });
}

void rpc_writer::prune(std::string_view topic, std::optional<std::uint64_t> backoff_s,
                       std::span<const suggested_peer> peers) {
  add(control_, control_prune, [&](pbf_writer& writer) {
    writer.add_string(prune_topic, topic.data(), topic.size());
    for (const auto& peer : peers) {
      pbf_writer inner{writer, prune_peers};
      add_bytes(inner, peer_multihash, peer.id);
      add_bytes(inner, peer_signed_record, peer.signed_record);
    }
    if (backoff_s)
      writer.add_uint64(prune_backoff, *backoff_s);
  });
}

void rpc_writer::idontwant(const std::vector<byte_view>& ids) {
  add_ids(control_idontwant, std::nullopt, ids);
}

void rpc_writer::drop_messages() {
  messages_.clear();
  message_bytes_ = 0;
}

std::vector<chunk_ptr> rpc_writer::take_frames() {
  const auto all = std::exchange(*this, {});
  bundler bundles;
  for (const auto& field : all.subscriptions_)
    bundles.add_subscription(as_bytes(field));
  for (const auto& frame : all.messages_)
    bundles.add_message(frame);
  for (const auto& field : all.control_)
    bundles.add_control(field);
  return bundles.finish();
}

std::string rpc_writer::take() {
  std::string rpc; // protobuf joins the control messages of the parts
  for (const auto& frame : take_frames())
    rpc += as_text(behind_length(frame->view()));
  return rpc;
}

} // namespace troupe::pubsub
