// SPDX-License-Identifier: BSD-3-Clause
// A map that keeps the values that were used last. Any thread.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::folders {

template <class Key, class Value, std::size_t SizeMax>
class lru_cache {
public:
  using value_ptr = std::shared_ptr<const Value>;

  /// Null if the cache lacks the key.
  value_ptr find(const Key& key) {
    const std::scoped_lock lock{guard_};
    const auto known = places_.find(key);
    if (known == places_.end())
      return nullptr;
    values_.splice(values_.begin(), values_, known->second);
    return known->second->second;
  }

  void set(const Key& key, value_ptr value) {
    const std::scoped_lock lock{guard_};
    if (const auto known = places_.find(key); known != places_.end())
      values_.erase(known->second);
    places_[key] = values_.emplace(values_.begin(), key, std::move(value));
    if (values_.size() > SizeMax) {
      places_.erase(values_.back().first);
      values_.pop_back();
    }
  }

private:
  std::mutex guard_;
  std::list<std::pair<Key, value_ptr>> values_; // the last used comes first
  std::map<Key, typename decltype(values_)::iterator> places_;
};

} // namespace troupe::folders
