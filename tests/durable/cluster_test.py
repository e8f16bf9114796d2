# SPDX-License-Identifier: BSD-3-Clause
"""cluster_test.py PROGRAMS [CLASS[.TEST]]: workers on loopback, which share no folder (docs/guides/clusters.md)."""

import http.client
import itertools
import json
import os
import re
import select
import shutil
import signal
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from unittest import mock

from durable_node import PATIENCE_S, Case, eventually, exchange, expect, run
from workers import PASSWORD, TOKEN, Server, Worker, make_folder, wait_until_even

LOOPBACK = ("--listen", "127.0.0.1:0", "--api", "127.0.0.1:0")


def workers_listed_by(worker):
    """The worker asks the controller, and answers 503 while it cannot reach it."""
    status, text = worker.text("/api/v1/cluster")
    assert status == 200, text
    return json.loads(text)["workers"]


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


@contextmanager
def published_port(target):
    """Forwards a free port to the target, as the engine of containers does. Answers wait for `delay_s`."""

    class Forward(socketserver.BaseRequestHandler):
        def handle(self):
            self.server.connections += 1
            with suppress(OSError), socket.create_connection(("127.0.0.1", target)) as inner:
                under_way = []  # The pieces of an answer travel together. A sleep for each would add their delays up.
                while True:
                    wait = max(under_way[0][0] - time.monotonic(), 0) if under_way else None
                    for source in select.select([inner, self.request], [], [], wait)[0]:
                        if not (data := source.recv(65536)):
                            return
                        if source is inner:
                            under_way.append((time.monotonic() + self.server.delay_s, data))
                        else:
                            inner.sendall(data)
                    while under_way and under_way[0][0] <= time.monotonic():
                        self.request.sendall(under_way.pop(0)[1])

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forward) as server:
        server.connections, server.delay_s, server.daemon_threads = 0, 0, True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


class ClusterCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.bank = Case.programs / "bank"

    def start_server(self, *options, name="server"):
        server = Server(self.folder / name, *options)
        self.addCleanup(server.kill)
        return server

    def start_workers(self, count=3, program=None, nodes=0, store=None):
        if nodes:  # whole nodes need the peer-to-peer services
            self.bank = Case.programs / "bank_with_all_services"
        if not store:
            self.server = self.start_server()
        self.original = make_folder(self.bank, self.folder / "original", nodes)
        flags = (*LOOPBACK, "--workers", str(count))
        self.workers = [Worker(self.original, n + 1, store or self.server.url, *flags) for n in range(count)]
        for worker in self.workers:
            self.addCleanup(worker.start(program or self.bank).kill)
        wait_until_even([worker.wait_until_ready() for worker in self.workers])
        return self.workers

    @contextmanager
    def calling(self, path, body):
        """Each caller has 20 keys. It only goes to another worker if its request cannot have been read."""
        answers = {}
        stop = threading.Event()

        def keep_calling(caller):
            keys = itertools.cycle(f"k{caller}-{number}" for number in range(20))
            for worker in itertools.cycle(self.workers[caller % 3 :] + self.workers[: caller % 3]):
                if stop.is_set():
                    return
                if worker.text("/readyz")[0] != 200:
                    continue
                try:
                    connection = worker.connect()
                except ConnectionRefusedError:
                    continue
                with closing(connection):
                    while connection.sock and not stop.is_set():  # until the worker says `Connection: close`
                        key = next(keys)
                        status, answer = exchange(connection, "POST", path.format(key), body)
                        assert status == 200, (worker.name, status, answer)
                        answers.setdefault(key, []).append(answer)
                        time.sleep(0.002)

        with ThreadPoolExecutor(6) as threads:
            callers = [threads.submit(keep_calling, caller) for caller in range(6)]
            try:
                eventually(lambda: expect(len(answers), 120))
                yield answers
            finally:
                stop.set()
            for caller in callers:
                caller.result()


