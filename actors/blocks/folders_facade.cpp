// SPDX-License-Identifier: BSD-3-Clause
// Puts, pins and checks the entries of folders. Packs are cut on the actor `uploads`, and the rest runs on
// the node's caller.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/store/files/facade_interface.hpp"

namespace troupe::blocks {
namespace {

class folder_upload final : public store::upload<store_actor::address, content_id, file_problem> {
public:
  folder_upload(const running& service, std::shared_ptr<http_body> pack, files::answer<content_id> done)
    : upload(service.store, service.uploads, std::move(pack), {service.links.caller, std::move(done)}) {}

private:
  void begin() override {
    order<&library::begin_upload>({ticket_, body_->known_size().value_or(0)});
    read();
  }
  void take(byte_view piece) override {
    const auto finish = [this](const digest&) {
      entries_.flush();
      order<&library::finish_upload>({ticket_, "", ""}, [this](const auto& id) { end(*id); });
    };
    if (const auto taken = piece.empty() ? folder_.finish().map(finish) : folder_.add(as_text(piece)); !taken)
      end(unexpected(unreadable(taken.error())));
  }

  entry_cutter entries_{
    [this](new_entries next) { order<&library::add_entries>({ticket_, std::move(next)}); }};
  folders::folder_cutter folder_{folders::store_kind::blocks,
                                 {[this](byte_view content) { entries_.add(content); },
                                  [this] { return entries_.finish(); },
                                  [this](auto contents) { return entries_.add_small(contents); }}};
};

/// Downloads whole files, some at a time, until one fails.
struct entry_downloads : std::enable_shared_from_this<entry_downloads> {
  static constexpr std::size_t open_max = 128;       // small files
  static constexpr std::size_t download_weight = 11; // so others take 12 of a node's 16 downloads

  service_pointer service;
  digest folder{};
  std::vector<folders::entry> left;
  std::optional<std::weak_ptr<const void>> prober; ///< nothing: the files are stored
  outcome_taker done;
  std::uint64_t max_price = 0;
  std::size_t open = 0;
  expected<void, file_problem> result = {};

  void go_on() {
    for (; result && open < open_max && !left.empty(); left.pop_back()) {
      const bool is_small = !prober && left.back().size <= piece_size;
      const auto weight = is_small ? 1 : download_weight;
      const auto came = [self = shared_from_this(), weight](const expected<void, file_problem>& how) {
        self->open -= weight;
        self->result = self->result ? how : self->result;
        self->go_on();
      };
      open += weight;
      post(service->network, wait_order{left.back().hash,
                                        std::nullopt,
                                        true,
                                        prober.value_or(weak_from_this()),
                                        {service->links.caller, came},
                                        UINT32_MAX,
                                        prober.has_value(),
                                        folder,
                                        is_small,
                                        nullptr,
                                        max_price});
    }
    if (open == 0)
      done(result);
  }
};

void probe_rest(const entry_downloads& plan, const std::shared_ptr<folders::folder_index>& index) {
  constexpr std::size_t at_once = 1'024;
  index->next(at_once, [plan, index](const expected<std::vector<digest>, explained>& files) {
    if (!files)
      return plan.done(unexpected(file_problem{404, files.error().text}));
    if (files->empty())
      return plan.done({});
    const auto some = std::make_shared<entry_downloads>(plan);
    for (const auto& file : std::set<digest>{files->begin(), files->end()})
      some->left.push_back({.hash = file});
    some->done = [plan, index](const auto& result) { result ? probe_rest(plan, index) : plan.done(result); };
    some->go_on();
  });
}

} // namespace

void put_folder(const service_pointer& service, std::shared_ptr<http_body> pack,
                files::answer<content_id> done) {
  if (!store::admit_to_keep(service, done))
    return;
  const auto stored = [network = service->network, done](const expected<content_id, file_problem>& id) {
    if (id)
      post(network, peer_context::news{id->hash, std::nullopt});
    done(id);
  };
  std::make_shared<folder_upload>(*service, folders::screened(std::move(pack), {folders::store_kind::blocks}),
                                  stored)
    ->start();
}

/// The listings of one round tell the entries for the next.
void complete_folder(const service_pointer& service, const digest& file, const outcome_taker& done,
                     std::uint64_t max_price) {
  constexpr std::size_t round_min = 1'024;
  const content_id id{content::manifest, file};
  store::ask<&library::pin_entries>(service->store, {id}, service->links.caller, [=](auto missing) {
    if (!missing || missing->empty())
      return done(missing.map([](const auto&) {}).map_error(file_problem::of));
    const auto came = [=](const expected<void, file_problem>& result) {
      if (result)
        return complete_folder(service, file, done, max_price);
      store::ask<&library::pin_entries>(service->store, {id}, service->links.caller,
                                        [=](const auto&) { done(result); }); // keeps those that have come
    };
    const auto all = std::make_shared<entry_downloads>();
    all->service = service;
    all->folder = file;
    all->max_price = max_price;
    // A round takes only some, so that they are kept soon, and an unpin ends the work. It begins anywhere, so
    // that entries which nobody has do not hold up the same others at each try.
    const auto start = service->links.context.clock->wall_ms() % missing->size();
    std::ranges::rotate(*missing, missing->begin() + static_cast<std::ptrdiff_t>(start));
    missing->resize(std::min(missing->size(), std::max<std::size_t>(round_min, missing->size() / 4)));
    all->left = *std::move(missing);
    all->done = came;
    all->go_on();
  });
}

void probe_entries(const service_pointer& service, const digest& folder,
                   const std::weak_ptr<const void>& asker, const outcome_taker& done,
                   std::uint64_t max_price) {
  find_manifest(service, folder, std::nullopt, [=](const expected<manifest, file_problem>& about) {
    if (!about)
      return done(unexpected(about.error()));
    entry_downloads plan;
    plan.service = service;
    plan.folder = folder;
    plan.prober = asker;
    plan.max_price = max_price;
    plan.done = done;
    const folders::entry listing{folders::entry_kind::folder, about->size, folder};
    probe_rest(plan,
               std::make_shared<folders::folder_index>(file_source_of(service, folder, max_price), listing));
  });
}

} // namespace troupe::blocks
