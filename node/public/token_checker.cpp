// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/token_checker.hpp"

#include "actors/runtime/shell/caller.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "transport/http/http_client.hpp"
#include "transport/http/request_target.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

constexpr std::size_t key_set_bytes_max = 1U << 20U;
constexpr auto no_usable_key =
  " has no key for EdDSA, ES256, RS256 (from 2048 bits) or, in a file, HS256 (from 32 bytes)";

struct key_url {
  transport::http_address at;
  http_request request;
};

expected<key_url, explained> parse_key_url(const std::string& url) {
  const auto target = transport::parse_target(url);
  if (!target || !typed::lower_case(url).starts_with("https://"))
    return unexpected(
      explained{"a URL must begin with https://, or others could replace the keys on their way"});
  const auto& host = target->authority;
  return transport::parse_http_address(
           host.ends_with(']') || host.find(':') == std::string::npos ? host + ":443" : host)
    .map([&](auto at) {
      at.is_tls = true;
      return key_url{
        at,
        {.method = "GET",
         .path = target->path,
         .query = target->query,
         .headers = {{"Accept", "application/json, application/jwk-set+json"}, {"User-Agent", "troupe"}},
         .raw_path = target->raw_path}};
    });
}

/// A start or a caller may wait for a first try, so only a repeat gives a slow provider much time.
expected<std::string, explained> fetch_keys(const key_url& url, bool is_repeat, const std::stop_token& stop) {
  const auto answer = transport::http_fetch(url.at, url.request, std::chrono::seconds{is_repeat ? 30 : 4},
                                            nullptr, [&] { return stop.stop_requested(); });
  if (!answer) // The advice in the client's other errors is about nodes.
    return unexpected(explained{answer.error().text.starts_with("TLS")
                                  ? answer.error().text
                                  : answer.error().text.substr(0, answer.error().text.find(": "))});
  if (answer->status != 200 || answer->body.size() > key_set_bytes_max)
    return unexpected(explained{
      fmt::format("the answer has the status {}, and {} bytes", answer->status, answer->body.size())});
  return answer->body;
}

expected<std::string, explained> key_file_text(const std::string& path) {
  const auto content = store::read_file(path, key_set_bytes_max);
  if (!content)
    return unexpected(explained{fmt::format(
      "{}: {}{}", path, std::generic_category().message(content.error()),
      content.error() == ENOENT ? " (for development, the command `token` makes this file)" : "")});
  return typed::plain_text(as_text(*content));
}

expected<key_set, explained> keys_in_text(const std::string& source, const std::string& text) {
  return key_set::parse(text, !is_key_url(source)).map_error([&](const auto& why) {
    return explained{source + ' ' + why.text};
  });
}

/// The checksum in the first line covers the URL, so that the keys of a former provider never count.
std::string copy_of_keys(const std::string& url, std::string_view text) {
  return fmt::format("{}\n{}", to_hex(sha256({as_bytes(url), as_bytes(text)})), text);
}

std::size_t cached_size_of(const identified_caller& identity) {
  return 256 + identity.who.claims.size() + 2 * identity.account.size();
}

} // namespace

expected<key_set, explained> read_key_file(const std::string& path) {
  auto keys = key_file_text(path).and_then(std::bind_front(keys_in_text, path));
  return keys && keys->empty() ? unexpected(explained{path + no_usable_key}) : keys;
}

expected<void, explained> check_key_source(const std::string& source) {
  if (source.empty())
    return {};
  return is_key_url(source) ? parse_key_url(source).map([](const auto&) {})
                            : read_key_file(source).map([](const auto&) {});
}

token_checker::token_checker(std::string source, token_rules rules, node_context context,
                             const std::string& state_folder)
  : source_(std::move(source)), rules_(std::move(rules)), context_(std::move(context)),
    copy_path_(state_folder.empty() || !is_key_url(source_) ? "" : state_folder + "/provider-keys") {
  load_copy();
  read_keys({});
  reader_ = std::jthread{[this](const std::stop_token& stop) { keep_current(stop); }};
}

identity_pointer token_checker::known(std::string_view token) const {
  const auto hash = sha256(as_bytes(token));
  const std::scoped_lock lock{guard_};
  const auto found = verified_.find(hash);
  return found != verified_.end() ? found->second : nullptr;
}

