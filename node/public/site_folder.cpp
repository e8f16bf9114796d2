// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/site_folder.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/media_type.hpp"
#include "messages/crypto/sha256.hpp"
#include "transport/http/request_target.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe {
namespace {

/// An open file, with a tag that changes with its content. The tag is empty unless this is a readable,
/// regular file.
struct site_file {
  explicit site_file(const std::filesystem::path& path)
    : descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {
    // The tag has the inode, as builds often give all files the same time.
    if (::fstat(descriptor.get(), &status) == 0 && S_ISREG(status.st_mode))
      tag = fmt::format("{:x}-{:x}-{:x}-{:x}", status.st_ino, status.st_size, status.st_mtim.tv_sec,
                        status.st_mtim.tv_nsec);
  }

  store::unique_fd descriptor;
  struct stat status{};
  std::string tag;
};

/// Opens the file for each piece. Slow clients would otherwise hold the descriptors that the store needs.
class site_file_body final : public http_body {
public:
  site_file_body(std::filesystem::path path, std::string tag, std::uint64_t first)
    : path_(std::move(path)), tag_(std::move(tag)), offset_(static_cast<off_t>(first)) {}

  void next(taker take) override {
    const site_file file{path_};
    std::string piece(32U << 10U, '\0');
    const auto size =
      file.tag == tag_ ? ::pread(file.descriptor.get(), piece.data(), piece.size(), offset_) : -1;
    if (size <= 0)
      return take(unexpected(explained{"the file has changed, or cannot be read"}));
    offset_ += size;
    piece.resize(static_cast<std::size_t>(size));
    take(std::move(piece));
  }

private:
  std::filesystem::path path_;
  std::string tag_;
  off_t offset_;
};

/// A later file may get the same inode. Unlike the tag of a running download, this one may change needlessly.
std::string version_of(const site_file& file) {
  return fmt::format("{}-{:x}-{:x}", file.tag, file.status.st_ctim.tv_sec, file.status.st_ctim.tv_nsec);
}

/// Returns an empty text unless the whole file could be read.
std::string entity_tag_of(const site_file& file) {
  digest sum{};
  bytes piece;
  for (auto left = static_cast<std::size_t>(file.status.st_size); left > 0; left -= piece.size()) {
    piece.resize(std::min(left, site_folder::quick_bytes));
    if (::read(file.descriptor.get(), piece.data(), piece.size()) != std::ssize(piece))
      return "";
    sum = sha256({sum, piece});
  }
  return fmt::format(R"("{:.32}")", to_hex(sum));
}

/// Refuses "..", and hidden files such as .git and .env. An empty segment could turn a redirect into one to
/// another host.
bool is_site_path(std::string_view path) {
  constexpr std::string_view well_known = "/.well-known/";
  return path.starts_with('/') && path.find("//") == std::string_view::npos &&
         path.find("/.", path.starts_with(well_known) ? 1 : 0) == std::string_view::npos;
}

} // namespace

std::optional<std::filesystem::path> path_within(const std::filesystem::path& folder,
                                                 const std::filesystem::path& path) {
  std::error_code ignored; // A failure gives an empty path.
  const auto root = std::filesystem::canonical(folder, ignored);
  const auto real = std::filesystem::weakly_canonical(path, ignored);
  return !root.empty() &&
             std::mismatch(root.begin(), root.end(), real.begin(), real.end()).first == root.end()
           ? std::optional{real}
           : std::nullopt;
}

std::string site_folder::known_tag(const std::string& version) {
  const std::scoped_lock lock{guard_};
  const auto known = tags_.find(version);
  return known == tags_.end() ? "" : known->second;
}

std::optional<http_response> site_folder::response_to(const http_request& request, bool may_block) {
  const auto name = request.path.ends_with('/') ? request.path + "index.html" : request.path;
  const auto path = request.method == "GET" && is_site_path(name)
                      ? path_within(folder_, folder_ / name.substr(1))
                      : std::nullopt;
  const site_file file{path.value_or("")};
  if (S_ISDIR(file.status.st_mode) && name == request.path) // Relative links need the slash.
    return http_response{.status = 307,
                         .headers = {{"Location", transport::target_of({"GET", name + '/', request.query})}}};
  if (!path || file.tag.empty())
    return http_error(404, "there is no such page");
  const auto version = version_of(file);
  auto entity_tag = known_tag(version);
  if (entity_tag.empty()) {
    const bool is_large = std::cmp_greater(file.status.st_size, quick_bytes);
    if (is_large && !may_block)
      return std::nullopt;
    // After a deployment, many clients ask for the same large file at once.
    auto& reading = reading_.at(std::hash<std::string>{}(version) % reading_.size());
    const auto one_at_a_time = is_large ? std::unique_lock{reading} : std::unique_lock<std::mutex>{};
    entity_tag = known_tag(version);
    entity_tag = entity_tag.empty() ? entity_tag_of(file) : entity_tag;
    if (entity_tag.empty())
      return http_error(503, "the file has changed, or cannot be read");
    constexpr std::size_t tags_max = 100'000;
    const std::scoped_lock lock{guard_};
    if (tags_.size() >= tags_max)
      tags_.clear();
    tags_[version] = entity_tag;
  }
  http_response response{.content_type = media_type_of(name),
                         .headers = {{"ETag", entity_tag}, {"Cache-Control", "no-cache"}}};
  if (file.status.st_size > 0)
    response.file = {static_cast<std::uint64_t>(file.status.st_size),
                     [path = *path, tag = file.tag](std::uint64_t first, std::uint64_t) {
                       return std::make_shared<site_file_body>(path, tag, first);
                     }};
  return response;
}

} // namespace troupe
