#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times insured files against others, challenges, and `troupe verify` (docs/reference/benchmarks.md)."""

import argparse
import contextlib
import http.client
import json
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from folders import Figures, Node, timed

PATIENCE_S = 600
QUIET_S = 3  # without a new leaf or receipt: the handovers are over
VERIFY_RUNS = 50  # for each sample, as a hop takes much less than the start of a process
INSURE = "--insure=1d"


@dataclass
class Key:
    file: Path
    peer: str


def ask(node: Node, path: str) -> Any:
    with contextlib.closing(http.client.HTTPConnection(node.api, timeout=PATIENCE_S)) as connection:
        connection.request("GET", f"/api/v1/{path}")
        return json.load(connection.getresponse())


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("the nodes have not finished")
        time.sleep(0.01)


@contextlib.contextmanager
def insurers(troupe: Path, keys: list[Key], work: Path) -> Iterator[list[Node]]:
    """Nodes that are all connected, with their data in work/0, work/1, and so on."""
    work.mkdir(exist_ok=True)
    with contextlib.ExitStack() as stack:
        nodes: list[Node] = []
        listed = os.environ | {"TROUPE_CHUNKS_INSURERS": ",".join(key.peer for key in keys)}
        for number, key in enumerate(keys):
            flags = [f"--data={work}/{number}", "--type=none", "--no-repl", "--log=off", "--api=127.0.0.1:0"]
            flags += [f"--peer={peer.address}" for peer in nodes]
            # An insurer notes its data directory beside its key, and then refuses an empty one. So each run has a copy.
            settings = listed | {"TROUPE_NODE_KEY": shutil.copy(key.file, f"{work}/{number}.key")}
            process = subprocess.Popen([troupe, "node", *flags], stdout=subprocess.PIPE, env=settings)
            stack.enter_context(process)
            stack.callback(process.terminate)
            assert process.stdout
            output = ""
            while "[API]" not in output and process.poll() is None:
                output += process.stdout.readline().decode()
            address, api = re.findall(r"/ip4/\S+", output)[0], re.findall(r"http://(\S+)", output)[0]
            nodes.append(Node(troupe, process.pid, address, api))
            wait_until(lambda: ask(nodes[-1], "overlay")["connected"] == len(nodes) - 1)
        time.sleep(len(nodes) > 1)  # until their streams are open
        yield nodes


def spread_keys(troupe: Path, work: Path, bits: int) -> list[Key]:
    """One for each value of the first bits of an address, in that order. So all runs hand over the same share."""
    keys: dict[int, Key] = {}
    while len(keys) < 1 << bits:
        file = Path(tempfile.mkdtemp(dir=work), "key")
        key = Key(file, json.loads(timed(troupe, "keygen", file, "--json")[0])["peer"])
        with insurers(troupe, [key], file.parent) as [node]:
            keys[int(ask(node, "overlay")["overlay"][:2], 16) >> (8 - bits)] = key
    return [keys[prefix] for prefix in sorted(keys)]


def settle(nodes: list[Node]) -> int:
    """Waits for all receipts, and returns how many chunks the first node still answers for."""
    before = None
    while (now := [ask(node, "insurance") for node in nodes]) != before:
        before = now
        time.sleep(QUIET_S)
    if not now[0]["receipts"] or sum(each["held"] for each in now) != now[0]["leaves"]:
        raise RuntimeError(f"the handovers have stalled: {now}")
    return int(now[0]["held"])


def disk_bytes(troupe: Path, first: Key, work: Path) -> int:
    """Of the log and the index, without the ballast."""
    with insurers(troupe, [first], work):  # a start completes the index
        pass
    return sum(file.stat().st_size for file in work.glob("0/chunks/*/[!.]*"))


