// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders. Readers and the callbacks of users run on the node's caller, and files are cut on
// the actor `uploads`. So neither of them can stop the store.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/files/opened_file_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/files/job_interface.hpp"
#include "messages/codec/hex.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

using store::admit;
using store::ask_for_user;

std::atomic<std::uint64_t> last_reader{0};

/// The content of a file. It comes as a stream if this is a light node and a full one can send it, and
/// otherwise chunk by chunk.
class file_content final : public fetched_body, public std::enable_shared_from_this<file_content> {
public:
  file_content(service_pointer service, const digest& file, std::uint64_t first, std::uint64_t end)
    : service_(std::move(service)), rest_{++last_reader, file, first, end} {}
  ~file_content() override {
    if (service_ && !reader_)
      post(service_->downloads, downloads::leave{rest_.reader});
    else if (reader_ && (reader_.use_count() > 1 || reader_->has_open_requests()))
      post(service_->retrieval, retrieval::leave{rest_.reader});
  }

  chunk_source source(bool is_probe, duration within) const {
    return is_probe ? service_->probe(within, rest_.reader)
                    : service_->source(service_->links.caller, within, rest_.reader);
  }
  /// From now on, it uses no stream.
  const file_reader& read_by_chunks(chunk_source from) {
    request_control control;
    // The root gets more time. Otherwise a short stall makes each small file of a folder ask for 8 copies,
    // which stalls the next ones.
    control.when_late = [service = service_, least = duration{std::chrono::milliseconds{500}}](
                          std::function<void()> then) mutable {
      run_after(service->links.caller, std::max(service->patience.load(), std::exchange(least, {})),
                std::move(then));
    };
    control.cancel = [others = service_->retrieval, reader = rest_.reader](std::vector<digest> chunks) {
      post(others, retrieval::leave{reader, std::move(chunks)});
    };
    reader_ =
      std::make_shared<file_reader>(std::move(from), rest_.file, rest_.first, rest_.end, std::move(control));
    return *reader_;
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
      read_by_chunks(source(false, file_chunk_limit));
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
  store::ask<&chunk_store::describe_upload>(
    service->store, {wanted.address}, service->links.caller, [=](const auto& last) {
      if (!last)
        return done(
          unexpected(last.error() == store::store_errc::record_damaged
                       ? chunk_problem{500, "a chunk of the file is damaged on the disk: put it again"}
                       : chunk_problem::of(last.error())));
      if (found && *last == wanted.upload)
        return done(*found);
      auto next = wanted;
      next.upload = *last;
      const bool was_removed = wanted.upload.claim != no_claim && last->claim == no_claim;
      if (was_removed || (last->chunks == 0 && !wanted.upload.traits.is_plain()))
        return done(
          unexpected(chunk_problem{409, "this node does not keep all of it (put or pin it first)"}));
      auto order = next;
      order.done = {service->links.caller, [=](const auto& copies) {
                      copies ? await_numbers(service, next, *copies, done) : done(copies);
                    }};
      post(service->streams, std::move(order));
    });
}

/// Fetches the latest of the updates that an own or pinned feed lacks, and calls `then` when they are stored.
void repair_feed(const service_pointer& service, const digest& feed, const std::function<void()>& then) {
  const auto& by = service->links.caller;
  const auto fetch_lacking = [=](const store_result<std::vector<std::uint64_t>>& numbers) {
    std::vector<digest> addresses;
    for (const auto number : numbers.value_or(std::vector<std::uint64_t>{}))
      addresses.push_back(address_of_update(feed, number));
    if (addresses.empty())
      return then();
    const auto ended = [then, open = std::make_shared<std::size_t>(addresses.size())](const store_result<>&) {
      if (--*open == 0)
        then();
    };
    service->source(by, file_find_limit)(addresses, [=](std::size_t place, const found_chunk& chunk) {
      const auto owner = std::make_shared<bytes>(chunk.value_or(bytes{}));
      chunk ? store::ask<&chunk_store::put>(service->store,
                                            {chunk_batch{{{addresses[place], *owner}}, owner}}, by, ended)
            : ended({});
    });
  };
  store::ask<&chunk_store::latest_update>(service->store, {feed}, by, [=](const auto& latest) {
    store::ask<&pinned_feeds::lacking>(service->store, {feed, latest.value_or(0) + 1}, by, fetch_lacking);
  });
}

} // namespace

