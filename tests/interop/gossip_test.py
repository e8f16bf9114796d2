# SPDX-License-Identifier: BSD-3-Clause
"""Checks that a node and a peer of another libp2p lose no messages, and think well of each other.

Usage: gossip_test.py TROUPE BUILD_FOLDER [TEST...], where a TEST is Rust, Go, Js or a case such as Rust.test_scoring.
The peers are built into BUILD_FOLDER. The exit code is 77 if nothing has failed, but a toolchain is missing.
"""

from __future__ import annotations

import http.client
import json
import re
import select
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from base64 import b64decode
from collections import Counter
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "compat"))
from programs import PATIENCE_S, Node, eventually, expect, run  # noqa: E402

TROUPE, BUILD = (Path(each).resolve() for each in sys.argv[1:3])
TOPICS = [f"topic-{number}" for number in range(30)]
CONNECTIONS = 500
WAITING_BYTES = 4 << 20  # A node refuses own messages while twice as much is waiting.
BUILDING_S = 3000
PENALTIES_S = 5  # A broken promise counts after 3 s, in the next heartbeat.
SKIPPED = 77


def require(wanted: tuple[int, ...], *command: str) -> None:
    """Skips the tests unless the command prints a version that is at least the wanted one."""
    output = ""
    if shutil.which(command[0]):
        output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    found = re.search(r"(\d+)\.(\d+)", output)
    if not found or tuple(map(int, found.groups())) < wanted:
        raise unittest.SkipTest(f"{command[0]} >= {'.'.join(map(str, wanted))} is not installed")


class Peer:
    """A process of another implementation. README.md lists its commands."""

    def __init__(self, command: list[str | Path]) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        try:
            ready = self.read()
        except BaseException:
            self.kill()
            raise
        self.id: str = ready["peer"]
        self.address: str = ready["addrs"][0]
        self.due: Counter[str] = Counter()

    def kill(self) -> None:
        if self.process.returncode is None:
            self.process.kill()
            self.process.communicate()

    def read(self) -> Any:
        assert self.process.stdout
        if select.select([self.process.stdout], [], [], PATIENCE_S)[0] and (line := self.process.stdout.readline()):
            return json.loads(line)
        raise RuntimeError(f"the peer does not answer; its exit code is {self.process.poll()}")

    def ask(self, command: str, **fields: object) -> Any:
        assert self.process.stdin
        self.process.stdin.write(json.dumps({"cmd": command, **fields}) + "\n")
        answer = self.read()
        if not answer["ok"]:
            raise AssertionError(f"{command} {fields}: {answer}")
        return answer

    def check_received(self, topics: list[str]) -> None:
        for topic in topics:
            got, due = self.ask("received", topic=topic), self.due[topic]
            if (got["count"], got["different"]) != (due, due):
                raise AssertionError(f"troupe has sent {due} messages in {topic}, and the peer has {got}")


class Inbox:
    """Subscribes a node to a topic, and compares the messages that reach it with those that are due."""

    def __init__(self, node: Node, topic: str) -> None:
        self.topic = topic
        self.due: Counter[bytes] = Counter()
        self.messages: list[bytes] = []
        self.missed = 0
        connection = http.client.HTTPConnection(node.api, timeout=PATIENCE_S)
        connection.request("GET", "/api/v1/pubsub/" + topic)
        response = connection.getresponse()
        expect(response.status, 200)
        threading.Thread(target=self.read, args=(response,), daemon=True).start()

    def read(self, response: http.client.HTTPResponse) -> None:
        with response, suppress(OSError, ValueError, http.client.HTTPException):  # It ends when the node is killed.
            for line in response:
                event = json.loads(line[6:]) if line.startswith(b"data: ") else {}
                if "from" in event:
                    self.messages.append(event["text"].encode() if "text" in event else b64decode(event["base64"]))
                # These messages have reached the node, which only counts them for a client that is 4 MiB behind.
                self.missed += event.get("count", 0)

    def check_received(self) -> None:
        got, due = len(self.messages) + self.missed, sum(self.due.values())
        if got != due:
            raise AssertionError(f"the peer has sent {due} messages in {self.topic}, and troupe has {got}")
        expect(Counter(self.messages[:]) - self.due, Counter())


