#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times folders against one file of their size, and files with and without parity (docs/reference/benchmarks.md)."""

import argparse
import contextlib
import json
import mmap
import os
import random
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path

FILE_SIZE = 4096
LOST_SHARE = 0.1
Figures = dict[str, float]


@dataclass
class Node:
    troupe: Path
    pid: int
    address: str
    api: str

    def run(self, *words: str | Path) -> tuple[str, float]:
        return timed(self.troupe, *words, "--api", self.api)

    def peak_mib(self) -> float:
        return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.pid}/status").read_text())[0]) / 1024


def timed(*words: str | Path) -> tuple[str, float]:
    start = time.monotonic()
    output = subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout
    return output.strip(), time.monotonic() - start


@contextlib.contextmanager
def node(troupe: Path, data: Path, *peers: Node, price: int = 0) -> Iterator[Node]:
    """It does not synchronise, so all that it reads has to come over the network."""
    flags = ["--type=none", "--no-repl", "--log=off", "--api=127.0.0.1:0"]
    flags += [f"--peer={peer.address}" for peer in peers]
    settings = os.environ | {"TROUPE_CHUNKS_SYNC": "false"}
    if price:
        settings |= {"TROUPE_BLOCKS_PRICE": str(price), "TROUPE_BLOCKS_CREDIT": str(1 << 60)}
        settings["TROUPE_BLOCKS_STRANGERS"] = "1"
    with subprocess.Popen([troupe, "node", "--data", data, *flags], stdout=subprocess.PIPE, env=settings) as process:
        try:
            assert process.stdout
            output = ""
            while "[API]" not in output and process.poll() is None:
                output += process.stdout.readline().decode()
            time.sleep(len(peers))  # until they are connected
            yield Node(troupe, process.pid, re.findall(r"/ip4/\S+", output)[0], re.findall(r"http://(\S+)", output)[0])
        finally:
            process.terminate()


def lose_chunks(troupe: Path, data: Path) -> float:
    """Damages chunks on the disk, and lets the node drop them. Returns their share."""
    spans = re.compile(rb"\x00\x10\x00{6}|\x00\x00\x06\x00{4}\x20")  # of data or parity, and of a full group
    with node(troupe, data):  # it completes the index; damage behind that would pass for an interrupted write
        pass
    stored = 0
    for segment in (data / "chunks/log").glob("*[0-9]*"):
        with segment.open("r+b") as file, mmap.mmap(file.fileno(), 0) as content:
            for end in [found.end() for found in spans.finditer(content)]:
                stored += 1
                content[end + 100] ^= random.random() < LOST_SHARE
    with node(troupe, data) as holder:
        told = subprocess.run([troupe, "check", "--json", "--api", holder.api], stdout=subprocess.PIPE, check=False)
    counts = json.loads(told.stdout)["overlay"]
    return float(1 - (counts["checked"] - counts["damaged"]) / stored)


def transfer(troupe: Path, source: Path, flags: list[str], *, loses: bool = False) -> Figures:
    """Puts the source on a new node, and gets it through another one."""
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        figures: Figures = {}
        os.sync()
        with node(troupe, work / "holder") as holder:
            address, figures["put_s"] = holder.run("put", source, *flags)
            figures["put_node_mib"] = holder.peak_mib()
        if loses:
            figures["lost_share"] = lose_chunks(troupe, work / "holder")
        os.sync()
        with node(troupe, work / "holder") as holder, node(troupe, work / "reader", holder) as reader:
            figures["get_s"] = reader.run("get", address, "-o", work / "copy")[1]
            figures["get_node_mib"] = reader.peak_mib()
        timed("diff", "-r", source, work / "copy")
        return figures


def copy(source: Path) -> Figures:
    with tempfile.TemporaryDirectory() as target:
        os.sync()
        return {"cp_sync_s": timed("cp", "-r", source, target)[1] + timed("sync")[1]}


def folder_runs(troupe: Path, work: Path, files: int) -> dict[str, Callable[[], Figures]]:
    for number in range(files):
        path = work / f"folder/{number // 1000}/{number}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(os.urandom(FILE_SIZE))
    (work / "file").write_bytes(os.urandom(files * FILE_SIZE))
    runs: dict[str, Callable[[], Figures]] = {"copy": partial(copy, work / "folder")}
    for source in ("file", "folder"):
        runs[f"blocks {source}"] = partial(transfer, troupe, work / source, [])
        runs[f"overlay {source}"] = partial(transfer, troupe, work / source, ["--overlay", "--copies=0"])
    return runs


def parity_runs(troupe: Path, work: Path, mib: int) -> dict[str, Callable[[], Figures]]:
    (work / "large").write_bytes(os.urandom(mib << 20))
    plain = ["--overlay", "--copies=0"]
    return {
        "plain": partial(transfer, troupe, work / "large", plain),
        "parity": partial(transfer, troupe, work / "large", [*plain, "--parity"]),
        "parity with loss": partial(transfer, troupe, work / "large", [*plain, "--parity"], loses=True),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--files", type=int, default=10_000, help="of 4 KiB; 0: no folders")
    parser.add_argument("--mb", type=int, default=128, help="MiB of the file with parity; 0: none")
    parser.add_argument("--samples", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        runs = folder_runs(options.troupe, Path(work), options.files) if options.files else {}
        runs |= parity_runs(options.troupe, Path(work), options.mb) if options.mb else {}
        samples = [{name: run() for name, run in runs.items()} for _ in range(options.samples)]
    for name, figures in samples[0].items():
        medians = {key: round(statistics.median(sample[name][key] for sample in samples), 3) for key in figures}
        print(json.dumps({"run": name, **medians}))


if __name__ == "__main__":
    main()