def transfer(troupe: Path, pair: list[Key], source: Path, kept: int | None) -> Figures:
    """`kept`: the chunks for which the first node gets no receipt. None: the file is not insured."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
        work = Path(folder)
        first, second = running.enter_context(insurers(troupe, pair, work))
        os.sync()
        start = time.monotonic()
        policy = first.run("put", source, "--overlay", "--copies=1", *([] if kept is None else [INSURE]))[0]
        wait_until(lambda: ask(first, "insurance")["held"] == (kept or 0))
        seconds, mib = time.monotonic() - start, source.stat().st_size / (1 << 20)
        figures = {"mib_per_s": mib / seconds, "chunks": ask(first, "chunks")["chunks"]}
        if kept is not None:
            figures["handed_share"] = 1 - kept / figures["chunks"]
            (work / "policy").write_text(policy)
            for name, flags in (("challenge", []), ("follow", ["--follow"])):
                told, seconds = second.run("challenge", work / "policy", "--json", *flags)
                figures[f"{name}_chunks_per_s"] = json.loads(told)["held"] / seconds
        running.close()
        return figures | {"disk_bytes_per_chunk": disk_bytes(troupe, pair[0], work) / figures["chunks"]}


def write_verdicts(troupe: Path, keys: list[Key], work: Path) -> dict[Path, int]:
    """One in which the first node delivers, and one with a chain to each node. Returns the hops in each."""
    (work / "small").write_bytes(os.urandom(128 * 4096))  # one parent for all chunks
    hops = {}
    with insurers(troupe, keys, work / "chain") as nodes:
        (work / "policy").write_text(nodes[0].run("put", work / "small", "--overlay", INSURE)[0])
        settle(nodes)
        for verdict, flags in ((work / "short", []), (work / "long", ["--follow"])):
            told = json.loads(nodes[0].run("challenge", work / "policy", "--json", "-o", verdict, *flags)[0])
            hops[verdict] = sum(len(finding["chain"]) for finding in told["findings"])
    return hops


def verify(troupe: Path, hops: dict[Path, int]) -> Figures:
    """The difference leaves out the start of the process. It includes hashing the two chunks of each chain."""
    times = [[timed(troupe, "verify", verdict)[1] for verdict in hops] for _ in range(VERIFY_RUNS)]
    few, many = hops.values()
    return {
        "hops": many,
        "process_with_one_hop_ms": 1e3 * statistics.median(short for short, _ in times),
        "us_per_hop": 1e6 * statistics.median(long - short for short, long in times) / (many - few),
    }


def sample(troupe: Path, pair: list[Key], source: Path, kept: int, hops: dict[Path, int]) -> dict[str, Figures]:
    plain, insured = transfer(troupe, pair, source, None), transfer(troupe, pair, source, kept)
    insured["share_of_plain_rate"] = insured["mib_per_s"] / plain["mib_per_s"]
    insured["more_bytes_per_chunk"] = insured["disk_bytes_per_chunk"] - plain["disk_bytes_per_chunk"]
    return {"plain": plain, "insured": insured, "verify": verify(troupe, hops)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--mb", type=int, default=128, help="MiB of the file")
    parser.add_argument("--bits", type=int, default=3, choices=range(1, 5), help="2^BITS nodes make the verdict")
    parser.add_argument("--samples", type=int, default=5)
    options = parser.parse_args()
    if min(options.mb, options.samples) < 1:
        parser.error("--mb and --samples must be at least 1")
    troupe = options.troupe.resolve()
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        keys = spread_keys(troupe, work, options.bits)
        hops = write_verdicts(troupe, keys, work)
        pair, source = [keys[0], keys[-1]], work / "large"
        source.write_bytes(os.urandom(options.mb << 20))
        with insurers(troupe, pair, work / "trial") as nodes:  # it tells the timed runs which receipt is the last
            nodes[0].run("put", source, "--overlay", "--copies=1", INSURE)
            kept = settle(nodes)
        samples = [sample(troupe, pair, source, kept, hops) for _ in range(options.samples)]
    for run, figures in samples[0].items():
        medians = {key: round(statistics.median(each[run][key] for each in samples), 3) for key in figures}
        print(json.dumps({"run": run, **medians}))


if __name__ == "__main__":
    main()