class Moves(ClusterCase):
    def test_a_rolling_upgrade_fails_no_call_and_loses_no_field(self):
        workers = self.start_workers()
        with self.calling("account/{}/Deposit", {"amount": 1}) as answers:
            for worker in workers:
                self.assertFalse(any("deposits" in each[-1] for each in list(answers.values()) if each))
                worker.stop()
                expect(worker.process.returncode, 0)
                worker.start(Case.programs / "counting_bank").wait_until_ready()
            wait_until_even(workers)
            eventually(lambda: expect(all(each[-1].get("deposits", 0) > 1 for each in list(answers.values())), True))
        for key, history in answers.items():
            expect([each["total"] for each in history], list(range(1, len(history) + 1)))
            # An old worker that passes an answer on does not know the new field.
            (before_upgrade,) = {each["total"] - each["deposits"] for each in history if each.get("deposits")}
            final = {"total": len(history), "deposits": len(history) - before_upgrade}
            expect(workers[0].call(f"account/{key}/Balance"), final)
        workers[0].stop()
        expect(workers[0].start(self.bank).process.wait(PATIENCE_S), 1)
        self.assertIn("use the newer program", workers[0].log.read_text())

    def test_drain_and_sigterm_fail_no_call_of_a_kind_in_memory(self):
        workers = self.start_workers(program=Case.programs / "rate_limiter")
        with self.calling("bucket/{}/Take", {"tokens": 0}):
            self.assertIn("has no shards", workers[1].obey("drain", "worker-1"))
            expect(workers[0].metric("shards"), 0)
            workers[2].obey("resume", "worker-1")
            wait_until_even(workers)
            workers[1].stop()
            wait_until_even([workers[0], workers[2]])
        workers[0].obey("drain", "worker-3")
        workers[2].stop()
        eventually(lambda: workers[0].obey("remove", "worker-3"))

    def test_the_actors_of_a_killed_controller_answer_within_a_second_after_its_lease(self):
        workers = self.start_workers()
        controller = workers[0].status()["controller"]
        victim, other = sorted(workers, key=lambda each: each.name != controller)[:2]
        owners = [shard["worker"] for shard in other.get("")["shards"]]
        key = next(key for key in itertools.count() if owners[other.get(f"account/{key}")["shard"]] == victim.name)
        other.call(f"account/{key}/Deposit", {"amount": 5})
        victim.kill()
        begun = time.monotonic()
        expect(other.call(f"account/{key}/Deposit", {"amount": 1}), {"total": 6})
        print(f"answered after {time.monotonic() - begun:.2f} s")  # plan_test.cpp checks the time, without a clock
        eventually(lambda: self.assertNotEqual(victim.status()["controller"], controller))  # from the dead machine
        other.obey("remove", victim.name)
        expect(len(other.status()["workers"]), 2)

    def test_a_message_that_gets_its_worker_killed_waits(self):
        workers = self.start_workers(2, Case.programs / "trouble")
        poison = self.folder / "poison"
        poison.touch()

        def expect_wait():
            self.assertIn("the message Crash of notebook victim waits", "".join(w.log.read_text() for w in workers))

        try:
            workers[0].post("notebook/sender/Scatter", {"crash_while_exists": str(poison)})
        except (OSError, http.client.HTTPException):
            pass  # its answer may be lost in the first crash
        eventually(expect_wait, 240)
        poison.unlink()
        wait_until_even([worker.wait_until_ready() for worker in workers])
        expect(workers[0].dead_letters(), [])
        expect(workers[0].request("DELETE", "_paused/notebook")[0], 200)
        eventually(lambda: expect(workers[1].get("notebook/victim")["state"], {"count": 102}))


class MovesWithRouters(Moves):
    """Each peer has a router of its own, and one router has none."""

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, TROUPE_DURABLE_ROUTERS="3"))
        super().setUp()


