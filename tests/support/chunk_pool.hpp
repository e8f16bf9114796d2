// SPDX-License-Identifier: BSD-3-Clause
// The chunks of a whole network in one map, and readers whose requests are answered in a random order.
// Single-threaded.
#pragma once

#include "actors/chunks/files/file_reader.hpp"
#include "messages/types/random_stream.hpp"

#include <algorithm>
#include <set>

namespace troupe::test {

inline std::string random_content(std::size_t size) {
  bytes made(size);
  random_stream{size}.fill(made);
  return std::string{as_text(made)};
}

/// Of the topic "news".
inline chunks::feed_update signed_update(std::uint64_t number, const std::string& content,
                                         const key_pair& owner = key_pair::from_seed({1})) {
  chunks::feed_update update{{}, sha256(as_bytes("news")), number, {}, content};
  std::ranges::copy(owner.public_part().data(), update.owner.begin());
  update.seal = owner.sign(update.signed_digest());
  return update;
}

struct chunk_pool {
  using request = std::pair<digest, std::function<void(chunks::found_chunk)>>;
  struct reading {
    std::string content;
    std::string error = "waits for ever";
    bool is_worth_retrying = false;

    bool is(std::string_view wanted) const { return error.empty() && content == wanted; }
  };

  std::map<digest, bytes> stored;
  std::set<digest> silent;                       ///< requests for these are never answered
  std::map<digest, chunks::fetch_errc> failures; ///< of chunks that are not stored; otherwise not_found
  bool answers_once = false;                     ///< a chunk is gone when it was delivered
  std::uint32_t late_per_million = 0;            ///< chance that the reader's timer fires before an answer
  random_stream rng{1};
  std::size_t requests = 0;
  std::vector<request> open;
  std::vector<request> unanswered; ///< silent, and not cancelled

  digest put(std::string_view content, std::uint8_t parity) {
    chunks::file_splitter cut{[&](const digest& address, bytes chunk) { stored[address] = std::move(chunk); },
                              parity};
    cut.add(as_bytes(content));
    return cut.finish();
  }
  digest add(const bytes& chunk) {
    return stored.emplace(chunks::checked_address(chunk).value(), chunk).first->first;
  }
  digest add_parent(const chunks::tree_shape& shape, const std::vector<digest>& group) {
    auto chunk = chunks::make_chunk(shape.span(), {});
    for (const auto& address : group)
      chunk.insert(chunk.end(), address.begin(), address.end());
    return add(chunk);
  }
  /// The children and parity chunks. None for a chunk with data.
  std::vector<digest> group_below(const digest& parent) const {
    const auto& chunk = stored.at(parent);
    const auto shape = chunks::checked_shape(chunk).value();
    return shape.is_data() ? std::vector<digest>{} : chunks::parity_group{shape, chunk}.addresses();
  }
  /// So many random chunks of each group.
  std::set<digest> choose_below(const digest& parent, std::size_t count) {
    std::set<digest> chosen;
    auto group = group_below(parent);
    for (std::size_t i = 0; i < group.size(); ++i) {
      std::swap(group[i], group[i + rng.below(group.size() - i)]);
      chosen.merge(choose_below(group[i], count));
      if (i < count)
        chosen.insert(group[i]);
    }
    return chosen;
  }
  void lose(const auto& addresses) {
    for (const auto& address : addresses)
      stored.erase(address);
  }

  chunks::chunk_source source() {
    return [this](const std::vector<digest>& all, const auto& done) {
      requests += all.size();
      for (std::size_t i = 0; i < all.size(); ++i)
        (silent.contains(all[i]) ? unanswered : open).emplace_back(all[i], std::bind_front(done, i));
    };
  }
  void answer_one() {
    std::swap(open[rng.below(open.size())], open.back());
    const auto [address, done] = std::move(open.back());
    open.pop_back();
    if (stored.contains(address))
      done(answers_once ? stored.extract(address).mapped() : stored.at(address));
    else
      done(unexpected(failures.contains(address) ? failures.at(address) : chunks::fetch_errc::not_found));
  }
  void cancel(const std::vector<digest>& addresses) {
    for (auto* const list : {&open, &unanswered})
      std::erase_if(*list, [&](const request& one) {
        const bool is_meant = std::ranges::count(addresses, one.first) > 0;
        if (is_meant)
          one.second(unexpected(chunks::fetch_errc::cancelled));
        return is_meant;
      });
  }

  /// Reads until the end or an error. Time passes when nothing else can happen.
  reading read(const digest& file, std::uint64_t first = 0, std::uint64_t end = ~std::uint64_t{0}) {
    std::function<void()> timer;
    const auto reader = std::make_shared<chunks::file_reader>(
      source(), file, first, end,
      chunks::request_control{[&](auto due) { timer = std::move(due); },
                              [this](const auto& all) { cancel(all); }});
    reading got;
    bool is_over = false;
    bool is_waiting = false;
    const auto take = [&](const expected<std::string, explained>& piece) {
      is_waiting = false;
      is_over = !piece || piece->empty();
      if (is_over)
        got.error = piece ? "" : piece.error().text;
      else
        got.content += *piece;
    };
    for (int idle = 0; !is_over && idle < 5;) {
      idle = open.empty() && is_waiting ? idle + 1 : 0;
      if (!std::exchange(is_waiting, true))
        reader->next(take);
      else if (timer && (open.empty() || rng.chance(late_per_million)))
        std::exchange(timer, nullptr)();
      else if (!open.empty())
        answer_one();
    }
    got.is_worth_retrying = reader->is_worth_retrying();
    return got;
  }
};

} // namespace troupe::test
