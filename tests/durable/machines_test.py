# SPDX-License-Identifier: BSD-3-Clause
"""machines_test.py BANK SECONDS: three workers and PostgreSQL, each in a network namespace of its own, under faults.

Workers are killed, frozen and cut off, and the server is killed. The checks are those of kills_test.py. All traffic
passes a router, which is the namespace of this program. The test is skipped if namespaces cannot be made."""

from __future__ import annotations

import http.client
import os
import random
import signal
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from durable_node import eventually, expect
from kills_test import CALLERS, SKIPPED, Load, build_checker, check_order, finish, has_go
from workers import PASSWORD, Server, Worker, make_folder, wait_until_even

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))
from namespaces import add_machine, address, dropped, run_again_in_namespace  # noqa: E402

SERVER = 4  # the number of its machine


class Faults:
    """Each fault lasts until all actors answer on another worker, if that is to be expected."""

    def __init__(self, server: Server, workers: list[Worker]) -> None:
        self.server, self.workers = server, workers
        self.struck: Counter[str] = Counter()

    def others_go_on(self, victim: int) -> None:
        def check() -> None:
            others = [each for number, each in enumerate(self.workers, 1) if number != victim]
            expect(sum(each.metric("shards") for each in others), 256)
            for key in range(8):
                random.choice(others).call(f"account/probe-{key}/Balance")

        eventually(check, 30)

    def kill(self, victim: int) -> None:
        worker = self.workers[victim - 1]
        worker.kill()
        self.others_go_on(victim)
        worker.start(worker.program)

    def freeze(self, victim: int) -> None:
        self.workers[victim - 1].signal_all(signal.SIGSTOP)
        self.others_go_on(victim)
        self.workers[victim - 1].signal_all(signal.SIGCONT)

    def cut(self, victim: int, partners: set[int], inward: bool = True, outward: bool = True) -> None:
        partners = partners - {victim}
        with dropped(
            [(victim, each) for each in partners if outward] + [(each, victim) for each in partners if inward]
        ):
            self.others_go_on(victim)

    def kill_server(self, _: int) -> None:
        self.server.kill(signal.SIGKILL)
        time.sleep(random.uniform(0, 4))
        self.server.start()

    def strike_for(self, seconds: float) -> None:
        """Each sort of fault strikes at least once."""
        sorts: dict[str, Callable[[int], None]] = {
            "killed": self.kill,
            "frozen": self.freeze,
            "cut off": lambda victim: self.cut(victim, {1, 2, 3, SERVER}),
            "mute": lambda victim: self.cut(victim, {1, 2, 3, SERVER}, inward=False),
            "deaf to workers": lambda victim: self.cut(victim, {1, 2, 3}, outward=False),
            "server killed": self.kill_server,
        }
        end = time.monotonic() + seconds
        while not self.struck or time.monotonic() < end:
            for name in random.sample(sorted(sorts), len(sorts)):
                sorts[name](random.randint(1, 3))
                self.struck[name] += 1
                wait_until_even([worker.wait_until_ready() for worker in self.workers])
                time.sleep(random.uniform(0, 1))


def keep_calling(load: Load, caller: int, workers: list[Worker], stop: threading.Event) -> None:
    """A call without an answer is repeated on another worker, while the first one may still carry it out."""
    while not stop.is_set():
        try:
            with closing(random.choice(workers).connect()) as connection:
                connection.sock.settimeout(random.choice([1, 12]))
                for _ in range(50):
                    operation = load.latest[caller]
                    if not operation or operation.ended:
                        operation = load.latest[caller] = load.draw()
                    else:
                        load.repeated += 1
                    operation.try_once(connection)
                    time.sleep(0.01)
                    if not operation.ended:
                        break
        except (OSError, http.client.HTTPException):
            time.sleep(0.05)


def wait_for_messages(workers: list[Worker]) -> None:
    # A shard counts its messages once it has read its records, which a call makes sure of.
    for page in workers[0].pages("account", "actors", 1000):
        for actor in page:
            workers[0].get(actor["path"])

    def check() -> None:
        held = [shard for worker in workers for shard in worker.get("")["shards"] if shard["epoch"]]
        expect((len(held), sum(shard["messages"] for shard in held)), (256, 0))

    eventually(check)


def play(bank: Path, seconds: float, folder: Path, at_the_end: ExitStack) -> None:
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    machines = {number: add_machine(number, at_the_end) for number in (1, 2, 3, SERVER)}
    rules = folder / "pg_hba.conf"
    rules.write_text("host all all 10.7.0.0/16 scram-sha-256\n")
    rules.chmod(0o644)
    options = ("-c", f"listen_addresses={address(SERVER)}", "-c", f"hba_file={rules}")
    server = Server(folder / "server", *options, prefix=machines[SERVER])
    at_the_end.callback(server.kill)
    original = make_folder(bank, folder / "original")
    url = f"postgresql://postgres:{PASSWORD}@{address(SERVER)}/postgres"
    workers = [Worker(original, n, url, "--api", f"{address(n)}:4080", prefix=machines[n]) for n in (1, 2, 3)]
    for worker in workers:
        at_the_end.callback(worker.start(bank).kill)
    try:
        wait_until_even([worker.wait_until_ready() for worker in workers])
        load, faults, stop = Load(), Faults(server, workers), threading.Event()
        with ThreadPoolExecutor(CALLERS) as threads:
            callers = [threads.submit(keep_calling, load, caller, workers, stop) for caller in range(CALLERS)]
            try:
                faults.strike_for(seconds)
            finally:
                stop.set()
        for caller in callers:
            caller.result()
        print(dict(faults.struck))
        check_order(finish(workers[0], load, lambda: wait_for_messages(workers)), folder)
    except BaseException:
        for worker in workers:
            print(f"---- {worker.name}", *worker.log.read_text().splitlines()[-40:], sep="\n")
        raise


def main(bank: Path, seconds: float) -> int:
    os.environ["GOTOOLCHAIN"] = "local"
    os.environ["PATH"] += ":/usr/sbin"
    if not has_go():
        print("no Go >= 1.27, which checks the history")
        return 1 if os.environ.get("CI") == "true" else SKIPPED
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        if "--in-namespace" in sys.argv:
            with ExitStack() as at_the_end:
                play(bank, seconds, folder, at_the_end)
            return 0
        build_checker(folder)  # this may download a module, which is impossible in the namespace
    return run_again_in_namespace()


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), float(sys.argv[2])))
