// SPDX-License-Identifier: BSD-3-Clause
// The store of a single process, on RocksDB. It keeps its table usable through a full disk, errors of the
// disk and damaged files (docs/protocols/durable.md, "A full disk"). embedded_store.hpp opens the folder, and
// says who owns the store.
#pragma once

#include "actors/durable/store/table.hpp"
#include "actors/runtime/node_context.hpp"

#include <filesystem>
#include <memory>

namespace troupe::durable {

/// The name of the file that holds the store's reserve of disk space. The file's content does not matter.
constexpr auto reserve_file = "reserve";

/// `warn` gets texts like that of a table_error, also after this function has returned.
table_result<std::shared_ptr<actor_store>> open_rocks_store(const std::filesystem::path& folder,
                                                            std::shared_ptr<const node_clock> clock,
                                                            std::function<void(const std::string&)> warn,
                                                            std::function<table_result<>()> raise_format);

} // namespace troupe::durable
