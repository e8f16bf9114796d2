// SPDX-License-Identifier: BSD-3-Clause
// The class for embedders. Readers and the callbacks of users run on the node's caller, and files are cut on
// the actor `uploads`. So neither of them can stop the store.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "messages/types/fetched_body.hpp"

#include <algorithm>

namespace troupe::blocks {
namespace {

using store::admit;
using store::ask_for_user;

/// Stores a file part by part.
class file_upload final : public store::upload<store_actor::address, content_id, file_problem> {
public:
  file_upload(const running& service, std::shared_ptr<http_body> body, std::string name, std::string type,
              files::answer<content_id> done)
    : upload(service.store, service.uploads, std::move(body), {service.links.caller, std::move(done)}),
      name_(std::move(name)), type_(std::move(type)) {}

private:
  void begin() override {
    order<&library::begin_upload>({ticket_, body_->known_size().value_or(0)});
    read();
  }
  void take(byte_view piece) override {
    const bool is_last = piece.empty();
    do {
      next_.reserve(part_size);
      const auto some = piece.first(std::min(piece.size(), part_size - next_.size()));
      next_.insert(next_.end(), some.begin(), some.end());
      piece = piece.subspan(some.size());
      if (next_.size() == part_size || (is_last && !next_.empty()))
        order<&library::add_to_upload>({ticket_, new_part{std::exchange(next_, {})}});
    } while (!piece.empty());
    if (is_last)
      order<&library::finish_upload>({ticket_, name_, type_}, [this](const auto& id) { end(*id); });
  }

  const std::string name_;
  const std::string type_;
  bytes next_; // for a whole part
};

/// Reads a file from the store, and waits for parts that are missing.
class file_reader final : public fetched_body, public std::enable_shared_from_this<file_reader> {
public:
  file_reader(service_pointer service, const content_id& id, std::uint64_t first, std::uint64_t end,
              std::uint64_t max_price, std::optional<digest> folder = {})
    : service_(std::move(service)), id_(id), folder_(folder), max_price_(max_price), at_(first), end_(end) {}

  void next(taker take) override {
    service_ ? read(guarded(service_->links.context, std::move(take)), true)
             : take(unexpected(explained{running::absent}));
  }
  bool is_worth_retrying() const override { return status_ == 503; }
  bool needs_payment() const override { return status_ == 402; }

private:
  // The download ends with this object, so nothing that waits may keep it alive.
  void read(const taker& take, bool may_wait) {
    if (at_ >= end_)
      return take(std::string{});
    const auto came = [weak = weak_from_this(), take,
                       may_wait](const expected<part_prefix, blocks_errc>& part) {
      if (const auto self = weak.lock())
        part ? self->pass_on(*part, take) : self->wait(part.error(), take, may_wait);
    };
    store::ask_reader<&library::read_from, read_part_at>(*service_, {id_, at_}, service_->links.caller, came);
  }
  void pass_on(const part_prefix& part, const taker& take) {
    const auto data = byte_view{part.data}.subspan(std::min<std::size_t>(part.data.size(), at_ % part_size));
    at_ += data.size();
    if (part.ends_file)
      end_ = at_;
    std::string piece{as_text(data)};
    at_ >= end_ ? pass_on_last(std::move(piece), take) : take(std::move(piece));
  }
  /// So both accounts are right when the user has the whole content.
  void pass_on_last(std::string piece, const taker& take) {
    if (max_price_ == 0)
      return take(std::move(piece));
    await_payments(service_, [weak = weak_from_this(), piece = std::move(piece), take](const auto& paid) {
      if (const auto self = weak.lock())
        paid ? take(piece) : self->fail(paid.error(), take);
    });
  }
  void fail(const file_problem& why, const taker& take) {
    status_ = why.status;
    take(unexpected(explained{why.text}));
  }
  void wait(blocks_errc why, const taker& take, bool may_wait) {
    using enum blocks_errc;
    if (why == beyond_end)
      return pass_on_last({}, take);
    if (!may_wait ||
        (why != missing_part && why != unknown_file && why != damaged_block)) // which is dropped now
      return fail({file_problem::of(why).status, describe(why)}, take);
    const bool is_small = why == unknown_file && folder_ && folder_ != id_.hash && end_ <= piece_size;
    const auto content = is_small ? std::make_shared<bytes>() : nullptr;
    const auto came = [weak = weak_from_this(), take, content](const expected<void, file_problem>& how) {
      const auto self = weak.lock();
      if (!self)
        return;
      if (!how)
        return self->fail(how.error(), take);
      if (content && !content->empty())
        return self->pass_on({std::move(*content), true}, take);
      self->read(take, false);
    };
    post(service_->network,
         wait_order{id_.hash,
                    static_cast<std::uint32_t>(at_ / part_size),
                    false,
                    weak_from_this(),
                    {service_->links.caller, came},
                    static_cast<std::uint32_t>(std::min<std::uint64_t>((end_ - 1) / part_size, UINT32_MAX)),
                    false,
                    folder_,
                    is_small,
                    nullptr,
                    max_price_,
                    content});
  }

