# SPDX-License-Identifier: BSD-3-Clause
"""networks_test.py TROUPE CLASS: nodes on real networks (docs/guides/networks.md).

The classes Cuts and Containers run in network namespaces, and are skipped if those cannot be made."""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path

from namespaces import add_machine, address, dropped, run_again_in_namespace
from programs import PATIENCE_S, Node, eventually, expect, join, run

TROUPE = Path(sys.argv[1]).resolve()
TRANSPORTS = ("tcp/0", "udp/0/quic-v1")
QUIC = ("--listen", "/ip4/127.0.0.1/udp/0/quic-v1")


def connected(node):
    return {each["peer"] for each in node.json("/api/v1/peers")["peers"] if each["connected"] and not each["self"]}


class NodesCase(unittest.TestCase):
    def setUp(self):
        self.at_the_end = ExitStack()
        self.addCleanup(self.at_the_end.close)
        self.folder = Path(self.at_the_end.enter_context(tempfile.TemporaryDirectory()))
        self.nodes = []

    def start(self, *flags, **how):
        node = Node(TROUPE, self.folder / f"node{len(self.nodes)}", *flags, **how)
        self.nodes.append(self.at_the_end.enter_context(node))
        return node


class Settings(NodesCase):
    def start_service(self, settings, *flags):
        self.settings = self.folder / "troupe.toml"
        self.settings.write_text(settings)
        return self.start("--no-repl", "--config", self.settings, *flags, level="info")

    def reload(self, node, settings, answer="(read again)"):
        start = len(node.log.read_text())
        self.settings.write_text(settings)
        node.process.send_signal(signal.SIGHUP)
        return node.wait_for_line(answer, start)

    def test_a_reload_changes_who_may_connect_over_both_transports(self):
        members = self.folder / "Members"
        members.write_text("# nobody yet\n")
        allow = f'[peers]\nallow = ["{members}"]\n'
        private = self.start_service(allow, "--listen", "/ip4/127.0.0.1/tcp/0", *QUIC)
        over_quic = private.wait_for_line(r"listening on (\S+quic-v1\S+)")
        first, second = self.start("--peer", private.address), self.start("--peer", over_quic)
        two_refused = r'connections_ended_total{reason="not_allowed"} ([2-9]|\d\d)'
        eventually(lambda: self.assertRegex(private.http("/metrics").decode(), two_refused))
        self.assertIn("troupe_links_total 0\n", private.http("/metrics").decode())

        members.write_text(f"\ufeff {first.id}  # one\r\n\r\n{second.address}")
        self.reload(private, allow)
        eventually(lambda: expect(connected(private), {first.id, second.id}))
        members.write_text(f"{first.id}\n{second.id[:-1]}\n")
        self.reload(private, allow, r"(nothing is changed: .*Members:2: .* is no peer id)")
        expect(connected(private), {first.id, second.id})
        for kept, denied in ((first, second), (second, first)):
            self.reload(private, f'[peers]\ndeny = ["{denied.id}"]\n')
            eventually(lambda kept=kept: expect(connected(private), {kept.id}))

    def test_others_are_told_the_announced_address_and_its_change(self):
        mapped = self.start_service('[node]\nannounce = ["127.0.2.7:4001"]\n', "--bootnode")
        other = self.start("--peer", mapped.address)

        def told():
            return other.json(f"/api/v1/overlay/nodes/{mapped.id}")["nodes"][0]["addresses"]

        eventually(lambda: expect(told(), ["/ip4/127.0.2.7/tcp/4001"]))
        self.reload(mapped, '[node]\nannounce = ["/dns4/localhost/udp/4001/quic-v1"]\n')
        eventually(lambda: expect(told(), ["/dns4/localhost/udp/4001/quic-v1"]))

    def test_mistakes_in_the_settings_are_explained(self):
        mistakes = {
            'node.announce = ["/ip4/0.0.0.0/tcp/1"]': "nobody can dial",
            'node.announce = ["/ip4/192.0.2.7/udp/1"]': "nobody can dial",
            'node.announce = ["/dns4/localhost/udp/1"]': "nobody can dial",
            f"node.announce = {[f'192.0.2.{n}:1' for n in range(17)]}": "at most 16",
            'node.listen = ["/ip4/127.0.0.1/udp/0"]': "quic-v1",
            'peers.allow = ["12D3KooWshort"]': "is no peer id, and as a file",
            'node.listen = ["/ip4/127.0.0.1/tcp/0"]\nnode.announce = ["/ip4/192.0.2.7/udp/1/quic-v1"]':
                "node.listen has none",
            f'node.announce = ["/ip4/192.0.2.7/tcp/1/p2p/{self.start().id}"]': "the id of another node",
            'peers.deny_addresses = ["10.0.0.0/33"]': "is no network",
            'peers.local_networks = ["office"]': "is no network",
            'agreement.approve_joins = ["me"]': "is not the id of a troupe node",
            'agreement = {group_changes = "open", approve_joins = ["me"]}': "this group is open",
            'transport.muxers = ["spdy"]': "give yamux, mplex or both",
            "transport.security = []": "give tls, noise or both",
        }
        file = self.folder / "troupe.toml"
        check = [TROUPE, "config", "check", "--config", file]
        for line, explanation in mistakes.items():
            file.write_text(line)
            done = subprocess.run(check, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertNotEqual(done.returncode, 0, line)
            self.assertIn(explanation, done.stderr + done.stdout)
        file.write_text('node.listen = ["/ip4/0.0.0.0/tcp/4001", "/ip4/0.0.0.0/udp/4001/quic-v1"]')
        run(*check)

    def test_a_key_file_in_place_of_a_list_is_not_printed(self):
        key = self.folder / "secret.key"
        key.write_bytes(b"\x08\x01\x12\x40hush")
        done = subprocess.run([TROUPE, "config", "check", "--allow", key], capture_output=True, check=False)
        self.assertIn(b"secret.key:1: this line is no peer id", done.stderr)
        self.assertNotIn(b"hush", done.stderr + done.stdout)

    def test_the_log_names_a_refused_peer(self):
        stranger = self.start()
        node = self.start("--deny", stranger.id, level="info")
        stranger.ask(f"peer {node.address}")
        node.wait_for_line(rf"refused ({stranger.id}) from 127.0.0.1")

    def test_a_node_says_that_it_shuts_a_subscriber_out(self):
        judge = self.start()
        other = self.start("--peer", judge.address, prefix=["env", "TROUPE_PUBSUB_SIGNED=false"])
        judge.ask("subscribe t")
        other.ask("subscribe t", "wait topic t 60", *(f"publish t unsigned{number}" for number in range(60)))
        judge.wait_for_line("(gets no messages until .* pubsub.signed)")
        self.assertIn("too low a score", judge.ask("publish t hello"))

    def test_scores_that_are_off_are_not_shown_as_good(self):
        node = self.start_service("pubsub.scoring = false")
        self.assertIn("pubsub.scoring is off", run(TROUPE, "peer", "scores", "--api", node.api))

    def test_a_failed_dial_says_what_failed(self):
        node, other, stranger = self.start(), self.start("--muxer", "mplex"), self.start(*QUIC)
        for target, explanation in (
            ("/ip4/127.0.0.1/udp/1/quic-v1", "refused"),
            ("/ip4/127.0.0.1/udp/1", "/udp/PORT/quic-v1"),
            (stranger.address.replace(stranger.id, self.start().id), "another peer answered"),
            (other.address, "no muxer in common"),
        ):
            node.ask(f"peer {target}")
            node.wait_for_line(f"({explanation})")

    def test_the_settings_of_topics_hold_for_broadcasts(self):
        hub = self.start_service("[pubsub]\nd = 0\nd_low = 0\nd_high = 0\n")
        other = self.start("--peer", hub.address)
        other.wait_until("topic /troupe/broadcast/1")
        time.sleep(2.5)  # two heartbeats, in which a mesh would form
        eventually(lambda: expect(hub.json("/api/v1/pubsub")["topics"][0]["peers"][0]["in_mesh"], False))

    def test_dialling_quic_can_be_turned_off(self):
        node = self.start_service("transport.dial_quic = false", "--peer", self.start(*QUIC).address)
        node.wait_for_line("(does not dial QUIC)")
        self.assertNotRegex(node.log.read_text(), r"listening on \S+quic")

    def test_a_node_listens_on_both_transports_by_default(self):
        over_quic = self.start().wait_for_line(r"listening on (\S+quic-v1\S+)")
        self.start("--peer", over_quic).wait_until("peers 2")

    def test_a_node_gives_up_its_own_address(self):
        first = self.start()
        first.stop()
        port = first.address.split("/")[4]
        node = self.start("--listen", f"/ip4/127.0.0.1/tcp/{port}", "--peer", f"127.0.0.1:{port}")
        node.wait_for_line("(it leads to ourselves)")

    def test_a_refusal_over_tcp_is_told_although_udp_is_dropped(self):
        with socket.socket() as closed, socket.socket(type=socket.SOCK_DGRAM) as silent:
            closed.bind(("127.0.0.1", 0))
            silent.bind(closed.getsockname())
            self.assertIn("Connection refused", self.start().ask(f"peer 127.0.0.1:{closed.getsockname()[1]}"))

    def test_host_and_port_find_a_node_that_has_only_quic(self):
        port = self.start(*QUIC).address.split("/")[4]
        self.start("--peer", f"127.0.0.1:{port}").wait_until("peers 2")
        said = subprocess.run([TROUPE, "node", "--api", "off"], input=f"peer 127.0.0.1:{port}\npeers\n",
                              capture_output=True, text=True, timeout=60, check=True)
        self.assertIn(f"@/ip4/127.0.0.1/udp/{port}/quic-v1", said.stdout)


class Quic(NodesCase):
    def test_all_services_work_over_quic_alone(self):
        first = self.start(*QUIC)
        second = self.start(*QUIC, "--peer", first.address)
        first.ask("trust me")
        join(first, second, first, 2)
        third = self.start(*QUIC, "--peer", first.address)
        eventually(lambda: expect(connected(third), {first.id, second.id}))
        second.ask("add 7")
        eventually(lambda: expect(first.ask("read"), "{7}"))
        content = os.urandom(1 << 20) * 8
        for path in first.put_files(content):
            eventually(lambda path=path: expect(third.http(path) == content, True))

    def test_the_demo(self):
        self.assertTrue(json.loads(run(TROUPE, "demo", "--transport", "quic", "--json"))["ok"])


class Cuts(NodesCase):
    def test_voters_agree_soon_after_a_long_cut(self):
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        machines = [add_machine(number, self.at_the_end) for number in (1, 2)]
        groups = []
        for transport in TRANSPORTS:
            first, second = (
                self.start("--listen", f"/ip4/{address(n + 1)}/{transport}", prefix=machines[n]) for n in (0, 1)
            )
            first.ask("trust me")
            second.ask(f"peer {first.address}")
            join(first, second, first, 2)
            groups.append((first, second))
        with dropped([(1, 2), (2, 1)]):
            for first, _ in groups:
                first.process.stdin.write("add 2\n")
            time.sleep(28)  # TCP would try again after 25 and after 51 seconds
        repaired = time.monotonic()
        for _, second in groups:
            eventually(lambda second=second: expect(second.ask("read"), "{2}"))
        self.assertLess(time.monotonic() - repaired, 15)


class Containers(NodesCase):
    def test_hosts_with_many_bridges_find_each_other(self):
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        machines = [add_machine(number, self.at_the_end) for number in (1, 2, 3)]
        for inside in machines:
            run(*inside, "ip", "-batch", "-", typed="".join(f"addr add 172.16.{n}.1/24 dev lo\n" for n in range(30)))
        for transport in TRANSPORTS:
            listen = ("--listen", f"/ip4/0.0.0.0/{transport}")
            boot = self.start("--bootnode", "--listen", f"/ip4/{address(1)}/{transport}", prefix=machines[0])
            hosts = [self.start(*listen, "--peer", boot.address, prefix=inside) for inside in machines[1:]]
            hosts[0].wait_until("peers 3")


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    if sys.argv[2] in ("Cuts", "Containers") and "--in-namespace" not in sys.argv:
        sys.exit(run_again_in_namespace())
    unittest.main(argv=[sys.argv[0], sys.argv[2]])
