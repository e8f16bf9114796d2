# SPDX-License-Identifier: BSD-3-Clause
"""trouble_test.py PROGRAMS [CLASS[.TEST]]: actors that crash or block, and calls from C++, with trouble.cpp."""

import contextlib
import http.client
import json
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from durable_node import PATIENCE_S, Case, eventually, expect, run


class Trouble(Case):
    program_name = "trouble"

    def count(self, key):
        return (self.node.get(f"notebook/{key}")["state"] or {"count": 0})["count"]


class DeadLetters(Trouble):
    def test_a_message_that_gets_the_process_killed_waits(self):
        cause = self.folder / "cause"
        cause.touch()
        self.count("sender")
        time.sleep(15)  # a process that ends in its first 10 s makes the next one careful at once, which saves a crash
        with contextlib.suppress(ConnectionError, http.client.HTTPException):  # the crash may overtake the answer
            self.node.call("notebook/sender/Scatter", {"crash_while_exists": str(cause)})
        expect(self.node.process.wait(PATIENCE_S), -signal.SIGKILL)
        for _ in range(4):
            command = [self.program, "node", "--data", self.node.folder, "--api", "off"]
            with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
                try:
                    expect(process.wait(PATIENCE_S), -signal.SIGKILL)
                finally:
                    process.kill()

        node = self.node = self.start()
        node.wait_for_line("(the message Crash of notebook victim waits for)")
        eventually(lambda: expect([self.count(key) for key in ("a", "b", "c", "d", "victim")], [2, 2, 2, 2, 1]))
        expect(node.dead_letters(), [])
        waiting = [key for key in ("a", "victim") if node.get(f"notebook/{key}/_work")["put_off_until_ms"]]
        expect(waiting, ["victim"])

        cause.unlink()
        expect(node.request("DELETE", "_paused/notebook/victim")[0], 200)
        eventually(lambda: expect(self.count("victim"), 102))

    def test_a_task_that_overflows_its_stack(self):
        self.crash_by_a_task({})

    def test_a_task_that_calls_exit(self):
        self.crash_by_a_task({"exits": True})

    def crash_by_a_task(self, how):
        if self.is_sanitized():
            self.skipTest("a sanitizer would count the crash as a finding")
        self.node.call("notebook/innocent/Note")
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        self.node.call("notebook/innocent/StartBlocking", {"pipe": str(pipe)})
        with contextlib.suppress(ConnectionError, http.client.HTTPException):
            self.node.call("notebook/culprit/StartOverflow", how)
        self.assertNotEqual(self.node.process.wait(PATIENCE_S), 0)
        for _ in range(2):
            command = [self.program, "node", "--no-repl", "--data", self.node.folder, "--api", "off"]
            done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("the task Overflow of notebook culprit has crashed the process", done.stderr)
            self.assertRegex(done.stderr, rf"its stack follows.*\n(.*\n)*.*{self.program.name}\(.*\+0x")

        node = self.node = self.start()
        node.wait_for_line("(Overflow for notebook culprit is a dead letter)")
        [letter] = node.dead_letters()
        expect((letter["role"], letter["to"]["key"]), ("task", "culprit"))
        expect(letter["reason"], "it has crashed the process 3 times")
        expect(self.count("innocent"), 1)

    def test_refused_messages_are_listed_and_deleted(self):
        for key in "abc":
            self.node.call("notebook/sender/Forward", {"to": key, "refuse": True})
        eventually(lambda: expect(len(self.node.dead_letters()), 3))
        self.kill_and_start()
        node = self.node
        letters = node.dead_letters()
        expect(node.pages("dead-letters", "dead_letters", 2), [letters[:2], letters[2:]])
        expect(json.loads(node.command("durable", "dead", "list", "--json")), {"dead_letters": letters})
        line = '{id}  message Note {{"refuse":true}} from notebook sender to notebook {to[key]}: not this note'
        expect(node.command("durable", "dead", "list").splitlines(), [line.format(**each) for each in letters])
        eventually(lambda: expect(node.metric("dead_letters"), 3))

        expect(node.command("durable", "dead", "delete", letters[0]["id"]), "")
        expect(node.dead_letters(), letters[1:])
        self.assertIn("no such dead letter", node.failing_command("durable", "dead", "resend", letters[0]["id"]))
        self.assertIn("no such dead letter", node.failing_command("durable", "dead", "delete", letters[0]["id"]))
        expect(node.command("durable", "dead", "resend", letters[1]["id"]), "")
        self.assertNotIn(letters[1]["id"], [each["id"] for each in node.dead_letters()])


