# SPDX-License-Identifier: BSD-3-Clause
"""relays_test.py TROUPE CLASS [GO_PEER]: nodes that nobody can dial, and paths that fail (docs/guides/networks.md).

The classes run in network namespaces, and are skipped if those cannot be made."""

import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
import unittest
from pathlib import Path

from namespaces import SKIPPED, add_machine, address, run_again_in_namespace
from networks_test import TROUPE, NodesCase
from programs import Node, eventually, expect, run

PUBLIC = "203.0.113.1"
TCP, QUIC = "/tcp/4001", "/udp/4001/quic-v1"
ANYWHERE = ("--listen", "/ip4/0.0.0.0/tcp/4001")


def firewall(*rules):
    """Replaces the rules of the router."""
    chains = [
        "flush ruleset",
        "add table ip t",
        "add chain ip t passing { type filter hook forward priority 0; }",
        "add chain ip t leaving { type nat hook postrouting priority 100; }",
    ]
    run("nft", "-f", "-", typed="\n".join([*chains, *(f"add rule ip t {rule}" for rule in rules), ""]))


def command(node, *words):
    return run(*node.inside, TROUPE, *words, "--api", node.api)


def transport_to(node, other_id):
    peers = json.loads(command(node, "peer", "connections", "--json"))["peers"]
    return next((each["connections"][0]["transport"] for each in peers if each["peer"] == other_id), None)


class Machines(NodesCase):
    def setUp(self):
        super().setUp()
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        firewall()
        self.machines = {number: add_machine(number, self.at_the_end) for number in (1, 2, 3)}
        for number in self.machines:  # The kernel takes its time to remove the cables of an ended namespace.
            self.at_the_end.callback(run, "ip", "link", "del", f"cable{number}")

    def start_on(self, number, *flags, name=""):
        inside = self.machines[number]
        node = Node(TROUPE, self.folder / f"{number}{name}", *flags, level="info", prefix=inside)
        node.inside = inside
        return self.at_the_end.enter_context(node)

    def check_file(self, holder, reader, size=1_000_000):
        file, copy = self.folder / "file", self.folder / "copy"
        file.write_bytes(os.urandom(size))
        copy.unlink(missing_ok=True)
        name = command(holder, "put", file).split()[0]
        eventually(lambda: command(reader, "get", name, "-o", copy))
        self.assertTrue(file.read_bytes() == copy.read_bytes())


class Homes(Machines):
    """Machines 1 and 2 are each behind a NAT that lets nothing in. Machine 3 has a public address."""

    def setUp(self):
        super().setUp()
        run(*self.machines[3], "ip", "addr", "add", f"{PUBLIC}/32", "dev", "eth0")
        run("ip", "route", "add", PUBLIC, "dev", "cable3")
        masks = (f"leaving iifname cable{n} snat to 198.51.100.{n} random" for n in (1, 2))
        firewall(*masks, "passing ct state new oifname != cable3 counter drop")

    def start_public(self, *flags, tail=TCP):
        return self.start_on(3, "--listen", f"/ip4/{PUBLIC}{tail}", *flags)


