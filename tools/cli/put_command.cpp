// SPDX-License-Identifier: BSD-3-Clause
// `troupe put`: stores a file or folder through a running node, or only computes its address.
#include "tools/cli/put_command.hpp"

#include "actors/chunks/custody/custody_text.hpp"
#include "actors/store/files/secret_screen.hpp"
#include "messages/codec/folder_pack.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/manifest.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "tools/cli/content_root.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/node_job.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/cli/put_source.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <filesystem>
#include <iostream>
#include <utility>

#include <unistd.h>

namespace troupe::cli {
namespace {

namespace json = boost::json;

constexpr std::chrono::hours put_limit{24}; // a light node only answers when a full one has the file

folders::store_kind store_of(const content_options& options) {
  return options.in_overlay ? folders::store_kind::overlay : folders::store_kind::blocks;
}

/// Says which hidden entries it leaves out, and refuses secrets.
expected<put_source, explained> open_source(const content_options& options, const std::string& file) {
  constexpr std::size_t named_max = 10;
  std::size_t left_out = 0;
  std::string names;
  const auto note = [&](const std::filesystem::path& path) {
    if (++left_out <= named_max)
      names += (names.empty() ? "" : ", ") + printable(path.string());
  };
  const bool takes_secrets =
    options.takes_secrets || options.only_hash || options.is_private; // These two publish nothing.
  auto from = put_source::open(
    file, store_of(options),
    {options.follows_links, options.excluded, note, options.takes_hidden, takes_secrets, options.is_site});
  if (left_out > named_max)
    names += fmt::format(" and {} more", left_out - named_max);
  if (left_out > 0)
    complain(fmt::format("put: hidden entries are left out: {} (--hidden stores them)", names));
  if (!from || from->is_folder() || takes_secrets)
    return from;
  const auto start = from->peek();
  if (!start)
    return unexpected(start.error());
  if (const auto found = folders::secret_in(*start))
    return unexpected(
      explained{fmt::format("{} {}, and would become public (--secrets stores it all the same)",
                            file.empty() ? "standard input" : printable(file), folders::describe(*found))});
  return from;
}

// ---- without a node

/// The manifest that a node makes, without its tree and size. These are the rules of its route for uploads.
expected<blocks::manifest, explained> manifest_for(const std::string& name, std::string type) {
  type.erase(type.find_last_not_of(" \t") + 1); // as HTTP does with a header
  type.erase(0, type.find_first_not_of(" \t"));
  if (type.find('\t') != std::string::npos) // the flag takes no other control character
    return unexpected(explained{"the type of a file cannot have control characters"});
  if (typed::lower_case(type).starts_with("multipart/form-data"))
    return unexpected(explained{"a form cannot be stored (choose another --type)"});
  if (type.starts_with("application/x-www-form-urlencoded") || type == "application/octet-stream")
    type.clear();
  blocks::manifest made{.name = mended_utf8(name), .type = mended_utf8(type)};
  if (made.name.size() > blocks::name_size_max || made.type.size() > blocks::name_size_max)
    return unexpected(
      explained{fmt::format("the name or the type is too long (at most {} bytes)", blocks::name_size_max)});
  return made;
}

/// Returns what a node would answer.
expected<std::string, explained> hash_only(const content_options& options, const std::string& name,
                                           put_source& from) {
  auto about = options.in_overlay ? blocks::manifest{} : manifest_for(name, options.type);
  if (!about)
    return unexpected(about.error());
  progress_line shown{options.json ? "" : "put", from.size()};
  const content_root fresh{options.in_overlay, options.parity};
  auto root = fresh;
  folders::folder_cutter folder{store_of(options),
                                {[&](byte_view content) { root.add(content); },
                                 [&] { return std::exchange(root, fresh).finish_entry(); }}};
  for (;;) {
    const auto piece = from.next();
    if (!piece)
      return unexpected(piece.error());
    if (piece->empty())
      break;
    if (!from.is_folder())
      root.add(as_bytes(*piece));
    else if (const auto added = folder.add(*piece); !added)
      return unexpected(added.error());
    shown.add(piece->size());
  }
  if (from.is_folder())
    return folder.finish().map([&](const digest& hash) {
      const auto address = folders::file_address{store_of(options), hash}.text();
      json::object told{{"address", address}};
      if (!options.in_overlay)
        told["cid"] = address;
      return json::serialize(told);
    });
  if (options.in_overlay)
    return json::serialize(json::object{{"address", to_hex(root.finish())}});
  about->size = from.taken();
  if (about->size == 0)
    return unexpected(explained{"an empty file cannot be stored"});
  if (about->size > blocks::file_size_max)
    return unexpected(explained{"the file is larger than " + size_text(blocks::file_size_max)});
  about->tree = root.finish();
  return json::serialize(json::object{{"cid", blocks::id_of(*about).text()}});
}

// ---- through a node

class file_body final : public http_body {
public:
  /// `then`: what happens when the node has got all of it.
  file_body(put_source& from, progress_line& shown, std::string then)
    : from_(from), shown_(shown), then_(std::move(then)) {}
  void next(taker take) override {
    auto piece = from_.next();
    if (piece && piece->empty())
      shown_.say(then_);
    else if (piece)
      shown_.add(piece->size());
    take(std::move(piece));
  }

private:
  put_source& from_;
  progress_line& shown_;
  const std::string then_;
};

/// What the node does before it answers an upload. On a light node, this can take as long as the upload.
std::string last_step(const content_options& options) {
  if (options.in_overlay)
    if (const auto overlay = ask_node(options, "GET", "/overlay");
        overlay && json::parse(*overlay).at("role") == "light")
      return "waiting for a full node to store the file";
  return "waiting for the node to store the file";
}

/// Returns the answer of the node.
expected<std::string, explained> send_file(const content_options& options, const std::string& name,
                                           put_source& from) {
  http_request request{"POST", options.in_overlay ? "/chunks" : "/blocks"};
  if (from.is_folder())
    request = {"POST", "/files", {{"overlay", options.in_overlay ? "true" : "false"}}};
  else if (!options.in_overlay) // there, files have no names
    request.query = {{"name", name}};
  if (options.pin)
    request.query.emplace_back("pin", "true");
  if (options.takes_hidden && from.is_folder())
    request.query.emplace_back("hidden", "true");
  if (options.takes_secrets)
    request.query.emplace_back("secrets", "true");
  if (!options.version_of.empty())
    request.query.emplace_back("version_of", options.version_of);
  if (options.parity > 0)
    request.query.emplace_back("parity", std::to_string(options.parity));
  if (!options.type.empty())
    request.headers = {{"Content-Type", options.type}};
  if (from.size() > 0) // a node with a full disk only deletes other data if it knows that the file then fits
    request.headers.emplace_back("X-Expected-Entity-Length", std::to_string(from.size()));
  const interruption told{
    [] { return "put: interrupted before the file was stored (run the same command again)"; }};
  const auto then = last_step(options);
  const auto send = [&]() -> expected<http_response, explained> {
    progress_line shown{options.json ? "" : "put", from.size()};
    auto whole = request;
    whole.body = std::make_shared<file_body>(from, shown, then);
    auto got = transfer(options, std::move(whole), put_limit);
    if (got && retry_after(*got) && !from.rewind())
      return unexpected(
        explained{refusal(*got) + " (a pipe cannot be read twice: run the same command again)"});
    return got;
  };
  auto answer = repeat_while_busy(options, send);
  while (answer && answer->status == 507 && options.make_room && from.rewind() && options.make_room(""))
    answer = repeat_while_busy(options, send);
  if (!answer)
    return unexpected(answer.error());
  if (answer->status != 200)
    return unexpected(explained{refusal_at(options, request.path, *answer)});
  return answer->body;
}

/// Returns the policy, which has the address, too.
expected<std::string, explained> send_insured(const content_options& options, put_source& from) {
  const auto known = ask_node(options, "GET", "/insurance");
  if (!known || known->find(R"("insurers":[])") != std::string::npos)
    return unexpected(known ? explained{chunks::custody::no_insurers} : known.error());
  const auto stored = send_file(options, "", from);
  if (!stored)
    return unexpected(stored.error());
  const auto address = text_in(json::parse(*stored).as_object(), "address");
  const interruption told{
    [] { return "put: interrupted before the file was insured (run the same command again)"; }};
  progress_line shown{options.json ? "" : "put", 0};
  shown.show("waiting for an insurer to sign");
  const auto insured =
    run_job(options, "/insurance/policies", {{"address", address}, {"term", options.insure}});
  if (!insured)
    return unexpected(explained{fmt::format("the file is stored as {}, but is not insured: {}",
                                            options.is_private ? address + "#" + from.key().text() : address,
                                            insured.error().text)});
  return json::serialize(*insured);
}

/// Adds the key to each address in the node's answer.
std::string with_key(const std::string& answer, const shared_key& key) {
  auto told = json::parse(answer).as_object();
  for (const auto* const field : {"address", "cid"})
    if (told.contains(field))
      told[field] = text_in(told, field) + "#" + key.text();
  return json::serialize(told);
}

/// Returns the answer of the node, or what it would be.
expected<std::string, explained> store_content(const content_options& options, const std::string& name,
                                               put_source& from) {
  if (options.only_hash)
    return hash_only(options, name, from);
  if (options.is_private)
    from.encrypt(name);
  auto answer = options.insure.empty() ? send_file(options, options.is_private ? "" : name, from)
                                       : send_insured(options, from);
  if (!answer || !options.is_private)
    return answer;
  if (!options.insure.empty())
    complain(
      "put: the policy has the file's key: remove all from # on from its address before you pass it on");
  return with_key(*answer, from.key());
}

} // namespace

int await_copies(const content_options& options, const std::string& address, std::uint64_t size) {
  const interruption told{
    [] { return "put: interrupted: the node goes on giving the file to others (do not stop it yet)"; }};
  http_fields query;
  if (options.copies)
    query = {{"copies", std::to_string(*options.copies)}};
  for (;;) {
    progress_line shown{options.json ? "" : "put", size};
    shown.skip(size);
    shown.say("waiting for other nodes to copy the file");
    bool is_full = false;
    const auto done = run_job(options, "/chunks/" + address + "/copies", query, [&](const json::object& now) {
      is_full = now.contains("full");
      if (const auto left = number_in(now, "left"))
        shown.say(fmt::format("other nodes still need {} chunks", *left));
    });
    shown.end();
    if (done)
      return exit_ok;
    if (is_full && options.make_room && options.make_room(address))
      continue;
    if (options.is_site) {
      complain(
        fmt::format("publish: the link has not moved, as the version lacks copies: {} (publish again with "
                    "a full node that has room, or add --copies 0 to rely on this node alone)",
                    done.error().text));
      return exit_partial;
    }
    complain(
      fmt::format("put: the file is stored, but lacks copies: {} (do not stop the node: keep it running "
                  "and connected, and {})",
                  done.error().text,
                  options.is_private ? "see `troupe stat ADDRESS`, as the same command would store it anew"
                                     : "run the same command again to wait for them"));
    return exit_partial;
  }
}

int put_and_await(const content_options& given,
                  const std::function<void(const std::string& address, const std::string& line)>& print) {
  auto options = given;
  options.in_overlay = given.in_overlay || given.copies || given.parity > 0 || !given.insure.empty();
  if (std::error_code unknown; given.is_site && std::filesystem::is_regular_file(given.file, unknown))
    options.takes_hidden = true; // The user has named this file.
  if (options.pin && !options.in_overlay)
    return usage_error("put",
                       "--pin requires --overlay (the block store keeps each file that is put anyway)");
  if (options.in_overlay && !(options.name.empty() && options.type.empty()))
    return usage_error(
      "put", "--copies, --parity and --insure put the file on the network, where it has no --name or --type");
  if (options.file.empty() && ::isatty(STDIN_FILENO) != 0)
    return usage_error("put", "name a file, or pipe something into it");
  const std::filesystem::path file{options.file == "-" ? "" : options.file};
  auto from = open_source(options, file.string());
  if (!from)
    return fail("put", from.error().text);
  if (options.is_site && from->is_empty_folder())
    return fail("put", printable(options.file) + " is empty without the entries that are left out");
  if (from->is_folder() && !(options.name.empty() && options.type.empty()))
    return usage_error("put", "a folder has no --name or --type");
  const auto name = options.name.empty() ? file.filename().string() : options.name;
  const bool insures = !options.insure.empty();
  const auto answer = store_content(options, name, *from);
  std::string address;
  const auto code = print_answer("put", answer, false, [&](const json::object& told) {
    address = text_in(told, options.in_overlay ? "address" : "cid");
    print(address, options.json || insures ? json::serialize(told) : address);
  });
  std::cout.flush(); // the user needs the address, whatever happens now
  const bool waits = code == exit_ok && options.in_overlay && !options.only_hash && options.copies != 0u;
  const auto final_code =
    waits ? await_copies(options, address.substr(0, address.find('#')), from->taken()) : code;
  if (final_code == exit_ok && !options.only_hash && !options.json && ::isatty(STDERR_FILENO) != 0)
    std::cerr << (waits ? "it is on the network: other nodes have copies, so this one may stop\n"
                  : options.in_overlay ? "it is on this node, which goes on giving it to the network\n"
                                       : "it is only on this node (--overlay puts it on the network)\n");
  return final_code;
}

int run_put(const content_options& options) {
  return put_and_await(options,
                       [](const std::string&, const std::string& line) { std::cout << line << '\n'; });
}

} // namespace troupe::cli
