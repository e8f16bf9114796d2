# SPDX-License-Identifier: BSD-3-Clause
"""snapshot_test.py PROGRAMS [CLASS[.TEST]]: snapshots of durable actors (docs/guides/durable-actors.md#snapshots)."""

import json
import os
import random
import re
import signal
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from cluster_test import LOOPBACK, ClusterCase
from durable_node import Case, DurableNode, eventually, exchange, expect, run
from workers import TOKEN, Worker, make_folder, wait_until_even

ACCOUNTS = 40
MONEY = ACCOUNTS * 1000


def money_in(cut):
    assert cut["consistent"], cut["why"]
    expect(cut["in_flight"], len(cut["messages"]))
    money = sum(each["state"]["total"] for each in cut["actors"])
    money += sum(each["body"]["amount"] for each in cut["messages"])
    expect(sum(sum(total["sums"].values()) for total in cut["totals"]), money)
    return money


@contextmanager
def paying(node):
    stop = threading.Event()

    def pay(seed):
        choose = random.Random(seed).randrange
        with closing(node.connect()) as connection:
            while not stop.is_set():
                payment = {"to": f"a{choose(ACCOUNTS)}", "amount": choose(1, 50)}
                answer = exchange(connection, "POST", f"account/a{choose(ACCOUNTS)}/Pay", payment)
                assert answer[0] in (200, 409, 503), answer

    for number in range(ACCOUNTS):
        node.call(f"account/a{number}/Deposit", {"amount": 1000})
    with ThreadPoolExecutor(6) as threads:
        payers = [threads.submit(pay, seed) for seed in range(6)]
        try:
            yield
        finally:
            stop.set()
        for payer in payers:
            payer.result()


def check_cuts(nodes, path="/api/v1/snapshot"):
    """Goes on until ten have had messages in flight."""
    with_messages = 0
    for number in range(90):
        cut = nodes[number % len(nodes)].call(path)
        expect(money_in(cut), MONEY)
        with_messages += cut["in_flight"] > 0
        if with_messages == 10:
            return
    raise AssertionError(f"only {with_messages} snapshots had messages in flight")


def open_accounts(node, count, digits):
    def deposit(first):
        with closing(node.connect()) as connection:
            for number in range(first, count, 128):
                expect(exchange(connection, "POST", f"account/{number:!>{digits}}/Deposit", {"amount": 1})[0], 200)

    with ThreadPoolExecutor(128) as threads:
        list(threads.map(deposit, range(128)))


class BothStores(ClusterCase):
    def setUp(self):
        super().setUp()
        self.bank = Case.programs / "bank_with_all_services"  # only this one has the command `snapshot`

    def start_local_workers(self):
        folder = make_folder(self.bank, self.folder / "cluster")
        workers = [Worker(folder, number, "embedded", *LOOPBACK) for number in (1, 2, 3)]
        for worker in workers:
            worker.folder = folder
            self.addCleanup(worker.start(self.bank).kill)
        wait_until_even([worker.wait_until_ready() for worker in workers])
        return workers