chunk_problem chunk_problem::of(store::store_errc why) {
  using enum store::store_errc;
  if (why == quota_exceeded)
    return {507, "the space for chunks is used up, or too small for the file (free some with `troupe rm "
                 "ADDRESS` or `troupe gc`, or raise chunks.quota_mb; without --data it is at most 1 GiB. "
                 "Files that were put or pinned here never give way, and chunks of others only once two "
                 "connected peers have them)"};
  return {why == no_space ? 507u : why == restarted || why == relied_on ? 503u : 500u, describe(why)};
}

chunk_source running::source(const asker& by, duration within, std::uint64_t reader_id) const {
  struct local_store {
    store_actor::address store;
    store::side_reader reader;
  };
  return [=, here = local_store{store, reader}, others = retrieval,
          known = filter](const std::vector<digest>& chunks, const auto& each) {
    // If the store has restarted in the middle of the read, it may have a chunk that no other node has.
    const auto ask_others = [=](std::size_t place, const digest& chunk, bool may_be_here = false) {
      const auto came = [=](found_chunk found) {
        if (may_be_here && !found && found.error() == fetch_errc::not_found)
          found = unexpected(fetch_errc::restarted);
        each(place, std::move(found));
      };
      post(others, want_chunk{chunk, within, reader_id, {by, came}});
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
        found && !(*found)[i].empty()
          ? each(places[i], std::move((*found)[i]))
          : ask_others(places[i], stored[i], !found && found.error() == store::store_errc::restarted);
    };
    if (!stored.empty()) // somebody waits for this, and nobody for the many orders of streams
      store::ask_reader<&chunk_store::read, read_intact>(here, {stored}, by, were_read);
  };
}

chunk_source running::probe(duration within, std::uint64_t reader_id) const {
  return [=, others = retrieval, by = links.caller](const std::vector<digest>& chunks, const auto& each) {
    for (std::size_t place = 0; place < chunks.size(); ++place)
      post(others, want_chunk{chunks[place], within, reader_id, {by, std::bind_front(each, place)}, true});
  };
}

folders::file_source file_source_of(const service_pointer& service, bool is_probe) {
  const auto open = [service, is_probe](const digest& file, std::uint64_t first, std::uint64_t size) {
    constexpr std::uint64_t streamed_min = 16 * chunk_size; // a stream needs two more round trips
    const auto content = std::make_shared<file_content>(service, file, first, first + std::min(size, ~first));
    if (is_probe || size < streamed_min)
      content->read_by_chunks(content->source(is_probe, file_chunk_limit));
    return content;
  };
  return {folders::store_kind::overlay, open, store::runner(service->links.caller)};
}

static void read_shape(const std::shared_ptr<file_content>& content, chunk_source from,
                       const files::answer<tree_shape>& done) {
  const auto& reader = content->read_by_chunks(std::move(from));
  content->next([content, &reader, done](const expected<std::string, explained>& root) {
    if (root)
      return done(*reader.shape());
    if (reader.cause() == fetch_errc::not_found)
      return done(unexpected(chunk_problem{
        404, fmt::format("no file was found: {} (check its address, and whether the node is connected)",
                         root.error().text)}));
    done(unexpected(reader.cause() || root.error().text == job_was_lost
                      ? chunk_problem{503, root.error().text}
                      : chunk_problem{404, "this is the address of a chunk that is no file"}));
  });
}

void find_shape(const service_pointer& service, const digest& file, bool is_probe,
                const files::answer<tree_shape>& done) {
  const auto content = std::make_shared<file_content>(service, file, 0, 0);
  read_shape(content, content->source(is_probe, file_find_limit), done);
}

