// SPDX-License-Identifier: BSD-3-Clause
// Workers and services that connect to a stand-in for the controller.
#include "node/cluster/cluster_client.hpp"
#include "node/cluster/controller.hpp"
#include "node/cluster/worker.hpp"
#include "tools/process/child_process.hpp"

#include <caf/event_based_actor.hpp>
#include <catch2/catch.hpp>

#include <semaphore>

namespace cluster_plane_test {

using namespace troupe;
using namespace troupe::cluster;

struct stand_in {
  temporary_directory folder;
  std::string certificates = folder.path() + "/certificates";
  std::counting_semaphore<> reports{0};
  runtime here{1, cluster::configure};
  runtime there{1, cluster::configure};
  std::unique_ptr<plane> through;
  /// Answers each report with orders that change nothing.
  caf::actor actor = here.actors().spawn([this](caf::event_based_actor* self) -> caf::behavior {
    return {[](const flat<wire::ClusterJoin>&) {
              flatbuffers::FlatBufferBuilder b;
              return finished(b, wire::CreateClusterWelcome(b));
            },
            [this, self](const flat<wire::ClusterReport>&) {
              reports.release();
              flatbuffers::FlatBufferBuilder b;
              send(self, caf::actor_cast<worker_handle>(self->current_sender()),
                   finished(b, wire::CreateClusterOrders(b)));
            }};
  });

  ~stand_in() { end_and_wait(actor); }
  template <class Handle>
  http_address publish_as() {
    REQUIRE(make_cluster(folder.path(), 1, 1));
    through = plane::open(
                here, certificates, "controller", [](std::string_view) { return true; }, nullptr)
                .value();
    return {"127.0.0.1", through->publish(caf::actor_cast<Handle>(actor), {"127.0.0.1", 0}).value()};
  }
};

TEST_CASE("cluster: a service refuses a wrong interface", "[system][cluster]") {
  stand_in on;
  const auto made = client::connect(on.there, on.certificates, on.publish_as<worker_handle>().text());
  REQUIRE_FALSE(made);
  REQUIRE_THAT(made.error().text, Catch::Contains("is something else"));
}

TEST_CASE("cluster: a worker also reports after orders that change nothing", "[system][cluster]") {
  stand_in on;
  const auto at = on.publish_as<controller_handle>();
  const auto made =
    worker::start(on.there, {on.folder.path(), "worker-1", at, {}, nullptr, [](const std::string&) {}});
  REQUIRE(made);
  for (int i = 0; i < 3; ++i)
    REQUIRE(on.reports.try_acquire_for(std::chrono::seconds{30}));
}

} // namespace cluster_plane_test
