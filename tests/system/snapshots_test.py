# SPDX-License-Identifier: BSD-3-Clause
"""snapshots_test.py TROUPE CLASS: snapshots of real processes (docs/protocols/snapshot.md).

The class Observers runs in network namespaces, and is skipped if those cannot be made."""

import json
import os
import signal
import sys
import time
import unittest
from pathlib import Path

from namespaces import add_machine, address, run_again_in_namespace
from programs import Node, eventually, expect, join, run
from storage_nodes import MIB, NO_OTHER_PEERS, NO_SYNC, TROUPE, WithNodes, kill, metric, noise

CLOCK_STEP_US = 1_000  # a process reads the time of day in whole milliseconds
SERVICES = {"agreement", "echo", "pubsub", "broadcast", "overlay", "blocks", "chunks", "trace"}
PUBLIC_STATE = {name: {} for name in SERVICES} | {
    "agreement": {"type": "orswot", "generation": 0, "voters": [], "operations_delivered": 0}
}


def states(snapshot):
    return {member["peer"]: member["state"] for member in snapshot["participants"]}


def left_out(snapshot):
    return {entry["node"]: entry["why"] for entry in snapshot["left_out"] if entry["node"]}


def name_of(node):
    return next(peer["actor"] for peer in node.json("/api/v1/peers")["peers"] if peer["self"])


def take(node):
    snapshot = node.json("/api/v1/snapshot", b"")
    expect((snapshot["state"], snapshot["why"], snapshot["consistent"]), ("complete", "", True))
    return snapshot


class Network(WithNodes):
    def launch(self, name, *flags, inside=(), settings=(), level="warn"):
        prefix = [*inside, "env", *NO_OTHER_PEERS, *settings]
        return self.stack.enter_context(Node(TROUPE, self.work / name, *flags, prefix=prefix, level=level))

    def line(self, count):
        nodes = [self.launch("node0")]
        for number in range(1, count):
            nodes.append(self.launch(f"node{number}", "--peer", nodes[-1].address))
        peers = [1, *[2] * (count - 2), 1]
        eventually(lambda: expect([metric(node, "overlay_connected") for node in nodes], peers))
        return nodes


class Line(Network):
    def check(self, snapshot, nodes):
        saved = states(snapshot)
        expect(set(saved), {node.id for node in nodes})
        expect(left_out(snapshot), {})
        self.assertIn("reliable", " ".join(snapshot["checked"]))
        expect(len(snapshot["markers"]), 8)
        self.assertAlmostEqual(snapshot["begun_unix_ms"] / 1_000, time.time(), delta=60)
        end_us = 1_000 * snapshot["ms"] + CLOCK_STEP_US
        for member in snapshot["participants"]:
            expect({name for name, state in member["state"].items() if state}, SERVICES)
            self.assertTrue(-CLOCK_STEP_US <= member["recorded_us"] <= member["done_us"] <= end_us, member)
        frames = [message for message in snapshot["messages"] if message["lane"] == "/troupe/broadcast/1"]
        for frame in frames:
            self.assertTrue(-CLOCK_STEP_US <= frame["sent_us"] <= frame["received_us"] <= end_us, frame)
            expect((frame["service"], frame["text"]), ("broadcast", "BackgroundMessage"))
            expect(len(bytes.fromhex(frame["payload"])), min(frame["bytes"], 256))
        # The others are between two actors of one node.
        sent, delivered = (sum(state["broadcast"][key] for state in saved.values()) for key in ("sent", "delivered"))
        self.assertLessEqual(delivered + len(frames), sent)
        return len(frames)

    def test_five_nodes_under_load_lose_nothing(self):
        nodes = self.line(5)
        receivers = [*nodes[1:], nodes[3]]
        burst, rounds = 40, 0
        for initiator in (nodes[0], nodes[2]):
            in_flight = []
            while len(in_flight) < 10 or not any(in_flight):
                self.assertLess(len(in_flight), 200, "no message was in flight")
                for sender, receiver in zip(nodes, receivers, strict=True):
                    sender.process.stdin.write(f"send {receiver.id} load\n" * burst)
                in_flight.append(self.check(take(initiator), nodes))
            rounds += len(in_flight)
        wanted = [burst * rounds * receivers.count(node) for node in nodes]
        eventually(lambda: expect([metric(node, "broadcast_delivered_total") for node in nodes], wanted))
        saved = states(take(nodes[4]))
        expect([saved[node.id]["broadcast"]["delivered"] for node in nodes], wanted)
        for node in nodes:
            self.assertIn('troupe_broadcast_dropped_total{reason="repeated"} 0\n', node.http("/metrics").decode())
        self.assertRegex(nodes[0].ask("snapshot"), r"consistent, 5 nodes.*\n(checked: .*\n)+left out: ")


