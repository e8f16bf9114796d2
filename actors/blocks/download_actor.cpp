// SPDX-License-Identifier: BSD-3-Clause
// The actor that downloads one file.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/blocks/payments/payments_interface.hpp"
#include "actors/runtime/shell/shell.hpp"

#include <map>

namespace troupe::blocks {
namespace {

constexpr std::chrono::seconds found_within{5};
constexpr std::chrono::seconds progress_within{30};
constexpr std::chrono::milliseconds look_at_readers_every{500};
constexpr std::chrono::seconds link_use_told_every{1};
constexpr std::chrono::seconds search_limit{20}; // longer than any search takes
constexpr std::size_t waiting_max = 8'192;       // orders

using download_inside = with_timers<download_handle>::extend<takes<resume>>;
using download_pointer = self_ptr<download_inside, struct download_state>;

/// Carries out the machine's effects.
struct download_state {
  struct reader_needs {
    price_limits::limit limit; ///< The parts that it needs, and what it pays.
    /// Nothing is bought before the parts are known to fit, as the node would pay for what it throws away.
    enum class room_check : std::uint8_t { due, running, passed } room = room_check::due;
  };
  using room_check = reader_needs::room_check;

  download_pointer self = nullptr;
  digest file{};
  download_owner owner;
  service_pointer service;
  std::vector<wait_order> waiting;
  std::map<std::weak_ptr<const void>, reader_needs, std::owner_less<>> readers;
  bool is_probe = false;
  std::optional<digest> folder; ///< see wait_order
  bool is_listing = false;
  std::optional<file_problem> result; ///< once it is over: for those who wait for something that is not here
  bool lacks_manifest = false;        ///< it is known, but the store does not have it
  time_point link_use_told_at{};
  std::optional<shell<download, download_inside, std::reference_wrapper<download_state>>> core;
  static inline const char* name = "download";
  download_state() = default;

  void operator()(download::send order) const { post(owner, std::move(order)); }
  void operator()(const download::duplicate& part) const { service->duplicate += part.bytes; }
  void operator()(const download::punish& order) const {
    ++service->bans;
    post(service->links.peers, peer::misbehaved{order.who, order.why, order.cost});
  }
  void operator()(const download::search&) const {
    const auto tell = [me = download_handle{self}](bool found) {
      post(me, download_input{download::searched{found}});
    };
    request_from<overlay::providers::sought>(
      service->links.caller, service->providers, search_limit,
      overlay::providers::seek{announced_as(folder.value_or(file))},
      [tell](const overlay::providers::sought& how) { tell(how.found > 0); },
      [tell](const std::string&) { tell(false); });
  }
  void operator()(const download::add_manifest& order) {
    if (is_probe)
      return;
    lacks_manifest = true;
    store::ask<&library::add_manifest>(service->store, {order.what, service->expiry()}, asker{self},
                                       [this](const auto& added) {
                                         lacks_manifest = !added;
                                         added ? answer() : core->feed(added.error());
                                       });
  }
  /// Checks the part here, as the store's thread is busy with the disk.
  void operator()(download::add_part order) {
    const auto was_stored = [this, from = order.from, number = order.number,
                             size = order.what.data.size()](const expected<void, blocks_errc>& how) {
      service->received += how && !is_probe ? size : 0;
      core->feed(download::stored{from, number, how});
    };
    const auto length = static_cast<std::uint32_t>(order.what.data.size());
    auto part = check_part(*core->machine().about(), order.number, std::move(order.what));
    if (order.price > 0) { // before the store has the part, so that whoever reads it can await the payment
      tell_cashier(*service, {purchases::part_checked{order.from, order.price, length, part.has_value()}});
      post(download_handle{self}, look_at_readers{false}); // so nothing more is bought for one that has left
    }
    if (part && order.number == 0 && core->machine().about()->size <= folders::listing_size_max)
      is_listing = as_text(part->what().data).starts_with(folders::listing_head);
    part && !is_probe
      ? store::ask<&library::add_part>(service->store, {*std::move(part)}, asker{self}, was_stored)
      : was_stored(part.map([](const auto&) {}));
  }
  void operator()(const download::progress& part) {
    if (!is_probe)
      post(service->network, peer_context::news{file, part.number});
    check_room();
    answer();
  }
  void operator()(const download::ended& end) {
    result = end.cause ? file_problem::of(*end.cause)
                       : file_problem{end.has_stalled ? 503u : 404u, "", end.has_stalled};
    if (end.needs_payment)
      result->status = 402;
    result->text = end.how ? "the file has no such part" : end.how.error().text;
    service->failed += end.how ? 0 : 1;
    // Not after each part or entry, as nothing is lost that cannot be downloaded again.
    if (!folder)
      store::tell<&library::sync>(service->store, {});
    answer();
    post(owner, download_over{file, folder.has_value()});
  }

