// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/services/chunks/chunks.hpp"

#include "messages/codec/chunks_codec.hpp"
#include "messages/codec/custody_codec.hpp"
#include "tools/lab/check/check.hpp"
#include "tools/lab/services/chunks/insured.hpp"
#include "tools/lab/services/chunks/uploads.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

class chunk_check : public check {
public:
  chunk_check(std::string_view name, chunk_event::step about, std::string_view of,
              std::string_view workload = chunks_spec::kind)
    : check(name), about_(about), of_(of), workload_(workload) {}

  void saw(const observation& what) override {
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    const auto* told = event ? dynamic_cast<const chunk_event*>(event->get()) : nullptr;
    if (!told || told->which() != about_)
      return;
    if (!told->error().empty())
      complain(what.at, told->error());
    chunks_ += told->count();
  }

  void judge(const final_state& end, duration at) override {
    if (!end.reached || !end.can_agree) // otherwise nobody was asked at the end
      return checked(end, 0, "");
    if (chunks_ == 0)
      complain(at, end.unsettled.empty()
                     ? fmt::format("no chunk was checked: this needs a workload of kind \"{}\"", workload_)
                     : end.unsettled);
    checked(end, chunks_, of_);
  }

private:
  chunk_event::step about_;
  std::string_view of_;
  std::string_view workload_;
  std::size_t chunks_ = 0;
};

class synced_check final : public chunk_check {
public:
  synced_check() : chunk_check("chunks-synced", chunk_event::step::stored, " chunks") {}
};

class readable_check final : public chunk_check {
public:
  readable_check() : chunk_check("chunks-readable", chunk_event::step::read, " chunks read") {}
};

class followed_check final : public chunk_check {
public:
  followed_check() : chunk_check("feeds-followed", chunk_event::step::followed, " updates", "feeds") {}
};

class damage_check final : public chunk_check {
public:
  damage_check() : chunk_check("damage-small", chunk_event::step::damaged, " bits flipped", "damage") {}
};

} // namespace

void add_chunks(service_tables& to) {
  to.workloads.push_back(chunks_kind());
  to.workloads.push_back(uploads_kind());
  to.workloads.push_back(feeds_kind());
  to.workloads.push_back(insured_kind());
  to.workloads.push_back(damage_kind());
  to.checks.insert(
    to.checks.end(),
    {
      {"chunks-synced", "each chunk ends on all correct nodes that should store it, in time",
       new_check<synced_check>, false},
      {"chunks-readable", "each correct node can read files from their chunks", new_check<readable_check>,
       false},
      acknowledged_kind(),
      {"feeds-followed",
       "no number of a feed has two contents, and followers get each update once and in order",
       new_check<followed_check>, false},
      {"damage-small",
       "a flipped bit in a store costs at most one chunk or block, and `check` reports that loss",
       new_check<damage_check>, false},
    });
  add_insured_checks(to);
  to.actors.insert(to.actors.end(), {"chunk-store", "chunk-server", "chunk-pins", "retrieval", "fetch",
                                     "streams", "syncer", "downloads", "feeds", "feed-exchange", "feed-pins",
                                     "custody", "insurer", "policyholder"});
  for (const auto& row : chunks::retrieval_messages.rows)
    to.frames.push_back({row.type, row.name});
  for (const auto& row : chunks::stream_messages.rows)
    to.frames.push_back({row.type, row.name});
  for (const auto& row : chunks::feed_messages.rows)
    to.frames.push_back({row.type, row.name});
  for (const auto& row : chunks::custody::custody_messages.rows)
    to.frames.push_back({row.type, row.name});
  add_chunk_liars(to);
  add_faulty_insurers(to);
}

} // namespace troupe::lab
