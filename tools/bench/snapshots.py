#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times snapshots of real processes, and what they cost a network under full load (docs/reference/benchmarks.md)."""

from __future__ import annotations

import argparse
import http.client
import json
import os
import random
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

PATIENCE_S = 120
PAUSE_S = 0.05  # between two timed snapshots, so that the rate limit does not count
BURST = 500  # messages of each node in one round
SETTINGS = {"TROUPE_OVERLAY_DISCOVERY": "false", "TROUPE_PEERS_INTRODUCTIONS": "false"}
Load = Callable[[], int]  # does one round, and returns how much it has moved


def wait_until(holds: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not holds():
        if time.monotonic() > deadline:
            raise SystemExit(failure)
        time.sleep(0.01)


class Member:
    """A node that keeps everything in memory, and looks for no other peers."""

    def __init__(self, troupe: Path, peers: list[Member], stack: ExitStack) -> None:
        log = Path(stack.enter_context(tempfile.TemporaryDirectory()), "log")
        words = [str(troupe), "node", "--log=off", "--api=127.0.0.1:0", "--in-memory"]
        words += [f"--peer={peer.address}" for peer in peers]
        with log.open("w") as output:
            self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=output, env=os.environ | SETTINGS)
        stack.enter_context(self.process)
        stack.callback(self.process.kill)
        wait_until(lambda: "[API]" in log.read_text() or self.process.poll() is not None, "a node has not started")
        if self.process.returncode is not None:
            raise SystemExit(f"{troupe} node has ended with {self.process.returncode}")
        self.address: str = re.findall(r"/ip4/\S+", log.read_text())[0]
        self.api = re.findall(r"http://([\d.:]+)", log.read_text())[0]

    def http(self, method: str, path: str, body: bytes | None = None) -> bytes:
        with closing(http.client.HTTPConnection(self.api, timeout=PATIENCE_S)) as connection:
            connection.request(method, path, body)
            response = connection.getresponse()
            if response.status != http.client.OK:
                raise SystemExit(f"{method} {path}: {response.status} {response.read()!r}")
            return response.read()

    def metric(self, name: str) -> int:
        return int(float(re.findall(rf"\ntroupe_{name} (\S+)", self.http("GET", "/metrics").decode())[0]))

    def wait_for(self, name: str, value: int) -> None:
        wait_until(lambda: self.metric(name) == value, f"troupe_{name} has not become {value}")


def snapshot_ms(nodes: list[Member]) -> float:
    """From the request to the last byte of the answer."""
    start = time.monotonic()
    answer = nodes[0].http("POST", "/api/v1/snapshot")
    seconds = time.monotonic() - start
    taken = json.loads(answer)
    if not taken["consistent"] or len(taken["participants"]) != len(nodes):
        raise SystemExit(f"a snapshot has failed: {taken['why']} {taken['left_out']}")
    return round(1_000 * seconds, 1)


def message_load(nodes: list[Member]) -> Load:
    receivers = [*nodes[1:], nodes[-2]]
    delivered = dict.fromkeys(receivers, 0)

    def send_round() -> int:
        for sender, receiver in zip(nodes, receivers, strict=True):
            assert sender.process.stdin
            sender.process.stdin.write(f"send {receiver.address.rsplit('/', 1)[1]} load\n".encode() * BURST)
            sender.process.stdin.flush()
            delivered[receiver] += BURST
        for receiver, count in delivered.items():
            receiver.wait_for("broadcast_delivered_total", count)
        return BURST * len(nodes)

    return send_round


def download(reader: Member, cid: str) -> int:
    size = len(reader.http("GET", f"/api/v1/blocks/{cid}"))
    reader.http("DELETE", f"/api/v1/blocks/{cid}")
    return size >> 20


def throughput(load: Load, seconds: float) -> tuple[float, float]:
    start, moved = time.monotonic(), 0
    while (elapsed := time.monotonic() - start) < seconds:
        moved += load()
    return round(moved / elapsed, 1), elapsed


def compare(nodes: list[Member], load: Load, options: argparse.Namespace) -> dict[str, object]:
    rates: dict[bool, list[float]] = {False: [], True: []}
    times = []
    watched_s = 0.0
    load()
    with ThreadPoolExecutor(1) as pool:
        for sample in range(options.samples):
            for is_watched in sorted(rates, reverse=sample % 2 == 1):
                running = pool.submit(throughput, load, options.seconds)
                due = time.monotonic() + random.random() / options.rate
                while is_watched and not wait([running], max(due - time.monotonic(), 0)).done:
                    times.append(snapshot_ms(nodes))
                    due += 1 / options.rate
                rate, elapsed = running.result()
                rates[is_watched].append(rate)
                watched_s += elapsed * is_watched
    return {
        "without": rates[False],
        "with": rates[True],
        "share": round(statistics.median(rates[True]) / statistics.median(rates[False]), 3),
        "snapshots_s": round(len(times) / watched_s, 2),
        "snapshot_p50_ms": statistics.median_high(times),
    }


def measure(shape: str, options: argparse.Namespace) -> dict[str, object]:
    with ExitStack() as stack:
        nodes: list[Member] = []
        for _ in range(options.nodes):
            nodes.append(Member(options.troupe, nodes if shape == "mesh" else nodes[-1:], stack))
        for node in nodes:
            in_line = 1 if node in (nodes[0], nodes[-1]) else 2
            node.wait_for("overlay_connected", len(nodes) - 1 if shape == "mesh" else in_line)
        time.sleep(options.seconds)  # until they have subscribed to each other
        times = []
        for _ in range(options.snapshots):
            times.append(snapshot_ms(nodes))
            time.sleep(PAUSE_S)
        idle = {"first_ms": times[0], "p50_ms": statistics.median_high(times), "max_ms": max(times)}
        print(f"{shape}: {idle}; now under load", file=sys.stderr)
        messages = compare(nodes, message_load(nodes), options)
        # Last, as the announcement of a file adds some connections to a line.
        cid = json.loads(nodes[-1].http("POST", "/api/v1/blocks", os.urandom(options.mb << 20)))["cid"]
        return {
            "idle": idle,
            "messages_s": messages,
            "download_mib_s": compare(nodes, partial(download, nodes[-2], cid), options),
        }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--nodes", type=int, default=20, choices=range(2, 65), metavar="2..64")
    parser.add_argument("--shapes", nargs="+", choices=["line", "mesh"], default=["line", "mesh"])
    parser.add_argument("--snapshots", type=int, default=50, help="of the idle network")
    parser.add_argument("--rate", type=float, default=1, help="snapshots a second under load")
    parser.add_argument("--seconds", type=float, default=3, help="of one run, at least")
    parser.add_argument("--samples", type=int, default=5, help="runs with snapshots, and as many without")
    parser.add_argument("--mb", type=int, default=32, help="MiB of the file")
    options = parser.parse_args()
    if min(options.snapshots, options.samples, options.mb, options.rate * options.seconds) < 1 or options.rate < 0:
        parser.error("all numbers must be positive, and a run must be long enough for one snapshot")
    print(json.dumps({shape: measure(shape, options) for shape in options.shapes}))


if __name__ == "__main__":
    main()
