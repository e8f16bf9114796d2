// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders.
#include "actors/chunks/chunks_interface.hpp"
#include "actors/chunks/file_reader.hpp"
#include "actors/runtime/upload.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>

namespace troupe::chunks {
namespace {

constexpr std::chrono::seconds file_find_limit{8}; // HTTP requests must be answered within 10 s
constexpr std::chrono::seconds file_chunk_limit{10};
constexpr std::chrono::seconds file_state_limit{5};
constexpr std::size_t upload_job_chunks = 1'024; // 4 MiB
constexpr std::size_t upload_jobs_max = 2;       // that wait, for each upload
constexpr const char* without_chunks = "this node runs without chunks";
constexpr const char* used_up = "the space for chunks is used up (free some with `troupe rm ADDRESS` for a "
                                "file that was put or pinned here, or raise chunks.quota_mb; without --data "
                                "it is at most 1 GiB)";

unexpected<chunk_problem> store_problem(store::store_errc why) {
  if (why == store::store_errc::quota_exceeded)
    return unexpected(chunk_problem{507, used_up});
  return unexpected(chunk_problem{why == store::store_errc::no_space ? 507u : 500u, store::describe(why)});
}

/// Whether the file is still to be pinned.
expected<void, chunk_problem> pin_outcome(const expected<bool, store::store_errc>& how) {
  if (!how)
    return store_problem(how.error());
  if (!*how)
    return unexpected(
      chunk_problem{409, "the file was unpinned before all of it was here: pin it again if you need it"});
  return {};
}

struct stored_file {
  digest address;
  std::uint64_t size;   ///< bytes
  std::uint64_t chunks; ///< on all levels; those that occur several times count as often
};

/// Cuts a file into chunks and stores them.
class file_upload final : public upload<chunk_store, stored_file, chunk_problem> {
public:
  /// `pinned_by`: the file, if its chunks are to be pinned, too.
  file_upload(const running& to, std::shared_ptr<http_body> from, std::optional<digest> pinned_by,
              std::function<void(outcome)> done)
    : upload([store = to.store](job what) { post(store, store_job{std::move(what)}); }, std::move(from),
             upload_jobs_max, std::move(done)),
      pinned_by_(pinned_by) {}

  /// The body begins with this batch of the file that pins the chunks. All before are pinned.
  void read_from(std::uint64_t batch, const chunk_source& chunks) {
    if (batch == 0)
      return read();
    size_ = batch * batch_bytes;
    chunks_ = chunks_before(batch);
    skip(chunks, *pinned_by_, size_);
  }

private:
  using contents = std::vector<std::pair<digest, bytes>>;

  /// Gets the intermediate chunks above the first batch, which have the addresses of those before it.
  void skip(const chunk_source& chunks, const digest& next, std::uint64_t offset) {
    const auto came = [this, all = shared_from_this(), chunks,
                       offset](const expected<bytes, explained>& chunk) {
      if (!chunk)
        return end(unexpected(chunk_problem{400, chunk.error().text}));
      const auto span = checked_span(*chunk);
      if (!span || *span <= offset)
        return end(unexpected(chunk_problem{400, describe(span ? tree_errc::beyond_end : span.error())}));
      auto rest = offset;
      const auto below = splitter_.skip(rest, *chunk);
      below ? skip(chunks, *below, rest) : read();
    };
    chunks.get(next, file_chunk_limit, came);
  }

  void take(byte_view piece) override {
    size_ += piece.size();
    if (!piece.empty())
      return splitter_.add(piece);
    const auto address = splitter_.finish();
    store_next();
    run([this, made = stored_file{address, size_, chunks_}](chunk_store& in) {
      if (pinned_by_)
        if (const auto done = pin_outcome(in.end_pin(*pinned_by_, made.chunks)); !done)
          return end(unexpected(done.error()));
      const auto kept =
        pinned_by_ ? in.sync() : in.keep_uploaded(made.address).and_then([&] { return in.sync(); });
      kept ? end(made) : end(store_problem(kept.error()));
    });
  }

  void add(const digest& address, bytes chunk) {
    ++chunks_;
    next_.emplace_back(address, std::move(chunk));
    if (next_.size() == upload_job_chunks)
      store_next();
  }

  void store_next() {
    const auto first = chunks_ - next_.size();
    run([this, first, some = std::make_shared<const contents>(std::exchange(next_, {}))](chunk_store& in) {
      if (const auto done = store(first, *some, in); !done)
        end(unexpected(done.error()));
    });
  }

