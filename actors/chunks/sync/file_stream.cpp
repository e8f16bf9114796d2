// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/sync/file_stream.hpp"

#include <algorithm>

namespace troupe::chunks {
namespace {

using batch_taker = std::function<void(const std::optional<batch_prover::proven>&)>;

void prove(const chunk_source& from, const batch_prover& so_far, const batch_taker& done) {
  const auto next = so_far.needs();
  if (!next)
    return done(so_far.result());
  from({*next}, [=](std::size_t, const found_chunk& chunk) {
    auto further = so_far;
    chunk&& further.add(*chunk) ? prove(from, further, done) : done(std::nullopt);
  });
}

} // namespace

std::optional<digest> file_of(const stream_name& stream) {
  digest made;
  if ((stream.name != "FILE" && !is_upload(stream)) || stream.key.size() != made.size())
    return std::nullopt;
  std::ranges::copy(stream.key, made.begin());
  return made;
}

std::uint64_t last_in_stream(std::uint64_t file_size) {
  return file_size == 0 ? 2 : (file_size - 1) / chunk_size + 2; // an empty file is one empty chunk
}

void collect_file(
  const chunk_source& from, const stream_server::collect& order,
  std::function<void(expected<stream_server::collected, stream_server::not_collected>)> done) {
  const auto first = order.first;
  if (first != 0 && first == order.last) // the number without a chunk
    return done(stream_server::collected{order.id, first, first, first, {}});
  const auto fail = [=, id = order.id] {
    done(unexpected(stream_server::not_collected{id, quit_reason::failed}));
  };
  const auto file = file_of(order.stream);
  if (!file || first % chunk_branches != 1)
    return fail();
  prove(from, batch_prover{*file, first / chunk_branches},
        [=, id = order.id, end = order.last](const std::optional<batch_prover::proven>& batch) {
          if (!batch || first + batch->hashes.size() > end)
            return fail();
          done(stream_server::collected{id, first, first + batch->hashes.size() - 1,
                                        last_in_stream(batch->file_size), batch->hashes, batch->proof});
        });
}

void get_chunks(const chunk_source& from, const std::vector<digest>& which,
                std::function<void(std::vector<bytes>)> done) {
  const auto all =
    std::make_shared<std::pair<std::vector<bytes>, std::size_t>>(std::vector<bytes>(which.size()), 0);
  from(which, [all, done](std::size_t place, found_chunk chunk) {
    auto& [chunks, answered] = *all;
    chunks[place] = std::move(chunk).value_or(bytes{});
    if (++answered == chunks.size())
      done(std::move(chunks));
  });
}

expected<std::uint64_t, stream_errc> check_offer(const digest& file, const wire::StreamOffered& offer) {
  const auto hashes = hashes_in(offer);
  const auto size = check_batch(file, offer.first() / chunk_branches, hashes, bytes_in(offer.proof()));
  if (!size)
    return unexpected(stream_errc::false_proof);
  if (offer.first() % chunk_branches != 1 || offer.last() != offer.first() + hashes.size() - 1)
    return unexpected(stream_errc::wrong_range);
  return *size;
}

expected<std::vector<offered_file::chunk>, stream_errc> offered_file::add(const wire::StreamOffered& offer) {
  const auto hashes = hashes_in(offer);
  if (hashes.empty() && offer.first() != last_)
    return unexpected(stream_errc::incomplete_file);
  if (hashes.empty())
    return {};
  const auto size = check_offer(file_, offer);
  if (!size)
    return unexpected(size.error());
  if (last_ != last_in_stream(*size))
    return unexpected(stream_errc::wrong_range);
  const auto number = offer.first() / chunk_branches;
  if (number != batches_)
    return {};
  ++batches_;
  auto left = *size - number * batch_bytes;
  for (const auto& one : hashes) {
    const auto span = std::min<std::uint64_t>(left, chunk_size);
    tree_.add(one, span);
    left -= span;
  }
  if (left == 0)
    tree_.finish();
  return std::exchange(made_, {});
}

} // namespace troupe::chunks
