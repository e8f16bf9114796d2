# SPDX-License-Identifier: BSD-3-Clause
"""Lists the names that a troupe program offers to other programs, one line for each, such as "flag node --data"."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from programs import Node, fetch, join, run

JSON_ROUTES = ["/statusz"] + [
    f"/api/v1/{name}" for name in ("peers", "network", "actors", "pubsub", "overlay", "blocks", "chunks", "snapshot")
]
SMALL_SCENARIO = """format = 1
name = "small"
nodes = 4
load = "1s"
checks = ["all"]
[[workload]]
kind = "operations"
count = 2
"""


def flags(troupe: Path, *command: str) -> Iterator[str]:
    """The flags of a command and of all its subcommands."""
    options, _, subcommands = run(troupe, *command, "--help").partition("Subcommands:")
    for names in re.findall(r"^  (-\S+)", options, re.MULTILINE):
        for name in re.findall(r"--?[a-zA-Z][\w-]*", names):
            yield " ".join(["flag", *command, name])
    for name in re.findall(r"^  ([a-z][\w-]*)", subcommands.split("\n\n")[0], re.MULTILINE):
        yield from flags(troupe, *command, name)


def fields(value: Any, prefix: str) -> Iterator[str]:
    """The paths of all fields. Keys that are data, such as ids, are left out."""
    if isinstance(value, list):
        for item in value:
            yield from fields(item, prefix)
    elif isinstance(value, dict):
        for key, item in value.items():
            if re.fullmatch(r"[a-z_.]+", key):
                yield f"{prefix}.{key}"
                yield from fields(item, f"{prefix}.{key}")


def command_line(troupe: Path, work: Path) -> set[str]:
    """The flags, and the fields of commands that print JSON."""
    scenario = work / "small.toml"
    scenario.write_text(SMALL_SCENARIO)
    run(troupe, "node", "--data", work / "audited", "--api", "127.0.0.1:0", typed="trust me\nadd 1\n")
    commands: dict[str, list[str | Path]] = {
        "config show": [],
        "config check": [],
        "keygen": [work / "new.key"],
        "lab list": [],
        "lab audit": [work / "audited"],
        "lab run": [scenario, "--seed", "1", "--out", work / "results"],
        "lab sweep": [scenario, "--seeds", "1..1", "--out", work / "results"],
    }
    names = set(flags(troupe))
    for command, arguments in commands.items():
        printed = run(troupe, *command.split(), *arguments, "--json")
        names.update(fields(json.loads(printed), f"field {command} "))
    return names


@contextmanager
def busy_node(troupe: Path, work: Path) -> Iterator[Node]:
    """A node with a group, a topic, files and a snapshot, so that no list in its answers is empty."""
    with Node(troupe, work / "first") as first, Node(troupe, work / "second", "--peer", first.address) as second:
        first.ask("trust me", "subscribe news")
        join(first, second, first, 2)
        second.ask("subscribe news")
        first.wait_until("topic news")
        first.put_files(bytes(range(256)) * 40)
        first.ask("add 1", "snapshot")
        yield first


def running_node(node: Node, paths: Iterable[str]) -> set[str]:
    """Console commands, metrics with their labels, JSON fields, and the methods of those `paths` that are routes."""
    names = {f"command {name}" for name in re.findall(r"^\s*([a-z_]+)  ", node.ask("help"), re.MULTILINE)}
    for metric, labels in re.findall(r"^(\w+)(\{.*\})? ", node.http("/metrics").decode(), re.MULTILINE):
        names.add(f"metric {metric}")
        names.update(f"label {metric} {label}" for label in re.findall(r'(\w+)="', labels))
    for path in JSON_ROUTES:
        names.update(fields(node.json(path), f"field {path} "))
    for path in paths:
        allowed = fetch(node.api, "OPTIONS", path)[0].getheader("Allow", "")
        names.update(f"route {method} {path}" for method in re.findall(r"GET|POST|PUT|DELETE", allowed))
    return names
