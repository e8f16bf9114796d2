// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/files/entry_reader.hpp"

#include "messages/types/fetched_body.hpp"

namespace troupe::folders {
namespace {

unexpected<folder_problem> unreadable(const http_body& body, const explained& why) {
  const auto* const fetched = dynamic_cast<const fetched_body*>(&body);
  if (fetched != nullptr && fetched->needs_payment())
    return unexpected(folder_problem{402, why.text});
  return unexpected(
    folder_problem{fetched != nullptr && fetched->is_worth_retrying() ? 503U : 404U, why.text});
}

} // namespace

entry_reader::entry_reader(const file_source& from, const entry& file, std::uint64_t first,
                           std::uint64_t needed)
  // One more byte shows a file that is longer.
  : body_(from.open(file.hash, first, std::min(needed, file.size - first) + 1)), left_(file.size - first) {}

void entry_reader::fill(std::size_t size_min, std::function<void()> done) {
  is_filling_ = true;
  content_ = std::string{};
  read(size_min, std::move(done));
}

void entry_reader::read(std::size_t size_min, std::function<void()> done) {
  const auto body = body_;
  body->next(
    [this, weak = weak_from_this(), size_min, done = std::move(done)](expected<std::string, explained> more) {
      const auto self = weak.lock();
      if (!self)
        return;
      if (!more) {
        content_ = unreadable(*body_, more.error());
      } else if (more->size() > left_ || (more->empty() && left_ > 0)) {
        content_ = unexpected(folder_problem{422, "the file has another size than its folder says"});
      } else if (!more->empty()) {
        left_ -= more->size();
        content_->empty() ? content_->swap(*more) : static_cast<void>(content_->append(*more));
        if (left_ == 0 || content_->size() < size_min)
          return read(size_min, done);
      }
      if (left_ == 0)
        body_ = nullptr;
      is_filling_ = false;
      done();
    });
}

void sniff_folder(const file_source& from, const digest& file, std::uint64_t size,
                  const std::function<void(expected<bool, folder_problem>)>& done) {
  if (size < listing_head.size() || size > listing_size_max)
    return done(false);
  const auto body = from.open(file, 0, listing_head.size());
  body->next([body, done](const expected<std::string, explained>& start) { // a whole chunk or part
    start ? done(start->starts_with(listing_head)) : done(unreadable(*body, start.error()));
  });
}

static void read_more_entries(const file_source& from, const entry& folder, std::size_t count,
                              const std::shared_ptr<listing_part>& all,
                              const std::function<void(expected<listing_part, folder_problem>)>& done) {
  constexpr std::size_t usual_line = 96; // bytes
  constexpr std::size_t lines_at_once = 20'000;
  const auto needed = (std::min(count, lines_at_once) * usual_line) + (2 * listing_line_max);
  const auto reader = std::make_shared<entry_reader>(from, folder, all->next, needed);
  reader->fill(needed, [=] {
    if (!*reader->result())
      return done(unexpected(reader->result()->error()));
    auto part = parse_part(**reader->result(), all->next, folder.size, from.store, count);
    if (part && !all->entries.empty() && !part->entries.empty() &&
        all->entries.back().name >= part->entries.front().name)
      part = misplaced(part->entries.front().name);
    if (!part)
      return done(unexpected(folder_problem{422, part.error().text}));
    all->next = part->next;
    std::ranges::move(part->entries, std::back_inserter(all->entries));
    const auto left = count - part->entries.size();
    left == 0 || all->next == folder.size ? done(std::move(*all))
                                          : read_more_entries(from, folder, left, all, done);
  });
}

void read_listing(const file_source& from, const entry& folder, std::uint64_t first, std::size_t count,
                  const std::function<void(expected<listing_part, folder_problem>)>& done) {
  read_more_entries(from, folder, count, std::make_shared<listing_part>(listing_part{{}, first}), done);
}

} // namespace troupe::folders
