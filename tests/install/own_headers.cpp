// SPDX-License-Identifier: BSD-3-Clause
// The project's header wins where both have one. The other paths still lead to troupe's headers, which are
// the same files as those behind <troupe/...>.
#include "actors/agreement/broadcast/operations.hpp"
#include "node/node.hpp"
#include "node/runtime.hpp"
#include <troupe/node.hpp>

#ifndef __clang_analyzer__ // the linter does not have the include paths of this project
static_assert(has_own_runtime);
#endif
static_assert(std::is_destructible_v<troupe::runtime>);
