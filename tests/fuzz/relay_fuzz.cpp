// SPDX-License-Identifier: BSD-3-Clause
// The bytes that a peer sends on a stream of the protocol hop or stop. The first byte chooses the protocol,
// and the size of the pieces in which the rest arrives.
#include "messages/codec/uvarint.hpp"
#include "messages/types/assert.hpp"
#include "tests/support/fake_link.hpp"
#include "transport/relay/relay_stream.hpp"

using namespace troupe;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  const auto speaks = (data[0] & 1) != 0 ? relay_protocol::stop : relay_protocol::hop;
  const byte_view input{data + 1, size - 1};
  const auto stream = std::make_shared<transport::relay_stream>(speaks);
  const auto handler = stream->make_handler();
  handler->opened(std::make_shared<test::fake_lane>(), {});
  test::deliver(*handler, input, data[0] / 2U + 1);
  handler->finished();
  const auto& message = stream->message();
  TROUPE_ASSERT(stream->has_failed() != message.has_value());
  if (!message)
    return 0;
  TROUPE_ASSERT(message->addresses.size() <= relay_addresses_max);
  TROUPE_ASSERT(decode_relay_message(speaks, encode_relay_message(speaks, *message)) == message);
  // All bytes behind the message belong to the circuit.
  const auto length = read_uvarint(input).value();
  bytes circuit;
  while (const auto piece = stream->take())
    circuit.insert(circuit.end(), piece->view().begin(), piece->view().end());
  TROUPE_ASSERT(length.value <= relay_message_max);
  TROUPE_ASSERT(std::ranges::equal(circuit, input.subspan(length.size + length.value)));
  return 0;
}
