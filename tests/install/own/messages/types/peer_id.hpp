// SPDX-License-Identifier: BSD-3-Clause
// A header of the outside project, with a path that nearly all of troupe's sources need.
#pragma once

// It is empty, so troupe does not compile if it takes this file for its own.
