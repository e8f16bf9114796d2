# SPDX-License-Identifier: BSD-3-Clause
"""kills_test.py BANK KILLS: kills a bank again and again while callers use it, and repeat what got no answer.

In the end each call must have happened exactly once, and the history must be linearizable. The second part needs Go.
Without it the test counts as skipped, or fails with CI=true."""

from __future__ import annotations

import http.client
import itertools
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from durable_node import PATIENCE_S, DurableNode, exchange, expect, run

SKIPPED = 77
CALLERS = 8
# The search for an order doubles with each payment that an account gets. So the calls move on to other accounts.
GROUP_CALLS, GROUP_ACCOUNTS = 60, 3


@dataclass
class Operation:
    """linearizable/main.go reads these."""

    account: str
    message: str  # or "Arrival", for the deposit that a payment sends
    amount: int = 0
    to: str = ""
    once: str = ""  # the idempotency key
    total: int | None = None  # the answer; a refusal and an arrival have none
    begun: int = 0
    ended: int = 0

    def send(self, connection: http.client.HTTPConnection) -> tuple[int, dict]:
        body = {"Deposit": {"amount": self.amount}, "Pay": {"to": self.to, "amount": self.amount}}.get(self.message)
        headers = {"Idempotency-Key": self.once} if self.once else {}
        return exchange(connection, "POST", f"account/{self.account}/{self.message}", body, headers)

    def try_once(self, connection: http.client.HTTPConnection) -> None:
        self.begun = self.begun or time.monotonic_ns()
        status, answer = self.send(connection)
        if status == 200 or (status == 409 and self.message == "Pay"):
            self.total, self.ended = answer.get("total"), time.monotonic_ns()
        else:
            assert status == 503, (self, status, answer)


class Load:
    def __init__(self) -> None:
        self.history: list[Operation] = []
        self.numbers = itertools.count()
        self.latest: list[Operation | None] = [None] * CALLERS
        self.repeated = 0

    def draw(self) -> Operation:
        number = next(self.numbers)
        account, to = (f"{number // GROUP_CALLS}-{random.randrange(GROUP_ACCOUNTS)}" for _ in range(2))
        message = random.choice(["Deposit", "Pay", "Balance"])
        operation = Operation(account, message)
        if message != "Balance":
            operation = Operation(account, message, random.randint(1, 1000), to, f"call {number}")
        self.history.append(operation)
        return operation

    def unanswered(self) -> list[Operation]:
        return [operation for operation in self.latest if operation and not operation.ended]

    def keep_calling(self, caller: int, connection: http.client.HTTPConnection, answers: threading.Semaphore) -> None:
        """Returns when the connection breaks."""
        with closing(connection):
            while True:
                operation = self.latest[caller]
                if not operation or operation.ended:
                    operation = self.latest[caller] = self.draw()
                try:
                    operation.try_once(connection)
                except (ConnectionError, http.client.HTTPException):
                    return
                if operation.ended:
                    answers.release()

    def run_and_kill(self, bank: Path, data: Path) -> None:
        answers = threading.Semaphore(0)
        with ThreadPoolExecutor(CALLERS) as threads, DurableNode(bank, data) as node:
            callers = [threads.submit(self.keep_calling, caller, node.connect(), answers) for caller in range(CALLERS)]
            # Answers are counted, not seconds, so that a busy machine tests as much as an idle one.
            is_answering = all(answers.acquire(timeout=PATIENCE_S) for _ in range(random.randrange(200)))
            time.sleep(random.uniform(0, 0.005))
            is_running = node.process.poll() is None
        for caller in callers:
            caller.result()
        assert is_answering and is_running, f"the bank has failed by itself:\n{node.log.read_text()}"
        self.repeated += len(self.unanswered())


