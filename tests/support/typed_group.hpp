// SPDX-License-Identifier: BSD-3-Clause
// A voting group as a data type sees it. Every replica judges the operations of every source. An
// operation that a quorum admits is agreed. The test decides when each replica applies agreed operations,
// in the order of each source.
#pragma once

#include "actors/agreement/types/data_type.hpp"

#include <functional>
#include <vector>

namespace troupe::test {

class typed_group {
public:
  using maker = std::function<std::unique_ptr<data_type>()>;

  typed_group(std::size_t size, maker make);

  std::size_t size() const { return replicas_.size(); }
  data_type& at(std::size_t replica) { return *replicas_[replica].type; }
  /// Lets the source prepare and propose an operation. Returns the error's name, or an empty text.
  std::string execute(std::size_t source, const command& what);
  /// Shows the operation to these judges. Returns true if a quorum admits it.
  bool propose(std::size_t source, const bytes& operation, const std::vector<std::size_t>& judges);
  bool propose(std::size_t source, const bytes& operation);
  /// The replica applies the source's next agreed operation. Returns false if there is none.
  bool deliver(std::size_t replica, std::size_t source);
  void deliver_all();
  /// Whether all replicas have equal states and saved bytes.
  bool agrees() const;
  /// Number of agreed operations that the replica has not applied.
  std::size_t underway(std::size_t replica) const;
  /// Number of refusals by judges so far.
  std::size_t refusals() const { return refusals_; }

private:
  struct member {
    std::unique_ptr<data_type> type;
    std::vector<std::unique_ptr<data_type::outlook>> judges; ///< by source
    std::vector<std::size_t> applied;                        ///< by source
  };

  std::vector<member> replicas_;
  std::vector<std::vector<bytes>> agreed_; ///< by source
  std::size_t refusals_ = 0;
};

/// An operation and its source.
struct sourced {
  peer_id source;
  bytes operation;
};
/// Merges the operations of all sources, keeping the order of each. `choices` selects the
/// sources, then they take turns.
std::vector<sourced> interleaved(const std::vector<std::vector<sourced>>& by_source,
                                 const std::vector<std::uint8_t>& choices);

/// Checks that loading the saved bytes makes `fresh` equal to `of`, and that incomplete or
/// longer bytes change nothing.
void require_saved(const data_type& of, data_type& fresh);
/// Checks that none of these byte strings changes the type when admitted or applied,
/// and that all are Malformed.
void require_unmoved(data_type& type, const peer_id& source, const std::vector<bytes>& garbage);

} // namespace troupe::test