  const service_pointer service_;
  const content_id id_;
  const std::optional<digest> folder_;
  const std::uint64_t max_price_;
  std::uint64_t at_;
  std::uint64_t end_;
  unsigned status_ = 0; // of the error
};

/// Answers with the manifest when the download has got so far.
void download_for(const service_pointer& service, const content_id& id, bool whole,
                  std::optional<digest> folder, const files::answer<manifest>& done,
                  std::uint64_t max_price = 0) {
  const auto reader = std::make_shared<const int>(0);
  const auto came = [service, id, done, reader](const expected<void, file_problem>& how) {
    if (!how)
      return done(unexpected(how.error()));
    ask_for_user<&library::status>(service, {id}, done,
                                   [](const auto& user, const auto& known) { user(known->about); });
  };
  post(service->network, wait_order{id.hash,
                                    std::nullopt,
                                    whole,
                                    reader,
                                    {service->links.caller, came},
                                    UINT32_MAX,
                                    false,
                                    folder,
                                    false,
                                    nullptr,
                                    max_price});
}

} // namespace

folders::file_source file_source_of(const service_pointer& service, const digest& folder,
                                    std::uint64_t max_price) {
  const auto open = [service, folder, max_price](const digest& file, std::uint64_t first,
                                                 std::uint64_t size) {
    return std::make_shared<file_reader>(service, content_id{content::manifest, file}, first,
                                         first + std::min(size, ~first), max_price, folder);
  };
  return {folders::store_kind::blocks, open, store::runner(service->links.caller)};
}

void find_manifest(const service_pointer& service, const digest& file, std::optional<digest> folder,
                   const files::answer<manifest>& done) {
  const content_id id{content::manifest, file};
  store::ask_reader<&library::find, find_declared>(
    *service, {id}, service->links.caller, [=](const auto& known) {
      if (known)
        return done(known->about);
      known.error() == blocks_errc::unknown_file ? download_for(service, id, false, folder, done)
                                                 : done(unexpected(file_problem::of(known.error())));
    });
}

file_problem file_problem::of(blocks_errc why) {
  using enum blocks_errc;
  const unsigned status = why == unknown_file                                             ? 404
                          : why == in_pinned_folder || why == damaged_folder              ? 409
                          : why == too_long || why == wrong_size || why == invalid_folder ? 422
                          : why == quota_exceeded || why == no_space                      ? 507
                          : why == restarted                                              ? 503
                                                                                          : 500;
  return {status, why == wrong_size ? "an empty file cannot be stored" : describe(why)};
}

files::files(const service_host& on) {
  if (const auto* handles = on.handles_of("blocks"))
    service_ = std::any_cast<service_pointer>(*handles);
}

void files::put(std::shared_ptr<http_body> content, std::string name, std::string type,
                answer<content_id> done) const {
  if (!store::admit_to_keep(service_, done))
    return;
  // It is sent as a header with the file.
  if (std::ranges::any_of(type, [](unsigned char each) { return each < ' ' || each == 0x7f; }))
    return done(unexpected(
      file_problem{422, "the type of a file cannot have control characters (write it like text/plain)"}));
  const auto stored = [network = service_->network, done](const expected<content_id, file_problem>& id) {
    if (id)
      post(network, peer_context::news{id->hash, std::nullopt});
    done(id);
  };
  std::make_shared<file_upload>(*service_, folders::screened(std::move(content)), std::move(name),
                                std::move(type), stored)
    ->start();
}

void files::find(const content_id& id, answer<manifest> done) const {
  if (admit(service_, done))
    find_manifest(service_, id.hash, std::nullopt, done);
}

void files::fetch(const content_id& id, answer<manifest> done) const {
  if (admit(service_, done))
    download_for(service_, id, true, std::nullopt, done, max_price_);
}

std::shared_ptr<http_body> files::read(const content_id& id, std::uint64_t first, std::uint64_t size) const {
  return std::make_shared<file_reader>(service_, id, first, first + std::min(size, ~first),
                                       max_price_); // without an overflow
}

void files::status(const content_id& id, answer<file_status> done) const {
  ask_for_user<&library::full_status>(service_, {id}, std::move(done));
}

void files::list(answer<file_list> done) const {
  ask_for_user<&library::list>(service_, {}, std::move(done));
}

void files::remove(const content_id& id, answer<std::monostate> done) const {
  ask_for_user<&library::remove>(service_, {id, service_ ? service_->expiry() : 0}, std::move(done),
                                 [service = service_](const auto& user, auto) {
                                   service->links.news("blocks");
                                   user(std::monostate{});
                                   // The user does not wait for this. If it fails, the store tries again, and
                                   // logs why.
                                   store::free_space<&library::free_space>(
                                     service, false, answer<int>{[](const auto&) {}}, 0);
                                 });
}

void files::pin(const content_id& id, answer<manifest> done) const {
  if (!store::admit_to_keep(service_, done))
    return;
  const auto tell = [](const answer<manifest>& user, const auto& stored) {
    stored->is_pinned
      ? user(stored->about)
      : user(unexpected(
          file_problem{409, "the file was unpinned before all of it was here: pin it again if you need it"}));
  };
  const auto synced = [service = service_, id, tell](const answer<manifest>& user, auto) {
    ask_for_user<&library::status>(service, {id}, user, tell);
  };
  const auto get_all = [of = *this, id, synced](const answer<manifest>& user, bool was_pinned) {
    const auto completed = [=](const expected<void, file_problem>& entries) {
      if (entries)
        return ask_for_user<&library::sync>(of.service_, {}, user, synced);
      if (!was_pinned && (entries.error().status == 507 || entries.error().status == 422)) // it never will be
        store::tell<&library::unpin>(of.service_->store, {id, of.service_->expiry()});
      user(unexpected(entries.error()));
    };
    of.fetch(id, [=](const expected<manifest, file_problem>& about) {
      about ? complete_folder(of.service_, id.hash, completed, of.max_price_) : user(about);
    });
  };
  const auto list_pin = [service = service_, id, get_all](const answer<manifest>& user, const auto& before) {
    ask_for_user<&library::pin>(
      service, {id}, user,
      [get_all, was_pinned = before->is_pinned](const auto& same, auto) { get_all(same, was_pinned); });
  };
  find(id, [service = service_, id, done, list_pin](const expected<manifest, file_problem>& about) {
    about ? ask_for_user<&library::status>(service, {id}, done, list_pin) : done(about);
  });
}

void files::unpin(const content_id& id, answer<std::monostate> done) const {
  ask_for_user<&library::unpin>(service_, {id, service_ ? service_->expiry() : 0}, std::move(done));
}

void files::collect_garbage(answer<std::uint64_t> done) const {
  ask_for_user<&library::collect_garbage>(
    service_, {}, std::move(done), [service = service_](const auto& user, auto freed) {
      service->links.news("blocks");
      store::free_space<&library::free_space>(service, true, user, *freed);
    });
}

void files::check(std::function<bool(const store::check_report&)> goes_on,
                  answer<store::check_report> done) const {
  const auto repair_file = [service = service_](const digest& file, std::function<void()> then) {
    repair(service, file, std::nullopt, std::move(then));
  };
  if (admit(service_, done))
    store::check_store<&library::check_some>(service_, {}, std::move(goes_on), repair_file, done);
}

void files::check_peers(const content_id& id, std::weak_ptr<const void> asker,
                        answer<std::monostate> done) const {
  if (!admit(service_, done))
    return;
  const auto tell = [done](const expected<void, file_problem>& how) {
    done(how.map([] { return std::monostate{}; }));
  };
  const auto is_listing = std::make_shared<bool>(false);
  const auto came = [service = service_, id, asker, is_listing, max_price = max_price_,
                     tell](const expected<void, file_problem>& how) {
    how && *is_listing ? probe_entries(service, id.hash, asker, tell, max_price) : tell(how);
  };
  post(service_->network, wait_order{id.hash,
                                     std::nullopt,
                                     true,
                                     std::move(asker),
                                     {service_->links.caller, came},
                                     UINT32_MAX,
                                     true,
                                     {},
                                     false,
                                     is_listing,
                                     max_price_});
}

files files::paying(std::uint64_t max_price) const {
  auto copy = *this;
  copy.max_price_ = std::min(max_price, price_max);
  return copy;
}

void files::debts(answer<std::vector<debt>> done) const {
  if (admit(service_, done))
    find_debts(service_, done);
}

void files::settle(const peer_id& peer, answer<settlement> done) const {
  if (admit(service_, done))
    settle_with(service_, peer, done);
}

void files::transfers(std::function<void(downloads)> done) const {
  answer<downloads> all = [done](const auto& running) { done(running.value_or(downloads{})); };
  if (admit(service_, all))
    post(service_->network, get_downloads{{service_->links.caller, all}});
}

} // namespace troupe::blocks
