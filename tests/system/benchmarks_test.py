# SPDX-License-Identifier: BSD-3-Clause
"""benchmarks_test.py TROUPE GO_PEER [CLASS[.TEST]]: a short run of each benchmark. It checks results, not times."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

SCRIPTS = Path(__file__).resolve().parents[2] / "tools/bench"
sys.path.insert(0, str(SCRIPTS))
import growth  # noqa: E402
import ratios  # noqa: E402

TROUPE, GO_PEER = (os.path.abspath(sys.argv.pop(1)) for _ in range(2))
DEBIANS_PYTHON = "/usr/bin/python3"
OWN_NETWORK = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
MUST_BE_ZERO = {"failed", "lost", "answers_without_data"}


def leaves(value, path=()):
    if isinstance(value, dict | list) and value:
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(inner, (*path, key))
    else:
        yield path, value


class ShortRun(unittest.TestCase):
    def reports(self, *words, free=""):
        """Returns the lines of JSON. Each figure must be there and above 0, unless `free` names it or its object."""
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        reports = [json.loads(line) for line in done.stdout.splitlines()]
        for path, value in leaves(reports):
            problem = f"{path} is {value} in {done.stdout}"
            if MUST_BE_ZERO.intersection(path):
                self.assertEqual(value, 0, problem)
            elif set(free.split()).isdisjoint(path):
                self.assertNotIn("skipped", path, problem)
                self.assertTrue(isinstance(value, str | bool) or (value and value > 0), problem)
        return reports

    def needs(self, *words):
        if subprocess.run(["env", *words], capture_output=True, check=False).returncode:
            self.skipTest(f"`{' '.join(words)}` fails")


class Commands(ShortRun):
    def bench(self, name, flags="", free=""):
        [report] = self.reports(TROUPE, "bench", name, "--json", *flags.split(), free=free)
        for row in ratios.ROWS:
            if row.part == name and row.reference not in ("libtorrent", "go-libp2p"):
                self.assertIsNotNone(row.pair_in({name: {"report": report}}), f"{row.work} is not in {report}")
        return report

    def test_link(self):
        for transport in ("tcp", "noise", "quic"):
            with self.subTest(transport):
                self.bench("link", f"--samples 1 --mb 32 --transport {transport}", "rivals" * (transport != "tcp"))

    def test_sim(self):
        self.assertIn("report_s", self.bench("sim", "--samples 1"))

    def test_brb(self):
        report = self.bench("brb", "--samples 1 --seconds 2 --long")
        self.assertEqual({run["n"] for run in report["runs"]}, {4, 7, 16})

    def test_snapshot(self):
        # A lone snapshot meets a message in flight only by chance, so 50 of them can be too few.
        for _ in range(5):
            runs = self.bench("snapshot", free="with_messages_in_flight")["runs"]
            for run in runs:
                self.assertEqual(run["consistent"], run["snapshots"])
            if all(run["with_messages_in_flight"] > 0 for run in runs):
                return
        self.fail(f"five times, a run had no snapshot with a message in flight: {runs}")

    def test_gossip(self):
        self.assertEqual({run["nodes"] for run in self.bench("gossip", "--seconds 0.2")["runs"]}, {2, 10})

    def test_blocks(self):
        report = self.bench("blocks", "--samples 1 --mb 8", free="duplicates rss_mb")
        self.assertEqual([run["leechers"] for run in report["runs"]], [1, 10])

    def test_overlay(self):
        self.assertEqual(self.bench("overlay", "--nodes 16", free="asked_others")["simulated"]["found"], 1)

    def test_chunks(self):
        self.bench("chunks", "--samples 1 --mb 64 --nodes 24", free="times_cryptopp")

    def test_cluster(self):
        self.bench("cluster", "--samples 1 --kills 2", free="skipped")  # Erlang is optional

    def test_durable(self):
        report = self.bench("durable", "--seconds 0.1 --keys 100", free="trouble collections sleeping public")
        self.assertEqual({run["via"] for run in report["runs"]}, {"http", "process", "tls"})


class Scripts(ShortRun):
    def script(self, name, flags, free=""):
        return self.reports(sys.executable, "-B", SCRIPTS / f"{name}.py", TROUPE, *flags.split(), free=free)

    def test_custody(self):
        runs = self.script("custody", "--mb 2 --bits 1 --samples 1", free="us_per_hop more_bytes_per_chunk")
        self.assertEqual([run["run"] for run in runs], ["plain", "insured", "verify"])

    def test_folders(self):
        self.assertIn("lost_share", self.script("folders", "--files 20 --mb 3 --samples 1")[-1])

    @unittest.skipUnless(shutil.which("wrk"), "wrk is not installed")
    def test_calls(self):
        flags = ["--only", "embedded", "pgbench", "idempotent", "--seconds=1", "--samples=1", "--keys=100"]
        rows = self.reports(sys.executable, "-B", SCRIPTS / "calls.py", Path(TROUPE).with_name("bank"), *flags)
        self.assertEqual(["ratio" in row for row in rows], [False, False, True])

    def test_growth(self):
        runs = self.script("growth", "--percent 2 --json", free="bytes")
        self.assertEqual([run["service"] for run in runs], list(growth.SERVICES))

    def test_payments(self):
        self.script("payments", "--mb 2 --samples 1")

    def test_reads(self):
        [report] = self.script("reads", "--mb 64 --samples 1")
        self.assertEqual(list(report), ["follower", "blocks", "chunks"])

    def test_large_and_private(self):
        reports = self.script("large_and_private", "--files 1000 --mb 1 --samples 1")
        self.assertEqual([list(report) for report in reports], [["store", "small", "large", "public", "private"]] * 2)

    def test_topic_reader(self):
        [report] = self.script("topic_reader", "--samples 1")
        self.assertEqual(list(report), ["median_ms", "max_ms"])

    def test_snapshots(self):
        [report] = self.script("snapshots", "--nodes 3 --snapshots 2 --seconds 1 --rate 4 --samples 1 --mb 1")
        self.assertEqual(list(report), ["line", "mesh"])

    def test_lossy_link(self):
        self.needs("test", "-x", GO_PEER, "-a", "-w", "/dev/net/tun")
        self.needs(*OWN_NETWORK, "true")
        self.reports(*OWN_NETWORK, sys.executable, SCRIPTS / "lossy_link.py", TROUPE, GO_PEER, "1")

    def test_relay(self):
        self.needs("test", "-x", GO_PEER)
        self.script("relay", f"{GO_PEER} --samples 1 --mb 8 --reservations 20", free="alone")

    def test_libtorrent_transfer(self):
        self.needs(DEBIANS_PYTHON, "-c", "import libtorrent")
        with tempfile.TemporaryDirectory() as work:
            Path(work, "file").write_bytes(os.urandom(1 << 20))
            words = (DEBIANS_PYTHON, SCRIPTS / "libtorrent_transfer.py", f"{work}/file", "2", work)
            self.assertTrue(self.reports(*words, free="duplicates rss_mb")[0]["complete"])

    def test_opendht_lookups(self):
        self.needs(*OWN_NETWORK, DEBIANS_PYTHON, "-c", "import opendht")
        self.reports(*OWN_NETWORK, DEBIANS_PYTHON, SCRIPTS / "opendht_lookups.py", "8", "20")

    def test_ratios(self):
        done, results, _ = run_ratios({"sim": SAVED["sim"]}, "--only", "schedules", "--samples=1", "--older", TROUPE)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(list(results), ["sim", "schedules"])
        self.assertRegex(done.stdout, r"simulated runs \| [\d,]+ runs/min")


SAVED = {
    "sim": {"code": 0, "report": {"bytes_per_node": 250_000}},
    "blocks": {"code": 3, "report": {"put_mb_s": 600, "dd_mb_s": 1_200, "raw_tls_mb_s": None, "runs": []}},
}


def run_ratios(saved, *flags):
    with tempfile.TemporaryDirectory() as work:
        results, plot = Path(work, "results"), Path(work, "plot")
        results.write_text(json.dumps(saved))
        words = [sys.executable, SCRIPTS / "ratios.py", TROUPE, results, "--svg", plot, *flags]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
        return done, json.loads(results.read_text()), ElementTree.parse(plot)


class Quick(ShortRun):
    def assert_covers(self, tests, names):
        short_runs = {name.removeprefix("test_") for name in unittest.defaultTestLoader.getTestCaseNames(tests)}
        self.assertEqual(set(names), short_runs, f"each benchmark needs a test in the class {tests.__name__}")

    def test_each_command_has_a_short_run(self):
        listed = subprocess.check_output([TROUPE, "bench", "--help"], text=True).lower().split("subcommands:")[1]
        self.assert_covers(Commands, (name.replace("-", "_") for name in re.findall(r"^  (\S+)", listed, re.M)))

    def test_each_script_has_a_short_run(self):
        self.assert_covers(Scripts, (script.stem for script in SCRIPTS.glob("*.py")))

    def test_flows_end_and_sleeping_flows_survive_a_kill(self):
        words = "bench durable --json --only flows,sleeping --seconds 0.1 --keys 10"
        [report] = self.reports(TROUPE, *words.split(), free="runs trouble collections public")
        self.assertEqual([row["callers"] for row in report["flows"] if row["store"] == "embedded"], [1, 64])
        for row in report["flows"]:
            self.assertEqual(list(row), ["system", "store", "callers", "flows_s", "p50_ms"])
        self.assertEqual(report["sleeping"]["flows"], 100)

    def test_the_public_port_answers_over_tls_and_websockets_and_beside_floods(self):
        words = "bench durable --json --only public --rivals --seconds 0.1 --keys 20"
        # The memory of so few connections can be 0, and so short a flood may stay within its limits.
        may_be_zero = "idle_https_kib idle_socket_kib https_flood_429_s socket_flood_429_s"
        [report] = self.reports(TROUPE, *words.split(), free=f"runs trouble collections flows sleeping {may_be_zero}")
        ways = ("https", "one_socket", "sockets", "https_flood", "socket_flood")
        rates = [f"{way}_{figure}" for way in ways for figure in ("calls_s", "ratio")]
        others = f"operator_calls_s calm_calls_s idle_connections {may_be_zero}".split()
        times = [f"{who}_{way}_ms" for who in ("base64", "python") for way in ("read", "write")]
        self.assertCountEqual(report["public"], rates + others + times)
        self.assertEqual(report["public"]["idle_connections"], 20)

    def test_ratios_tell_met_missed_and_failed_apart(self):
        done, _, plot = run_ratios(SAVED, "--only")
        self.assertIn("| 0.25 MB | its budget: 0.5 | 0.5 | ≤ 1 | yes |", done.stdout)
        self.assertIn("| 600 MB/s | dd: 1,200 | 0.5 | ≥ 0.85 | **no** |", done.stdout)
        self.assertIn("| not measured | raw TLS |", done.stdout)
        self.assertIn("blocks has ended with 3", done.stderr)
        self.assertEqual(done.returncode, 3)
        bars = [bar.get("d") for bar in plot.findall("{*}path[@fill]")]
        self.assertEqual(["h-" in bar for bar in bars], [True, False])

    def test_wrong_files_get_a_message(self):
        def refusal(script, *words):
            done = subprocess.run([sys.executable, "-B", SCRIPTS / script, *words], capture_output=True, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertNotIn(b"Traceback", done.stderr)
            return done.stderr.decode()

        with tempfile.TemporaryDirectory() as work:
            results = Path(work, "results")
            self.assertIn("No such file", refusal("ratios.py", TROUPE, results, "--only"))
            for content in (b"[1]", b"null", b'{"sim": {}}', b'{"sim": "x"}', b"\xff"):
                results.write_bytes(content)
                self.assertIn(f"{results} has no results", refusal("ratios.py", TROUPE, results, "--only"))
            self.assertIn("is no program", refusal("growth.py", work))
            self.assertIn("has ended with 1", refusal("growth.py", "/bin/false", "--only", "elements"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
