# SPDX-License-Identifier: BSD-3-Clause
"""Challenges policies in Chromium, with a fake node.

Where there is no Chromium it ends with 77, which means skipped. With CI=true that is a failure."""

import json
import os
import queue
import sys
import unittest

from browser import find_chromium
from durable_test import click, texts, visible
from fake_node import HOSTILE
from folders_test import WithFiles
from page_test import count, text

POLICY = '{"address": "é"}'
FILE = bytes(range(256))
CHEAT = "12D3KooW" + "x" * 44


def finding(outcome, *bins):
    chain = [{"peer": CHEAT, "actor": f"i:{shared:06}", "bin": shared} for shared in bins]
    return {"verdict": outcome, "peer": CHEAT, "why": HOSTILE, "chain": chain, "chunk": "5a" * 32, "chunks": 2}


def result(outcome, *findings):
    told = {"verdict": outcome, "address": "a" * 64, "until": 1_800_316_800, "time": 1_797_724_800, "file": FILE.hex()}
    counts = {each["verdict"]: each["chunks"] for each in findings}
    return json.dumps({"result": {**told, **counts, "findings": findings}}) + "\n"


class Insurance(WithFiles):
    def setUp(self):
        super().setUp()
        counts = {"leaves": 1234, "held": 56, "receipts": 7}
        self.fake.insurance = {"insurers": [CHEAT, "other"], "is_insurer": True, "cheats": [], **counts}
        self.browser.open(f"{self.fake.url}#/insurance")
        self.wait_for_text("#insurance-state", "2 insurers, and is on that list")

    def expect(self, script, value):
        self.assertEqual(self.browser.run(script), value)

    def fill(self, name, value):
        self.browser.run(f"document.getElementById('insurance-{name}').value = {value!r}")

    def challenge(self, pieces, status=200):
        self.fake.answer_challenge = lambda: (status, pieces)
        self.fill("policy", POLICY)
        self.browser.run(click("#insurance-start"))

    def slow_challenge(self):
        """Returns a function that sends a piece of the answer."""
        pieces = queue.Queue()
        self.addCleanup(pieces.put, None)
        self.challenge(iter(pieces.get, None))
        return pieces.put

    def choose(self, content):
        (self.disk / "policy").write_text(content)
        choice = self.browser.call("Runtime.evaluate", expression="document.getElementById('insurance-choice')")
        files = [str(self.disk / "policy")]
        self.browser.call("DOM.setFileInputFiles", objectId=choice["result"]["objectId"], files=files)

    def test_duties_and_the_proof_against_a_cheat_with_a_token(self):
        self.expect(texts("#insurance-state dd"), ["1,234", "56", "7"])
        self.fake.token, self.fake.proofs = "secret", {CHEAT: FILE}
        self.fake.insurance["cheats"] = [CHEAT, HOSTILE]
        self.fake.changed("chunks")
        self.enter_token()
        self.wait_for_text("#insurance-cheats", HOSTILE)
        self.assertEqual(self.save("#insurance-cheats a", f"{CHEAT}.verdict"), FILE)
        self.browser.run(click("#insurance-cheats p:last-child a"))
        self.wait_for_text("#insurance-proof-told", "was not saved")

    def test_a_node_without_chunks_has_no_form(self):
        self.fake.insurance = None
        self.browser.open(f"{self.fake.url}#/insurance")
        self.browser.wait(f"{visible('#insurance-off')} && !{visible('#insurance-form')}")

    def test_progress_and_then_a_verdict_to_save(self):
        send, last = self.slow_challenge(), result("held", finding("held", 0))
        send('\n{"checked":42}\n' + last[:50])
        self.wait_for_text("#insurance-told", "42 chunks")
        send(last[50:])
        self.wait_for_text("#verdict-title", "Verdict on a sample: held")
        self.assertEqual(self.fake.challenges, [("sample=100&follow=true", POLICY)])
        self.assertEqual(self.save("#verdict-save", "aaaaaaaa.verdict"), FILE)

    def test_the_key_in_a_policy_stays_in_the_page(self):
        self.fake.answer_challenge = lambda: (200, [result("held", finding("held", 0))])
        self.fill("policy", f'{{"address":"{"a" * 64}#{"c" * 64}"}}')
        self.browser.run(click("#insurance-start"))
        self.wait_for_text("#verdict-title", "held")
        self.assertEqual(self.fake.challenges[0][1], f'{{"address":"{"a" * 64}"}}')

    def test_the_worst_finding_is_drawn_first_and_others_can_be_chosen(self):
        self.challenge([result("guilty", finding("held", 2), finding("silent", 1, 4), finding("guilty", 0, 3, 16))])
        self.wait_for_text("#verdict-chain .outcome.bad", HOSTILE)
        self.expect(count("#insurance-view img"), 0)
        self.expect(texts(".holder .soft"), ["shares 0 bits", "shares 3 bits", "shares 16 bits or more"])
        self.expect(texts(".holder .bits"), ["1", "0100", "0101101001011010"])
        receipts = ["receipt, signed by i:000003", "receipt, signed by i:000016"]
        self.expect(texts("#verdict-chain .step"), ["policy, signed by i:000000", *receipts, "its signed answer"])
        self.addCleanup(self.resize, 1280)
        self.resize(360)
        self.browser.wait("document.documentElement.scrollWidth <= 360")
        choice = "document.getElementById('verdict-choice')"
        self.browser.run(f"{choice}.selectedIndex = 1, {choice}.dispatchEvent(new Event('change'))")
        self.expect(texts("#verdict-chain strong"), ["the chunk", "i:000001", "i:000004", "silent"])

    def test_a_chosen_policy_that_has_expired(self):
        self.fake.answer_challenge = lambda: (200, [result("expired")])
        self.choose("x" * 65_537)
        self.wait_for_text("#insurance-told", "too large")
        self.choose(HOSTILE)
        self.browser.wait(f"!{text('#insurance-told')}")
        self.fill("sample", "")
        self.browser.run(f"{click('#insurance-follow')}, {click('#insurance-start')}")
        self.wait_for_text("#verdict-title", "Verdict: expired")
        self.expect(visible("#verdict-findings"), False)
        self.assertEqual(self.fake.challenges, [("sample=0&follow=false", HOSTILE)])

    def test_an_error_replaces_the_verdict(self):
        error = json.dumps({"error": HOSTILE}) + "\n"
        for status, body, told in ((400, error, HOSTILE), (200, error, HOSTILE), (200, '{"resu', "broke")):
            self.challenge([result("held", finding("held", 0))])
            self.browser.wait(visible("#verdict-section"))
            self.challenge([body], status)
            self.wait_for_text("#insurance-told.bad", told)
            self.expect(visible("#verdict-section"), False)

    def test_a_challenge_can_be_cancelled(self):
        self.slow_challenge()('{"checked":1}\n')
        self.wait_for_text("#insurance-told", "1 chunk")
        self.expect(count("#insurance-start:disabled"), 1)
        self.browser.run(click("#insurance-cancel"))
        self.wait_for_text("#insurance-told", "cancelled")
        self.expect(count("#insurance-start:disabled"), 0)


if __name__ == "__main__":
    if not find_chromium():
        if os.environ.get("CI") == "true":
            sys.exit("failed: no Chromium, and with CI=true this test may not be skipped")
        print("skipped: no Chromium")
        sys.exit(77)
    unittest.main()
