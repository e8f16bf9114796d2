// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/publish_command.hpp"

#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/feed_update.hpp"
#include "tools/cli/put_command.hpp"
#include "tools/process/pause.hpp"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

struct publish_options : content_options {
  std::string topic;
  unsigned keep = 0; ///< versions, with the new one; 0: as many as the last time
  bool lists_versions = false;
  bool goes_back = false;
  std::uint64_t back_to = 0; ///< the number of a version; 0: the version before the present one
};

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
  std::uint64_t number; ///< That of the update which has published it, or 0.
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

expected<std::string, explained> trim(const publish_options& options, http_fields query) {
  query.emplace_back("topic", options.topic);
  return ask_node(options, "DELETE", "/feeds/versions", std::move(query));
}

/// Ends the claims of the oldest versions, one at a time, while peers have no room for the new one. A peer
/// can lie about its room, so these versions stay on this node.
class room_maker {
public:
  /// `address` gets that of the new version, which a light node only tells once a full node has it.
  room_maker(const publish_options& options, std::string& address) : options_(&options), address_(&address) {}

  bool operator()(const std::string& told) {
    const auto kept =
      ask_versions(*options_).map([](const auto& text) { return versions_in(json::parse(text)); });
    if (!kept)
      return false;
    const auto unlinked = std::ranges::find(*kept, 0U, &kept_version::number);
    if (told.empty() && unlinked == kept->end()) // This node is the one that lacks room.
      return false;
    *address_ = told.empty() ? unlinked->address : told;
    keep_ = std::min(keep_, static_cast<std::size_t>(std::ranges::count_if(*kept, &kept_version::number)));
    if (keep_ <= 1 && ++idle_tries_ > idle_tries_max)
      return false;
    keep_ -= keep_ > 1 ? 1U : 0U;
    if (!trim(*options_, {{"spare", *address_}, {"keep", std::to_string(keep_)}, {"keep_here", "true"}}))
      return false;
    pause(std::chrono::seconds{2}); // Other nodes need a moment to hear that a version has ended.
    return true;
  }

private:
  static constexpr int idle_tries_max = 2;

  const publish_options* options_;
  std::string* address_;
  std::size_t keep_ = SIZE_MAX;
  int idle_tries_ = 0;
};

int list_versions(const publish_options& options) {
  return print_answer("publish", ask_versions(options), options.json, [](const json::object& told) {
    for (const auto& [address, number] : versions_in(told))
      std::cout << fmt::format("{:>6}  {}\n", number > 0 ? std::to_string(number) : "-", address);
  });
}

/// Of the versions that were published before the present one, it takes the one that was live last.
int go_back(const publish_options& options) {
  const auto answer = ask_versions(options);
  if (!answer)
    return fail("publish", answer.error().text);
  const auto told = json::parse(*answer);
  const auto route = "/feeds/" + text_in(told.as_object(), "id");
  const auto latest = ask_node(options, "GET", route);
  if (!latest)
    return fail("publish", "nothing is published under this topic: " + latest.error().text);
  const auto kept = versions_in(told);
  const auto content = text_in(json::parse(*latest).as_object(), "content");
  const bool is_first_live = !kept.empty() && content.starts_with(kept.front().address);
  const auto present = is_first_live ? kept.front().number : UINT64_MAX;
  const auto wanted = std::ranges::find_if(kept, [&](const kept_version& one) {
    return options.back_to > 0 ? one.number == options.back_to : one.number > 0 && one.number < present;
  });
  if (wanted == kept.end())
    return fail("publish", "this node keeps no such version (`troupe publish --versions TOPIC` lists them)");
  const auto update = ask_node(options, "GET", route, {{"number", std::to_string(wanted->number)}});
  if (!update)
    return fail("publish", update.error().text);
  auto waiting = options;
  auto address = wanted->address;
  waiting.make_room = room_maker{options, address};
  if (const auto code = options.copies == 0U ? exit_ok : await_copies(waiting, wanted->address, 0);
      code != exit_ok)
    return code;
  const auto moved =
    move_link(options, wanted->address, json::value_to<std::string>(json::parse(*update).at("content")));
  if (moved == exit_ok && !options.json)
    complain(fmt::format("publish: the link leads to version {} again", wanted->number));
  return moved;
}

int publish_version(const publish_options& given) {
  // An empty folder, as after a build that has failed, must not take a site away.
  if (std::error_code unknown; std::filesystem::is_empty(given.file, unknown))
    return fail("publish", printable(given.file) + " is empty");
  auto options = given;
  options.version_of = given.topic;
  std::string address;
  options.make_room = room_maker{given, address};
  const auto stored =
    put_and_await(options, [&](const std::string& told, const std::string&) { address = told; });
  const auto about = stored == exit_ok ? ask_path(options, address) : unexpected(explained{});
  const bool is_empty = about && json::parse(*about).at("size") == 0;
  if (stored != exit_ok || is_empty) {
    if (!address.empty()) // If this fails, the next version removes this one.
      static_cast<void>(trim(options, {{"abandon", address}}));
    return is_empty ? fail("publish", "the link has not moved, as the new version is empty") : stored;
  }
  auto target = address;
  // The name of a single file gives it its type. The slash keeps a blank at the end of that name.
  if (std::error_code unknown; std::filesystem::is_regular_file(options.file, unknown))
    target += "/" + std::filesystem::path{options.file}.filename().string() + "/";
  // Until other nodes have the update, their visitors need the old version.
  if (const auto moved = move_link(options, address, target); moved != exit_ok)
    return moved;
  http_fields query{{"spare", address}};
  if (options.keep > 0)
    query.append_range(http_fields{{"keep", std::to_string(options.keep)}, {"remember", "true"}});
  if (const auto dropped = trim(options, query); !dropped)
    complain("publish: the old versions stay until the next time: " + dropped.error().text);
  return exit_ok;
}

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

} // namespace

void add_publish(CLI::App& app, std::function<int()>& chosen) {
  const auto options = std::make_shared<publish_options>();
  options->in_overlay = true;
  options->is_site = true;
  auto* const publish = app.add_subcommand(
    "publish", "put a folder on the network under a link that stays the same, and print the link");
  add_api_options(*publish, *options);
  publish->add_flag("--json", options->json, "print JSON only");
  publish
    ->add_option("folder", options->file,
                 "a site, or any other folder or file; left out with --back and --versions")
    ->type_name("DIR");
  publish->add_option("topic", options->topic, "any name; the link follows from it and the node's key")
    ->type_name("NAME");
  add_content_options(*publish, *options);
  auto* const keep =
    publish
      ->add_option("--keep", options->keep,
                   "keep so many versions if they fit, with the new one. The topic remembers N. Default: 3")
      ->type_name("N")
      ->check(CLI::Range(1U, 1'000'000U));
  const auto set_back = [options](const std::string& text) {
    options->goes_back = true;
    options->back_to = text == "true" ? 0 : typed::parse_number(text).value_or(0);
    if (text != "true" && options->back_to == 0)
      throw CLI::ValidationError{"must be a number that --versions shows"};
  };
  auto* const back =
    publish->add_flag("--back")
      ->description("move the link back to the version before; --back=N: to the version with this number")
      ->each(set_back)
      ->excludes(keep);
  publish
    ->add_flag("--versions", options->lists_versions,
               "list the versions that the node keeps, the present one first")
    ->excludes(back)
    ->excludes(keep);
  publish->callback([&chosen, options] { chosen = [options] { return run_publish(*options); }; });
}

} // namespace troupe::cli
