// SPDX-License-Identifier: BSD-3-Clause
// Topics: pubsub::topics.
#pragma once

#include "actors/pubsub/pubsub_interface.hpp"
