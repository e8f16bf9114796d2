# SPDX-License-Identifier: BSD-3-Clause
"""examples_test.py PROGRAMS [CLASS[.TEST]]: the examples with durable actors, used over HTTP and from a shell."""

import contextlib
import itertools
import json
import re
import resource
import shutil
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote, unquote_to_bytes

from durable_node import PATIENCE_S, Case, eventually, expect, run

MIB = 1 << 20


class Bank(Case):
    program_name = "bank"

    def total(self, key):
        return self.node.call(f"account/{key}/Balance")["total"]


class Routes(Bank):
    def test_calls_and_their_errors(self):
        node = self.node
        expect(node.call("account/ada/Deposit", {"amount": 50}), {"total": 50})
        expect(node.call("account/ada/Pay", {"to": "bob", "amount": 20}), {"total": 30})
        eventually(lambda: expect(self.total("bob"), 20))
        for body in (None, {}, {"amount": None}):
            expect(node.call("account/ada/Deposit", body), {"total": 30})

        for path, body, status, text in (
            ("account/ada/Pay", {"to": "bob", "amount": 31}, 409, "the amount must be between 1 and the balance"),
            ("account/ada/Pay", {"to": "", "amount": 1}, 409, "key"),
            ("account/ada/Deposit", {"amont": 1}, 400, "amont"),
            ("account/ada/Deposit", {"amount": "much"}, 400, "amount"),
            ("account/ada/Deposit", {"amount": 1.5}, 400, "amount"),
            ("account/ada/Deposit", {"amount": 2**63}, 400, "amount"),
            ("account/ada/Deposit", b'{"amount": 1', 400, "not JSON"),
            ("account/ada/Deposit", [1], 400, ""),
            (f"account/{'k' * 257}/Deposit", {"amount": 1}, 400, "256"),
            ("acount/ada/Deposit", {"amount": 1}, 404, "account"),
            ("account/ada/Withdraw", {"amount": 1}, 404, "Deposit, Pay, Balance"),
            ("account/ada/Pay", {"to": "b" * MIB, "amount": 1}, 413, ""),
        ):
            with self.subTest(path=path, body=str(body)[:50]):
                self.assert_error(node.post(path, body), status, text)
        for method, path, status in (
            ("GET", "acount", 404),
            ("GET", "acount/ada", 404),
            ("DELETE", "acount/ada", 404),
            ("GET", "account?limit=0", 400),
            ("GET", "account?limit=1001", 400),
            ("GET", "account?after=nonsense", 400),
            ("GET", "dead-letters?after=nonsense", 400),
            ("DELETE", "dead-letters/1-1", 404),
            ("POST", "dead-letters/1-1/resend", 404),
            ("POST", "dead-letters/nonsense/resend", 404),
        ):
            with self.subTest(method=method, path=path):
                self.assert_error(node.request(method, path), status)
        expect(self.total("ada"), 30)
        self.kill_and_start()
        expect(self.node.totals(), {"ada": 30, "bob": 20})

    def test_idempotency_keys_outlast_the_process_and_the_actor(self):
        deposit = ("account/ada/Deposit", {"amount": 5}, "first")
        payment = ("account/ada/Pay", {"to": "bob", "amount": 50}, "second")
        expect(self.node.call(*deposit), {"total": 5})
        self.assert_error(self.node.post(*payment), 409)
        self.node.call("account/ada/Deposit", {"amount": 100})
        self.kill_and_start()
        node = self.node
        expect(node.call(*deposit), {"total": 5})
        expect(node.call("account/ada/Deposit", b' { "amount" : 5 } ', '"first"'), {"total": 5})
        self.assert_error(node.post(*payment), 409)  # although the money is there now
        self.assert_error(node.post("account/ada/Deposit", {"amount": 6}, "first"), 422)
        self.assert_error(node.post("account/ada/Balance", None, "first"), 422)
        for key in ("", "k" * 257):
            self.assert_error(node.post("account/ada/Deposit", {"amount": 1}, key), 400)
        expect(node.call("account/eve/Deposit", {"amount": 7}, "first"), {"total": 7})
        expect(node.totals(), {"ada": 105, "eve": 7})
        expect(node.request("DELETE", "account/ada"), (200, {}))
        expect(node.call(*deposit), {"total": 5})
        expect(self.total("ada"), 0)

    def test_keys_have_any_bytes(self):
        keys = [b"\0", b"a", b"a\0", b"a\0b", b"a/b", b"a%2Fb", b"/", b".", b"..", b"a b", b"a+b", b"?#", b"*", b"\n"]
        keys += [b"\xff", b"\xfe", "\u00e4".encode(), bytes(range(256))]
        amounts = {key: amount for amount, key in enumerate(keys, 1)}
        for key, amount in amounts.items():
            expect(self.node.call(f"account/{quote(key, safe='')}/Deposit", {"amount": amount}), {"total": amount})
        expect(self.total("%2E%2e"), amounts[b".."])
        self.kill_and_start()
        paths = [actor["path"] for page in self.node.pages("account", "actors", 1) for actor in page]
        found = {unquote_to_bytes(path.split("/")[1]): self.node.get(path)["state"]["total"] for path in paths}
        expect(found, amounts)
        for key in ("a/b", "a%2Fb", "..", "?#"):
            expect(json.loads(self.node.command("call", "account", key, "Balance")), {"total": amounts[key.encode()]})

        self.assert_error(self.node.post("account/a%zz/Balance"), 400)
        self.assert_error(self.node.post("/api/v1/durable/dead-letters/1-1%00/resend"), 400)
        self.assert_error(self.node.request("GET", "/api/v1/peers/a%00b"), 400)

    def test_listing_showing_and_deleting(self):
        node = self.node
        expect(node.get("account"), {"actors": [], "next": None})
        keys = sorted(f"k{number}" for number in range(105))
        for key in keys:
            node.call(f"account/{key}/Deposit", {"amount": 3})
        self.total("only-read")
        expect(len(node.get("account")["actors"]), 100)
        pages = node.pages("account", "actors", 40)
        expect([len(page) for page in pages], [40, 40, 25])
        expect(sorted(actor["key"] for page in pages for actor in page), keys)

        shown = node.get("account/k1")
        self.assertIn(shown.pop("shard"), range(256))
        actor = {"kind": "account", "key": "k1", "path": "account/k1"}
        expect(shown, {**actor, "version": 1, "state": {"total": 3}, "timers": []})

        for _ in range(5):
            self.total("k1")
        overview = node.get("")
        messages = [
            {"name": name, "answer": "Account", "changes_state": name != "Balance"}
            for name in ("Deposit", "Pay", "Balance")
        ]
        expect(overview["kinds"], [{"name": "account", "version": 1, "stored": True, "messages": messages}])
        expect([shard["shard"] for shard in overview["shards"] if shard["epoch"]], list(range(256)))
        eventually(lambda: expect(node.get("")["busiest"][:1], [{**actor, "turns": 6}]))

        expect(node.request("DELETE", "account/k1"), (200, {}))
        self.kill_and_start()
        shown = self.node.get("account/k1")
        expect((shown["state"], shown["version"]), (None, None))
        expect(sorted(self.node.totals()), [key for key in keys if key != "k1"])

    def test_histograms(self):
        node = self.node
        for _ in range(7):
            node.call("account/ada/Deposit", {"amount": 1})
        self.assert_error(node.post("account/ada/Pay", {"to": "bob", "amount": 8}), 409)
        eventually(lambda: expect(node.metric("call_seconds_count"), 8))
        eventually(lambda: expect(node.metric("calls_total", 'outcome="refused"'), 1))
        expect(node.metric("calls_total", 'outcome="answered"'), 7)
        eventually(lambda: expect((node.metric("turns_total"), node.metric("undone_turns_total")), (8, 1)))
        text = node.http("/metrics").decode()
        for name in ("call_seconds", "commit_seconds", "commit_records"):
            with self.subTest(name):
                expect(text.count(f"# TYPE troupe_durable_{name} histogram\n"), 1)
                buckets = re.findall(rf'^troupe_durable_{name}_bucket\{{.*le="(.+?)".*\}} (\S+)$', text, re.MULTILINE)
                bounds, counts = ([float(number) for number in column] for column in zip(*buckets, strict=True))
                expect((bounds, counts), (sorted(set(bounds)), sorted(counts)))
                expect(buckets[-1][0], "+Inf")
                expect(float(re.search(rf"^troupe_durable_{name}_count\S* (\S+)$", text, re.MULTILINE)[1]), counts[-1])
                self.assertGreaterEqual(counts[-1], 7)
                self.assertGreater(node.metric(f"{name}_sum"), 0)

    def test_a_trace_follows_a_payment(self):
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        self.node.call("account/ada/Deposit", {"amount": 5})
        parent = {"traceparent": f"00-{trace}-00f067aa0ba902b7-01"}
        expect(self.node.request("POST", "account/ada/Pay", {"to": "bob", "amount": 2}, parent), (200, {"total": 3}))

        def deposit_descends_from_payment():
            spans = {span["id"]: span for span in self.node.get(f"/api/v1/trace/{trace}")["spans"]}
            turns = {span["attributes"]["key"]: span for span in spans.values() if "key" in span["attributes"]}
            expect({key: span["name"] for key, span in turns.items()}, {"ada": "account Pay", "bob": "account Deposit"})
            span = turns["bob"]
            while span is not turns["ada"]:
                self.assertIn(span["parent"], spans)
                span = spans[span["parent"]]

        eventually(deposit_descends_from_payment)

    def test_only_100_calls_in_a_second_begin_a_trace(self):
        begun = time.monotonic()
        with contextlib.closing(self.node.connect()) as connection:
            for _ in range(600):
                connection.request("POST", "/api/v1/durable/account/ada/Balance")
                expect(json.load(connection.getresponse()), {"total": 0})
        seconds = int(time.monotonic() - begun) + 1
        traces = self.node.get("/api/v1/trace?limit=1000&search=ada/Balance")["traces"]
        self.assertGreaterEqual(len(traces), 100)
        self.assertLessEqual(len(traces), 100 * seconds)


