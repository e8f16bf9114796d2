// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/publish_command.hpp"

#include "messages/codec/utf8.hpp"
#include "tools/cli/feed_update.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

/// Returns the link to a feed on the node's gateway, or only feed:ID if the node has no gateway.
std::string link_to(const api_options& options, const std::string& id) {
  const auto answer = ask_node(options, "GET", "/gateway");
  if (!answer)
    return "feed:" + id;
  const auto told = json::parse(*answer).as_object();
  auto base = text_in(told, "url");
  const auto port = base.substr(base.rfind(':'));
  const std::string scheme = base.starts_with("https:") ? "https://" : "http://";
  // Only under these two names does the site get a host of its own.
  if (const auto domain = text_in(told, "domain"); !domain.empty())
    base = scheme + domain + (port == (scheme == "http://" ? ":80" : ":443") ? "" : port);
  else if (base == scheme + "127.0.0.1" + port || base == scheme + "0.0.0.0" + port ||
           base.starts_with(scheme + "[::"))
    base = scheme + "localhost" + port;
  return fmt::format("{}/feed:{}/", base, id);
}

/// `target` is the address, which a path may follow. Returns the exit code.
int move_link(const publish_options& options, const std::string& address, const std::string& target) {
  return put_update({{options}, options.topic, target, options.copies}, [&](json::object told) {
    const auto link = link_to(options, text_in(told, "id"));
    told["address"] = address;
    told["link"] = link;
    std::cout << (options.json ? json::serialize(told) : link) << '\n';
  });
}

// ---- versions

struct kept_version {
  std::string address;
  std::uint64_t number; ///< of the update that leads to it, or 0
};

std::vector<kept_version> versions_in(const json::value& answer) {
  std::vector<kept_version> all;
  for (const auto& one : answer.at("versions").as_array())
    all.push_back({text_in(one.as_object(), "address"), number_in(one.as_object(), "number").value_or(0)});
  return all;
}

expected<std::string, explained> ask_versions(const publish_options& options) {
  return ask_node(options, "GET", "/feeds/versions", {{"topic", options.topic}});
}

expected<std::string, explained> trim(const publish_options& options, std::size_t keep,
                                      const std::string& spared, bool keeps_here) {
  http_fields query{
    {"topic", options.topic}, {"keep", std::to_string(keep)}, {"keep_here", keeps_here ? "true" : "false"}};
  if (!spared.empty())
    query.emplace_back("spare", spared);
  return ask_node(options, "DELETE", "/feeds/versions", std::move(query));
}

/// Gives up the oldest versions, one at a time, while a node has no room for the new one. A peer can lie
/// about its room, so on its word a version only loses its copies, and stays here.
class room_maker {
public:
  explicit room_maker(const publish_options& options) : options_(&options) {}

  bool operator()(const std::string& new_address) {
    const auto kept =
      ask_versions(*options_).map([](const auto& text) { return versions_in(json::parse(text)); });
    if (!kept)
      return false;
    const auto linked = static_cast<std::size_t>(std::ranges::count_if(*kept, &kept_version::number));
    // If this node has stored the new version, then its peers are the ones that lack room.
    const bool is_stored_here = !new_address.empty() || linked < kept->size();
    auto& keep = is_stored_here ? keep_on_peers_ : keep_here_;
    keep = std::min(keep, linked);
    if (keep <= 1 && ++idle_tries_ > idle_tries_max)
      return false;
    if (keep > 1 && !is_stored_here)
      complain("publish: the oldest version is removed, as this node has no room for the new one");
    keep -= keep > 1 ? 1U : 0U;
    if (!trim(*options_, keep, new_address, is_stored_here))
      return false;
    if (is_stored_here) // Other nodes need a moment to hear that a version has ended.
      pause(std::chrono::seconds{2});
    return true;
  }

private:
  static constexpr int idle_tries_max = 2;

  const publish_options* options_;
  std::size_t keep_here_ = SIZE_MAX;
  std::size_t keep_on_peers_ = SIZE_MAX;
  int idle_tries_ = 0;
};

int list_versions(const publish_options& options) {
  return print_answer("publish", ask_versions(options), options.json, [](const json::object& told) {
    for (const auto& [address, number] : versions_in(told))
      std::cout << fmt::format("{:>6}  {}\n", number > 0 ? std::to_string(number) : "-", address);
  });
}

/// The versions are ordered by their latest updates, so a second call returns to where the first has begun.
int go_back(const publish_options& options) {
  const auto answer = ask_versions(options);
  if (!answer)
    return fail("publish", answer.error().text);
  const auto told = json::parse(*answer);
  const auto route = "/feeds/" + text_in(told.as_object(), "id");
  const auto latest = ask_node(options, "GET", route);
  if (!latest)
    return fail("publish", "nothing is published under this topic: " + latest.error().text);
  const auto present = number_in(json::parse(*latest).as_object(), "number").value_or(0);
  const auto kept = versions_in(told);
  const auto wanted = std::ranges::find_if(kept, [&](const kept_version& one) {
    return options.back_to > 0 ? one.number == options.back_to : one.number > 0 && one.number < present;
  });
  if (wanted == kept.end())
    return fail("publish", "this node keeps no such version (`troupe publish --versions TOPIC` lists them)");
  const auto update = ask_node(options, "GET", route, {{"number", std::to_string(wanted->number)}});
  if (!update)
    return fail("publish", update.error().text);
  auto waiting = options;
  waiting.make_room = room_maker{options};
  if (const auto code = options.copies == 0U ? exit_ok : await_copies(waiting, wanted->address, 0);
      code != exit_ok)
    return code;
  return move_link(options, wanted->address, json::value_to<std::string>(json::parse(*update).at("content")));
}

int publish_version(const publish_options& given) {
  // An empty folder, as after a build that has failed, must not take a site away.
  if (std::error_code unknown; std::filesystem::is_empty(given.file, unknown))
    return fail("publish", printable(given.file) + " is empty");
  auto options = given;
  options.version_of = given.topic;
  options.make_room = room_maker{given};
  std::string address;
  const auto stored =
    put_and_await(options, [&](const std::string& told, const std::string&) { address = told; });
  if (stored == exit_partial)
    complain(
      "publish: the link has not moved, as the new version lacks copies (connect a full node with room "
      "and publish again, or add --copies 0 to rely on this node alone)");
  if (stored != exit_ok)
    return stored;
  auto target = address;
  // The name of a single file gives it its type. The slash keeps a blank at the end of that name.
  if (std::error_code unknown; std::filesystem::is_regular_file(options.file, unknown))
    target += "/" + std::filesystem::path{options.file}.filename().string() + "/";
  // Until other nodes have the update, their visitors need the old version.
  if (const auto moved = move_link(options, address, target); moved != exit_ok)
    return moved;
  if (const auto dropped = trim(options, options.keep, address, false); !dropped)
    complain("publish: the old versions stay until the next time: " + dropped.error().text);
  return exit_ok;
}

} // namespace

int run_publish(const publish_options& given) {
  auto options = given;
  const bool takes_folder = !options.goes_back && !options.lists_versions;
  if (!takes_folder && !options.topic.empty())
    return usage_error("publish", "--back and --versions take only the topic");
  if (!takes_folder)
    options.topic = std::exchange(options.file, {});
  if (options.topic.empty())
    return usage_error("publish", "the topic is empty or missing (is a shell variable unset?)");
  if (takes_folder)
    return publish_version(options);
  return options.goes_back ? go_back(options) : list_versions(options);
}

} // namespace troupe::cli
