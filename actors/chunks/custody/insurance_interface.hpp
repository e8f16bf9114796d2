// SPDX-License-Identifier: BSD-3-Clause
// Insured files (docs/guides/files.md): listed nodes sign that they answer for each chunk. A challenge
// gets the chunks, or a proof of who has lost them.
#pragma once

#include "actors/chunks/chunks_interface.hpp"
#include "actors/chunks/custody/custody_text.hpp"
#include "actors/chunks/custody/judge.hpp"

namespace troupe::chunks {

struct challenge_options {
  std::uint64_t samples = 0;     ///< only so many random data chunks, and those above them; 0: all
  bool follows_receipts = false; ///< also if the node that has a receipt still has the chunk
  /// Gets the counts twice a second. The challenge stops if it returns false. May be null.
  std::function<bool(const custody::tally&)> goes_on = nullptr;
};

/// Methods may be called from any thread. Answers come on threads of the runtime, so callbacks must not
/// block. custody::judge checks a verdict without a node.
class insurance {
public:
  template <class T>
  using answer = files::answer<T>;
  static constexpr std::size_t jobs_max = 32; ///< calls of insure() at the same time, and of challenge()
  static constexpr std::uint64_t samples_max = 100'000;

  explicit insurance(const service_host& on) : service_(files{on}.service()) {}
  explicit insurance(service_pointer service) : service_(std::move(service)) {}

  /// Gets a policy for a file or folder of the overlay from a node in chunks.insurers. Keep it: no node does.
  void insure(const digest& file, std::chrono::seconds term, answer<custody::policy> done) const;
  /// A verdict is no error, whatever it says: see custody::outcome_of.
  void challenge(const custody::policy& insured, challenge_options options,
                 answer<custody::verdict> done) const;
  /// What this node answers for, and the cheats that it knows.
  void status(answer<custody::custody_state> done) const;
  /// The verdict file that has convicted one of them.
  void proof_against(const peer_id& cheat, answer<bytes> done) const;

  const service_pointer& service() const { return service_; } ///< internal

  // ---- the same with completion tokens of Asio (docs/guides/embedding.md, "Futures and coroutines")

  auto insure(const digest& file, std::chrono::seconds term, completion_token auto token) const {
    return with_token<answer<custody::policy>>(std::move(token),
                                               [=, *this](auto done) { this->insure(file, term, done); });
  }
  auto challenge(const custody::policy& insured, const challenge_options& options,
                 completion_token auto token) const {
    return with_token<answer<custody::verdict>>(
      std::move(token), [=, *this](auto done) { this->challenge(insured, options, done); });
  }
  auto status(completion_token auto token) const {
    return with_token<answer<custody::custody_state>>(std::move(token),
                                                      [*this](auto done) { this->status(done); });
  }
  auto proof_against(const peer_id& cheat, completion_token auto token) const {
    return with_token<answer<bytes>>(std::move(token),
                                     [=, *this](auto done) { this->proof_against(cheat, done); });
  }

private:
  service_pointer service_; // null: the node runs without chunks
};

/// Below /api/v1/insurance.
std::vector<api_route> insurance_routes(const insurance& of);

} // namespace troupe::chunks
