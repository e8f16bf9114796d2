# SPDX-License-Identifier: BSD-3-Clause
"""Snapshots of a network on the web page, with a fake node."""

import os
import sys
import unittest

from browser import find_chromium
from fake_node import HOSTILE, FakeNode
from page_test import PageTest, count, text


class Snapshots(PageTest):
    def setUp(self):
        self.fake = FakeNode()
        self.addCleanup(self.fake.close)
        self.snapshot = self.fake.snapshots[0]

    def show(self, **fields):
        self.snapshot.update(fields)
        self.browser.open(self.fake.url + "#/snapshots")
        self.browser.wait(count("#snapshot-story .verdict"))

    def expect(self, selector, *parts):
        for part in parts:
            self.assertIn(part, self.browser.run(text(selector)))

    def test_it_tells_what_was_checked_and_left_out(self):
        self.show(checked=["all lanes"], left_out=[{"node": "i:abcdef", "why": HOSTILE}, {"node": "", "why": "gossip"}])
        self.expect("#snapshot-checked", "all lanes")
        self.expect("#snapshot-left-out", f"i:abcdef: {HOSTILE}", "gossip")
        self.expect("#snapshot-story", "1 node is left out")

    def test_it_claims_no_check_that_was_not_made(self):
        self.show(checked=[], left_out=[])
        self.expect("#snapshot-story", "nothing to check")
        self.assertEqual(self.browser.run("document.getElementById('snapshot-coverage').offsetHeight"), 0)

    def test_states_are_folded_and_tell_what_they_lack(self):
        first, second, *_ = self.snapshot["participants"]
        first["state"] = {"blocks": {"files": [{"name": HOSTILE}] * 60, "files_cut": 99_940}, "own": 17, "echo": {}}
        second.update(state={"blocks": {"unavailable": "it is restarting"}}, clock_ahead_us=-2_500_000)
        self.resize(380)
        self.addCleanup(self.resize, 1280)
        self.show()
        self.expect("[data-service=blocks] summary", "the first 60 of 100,000")
        self.expect("[data-service=blocks] .whole", HOSTILE)
        self.expect("[data-service=blocks] .bad", "it is restarting")
        self.expect("[data-service=own] td + td", "17")
        self.expect("#snapshot-states", "2.5 s behind")
        self.assertEqual(self.browser.run(count("[data-service=echo]")), 0)
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 380)

    def test_thousands_of_frames_are_counted_and_sampled(self):
        frame = {"text": HOSTILE, "lane": "/troupe/echo/1", "type": 0x501, "bytes": 2_048, "payload": "c0ffee"}
        messages = [message | frame for message in self.snapshot["messages"] for _ in range(5_000)]
        self.show(messages=messages, in_flight=25_000)
        self.expect("#snapshot-story", "25,000 messages")
        self.expect("#snapshot-messages caption", "The first 500 of 25,000", "20,000 of /troupe/echo/1")
        self.expect("#snapshot-messages tbody tr", HOSTILE, "0x0501", "c0ffee..", "before the cut", "2 KiB")
        self.assertEqual(self.browser.run(count("#snapshot-messages tbody tr")), 500)
        arrows = self.browser.run("[...document.querySelectorAll('path.message')].map(path => path.getAttribute('d'))")
        self.assertLessEqual(len(arrows), 1_000)
        self.assertEqual(len(set(arrows)), 4)


if __name__ == "__main__":
    if not find_chromium():
        sys.exit("failed: no Chromium" if os.environ.get("CI") == "true" else 77)
    unittest.main()
