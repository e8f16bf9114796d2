// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/private_file.hpp"

#include "messages/codec/private_address.hpp"

#include <boost/json.hpp>

namespace troupe::cli {
namespace {

using folders::private_entry;
using folders::private_reader;

/// The reader answers before it returns, as its source blocks.
template <class T>
expected<T, explained> answer_of(const auto& ask) {
  std::optional<expected<T, folders::folder_problem>> answer;
  ask([&answer](expected<T, folders::folder_problem> came) { answer = std::move(came); });
  return std::move(answer).value().map_error([](const auto& why) { return explained{why.text}; });
}

private_reader::sealed_source source_of(const file_options& options, const remote_file& stored) {
  return
    [&options, stored](const folders::byte_range& range, const private_reader::answer<std::string>& done) {
      std::string sealed;
      progress_line silent{"", 0};
      const auto keep = [&sealed](std::string_view piece) -> expected<void, explained> {
        sealed += piece;
        return {};
      };
      const auto came = download_range(options, stored, range, 0, keep, silent);
      came ? done(std::move(sealed)) : done(unexpected(folders::folder_problem{503, came.error().text}));
    };
}

boost::json::object entry_object(const private_entry& one) {
  return {{"kind", name_of(one.kind)}, {"name", one.name}, {"size", one.own.size}, {"address", nullptr}};
}

} // namespace

private_file::private_file(const file_options& options, remote_file stored, const shared_key& key)
  : options_(&options), stored_(std::move(stored)), reader_(key, stored_.size, source_of(options, stored_)) {}

expected<private_file, explained> private_file::open(const file_options& options) {
  const auto address = folders::private_address::parse(options.cid);
  if (!address)
    return unexpected(address.error());
  auto stored = find_file(options, address->stored.text());
  if (!stored)
    return unexpected(stored.error());
  private_file made{options, *std::move(stored), address->key};
  return answer_of<private_entry>([&](const auto& done) { made.reader_.resolve(address->path, done); })
    .map([&](const private_entry& found) {
      made.found_ = found;
      return made;
    });
}

expected<void, explained> private_file::read(const folders::byte_range& wanted, const piece_taker& take,
                                             progress_line& shown) const {
  auto opener = reader_.opener(wanted);
  const auto open = [&](std::string_view sealed) { return opener.add(sealed).and_then(take); };
  return download_range(*options_, stored_, opener.needs(), 0, open, shown);
}

expected<std::string, explained> private_file::outline() const {
  return answer_of<std::string>([this](const auto& done) { reader_.outline(found_, done); });
}

expected<boost::json::object, explained> private_file::describe() const {
  auto told = entry_object(found_);
  told["root"] = stored_.address;
  if (!found_.is_folder())
    return told;
  return answer_of<std::vector<private_entry>>([this](const auto& done) { reader_.list(found_, done); })
    .map([&](const std::vector<private_entry>& entries) {
      auto& listed = told["entries"].emplace_array();
      for (const auto& one : entries)
        listed.push_back(entry_object(one));
      return std::move(told);
    });
}

expected<std::string, explained> without_key(const std::string& address) {
  if (!folders::is_private(address))
    return address;
  return folders::private_address::parse(address).and_then(
    [](const folders::private_address& parsed) -> expected<std::string, explained> {
      if (parsed.path.find_first_not_of('/') != std::string::npos)
        return unexpected(explained{"a private folder is stored as one file, so leave out the path"});
      return parsed.stored.text();
    });
}

} // namespace troupe::cli
