# SPDX-License-Identifier: BSD-3-Clause
"""operated_test.py PROGRAMS [CLASS[.TEST]]: seeing and ending stored work, and the context, with operated.cpp."""

import contextlib
import http.client
import json
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect, run
from workers import Server, Worker, make_folder, wait_until_even


class Operated(Case):
    program_name = "operated"
    log_level = "info"

    def state(self, key):
        return self.node.get(f"counter/{key}")["state"]

    def work(self, key, *fields):
        return [tuple(each[field] for field in fields) for each in self.node.get(f"counter/{key}/_work")["work"]]

    def durable(self, *words):
        return self.node.command("durable", *words)

    def attempt(self, *words, **variables):
        command = [self.program, *words]
        environment = os.environ | variables
        return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False, env=environment)


class Work(Operated):
    def test_each_sort_of_work_is_listed_and_removed(self):
        node = self.node
        node.call("counter/ada/Remind", {"name": "a/b c"})
        node.call("counter/ada/StartHang")
        node.wait_for_line("(counter ada: hangs with hello 0)")
        node.call("counter/ada/Add")
        node.call("counter/sender/SendHang", {"to": "ada"})
        node.call("counter/sender/Scatter", {"to": "ada", "notes": 2})
        wanted = [("timer", "Add", "waiting"), ("task", "Hang", "started"), ("message", "Hang", "running")]
        wanted += [("message", "Add", "waiting")] * 2
        eventually(lambda: expect(self.work("ada", "role", "message", "state"), wanted))
        ids = [line.split()[0] for line in self.durable("work", "list", "counter", "ada").splitlines()]
        expect([(each,) for each in ids], self.work("ada", "id"))
        self.assertTrue(node.get("counter/ada/_work?limit=4")["has_more"])
        self.assertFalse(node.get("counter/ada/_work?limit=5")["has_more"])

        for each in (ids[0], ids[1], ids[3], ids[2]):
            expect(self.durable("work", "remove", "counter", "ada", each), "")
        refusal = "an operator has removed it (the task may have happened)"
        eventually(lambda: expect(self.state("ada"), {"count": 2, "refusal": refusal}))
        eventually(lambda: expect(self.work("ada", "id"), []))
        self.assertIn("no such work", node.failing_command("durable", "work", "remove", "counter", "ada", ids[0]))
        self.assert_error(node.request("GET", "countre/ada/_work"), 404, "there is no kind")

    def test_a_call_that_hangs_is_ended_without_an_effect(self):
        with ThreadPoolExecutor(1) as caller:
            call = caller.submit(self.node.failing_command, "call", "counter", "ada", "Hang")
            eventually(lambda: expect(self.work("ada", "id", "state"), [("call", "running")]))
            eventually(lambda: self.assertIn("blocked: counter ada", self.durable("status")))
            self.durable("work", "remove", "counter", "ada", "call")
            self.assertIn("an operator has interrupted the call", call.result())  # so it was not repeated
        eventually(lambda: expect(self.node.get("")["blocked"], []))
        expect(self.node.call("counter/ada/Add")["count"], 1)

    def test_a_turn_with_a_wrong_order_is_undone(self):
        self.assert_error(self.node.post("counter/ada/Scatter", {"to": "", "notes": 1}), 500, "key")
        expect(self.state("ada"), None)

    def test_a_flood_ends_when_its_actor_is_deleted_with_its_work(self):
        node = self.node
        node.call("counter/ada/StartHang")
        node.call("counter/ada/Flood")
        eventually(lambda: self.assertGreater(node.metric("waiting_messages"), 2_000))
        removed = json.loads(self.durable("delete", "counter", "ada", "--with-work", "--json"))
        # The metric counts a message twice while it is both in the outbox and in the mailbox.
        self.assertGreater(removed["count"], 1_000)
        expect((self.state("ada"), self.work("ada", "id"), node.get("_paused")["paused"]), (None, [], []))
        eventually(lambda: expect((node.metric("waiting_messages"), node.metric("waiting_tasks")), (0, 0)))
        self.assertTrue(node.call("_snapshot")["consistent"])

    def test_many_messages_are_removed_from_a_paused_actor(self):
        node = self.node
        node.call("counter/ada/Add")
        self.assertIn("pause", node.failing_command("durable", "work", "remove", "counter", "ada", "--all"))
        self.durable("pause", "counter", "ada")
        self.assertIn("paused", node.failing_command("call", "counter", "ada", "Add"))
        self.assertIn("paused: counter ada", self.durable("status"))
        expect([each["key"] for each in json.loads(self.durable("status", "--json"))["paused"]], ["ada"])
        node.call("counter/sender/Scatter", {"to": "ada", "notes": 3})
        node.call("counter/sender/Scatter", {"to": "ada", "notes": 600, "ask": True})
        self.assert_error(node.request("DELETE", "counter/ada/_work/"), 400, "all=true")
        mistyped = node.failing_command("durable", "work", "remove", "counter", "ada", "--message", "Refus")
        self.assertIn("no message or task Refus", mistyped)
        self.assertIn("was not paused", self.attempt("durable", "resume", "counter", "adda", "--api", node.api).stderr)
        expect(self.durable("work", "remove", "counter", "ada", "--message", "Refuse"), "removed: 600\n")
        eventually(lambda: expect((self.state("sender") or {}).get("refusal"), "an operator has removed it"))
        self.durable("resume", "counter", "ada")
        eventually(lambda: expect(self.state("ada")["count"], 4))
        expect(node.dead_letters(), [])

    def test_tasks_that_hang_give_way_at_their_time_limits(self):
        for number in range(40):  # more than there are threads
            self.node.call(f"counter/{number}/StartHang", {"within_ms": 300})
        refusal = {"count": 0, "refusal": "its time limit of 300 ms is over (the task may have happened)"}
        eventually(lambda: expect([self.state(number) for number in range(40)], [refusal] * 40))
        self.node.call("counter/last/StartHang")
        self.node.wait_for_line("(counter last: hangs)")

    def test_a_task_that_hangs_keeps_its_place_until_its_id_is_removed(self):
        self.node.call("counter/ada/StartHang", {"is_limited": True})
        self.node.wait_for_line("(counter ada: hangs)")
        self.node.call("counter/bob/StartHang", {"is_limited": True})
        self.durable("delete", "counter", "ada", "--with-work")
        [(task, state)] = self.work("ada", "id", "state")
        expect(state, "stopping")
        self.assertIn("its try has not returned", self.durable("work", "list", "counter", "ada"))
        eventually(lambda: expect(self.work("bob", "state"), [("queued",)]))
        self.durable("work", "remove", "counter", "ada", task)
        self.node.wait_for_line("(counter bob: hangs)")

    def test_a_kind_is_paused_before_the_start(self):
        with contextlib.suppress(ConnectionError, http.client.HTTPException):  # the crash may overtake the answer
            self.node.call("counter/ada/StartKill")
        expect(self.node.process.wait(PATIENCE_S), -signal.SIGKILL)
        mistyped = self.attempt("durable", "pause", "countre", "--data", self.node.folder)
        expect((mistyped.returncode, "has no kind countre" in mistyped.stderr), (1, True))
        run(self.program, "durable", "pause", "counter", "--data", self.node.folder)

        self.node = self.start()
        self.assertIn("paused: the kind counter", self.durable("status"))
        self.assertNotEqual(self.attempt("durable", "resume", "counter", "--data", self.node.folder).returncode, 0)
        self.assertIn("whole kind", self.node.failing_command("durable", "resume", "counter", "ada"))
        expect(self.durable("work", "remove", "counter", "ada", "--all"), "removed: 1\n")
        self.durable("resume", "counter")
        eventually(lambda: self.assertIn("removed", (self.state("ada") or {}).get("refusal", "")))

    def test_a_task_that_kills_the_process_waits(self):
        with contextlib.suppress(ConnectionError, http.client.HTTPException):
            self.node.call("counter/ada/StartKill")
        expect(self.node.process.wait(PATIENCE_S), -signal.SIGKILL)
        for _ in range(3):
            started = self.attempt("node", "--no-repl", "--data", self.node.folder, "--api", "off")
            expect(started.returncode, -signal.SIGKILL)
        self.node = self.start()
        self.node.wait_for_line("(the task Kill of counter ada waits for)")
        expect(self.node.dead_letters(), [])