class Clusters(BothStores):
    def check_across_a_kill(self, workers):
        first, second, killed = workers
        with paying(first):
            check_cuts(workers)
            self.assertIn("consistent, 3 participants", second.command("snapshot", "--token", TOKEN))
            killed.kill()
            for _ in range(300):  # until the others have its shards
                cut = second.call("/api/v1/snapshot")
                expect(money_in(cut), MONEY)
                if len(cut["participants"]) == 2:
                    break
                time.sleep(0.1)
            wait_until_even([first, second])
            expect(second.get(f"/api/v1/snapshot/{cut['id']}"), cut)
            check_cuts([first, second])
            second.obey("drain", second.name)
            expect(money_in(second.call("/api/v1/snapshot")), MONEY)
            expect(money_in(json.loads(first.obey("snapshot", "--json", "--token", TOKEN))), MONEY)
        self.assertIn("wants a token", first.failing_command("snapshot"))
        self.assertIn("wants a token", first.order("snapshot").stderr)

    def test_local_store(self):
        self.check_across_a_kill(self.start_local_workers())

    def test_workers_with_only_durable_actors(self):
        self.bank = Case.programs / "bank"
        workers = self.start_local_workers()
        with paying(workers[0]):
            check_cuts(workers, "_snapshot")
            expect(money_in(json.loads(workers[0].obey("snapshot", "--json", "--token", TOKEN))), MONEY)

    def test_a_frozen_worker_is_passed_over(self):
        workers = {worker.name: worker for worker in self.start_local_workers()}
        listed = [workers[entry["name"]] for entry in workers["worker-1"].status()["workers"]]
        listed[-1].signal_all(signal.SIGSTOP)  # it is asked first
        begun = time.monotonic()
        self.assertIn(": consistent", listed[0].obey("snapshot", "--token", TOKEN))
        self.assertLess(time.monotonic() - begun, 30)

    def test_postgres(self):
        self.check_across_a_kill(self.start_workers())
        self.server.kill()
        self.assertIn("the store cannot be read", self.workers[0].failing_command("snapshot", "--token", TOKEN))
        self.server.start()
        expect(money_in(self.workers[0].call("/api/v1/snapshot")), MONEY)


class SlowStore(ClusterCase):
    def test_a_waiting_snapshot_gets_its_status_early_and_a_failure_in_its_body(self):
        (worker,) = self.start_workers(1)
        self.server.sql("ALTER SYSTEM SET post_auth_delay = 2; SELECT pg_reload_conf()")  # Each snapshot connects.
        eventually(lambda: expect(self.server.sql("SHOW post_auth_delay"), "2s"))
        connections = [self.enterContext(closing(worker.connect())) for _ in range(4)]
        for connection in connections:
            connection.request("POST", "/api/v1/durable/_snapshot")
        responses = [connection.getresponse() for connection in connections]
        expect([response.status for response in responses], [200] * 4)
        self.assertLess(len(worker.get("_snapshot")["snapshots"]), 3)
        self.server.kill()
        bodies = [response.read() for response in responses]
        expect(sum(body.startswith(b" ") for body in bodies), 3)
        last = max(map(json.loads, bodies), key=lambda cut: cut["id"])
        expect((last["state"], last["consistent"], last["actors"]), ("aborted", False, []))
        self.assertIn("the store cannot be read", last["why"])


