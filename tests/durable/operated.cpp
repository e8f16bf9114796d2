// SPDX-License-Identifier: BSD-3-Clause
// A program for operated_test.py, with a context and with an actor whose work an operator has to end.
#include "operated_generated.h"
#include <troupe/actor.hpp>

#include <unistd.h>

#include <csignal>
#include <cstdlib>

namespace {

using namespace std::chrono_literals;

struct greeter {
  explicit greeter(const troupe::section_values& settings)
    : text(settings.text("greeting") + " " + std::to_string(settings.text("api_key").size())) {
    if (settings.text("greeting") == "rude")
      throw std::invalid_argument{"that is no greeting"};
  }
  std::string text;
};

struct counter {
  static constexpr auto kind = "counter";
  using takes =
    troupe::messages<operated::AddT, operated::RefuseT, operated::FloodT, operated::ScatterT,
                     operated::RemindT, operated::HangT, operated::SendHangT, operated::StartHangT,
                     operated::StartKillT, operated::GreetT, operated::FillT, operated::StartProgramT>;
  using internal = troupe::messages<troupe::refusal, troupe::done>;
  using tasks = troupe::messages<operated::HangT, operated::KillT, operated::ProgramT>;
  operated::CountT state;

  operated::CountT on(const operated::AddT&, troupe::turn&) {
    ++state.count;
    return state;
  }
  void on(const operated::RefuseT&, troupe::turn&) const { throw std::runtime_error{"not now"}; }
  void on(const operated::FloodT&, troupe::turn& turn) {
    ++state.count;
    turn.send<counter>(turn.key(), operated::FloodT{});
    turn.send<counter>(turn.key(), operated::FloodT{});
  }
  void on(const operated::ScatterT& scatter, troupe::turn& turn) {
    ++state.count;
    for (int i = 0; i < scatter.notes; ++i)
      if (scatter.ask)
        turn.ask<counter>(scatter.to, operated::RefuseT{});
      else if (scatter.refuse)
        turn.send<counter>(scatter.to, operated::RefuseT{});
      else
        turn.send<counter>(scatter.to, operated::AddT{});
  }
  void on(const operated::RemindT& remind, troupe::turn& turn) const {
    turn.set_timer(remind.name, 1h, operated::AddT{});
  }
  void on(const operated::HangT&, troupe::turn&) {
    state.count = -1;
    for (;;)
      ::pause();
  }
  void on(const operated::SendHangT& order, troupe::turn& turn) const {
    turn.send<counter>(order.to, operated::HangT{});
  }
  void on(const operated::StartHangT& start, troupe::turn& turn) const {
    troupe::task_options options{.within = std::chrono::milliseconds{start.within_ms}};
    if (start.is_limited)
      options.at_once = {"hangs", 1};
    turn.start(operated::HangT{}, "", options);
  }
  void on(const operated::StartKillT&, troupe::turn& turn) const { turn.start(operated::KillT{}); }
  void on(const operated::FillT& fill, troupe::turn&) {
    state.refusal.assign(static_cast<std::size_t>(fill.bytes), 'x');
  }
  void on(const operated::StartProgramT& start, troupe::turn& turn) const {
    turn.start(operated::ProgramT{.line = start.line});
  }
  operated::GreetingT on(const operated::GreetT&, troupe::turn& turn) const {
    turn.log("greets\nagain");
    return {.text = turn.context<greeter>().text, .secret = turn.secret()};
  }
  void on(const troupe::refusal& refusal, troupe::turn&) { state.refusal = refusal.reason; }
  void on(const troupe::done&, troupe::turn&) const {}

  static void run(const operated::HangT&, troupe::task& task) {
    task.log("hangs with " + task.context<greeter>().text);
    for (;;)
      ::pause();
  }
  static void run(const operated::ProgramT& program, troupe::task&) {
    if (std::system(program.line.c_str()) !=
        0) // NOLINT(cert-env33-c,concurrency-mt-unsafe): that is what it tests
      throw troupe::refused{"the program has failed"};
  }
  static void run(const operated::KillT&, troupe::task&) { static_cast<void>(std::raise(SIGKILL)); }
};

} // namespace

int main(int argc, char** argv) {
  return troupe::main(
    argc, argv,
    {.kinds = troupe::kinds<counter>.with_context<greeter>(
       "greeter", {troupe::setting{"greeting", "what the actors say", std::string{"hello"}}.with_flag("TEXT"),
                   troupe::setting{"api_key", "the key for a partner", std::string{}}.as_secret(),
                   troupe::setting{"pin", "the number for a partner", std::uint64_t{0}}.as_secret()})});
}
