// SPDX-License-Identifier: BSD-3-Clause
// The messages of the block exchange as structs, which tests can fill in and compare. Each converts to the
// message that machines take. decode() returns nothing if a message is not valid.
#pragma once

#include "messages/codec/blocks_codec.hpp"
#include "tests/support/only_frame.hpp"

namespace troupe::blocks {

struct want_message {
  digest file;
  chunk_ptr frame() const { return want_frame(file); }
  operator flat<wire::BlocksWant>() const { return test::only_frame<wire::BlocksWant>(frame()); }
};
inline std::optional<want_message> decode(const wire::BlocksWant& from) {
  return test::if_valid(is_valid(from), want_message{file_in(from)});
}
inline chunk_ptr encode(const want_message& message) {
  return message.frame();
}

struct cancel_message {
  digest file;
  part_ranges parts = {}; ///< empty: everything
  chunk_ptr frame() const { return cancel_frame(file, parts); }
  operator flat<wire::BlocksCancel>() const { return test::only_frame<wire::BlocksCancel>(frame()); }
};
inline std::optional<cancel_message> decode(const wire::BlocksCancel& from) {
  return test::if_valid(is_valid(from), cancel_message{file_in(from), ranges_in(from.parts())});
}
inline chunk_ptr encode(const cancel_message& message) {
  return message.frame();
}

struct have_message {
  digest file;
  std::optional<manifest> about = {};
  part_ranges parts = {};
  chunk_ptr frame() const { return have_frame(file, about, parts); }
  operator flat<wire::BlocksHave>() const { return test::only_frame<wire::BlocksHave>(frame()); }
};
inline std::optional<have_message> decode(const wire::BlocksHave& from) {
  return test::if_valid(is_valid(from),
                        have_message{file_in(from), manifest_in(from), ranges_in(from.parts())});
}
inline chunk_ptr encode(const have_message& message) {
  return message.frame();
}

struct get_message {
  digest file;
  part_ranges parts;
  chunk_ptr frame() const { return get_frame(file, parts); }
  operator flat<wire::BlocksGet>() const { return test::only_frame<wire::BlocksGet>(frame()); }
};
inline std::optional<get_message> decode(const wire::BlocksGet& from) {
  return test::if_valid(is_valid(from), get_message{file_in(from), ranges_in(from.parts())});
}
inline chunk_ptr encode(const get_message& message) {
  return message.frame();
}

struct refusal_message {
  digest file;
  part_ranges parts;
  refusal why;
  chunk_ptr frame() const { return refusal_frame(file, parts, why); }
  operator flat<wire::BlocksRefusal>() const { return test::only_frame<wire::BlocksRefusal>(frame()); }
};
inline std::optional<refusal_message> decode(const wire::BlocksRefusal& from) {
  return test::if_valid(is_valid(from), refusal_message{file_in(from), ranges_in(from.parts()),
                                                        from.why() == 1 ? refusal::missing : refusal::busy});
}
inline chunk_ptr encode(const refusal_message& message) {
  return message.frame();
}

struct part_piece {
  std::uint64_t file; ///< prefix_of its digest
  std::uint32_t number;
  std::size_t offset;
  byte_view path; ///< only in the first piece
  byte_view data;
  chunk_ptr frame() const {
    flatbuffers::FlatBufferBuilder builder;
    const wire::PieceName name{file, number, static_cast<std::uint32_t>(offset)};
    const auto content = builder.CreateVector(data.data(), data.size());
    const auto proof = path.empty() ? 0 : builder.CreateVector(path.data(), path.size());
    builder.Finish(wire::CreateBlocksPiece(builder, &name, proof, content));
    return single_frame<wire::BlocksPiece>(builder);
  }
  operator flat<wire::BlocksPiece>() const { return test::only_frame<wire::BlocksPiece>(frame()); }
};
inline part_piece view_of(const wire::BlocksPiece& from) {
  return {from.name()->file(), from.name()->number(), from.name()->offset(), bytes_in(from.path()),
          bytes_in(from.data())};
}

} // namespace troupe::blocks
