// SPDX-License-Identifier: BSD-3-Clause
// Reads the answer to a job of a node. It has one JSON object in each line: any number that tell the
// progress, then {"result": {..}} or {"error": text}. Pure.
#pragma once

#include "messages/types/expected.hpp"

#include <boost/json/object.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::cli {

using job_result = expected<boost::json::object, explained>;
using job_watcher = std::function<void(const boost::json::object& progress)>;

class job_answer {
public:
  static constexpr std::size_t line_max = 65'536; ///< bytes; a node's lines have a few numbers or a sentence

  /// `watch` may be empty.
  explicit job_answer(job_watcher watch, std::size_t line_size_max = line_max)
    : watch_(std::move(watch)), line_size_max_(line_size_max) {}

  /// The next bytes, in pieces of any size.
  void add(std::string_view piece);
  /// Empty until the last line has come, or one that cannot be read.
  const std::optional<job_result>& result() const { return result_; }

private:
  void read_line();

  job_watcher watch_;
  std::size_t line_size_max_;
  std::string line_;
  std::optional<job_result> result_;
};

} // namespace troupe::cli
