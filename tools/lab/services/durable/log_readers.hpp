// SPDX-License-Identifier: BSD-3-Clause
// The readers that workloads have begun with user::follow(). Only for the laboratory's thread.
#pragma once

#include "actors/durable/api/actors.hpp"
#include "actors/durable/api/lab_parts.hpp"

namespace troupe::lab {

class log_readers {
public:
  /// Returns the number of the new reader, which is not connected yet.
  std::size_t add(const durable::letter& wish) {
    readers_.push_back({{wish.to, wish.tag}});
    return readers_.size() - 1;
  }

  /// Ends the reader's connection, and lets it go on from its position through `node`. Any thread must be
  /// able to use `hand_over` in order to run work on the laboratory's thread.
  void connect(std::size_t number, const durable::actors& node,
               const std::function<void(std::function<void()>)>& hand_over) {
    auto& one = readers_.at(number);
    one.connection = node.follow(one.got.actor, one.got.log, one.got.position(),
                                 [=, this, connections = ++one.connections](const auto& page) {
                                   hand_over([=, this] {
                                     if (!page)
                                       failure_ = "a reader of a log has failed: " + page.error().text;
                                     else if (readers_[number].connections == connections)
                                       readers_[number].got.pages.push_back(*page);
                                   });
                                 });
  }

  /// Adds what the readers have got. Fails while one of them has not reached the end of its log.
  expected<durable::history, explained> added_to(durable::history stored) const {
    if (!failure_.empty())
      return unexpected(explained{failure_});
    for (const auto& one : readers_) {
      const auto& got = stored.all_readers.emplace_back(one.got);
      const auto& log = stored.all_collections[{got.actor, got.log}];
      if (!log.continues(got.position()) || got.position().number != log.last)
        return unexpected(
          explained{"a reader has not reached the end of the log " + got.log + " of " + got.actor.key});
    }
    return stored;
  }

private:
  struct reader {
    durable::reader_record got;
    durable::subscription connection = nullptr;
    std::size_t connections = 0;
  };
  std::vector<reader> readers_;
  std::string failure_;
};

} // namespace troupe::lab
