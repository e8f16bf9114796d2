#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a node of an earlier release in one group with today's nodes, and upgrades a directory with its files.

mixed_group_test.py TROUPE COMMIT FOLDER builds the program of COMMIT in FOLDER, unless it is there already, or the
variable TROUPE_OLD_PROGRAM names it.
"""

from __future__ import annotations

import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from programs import REPOSITORY, Node, eventually, expect, join, run, set_text


def old_program(commit: str, folder: Path) -> Path:
    if ready := os.environ.get("TROUPE_OLD_PROGRAM"):
        return Path(ready).resolve()
    program = folder / "build/release/bin/troupe"
    if not program.exists():
        if not folder.exists():
            run("git", "clone", "--shared", "--no-checkout", REPOSITORY, folder)
        run("git", "-C", folder, "checkout", "--detach", commit)
        subprocess.run(["cmake", "--preset", "release"], cwd=folder, check=True)
        jobs = str(len(os.sched_getaffinity(0)))
        subprocess.run(["cmake", "--build", "build/release", "-t", "troupe", "-j", jobs], cwd=folder, check=True)
    return program


def check_agreement(nodes: list[Node]) -> None:
    """A group of three needs all votes, so each operation passes between the releases in both directions."""
    for number, node in enumerate(nodes):
        node.ask(f"add {number}")
        for reader in nodes:
            reader.wait_until(f"read {set_text(list(range(number + 1)))}")


def check_topic(sender: Node, receiver: Node) -> None:
    topic = f"to-{receiver.folder.name}"
    receiver.ask(f"subscribe {topic}")
    sender.wait_until(f"topic {topic}")
    sender.ask(f"publish {topic} good morning")
    expect(receiver.wait_for_line(rf"\[{topic}\] \S+: (.*)"), "good morning")


def check_broadcasts(sender: Node, receiver: Node) -> None:
    sender.wait_until("topic /troupe/broadcast/1")
    sender.ask("broadcast hello all")
    expect(receiver.wait_for_line(r"\[broadcast\] \S+: (.*)"), "hello all")
    sender.ask(f"send {receiver.id} hello you")
    expect(receiver.wait_for_line(r"\[to me\] \S+: (.*)"), "hello you")


def check_files(sender: Node, receiver: Node) -> None:
    content = random.Random(sender.id).randbytes(200_000)
    paths = sender.put_files(content)
    eventually(lambda: expect([receiver.http(path) for path in paths], [content, content]))


def check_upgrade(earlier: Path, troupe: Path, folder: Path) -> None:
    """The largest file has several groups of chunks in a bin. No peer is there to supply what was misread."""
    files: dict[str, bytes] = {}
    with Node(earlier, folder) as old:
        for size in (1, 4_096, 600_000, 12_000_000):
            pinned, unpinned = (random.Random(f"{size} {kind}").randbytes(size + kind) for kind in range(2))
            files |= dict.fromkeys(old.put_files(pinned), pinned)
            files["/api/v1/chunks/" + old.json("/api/v1/chunks", unpinned)["address"]] = unpinned
        before = old.json("/api/v1/chunks")
        old.stop()
    expect(len(before["pinned"]), 4)
    with Node(troupe, folder) as new:
        run(troupe, "gc", "--all", "--api", new.api)
        after = new.json("/api/v1/chunks")
        for field in ("pinned", "incomplete", "chunks"):
            expect(after[field], before[field])
        for path, content in files.items():
            expect(new.http(path), content)
        run(troupe, "check", "--api", new.api)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    troupe, commit = Path(sys.argv[1]).resolve(), sys.argv[2]
    earlier = old_program(commit, Path(sys.argv[3]).resolve())
    # The messages of a topic are printed at level info.
    with tempfile.TemporaryDirectory() as work, Node(troupe, Path(work, "founder"), level="info") as founder:
        founder.ask("trust me")
        with Node(earlier, Path(work, "old"), "--peer", founder.address, level="info") as old:
            expect(old.json("/statusz")["revision"], commit)
            join(founder, old, founder, 2)
            for sender, receiver in ((old, founder), (founder, old)):
                check_topic(sender, receiver)
                check_broadcasts(sender, receiver)
                check_files(sender, receiver)
            with Node(troupe, Path(work, "new"), "--peer", old.address, "--peer", founder.address) as new:
                join(old, new, founder, 3)
                founder.wait_until("voting 3")
                check_agreement([founder, old, new])
        check_upgrade(earlier, troupe, Path(work, "upgraded"))


if __name__ == "__main__":
    main()
