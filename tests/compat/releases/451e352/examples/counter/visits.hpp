// SPDX-License-Identifier: BSD-3-Clause
// The data type of docs/guides/embedding.md, word for word below the line.
// ----
#pragma once

#include <troupe/data_type.hpp>

#include <charconv>

class visits final : public troupe::simple_data_type {
public:
  bool knows(const troupe::command& what) const override {
    return what.action == "count" && what.arguments.empty();
  }
  void carry_out(const troupe::peer_id&, const troupe::command&) override { ++total_; }
  std::string read() const override { return std::to_string(total_); }
  /// Gets what read() has returned before a restart, or on another process.
  bool load(troupe::byte_view saved) override {
    const auto text = troupe::as_text(saved);
    const auto* const end = text.data() + text.size();
    std::uint64_t total = 0;
    if (const auto found = std::from_chars(text.data(), end, total);
        found.ec != std::errc{} || found.ptr != end)
      return false;
    total_ = total;
    return true;
  }

private:
  std::uint64_t total_ = 0;
};
