// SPDX-License-Identifier: BSD-3-Clause
// Replicated data types of your own: simple_data_type, and data_type for all others.
#pragma once

#include "actors/datatype/simple_data_type.hpp"
