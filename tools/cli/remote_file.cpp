// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/remote_file.hpp"

#include "messages/codec/folder_listing.hpp"
#include "messages/codec/hex.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr int attempts_max = 5;                // in a row without progress
constexpr std::chrono::seconds find_limit{12}; // a node looks for a file for less than 10 s
constexpr std::chrono::seconds data_limit{95}; // without any data; then the request is sent again

/// 0 if the answer has no such header.
std::uint64_t header_number(const http_response& answer, std::string_view header) {
  for (const auto& [name, value] : answer.headers)
    if (name == header)
      return std::strtoull(value.c_str(), nullptr, 10);
  return 0;
}

/// Further requests name the root, as a feed may change meanwhile.
remote_file entry_at(const json::object& told) {
  const auto root = text_in(told, "root");
  const auto address =
    folders::file_address::parse(told.at("address").is_null() ? root : text_in(told, "address")).value();
  return {address.text(),
          address.store == folders::store_kind::overlay,
          "/files/" + root + json::value_to<std::string>(told.at("path")),
          to_hex(address.hash),
          text_in(told, "name"),
          number_in(told, "size").value(),
          static_cast<std::uint8_t>(number_in(told, "parity").value_or(0)),
          text_in(told, "kind")};
}

} // namespace

expected<remote_file, explained> find_file(const file_options& options, const std::string& address) {
  if (is_path(address))
    return ask_path(options, address).map([&](const std::string& told) {
      return entry_at(json::parse(told).as_object());
    });
  const auto at = place_of(address);
  if (!at)
    return unexpected(at.error());
  remote_file made{at->address, at->in_overlay, at->path, at->address};
  // If-None-Match skips the content, which can be slow to fetch. HEAD would also skip the text of an error.
  http_request first{"GET", made.path};
  first.headers = {{"If-None-Match", "*"}};
  const auto found = transfer_patiently(options, first, find_limit);
  if (!found)
    return unexpected(found.error());
  if (found->status != 304)
    return unexpected(explained{refusal_at(options, made.path, *found)});
  if (made.in_overlay) {
    const auto head = transfer_patiently(options, {"HEAD", made.path}, find_limit);
    if (!head)
      return unexpected(head.error());
    if (head->status != 200)
      return unexpected(explained{refusal(*head)});
    made.size = header_number(*head, "content-length");
    made.parity = static_cast<std::uint8_t>(header_number(*head, "troupe-parity"));
    return made;
  }
  const auto told = ask_node(options, "GET", made.path + "/status");
  if (!told)
    return unexpected(told.error());
  const auto about = json::parse(*told).as_object();
  made.root = text_in(about, "tree");
  made.name = text_in(about, "name");
  made.size = about.at("size").to_number<std::uint64_t>();
  return made;
}

bool may_try_again(const file_options& options, int tries, int tries_max,
                   std::chrono::steady_clock::time_point progress_at, std::string& why) {
  // A node that has just started may not have met its peers yet.
  constexpr std::chrono::seconds peerless_max{7};
  const auto waited = std::chrono::steady_clock::now() - progress_at;
  if (options.wait)
    return waited < std::chrono::seconds{*options.wait};
  if (tries >= tries_max || waited < peerless_max)
    return tries < tries_max;
  const auto known = ask_node(options, "GET", "/peers");
  const auto is_other_node = [](const boost::json::value& peer) {
    return peer.at("connected").as_bool() && !peer.at("self").as_bool();
  };
  if (!known || std::ranges::any_of(boost::json::parse(*known).at("peers").as_array(), is_other_node))
    return true;
  why = "the node has no connected peer to ask, and --wait SECONDS would wait for one";
  return false;
}

expected<void, explained> download_range(const file_options& options, const remote_file& about,
                                         const folders::byte_range& part, std::uint64_t had,
                                         const piece_taker& take, progress_line& shown) {
  shown.skip(had);
  auto progress_at = std::chrono::steady_clock::now();
  for (int attempt = 0; had < part.size;) {
    const auto before = had;
    http_request request{"GET", about.path};
    if (about.kind == "folder")
      request.query = {{"format", "raw"}};
    request.headers = {
      {"Range", fmt::format("bytes={}-{}", part.first + before, part.first + part.size - 1)}};
    bool has_failed_here = false;
    const auto asked_at = std::chrono::steady_clock::now();
    const auto answer =
      transfer_patiently(options, request, data_limit,
                         [&](const http_response&, std::string_view piece) -> expected<void, explained> {
                           shown.add(piece.size());
                           progress_at = std::chrono::steady_clock::now();
                           had += piece.size();
                           const auto taken = take(piece);
                           has_failed_here = !taken;
                           return taken;
                         });
    if (has_failed_here)
      return unexpected(answer.error());
    auto why = answer ? refusal(*answer) : answer.error().text;
    // The file was found before. A node that has just started again may not have met its peers yet.
    if (answer && answer->status != 206 && answer->status != 404)
      return unexpected(explained{why});
    // A node gives up a download that stalls. So if it works and has not done that, a part is on its way.
    const bool is_slow = !answer && std::chrono::steady_clock::now() - asked_at >= data_limit &&
                         transfer(options, {"GET", about.path + "/status"}, answer_limit);
    attempt = had > before || is_slow ? 0 : attempt + 1;
    if (had < part.size && !is_slow && !may_try_again(options, attempt, attempts_max, progress_at, why))
      return unexpected(explained{
        fmt::format("{} of {} have come, and nothing more: {} (run the same command again to go on)",
                    size_text(had), size_text(part.size), why)});
    if (had < part.size) {
      shown.say("waiting for the rest");
      pause(std::chrono::seconds{std::min(attempt, attempts_max)}); // the node may start again
    }
  }
  return {};
}

} // namespace troupe::cli
