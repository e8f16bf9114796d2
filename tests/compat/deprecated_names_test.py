#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""deprecated_names_test.py TROUPE: deprecated settings, fields, metrics and styles mean what they did in 2271f87."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from programs import PATIENCE_S, Node, eventually, run

TROUPE = Path(sys.argv[1]).resolve()
KILLING_SCENARIO = """format = 1
name = "killing"
nodes = 4
load = "2s"
checks = ["all"]
[[workload]]
kind = "operations"
count = 10
every = "150ms"
[[fault]]
kind = "kill-actor"
at = "500ms"
style = "{}"
"""


class DeprecatedNames(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.work = Path(folder.name)

    def config(self, command: str, text: str, **variables: str) -> subprocess.CompletedProcess[str]:
        file = self.work / "troupe.toml"
        file.write_text(text)
        words = [TROUPE, "config", *command.split(), "--config", file]
        environment = os.environ | variables
        return subprocess.run(words, env=environment, capture_output=True, text=True, timeout=PATIENCE_S, check=False)

    def test_batch_delay_is_accepted_with_a_warning(self) -> None:
        for done, name in (
            (self.config("check", "[brb]\nbatch_delay_ms = 20\n"), "brb.batch_delay_ms"),
            (self.config("check", "[agreement]\nbatch_delay_ms = 20\n"), "agreement.batch_delay_ms"),
            (self.config("check", "", TROUPE_BRB_BATCH_DELAY_MS="20"), "TROUPE_BRB_BATCH_DELAY_MS"),
        ):
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(f"{name} has no effect", done.stderr)
        self.assertEqual(self.config("check", '[brb]\nbatch_delay_ms = "soon"\n').returncode, 2)

    def test_former_keys_are_read_and_shown(self) -> None:
        shown = json.loads(self.config("show --json", 'node.type = "at2"\nbrb.checkpoint_every = 9\n').stdout)
        self.assertEqual([shown[key]["value"] for key in ("node.type", "agreement.type")], ["at2", "at2"])
        self.assertEqual([shown[f"{section}.checkpoint_every"]["value"] for section in ("brb", "agreement")], [9, 9])

    def test_an_empty_api_is_off(self) -> None:
        self.assertNotIn("[API]", run(TROUPE, "node", "--api", ""))
        self.assertIn("[API]", run(TROUPE, "node", "--api", "127.0.0.1:0"))

    def test_voters_and_metrics(self) -> None:
        def metrics(node: Node) -> dict[str, str]:
            return dict(re.findall(r"^troupe_(\w+) (\S+)$", node.http("/metrics").decode(), re.MULTILINE))

        with Node(TROUPE, self.work / "voter") as voter:
            self.assertEqual(metrics(voter)["voters"], "0")
            with Node(TROUPE, self.work / "other", "--peer", voter.address) as other:
                voter.wait_until("peers 2")
                voter.ask("trust me", "add 1", "add 2", "add 3")
                eventually(lambda: self.assertEqual(metrics(voter)["operations_delivered_total"], "3"))
                self.assertEqual(metrics(voter)["voters"], "1")
                self.assertEqual(metrics(voter)["fragment_bytes"], metrics(voter)["agreement_fragment_bytes"])
                voting = {peer["peer"]: peer["voting"] for peer in voter.json("/api/v1/peers")["peers"]}
                self.assertEqual(voting, {voter.id: True, other.id: False})

    def test_former_styles_kill_the_replica(self) -> None:
        for style in ("membership", "datatype", "brb"):
            file = self.work / f"{style}.toml"
            file.write_text(KILLING_SCENARIO.format(style))
            words = [TROUPE, "lab", "run", file, "--seed", "1", "--log", "--out", self.work]
            done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S, check=True)
            self.assertEqual(done.stderr.count("replica ended: injected crash"), 1, style)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
