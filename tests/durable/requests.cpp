// SPDX-License-Identifier: BSD-3-Clause
// A program for requests_test.py, with an actor that stores values of several types, and has an internal
// message.
#include "requests_generated.h"
#include <troupe/actor.hpp>

namespace {

struct shelf {
  static constexpr auto kind = "shelf";
  using takes = troupe::messages<requests::ValuesT, requests::ReadT, requests::RemindT, requests::RefuseT>;
  using internal = troupe::messages<requests::RingT>;
  static constexpr troupe::index by_speed{"speed", &requests::ValuesT::speed};
  static constexpr troupe::index by_single{"single", &requests::ValuesT::single};
  static constexpr troupe::index by_id{"id", &requests::ValuesT::id};
  static constexpr troupe::index by_text{
    "text", [](const requests::ValuesT& of) { return std::string(of.data.begin(), of.data.end()); }};
  static constexpr troupe::index by_empty{"empty", [](const auto& of) { return of.data.empty(); }};
  using keeps = troupe::collections<by_speed, by_single, by_id, by_text, by_empty>;
  requests::ValuesT state;

  void on(const requests::ValuesT& values, troupe::turn&) { state = values; }
  requests::ValuesT on(const requests::ReadT&, troupe::turn&) const { return state; }
  void on(const requests::RemindT& remind, troupe::turn& turn) const {
    turn.set_timer("bell", std::chrono::milliseconds{remind.in_ms}, requests::RingT{});
  }
  void on(const requests::RingT&, troupe::turn&) { ++state.id; }
  /// The actor "relay" passes this message on, so that it becomes a dead letter. All others refuse it.
  void on(const requests::RefuseT& refuse, troupe::turn& turn) const {
    if (turn.key() != "relay")
      throw troupe::refused{"not here"};
    turn.send<shelf>("other", refuse);
  }
};

} // namespace

int main(int argc, char** argv) {
  return troupe::main(argc, argv, {.kinds = troupe::kinds<shelf>});
}
