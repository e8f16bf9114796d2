// SPDX-License-Identifier: BSD-3-Clause
// The files of a workload of kind "chunks": puts them on nodes, looks for their chunks in the stores of all
// nodes, and reads them everywhere. Runs on the laboratory's thread; answers may come after the workload is
// gone.
#pragma once

#include "tools/lab/services/chunks/chunks.hpp"
#include "tools/lab/services/overlay/overlay_tables.hpp"

#include <deque>

namespace troupe::lab {

class chunked_files : public std::enable_shared_from_this<chunked_files> {
public:
  struct file {
    node_index by; ///< who puts it
    duration at;   ///< when
    std::shared_ptr<const std::string> content;
    digest address;
    std::size_t chunks;
    std::uint64_t asked_in = 0; ///< the life of the node that was asked and has not answered; 0: none
    duration again_at{};        ///< it is not asked earlier
    std::optional<duration> stored_at{};
    std::string error{};      ///< of the last attempt
    bool may_be_lost = false; ///< a chunk belongs on a faulty node, or the disk of `by` was damaged
  };
  /// What the stores say. It is filled in while time passes.
  struct audit {
    std::size_t open = 0; ///< nodes that have not answered yet
    std::string flaw;     ///< a node lacks chunks; empty if all is well
  };

  /// `places`: files are not put on a node. ask_stores() stores the chunks on all nodes that should have
  /// them.
  chunked_files(cluster& nodes, bool places) : nodes_(&nodes), at_(&nodes.at()), places_(places) {}

  void add(node_index by, std::string content);
  const std::deque<file>& all() const { return files_; }
  std::size_t chunk_count() const { return chunks_.size(); }

  /// Puts all files that are not stored yet.
  void pursue();
  /// Which node has not stored its file, or empty.
  std::string unstored() const;

  /// Asks all honest nodes for the chunks that they should store. All must have told their tables. No file
  /// may be added from then on.
  std::shared_ptr<const audit> ask_stores(const overlay_tables& tables);
  /// Tells the checks how the last audit has ended.
  void tell_audit(const std::string& flaw);

  /// Each honest node reads so many files, from a drawn one on.
  void read(std::size_t each, random_stream& rng);
  /// Which node still reads, or empty.
  std::string unread() const;

  /// No node is asked any more.
  void close() { nodes_ = nullptr; }

private:
  struct stored_chunk {
    digest address;
    std::size_t file;
    bytes data; ///< with its span, if the chunks are placed
  };
  struct reader {
    std::size_t next; ///< file
    std::size_t left; ///< files that it has not begun yet
    std::size_t open = 0;
  };
  using wanted_chunks = std::vector<std::size_t>; ///< indexes

  void put(std::size_t index);
  void was_put(std::size_t index, std::uint64_t life, const std::string& error);
  std::map<node_index, wanted_chunks> assign(const overlay_tables& tables);
  void read_more(node_index who);
  void was_read(node_index who, std::size_t index, const std::string& error, bool is_wrong);
  void tell(node_index who, chunk_event::step which, std::size_t count, std::string error) const;

  cluster* nodes_; ///< null after close()
  venue* at_;
  bool places_;
  std::deque<file> files_;
  std::vector<stored_chunk> chunks_;
  std::map<node_index, reader> readers_;
  std::size_t chunks_read_ = 0;
};

} // namespace troupe::lab
