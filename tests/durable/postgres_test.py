# SPDX-License-Identifier: BSD-3-Clause
"""postgres_test.py PROGRAMS [CLASS[.TEST]]: a bank whose actors are in a real server of PostgreSQL."""

import json
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from durable_node import PATIENCE_S, REPOSITORY, Case, DurableNode, eventually, expect, run


class Postgres(Case):
    program_name = "bank"

    def setUp(self):
        super().setUp()
        self.embedded = self.node
        self.url = f"postgresql://postgres:s3cret@/postgres?host={self.folder}/server"
        self.start_server()

    def start_server(self, *options):
        log = self.folder / "server.log"
        with log.open("w") as output:
            command = [REPOSITORY / "tests/support/postgres_server", self.folder / "server", *options]
            self.server = subprocess.Popen(command, stderr=output)
        self.addCleanup(self.crash_server)
        eventually(lambda: self.assertIn("ready to accept connections", log.read_text()))

    def crash_server(self):
        self.server.send_signal(signal.SIGQUIT)
        self.server.wait(PATIENCE_S)

    def start_on_postgres(self, name):
        node = DurableNode(self.program, self.folder / name, "--store", self.url)
        self.addCleanup(node.__exit__)
        return node

    def complaint(self, *words):
        done = subprocess.run([self.program, *words], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertNotIn("s3cret", done.stdout + done.stderr)
        return done.stderr

    def test_another_process_takes_over_from_a_frozen_one(self):
        first = self.start_on_postgres("first")
        expect(first.call("account/ada/Deposit", {"amount": 5}, once="opening"), {"total": 5})
        second = self.start_on_postgres("second")
        first.process.send_signal(signal.SIGSTOP)
        expect(eventually(lambda: second.call("account/ada/Deposit", {"amount": 5}, once="opening")), {"total": 5})
        expect(second.call("account/ada/Pay", {"to": "bob", "amount": 2}), {"total": 3})
        first.process.send_signal(signal.SIGCONT)
        with ThreadPoolExecutor(1) as caller:
            stale = caller.submit(first.post, "account/ada/Balance")
            first.wait_for_line("(another process has taken over)")
            second.stop()
            self.assertNotEqual(stale.result(), (200, {"total": 5}))
        eventually(lambda: expect(first.totals(), {"ada": 3, "bob": 2}))

    def test_each_payment_happens_once_while_the_server_crashes(self):
        node = self.start_on_postgres("node")
        payers = [f"k{number}" for number in range(4)]
        paid = dict.fromkeys(payers, 0)
        wanted = 0

        def pay(key):
            while paid[key] < wanted:
                eventually(lambda: node.call(f"account/{key}/Pay", {"to": "shop", "amount": 1}, once=str(paid[key])))
                paid[key] += 1

        for key in payers:
            node.call(f"account/{key}/Deposit", {"amount": 1000})
        with ThreadPoolExecutor(len(payers)) as callers:
            for wanted in (200, 400, 600):
                running = [callers.submit(pay, key) for key in payers]
                eventually(lambda least=wanted - 190: self.assertGreater(max(paid.values()), least))
                self.crash_server()
                self.start_server()
                for each in running:
                    each.result()
        eventually(lambda: expect(node.totals(), dict.fromkeys(payers, 400) | {"shop": 2400}))
        self.assertIn("PostgreSQL at", node.log.read_text())
        self.assertNotIn("s3cret", node.log.read_text())

    def test_copies_in_both_directions(self):
        self.embedded.call("account/ada/Deposit", {"amount": 5})
        self.embedded.call("account/ada/Pay", {"to": "bob", "amount": 2}, once="rent")
        self.embedded.wait_for_messages()
        copy = ("durable", "copy", self.embedded.folder, self.url)
        self.complaint(*copy)  # its node still runs
        self.embedded.stop()
        expect(json.loads(run(self.program, *copy, "--json")), {"actors": 2})
        self.assertIn("name an empty one", self.complaint(*copy))
        both = ("node", "--api", "off", "--data", self.embedded.folder, "--store", self.url)
        self.assertIn("move its folder `durable` away", self.complaint(*both))

        node = self.start_on_postgres("node")
        expect(node.call("account/ada/Pay", {"to": "bob", "amount": 2}, once="rent"), {"total": 3})
        expect(node.call("account/bob/Deposit", {"amount": 1}), {"total": 3})
        back = ("durable", "copy", self.url, self.folder / "back")
        self.assertIn("another process uses it", self.complaint(*back))
        node.stop()
        run(self.program, *back)
        expect(self.start("back").totals(), {"ada": 3, "bob": 3})

    def test_processes_that_start_together_all_run(self):
        with ThreadPoolExecutor(4) as starters:
            nodes = list(starters.map(self.start_on_postgres, "abcd"))
        eventually(lambda: expect(sum(node.metric("shards") for node in nodes), 256))

    def test_no_message_has_the_password(self):
        for url in (f"{self.url}/nothing", "postgresql://u:a@s3cret@h/db", "postgresql://u:s3cret%@h",
                    "postgresql://u:s3cret/x@h/db", "mysql://u:s3cret@h/db", "postgresql://u@h/db&password=s3cret",
                    "postgresql:/u:s3cret@h/db", "host=h password=s3cret"):  # fmt: skip
            self.assertIn("PostgreSQL", self.complaint("node", "--api", "off", "--store", url))
            self.complaint("durable", "copy", url, self.folder / "copy")
        self.assertNotIn("s3cret", run(self.program, "config", "show", "--store", self.url))

    def test_a_setting_that_can_lose_commits_is_logged(self):
        self.crash_server()
        self.start_server("-c", "fsync=off")
        self.start_on_postgres("node").wait_for_line("(fsync is off)")


if __name__ == "__main__":
    Case.main()
