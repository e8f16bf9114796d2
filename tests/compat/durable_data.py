# SPDX-License-Identifier: BSD-3-Clause
"""Records and checks the durable actors of the examples, in the embedded store and in PostgreSQL.

The record is durable.tar.gz, and durable.json has what the release itself has read from a copy of it.
"""

from __future__ import annotations

import functools
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, nullcontext
from pathlib import Path
from typing import Any
from urllib.parse import quote

from archives import FUTURE, PAST, clock, pack, renew_if_outdated, unpack
from programs import REPOSITORY, Node, eventually, expect, expect_fields, run

sys.path.insert(0, str(REPOSITORY / "tests/durable"))
from durable_node import DurableNode  # noqa: E402
from workers import Server  # noqa: E402

ACCOUNTS = [f"account/{quote(key, safe='')}" for key in ["zoë / 50%", "\0\n", "k" * 256, *map(str, range(37))]]
TILL = "account/till"
HOUR_MS = 3_600_000
FILE = b"a file beside the actors"  # in the record of 0.3.0, whose bank had all services
MEMBERS = ["zoë / 50%", *(f"member {number}" for number in range(30))]
WAITING_ORDERS = [f"order/waiting{number}" for number in range(3)]


class Worker(DurableNode):
    """A worker of the cluster in `folder`."""

    def __init__(
        self, program: Path, folder: Path, *flags: str, name: str = "worker-1", prefix: Sequence[str] = ()
    ) -> None:
        self.program, self.folder, self.log = program, folder, folder.with_name(f"{name}.log")
        command = [*prefix, program, "cluster", "worker", "--folder", folder, "--name", name, *flags]
        addresses = ["--address", "127.0.0.1", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0"]
        with self.log.open("w") as log:
            self.process = subprocess.Popen([*command, *addresses], stdout=log, stderr=log, start_new_session=True)
        try:
            self.api = self.wait_for_line(r"\[API\] http://(\S+)")
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_: object) -> None:
        """Kills the whole process group, as a worker has a second process that would start it again."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Program(DurableNode):
    def __init__(self, program: Path, folder: Path, *flags: str, prefix: Sequence[str] = ()) -> None:
        Node.__init__(self, program, folder, *flags, prefix=prefix)
        self.program = program


class Store:
    """One of STORES in `work`. Its name has the example, and says whether a cluster runs it and PostgreSQL keeps it."""

    def __init__(self, work: Path, name: str, server: Server | None = None) -> None:
        self.name, self.example = name, name.split("-")[0]
        self.folder, self.dump = work / name, work / f"{name}.sql"
        self.is_cluster = "-cluster" in name
        self.url = ""
        if name.endswith("-postgres"):
            assert server
            database = f"{work.name}_{name}"
            run("psql", "--no-psqlrc", "--command", f'CREATE DATABASE "{database}"', server.url)
            self.url = server.url.replace("/postgres?", f"/{database}?")
            if self.dump.exists():
                run("psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--file", self.dump, self.url)
        self.flags = ["--store", self.url or "embedded"] if self.url or self.is_cluster else []

    @contextmanager
    def opened(self, program: Path, prefix: Sequence[str] = ()) -> Iterator[DurableNode]:
        with (Worker if self.is_cluster else Program)(program, self.folder, *self.flags, prefix=prefix) as node:
            eventually(lambda: expect(node.get("")["shards"][-1]["epoch"] > 0, True))
            yield node

    def write_dump(self) -> None:
        """Leaves out the lines that only some versions of PostgreSQL understand, and the comments."""
        # The leases of the killed process must have ended on any day on which the dump is restored.
        run("psql", "--no-psqlrc", "-c", "UPDATE troupe_leases SET expires = expires - interval '10 years'", self.url)
        lines = run("pg_dump", "--no-owner", "--no-privileges", self.url).splitlines(keepends=True)
        unwanted = ("--", "\\restrict", "\\unrestrict", "SET transaction_timeout")
        self.dump.write_text("".join(line for line in lines if not line.startswith(unwanted)))


@contextmanager
def postgres(work: Path) -> Iterator[Server]:
    server = Server(work / "postgres")
    try:
        yield server
    finally:
        server.kill()


def new_cluster(program: Path, folder: Path) -> Worker:
    """A cluster of one machine, which keeps its actors in its folder."""
    run(program, "cluster", "init", "--folder", folder, "--workers", "1")
    return Worker(program, folder, "--store", "embedded")


def contents(node: DurableNode) -> dict[str, Any]:
    """All that the store has, read both as a snapshot and actor by actor. Fails while messages or tasks wait."""
    snapshot = node.call("_snapshot")
    expect((snapshot["consistent"], snapshot["messages"], snapshot["tasks"]), (True, [], []))
    actors = {}
    for listed in snapshot["actors"]:
        shown = node.get(listed["path"])
        expect(shown["state"], listed["state"])
        actors[listed["path"]] = {field: shown[field] for field in ("version", "state", "timers")}
    return {"actors": dict(sorted(actors.items())), "timers": snapshot["timers"], "dead_letters": node.dead_letters()}


def remembered(node: DurableNode, path: str, body: dict[str, Any]) -> list[Any]:
    """Makes a call with an idempotency key. Returns the call, the key, the status and the answer."""
    key = f"first {path.rsplit('/', 1)[1]}"
    return [path, body, key, *node.post(path, body, key)]


# ---- recording


def fill_bank(programs: Path, store: Store) -> dict[str, Any]:
    bank = programs / "bank"
    if store.is_cluster:
        run(*clock(FUTURE), bank, "cluster", "init", "--folder", store.folder, "--workers", "1")
    with store.opened(bank, clock(FUTURE)) as node:
        for number, account in enumerate(ACCOUNTS):
            node.call(f"{account}/Deposit", {"amount": 1000 + number})
        calls = [remembered(node, "account/early/Deposit", {"amount": 2**62})]
        calls.append(remembered(node, "account/early/Pay", {"to": "till", "amount": -1}))
        node.stop()  # the embedded store makes a checkpoint, so all that follows is only in its journal
    # The store in a cluster's folder has the ends of its leases, and these must have passed.
    shift = PAST if store.is_cluster and not store.url else FUTURE
    if store.is_cluster:
        run(*clock(shift), bank, "cluster", "renew", "--folder", store.folder)
    with store.opened(bank, clock(shift)) as node, ExitStack() as stack:
        if shift == FUTURE:
            calls.append(remembered(node, "account/late/Deposit", {"amount": 5}))
        body = json.dumps({"to": "till", "amount": 1})
        host, port = node.api.split(":")
        lines = {account: stack.enter_context(socket.create_connection((host, int(port)))) for account in ACCOUNTS}
        for account, line in lines.items():
            head = f"POST /api/v1/durable/{account}/Pay HTTP/1.1\r\nHost: {host}\r\nContent-Length: {len(body)}"
            line.sendall(f"{head}\r\n\r\n{body}".encode())
        lines[ACCOUNTS[0]].recv(1)
        node.__exit__()  # kills it while deposits are on their way; record_store() makes sure of that
    if store.is_cluster:
        run(bank, "cluster", "renew", "--folder", store.folder)  # for the real date
        shutil.rmtree(store.folder / "workers")  # ports and process ids of this machine
    return {"calls": calls, "woken": [TILL]}


def fill_orders(programs: Path, store: Store) -> dict[str, Any]:
    orders = programs / "orders"
    with store.opened(orders, clock(PAST)) as node:
        node.call("order/buried/Place", {"cents": 1, "pay_within_ms": HOUR_MS})
        run(orders, "durable", "pause", "order", "buried", "--api", node.api)  # so its timer stays overdue
        node.stop()
    with store.opened(orders, clock(FUTURE)) as node:
        calls = [remembered(node, f"order/{key}/Place", {"cents": 250}) for key in ("open", "paid")]
        node.call("order/paid/Pay", {"card": "good"})
        eventually(lambda: expect(node.call("order/paid/Show")["status"], "Paid"))
        node.call("order/charging/Place", {"cents": 3})
        node.stop()
    with store.opened(orders, clock(PAST)) as node:
        # The clock has stepped back, so a timer counts the time for which the node runs.
        node.call("order/overdue/Place", {"cents": 2, "pay_within_ms": 2_000})
        node.call("order/charging/Pay", {"card": "flaky"})  # the task fails twice, and needs 750 ms
    return {"calls": calls, "woken": ["order/overdue", "order/charging"]}


def fill_rate_limiter(programs: Path, store: Store) -> dict[str, Any]:
    with store.opened(programs / "rate_limiter") as node:
        node.call("bucket/first/Take")
    return {"calls": [], "woken": []}


def fill_rooms(programs: Path, store: Store) -> dict[str, Any]:
    """Leaves maps, logs and an index."""
    rooms = programs / "rooms"
    if store.is_cluster:
        run(rooms, "cluster", "init", "--folder", store.folder, "--workers", "1")
    with store.opened(rooms) as node:
        for name in MEMBERS:
            node.call("room/large/Join", {"name": name})
            node.call("room/large/Say", {"name": name, "text": f"I am {name}"})
        node.call("room/small/Join", {"name": "ada"})
    if store.is_cluster:
        shutil.rmtree(store.folder / "workers")
    return {"calls": [], "woken": []}


def fill_shop(programs: Path, store: Store) -> dict[str, Any]:
    """Leaves flows that wait for an approval, and one that has ended."""
    buy = {"item": "tea", "count": 2, "approve_within_ms": HOUR_MS}
    with store.opened(programs / "shop", clock(FUTURE)) as node:
        node.call("stock/tea/Restock", {"count": 100})
        for order in [*WAITING_ORDERS, "order/paid"]:
            expect(node.request("POST", f"{order}/Buy", buy, {"Prefer": "respond-async"})[0], 202)
        eventually(lambda: expect(node.call("stock/tea/Count")["free"], 92))
        node.call("order/paid/Approve")
        eventually(lambda: expect(len(node.get("_flows")["flows"]), len(WAITING_ORDERS)))
    return {"calls": [], "woken": []}


FILLERS: dict[str, Callable[[Path, Store], dict[str, Any]]] = {
    "bank": fill_bank,
    "orders": fill_orders,
    "rate_limiter": fill_rate_limiter,
    "rooms": fill_rooms,
    "shop": fill_shop,
}
STORES = [*FILLERS, "bank-cluster", "bank-cluster-postgres", "orders-postgres"]
STORES += ["rooms-cluster", "rooms-postgres", "shop-postgres"]


def record_store(programs: Path, name: str, server: Server, work: Path) -> tuple[Store, dict[str, Any]]:
    """Fails unless the kill has left something to do for each actor in `woken`."""
    attempt = len(list(work.iterdir()))
    written, copy = work / f"written{attempt}", work / f"copy{attempt}"
    written.mkdir()
    store = Store(written, name, server)
    recorded = FILLERS[store.example](programs, store)
    if store.url:
        store.write_dump()
    shutil.copytree(written, copy)
    woken = set(recorded.pop("woken"))
    with Store(copy, name, server).opened(programs / store.example) as node:
        eventually(lambda: expect(woken - {one["path"] for one in node.get("")["busiest"] if one["turns"]}, set()), 8)
        found = eventually(lambda: contents(node))
    # The time of a store never goes back. So one that was written in the future counts from each start.
    for holder in (found, *found["actors"].values()):
        for timer in holder["timers"]:
            timer.pop("due_ms", None)
    return store, recorded | {"contents": found}


def record(troupe: Path, release: Path, work: Path) -> None:
    programs = troupe.parent
    recorded, packed, attempts = {}, work / "actors", work / "attempts"
    packed.mkdir()
    attempts.mkdir()
    with postgres(work) as server:
        for name in STORES:
            store, recorded[name] = eventually(functools.partial(record_store, programs, name, server, attempts))
            for path in (store.folder, store.dump):
                if path.exists():
                    path.rename(packed / path.name)
    (release / "durable.json").write_text(json.dumps(recorded, indent=1) + "\n")
    pack(packed, release / "durable.tar.gz")


# ---- checking


def use_bank(node: DurableNode, recorded: dict[str, Any]) -> None:
    before = recorded["contents"]["actors"][TILL]["state"]["total"]
    for account in ACCOUNTS:
        node.call(f"{account}/Pay", {"to": "till", "amount": 2})
    eventually(lambda: expect(node.call(f"{TILL}/Balance")["total"], before + 2 * len(ACCOUNTS)))
    if "node" in recorded:
        eventually(lambda: expect([each["peer"] for each in node.get("/api/v1/cluster")["nodes"]], [recorded["node"]]))


def use_orders(node: DurableNode, recorded: dict[str, Any]) -> None:
    if buried := recorded["contents"]["dead_letters"]:  # 0.3.0 had no pauses, so its timer is a dead letter
        node.call(f"dead-letters/{buried[0]['id']}/resend")
    else:
        expect(node.request("DELETE", "_paused/order/buried")[0] < 300, True)
    eventually(lambda: expect(node.call("order/buried/Show")["status"], "Expired"))
    node.call("order/open/Pay", {"card": "good"})
    eventually(lambda: expect(node.call("order/open/Show")["status"], "Paid"))
    eventually(lambda: expect_fields(contents(node), {"timers": [], "dead_letters": []}))


def use_rate_limiter(node: DurableNode, _: dict[str, Any]) -> None:
    expect(node.call("bucket/first/Take", {"tokens": 4}), {"left": 6})


def keys_by(node: DurableNode, query: str) -> list[str]:
    return [actor["key"] for actor in node.get(query)["actors"]]


def use_rooms(node: DurableNode, _: dict[str, Any]) -> None:
    lines = node.call("room/large/Recent", {"count": 100})["lines"]
    expect([line["text"] for line in lines], [f"I am {name}" for name in MEMBERS])
    for number, name in enumerate(MEMBERS, len(MEMBERS) + 1):  # only a member may say something
        expect(node.call("room/large/Say", {"name": name, "text": "again"})["number"], number)
    expect(keys_by(node, "room?by=members&backward=true"), ["large", "small"])


def use_shop(node: DurableNode, _: dict[str, Any]) -> None:
    expect(keys_by(node, "order?by=status&is=Paid"), ["paid"])
    expect(len(node.get("_flows")["flows"]), len(WAITING_ORDERS))
    for order in WAITING_ORDERS:
        node.call(f"{order}/Approve")
    eventually(lambda: expect(node.get("_flows")["flows"], []))
    expect(len(keys_by(node, "order?by=status&is=Paid")), len(WAITING_ORDERS) + 1)
    expect(node.call("stock/tea/Count")["free"], 92)


USES = {"bank": use_bank, "orders": use_orders, "rate_limiter": use_rate_limiter, "rooms": use_rooms, "shop": use_shop}


def check_clone_migrates_nothing(program: Path, store: Store) -> None:
    """A migration would lock out the release that has written the store."""
    version = ("psql", "--no-psqlrc", "-Atc", "SELECT greatest(version, 2) FROM troupe_format", store.url)
    before = run(*version)  # The format 1 becomes 2 at once, which locks nobody out.
    clone = [program, "durable", "copy", "--keep-source", store.url, f"{store.folder}-clone"]
    done = subprocess.run(clone, capture_output=True, text=True, check=False)
    assert done.returncode == 0 or "durable migrate" in done.stderr, done.stderr
    expect(run(*version), before)


def check_store(troupe: Path, program: Path, store: Store, recorded: dict[str, Any]) -> None:
    def has_all(node: DurableNode, wanted: dict[str, Any]) -> None:
        found = contents(node)
        expect(list(found["actors"]), list(wanted["actors"]))
        expect_fields(found, wanted, store.name)

    if store.url:
        check_clone_migrates_nothing(program, store)
    if store.is_cluster:
        renew_if_outdated(program, store.folder)
    with store.opened(program) as node:
        eventually(lambda: has_all(node, recorded["contents"]))
        for path, body, key, status, answer in recorded["calls"]:
            expect_fields(list(node.post(path, body, key)), [status, answer], f"{store.name}: a repeat of {path}")
        has_all(node, recorded["contents"])  # the repeats had no effect
        USES[store.example](node, recorded)
        changed = eventually(lambda: contents(node))
    with store.opened(program) as node:
        eventually(lambda: has_all(node, changed))
    if "files" in recorded:  # a program that lacks the services for them must not harm them either
        with Node(troupe, store.folder) as node:
            node.wait_until("read {7}")
            expect([node.http(path) for path in recorded["files"]], [FILE, FILE])


def check(troupe: Path, release: Path, work: Path, example: str, program: Path) -> None:
    """`program` is the example, built with today's libraries."""
    recorded = json.loads((release / "durable.json").read_text())
    unpack(release / "durable.tar.gz", work)
    names = [name for name in recorded if name.split("-")[0] == example]
    expect(example in names, True)
    with postgres(work) if any(name.endswith("-postgres") for name in names) else nullcontext() as server:
        for name in names:
            check_store(troupe, program, Store(work, name, server), recorded[name])