class Moves(Operated):
    def test_a_worker_gives_up_the_tasks_of_a_shard_that_has_moved(self):
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        original = make_folder(self.program, self.folder / "cluster")
        flags = ("--listen", "127.0.0.1:0", "--api", "127.0.0.1:0", "--workers", "2")
        first, second = (Worker(original, number, server.url, *flags) for number in (1, 2))
        for worker in (first, second):
            self.addCleanup(worker.start(self.program).kill)
        wait_until_even([first.wait_until_ready(), second.wait_until_ready()])
        for number in range(16):  # together they would hold all threads of one worker
            second.call(f"counter/{number}/StartHang")
        second.obey("drain", "worker-1")
        eventually(lambda: self.assertGreaterEqual(second.metric("kind_running_tasks"), 16))
        second.obey("resume", "worker-1")
        second.obey("drain", "worker-2")
        for number in range(16):
            eventually(lambda key=number: expect(first.request("DELETE", f"counter/{key}?work=true")[0], 200))
        first.obey("resume", "worker-2")
        first.obey("drain", "worker-1")
        held = second.metric("kind_running_tasks")  # these threads never return
        second.call("counter/innocent/StartHang")
        eventually(lambda: self.assertGreater(second.metric("kind_running_tasks"), held))


class DeadLetters(Operated):
    def test_in_bulk(self):
        node = self.node
        node.call("counter/sender/Scatter", {"to": "a", "notes": 300, "refuse": True})
        node.call("counter/sender/Scatter", {"to": "b", "notes": 2, "ask": True})
        eventually(lambda: expect(node.metric("dead_letters"), 302))
        expect(len(self.durable("dead", "list", "--kind", "counter", "--key", "b").splitlines()), 2)
        self.assert_error(node.request("DELETE", "dead-letters/"), 400, "all=true")
        self.assert_error(node.request("DELETE", "dead-letters?all=true&after=zz"), 400, "next")

        # They fail again at once, and the new dead letters must not be sent again by the same command.
        resent = self.attempt("durable", "dead", "resend", "--all", "--api", node.api)
        expect((resent.returncode, resent.stdout), (3, "sent again: 300\n"))
        self.assertIn("--force", resent.stderr)
        expect(self.durable("dead", "resend", "--key", "b", "--force"), "sent again: 2\n")
        eventually(lambda: expect((node.metric("dead_letters"), node.metric("waiting_messages")), (302, 0)))
        for flag, error in (("--kind", "there is no kind"), ("--message", "no message or task")):
            self.assertIn(error, node.failing_command("durable", "dead", "delete", flag, "Mistyped"))
        expect(self.durable("dead", "delete", "--message", "Add"), "deleted: 0\n")
        expect(self.durable("dead", "delete", "--message", "Refuse"), "deleted: 302\n")
        expect(node.dead_letters(), [])


