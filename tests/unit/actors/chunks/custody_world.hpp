// SPDX-License-Identifier: BSD-3-Clause
// Insurers with real keys, and what they sign, for the tests and fuzz targets of insured chunks.
#pragma once

#include "actors/chunks/custody/judge.hpp"
#include "actors/overlay/address.hpp"
#include "messages/codec/custody_codec.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/codec/packed.hpp"
#include "messages/coding/file_tree.hpp"
#include "messages/coding/log_tree.hpp"
#include "messages/types/random_stream.hpp"

#include <algorithm>
#include <map>

namespace custody_world {

using namespace troupe;
using namespace troupe::chunks;
using namespace troupe::chunks::custody;
using addresses = std::vector<digest>;

constexpr std::uint64_t today = 19'676 * day_seconds;
constexpr std::uint64_t term_end = today + 30 * day_seconds;

inline digest numbered(std::uint64_t number) {
  return sha256(packer{}.u64(number).take());
}

/// Nodes that have the address in this bin.
inline std::vector<key_pair> keys_near(const digest& address, std::size_t bin, std::size_t count) {
  std::vector<key_pair> found;
  for (std::uint64_t seed = 0; found.size() < count; ++seed)
    if (const auto key = key_pair::from_seed(numbered(seed)); bin_at(key.id(), address) == bin)
      found.push_back(key);
  return found;
}

inline insurer_list list_of(const std::vector<key_pair>& keys) {
  insurer_list list;
  for (const auto& key : keys)
    list.members.push_back(key.id());
  std::ranges::sort(list.members);
  return list;
}

template <class Record>
Record sealed_by(const key_pair& key, Record record) {
  record.seal = key.sign(digest_of(record));
  return record;
}

/// Makes true chunks, and keeps them.
struct shelf {
  digest add(const bytes& content) { return all.emplace(address_of_chunk(content), content).first->first; }
  digest add_file(byte_view content, std::uint8_t parity = 0) {
    file_splitter cut{[&](const digest& address, bytes made) { all[address] = std::move(made); }, parity};
    cut.add(content);
    const auto root = cut.finish();
    for (const auto& copy : addresses_of_copies(root)) // no policy covers them
      all.erase(copy);
    return root;
  }
  digest add_random(std::size_t size, std::uint8_t parity = 0) {
    bytes content(size);
    random_stream{size}.fill(content);
    return add_file(content, parity);
  }
  /// New chunks in bin 0 of a node.
  addresses add_far_from(const peer_id& node, std::size_t count, std::size_t size = 8) {
    addresses made;
    for (bytes content(size); made.size() < count;) {
      random.fill(content);
      if (const auto address = add(make_chunk(size, content)); bin_at(node, address) == 0)
        made.push_back(address);
    }
    return made;
  }

  std::map<digest, bytes> all;
  random_stream random{1};
};

/// `a` has insured a file with two data chunks. The duty for the second one can go to `b`, and on to `c`.
struct insured_file {
  policy policy_for(const digest& root) const {
    const policy_terms terms{root, {}, term_end, insurers.hash()};
    return {terms, insurers, a.id(), a.sign(digest_of(terms))};
  }
  log_name log_of(const key_pair& owner) const {
    return {insurers.hash(), owner.id(), static_cast<std::uint8_t>(bin_at(owner.id(), subject)), 1};
  }
  /// The chunk is the second of two leaves.
  pointer pointer_to(const key_pair& to, const key_pair& from, std::uint64_t until = term_end) const {
    const log_state state{2, coding::node_digest({}, leaf_of(subject, until))};
    return {until, 1, {digest{}}, sealed_by(to, takeover{log_of(from), to.id(), 1, state})};
  }
  /// `a` offers the leaves of a log from `first` on.
  offer offer_from(std::uint32_t first, const addresses& leaves, std::uint64_t log = 1) const {
    offer made{{log_of(a)}, {}, term_end, {leaves.begin() + first, leaves.end()}};
    coding::log_frontier tree;
    for (const auto& address : leaves) {
      if (tree.size == first) {
        made.peaks = tree.peaks;
        made.handover.before = {first, tree.root()};
      }
      tree.append(leaf_of(address, term_end));
    }
    made.handover.log.id = log;
    made.handover.after = {static_cast<std::uint32_t>(tree.size), tree.root()};
    made.handover = sealed_by(a, made.handover);
    return made;
  }
  testimony answer_of(const key_pair& node, const std::optional<pointer>& last,
                      const std::optional<pointer>& next) const {
    return sealed_by(node, testimony{digest_of(duty_after(trial, subject, last).question), today, {}, next});
  }
  /// `a` points to `b`, which signs that it lacks the chunk.
  verdict verdict_against_b() const {
    auto made = trial;
    const auto next = pointer_to(b, a);
    made.chunks = {2, 0, 0, 1};
    made.findings = {{subject, {stock.all.at(file)}, {answer_of(a, {}, next), answer_of(b, next, {})}}};
    return made;
  }

  shelf stock;
  digest file = stock.add_file(bytes(chunk_size + 1));
  digest subject = stock.add_file(bytes(1));
  key_pair a = keys_near(subject, 0, 1).back();
  key_pair b = keys_near(subject, 1, 1).back();
  key_pair c = keys_near(subject, 2, 1).back();
  key_pair stranger = keys_near(subject, 1, 2).back();
  insurer_list insurers = list_of({a, b, c});
  verdict trial{policy_for(file), numbered(1), false, today};
};

/// Replaces the checksum at the end of a verdict file.
inline bytes with_new_checksum(byte_view file) {
  const auto body = file.first(file.size() - std::min(file.size(), sizeof(digest)));
  return packer{}.raw(body).raw(sha256(body)).take();
}

/// Decodes the body of a frame as the lane does.
inline std::optional<custody_message> decode_body(std::uint16_t type, byte_view body) {
  std::optional<custody_message> decoded;
  const auto owner = chunk::copy_of(body);
  const auto attempt = [&]<class Table>(const Table*) {
    if (type == frame_type_v<Table>)
      if (const auto table = flat<Table>::adopt(owner, owner->data(), body.size()))
        decoded = message_in(**table);
  };
  [&]<class... Tables>(const message_table<flat<Tables>...>&) {
    (attempt(static_cast<const Tables*>(nullptr)), ...);
  }(custody_messages);
  return decoded;
}

inline std::optional<custody_message> decode_frame(const chunk_ptr& frame) {
  const auto at = frames_in(frame).items.at(0);
  return decode_body(at.type, {frame->data() + at.offset, at.length});
}

inline bytes wire_bytes(const custody_message& message) {
  const auto frame = frame_of(message);
  return {frame->data(), frame->data() + frame->size()};
}

/// The message as its receiver gets it.
inline custody_message sent_with(const key_pair& key, custody_message message) {
  if (const auto [signed_part, seal] = seal_in(message); seal != nullptr)
    *seal = key.sign(signed_part);
  return decode_frame(frame_of(message)).value();
}

} // namespace custody_world
