// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders. Readers and the callbacks of users run on the node's caller, and files are cut on
// the actor `uploads`. So neither of them can stop the store.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/store/facade_interface.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

constexpr std::chrono::seconds file_find_limit{8}; // HTTP requests must be answered within 10 s
constexpr std::chrono::seconds file_chunk_limit{10};
// A read waits for the order that the store has begun, so orders are small. The store makes a group for each
// bin in an order. To keep these few, an upload collects the chunks of each bin apart. A pin cannot do that,
// as it stores them in the order of the file.
constexpr std::size_t upload_order_chunks = 32;
constexpr std::size_t pin_order_chunks = 256;

using store::admit;
using store::ask_for_user;

struct stored_file {
  digest address;
  std::uint64_t size;   ///< bytes
  std::uint64_t chunks; ///< on all levels; those that occur several times count as often
};

/// Cuts a file into chunks and stores them.
class file_upload final : public store::upload<store_actor::address, stored_file, chunk_problem> {
public:
  /// `pinned`: the file, if its chunks are to be pinned. Then the body begins with the batch `first_batch`.
  file_upload(const service_pointer& service, std::shared_ptr<http_body> body,
              std::function<void(outcome)> done, std::optional<digest> pinned = {},
              std::uint64_t first_batch = 0)
    : upload(service->store, service->uploads, std::move(body), {service->links.caller, std::move(done)}),
      service_(service), source_(service->source(service->uploads, file_chunk_limit)), pinned_(pinned),
      size_(first_batch * batch_bytes), chunks_(chunks_before(first_batch)) {}

private:
  using waiting_chunks = std::vector<std::pair<digest, bytes>>;

  void begin() override {
    if (pinned_)
      return size_ > 0 ? skip(*pinned_, size_) : read();
    order_with_room<&chunk_store::begin_upload>(
      {ticket_, store::writer::owner, body_->known_size().value_or(0)}, [this](auto) { read(); });
  }
  /// Like order(). If the store has to delete chunks that peers count on, it repeats the order during a
  /// withdrawal.
  template <auto Method>
  void order_with_room(store::arguments_of<Method> arguments,
                       std::function<void(store::result_of<Method>)> then) {
    const auto repeat = [=, this, self = shared_from_this()](expected<withdrawal, chunk_problem> lasts) {
      if (!ticket_)
        return;
      lasts ? order<Method>(arguments, [lasts, then](auto result) { then(result); })
            : end(unexpected(lasts.error()));
    };
    store::ask<Method>(service_->store, arguments, service_->uploads, [=, this](auto result) {
      if (!ticket_)
        return;
      if (!result && result.error() == store::store_errc::relied_on)
        return post(service_->streams, want_withdrawal{{service_->uploads, repeat}});
      result ? then(result) : end(unexpected(chunk_problem::of(result.error())));
    });
  }
  chunk_problem unreadable(explained why) const override {
    const auto* const file = dynamic_cast<const fetched_body*>(body_.get());
    return {!pinned_ ? 400u : file && file->is_worth_retrying() ? 503u : 404u, std::move(why.text)};
  }
  bool lacks_size() const override { return !pinned_ && upload::lacks_size(); }

  /// Gets the intermediate chunks above the first batch, which have the addresses of those before it.
  void skip(const digest& address, std::uint64_t offset) {
    source_({address}, [this, self = shared_from_this(), offset](std::size_t, const found_chunk& chunk) {
      if (!chunk)
        return end(unexpected(chunk_problem{can_pass(chunk.error()) ? 503u : 404u, describe(chunk.error())}));
      const auto span = checked_span(*chunk);
      if (!span || *span <= offset)
        return end(unexpected(unreadable({describe(span ? tree_errc::beyond_end : span.error())})));
      auto rest = offset;
      const auto below = splitter_.skip(rest, *chunk);
      below ? skip(*below, rest) : read();
    });
  }

