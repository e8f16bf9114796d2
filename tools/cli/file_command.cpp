// SPDX-License-Identifier: BSD-3-Clause
// `troupe put`, `ls`, `stat` and `rm`: files by content address, through a running node.
#include "messages/codec/hex.hpp"
#include "messages/crypto/sha256.hpp"
#include "tools/cli/commands.hpp"
#include "tools/cli/interruption.hpp"
#include "tools/cli/open_file.hpp"
#include "tools/cli/progress_line.hpp"
#include "tools/process/pause.hpp"

#include <boost/json.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <limits>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::size_t read_at_once = 1u << 20;
constexpr std::chrono::hours put_limit{24}; // a light node only answers when a full one has the file

/// Asks about one file. `rest`: what follows its address in the path.
expected<std::string, explained> ask_about(const file_options& options, const char* method,
                                           const char* rest = "") {
  const auto digits = from_hex(options.cid);
  const bool in_overlay = digits && digits->size() == sizeof(digest);
  if (!in_overlay && !options.cid.starts_with("zDv"))
    return unexpected(no_address(options.cid));
  if (in_overlay && *rest != '\0')
    return unexpected(explained{"files in the overlay are spread over its nodes, so this one cannot tell how "
                                "much is stored (`troupe get` tells whether a file can be found)"});
  return ask_node(options, method, (in_overlay ? "/chunks/" : "/blocks/") + options.cid + rest);
}

/// Only regular files have a size and a time that tell it.
bool has_changed(int file, const struct stat& before) {
  struct stat now {};
  return S_ISREG(before.st_mode) &&
         (::fstat(file, &now) != 0 || now.st_size != before.st_size ||
          now.st_mtim.tv_sec != before.st_mtim.tv_sec || now.st_mtim.tv_nsec != before.st_mtim.tv_nsec);
}

class file_body final : public http_body {
public:
  /// `then`: what happens when the node has got all of it.
  file_body(int from, const struct stat& known, progress_line& shown, std::string then)
    : from_(from), known_(known), shown_(shown), then_(std::move(then)) {}
  void next(taker take) override {
    std::string piece(read_at_once, '\0');
    std::size_t size = 0;
    while (size < piece.size()) { // a pipe gives less at once
      const auto got = ::read(from_, piece.data() + size, piece.size() - size);
      if (got < 0 && errno == EINTR)
        continue;
      if (got < 0)
        return take(unexpected(explained{std::string{"cannot be read: "} + std::strerror(errno)}));
      if (got == 0 && has_changed(from_, known_)) // what was read may be half old and half new
        return take(unexpected(explained{"the file was changed meanwhile (try again when it is complete)"}));
      if (got == 0)
        break;
      size += static_cast<std::size_t>(got);
    }
    piece.resize(size);
    if (size > 0)
      shown_.add(size);
    else
      shown_.say(then_);
    take(std::move(piece));
  }

private:
  int from_;
  const struct stat known_; ///< before the first byte was read
  progress_line& shown_;
  const std::string then_;
};

/// What the node does before it answers an upload. On a light node, this can take as long as the upload.
std::string last_step(const file_options& options) {
  if (options.in_overlay)
    if (const auto overlay = ask_node(options, "GET", "/overlay");
        overlay && json::parse(*overlay).at("role") == "light")
      return "waiting for a full node to store the file";
  return "waiting for the node to store the file";
}

/// Waits until other nodes have what the node has, so that its user may stop it. Returns the exit code.
int await_copies(const file_options& options, progress_line& shown) {
  constexpr std::chrono::milliseconds asked_every{200};
  constexpr std::chrono::seconds patience{10}; // without progress
  auto fewest = std::numeric_limits<std::uint64_t>::max();
  auto since = std::chrono::steady_clock::now();
  const interruption told{
    [] { return "put: interrupted: the node goes on giving the file to others (do not stop it yet)"; }};
  for (;;) {
    const auto answer = ask_node(options, "GET", "/chunks");
    if (!answer) {
      shown.end();
      complain("put: other nodes may not have the file yet: " + answer.error().text);
      return exit_partial;
    }
    const auto state = json::parse(*answer);
    const auto left = state.at("only_here").to_number<std::uint64_t>();
    const auto now = std::chrono::steady_clock::now();
    if (left == 0)
      return exit_ok;
    if (std::exchange(fewest, std::min(fewest, left)) > left)
      since = now;
    if (state.at("peers").as_array().empty() || now - since >= patience) {
      shown.end();
      complain(fmt::format("put: {} chunks are only on this node (keep it running and connected until "
                           "`only_here` is 0 in http://{}/api/v1/chunks)",
                           left, options.api));
      return exit_partial;
    }
    shown.say(fmt::format("other nodes still need {} chunks", left));
    pause(asked_every);
  }
}

} // namespace

