# SPDX-License-Identifier: BSD-3-Clause
"""lab explain, lab sweep --explore and --branch. Usage: branches_test.py FOLDER_OF_PROGRAMS [TEST..]"""

import json
import pathlib
import resource
import shlex
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import unittest
from xml.etree import ElementTree

PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
PLANTED = pathlib.Path(__file__).resolve().parent / "planted"
SHIPPED = PLANTED.parents[2] / "tools/lab/scenarios"
FAILING = sorted(file for file in SHIPPED.glob("*.toml") if 'expect = "fail"' in file.read_text())
INPUT, RARE = PLANTED / "input.toml", PLANTED / "rare.toml"


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class Lab(unittest.TestCase):
    program = "planted"

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, *words):
        return [str(word) for word in (PROGRAMS / self.program, "lab", *words)]

    def lab(self, *words, code=0):
        done = subprocess.run(self.command(*words), cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout if code != 2 else done.stderr

    def json(self, *words, code=0):
        return json.loads(self.lab(*words, "--json", code=code))

    def replay(self, line, code):
        return self.json(*shlex.split(line, comments=True)[2:], code=code)

    def failing_seed(self, file):
        return self.json("sweep", file, "--seeds", "1..500", code=1)["failure"]["seed"]

    def expecting_failure(self, file):
        copy = self.folder / file.name
        copy.write_text('expect = "fail"\nreason = "planted"\n' + file.read_text())
        return copy

    def check_branches_pass(self, file, parts):
        with self.subTest(file.name):
            trunk = self.json("run", file)
            for part in parts:
                event = int(trunk["events"] * part)
                branch = self.json("run", file, "--branch", f"{event}:1,{event + trunk['events'] // 4}:2")
                self.assertNotEqual((branch["trace_hash"], branch["events"]), (trunk["trace_hash"], trunk["events"]))


class Causes(Lab):
    def largest_jump(self, name):
        file = PLANTED / f"{name}.toml"
        found = self.json("explain", file, "--seed", self.failing_seed(file), "--runs", 400)
        self.results, jump = pathlib.Path(found["results_dir"]), found["jumps"][0]
        self.assertLessEqual(sum(point["runs"] for point in found["points"]), 400)
        self.assertLessEqual(jump["event"] - jump["from_event"], 5)
        self.assertGreater(found["failed_at_s"] - jump["at_s"], 5)
        self.replay(jump["holds"]["replay"], 0)
        self.replay(jump["fails"]["replay"], 1)
        return jump

    def test_an_input(self):
        jump = self.largest_jump("input")
        history = map(json.loads, (self.results / "history.jsonl").read_text().splitlines())
        cause = next(call for call in history if '{"amount":13}' in call["what"])
        self.assertAlmostEqual(jump["at_s"], cause["invoke_us"] / 1e6)
        self.assertIn(f"request on n1: {cause['what']}", jump["happened"])

    def test_a_draw_of_an_actor(self):
        self.assertIn("mark: rounded down, for the first time", self.largest_jump("timer")["happened"])

    def test_a_fault(self):
        jump = self.largest_jump("fault")
        crash, *_ = json.loads((self.results / "results.json").read_text())["faults"]
        self.assertAlmostEqual(jump["at_s"], crash["from_s"])
        self.assertIn("fault: crash n1, restart", jump["happened"])


class Commands(Lab):
    def test_text_and_files_do_not_depend_on_jobs_and_each_branch_replays(self):
        run = (INPUT, "--seed", self.failing_seed(INPUT))
        text = self.lab("explain", *run, "--runs", 200, "--jobs", 1, "--out", "first")
        self.assertRegex(text, r"100 % \| +#+\n")
        [results] = (self.folder / "first").iterdir()
        stored = json.loads((results / "explain.json").read_text())
        self.assertEqual(self.json("explain", results, "--runs", 200, "--jobs", 3)["points"], stored["points"])
        self.assertEqual(len(ElementTree.parse(results / "explain.svg").findall("{*}circle")), len(stored["points"]))
        point = next(point for point in stored["points"] if 0 < point["failed"] < point["runs"])
        for seed in range(1, point["runs"] + 1):
            self.lab("run", *run, "--branch", f"{point['event']}:{seed}", code=int(seed in point["failed_seeds"]))

    def test_a_folder_that_was_changed_is_noticed(self):
        run = (INPUT, "--seed", self.failing_seed(INPUT))
        folder = pathlib.Path(self.json("run", *run, code=1)["results_dir"])
        results = folder / "results.json"
        results.write_text(json.dumps(json.loads(results.read_text()) | {"verdict": "passed"}))
        self.assertNotIn("same as recorded", self.lab("replay", folder, code=3))
        (folder / "scenario.toml").write_text(RARE.read_text())
        self.assertIn("has been changed", self.lab("explain", folder, code=2))

    def test_refusals(self):
        local = self.json("run", RARE, "--mode", "local")["results_dir"]
        for words, error in [
            (("explain", RARE, "--seed", 1), "there is no failure to explain"),
            (("explain", RARE), "give the seed"),
            (("explain", local), "only a simulated run"),
            (("explain", local, "--seed", 1), "knows its own"),
            (("explain", RARE, "--seed", 1, "--runs", 199), "--runs"),
            (("replay", local, "--branch", "1:1"), "knows its own"),
            (("run", RARE, "--mode", "local", "--branch", "1:1"), "needs --mode sim"),
            (("shrink", RARE, "--seed", 1, "-o", "small", "--branch", "1:1"), "cannot be shrunk"),
            (("sweep", RARE, "--seeds", 1, "--run-limit", 1), "--explore"),
            (("show", "."), "no results.json"),
            *[(("run", RARE, "--branch", text), "EVENT:SEED") for text in ("7", "1:", "1:-2", "5:1,5:2", "1:1,")],
        ]:
            self.assertIn(error, self.lab(*words, code=2))
        self.assertIn("the run ended before", self.lab("run", RARE, "--branch", "99999999:1"))

    def test_ctrl_c(self):
        command = self.command("sweep", self.expecting_failure(RARE), "--seeds", "1..100000", "--explore", "--json")
        with subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE) as sweep:
            status, mask = pathlib.Path(f"/proc/{sweep.pid}/status"), 1 << signal.SIGINT - 1
            while sweep.poll() is None and not int(status.read_text().split("SigCgt:")[1].split()[0], 16) & mask:
                time.sleep(0.01)
            sweep.send_signal(signal.SIGINT)
            self.assertTrue(json.load(sweep.stdout)["partial"])
        self.assertEqual(sweep.returncode, 3)


