# SPDX-License-Identifier: BSD-3-Clause
"""The workload "calls" in a user's program. Usage: calls_test.py CARELESS [CLASS[.TEST]]"""

import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
CRASHES = '[[fault]]\nkind = "crash"\nevery = "500ms"\nlasts = "100ms"\n'


class Lab(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.variables = {}

    def scenario(self, pattern, count, more="", *, kind="vault", nodes=1, check="calls-answered", settle="15min"):
        self.variables["KIND"] = kind
        (self.folder / "s.toml").write_text(
            f'format = 1\nname = "trial"\nnodes = {nodes}\nload = "2s"\nchecks = ["liveness", "{check}"]\n'
            f'settle = "{settle}"\n'
            f'[[workload]]\nkind = "calls"\npattern = "{pattern}"\ncount = {count}\n{more}'
        )

    def lab(self, *words, code=0):
        line, variables = [PROGRAM, "lab", *words], os.environ | self.variables
        done = subprocess.run(line, cwd=self.folder, env=variables, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, f"{words}\n{done.stdout}{done.stderr}")
        return done

    def json(self, command, *words, code=0):
        return json.loads(self.lab(command, "s.toml", *words, "--json", code=code).stdout)

    def history(self, result):
        lines = pathlib.Path(result["results_dir"], "history.jsonl").read_text().splitlines()
        return [json.loads(line) for line in lines]


class Random(Lab):
    def test_it_sends_unusual_values_and_mostly_ordinary_ones(self):
        self.scenario("random", 200, 'every = "5ms"', kind="observer")
        omissions = {"no struct", "no table", "no union"}
        strings = {"empty string", "long string", "beyond ASCII"}
        extremes = {"long vector", "lowest byte", "highest ulong", "huge float", "lowest in a struct"}
        seen = set()
        for seed, missing in enumerate((strings, extremes, omissions, set()), 1):
            result = self.json("sweep", "--seeds", f"{seed}..{seed}")
            self.assertEqual(missing & set(result["marks"]), set())
            self.assertGreater(result["operations"]["ok"], 120)
            seen |= set(result["marks"])
        self.assertEqual((omissions | strings | extremes | {"empty vector"}) - seen, set())

    def test_a_single_step_tries_every_message_of_a_caller_and_no_other(self):
        self.scenario("random", 1, kind="person")
        result = self.json("run", code=1)
        self.assertEqual(sorted(call["what"].split()[2] for call in self.history(result)), ["Profile", "Show"])
        self.assertIn("Profile for person", str(result["checks"]))

    def test_an_open_flow_fails_beside_a_repeating_timer(self):
        self.scenario("random", 1, kind="patient", check="flows-end")
        self.assertIn("still waits for `until never`", str(self.json("run", code=1)["checks"]))
        self.scenario("random", 1, kind="patient", check="no-stuck-flows")
        self.json("run")

    def test_it_does_not_pass_without_a_message_to_send(self):
        self.scenario("random", 1)
        self.variables["ALL_INTERNAL"] = "1"
        self.assertIn("nothing to send", self.lab("run", "s.toml", code=2).stderr)


class Crashes(Lab):
    def test_a_sweep_names_the_seed_and_the_replay_crashes_too(self):
        self.scenario("random", 100, kind="shop")
        said = self.lab("sweep", "s.toml", "--seeds", "3..4", "--jobs", "2", code=1).stderr
        failure = "FAIL trial with seed 4: the process crashed (SIGSEGV)\n"  # seed 3 leaves no field out
        self.assertIn(failure, said)
        replay = shlex.split(re.search("replay: (.*)", said)[1], comments=True)
        self.assertIn(failure, self.lab(*replay[2:], code=1).stderr)
        self.assertIn(failure, self.lab("shrink", "s.toml", "--seed", "4", "-o", "small.toml", code=1).stderr)

    def test_a_run_in_real_time_names_it(self):
        self.scenario("random", 100, kind="shop")
        said = self.lab("run", "s.toml", "--seed", "4", "--mode", "local", code=1).stderr
        self.assertIn("FAIL trial with seed 4: the process crashed", said)
        self.assertIn("--mode local --seed 4", said)

    def test_an_endless_recursion_is_named(self):
        self.scenario("random", 5, kind="abyss")
        self.assertIn("FAIL trial with seed 2: the", self.lab("sweep", "s.toml", "--seeds", "2..2", code=1).stderr)


class Answers(Lab):
    def check_secrets_are_used(self, result, steps):
        self.assertEqual(result["operations"], {"ok": 2 * steps, "failed": 0, "unknown": 0, "refused": steps})
        self.assertEqual(result["figures"]["availability"], 1)

    def test_under_faults_and_the_same_each_time(self):
        self.scenario("redeem", 30, 'every = "50ms"\nlost_answers = 0.02\n' + CRASHES, nodes=2)
        first, again = self.json("run"), self.json("run")
        self.check_secrets_are_used(first, 30)
        self.assertEqual((first["trace_hash"], self.history(first)), (again["trace_hash"], self.history(again)))

    def test_in_real_time(self):
        self.scenario("redeem", 10, nodes=2)
        self.check_secrets_are_used(self.json("run", "--mode", "local"), 10)

    def test_summaries_count_refusals(self):
        self.scenario("redeem", 5)
        for flags in ((), ("--explore",)):
            self.assertIn(
                "operations: 20 ok, 0 failed, 0 unknown, 10 refused\n",
                self.lab("sweep", "s.toml", "--seeds", "1..2", *flags).stdout,
            )

    def test_a_call_without_an_answer_is_continued_too(self):
        self.scenario("once", 30, 'every = "50ms"\n' + CRASHES)
        operations = self.json("run")["operations"]
        self.assertGreater(operations["unknown"], 0)
        self.assertEqual(sum(operations.values()), 60)

    def test_a_failure_is_shrunk(self):
        self.scenario("redeem", 8, check="nothing-refused")
        self.assertIn(" 1 operations", self.lab("shrink", "s.toml", "--seed", "1", "-o", "small.toml").stdout)

    def test_endless_continuations_end_the_run(self):
        self.scenario("endless", 1)
        self.assertIn("more than 1000 calls", self.lab("sweep", "s.toml", "--seeds", "1..1", code=1).stdout)


class Workers(Lab):
    def test_workloads_see_their_answers(self):
        self.scenario("redeem", 10, nodes=2)
        operations = self.json("run", "--mode", "cluster")["operations"]
        self.assertEqual(operations, {"ok": 20, "failed": 0, "unknown": 0, "refused": 10})

    def test_the_client_finds_a_worker_again_that_was_the_only_one(self):
        for fault in ("crash", "upgrade"):
            restart = f'[[fault]]\nkind = "{fault}"\nat = "100ms"\nlasts = "100ms"\n'
            self.scenario("ledger", 40, restart, settle="60s")
            self.assertEqual([each["kind"] for each in self.json("run", "--mode", "cluster")["faults"]], [fault])

    def test_a_rollback_behind_all_calls_fails_no_check(self):
        rollback = '[[fault]]\nkind = "store-rollback"\nat = "0s"\nlasts = "2s"\n'
        for check in ("exactly-once", "linearizable"):
            self.scenario("ledger", 5, rollback, nodes=2, check=check)
            self.lab("run", "s.toml")
            self.scenario("redeem", 5, rollback, nodes=2, check=check)
            self.assertIn("needs the pattern", str(self.json("run", code=1)["checks"]))


class Links(Lab):
    def test_packets_are_counted_and_wait_for_the_bandwidth(self):
        self.scenario("redeem", 20, nodes=2)
        quick = self.json("run")
        self.scenario("redeem", 20, "[network]\nbandwidth = 2000", nodes=2)
        slow = self.json("run")
        self.assertGreater(quick["messages"], 20)
        self.assertLess(slow["bytes"], 2 * 2000 * slow["virtual_s"])
        self.assertGreater(slow["figures"]["latency_p90_us"], 100_000 + quick["figures"]["latency_p90_us"])

    def test_a_single_node_shows_no_figures_of_messages(self):
        self.scenario("redeem", 1)
        self.assertNotIn("0 messages", self.lab("sweep", "s.toml", "--seeds", "1..1").stdout)
        self.assertNotIn("<dt>messages", pathlib.Path(self.json("run")["results_dir"], "report.html").read_text())


class Clocks(Lab):
    def days_ahead(self, keys):
        """By how many days the answers differ from the first one, and the result of the run."""
        self.scenario("time", 40, f'every = "40ms"\n[[fault]]\nkind = "jump"\nat = "500ms"\noffset = "72h"\n{keys}')
        result = self.json("run")
        times = [int(re.search(r'"ms":(\d+)', call["what"])[1]) for call in self.history(result)]
        return [round((time - times[0]) / 86_400_000) for time in times], result

    def test_a_jump_lasts_until_the_load_ends_and_timers_get_their_time(self):
        days, result = self.days_ahead("")
        self.assertEqual(set(days), {0, 3})
        self.assertEqual(result["faults"][0]["until_s"], result["load_s"])
        self.assertGreater(result["virtual_s"], result["load_s"] + 10)

    def test_a_jump_can_end_earlier(self):
        days, result = self.days_ahead('lasts = "500ms"')
        self.assertIn(3, days)
        self.assertAlmostEqual(result["faults"][0]["until_s"] - result["faults"][0]["from_s"], 0.5)


if __name__ == "__main__":
    unittest.main()
