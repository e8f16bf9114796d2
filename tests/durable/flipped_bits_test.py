# SPDX-License-Identifier: BSD-3-Clause
"""flipped_bits_test.py BANK FLIPS [SEED]: flips bits in the files of PostgreSQL.

FLIPS go to the store's tables and indexes, and half as many again to the log, to pg_xact and to any other file.
After a crash, the rows no longer say which transactions have committed. Then pg_xact loses single bits or bytes, too.
The server has no checksums of its own. The bank may then refuse to start, or fail calls, but each answer must be right.
"""

import collections
import contextlib
import http.client
import math
import os
import random
import re
import shutil
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from durable_node import DurableNode, exchange, run
from workers import Server

FLIPS_PER_START = 5  # Each start costs about a second. With many more, a refusal would hide most flips.
KEPT = [f"k{number}" for number in range(60)]
DELETED = [f"gone{number}" for number in range(10)]
ZEROED = "a zeroed byte of pg_xact after a crash"
FILES = "SELECT pg_relation_filepath(oid) FROM pg_class WHERE relname LIKE '{}' ORDER BY relname"


class WrongAnswer(AssertionError):
    pass


def fill(node):
    """Leaves older versions of rows behind, and deleted ones, which a flip could bring back."""
    for key in KEPT + DELETED:
        node.call(f"account/{key}/Deposit", {"amount": 7}, once="first")
        node.call(f"account/{key}/Deposit", {"amount": 7})
    for key in DELETED:
        assert node.request("DELETE", f"account/{key}")[0] == 200


def ask(node, method, path, body=None, headers=None):
    """Returns None for a failure. A call to a shard that cannot start gets no answer."""
    with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(node.connect()) as connection:
        connection.sock.settimeout(3)
        status, answer = exchange(connection, method, path, body, headers)
        return answer if status == 200 else None


def answers_of(node):
    """Returns the question, the answer and the right one."""

    def of_actor(key):
        path, once = f"account/{key}", {"Idempotency-Key": "first"}
        return [
            (f"balance of {key}", ask(node, "POST", f"{path}/Balance"), {"total": 14 if key in KEPT else 0}),
            (f"repeat for {key}", ask(node, "POST", f"{path}/Deposit", {"amount": 7}, once), {"total": 7}),
        ]

    page = ask(node, "GET", "account?limit=1000")
    listed = ("list", page and sorted(each["key"] for each in page["actors"]), sorted(KEPT))
    with ThreadPoolExecutor(len(KEPT)) as callers:
        return [listed, *(each for both in callers.map(of_actor, KEPT + DELETED) for each in both)]


def outcomes_of(bank, folder, url):
    try:
        node = DurableNode(bank, folder, "--store", url)
    except RuntimeError:
        return ["refused starts"]
    with node:
        answers = answers_of(node)
        assert (node.process.poll() or 0) >= 0, f"the node has crashed: {node.log.read_text()[-2000:]}"
    wrong = [each for each in answers if each[1] not in (None, each[2])]
    if wrong:
        raise WrongAnswer(f"wrong answers: {wrong}")
    return ["failed calls" if answer is None else "right answers" for _, answer, _ in answers]


def used_bytes(file):
    return [(file, found.start()) for found in re.finditer(b"[^\0]", file.read_bytes())]


def place_in_any_file(draw, data):
    """The databases 1 and 4 are templates, which no worker uses."""
    files = sorted(file for file in data.rglob("*") if file.is_file() and file.parent.name not in ("1", "4", "pg_wal"))
    while True:
        file = draw.choices(files, [file.stat().st_size for file in files])[0]
        if places := used_bytes(file):
            return draw.choice(places)


def restore(data, image):
    shutil.rmtree(data)
    run("cp", "-a", image, data)


def has_started(server):
    try:
        server.start_once()
    except AssertionError:
        return False
    return True


def main(bank, flips, seed):
    os.environ["TROUPE_DURABLE_ACCEPT_LOSS"] = "false"
    draw, outcomes = random.Random(seed), collections.defaultdict(collections.Counter)
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        server = Server(folder / "server", "-c", "shared_buffers=8MB")
        stack.callback(server.kill)
        end_of_log = "SELECT * FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())"
        with DurableNode(bank, folder / "node", "--store", server.url) as node:
            log, begun = server.sql(f"CHECKPOINT; {end_of_log}").split("|")
            fill(node)
            node.stop()
        data = server.folder / "data"
        # Half of the flips go to the records and their index, as these decide most answers.
        groups = [server.sql(FILES.format(names)).split() for names in ("troupe%", "troupe_records%")]
        witnesses = [data / name for name in server.sql(FILES.format("troupe_witnesses%")).split()]
        # The files of an idle server are what a crash would leave.
        run("cp", "-a", data, folder / "crashed")
        (folder / "crashed/postmaster.pid").unlink()
        server.kill(signal.SIGINT)
        run("cp", "-a", data, folder / "stopped")
        restore(data, folder / "crashed")
        server.start_once()
        server.kill(signal.SIGINT)
        run("cp", "-a", data, folder / "recovered")
        restore(data, folder / "stopped")
        tables = [[place for name in group for place in used_bytes(data / name)] for group in groups]
        logged = used_bytes(folder / "crashed/pg_wal" / log)
        in_log = [(data / "pg_wal" / log, at) for _, at in logged if at >= int(begun)]
        states, bookmark = used_bytes(data / "pg_xact/0000"), (folder / "node/store.bookmark").read_bytes()
        others = [
            ("log", "crashed", lambda: draw.choice(in_log)),
            ("pg_xact", "stopped", lambda: draw.choice(states)),
            ("pg_xact after a crash", "recovered", lambda: draw.choice(states)),
            (ZEROED, "recovered", lambda: draw.choice(states)),
            ("any file", "stopped", lambda: place_in_any_file(draw, data)),
        ]
        starts = flips // FLIPS_PER_START
        rounds = [("tables", "stopped", lambda: draw.choice(draw.choice(tables)))] * starts

        def outcomes_after(image, flipped, is_zeroed):
            restore(data, folder / image)
            (folder / "node/store.bookmark").write_bytes(bookmark)
            for file, at, bit in flipped:
                content = bytearray(file.read_bytes())
                content[at] = 0 if is_zeroed else content[at] ^ bit
                file.write_bytes(content)
            try:
                return outcomes_of(bank, folder / "node", server.url) if has_started(server) else ["failed servers"]
            finally:
                server.kill()

        for target, image, place in rounds + others * math.ceil(starts / 6):
            count = 1 if image == "recovered" else FLIPS_PER_START
            flipped = [(*place(), 1 << draw.randrange(8)) for _ in range(count)]
            try:
                try:
                    outcomes[target].update(outcomes_after(image, flipped, target == ZEROED))
                except WrongAnswer:
                    # In tables this small, two flips of one start can hit a record and its witness alike. No check of
                    # two copies can notice that, so the flips of each copy get a start of their own.
                    parts = [[each for each in flipped if (each[0] in witnesses) == side] for side in (False, True)]
                    if not all(parts):
                        raise
                    outcomes[target]["starts that were split"] += 1
                    for part in parts:
                        outcomes[target].update(outcomes_after(image, part, is_zeroed=False))
            except AssertionError as failure:
                sys.exit(f"seed {seed}, after {outcomes}, with {flipped}: {failure}")
    for target, counts in outcomes.items():
        print(f"{target}: {dict(counts)}")
    assert outcomes["tables"]["right answers"] > 0, "no call was answered"


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), int(sys.argv[2]), int(sys.argv[3]) if len(sys.argv) > 3 else 1)
