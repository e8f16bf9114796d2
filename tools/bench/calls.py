#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compares the bank's calls over HTTP with nginx and pgbench, and shows their CPU time by thread."""

import argparse
import http.client
import json
import math
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

CALLERS = 64
ACCOUNTS = "/api/v1/durable/account/k"
POSTGRES = Path(__file__).parent.parent / "process/postgres_server"
# The requests are made in advance, or wrk would limit nginx.
WRK_SCRIPT = r"""
local heads, count, run = {}, 0
function init(args)
  run = args[3]
  math.randomseed(wrk.port + os.time())
  for key = 1, tonumber(args[2]) do
    heads[key] = "POST " .. args[1] .. key .. "/Deposit HTTP/1.1\r\nHost: localhost\r\nContent-Length: 12\r\n"
      .. (run and "Idempotency-Key: " .. run .. "-" or '\r\n{"amount":1}')
  end
end
function request()
  count = count + 1
  local head = heads[math.random(#heads)]
  return run and head .. count .. '\r\n\r\n{"amount":1}' or head
end
function done(all)
  local e = all.errors
  print(all.requests, all.duration, e.connect + e.read + e.write + e.status)
end
"""
NGINX_SETTINGS = """daemon off; master_process off; pid pid; events {}
http { access_log off; keepalive_requests 1000000000;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server { listen 127.0.0.1:%d; default_type application/json; return 200 '{"total":1}'; } }
"""


def output_of(*words: object, typed: str = "") -> str:
    return subprocess.check_output([str(word) for word in words], input=typed, text=True)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return int(probe.getsockname()[1])


def wait_for(what: str, has_happened: Callable[[], object]) -> None:
    for _ in range(600):
        with suppress(OSError, ValueError):
            if has_happened():
                return
        time.sleep(0.1)
    raise SystemExit(f"{what} has not started")


def is_ready(port: int) -> bool:
    with closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200


def cpu_us(pids: list[int]) -> dict[tuple[str, str], float]:
    """Returns the CPU time by the name and id of each thread, also in the children of these processes."""
    times = {}
    for task in (task for pid in pids for task in Path(f"/proc/{pid}/task").glob("*")):
        with suppress(OSError):
            name = (task / "comm").read_text().strip()
            times[name, task.name] = int((task / "schedstat").read_text().split()[0]) / 1000
            times |= cpu_us([int(child) for child in (task / "children").read_text().split()])
    return times


