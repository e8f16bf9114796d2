#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Takes real nodes to a usual size and on to ten times that, and prints their CPU time and memory for each item.

A ratio of 1 means that the cost grows with the size, and one of 10 that it grows with its square. Memory is what the
nodes have allocated and touched, without mapped files (docs/reference/benchmarks.md)."""

import argparse
import http.client
import json
import os
import re
import resource
import subprocess
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from custody import ask
from folders import FILE_SIZE, Figures, Node, node
from snapshots import PATIENCE_S, Member, wait_until

FACTOR = 10
CALLERS = 8
LOOK_EVERY_S = 0.5  # each look costs the nodes CPU time
Grow = Callable[[range], None]  # adds the items with these numbers, and returns when the nodes have them


@dataclass
class Scene:
    troupe: Path
    work: Path
    stack: ExitStack
    pids: list[int]  # of the nodes whose cost counts

    def member(self, *peers: Member) -> Member:
        started = Member(self.troupe, list(peers), self.stack)
        self.pids.append(started.process.pid)
        return started

    def stored_node(self, number: int, *peers: Node) -> Node:
        started = self.stack.enter_context(node(self.troupe, self.work / str(number), *peers))
        self.pids.append(started.pid)
        return started

    def example(self, name: str) -> str:
        """Starts the example that was built beside troupe, and returns the address of its API."""
        words = [str(self.troupe.with_name(name)), "node", f"--data={self.work}", "--no-repl", "--api=127.0.0.1:0"]
        server = self.stack.enter_context(subprocess.Popen([*words, "--log=off"], stdout=subprocess.PIPE, text=True))
        self.stack.callback(server.terminate)
        self.pids.append(server.pid)
        assert server.stdout
        return str(next(line for line in server.stdout if "[API]" in line)).split("//")[1].strip()

    def get(self, api: str, path: str, accept: str = "*/*") -> http.client.HTTPResponse:
        """The connection stays open until the scene ends."""
        connection = self.stack.enter_context(closing(http.client.HTTPConnection(api, timeout=PATIENCE_S)))
        connection.request("GET", path, headers={"Accept": accept})
        response = self.stack.enter_context(connection.getresponse())
        if response.status != http.client.OK:
            raise SystemExit(f"GET {path}: {response.status}")
        return response

    def cost(self) -> tuple[float, int]:
        """Returns seconds of CPU time and bytes. The clock is the one that clock_getcpuclockid() names."""
        seconds = sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)
        status = "".join(Path(f"/proc/{pid}/status").read_text() for pid in self.pids)
        return seconds, 1024 * sum(map(int, re.findall(r"RssAnon:\s*(\d+)", status)))


def settle(holds: Callable[[], bool], failure: str) -> None:
    def holds_later() -> bool:
        time.sleep(LOOK_EVERY_S)
        return holds()

    wait_until(holds_later, failure)


def await_metric(member: Member, name: str, value: int) -> None:
    settle(lambda: member.metric(name) == value, f"troupe_{name} has not become {value}")


def type_in(member: Member, lines: str) -> None:
    assert member.process.stdin
    member.process.stdin.write(lines.encode())
    member.process.stdin.flush()


def post_each(api: str, path: str, body: Callable[[int], bytes], items: range) -> None:
    """`{}` in the path stands for the number of the item."""

    def post_share(caller: int) -> None:
        with closing(http.client.HTTPConnection(api, timeout=PATIENCE_S)) as connection:
            for item in items[caller::CALLERS]:
                connection.request("POST", f"/api/v1/{path.format(item)}", body(item), {"Prefer": "respond-async"})
                response = connection.getresponse()
                answer = response.read()
                if response.status not in (http.client.OK, http.client.ACCEPTED):
                    raise SystemExit(f"POST {path.format(item)}: {response.status} {answer!r}")

    with ThreadPoolExecutor(CALLERS) as pool:
        list(pool.map(post_share, range(CALLERS)))


def peers(scene: Scene) -> Grow:
    hub = scene.member()

    def grow(items: range) -> None:
        for _ in items:
            Member(scene.troupe, [hub], scene.stack)
        await_metric(hub, "peers_in_session", items.stop)

    return grow


def topics(scene: Scene) -> Grow:
    sender = scene.member()
    receiver = scene.member(sender)

    def grow(items: range) -> None:
        for member in (sender, receiver):
            type_in(member, "".join(f"subscribe topic-{item}\n" for item in items))
        await_metric(sender, 'pubsub_events_total{event="joined_mesh"}', items.stop + 1)  # broadcasts have one, too
        post_each(sender.api, "pubsub/topic-{}", lambda _: os.urandom(100), items)
        await_metric(receiver, "pubsub_delivered_total", items.stop)

    return grow


def broadcasts(scene: Scene) -> Grow:
    sender = scene.member()
    receiver = scene.member(sender)
    await_metric(sender, 'pubsub_events_total{event="joined_mesh"}', 1)

    def grow(items: range) -> None:
        post_each(sender.api, "broadcast", lambda _: os.urandom(100), items)
        await_metric(receiver, "broadcast_delivered_total", items.stop)

    return grow


def files(store: str, scene: Scene) -> Grow:
    holder = scene.stored_node(0)
    scene.stored_node(1, holder)  # so that files are announced to somebody
    return partial(post_each, holder.api, store, lambda _: os.urandom(FILE_SIZE))


def elements(scene: Scene) -> Grow:
    voter = scene.member()
    type_in(voter, "trust me\n")
    await_metric(voter, "voters", 1)
    return partial(post_each, voter.api, "agreement/execute", lambda item: b'{"action":"add","arguments":[%d]}' % item)


def actors(scene: Scene) -> Grow:
    words = [str(scene.troupe), "bench", "durable-node", str(scene.work)]
    server = scene.stack.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    scene.pids.append(server.pid)
    assert server.stdout
    port = int(server.stdout.readline().split()[1])
    return partial(post_each, f"127.0.0.1:{port}", "durable/counter/k{}/Add", lambda _: b"")


def open_room(scene: Scene) -> tuple[str, Grow]:
    api = scene.example("rooms")
    post_each(api, "durable/room/a/Join", lambda _: b'{"name":"ada"}', range(1))
    return api, partial(post_each, api, "durable/room/a/Say", lambda item: b'{"name":"ada","text":"line %d"}' % item)


def readers(scene: Scene) -> Grow:
    api, say = open_room(scene)
    streams: list[http.client.HTTPResponse] = []

    def grow(items: range) -> None:
        streams.extend(scene.get(api, "/api/v1/durable/room/a/_logs/lines", "text/event-stream") for _ in items)
        say(items[:1])
        if not all(any(b'"line %d"' % items[0] in line for line in stream) for stream in streams):
            raise SystemExit("a reader has not got the new line")

    return grow


def flows(scene: Scene, key: str = "k{}") -> Grow:
    api = scene.example("shop")
    post_each(api, "durable/stock/tea/Restock", lambda _: b'{"count":1000000}', range(1))
    order = b'{"item":"tea","count":1,"approve_within_ms":86400000}'
    return partial(post_each, api, f"durable/order/{key}/Buy", lambda _: order)


def connections(scene: Scene) -> Grow:
    api = scene.example("bank")

    def grow(items: range) -> None:
        for _ in items:
            scene.get(api, "/livez").read()

    return grow


def overlay(scene: Scene) -> Grow:
    nodes = [scene.stored_node(0)]

    def grow(items: range) -> None:
        with ThreadPoolExecutor(CALLERS) as pool:
            nodes.extend(pool.map(lambda item: scene.stored_node(item + 1, nodes[0]), items))
        settle(lambda: all(ask(each, "overlay")["healthy"] for each in nodes), "the overlay has not become healthy")

    return grow


# With the usual size. Ten times as much is within the default limits of 96 peers, 1,000 topics and
# 2,048 connections.
SERVICES: dict[str, tuple[Callable[[Scene], Grow], int]] = {
    "peers": (peers, 9),
    "topics": (topics, 99),
    "broadcasts": (broadcasts, 2_000),
    "blocks": (partial(files, "blocks"), 1_000),
    "chunks": (partial(files, "chunks"), 1_000),
    "elements": (elements, 5_000),
    "actors": (actors, 10_000),
    "overlay": (overlay, 8),
    "entries": (lambda scene: open_room(scene)[1], 10_000),
    "readers": (readers, 1_000),
    "flows": (flows, 10_000),
    "actor_flows": (partial(flows, key="one"), 99),
    "connections": (connections, 200),
}


def measure(troupe: Path, start: Callable[[Scene], Grow], usual: int) -> list[Figures]:
    with tempfile.TemporaryDirectory() as work, ExitStack() as stack:
        scene = Scene(troupe, Path(work), stack, [])
        grow = start(scene)
        grow(range(1))  # the first item pays for what all share, so it does not count
        seconds_before, bytes_before = scene.cost()
        sizes = []
        for reached, size in ((0, usual), (usual, FACTOR * usual)):
            grow(range(reached + 1, size + 1))
            seconds, memory = scene.cost()
            cpu_us = 1e6 * (seconds - seconds_before) / size
            sizes.append({"items": size, "cpu_us": round(cpu_us, 1), "bytes": (memory - bytes_before) // size})
        return sizes


def ratio(usual: float, tenfold: float) -> float | None:
    return round(tenfold / usual, 2) if min(usual, tenfold) > 0 else None


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--only", nargs="+", choices=SERVICES, default=list(SERVICES), help="these services only")
    parser.add_argument("--percent", type=int, default=100, choices=range(1, 101), metavar="1..100", help="of the size")
    parser.add_argument("--json", action="store_true", help="print a line of JSON for each service")
    options = parser.parse_args()
    if not (options.troupe.is_file() and os.access(options.troupe, os.X_OK)):
        parser.error(f"{options.troupe} is no program")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most := resource.getrlimit(resource.RLIMIT_NOFILE)[1], most))
    columns = "{:<11}{:>7}{:>9} |{:>9}{:>9}{:>7} |{:>11}{:>11}{:>7}"
    if not options.json:
        print(columns.format("service", "items", "tenfold", "CPU us", "tenfold", "ratio", "bytes", "tenfold", "ratio"))
    for name in options.only:
        start, size = SERVICES[name]
        usual, tenfold = measure(options.troupe.resolve(), start, max(size * options.percent // 100, 1))
        ratios = {key: ratio(usual[key], tenfold[key]) for key in ("cpu_us", "bytes")}
        cells = [cell for key in ratios for cell in (f"{usual[key]:,.0f}", f"{tenfold[key]:,.0f}", ratios[key] or "-")]
        line = columns.format(name, f"{usual['items']:,}", f"{tenfold['items']:,}", *cells)
        report = {"service": name, "usual": usual, "tenfold": tenfold, "ratios": ratios}
        print(json.dumps(report) if options.json else line, flush=True)


if __name__ == "__main__":
    main()
