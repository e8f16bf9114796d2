// SPDX-License-Identifier: BSD-3-Clause
// Remembers from which version of a site each browser has got its page, so that the page's scripts and images
// come from that version, too (docs/reference/files.md, "While a link moves"). Any thread.
#pragma once

#include "actors/folders/lru_cache.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/http.hpp"

namespace troupe::folders {

/// What tells one browser from another.
struct browser {
  /// Has the number of the update. A page in a sandbox sends no cookies, and then this is empty.
  std::string cookie;
  /// The address and the name of the browser, which several visitors may share.
  std::string traits;

  static browser of(const http_request& asked);
};

class page_versions {
public:
  static constexpr std::chrono::seconds lasts{60};

  /// Notes that a browser gets a page of this update, and returns the value for the header Set-Cookie.
  std::string note_page(const digest& feed, const browser& of, std::uint64_t update, std::string target,
                        std::uint64_t now_ms);
  /// Returns the address and path of the browser's version. Only versions that were served in the last minute
  /// are found, so a forged cookie cannot reach an older one.
  std::optional<std::string> find(const digest& feed, const browser& of, std::uint64_t now_ms);

private:
  struct version {
    std::string target;
    std::uint64_t served_ms;
  };

  lru_cache<digest, version, 16'384> versions_;
};

} // namespace troupe::folders
