#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a node of an earlier release in one group with today's nodes, and upgrades a directory with its files.

mixed_group_test.py TROUPE COMMIT FOLDER builds the program of COMMIT in FOLDER, unless it is there already, or the
variable TROUPE_OLD_PROGRAM names it. That may name the programs of several releases, with colons between them.
A release with durable actors also runs in one cluster with today's. Its `bank` must lie beside its `troupe`.
"""

from __future__ import annotations

import http.client
import os
import random
import re
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from durable_data import ACCOUNTS, TILL, Store, Worker, postgres
from programs import PATIENCE_S, REPOSITORY, Node, eventually, expect, expect_fields, fetch, join, run, set_text

# The release 0.2.0 lacks durable actors, folders, parity, feeds, payments and surveys, so it has checks of its own.
SECOND_RELEASE = "01d6d71"


def revision_of(program: Path) -> str:
    with tempfile.TemporaryDirectory() as work, Node(program, Path(work, "node")) as node:
        return node.json("/statusz")["revision"]


def old_program(commit: str, folder: Path) -> Path:
    for ready in filter(None, os.environ.get("TROUPE_OLD_PROGRAM", "").split(":")):
        if revision_of(Path(ready).resolve()) == commit:
            return Path(ready).resolve()
    targets = ["troupe"] if commit == SECOND_RELEASE else ["troupe", "bank"]
    program = folder / "build/release/bin/troupe"
    if not all(program.with_name(target).exists() for target in targets):
        if not folder.exists():
            run("git", "clone", "--shared", "--no-checkout", REPOSITORY, folder)
        run("git", "-C", folder, "checkout", "--detach", commit)
        subprocess.run(["cmake", "--preset", "release"], cwd=folder, check=True)
        jobs = str(len(os.sched_getaffinity(0)))
        subprocess.run(["cmake", "--build", "build/release", "-t", *targets, "-j", jobs], cwd=folder, check=True)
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


def check_no_penalties(node: Node) -> None:
    expect(re.findall(r".*misbehaved.*", node.log.read_text()), [])
    metrics = node.http("/metrics").decode()
    expect(re.findall(r"\ntroupe_(?:bans|blocks_bans|chunks_refused)_total (\d+)", metrics), ["0"] * 3)


def check_lacks_copies(troupe: Path, node: Node, file: Path, copies: int) -> None:
    """One of the peers is old. It confirms whole bins, although it never gets the chunks that it would refuse."""
    flags = ["--copies", str(copies), "--api", node.api]
    run(troupe, "put", file, "--overlay", *flags)
    for words in (["put", file, "--overlay", "--parity"], ["feed", "put", "lonely", "text"]):
        done = subprocess.run([troupe, *words, *flags], capture_output=True, timeout=PATIENCE_S, check=False)
        expect((words, done.returncode), (words, 3))


def wait_for_update(reader: Node, feed: str, content: str) -> None:
    """A node remembers for a second that it has not found an update."""
    eventually(lambda: expect(reader.json(f"/api/v1/feeds/{feed}")["content"], content))


def check_publishing(troupe: Path, sender: Node, readers: list[Node], old: Node | None, site: Path) -> None:
    """Folders in both stores, and with parity, each behind a feed. `old` is a node that knows only single files."""
    (site / "inner").mkdir(parents=True)
    for flags in ([], ["--overlay", "--copies", "1"], ["--overlay", "--copies", "1", "--parity"]):
        content = random.Random(f"{site.name} {flags}").randbytes(500_000)
        (site / "inner/file").write_bytes(content)
        address = run(troupe, "put", site, *flags, "--api", sender.api).strip()
        feed = run(troupe, "feed", "put", "site", address, "--copies", "1", "--api", sender.api).split()[0]
        for reader in readers:
            wait_for_update(reader, feed, address)
            expect(reader.http(f"/api/v1/files/feed:{feed}/inner/file"), content)
        if old is None:
            continue
        entry = sender.json(f"/api/v1/files/{address}/inner/file?format=json")["address"]
        path = f"/api/v1/{'chunks' if flags else 'blocks'}/{entry}"
        if "--parity" in flags:
            expect(fetch(old.api, "GET", path)[0].status, 404)
        else:
            expect(old.http(path), content)


def check_newer_storage(earlier: Path, troupe: Path, work: Path) -> None:
    """Nodes that know nothing of folders, parity and feeds are in a network that uses them."""
    work.mkdir()
    file = work / "file"
    file.write_bytes(random.Random(0).randbytes(500_000))
    with ExitStack() as stack:

        def start(program: Path, name: str, peers: list[Node], *flags: str) -> Node:
            dialled = [word for peer in peers for word in ("--peer", peer.address)]
            # Small penalties are printed at level debug.
            node = stack.enter_context(Node(program, work / name, "--type", "none", *dialled, *flags, level="debug"))
            eventually(lambda: expect(node.json("/api/v1/overlay")["connected"], len(peers)))
            return node

        old = start(earlier, "old", [])
        first = start(troupe, "first", [old])
        check_lacks_copies(troupe, first, file, 1)
        eventually(lambda: expect(old.json("/api/v1/chunks")["synced"], True))
        lonely = [one["parity"] for one in first.json("/api/v1/chunks/files")["files"] if one["only_here"] > 0]
        expect(32 in lonely, True)
        second = start(troupe, "second", [old, first])
        check_lacks_copies(troupe, second, file, 2)
        full = [old, first, second]
        light, old_light = start(troupe, "light", full, "--light"), start(earlier, "old-light", full, "--light")
        check_publishing(troupe, first, [second, light], old, work / "site of first")
        check_publishing(troupe, light, [first, second], old_light, work / "site of light")
        for sender, receiver in ((old, light), (light, old), (old_light, first), (first, old_light)):
            check_files(sender, receiver)
        for size in (1, 4_096, 4_097, 128 * 4_096 + 1):
            content = random.Random(size).randbytes(size)
            expect(first.put_files(content), old.put_files(content))
        eventually(lambda: expect([node.json("/api/v1/chunks")["synced"] for node in full], [True] * 3))
        for node in (*full, light, old_light):
            check_no_penalties(node)


def check_sale(troupe: Path, seller: Node, old: Node, folder: Path) -> None:
    """An old node gets nothing from a seller, and nobody is punished."""
    seller.wait_until("peers 2")
    expect(seller.http(old.put_files(b"free")[0] + "?max_price=2"), b"free")
    path = seller.put_files(b"dear")[0]
    expect(fetch(old.api, "GET", path)[0].status in (404, 503), True)
    expect(seller.json("/api/v1/blocks/debts"), {"peers": []})
    with Node(troupe, folder, "--peer", seller.address, "--peer", old.address, level="debug") as buyer:
        eventually(lambda: expect(buyer.http(path + "?max_price=2"), b"dear"))
        eventually(lambda: expect(old.http(path), b"dear"))
        for node in (seller, old, buyer):
            check_no_penalties(node)


def check_prices(earlier: Path, troupe: Path, work: Path) -> None:
    """The accounts of a group with an old node keep the old rules."""
    work.mkdir()
    flags = ("--type", "at2")
    with ExitStack() as stack:
        seller = stack.enter_context(Node(troupe, work / "seller", *flags, "--price", "2", level="debug"))
        old = stack.enter_context(Node(earlier, work / "old", *flags, "--peer", seller.address, level="debug"))
        check_sale(troupe, seller, old, work / "buyer")
        seller.ask("trust me")
        join(seller, old, seller, 2)
        seller.ask("open 5")
        old.ask("open 700")
        eventually(lambda: expect("700" in seller.ask(f"balance {old.id}").splitlines(), True))
        expect(fetch(seller.api, "POST", f"/api/v1/blocks/settle/{old.id}")[0].status, 409)


def check_snapshots_and_traces(earlier: Path, troupe: Path, work: Path) -> None:
    """An old node knows neither surveys nor markers in lanes, so it must get none."""
    work.mkdir()
    with ExitStack() as stack:
        nodes: list[Node] = []
        for program, name in ((earlier, "old"), (troupe, "first"), (troupe, "second")):
            dialled = [word for peer in nodes for word in ("--peer", peer.address)]
            nodes.append(stack.enter_context(Node(program, work / name, *dialled, level="debug")))
        old, first, second = nodes
        for node in nodes:
            node.wait_until("peers 3")
        old_name = next(peer["actor"] for peer in first.json("/api/v1/peers")["peers"] if peer["peer"] == old.id)
        for _ in range(3):
            taken = first.json("/api/v1/snapshot", b"")
            expect((taken["consistent"], taken["why"]), (True, ""))
            expect({member["peer"] for member in taken["participants"]}, {first.id, second.id})
            named = [entry for entry in taken["left_out"] if entry["node"]]
            expect(named, [{"node": old_name, "why": "it runs an older version of troupe"}])
            taken = old.json("/api/v1/snapshot", b"")
            expect((taken["consistent"], taken["why"], len(taken["participants"])), (True, "", 3))
        for program, sender, receiver in ((troupe, first, old), (earlier, old, first)):
            expect("good morning (" in sender.ask(f"echo {receiver.id} good morning"), True)
            trace = sender.json("/api/v1/trace?search=echo")["traces"][0]["id"]
            story = run(program, "trace", "show", trace, "--api", sender.api)
            expect(("echo" in story, "older version" in story), (True, sender is first))
        for node in nodes:
            check_no_penalties(node)


def check_equals(earlier: Path, troupe: Path, work: Path) -> None:
    """Both releases have folders, feeds, snapshots and payments, and each uses those of the other one."""
    work.mkdir()
    with ExitStack() as stack:
        old = stack.enter_context(Node(earlier, work / "old", level="debug"))
        new = stack.enter_context(Node(troupe, work / "new", "--peer", old.address, level="debug"))
        for program, sender, reader in ((earlier, old, new), (troupe, new, old)):
            eventually(lambda node=sender: expect(node.json("/api/v1/overlay")["connected"], 1))
            sender.wait_until("peers 2")
            check_publishing(program, sender, [reader], None, work / f"site of {sender.folder.name}")
            taken = sender.json("/api/v1/snapshot", b"")
            expect((taken["consistent"], {each["peer"] for each in taken["participants"]}), (True, {old.id, new.id}))
        for program, buyer in ((earlier, new), (troupe, old)):
            name = f"seller for {buyer.folder.name}"
            seller = stack.enter_context(Node(program, work / name, "--price", "2", "--peer", buyer.address))
            path = seller.put_files(name.encode())[0]
            eventually(lambda node=buyer, file=path: node.http(f"{file}?max_price=2"))
            debts = [{"peer": buyer.id, "owed_to_us": 2 * len(name), "we_owe": 0}]
            eventually(lambda node=seller, owed=debts: expect_fields(node.json("/api/v1/blocks/debts")["peers"], owed))
        for node in (old, new):
            check_no_penalties(node)


def check_workers(earlier: Path, bank: Path, work: Path) -> None:
    """A new worker passes calls on to an old one, and only takes over when the old one stops."""

    def pay(workers: list[Worker], total: int) -> None:
        for worker in workers:
            for account in ACCOUNTS:
                worker.call(f"{account}/Deposit", {"amount": 1})
                worker.call(f"{account}/Pay", {"to": "till", "amount": 1})
        eventually(lambda: expect(workers[0].call(f"{TILL}/Balance")["total"], total))

    def wait_for_shards(worker: Worker, shards: list[int]) -> None:
        def check() -> None:
            listed = worker.get("/api/v1/cluster")["workers"]
            expect([each["shards"] for each in listed if each["state"] == "connected"], shards)

        eventually(check)

    with postgres(work) as server:
        store = Store(work, "bank-cluster-postgres", server)
        run(earlier, "cluster", "init", "--folder", store.folder, "--workers", "2")
        with Worker(earlier, store.folder, *store.flags) as old:
            wait_for_shards(old, [256])
            with Worker(bank, store.folder, *store.flags, name="worker-2") as new:
                wait_for_shards(new, [256, 0])
                pay([old, new], 2 * len(ACCOUNTS))
                old.stop()
                wait_for_shards(new, [256])
                pay([new], 3 * len(ACCOUNTS))


def check_rolling_upgrade(earlier: Path, later: Path, work: Path) -> None:
    """Callers repeat each deposit with its key on the next worker. `later` has a further field in a deposit."""
    work.mkdir()
    with postgres(work) as server, ExitStack() as stack:
        store = Store(work, "bank-cluster-postgres", server)
        run(earlier, "cluster", "init", "--folder", store.folder, "--workers", "3")

        def start(program: Path, index: int) -> Worker:
            return stack.enter_context(Worker(program, store.folder, *store.flags, name=f"worker-{index + 1}"))

        def deposit(account: int, key: int) -> int:
            def on_any_worker() -> int:
                try:
                    return random.choice(workers).call(f"account/{account}/Deposit", {"amount": 1}, str(key))["total"]
                except (OSError, http.client.HTTPException) as failure:
                    raise AssertionError from failure

            return eventually(on_any_worker)

        def keep_depositing(account: int) -> int:
            count = 0
            while not is_over.wait(0.005):
                count += 1
                expect(deposit(account, count), count)
            return count

        workers, is_over = [start(earlier, index) for index in range(3)], threading.Event()
        with ThreadPoolExecutor(8) as threads:
            callers = [threads.submit(keep_depositing, account) for account in range(8)]
            try:
                for index in range(3):
                    eventually(lambda: expect(workers[2].get("/api/v1/cluster")["shards_in_place"], 256))
                    workers[index].stop()
                    workers[index] = start(later, index)
                    status, answer = workers[index].post("account/other/Deposit", {"amount": 1, "bonus": 1})
                    expect((status, answer.get("total")), (200, 2) if index == 2 else (503, None))
            finally:
                is_over.set()
        for account, caller in enumerate(callers):  # the first key is one that the earlier release has stored
            expect((deposit(account, 1), deposit(account, 0)), (1, caller.result() + 1))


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
        if commit == SECOND_RELEASE:
            check_snapshots_and_traces(earlier, troupe, Path(work, "snapshots"))
            check_prices(earlier, troupe, Path(work, "prices"))
            check_newer_storage(earlier, troupe, Path(work, "storage"))
        else:
            check_equals(earlier, troupe, Path(work, "equals"))
            check_workers(earlier.with_name("bank"), troupe.with_name("bank"), Path(work))
            check_rolling_upgrade(earlier.with_name("bank"), troupe.with_name("counting_bank"), Path(work, "rolling"))
        check_upgrade(earlier, troupe, Path(work, "upgraded"))


if __name__ == "__main__":
    main()
