// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/chunks_codec.hpp"

#include "messages/codec/packed.hpp"
#include "messages/codec/signing.hpp"

#include <cstring>
#include <ranges>

namespace troupe::chunks {

digest address_in(const wire::ChunkRequest& request) {
  return from_wire(*request.address());
}

std::vector<digest> hashes_in(const wire::StreamOffered& offer) {
  std::vector<digest> hashes(offer.hashes()->size() / sizeof(digest));
  if (!hashes.empty())
    std::memcpy(hashes.data(), offer.hashes()->data(), hashes.size() * sizeof(digest));
  return hashes;
}

std::vector<digest> claims_in(const wire::StreamOffered& offer) {
  std::vector<digest> claims(offer.hashes()->size() / sizeof(digest));
  std::span rest{claims};
  for (unpacker runs{bytes_in(offer.claims())}; runs.good() && !runs.done();) {
    const auto run = rest.first(std::min<std::size_t>(runs.u16(), rest.size()));
    digest claim{};
    std::ranges::copy(runs.raw(claim.size()), claim.begin());
    std::ranges::fill(run, claim);
    rest = rest.subspan(run.size());
  }
  return claims;
}

digest claim_in(const wire::StreamInvite& invite) {
  return invite.claim() ? from_wire(*invite.claim()) : digest{};
}

bool is_wanted(const wire::StreamWanted& answer, std::size_t place) {
  const auto bits = bytes_in(answer.wanted());
  return place / 8 < bits.size() && (bits[place / 8] >> (place % 8) & 1) != 0;
}

chunk_ptr request_frame(std::uint64_t id, const digest& address, std::uint8_t hops) {
  const auto field = to_wire(address);
  return make_frame(wire::CreateChunkRequest, id, &field, hops, chunks_version);
}

chunk_ptr feed_question_frame(std::uint64_t id, const digest& feed) {
  const auto field = to_wire(feed);
  return make_frame(wire::CreateFeedQuestion, id, &field);
}

chunk_ptr feed_follow_frame(const digest& feed) {
  const auto field = to_wire(feed);
  return make_frame(wire::CreateFeedFollow, &field);
}

chunk_ptr invite_frame(const stream_name& stream, std::uint64_t epoch, std::uint64_t last,
                       const digest& claim) {
  const auto field = to_wire(claim);
  return make_frame(wire::CreateStreamInviteDirect, stream.name.c_str(), &stream.key, epoch, last,
                    claim == digest{} ? nullptr : &field);
}

chunk_ptr offered_frame(std::uint32_t id, std::uint64_t first, std::uint64_t last, std::uint64_t newest,
                        const std::vector<digest>& hashes, const bytes& proof,
                        const std::vector<digest>& claims) {
  bytes joined;
  for (const auto& hash : hashes)
    joined.insert(joined.end(), hash.begin(), hash.end());
  packer packed;
  for (const auto run : claims | std::views::chunk_by(std::equal_to{}))
    packed.u16(static_cast<std::uint16_t>(run.size())).raw(run.front());
  const auto runs = packed.take();
  return make_frame(wire::CreateStreamOfferedDirect, id, first, last, newest, &joined,
                    proof.empty() ? nullptr : &proof, runs.empty() ? nullptr : &runs);
}

chunk_ptr wanted_frame(std::uint32_t id, const std::vector<bool>& wanted, std::uint64_t first,
                       std::uint64_t last, bool more) {
  bytes bits((wanted.size() + 7) / 8);
  for (std::size_t i = 0; i < wanted.size(); ++i)
    if (wanted[i])
      bits[i / 8] |= static_cast<std::uint8_t>(1u << (i % 8));
  return make_frame(wire::CreateStreamWantedDirect, id, &bits, first, last, more);
}

std::vector<chunk_ptr> encode_deliveries(std::uint32_t id, const std::vector<bytes>& chunks) {
  constexpr std::size_t delivery_overhead = 64; // bytes of a frame besides the chunk, at most
  std::size_t size = 0; // a few chunks must not take the memory, and the credit, of a whole buffer
  for (const auto& chunk : chunks)
    size += chunk.size() + delivery_overhead;
  std::vector<chunk_ptr> buffers;
  flatbuffers::FlatBufferBuilder builder{chunk_data_max + delivery_overhead};
  for (auto next = chunks.begin(); next != chunks.end();) {
    frame_writer frames{frame_numbered, std::min(size, frame_writer::capacity_default)};
    for (; next != chunks.end(); size -= next++->size() + delivery_overhead) {
      builder.Clear();
      builder.Finish(wire::CreateStreamDeliveryDirect(builder, id, &*next));
      if (!next->empty() && !frames.append<wire::StreamDelivery>(builder))
        break;
    }
    if (frames.size() > 0)
      buffers.push_back(frames.take());
  }
  return buffers;
}

} // namespace troupe::chunks