class Soundness(Lab):
    program = "troupe"

    def test_branches_of_correct_scenarios_pass(self):
        for name in ("everything", "chunks-liars", "durable-crashes", "feeds-crashes", "files-liars", "gossip-churn"):
            self.check_branches_pass(SHIPPED / f"{name}.toml", [0.3])

    def test_a_flow_replays_the_numbers_that_it_drew_before_the_branch(self):
        self.check_branches_pass(SHIPPED / "durable-flows.toml", [0, 0.1, 0.2, 0.3, 0.4])

    def test_a_branch_keeps_the_past_and_draws_the_future_again(self):
        file = SHIPPED / "crashes.toml"
        trunk = self.json("run", file)
        branch = self.json("run", file, "--branch", f"{trunk['events'] // 2}:1")
        before, after = ([fault["from_s"] for fault in run["faults"]] for run in (trunk, branch))
        shared = len(set(before) & set(after))
        self.assertTrue(0 < shared < len(before))
        self.assertEqual(before[:shared], after[:shared])
        self.assertIn(f"same as recorded: {branch['trace_hash']}", self.lab("replay", branch["results_dir"]))


class Exploring(Lab):
    def test_the_rare_bug_is_found_kept_and_explained(self):
        found, again = (
            self.json("sweep", RARE, "--seeds", "1..3000", "--explore", "--jobs", jobs, code=1) for jobs in (1, 3)
        )
        failure = found["failure"]
        self.assertEqual((found["events"], failure["replay"]), (again["events"], again["failure"]["replay"]))
        self.assertLessEqual(found["branches"], found["schedules"])
        self.assertRegex(self.replay(failure["replay"], 1)["branch"], r"\d+:\d+")
        jump = self.json("explain", failure["results_dir"], "--runs", 400)["jumps"][0]
        self.assertIn("mark: full compaction, for the first time", jump["happened"])

    def test_a_short_sweep_has_branches_if_it_has_marks(self):
        found = self.json("sweep", RARE, self.expecting_failure(INPUT), "--seeds", "1..16", "--explore")
        marked, unmarked = (each["passed"] + each["failed"] for each in found["scenarios"])
        self.assertGreater(found["branches"], 0)
        self.assertEqual((found["schedules"], marked, unmarked), (32, 16 + found["branches"], 16))


class Targets(Lab):
    def test_exploring_needs_a_tenth_of_the_cpu_time(self):
        begun, seeds = cpu_seconds(), 100_000
        plain = self.json("sweep", self.expecting_failure(RARE), "--seeds", f"1..{seeds}")["scenarios"][0]
        plain_s, costs = cpu_seconds() - begun, []
        for first in range(1, 9 * seeds, seeds):
            begun = cpu_seconds()
            found = self.json("sweep", RARE, "--seeds", f"{first}..{first + seeds - 1}", "--explore", code=1)
            costs.append(cpu_seconds() - begun)
            print(f"explored: {found['schedules']} seeds, {found['branches']} branches, {costs[-1]:.2f} s")
        print(f"plain: {plain['failed']} of {seeds} in {plain_s:.1f} s; median {statistics.median(costs):.2f} s")
        self.assertLessEqual(statistics.median(costs), plain_s / plain["failed"] / 10)

    def test_each_expected_failure_is_explained_within_a_minute(self):
        self.program = "troupe"
        for file in FAILING:
            seed = self.json("sweep", file, "--seeds", "1..10")["scenarios"][0]["failed_seeds"][0]
            begun, begun_cpu = time.monotonic(), cpu_seconds()
            found = self.json("explain", file, "--seed", seed)
            wall, cpu = time.monotonic() - begun, cpu_seconds() - begun_cpu
            print(f"{file.stem} {seed}: {wall:.1f} s, CPU {cpu:.1f} s, {found['runs']} branches: {found['summary']}")
            with self.subTest(file.name):
                self.assertLess(wall, 60)

    def test_branches_of_all_correct_scenarios_pass(self):
        self.program = "troupe"
        for file in sorted(set(SHIPPED.glob("*.toml")) - set(FAILING)):
            self.check_branches_pass(file, [0, 0.3])


if __name__ == "__main__":
    unittest.main()