  void take(const pieces_came& came) {
    const auto before = core->machine().pieces();
    for (auto i = came.first; i < came.end; ++i)
      core->feed_from(came.how.from, download::piece_came{came.how.from, came.all.root(i)});
    const auto now = core->context().clock->now();
    if (core->machine().pieces() == before || now < link_use_told_at + link_use_told_every)
      return;
    link_use_told_at = now;
    post(owner, link_in_use{file, came.how.from});
  }
  void take(const wait_order& order) {
    if (result) // its owner knows that by now, and starts another download
      return post(service->network, order);
    if (waiting.size() >= waiting_max)
      return order.done(unexpected(file_problem{503, "too many wait for this file: try again later"}));
    waiting.push_back(order);
    if (order.folder && order.folder != file)
      folder = order.folder;
    const auto first = order.number.value_or(0);
    const part_range parts{first,
                           order.number || order.whole ? std::min(order.last - first, ~first - 1) + 1 : 0};
    auto& reader = readers[order.reader];
    const auto before = std::exchange(reader.limit, {parts, order.max_price}).parts;
    if (first < before.first || first + parts.count > before.first + before.count)
      reader.room = is_probe ? room_check::passed : room_check::due; // A probe stores nothing.
    check_room();
    answer();
    if (order.number || order.whole)
      core->feed(needs(order.number));
  }
  download::needed needs(std::optional<std::uint32_t> first) const {
    download::needed all{first, {}};
    for (const auto& [key, reader] : readers) {
      all.ranges.push_back(reader.limit.parts);
      all.limits.readers.push_back(
        {reader.limit.parts, reader.room == room_check::passed ? reader.limit.max_price : 0});
    }
    return all;
  }
  void check_room() {
    const auto& about = core->machine().about();
    for (auto& [key, reader] : readers) {
      const auto [parts, max_price] = reader.limit;
      if (!about || reader.room != room_check::due || max_price == 0 || parts.count == 0)
        continue;
      reader.room = room_check::running;
      store::ask<&library::check_room>(service->store, {*about, parts.first, parts.count}, asker{self},
                                       [this, key = key](const auto& room) { note_room(key, room); });
    }
  }
  void note_room(const std::weak_ptr<const void>& key, const expected<void, blocks_errc>& room) {
    const auto reader = readers.find(key);
    if (reader == readers.end())
      return;
    if (room) {
      reader->second.room = room_check::passed;
    } else {
      readers.erase(reader);
      auto problem = file_problem::of(room.error());
      problem.text = "nothing was bought, as the file does not fit: " + problem.text;
      std::erase_if(waiting, [&](const wait_order& order) {
        const bool is_refused = !key.owner_before(order.reader) && !order.reader.owner_before(key);
        if (is_refused)
          order.done(unexpected(problem));
        return is_refused;
      });
    }
    readers.empty() ? core->feed(download::abandoned{}) : core->feed(needs(std::nullopt));
  }
  void count_readers() {
    const auto have_left = std::erase_if(readers, [](const auto& entry) { return entry.first.expired(); });
    if (readers.empty())
      core->feed(download::abandoned{});
    else if (have_left > 0)
      core->feed(needs(std::nullopt));
  }
  /// Answers those who wait for something that is here, or never comes.
  void answer() {
    const auto& machine = core->machine();
    std::erase_if(waiting, [&](const wait_order& order) {
      const bool is_here = order.whole    ? machine.complete()
                           : order.number ? machine.has(*order.number)
                                          : machine.about() && !lacks_manifest;
      if (is_here && order.is_listing)
        *order.is_listing = is_listing;
      if (is_here && order.whole && order.max_price > 0)
        await_payments(service, order.done);
      else if (is_here || result)
        is_here ? order.done({}) : order.done(unexpected(*result));
      return is_here || result.has_value();
    });
  }
};

download_inside::behavior_type download_actor(download_pointer self, node_context context, const digest& file,
                                              bool is_probe, const download_owner& owner,
                                              const service_pointer& service) {
  ++service->downloads;
  auto& state = self->state;
  state.self = self;
  state.file = file;
  state.is_probe = is_probe;
  state.owner = owner;
  state.service = service;
  auto& core =
    state.core.emplace(self, context, ticket_desk{},
                       download{{file, found_within, progress_within, context.rng.split("download"), false,
                                 bool{service->providers}, alias_of(file, service->links.self)}},
                       std::ref(state));
  core.start();
  if (is_probe)
    core.feed(download::found{});
  else
    store::ask<&library::holding>(service->store, {file}, asker{self}, [&core](const auto& found) {
      found ? core.feed(*found) : core.feed(found.error());
    });
  const auto look_again = [self] {
    send_after(self, handle<takes<look_at_readers>>{self}, look_at_readers_every, look_at_readers{true});
  };
  look_again();
  return {[&core](const download_input& came) {
            std::visit([&](const auto& input) { core.feed(input); }, came.input);
          },
          [&state](const pieces_came& came) { state.take(came); },
          [&state](const wait_order& order) { state.take(order); },
          [&core](const get_report& order) { order.done(core.snapshot()); },
          [&core](timer_fired fired) { core.wake(fired); },
          [&state, look_again](look_at_readers look) {
            state.count_readers();
            if (look.repeats)
              look_again();
          },
          resumes};
}

} // namespace

download_handle spawn_download(caf::actor_system& system, const node_context& context, const digest& file,
                               bool is_probe, const download_owner& owner, const service_pointer& service) {
  return spawn(system, context, download_actor, file, is_probe, owner, service);
}

} // namespace troupe::blocks
