// SPDX-License-Identifier: BSD-3-Clause
// The laboratory's parts for files: a workload that puts files on some nodes and downloads them on others,
// checks of what the nodes then have, and nodes that send false parts or none.
#pragma once

#include "messages/crypto/sha256.hpp"
#include "tools/lab/cluster/node_life.hpp"
#include "tools/lab/run/observation.hpp"
#include "tools/lab/services/services.hpp"

#include <utility>

namespace troupe::lab {

void add_files(service_tables& to);

/// [[workload]] of kind "files".
struct files_spec {
  static constexpr std::string_view kind = "files";

  std::uint32_t count = 3;                         ///< number of files, 1 to 1,000
  std::uint32_t bytes = 2'000'000;                 ///< size of each, 1 to 67,108,864
  std::uint32_t entries = 0;                       ///< not 0: each is a folder with so many files
  std::vector<node_index> from;                    ///< each file is put on one of these; empty = all
  std::vector<node_index> to;                      ///< these download all files; empty = all
  duration first = std::chrono::seconds{2};        ///< time of the first file
  duration every = std::chrono::milliseconds{500}; ///< mean time between two, exponentially distributed
  /// A download that takes longer has failed. 0 = no limit.
  duration within{};
  std::uint32_t price = 0; ///< that all nodes charge and pay for each byte

  friend bool operator==(const files_spec&, const files_spec&) = default;
};

workload_kind files_kind();
/// Faulty nodes, which break the rules of the exchange.
void add_file_liars(service_tables& to);
/// Tells such a node the addresses of files, which no message does. Other nodes ignore it.
void tell_file_liar(node_life& liar, const std::vector<digest>& addresses);
std::unique_ptr<check> new_payment_check();

/// A node has a whole file, or something is wrong with it.
class file_event final : public service_event {
public:
  file_event(std::uint64_t id, std::string what, bool is_wrong)
    : id_(id), what_(std::move(what)), is_wrong_(is_wrong) {}

  bool is_wrong() const { return is_wrong_; }
  std::uint64_t number() const override { return id_; }
  std::string text() const override { return what_; }

private:
  std::uint64_t id_;
  std::string what_;
  bool is_wrong_;
};

} // namespace troupe::lab