class Routers(Homes):
    def check_group(self, tail):
        rule = ("--group-changes", "approved")
        public = self.start_public("--relay", *rule, tail=tail)
        ann, bob = (self.start_on(n, *ANYWHERE, *rule, "--peer", public.address) for n in (1, 2))
        for node in (public, ann, bob):
            node.wait_until("peers 3")
            node.ask(f"trust {ann.id}")
        for size, (sponsor, joiner) in enumerate(((ann, bob), (bob, public)), 2):
            sponsor.ask(f"join {joiner.id}")
            joiner.wait_until(f"voting {size}")
        numbers = []
        for is_restarted in (False, True):
            if is_restarted:
                public.process.kill()
                eventually(lambda: expect(transport_to(ann, bob.id), None))
                public = self.start_public("--relay", *rule, tail=tail)
            eventually(lambda: expect((transport_to(ann, bob.id), transport_to(bob, ann.id)), ("relay", "relay")))
            for sender, receiver in ((ann, bob), (bob, ann), (public, ann), (bob, public)):
                sender.wait_until("peers 3")
                numbers.append(str(len(numbers)))
                sender.ask(f"send {receiver.id} hello {numbers[-1]}", f"add {numbers[-1]}")
                receiver.wait_for_line(rf"\[to me\] \S+: (hello {numbers[-1]})")
                receiver.wait_until(f"read {{{', '.join(numbers)}}}")
                self.check_file(sender, receiver)
            eventually(lambda: self.assertRegex(ann.ask("health"), "(?m)^healthy: .* through the relay"))
        self.assertIn("counter packets 0 ", run("nft", "list", "ruleset"), "a private address was dialled")

    def test_a_group_works_and_outlives_a_restart_of_the_relay_over_tcp(self):
        self.check_group(TCP)

    def test_a_group_works_and_outlives_a_restart_of_the_relay_over_quic(self):
        self.check_group(QUIC)

    def test_health_knows_that_nobody_can_dial(self):
        public = self.start_public()
        ann = self.start_on(1, *ANYWHERE, "--peer", public.address)
        eventually(lambda: self.assertRegex(ann.ask("health"), "not healthy: .*behind a router"))
        self.assertFalse(json.loads(command(ann, "peer", "table", "--json"))["healthy"])
        eventually(lambda: self.assertIn("peers have dialled this node", public.ask("health")))
        self.assertRegex(command(public, "peer", "connections"), r"/ip4/198\.51\.100\.1/tcp/.* tcp +inbound")
        ann.wait_for_line(r"(\[P2P\] nobody can dial this node)")

    def test_an_allow_list_covers_relayed_peers(self):
        public = self.start_public("--relay")
        ann = self.start_on(1, "--peer", public.address, "--allow", public.id)
        bob = self.start_on(2, "--peer", ann.wait_for_line(r"through the relay \S+ at (\S+)"))
        ann.wait_for_line(f"(refused {bob.id} through the relay)")
        bob.wait_for_line("(it may not allow this node)")
        expect(transport_to(ann, bob.id), None)

    def test_a_node_that_can_be_dialled_is_called_back(self):
        public = self.start_public("--relay")
        quiet = self.folder / "quiet.toml"
        quiet.write_text("peers.introductions = false\noverlay.discovery = false\n")
        ann = self.start_on(1, "--peer", public.address, "--config", quiet)
        flags = ("--listen", f"/ip4/{PUBLIC}/tcp/0", "--peer", ann.wait_for_line(r"through the relay \S+ at (\S+)"))
        server = self.start_on(3, *flags, "--config", quiet, name="server")
        eventually(lambda: expect((transport_to(server, ann.id), transport_to(ann, server.id)), ("tcp", "tcp")), 30)


