// SPDX-License-Identifier: BSD-3-Clause
// The messages of a WebSocket, with a zero byte between them. A message of one byte instead lets the server
// write, answers a request, or gives a log so many bytes of its events.
#include "messages/types/bytes.hpp"
#include "node/public/socket_session.hpp"

#include <algorithm>
#include <cstdlib>
#include <deque>

using namespace troupe;

namespace {

using later_work = std::deque<std::function<void(std::size_t)>>;

void require(bool holds) {
  if (!holds)
    std::abort();
}

class scripted_log final : public http_body {
public:
  explicit scripted_log(later_work& later) : later_(later) {}

  void next(taker take) override {
    require(rest_.use_count() == 1); // Only one piece may be wanted at a time.
    later_.emplace_back([take, rest = rest_](std::size_t size) mutable {
      const std::string piece{rest->substr(0, size)};
      std::exchange(rest, nullptr)->remove_prefix(piece.size());
      take(piece);
    });
  }

private:
  later_work& later_;
  std::shared_ptr<std::string_view> rest_ = std::make_shared<std::string_view>(
    "id: 1-0\n\nevent: reset\nid: 1-0\ndata: {}\n\nid: 1-1\ndata: {\"a\":\": \"}\n\n: {}\n\n");
};

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  later_work later;
  const auto session =
    std::make_shared<socket_session>([&](const http_request& request, const http_reply& reply) {
      require(request.raw_path.starts_with("/api/v1/durable/") && request.header("authorization").empty());
      if (request.header("accept").empty())
        later.emplace_back(
          [reply](std::size_t choice) { reply(http_error(choice % 2 == 0 ? 429 : 200, "a\nb")); });
      else
        reply({.stream = std::make_shared<scripted_log>(later)});
      return true;
    });
  std::size_t open = 0; // Each request gets at most one line with a status.
  bool may_write = true;
  const auto check = [&](const expected<std::string, explained>& lines) {
    may_write = lines.has_value();
    for (auto rest = lines.value_or(""); !rest.empty(); rest.erase(0, rest.find('\n') + 1)) {
      const auto line = rest.substr(0, rest.find('\n') + 1);
      require(line.ends_with("}\n") && line.find_first_not_of("0123456789") == line.find(' '));
      require(line.ends_with(" start 1-0 {}\n") || line.ends_with(" reset 1-0 {}\n") ||
              line.ends_with(" entry 1-1 {\"a\":\": \"}\n") || open-- > 0);
    }
  };
  for (auto rest = as_text(byte_view{data, size}); !rest.empty();) {
    const auto message = rest.substr(0, rest.find('\0'));
    rest.remove_prefix(std::min(rest.size(), message.size() + 1));
    if (message.size() != 1) {
      ++open;
      session->receive(message);
    } else if (message == "w" && std::exchange(may_write, false)) {
      session->next(check);
    } else if (!later.empty()) {
      const auto work = std::move(later.front());
      later.pop_front();
      work(static_cast<unsigned char>(message.front()));
    }
  }
  return 0;
}
