// SPDX-License-Identifier: BSD-3-Clause
// What a user's program adds to the command line of troupe (docs/guides/durable-actors.md, "A program of your
// own"). It needs no header of CAF, so that such a program compiles quickly.
#pragma once

#include "actors/durable/api/lab_parts.hpp"
#include "actors/durable/api/webhook.hpp"

namespace troupe {

struct known_data_type;
struct peer_layer;
struct service;
const peer_layer& standard_peer_layer();

/// Holds a value whose type need not be complete where the holder is declared.
template <class T>
struct boxed {
  boxed() = default;
  template <class Same>
    requires std::is_same_v<Same, T>
  boxed(Same content) : value(std::make_shared<const Same>(std::move(content))) {
    // Only a program that adds a service compiles this call, so no other one has to link `troupe::peers`.
    if constexpr (std::is_same_v<Same, service>)
      peers = &standard_peer_layer();
  }

  std::shared_ptr<const T> value;    ///< may be null
  const peer_layer* peers = nullptr; ///< What a service needs to reach other nodes (node/peer_layer.hpp).
};

struct program {
  std::vector<durable::kind> kinds = {};
  /// Every node of the program runs them, and their settings are in its files and flags.
  std::vector<boxed<service>> services = {};
  /// What the voting group replicates, unless `--type` names one of troupe's.
  boxed<known_data_type> data_type = {};
  std::vector<durable::workload> workloads = {};
  std::vector<durable::check> checks = {};
  std::vector<durable::webhook> webhooks = {};
};

/// Runs troupe's command line with these additions, and returns the exit code. The libraries
/// `troupe::main` and `troupe::durable_main` each have this function, with their own commands. Call it once,
/// first thing in main().
int main(int argc, char** argv, program additions = {});

/// Only main() calls this, before anything reads the two below. `path` is how the program was called.
void set_program(program additions, const char* path);
const program& this_program();
/// How to call this program, for messages. "troupe" if it has no additions.
const std::string& program_path();
/// The last part of that.
std::string program_name();

} // namespace troupe