int run_put(const file_options& options) {
  const bool piped = options.file.empty() || options.file == "-";
  if (piped && options.file.empty() && ::isatty(STDIN_FILENO) != 0)
    return usage_error("put", "name a file, or pipe something into it");
  const open_file from{piped ? STDIN_FILENO : ::open(options.file.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat known {};
  if (!from || ::fstat(from.get(), &known) != 0)
    return fail("put", fmt::format("{} cannot be read: {}", options.file, std::strerror(errno)));
  if (S_ISDIR(known.st_mode))
    return fail("put", options.file + " is a folder: put its files one by one, or as an archive");
  progress_line shown{options.json ? "" : "put",
                      S_ISREG(known.st_mode) ? static_cast<std::uint64_t>(known.st_size) : 0};
  http_request request{"POST", options.in_overlay ? "/chunks" : "/blocks"};
  const auto own_name = piped ? std::string{} : fs::path{options.file}.filename().string();
  if (!options.in_overlay) // there, files have no names
    request.query = {{"name", options.name.empty() ? own_name : options.name}};
  else if (options.pin)
    request.query = {{"pin", "true"}};
  if (!options.type.empty())
    request.headers = {{"Content-Type", options.type}};
  request.body = std::make_shared<file_body>(from.get(), known, shown, last_step(options));
  const auto answer = [&] {
    const interruption told{
      [] { return "put: interrupted before the file was stored (run the same command again)"; }};
    return transfer(options, request, put_limit);
  }();
  shown.end();
  if (!answer)
    return fail("put", answer.error().text);
  if (answer->status != 200)
    return fail("put", options.in_overlay ? chunks_refusal(options, *answer) : refusal(*answer));
  const auto* const field = options.in_overlay ? "address" : "cid";
  const auto code = print_answer("put", answer->body, options.json, [&](const json::object& told) {
    std::cout << text_in(told, field) << '\n';
  });
  std::cout.flush(); // the user needs the address, whatever happens now
  return code == exit_ok && options.in_overlay ? await_copies(options, shown) : code;
}

int run_ls(const file_options& options) {
  return print_answer(
    "ls", ask_node(options, "GET", "/blocks"), options.json, [](const json::object& answer) {
      const auto& downloads = answer.at("downloads").as_array();
      for (const auto& each : answer.at("files").as_array()) {
        const auto& one = each.as_object();
        const bool is_coming = std::ranges::any_of(
          downloads, [&](const auto& other) { return other.as_object().at("cid") == one.at("cid"); });
        const auto stored = one.at("stored").to_number<std::uint64_t>();
        const auto all = one.at("parts").to_number<std::uint64_t>();
        std::cout << fmt::format("{}  {:>9}  {:>4}  {}{}\n", text_in(one, "cid"),
                                 size_text(one.at("size").to_number<std::uint64_t>()),
                                 fmt::format("{}%", 100 * stored / all), text_in(one, "name"),
                                 is_coming ? " (downloading)" : "");
      }
      for (const auto& each : downloads)
        if (!each.as_object().contains("size"))
          std::cout << text_in(each.as_object(), "cid") << "  (looking for a peer that has it)\n";
      std::cout << fmt::format("{} of {} used\n", size_text(answer.at("used").to_number<std::uint64_t>()),
                               size_text(answer.at("quota").to_number<std::uint64_t>()));
    });
}

int run_stat(const file_options& options) {
  return print_answer("stat", ask_about(options, "GET", "/status"), options.json,
                      [](const json::object& one) {
                        for (const auto* field : {"name", "type"})
                          if (const auto text = text_in(one, field); !text.empty())
                            std::cout << fmt::format("{:<8}{}\n", field, text);
                        std::cout << fmt::format("size    {} bytes\nstored  {} of {} parts\n",
                                                 one.at("size").to_number<std::uint64_t>(),
                                                 one.at("stored").to_number<std::uint64_t>(),
                                                 one.at("parts").to_number<std::uint64_t>());
                      });
}

int run_rm(const file_options& options) {
  return print_answer("rm", ask_about(options, "DELETE"), options.json, [](const json::object&) {});
}

} // namespace troupe::cli