class Commands(Bank):
    def test_it_says_why_no_node_runs(self):
        command = [self.program, "node", "--in-memory", "--api", "off"]
        ended = subprocess.run(command, input="", capture_output=True, text=True, timeout=PATIENCE_S, check=True)
        self.assertIn("--no-repl", ended.stderr)
        self.node.stop()
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            self.node.api = f"127.0.0.1:{closed.getsockname()[1]}"
            self.assertIn("`bank node`", self.node.failing_command("call", "account", "ada", "Balance"))

    def test_call(self):
        node = self.node
        expect(node.command("call", "account", "ada", "Deposit", '{"amount": 50}'), '{"total":50}\n')
        expect(node.command("call", "account", "ada", "Deposit", "-", typed='{"amount": 1}'), '{"total":51}\n')
        for _ in range(2):
            once = ("--idempotency-key", "invoice 17")
            expect(node.command("call", "account", "ada", "Deposit", '{"amount": 1}', *once), '{"total":52}\n')
        expect(node.command("call", "account", "ada", "Balance", "--json"), '{"total":52}\n')
        expect(
            node.failing_command("call", "account", "ada", "Pay", '{"to": "bob", "amount": 53}'),
            "bank: call: the amount must be between 1 and the balance\n",
        )
        self.assertIn("amont", node.failing_command("call", "account", "ada", "Deposit", '{"amont": 1}'))
        self.assertIn("there is no kind acount", node.failing_command("call", "acount", "ada", "Balance"))

    def test_status_keys_show_and_delete(self):
        node = self.node
        expect(json.loads(node.command("durable", "keys", "account", "--json")), {"actors": []})
        keys = sorted(f"k{number}" for number in range(1001))  # more than a page
        with ThreadPoolExecutor(16) as callers:
            list(callers.map(lambda key: node.call(f"account/{key}/Deposit", {"amount": 3}), keys))
        expect(sorted(node.command("durable", "keys", "account").splitlines()), keys)
        listed = json.loads(node.command("durable", "keys", "account", "--json"))
        expect(sorted(actor["key"] for actor in listed["actors"]), keys)

        status = node.command("durable", "status")
        self.assertIn("account (version 1) takes Deposit, Pay, Balance\n", status)
        self.assertRegex(status, r"shards +256 of 256\n")
        expect(json.loads(node.command("durable", "status", "--json"))["kinds"], node.get("")["kinds"])

        expect(node.command("durable", "show", "account", "k1"), '{"total":3}\n')
        expect(json.loads(node.command("durable", "show", "account", "k1", "--json")), node.get("account/k1"))
        expect(node.command("durable", "delete", "account", "k1"), "")
        expect(node.command("durable", "show", "account", "k1"), "no stored state\n")
        expect(node.command("durable", "dead", "list"), "")

    def test_a_backup_under_load_has_one_moment(self):
        node = self.node
        keys = [f"k{number}" for number in range(8)]
        for key in keys:
            node.call(f"account/{key}/Deposit", {"amount": 1_000_000}, once="opening")
        paid = dict.fromkeys(keys, 0)
        is_copied = threading.Event()

        def pay(key):
            while not is_copied.is_set():
                node.call(f"account/{key}/Pay", {"to": "shop", "amount": 1})
                paid[key] += 1

        with ThreadPoolExecutor(len(keys)) as callers:
            payers = [callers.submit(pay, key) for key in keys]
            try:
                eventually(lambda: self.assertGreater(min(paid.values()), 5))
                before = dict(paid)
                run(self.program, "durable", "backup", "--data", node.folder, self.folder / "copy")
            finally:
                is_copied.set()
            for payer in payers:
                payer.result()
        node.call("account/late/Deposit", {"amount": 1})
        node.stop()
        run(self.program, "durable", "backup", "--data", node.folder, self.folder / "later copy")
        with self.assertRaisesRegex(AssertionError, "exists already"):
            run(self.program, "durable", "backup", "--data", node.folder, self.folder / "copy")

        def restored(copy, data):
            shutil.rmtree(self.folder / data / "durable")
            shutil.copytree(self.folder / copy, self.folder / data / "durable")
            return self.start(data)

        node = restored("copy", "data")
        eventually(lambda: expect(sum(node.totals().values()), 8_000_000))
        node.wait_for_messages()
        expect(node.call("account/k0/Deposit", {"amount": 1_000_000}, once="opening"), {"total": 1_000_000})
        totals = node.totals()
        expect((sorted(totals), sum(totals.values())), ([*keys, "shop"], 8_000_000))
        for key in keys:
            self.assertIn(1_000_000 - totals[key], range(before[key], paid[key] + 1))

        self.start("new").stop()
        node = restored("later copy", "new")
        wanted = {key: 1_000_000 - paid[key] for key in keys} | {"shop": sum(paid.values()), "late": 1}
        eventually(lambda: expect(node.totals(), wanted))