  /// `first`: how many chunks of the file are before these.
  expected<void, chunk_problem> store(std::uint64_t first, const contents& some, chunk_store& in) const {
    std::vector<digest> addresses;
    std::vector<chunk_store::item> items;
    for (const auto& [address, chunk] : some) {
      addresses.push_back(address);
      items.push_back({address, chunk});
    }
    const auto known = in.has(addresses);
    if (!known)
      return store_problem(known.error());
    // If the store is full, put() deletes chunks, even if it has nothing to add.
    if (std::ranges::find(*known, false) != known->end())
      if (const auto added = in.put(items); !added) {
        if (pinned_by_ && added.error() == store::store_errc::quota_exceeded)
          (void)in.give_up_pin(*pinned_by_); // if this fails, too, the file stays in the list
        return store_problem(added.error());
      }
    return pinned_by_ ? pin_outcome(in.pin(*pinned_by_, first, addresses)) : expected<void, chunk_problem>{};
  }

  const std::optional<digest> pinned_by_;
  std::uint64_t size_ = 0;
  std::uint64_t chunks_ = 0;
  contents next_;
  file_splitter splitter_{[this](const digest& address, bytes chunk) { add(address, std::move(chunk)); }};
};

/// For the user of a light node whose file no full one has taken.
chunk_problem not_taken(handover::outcome why) {
  using outcome = handover::outcome;
  const std::string before = "no full node has taken the file: ";
  switch (why) {
  case outcome::no_room:
    return {507, before + "those that are connected have no room for it (connect to one with more space)"};
  case outcome::refused:
    return {503, before + "those that are connected take no files (connect to others)"};
  case outcome::alone:
    return {503, before + "none is connected (check the connections of this light node)"};
  case outcome::too_many:
    return {503, before + "too many others are being stored (try again later)"};
  case outcome::no_answer:
  case outcome::safe:
    break;
  }
  return {503, before + "those that are connected are busy, or do not answer (try again later)"};
}

/// Answers when a full node has the file. If this node is one, that is at once.
void hand_over(const upstream_handle& to, const stored_file& what, const files::answer<digest>& done) {
  using answer = sure_answer<expected<digest, chunk_problem>>;
  const auto sure = std::make_shared<answer>(done, unexpected(chunk_problem{503, job_was_lost}));
  post(to, file_stored{what.address, what.size, [sure, file = what.address](handover::outcome how) {
                         if (how == handover::outcome::safe)
                           return sure->end(file);
                         sure->end(unexpected(not_taken(how)));
                       }});
}

std::atomic<std::uint64_t> last_reader{0};

/// The content of a file. It comes as a stream if this is a light node and a full one can send it, and
/// otherwise chunk by chunk.
class file_content final : public http_body, public std::enable_shared_from_this<file_content> {
public:
  file_content(downloads_handle streams, file_reader::source chunks, const digest& file, std::uint64_t first,
               std::uint64_t end)
    : streams_(std::move(streams)), chunks_(std::move(chunks)), rest_{++last_reader, file, first, end} {}
  ~file_content() override {
    if (!reader_)
      post(streams_, downloads_input{downloads::leave{rest_.reader}});
  }