expected<identity_pointer, token_error> token_checker::verify(std::string_view token) {
  constexpr std::size_t verified_bytes_max = 32U << 20U;
  const auto now_ms = context_.clock->wall_ms();
  const auto hash = sha256(as_bytes(token));
  std::unique_lock lock{guard_};
  if (!keys_)
    return unexpected(token_error{"the keys of the provider are not known yet", true});
  const auto keys = *keys_;
  lock.unlock(); // The check of a signature would otherwise hold up the known tokens of other threads.
  const auto checked = keys.verify(token, rules_, now_ms);
  lock.lock();
  if (checked && !keys_->has(checked->key))
    return unexpected(token_error{"the key of the token was removed"});
  return checked.map([&](const valid_token& valid) {
    while (verified_bytes_ > verified_bytes_max) { // The entry behind this hash is a random one to evict.
      const auto next = verified_.lower_bound(hash);
      verified_bytes_ -=
        cached_size_of(*verified_.extract(next != verified_.end() ? next : verified_.begin()).mapped());
    }
    auto& is_revoked = revocations_[valid.key];
    is_revoked = is_revoked ? is_revoked : std::make_shared<std::atomic<bool>>();
    const identified_caller identity{
      {valid.subject, valid.claims}, "subject " + valid.subject, valid.expires_ms, is_revoked};
    verified_bytes_ += verified_.contains(hash) ? 0 : cached_size_of(identity);
    return verified_[hash] = std::make_shared<const identified_caller>(identity);
  });
}

bool token_checker::has_keys() const {
  const std::scoped_lock lock{guard_};
  return keys_.has_value();
}

bool token_checker::refresh(std::function<void()> then) {
  constexpr std::size_t waiting_max = 1'024;
  const std::scoped_lock lock{guard_};
  if (is_provider_away_ || waiting_.size() >= waiting_max)
    return false;
  waiting_.push_back(std::move(then));
  wanted_.notify_all();
  return true;
}

void token_checker::keep_current(const std::stop_token& stop) {
  using namespace std::chrono_literals;
  const bool is_url = is_key_url(source_);
  for (std::unique_lock lock{guard_};; lock.lock()) {
    // Without this pause, made-up tokens would flood the provider.
    wanted_.wait_for(lock, stop, is_url ? 2s : 0s, [&] { return stop.stop_requested(); });
    wanted_.wait_for(lock, stop, is_url && trouble_.empty() ? 58s : 1s, [&] { return !waiting_.empty(); });
    if (stop.stop_requested())
      return;
    const auto woken = std::exchange(waiting_, {});
    lock.unlock();
    read_keys(stop);
    for (const auto& each : woken)
      run_guarded(context_, each);
  }
}

/// After a failure, the known keys stay in use.
void token_checker::read_keys(const std::stop_token& stop) {
  const auto text = is_key_url(source_) ? parse_key_url(source_).and_then([&](const auto& url) {
    return fetch_keys(url, is_provider_away_, stop);
  })
                                        : key_file_text(source_);
  is_provider_away_ = !text && is_key_url(source_);
  if (!text_.empty() && text && *text == text_ && trouble_.empty())
    return context_.clock->now() >= next_copy_ ? store_copy() : void();
  auto keys = text.and_then(std::bind_front(keys_in_text, source_));
  const auto earlier = std::exchange(trouble_, !keys           ? keys.error().text
                                               : keys->empty() ? source_ + no_usable_key
                                                               : "");
  if (earlier != trouble_ && !stop.stop_requested())
    context_.line(log_level::warn,
                  trouble_.empty()
                    ? "the keys for tokens can be read again"
                    : fmt::format("{}: {}",
                                  !keys && has_keys()
                                    ? "the keys for tokens cannot be read, so only known ones work"
                                    : "no token can be accepted",
                                  trouble_));
  if (!keys)
    return;
  if (std::exchange(text_, *text) != *text)
    store_copy();
  const std::scoped_lock lock{guard_};
  keys_ = *std::move(keys);
  for (const auto& [key, is_revoked] : revocations_)
    *is_revoked = !keys_->has(key);
  if (std::erase_if(revocations_, [](const auto& each) { return each.second->load(); }) > 0) {
    verified_.clear();
    verified_bytes_ = 0;
  }
}

/// An old copy, as from a backup, may have keys that were revoked long ago.
void token_checker::load_copy() {
  std::error_code missing;
  if (std::filesystem::last_write_time(copy_path_, missing) <
      std::chrono::file_clock::now() - std::chrono::days{7})
    return;
  const auto stored = store::read_file(copy_path_, 2 * key_set_bytes_max).value_or(bytes{});
  const std::string text{as_text(stored).substr(as_text(stored).find('\n') + 1)};
  if (auto keys = keys_in_text(source_, text); keys && as_text(stored) == copy_of_keys(source_, text)) {
    keys_ = *std::move(keys);
    text_ = text;
  }
}

/// The old copy goes first, as it would bring a revoked key back if the disk has no room for the new one.
/// Several workers may share the folder, so each writes under a name of its own.
void token_checker::store_copy() {
  next_copy_ = context_.clock->now() + std::chrono::hours{1};
  if (copy_path_.empty())
    return;
  std::error_code failed;
  std::filesystem::remove(copy_path_, failed);
  const auto draft = fmt::format("{}.{:x}", copy_path_, context_.rng.split("draft").next());
  failed = {store::create_whole(draft, as_bytes(copy_of_keys(source_, text_))), std::generic_category()};
  if (!failed)
    std::filesystem::rename(draft, copy_path_, failed);
  if (failed)
    context_.line(log_level::warn,
                  fmt::format("cannot write {} ({}), so the next start needs the provider of keys",
                              copy_path_, failed.message()));
}

} // namespace troupe