class Limits(Bank):
    def test_1024_connections(self):
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # the node has started with the usual limit
        connections = [self.node.connect() for _ in range(1024)]
        for connection in connections:
            self.addCleanup(connection.close)
        totals = []
        for _ in range(2):  # the second round shows that no connection was closed for another one
            for connection in connections:
                connection.request("POST", "/api/v1/durable/account/ada/Deposit", b'{"amount": 1}')
            totals += [json.load(connection.getresponse()) for connection in connections]
        expect([answer for answer in totals if "total" not in answer], [])
        expect(sorted(answer["total"] for answer in totals), list(range(1, 2049)))

    def test_a_full_disk(self):
        node = self.node
        node.call("account/ada/Deposit", {"amount": 1000})
        room = resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (100_000, room[1]))
        wanted = {"ada": 1000}
        for number in itertools.count():
            self.assertLess(number, 1000, "the disk does not get full")
            key = f"{number:0250}"
            payment = ("account/ada/Pay", {"to": key, "amount": 1}, key)
            answer = node.post(*payment)
            if answer[0] != 200:
                break
            wanted |= {"ada": wanted["ada"] - 1, key: 1}
        self.assert_error(answer, 507, "full")
        self.assertGreater(number, 0)
        node.wait_for_line("(the disk is full)")

        # Now no page can be written. Reads must go on for longer than a lease lasts.
        resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (8192, room[1]))
        for _ in range(10):
            self.assert_error(node.post(*payment), 507)
            expect(self.total("ada"), wanted["ada"])
            expect(self.total("nobody"), 0)
            time.sleep(0.4)
        self.assertGreaterEqual(node.metric("calls_total", 'outcome="no_space"'), 10)

        resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, room)
        wanted |= {"ada": wanted["ada"] - 1, key: 1}
        expect(eventually(lambda: node.call(*payment)), {"total": wanted["ada"]})
        eventually(lambda: expect(node.totals(), wanted))
        self.kill_and_start()
        expect(self.node.totals(), wanted)