class Upgrades(ClusterCase):
    def replace(self, worker):
        worker.stop()
        return worker.start(Case.programs / "counting_bank").wait_until_ready()

    def key_on(self, worker):
        owners = [shard["worker"] for shard in worker.get("")["shards"]]
        return next(key for key in itertools.count() if owners[worker.get(f"account/{key}")["shard"]] == worker.name)

    def test_a_lost_old_worker_holds_the_new_version_up_until_it_is_removed(self):
        old, new = self.start_workers(2)
        old.call("account/ada/Deposit", {"amount": 5})
        self.replace(new)
        self.assertIn("waits for worker-1:", eventually(lambda: new.obey("upgrade")))
        old.kill()
        awaited = r"worker-1 \(lost, and awaited for at most 5\d\d s"
        eventually(lambda: self.assertRegex(new.order("status").stdout, awaited))
        expect((new.order("status").returncode, new.text("/readyz")[0]), (3, 503))
        new.obey("remove", "worker-1")
        expect(new.call("account/ada/Deposit", {"amount": 1}), {"total": 6, "deposits": 1})

    def test_a_cluster_that_was_down_awaits_no_old_worker(self):
        first, second = self.start_workers(2)
        first.obey("down")
        expect([worker.process.wait(PATIENCE_S) for worker in self.workers], [0, 0])
        wait_until_even([second.start(Case.programs / "counting_bank").wait_until_ready()])

    def test_upgrade_now_shares_the_shards_and_no_field_is_dropped(self):
        workers = self.start_workers()
        self.assertIn("no worker waits", workers[0].order("upgrade", "--now").stderr)
        new, old = self.replace(workers[0]), workers[1]
        with self.calling("account/{}/Deposit", {"amount": 1}) as answers:
            new.obey("upgrade", "--now")
            wait_until_even(workers)
        for history in answers.values():
            expect([each["total"] for each in history], list(range(1, len(history) + 1)))
        on_new, on_old = self.key_on(new), self.key_on(old)
        status, refusal = new.post(f"account/{on_old}/Deposit", {"amount": 1, "bonus": 100})
        expect(status, 503)
        self.assertRegex(refusal["error"], "lacks a field.*it has not happened")
        totals = lambda: [new.call(f"account/{key}/Balance")["total"] for key in (on_new, on_old)]  # noqa: E731
        new.call(f"account/{on_old}/Deposit", {"amount": 10})
        new.call(f"account/{on_old}/Pay", {"to": str(on_new), "amount": 5})
        new.call(f"account/{on_new}/Pay", {"to": str(on_old), "amount": 1})
        new.call(f"account/{on_new}/Pay", {"to": str(on_old), "amount": 1, "bonus": 100})
        eventually(lambda: expect(totals(), [3, 6]))  # the last payment waits for a worker that knows its bonus
        self.server.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'troupe'")
        new.call(f"account/{on_old}/Deposit", {"amount": 0})  # an old worker may load its own shard again
        wait_until_even(workers)
        for worker in workers[1:]:
            self.replace(worker)
        eventually(lambda: expect(totals(), [3, 107]))


class Restarts(ClusterCase):
    def test_a_stopping_worker_fails_readyz_and_goes_on_taking_calls(self):
        _, worker = self.start_workers(2)
        worker.stop()
        worker.stop_delay = ("--stop-delay", "3")
        wait_until_even([self.workers[0], worker.start(self.bank).wait_until_ready()])
        begun = time.monotonic()
        worker.process.terminate()
        eventually(lambda: expect(worker.text("/readyz")[0], 503))
        wait_until_even(self.workers[:1])
        expect(worker.call("account/ada/Deposit", {"amount": 1}), {"total": 1})
        expect((worker.process.wait(PATIENCE_S), time.monotonic() - begun >= 3), (0, True))

    def test_down_names_a_worker_that_waits_for_the_store(self):
        workers = self.start_workers(2)
        victim, other = sorted(workers, key=lambda each: each.metric("controller"))
        self.server.kill()
        os.kill(int(Path(f"/proc/{victim.process.pid}/task/{victim.process.pid}/children").read_text()), signal.SIGKILL)
        victim.wait_for_line("(waits for up to)")
        refusal = other.order("down")
        expect((refusal.returncode, f"{victim.name} may still run" in refusal.stderr), (1, True))

    def test_workers_have_any_name_and_announce_a_published_port(self):
        url, folder = self.start_server().url, self.folder / "original"
        run(self.bank, "cluster", "init", "--folder", folder, "--name", "bank-0", "--name", "bank-1.eu")
        with self.assertRaisesRegex(AssertionError, "cannot be called"):
            run(self.bank, "cluster", "init", "--folder", folder, "--name", "../service")
        port = free_port()
        published = self.enterContext(published_port(port))
        flags = ("--listen", f"127.0.0.1:{port}", "--announce", f"localhost:{published.server_address[1]}")
        workers = [Worker(folder, "bank-0", url, *LOOPBACK), Worker(folder, "bank-1.eu", url, *flags, *LOOPBACK[2:])]
        for worker in workers:
            self.addCleanup(worker.start(self.bank).kill)
        wait_until_even([worker.wait_until_ready() for worker in workers])
        for key in range(12):
            workers[0].call(f"account/{key}/Deposit", {"amount": 1})
        self.assertGreater(published.connections, 0)
        with mock.patch.dict(os.environ, TROUPE_NODE_API_TOKEN=TOKEN):
            expect(json.loads(workers[1].command("call", "account", "1", "Balance")), {"total": 1})
        workers[1].stop()
        eventually(lambda: workers[0].obey("remove", "bank-1.eu"))

    def test_remove_means_the_worker_if_a_node_has_the_same_name(self):
        url, folder, troupe = self.start_server().url, self.folder / "original", Case.programs / "troupe"
        run(troupe, "cluster", "init", "--folder", folder, "--nodes", "1", "--name", "node-1")
        worker = Worker(folder, "node-1", url, *LOOPBACK, "--workers", "1")
        self.addCleanup(worker.start(troupe).kill)
        eventually(lambda: worker.wait_until_ready().obey("status"))
        self.assertIn("still runs", worker.order("remove", "node-1").stderr)
        expect(len(json.loads(worker.obey("status", "--json"))["nodes"]), 1)


