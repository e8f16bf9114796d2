// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/job_answer.hpp"

#include "tools/cli/node_api.hpp"

#include <boost/json.hpp>

namespace troupe::cli {

void job_answer::add(std::string_view piece) {
  for (const char letter : piece) {
    if (result_)
      return;
    if (letter == '\n') {
      read_line();
      line_.clear();
    } else if (line_.size() == line_size_max_) {
      result_ = unexpected(unreadable_answer());
    } else {
      line_ += letter;
    }
  }
}

void job_answer::read_line() {
  if (line_.find_first_not_of(" \t\r") == std::string::npos)
    return;
  boost::system::error_code failed;
  const auto read = boost::json::parse(line_, failed);
  const auto* const told = failed ? nullptr : read.if_object();
  const auto* const error = told ? told->if_contains("error") : nullptr;
  const auto* const result = told ? told->if_contains("result") : nullptr;
  if (error && error->is_string())
    result_ = unexpected(explained{text_in(*told, "error")});
  else if (!told || error || (result && !result->is_object()))
    result_ = unexpected(unreadable_answer());
  else if (result)
    result_ = job_result{result->get_object()};
  else if (watch_)
    watch_(*told);
}

} // namespace troupe::cli