class Orders(Case):
    program_name = "orders"

    def wait_for(self, key, status):
        def shown():
            order = self.node.get(f"order/{key}")
            expect(order["state"]["status"], status)
            return order

        return eventually(shown)

    def test_a_timer_ends_an_order_also_after_a_kill(self):
        begun = time.time()
        placed = self.node.call("order/slow/Place", {"cents": 5})
        expect(placed, {"status": "Placed", "cents": 5, "receipt": "", "problem": ""})
        [timer] = self.node.get("order/slow")["timers"]
        expect(timer["name"], "expiry")
        self.assertTrue(begun - 1 < timer["due_ms"] / 1000 - 900 < time.time() + 1, timer)
        self.assertRegex(self.node.command("durable", "show", "order", "slow"), r"\ntimer expiry is due in [89]\d\d\.")
        due = time.time() + 1
        self.node.call("order/quick/Place", {"cents": 5, "pay_within_ms": 1000})
        self.kill()
        was_waiting = time.time() < due  # unless the machine is very busy
        self.node = self.start()
        if was_waiting:  # then it fires although no call has loaded the actor
            eventually(lambda: expect(self.node.metric("turns_total"), 1))
        expect(self.wait_for("quick", "Expired")["timers"], [])
        self.assert_error(self.node.post("order/quick/Pay", {"card": "good"}), 409, "does not wait for a payment")
        expect(self.wait_for("slow", "Placed")["timers"], [timer])

    def test_a_task_is_retried(self):
        self.node.call("order/a/Place", {"cents": 5})
        begun = time.monotonic()
        expect(self.node.call("order/a/Pay", {"card": "flaky"})["status"], "Charging")
        order = self.wait_for("a", "Paid")
        self.assertGreater(time.monotonic() - begun, 0.7)
        self.assertRegex(order["state"]["receipt"], r"^\d+$")
        expect(order["timers"], [])
        pauses = re.findall(r"Charge of order a runs again in (\d+) ms: the payment service", self.node.log.read_text())
        expect(pauses, ["250", "500"])

    def test_a_task_outlasts_a_kill(self):
        self.node.call("order/a/Place", {"cents": 5})
        self.node.call("order/a/Pay", {"card": "flaky"})
        self.kill_and_start()
        self.wait_for("a", "Paid")

    def test_a_task_refuses(self):
        node = self.node
        node.call("order/a/Place", {"cents": 5})
        node.call("order/a/Pay", {"card": "declined"})
        expect(self.wait_for("a", "Placed")["state"]["problem"], "the card could not be charged")
        self.assert_error(node.post("order/a/Charged", {"receipt": "mine"}), 404)
        self.assert_error(node.post("order/a/refusal"), 404)
        node.call("order/a/Pay", {"card": "good"})
        expect(self.wait_for("a", "Paid")["state"]["problem"], "")
        expect(node.dead_letters(), [])


class RateLimiter(Case):
    program_name = "rate_limiter"

    def test_buckets_live_in_memory(self):
        node = self.node
        expect(node.call("bucket/ada/Take"), {"left": 9})
        expect(node.call("bucket/bob/Take", {"tokens": 10}), {"left": 0})
        # A bucket needs a minute to fill.
        self.assert_error(node.post("bucket/bob/Take", {"tokens": 10}), 409, "too many requests")
        self.assert_error(node.post("bucket/bob/Take", {"tokens": -1}), 400, "tokens")
        expect(node.get("bucket")["actors"], [])
        expect(node.get("bucket/bob")["state"], None)
        self.assertIn("bucket (in memory) takes Take\n", node.command("durable", "status"))
        node.command("durable", "delete", "bucket", "bob")
        expect(node.call("bucket/bob/Take", {"tokens": 10}), {"left": 0})
        self.kill_and_start()
        expect(self.node.call("bucket/bob/Take", {"tokens": 10}), {"left": 0})


if __name__ == "__main__":
    Case.main()
