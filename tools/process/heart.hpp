// SPDX-License-Identifier: BSD-3-Clause
// Keeps a program alive, like Erlang's heart: starts it again when it crashes, and kills it when it freezes.
// The program's standard input is a socket to this process. It writes a byte to it at least every
// heart_beat_every, and ends in an orderly way when this process closes the socket. It closes its own side
// when it begins to end, and then has some time for that.
#pragma once

#include "tools/process/child_process.hpp"

#include <functional>

namespace troupe {

constexpr std::chrono::milliseconds heart_beat_every{200};
constexpr std::chrono::milliseconds heart_silence_max{2'000}; ///< then the program counts as frozen
constexpr std::chrono::milliseconds heart_start_max{30'000};  ///< for the first beat: loading can be slow

/// With this exit code, a program that has run well before is started again. It is EX_TEMPFAIL.
constexpr int exit_try_again = 75;

/// Runs the program until it ends by itself, and returns its exit code. Ends it, and returns 0, once
/// `stop_descriptor` is readable. `say` gets a line for each restart. The beats are passed on to a service
/// manager. `environment` is added to that of the program, and `stop_delay` to the time that it has to end.
/// The arguments `at_first` are added until the program has sent its first beat.
int keep_alive(const std::vector<std::string>& arguments, int stop_descriptor,
               const std::function<void(const std::string&)>& say,
               const std::map<std::string, std::string>& environment = {},
               std::chrono::seconds stop_delay = {}, const std::vector<std::string>& at_first = {});

/// In the program: waits for a moment, and returns whether it should end.
bool is_stopped_soon(int stop_descriptor);
/// In the program: sends beats until the socket is closed or `stop_descriptor` is readable. If the process
/// that keeps it alive is killed, this one is, too. No beats are sent while `is_well` returns false.
void beat_until_stopped(int stop_descriptor, const std::function<bool()>& is_well = {});

} // namespace troupe
