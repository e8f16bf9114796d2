# SPDX-License-Identifier: BSD-3-Clause
"""flows_test.py PROGRAMS [CLASS[.TEST]]: the flows of the example `shop`, in real processes.

The variable KILLS says how often a node is killed, and FLOW_SECONDS for how long the workers of a cluster are.
"""

import http.client
import itertools
import json
import os
import random
import resource
import select
import shutil
import subprocess
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress

from cluster_test import LOOPBACK, ClusterCase, free_port
from durable_node import PATIENCE_S, Case, eventually, expect, run
from workers import TOKEN, Server, Worker, make_folder, wait_until_even

STOCK = 1_000_000_000
BUY = {"item": "tea", "count": 1, "approve_within_ms": 3_600_000}
AT_ONCE = {"Prefer": "respond-async"}
WAITING = "until approval, sleep"


def begin(node, key, headers=None):
    """Returns the address of a purchase, once that purchase waits for its approval."""
    status, answer = node.request("POST", f"order/{key}/Buy", BUY, AT_ONCE | (headers or {}))
    assert status == 202, answer
    eventually(lambda: expect(node.get(answer["location"] + "/steps")["waits_for"], WAITING))
    return answer["location"]


def words_for(location):
    kind, key, _, flow = location.split("/")[-4:]
    return kind, key, flow


def finish(node, location):
    order = location.partition("/_flows")[0]
    node.call(f"{order}/Approve")
    receipt = eventually(lambda: node.get(location))
    expect(node.get(order)["state"]["charged"], 1)
    return receipt


def expect_taken(node, count):
    eventually(lambda: expect(STOCK - node.call("stock/tea/Count")["free"], count))


def release(folder, name, settings=""):
    """Returns a program that runs one release of changed_shop.cpp."""
    program = folder / name
    program.write_text(f'#!/bin/sh\nRELEASE={name} {settings} exec "{Case.programs}/changed_shop" "$@"\n')
    program.chmod(0o755)
    return program


