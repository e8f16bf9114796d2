# SPDX-License-Identifier: BSD-3-Clause
"""Tests the flows of durable actors in Chromium, with a fake node, and with the program that SHOP names.
Without Chromium it ends as durable_test.py does."""

import json
import os
import tempfile
from pathlib import Path

from durable_test import DurableTest, Node, disabled, main, visible
from fake_durable import DUE_MS, actor_name
from fake_node import HOSTILE
from page_test import count, text

MONTH_MS = 30 * 24 * 3_600_000
FACTS, STEPS, LIST = "#durable-flow-facts", "#durable-flow-steps", "#durable-flows-list"


def step(number, name, begun_ms, ended_ms, **fields):
    times = {"begun_ms": DUE_MS + begun_ms, "ended_ms": None if ended_ms is None else DUE_MS + ended_ms}
    return {"number": number, "sort": name.split()[0], "text": name} | times | fields


class Flows(DurableTest):
    def setUp(self):
        super().setUp()
        self.durable.kinds[0]["flows"] = [{"name": "Deposit"}]

    def add_flow(self, **fields):
        id = f"{len(self.durable.flows) + 1:016x}"
        self.durable.flows[id] = {
            "id": id,
            "actor": actor_name(b"ada"),
            "message": "Deposit",
            "state": "waiting",
            "waits_for": "sleep",
            "is_cancelled": False,
            "begun_ms": DUE_MS,
            "changed_ms": DUE_MS,
            "steps": [],
            "has_all_steps": True,
        } | fields
        return id

    def test_overview_leads_to_a_stuck_flow_behind_an_empty_page(self):
        for _ in range(25):
            self.add_flow()
        self.add_flow(state="stuck", reason="it has thrown")
        self.durable.shards[3] |= {"flows": 26, "stuck_flows": 1}
        self.durable.kinds[0]["trouble"] = HOSTILE
        self.open()
        self.wait_for_text("#durable-tiles", "open flows26stuck flows1")
        self.wait_for_text("#durable-troubles", HOSTILE)
        self.press("#durable-troubles a")
        self.wait_for_text(LIST, "the next one may")
        self.press("#durable-flows [rel=next]")
        self.wait_for_texts(f"{LIST} .bad", ["Stuck: it has thrown"])
        self.press("#durable-flows-stuck")
        self.browser.wait(count(f"{LIST} tbody tr") + " === 25")
        self.press("#durable-parts [href$=limiter]")
        self.browser.wait("!" + visible("#durable-flows"))

    def test_milliseconds_can_be_seen_beside_a_month(self):
        steps = [
            step(1, "ask stock Hold", 0, 3),
            step(2, "sleep", 3, MONTH_MS),
            step(3, "start Charge", MONTH_MS, MONTH_MS + 9, refusal="declined"),
            step(4, "sleep", MONTH_MS + 9, None, due_ms=2**64 - 1),
        ]
        self.open(f"/account/ada?flow={self.add_flow(steps=steps)}")
        self.wait_for_texts(f"{STEPS} td:nth-child(3)", ["3 ms", "30 days", "9 ms", "open"])
        self.wait_for_text(STEPS, "never due")
        ask, sleep, task, _ = self.browser.run("[...document.querySelectorAll('.flow-bar')].map(b => b.offsetWidth)")
        self.assertTrue(5 < ask < task < sleep, (ask, task, sleep))

    def test_thousands_of_steps_have_pages(self):
        id = self.add_flow(steps=[step(i, "sleep", i, i + 1) for i in range(1, 10_001)])
        self.open(f"/account/ada?flow={id}")
        for first, link in ((9951, "$='from=0'"), (1, "$='from=50'"), (51, f"$='{id}'"), (9951, "")):
            self.wait_for_texts(f"{STEPS} td:first-child", [f"{i} sleep" for i in range(first, first + 50)])
            self.press(f"#durable-flow-pages [href{link}]")

    def test_buttons_ask_before_they_cancel_and_go_with_their_flow(self):
        id = self.add_flow(state="stuck", reason="it has thrown")
        self.open(f"/account/ada?flow={id}")
        self.press("#durable-flow-cancel", agrees=False)
        self.press("#durable-flow-end", agrees=False)
        self.press("#durable-flow-retry")
        self.wait_for_text("#durable-flow-told", "still stuck")
        self.assertEqual([f"POST /account/ada/_flows/{id}/retry"], self.durable.changes)
        self.durable.flows[id] |= {"state": "done", "waits_for": "task shop.Void"}
        self.wait_for_text(FACTS, "Void")
        self.assertTrue(self.browser.run(disabled("#durable-flow-cancel")))
        self.assertTrue(self.browser.run(visible("#durable-flow-end")))
        self.durable.flows.clear()
        self.wait_for_text(FACTS, "no such flow")
        self.assertFalse(self.browser.run(visible("#durable-flow-cancel")))

    def test_texts_stay_text_on_a_narrow_screen(self):
        self.resize(360)
        self.addCleanup(self.resize, 1280)
        odd = HOSTILE + 100 * "w"
        id = self.add_flow(state="stuck", reason=odd, body={"note": odd}, steps=[step(1, odd, 0, 1, refusal=odd)])
        self.open(f"/account/ada?flow={id}")
        for selector in (FACTS, STEPS, LIST):
            self.wait_for_text(selector, HOSTILE)
        self.assertEqual(0, self.browser.run(count("main script, main img")))
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)

    def buy(self):
        self.fill("#durable-send-message", "Buy")
        self.send("has begun", item="tea", count="1", approve_within_ms=str(MONTH_MS))
        self.wait_for_text(FACTS, "Waiting: until approval, sleep")
        self.wait_for_text(LIST, self.browser.run(text(f"{FACTS} h2 code")))

    def test_neither_a_double_click_nor_a_reload_sends_a_call_twice(self):
        with tempfile.TemporaryDirectory() as folder, Node(Path(os.environ["SHOP"]), Path(folder) / "data") as shop:
            self.browser.open(f"http://{shop.api}/#/durable/stock/tea")
            self.send("done", count="5")
            second_click = "new MouseEvent('click', {detail: 2, cancelable: true})"
            self.browser.run(f"document.querySelector('#durable-send-form button').dispatchEvent({second_click})")
            self.browser.run(
                "(send => window.fetch = (url, options) => send(url, options).then(answer =>"
                "options.method === 'POST' ? Promise.reject(new TypeError('lost')) : answer))(fetch), undefined"
            )
            self.send("only once", count="7")
            self.browser.run("window.is_old = true, location.reload()")
            self.browser.wait("!window.is_old")
            self.send("done", count="7")
            self.assertEqual({"free": 12}, json.loads(shop.http("/api/v1/durable/stock/tea/Count", b"{}")))

    def test_real_orders_are_begun_cancelled_and_approved(self):
        with tempfile.TemporaryDirectory() as folder, Node(Path(os.environ["SHOP"]), Path(folder) / "data") as shop:
            self.browser.open(f"http://{shop.api}/#/durable/stock/tea")
            self.send("done", count="5")
            self.browser.open(f"http://{shop.api}/#/durable/order/a%2Fb%20%26%2B%ff")
            self.wait_for_text(LIST, "No open flows")
            self.browser.run(
                "window.prefers = [], (send => window.fetch = (url, options) =>"
                "(prefers.push(options.headers.Prefer), send(url, options)))(fetch), undefined"
            )
            for button in ("#durable-flow-cancel", "#durable-flow-end"):
                self.buy()
                self.assertTrue(self.browser.run(disabled("#durable-flow-retry")))
                self.press(button)
                self.wait_for_text(FACTS, "Refused")
            self.wait_for_text(STEPS, "left open")
            self.assertEqual(["respond-async"] * 2, self.browser.run("prefers.filter(Boolean)"))
            self.buy()
            self.press("#durable-parts [href$=_snapshot]")
            self.press("#durable-cut-take")
            # Only the flow that was cancelled without force has given its piece back.
            self.wait_for_text("#durable-cut-summary", "free 3")
            self.press("#durable-cut-flows a")
            self.wait_for_text(STEPS, "Hold")
            self.fill("#durable-send-message", "Approve")
            self.send("done")
            self.wait_for_text(FACTS, 'Answer: {"id"')
            self.wait_for_text(STEPS, "sleep (cancelled)")
            self.press("#durable-flows-ended")
            self.browser.wait(count(f"{LIST} tbody tr") + " === 3")
            self.press(f"{FACTS} a")
            self.wait_for_text("#trace-view", "Buy")


if __name__ == "__main__":
    main()
