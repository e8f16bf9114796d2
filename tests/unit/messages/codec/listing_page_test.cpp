// SPDX-License-Identifier: BSD-3-Clause
#include "messages/codec/listing_page.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace listing_page_test {

using namespace troupe;
using namespace troupe::folders;

TEST_CASE("listing page: each line is on exactly one page, wherever the pages are cut", "[unit][folders]") {
  // The first name grows by a byte, so some line begins at each distance from the end of a stretch.
  const auto padding = GENERATE(range(std::size_t{1}, std::size_t{17}));
  auto text = fmt::format("{}file 0 - {}\n", listing_head, std::string(padding, ' '));
  std::vector<std::string> names{std::string(padding, ' ')};
  while (text.size() < 2 * listing_page::stretch)
    text += fmt::format("file 0 - {}\n", names.emplace_back(fmt::format("{:06}", names.size())));
  std::vector<listing_page> pages;
  for (std::uint64_t number = 0; number < listing_page::count_in(text.size()); ++number)
    pages.push_back(listing_page::parse(text.substr(listing_page::first_byte(number)), number).value());
  const auto is_on_one_page = [&](const std::string& name) {
    return std::ranges::count_if(pages, [&](const listing_page& page) {
             return page.find(name, store_kind::overlay).value().has_value();
           }) == 1;
  };
  CHECK(std::ranges::all_of(names, is_on_one_page));
  CHECK_FALSE(pages.front().find("000001a", store_kind::overlay).value());
}

TEST_CASE("listing page: refuses wrong names, a wrong order and a missing end", "[unit][folders]") {
  for (const auto* lines : {"file 0 - ..\n", "file 0 - b\nfile 0 - a\n", "file 0 - a\nfile 0 - a\n",
                            "file 0 - a", "\n", "file\n"})
    CHECK_FALSE(listing_page::parse(std::string{listing_head} + lines, 0));
  CHECK_FALSE(listing_page::parse("troupe-folder 2\n", 0));
  CHECK_FALSE(listing_page::parse(std::string(listing_page::bytes_needed, 'a'), 1));
  const auto page = listing_page::parse(std::string{listing_head} + "file 1 - a\n", 0).value();
  CHECK_FALSE(page.find("a", store_kind::overlay));
}

} // namespace listing_page_test
