// SPDX-License-Identifier: BSD-3-Clause
// The files page.json and explain.json of a result folder (docs/protocols/lab-results.md). Pure.
#pragma once

#include "tools/lab/branch/explanation_text.hpp"
#include "tools/lab/run/run_film.hpp"

#include <boost/json/object.hpp>

namespace troupe::lab {

boost::json::object explanation_object(const explanation& found, const branch_command& replay);

/// `explained_as` is an explanation_object, or null.
boost::json::object page_object(const run_record& run, const run_film& film,
                                const boost::json::value& explained_as);

} // namespace troupe::lab