def exits_with(code, *words):
    done = subprocess.run(words, input="", capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == code, done
    return done


class Shop(Case):
    program_name = "shop"

    def setUp(self):
        super().setUp()
        self.node.call("stock/tea/Restock", {"count": STOCK})

    def flows(self, *words, code=0):
        return exits_with(code, self.program, "durable", "flows", *words, "--api", self.node.api)

    def start_call(self, key, *flags):
        """Returns the running command, and the id of its flow."""
        words = [self.program, "call", "order", key, "Buy", json.dumps(BUY), "--api", self.node.api, *flags]
        shell = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(shell.kill)
        line = shell.stderr.readline()
        self.assertIn("waiting for the flow", line)
        return shell, line.split()[-1]


class Http(Shop):
    def test_a_quick_flow_answers_like_any_handler(self):
        self.node.call("order/ada/Approve")
        self.assertTrue(self.node.call("order/ada/Buy", BUY)["id"])
        self.assert_error(self.node.post("order/ada/Buy", BUY | {"item": "rum"}), 409, "out of stock")
        late = self.node.post("order/bob/Buy", BUY | {"approve_within_ms": 20})
        expect(late, (409, {"error": "not approved", "may_have_happened": True}))
        expect_taken(self.node, 1)

    def test_many_flows_of_one_actor_survive_a_kill(self):
        locations = [begin(self.node, "ada") for _ in range(50)]
        self.kill_and_start()
        expect(self.node.get("order/ada")["flows"], 50)
        self.assertIn("flows 50", run(self.program, "durable", "check", "--data", self.folder / "data"))
        self.node.call("order/ada/Approve")
        eventually(lambda: expect([self.node.request("GET", each)[0] for each in locations], [200] + [409] * 49))
        expect(self.node.get("order/ada")["state"]["charged"], 1)
        expect_taken(self.node, 1)

    def test_a_late_approval_covers_no_other_goods(self):
        self.node.call("stock/gold/Restock", {"count": 1})
        self.assert_error(self.node.post("order/ada/Buy", BUY | {"approve_within_ms": 1}), 409, "not approved")
        self.node.call("order/ada/Approve")
        for other in ({"item": "gold"}, {"count": 2}):
            self.assert_error(self.node.post("order/ada/Buy", BUY | other), 409, "other goods")
        self.assertTrue(self.node.call("order/ada/Buy", BUY)["id"])
        expect_taken(self.node, 1)

    def test_an_approval_lets_one_purchase_through(self):
        finish(self.node, begin(self.node, "ada"))
        for _ in range(2):
            self.assert_error(self.node.post("order/ada/Buy", BUY), 409, "has had its purchase")
            self.node.call("order/ada/Approve")
        expect(self.node.get("order/ada")["state"]["charged"], 1)
        expect_taken(self.node, 1)

    def test_a_slow_flow_gives_its_address_and_a_repeat_joins_it(self):
        once = {"Idempotency-Key": "k"}
        with closing(self.node.connect()) as connection:
            connection.request("POST", "/api/v1/durable/order/a%2Fb/Buy", json.dumps(BUY), once)
            response = connection.getresponse()
            location = json.load(response)["location"]
            expect((response.status, response.headers["Location"]), (202, location))
        self.kill_and_start()
        expect(begin(self.node, "a%2Fb", once), location)
        expect(self.node.request("GET", location, None, AT_ONCE)[0], 202)
        self.assert_error(self.node.post("order/a%2Fb/Buy", BUY | {"count": 2}, "k"), 422)
        receipt = finish(self.node, location)
        self.kill_and_start()
        expect([self.node.get(location), self.node.call("order/a%2Fb/Buy", BUY, "k")], [receipt] * 2)
        self.assert_error(self.node.request("DELETE", location), 409, "has ended")
        expect_taken(self.node, 1)

    def test_waiting_callers_leave_connections_for_the_signal(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        location = begin(self.node, "ada")
        callers = [self.enterContext(closing(self.node.connect())) for _ in range(1_025)]
        answered = select.poll()
        for caller in callers:
            caller.request("GET", location)
            answered.register(caller.sock, select.POLLIN)
        answered.poll(1_000 * PATIENCE_S)
        self.node.call("order/ada/Approve")
        expect(sorted(caller.getresponse().status for caller in callers), [200] * 1_024 + [202])

    def test_lists_have_pages_and_wrong_names_are_refused(self):
        begun = [words_for(begin(self.node, key))[1:] for key in ("a", "a", "a", "ab", "c")]
        listed = [(each["actor"]["key"], each["id"]) for page in self.node.pages("_flows", "flows", 2) for each in page]
        expect((sorted(listed), self.node.metric("open_flows")), (sorted(begun), 5))
        for query, count in {"kind=order&key=a": 3, "kind=stock": 0, "stuck=true": 0}.items():
            expect(len(self.node.get(f"_flows?{query}")["flows"]), count)
        for query in ("key=a", "stuck=maybe", "after=x"):
            self.assert_error(self.node.request("GET", f"_flows?{query}"), 400)
        for flow in ("x", "0" * 16, "f" * 16, begun[0][1]):
            for method, rest in (("GET", ""), ("DELETE", ""), ("GET", "/steps"), ("POST", "/retry")):
                self.assert_error(self.node.request(method, f"order/nobody/_flows/{flow}{rest}"), 404)

    def test_a_flow_keeps_its_trace_across_a_restart(self):
        trace = uuid.uuid4().hex
        location = begin(self.node, "ada", {"traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
        self.kill_and_start()
        finish(self.node, location)
        expect(self.node.get(location + "/steps")["trace"], trace)
        eventually(lambda: self.assertIn("order Receipt", str(self.node.get(f"/api/v1/trace/{trace}")["spans"])))

    def test_openapi_has_the_type_of_the_result_and_all_fields(self):
        document = self.node.get("/api/v1/openapi.json")
        paths = {path.removeprefix("/api/v1/durable/order/{key}/"): item for path, item in document["paths"].items()}
        expect(["202" in paths[name]["post"]["responses"] for name in ("Buy", "Approve")], [True, False])
        self.assertIn("shop.Receipt-out", str(paths["_flows/{id}"]["get"]["responses"]["200"]))
        steps = self.node.get(begin(self.node, "ada") + "/steps")["steps"]
        for name, shown in {"Flow": self.node.get("_flows")["flows"][0], "FlowStep": steps[-1]}.items():
            self.assertLessEqual(set(shown), set(document["components"]["schemas"][name]["properties"]))


class Shell(Shop):
    def test_flows_are_listed_shown_and_counted(self):
        call = ("call", "order", "ada", "Buy", json.dumps(BUY), "--no-wait", "--idempotency-key", "k")
        flow = self.node.command(*call).strip()
        location = json.loads(self.node.command(*call, "--json"))["location"]
        eventually(lambda: expect(self.flows("list").stdout, f"order ada {flow}  Buy waits for: {WAITING}\n"))
        expect(self.flows("list", "order", "bob").stdout + self.flows("list", "--stuck").stdout, "")
        expect(json.loads(self.flows("list", "order", "--json").stdout)["flows"], self.node.get("_flows")["flows"])
        shown = self.flows("show", "order", "ada", flow).stdout
        self.assertRegex(shown, "Hold  took .*\n.*until approval  is open\n.*sleep  is due in 3")
        self.assertIn("1 open, 0 of them stuck", self.node.command("durable", "status"))
        self.assertIn("1 open flow\n", self.node.command("durable", "show", "order", "ada"))
        self.assertRegex(self.node.command("durable", "snapshot"), r"flows +order +Buy +1 *\n")
        receipt = finish(self.node, location)
        self.assertIn(receipt["id"], self.flows("show", "order", "ada", flow).stdout)
        expect(json.loads(self.node.command(*call)), receipt)
        for command in ("cancel", "retry"):
            self.assertIn("has ended", self.flows(command, "order", "ada", flow, code=1).stderr)

    def test_ended_flows_keep_their_stories(self):
        paid, cancelled = begin(self.node, "ada"), begin(self.node, "bob")
        finish(self.node, paid)
        self.node.request("DELETE", cancelled)
        self.assert_error(self.node.post("order/eve/Buy", BUY | {"item": "rum"}), 409, "out of stock")
        self.kill_and_start()
        for words, keys in {
            "": "",
            "--ended": "ada bob eve",
            "order bob --ended": "bob",
            "stock --ended": "",
            "--outcome done": "ada",
            "--outcome cancelled": "bob",
            "--outcome refused --since 1h": "eve",
            "--until 1h": "",
        }.items():
            listed = self.flows("list", *words.split()).stdout.splitlines()
            expect((words, sorted(line.split()[1] for line in listed)), (words, keys.split()))
        self.assertIn("unit", self.flows("list", "--since", "5", code=2).stderr)
        self.assertIn("done, refused or cancelled", self.flows("list", "--outcome", "ok", code=1).stderr)
        shown = self.flows("show", *words_for(paid)).stdout
        self.assertRegex(shown, '(?s)"item":"tea".*Hold  took .*approval  took .*sleep  was cancelled.*Charge  took')

    def test_cancelling_fails_the_call_and_compensates_unless_it_is_forced(self):
        for flags, reason, taken in (((), "cancelled", 0), (("--force",), "an operator", 1)):
            shell, flow = self.start_call("ada")
            expect_taken(self.node, 1)
            self.flows("cancel", "order", "ada", flow, *flags)
            expect((shell.wait(PATIENCE_S), shell.stdout.read()), (1, ""))
            self.assertIn(reason, shell.stderr.read())
            expect_taken(self.node, taken)

    def test_a_call_outlasts_a_restart(self):
        flags = (*LOOPBACK[:2], "--api", f"127.0.0.1:{free_port()}", "--workers", "1")
        self.node = Worker(make_folder(self.program, self.folder / "all"), 1, "embedded", *flags)
        self.addCleanup(self.node.kill)
        self.node.start(self.program).wait_until_ready().call("stock/tea/Restock", {"count": 1})
        shell, flow = self.start_call("ada", "--token", TOKEN)
        self.node.kill()
        self.assertIn("still trying", shell.stderr.readline())
        receipt = finish(self.node.start(self.program).wait_until_ready(), f"order/ada/_flows/{flow}")
        expect((shell.wait(PATIENCE_S), json.load(shell.stdout)), (0, receipt))


class Stores(Shop):
    def test_a_backup_and_a_copy_have_open_flows_and_results(self):
        ended, waiting = begin(self.node, "ada"), begin(self.node, "bob")
        receipt = finish(self.node, ended)
        run(self.program, "durable", "backup", "--data", self.folder / "data", self.folder / "backup")
        self.node.stop()
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        run(self.program, "durable", "copy", self.folder / "data", server.url)
        run(self.program, "durable", "copy", server.url, self.folder / "copy")
        shutil.rmtree(self.folder / "data/durable")
        shutil.copytree(self.folder / "backup", self.folder / "data/durable")
        for node in map(self.start, ("data", "copy")):
            cut = node.call("_snapshot")
            expect((cut["consistent"], [each["id"] for each in cut["flows"]]), (True, [words_for(waiting)[2]]))
            expect(node.get(ended), receipt)
            finish(node, waiting)
            expect_taken(node, 2)

    def test_deleting_an_actor_refuses_its_flows(self):
        for flags in ((), ("--with-work",)):
            locations = [begin(self.node, "ada") for _ in range(2)]
            self.node.command("durable", "delete", "order", "ada", *flags)
            for location in locations:
                self.assert_error(self.node.request("GET", location), 409, "deleted")
            cut = self.node.call("_snapshot")
            expect((cut["consistent"], cut["flows"], cut["timers"], cut["dead_letters"]), (True, [], [], []))
        finish(self.node, begin(self.node, "ada"))
        expect_taken(self.node, 5)
        eventually(lambda: expect(self.node.metric("open_flows"), 0))


class Changes(Shop):
    def deploy(self, name, settings=""):
        self.program = release(self.folder, name, settings)
        self.kill_and_start()

    def check(self, name, *flags, code=0):
        program = release(self.folder, name)
        return exits_with(code, program, "durable", "check", "--data", self.folder / "data", *flags).stdout

    def test_check_tells_broken_flows_from_other_values(self):
        flow = words_for(begin(self.node, "ada"))[2]
        self.assertRegex(self.check("guarded"), "order: .*, flows 1\n")
        self.assertRegex(self.check("unguarded", code=1), f"would break: 1 .*ada {flow}.*Restock")
        self.assertRegex(self.check("greedy", code=1), rf"ada {flow}.*Hold.*other values.*version\(\) >= 3")
        self.assertRegex(self.check("patient"), f"warning: order: .*{flow}")
        report = json.loads(self.check("patient", "--json"))
        expect(([kind["flows"] for kind in report["kinds"]], len(report["warnings"])), ([1, 0], 1))

    def test_other_values_only_pass_with_the_setting(self):
        location = begin(self.node, "ada")
        self.deploy("greedy", "TROUPE_DURABLE_BREAK_FLOWS=true")
        finish(self.node, location)

    def test_a_restart_needs_the_guard(self):
        location = begin(self.node, "ada")
        self.node.stop()
        refused = exits_with(1, release(self.folder, "unguarded"), "node", "--data", self.node.folder, *LOOPBACK[2:])
        self.assertRegex(refused.stderr, rf"{words_for(location)[2]} of order ada.*Restock.*version\(\)")
        self.kill_and_start()  # The refused build must not have locked the old one out.
        self.deploy("guarded")
        finish(self.node, location)
        finish(self.node, begin(self.node, "bob"))
        eventually(lambda: expect(self.node.call("stock/audit/Count"), {"free": 1}))

    def test_broken_flows_are_stuck_until_another_build_heals_them(self):
        approved, cancelled = begin(self.node, "ada", {"Idempotency-Key": "k"}), begin(self.node, "bob")
        self.deploy("unguarded", "TROUPE_DURABLE_BREAK_FLOWS=true")
        self.node.call("order/ada/Approve")
        self.assertIn("only acts once", self.flows("cancel", *words_for(cancelled), code=3).stderr)
        self.assertIn("still stuck", self.flows("retry", *words_for(approved), "--json", code=1).stderr)
        expect(self.flows("list", "--stuck").stdout.count("is stuck: "), 2)
        eventually(lambda: self.assertIn("2 open, 2 of them stuck", self.node.command("durable", "status")))
        shell, _ = self.start_call("ada", "--idempotency-key", "k")
        self.assertIn("is stuck", shell.stderr.readline())
        shell.kill()
        self.deploy("guarded")
        expect_taken(self.node, 1)
        self.assertTrue(self.node.get(approved)["id"])
        self.assert_error(self.node.request("GET", cancelled), 409, "cancelled")
        eventually(lambda: expect(self.node.metric("stuck_flows"), 0))

    def test_a_flow_that_crashes_the_node_becomes_stuck(self):
        location = begin(self.node, "ada")
        self.deploy("crashing")
        self.assertRaises(OSError, self.node.call, "order/ada/Approve")
        self.kill_and_start()
        self.node.call("order/ada/Approve")
        eventually(lambda: self.assertIn("has crashed", self.flows("list", "--stuck").stdout))
        self.deploy("guarded")
        self.flows("retry", *words_for(location))
        self.assertTrue(self.node.get(location)["id"])

    def test_a_retry_heals_a_flow_whose_trouble_has_passed(self):
        location = begin(self.node, "ada")
        self.deploy("throwing")
        self.node.call("order/ada/Approve")
        self.deploy("guarded")
        self.assertRegex(self.flows("show", *words_for(location)).stdout, "is stuck: .*jammed")
        self.flows("retry", *words_for(location))
        self.assertTrue(self.node.get(location)["id"])


class Shoppers:
    """Buys at the nodes in `up`. Each purchase has an order of its own, so a second charge would show there."""

    def __init__(self, nodes):
        self.up = list(nodes)
        self.ended = {}  # For each order: the message, and its final answer.

    def insist(self, wanted, *request):
        deadline, answer = time.monotonic() + 2 * PATIENCE_S, None
        while time.monotonic() < deadline:
            with suppress(OSError, http.client.HTTPException, IndexError):
                answer = random.choice(self.up).request(*request)
                if answer[0] in wanted:
                    return answer
                assert answer[0] in (202, 429, 503), (request, answer)
            time.sleep(0.03)
        raise AssertionError(f"{request} does not end: {answer}")

    def buy(self, key):
        plan, endings = random.choice([("approve", [200]), ("cancel", [409]), ("wait", [409]), ("race", [200, 409])])
        buy = BUY | {"count": random.randint(1, 9)}
        if plan in ("wait", "race"):
            buy["approve_within_ms"] = random.randint(1, 40)
        answer = self.insist((202, 409), "POST", f"order/{key}/Buy", buy, AT_ONCE | {"Idempotency-Key": key})
        if location := answer[1].get("location"):
            time.sleep(random.uniform(0, 0.04))
            if plan == "cancel":
                self.insist((200, 409), "DELETE", location)
            elif plan != "wait":
                self.insist((200,), "POST", f"order/{key}/Approve")
            answer = self.insist((200, 409), "GET", location)
        assert answer[0] in endings, (key, plan, answer)
        self.ended[key] = buy, answer

    @contextmanager
    def buying(self, count, pause_s):
        stop = threading.Event()

        def keep_buying():
            while not stop.wait(pause_s):
                self.buy(uuid.uuid4().hex)

        with ThreadPoolExecutor(count) as threads:
            shoppers = [threads.submit(keep_buying) for _ in range(count)]
            try:
                yield
            finally:
                stop.set()
                for shopper in shoppers:
                    shopper.result()

    def wait_for_progress(self):
        wanted = len(self.ended) + 5
        eventually(lambda: expect(len(self.ended) >= wanted, True))

    def check_books(self):
        for key, (buy, answer) in self.ended.items():
            expect(self.insist((200, 409), "POST", f"order/{key}/Buy", buy, {"Idempotency-Key": key}), answer)
        paid = {key: buy["count"] for key, (buy, answer) in self.ended.items() if answer[0] == 200}
        expect(len({self.ended[key][1][1]["id"] for key in paid}), len(paid))

        def quiet_snapshot():
            cut = self.up[0].call("_snapshot")
            expect([cut[name] for name in ("flows", "messages", "timers", "tasks", "dead_letters")], [[]] * 5)
            return cut

        cut = eventually(quiet_snapshot)
        charged = {each["key"]: count for each in cut["actors"] if (count := (each["state"] or {}).get("charged"))}
        expect((cut["consistent"], charged.items() ^ paid.items()), (True, set()))
        expect_taken(self.up[0], sum(paid.values()))
        print(f"{len(self.ended)} purchases, of which {len(paid)} were paid", flush=True)


class Kills(Shop):
    def test_each_purchase_ends_exactly_once(self):
        shoppers = Shoppers([self.node])
        with shoppers.buying(12, pause_s=0):
            for _ in range(int(os.environ.get("KILLS", "10"))):
                shoppers.wait_for_progress()
                time.sleep(random.uniform(0, 0.2))
                shoppers.up.clear()
                self.kill_and_start()
                shoppers.up.append(self.node)
        shoppers.check_books()
        run(self.program, "durable", "check", "--data", self.folder / "data")


class Cluster(ClusterCase):
    def setUp(self):
        super().setUp()
        self.bank = self.shop = Case.programs / "shop"  # start_workers() runs `bank`.
        self.shoppers = Shoppers(self.start_workers())
        self.workers[0].call("stock/tea/Restock", {"count": STOCK})

    def test_each_purchase_ends_exactly_once_while_the_workers_are_killed_in_turn(self):
        end, up = time.monotonic() + int(os.environ.get("FLOW_SECONDS", "0")), self.shoppers.up
        with self.shoppers.buying(6, pause_s=0.1):
            for kills, worker in enumerate(itertools.cycle(self.workers)):
                self.shoppers.wait_for_progress()
                if kills >= len(self.workers) and time.monotonic() > end:
                    break
                up.remove(worker)
                worker.kill()
                wait_until_even(up)
                up.append(worker.start(self.shop).wait_until_ready())
                wait_until_even(up)
        self.shoppers.check_books()

    def test_a_rolling_upgrade_needs_the_guard(self):
        first, up = self.workers[0], self.shoppers.up
        waiting = {key: begin(first, key, {"Idempotency-Key": key}) for key in "abcdefghi"}
        guarded = release(self.folder, "guarded")
        with self.shoppers.buying(3, pause_s=0.1):
            for worker in self.workers:
                self.shoppers.wait_for_progress()
                up.remove(worker)
                worker.stop()
                if worker is first:
                    expect(worker.start(release(self.folder, "unguarded")).process.wait(PATIENCE_S), 1)
                    self.assertRegex(worker.log.read_text(), r"would break \d+ open flows")
                up.append(worker.start(guarded).wait_until_ready())
            wait_until_even(up)
            eventually(lambda: self.assertGreater(first.call("stock/audit/Count")["free"], 0))
        for key, location in waiting.items():
            self.shoppers.ended[key] = BUY, (200, finish(first, location))
        self.shoppers.check_books()


if __name__ == "__main__":
    Case.main()