def kill_while_starting(bank: Path, data: Path) -> None:
    command = [bank, "node", "--data", data, "--api", "off"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        time.sleep(random.uniform(0, 0.1))
        process.kill()
        expect(process.wait(), -9)


def read_totals(node: DurableNode, wanted: dict[str, int]) -> list[Operation]:
    """Reads each account, and checks that it has the wanted total."""
    reads = [Operation(account, "Balance") for account in sorted(wanted)]
    with closing(node.connect()) as connection:
        for read in reads:
            read.try_once(connection)
    expect([(read, wanted[read.account]) for read in reads if read.total != wanted[read.account]], [])
    return reads


def finish(node: DurableNode, load: Load, wait_for_messages: Callable[[], None]) -> list[Operation]:
    """Checks that each call has happened once. Returns the whole history, which ends with a read of each account."""
    with closing(node.connect()) as connection:
        for operation in load.unanswered():
            operation.try_once(connection)
    expect(load.unanswered(), [])
    node.request("DELETE", "_paused/account")  # by chance, a message that was under way at several kills may wait
    wait_for_messages()

    changes = [operation for operation in load.history if operation.once]
    deposits = [each for each in changes if each.message == "Deposit"]
    payments = [each for each in changes if each.message == "Pay" and each.total is not None]
    wanted = dict.fromkeys([each.account for each in load.history] + [each.to for each in changes], 0)
    for each in deposits:
        wanted[each.account] += each.amount
    for each in payments:
        wanted[each.account] -= each.amount
        wanted[each.to] += each.amount

    read_totals(node, wanted)
    expect(node.dead_letters(), [])
    settled = time.monotonic_ns()

    with closing(node.connect()) as connection:
        for operation in random.sample(changes, min(len(changes), 200)):
            status, answer = operation.send(connection)
            assert status in (200, 409) and answer.get("total") == operation.total, (operation, status, answer)
    reads = read_totals(node, wanted)
    expect(sum(read.total for read in reads), sum(each.amount for each in deposits))
    arrivals = [Operation(each.to, "Arrival", each.amount, begun=each.begun, ended=settled) for each in payments]
    print(f"{len(load.history)} calls, {len(payments)} payments, {load.repeated} repeats")
    assert payments and load.repeated
    return load.history + arrivals + reads


def with_stale_read(history: list[Operation]) -> tuple[str, list[Operation]]:
    """The last read of one account gets a total that it has had earlier."""
    last = {operation.account: operation for operation in history}
    earlier = next(each for each in history if each.total not in (None, last[each.account].total))
    read = last[earlier.account]
    return read.account, [replace(read, total=earlier.total) if each is read else each for each in history]


def has_go() -> bool:
    version = re.match(r"go1\.(\d+)", run("go", "env", "GOVERSION")) if shutil.which("go") else None
    return bool(version and int(version[1]) >= 27)


def build_checker(folder: Path) -> Path:
    checker = folder / "linearizable"
    run("go", "build", "-C", Path(__file__).parent / "linearizable", "-buildvcs=false", "-o", checker, timeout=600)
    return checker


def check_order(history: list[Operation], folder: Path) -> None:
    checker = build_checker(folder)

    def wrong_accounts(operations: list[Operation]) -> list[str]:
        return run(checker, typed=json.dumps([asdict(each) for each in operations]), timeout=600).split()

    if wrong := wrong_accounts(history):
        calls = sorted((each for each in history if each.account == wrong[0]), key=lambda each: each.begun)
        sys.exit("\n".join([f"not linearizable: {wrong}", *map(str, calls)]))
    account, stale = with_stale_read(history)
    expect(wrong_accounts(stale), [account])
    print("the history is linearizable, and with a stale read it is not")


def main(bank: Path, kills: int) -> int:
    os.environ["GOTOOLCHAIN"] = "local"
    with tempfile.TemporaryDirectory() as name:
        data = Path(name) / "data"
        load = Load()
        for kill in range(kills):
            if kill % 5 == 3:
                kill_while_starting(bank, data)
            else:
                load.run_and_kill(bank, data)
        with DurableNode(bank, data) as node:
            history = finish(node, load, node.wait_for_messages)
        if not has_go():
            print("no Go >= 1.27: the history is not checked for linearizability")
            return 1 if os.environ.get("CI") == "true" else SKIPPED
        check_order(history, Path(name))
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), int(sys.argv[2])))
