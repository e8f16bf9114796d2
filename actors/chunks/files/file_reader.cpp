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
  --open_;
  if (failed_ || (!chunk && chunk.error() == fetch_errc::cancelled))
    return;
  if (!chunk) {
    lose(address, chunk.error());
  } else if (const auto added = joiner_.add(address, *chunk); !added) {
    failed_ = explained{describe(added.error())};
  }
  go_on(true);
}

void file_reader::lose(const digest& address, fetch_errc why) {
  // The copies of a root that has timed out were requested long ago. A busy node cannot get them, either.
  const auto offset = !shape() && address == root_ && can_pass(why) ? 0 : joiner_.lose(address);
  passing_ = can_pass(why) ? why : passing_;
  if (!offset)
    return;
  cause_ = passing_.value_or(why);
  failed_ = explained{describe(why) + (shape() ? " (at offset " + std::to_string(*offset) + ")" : "")};
}

void file_reader::watch() {
  if (auto unneeded = joiner_.take_unneeded(); !unneeded.empty() && control_.cancel)
    control_.cancel(std::move(unneeded));
  if (failed_ || !control_.when_late || !joiner_.minds_delay() || std::exchange(is_timed_, true))
    return;
  control_.when_late([weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->is_timed_ = false;
      self->joiner_.note_delay();
      self->go_on(false);
    }
  });
}

/// Gives the reader what is there, and requests what is needed next.
void file_reader::go_on(bool has_waited) {
  const auto user = waiting();
  if (const auto restored = joiner_.restore(); !restored && !failed_)
    failed_ = explained{describe(restored.error())};
  const auto content = *user ? joiner_.take() : bytes{};
  const bool has_piece = !content.empty() || joiner_.done();
  const auto take = has_piece || failed_ ? std::exchange(*user, nullptr) : nullptr;
  if (!content.empty() && open_ == 0)
    passing_.reset();
  if (has_waited)
    ahead_ = std::min(ahead_ + content.size() / chunk_size, ahead_max);
  const auto wanted = failed_ ? std::vector<digest>{} : joiner_.next(ahead_);
  open_ += wanted.size();
  if (!wanted.empty())
    from_(wanted, [weak = weak_from_this(), user, wanted = std::make_shared<std::vector<digest>>(wanted)](
                    std::size_t place, const found_chunk& chunk) {
      if (const auto self = weak.lock())
        self->came((*wanted)[place], chunk);
    });
  watch();
  if (take)
    has_piece ? take(std::string{as_text(content)}) : take(unexpected(*failed_));
}

} // namespace troupe::chunks