class Context(Operated):
    def test_handlers_get_settings_secrets_a_log_and_metrics(self):
        with mock.patch.dict(os.environ, TROUPE_GREETER_API_KEY="sesame"):
            node = DurableNode(self.program, self.folder / "other", "--greeting", "hi", level="info")
        self.addCleanup(node.__exit__)
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        _, first = node.request("POST", "counter/ada/Greet", {}, {"traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
        expect(first["text"], "hi 6")
        self.assertRegex(first["secret"], "^[0-9a-f]{32}$")
        self.assertNotEqual(node.call("counter/ada/Greet")["secret"], first["secret"])
        node.wait_for_line(rf"(counter ada: greets.again \(trace {trace}\))")
        node.post("counter/ada/Refuse")
        expect([node.metric("kind_turns_total", f'"{each}"') for each in ("counter", "done", "failed")], [3, 2, 1])

    def test_secret_settings_are_never_printed(self):
        for flags in ((), ("--json",)):
            shown = self.attempt("config", "show", *flags, TROUPE_GREETER_API_KEY="sesame", TROUPE_GREETER_PIN="4711")
            self.assertRegex(shown.stdout, r"greeter.api_key[^,#]*\*\*\*")
            self.assertNotRegex(shown.stdout + shown.stderr, "sesame|4711")
        refused = self.attempt("config", "check", TROUPE_GREETER_PIN="sesame")
        expect((refused.returncode, "sesame" in refused.stdout + refused.stderr), (2, False))

    def test_a_context_that_throws_stops_the_start(self):
        started = self.attempt("node", "--in-memory", "--no-repl", "--api", "off", "--greeting", "rude")
        self.assertNotEqual(started.returncode, 0)
        self.assertIn("that is no greeting", started.stderr)
        checked = self.attempt("config", "check", "--greeting", "rude")
        expect((checked.returncode, "that is no greeting" in checked.stderr), (2, True))


if __name__ == "__main__":
    Case.main()
