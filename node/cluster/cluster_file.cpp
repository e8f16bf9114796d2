// SPDX-License-Identifier: BSD-3-Clause
#include "node/cluster/cluster_file.hpp"

#include "actors/store/data_directory.hpp"
#include "actors/store/posix_file.hpp"
#include "actors/store/text_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/peer_id_text.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/random.hpp"
#include "node/cluster/plane.hpp"
#include "transport/tls/cluster_authority.hpp"
#include "transport/tls/cluster_socket.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <fstream>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::cluster {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

/// One empty file for each drained worker, so that no crash can damage the list.
constexpr auto drained_folder = "drained";

/// Does nothing if it has one already.
expected<void, explained> certify(const fs::path& certificates, const std::string& name) {
  if (fs::exists(certificates / (name + ".pem")))
    return {};
  return transport::tls::issue_cluster_certificate(certificates, name);
}

/// Names all nodes up to `nodes`.
expected<void, explained> write_cluster_file(const fs::path& folder, const std::string& id,
                                             std::size_t nodes) {
  json::array names;
  for (std::size_t i = 1; i <= nodes; ++i)
    names.emplace_back(fmt::format("node-{}", i));
  return replace_file(folder / "cluster.json",
                      json::serialize(json::object{{"cluster", id}, {"nodes", std::move(names)}}) + '\n');
}

/// Makes a new cluster. If that was interrupted earlier, it goes on there.
expected<void, explained> make_new(const fs::path& folder, std::size_t nodes) {
  const auto certificates = folder / "certificates";
  std::error_code failed;
  fs::create_directories(certificates, failed);
  if (!failed)
    fs::create_directories(folder / "nodes", failed);
  if (failed)
    return unexpected(explained{fmt::format("{} cannot be created: {}", folder.string(), failed.message())});
  // `git add` in a project around the folder would publish these keys, the actors and the logs.
  std::ofstream{certificates / ".gitignore"} << "*\n";
  std::ofstream{folder / ".gitignore", std::ios::app} << "\n/durable/\n/*.log\n";
  std::array<std::uint8_t, 8> random{};
  fill_from_system(random);
  const auto begun = transport::tls::cluster_credentials::load(certificates, "authority", {});
  const auto id = begun ? (*begun)->cluster() : to_hex(byte_view{random});
  return (begun ? expected<void, explained>{} : transport::tls::make_cluster_authority(certificates, id))
    .and_then([&] { return certify(certificates, "controller"); })
    .and_then([&] { return certify(certificates, "service"); })
    .and_then([&] { return write_cluster_file(folder, id, nodes); }); // last: then the cluster exists
}

} // namespace

expected<void, explained> replace_file(const fs::path& path, const std::string& text) {
  const auto draft = path.string() + ".new";
  // Not store::open_file: other users may read these files.
  const store::unique_fd file{::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666)};
  int why = file ? store::write_all(file.get(), as_bytes(text)) : errno;
  if (!why && (::fsync(file.get()) != 0 || ::rename(draft.c_str(), path.c_str()) != 0))
    why = errno;
  if (!why)
    why = store::sync_folder(fs::absolute(path).parent_path());
  if (why)
    return unexpected(
      explained{fmt::format("{} cannot be written: {}", path.string(), store::error_text(why))});
  return {};
}

expected<cluster_file, explained> read_cluster_file(const fs::path& folder) {
  const auto path = (folder / "cluster.json").string();
  if (std::error_code failed; !fs::exists(path, failed) && !failed)
    return unexpected(explained{
      fmt::format("there is no cluster in {} (make one with: troupe cluster init)", folder.string())});
  const auto text = store::read_text_file(path);
  if (!text)
    return unexpected(explained{fmt::format("{} {}", path, text.error().text)});
  try {
    const auto whole = json::parse(*text);
    cluster_file made{std::string{whole.at("cluster").as_string()}, {}};
    for (const auto& each : whole.at("nodes").as_array())
      made.nodes.emplace_back(each.as_string());
    return made;
  } catch (const boost::system::system_error& why) { // its what() names the sources of the library
    return unexpected(explained{fmt::format("{} is damaged: {}", path, why.code().message())});
  } catch (const std::exception& why) {
    return unexpected(explained{fmt::format("{} is damaged: {}", path, why.what())});
  }
}

expected<void, explained> make_cluster(const fs::path& folder, std::size_t nodes, std::size_t workers) {
  if (!fs::exists(folder / "cluster.json")) {
    if (const auto made = make_new(folder, nodes); !made)
      return made;
  } else if (const auto file = read_cluster_file(folder); !file) {
    return unexpected(file.error());
  } else if (file->nodes.size() < nodes) {
    if (const auto added = write_cluster_file(folder, file->id, nodes); !added)
      return added;
  }
  for (std::size_t i = 1; i <= workers; ++i)
    if (const auto made = certify(folder / "certificates", fmt::format("worker-{}", i)); !made)
      return made;
  return {};
}

