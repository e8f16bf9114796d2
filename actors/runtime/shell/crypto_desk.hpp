// SPDX-License-Identifier: BSD-3-Clause
// Sends signatures to check and data to sign directly to one of the node's crypto workers. The bytes of
// the signature select the worker, so that a repeated signature reaches the one that remembers it. The
// size of waiting messages is limited. At the limit the requesting actor checks by itself, which slows
// down only its own senders. While nothing waits, the actor also signs and checks by itself, as the way to a
// worker and back takes longer than the work.
#pragma once

#include "actors/runtime/shell/send.hpp"
#include "actors/runtime/shell/tickets.hpp"
#include "actors/runtime/waiting_bytes.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace troupe {

/// Counts signatures made and checked since the node started, for the metrics.
/// Thread-safe. Survives restarts.
struct signature_counters {
  std::atomic<std::uint64_t> made{0};
  std::atomic<std::uint64_t> checked{0}; ///< without those that were found valid before

  void signed_one() { made.fetch_add(1, std::memory_order_relaxed); }
  void checked_one() { checked.fetch_add(1, std::memory_order_relaxed); }
};

class crypto_desk {
public:
  using check_function = bool (*)(const peer_id& signer, byte_view message, byte_view signed_by_key);
  using sign_function = std::function<bytes(byte_view message)>;
  /// Longer messages go to a worker even if nothing waits.
  static constexpr std::size_t in_place_bytes_max = 16u << 10;
  struct worker {
    crypto_handle who; ///< a stable address, valid across restarts
    std::shared_ptr<waiting_bytes> load;
  };

  /// For machines that never check or sign.
  crypto_desk() = default;
  /// `here` checks on the requesting actor's thread when the limit is reached. With `sign_here`, that thread
  /// also does the work while nothing waits.
  crypto_desk(std::vector<worker> workers, check_function here,
              std::shared_ptr<signature_counters> counted = std::make_shared<signature_counters>(),
              sign_function sign_here = {})
    : workers_(std::make_shared<const std::vector<worker>>(std::move(workers))), here_(here),
      sign_here_(std::move(sign_here)), counted_(std::move(counted)) {}

  /// `self` gets verified{ticket, valid}.
  template <class Self>
  void check(Self* self, verify what) const {
    if (!workers_)
      return;
    const auto& to = chosen(what.signed_by);
    const ticket_taker asker{self};
    if (!is_quiet(self, to, what.message) && to.load->take(what.message.size()))
      return send(self, to.who, verify_order{std::move(what), asker});
    counted_->checked_one();
    send(self, asker, verified{what.id, here_(what.signer, what.message, what.signed_by)});
  }

  /// `self` gets signed_off{ticket, signature}.
  template <class Self>
  void sign(Self* self, troupe::sign what) const {
    if (!workers_)
      return;
    const auto& to = chosen(what.message);
    const ticket_taker asker{self};
    if (is_quiet(self, to, what.message)) {
      counted_->signed_one();
      return send(self, asker, signed_off{what.id, sign_here_(what.message)});
    }
    to.load->add(what.message.size());
    send(self, to.who, sign_order{std::move(what), asker});
  }

  /// `self` gets a crypto_result. Jobs take turns among the workers. The caller limits how many it has
  /// outstanding, and knows which signatures it has seen.
  template <class Self>
  void run(Self* self, crypto_job what) const {
    const auto& to = (*workers_)[what.id.value() % workers_->size()];
    send(self, to.who, crypto_order{std::move(what), handle<takes<crypto_result>>{self}});
  }

  const std::vector<worker>& workers() const { return *workers_; }
  const std::shared_ptr<signature_counters>& counted() const { return counted_; }

private:
  // A result that is made in place waits in the mailbox, so the rest of a batch goes to the workers.
  template <class Self>
  bool is_quiet(Self* self, const worker& to, byte_view message) const {
    return sign_here_ && message.size() <= in_place_bytes_max && to.load->waiting() == 0 &&
           self->mailbox().empty();
  }
  const worker& chosen(byte_view by) const {
    return (*workers_)[by.empty() ? 0 : by.front() % workers_->size()];
  }

  std::shared_ptr<const std::vector<worker>> workers_;
  check_function here_ = nullptr;
  sign_function sign_here_;
  std::shared_ptr<signature_counters> counted_;
};

/// Given to every actor whose machine uses tickets. Parts that the machine never uses may be null.
struct ticket_desk {
  persist_handle store;
  crypto_desk crypto;
};

} // namespace troupe
