# SPDX-License-Identifier: BSD-3-Clause
"""Runs a troupe program of any release: single commands, nodes and clusters, all on loopback."""

from __future__ import annotations

import http.client
import json
import re
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

REPOSITORY = Path(__file__).resolve().parents[2]
PATIENCE_S = 90  # for anything that takes a moment on an idle machine


def run(*words: str | Path, typed: str = "", timeout: int = PATIENCE_S) -> str:
    """Returns the standard output of a command that has to succeed."""
    done = subprocess.run(words, input=typed, capture_output=True, text=True, timeout=timeout, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def eventually[Result](attempt: Callable[[], Result], patience_s: int = PATIENCE_S) -> Result:
    """Repeats `attempt` until it raises no AssertionError, and returns its result."""
    deadline = time.monotonic() + patience_s
    while True:
        try:
            return attempt()
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def expect(got: object, wanted: object) -> None:
    if got != wanted:
        raise AssertionError(f"got {got!r:.2000}, wanted {wanted!r:.2000}")


def expect_fields(got: Any, wanted: Any, where: str = "") -> None:
    """Like expect(), but an object in `got` may have further fields, as a later release may add some."""
    if isinstance(got, dict) and isinstance(wanted, dict):
        for key, value in wanted.items():
            expect_fields(got.get(key, "nothing"), value, f"{where}.{key}")
    elif isinstance(got, list) and isinstance(wanted, list) and len(got) == len(wanted):
        for place, value in enumerate(wanted):
            expect_fields(got[place], value, where)
    elif got != wanted:
        raise AssertionError(f"{where}: got {got!r:.2000}, wanted {wanted!r:.2000}")


def set_text(numbers: list[int]) -> str:
    return "{" + ", ".join(map(str, numbers)) + "}"


def fetch(api: str, method: str, path: str, body: bytes | None = None) -> tuple[http.client.HTTPResponse, bytes]:
    connection = http.client.HTTPConnection(api, timeout=PATIENCE_S)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        return response, response.read()
    finally:
        connection.close()


class Node:
    """A `troupe node` with its data in `folder`. Leaving its `with` block kills it."""

    def __init__(
        self, troupe: Path, folder: Path, *flags: str | Path, level: str = "warn", prefix: Sequence[str] = ()
    ) -> None:
        self.folder = folder
        self.log = folder.with_suffix(".log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [*prefix, troupe, "node", "--data", folder, "--api", "127.0.0.1:0", "--log", level, *flags],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=subprocess.STDOUT,
                text=True,
                bufsize=1,
            )
        try:
            self.api = self.wait_for_line(r"\[API\] .*?(127\.0\.0\.1:\d+)")
        except BaseException:
            self.process.kill()
            raise
        # The address is printed before the API's. A program without peer-to-peer services has none.
        listening = re.search(r"\[P2P\] listening on (\S+)", self.log.read_text())
        self.address = listening[1] if listening else ""
        self.id = self.address.rpartition("/")[2]

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE_S)

    def wait_for_line(self, pattern: str, start: int = 0) -> str:
        """Returns the first group of the pattern, once the output from `start` on matches it."""

        def search() -> str:
            has_ended = self.process.poll() is not None
            output = self.log.read_text()[start:]
            if found := re.search(pattern + r".*\n", output):
                return found[1]
            raise (RuntimeError if has_ended else AssertionError)(f"no line like {pattern} in:\n{output[-2000:]}")

        return eventually(search)

    def ask(self, *commands: str) -> str:
        """Types the commands, waits until they are done, and returns what was printed meanwhile."""
        assert self.process.stdin
        start = len(self.log.read_text())
        self.process.stdin.write("\n".join([*commands, "fence"]) + "\n")
        return self.wait_for_line(r"((?:.*\n)*?)unknown command 'fence'", start).strip()

    def wait_until(self, condition: str) -> None:
        answer = self.ask(f"wait {condition} {PATIENCE_S - 10}")
        if re.search(r"^(wait|help)\b", answer, re.MULTILINE):
            raise AssertionError(f"{self.folder.name}: {answer}")

    def http(self, path: str, body: bytes | None = None) -> bytes:
        response, answer = fetch(self.api, "GET" if body is None else "POST", path, body)
        if response.status != http.client.OK:
            raise AssertionError(f"{path}: status {response.status}: {answer!r}")
        return answer

    def json(self, path: str, body: bytes | None = None) -> Any:
        return json.loads(self.http(path, body))

    def put_files(self, content: bytes) -> list[str]:
        """Stores the content as both kinds of file, and returns the paths that serve it."""
        return [
            "/api/v1/blocks/" + self.json("/api/v1/blocks?name=sample.bin", content)["cid"],
            "/api/v1/chunks/" + self.json("/api/v1/chunks?pin=true", content)["address"],
        ]


def join(sponsor: Node, joiner: Node, founder: Node, size: int) -> None:
    """Makes `joiner` the member number `size` of the group that `founder` began."""
    for node in (sponsor, joiner):
        node.wait_until(f"peers {size}")
    joiner.ask(f"trust {founder.id}")
    sponsor.ask(f"join {joiner.id}")
    for node in (sponsor, joiner):
        node.wait_until(f"voting {size}")


@contextmanager
def cluster(troupe: Path, folder: Path) -> Iterator[Callable[..., str]]:
    """Runs the cluster in `folder`. Yields a function that runs a `troupe cluster` command on it."""

    def command(name: str, *words: str) -> str:
        return run(troupe, "cluster", name, "--folder", folder, *words).strip()

    try:
        command("up", "--workers", "1", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0")
        yield command
    finally:
        subprocess.run([troupe, "cluster", "down", "--folder", folder], capture_output=True, check=False)
