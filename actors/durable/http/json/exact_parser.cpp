// SPDX-License-Identifier: BSD-3-Clause
// Lets Boost check the syntax of JSON, and builds the value from its events. It runs on the caller's thread.
#include "actors/durable/http/json/exact_parser.hpp"

#include "messages/codec/utf8.hpp"

#include <boost/json.hpp>
#include <boost/json/basic_parser_impl.hpp>
#include <fmt/format.h>

#include <charconv>
#include <climits>
#include <cmath>
#include <limits>
#include <optional>
#include <vector>

namespace troupe::durable {
namespace {

/// No valid UTF-8 has this byte, so it marks a string that stands for the digits of a number.
constexpr char number_mark = '\xff';

/// Moves the decimal point, as std::stoll() would read 1E2 as 1. Huge exponents stay.
std::string without_exponent(std::string_view number) {
  constexpr long shift_max = 400; // No double needs more.
  const auto letter = number.find_first_of("eE");
  const auto shift = letter == std::string_view::npos
                       ? LONG_MAX
                       : std::strtol(std::string{number.substr(letter + 1)}.c_str(), nullptr, 10);
  if (shift > shift_max || shift < -shift_max)
    return std::string{number};
  const std::size_t sign = number.starts_with('-') ? 1 : 0;
  auto digits = std::string(static_cast<std::size_t>(std::max(-shift, 0L)) + 1, '0')
                  .append(number.substr(sign, letter - sign));
  const auto point = std::min(digits.find('.'), digits.size());
  const auto new_point = static_cast<std::size_t>(static_cast<long>(point) + shift);
  digits.erase(point, 1);
  new_point < digits.size() ? void(digits.insert(new_point, ".")) : digits.resize(new_point, '0');
  digits.erase(0, std::min(digits.find_first_not_of('0'), new_point - 1));
  return std::string{number.substr(0, sign)} + digits;
}

/// The handler of boost::json::basic_parser, which prescribes the names of the public members.
class value_builder {
public:
  using text = boost::json::string_view;
  using error = boost::system::error_code;

  static constexpr std::size_t max_array_size = boost::json::array::max_size();
  static constexpr std::size_t max_object_size = boost::json::object::max_size();
  static constexpr std::size_t max_string_size = boost::json::string::max_size();
  static constexpr std::size_t max_key_size = boost::json::string::max_size();

  explicit value_builder(bool is_foreign) : is_foreign_(is_foreign) {}

  boost::json::value root;
  std::optional<std::string> repeated_key;

  bool on_array_begin(error&) { return open(boost::json::array{}); }
  bool on_object_begin(error&) { return open(boost::json::object{}); }
  bool on_array_end(std::size_t, error&) { return close(); }
  bool on_object_end(std::size_t, error&) { return close(); }

  bool on_key_part(text part, std::size_t, error&) { return collect(part); }
  bool on_key(text last, std::size_t, error& failed) {
    collect(last);
    const auto [entry, is_new] = open_.back()->get_object().emplace(collected_, nullptr);
    if (!is_new && !is_foreign_) {
      repeated_key = collected_;
      failed = boost::json::error::syntax;
    }
    member_ = &entry->value();
    collected_.clear();
    return is_new || is_foreign_;
  }
  bool on_string_part(text part, std::size_t, error&) { return collect(part); }
  bool on_string(text last, std::size_t, error&) {
    collect(last);
    next().emplace_string() = collected_;
    collected_.clear();
    return true;
  }

