// SPDX-License-Identifier: BSD-3-Clause
// What the tests of both file services share: the real actors of a service below their supervisor, and a
// stand-in for the peers actor, so that the test can be the peer.
#pragma once

#include "actors/runtime/service_interface.hpp"
#include "actors/runtime/shell/supervisor_interface.hpp"
#include "messages/codec/frame_reader.hpp"
#include "messages/codec/message_table.hpp"
#include "messages/crypto/keys.hpp"
#include "messages/types/random_stream.hpp"
#include "tests/support/stage.hpp"

#include <catch2/catch.hpp>

namespace service_scene {

using namespace troupe;

inline std::string random_text(std::size_t size) {
  bytes made(size);
  random_stream{size}.fill(made);
  return std::string{as_text(made)};
}

/// The messages of one kind among these frames.
template <class Table>
std::vector<flat<Table>> messages_in(const frame_run& run) {
  std::vector<flat<Table>> found;
  for (const auto& at : run.items)
    if (at.type == frame_type_v<Table>)
      found.push_back(flat<Table>::adopt(run.owner, run.owner->data() + at.offset, at.length).value());
  return found;
}

/// A body that waits until the test gives it a piece.
struct slow_body : http_body {
  void next(taker take) override { waiting = std::move(take); }
  void give(expected<std::string, explained> piece) {
    REQUIRE(waiting);
    std::exchange(waiting, nullptr)(std::move(piece));
  }
  taker waiting;
};

/// Runs the actors of a service.
class service_actors {
public:
  void start(const service_links& links) {
    for (auto& one : parts.children)
      one.start = [runs = runs_, key = one.spec.key, begin = one.start](auto& system, const auto& context) {
        auto actor = begin(system, context);
        (*runs)[key].push_back(actor->address());
        return actor;
      };
    root_ =
      spawn_supervisor(*links.system, links.context.named("service"), parts.supervision, parts.children);
  }
  void stop() const { ask_to_stop(root_); }
  /// Its supervisor starts it again after a pause.
  void kill(const std::string& key) const {
    caf::anon_send_exit(runs_->at(key).back(), caf::exit_reason::kill);
  }
  std::size_t restarts() const {
    std::size_t count = 0;
    for (const auto& [key, all] : *runs_)
      count += all.size() - 1;
    return count;
  }

  service_parts parts;

private:
  using runs_by_key = std::map<std::string, std::vector<caf::actor_addr>>;
  std::shared_ptr<runs_by_key> runs_ = std::make_shared<runs_by_key>();
  supervisor_handle root_;
};

struct no_state {};

/// One node. The test is all of its peers.
class one_node {
  using peers_part =
    handle<takes<peer::send_frames>, takes<peer::misbehaved>, takes<peer::lane_spec>, takes<peer::protect>>;

public:
  one_node() {
    links.system = &on.system();
    links.context = on.context("node");
    links.caller = spawn_caller(on.system(), on.context("caller"));
    links.peers = caf::actor_cast<peer::peers_handle>(
      caf::actor_cast<caf::strong_actor_ptr>(spawn(on.system(), on.context("peers"), peers_actor, this)));
  }
  one_node(const one_node&) = delete;
  one_node& operator=(const one_node&) = delete;
  ~one_node() { on.stop(links.peers, links.caller); }

  /// The first one that gives credit.
  const auto& credited_lane() const {
    return *std::ranges::find_if(actors.parts.lanes, [](const auto& lane) { return lane.credit != nullptr; });
  }
  /// 0 bytes close the lane.
  void give_credit(const peer_id& to, std::size_t size) {
    credited_lane().credit(to, size);
    on.run();
  }
  void open_lane() { give_credit(peer, 4u << 20); }
  void say_as(const peer_id& from, const chunk_ptr& frames) const {
    CHECK(credited_lane().sink({from, nullptr}, frames_in(frames)));
  }
  void say(const chunk_ptr& frames) const { say_as(peer, frames); }
  /// The messages of this kind that peers have got since the last call.
  template <class Table>
  std::vector<flat<Table>> got() {
    on.run();
    std::vector<flat<Table>> found;
    for (auto& next = looked_at_[frame_type_v<Table>]; next < sent_.size(); ++next)
      std::ranges::copy(messages_in<Table>(frames_in(sent_[next])), std::back_inserter(found));
    return found;
  }

  /// Makes a callback that keeps its answer in `to`.
  template <class Result>
  static auto keep_in(std::optional<Result>& to) {
    return [&to](Result how) { to.emplace(std::move(how)); };
  }
  /// The answer that `call` gets without time passing.
  template <class Result>
  Result answer_to(const std::function<void(std::function<void(Result)>)>& call) {
    const auto answer = std::make_shared<std::optional<Result>>();
    call([answer](Result how) { answer->emplace(std::move(how)); });
    on.run();
    REQUIRE(answer->has_value());
    return **answer;
  }
  expected<std::string, explained> read(const std::shared_ptr<http_body>& body) {
    for (std::string all;;) {
      const auto piece = answer_to<expected<std::string, explained>>([&](auto take) { body->next(take); });
      if (!piece || piece->empty())
        return piece.map([&](const auto&) { return all; });
      all += *piece;
    }
  }
  http_response serve(const std::string& method, const std::string& route, const std::string& path,
                      http_request asked = {}) {
    asked.path = "/api/v1/service" + path;
    return answer_to<http_response>([&](auto reply) {
      for (const auto& one : actors.parts.routes)
        if (one.method == method && one.path == route)
          one.serve(asked, reply);
    });
  }
  /// The last line of a job that needs no time.
  std::string outcome_of(const std::string& route, const std::string& path) {
    const auto answer = serve("POST", route, path);
    REQUIRE(answer.stream);
    auto lines = read(answer.stream).value();
    REQUIRE(lines.ends_with('\n'));
    lines.pop_back();
    return lines.substr(lines.rfind('\n') + 1);
  }

  test::stage on;
  service_links links;
  service_actors actors;
  const peer_id peer = key_pair::from_seed({}).id();
  std::function<void(const peer::send_frames&)> hear = [](const auto&) {}; ///< can answer at once
  std::size_t faults = 0;                                                  ///< how often a peer was punished
  std::size_t mounted = 0; ///< how often a lane has begun again

private:
  static peers_part::behavior_type peers_actor(self_ptr<peers_part, no_state>, node_context, one_node* to) {
    return {[to](const peer::send_frames& what) {
              to->sent_.push_back(what.frames);
              to->hear(what);
            },
            [to](const peer::misbehaved&) { ++to->faults; }, [to](const peer::lane_spec&) { ++to->mounted; },
            [](const peer::protect&) {}};
  }

  std::vector<chunk_ptr> sent_;
  std::map<std::uint16_t, std::size_t> looked_at_; // by frame type
};

} // namespace service_scene
