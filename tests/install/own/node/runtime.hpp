// SPDX-License-Identifier: BSD-3-Clause
// A header of the outside project. One of troupe's headers has the same path.
#pragma once

constexpr bool has_own_runtime = true;
