# SPDX-License-Identifier: BSD-3-Clause
"""What the tests of folders, parity, feeds and the gateway share. Their arguments are TROUPE [TEST...]."""

from __future__ import annotations

import json
import math
import random
import re
import select
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))
from programs import PATIENCE_S, Node, eventually, expect, fetch, run  # noqa: E402, F401

TROUPE = Path(sys.argv[1]).resolve()
MIB = 1 << 20
BLOCKS: tuple[str, ...] = ()
OVERLAY = ("--overlay", "--copies", "0")
NO_SYNC = "TROUPE_CHUNKS_SYNC=false"  # such a node gets only the chunks that its user asks for
NO_OTHER_PEERS = ("TROUPE_OVERLAY_DISCOVERY=false", "TROUPE_PEERS_INTRODUCTIONS=false")


def noise(size: int, seed: object = 0) -> bytes:
    return random.Random(f"{size} {seed}").randbytes(size)


def metric(node: Node, name: str) -> int:
    return int(re.findall(rf"^troupe_{name} (\d+)$", node.http("/metrics").decode(), re.MULTILINE)[0])


def command(node: Node, *words: str | Path, typed: bytes = b"", code: int = 0) -> subprocess.CompletedProcess[bytes]:
    line = [TROUPE, *words, "--api", node.api]
    done = subprocess.run(line, input=typed, capture_output=True, timeout=PATIENCE_S, check=False)
    if done.returncode != code:
        raise AssertionError(f"{words}: exit code {done.returncode}, not {code}\n{done.stdout!r:.500}\n{done.stderr!r}")
    return done


def output(node: Node, *words: str | Path, typed: bytes = b"") -> str:
    return command(node, *words, typed=typed).stdout.decode().strip()


def report(node: Node, *words: str | Path, code: int = 0) -> Any:
    return json.loads(command(node, *words, "--json", code=code).stdout)


def refusal(node: Node, *words: str | Path) -> str:
    return command(node, *words, code=1).stderr.decode()


def content(node: Node, address: str, *flags: str) -> bytes:
    return command(node, "get", address, *flags).stdout


def only_hash(source: Path, *flags: str) -> str:
    return run(TROUPE, "put", source, "--only-hash", *flags).strip()


def expect_same(folder: Path, copy: Path) -> None:
    expect(run("diff", "-r", "--no-dereference", folder, copy), "")


def kill(process: subprocess.Popen[Any]) -> None:
    process.kill()
    process.wait()


class Relay(socketserver.ThreadingTCPServer):
    """Passes on only `limit` bytes from a port of a node, so a transfer stalls at the same place on every machine."""

    daemon_threads = True

    def __init__(self, port: int, limit: float) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.port, self.limit, self.passed = port, limit, 0
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, client: Any, _: Any) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as node:
            while True:
                for sender in select.select([client, node] if self.passed < self.limit else [client], [], [])[0]:
                    if not (data := sender.recv(65_536)):
                        return
                    if sender is node:
                        self.passed += len(data)
                    (client if sender is node else node).sendall(data)

    def wait_for_limit(self) -> None:
        eventually(lambda: expect(min(self.passed, self.limit), self.limit))


class WithNodes(unittest.TestCase):
    log_level = "warn"

    def setUp(self) -> None:
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        self.work = Path(self.stack.enter_context(tempfile.TemporaryDirectory()))

    def node(self, name: str, *flags: str, peers: Sequence[Node | Relay] = (), settings: Sequence[str] = ()) -> Node:
        """Starts a node, with the data of an earlier one of that name, and waits until it is connected."""
        dialled = [word for peer in peers for word in ("--peer", peer.address)]
        prefix = ["env", *NO_OTHER_PEERS, *settings]
        node = Node(TROUPE, self.work / name, "--type", "none", *flags, *dialled, level=self.log_level, prefix=prefix)
        self.stack.enter_context(node)
        eventually(lambda: self.assertGreaterEqual(node.json("/api/v1/overlay")["connected"], len(peers)))
        return node

    def relay(self, address: str, limit: float = math.inf) -> Relay:
        """`address` is that of a node, or of its API."""
        relay = self.stack.enter_context(Relay(int(re.findall(r"(?::|/tcp/)(\d+)", address)[0]), limit))
        self.stack.callback(relay.shutdown)
        return relay

    def start(self, api: str, *words: str | Path) -> subprocess.Popen[bytes]:
        """Runs a command in the background. Its standard output is a pipe without a buffer."""
        process = subprocess.Popen([TROUPE, *words, "--api", api], stdout=subprocess.PIPE, bufsize=0)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def folder(self, name: str, entries: Mapping[str, bytes | None]) -> Path:
        """None stands for an empty folder."""
        top = self.work / name
        top.mkdir(exist_ok=True)
        for path, data in entries.items():
            (top / path).parent.mkdir(parents=True, exist_ok=True)
            if data is None:
                (top / path).mkdir()
            else:
                (top / path).write_bytes(data)
        return top

    def expect_folder(self, node: Node, address: str, source: Path) -> Path:
        copy = Path(tempfile.mkdtemp(dir=self.work), "copy")
        command(node, "get", address, "-o", copy)
        expect_same(source, copy)
        return copy


def main() -> None:
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
