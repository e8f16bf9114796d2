// SPDX-License-Identifier: BSD-3-Clause
// Takes verified messages out of the frames that a machine or a test has made.
#pragma once

#include "messages/codec/frame_reader.hpp"
#include "messages/types/flat.hpp"

#include <optional>

namespace troupe::test {

template <class Table>
flat<Table> frame_as(const frame_run& run, const frame_run::item& at) {
  return flat<Table>::adopt(run.owner, run.owner->data() + at.offset, at.length).value();
}

/// The message in a buffer that has one frame.
template <class Table>
flat<Table> only_frame(const chunk_ptr& frame) {
  const auto run = frames_in(frame);
  return frame_as<Table>(run, run.items.at(0));
}

template <class Message>
std::optional<Message> if_valid(bool is_valid, Message message) {
  return is_valid ? std::optional{std::move(message)} : std::nullopt;
}

} // namespace troupe::test
