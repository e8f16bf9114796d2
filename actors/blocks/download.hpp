// SPDX-License-Identifier: BSD-3-Clause
// Downloads one file from all peers that have parts of it. This is the requesting half of Codex's engine.
// Each part is requested from one peer, and from another one if that peer goes away or falls silent. Pure.
// See docs/protocols/blocks.md.
#pragma once

#include "actors/blocks/library.hpp"
#include "actors/blocks/part_source.hpp"
#include "actors/blocks/pending_parts.hpp"
#include "actors/blocks/price_limits.hpp"
#include "actors/runtime/machine.hpp"

#include <algorithm>
#include <deque>
#include <map>

namespace troupe::blocks {

class download {
public:
  static constexpr std::size_t sources_max = 1'024; ///< as many as a node is connected to
  /// Parts that are requested or being stored: the memory of a download in MiB.
  static constexpr std::size_t in_flight_max = 24;
  static constexpr std::size_t window_max = part_source::window_max; ///< parts requested from one peer
  /// A peer that sends nothing for 4 times its 95th percentile of latency, within these limits, is silent.
  static constexpr duration silent_min = std::chrono::milliseconds{250};
  static constexpr duration silent_max = std::chrono::milliseconds{1'900};
  /// A peer that sends, but completes no part for so long, is replaced if others have its parts.
  static constexpr duration part_within = std::chrono::seconds{10};
  /// Pieces count as progress, as a slow peer needs minutes for a part. But only so many do until the next
  /// part is stored, as nobody knows before whether they are of use.
  static constexpr std::size_t unproven_pieces_max = in_flight_max * (part_size / piece_size + 1);
  /// A part begins again with each connection. After so many cuts without a new part, the path is taken to be
  /// unable to carry one.
  static constexpr std::size_t cuts_max = 6;
  /// Parts that a slow peer may go on with, although others have been asked for them.
  static constexpr std::size_t late_max = 8;
  /// Requests that nobody else can answer are repeated after this time, as they may be lost. On a slow link,
  /// it is the time of 3 pieces.
  static constexpr duration lost_after = std::chrono::seconds{5};
  /// Idle peers that lack parts are asked again, as an answer may be lost.
  static constexpr duration ask_again_after = std::chrono::seconds{2};
  /// After each silence in a row, a peer gets no requests for twice as long.
  static constexpr duration rest_min = std::chrono::seconds{1};
  static constexpr duration rest_max = std::chrono::seconds{32};
  /// Other nodes are looked for if the connected ones have nothing that is missing for so long.
  static constexpr duration searched_after = std::chrono::milliseconds{300};
  static constexpr duration searched_every = std::chrono::seconds{2};

  struct options {
    digest file;
    duration found_within;    ///< fails if no peer has the manifest by then
    duration progress_within; ///< fails if nothing new comes for so long
    random_stream rng;
    bool at_once = true;   ///< false: no part is requested until somebody needs one
    bool searches = false; ///< the user of this class answers `search`
    /// What messages call the file: the alias of the node that downloads it.
    digest alias = alias_of(file, {});
  };

  // ---- inputs, besides BlocksHave and BlocksRefusal

  /// What the store has. The first input.
  using found = file_holding;
  struct peer_came {
    peer_id peer;
  };
  struct peer_went {
    peer_id peer;
  };
  /// A piece of a part. Those before it must have come.
  struct piece_came {
    peer_id from;
    const wire::BlocksPiece& piece; ///< only read by handle()
  };
  /// Another download has got a piece from this peer. What this one waits for may be behind it on the link.
  struct peer_busy {
    peer_id peer;
  };
  struct stored {
    peer_id from;
    std::uint32_t number;
    expected<void, blocks_errc> how;
  };
  /// Somebody waits for this part, or for all of them.
  struct needed {
    std::optional<std::uint32_t> number;
    part_ranges ranges = {{0, ~std::uint32_t{0}}}; ///< all parts that somebody needs; they may overlap
    price_limits limits = {};
  };

  /// Nobody needs the file any more.
  struct abandoned {};
  /// A search has ended. Nodes that it found are being connected to.
  struct searched {
    bool found;
  };

  // ---- effects

  struct send {
    peer_id to;
    chunk_ptr what;
  };
  struct add_manifest {
    manifest what;
  };
  /// Answered with `stored`.
  struct add_part {
    peer_id from;
    std::uint32_t number;
    file_part what;
    std::uint64_t price = 0; ///< owed for each byte, if it passes its check
  };
  struct punish {
    peer_id who;
    std::string why;
    std::uint32_t cost;
  };
  /// The manifest is known, or a part was stored.
  struct progress {
    std::optional<std::uint32_t> number;
  };
  /// A part came for nothing, mostly because it was stored already.
  struct duplicate {
    std::size_t bytes;
  };
  /// Look for nodes that have the file. Answered with `searched`.
  struct search {};
  struct ended {
    expected<void, explained> how;
    std::optional<blocks_errc> cause = {}; ///< if the store has failed
    bool has_stalled = false;              ///< a peer has what is needed, or has not told whether it has
    bool needs_payment = false;            ///< a price is too high, or the credit is used up
  };
  using effect = std::variant<arm, send, add_manifest, add_part, punish, progress, duplicate, search, ended>;

  struct source_report {
    peer_id peer;
    std::uint32_t has;     ///< parts
    std::uint32_t got;     ///< parts that came from it
    std::uint32_t waiting; ///< requested parts
  };
  struct report {
    digest file{};
    std::optional<manifest> about;
    std::uint32_t stored = 0; ///< parts
    std::vector<source_report> sources;
  };

  explicit download(options with) : with_(std::move(with)) {}

  void start(time_point now) {
    progress_at_ = now;
    search_at_ = now + searched_after;
  }
  void handle(const found& what, time_point now);
  void handle(const peer_came& who, time_point now);
  void handle(const peer_went& who, time_point now);
  void handle(const from_peer<wire::BlocksHave>& have, time_point now);
  void handle(const from_peer<wire::BlocksRefusal>& refused, time_point now);
  void handle(const piece_came& what, time_point now);
  void handle(const peer_busy& who, time_point now);
  void handle(const stored& what, time_point now);
  void handle(const needed& what, time_point now);
  void handle(const searched& how, time_point now) {
    searching_ = false;
    if (how.found && !about_ && !std::exchange(has_found_, true))
      progress_at_ = now; // they get as much time as the connected ones
  }
  /// The store has failed.
  void handle(blocks_errc why, time_point) {
    end(unexpected(
          explained{why == blocks_errc::unknown_file ? "the file was deleted meanwhile" : describe(why)}),
        why);
  }
  void handle(const abandoned&, time_point) { end(unexpected(explained{"the download was ended"})); }
  void expire(timer_id, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }
  report snapshot() const;

  const std::optional<manifest>& about() const { return about_; }
  bool has(std::uint32_t number) const {
    return pending_ && number < pending_->size() && pending_->of(number) == pending_parts::state::stored;
  }
  bool complete() const { return pending_ && pending_->complete(); }
  /// How many pieces have counted as progress.
  std::uint64_t pieces() const { return pieces_; }

private:
  using source = part_source;
  using request = source::request;

  void set_manifest(const manifest& about);
  void ask(const peer_id& who, source& at, time_point now);
  void request_parts(time_point now);
  void set_has(source& at, std::uint32_t number, bool has) {
    if (at.has[number] != has)
      pending_->count_holder(number, has);
    at.has[number] = has;
  }
  /// Does nothing while the connected peers have something to send, or nobody needs it.
  void search_others(time_point now) {
    if (in_flight_ > 0 || (about_ && (!with_.at_once || !pending_->lacks_wanted())))
      search_at_ = now + searched_after;
    if (!with_.searches || searching_ || now < search_at_)
      return;
    search_at_ = now + searched_every;
    searching_ = true;
    effects_.push(search{});
  }
  void add_request(source& at, const request& added);
  void note_piece(source& at, std::uint32_t offset, time_point now);
  bool begin_part(const piece_came& what, source& at, time_point now);
  void finish_part(const peer_id& from, source& at, time_point now);
  void give_up(source& at, const std::vector<std::uint32_t>& numbers);
  void take_back(const peer_id& who, source& at, std::vector<std::uint32_t> numbers);
  /// Cancels the request at all peers, except those that are sending the part already.
  void take_back(std::uint32_t number) {
    for (auto& [who, at] : sources_)
      if (at.awaits(number) && !(at.coming && at.coming->number == number))
        take_back(who, at, {number});
  }
  void check_silence(const peer_id& who, source& at, time_point now);
  void ban(const peer_id& who, std::string why, time_point now);
  void forget(const peer_id& who, time_point now);
  void give_up_waiting();
  std::optional<std::string> lack_of_money(time_point now) const;
  void end(expected<void, explained> how, std::optional<blocks_errc> cause = {}, bool has_stalled = false,
           bool needs_payment = false);

  options with_;
  bool loaded_ = false;
  bool had_free_part_ = false; // so a free peer may come back
  bool had_peer_ = false;      // A peer was connected, so the download waits longer for its return.
  bool ended_ = false;
  std::optional<manifest> about_;
  std::optional<pending_parts> pending_;
  std::optional<std::uint32_t> needed_;
  part_ranges wanted_ = needed{}.ranges;
  price_limits limits_;
  part_sources sources_;
  std::size_t in_flight_ = 0; // requested or being stored
  time_point progress_at_{};
  std::uint64_t pieces_ = 0;
  std::size_t unproven_pieces_ = 0; // since the last part was stored
  std::size_t cuts_ = 0;            // since the last part was stored
  time_point search_at_{}; // if nothing comes until then
  bool searching_ = false;
  bool has_found_ = false; // other nodes
  effect_queue<effect> effects_;
};

} // namespace troupe::blocks
