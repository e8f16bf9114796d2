// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/node_job.hpp"

#include <chrono>
#include <utility>

namespace troupe::cli {
namespace {

constexpr std::chrono::days job_silence_limit{365}; // the node itself ends a job that makes no progress

} // namespace

job_result run_job(const api_options& options, const std::string& path, http_fields query,
                   job_watcher watch) {
  return run_job(options, {"POST", path, std::move(query)}, "", job_answer{std::move(watch)});
}

job_result run_job(const api_options& options, const http_request& request, const std::string& body,
                   job_answer lines) {
  const auto take = [&lines](const http_response&, std::string_view piece) -> expected<void, explained> {
    lines.add(piece);
    if (lines.result() && !*lines.result()) // what is no job may never end
      return unexpected(lines.result()->error());
    return {};
  };
  const auto answer = repeat_while_busy(options, [&] {
    auto whole = request;
    whole.body = body.empty() ? nullptr : whole_body(body);
    return transfer(options, std::move(whole), job_silence_limit, take);
  });
  if (answer)
    lines.add("\n"); // the last line may lack it
  if (lines.result())
    return *lines.result();
  if (!answer)
    return unexpected(answer.error());
  if (answer->status != 200)
    return unexpected(explained{refusal_at(options, request.path, *answer)});
  return unexpected(explained{"the answer of the node ends before its result (check that it still runs)"});
}

} // namespace troupe::cli
