#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks a program against one part of a recorded release (docs/reference/compatibility.md).

check.py stored|published|surface|settings|scenarios TROUPE releases/COMMIT
check.py durable TROUPE releases/COMMIT EXAMPLE PROGRAM
check.py durable_surface BANK releases/COMMIT
check.py example PROGRAM releases/COMMIT/examples/NAME
"""

from __future__ import annotations

import hashlib
import json
import re
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import durable_data
import published_data
import surface
from archives import renew_if_outdated, unpack
from programs import REPOSITORY, Node, cluster, eventually, expect, run, set_text


def check_group(troupe: Path, work: Path, recorded: dict[str, Any]) -> None:
    """Each of the two members has its data without help, and together they still agree."""
    numbers = recorded["numbers"]
    run(troupe, "lab", "audit", work / "a", work / "b")
    with Node(troupe, work / "b") as alone:
        alone.wait_until(f"read {set_text(numbers)}")
    with Node(troupe, work / "a") as first:
        first.wait_until(f"read {set_text(numbers)}")
        for path, digest in recorded["files"].items():
            expect(hashlib.sha256(first.http(path)).hexdigest(), digest)
        with Node(troupe, work / "b", "--peer", first.address) as second:
            expect([first.id, second.id], recorded["ids"])
            for node, number in ((first, 1000), (second, 1001)):
                node.wait_until("peers 2")
                node.ask(f"add {number}")
            for node in (first, second):
                node.wait_until(f"read {set_text([*numbers, 1000, 1001])}")


def check_approved(troupe: Path, work: Path, recorded: dict[str, Any]) -> None:
    """Without a flag, the group still needs two approvals, and has kept the one that was given."""
    with ExitStack() as stack:
        nodes = [stack.enter_context(Node(troupe, work / "approved0"))]
        for number in (1, 2):
            nodes.append(stack.enter_context(Node(troupe, work / f"approved{number}", "--peer", nodes[0].address)))
        expect([node.id for node in nodes], recorded["ids"])
        nodes[1].wait_until("peers 3")
        nodes[1].ask("add 1000")
        nodes[0].wait_until(f"read {set_text([*recorded['numbers'], 1000])}")
        expect(len(nodes[0].json("/api/v1/agreement")["members"]), 3)
        nodes[1].ask(f"leave {nodes[2].id}")
        eventually(lambda: expect(len(nodes[0].json("/api/v1/agreement")["members"]), 2))


def check_cluster(troupe: Path, folder: Path, recorded: dict[str, Any]) -> None:
    renew_if_outdated(troupe, folder)
    with cluster(troupe, folder) as command:
        expect(command("call", "node-1", "read"), set_text(recorded["numbers"]))
        command("call", "node-1", "add", "1000")
        eventually(lambda: expect(command("call", "node-1", "read"), set_text([*recorded["numbers"], 1000])))
        status = command("status", "--json")
    expect(sorted(set(re.findall(r"/p2p/(\w+)", status))), recorded["ids"])
    expect(set(recorded["fields"]) - set(surface.fields(json.loads(status), "")), set())


def check_stored(troupe: Path, release: Path, work: Path) -> None:
    recorded = json.loads((release / "stored.json").read_text())
    unpack(release / "stored.tar.gz", work)
    check_group(troupe, work, recorded["group"])
    if "approved" in recorded:
        check_approved(troupe, work, recorded["approved"])
    for name, value in recorded.get("types", {}).items():
        with Node(troupe, work / name, "--type", name) as node:
            expect(node.ask(value["question"]), value["answer"])
    if "cluster" in recorded:
        check_cluster(troupe, work / "cluster", recorded["cluster"])


def refuse(gone: set[str], release: Path) -> None:
    if gone:
        raise AssertionError(f"gone since {release.name}:\n" + "\n".join(sorted(gone)))


def paths_in(names: set[str]) -> set[str]:
    return {name.split()[2] for name in names if name.startswith("route ")}


def check_surface(troupe: Path, release: Path, work: Path) -> None:
    recorded = set((release / "surface.txt").read_text().splitlines())
    refuse(surface.lost_flags(troupe, recorded), release)
    missing = {name for name in recorded if not name.startswith("flag ")} - surface.command_line(troupe, work)
    with surface.busy_node(troupe, work) as node:
        # Some lists fill a moment later.
        eventually(lambda: refuse(missing - surface.running_node(node, paths_in(recorded)), release))


def check_durable_surface(bank: Path, release: Path, work: Path) -> None:
    recorded = set((release / "durable_surface.txt").read_text().splitlines())
    paths = paths_in(recorded)
    with Node(bank, work / "node") as node, durable_data.new_cluster(bank, work / "cluster") as worker:
        eventually(
            lambda: refuse(
                recorded - surface.running_bank(bank, node, paths) - surface.running_worker(worker, paths), release
            )
        )


def check_durable(troupe: Path, release: Path, work: Path, example: str, program: str) -> None:
    durable_data.check(troupe, release, work, example, Path(program).resolve())


def check_settings(troupe: Path, release: Path, work: Path) -> None:
    """The file has every setting of its release. It is accepted, and each key still has the value that it gives."""
    file = release / "settings.toml"
    run(troupe, "config", "check", "--config", file)
    shown = json.loads(run(troupe, "config", "show", "--json", "--config", file))
    for key, value in re.findall(r"^(\S+) = (.*?)  #", file.read_text(), re.MULTILINE):
        expect((key, shown[key]["value"]), (key, json.loads(value)))
    with Node(troupe, work / "node", "--config", file) as node:
        node.ask("trust me", "add 1")
        node.wait_until("read {1}")


def check_scenarios(troupe: Path, release: Path, work: Path) -> None:
    """Runs the scenarios that differ from today's. The others run in the sweep of the laboratory."""
    frozen = release / "scenarios"
    files = sorted(frozen.rglob("*.toml"))
    if not files:
        raise AssertionError(f"no scenarios in {frozen}")
    for file in files:
        today = REPOSITORY / "tools/lab/scenarios" / file.relative_to(frozen)
        if today.exists() and today.read_bytes() == file.read_bytes():
            continue
        how = ["run", "--mode", "cluster"] if file.parent.name == "cluster" else ["sweep", "--seeds", "1..1"]
        print(run(troupe, "lab", *how, file, "--out", work, timeout=500))


def check_example(program: Path, folder: Path, _: Path) -> None:
    expect(run(program), (folder / "output.txt").read_text())


def main() -> None:
    parts: dict[str, Callable[..., None]] = {
        "stored": check_stored,
        "published": published_data.check,
        "durable": check_durable,
        "surface": check_surface,
        "durable_surface": check_durable_surface,
        "settings": check_settings,
        "scenarios": check_scenarios,
        "example": check_example,
    }
    if len(sys.argv) != (6 if sys.argv[1:2] == ["durable"] else 4) or sys.argv[1] not in parts:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as work:
        parts[sys.argv[1]](Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve(), Path(work), *sys.argv[4:])


if __name__ == "__main__":
    main()
