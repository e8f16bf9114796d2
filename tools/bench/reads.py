#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times small reads beside a large put, and the way of an update to its follower (docs/reference/benchmarks.md)."""

import argparse
import http.client
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from folders import Figures, Node, node

SMALL_FILES = 50
PAUSE_S = 0.002


def read_ms(on: Node, files: dict[str, bytes], goes_on: Callable[[int], bool]) -> list[float]:
    """Reads the files in turn, while `goes_on` says so for the number of reads."""
    connection, paths = http.client.HTTPConnection(on.api), list(files)
    times: list[float] = []
    while goes_on(len(times)):
        path = paths[len(times) % len(paths)]
        start = time.monotonic()
        connection.request("GET", path)
        content = connection.getresponse().read()
        times.append(1000 * (time.monotonic() - start))
        if content != files[path]:
            raise SystemExit(f"{path} has the wrong content")
        time.sleep(PAUSE_S)
    return times


def beside_put(troupe: Path, large: Path, store: str) -> Figures:
    flags = ["--overlay", "--copies=0"] if store == "chunks" else []
    with tempfile.TemporaryDirectory() as work, node(troupe, Path(work, "data")) as on:
        files: dict[str, bytes] = {}
        for _ in range(SMALL_FILES):
            small = Path(work, "small")
            small.write_bytes(os.urandom(4096))
            files[f"/api/v1/{store}/{on.run('put', small, *flags)[0]}"] = small.read_bytes()
        os.sync()
        idle = read_ms(on, files, lambda count: count < 500)
        start = time.monotonic()
        with subprocess.Popen([troupe, "put", large, "--api", on.api, *flags], stdout=subprocess.DEVNULL) as put:
            busy = read_ms(on, files, lambda _: put.poll() is None)
        if put.returncode != 0:
            raise SystemExit("the put has failed")
        return {
            "idle_ms": statistics.median(idle),
            "busy_ms": statistics.median(busy),
            "ratio": statistics.median(busy) / statistics.median(idle),
            "busy_p99_ms": statistics.quantiles(busy, n=100)[-1],
            "put_s": time.monotonic() - start,
        }


def to_follower(troupe: Path) -> Figures:
    """The time runs from the owner's request, and so includes the sync of the update."""
    with (
        tempfile.TemporaryDirectory() as work,
        node(troupe, Path(work, "owner")) as owner,
        node(troupe, Path(work, "follower"), owner) as follower,
    ):
        writer, reader = http.client.HTTPConnection(owner.api), http.client.HTTPConnection(follower.api)

        def publish() -> str:
            writer.request("POST", "/api/v1/feeds?topic=news", b"text")
            return str(json.load(writer.getresponse())["id"])

        reader.request("GET", f"/api/v1/feeds/{publish()}/follow")
        updates = filter(bytes.strip, reader.getresponse())
        next(updates)
        times = []
        for _ in range(30):
            time.sleep(0.1)
            start = time.monotonic()
            publish()
            next(updates)
            times.append(1000 * (time.monotonic() - start))
        return {"median_ms": statistics.median(times), "max_ms": max(times)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--mb", type=int, default=1024, help="MiB of the large file")
    parser.add_argument("--samples", type=int, default=3)
    options = parser.parse_args()
    figures = {"follower": [to_follower(options.troupe)]}
    with tempfile.NamedTemporaryFile() as large:
        for _ in range(options.mb):
            large.write(os.urandom(1 << 20))
        large.flush()
        for store in ("blocks", "chunks"):
            figures[store] = [beside_put(options.troupe, Path(large.name), store) for _ in range(options.samples)]
    medians = {
        part: {name: round(statistics.median(run[name] for run in runs), 2) for name in runs[0]}
        for part, runs in figures.items()
    }
    print(json.dumps(medians))


if __name__ == "__main__":
    main()
