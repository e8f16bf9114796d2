# SPDX-License-Identifier: BSD-3-Clause
"""postgres_test.py PROGRAMS [CLASS[.TEST]]: a bank whose actors are in a real server of PostgreSQL."""

import json
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect, run
from workers import Server


class Postgres(Case):
    program_name = "bank"

    def setUp(self):
        super().setUp()
        self.embedded = self.node
        self.server = Server(self.folder / "server")
        self.addCleanup(self.server.kill)
        self.url = self.server.url

    def start_on_postgres(self, name):
        node = DurableNode(self.program, self.folder / name, "--store", self.url)
        self.addCleanup(node.__exit__)
        return node

    def complaint(self, *words):
        command = [self.program, *words]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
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
                self.server.kill()
                self.server.start()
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
        self.assertIn("moved already", self.complaint(*copy[:-1], self.folder / "second"))
        self.assertIn("were moved", self.complaint("durable", "pause", "account", "--data", self.embedded.folder))
        self.assertIn("were moved", self.complaint("node", "--api", "off", "--data", self.embedded.folder))
        self.assertIn("were moved", self.complaint("durable", "backup", "stale", "--data", self.embedded.folder))
        both = ("node", "--api", "off", "--data", self.embedded.folder, "--store", self.url)
        self.assertIn("move its folder `durable` away", self.complaint(*both))

        node = self.start_on_postgres("node")
        expect(node.call("account/ada/Pay", {"to": "bob", "amount": 2}, once="rent"), {"total": 3})
        expect(node.call("account/bob/Deposit", {"amount": 1}), {"total": 3})
        back = ("durable", "copy", self.url, self.folder / "back")
        self.assertIn("another process uses it", self.complaint(*back))
        node.stop()
        self.assertIn("give its --store again", self.complaint("node", "--api", "off", "--data", node.folder))
        run(self.program, "durable", "copy", "--keep-source", self.url, self.folder / "clone")
        expect(self.start("clone").totals(), {"ada": 3, "bob": 3})
        run(self.program, *back)
        self.assertIn("were moved", self.complaint("node", "--api", "off", "--data", node.folder, "--store", self.url))
        expect(self.start("back").totals(), {"ada": 3, "bob": 3})

    def test_processes_that_start_together_all_run(self):
        with ThreadPoolExecutor(4) as starters:
            nodes = list(starters.map(self.start_on_postgres, "abcd"))
        eventually(lambda: expect(sum(node.metric("shards") for node in nodes), 256))

    def test_no_message_has_the_password(self):
        for url in (f"{self.url}/nothing", "postgresql://u:a@s3cret@h/db", "postgresql://u:s3cret%@h",
                    "postgresql://u:s3cret/x@h/db", "mysql://u:s3cret@h/db", "postgresql://u@h/db&password=s3cret",
                    "postgresql:/u:s3cret@h/db", "host=h password=s3cret",
                    "postgresql://u:a/b?s3cret=c@h/db"):  # fmt: skip
            self.assertIn("PostgreSQL", self.complaint("node", "--api", "off", "--store", url))
            self.complaint("durable", "copy", url, self.folder / "copy")
        self.assertNotIn("s3cret", run(self.program, "config", "show", "--store", self.url))

    def test_a_parameter_for_another_driver_is_named(self):
        start = ("node", "--api", "off", "--store")
        self.assertIn("parameter pgbouncer", self.complaint(*start, f"{self.url}&pgbouncer=true"))
        self.complaint(*start, "postgresql://h/db?password=a&s3cret=b")


if __name__ == "__main__":
    Case.main()
