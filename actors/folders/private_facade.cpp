// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/private_interface.hpp"
#include "messages/types/fetched_body.hpp"

#include <atomic>

namespace troupe::folders {
namespace {

using body_piece = expected<std::string, explained>;

/// Gives `needs_more` one piece after the other, until it returns false. A body that answers at once does not
/// make the stack grow.
void read_while(const std::shared_ptr<http_body>& from,
                const std::function<bool(const body_piece&)>& needs_more) {
  for (bool goes_on = true; goes_on;) {
    const auto is_second = std::make_shared<std::atomic<bool>>(); // Whoever comes second asks again.
    from->next([from, needs_more, is_second](const body_piece& piece) {
      if (needs_more(piece) && is_second->exchange(true))
        read_while(from, needs_more);
    });
    goes_on = is_second->exchange(true);
  }
}

class sealed_body final : public http_body, public std::enable_shared_from_this<sealed_body> {
public:
  sealed_body(std::shared_ptr<http_body> content, std::shared_ptr<private_writer> writer)
    : content_(std::move(content)), writer_(std::move(writer)) {}

  void next(taker take) override {
    if (writer_->has_ended())
      return take("");
    read_while(content_, [self = shared_from_this(), take = std::move(take)](const body_piece& plain) {
      auto sealed = plain.and_then([&](const std::string& piece) { return self->writer_->write(piece); });
      if (sealed && sealed->empty())
        return true;
      take(std::move(sealed));
      return false;
    });
  }

private:
  std::shared_ptr<http_body> content_;
  std::shared_ptr<private_writer> writer_;
};

class opened_body final : public fetched_body, public std::enable_shared_from_this<opened_body> {
public:
  opened_body(std::shared_ptr<http_body> sealed, segment_opener opener)
    : sealed_(std::move(sealed)), opener_(std::move(opener)) {}

  void next(taker take) override {
    if (opener_.is_complete())
      return take("");
    read_while(sealed_, [self = shared_from_this(), take = std::move(take)](const body_piece& sealed) {
      const auto plain = sealed.and_then([&](const std::string& piece) {
        return piece.empty() ? unexpected(explained{"the file ends too early"}) : self->opener_.add(piece);
      });
      if (plain && plain->empty())
        return true;
      take(plain.map([](std::string_view piece) { return std::string{piece}; }));
      return false;
    });
  }
  bool is_worth_retrying() const override {
    const auto* const fetched = dynamic_cast<const fetched_body*>(sealed_.get());
    return fetched != nullptr && fetched->is_worth_retrying();
  }

private:
  std::shared_ptr<http_body> sealed_;
  segment_opener opener_;
};

private_reader reader_of(const tree& in, const place& stored, const shared_key& key) {
  const file_source source{stored.root.store,
                           [in, stored](const digest&, std::uint64_t first, std::uint64_t size) {
                             return in.read(stored, first, size);
                           },
                           nullptr};
  return {key, stored.found.size, [source, stored](const byte_range& range, const auto& done) {
            const auto reader = std::make_shared<entry_reader>(source, stored.found, range.first, range.size);
            reader->fill(range.size, [reader, done] { done(*reader->result()); });
          }};
}

} // namespace

void private_files::store(std::shared_ptr<http_body> content, const std::shared_ptr<private_writer>& writer,
                          const put_options& options, answer<private_address> done) const {
  const auto body = std::make_shared<sealed_body>(std::move(content), writer);
  const auto tell = [done = std::move(done), key = writer->key(), where = options.store](const auto& hash) {
    if (!hash)
      return done(unexpected(folder_problem{hash.error().status, hash.error().text}));
    done(private_address{{where, *hash}, key});
  };
  if (options.store == store_kind::overlay)
    tree_.overlay().put_with(body, {options.parity, false, options.version_of},
                             chunks::files::answer<digest>{tell});
  else if (options.parity > 0 || !options.version_of.empty())
    tell(expected<digest, folder_problem>{
      unexpected(folder_problem{400, "only the overlay has parity and versions"})});
  else
    tree_.block_store().put(body, "", "", blocks::files::answer<blocks::content_id>{[tell](const auto& id) {
                              tell(id.map(&blocks::content_id::hash));
                            }});
}

void private_files::put(std::shared_ptr<http_body> content, std::string_view name, const put_options& options,
                        answer<private_address> done) const {
  store(std::move(content), std::make_shared<private_writer>(entry_kind::file, name), options,
        std::move(done));
}

void private_files::put_folder(std::shared_ptr<http_body> pack, const put_options& options,
                               answer<private_address> done) const {
  store(std::move(pack), std::make_shared<private_writer>(entry_kind::folder, ""), options, std::move(done));
}

void private_files::resolve(const private_address& address, const answer<private_place>& done) const {
  const auto open = [in = tree_, address, done](const expected<place, folder_problem>& stored) {
    if (!stored)
      return done(unexpected(stored.error()));
    const auto reader = reader_of(in, *stored, address.key);
    reader.resolve(
      address.path, [stored, reader, done](const expected<private_entry, folder_problem>& found) {
        done(found.map([&](const private_entry& one) { return private_place{one, *stored, reader}; }));
      });
  };
  tree_.resolve(address.stored.text(), answer<place>{open});
}

void private_files::list(const private_place& folder, const answer<std::vector<private_entry>>& done) {
  folder.reader.list(folder.found, done);
}

std::shared_ptr<http_body> private_files::read(const private_place& at, std::uint64_t first,
                                               std::uint64_t size) const {
  const auto whole = at.found.is_folder() ? at.found.pack : at.found.own;
  if (first >= whole.size || size == 0)
    return whole_body("");
  auto opener = at.reader.opener({whole.first + first, std::min(size, whole.size - first)});
  auto sealed = tree_.read(at.stored, opener.needs().first, opener.needs().size);
  return std::make_shared<opened_body>(std::move(sealed), std::move(opener));
}

} // namespace troupe::folders
