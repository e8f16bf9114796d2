// SPDX-License-Identifier: BSD-3-Clause
// Tells web pages that there is something new, as server-sent events. An event has a topic as its name, and
// no data: the page then asks for what it shows. Thread-safe. The HTTP server limits the events of each
// reader to 4 a second.
#pragma once

#include "messages/types/http.hpp"

#include <atomic>
#include <mutex>

namespace troupe {

class event_feed : public std::enable_shared_from_this<event_feed> {
public:
  static constexpr std::size_t readers_max = 32; ///< each change costs a little for each reader

  /// Until a reader takes the event, further ones of the same topic are left out. `topic` is one word, and
  /// there are only a few different ones. Cheap if nobody reads.
  void changed(std::string_view topic);

  /// Answers with the stream of events, or with 503 if there are too many readers.
  http_response subscribe();

private:
  class reader;

  std::mutex guard_;
  std::vector<reader*> readers_;
  std::atomic<std::size_t> count_{0};
};

} // namespace troupe