  void take(byte_view piece) override {
    size_ += piece.size();
    if (!piece.empty())
      return splitter_.add(piece);
    const auto address = splitter_.finish();
    waiting_chunks rest;
    for (auto& bin : waiting_)
      std::ranges::move(bin, std::back_inserter(rest));
    send_to_store(std::move(rest));
    const stored_file file{address, size_, chunks_};
    if (pinned_)
      order_with_room<&chunk_store::end_pin>(
        {*pinned_, chunks_}, [this, file](auto is_pinned) { *is_pinned ? end(file) : was_unpinned(); });
    else
      order_with_room<&chunk_store::finish_upload>({ticket_, address}, [this, file](auto) { end(file); });
  }
  void add(const digest& address, bytes chunk) {
    auto& bin = waiting_[pinned_ ? 0 : std::min(overlay::proximity(self_, address), bin_count - 1)];
    bin.emplace_back(address, std::move(chunk));
    if (bin.size() == (pinned_ ? pin_order_chunks : upload_order_chunks))
      send_to_store(std::exchange(bin, {}));
  }
  void send_to_store(waiting_chunks chunks) {
    const auto owner = std::make_shared<waiting_chunks>(std::move(chunks));
    chunk_batch batch{{}, owner};
    for (const auto& [address, content] : *owner)
      batch.chunks.push_back({address, content});
    const auto first = std::exchange(chunks_, chunks_ + owner->size());
    if (pinned_)
      order<&chunk_store::pin>({ticket_, *pinned_, first, std::move(batch)},
                               [this](auto is_pinned) { *is_pinned ? void() : was_unpinned(); });
    else
      order<&chunk_store::add_to_upload>({ticket_, std::move(batch)});
  }
  void was_unpinned() {
    end(unexpected(
      chunk_problem{409, "the file was unpinned before all of it was here: pin it again if you need it"}));
  }

  const service_pointer service_;
  const chunk_source source_;
  const std::optional<digest> pinned_;
  const digest self_ = overlay::address_of(service_->links.self).value_or(digest{});
  std::uint64_t size_;
  std::uint64_t chunks_; // that were sent to the store
  std::array<waiting_chunks, bin_count> waiting_;
  file_splitter splitter_{[this](const digest& address, bytes chunk) { add(address, std::move(chunk)); }};
};

std::atomic<std::uint64_t> last_reader{0};

/// The content of a file. It comes as a stream if this is a light node and a full one can send it, and
/// otherwise chunk by chunk.
class file_content final : public fetched_body, public std::enable_shared_from_this<file_content> {
public:
  file_content(service_pointer service, const digest& file, std::uint64_t first, std::uint64_t end,
               bool is_probe = false)
    : service_(std::move(service)), rest_{++last_reader, file, first, end} {
    const auto from_peers = [others = service_, reader = rest_.reader](const auto& chunks, const auto& each) {
      for (std::size_t place = 0; place < chunks.size(); ++place)
        post(others->retrieval, want_chunk{chunks[place],
                                           file_chunk_limit,
                                           reader,
                                           {others->links.caller, std::bind_front(each, place)},
                                           true});
    };
    if (is_probe)
      reader_ = std::make_shared<file_reader>(from_peers, file, first, end);
  }
  ~file_content() override {
    if (service_)
      reader_ ? post(service_->retrieval, retrieval::leave{rest_.reader})
              : post(service_->downloads, downloads::leave{rest_.reader});
  }

  void next(taker user) override {
    if (!service_)
      return user(unexpected(explained{running::absent}));
    const auto came = [weak = weak_from_this(),
                       take = guarded(service_->links.context, std::move(user))](piece content) {
      if (const auto self = weak.lock())
        self->pass_on(std::move(content), take);
    };
    const reply_promise<piece> streamed{service_->links.caller, came};
    reader_ ? streamed(unexpected(explained{})) : post(service_->downloads, read_more{rest_, streamed});
  }
  bool is_worth_retrying() const override { return reader_ && reader_->is_worth_retrying(); }

private:
  using piece = expected<std::string, explained>;

