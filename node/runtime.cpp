// SPDX-License-Identifier: BSD-3-Clause
#include "node/runtime.hpp"

#include "actors/runtime/shell/clock.hpp"
#include "actors/runtime/shell/system_config.hpp"
#include "actors/runtime/shell/worker_pool.hpp"
#include "actors/runtime/trace/actor_table.hpp"
#include "actors/runtime/trace/recorder.hpp"
#include "actors/store/posix_file.hpp"
#include "messages/crypto/random.hpp"
#include "node/api/event_feed.hpp"
#include "transport/address/interfaces.hpp"
#include "transport/tls/without_cleanup.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/logger.hpp>

#include <chrono>
#include <csignal>

namespace troupe {
namespace {

using configuration_hook = std::function<void(caf::actor_system_config&)>;

struct configuration : caf::actor_system_config {
  configuration(std::size_t threads, const configuration_hook& more) {
    protect_process(); // before CAF opens any files
    system_options options;
    options.threads = threads;
    configure(*this, options);
    if (more)
      more(*this);
    use_worker_pool(*this);
  }
};

/// Empties the thread-local variable in which CAF refers to its logger. exit() destroys that variable before
/// a runtime in a global variable, whose actor system would then release the logger a second time.
struct logger_release {
  ~logger_release() { caf::logger::set_current_actor_system(nullptr); }
};

struct own_system {
  own_system(std::size_t threads, const configuration_hook& more) : config(threads, more), system(config) {
    static thread_local const logger_release release; // made after CAF's variable, and so destroyed before it
  }

  configuration config;
  caf::actor_system system;
};

} // namespace

void protect_process() {
  store::hold_standard_descriptors();
  transport::tls::skip_cleanup_at_exit();
  for (const int number : {SIGPIPE, SIGXFSZ})
    if (struct sigaction now{}; ::sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_DFL)
      std::signal(number, SIG_IGN);
}

struct runtime::impl {
  impl(std::unique_ptr<own_system> mine, caf::actor_system& on) : own(std::move(mine)), system(on) {
    const auto clock = make_system_clock(system);
    // Not wall_ms(): the steps of two processes are often less than a millisecond apart.
    const std::chrono::nanoseconds date = std::chrono::system_clock::now().time_since_epoch();
    const time_anchor anchor{clock->now(), static_cast<std::uint64_t>(date.count())};
    traces = std::make_shared<trace_recorder>(seed_from_system(), anchor);
  }

  std::unique_ptr<own_system> own; ///< null if the system belongs to the program
  caf::actor_system& system;
  std::shared_ptr<trace_recorder> traces;
  std::shared_ptr<actor_table> names = std::make_shared<actor_table>();
  std::shared_ptr<event_feed> events = std::make_shared<event_feed>();
};

runtime::runtime(std::size_t threads, const configuration_hook& configure) {
  auto own = std::make_unique<own_system>(threads, configure);
  auto& system = own->system;
  impl_ = std::make_unique<impl>(std::move(own), system);
  transport::raise_descriptor_limit();
}

runtime::runtime(caf::actor_system& on) : impl_(std::make_unique<impl>(nullptr, on)) {
  protect_process();
  transport::raise_descriptor_limit();
}

runtime::~runtime() = default;

caf::actor_system& runtime::actors() {
  return impl_->system;
}

const std::shared_ptr<trace_recorder>& runtime::traces() const {
  return impl_->traces;
}

const std::shared_ptr<actor_table>& runtime::names() const {
  return impl_->names;
}

const std::shared_ptr<event_feed>& runtime::events() const {
  return impl_->events;
}

} // namespace troupe
