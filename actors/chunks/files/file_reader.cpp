// SPDX-License-Identifier: BSD-3-Clause
#include "actors/chunks/files/file_reader.hpp"

#include <algorithm>

namespace troupe::chunks {

std::shared_ptr<http_body::taker> file_reader::waiting() {
  auto user = take_.lock();
  if (!user)
    take_ = user = std::make_shared<taker>();
  return user;
}

void file_reader::next(taker take) {
  const auto user = waiting();
  *user = std::move(take);
  go_on(false);
}

void file_reader::came(const digest& address, const found_chunk& chunk) {
  if (failed_)
    return;
  is_worth_retrying_ = !chunk && can_pass(chunk.error());
  if (!chunk)
    failed_ = explained{describe(chunk.error())};
  else if (const auto added = joiner_.add(address, *chunk); !added)
    failed_ = explained{describe(added.error())};
  go_on(true);
}

/// Gives the reader what is there, and requests what is needed next.
void file_reader::go_on(bool has_waited) {
  const auto user = waiting();
  const auto content = *user ? joiner_.take() : bytes{};
  const bool has_piece = !content.empty() || joiner_.done();
  const auto take = has_piece || failed_ ? std::exchange(*user, nullptr) : nullptr;
  if (has_waited)
    ahead_ = std::min(ahead_ + content.size() / chunk_size, ahead_max);
  if (const auto wanted = failed_ ? std::vector<digest>{} : joiner_.next(ahead_); !wanted.empty())
    from_(wanted, [weak = weak_from_this(), user, wanted = std::make_shared<std::vector<digest>>(wanted)](
                    std::size_t place, const found_chunk& chunk) {
      if (const auto self = weak.lock())
        self->came((*wanted)[place], chunk);
    });
  if (take)
    has_piece ? take(std::string{as_text(content)}) : take(unexpected(*failed_));
}

} // namespace troupe::chunks