  /// The parser gets the whole text at once, so it only reports a part of a number just before it fails.
  static bool on_number_part(text, error&) { return true; }
  bool on_int64(std::int64_t number, text written, error& failed) {
    return written == "-0" ? on_double(-0.0, written, failed) : add(number);
  }
  bool on_uint64(std::uint64_t number, text, error&) { return add(number); }
  bool on_double(double estimate, text written, error&) {
    if (is_foreign_)
      return add(number_mark + std::string{written});
    double nearest = 0;
    // from_chars() does not say whether a number was too small or too large, but Boost's estimate does.
    if (std::from_chars(written.data(), written.data() + written.size(), nearest).ec != std::errc{})
      nearest = std::copysign(std::abs(estimate) < 1 ? 0 : std::numeric_limits<double>::infinity(), estimate);
    return add(nearest);
  }
  bool on_bool(bool truth, error&) { return add(truth); }
  bool on_null(error&) { return add(nullptr); }

  static bool on_document_begin(error&) { return true; }
  static bool on_document_end(error&) { return true; }
  static bool on_comment_part(text, error&) { return true; }
  static bool on_comment(text, error&) { return true; }

private:
  /// Returns the place of the next value.
  boost::json::value& next() {
    if (open_.empty())
      return root;
    return open_.back()->is_array() ? open_.back()->get_array().emplace_back(nullptr) : *member_;
  }
  template <class Value>
  bool add(Value value) {
    next() = value;
    return true;
  }
  bool open(boost::json::value empty) {
    auto& place = next();
    place = std::move(empty);
    open_.push_back(&place);
    return true;
  }
  bool close() {
    open_.pop_back();
    return true;
  }
  bool collect(text part) {
    collected_.append(part.data(), part.size());
    return true;
  }

  const bool is_foreign_;
  // The arrays and objects that have not ended yet. Only the last one grows, so the pointers stay valid.
  std::vector<boost::json::value*> open_;
  boost::json::value* member_ = nullptr; // The value of the latest key.
  std::string collected_;                // A key or a string comes in parts if it has escapes.
};

expected<boost::json::value, explained> parse_with(std::string_view text, unsigned depth_max,
                                                   bool is_foreign) {
  boost::json::parse_options options;
  options.max_depth = depth_max;
  boost::json::basic_parser<value_builder> parser{options, is_foreign};
  boost::system::error_code failed;
  if (parser.write_some(false, text.data(), text.size(), failed) < text.size() && !failed)
    failed = boost::json::error::extra_data;
  if (const auto& key = parser.handler().repeated_key)
    return unexpected(explained{fmt::format("has the field {} twice", printable(*key, printed_max))});
  if (failed)
    return unexpected(explained{"is not JSON: " + failed.message()});
  return std::move(parser.handler().root);
}

} // namespace

expected<boost::json::value, explained> parse_exactly(std::string_view text, unsigned depth_max) {
  return parse_with(text, depth_max, false);
}

boost::json::value parse_foreign(std::string_view json) {
  constexpr unsigned depth_max = 256;
  auto whole = parse_with(mended_json(json), depth_max, true);
  if (!whole) // If all fields seemed to be missing, a webhook would confirm an event that it has dropped.
    throw std::runtime_error{"the text " + whole.error().text};
  return *std::move(whole);
}

const boost::json::value& foreign_field(const boost::json::value& whole, std::string_view name) {
  static const boost::json::value none;
  boost::system::error_code missing;
  const auto* const found = name.starts_with('/') ? whole.find_pointer(name, missing)
                            : whole.is_object()   ? whole.get_object().if_contains(name)
                                                  : nullptr;
  return found != nullptr ? *found : none;
}

std::string foreign_text(const boost::json::value& value) {
  if (value.is_null())
    return "";
  if (const auto* const text = value.if_string())
    return text->starts_with(number_mark) ? without_exponent(text->subview(1)) : std::string{*text};
  const auto quoted = boost::json::serialize(value);
  std::string json;
  std::size_t from = 0;
  for (auto at = quoted.find(number_mark); at != std::string::npos; at = quoted.find(number_mark, from)) {
    const auto end = quoted.find('"', at);
    json.append(quoted, from, at - 1 - from).append(quoted, at + 1, end - at - 1);
    from = end + 1;
  }
  return json.append(quoted, from);
}

} // namespace troupe::durable