void open_file(const service_pointer& service, const digest& file, const files::answer<opened_file>& done) {
  const auto content = std::make_shared<file_content>(service, file, 0, 0);
  const auto root = std::make_shared<bytes>(); // It stays empty if a copy of the root comes first.
  const auto keep_root = [from = content->source(false, file_find_limit), root,
                          file](const std::vector<digest>& chunks, const auto& each) {
    from(chunks, [=](std::size_t place, const found_chunk& chunk) {
      if (chunk && chunks[place] == file)
        *root = *chunk;
      each(place, chunk);
    });
  };
  read_shape(content, keep_root, [=](const expected<tree_shape, chunk_problem>& shape) {
    if (!shape)
      return done(unexpected(shape.error()));
    const auto open = [service, file, whole = shape->is_data() ? *root : bytes{}](std::uint64_t first,
                                                                                  std::uint64_t size) {
      return whole.empty() ? files{service}.read(file, first, size)
                           : whole_body(std::string{as_text(whole).substr(span_size + first, size)});
    };
    done(opened_file{*shape, {shape->size, open}});
  });
}

void await_upload(const service_pointer& service, const want_copies& wanted,
                  const files::answer<std::size_t>& done) {
  await_numbers(service, wanted, std::nullopt, done);
}

files::files(const service_host& on) {
  if (const auto* handles = on.handles_of("chunks"))
    service_ = std::any_cast<service_pointer>(*handles);
}

void files::put_with(std::shared_ptr<http_body> content, put_options options, answer<digest> done) const {
  if (!store::admit_to_keep(service_, done))
    return;
  if (options.parity > parity_max)
    return done(
      unexpected(chunk_problem{400, fmt::format("parity must be a number from 0 to {}", parity_max)}));
  const auto pack = options.is_pack ? std::optional{folders::store_kind::overlay} : std::nullopt;
  store_upload(service_, folders::screened(std::move(content), {pack}), options,
               [service = service_, done](auto file) {
                 if (!file)
                   return done(unexpected(file.error()));
                 const auto given = [done, address = file->address](const auto& copies) {
                   done(copies.map([&](auto) { return address; }));
                 };
                 if (!file->upload.traits.is_plain())
                   return await_upload(service, *file, given);
                 file->done = {service->links.caller, given};
                 post(service->streams, *std::move(file));
               });
}

void files::await_copies(const digest& file, std::size_t copies, answer<std::size_t> done) const {
  if (!admit(service_, done))
    return;
  find_shape(service_, file, false, [service = service_, file, copies, done](const auto& shape) {
    if (!shape)
      return done(unexpected(shape.error()));
    folders::sniff_folder(file_source_of(service), file, shape->size, [=](const auto& is_folder) {
      // If that is not known, only the store can tell which chunks there are.
      const group_traits traits{is_folder.value_or(true), shape->parity > 0};
      ask_for_user<&own_claims::reclaim>(
        service, {file}, done, [=, size = shape->size](const auto& user, auto) {
          await_upload(service, {file, size, copies, {.traits = traits}}, user);
        });
    });
  });
}

void files::find(const digest& file, answer<std::uint64_t> done) const {
  if (admit(service_, done))
    find_shape(service_, file, false, [done](const auto& shape) {
      done(shape.map([](const tree_shape& root) { return root.size; }));
    });
}

std::shared_ptr<http_body> files::read(const digest& file, std::uint64_t first, std::uint64_t size) const {
  return std::make_shared<file_content>(service_, file, first,
                                        first + std::min(size, ~first)); // without an overflow
}

void pin_for_node(const service_pointer& service, const digest& file, bool only_if_listed,
                  files::answer<std::uint64_t> done) {
  if (!store::admit_to_keep(service, done))
    return;
  ask_for_user<&chunk_store::begin_pin>(
    service, {file, only_if_listed}, std::move(done),
    [service, file](const auto& user, auto pinned) { pin_chunks(service, file, *pinned, user); });
}

void files::pin(const digest& file, answer<std::uint64_t> done) const {
  ask_for_user<&site_versions::note_pin>(
    service_, {file, true}, std::move(done),
    [service = service_, file](const auto& user, auto) { pin_for_node(service, file, false, user); });
}

void files::complete_pin(const digest& file, answer<std::uint64_t> done) const {
  pin_for_node(service_, file, true, std::move(done));
}