  /// After an error of the stream, reads the rest chunk by chunk.
  void pass_on(piece streamed, const taker& take) {
    if (streamed) {
      rest_.first += streamed->size();
      return take(std::move(streamed));
    }
    if (!reader_)
      reader_ = std::make_shared<file_reader>(
        service_->source(service_->links.caller, file_chunk_limit, rest_.reader), rest_.file, rest_.first,
        rest_.end);
    reader_->next(take);
  }

  const service_pointer service_;
  downloads::want rest_;                // nobody calls while a piece is on its way, so it needs no mutex
  std::shared_ptr<file_reader> reader_; // null: the file comes as a stream
};

/// `found`: the copies of the file with the numbers in `wanted`, once they were waited for. The numbers are
/// then read again, as the file may have been put again, removed or damaged meanwhile.
void await_numbers(const service_pointer& service, want_copies wanted, std::optional<std::size_t> found,
                   const files::answer<std::size_t>& done) {
  store::ask<&chunk_store::last_numbers>(
    service->store, {wanted.address}, service->links.caller, [=](const auto& last) {
      if (!last)
        return done(
          unexpected(last.error() == store::store_errc::record_damaged
                       ? chunk_problem{500, "a chunk of the file is damaged on the disk: put it again"}
                       : chunk_problem::of(last.error())));
      if (found && *last == wanted.last)
        return done(*found);
      auto next = wanted;
      next.last = *last;
      auto order = next;
      order.done = {service->links.caller, [=](const auto& copies) {
                      copies ? await_numbers(service, next, *copies, done) : done(copies);
                    }};
      post(service->streams, std::move(order));
    });
}

} // namespace

chunk_problem chunk_problem::of(store::store_errc why) {
  using enum store::store_errc;
  if (why == quota_exceeded)
    return {507, "the space for chunks is used up, or too small for the file (free some with `troupe rm "
                 "ADDRESS` or `troupe gc`, or raise chunks.quota_mb; without --data it is at most 1 GiB. "
                 "Chunks of others only give way once two connected peers have them)"};
  return {why == no_space ? 507u : why == restarted || why == relied_on ? 503u : 500u, describe(why)};
}

chunk_source running::source(const asker& by, duration within, std::uint64_t reader) const {
  return [=, here = store, others = retrieval, known = filter](const std::vector<digest>& chunks,
                                                               const auto& each) {
    const auto ask_others = [=](std::size_t place, const digest& chunk) {
      post(others, want_chunk{chunk, within, reader, {by, std::bind_front(each, place)}});
    };
    std::vector<std::size_t> places;
    std::vector<digest> stored;
    for (std::size_t place = 0; place < chunks.size(); ++place)
      if (known->may_have(chunks[place])) {
        places.push_back(place);
        stored.push_back(chunks[place]);
      } else {
        ask_others(place, chunks[place]); // without waiting for the disk
      }
    const auto were_read = [=](auto found) { // if the disk has failed, others may have them
      for (std::size_t i = 0; i < places.size(); ++i)
        found && !(*found)[i].empty() ? each(places[i], std::move((*found)[i]))
                                      : ask_others(places[i], stored[i]);
    };
    if (!stored.empty()) // somebody waits for this, and nobody for the many orders of streams
      store::ask<&chunk_store::read>(here, {stored}, by, were_read, true);
  };
}

files::files(const service_host& on) {
  if (const auto* handles = on.handles_of("chunks"))
    service_ = std::any_cast<service_pointer>(*handles);
}

void files::put(std::shared_ptr<http_body> content, answer<digest> done) const {
  if (!admit(service_, done))
    return;
  const auto stored = [service = service_, done](const file_upload::outcome& file) {
    file ? post(service->streams, want_copies{file->address,
                                              file->size,
                                              {},
                                              {},
                                              {service->links.caller,
                                               [done, file](const auto& copies) {
                                                 done(copies.map([&](auto) { return file->address; }));
                                               }}})
         : done(unexpected(file.error()));
  };
  std::make_shared<file_upload>(service_, std::move(content), stored)->start();
}

