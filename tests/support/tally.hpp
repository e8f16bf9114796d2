// SPDX-License-Identifier: BSD-3-Clause
// A data type as embedding programs write it: a sum, with the command `add NUMBER`.
#pragma once

#include "actors/agreement/types/simple_data_type.hpp"

#include <charconv>
#include <optional>
#include <string>

namespace troupe::test {

class tally final : public simple_data_type {
public:
  bool knows(const command& what) const override {
    return what.action == "add" && what.arguments.size() == 1 && number_in(what.arguments[0]);
  }
  void carry_out(const peer_id&, const command& what) override { total_ += *number_in(what.arguments[0]); }
  std::string read() const override { return std::to_string(total_); }
  bool load(byte_view saved) override {
    const auto total = number_in(as_text(saved));
    total_ = total.value_or(total_);
    return total.has_value();
  }

private:
  static std::optional<std::uint64_t> number_in(std::string_view text) {
    std::uint64_t number = 0;
    const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
    return failed == std::errc{} && end == text.data() + text.size() ? std::optional{number} : std::nullopt;
  }

  std::uint64_t total_ = 0;
};

} // namespace troupe::test
