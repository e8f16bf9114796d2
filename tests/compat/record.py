#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Records what a release stores and offers in releases/COMMIT (docs/reference/compatibility.md).

record.py TROUPE COMMIT, where TROUPE is the program that was built from that commit. The examples of durable actors
must lie beside it.
"""

from __future__ import annotations

import hashlib
import json
import random
import re
import shutil
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import durable_data
import published_data
import surface
from archives import pack
from programs import REPOSITORY, Node, cluster, eventually, expect, join, run, set_text

# For each data type besides the set: commands that change it, and the one that prints it.
TYPES = {
    "register": (["set red", "set green", "set blue"], "get"),
    "at2": (["open 100", "transfer me 5", "transfer me 7"], "balance"),
    "tree": (["move 1 0 top", "move 2 1 middle", "move 3 2 leaf"], "show"),
}
SETTLE_S = 3  # after which a checkpoint is stored, and the lists of the API are full


def checkpoint_every(deliveries: int, work: Path) -> Path:
    """A settings file with which a few operations leave both a checkpoint and a log behind it."""
    file = work / "checkpoints.toml"
    file.write_text(f"[agreement]\ncheckpoint_every = {deliveries}\ncheckpoint_interval_s = 3600\n")
    return file


def record_group(troupe: Path, work: Path) -> dict[str, Any]:
    """Two members. One is killed, and the other one stops in order."""
    settings = checkpoint_every(16, work)
    content = random.Random(1).randbytes(70_001)
    with Node(troupe, work / "a", "--config", settings) as first:
        with Node(troupe, work / "b", "--config", settings, "--peer", first.address) as second:
            first.ask("trust me")
            join(first, second, first, 2)
            first.ask(*(f"add {number}" for number in range(20)))
            second.wait_until(f"read {set_text(list(range(20)))}")
            second.ask("remove 0", "add 20", "add 21")
            numbers = list(range(1, 22))
            for node in (first, second):
                node.wait_until(f"read {set_text(numbers)}")
            files = dict.fromkeys(first.put_files(content), hashlib.sha256(content).hexdigest())
            time.sleep(SETTLE_S)
            second.stop()
    return {"ids": [first.id, second.id], "numbers": numbers, "files": files}


def record_approved(troupe: Path, work: Path) -> dict[str, Any]:
    """Three members under the rule `approved`. One has asked that the last one leaves, which takes two."""
    flags = ("--group-changes", "approved")
    with ExitStack() as stack:
        nodes = [stack.enter_context(Node(troupe, work / "approved0", *flags))]
        for number in (1, 2):
            node = Node(troupe, work / f"approved{number}", *flags, "--peer", nodes[0].address)
            nodes.append(stack.enter_context(node))
        for node in nodes:
            node.wait_until("peers 3")
            node.ask(*(f"trust {founder.id}" for founder in nodes))
        nodes[0].ask("add 5", f"leave {nodes[2].id}")
        for node in nodes:
            node.wait_until("read {5}")
        time.sleep(SETTLE_S)
        return {"ids": [node.id for node in nodes], "numbers": [5]}


def record_type(troupe: Path, work: Path, name: str) -> dict[str, str]:
    commands, question = TYPES[name]
    flags = ["--type", name, *(["--opening-balance", "100"] if name == "at2" else [])]
    with Node(troupe, work / name, *flags, "--config", checkpoint_every(2, work)) as node:
        node.ask("trust me")
        expect(node.ask(*commands), "")
        time.sleep(SETTLE_S)
        return {"question": question, "answer": node.ask(question)}


def record_cluster(troupe: Path, folder: Path) -> dict[str, Any]:
    run(troupe, "cluster", "init", "--folder", folder, "--nodes", "2")
    with cluster(troupe, folder) as command:
        command("call", "node-1", "trust", "me")
        command("call", "node-1", "add", "3")
        eventually(lambda: expect(command("call", "node-1", "read"), "{3}"))
        status = command("status", "--json")
    return {
        "ids": sorted(set(re.findall(r"/p2p/(\w+)", status))),
        "numbers": [3],
        "fields": sorted(set(surface.fields(json.loads(status), ""))),
    }


def record_stored(troupe: Path, release: Path, work: Path) -> None:
    recorded = {
        "group": record_group(troupe, work),
        "approved": record_approved(troupe, work),
        "types": {name: record_type(troupe, work, name) for name in TYPES},
        "cluster": record_cluster(troupe, work / "cluster"),
    }
    (release / "stored.json").write_text(json.dumps(recorded, indent=1) + "\n")
    (work / "checkpoints.toml").unlink()
    pack(work, release / "stored.tar.gz")


def record_sources(release: Path, sources: Path) -> None:
    shutil.copytree(sources / "tools/lab/scenarios", release / "scenarios", ignore=shutil.ignore_patterns("long"))
    shutil.copytree(sources / "examples", release / "examples", ignore=shutil.ignore_patterns("*.md"))


def write_names(file: Path, names: set[str]) -> None:
    file.write_text("".join(f"{name}\n" for name in sorted(names)))


def record_surface(troupe: Path, release: Path, work: Path) -> None:
    """The durable surface has what a bank offers beyond `troupe`."""
    with surface.busy_node(troupe, work) as node:
        time.sleep(SETTLE_S)
        names = surface.running_node(node, surface.documented_paths(node))
    names |= {*surface.flags(troupe), *surface.command_line(troupe, work)}
    write_names(release / "surface.txt", names)
    (release / "settings.toml").write_text(run(troupe, "config", "show"))
    bank = troupe.with_name("bank")
    with Node(bank, work / "bank") as node, durable_data.new_cluster(bank, work / "cluster") as worker:
        paths = surface.documented_paths(node) | surface.documented_paths(worker)
        surface.running_bank(bank, node, paths)  # its calls fill the lists and metrics
        time.sleep(SETTLE_S)
        durable = surface.running_bank(bank, node, paths) | surface.running_worker(worker, paths)
    write_names(release / "durable_surface.txt", durable - names)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    troupe, commit = Path(sys.argv[1]).resolve(), sys.argv[2]
    target = Path(__file__).resolve().parent / "releases" / commit
    if target.exists():
        sys.exit(f"{target} exists: a release is recorded once")
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        with Node(troupe, work / "probe") as node:
            expect(node.json("/statusz")["revision"], commit)
        release, sources = work / "release", work / "sources"
        release.mkdir()
        sources.mkdir()
        run("git", "-C", REPOSITORY, "archive", "--output", work / "sources.tar", commit)
        run("tar", "-xf", work / "sources.tar", "-C", sources)
        record_sources(release, sources)
        for part in (record_stored, published_data.record, durable_data.record, record_surface):
            with tempfile.TemporaryDirectory() as own:
                part(troupe, release, Path(own))
        shutil.copytree(release, target)


if __name__ == "__main__":
    main()