class ScoreWatch:
    """Collects what a node says about the score of a peer, until it is stopped."""

    def __init__(self, node: Node, peer: str, samples: list[Any]) -> None:
        self.is_stopped = threading.Event()
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self.watch, args=(node, peer, samples))
        self.thread.start()

    def watch(self, node: Node, peer: str, samples: list[Any]) -> None:
        try:
            while not self.is_stopped.wait(0.1):
                samples.extend(each for each in node.json("/api/v1/pubsub")["scores"] if each["peer"] == peer)
        except (AssertionError, KeyError, OSError, http.client.HTTPException) as failure:
            self.failure = failure

    def stop(self) -> None:
        self.is_stopped.set()
        self.thread.join()


class Pair:
    """A node and a peer, which are both subscribed to all of TOPICS. Each keeps its key when it is restarted."""

    def __init__(self, stack: ExitStack, command: list[str | Path], step: int) -> None:
        self.stack, self.command, self.step = stack, command, step
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "node"
        self.sent = 0
        self.our_samples: list[Any] = []
        self.their_samples: list[Any] = []
        self.watches: list[ScoreWatch] = []
        self.start_peer()
        self.start_node()
        self.peer.ask("dial", addr=self.node.address)
        self.wait_for_meshes()

    def start_peer(self) -> None:
        self.peer = Peer(self.command)
        self.stack.callback(self.peer.kill)
        for topic in TOPICS:
            self.peer.ask("subscribe", topic=topic)

    def start_node(self, *flags: str) -> None:
        flags = ("--type", "none", "--listen", "/ip4/127.0.0.1/tcp/0", *flags)
        self.node = self.stack.enter_context(Node(TROUPE, self.folder, *flags))
        self.watches.append(ScoreWatch(self.node, self.peer.id, self.our_samples))
        self.stack.callback(self.watches[-1].stop)
        self.inboxes = {topic: Inbox(self.node, topic) for topic in TOPICS}

    def our_meshes(self) -> set[str]:
        topics = self.node.json("/api/v1/pubsub")["topics"]
        return {topic["name"] for topic in topics if any(each["in_mesh"] for each in topic["peers"])}

    def their_meshes(self) -> set[str]:
        return {topic for topic in TOPICS if self.peer.ask("received", topic=topic)["mesh"]}

    def wait_for_meshes(self) -> None:
        eventually(lambda: expect((self.our_meshes(), self.their_meshes()), (set(TOPICS), set(TOPICS))))

    def send_to_peer(self, topics: list[str], count: int, size: int) -> None:
        """Publishes on many connections at once, so that the node has reason to put many messages into one RPC."""
        messages = [topic for topic in topics for _ in range(count)]
        width = min(CONNECTIONS, WAITING_BYTES // size)
        with ExitStack() as stack:
            connections = [http.client.HTTPConnection(self.node.api, timeout=PATIENCE_S) for _ in range(width)]
            for connection in connections:
                stack.callback(connection.close)
            for first in range(0, len(messages), width):
                wave = messages[first : first + width]
                for index, topic in enumerate(wave):
                    connections[index].request("POST", "/api/v1/pubsub/" + topic, str(self.sent).rjust(size).encode())
                    self.sent += 1
                    self.peer.due[topic] += 1
                for connection in connections[: len(wave)]:
                    response = connection.getresponse()
                    expect((response.status, json.load(response)), (200, {}))
        eventually(lambda: self.peer.check_received(topics))

    def send_to_node(self, topics: list[str], count: int, size: int) -> None:
        for first in range(0, count, self.step):
            part = min(self.step, count - first)
            for topic in topics:
                self.inboxes[topic].due.update(number.to_bytes(8, "big").ljust(size, b"\0") for number in range(part))
                self.peer.ask("publish", topic=topic, count=part, size=size)
            for topic in topics:
                eventually(self.inboxes[topic].check_received)

    def settle(self) -> None:
        """Waits for late penalties, and notes the lowest score that this process of the peer has given."""
        time.sleep(PENALTIES_S)
        self.their_samples.append(self.peer.ask("score"))

    def restart_node(self) -> None:
        self.settle()
        self.watches[-1].stop()
        before = self.node.id
        self.node.process.kill()
        self.node.process.wait()
        self.start_node("--peer", self.peer.address)
        expect(self.node.id, before)
        self.wait_for_meshes()

    def restart_peer(self) -> None:
        self.settle()
        before = self.peer.id
        self.peer.kill()
        self.start_peer()
        expect(self.peer.id, before)
        self.peer.ask("dial", addr=self.node.address)
        self.wait_for_meshes()


class Cases:
    """Holds the common cases, so that unittest does not run them without an implementation."""

    class Common(unittest.TestCase):
        command: list[str | Path]
        step = 10_000  # The peer publishes so many messages, and then the test waits until they have arrived.

        def exchange(self, pair: Pair, name: str, topics: list[str], count: int, size: int) -> None:
            for direction, send in (("to the peer", pair.send_to_peer), ("to troupe", pair.send_to_node)):
                with self.subTest(f"{name}, {direction}"):
                    began = time.monotonic()
                    send(topics, count, size)
                    print(f"{self.id()}: {name}, {direction}: {time.monotonic() - began:.1f} s", flush=True)

        def check_scores(self, pair: Pair, must_have_scored: bool) -> None:
            expect([each.failure for each in pair.watches if each.failure], [])
            ours = min(pair.our_samples, key=lambda each: each["score"])
            theirs = min((each["lowest"] for each in pair.their_samples if each["lowest"] is not None), default=None)
            print(f"{self.id()}: lowest score given by troupe: {ours['score']}, by the peer: {theirs}", flush=True)
            self.assertGreaterEqual(ours["score"], 0, ours)
            if must_have_scored or theirs is not None:
                self.assertIsNotNone(theirs)
                self.assertGreaterEqual(theirs, pair.their_samples[0]["graylist"])

        def play(self, mode: str) -> None:
            with ExitStack() as stack:
                pair = Pair(stack, [*self.command, mode], self.step)
                self.exchange(pair, "30 topics", TOPICS, 20, 100)
                self.exchange(pair, "10,000 small messages", TOPICS[:1], 10_000, 100)
                self.exchange(pair, "200 messages of 57,000 bytes", TOPICS[1:2], 200, 57_000)
                self.exchange(pair, "200 messages of 60,000 bytes", TOPICS[2:3], 200, 60_000)
                pair.restart_peer()
                self.exchange(pair, "after a restart of the peer", TOPICS, 20, 100)
                pair.restart_node()
                self.exchange(pair, "after a restart of troupe", TOPICS, 20, 100)
                pair.settle()
            self.check_scores(pair, mode == "scoring")

        def test_defaults(self) -> None:
            self.play("defaults")

        def test_scoring(self) -> None:
            self.play("scoring")


class Rust(Cases.Common):
    step = 2_000  # rust-libp2p drops its own messages if 5,000 wait for a peer, or if one has waited for 5 s.

    @classmethod
    def setUpClass(cls) -> None:
        require((1, 89), "cargo", "--version")
        manifest = HERE / "rust" / "Cargo.toml"
        run("cargo", "build", "--locked", "--manifest-path", manifest, "--target-dir", BUILD, timeout=BUILDING_S)
        cls.command = [BUILD / "debug" / "rust_peer"]


class Go(Cases.Common):
    @classmethod
    def setUpClass(cls) -> None:
        require((1, 24), "go", "version")
        run(HERE / "prepare", BUILD / "go_peer", timeout=BUILDING_S)
        cls.command = [BUILD / "go_peer", "StrictSign"]


class Js(Cases.Common):
    @classmethod
    def setUpClass(cls) -> None:
        require((20,), "node", "--version")
        require((7,), "npm", "--version")
        run(HERE / "prepare", BUILD / "go_peer", timeout=BUILDING_S)
        cls.command = ["node", HERE / "js" / "peer.mjs", "StrictSign"]


if __name__ == "__main__":
    result = unittest.main(argv=[sys.argv[0], *sys.argv[3:]], exit=False).result
    for _, reason in result.skipped:
        print("NOT TESTED:", reason)
    sys.exit(1 if not result.wasSuccessful() else SKIPPED if result.skipped else 0)
