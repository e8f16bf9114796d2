// SPDX-License-Identifier: BSD-3-Clause
#include "node/public/token_checker.hpp"

#include "actors/runtime/shell/caller.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/codec/hex.hpp"
#include "messages/codec/typed_text.hpp"
#include "messages/codec/utf8.hpp"
#include "transport/http/http_client.hpp"

#include <fmt/format.h>

namespace troupe {
namespace {

constexpr auto usable_keys =
  "Ed25519, P-256, P-384, P-521, RSA from 2048 bits or, in a file, a secret from 32 bytes";
const auto no_usable_key = std::string{" has no key for signatures with "} + usable_keys;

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
  return is_key_url(source) ? transport::https_host_of(source).map([](const auto&) {})
                            : read_key_file(source).map([](const auto&) {});
}

token_checker::token_checker(token_issuer of, node_context context, const std::string& copy_path)
  : source_(std::move(of.keys)), rules_(std::move(of.rules)), prefix_(std::move(of.prefix)),
    reserved_(std::move(of.reserved)), context_(std::move(context)),
    copy_path_(is_key_url(source_) ? copy_path : ""), provider_(source_, rules_.issuer, context_.clock) {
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
  if (checked &&
      std::ranges::any_of(reserved_, [&](const auto& each) { return checked->subject.starts_with(each); }))
    return unexpected(token_error{"the token has the subject (sub) of another issuer"});
  return checked.map([&](const valid_token& valid) {
    while (verified_bytes_ > verified_bytes_max) { // The entry behind this hash is a random one to evict.
      const auto next = verified_.lower_bound(hash);
      verified_bytes_ -=
        cached_size_of(*verified_.extract(next != verified_.end() ? next : verified_.begin()).mapped());
    }
    auto& is_revoked = revocations_[valid.key];
    is_revoked = is_revoked ? is_revoked : std::make_shared<std::atomic<bool>>();
    const identified_caller identity{{prefix_ + valid.subject, valid.claims},
                                     "subject " + prefix_ + valid.subject,
                                     valid.expires_ms,
                                     is_revoked};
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
  const auto text = is_key_url(source_) ? provider_.fetch(is_provider_away_, stop) : key_file_text(source_);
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
  if (std::exchange(text_, *text) != *text) {
    store_copy();
    for (const auto& id : keys->unusable())
      context_.line(log_level::warn,
                    fmt::format("the key '{}' of {} is left out, as it is none for signatures with {}",
                                printable(id, subject_max), source_, usable_keys));
  }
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
