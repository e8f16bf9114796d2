// SPDX-License-Identifier: BSD-3-Clause
// The text of an HTTP client. The lines of the input are the target of a request, and the values of its
// headers Range, If-Range, If-None-Match and traceparent.
#include "messages/codec/content_id.hpp"
#include "messages/codec/traceparent.hpp"
#include "transport/http/request_target.hpp"
#include "transport/http/requested_part.hpp"

#include <algorithm>
#include <cstdlib>

using namespace troupe;
using namespace troupe::transport;

namespace {

void require(bool holds) {
  if (!holds)
    std::abort();
}

std::string next_line(std::string_view& text) {
  const auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return std::string{line};
}

void check_target(const std::string& text) {
  const auto target = parse_target(text);
  if (!target || text.find('\0') != std::string::npos) // Beast refuses such a line
    return;
  require(target->path.find('\0') == std::string::npos);
  const auto again = parse_target(target_of({"GET", target->path, target->query}));
  require(again && again->path == target->path && again->query == target->query);
  if (const auto id = blocks::parse_content_id(target->name))
    require(blocks::parse_content_id(id->text()) == id);
}

void check_part(const http_request& asked, std::uint64_t size) {
  http_response whole{.headers = {{"ETag", "\"tag\""}}};
  whole.file = http_response::content{size, nullptr};
  const auto part = requested_part(asked, whole);
  if (part.status == 206)
    require(part.file->size > 0 && part.file->first < size && part.file->size <= size - part.file->first);
  else if (part.status == 200)
    require(part.file->first == 0 && part.file->size == size);
  else
    require((part.status == 304 || part.status == 416) && !part.file);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto text = as_text(byte_view{data, size});
  check_target(next_line(text));
  http_request asked{"GET", "/"};
  for (const char* name : {"range", "if-range", "if-none-match"})
    asked.headers.emplace_back(name, next_line(text));
  for (const auto body_size : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{1'000}, ~std::uint64_t{0}})
    check_part(asked, body_size);
  const auto trace = write_traceparent(read_traceparent(next_line(text)));
  require(trace.size() <= 55);
  return 0;
}