class Operations(ClusterCase):
    def test_calls_wait_for_the_store_and_say_whether_they_have_happened(self):
        workers = self.start_workers(2)
        keys = [f"account/{key}" for key in range(16)]
        with ThreadPoolExecutor(len(keys)) as callers:
            deposit_all = lambda: callers.map(lambda key: workers[0].post(f"{key}/Deposit", {"amount": 1}), keys)  # noqa: E731
            expect({status for status, _ in deposit_all()}, {200})
            self.server.kill()
            first = deposit_all()
            eventually(lambda: expect(workers[0].text("/readyz")[0], 503))
            expect(workers[0].text("/livez")[0], 200)
            eventually(lambda: self.assertIn("does not reach the store", workers[1].order("status").stdout))
            first = list(first)
            second = list(deposit_all())  # now no shard of these keys has a lease
            self.server.start()
        expect({status for status, _ in first + second}, {503})
        self.assertTrue(any("it may have happened" in answer["error"] for _, answer in first))
        self.assertTrue(any("it has not happened" in answer["error"] for _, answer in second))
        for key in keys:
            expect(eventually(lambda key=key: workers[1].call(f"{key}/Balance")), {"total": 1})
        eventually(lambda: expect(workers[0].metric("waiting_call_bytes"), 0))

    def test_each_worker_serves_probes_metrics_pages_and_commands(self):
        workers = self.start_workers()
        for worker in workers:
            self.assertIn("troupe cluster", worker.text("/")[1])
            expect(worker.text("/node")[0], 200)
            metrics = worker.text("/metrics")[1]
            self.assertIn("troupe_cluster_ready 1\n", metrics)
            expect(worker.metric("workers"), 3)
            eventually(lambda worker=worker: expect(len(workers_listed_by(worker)), 3))
            shown = [worker.text(path)[1] for path in ("/statusz", "/api/v1/cluster", "/api/v1/trace")]
            child = Path(f"/proc/{worker.process.pid}/task/{worker.process.pid}/children").read_text().split()[0]
            self.assertNotIn(
                PASSWORD, "".join([*shown, metrics, worker.log.read_text(), Path(f"/proc/{child}/cmdline").read_text()])
            )
        expect(sum(worker.metric("controller") for worker in workers), 1)
        self.assertIn(
            "worker-3", run(self.bank, "cluster", "status", "--folder", self.original, "--store", self.server.url)
        )

        frozen, asked = sorted(workers, key=lambda each: each.metric("controller"))[::2]
        frozen.signal_all(signal.SIGSTOP)
        refusal = asked.order("down")
        expect(refusal.returncode, 1)
        self.assertIn(f"{frozen.name} may still run", refusal.stderr)
        frozen.signal_all(signal.SIGCONT)
        # The first order may still wait in its socket. Then it ends by itself, and nobody is left to answer.
        eventually(lambda: frozen.process.poll() is not None or frozen.obey("down"))
        expect([worker.process.wait(2) for worker in workers], [0, 0, 0])

    def test_a_worker_tells_systemd_how_it_does_and_takes_the_empty_flags_of_its_unit(self):
        folder = make_folder(self.bank, self.folder / "cluster")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(self.folder / "notify"))
            manager.settimeout(PATIENCE_S)
            flags = [
                "--folder",
                folder,
                "--name",
                "worker-1",
                "--join",
                "",
                "--address",
                "",
                "--listen",
                "",
                "--api",
                "off",
            ]
            variables = {"NOTIFY_SOCKET": manager.getsockname(), "TROUPE_DURABLE_STORE": "embedded"}
            with subprocess.Popen([self.bank, "cluster", "worker", *flags], env=os.environ | variables) as worker:
                try:
                    expect([manager.recv(100) for _ in range(3)], [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"])
                finally:
                    worker.terminate()
            expect(worker.returncode, 0)

    def test_a_node_on_a_workers_own_disk_waits_for_it(self):
        workers = self.start_workers(2, nodes=2)
        nodes = eventually(lambda: json.loads(workers[0].obey("status", "--json"))["nodes"])
        node = next(each for each in nodes if each["worker"] == "worker-2")
        for words in ("trust me", "add 3 --id=first"):
            workers[0].obey("call", node["name"], *words.split())
        eventually(lambda: expect(workers[0].obey("call", node["name"], "operation", "first"), "delivered\n"))
        self.assertIn("1 nodes stay there", workers[0].obey("drain", "worker-2"))
        workers[0].obey("resume", "worker-2")
        workers[1].kill()
        eventually(lambda: self.assertIn("it waits for worker-2, where its data is", workers[0].order("status").stdout))

        data = workers[1].folder / "nodes" / node["name"]
        data.rename(self.folder / "away")
        workers[0].kill()  # the next controller only has the store
        for worker in workers:
            worker.start(self.bank)
        eventually(lambda: self.assertIn("it has run before", workers[0].order("status").stdout))
        (self.folder / "away").rename(data)
        expect(eventually(lambda: workers[0].obey("call", node["name"], "read")), "{3}\n")

    def test_the_store_can_have_tls_and_several_hosts(self):
        certificates = make_folder(self.bank, self.folder / "tls") / "certificates"
        self.server = self.start_server()
        self.server.kill()
        data = self.server.folder / "data"
        for name, target in (("service.pem", "server.crt"), ("service.key", "server.key")):
            shutil.copy(certificates / name, data / target)
            shutil.chown(data / target, data.stat().st_uid)
        (data / "pg_hba.conf").write_text("hostssl all all 127.0.0.1/32 scram-sha-256\n")
        port = free_port()
        self.server = self.start_server("-c", "ssl=on", "-c", "listen_addresses=127.0.0.1", "-p", str(port))
        url = f"postgresql://postgres:{PASSWORD}@127.0.0.1:1,127.0.0.1:{port}/postgres"
        self.enterContext(mock.patch.dict(os.environ, TROUPE_DURABLE_ACCEPT_LOSS="true"))  # the first host is away
        (worker,) = self.start_workers(1, store=f"{url}?sslmode=verify-ca&sslrootcert={certificates}/authority.pem")
        expect(worker.call("account/ada/Deposit", {"amount": 5}), {"total": 5})
        other_authority = f"{url}?sslmode=verify-ca&sslrootcert={self.original}/certificates/authority.pem"
        expect(worker.order("status", "--store", other_authority).returncode, 1)

    def test_up_shares_the_embedded_store_and_its_actors_can_be_copied(self):
        folder = make_folder(self.bank, self.folder / "cluster")
        command = lambda name, *words: run(self.bank, "cluster", name, "--folder", folder, *words)  # noqa: E731
        down = [self.bank, "cluster", "down", "--folder", folder]
        self.addCleanup(subprocess.run, down, capture_output=True, check=False)

        def up(*words):
            api = re.search(r"page: http://(\S+)", command("up", "--workers", "3", *LOOPBACK, *words))[1]
            return lambda key, *message: json.loads(run(self.bank, "call", "account", str(key), *message, "--api", api))

        call = up()
        for key in range(12):
            call(key, "Deposit", '{"amount": 5}')
        command("kill", "worker-2")
        expect([call(key, "Balance")["total"] for key in range(12)], [5] * 12)
        command("down")
        url = self.start_server().url
        eventually(lambda: expect(run(self.bank, "durable", "copy", folder, url), "actors copied: 12\n"))
        with self.assertRaisesRegex(AssertionError, "were moved"):
            run(self.bank, "durable", "check", "--data", folder)
        call = up("--store", url)
        expect([call(key, "Balance")["total"] for key in range(12)], [5] * 12)
        command("down")
        with self.assertRaisesRegex(AssertionError, "have used PostgreSQL"):
            up()

    def test_no_call_goes_to_another_cluster_at_the_address_of_a_lost_worker(self):
        workers = self.start_workers(2)
        lost, asked = sorted(workers, key=lambda each: each.metric("controller"))
        for key in range(12):
            asked.call(f"account/{key}/Deposit", {"amount": 5})
        address = next(each["address"] for each in asked.status()["workers"] if each["name"] == lost.name)
        other_store = self.start_server(name="other").url
        stranger = Worker(self.original, 3, other_store, "--listen", address, "--api", "127.0.0.1:0")
        lost.kill()
        self.addCleanup(stranger.start(self.bank).kill)
        stranger.wait_until_ready()
        expect([asked.call(f"account/{key}/Balance")["total"] for key in range(12)], [5] * 12)


if __name__ == "__main__":
    Case.main()
