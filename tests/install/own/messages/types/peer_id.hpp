// SPDX-License-Identifier: BSD-3-Clause
// The outside project's own header. It has the same path as one that nearly all of troupe's sources include.
#pragma once

// It is empty, so troupe does not compile if it takes this file for its own.
