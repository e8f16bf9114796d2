// SPDX-License-Identifier: BSD-3-Clause
// Your own actors: called by key, durable, and testable under faults (docs/guides/durable-actors.md). To call
// them from C++, include <troupe/durable.hpp>, too.
//
// Preview (docs/guides/embedding.md): the names below, main, program and test::actor.
// These names stay, but may get better successors (docs/reference/compatibility.md).
#pragma once

#include "actors/durable/api/test_bed.hpp"
#include "node/program.hpp"

namespace troupe {

using durable::all;
using durable::any;
using durable::caller;
using durable::cancelled;
using durable::check_github;
using durable::check_slack;
using durable::check_standard_webhook;
using durable::check_stripe;
using durable::cleanup_scope;
using durable::collections;
using durable::done;
using durable::flow;
using durable::has_signature;
using durable::history;
using durable::index;
using durable::kinds;
using durable::messages;
using durable::refusal;
using durable::refused;
using durable::retry_after;
using durable::step;
using durable::stored_log;
using durable::stored_map;
using durable::task;
using durable::task_options;
using durable::turn;
using durable::uncertain;
using durable::user;
using durable::waits;
using durable::webhook_answer;
using durable::webhook_call;
using durable::webhook_request;
using durable::webhook_to;

} // namespace troupe
