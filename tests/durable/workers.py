# SPDX-License-Identifier: BSD-3-Clause
"""Workers with a store, each with a folder of its own, and their server of PostgreSQL."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from durable_node import PATIENCE_S, REPOSITORY, DurableNode, eventually, expect, run

PASSWORD = "s3cret"
TOKEN = "a-token-for-the-workers-of-this-test"


class Server:
    def __init__(self, folder: Path, *options: str, prefix: Sequence[str] = ()) -> None:
        self.folder, self.options = folder, options
        self.command = [*prefix, str(REPOSITORY / "tools/process/postgres_server"), str(folder), *options]
        self.url = f"postgresql://postgres:{PASSWORD}@/postgres?host={folder}"
        self.start()

    def start(self) -> None:
        eventually(self.start_once)  # the processes of a killed server need a moment to notice

    def start_once(self) -> None:
        log = self.folder.with_suffix(".log")
        with log.open("w") as output:
            self.process = subprocess.Popen(self.command, stderr=output, env=os.environ | {"PGPASSWORD": PASSWORD})
        is_ready = lambda: "ready to accept " in log.read_text()  # noqa: E731
        eventually(lambda: expect(self.process.poll() is not None or is_ready(), True))
        assert is_ready(), log.read_text()

    def kill(self, how: int = signal.SIGQUIT) -> None:
        self.process.send_signal(how)
        self.process.wait(PATIENCE_S)

    def sql(self, text: str) -> str:
        return run("psql", "--no-psqlrc", "-qAt", "--set", "ON_ERROR_STOP=1", self.url, typed=text).strip()

    def new_standby(self, folder: Path) -> Server:
        shutil.rmtree(folder, ignore_errors=True)
        run("pg_basebackup", "-d", self.url, "-D", folder / "data", "--write-recovery-conf", "-c", "fast", "--no-sync")
        run("chown", "-R", f"--reference={self.folder}/data", folder)
        return Server(folder, *self.options)


class WithToken(http.client.HTTPConnection):
    def endheaders(self, message_body: Any = None, *, encode_chunked: bool = False) -> None:
        self.putheader("Authorization", f"Bearer {TOKEN}")
        super().endheaders(message_body, encode_chunked=encode_chunked)


def wait_until_stopped(pid: int) -> None:
    """Waits until SIGSTOP has reached all threads of a process and of its children. Until then, they still answer."""

    def check(thread: Path) -> None:
        assert (thread / "stat").read_text().rpartition(") ")[2][0] in "TZ", f"{thread} still runs"

    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            eventually(partial(check, thread))
            for child in (thread / "children").read_text().split():
                wait_until_stopped(int(child))


class Worker(DurableNode):
    """Its folder is a copy of `original` with no other key than its own. start() runs it."""

    def __init__(self, original: Path, name: int | str, store: str, *flags: str, prefix: Sequence[str] = ()) -> None:
        self.name = name if isinstance(name, str) else f"worker-{name}"
        self.store, self.flags, self.prefix = store, flags, prefix
        self.stop_delay = ("--stop-delay", "0")  # the tests ask /readyz, but have no balancer
        self.folder = original.with_name(self.name)
        self.log = self.folder.with_suffix(".log")
        shutil.copytree(original, self.folder)
        for key in self.folder.glob("certificates/*.key"):
            if key.stem != self.name:
                key.unlink()

    def start(self, program: Path) -> Worker:
        self.program = program
        command = [*self.prefix, program, "cluster", "worker", "--folder", self.folder, "--name", self.name]
        flags = ["--store", self.store, *self.stop_delay, *self.flags]
        environment = os.environ | {"TROUPE_NODE_API_TOKEN": TOKEN, "TROUPE_NODE_API_BEHIND_PROXY": "true"}
        with self.log.open("a") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(
                [*command, *flags], stdout=log, stderr=log, env=environment, text=True, start_new_session=True
            )
        return self

    def wait_until_ready(self) -> Worker:
        self.api = self.wait_for_line(r"\[API\] http://(\S+)", self.log_start)
        eventually(lambda: expect(self.text("/readyz")[0], 200))
        return self

    def signal_all(self, number: int) -> None:
        """Also the process that would restart the other one."""
        with contextlib.suppress(ProcessLookupError):
            if self.process.poll() is None:
                os.killpg(self.process.pid, number)
                if number == signal.SIGSTOP:
                    wait_until_stopped(self.process.pid)

    def kill(self) -> None:
        self.signal_all(signal.SIGKILL)
        self.process.wait()

    def connect(self) -> http.client.HTTPConnection:
        connection = WithToken(self.api, timeout=15)
        connection.connect()
        connection.auto_open = 0
        return connection

    def text(self, path: str) -> tuple[int, str]:
        try:
            with contextlib.closing(self.connect()) as connection:
                connection.request("GET", path)
                response = connection.getresponse()
                return response.status, response.read().decode()
        except OSError as failure:
            return 0, str(failure)

    def http(self, path: str, body: bytes | None = None) -> bytes:
        return self.text(path)[1].encode()

    def order(self, command: str, *words: str) -> subprocess.CompletedProcess[str]:
        """A command on this worker's machine."""
        line = [*self.prefix, self.program, "cluster", command, "--folder", self.folder, *words]
        return subprocess.run(line, capture_output=True, text=True, timeout=PATIENCE_S, check=False)

    def obey(self, command: str, *words: str) -> str:
        done = self.order(command, *words)
        assert done.returncode == 0, done
        return done.stdout

    def status(self) -> Any:
        done = self.order("status", "--json")
        assert done.stdout, done
        return json.loads(done.stdout)


def make_folder(program: Path, folder: Path, nodes: int = 0) -> Path:
    run(program, "cluster", "init", "--folder", folder, "--workers", "3", "--nodes", str(nodes))
    return folder


def wait_until_even(workers: list[Worker]) -> None:
    def check() -> None:
        status = workers[0].status()
        shards = {each["name"]: each.get("shards", 0) for each in status["workers"] if each["state"] == "connected"}
        assert sorted(shards) == sorted(worker.name for worker in workers), status["workers"]
        expect((status["shards_in_place"], min(shards.values())), (256, 256 // len(workers)))

    eventually(check)
