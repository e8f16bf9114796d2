// SPDX-License-Identifier: BSD-3-Clause
// What the actor `insurer` does before it signs a policy. It first looks for all chunks, and only then adds
// their leaves, as these stay even if no policy follows.
#include "actors/chunks/custody/insured_walk.hpp"
#include "actors/chunks/exchange_interface.hpp"
#include "actors/chunks/sync/file_stream.hpp"
#include "actors/store/files/job_interface.hpp"

namespace troupe::chunks::custody {
namespace {

class underwriting : public std::enable_shared_from_this<underwriting> {
public:
  underwriting(service_pointer service, asker on, const policy_terms& terms,
               std::function<void(objection)> done)
    : service_(std::move(service)), on_(std::move(on)), terms_(terms), walk_(terms), done_(std::move(done)) {}

  void walk() {
    for (std::optional<insured_chunk> next; step_.size() < step_size && (next = walk_.next());) {
      addresses_.push_back(next->address);
      step_.push_back(*next);
    }
    if (step_.empty())
      return add_leaves();
    ask_store<&custody_store::lacking>(
      {addresses_of(step_), addresses_.size() - added_},
      [this](const auto& missing) { fetch({missing.begin(), missing.end()}); });
  }

private:
  static constexpr std::size_t step_size = 512;
  static constexpr std::size_t order_leaves = 4 * run_leaves_max;
  static constexpr std::size_t pauses_max = 5; // in a row. New chunks may not be where they belong yet

  static std::vector<digest> addresses_of(const std::vector<insured_chunk>& chunks) {
    std::vector<digest> addresses(chunks.size());
    std::ranges::transform(chunks, addresses.begin(), &insured_chunk::address);
    return addresses;
  }

  template <auto Method>
  void ask_store(store::arguments_of<Method> arguments,
                 const std::function<void(const std::vector<digest>&)>& then) {
    store::ask<Method>(service_->store, std::move(arguments), on_,
                       [self = shared_from_this(), then](const auto& missing) {
                         missing ? then(*missing) : self->fail(missing.error());
                       });
  }
  void fail(store::store_errc why) const {
    service_->links.context.line(log_level::warn,
                                 std::string{"a file cannot be insured: "} + store::describe(why));
    done_(objection_to(why));
  }

  /// Data chunks that are here are not read.
  void fetch(const std::set<digest>& missing) {
    std::erase_if(step_, [&](const auto& next) {
      return next.is == insured_chunk::kind::data && !missing.contains(next.address);
    });
    if (step_.empty())
      return walk();
    get_chunks(service_->source(on_, file_chunk_limit), addresses_of(step_),
               [self = shared_from_this()](std::vector<bytes> contents) { self->keep(std::move(contents)); });
  }
  /// Those that have not come stay in the step.
  void keep(std::vector<bytes> contents) {
    std::vector<std::pair<digest, bytes>> found;
    const auto requested = std::exchange(step_, {});
    for (std::size_t i = 0; i < requested.size(); ++i)
      if (contents[i].empty())
        step_.push_back(requested[i]);
      else if (walk_.descend(requested[i], contents[i]))
        found.emplace_back(requested[i].address, std::move(contents[i]));
      else
        return done_(objection::lacks_chunks);
    pauses_ = found.empty() ? pauses_ + 1 : 0;
    if (pauses_ > pauses_max)
      return done_(objection::lacks_chunks);
    const auto go_on = [self = shared_from_this()](store_result<> stored) {
      stored ? self->walk() : self->fail(stored.error());
    };
    if (!found.empty())
      return put_chunks(service_, on_, std::move(found), go_on);
    run_after(service_->links.caller, chunks::fetch::remembered,
              [later = reply_promise<store_result<>>{on_, go_on}] { later({}); });
  }

  void add_leaves() {
    if (added_ == 0) // so each bin gets long runs, and the index of the store is read in order
      std::ranges::sort(addresses_);
    const auto some =
      std::span{addresses_}.subspan(added_, std::min(order_leaves, addresses_.size() - added_));
    if (some.empty())
      return done_(objection::none);
    const new_leaves leaves{service_->links.self, terms_.insurers, terms_.until, {some.begin(), some.end()}};
    ask_store<&custody_store::insure>(
      {leaves, wall_seconds(service_->links)}, [this, count = some.size()](const auto& missing) {
        added_ += missing.empty() ? count : 0;
        repeats_ = missing.empty() ? 0 : repeats_ + 1;
        for (const auto& address : missing) // damaged, or deleted to make room for later ones
          step_.push_back({address, insured_chunk::kind::data});
        repeats_ > pauses_max ? done_(objection::lacks_chunks) : walk();
      });
  }

  service_pointer service_;
  asker on_;
  policy_terms terms_;
  insured_walk walk_;
  std::function<void(objection)> done_;
  std::vector<insured_chunk> step_;
  std::vector<digest> addresses_; // as many as fit into half of the quota
  std::size_t added_ = 0;         // of these, as leaves
  std::size_t pauses_ = 0;
  std::size_t repeats_ = 0;
};

} // namespace

void underwrite_file(const service_pointer& service, const asker& on, const policy_terms& terms,
                     std::function<void(objection)> done) {
  std::make_shared<underwriting>(service, on, terms, std::move(done))->walk();
}

void put_chunks(const service_pointer& service, const asker& on, std::vector<std::pair<digest, bytes>> chunks,
                std::function<void(store_result<>)> done) {
  const auto owner = std::make_shared<const decltype(chunks)>(std::move(chunks));
  chunk_batch all{{}, owner};
  for (const auto& [address, content] : *owner)
    all.chunks.push_back({address, content});
  all.claims.assign(all.chunks.size(), cache_claim); // The duty keeps them for as long as it lasts.
  store::ask<&chunk_store::put>(service->store, {std::move(all)}, on, std::move(done));
}

} // namespace troupe::chunks::custody
