# SPDX-License-Identifier: BSD-3-Clause
"""programs_test.py BIN_FOLDER: what a user's program has on troupe::durable_main, and on troupe::main."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from durable_node import PATIENCE_S, REPOSITORY, Case, DurableNode, eventually, expect, run
from programs import Node, cluster, fetch
from workers import Worker

COMMON = {"crypto", "durable", "peer", "runtime", "snapshot", "store", "survey", "trace"}
SERVICES = sorted({path.name for path in (REPOSITORY / "actors").iterdir() if path.is_dir()} - COMMON)


def attempt(*words, **options):
    return subprocess.run(
        words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_S, check=False, **options
    )


def commands_of(program, **options):
    return set(re.findall(r"^  ([a-z][\w-]*)  ", attempt(program, "--help", **options).stdout, re.MULTILINE))


def services_in(program):
    """The services of which the program has code. Content ids do not count, as the command line reads them."""
    symbols = run("nm", "--demangle", "--defined-only", program)
    return [name for name in SERVICES if re.search(rf"^\w+ \w troupe::{name}::(?!.*content_id)", symbols, re.MULTILINE)]


def ports_of(pid):
    """The TCP and UDP ports on which a process listens."""
    # Unlike readlink(), resolve() does not fail for a descriptor that the process has just closed.
    sockets = {link.resolve().name for link in Path(f"/proc/{pid}/fd").iterdir()}
    ports = set()
    for table in ("tcp", "tcp6", "udp", "udp6"):
        path = Path(f"/proc/{pid}/net/{table}")
        for row in (line.split() for line in (path.read_text().splitlines()[1:] if path.exists() else ())):
            if f"socket:[{row[9]}]" in sockets and (row[3] == "0A" or table.startswith("udp")):
                ports.add(int(row[1].rpartition(":")[2], 16))
    return ports


def port_of(address):
    return int(address.rpartition(":")[2])


class OnlyDurableActors(Case):
    program_name = "bank"

    def test_it_links_no_service(self):
        self.assertEqual(services_in(self.programs / "bank_with_all_services"), SERVICES)
        self.assertEqual(services_in(self.program), [])
        symbols = run("nm", "--demangle", "--defined-only", self.program)
        for name in ("troupe::peer::spawn_peers(", "troupe::transport::socket_network::make(", "troupe::bench::"):
            self.assertFalse(name in symbols, name)

    def test_it_builds_no_service(self):
        if not (self.programs.parent / "build.ninja").exists():
            self.skipTest("needs a build with Ninja")

        def parts_of(target):
            compiled = run("ninja", "-C", self.programs.parent, "-t", "commands", target)
            return set(re.findall(r"-o \S*CMakeFiles/troupe_(\w+)\.dir/", compiled))

        unwanted = {f"{name}_service" for name in SERVICES} | {"p2p_actors", "lab_agreement", "benchmarks"}
        self.assertLessEqual(unwanted, parts_of("troupe-bench"))
        self.assertEqual(unwanted & parts_of("bank"), set())
        self.assertNotIn("benchmarks", parts_of("bank_with_all_services"))

    def test_commands_settings_and_routes(self):
        wanted = {"node", "call", "durable", "token", "types", "cluster", "trace", "config", "lab", "completion", "man"}
        self.assertEqual(commands_of(self.program), wanted)
        sections = {key.partition(".")[0] for key in json.loads(run(self.program, "config", "show", "--json"))}
        self.assertEqual(sections, {"node", "durable", "public", "trace"})
        self.assertEqual(set(self.node.get("/statusz")["services"]), {"durable", "trace"})
        for path in ("blocks", "chunks", "files", "pubsub/news", "broadcast"):
            self.assertEqual(self.node.post(f"/api/v1/{path}", b"text")[0], 404, path)

    def test_its_only_port_is_that_of_the_api(self):
        self.assertEqual(ports_of(self.node.process.pid), {port_of(self.node.api)})
        flags = ("--listen", "/ip4/127.0.0.1/tcp/0", "--peer", self.node.api)
        with DurableNode(self.program, self.folder / "other", *flags) as node:
            self.assertEqual(ports_of(node.process.pid), {port_of(node.api)})
            self.assertIn("node.listen has no effect", node.log.read_text())
            self.assertRegex(node.log.read_text(), "warning: peers do not share durable actors.*bank cluster")

    def test_whole_nodes_are_refused(self):
        for words in (("init", "--nodes", "2"), ("add", "node-1")):
            done = attempt(self.program, "cluster", *words, cwd=self.folder)
            self.assertEqual(done.returncode, 2)
            self.assertIn("this program has none", done.stderr)
        self.assertFalse((self.folder / "cluster").exists())

    def test_a_worker_outlasts_the_replacement_of_its_file(self):
        program = Path(shutil.copy(self.program, self.folder / "bank"))
        run(program, "cluster", "init", "--folder", self.folder / "original")
        worker = Worker(self.folder / "original", 1, "embedded", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0")
        self.addCleanup(worker.start(program).kill)
        worker.wait_until_ready()
        self.assertEqual(worker.call("account/ada/Deposit", {"amount": 5}), {"total": 5})
        program.unlink()
        pid = worker.process.pid
        os.kill(int(Path(f"/proc/{pid}/task/{pid}/children").read_text()), signal.SIGKILL)
        worker.wait_for_line(r"starts the worker again: (.*bank cannot be run)")
        shutil.copy(self.program, program)
        eventually(lambda: expect(worker.log.read_text().count("[API]"), 2))

    def test_a_scenario_that_needs_a_service_is_refused(self):
        scenario = self.folder / "scenario.toml"
        head = 'format = 1\nname = "s"\nteaches = "t"\nchecks = ["all"]\n'
        for text, why in (
            ('[[workload]]\nkind = "operations"', "operations"),
            ('algorithm = "bracha"\n[[workload]]\nkind = "calls"', "no other algorithm"),
            ('[[workload]]\nkind = "calls"\n[[byzantine]]\nnode = "n1"\nrole = "mute"', "no lying nodes"),
            ('[[workload]]\nkind = "calls"\n[[fault]]\nkind = "kill-actor"\nat = "1s"\nstyle = "peers"', "peers"),
        ):
            scenario.write_text(head + text)
            done = attempt(self.program, "lab", "run", scenario, cwd=self.folder)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(why, done.stderr)

    def test_runs_without_faults_have_fingerprints_of_their_own(self):
        scenario = self.folder / "scenario.toml"
        scenario.write_text('format = 1\nname = "s"\nteaches = "t"\nchecks = ["all"]\n[[workload]]\nkind = "calls"')
        runs = [attempt(self.program, "lab", "run", scenario, "--seed", seed, cwd=self.folder) for seed in "121"]
        first, second, again = (re.search(r"trace (\w+)", done.stdout)[1] for done in runs)
        self.assertNotEqual(first, second)
        self.assertEqual(first, again)


class OneService(Case):
    program_name = "only_topics"

    def test_it_has_topics_and_no_other_service(self):
        symbols = run("nm", "--demangle", "--defined-only", self.program)
        made = set(re.findall(r" troupe::(\w+)::\1_service\(", symbols))
        self.assertEqual(made, {"durable", "pubsub", "snapshot", "trace"})
        self.assertEqual(self.node.call("account/ada/Deposit", {"amount": 5}), {"total": 5})
        self.assert_error(self.node.post("/api/v1/pubsub/a%00b"), 400)
        with Node(self.program, self.folder / "other", "--peer", self.node.address, level="info") as other:
            other.ask("subscribe news")

            def arrives():
                self.node.http("/api/v1/pubsub/news", b"good morning")
                expect("good morning" in other.log.read_text(), True)

            self.node.ask("subscribe news")
            eventually(arrives)


class AllServices(Case):
    program_name = "bank_with_all_services"

    def test_it_has_all_commands(self):
        self.assertEqual(commands_of(self.program), commands_of(self.programs / "troupe"))
        self.assertTrue(json.loads(run(self.program, "demo", "--json"))["ok"])
        run(self.program, "bench", "durable", "--only", "embedded", "--seconds", "0.1", "--keys", "10")

    def test_it_lists_bench_only_where_that_works(self):
        moved = shutil.copy(self.program, self.folder / "bank")
        alone = {"env": os.environ | {"PATH": str(self.folder)}}
        self.assertNotIn("bench", commands_of(moved, **alone))
        done = attempt(moved, "bench", "snapshot", **alone)
        self.assertEqual(done.returncode, 1)
        self.assertIn("troupe-bench is neither beside this program nor on the PATH", done.stderr)
        self.assertIn("bench", commands_of(moved, env=os.environ | {"PATH": str(self.programs)}))

    def test_only_a_program_with_kinds_warns_of_peers(self):
        flags = ("config", "check", "--peer", "127.0.0.1:1")
        self.assertIn("peers do not share durable actors", attempt(self.program, *flags).stderr)
        self.assertEqual(attempt(self.programs / "troupe", *flags).stderr, "")

    def test_a_worker_refuses_what_it_cannot_keep(self):
        blocks, chunks = self.node.put_files(b"a node with a data directory keeps this")
        folder = self.folder / "cluster"
        run(self.program, "cluster", "init", "--folder", folder)
        with cluster(self.program, folder):
            (worker,) = folder.glob("*/worker-1.json")
            api = json.loads(worker.read_text())["api"]
            for method, path in (
                ("POST", "/api/v1/blocks"),
                ("PUT", "/api/v1/blocks/name"),
                ("PUT", "/api/v1/blocks/gc"),
                ("POST", f"{blocks}/pin"),
                ("POST", "/api/v1/chunks"),
                ("PUT", "/api/v1/chunks/name"),
                ("PUT", "/api/v1/chunks/files"),
                ("POST", f"{chunks}/pin"),
                ("POST", "/api/v1/files"),
                ("POST", "/api/v1/feeds?topic=news"),
                ("POST", "/api/v1/insurance/policies"),
            ):
                response, answer = fetch(api, method, path, b"text")
                self.assertEqual(response.status, 409, path)
                self.assertIn(b"cannot keep files", answer)
            large = self.folder / "large"
            large.write_bytes(os.urandom(20_000_000))
            for flags in ((), ("--overlay",)):
                done = attempt(self.program, "put", large, *flags, "--api", api)
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertIn("cannot keep files", done.stderr)


if __name__ == "__main__":
    Case.main()
