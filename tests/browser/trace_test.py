# SPDX-License-Identifier: BSD-3-Clause
"""The view of a trace that was collected from many processes, in Chromium, with a fake node."""

import os
import sys
import unittest

from browser import find_chromium
from fake_node import HOSTILE, PING, FakeNode
from page_test import PageTest, count, text


class CollectingNode(FakeNode):
    """The node that answers the PING runs in another process, whose clock is 2 s behind."""

    def __init__(self):
        self.missing = [{"node": "worker-3", "why": "it did not answer in time"}, {"node": HOSTILE, "why": HOSTILE}]
        self.collections = 0
        super().__init__()
        spans = self.traces[PING]
        self.remote = next(span for span in spans if span["node"] != spans[0]["node"])

    def answer(self, path, query):
        answer = super().answer(path, query)
        own = [span for span in self.traces[PING] if span["node"] != self.remote["node"]]
        if path == "trace" and query == PING:
            answer["traces"][0]["spans"] = len(own)
        if path == f"trace/{PING}":
            self.collections += 1
            here = {"node": own[0]["node"], "spans": len(own), "local": True, "clock_ahead_us": 0, "clock_error_us": 0}
            there = {"node": self.remote["node"], "local": False, "clock_ahead_us": -2_000_000, "clock_error_us": 80}
            answer |= {"nodes": [here, here | there], "missing": self.missing}
        return answer


class WholeTrace(PageTest):
    def setUp(self):
        self.fake = CollectingNode()
        self.addCleanup(self.fake.close)
        self.browser.open(f"{self.fake.url}#/traces/{PING}/{self.fake.remote['id']}")
        self.browser.wait(count("#trace-missing li") + " === 2")

    def test_missing_nodes_and_clocks_are_shown_as_text(self):
        missing = self.browser.run(text("#trace-missing"))
        self.assertEqual(f"worker-3: it did not answer in time{HOSTILE}: {HOSTILE}", missing)
        self.assertEqual(0, self.browser.run(count("main script, main img, #span-details a[href^='#/actors']")))
        self.assertIn("from 2 nodes, with 1 clock corrected", self.browser.run(text("#trace-coverage")))
        self.assertRegex(self.browser.run(text("#span-details")), r"2[.0]*\ss behind, which is corrected")

    def test_the_path_counts_each_node_once(self):
        attributes = {"origin": "a", "from": "a", "route": "tree"}
        steps = [{"name": "deliver", "node": node, "begun_us": 1, "attributes": attributes} for node in "bcbc"]
        self.browser.run(
            f"void import('/page/path.js').then(path => {{ path.draw({steps}); window.told = {text('#path-text')} }})"
        )
        self.browser.wait("window.told")
        self.assertRegex(self.browser.run("window.told"), r"reached 2\snodes .* 2 over the tree, 0 by")

    def test_a_settled_trace_is_collected_again_only_on_demand(self):
        script = "import('/page/trace.js').then(async view => { for (let i = 0; i < 9; i++) await view.refresh() })"
        self.browser.run(f"void {script}.then(() => window.refreshed = true)")
        self.browser.wait("window.refreshed")
        self.assertIn(self.fake.collections, (2, 3))  # the page's own refresh may overlap with the first of these
        self.fake.missing = []
        self.browser.run("document.querySelector('#trace-coverage button').click()")
        self.browser.wait(count("#trace-missing") + " === 0")


if __name__ == "__main__":
    if not find_chromium():
        if os.environ.get("CI") == "true":
            sys.exit("failed: no Chromium, and with CI=true this test may not be skipped")
        print("skipped: no Chromium")
        sys.exit(77)
    unittest.main()