class Blocking(Trouble):
    def setUp(self):
        super().setUp()
        self.pipe = self.folder / "pipe"
        os.mkfifo(self.pipe)

    def blocked_reader(self):
        """Waits until the program reads the pipe. That blocks until the result is closed."""

        def opened():
            try:
                return os.fdopen(os.open(self.pipe, os.O_WRONLY | os.O_NONBLOCK), "wb")
            except OSError as error:
                raise AssertionError("nothing reads the pipe") from error

        return eventually(opened)

    def test_a_handler_that_blocks_is_logged(self):
        with ThreadPoolExecutor(1) as caller:
            call = caller.submit(self.node.post, "notebook/sleeper/Block", {"pipe": str(self.pipe)})
            with self.blocked_reader():
                self.node.wait_for_line("(the handler of notebook sleeper for Block has blocked)")
            self.assertIn(call.result()[0], (200, 503))  # a busy machine may use up the time of the call
        expect(self.node.call("notebook/sleeper/Note"), {"count": 1})
        self.assertGreaterEqual(self.node.metric("blocked_handlers_total"), 1)

    def test_destructors_that_block_hold_up_nobody(self):
        with mock.patch.dict(os.environ, TROUPE_DURABLE_IDLE_S="1"):
            node = self.start("idle")
        for number in range(8):  # nobody opens the pipe, so these never leave the memory
            node.call(f"notebook/{number}/BlockAtEnd", {"pipe": str(self.pipe)})
        expect(node.request("DELETE", "notebook/0")[0], 200)
        eventually(lambda: self.assertGreaterEqual(node.metric("blocked_threads"), 7))
        expect([node.call(f"notebook/{number}/Note") for number in range(8)], [{"count": 1}] * 8)

    def test_blocked_handlers_hold_up_nobody_else(self):
        node = self.node
        shard = node.get("notebook/sleeper0")["shard"]
        neighbour = next(key for key in map(str, range(10_000)) if node.get(f"notebook/{key}")["shard"] == shard)
        for number in range(8):  # nobody opens the pipe, so these never return
            node.call("notebook/sender/SendBlocking", {"to": f"sleeper{number}", "pipe": str(self.pipe)})
        eventually(lambda: expect(node.metric("blocked_handlers_total"), 8))
        self.assertGreaterEqual(node.metric("blocked_threads"), 8)
        node.call("notebook/sender/Forward", {"to": "sleeper0"})
        node.call("notebook/sender/Forward", {"to": neighbour})
        eventually(lambda: expect(self.count(neighbour), 1))
        expect(node.call(f"notebook/{neighbour}/Note"), {"count": 2})
        node.http("/readyz")
        eventually(lambda: expect(node.metric("waiting_messages"), 9))
        snapshot = node.call("_snapshot")
        expect((snapshot["consistent"], snapshot["in_flight"]), (True, 9))
        expect(node.request("DELETE", "notebook/sleeper1")[0], 200)
        node.stop()
        expect(node.process.returncode, 0)

        self.pipe.unlink()
        self.node = self.start()
        eventually(lambda: expect(self.count("sleeper0"), 1))

    def test_a_task_that_blocks_lets_the_node_stop_and_runs_again(self):
        self.node.call("notebook/ada/StartBlocking", {"pipe": str(self.pipe)})
        with self.blocked_reader():
            expect(self.node.call("notebook/ada/Note"), {"count": 1})
            self.node.stop()
        expect(self.node.process.returncode, 0)
        self.node = self.start()
        with self.blocked_reader():
            expect(self.count("ada"), 1)
        eventually(lambda: expect(self.count("ada"), 2))


class Embedded(Trouble):
    def test_calls_from_cpp(self):
        self.node.stop()
        for first in (1, 5):
            printed = run(self.program, "embedded", self.node.folder).splitlines()
            wanted = [f"future: {first}", f"callback: {first + 1}", f"co_await: {first + 2}"]
            wanted += [f"nested: {10 if first == 1 else 20}", "once: 4"]
            expect([line for line in printed if not line.startswith("[")], [*wanted, "refused: not this note"])
        self.node = self.start()
        expect(self.count("ada"), 7)


if __name__ == "__main__":
    Case.main()
