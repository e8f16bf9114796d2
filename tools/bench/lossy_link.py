#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""lossy_link.py TROUPE GO_PEER [RUNS]: one stream of QUIC over a link with 40 ms round trip and 1% loss.

The two ends run in network namespaces of their own. This program carries their packets from one TUN device to the
other, so it needs root, but no netem in the kernel. It prints the MB/s of troupe and of go-libp2p, as JSON."""

from __future__ import annotations

import fcntl
import json
import os
import random
import select
import statistics
import struct
import subprocess
import sys
import threading
import time
from collections import deque
from contextlib import ExitStack

DELAY_S = 0.020
LOSS = 0.01  # in each direction
MEGABYTES = 8
LISTENER, DIALLER = "10.8.0.1", "10.8.0.2"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def add_end(address: str, at_the_end: ExitStack) -> tuple[int, list[str]]:
    """Returns its device, and what has to stand before a command so that it runs there."""
    hold = ["unshare", "--net", "sh", "-c", "echo; exec cat"]
    holder = at_the_end.enter_context(subprocess.Popen(hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    assert holder.stdout and holder.stdout.readline()
    name = f"lossy{holder.pid}"
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", name, "netns", str(holder.pid)], check=True)
    inside = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
    commands = f"addr add {address}/24 dev {name}\nlink set {name} up\nlink set lo up\n"
    subprocess.run([*inside, "ip", "-batch", "-"], input=commands, text=True, check=True)
    return device, inside


def carry(source: int, target: int, is_over: threading.Event) -> None:
    under_way: deque[tuple[float, bytes]] = deque()
    while not is_over.is_set():
        wait = max(under_way[0][0] - time.monotonic(), 0) if under_way else DELAY_S
        if select.select([source], [], [], wait)[0]:
            packet = os.read(source, 2000)
            if random.random() >= LOSS:
                under_way.append((time.monotonic() + DELAY_S, packet))
        while under_way and under_way[0][0] <= time.monotonic():
            os.write(target, under_way.popleft()[1])


def rate(listen: list[str], dial: list[str]) -> float:
    """ADDRESS in `dial` stands for what the listener prints."""
    with subprocess.Popen(listen, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as listener:
        assert listener.stdout
        address = listener.stdout.readline().strip()
        figures = subprocess.check_output([address if word == "ADDRESS" else word for word in dial], timeout=600)
    return float(json.loads(figures)["stream_mb_s"])


def main(troupe: str, go_peer: str, runs: str = "5") -> None:
    os.environ["PATH"] += ":/usr/sbin"
    ours = ["bench", "link", "--transport", "quic", "--only", "stream", "--samples", "1", "--json"]
    ours += ["--mb", str(MEGABYTES)]
    rates: dict[str, list[float]] = {"troupe": [], "go": []}
    with ExitStack() as at_the_end:
        (one, listening), (other, dialling) = (add_end(address, at_the_end) for address in (LISTENER, DIALLER))
        is_over = threading.Event()
        for direction in ((one, other), (other, one)):
            carrier = threading.Thread(target=carry, args=(*direction, is_over), daemon=True)
            carrier.start()
            at_the_end.callback(carrier.join)  # before the devices go away with their namespaces
        at_the_end.callback(is_over.set)
        for run in range(int(runs)):
            print(f"run {run + 1} of {runs}", file=sys.stderr)
            listen = [*listening, troupe, "bench", "link-listener", "--transport", "quic", "--host", LISTENER]
            rates["troupe"].append(rate(listen, [*dialling, troupe, *ours, "--listener", "ADDRESS"]))
            go = ["env", "PEER_TRANSPORT=quic"]
            listen = [*listening, *go, f"PEER_HOST={LISTENER}", go_peer, "bench-listen"]
            dial = [*dialling, *go, f"PEER_HOST={DIALLER}", go_peer, "bench-stream", "ADDRESS", str(MEGABYTES)]
            rates["go"].append(rate(listen, dial))
    print(json.dumps({name: {"stream_mb_s": statistics.median(each), "samples": each} for name, each in rates.items()}))


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
