// SPDX-License-Identifier: BSD-3-Clause
// `troupe ls`, `stat`, `rm`, `pin` and `unpin`: which files a running node has, and which it keeps.
#include "messages/codec/private_address.hpp"
#include "messages/codec/typed_text.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/node_job.hpp"
#include "tools/cli/private_file.hpp"

#include <boost/json.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <iostream>

namespace troupe::cli {
namespace {

namespace json = boost::json;

/// Asks about one file. `rest`: what follows its address in the path.
expected<std::string, explained> ask_about(const file_options& options, const char* method,
                                           const char* rest = "") {
  return resolve_place(options, options.cid).and_then([&](const file_place& at) {
    return ask_node(options, method, at.path + rest);
  });
}

bool is_pinned(const json::object& file) {
  return file.at("pinned").as_bool();
}

bool is_folder(const json::object& file) {
  return file.contains("folder") && file.at("folder").as_bool();
}

std::optional<std::string> expiry_of(const json::object& file) {
  const auto at_ms = number_in(file, "expires_ms");
  if (!at_ms)
    return std::nullopt;
  return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(static_cast<std::time_t>(*at_ms / 1'000)));
}

std::string space_text(const json::object& store) {
  return fmt::format("{} of {} used", size_text(store.at("used").to_number<std::uint64_t>()),
                     size_text(store.at("quota").to_number<std::uint64_t>()));
}

// ---- ls

/// Each line ends with `kept`, so a name cannot pass for it.
void list_row(const std::string& address, const std::string& size, const std::string& share,
              const std::string& name, const std::string& kept) {
  std::cout << fmt::format("{}  {:>9}  {:>4}  {}{}[{}]\n", address, size, share, name,
                           name.empty() ? "" : "  ", kept);
}

void list_blocks(const json::object& store) {
  const auto& downloads = store.at("downloads").as_array();
  for (const auto& each : store.at("files").as_array()) {
    const auto& one = each.as_object();
    const bool is_coming = std::ranges::any_of(
      downloads, [&](const auto& other) { return other.as_object().at("cid") == one.at("cid"); });
    const auto entries = number_in(one, "entries").value_or(0); // of a folder
    const auto stored =
      one.at("stored").to_number<std::uint64_t>() + entries - number_in(one, "missing").value_or(0);
    const auto all = std::max<std::uint64_t>(one.at("parts").to_number<std::uint64_t>(), 1) + entries;
    const auto expiry = expiry_of(one);
    const auto* const kept = is_pinned(one) ? "pinned" : "not pinned";
    list_row(text_in(one, "cid"),
             size_text(one.at(is_folder(one) ? "total" : "size").to_number<std::uint64_t>()),
             fmt::format("{}%", 100 * stored / all),
             text_in(one, "name") + (is_folder(one) ? "(folder)" : "") + (is_coming ? " (downloading)" : ""),
             expiry ? "expires " + *expiry : kept);
  }
  for (const auto& each : downloads)
    if (!each.as_object().contains("size"))
      std::cout << text_in(each.as_object(), "cid") << "  (looking for a peer that has it)\n";
}

void list_overlay(const json::object& store) {
  for (const auto& each : store.at("files").as_array()) {
    const auto& one = each.as_object();
    const auto size = number_in(one, "size");
    const bool is_complete = one.at("complete").as_bool();
    std::string kept = is_pinned(one) ? "pinned" : "not pinned";
    if (!is_complete)
      kept += ", incomplete";
    if (const auto only_here = one.at("only_here").to_number<std::uint64_t>(); only_here > 0)
      kept += fmt::format(", {} chunks only here", only_here);
    // Without a pin, the node does not know how much of the file it has.
    list_row(text_in(one, "address"), size && !is_folder(one) ? size_text(*size) : "-",
             is_pinned(one) && is_complete ? "100%" : "-", is_folder(one) ? "(folder)" : "", kept);
  }
  if (store.at("used").to_number<std::uint64_t>() > 0)
    std::cout << "overlay: " << space_text(store) << '\n';
}

/// "null" if the node runs without chunks.
expected<std::string, explained> ask_overlay_files(const file_options& options) {
  const auto answer = transfer_patiently(options, {"GET", "/chunks/files"}, answer_limit);
  if (!answer)
    return unexpected(answer.error());
  if (answer->status == 404)
    return "null";
  if (answer->status != 200)
    return unexpected(explained{refusal(*answer)});
  return answer->body;
}

/// The entries of a folder, or one file.
void list_entries(const json::object& place) {
  const auto print = [](const json::object& entry) {
    const auto kind = text_in(entry, "kind");
    const auto name = text_in(entry, "name");
    std::cout << fmt::format(
      "{:<7}  {:>9}  {}\n", kind, kind == "folder" ? "-" : size_text(number_in(entry, "size").value()),
      name.empty() && !entry.at("address").is_null() ? text_in(entry, "address") : name);
  };
  if (!place.contains("entries"))
    return print(place);
  for (const auto& entry : place.at("entries").as_array())
    print(entry.as_object());
}

/// A large folder comes in parts. The later requests name the root, as a feed may change meanwhile.
int list_folder(const file_options& options) {
  std::optional<json::object> all;
  for (std::string path = options.cid, first = "0"; !first.empty();) {
    const auto answer =
      ask_node(options, "GET", "/files/" + path, {{"format", "json"}, {"from", first}, {"limit", "20000"}});
    const auto code = print_answer("ls", answer, false, [&](const json::object& part) {
      path = json::value_to<std::string>(part.at("root")) + json::value_to<std::string>(part.at("path"));
      first = number_in(part, "next").transform([](auto next) { return std::to_string(next); }).value_or("");
      if (!options.json)
        return list_entries(part);
      if (!all)
        all = part;
      else
        std::ranges::copy(part.at("entries").as_array(), std::back_inserter(all->at("entries").as_array()));
    });
    if (code != exit_ok)
      return code;
  }
  if (all) {
    all->erase("next");
    std::cout << json::serialize(*all) << '\n';
  }
  return exit_ok;
}

int list_private(const file_options& options) {
  const auto told = private_file::open(options).and_then(&private_file::describe);
  return print_answer("ls", told.map([](const json::object& place) { return json::serialize(place); }),
                      options.json, list_entries);
}

// ---- pinned feeds

/// Returns nothing if the node runs without chunks.
expected<std::optional<json::array>, explained> ask_pinned_feeds(const file_options& options) {
  return transfer_patiently(options, {"GET", "/feeds/pins"}, answer_limit)
    .and_then([](const http_response& answer) -> expected<std::optional<json::array>, explained> {
      if (answer.status == 404)
        return std::nullopt;
      boost::system::error_code failed;
      const auto read = json::parse(answer.body, failed);
      const auto* const feeds = read.is_object() ? read.get_object().if_contains("feeds") : nullptr;
      if (feeds == nullptr || !feeds->is_array())
        return unexpected(explained{refusal(answer)});
      return feeds->get_array();
    });
}

/// Returns a pinned feed whose latest update leads to this file, unless the user's argument names that feed.
std::optional<std::string> feed_that_needs(const file_options& options, const file_place& file) {
  for (const auto& each : ask_pinned_feeds(options).value_or(std::nullopt).value_or(json::array{}))
    if (const auto feed = "feed:" + text_in(each.as_object(), "id");
        each.at("address") == json::value(file.address) && !typed::lower_case(options.cid).starts_with(feed))
      return feed;
  return std::nullopt;
}

void list_feeds(const json::array& feeds) {
  for (const auto& each : feeds) {
    const auto& feed = each.as_object();
    std::cout << fmt::format("feed:{}  [pinned, update {}{}]\n", text_in(feed, "id"),
                             number_in(feed, "number").value(),
                             feed.at("complete").as_bool() ? "" : ", whose file is incomplete");
  }
}

/// Returns the route of the pin if the argument is a whole feed, and no path in one.
std::optional<std::string> pin_route_of_feed(std::string_view argument) {
  argument = argument.substr(0, argument.find_last_not_of('/') + 1);
  if (!argument.starts_with("feed:") || argument == "feed:" || argument.find('/') != std::string_view::npos)
    return std::nullopt;
  return fmt::format("/feeds/{}/pin", argument.substr(argument.find(':') + 1));
}

/// Returns whether the argument is a feed that was pinned.
expected<bool, explained> unpin_feed(const file_options& options) {
  const auto route = pin_route_of_feed(options.cid);
  if (!route)
    return false;
  return transfer_patiently(options, {"DELETE", *route}, answer_limit)
    .and_then([](const http_response& answer) -> expected<bool, explained> {
      if (answer.status != 200 && answer.status != 404)
        return unexpected(explained{refusal(answer)});
      return answer.status == 200;
    });
}

/// A large folder takes longer than a plain request may.
expected<std::string, explained> await_deletion(const file_options& options, const std::string& route,
                                                http_fields query) {
  query.emplace_back("wait", "true");
  return run_job(options, {"DELETE", route, std::move(query)}, "", job_answer{nullptr})
    .map([](const json::object& result) { return json::serialize(result); });
}

job_result await_pin(const file_options& options, const std::string& route, http_fields query) {
  const interruption told{
    [] { return "pin: interrupted before the node had the whole file (run the same command again)"; }};
  progress_line shown{options.json ? "" : "pin", 0};
  shown.show("waiting for the node to get the whole file");
  return run_job(options, route, std::move(query));
}

/// The node only follows a feed to files of the overlay. If the feed leads into the block store, this
/// function pins the file of this moment.
int pin_feed(const file_options& options, const std::string& route) {
  auto done = await_pin(options, route, {});
  if (!done)
    return fail("pin", done.error().text);
  const auto number = number_in(*done, "number").value();
  if (!done->at("all_updates").as_bool())
    complain("pin: some earlier updates of the feed were not found");
  if (done->at("address").is_null()) {
    const auto latest =
      ask_node(options, "GET", route.substr(0, route.rfind('/')), {{"number", std::to_string(number)}});
    if (!latest)
      return fail("pin", latest.error().text);
    if (folders::path_in_update(json::parse(*latest).at("content").as_string())) {
      const auto place = resolve_place(options, options.cid);
      if (const auto file = place.and_then(
            [&](const file_place& at) { return await_pin(options, at.path + "/pin", {{"wait", "true"}}); });
          !file)
        return fail("pin", file.error().text);
      (*done)["address"] = place->address;
      complain("pin: the feed leads into the block store, so the files of its later updates are not pinned");
    }
  }
  if (options.json) {
    std::cout << json::serialize(with_paid(options, *done)) << '\n';
    return exit_ok;
  }
  std::cout << "pinned " << (done->at("address").is_null() ? options.cid : text_in(*done, "address")) << '\n';
  complain(
    fmt::format("pin: the node has update {} of the feed, and follows it until `troupe unpin`", number));
  return exit_ok;
}

// ---- stat

void describe_blocks(const json::object& file) {
  for (const auto* field : {"name", "type"})
    if (const auto text = text_in(file, field); !text.empty())
      std::cout << fmt::format("{:<8}{}\n", field, text);
  std::cout << fmt::format("size    {} bytes\nstored  {} of {} parts\npinned  {}\nexpires {}\n",
                           file.at("size").to_number<std::uint64_t>(),
                           file.at("stored").to_number<std::uint64_t>(),
                           file.at("parts").to_number<std::uint64_t>(), is_pinned(file) ? "yes" : "no",
                           expiry_of(file).value_or("never"));
  if (is_folder(file))
    std::cout << fmt::format("folder  {} different entries with {} bytes; {} of them are missing here\n",
                             number_in(file, "entries").value(), number_in(file, "total").value(),
                             number_in(file, "missing").value());
}

void describe_overlay(const json::object& file) {
  const auto size = number_in(file, "size");
  const auto only_here = file.at("only_here").to_number<std::uint64_t>();
  std::cout << fmt::format("size    {}\npinned  {}{}\nexpires never\ncopies  {} only on this node\n",
                           size ? fmt::format("{} bytes", *size) : "unknown", is_pinned(file) ? "yes" : "no",
                           file.at("complete").as_bool() ? "" : ", but chunks are still missing",
                           only_here == 0 ? "no chunk is" : fmt::format("{} chunks are", only_here));
  if (is_folder(file))
    std::cout << "folder  yes; the size is that of its listing\n";
  if (const auto parity = number_in(file, "parity").value_or(0); parity > 0)
    std::cout << fmt::format("parity  {} chunks in each group\n", parity);
}

} // namespace

int run_ls(const file_options& options) {
  if (!options.cid.empty())
    return folders::is_private(options.cid) ? list_private(options) : list_folder(options);
  const auto blocks = ask_node(options, "GET", "/blocks");
  if (!blocks)
    return fail("ls", blocks.error().text);
  const auto feeds = ask_pinned_feeds(options);
  const auto overlay = feeds.and_then([&](const auto&) { return ask_overlay_files(options); });
  const auto code = print_answer("ls", blocks, false, [&](json::object all) {
    all["overlay"] = json::parse(overlay.value_or("null"));
    all["feeds"] = feeds.value_or(std::nullopt).value_or(json::array{});
    if (options.json) {
      std::cout << json::serialize(all) << '\n';
      return;
    }
    list_blocks(all);
    list_feeds(all.at("feeds").as_array());
    if (!all.at("overlay").is_null())
      list_overlay(all.at("overlay").as_object());
    std::cout << space_text(all) << '\n';
  });
  if (code != exit_ok || overlay)
    return code;
  complain("ls: the files of the overlay are left out: " + overlay.error().text);
  return exit_partial;
}

int run_stat(const file_options& options) {
  return print_answer("stat", ask_about(options, "GET", "/status"), options.json,
                      [](const json::object& file) {
                        file.contains("address") ? describe_overlay(file) : describe_blocks(file);
                      });
}

int run_rm(const file_options& options) {
  const auto place = resolve_place(options, options.cid);
  if (const auto feed = place ? feed_that_needs(options, *place) : std::nullopt)
    return fail("rm", fmt::format("the pinned {} needs this file (unpin that feed first)", *feed));
  http_fields query;
  if (place && place->in_overlay && pin_route_of_feed(options.cid))
    query = {{"feed", typed::lower_case(options.cid.substr(options.cid.find(':') + 1, 2 * sizeof(digest)))}};
  if (place && place->in_overlay && options.keeps_copies)
    query.emplace_back("keep_copies", "true");
  const auto removed =
    place.and_then([&](const file_place& at) { return await_deletion(options, at.path, query); });
  const auto was_pinned = unpin_feed(options);
  if (!was_pinned)
    return fail("rm", was_pinned.error().text);
  if (*was_pinned && !removed)
    return fail("rm", "the feed is unpinned, but no file is deleted: " + removed.error().text);
  if (removed && place->in_overlay && pin_route_of_feed(options.cid) &&
      ask_node(options, "GET", place->path + "/status"))
    complain(
      fmt::format("rm: the feed still leads to {}, which this node keeps for another feed, or because it was "
                  "put or pinned by that address",
                  place->address));
  return print_answer("rm", removed, options.json, [](const json::object&) {});
}

int run_pin(const file_options& options) {
  if (const auto route = pin_route_of_feed(options.cid))
    return pin_feed(options, *route);
  const auto place = resolve_place(options, options.cid);
  const auto done = place.and_then(
    [&](const file_place& at) { return await_pin(options, at.path + "/pin", {{"wait", "true"}}); });
  if (!done)
    return fail("pin", done.error().text);
  std::cout << (options.json ? json::serialize(with_paid(options, *done))
                             : "pinned " + (is_path(options.cid) ? place->address : options.cid))
            << '\n';
  return exit_ok;
}

int run_unpin(const file_options& options) {
  const auto was_pinned = unpin_feed(options);
  if (!was_pinned)
    return fail("unpin", was_pinned.error().text);
  const auto place = resolve_place(options, options.cid);
  // In the overlay, the file's pin has ended with that of the feed, unless the user has pinned the file as
  // well.
  const auto done =
    *was_pinned && (!place || place->in_overlay)
      ? expected<std::string, explained>{"{}"}
      : place.and_then([&](const file_place& at) { return await_deletion(options, at.path + "/pin", {}); });
  if (done && pin_route_of_feed(options.cid) && !options.json)
    complain(*was_pinned
               ? "unpin: the node no longer follows the feed"
               : "unpin: the feed was not pinned, so this only concerns the file of its latest update");
  if (const auto feed = done && place ? feed_that_needs(options, *place) : std::nullopt)
    complain(fmt::format("unpin: the node still keeps the file for the pinned {}", *feed));
  return print_answer("unpin", done, options.json, [&](const json::object&) {
    std::cout << "unpinned " << (place && is_path(options.cid) ? place->address : options.cid) << '\n';
  });
}

} // namespace troupe::cli
