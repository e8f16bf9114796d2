#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures one stream through a relay without limits, and the memory that a reservation costs the relay.

The dialler, the relay and the listener are three processes on loopback, with TCP, TLS and yamux. Those of troupe and
those of go-libp2p take turns. The figures are printed as JSON."""

from __future__ import annotations

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def started(*words: str) -> Iterator[subprocess.Popen[str]]:
    """Each of these programs ends with its input."""
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        yield process


def printed(process: subprocess.Popen[str], pattern: str = r"/ip4/\S+") -> str:
    for line in process.stdout or ():
        if found := re.search(pattern, line):
            return found[0]
    sys.exit(f"{process.args!r} has ended too early")


def relay_command(troupe: str) -> list[str]:
    limits = ("RELAY_RESERVATIONS", "RELAY_RESERVATIONS_PER_HOST", "PEERS_CONNECTIONS_HIGH", "TRANSPORT_HOST_BURST")
    flags = ("--relay", "--type", "none", "--api", "127.0.0.1:0", "--log", "warn")
    return ["env", *(f"TROUPE_{name}=1000" for name in limits), troupe, "node", *flags]


def rate_of(*words: str) -> float:
    return float(json.loads(subprocess.check_output(words, timeout=600))["stream_mb_s"])


def troupe_rate(troupe: str, megabytes: int) -> float:
    with started(*relay_command(troupe)) as relay:
        address, api = printed(relay), printed(relay, r"http://[\d.:]+")
        with started(troupe, "bench", "link-listener", "--relay", address) as listener:
            flags = ("--only", "stream", "--samples", "1", "--json", "--mb", str(megabytes))
            rate = rate_of(troupe, "bench", "link", *flags, "--listener", printed(listener))
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{api}/metrics") as page:
            [relayed] = re.findall(r"\ntroupe_relay_bytes_total (\S+)", page.read().decode())
    if float(relayed) < megabytes * 1e6:
        sys.exit("the stream has not passed through the relay")
    return rate


def go_rate(go_peer: str, megabytes: int) -> float:
    with (
        started("env", "PEER_RELAY=serve", go_peer, "bench-listen") as relay,
        started("env", f"PEER_RELAY={printed(relay)}", go_peer, "bench-listen") as listener,
    ):
        return rate_of("env", "PEER_RELAY=dial", go_peer, "bench-stream", printed(listener), str(megabytes))


def heap_bytes(process: subprocess.Popen[str]) -> int:
    time.sleep(1)  # so that identify is done
    [kibibytes] = re.findall(r"Anonymous: +(\d+)", Path(f"/proc/{process.pid}/smaps_rollup").read_text())
    return int(kibibytes) * 1024


def reservation_bytes(troupe: str, go_peer: str, count: int) -> dict[str, int]:
    with started(*relay_command(troupe)) as relay:
        address, empty = printed(relay), heap_bytes(relay)
        with started(go_peer, "bench-reserve", address, str(count)) as clients:
            printed(clients, "connected")
            connected = heap_bytes(relay)
            print(file=clients.stdin)
            printed(clients, "reserved")
            reserved = heap_bytes(relay)
    return {"alone": (reserved - connected) // count, "with_connection": (reserved - empty) // count}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=os.path.abspath)
    parser.add_argument("go_peer", type=os.path.abspath, help="the program that tests/interop/prepare builds")
    parser.add_argument("--samples", type=int, default=7)
    parser.add_argument("--mb", type=int, default=512, help="megabytes in each stream")
    parser.add_argument("--reservations", type=int, default=500, help="at most 800")
    given = parser.parse_args()
    ours, theirs = [], []
    for sample in range(given.samples):
        print(f"sample {sample + 1} of {given.samples}", file=sys.stderr)
        ours.append(troupe_rate(given.troupe, given.mb))
        theirs.append(go_rate(given.go_peer, given.mb))
    figures = {
        "troupe_mb_s": ours,
        "go_mb_s": theirs,
        "ratio": statistics.median(ours) / statistics.median(theirs),
        "reservation_bytes": reservation_bytes(given.troupe, given.go_peer, given.reservations),
    }
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
