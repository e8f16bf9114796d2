// SPDX-License-Identifier: BSD-3-Clause
// The downstream side of one stream of a peer: gets the chunks that this node lacks, new ones and older ones
// at the same time (docs/protocols/chunks.md). Pure; syncer_actor connects it to the store and the network.
#pragma once

#include "actors/chunks/sync/intervals.hpp"
#include "actors/runtime/machine.hpp"
#include "messages/codec/chunks_codec.hpp"

#include <array>
#include <functional>
#include <set>
#include <variant>

namespace troupe::chunks {

enum class stream_errc : std::uint8_t {
  wrong_hashes = 1,  ///< more hashes than an offer or its range can have
  wrong_range,       ///< an offer does not continue the range that was requested
  endless_stream,    ///< offers without chunks that never reach the end of the range
  wrong_bin,         ///< a chunk that does not belong to the stream
  false_chunk,       ///< a chunk whose length does not fit its span
  unrequested_chunk, ///< a chunk that was not requested, or twice; also one whose content was changed
  too_slow,          ///< the wanted chunks did not come in time
  false_proof,       ///< chunks that do not belong to the file
  incomplete_file,   ///< the peer offers a file, and lacks some of its chunks
};
const char* describe(stream_errc code);
/// How many points a peer loses; 100 points ban it.
std::uint32_t cost_of(stream_errc code);

class syncer {
public:
  static constexpr duration chunk_within = std::chrono::seconds{10}; ///< between two chunks of a batch
  static constexpr duration saved_every = std::chrono::seconds{1};
  /// How often in a row no chunk comes in time until the peer is given up.
  static constexpr std::size_t pauses_max = 5;
  /// Offers without chunks in a row, if they cover less than batch_max numbers each.
  static constexpr std::size_t small_steps_max = 16;

  struct options {
    stream_name stream;
    std::uint64_t last = 0; ///< number of the latest chunk when the stream was offered
    intervals done{1};      ///< what has come before
    /// Of its two subscriptions: this one is live, the next one historical. Both must be new on this
    /// connection.
    std::uint32_t first_id = 0;
    bool live = true; ///< also get what is still to come
    /// Whether a chunk can be in the stream. Null: all can.
    std::function<bool(const digest&)> fits = nullptr;
    bool keeps = false; ///< the peer relies on the answer to its last offer: see `keep`
    digest claim = {};  ///< the upload's claim, if the stream is that of a file
  };

  // ---- inputs
  // StreamOffered and StreamQuit of the peer. Those for ids that are not in use any more mean nothing.
  /// An answer to `check`: the chunks that are neither stored nor on their way.
  struct checked {
    std::uint32_t id;
    std::vector<bool> missing;
  };
  /// A chunk has come, and its content fits the address.
  struct delivered {
    std::uint32_t id;
    digest address;
  };
  /// The next chunks of this subscription have been stored: so many, in the order they came. Also the answer
  /// to `keep`, with a count of 1.
  struct stored {
    std::uint32_t id;
    std::size_t count;
  };

  /// Chunks of the peer's other streams are coming. They share the link, so this one may only wait for its
  /// turn. Or its own chunks have come, and wait to be hashed.
  struct reassured {};

  // ---- effects
  struct send {
    chunk_ptr what;
  };
  /// Which of these chunks are missing? Until `release` nobody else requests them.
  struct check {
    std::uint32_t id;
    std::vector<digest> hashes;
    std::vector<digest> claims = {}; ///< one for each hash
  };
  /// The batch is complete, or given up.
  struct release {
    std::uint32_t id;
  };
  struct save {
    intervals done;
  };
  /// Everything is stored. Make it durable before the last offer, which has no chunks, is answered.
  struct keep {
    std::uint32_t id;
  };
  /// The peer has broken a rule, or is too slow. The stream is over.
  struct refuse {
    stream_errc why;
  };
  /// The stream has ended without an error, or its peer cannot serve it now.
  struct ended {
    quit_reason why;
  };
  using effect = std::variant<arm, cancel, send, check, release, save, keep, refuse, ended>;

  explicit syncer(options with);
  void start(time_point now);
  void handle(const flat<wire::StreamOffered>& offer, time_point now);
  void handle(const flat<wire::StreamQuit>& quit, time_point now);
  void handle(const checked& what, time_point now);
  /// Returns whether the chunk should be stored. If not, the stream is over.
  bool handle(const delivered& what, time_point now);
  void handle(const stored& what, time_point now);
  void handle(reassured, time_point now);
  void expire(timer_id timer, time_point now);
  std::optional<effect> poll() { return effects_.poll(); }

  struct view {
    std::uint64_t newest; ///< number of the peer's latest chunk, as far as known
    std::uint64_t lag;    ///< chunks that this node has not looked at yet
    bool is_synced;
    std::uint64_t complete_to = 0; ///< all chunks up to this number are stored
    friend bool operator==(const view&, const view&) = default;
  };
  view snapshot() const;

private:
  struct subscription {
    std::uint32_t id;
    timer_id timer;
    bool is_active = false;
    std::optional<interval> asked = {};  ///< what the peer is to offer next; `last` is 0 if it is open
    flat<wire::StreamOffered> next = {}; ///< waits until the batch before it is stored
    std::optional<interval> batch = {};  ///< its chunks are being checked, or are coming
    std::vector<digest> unchecked = {};  ///< hashes of the batch
    std::set<digest> coming = {};
    std::size_t storing = 0; ///< chunks that have come
    std::size_t small_steps = 0;
    bool is_timed = false;
    time_point heard_at = {}; ///< when the latest chunk came
    std::size_t pauses = 0;
    bool is_leaving = false; ///< until the peer confirms it; then the batch is requested again
  };

  bool is_over() const;
  subscription* find(std::uint32_t id);
  std::optional<interval> after(const subscription& of, std::uint64_t number) const;
  void subscribe(subscription& on, interval range);
  std::optional<stream_errc> fault_in(const wire::StreamOffered& offer, subscription& on);
  void go_on(subscription& on, time_point now);
  void answer(subscription& on, std::uint64_t covered, const std::vector<bool>& wanted, time_point now);
  void add_done(interval range);
  void save_done();
  void watch(subscription& on, time_point now);
  void leave(subscription& on);
  void end(effect why);

  options with_;
  intervals done_;
  std::uint64_t newest_;
  std::array<subscription, 2> subscriptions_; ///< live and historical
  bool is_kept_ = false;                      ///< `keep` was ordered
  bool is_unsaved_ = false;                   ///< done_ has changed
  bool is_saved_lately_ = false;              ///< the timer is armed
  effect_queue<effect> effects_;
};

} // namespace troupe::chunks
