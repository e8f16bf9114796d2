// SPDX-License-Identifier: BSD-3-Clause
// An embedding program puts and reads private files and folders.
#include <catch2/catch.hpp>
#include <troupe/folders.hpp>
#include <troupe/node.hpp>

namespace private_files_test {

using namespace troupe;
using namespace troupe::folders;

template <class T>
using answer = expected<T, folder_problem>;

/// Answers at once, with one byte each time.
class bytewise_body final : public http_body {
public:
  explicit bytewise_body(std::string text) : text_(std::move(text)) {}
  void next(taker take) override { take(text_.substr(std::min(sent_++, text_.size()), 1)); }

private:
  std::string text_;
  std::size_t sent_ = 0;
};

std::string all_of(const std::shared_ptr<http_body>& body) {
  std::string text;
  for (auto size = std::string::npos; std::exchange(size, text.size()) != text.size();)
    text += ask<expected<std::string, explained>>([&](auto done) { body->next(done); }).value();
  return text;
}

TEST_CASE("private files: a program reads ranges and paths, and needs the key", "[system][folders]") {
  runtime threads{2};
  node::options with;
  with.config.in_memory = true;
  const auto self = node::start(threads, with).value();
  const private_files files{*self};
  const put_options options{GENERATE(store_kind::blocks, store_kind::overlay)};
  const auto resolve = [&](const private_address& address) {
    return ask<answer<private_place>>([&](auto done) { files.resolve(address, done); });
  };

  const auto text = std::string(65'530, 'a') + "across a border" + std::string(70'000, 'z');
  const auto file = ask<answer<private_address>>(
    [&](auto done) { files.put(std::make_shared<bytewise_body>(text), "notes.txt", options, done); });
  const auto opened = resolve(file.value()).value();
  CHECK(opened.found.name == "notes.txt");
  CHECK((all_of(files.read(opened)) == text));
  CHECK(all_of(files.read(opened, 65'530, 15)) == "across a border");
  CHECK(resolve({file->stored, shared_key::generate()}).error().status == 422);

  auto folder = ask<answer<private_address>>([&](auto done) {
                  files.put_folder(pack_of_files({{"a/b.txt", "inner"}, {"c.txt", "outer"}}), options, done);
                }).value();
  const auto root = resolve(folder).value();
  CHECK(ask<answer<std::vector<private_entry>>>([&](auto done) { files.list(root, done); })->size() == 2);
  folder.path = "/a/b.txt";
  CHECK(all_of(files.read(resolve(folder).value())) == "inner");
}

} // namespace private_files_test
