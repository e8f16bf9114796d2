# SPDX-License-Identifier: BSD-3-Clause
"""colleagues_test.py TROUPE: the nodes of a cluster may look into each other, and a stranger may not.

They meet on an address that is not loopback, in a network namespace. The test is skipped if none can be made."""

import os
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))
from namespaces import address, run_again_in_namespace

# isort: split
from programs import Node, cluster, eventually, expect, run

LISTEN = f"/ip4/{address(1)}/tcp/0"


def play(troupe, folder):
    run("ip", "-batch", "-", typed=f"link set lo up\naddr add {address(1)}/32 dev lo\n")
    run(troupe, "cluster", "init", "--folder", folder / "cluster", "--workers", "1", "--nodes", "2")
    (folder / "cluster/node.toml").write_text(f'[node]\nlisten = ["{LISTEN}"]\n')
    with cluster(troupe, folder / "cluster") as command:

        def check_snapshot():
            peers = command("call", "node-1", "peers")
            expect(peers.count(f"@/ip4/{address(1)}/"), 2)
            snapshot = command("call", "node-1", "snapshot")
            assert "consistent, 2 nodes" in snapshot and "left out: i:" not in snapshot, snapshot
            return peers.split()[0].split("@")

        name, place = eventually(check_snapshot)
        with Node(troupe, folder / "stranger", "--listen", LISTEN, "--peer", place) as stranger:
            eventually(lambda: expect(stranger.ask(f"echo {name} hello")[:5], "hello"))
            listed = stranger.json("/api/v1/trace?search=echo")["traces"]
            trace = stranger.json("/api/v1/trace/" + next(entry["id"] for entry in listed if entry["name"] == "echo"))
            why = "it does not let this node look (add this node to its setting node.observers)"
            expect((len(trace["nodes"]), trace["missing"]), (1, [{"node": name, "why": why}]))
            snapshot = stranger.ask("snapshot")
            assert f"left out: {name}" in snapshot, snapshot


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    if "--in-namespace" not in sys.argv:
        sys.exit(run_again_in_namespace())
    with tempfile.TemporaryDirectory() as work:
        play(Path(sys.argv[1]).resolve(), Path(work))
