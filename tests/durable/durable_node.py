# SPDX-License-Identifier: BSD-3-Clause
"""What the tests of this folder share: a running program with durable actors, and ways to talk to it."""

from __future__ import annotations

import http.client
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))
from programs import PATIENCE_S, REPOSITORY, Node, eventually, expect, run  # noqa: E402

__all__ = ["PATIENCE_S", "REPOSITORY", "Case", "DurableNode", "eventually", "exchange", "expect", "run"]

Answer = tuple[int, Any]  # the status, and the JSON


def exchange(
    connection: http.client.HTTPConnection, method: str, path: str, body: Any = None, headers: dict | None = None
) -> Answer:
    """`path` is below /api/v1/durable, unless it begins with a slash. A body other than bytes is sent as JSON."""
    if not path.startswith("/"):
        path = f"/api/v1/durable/{path}".rstrip("/")
    if body is not None and not isinstance(body, bytes):
        body = json.dumps(body).encode()
    connection.request(method, path, body, headers or {})
    response = connection.getresponse()
    return response.status, json.loads(response.read())


class DurableNode(Node):
    def __init__(self, program: Path, folder: Path, *flags: str, level: str = "warn") -> None:
        super().__init__(program, folder, *flags, level=level)
        self.program = program

    def connect(self) -> http.client.HTTPConnection:
        """It never connects again: once this node has ended, its port may belong to another test."""
        connection = http.client.HTTPConnection(self.api, timeout=PATIENCE_S)
        connection.connect()
        connection.auto_open = 0
        return connection

    def request(self, method: str, path: str, body: Any = None, headers: dict | None = None) -> Answer:
        connection = self.connect()
        try:
            return exchange(connection, method, path, body, headers)
        finally:
            connection.close()

    def post(self, path: str, body: Any = None, once: str | None = None) -> Answer:
        """`once` is the idempotency key."""
        return self.request("POST", path, body, {} if once is None else {"Idempotency-Key": once})

    def call(self, path: str, body: Any = None, once: str | None = None) -> Any:
        return succeeded(self.post(path, body, once))

    def get(self, path: str) -> Any:
        return succeeded(self.request("GET", path))

    def pages(self, path: str, field: str, limit: int) -> list[list[Any]]:
        answers = [self.get(f"{path}?limit={limit}")]
        while answers[-1]["next"] is not None:
            answers.append(self.get(f"{path}?limit={limit}&after={quote(answers[-1]['next'])}"))
        return [answer[field] for answer in answers]

    def totals(self) -> dict[str, int]:
        """Of all stored accounts of a bank."""
        actors = [actor for page in self.pages("account", "actors", 1000) for actor in page]
        return {actor["key"]: self.get(actor["path"])["state"]["total"] for actor in actors}

    def dead_letters(self) -> list[Any]:
        return self.get("dead-letters")["dead_letters"]

    def wait_for_messages(self) -> None:
        """Returns when all messages between actors have been handled."""
        # A shard counts its messages once it has read its records, which a call makes sure of.
        for page in self.pages("account", "actors", 1000):
            for actor in page:
                self.get(actor["path"])
        eventually(lambda: expect([s for s in self.get("")["shards"] if s["messages"] or not s["epoch"]], []))

    def metric(self, name: str, label: str = "") -> float:
        """The sum of the series of `troupe_durable_NAME` that have this label."""
        series = re.findall(rf"^troupe_durable_{name}(\{{.*\}})? (\S+)$", self.http("/metrics").decode(), re.MULTILINE)
        values = [float(value) for labels, value in series if label in labels]
        assert values, f"there is no metric {name} {label}"
        return sum(values)

    def command(self, *words: str, typed: str = "") -> str:
        return run(self.program, *words, "--api", self.api, typed=typed)

    def failing_command(self, *words: str) -> str:
        """It must exit with 1. Returns its complaint."""
        done = subprocess.run(
            [self.program, *words, "--api", self.api], capture_output=True, text=True, timeout=PATIENCE_S, check=False
        )
        expect((done.returncode, done.stdout), (1, ""))
        return done.stderr


def succeeded(answer: Answer) -> Any:
    assert answer[0] == 200, answer
    return answer[1]


class Case(unittest.TestCase):
    """Each test has a folder of its own, and its nodes are killed at its end."""

    programs: Path  # the folder with the built programs
    program_name: str
    log_level = "warn"

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.program = self.programs / self.program_name
        self.node = self.start()

    def start(self, data: str = "data") -> DurableNode:
        node = DurableNode(self.program, self.folder / data, level=self.log_level)
        self.addCleanup(node.__exit__)
        return node

    def kill(self) -> None:
        self.node.process.kill()
        self.node.process.wait()

    def kill_and_start(self) -> None:
        self.kill()
        self.node = self.start()

    def is_sanitized(self):
        return re.search(b"__[at]san_init", self.program.read_bytes())

    def assert_error(self, answer: Answer, status: int, text: str = "") -> None:
        self.assertEqual(answer[0], status, answer)
        self.assertIn(text, answer[1]["error"])

    @staticmethod
    def main() -> None:
        """The arguments are the folder with the programs, and then those of unittest."""
        Case.programs = Path(sys.argv.pop(1)).resolve()
        unittest.main(verbosity=2)
