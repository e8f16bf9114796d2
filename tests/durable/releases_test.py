# SPDX-License-Identifier: BSD-3-Clause
"""releases_test.py PROGRAMS [CLASS[.TEST]]: releases of a program follow each other on one store."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from cluster_test import LOOPBACK
from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect
from workers import Server, Worker, make_folder

HOUR_MS = 3_600_000


class Releases(Case):
    program_name = "releases"

    def start_release(self, release, *flags, data="data"):
        with mock.patch.dict(os.environ, RELEASE=release):
            node = DurableNode(self.program, self.folder / data, *flags)
        self.addCleanup(node.__exit__)
        return node

    def run_release(self, release, *words):
        return subprocess.run(
            [self.program, *words],
            env=os.environ | {"RELEASE": release},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )

    def assert_refused(self, release, text):
        started = self.run_release(release, "node", "--api", "off", "--data", self.node.folder)
        self.assertNotEqual(started.returncode, 0)
        self.assertIn(text, started.stderr)

    def check(self, release, code, store=None):
        done = self.run_release(release, "durable", "check", "--json", "--data", store or self.node.folder)
        self.assertEqual(done.returncode, code, done)
        return json.loads(done.stdout)

    def stored_files(self):
        return {path.name: path.read_bytes() for path in self.node.folder.glob("durable/*") if path.name != "lock.mdb"}

    def test_a_refused_release_leaves_the_way_back_open(self):
        self.node.call("wallet/ada/Add", {"amount": 100})
        self.node.stop()
        for release, text in {"required": "owner is required", "forgetful": "total is deprecated"}.items():
            self.assert_refused(release, text)
            self.assertIn(text, self.check(release, 1)["refusals"][0])
        expect(self.start().call("wallet/ada/Get"), {"total": 100})

    def test_a_migration_keeps_the_value_of_a_deprecated_field(self):
        for key in ("ada", "bob"):
            self.node.call(f"wallet/{key}/Add", {"amount": 100})
        self.node.stop()
        node = self.start_release("widened")
        expect(node.call("wallet/ada/Add", {"amount": 1}), {"total": 101})
        stored = [node.get(f"wallet/{key}")["state"].get("total") for key in ("ada", "bob")]
        expect(stored, [None, 100])  # the old value shows until it is migrated
        node.stop()
        self.assert_refused("first", "use the newer program")
        self.assert_refused("forgetful", "total is deprecated")  # bob is not migrated yet
        node = self.start_release("widened")
        expect([node.call(f"wallet/{key}/Get")["total"] for key in ("ada", "bob")], [101, 100])

    def test_a_table_keeps_its_name_while_a_timer_waits(self):
        self.node.call("wallet/ada/Remind", {"after_ms": HOUR_MS})
        self.node.stop()
        self.assert_refused("renamed", "a timer with the table changes.Ring waits for the actor ada")
        self.assertIn("changes.Ring", self.check("renamed", 1)["refusals"][0])
        node = self.start()
        node.call("wallet/ada/Cancel")
        node.stop()
        node = self.start_release("renamed")
        node.call("wallet/ada/Remind")
        eventually(lambda: expect(node.call("wallet/ada/Get"), {"total": 1}))

    def test_a_check_sees_the_journal_and_changes_nothing(self):
        self.node.call("wallet/ada/Add", {"amount": 100})
        self.node.call("wallet/bob/Remind", {"after_ms": HOUR_MS})
        while_running = self.check("widened", 0)
        counts = {"states": 2, "older_states": 2, "messages": 0, "timers": 1, "tasks": 0, "dead_letters": 0}
        counts |= {"entries": 0, "flows": 0}
        expect(while_running["kinds"], [{"kind": "wallet", "version": 2, "stored_version": 1} | counts])
        backup = self.folder / "backup"
        self.run_release("first", "durable", "backup", "--data", self.node.folder, backup)
        expect(self.check("widened", 0, backup), while_running)
        self.kill()
        before = self.stored_files()
        expect(self.check("widened", 0), while_running)
        self.assertEqual(self.stored_files(), before)
        expect(self.start().call("wallet/ada/Get"), {"total": 100})

    def test_a_check_runs_while_the_node_commits(self):
        def add():
            for number in range(300):
                self.node.call(f"wallet/k{number}/Add", {"amount": 1})

        counted = [0]
        with ThreadPoolExecutor(1) as caller:
            adding = caller.submit(add)
            while not adding.done():
                counted.append(self.check("widened", 0)["kinds"][0]["states"])
            adding.result()
        expect(counted, sorted(counted))
        expect(self.check("widened", 0)["kinds"][0]["states"], 300)

    def test_a_check_says_what_would_fail_and_what_the_program_lacks(self):
        self.node.call("wallet/ada/Add", {"amount": -1})
        for release, code, line in (
            ("first", 0, "wallet: version 1 (stored 1); states 1 (older 0), "),
            ("widened", 1, "states that cannot be read or migrated: 1 (such as ada: a wallet is overdrawn)"),
            ("empty", 3, "not in this program: wallet: states: 1 (such as ada)"),
        ):
            done = self.run_release(release, "durable", "check", "--data", self.node.folder)
            self.assertEqual(done.returncode, code, done)
            self.assertIn(line, done.stdout)

    def test_a_check_explains_a_store_that_it_cannot_read(self):
        def complaint(store):
            done = self.run_release("first", "durable", "check", "--data", store)
            expect((done.returncode, done.stdout), (1, ""))
            return done.stderr

        self.assertIn("there are no durable actors", complaint(self.folder / "nothing"))
        self.assertFalse((self.folder / "nothing").exists())
        self.assertNotIn("s3cret", complaint("postgresql:/u:s3cret@h/db"))
        self.node.call("wallet/ada/Add", {"amount": 1})
        self.node.stop()
        os.truncate(max(self.node.folder.glob("durable/*.sst")), 100)
        self.assertIn("are damaged", complaint(self.node.folder))

    def test_a_check_of_a_cluster_folder(self):
        worker = Worker(make_folder(self.program, self.folder / "cluster"), 1, "embedded", *LOOPBACK, "--workers", "1")
        self.addCleanup(worker.start(self.program).kill)
        worker.wait_until_ready().call("wallet/ada/Add", {"amount": 1})
        expect(self.check("widened", 0, worker.folder)["kinds"][0]["older_states"], 1)

    def test_a_program_that_does_not_fit_leaves_the_store_on_lmdb(self):
        worker = Worker(make_folder(self.program, self.folder / "cluster"), 1, "embedded", *LOOPBACK, "--workers", "1")
        self.addCleanup(worker.start(self.program).kill)
        worker.wait_until_ready().call("wallet/ada/Add", {"amount": 1})
        self.node.stop()
        store = self.node.folder / "durable"
        store.rename(self.folder / "replaced")
        self.run_release("first", "durable", "backup", "--data", worker.folder, store)
        self.assertIn("does not fit", self.run_release("required", "node", "--data", self.node.folder).stderr)
        expect((store / "format").read_text(), "troupe durable actors 5\n")

    def test_a_check_of_postgres(self):
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        for _ in range(2):  # so the first check has made none
            self.assertIn("no tables", self.run_release("first", "durable", "check", "--store", server.url).stderr)
        node = self.start_release("first", "--store", server.url, data="other")
        node.call("wallet/ada/Add", {"amount": 1})
        expect(self.check("widened", 0, server.url)["kinds"][0]["older_states"], 1)
        expect(self.check("first", 0, server.url)["kinds"][0]["stored_version"], 1)


if __name__ == "__main__":
    Case.main()
