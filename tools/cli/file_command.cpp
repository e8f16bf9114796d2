// SPDX-License-Identifier: BSD-3-Clause
// `troupe ls`, `stat`, `rm`, `pin` and `unpin`: which files a running node has, and which it keeps.
#include "tools/cli/commands.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/node_job.hpp"
#include "tools/cli/progress_line.hpp"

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

/// Nodes of earlier releases do not tell it.
bool is_pinned(const json::object& file) {
  return file.contains("pinned") && file.at("pinned").as_bool();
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

/// "null" if the node runs without chunks (404), or is of a release that cannot list them (400).
expected<std::string, explained> ask_overlay_files(const file_options& options) {
  const auto answer = transfer_patiently(options, {"GET", "/chunks/files"}, answer_limit);
  if (!answer)
    return unexpected(answer.error());
  if (answer->status == 404 || answer->status == 400)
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
    std::cout << fmt::format("{:<7}  {:>9}  {}\n", kind,
                             kind == "folder" ? "-" : size_text(number_in(entry, "size").value()),
                             name.empty() ? text_in(entry, "address") : name);
  };
  if (!place.contains("entries"))
    return print(place);
  for (const auto& entry : place.at("entries").as_array())
    print(entry.as_object());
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
    return print_answer("ls", ask_path(options, options.cid), options.json, list_entries);
  const auto blocks = ask_node(options, "GET", "/blocks");
  if (!blocks)
    return fail("ls", blocks.error().text);
  const auto overlay = ask_overlay_files(options);
  const auto code = print_answer("ls", blocks, false, [&](json::object all) {
    all["overlay"] = json::parse(overlay.value_or("null"));
    if (options.json) {
      std::cout << json::serialize(all) << '\n';
      return;
    }
    list_blocks(all);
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
  return print_answer("rm", ask_about(options, "DELETE"), options.json, [](const json::object&) {});
}

int run_pin(const file_options& options) {
  const auto place = resolve_place(options, options.cid);
  const auto done = place.and_then([&](const file_place& at) {
    const interruption told{
      [] { return "pin: interrupted before the node had the whole file (run the same command again)"; }};
    progress_line shown{options.json ? "" : "pin", 0};
    shown.show("waiting for the node to get the whole file");
    return run_job(options, at.path + "/pin", {{"wait", "true"}});
  });
  if (!done)
    return fail("pin", done.error().text);
  std::cout << (options.json ? json::serialize(*done)
                             : "pinned " + (is_path(options.cid) ? place->address : options.cid))
            << '\n';
  return exit_ok;
}

int run_unpin(const file_options& options) {
  const auto place = resolve_place(options, options.cid);
  const auto done =
    place.and_then([&](const file_place& at) { return ask_node(options, "DELETE", at.path + "/pin"); });
  return print_answer("unpin", done, options.json, [&](const json::object&) {
    std::cout << "unpinned " << (is_path(options.cid) ? place->address : options.cid) << '\n';
  });
}

} // namespace troupe::cli
