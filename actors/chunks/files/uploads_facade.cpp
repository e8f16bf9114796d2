// SPDX-License-Identifier: BSD-3-Clause
// How the chunks of users get into the store: by a put, a pin or a repair. Files are cut on the actor
// `uploads`, and walks run on the node's caller.
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/files/chunk_walk.hpp"
#include "actors/store/files/facade_interface.hpp"
#include "actors/store/files/job_interface.hpp"
#include "messages/codec/hex.hpp"

#include <fmt/format.h>

namespace troupe::chunks {
namespace {

// A read waits for the order that the store has begun, so orders are small. The store makes a group for each
// bin in an order. To keep these few, an upload collects the chunks of each bin apart. A pin cannot do that,
// as it stores them in the order of the file.
constexpr std::size_t upload_order_chunks = 32;
constexpr std::size_t pin_order_chunks = 256;

struct stored_file {
  digest address;
  std::uint64_t size;   ///< bytes
  std::uint64_t chunks; ///< on all levels; those that occur several times count as often
  digest claim = no_claim;
};

/// Sends chunks to the store, as an upload or as a pin.
class chunk_upload : public store::upload<store_actor::address, stored_file, chunk_problem> {
protected:
  using waiting_chunks = std::vector<std::pair<digest, bytes>>;

  chunk_upload(const service_pointer& service, const asker& actor, std::shared_ptr<http_body> body,
               std::function<void(outcome)> done)
    : upload(service->store, actor, std::move(body), {service->links.caller, std::move(done)}),
      service_(service), actor_(actor) {}

  /// Like order(). If the store has to delete chunks that peers count on, it repeats the order during a
  /// withdrawal.
  template <auto Method>
  void order_with_room(const store::arguments_of<Method>& arguments,
                       const std::function<void(store::result_of<Method>)>& then) {
    const auto repeat = [=, this,
                         self = shared_from_this()](const expected<withdrawal, chunk_problem>& lasts) {
      if (!ticket_)
        return;
      lasts ? order<Method>(arguments, [lasts, then](auto result) { then(result); })
            : end(unexpected(lasts.error()));
    };
    store::ask<Method>(service_->store, arguments, actor_, [=, this](auto result) {
      if (!ticket_)
        return;
      if (!result && result.error() == store::store_errc::relied_on)
        return post(service_->streams, want_withdrawal{{actor_, repeat}});
      result ? then(result) : end(unexpected(chunk_problem::of(result.error())));
    });
  }

  void send_to_store(waiting_chunks chunks, const std::function<void()>& then = [] {}) {
    const auto owner = std::make_shared<waiting_chunks>(std::move(chunks));
    chunk_batch batch{{}, owner, is_bundle_};
    for (const auto& [address, content] : *owner)
      batch.chunks.push_back({address, content});
    const auto first = std::exchange(chunks_, chunks_ + owner->size());
    if (pinned_)
      order<&chunk_store::pin>({ticket_, *pinned_, first, std::move(batch)},
                               [this, then](auto is_pinned) { *is_pinned ? then() : was_unpinned(); });
    else
      order<&chunk_store::add_to_upload>({ticket_, std::move(batch)}, [then](auto) { then(); });
  }

  void finish(const digest& address, std::uint64_t size) {
    const stored_file file{address, size, chunks_};
    if (pinned_)
      order_with_room<&chunk_store::end_pin>(
        {*pinned_, chunks_}, [this, file](auto is_pinned) { *is_pinned ? end(file) : was_unpinned(); });
    else
      order_with_room<&chunk_store::finish_upload>({ticket_, address, purpose_}, [this, file](auto claim) {
        end(stored_file{file.address, file.size, file.chunks, *claim});
      });
  }

  service_pointer service_;
  std::optional<digest> pinned_; ///< the file, if its chunks are to be pinned
  upload_purpose purpose_;
  bool is_bundle_ = false;
  std::uint64_t chunks_ = 0; ///< that were sent to the store

private:
  bool lacks_size() const override { return !pinned_ && upload::lacks_size(); }
  void was_unpinned() {
    end(unexpected(
      chunk_problem{409, "the file was unpinned before all of it was here: pin it again if you need it"}));
  }

