// SPDX-License-Identifier: BSD-3-Clause
#include "actors/folders/page_versions.hpp"

#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>

#include <ranges>

namespace troupe::folders {
namespace {

constexpr std::string_view cookie_start = "troupe-version=";

digest key_of_version(const digest& feed, std::string_view cookie_or_traits) {
  return sha256({feed, as_bytes(cookie_or_traits)});
}

} // namespace

browser browser::of(const http_request& asked) {
  browser found{
    "", fmt::format("{}\n{}\n{}", asked.peer, asked.header("x-forwarded-for"), asked.header("user-agent"))};
  for (const auto field : std::views::split(asked.header("cookie"), ';'))
    if (const auto cookie = typed::trimmed(std::string_view{field}); cookie.starts_with(cookie_start))
      found.cookie = cookie;
  return found;
}

std::string page_versions::note_page(const digest& feed, const browser& of, std::uint64_t update,
                                     std::string target, std::uint64_t now_ms) {
  const auto cookie = fmt::format("{}{}", cookie_start, update);
  const auto served = std::make_shared<const version>(std::move(target), now_ms);
  versions_.set(key_of_version(feed, cookie), served);
  versions_.set(key_of_version(feed, of.traits), served);
  return fmt::format("{}; Max-Age={}; Path=/; HttpOnly; SameSite=Lax", cookie, lasts.count());
}

std::optional<std::string> page_versions::find(const digest& feed, const browser& of, std::uint64_t now_ms) {
  const auto known = versions_.find(key_of_version(feed, of.cookie.empty() ? of.traits : of.cookie));
  if (!known || std::chrono::milliseconds(now_ms - std::min(now_ms, known->served_ms)) > lasts)
    return std::nullopt;
  return known->target;
}

} // namespace troupe::folders
