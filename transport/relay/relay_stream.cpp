// SPDX-License-Identifier: BSD-3-Clause
#include "transport/relay/relay_stream.hpp"

#include "messages/codec/uvarint.hpp"
#include "transport/yamux/session.hpp"

namespace troupe::transport {

class relay_stream::handler final : public lane_handler {
public:
  explicit handler(std::weak_ptr<relay_stream> stream) : stream_(std::move(stream)) {}

  void opened(const lane_ptr& self, std::string_view) override {
    const auto stream = stream_.lock();
    if (!stream)
      return self->reset();
    stream->lane_ = self;
    if (stream->request_)
      stream->write(std::move(stream->request_));
  }
  std::span<std::uint8_t> prepare(std::size_t) override {
    const auto stream = stream_.lock();
    return stream && !stream->is_malformed_ ? stream->prepare() : skipped_;
  }
  void commit(std::size_t n) override {
    if (const auto stream = stream_.lock(); stream && !stream->is_malformed_)
      stream->commit(n);
  }
  void finished() override {
    if (const auto stream = stream_.lock())
      stream->is_finished_ = true;
  }
  void turn_end() override {
    report([](relay_stream&) {});
  }
  void drained(std::size_t n) override {
    report([n](relay_stream& stream) { stream.unsent_ -= n; });
  }
  void closed(transport_errc why) override {
    report([why](relay_stream& stream) {
      stream.closed_ = why;
      stream.lane_ = nullptr;
      stream.unsent_ = 0;
    });
  }

private:
  void report(const auto& change) {
    const auto stream = stream_.lock();
    if (!stream)
      return;
    change(*stream);
    if (const auto tell = stream->changed) // a copy, as the call may hand the stream to another owner
      tell();
  }

  std::weak_ptr<relay_stream> stream_;
  std::array<std::uint8_t, 64> skipped_{};
};

relay_stream::~relay_stream() {
  if (lane_)
    lane_->reset();
}

lane_handler_ptr relay_stream::make_handler() {
  return std::make_unique<handler>(weak_from_this());
}

void relay_stream::open(link& on, const relay_message& request) {
  request_ = framed(request);
  on.open({speaks_ == relay_protocol::hop ? hop_protocol_id : stop_protocol_id}, make_handler());
}

chunk_ptr relay_stream::framed(const relay_message& message) const {
  bytes frame;
  append_length_prefixed(frame, encode_relay_message(speaks_, message));
  return chunk::copy_of(frame);
}

// The length is read byte by byte, so that no byte of the circuit gets into the message.
std::span<std::uint8_t> relay_stream::prepare() {
  if (!message_) {
    head_.resize(std::max(head_.size(), head_size_ + 1));
    return std::span{head_}.subspan(head_size_);
  }
  if (received_.empty() || tail_->room() == 0) {
    auto fresh = chunk::make(yamux::frame_payload_max);
    tail_ = fresh.get();
    received_.push_back(std::move(fresh));
  }
  return {tail_->data() + tail_->size(), tail_->room()};
}

void relay_stream::commit(std::size_t n) {
  if (message_)
    return tail_->commit(n);
  grant(n);
  head_size_ += n;
  const auto length = read_uvarint(byte_view{head_}.first(head_size_));
  is_malformed_ = length ? length->value > relay_message_max : length.error() != uvarint_errc::truncated;
  if (!length || is_malformed_)
    return;
  head_.resize(length->size + length->value);
  if (head_size_ < head_.size())
    return;
  message_ = decode_relay_message(speaks_, byte_view{head_}.subspan(length->size));
  is_malformed_ = !message_;
  head_ = bytes{};
}

chunk_ptr relay_stream::take(bool only_full) {
  if (received_.empty() || (only_full && received_.front()->room() > 0))
    return {};
  auto first = std::move(received_.front());
  received_.pop_front();
  return first;
}

void relay_stream::grant(std::size_t n) {
  if (lane_ && n > 0)
    lane_->grant(n);
}

void relay_stream::write(chunk_ptr data) {
  if (!lane_ || has_finished_ || data->size() == 0)
    return;
  unsent_ += data->size();
  // A mostly empty chunk is copied into a smaller one. The send budget only counts the bytes in use, so such
  // chunks could otherwise take far more memory than it allows.
  lane_->write(data->size() < data->capacity() / 4 ? chunk::copy_of(data->view()) : std::move(data));
}

void relay_stream::finish() {
  if (lane_ && !std::exchange(has_finished_, true))
    lane_->finish();
}

} // namespace troupe::transport