class OneNode(Case):
    program_name = "bank"

    def test_the_sum_is_right_while_payments_run(self):
        with paying(self.node):
            check_cuts([self.node], "_snapshot")
        self.node.wait_for_messages()
        self.assertRegex(self.node.command("durable", "snapshot"), f"actors +account +Account +40 +total {MONEY}")
        expect(len(self.node.call("_snapshot?limit=3")["actors"]), 3)
        self.assert_error(self.node.post("_snapshot?limit=some"), 400, "limit")

    def test_a_snapshot_of_the_network_has_no_actors(self):
        with DurableNode(self.programs / "bank_with_all_services", self.folder / "other") as node:
            node.call("account/ada/Deposit", {"amount": 5})
            self.assertIn("consistent, 1 participant,", node.command("snapshot"))
            self.assertNotIn("actors", json.loads(node.command("snapshot", "--json")))

    def test_a_damaged_actor_gives_the_exit_code_3(self):
        """Only LMDB can name the damaged record. With RocksDB, the snapshot fails as a whole."""
        worker = Worker(make_folder(self.program, self.folder / "cluster"), 1, "embedded", *LOOPBACK, "--workers", "1")
        self.addCleanup(worker.start(self.program).kill)
        worker.wait_until_ready().call("account/ada/Deposit", {"amount": int.from_bytes(b"findable", "little")})
        with (worker.folder / "durable/data.mdb").open("r+b") as file:
            for found in re.finditer(b"findable", file.read()):
                os.pwrite(file.fileno(), b"damaged!", found.start())
        command = [self.program, "durable", "snapshot", "--api", worker.api, "--token", TOKEN]
        for flags in ([], ["--json"]):
            done = subprocess.run(command + flags, capture_output=True, text=True, check=False)
            expect((done.returncode, "damaged actors: 1" in done.stdout), (3, True))
        self.assertRegex(done.stderr, "not consistent .*damaged")

    def test_a_full_disk_is_one_error(self):
        command = [self.program, "durable", "snapshot", "--json", "--api", self.node.api]
        with open("/dev/full", "wb") as full:
            done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, check=False)
        expect((done.returncode, done.stderr.count("\n"), "No space" in done.stderr), (1, 1, True))

    def test_half_an_answer_names_the_limit_for_readers(self):
        with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as threads:
            server.settimeout(30)
            address = f"127.0.0.1:{server.getsockname()[1]}"
            command = [self.program, "durable", "snapshot", "--json", "--api", address]
            done = threads.submit(subprocess.run, command, capture_output=True, text=True, timeout=30)
            with server.accept()[0] as connection:
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 9000000\r\n\r\n" + b"{\n" * 500_000)
                connection.shutdown(socket.SHUT_WR)
                self.assertIn("not read for 10 s", done.result().stderr)

    def test_the_rate_and_the_kept_snapshots_have_limits(self):
        oldest = self.node.call("_snapshot")["id"]
        answers = (self.node.post("_snapshot") for _ in range(2000))
        if self.is_sanitized():  # The node is then too slow to exceed its rate of ten snapshots a second.
            expect([next(answers)[0] for _ in range(8)], [200] * 8)
        else:
            self.assert_error(next(each for each in answers if each[0] != 200), 429, "just now")
        expect(len(self.node.get("_snapshot")["snapshots"]), 8)
        self.assert_error(self.node.request("GET", f"_snapshot/{oldest}"), 404)
        self.assertIn("consistent", self.node.command("durable", "snapshot"))


class Large(BothStores):
    def check(self, workers):
        count, worker = 100_000, workers[0]
        open_accounts(worker, count, 40)
        with paying(worker):
            stalled = [worker.connect() for _ in range(4)]
            stalled[0].request("POST", "/api/v1/snapshot")
            response = stalled[0].getresponse()
            for connection in stalled[1:]:
                connection.request("POST", "/api/v1/snapshot")
            taken = b""
            while not worker.get("_snapshot")["snapshots"]:
                taken += response.read(1 << 15)  # A reader that takes nothing for 10 s would be disconnected.
                self.assertFalse(response.isclosed())
                time.sleep(0.1)
            status, answer = worker.post("_snapshot")
            expect((status, "under way" in answer["error"]), (429, True))
            cut = json.loads(taken + response.read())
            expect(money_in(cut), MONEY + count)
            kept = worker.get(f"_snapshot/{cut['id']}")
            expect((kept["shortened"], kept["actors"], kept["totals"]), (True, [], cut["totals"]))
            expect(kept.keys() - {"shortened"}, cut.keys() - {"shortened"})
            for connection in stalled:
                connection.close()
            cut = json.loads(run(self.bank, "snapshot", "--json", "--api", worker.api, "--token", TOKEN))
            expect(money_in(cut), MONEY + count)
            with closing(worker.connect()) as connection:
                connection.request("POST", "/api/v1/snapshot")
            eventually(lambda: expect(worker.get("_snapshot")["snapshots"][0]["why"], "its reader has left"))
            aborted = worker.get("_snapshot")["snapshots"][0]
            expect((aborted["shortened"], worker.get(f"_snapshot/{aborted['id']}")["actors"]), (True, []))
        expect([each.metric("failed_commits_total") for each in workers], [0, 0, 0])

    def test_local_store(self):
        self.check(self.start_local_workers())

    def test_postgres(self):
        self.check(self.start_workers())


if __name__ == "__main__":
    Case.main()
