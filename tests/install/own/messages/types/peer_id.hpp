// SPDX-License-Identifier: BSD-3-Clause
// A header of the outside project, with a path that nearly all of troupe's sources need.
#pragma once

#error "troupe has included a header of the project that uses it"