void files::await_copies(const digest& file, std::size_t copies, answer<std::size_t> done) const {
  if (!admit(service_, done))
    return;
  find(file, [service = service_, file, copies, done](const expected<std::uint64_t, chunk_problem>& size) {
    size ? await_numbers(service, {file, *size, copies}, std::nullopt, done) : done(unexpected(size.error()));
  });
}

void files::find(const digest& file, answer<std::uint64_t> done) const {
  if (!admit(service_, done))
    return;
  service_->source(service_->links.caller,
                   file_find_limit)({file}, [done](std::size_t, const found_chunk& root) {
    if (!root && root.error() != fetch_errc::not_found)
      return done(unexpected(chunk_problem{503, describe(root.error())}));
    if (!root)
      return done(unexpected(chunk_problem{
        404, fmt::format("no file was found: {} (check its address, and whether the node is connected)",
                         describe(root.error()))}));
    done(checked_span(*root).map_error(
      [](auto) { return chunk_problem{404, "this is the address of a chunk that is no file"}; }));
  });
}

std::shared_ptr<http_body> files::read(const digest& file, std::uint64_t first, std::uint64_t size) const {
  return std::make_shared<file_content>(service_, file, first,
                                        first + std::min(size, ~first)); // without an overflow
}

/// Reads the file from the last pinned batch on, and stores its chunks as pinned ones.
void files::pin(const digest& file, bool only_if_listed, answer<std::uint64_t> done) const {
  ask_for_user<&chunk_store::begin_pin>(
    service_, {file, only_if_listed}, std::move(done), [of = *this, file](const auto& user, auto pinned) {
      auto batch = *pinned / (chunk_branches + 1);
      while (batch > 0 && chunks_before(batch) > *pinned)
        --batch;
      batch -= std::min<std::uint64_t>(batch, 1); // so that something is left to read
      const auto stored = [user](const file_upload::outcome& how) {
        user(how.map([](const stored_file& all) { return all.chunks; }));
      };
      std::make_shared<file_upload>(of.service_, of.read(file, batch * batch_bytes), stored, file, batch)
        ->start();
    });
}

void files::unpin(const digest& file, answer<std::monostate> done) const {
  ask_for_user<&chunk_store::unpin>(service_, {file}, std::move(done));
}

void files::remove(const digest& file, answer<std::monostate> done) const {
  ask_for_user<&chunk_store::remove>(
    service_, {file}, std::move(done), [service = service_](const auto& user, auto was_kept) {
      // The user does not wait for this. If it fails, the store tries again, and logs why.
      store::free_space<&chunk_store::free_space>(service, false, answer<int>{[](const auto&) {}}, 0);
      *was_kept ? user(std::monostate{})
                : user(unexpected(chunk_problem{
                    404, "this node does not keep the file (ask the node that it was put or pinned on)"}));
    });
}

void files::status(answer<store_state> done) const {
  ask_for_user<&chunk_store::status>(service_, {}, std::move(done));
}

void files::list(const std::optional<digest>& only, answer<std::vector<kept_file>> done) const {
  ask_for_user<&chunk_store::kept_files>(service_, {only}, std::move(done));
}

void files::collect_garbage(bool all, answer<std::uint64_t> done) const {
  ask_for_user<&chunk_store::collect_garbage>(
    service_, {all}, std::move(done), [service = service_](const auto& user, auto freed) {
      store::free_space<&chunk_store::free_space>(service, true, user, *freed);
    });
}

void files::check(std::function<bool(const store::check_report&)> goes_on,
                  answer<store::check_report> done) const {
  if (admit(service_, done))
    store::check_store<&chunk_store::check_some>(service_, {}, std::move(goes_on), done);
}

std::shared_ptr<http_body> files::read_from_peers(const digest& file) const {
  return std::make_shared<file_content>(service_, file, 0, ~std::uint64_t{0}, true);
}

void files::streams(answer<sync_state> done) const {
  if (admit(service_, done))
    post(service_->streams, get_sync_state{{service_->links.caller, done}});
}

} // namespace troupe::chunks
