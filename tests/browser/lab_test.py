# SPDX-License-Identifier: BSD-3-Clause
"""Opens real results of the laboratory in Chromium. Usage: lab_test.py FOLDER_OF_PROGRAMS

Where there is no Chromium it ends with 77, which means skipped. With CI=true that is a failure."""

import json
import os
import pathlib
import subprocess
import sys
import unittest

from browser import find_chromium
from durable_test import click, visible
from fake_node import HOSTILE
from folders_test import WithFiles
from page_test import count

PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
PLANTED = pathlib.Path(__file__).resolve().parents[1] / "lab/planted/fault.toml"
SCENARIO = """format = 1
name = "split"
checks = ["all"]
load = "6s"
workload = [{kind = "operations", count = 10}]
fault = [{kind = "partition", style = "halves", at = "1s", lasts = "1s"},
         {kind = "crash", nodes = ["n2"], at = "4s", lasts = "1s"}]
"""


class Results(WithFiles):
    def lab(self, program, *words):
        command = [PROGRAMS / program, "lab", *words, "--json"]
        return json.loads(subprocess.run(command, cwd=self.disk, stdout=subprocess.PIPE, check=False).stdout)

    def begin(self):
        (self.disk / "split.toml").write_text(SCENARIO)
        self.browser.open(f"{self.fake.url}#/lab")
        self.browser.wait(visible("#lab-choice"))
        return pathlib.Path(self.lab("troupe", "run", "split.toml")["results_dir"])

    def choose(self, file):
        choice = self.browser.call("Runtime.evaluate", expression="document.getElementById('lab-choice')")
        self.browser.call("DOM.setFileInputFiles", objectId=choice["result"]["objectId"], files=[str(file)])

    def go_to_time(self, ms):
        slider = "document.getElementById('lab-time')"
        self.browser.run(f"{slider}.value = {ms}; {slider}.dispatchEvent(new Event('input'))")

    def test_the_views_of_a_node_show_a_result(self):
        self.choose(self.begin() / "page.json")
        self.wait_for_text("#lab-story", "split, seed 1 passed")
        self.wait_for_text("#lab-checks", "agreement")
        self.assertFalse(self.browser.run(visible("nav [data-view=files]")))
        self.browser.run(click("#lab-story a"))
        self.wait_for_text("#trace-rows", "partition")
        self.browser.run(click("nav [data-view=network]"))
        for ms, links in ((1500, 6), (2500, 2), (5500, 3)):
            self.go_to_time(ms)
            self.wait_for_text("#network-title", f"4 nodes, {links} connections")
        self.wait_for_text("#network-diagram .node.apart:not(.gone)", "n2")
        self.wait_for_text("#lab-now", "crash n2")
        self.wait_for_text("#replay-caption", "Messages until")
        self.browser.run(click("nav [data-view=actors]"))
        self.wait_for_text("#actors-tree", "n4")
        self.browser.run(click("nav [data-view=traces]"))
        self.wait_for_text("#traces-list", "Messages until")
        self.browser.run(click("#traces-list a"))
        self.wait_for_text("#trace-rows", "brb.")
        self.browser.run(click("#lab-close"))
        self.wait_for_text("#network-title", "20 nodes")

    def test_an_explanation_without_a_node(self):
        failure = self.lab("planted", "sweep", PLANTED, "--seeds", "1..500")["failure"]
        found = self.lab("planted", "explain", failure["results_dir"], "--runs", "400")
        command = [PROGRAMS / "troupe", "lab", "show", found["results_dir"]]
        server = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        self.browser.open(server.stdout.readline().split()[1])
        self.wait_for_text("#lab-jumps", "fault: crash n1")
        self.assertEqual(self.browser.run(count("#lab-plot circle")), len(found["points"]))
        self.browser.run(click("#lab-jumps a"))
        self.wait_for_text("#node-details", "Is down")
        server.terminate()
        self.assertEqual(server.wait(), 0)

    def test_bad_files_are_refused_and_text_stays_text(self):
        folder = self.begin()
        page = json.loads((folder / "page.json").read_text())
        for number, (content, error) in enumerate(
            [
                (json.dumps(page)[:-9], "damaged, or not JSON"),
                ("null", "no result of the laboratory"),
                (json.dumps({**page, "format": 2}), "format 2"),
                (json.dumps({**page, "film": {**page["film"], "links": [[1, "x"]]}}), "film.links[0].1"),
                (json.dumps({**page, "nodes": 10_001}), "more than 10000 nodes"),
                (json.dumps({**page, "marks": [""] * 25_001}), "more than 25000 entries"),
                (" " * (2**26 + 1), "at most 64 MiB"),
            ]
        ):
            (self.disk / str(number)).write_text(content)
            self.choose(self.disk / str(number))
            self.wait_for_text("#lab-refused", error)
            self.assertFalse(self.browser.run(visible("#lab-bar")))
        (self.disk / "markup").write_text(json.dumps({**page, "scenario": HOSTILE}))
        self.choose(self.disk / "markup")
        self.wait_for_text("#lab-story", HOSTILE)
        self.choose(folder / "results.json")
        self.wait_for_text("#lab-story", "they are in page.json")


if __name__ == "__main__":
    if not find_chromium():
        if os.environ.get("CI") == "true":
            sys.exit("failed: no Chromium, and with CI=true this test may not be skipped")
        print("skipped: no Chromium")
        sys.exit(77)
    unittest.main()
