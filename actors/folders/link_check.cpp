// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/link_check.hpp"

#include <deque>

namespace troupe::folders {

expected<void, explained> check_link(const link_map& entries, const std::filesystem::path& link) {
  auto here = link.parent_path();
  std::deque<std::filesystem::path> rest{link.filename()};
  bool is_in_folder = true;
  for (std::size_t links = 0; !rest.empty();) {
    const auto name = std::move(rest.front());
    rest.pop_front();
    if (name.is_absolute() || (name == ".." && here.empty()))
      return unexpected(explained{"leads out of the folder (--follow-links stores what it leads to)"});
    if (name.empty() || name == ".")
      continue;
    const auto found = entries.find(here / name);
    if (!is_in_folder || (name != ".." && found == entries.end()))
      return unexpected(
        explained{"leads nowhere, or to an entry that is left out (remove it, or use --exclude)"});
    if (name == "..") {
      here = here.parent_path();
    } else if (found->second.kind != entry_kind::link) {
      here /= name;
      is_in_folder = found->second.kind == entry_kind::folder;
    } else if (++links <= path_links_max) {
      const std::filesystem::path target{found->second.target};
      rest.insert(rest.begin(), target.begin(), target.end());
    } else {
      return unexpected(explained{"leads through too many links"});
    }
  }
  return {};
}

} // namespace troupe::folders
