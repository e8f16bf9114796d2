// SPDX-License-Identifier: BSD-3-Clause
// Combines lambdas into one visitor, for std::visit.
#pragma once

namespace troupe {

template <class... Handlers>
struct overloaded : Handlers... {
  using Handlers::operator()...;
};
template <class... Handlers>
overloaded(Handlers...) -> overloaded<Handlers...>;

} // namespace troupe