  asker actor_;
};

/// Cuts a file or a pack into chunks.
class file_upload final : public chunk_upload {
public:
  file_upload(const service_pointer& service, std::shared_ptr<http_body> body, const put_options& options,
              std::function<void(outcome)> done)
    : chunk_upload(service, service->uploads, std::move(body), std::move(done)), parity_(options.parity) {
    is_bundle_ = options.is_pack;
    if (!options.version_of.empty())
      purpose_.version_of = own_feed_id(*service, options.version_of);
  }
  /// The body begins with this batch of the file.
  void pin_from(const digest& file, std::uint64_t batch) {
    pinned_ = file;
    size_ = batch * batch_bytes;
    chunks_ = chunks_before(batch);
  }

private:
  void begin() override {
    if (pinned_)
      return size_ > 0 ? skip(*pinned_, size_) : read();
    const auto size = body_->known_size().value_or(0);
    order_with_room<&chunk_store::begin_upload>(
      {ticket_, store::writer::owner, size + size / (chunk_branches - parity_) * parity_},
      [this](auto) { read(); });
  }
  chunk_problem unreadable(explained why) const override {
    const auto* const file = dynamic_cast<const fetched_body*>(body_.get());
    const auto of_pin = file != nullptr && file->is_worth_retrying() ? 503U : 404U;
    return {pinned_ ? of_pin : 400U, std::move(why.text)};
  }

