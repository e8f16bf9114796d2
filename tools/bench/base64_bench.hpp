// SPDX-License-Identifier: BSD-3-Clause
// Times a message with many bytes on its way from and to JSON (docs/reference/benchmarks.md, "The public port
// of `durable`").
#pragma once

#include <boost/json/object.hpp>

namespace troupe::bench {

/// Throws std::runtime_error if the bytes change on their way, or if Python fails.
void measure_base64(bool with_python, boost::json::object& figures);

} // namespace troupe::bench
