// SPDX-License-Identifier: BSD-3-Clause
// file_drop NUMBER FOLDER: shares the files of a folder. Every process lists the files of all, and serves
// each of them by name. Process 1 is the one that the others connect to (examples/README.md).
#include <troupe/api.hpp>
#include <troupe/files.hpp>
#include <troupe/pubsub.hpp>
#include <troupe/text.hpp>

#include <filesystem>
#include <fstream>
#include <iostream>
#include <mutex>
#include <set>

using namespace troupe;
namespace fs = std::filesystem;

constexpr int http_ports = 8200; // process 1 has 8201 and 9201
constexpr int node_ports = 9200;
constexpr std::size_t names_max = 10'000;
constexpr int retractions = 10; // A topic may lose messages, so the end of a file is told several times.
const std::string topic = "file_drop";

/// The addresses of all shared files by name. If two have the same name, the one that was told last counts.
class directory {
public:
  void add(const std::string& name, const blocks::content_id& file) {
    const std::lock_guard hold{guard_};
    if (files_.size() < names_max || files_.contains(name))
      files_.insert_or_assign(name, file);
  }
  void remove(const std::string& name, const blocks::content_id& file) {
    const std::lock_guard hold{guard_};
    if (const auto known = files_.find(name); known != files_.end() && known->second == file)
      files_.erase(known);
  }
  std::string list() const {
    const std::lock_guard hold{guard_};
    std::string text;
    for (const auto& [name, file] : files_)
      text += name + "\n";
    return text;
  }
  std::optional<blocks::content_id> find(std::string_view name) const {
    const std::lock_guard hold{guard_};
    const auto known = files_.find(name);
    return known == files_.end() ? std::nullopt : std::optional{known->second};
  }

private:
  mutable std::mutex guard_; // HTTP, messages and the main thread use it
  std::map<std::string, blocks::content_id, std::less<>> files_;
};
using directory_ptr = std::shared_ptr<directory>;

std::vector<api_route> routes(const directory_ptr& all) {
  const auto list = [all](const http_request&, const http_reply& reply) {
    reply({200, "text/plain", all->list()});
  };
  // The node itself serves files by address, and downloads what it does not have.
  const auto get = [all](const http_request& asked, const http_reply& reply) {
    if (const auto file = all->find(asked.last_segment()))
      reply({307, "text/plain", "", {{"Location", "/api/v1/blocks/" + file->text()}}});
    else
      reply(http_error(404, "nobody shares a file of that name"));
  };
  return {{"/files", list}, {"/files/*", get}};
}

/// Reads a file piece by piece.
class file_body final : public http_body {
public:
  explicit file_body(const fs::path& from) : from_(from, std::ios::binary) {}
  void next(taker take) override {
    std::string piece(1 << 20, '\0');
    from_.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    piece.resize(static_cast<std::size_t>(from_.gcount()));
    take(std::move(piece)); // an empty one is the end
  }

private:
  std::ifstream from_;
};

class shared_folder {
public:
  shared_folder(const node& self, fs::path folder, directory_ptr all)
    : store_(self), topics_(self), folder_(std::move(folder)), all_(std::move(all)) {}

  /// Stores the files that are new or have changed, and tells the others of all. So processes that start
  /// later hear of them, too.
  void look() {
    std::error_code failed;
    std::set<std::string> present;
    for (const auto& entry : fs::directory_iterator{folder_, failed}) {
      const auto name = entry.path().filename().string();
      const auto changed = entry.last_write_time(failed);
      // A link may lead to any file of this user, and a hidden file may be a secret such as .env.
      if (!fs::is_regular_file(entry.symlink_status(failed)) || folders::is_hidden(name))
        continue;
      present.insert(name);
      auto& known = mine_[name];
      if (std::exchange(known.changed, changed) != changed) {
        withdraw(name, known);
        known.file = put(entry.path(), name);
      }
      known.retractions_left = retractions;
      if (!known.file)
        continue;
      all_->add(name, *known.file);
      topics_.publish(topic, as_bytes(known.file->text() + " " + name));
    }
    for (auto& [name, known] : mine_)
      if (!present.contains(name)) {
        withdraw(name, known);
        known.changed = {};
        --known.retractions_left;
        if (known.file)
          topics_.publish(topic, as_bytes("-" + known.file->text() + " " + name));
      }
    std::erase_if(mine_, [](const auto& each) { return each.second.retractions_left == 0; });
  }

private:
  struct shared_file {
    fs::file_time_type changed{};
    std::optional<blocks::content_id> file{};
    int retractions_left = 0;
  };

  /// Stops serving a content that the folder no longer has. Those who have downloaded it keep their copies.
  void withdraw(const std::string& name, const shared_file& old) const {
    if (!old.file)
      return;
    all_->remove(name, *old.file);
    // This only fails if the file is gone already, or the node stops.
    (void)ask<expected<std::monostate, blocks::file_problem>>(
      [&](auto done) { store_.remove(*old.file, done); });
  }

  std::optional<blocks::content_id> put(const fs::path& from, const std::string& name) const {
    const auto file = ask<expected<blocks::content_id, blocks::file_problem>>(
      [&](auto done) { store_.put(std::make_shared<file_body>(from), name, "", done); });
    if (!file)
      std::cerr << name << " is not shared: " << file.error().text << '\n';
    return file ? std::optional{*file} : std::nullopt;
  }

  const blocks::files store_;
  const pubsub::topics topics_;
  const fs::path folder_;
  const directory_ptr all_;
  std::map<std::string, shared_file> mine_;
};

/// A message of another process: the address of a file, and its name. A minus before them ends its sharing.
void hear(std::string_view told, directory& all) {
  const bool is_gone = told.starts_with('-');
  told.remove_prefix(is_gone ? 1 : 0);
  const auto space = std::min(told.find(' '), told.size());
  const auto file = blocks::parse_content_id(told.substr(0, space));
  const std::string name{told.substr(std::min(space + 1, told.size()))};
  if (file && is_gone)
    all.remove(name, *file);
  else if (file && !name.empty() && name == printable(name)) // no line break, for example
    all.add(name, *file);
}

int fail(const std::string& why) {
  std::cerr << "file_drop: " << why << '\n';
  return 1;
}

int main(int count, char** arguments) {
  const int number = count == 3 ? std::atoi(arguments[1]) : 0;
  if (number < 1 || number > 99 || !fs::is_directory(arguments[2]))
    return fail("give a number from 1 to 99, and a folder that exists");
  node_config config;
  config.in_memory = true; // The folder has the files, and each start puts them again.
  config.listen = {"/ip4/127.0.0.1/tcp/" + std::to_string(node_ports + number)};
  if (number != 1)
    config.peers = {"127.0.0.1:" + std::to_string(node_ports + 1)};
  config.services["agreement.type"] = "none"; // it needs no voting group

  runtime threads;
  const auto all = std::make_shared<directory>();
  const auto self = node::start(threads, {.config = config});
  if (!self)
    return fail(self.error().text);
  const auto heard = pubsub::topics{**self}.subscribe(
    topic, [all](const pubsub::message_ptr& what) { hear(as_text(what->data()), *all); });
  const auto server =
    api_server::start(threads, {self->get()},
                      {.address = "127.0.0.1:" + std::to_string(http_ports + number), .routes = routes(all)});
  if (!server)
    return fail(server.error().text);
  std::cout << (*server)->url() << "/files" << std::endl;
  for (shared_folder mine{**self, arguments[2], all};;) {
    mine.look();
    (*self)->wait_until([] { return false; }, std::chrono::seconds{1}); // a pause
  }
}