@dataclass
class System:
    """The servers of one row. They all end with `stack`."""

    stack: ExitStack
    folder: Path
    keys: int
    pids: list[int] = field(default_factory=list)
    ports: list[int] = field(default_factory=list)
    url: str = ""
    answered: int = 0
    runs: int = 0

    def start(self, *words: object, ends_by: int = signal.SIGKILL) -> None:
        with (self.folder / "log").open("a") as log:
            command = [str(word) for word in words]
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        self.stack.callback(process.wait)
        self.stack.callback(os.killpg, process.pid, ends_by)
        self.pids.append(process.pid)

    def start_nginx(self) -> None:
        self.ports = [free_port()]
        (self.folder / "settings").write_text(NGINX_SETTINGS % self.ports[0])
        self.start("nginx", "-p", self.folder, "-c", "settings", "-e", "stderr")

    def start_postgres(self) -> None:
        port = free_port()
        self.start(POSTGRES, self.folder / "server", "-h", "127.0.0.1", "-p", port, ends_by=signal.SIGQUIT)
        self.url = f"postgresql://postgres@127.0.0.1:{port}/postgres"
        wait_for("PostgreSQL", lambda: "ready to accept " in (self.folder / "log").read_text())

    def start_node(self, bank: Path) -> None:
        self.ports = [free_port()]
        self.start(bank, "node", "--data", self.folder / "data", "--no-repl", f"--api=127.0.0.1:{self.ports[0]}")

    def start_workers(self, bank: Path, count: int) -> None:
        folder = f"--folder={self.folder}/cluster"
        output_of(bank, "cluster", "init", folder, f"--workers={count}", "--nodes=0")
        for number in range(1, count + 1):
            self.ports.append(free_port())
            flags = [f"--name=worker-{number}", f"--store={self.url}", f"--api=127.0.0.1:{self.ports[-1]}"]
            self.start(bank, "cluster", "worker", folder, *flags)

        def is_even() -> bool:
            asked = subprocess.run([bank, "cluster", "status", folder, "--json"], capture_output=True, check=False)
            status = json.loads(asked.stdout)
            even = [each for each in status.get("workers", []) if each.get("shards", 0) >= 256 // count]
            return len(even) == count and status["shards_in_place"] == 256

        wait_for("the cluster", is_even)

    def wrk(self, seconds: int, has_keys: bool) -> tuple[int, float]:
        """Returns the number of calls and their rate. Each port gets its share of the callers."""
        (self.folder / "script").write_text(WRK_SCRIPT)
        self.runs += 1
        clients = []
        for place, port in enumerate(self.ports):
            flags = ["-t1", f"-c{(CALLERS + place) // len(self.ports)}", f"-d{seconds}", f"-s{self.folder}/script"]
            given = [f"http://127.0.0.1:{port}", ACCOUNTS, str(self.keys), *[f"{self.runs}-{port}"] * has_keys]
            clients.append(subprocess.Popen(["wrk", *flags, *given], stdout=subprocess.PIPE))
        reports = [[int(word) for word in each.communicate()[0].split()[-3:]] for each in clients]
        if any(errors or not count for count, _, errors in reports):
            raise SystemExit(f"calls have failed:\n{(self.folder / 'log').read_text()}")
        calls = sum(count for count, _, _ in reports)
        self.answered += calls
        return calls, sum(count * 1e6 / taken_us for count, taken_us, _ in reports)

    def pgbench(self, seconds: int) -> float:
        update = f"\\set key random(1, {self.keys})\nUPDATE counters SET n = n + 1 WHERE key = :key RETURNING n\n"
        command = ["pgbench", "-nMprepared", f"-c{CALLERS}", "-f-", self.url]
        # The time limit of pgbench includes connecting, which on a slow machine would leave no time for the calls.
        began = time.monotonic()
        output_of(*command, "-t1", typed=update)
        report = output_of(*command, f"-T{seconds + math.ceil(time.monotonic() - began)}", typed=update)
        return float(re.findall(r"tps = (\S+)", report)[0])

    def measure(self, seconds: int, has_keys: bool) -> dict[str, float]:
        if not self.ports:
            return {"calls_s": self.pgbench(seconds)}
        before = cpu_us(self.pids)
        calls, rate = self.wrk(seconds, has_keys)
        figures = defaultdict(float, calls_s=rate)
        for thread, spent in cpu_us(self.pids).items():
            figures[f"{thread[0]}_us"] += (spent - before.get(thread, 0)) / calls
        return figures

    def check_total(self) -> None:
        """wrk ends a run with one open call of each caller, which may have happened."""
        total = 0
        with closing(http.client.HTTPConnection("127.0.0.1", self.ports[0])) as connection:
            for key in range(1, self.keys + 1):
                connection.request("POST", f"{ACCOUNTS}{key}/Balance")
                total += json.load(connection.getresponse())["total"]
        if not self.answered <= total <= self.answered + self.runs * CALLERS:
            raise SystemExit(f"the bank has answered {self.answered} deposits, but has {total}")


# Each row, and the row with which it is compared.
ROWS = {
    "nginx": None,
    "embedded": "nginx",
    "pgbench": None,
    "postgres": "pgbench",
    "idempotent": "pgbench",
    "three_workers": "postgres",
}


def started(row: str, stack: ExitStack, bank: Path, keys: int) -> System:
    system = System(stack, Path(stack.enter_context(tempfile.TemporaryDirectory())), keys)
    if row == "nginx":
        system.start_nginx()
    elif row == "embedded":
        system.start_node(bank)
    elif row == "pgbench":
        system.start_postgres()
        table = "CREATE TABLE counters (key int PRIMARY KEY, n bigint) WITH (fillfactor = 70);"
        output_of("psql", "-Xc", f"{table} INSERT INTO counters SELECT generate_series(1, {keys}), 0", system.url)
    else:
        system.start_postgres()
        system.start_workers(bank, 3 if row == "three_workers" else 1)
    wait_for(row, lambda: all(map(is_ready, system.ports)))
    return system


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bank", type=Path)
    parser.add_argument("--only", nargs="+", choices=ROWS, default=list(ROWS))
    parser.add_argument("--keys", type=int, default=10_000)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--samples", type=int, default=5)
    given = parser.parse_args()
    os.environ["PGPASSWORD"] = os.urandom(16).hex()
    os.environ["PATH"] += ":/usr/sbin"
    for program in {"wrk"} | {"nginx", "pgbench"} & set(given.only):
        if not shutil.which(program):
            parser.error(f"{program} is not installed")
    with ExitStack() as stack:
        systems = {row: started(row, stack, given.bank.resolve(), given.keys) for row in given.only}
        rounds = []
        for number in range(given.samples + 1):  # The rows take turns, as the speed of a machine drifts.
            print(f"round {number}" if number else "warming up", file=sys.stderr)
            rounds.append({row: each.measure(given.seconds, row == "idempotent") for row, each in systems.items()})
        for row, system in systems.items():
            if rival := ROWS[row]:
                system.check_total()
                for each in rounds if rival in systems else []:
                    each[row]["ratio"] = each[row]["calls_s"] / each[rival]["calls_s"]
            figures = {name: round(median(each[row][name] for each in rounds[1:]), 2) for name in rounds[1][row]}
            print(json.dumps({"row": row} | {name: value for name, value in figures.items() if value}), flush=True)


if __name__ == "__main__":
    main()