void files::unpin(const digest& file, answer<std::monostate> done) const {
  ask_for_user<&chunk_store::unpin>(service_, {file}, std::move(done));
}

void files::remove_from_feed(const digest& file, const digest& feed, bool ends_claims,
                             answer<std::monostate> done) const {
  const auto removed = [service = service_](const auto& user, const auto& result) {
    // The user does not wait for this. If it fails, the store tries again, and logs why.
    store::free_space<&chunk_store::free_space>(service, false, files::answer<int>{[](const auto&) {}}, 0);
    if (result->was_kept)
      return user(std::monostate{});
    if (result->lacks_copies)
      return user(
        unexpected(chunk_problem{409, "the copies of this version have given way to a later one (put "
                                      "it again first, or leave out --keep-copies)"}));
    if (result->needed_by == digest{})
      return user(unexpected(
        chunk_problem{404, "this node does not keep the file (ask the node that it was put or pinned on)"}));
    const auto other = "feed:" + to_hex(result->needed_by);
    user(unexpected(chunk_problem{
      409, result->is_pinned ? fmt::format("the pinned {} needs this file (unpin that feed first)", other)
                             : fmt::format("{0} leads to this file (`troupe rm {0}` takes the site away, and "
                                           "--keep-copies leaves it on other nodes)",
                                           other)}));
  };
  ask_for_user<&user_files::remove_unless_needed>(service_, {file, feed, ends_claims}, std::move(done),
                                                  removed);
}

void files::remove(const digest& file, answer<std::monostate> done) const {
  remove_from_feed(file, {}, true, std::move(done));
}

void files::remove_here(const digest& file, answer<std::monostate> done) const {
  remove_from_feed(file, {}, false, std::move(done));
}

void files::status(answer<store_state> done) const {
  ask_for_user<&chunk_store::status>(service_, {}, std::move(done));
}

void files::list(const std::optional<digest>& only, answer<std::vector<kept_file>> done) const {
  ask_for_user<&chunk_store::kept_files>(service_, {only}, std::move(done));
}

void files::collect_garbage(bool all, answer<std::uint64_t> done) const {
  if (!admit(service_, done))
    return;
  // Retrieved chunks go to the store first, or they would appear there afterwards. An error means that their
  // actor has restarted, and no longer has any.
  const auto collect = [service = service_, all, done](const store_result<>&) {
    ask_for_user<&chunk_store::collect_garbage>(
      service, {all}, done, [service](const auto& user, auto freed) {
        store::free_space<&chunk_store::free_space>(service, true, user, *freed);
      });
  };
  post(service_->retrieval, store_retrieved{{service_->links.caller, collect}});
}

void files::check(std::function<bool(const store::check_report&)> goes_on,
                  answer<store::check_report> done) const {
  if (!admit(service_, done))
    return;
  // A pin gets all chunks of a file, and restores from parity what no peer has.
  const auto repair = [of = *this](const digest& file, const std::function<void()>& then) {
    const auto ignore_result = [then](const auto&) { then(); };
    of.list(file, [=](const expected<std::vector<kept_file>, chunk_problem>& kept) {
      if (kept && kept->empty())
        return repair_feed(of.service_, file, then);
      if (!kept || kept->front().is_pinned)
        return of.complete_pin(file, answer<std::uint64_t>{ignore_result});
      pin_for_node(of.service_, file, false,
                   [=](const auto&) { of.unpin(file, answer<std::monostate>{ignore_result}); });
    });
  };
  store::check_store<&chunk_store::check_some>(service_, {}, std::move(goes_on), repair, done);
}

std::shared_ptr<http_body> files::read_from_peers(const digest& file) const {
  return service_ ? file_source_of(service_, true).open(file, 0, ~std::uint64_t{0}) : read(file);
}

void files::check_health(const digest& file, bool repairs, std::function<bool(const health&)> goes_on,
                         answer<health> done) const {
  if (admit(service_, done))
    check_chunks(service_, file, repairs, goes_on, done);
}

void files::streams(answer<sync_state> done) const {
  if (admit(service_, done))
    post(service_->streams, get_sync_state{{service_->links.caller, done}});
}

} // namespace troupe::chunks
