// SPDX-License-Identifier: BSD-3-Clause
#include "actors/store/files/secret_screen.hpp"

#include "actors/runtime/served_file.hpp"
#include "messages/codec/folder_pack.hpp"
#include "messages/codec/key_in_text.hpp"
#include "messages/codec/multibase.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/crypto/foreign_key.hpp"
#include "messages/crypto/keys.hpp"

#include <fmt/format.h>

namespace troupe::folders {
namespace {

/// Whether the text has so many characters of base64 in a row. Its last two digits differ for URLs.
bool has_encoded_run(std::string_view text, std::size_t length, std::string_view last_digits = "+/") {
  std::size_t run = 0;
  for (const char each : text) {
    const bool is_encoded = (each >= 'A' && each <= 'Z') || (each >= 'a' && each <= 'z') ||
                            (each >= '0' && each <= '9') || each == last_digits[0] || each == last_digits[1];
    run = is_encoded ? run + 1 : 0;
    if (run == length)
      return true;
  }
  return false;
}

/// Manuals and libraries mention these marks, too. So one only counts if a line of a key follows it.
bool has_key_as_text(std::string_view text) {
  constexpr std::size_t headers_max = 512; // bytes between a mark and the key
  constexpr std::size_t line_min = 58;     // as a key of age has; the others have 64 or more
  // PEM and OpenSSH, OpenPGP, PuTTY, and age.
  for (const std::string_view mark :
       {"PRIVATE KEY-----", "PRIVATE KEY BLOCK-----", "PuTTY-User-Key-File-", "AGE-SECRET-KEY-1"})
    for (auto at = text.find(mark); at != std::string_view::npos; at = text.find(mark, at + 1)) {
      const auto behind = text.substr(at + mark.size(), headers_max);
      if (has_encoded_run(behind.substr(0, behind.find("-----")), line_min))
        return true;
    }
  return false;
}

/// Kubernetes and most stores of secrets keep the text of PEM in base64.
bool has_wrapped_key(std::string_view text) {
  constexpr std::string_view mark = "LS0tLS1CRUdJTi"; // "-----BEGIN"
  constexpr std::size_t line_min = 64;
  for (auto at = text.find(mark); at != std::string_view::npos; at = text.find(mark, at + 1))
    if (const auto line = base64url_decode(text.substr(at, line_min));
        line && as_text(*line).find("PRIVATE KEY") != std::string_view::npos)
      return true;
  return false;
}

/// A JSON Web Key has its secret in `k` or `d` (RFC 7518, section 6). It may be written as JSON, within a
/// string, as a literal of a program, or as YAML.
bool has_web_key(std::string_view text) {
  constexpr std::size_t secret_min = 22; // characters for 128 bits
  constexpr std::string_view around = " \t\r\n\"'\\";
  if (text.find("kty") == std::string_view::npos)
    return false;
  for (auto colon = text.find(':'); colon != std::string_view::npos; colon = text.find(':', colon + 1)) {
    const auto before = text.substr(0, text.substr(0, colon).find_last_not_of(around) + 1);
    const auto name = before.substr(before.find_last_of(" \t\r\n\"'\\{,:") + 1);
    const auto value = std::min(text.find_first_not_of(around, colon + 1), text.size());
    if ((name == "k" || name == "d") && value > colon + 1 &&
        has_encoded_run(text.substr(value, secret_min), secret_min, "-_"))
      return true;
  }
  return false;
}

/// The first line of the file `format` of a node, or of a store of durable actors.
bool marks_data_directory(std::string_view text) {
  return std::ranges::any_of(
    std::array<std::string_view, 2>{"troupe data ", "troupe durable actors "}, [&](std::string_view mark) {
      return text.starts_with(mark) && text.find_first_of("0123456789") == mark.size();
    });
}

/// Collects the start of one file after the other.
class file_screen {
public:
  /// An empty piece ends a file. Returns a secret as soon as it is known.
  std::optional<secret> add(std::string_view piece) {
    const bool was_full = start_.size() == screened_bytes;
    start_ += piece.substr(0, screened_bytes - start_.size());
    const bool is_due = !was_full && (piece.empty() || start_.size() == screened_bytes);
    const auto found = is_due ? secret_in(start_) : std::nullopt;
    if (piece.empty())
      start_.clear();
    return found;
  }

private:
  std::string start_;
};

pack_result refuse_secret(const std::string& name, secret found) {
  return unexpected(explained{fmt::format("{} {}, and would become public (to store it all the same, use "
                                          "`troupe put --secrets`, add secrets=true, or "
                                          "in a program use folders::unscreened)",
                                          printable(name), describe(found))});
}

class pack_screen final : public pack_reader {
public:
  pack_screen(store_kind store, bool takes_hidden, bool takes_secrets)
    : pack_reader(store), takes_hidden_(takes_hidden), takes_secrets_(takes_secrets) {}

private:
  pack_result begin(const entry& next, std::uint64_t) override {
    if (takes_hidden_ || !is_hidden(next.name))
      return {};
    return unexpected(explained{printable(path()) +
                                " is hidden, and would become public (to store it all the same, add "
                                "hidden=true, or in a program use folders::unscreened)"});
  }
  pack_result content(std::string_view piece) override {
    const auto found = takes_secrets_ ? std::nullopt : file_.add(piece);
    return found ? refuse_secret(path(), *found) : pack_result{};
  }
  pack_result end_file(const entry&) override { return content({}); }
  pack_result end_folder() override { return {}; }