class Trouble(Homes):
    def start_relay(self, settings=""):
        file = self.folder / "relay.toml"
        file.write_text(settings)
        return self.start_public("--relay", "--config", file)

    def test_a_second_relay_takes_over_from_a_frozen_one(self):
        first = self.start_relay()
        ann, bob = (self.start_on(n, "--peer", first.address) for n in (1, 2))
        eventually(lambda: expect(transport_to(ann, bob.id), "relay"))
        second = self.start_on(3, "--relay", "--listen", f"/ip4/{PUBLIC}/tcp/4002", name="second")
        for node in (ann, bob):
            node.ask(f"peer {second.address}")
            node.wait_for_line(f"through the relay .*({second.id})")
        first.process.send_signal(signal.SIGSTOP)
        self.at_the_end.callback(first.process.send_signal, signal.SIGCONT)
        ann.ask(f"send {bob.id} hello")
        eventually(lambda: self.assertIn(": hello", bob.log.read_text()), 35)

    def test_a_slow_link_is_not_taken_for_a_frozen_relay(self):
        relay = self.start_relay()
        ann, bob = (self.start_on(n, "--peer", relay.address) for n in (1, 2))
        eventually(lambda: expect(transport_to(ann, bob.id), "relay"))
        run("tc", *"qdisc add dev cable2 root tbf rate 64kbit burst 4k latency 2s".split())

        def sockets():
            return set(re.findall(r"198\.51\S+", run(*relay.inside, "ss", "-Htn", "state", "established")))

        before = sockets()
        self.assertEqual(len(before), 2)
        self.check_file(ann, bob, 150_000)
        self.assertEqual(sockets(), before)

    def test_get_gives_up_if_circuits_are_too_short_for_a_part(self):
        relay = self.start_relay("relay.circuit_bytes = 300000")
        ann = self.start_on(1, "--peer", relay.address)
        bob = self.start_on(2, "--peer", ann.wait_for_line(r"through the relay \S+ at (\S+)"))
        self.check_file(ann, bob, 10_000)
        (self.folder / "large").write_bytes(os.urandom(3_000_000))
        name = command(ann, "put", self.folder / "large").split()[0]
        with self.assertRaisesRegex(AssertionError, "keeps ending"):
            command(bob, "get", name, "-o", self.folder / "cut")
        bob.wait_for_line(r"\] (the relay \S+ ends each connection after 300000 bytes)")

    def test_each_pair_soon_has_one_circuit_after_a_restart(self):
        relay = self.start_relay()
        # A node that listens on loopback only would be found by its neighbours on the same machine.
        quiet = self.folder / "quiet.toml"
        quiet.write_text('peers.deny_addresses = ["127.0.0.0/8"]')
        count = 12
        flags = ("--peer", relay.address, "--config", quiet)
        nodes = [self.start_on(1 + n % 2, *flags, name=f"-{n}") for n in range(count)]

        def check_circuits():
            metrics = run(*relay.inside, "curl", "-s", "--noproxy", "*", f"http://{relay.api}/metrics")
            expect(re.findall(r"\ntroupe_relay_circuits (\d+)", metrics), [str(count * (count - 1) // 2)])

        for is_restarted in (False, True):
            if is_restarted:
                relay.process.kill()
                relay.process.wait()
                relay = self.start_relay()
            for node in nodes:
                node.wait_until(f"peers {count + 1}")
            eventually(check_circuits, 25)


class Go(Homes):
    def start_go(self, number, role, *words):
        host = PUBLIC if number == 3 else address(number)
        words = [*self.machines[number], "env", f"PEER_HOST={host}", f"PEER_RELAY={role}", sys.argv[3], *words]
        peer = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.at_the_end.enter_context(peer)
        return peer, json.loads(peer.stdout.readline())

    def test_as_the_relay(self):
        relay = self.start_go(3, "serve")[1]["addrs"][0]
        ann = self.start_on(1, "--peer", relay)
        bob = self.start_on(2, "--peer", ann.wait_for_line(r"through the relay \S+ at (\S+)"))
        self.check_file(ann, bob, 5_000_000)
        expect(transport_to(ann, bob.id), "relay")

    def test_as_the_dialler(self):
        ann = self.start_on(1, "--peer", self.start_public("--relay").address)
        peer, ready = self.start_go(2, "dial")
        place = ann.wait_for_line(r"through the relay \S+ at (\S+)")
        print(json.dumps({"cmd": "ping", "addr": place, "count": 100}), file=peer.stdin)
        expect(len(json.loads(peer.stdout.readline())["ms"]), 100)
        expect(transport_to(ann, ready["peer"]), "relay")

    def test_as_the_listener(self):
        peer, ready = self.start_go(2, self.start_public("--relay").address, "StrictSign")
        print(json.dumps({"cmd": "subscribe", "topic": "t"}), file=peer.stdin)
        peer.stdout.readline()
        ann = self.start_on(1, "--peer", ready["addrs"][0])
        ann.wait_until("topic t")
        ann.ask("publish t hello")

        def check_received():
            print(json.dumps({"cmd": "received", "topic": "t"}), file=peer.stdin)
            expect(json.loads(peer.stdout.readline())["count"], 1)

        eventually(check_received)
        expect(transport_to(ann, ready["peer"]), "relay")


class Paths(Machines):
    def test_a_node_leaves_quic_if_each_of_its_connections_is_cut(self):
        holder = self.start_on(2, "--listen", f"/ip4/{address(2)}{QUIC}", *ANYWHERE)
        reader = self.start_on(1, "--peer", holder.address)
        reader.wait_until("peers 2")
        Path("/proc/sys/net/netfilter/nf_conntrack_acct").write_text("1")
        firewall("passing meta l4proto udp ct bytes > 100000 drop")
        self.check_file(holder, reader, 3_000_000)
        expect(transport_to(reader, holder.id), "tcp")

    def test_a_restarted_subscriber_gets_all_that_is_sent_although_its_old_connection_hangs(self):
        nodes = {number: self.start_on(number, "--listen", f"/ip4/{address(number)}{TCP}") for number in (1, 2)}
        # The link that the smaller id has dialled is the preferred one.
        (_, writer), (place, reader) = sorted(nodes.items(), key=lambda each: each[1].id)
        reader.ask("subscribe old", "subscribe t")
        writer.ask(f"peer {reader.address}")
        writer.wait_until("topic t")
        firewall(*(f"passing ip {end}addr {address(place)} tcp {end}port 4001 drop" for end in "sd"))
        reader.process.kill()
        reader.process.wait()
        reader = self.start_on(place)
        reader.ask("subscribe t", f"peer {writer.address}")
        time.sleep(0.5)
        sent = [n for n in range(30) if "sent" in writer.ask(f"publish t m{n}").splitlines()]
        self.assertGreater(len(sent), 10)
        eventually(lambda: expect(sorted(map(int, re.findall(r": m(\d+)", reader.log.read_text()))), sent), 15)
        self.assertIn("nobody else has subscribed", writer.ask("publish old hello"))

    def test_denied_addresses_are_neither_dialled_nor_accepted(self):
        settings = self.folder / "deny.toml"
        settings.write_text('peers.deny_addresses = ["10.7.2.0/24"]\n')
        picky = self.start_on(1, *ANYWHERE, "--config", settings)
        denied, other = (self.start_on(n, *ANYWHERE, "--peer", picky.address) for n in (2, 3))
        picky.wait_for_line(r"(refused a connection from 10\.7\.2\.2: .*deny_addresses)")
        self.assertIn("does not dial that address", picky.ask(f"peer {denied.address}"))
        eventually(lambda: expect(transport_to(picky, other.id), "tcp"))
        expect(transport_to(picky, denied.id), None)


class Probes(Machines):
    """A node that is told to dial a connected peer gives that peer 4 s for a sign of life."""

    def setUp(self):
        super().setUp()
        # The kernels must not take the sudden delay for a loss, neither of segments nor of ARP packets.
        run(*self.machines[1], *"ip route change default via 10.7.1.1 rto_min 20s".split())
        for inside, device in (([], "cable2"), (self.machines[2], "eth0")):
            run(*inside, "tee", f"/proc/sys/net/ipv4/neigh/{device}/ucast_solicit", typed="100")
        run(*self.machines[1], *"ip link set eth0 gso_max_segs 1".split())  # the firewall sees single segments
        self.sender = self.start_on(1, "--listen", f"/ip4/{address(1)}{TCP}")
        self.receiver = self.start_on(2, "--listen", f"/ip4/{address(2)}{TCP}", "--peer", self.sender.address)
        self.sender.wait_until("peers 2")
        self.send("first")
        self.receiver.wait_for_line(": (first)")
        time.sleep(2)  # until the nodes have nothing more to tell each other
        self.limit_rate("16kbit")

    def limit_rate(self, rate):
        run("tc", *f"qdisc replace dev cable2 root tbf rate {rate} burst 2k limit 300k".split())

    def send(self, text):
        self.sender.ask(f"send {self.receiver.id} {text}")

    def check_probe(self, prober, other):
        self.send("x" * 30_000)
        time.sleep(0.5)
        prober.ask(f"peer {other.address}")
        time.sleep(6)
        self.limit_rate("10mbit")
        metrics = run(*prober.inside, "curl", "-s", "--noproxy", "*", f"http://{prober.api}/metrics")
        self.assertEqual(re.findall(r'connections_ended_total{reason="keepalive_timeout"} (\d+)', metrics), ["0"])
        self.receiver.wait_for_line(": (xxx)")

    def test_a_part_of_a_record_is_a_sign_of_life(self):
        self.check_probe(self.receiver, self.sender)

    def test_segments_behind_a_lost_one_are_a_sign_of_life(self):
        firewall("passing iifname cable1 meta length > 1400 quota until 2000 bytes counter drop")
        self.check_probe(self.receiver, self.sender)
        self.assertIn("counter packets 1 ", run("nft", "list", "ruleset"))

    def test_a_ping_may_wait_behind_data(self):
        self.receiver.process.send_signal(signal.SIGSTOP)  # or its own messages would answer the probe
        threading.Timer(6, self.receiver.process.send_signal, [signal.SIGCONT]).start()
        self.check_probe(self.sender, self.receiver)

    def test_a_frozen_peer_is_noticed_although_its_host_keeps_acknowledging(self):
        self.receiver.process.send_signal(signal.SIGSTOP)
        self.at_the_end.callback(self.receiver.process.send_signal, signal.SIGCONT)
        time.sleep(0.5)
        self.sender.ask(f"peer {self.receiver.address}")

        def send_until_it_is_gone():
            self.send("x" * 400)
            time.sleep(0.3)
            expect(transport_to(self.sender, self.receiver.id), None)

        eventually(send_until_it_is_gone, 45)


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    if sys.argv[2] == "Go" and not Path(sys.argv[3]).exists():
        sys.exit("there is no Go peer" if os.environ.get("CI") == "true" else SKIPPED)
    if "--in-namespace" not in sys.argv:
        sys.exit(run_again_in_namespace())
    unittest.main(argv=[sys.argv[0], sys.argv[2]])
