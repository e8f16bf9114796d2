// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/folder_probe.hpp"

#include "messages/crypto/random.hpp"

#include <fmt/format.h>

#include <cerrno>

#include <fcntl.h>
#include <sys/file.h>

namespace troupe::cluster {
namespace {

constexpr auto probes_folder = "probes";

std::vector<std::filesystem::path> probes_in(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> names;
  std::error_code failed;
  for (std::filesystem::directory_iterator each{folder / probes_folder, failed}, end; !failed && each != end;
       each.increment(failed))
    names.push_back(each->path().filename());
  return names;
}

} // namespace

folder_probe::folder_probe(const std::filesystem::path& folder, const std::string& owner)
  : name_(fmt::format("{}.{:016x}", owner, seed_from_system())), file_(folder / probes_folder / name_) {
  std::error_code ignored;
  std::filesystem::create_directory(file_.parent_path(), ignored);
  for (const auto& earlier : probes_in(folder))
    if (earlier.stem() == owner && !is_probe_locked(folder, earlier))
      std::filesystem::remove(file_.parent_path() / earlier, ignored);
  if (auto file = store::open_file(file_, O_RDWR | O_CREAT | O_EXCL);
      file && ::flock(file->get(), LOCK_EX) == 0)
    lock_ = *std::move(file);
}

folder_probe::~folder_probe() {
  std::error_code ignored;
  std::filesystem::remove(file_, ignored);
}

bool is_probe_locked(const std::filesystem::path& folder, const std::string& probe) {
  const auto file =
    store::open_file(folder / probes_folder / std::filesystem::path{probe}.filename(), O_RDONLY);
  return file && ::flock(file->get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::set<std::string> probing_processes(const std::filesystem::path& folder) {
  std::set<std::string> owners;
  for (const auto& probe : probes_in(folder))
    if (is_probe_locked(folder, probe))
      owners.insert(probe.stem());
  return owners;
}

} // namespace troupe::cluster
