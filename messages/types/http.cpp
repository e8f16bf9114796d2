// SPDX-License-Identifier: BSD-3-Clause
#include "messages/types/http.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace troupe {
namespace {

std::string json_text(std::string_view text) {
  std::string json{'"'};
  for (const char each : text)
    if (static_cast<unsigned char>(each) < 0x20)
      json += fmt::format("\\u{:04x}", static_cast<unsigned>(each));
    else if (each == '"' || each == '\\')
      json.append({'\\', each});
    else
      json += each;
  return json + '"';
}

class one_piece final : public http_body {
public:
  explicit one_piece(std::string text) : text_(std::move(text)) {}
  void next(std::function<void(expected<std::string, explained>)> take) override {
    take(std::exchange(text_, {}));
  }
  /// Returns nullopt, and keeps the text, if it is larger.
  std::optional<std::string> take_up_to(std::size_t size) {
    return text_.size() <= size ? std::optional{std::exchange(text_, {})} : std::nullopt;
  }

private:
  std::string text_;
};

struct reading {
  std::shared_ptr<http_body> from;
  std::function<void(expected<std::string, http_response>)> done;
  std::size_t bytes_max;
  std::string text = {};
};

void read_on(const std::shared_ptr<reading>& all) {
  all->from->next([all](expected<std::string, explained> piece) {
    if (!piece)
      return all->done(unexpected(http_error(400, piece.error().text)));
    if (piece->empty())
      return all->done(std::move(all->text));
    if (all->text.size() + piece->size() > all->bytes_max)
      return all->done(
        unexpected(http_error(413, fmt::format("the body has more than {} bytes", all->bytes_max))));
    all->text += *piece;
    read_on(all);
  });
}

} // namespace

bool http_request::has_parameter(std::string_view field) const {
  return std::ranges::any_of(query, [field](const auto& given) { return given.first == field; });
}

http_response json_response(std::string json) {
  return {200, "application/json", std::move(json) + "\n"};
}

http_response http_error(unsigned status, std::string_view why) {
  return {status, "application/json", "{\"error\": " + json_text(why) + "}\n"};
}

std::shared_ptr<http_body> whole_body(std::string text) {
  return std::make_shared<one_piece>(std::move(text));
}

void read_whole(const http_request& asked, std::function<void(expected<std::string, http_response>)> done,
                std::size_t bytes_max) {
  if (!asked.body)
    return done({});
  if (auto* const whole = dynamic_cast<one_piece*>(asked.body.get()))
    if (auto text = whole->take_up_to(bytes_max))
      return done(*std::move(text));
  read_on(std::make_shared<reading>(reading{asked.body, std::move(done), bytes_max}));
}

} // namespace troupe
