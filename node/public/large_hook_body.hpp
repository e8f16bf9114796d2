// SPDX-License-Identifier: BSD-3-Clause
// Anybody can send a large body to a webhook, and that body is in memory before its signature is checked. So
// all such bodies share a limit, of which one sender only gets a part. Bytes count when they arrive, so an
// announcement alone takes nothing, and nor does a small event. One thread uses a body at a time.
#pragma once

#include "node/public/caller_limits.hpp"

namespace troupe {

class large_hook_body final : public http_body, public std::enable_shared_from_this<large_hook_body> {
public:
  static constexpr std::uint64_t all_bytes_max = 256U << 20U;

  large_hook_body(std::shared_ptr<http_body> inner, const public_settings& with,
                  std::shared_ptr<std::atomic<std::uint64_t>> of_all, std::shared_ptr<caller_account> sender)
    : inner_(std::move(inner)), free_bytes_(with.body_bytes), sender_bytes_max_(2 * with.hook_bytes),
      of_all_(std::move(of_all)), sender_(std::move(sender)) {}
  ~large_hook_body() override { release(); }
  large_hook_body(const large_hook_body&) = delete;
  large_hook_body& operator=(const large_hook_body&) = delete;

  void next(taker take) override {
    inner_->next([self = shared_from_this(), take = std::move(take)](expected<std::string, explained> piece) {
      take(!piece || self->make_room(piece->size()) ? std::move(piece)
                                                    : unexpected(explained{"there is no room"}));
    });
  }

  bool lacks_room() const { return lacks_room_; }
  void release() {
    *of_all_ -= held_;
    sender_->hook_bytes -= std::exchange(held_, 0);
  }

private:
  bool make_room(std::uint64_t size) {
    const auto more = size - std::min(size, free_bytes_);
    free_bytes_ -= size - more;
    held_ += more;
    const auto all = *of_all_ += more, own = sender_->hook_bytes += more;
    lacks_room_ = more > 0 && (all > all_bytes_max || own > sender_bytes_max_);
    return !lacks_room_;
  }

  std::shared_ptr<http_body> inner_;
  std::uint64_t free_bytes_;
  const std::uint64_t sender_bytes_max_;
  std::shared_ptr<std::atomic<std::uint64_t>> of_all_;
  std::shared_ptr<caller_account> sender_;
  std::uint64_t held_ = 0;
  bool lacks_room_ = false;
};

} // namespace troupe