  bool takes_hidden_;
  bool takes_secrets_;
  file_screen file_;
};

/// A store shows an upload to nobody before its end, so an error in place of any piece is early enough.
class checked_body final : public http_body {
public:
  using check = std::function<pack_result(std::string_view piece)>;

  checked_body(std::shared_ptr<http_body> from, check each)
    : from_(std::move(from)), check_(std::move(each)) {}
  void next(taker take) override {
    from_->next([passes = check_, take = std::move(take)](expected<std::string, explained> piece) {
      const auto passed = piece ? passes(*piece) : pack_result{};
      passed ? take(std::move(piece)) : take(unexpected(passed.error()));
    });
  }
  void allow(std::uint64_t bytes_max) override { from_->allow(bytes_max); }
  std::optional<std::uint64_t> known_size() const override { return from_->known_size(); }

private:
  std::shared_ptr<http_body> from_;
  check check_;
};

} // namespace

std::optional<secret> secret_in(std::string_view start) {
  start = start.substr(0, screened_bytes);
  if (marks_data_directory(start))
    return secret::data_directory;
  constexpr std::size_t identity_max = 128; // bytes of a node's key file
  if ((start.size() <= identity_max && key_pair::from_protobuf(as_bytes(start))) || has_key_as_text(start) ||
      has_wrapped_key(start) || has_web_key(start) || crypto::is_binary_private_key(as_bytes(start)) ||
      !key_in(start).empty())
    return secret::private_key;
  return std::nullopt;
}

std::string_view describe(secret found) {
  return found == secret::private_key ? "has a private key" : "belongs to a data directory";
}

std::shared_ptr<http_body> unscreened(std::shared_ptr<http_body> content) {
  return std::make_shared<checked_body>(std::move(content), [](std::string_view) { return pack_result{}; });
}

std::shared_ptr<http_body> screened(std::shared_ptr<http_body> content, const screen_options& with) {
  if (dynamic_cast<const checked_body*>(content.get()) != nullptr)
    return content;
  if (with.pack) {
    const auto screen = std::make_shared<pack_screen>(*with.pack, with.takes_hidden, with.takes_secrets);
    return std::make_shared<checked_body>(std::move(content),
                                          [screen](std::string_view piece) { return screen->add(piece); });
  }
  if (with.takes_secrets)
    return unscreened(std::move(content));
  const auto screen = std::make_shared<file_screen>();
  return std::make_shared<checked_body>(std::move(content), [screen](std::string_view piece) {
    const auto found = screen->add(piece);
    return found ? refuse_secret("the file", *found) : pack_result{};
  });
}

std::shared_ptr<http_body> screened_body(const http_request& asked, std::optional<store_kind> pack,
                                         const http_reply& reply) {
  const auto takes_secrets = switch_in(asked, "secrets", reply);
  const auto takes_hidden = takes_secrets ? switch_in(asked, "hidden", reply) : std::nullopt;
  if (!takes_hidden)
    return nullptr;
  return screened(asked.body ? asked.body : whole_body(""), {pack, *takes_hidden, *takes_secrets});
}

} // namespace troupe::folders
