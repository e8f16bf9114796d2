# SPDX-License-Identifier: BSD-3-Clause
"""group_test.py TROUPE: approves a change of a real group in Chromium.

Where there is no Chromium it ends with 77, which means skipped. With CI=true that is a failure."""

import os
import sys
import unittest
from pathlib import Path

from browser import Browser, find_chromium

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))
from groups_test import GroupCase  # noqa: E402


class Page(GroupCase):
    def test_an_operator_approves_a_request(self):
        ann, bob, _, leaver = self.found()
        with Browser("127.0.0.1") as browser:
            browser.open(f"http://{ann.api}/#/group")
            browser.wait("document.body.innerText.includes('No member asks for a change')")
            bob.ask(f"leave {leaver.id}")
            browser.wait("document.querySelector('#group-requests button')")
            self.assertIn(leaver.id, browser.run("document.getElementById('group-requests').innerText"))
            browser.run("window.confirm = () => true; document.querySelector('#group-requests button').click()")
            browser.wait("document.querySelectorAll('#group-members tbody tr').length === 3")

            new = self.start_with(ann.ask("group"), ann, bob)
            self.meet(new, [ann, bob])
            bob.ask(f"replace me {new.id}")
            browser.wait("document.querySelector('#group-requests button')")
            self.assertIn("replaces", browser.run("document.getElementById('group-requests').innerText"))
            browser.run("document.querySelector('#group-requests button').click()")
            browser.wait(f"document.getElementById('group-members').innerText.includes('{new.id}')")

            new.ask("wait voting 3 60")
            new.ask(f"leave {ann.id}", f"leave {ann.id}")
            browser.wait("document.getElementById('group-requests').innerText.includes('this node leaves')")
            new.stop()
            browser.wait("document.getElementById('group-health')?.innerText.includes('cannot decide')")
            browser.run("window.asked = []; window.confirm = text => asked.push(text) === 1; undefined")
            browser.run("document.querySelector('#group-requests button').click()")
            browser.wait("document.getElementById('group-told').innerText.includes('too few members')")
            self.assertIn("loses its vote", browser.run("asked[0]"))


if __name__ == "__main__":
    if not find_chromium():
        sys.exit("failed: no Chromium" if os.environ.get("CI") == "true" else 77)
    unittest.main(argv=sys.argv[:1])