  /// Gets the intermediate chunks above the first batch, which have the addresses of those before it.
  void skip(const digest& address, std::uint64_t offset) {
    const auto source = service_->source(service_->uploads, file_chunk_limit);
    source({address}, [this, self = shared_from_this(), offset](std::size_t, const found_chunk& chunk) {
      if (!chunk)
        return end(unexpected(chunk_problem{can_pass(chunk.error()) ? 503U : 404U, describe(chunk.error())}));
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
    if (!is_bundle_)
      return piece.empty() ? flush(splitter_.finish()) : splitter_.add(piece);
    const auto taken = piece.empty() ? folder_.finish().map([this](const digest& root) { flush(root); })
                                     : folder_.add(as_text(piece));
    if (!taken)
      end(unexpected(unreadable(taken.error())));
  }
  void flush(const digest& address) {
    waiting_chunks rest;
    for (auto& bin : waiting_)
      std::ranges::move(bin, std::back_inserter(rest));
    send_to_store(std::move(rest));
    finish(address, size_);
  }

  file_splitter new_splitter() {
    const auto add = [this](const digest& address, bytes chunk) {
      auto& bin = waiting_[pinned_ ? 0 : std::min(overlay::proximity(self_, address), bin_count - 1)];
      bin.emplace_back(address, std::move(chunk));
      if (bin.size() == (pinned_ ? pin_order_chunks : upload_order_chunks))
        send_to_store(std::exchange(bin, {}));
    };
    return file_splitter{add, parity_};
  }

  digest self_ = overlay::address_of(service_->links.self).value_or(digest{});
  std::uint8_t parity_;
  std::uint64_t size_ = 0;
  std::array<waiting_chunks, bin_count> waiting_;
  file_splitter splitter_ = new_splitter();
  folders::folder_cutter folder_{folders::store_kind::overlay,
                                 {[this](byte_view content) { splitter_.add(content); },
                                  [this] { return std::exchange(splitter_, new_splitter()).finish(); }}};
};

std::string why_missing(const chunk_walk::visited& lost) {
  return fmt::format("{} ({})", describe(lost.missing.value_or(fetch_errc::not_found)), to_hex(lost.address));
}

/// Pins a folder, or a file with parity. It begins anew each time; the store skips what it has pinned.
class walking_pin final : public chunk_upload {
public:
  walking_pin(const service_pointer& service, const digest& root, const chunk_walk::options& with,
              std::function<void(outcome)> done)
    : chunk_upload(service, service->links.caller, whole_body(""), std::move(done)),
      walk_(std::make_shared<chunk_walk>(root, with)) {
    pinned_ = root;
    is_bundle_ = with.entries != nullptr;
  }

private:
  void take(byte_view) override {}
  void begin() override {
    walk_->next([this, self = shared_from_this()](chunk_walk::step step) {
      if (!step)
        return end(unexpected(chunk_problem{404, step.error().text}));
      waiting_chunks chunks;
      for (auto& next : *step) {
        if (next.content.empty())
          return end(unexpected(
            chunk_problem{next.missing == fetch_errc::not_found ? 404U : 503U, why_missing(next)}));
        chunks.emplace_back(next.address, std::move(next.content));
      }
      chunks.empty() ? finish({}, 0) : send_to_store(std::move(chunks), [this] { begin(); });
    });
  }

  std::shared_ptr<chunk_walk> walk_;
};

/// Counts the chunks that are missing. A repair stores them as a new upload, so peers are offered them again.
class health_check final : public chunk_upload {
public:
  struct plan {
    std::shared_ptr<chunk_walk> walk;
    std::optional<digest> repair; ///< the address of that upload
    std::function<bool(const health&)> goes_on;
    std::shared_ptr<health> found;
    digest file;
  };
  health_check(const service_pointer& service, plan work, std::function<void(outcome)> done)
    : chunk_upload(service, service->links.caller, whole_body(""), std::move(done)), work_(std::move(work)) {
    is_bundle_ = true;
    purpose_.repair_of = work_.file;
  }

private:
  void take(byte_view) override {}
  void begin() override {
    work_.repair
      ? order<&chunk_store::begin_upload>({ticket_, store::writer::owner, 0}, [this](auto) { walk(); })
      : walk();
  }
  void walk() {
    work_.walk->next([this, self = shared_from_this()](chunk_walk::step step) {
      if (!step)
        work_.found->why_lost = step.error().text;
      step && !step->empty() ? count(*step) : conclude();
    });
  }
  void count(std::vector<chunk_walk::visited>& chunks) {
    auto& found = *work_.found;
    waiting_chunks restored;
    bool goes_on = true;
    for (auto& next : chunks) {
      ++found.chunks;
      found.size += next.content.size();
      found.missing += next.missing ? 1U : 0U;
      if (next.content.empty()) {
        found.why_lost = why_missing(next);
        goes_on = goes_on && next.missing == fetch_errc::not_found; // silent peers would cost each step 10 s
      } else if (next.missing && work_.repair) {
        restored.emplace_back(next.address, std::move(next.content));
      }
    }
    if (work_.goes_on && !work_.goes_on(found))
      return end(unexpected(chunk_problem{409, "the check was stopped"}));
    const auto then = [this, goes_on] { goes_on ? walk() : conclude(); };
    restored.empty() ? then() : send_to_store(std::move(restored), then);
  }
  void conclude() { work_.repair&& chunks_ > 0 ? finish(*work_.repair, 0) : end(stored_file{}); }

  plan work_;
};

/// Reads it from its last pinned batch on, which a light node can do as a stream.
void pin_plain_file(const service_pointer& service, const digest& file, std::uint64_t pinned,
                    std::function<void(chunk_upload::outcome)> done) {
  auto batch = pinned / (chunk_branches + 1);
  while (batch > 0 && chunks_before(batch) > pinned)
    --batch;
  batch -= std::min<std::uint64_t>(batch, 1); // so that something is left to read
  const auto upload = std::make_shared<file_upload>(service, files{service}.read(file, batch * batch_bytes),
                                                    put_options{}, std::move(done));
  upload->pin_from(file, batch);
  upload->start();
}

} // namespace

void inspect_root(const service_pointer& service, const digest& root, bool is_probe,
                  const files::answer<inspected>& done) {
  find_shape(service, root, is_probe, [=](const expected<tree_shape, chunk_problem>& shape) {
    if (!shape)
      return done(unexpected(shape.error()));
    const auto source = file_source_of(service, is_probe);
    folders::sniff_folder(source, root, shape->size, [=](const auto& is_folder) {
      if (!is_folder)
        return done(unexpected(chunk_problem{is_folder.error().status, is_folder.error().text}));
      const folders::entry folder{folders::entry_kind::folder, shape->size, root};
      done(inspected{*shape, *is_folder ? std::make_shared<folders::folder_index>(source, folder) : nullptr});
    });
  });
}

void store_upload(const service_pointer& service, std::shared_ptr<http_body> content, put_options options,
                  files::answer<want_copies> done) {
  const auto stored = [options, done = std::move(done)](const chunk_upload::outcome& result) {
    done(result.map([&](const stored_file& file) {
      return want_copies{
        file.address, file.size, {}, {.traits = {options.is_pack, options.parity > 0}, .claim = file.claim}};
    }));
  };
  std::make_shared<file_upload>(service, std::move(content), options, stored)->start();
}

void pin_chunks(const service_pointer& service, const digest& file, std::uint64_t pinned,
                const files::answer<std::uint64_t>& done) {
  const auto stored = [done](const chunk_upload::outcome& result) {
    done(result.map([](const stored_file& all) { return all.chunks; }));
  };
  inspect_root(service, file, false, [=](const expected<inspected, chunk_problem>& root) {
    if (!root)
      return done(unexpected(root.error()));
    if (root->entries || root->shape.parity > 0) {
      const chunk_walk::options with{service->source(service->links.caller, file_chunk_limit), nullptr,
                                     root->entries};
      return std::make_shared<walking_pin>(service, file, with, stored)->start();
    }
    // Damage that the look at the file has found lets the pin begin again.
    store::ask<&chunk_store::begin_pin>(
      service->store, {file, true}, service->links.caller,
      [=](const auto& now) { pin_plain_file(service, file, std::min(pinned, now.value_or(0)), stored); });
  });
}

void check_chunks(const service_pointer& service, const digest& file, bool repairs,
                  const std::function<bool(const health&)>& goes_on, const files::answer<health>& done) {
  const auto found = std::make_shared<health>();
  const auto counted = [service, found, done](const chunk_upload::outcome& restored) {
    if (!restored || restored->chunks == 0)
      return done(restored.map([&](const auto&) { return *found; }));
    found->repaired = restored->chunks;
    store::tell<&chunk_store::release>(service->store, {restored->address}); // it is no file of this node
    await_upload(service, {restored->address, 0, 0, {.traits = {.is_bundle = true}}},
                 [service, found, done](const auto& copies) {
                   run_after(service->links.caller,
                             fetch::remembered, // until then, nodes still say "not found"
                             [=] { done(copies.map([&](auto) { return *found; })); });
                 });
  };
  inspect_root(service, file, !repairs, [=](const expected<inspected, chunk_problem>& root) {
    if (!root && root.error().text == job_was_lost) // that says nothing about other nodes
      return done(unexpected(root.error()));
    if (!root)
      found->why_lost = root.error().text;
    if (!root && root.error().status == 503)
      return done(*found);
    chunk_walk::options with{service->probe(file_chunk_limit), nullptr, root ? root->entries : nullptr, true};
    std::optional<digest> repair;
    if (repairs) {
      repair = sha256({as_bytes("repair"), file});
      with.spare = [service](const std::vector<digest>& chunks, const auto& each) {
        store::ask<&chunk_store::read>(service->store, {chunks}, service->links.caller,
                                       [each](auto here) { each(0, here ? here->front() : bytes{}); });
      };
    }
    const health_check::plan work{std::make_shared<chunk_walk>(file, with), repair, goes_on, found, file};
    std::make_shared<health_check>(service, work, counted)->start();
  });
}

} // namespace troupe::chunks