std::string founding_settings(std::string_view group_changes, const std::vector<peer_id>& founders) {
  constexpr std::size_t usual_members_max = 7;
  auto text = fmt::format("[agreement]\ngroup_changes = \"{}\"\nmembers_max = {}\nfounders = [\n",
                          group_changes, std::max(usual_members_max, founders.size()));
  for (const auto& founder : founders)
    text += fmt::format("  \"{}\",\n", to_base58(founder));
  return text + "]\n";
}

expected<void, explained> found_group(const fs::path& folder, std::string_view group_changes) {
  constexpr std::size_t founders_max = 32;
  const auto file = read_cluster_file(folder);
  if (!file)
    return unexpected(file.error());
  if (file->nodes.empty() || file->nodes.size() > founders_max)
    return unexpected(explained{fmt::format("a group has 1 to {} members (choose --nodes)", founders_max)});
  const auto path = folder / "node.toml";
  const auto settings = fs::exists(path) ? store::read_text_file(path.string()) : std::string{};
  if (!settings)
    return unexpected(explained{fmt::format("{} {}", path.string(), settings.error().text)});
  if (settings->contains("agreement"))
    return unexpected(
      explained{path.string() + " has settings of agreement (take them out, and add them again afterwards)"});
  std::vector<peer_id> founders;
  for (const auto& name : file->nodes) {
    const auto data = store::data_directory::open(folder / "nodes" / name);
    if (!data)
      return unexpected(data.error());
    if (const auto type = data->recorded(store::purpose::type); !type || *type)
      return unexpected(explained{name + " has run already, so it founds no group (choose a new --folder)"});
    founders.push_back(data->identity().id());
  }
  return replace_file(path, *settings + (settings->empty() ? "" : "\n") +
                              founding_settings(group_changes, founders));
}

expected<void, explained> check_worker_name(std::string_view name) {
  constexpr std::size_t name_max = 64; // The common name in a certificate cannot be longer.
  const auto is_plain = [](unsigned char each) { return each < 0x80 && std::isalnum(each) != 0; };
  if (is_worker_name(name) && name.size() <= name_max && is_plain(static_cast<unsigned char>(name.front())) &&
      std::ranges::all_of(name, [&](unsigned char each) {
        return is_plain(each) || each == '-' || each == '_' || each == '.';
      }))
    return {};
  return unexpected(
    explained{fmt::format("a worker cannot be called '{}' (use up to {} letters, digits, '-', '_' and "
                          "'.', and not authority, controller or service)",
                          printable(name), name_max)});
}

expected<void, explained> certify_worker(const fs::path& folder, const std::string& name) {
  return check_worker_name(name).and_then([&] { return certify(folder / "certificates", name); });
}

std::set<std::string> read_drained(const fs::path& folder) {
  std::set<std::string> all;
  std::error_code none;
  for (const auto& each : fs::directory_iterator{folder / drained_folder, none})
    all.insert(each.path().filename().string());
  return all;
}

expected<void, explained> write_drained(const fs::path& folder, const std::string& worker, bool drained) {
  const auto file = folder / drained_folder / worker;
  std::error_code failed;
  if (!drained)
    fs::remove(file, failed);
  else if (fs::create_directories(file.parent_path(), failed); !failed)
    if (const int why = store::create_whole(file, {}); why && why != EEXIST)
      failed = {why, std::generic_category()};
  if (failed)
    return unexpected(explained{fmt::format("{} cannot be changed: {}", file.string(), failed.message())});
  return {};
}

expected<roster, explained> read_roster(const fs::path& folder) {
  constexpr std::size_t roster_bytes_max = 64U << 20U;
  const auto path = folder / "roster.json";
  const auto text = store::read_file(path, roster_bytes_max);
  if (!text && text.error() != ENOENT)
    return unexpected(
      explained{fmt::format("{} cannot be read: {}", path.string(), store::error_text(text.error()))});
  auto content = roster_from(text ? as_text(*text) : "");
  if (!content)
    return unexpected(explained{fmt::format("{} is damaged: {}", path.string(), content.error().text)});
  content->drained = read_drained(folder);
  return content;
}

expected<void, explained> write_roster(const fs::path& folder, const roster& content) {
  auto workers = read_drained(folder);
  workers.insert(content.drained.begin(), content.drained.end());
  for (const auto& worker : workers)
    if (const auto written = write_drained(folder, worker, content.drained.contains(worker)); !written)
      return written;
  return replace_file(folder / "roster.json", to_text({content.nodes}));
}

std::string read_controller_address(const fs::path& folder) {
  const auto text = store::read_text_file((folder / "controller.json").string());
  boost::system::error_code failed;
  json::parse_options options;
  options.allow_invalid_utf8 = true; // it has a path
  const auto whole = json::parse(text.value_or(""), failed, {}, options);
  const auto* const listen = whole.is_object() ? whole.get_object().if_contains("listen") : nullptr;
  return listen != nullptr && listen->is_string() ? std::string{listen->get_string()} : "";
}

} // namespace troupe::cluster