class States(Network):
    def test_each_service_saves_what_it_has(self):
        first = self.launch("first", settings=["TROUPE_BROADCAST_MEMBERS=voting"])
        second = self.launch("second", "--peer", first.address)
        first.ask("trust me")
        join(first, second, first, 2)
        first.ask("add 7", "subscribe news")
        second.ask("subscribe news")
        cid, root = (path.rsplit("/", 1)[1] for path in first.put_files(noise(20_000)))
        names = [name_of(first), name_of(second)]

        def compare():
            saved = states(take(second))
            there, here = saved[first.id], saved[second.id]
            for state in (there, here):
                expect((state["agreement"]["value"], set(state["agreement"]["voters"])), ("{7}", set(names)))
                self.assertIn({"node": names[0], "delivered": 1, "open": 0}, state["agreement"]["sources"])
            topic = {"name": "news", "subscribed": True, "subscribers": 1, "mesh": names[1:]}
            self.assertIn(topic, there["pubsub"]["topics"])
            expect(set(there["broadcast"]["members"]), set(names))
            expect([peer["node"] for peer in there["overlay"]["peers"]], names[1:])
            expect([file["size"] for file in there["blocks"]["files"]], [20_000])
            self.assertNotIn(cid, str(there))
            expect(there["chunks"]["pinned"], [{"address": root, "complete": True}])
            expect(here["chunks"]["chunks"], 6)
            expect(here["chunks"]["peers"], [{"node": names[0], "cursors": there["chunks"]["newest"]}])
            expect(there["echo"], {"open_requests": 0})
            self.assertGreater(there["trace"]["steps"], 0)

        eventually(compare)

    def test_a_stalled_link_shows_as_a_download_and_an_open_request(self):
        holder = self.node("holder", settings=[NO_SYNC])
        cid = holder.json("/api/v1/blocks", noise(3 * MIB))["cid"]
        relay = self.relay(holder.address, MIB)
        reader = self.node("reader", peers=[relay])
        self.start(reader.api, "get", cid)
        relay.wait_for_limit()
        reader.process.stdin.write(f"echo {holder.id} hello\n")
        state = states(take(reader))[reader.id]
        expect((len(state["blocks"]["downloads"]), cid in str(state)), (1, False))
        expect(state["echo"], {"open_requests": 1})

    def test_the_command_prints_a_summary(self):
        self.assertIn("consistent, 1 participant,", run(TROUPE, "snapshot", "--api", self.launch("node").api))

    def test_a_long_list_is_cut(self):
        node = self.launch("node")
        node.ask(*(f"subscribe {number:0900}" for number in range(100)))
        state = states(take(node))[node.id]["pubsub"]
        expect(len(state["topics"]) + state["topics_cut"], 101)  # with that of broadcasts
        self.assertLess(len(json.dumps(state)), 16 << 10)


class Faults(Network):
    def test_a_stopped_node_is_named_and_a_killed_one_does_no_lasting_harm(self):
        first, second, last = self.line(3)
        name = name_of(last)
        last.process.send_signal(signal.SIGSTOP)
        os.waitpid(last.process.pid, os.WUNTRACED)
        snapshot = take(first)
        expect(set(states(snapshot)), {first.id, second.id})
        expect(left_out(snapshot), {name: "it did not answer in time"})
        last.process.send_signal(signal.SIGCONT)
        expect(len(states(take(first))), 3)

        # It answers the roll call, but cannot finish its cut.
        last.ask("block echo/echo 20000")
        answered = 'snapshot_questions_total{result="answered"}'
        before = metric(last, answered)
        first.process.stdin.write("snapshot\n")
        eventually(lambda: self.assertGreater(metric(last, answered), before))
        kill(last.process)
        first.wait_for_line(f"(aborted, .*{name}|left out: {name}|aborted, .*has left)")
        second.wait_until("peers 2")
        expect(set(states(take(first))), {first.id, second.id})

    def test_a_busy_or_restarting_service_says_so(self):
        first, second = self.line(2)
        second.ask("block blocks/files 20000")
        state = states(take(first))[second.id]["blocks"]
        expect(state, {"unavailable": "a part of the service is busy", "downloads": []})
        kill(second.process)
        first.wait_until("peers 1")

        def crash():
            first.ask("crash echo/echo")
            self.assertIn("restarting", states(take(first))[first.id]["echo"].get("unavailable", ""))

        eventually(crash)
        eventually(lambda: expect(states(take(first))[first.id]["echo"], {"open_requests": 0}))


