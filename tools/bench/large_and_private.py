#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compares large folders with small ones, and private files with public ones (docs/reference/benchmarks.md)."""

import argparse
import http.client
import json
import os
import random
import statistics
import tempfile
import time
from pathlib import Path

from folders import Figures, Node, node, transfer

STORES = {"blocks": [], "overlay": ["--overlay", "--copies", "0"]}
SMALL_FILES = 100
REQUESTS = 500


def put_folder(on: Node, files: int, store: str, tag: str = "p") -> str:
    lines = (f"file 12 - {number:07}.html\n<{tag}>{number:08}\n" for number in range(files))
    connection = http.client.HTTPConnection(on.api)
    connection.request("POST", f"/api/v1/files?overlay={json.dumps(store == 'overlay')}", "".join(lines) + "end\n")
    return str(json.load(connection.getresponse())["address"])


def page_ms(on: Node, address: str, files: int) -> float:
    connection = http.client.HTTPConnection(on.api)
    taken_s = []
    for number in random.choices(range(files), k=REQUESTS):
        start = time.monotonic()
        connection.request("GET", f"/api/v1/files/{address}/{number:07}.html")
        assert connection.getresponse().read() == b"<p>%08d\n" % number
        taken_s.append(time.monotonic() - start)
    return 1000 * statistics.median(taken_s)


def ls_and_rm(on: Node, store: str) -> Figures:
    other = put_folder(on, 3, store, "b")
    return {"ls_ms": 1000 * on.run("ls")[1], "rm_ms": 1000 * on.run("rm", other)[1]}


def beside_folder(troupe: Path, files: int, store: str) -> Figures:
    """One page of a folder with so many files, and `ls` and `rm` of another, tiny folder, also after `unpin`."""
    with tempfile.TemporaryDirectory() as work, node(troupe, Path(work, "data")) as holder:
        address = put_folder(holder, files, store)
        figures = {"page_ms": page_ms(holder, address, files)} | ls_and_rm(holder, store)
        if store == "blocks":
            holder.run("unpin", address)
            figures["first_cached_ls_ms"] = 1000 * holder.run("ls")[1]
            figures |= {f"cached_{name}": ms for name, ms in ls_and_rm(holder, store).items()}
        return figures


def medians(runs: list[Figures]) -> Figures:
    return {name: round(statistics.median(run[name] for run in runs), 3) for name in runs[0]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--files", type=int, default=100_000)
    parser.add_argument("--mb", type=int, default=256)
    parser.add_argument("--samples", type=int, default=5)
    options = parser.parse_args()
    with tempfile.NamedTemporaryFile() as source:
        source.write(os.urandom(options.mb << 20))
        source.flush()
        for store, flags in STORES.items():
            runs: dict[str, list[Figures]] = {"small": [], "large": [], "public": [], "private": []}
            for _ in range(options.samples):
                runs["small"].append(beside_folder(options.troupe, SMALL_FILES, store))
                runs["large"].append(beside_folder(options.troupe, options.files, store))
                runs["public"].append(transfer(options.troupe, Path(source.name), flags))
                runs["private"].append(transfer(options.troupe, Path(source.name), [*flags, "--private"]))
            print(json.dumps({"store": store} | {name: medians(some) for name, some in runs.items()}), flush=True)


if __name__ == "__main__":
    main()
