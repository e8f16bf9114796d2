// SPDX-License-Identifier: BSD-3-Clause
// Keeps the pages of large listings that were used last. A hash names the content, so no page is ever out of
// date. Any thread.
#pragma once

#include "messages/codec/listing_page.hpp"

#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <tuple>

namespace troupe::folders {

class page_cache {
public:
  using page_ptr = std::shared_ptr<const listing_page>;
  using key =
    std::tuple<digest, std::uint64_t, std::uint64_t>; ///< hash and size of the listing, and the page

  /// Null if the cache lacks the page.
  page_ptr find(const key& which) {
    const std::scoped_lock lock{guard_};
    const auto known = places_.find(which);
    if (known == places_.end())
      return nullptr;
    pages_.splice(pages_.begin(), pages_, known->second);
    return known->second->second;
  }

  void add(const key& which, page_ptr page) {
    const std::scoped_lock lock{guard_};
    if (places_.contains(which))
      return;
    places_[which] = pages_.emplace(pages_.begin(), which, std::move(page));
    if (pages_.size() > pages_max) {
      places_.erase(pages_.back().first);
      pages_.pop_back();
    }
  }

private:
  static constexpr std::size_t pages_max = 512; // about 20 MiB

  std::mutex guard_;
  std::list<std::pair<key, page_ptr>> pages_; // the last used comes first
  std::map<key, decltype(pages_)::iterator> places_;
};

} // namespace troupe::folders