  void next(taker take) override {
    if (reader_)
      return reader_->next(std::move(take));
    using piece = expected<std::string, explained>;
    const auto came = [weak = weak_from_this(), take = std::move(take)](piece content) {
      const auto self = weak.lock();
      if (!self)
        return;
      if (content) {
        self->rest_.first += content->size();
        return take(std::move(content));
      }
      self->reader_ = std::make_shared<file_reader>(self->chunks_, self->rest_.file, self->rest_.first);
      self->reader_->next(take);
    };
    const auto sure = std::make_shared<sure_answer<piece>>(came, unexpected(explained{job_was_lost}));
    post(streams_, read_more{rest_, [sure](piece content) { sure->end(std::move(content)); }});
  }

private:
  const downloads_handle streams_;
  const file_reader::source chunks_;
  downloads::want rest_;                // nobody calls while a piece is on its way, so it needs no mutex
  std::shared_ptr<file_reader> reader_; // null: the file comes as a stream
};

template <class T>
void ask_chunk_store(const store_handle& at, files::answer<T> done,
                     std::function<expected<T, store::store_errc>(chunk_store&)> what) {
  if (!at)
    return done(unexpected(chunk_problem{503, without_chunks}));
  using answer = sure_answer<expected<T, chunk_problem>>;
  const auto sure = std::make_shared<answer>(std::move(done), unexpected(chunk_problem{503, job_was_lost}));
  post(at, store_job{[sure, what = std::move(what)](chunk_store& in) {
         auto made = what(in);
         sure->end(made ? expected<T, chunk_problem>{std::move(*made)} : store_problem(made.error()));
       }});
}

} // namespace

files::files(const service_host& on) : files(on.links(), {}) {
  if (const auto* handles = on.handles_of("chunks"))
    parts_ = std::any_cast<const running&>(*handles);
}

void files::put(std::shared_ptr<http_body> content, answer<digest> done) const {
  if (!parts_.store)
    return done(unexpected(chunk_problem{503, without_chunks}));
  const auto stored = [upstream = parts_.upstream, done = std::move(done)](const file_upload::outcome& how) {
    how ? hand_over(upstream, *how, done) : done(unexpected(how.error()));
  };
  std::make_shared<file_upload>(parts_, std::move(content), std::nullopt, stored)->read();
}

void files::find(const digest& file, answer<std::uint64_t> done) const {
  if (!parts_.store)
    return done(unexpected(chunk_problem{503, without_chunks}));
  parts_.source.get(file, file_find_limit, [done = std::move(done)](const expected<bytes, explained>& root) {
    if (!root)
      return done(unexpected(chunk_problem{
        404, fmt::format("no file was found: {} (check its address, and whether the node is connected)",
                         root.error().text)}));
    const auto size = checked_span(*root);
    if (!size)
      return done(unexpected(chunk_problem{404, "this is the address of a chunk that is no file"}));
    done(*size);
  });
}

std::shared_ptr<http_body> files::read(const digest& file, std::uint64_t first, std::uint64_t size) const {
  const auto get = [is_running = bool{parts_.store}, from = parts_.source](const digest& chunk,
                                                                           chunk_answer done) {
    is_running ? from.get(chunk, file_chunk_limit, std::move(done))
               : done(unexpected(explained{without_chunks}));
  };
  const auto end = first + std::min(size, ~first); // without an overflow
  return std::make_shared<file_content>(parts_.downloads, get, file, first, end);
}

void files::pin(const digest& file, answer<std::uint64_t> done) const {
  const auto listed = [file, done = std::move(done),
                       of = *this](const expected<std::monostate, chunk_problem>& how) {
    how ? of.complete_pin(file, done) : done(unexpected(how.error()));
  };
  ask_chunk_store<std::monostate>(parts_.store, listed, [file](chunk_store& in) {
    return in.begin_pin(file).map([] { return std::monostate{}; });
  });
}

/// Pins the rest of a file: reads it from the last pinned batch on, and stores its chunks as pinned ones.
void files::complete_pin(const digest& file, answer<std::uint64_t> done) const {
  const auto stored = [done](const file_upload::outcome& how) {
    if (how)
      return done(how->chunks);
    const bool is_missing = how.error().status == 400; // the body is the file
    done(unexpected(chunk_problem{is_missing ? 404 : how.error().status, how.error().text}));
  };
  const auto go_on = [of = *this, file, stored,
                      done = std::move(done)](const expected<std::uint64_t, chunk_problem>& pinned) {
    if (!pinned)
      return done(unexpected(pinned.error()));
    auto batch = *pinned / (chunk_branches + 1);
    while (batch > 0 && chunks_before(batch) > *pinned)
      --batch;
    batch -= std::min<std::uint64_t>(batch, 1); // so that something is left to read
    std::make_shared<file_upload>(of.parts_, of.read(file, batch * batch_bytes), file, stored)
      ->read_from(batch, of.parts_.source);
  };
  ask_chunk_store<std::uint64_t>(parts_.store, go_on,
                                 [file](chunk_store& in) { return in.pinned_chunks(file); });
}

void files::unpin(const digest& file, answer<std::monostate> done) const {
  ask_chunk_store<std::monostate>(parts_.store, std::move(done), [file](chunk_store& in) {
    return in.unpin(file).map([] { return std::monostate{}; });
  });
}

void files::remove(const digest& file, answer<std::monostate> done) const {
  const auto told = [done = std::move(done)](const expected<bool, chunk_problem>& was_kept) {
    if (!was_kept)
      return done(unexpected(was_kept.error()));
    if (!*was_kept)
      return done(unexpected(
        chunk_problem{404, "this node does not keep the file (ask the node that it was put or pinned on)"}));
    done(std::monostate{});
  };
  ask_chunk_store<bool>(parts_.store, told, [file](chunk_store& in) { return in.let_go(file); });
}

void files::status(answer<store_state> done) const {
  ask_chunk_store<store_state>(parts_.store, std::move(done), [](chunk_store& in) {
    return store_state{in.size(), in.used(), in.quota(), in.deleted(), in.only_here(), in.pinned()};
  });
}

void files::streams(answer<sync_state> done) const {
  if (!parts_.downstream)
    return done(unexpected(chunk_problem{503, without_chunks}));
  request_from<sync_state>(
    links_.caller, parts_.downstream, file_state_limit, get_sync_state{},
    [done](const sync_state& now) { done(now); },
    [done](const std::string& why) {
      done(unexpected(chunk_problem{503, why}));
    });
}

} // namespace troupe::chunks