class Observers(Network):
    """The node that asks runs on the router, where this program can reach its API."""

    machines = 0

    def setUp(self):
        super().setUp()
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        run("ip", "link", "set", "lo", "up")
        self.asker = self.launch("asker")

    def remote(self, name, *flags):
        Observers.machines += 1
        inside = add_machine(self.machines, self.stack)
        listen = ("--listen", f"/ip4/{address(self.machines)}/tcp/4001", "--listen", "/ip4/127.0.0.1/tcp/4002")
        return self.launch(name, *listen, *flags, inside=inside, level="info"), inside

    def connect(self, node):
        self.asker.ask(f"peer {node.address}")
        eventually(lambda: expect(metric(self.asker, "overlay_connected"), 1))

    def expect_view(self, real=(), public=(), refusals=0):
        snapshot = take(self.asker)
        saved = states(snapshot)
        expect(set(saved), {node.id for node in (self.asker, *real, *public)})
        for node in real:
            expect((saved[node.id]["agreement"]["value"], saved[node.id]["blocks"]["files"]), ("{}", []))
        for node in public:
            expect(saved[node.id], PUBLIC_STATE)
        expect(["node.observers" in why for why in left_out(snapshot).values()], [True] * refusals)
        if not real:
            expect((snapshot["messages"], snapshot["checked"]), ([], []))

    def test_a_reload_changes_what_a_peer_gets_but_opens_no_other_node(self):
        settings = self.work / "troupe.toml"
        settings.write_text("")
        near, machine = self.remote("near", "--no-repl", "--config", settings)
        local = self.launch("local", "--peer", "127.0.0.1:4002", inside=machine)
        far, _ = self.remote("far", "--peer", near.address)
        for node in (local, far):
            node.wait_until("peers 2")
        self.connect(near)

        def reload(*observers):
            start = len(near.log.read_text())
            settings.write_text(f"node.observers = {[node.id for node in observers]}\n")
            near.process.send_signal(signal.SIGHUP)
            near.wait_for_line("(read again)", start)

        self.expect_view(public=[near], refusals=1)
        reload(self.asker)
        self.expect_view(real=[near], refusals=2)
        reload(far)
        self.expect_view(refusals=1)
        self.assertRegex(local.ask("snapshot"), r"consistent, 2 nodes.*\nchecked: ")
        reload()
        self.expect_view(public=[near], refusals=1)

    def test_an_observer_looks_through_a_node_that_may_not_look_itself(self):
        listed = self.work / "observers"
        listed.write_text(f"{self.asker.id}\n")
        near, _ = self.remote("near", "--observer", self.asker.id)
        far, _ = self.remote("far", "--observer", listed, "--peer", near.address)
        near.wait_until("peers 2")
        self.assertRegex(near.ask("snapshot"), r"consistent, 1 nodes.*\nchecked: nothing.*\nleft out: .*node.observers")
        self.connect(near)
        self.expect_view(real=[near, far])

    def test_a_voter_may_look_until_it_leaves(self):
        other = self.launch("other")
        voter, _ = self.remote("voter", "--observer", other.id)
        self.connect(voter)
        self.expect_view(refusals=1)
        voter.ask("trust me")
        join(voter, self.asker, voter, 2)
        self.expect_view(real=[voter])
        voter.ask(f"leave {self.asker.id}")
        voter.wait_until("voting 1")
        self.expect_view(refusals=1)


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    if sys.argv[2].startswith("Observers") and "--in-namespace" not in sys.argv:
        sys.exit(run_again_in_namespace())
    unittest.main(argv=[sys.argv[0], sys.argv[2]])
