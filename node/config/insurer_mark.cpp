// SPDX-License-Identifier: BSD-3-Clause
#include "node/config/insurer_mark.hpp"

#include "actors/store/posix_file.hpp"
#include "messages/codec/peer_id_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace troupe {
namespace {

std::filesystem::path insurer_mark_of(const node_config& config) {
  return (std::filesystem::path{config.data} / (config.key.empty() ? "identity.key" : config.key)) +=
         ".insurer";
}

bool has_chunk_store(const node_config& config) {
  std::error_code failed;
  const bool is_empty =
    std::filesystem::is_empty(std::filesystem::path{config.data} / "chunks" / "log", failed);
  return !config.data.empty() && !failed && !is_empty;
}

} // namespace

expected<void, explained> check_insurer_mark(const node_config& config) {
  constexpr std::size_t path_max = 4'096;
  const bool has_new_key = config.data.empty() && (config.key.empty() || config.key == "identity.key");
  const auto mark = insurer_mark_of(config);
  const auto place = has_new_key ? unexpected(0) : store::read_file(mark, path_max);
  if (!place || has_chunk_store(config))
    return {};
  const auto text = as_text(*place);
  std::error_code unknown;
  return unexpected(explained{
    fmt::format("this node is an insurer whose chunks were in {}, but {} (mount the disk, or correct "
                "node.data; if they are "
                "lost for good, delete {}: the node then admits the loss to whoever challenges it)",
                text.substr(0, text.find('\n')),
                config.data.empty() ? "it has no data directory"
                                    : std::filesystem::absolute(config.data, unknown).string() + " has none",
                mark.string())});
}

expected<void, explained> make_insurer_mark(const node_config& config, const peer_id& self) {
  const auto setting = config.services.find("chunks.insurers");
  const auto* const insurers =
    setting == config.services.end() ? nullptr : std::get_if<std::vector<std::string>>(&setting->second);
  const auto is_self = [id = to_base58(self)](const std::string& listed) {
    return listed.find(id) != std::string::npos;
  };
  const auto mark = insurer_mark_of(config);
  std::error_code unknown;
  if (insurers == nullptr || std::ranges::none_of(*insurers, is_self) || !has_chunk_store(config) ||
      std::filesystem::exists(mark, unknown))
    return {};
  const auto place = std::filesystem::absolute(config.data, unknown).string() + "\n";
  if (const int error = store::create_whole(mark, as_bytes(place)))
    return unexpected(explained{fmt::format(
      "{} cannot be written: {}. Without that file, nothing keeps this insurer from starting without its "
      "chunks (create it, with the path of the data directory as its content)",
      mark.string(), store::error_text(error))});
  return {};
}

} // namespace troupe
