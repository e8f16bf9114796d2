// SPDX-License-Identifier: BSD-3-Clause
#include "actors/blocks/file_census.hpp"

#include "actors/runtime/state_list.hpp"
#include "messages/codec/blocks_codec.hpp"
#include "messages/codec/hex.hpp"

namespace troupe::blocks {

expected<boost::json::object, explained> file_census::take(library& files, time_point now) {
  const std::shared_ptr values{values_};
  boost::json::object state{{"blocks", values->size()}, {"used", values->used()}};
  if (count_ > always_counted_max && now - counted_ < count_lasts) {
    state["counted_ms_ago"] = (now - counted_) / std::chrono::milliseconds{1};
  } else {
    const auto collections = values->collections();
    if (!collections)
      return unexpected(explained{std::string{describe(collections.error())}});
    count_ = collections->size();
    counted_ = now;
    first_.clear();
    for (std::size_t i = 0; i < std::min(count_, listed_max); ++i)
      first_.push_back((*collections)[i].id);
  }
  std::vector<file_status> listed;
  for (const auto& hash : first_)
    if (const auto file = files.status({content::manifest, hash}))
      listed.push_back(*file);
    else if (file.error() != blocks_errc::unknown_file)
      return unexpected(explained{describe(file.error())});
  add_list(state, "files", listed, [](const file_status& file) {
    // Whoever knows the address can read the file, and other nodes get this state.
    return boost::json::object{{"announced_as", to_hex(announced_as(file.id.hash))},
                               {"size", file.about.size},
                               {"parts", file.parts_all()},
                               {"stored", file.parts},
                               {"pinned", file.is_pinned}};
  });
  if (count_ > first_.size()) {
    const auto too_long = listed.size() - state.at("files").as_array().size();
    state["files_cut"] = count_ - first_.size() + too_long;
  }
  return state;
}

} // namespace troupe::blocks
