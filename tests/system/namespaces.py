# SPDX-License-Identifier: BSD-3-Clause
"""Machines in network namespaces. All their traffic passes a router, which is the namespace of this program."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))
from programs import run  # noqa: E402

SKIPPED = 77


def run_again_in_namespace() -> int:
    """Runs this program with --in-namespace as its last argument. Returns SKIPPED if namespaces cannot be made."""
    as_user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
    unshare = ["unshare", "--net", *as_user]
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        return SKIPPED
    return subprocess.run([*unshare, sys.executable, "-B", *sys.argv, "--in-namespace"], check=False).returncode


def address(machine: int) -> str:
    return f"10.7.{machine}.2"


def add_machine(number: int, at_the_end: ExitStack) -> list[str]:
    """Returns what has to stand before a command so that it runs there."""
    holder = subprocess.Popen(
        ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    at_the_end.enter_context(holder)
    assert holder.stdout and holder.stdout.readline()
    inside = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
    cable = f"cable{number}"
    router = f"10.7.{number}.1"
    here = [f"link add {cable} type veth peer eth0 netns {holder.pid}", f"addr add {router}/24 dev {cable}"]
    there = [f"addr add {address(number)}/24 dev eth0", "link set eth0 up", "link set lo up"]
    run("ip", "-batch", "-", typed="\n".join([*here, f"link set {cable} up", ""]))
    run(*inside, "ip", "-batch", "-", typed="\n".join([*there, f"route add default via {router}", ""]))
    return inside


@contextmanager
def dropped(directions: list[tuple[int, int]]) -> Iterator[None]:
    rules = "".join(f"rule VERB from {address(a)} to {address(b)} blackhole\n" for a, b in directions)
    run("ip", "-batch", "-", typed=rules.replace("VERB", "add"))
    yield
    run("ip", "-batch", "-", typed=rules.replace("VERB", "del"))
