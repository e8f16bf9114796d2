# SPDX-License-Identifier: BSD-3-Clause
"""groups_test.py TROUPE CLASS: how operators change a voting group (docs/guides/running-a-group.md)."""

import http.client
import json
import subprocess
import sys
import unittest

from networks_test import TROUPE, NodesCase
from programs import PATIENCE_S, Node, eventually, expect, fetch

OPEN = ("--group-changes", "open")


class GroupCase(NodesCase):
    def found(self, *flags):
        first = self.start(*flags, level="info")
        members = [first, *(self.start(*flags, "--peer", first.address) for _ in range(3))]
        for node in members:
            node.wait_until("peers 4")
            node.ask(*(f"trust {other.id}" for other in members))
        return members

    def start_with(self, text, *peers):
        settings = self.folder / f"{len(self.nodes)}.toml"
        settings.write_text(text)
        return self.start("--config", settings, *(word for peer in peers for word in ("--peer", peer.address)))

    def meet(self, new, members):
        def have_sessions():
            for member in members:
                peers = member.json("/api/v1/peers")["peers"]
                self.assertIn(new.id, [each["peer"] for each in peers if each["session"]])

        eventually(have_sessions)

    def restart(self, node, *flags):
        node.stop()
        return self.at_the_end.enter_context(Node(TROUPE, node.folder, *flags))


class Approval(GroupCase):
    def test_a_request_waits_for_a_second_operator_across_a_restart(self):
        ann, bob, eve, leaver = self.found()
        self.assertIn("1 more must type this command", eve.ask(f"leave {leaver.id}"))
        ann.wait_for_line(f"(To approve, type: leave {leaver.id})")
        eve = self.restart(eve, "--peer", ann.address)
        self.assertIn(f"leave {leaver.id}", eve.ask("requests"))
        self.assertNotIn("any one member", eve.log.read_text() + eve.ask("health"))
        group = ann.json("/api/v1/agreement")
        [asked] = group["requests"]
        expect((len(group["members"]), asked["missing"], asked["approved_by"][0]["peer"]), (4, 1, eve.id))
        bob.http(f"/api/v1/agreement/leave/{leaver.id}", b"")
        eventually(lambda: expect(len(ann.json("/api/v1/agreement")["members"]), 3))
        ann.wait_for_line("(has left the group)")
        self.assertIn("no open requests", ann.ask("requests"))
        expect(fetch(ann.api, "POST", f"/api/v1/agreement/leave/{leaver.id}")[0].status // 100, 4)

    def test_a_list_in_the_settings_approves(self):
        joiner = self.start()
        settings = self.folder / "list.toml"
        settings.write_text(f'agreement.approve_joins = ["{joiner.id}"]\n')
        members = self.found("--config", settings)
        joiner.ask(f"peer {members[0].address}", "wait peers 5 60", *(f"trust {each.id}" for each in members))
        members[0].ask(f"join {joiner.id}")
        joiner.wait_until("voting 5")

    def test_an_open_group_says_so_and_keeps_its_rule(self):
        node, other, _, leaver = self.found(*OPEN)
        node = self.restart(node, "--peer", other.address)
        self.assertIn("any one member can change this group", node.log.read_text())
        self.assertRegex(node.ask("health"), "healthy.*\nthe group is open")
        node.ask("wait peers 4 60", f"leave {leaver.id}")
        other.wait_until("voting 3")
        with self.assertRaisesRegex(RuntimeError, "start with --group-changes open"):
            self.restart(node, "--group-changes", "approved")

    def test_a_directory_keeps_its_opening_balance(self):
        node = self.restart(self.start("--type", "at2", "--opening-balance", "7"), "--type", "at2")
        self.assertIn("WrongOpeningBalance", node.ask("trust me", "wait voting 1", "open 8"))

    def test_a_node_with_the_other_rule_cannot_join(self):
        founder = self.start()
        other = self.start(*OPEN, "--peer", founder.address)
        for node in (founder, other):
            node.ask("wait peers 2 60", f"trust {founder.id}")
        self.assertIn("--group-changes", founder.ask(f"join {other.id}", f"join {other.id}"))
        expect(len(founder.json("/api/v1/agreement")["members"]), 1)


class Years(GroupCase):
    def new_key(self, name):
        """Returns the settings that name the key, and its id."""
        key = self.folder / f"{name}.key"
        made = subprocess.run([TROUPE, "keygen", key], capture_output=True, text=True, check=True).stdout
        return f'[node]\nkey = "{key}"\n', made[made.index("12D3KooW") :][:52]

    def events(self, node, query="", **headers):
        connection = http.client.HTTPConnection(node.api, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        connection.request("GET", "/api/v1/agreement/operations" + query, headers=headers)
        response = connection.getresponse()
        expect(response.status, 200)
        fields = {}
        while line := response.readline().decode():
            if line == "\n" and "data" in fields:
                yield fields["event"], fields.get("id"), json.loads(fields["data"])
                fields = {}
            name, _, value = line.strip().partition(": ")
            fields[name] = value

    def test_each_member_is_replaced_while_an_auditor_follows(self):
        keys = [self.new_key(f"key{number}") for number in range(5)]
        readers = f'readers = ["{keys[4][1]}"]\n'
        rules = f'[agreement]\ntype = "at2"\nopening_balance = 100\nfounders = {[key for _, key in keys[:4]]}\n'
        members = []
        for settings, _ in keys[:4]:
            members.append(self.start_with(settings + rules + readers, *members))
        auditor = self.start_with(keys[4][0] + rules, *members)
        for place, member in enumerate(members):
            self.meet(member, members[:place])
            member.ask("open 100")
        eventually(lambda: [expect(each.ask("balance").count(": 100"), 4) for each in (*members, auditor)])
        stream = self.events(auditor)
        kind, position, first = next(stream)
        expect((kind, first["value"].count(": 100")), ("subscribed", 4))

        for turn in range(4):
            old, *others = members
            new = self.start_with(others[0].ask("group") + "\n" + readers, *members, auditor)
            self.meet(new, members)
            payment = f"transfer {others[0].id} {turn + 1}"
            if turn % 2:
                old.stop()
                for member in others:
                    member.http(f"/api/v1/agreement/replace/{old.id}?with={new.id}", b"")
            else:
                old.ask(payment + " --id=rent")
                expect(next(stream)[2]["action"], "transfer")
                self.assertIn("1 more must type", old.ask(f"replace me {new.id}"))
                others[0].ask(f"replace {old.id} {new.id}")
            eventually(lambda new=new: self.assertRegex(new.ask("balance me"), r"^\d+$"))
            if not turn % 2:
                eventually(lambda old=old: self.assertIn("has been replaced", old.ask("health")))
            old.stop()
            members = [*others, new]
            expect(next(stream)[2]["action"], "inherit")
            if turn % 2:
                self.assertIn("IdsLost", new.ask(payment + " --id=rent"))
                self.assertIn("forget_ids", new.ask("health"))
                new.ask("forget_ids") if turn == 1 else new.http("/api/v1/agreement/forget_ids", b"")
            new.ask(payment + " --id=rent")
            eventually(lambda new=new: expect(new.ask("operation rent"), "delivered"))
            if turn % 2:
                expect(next(stream)[2]["action"], "transfer")

        eventually(lambda: expect([auditor.ask(f"balance {key}") for _, key in keys[:4]], ["103", "99", "99", "99"]))
        expect({each["peer"] for each in auditor.json("/api/v1/agreement")["members"]}, {each.id for each in members})
        again = self.events(auditor, "?after=start", **{"Last-Event-ID": position})
        expect([next(again)[0] for _ in range(9)], ["subscribed"] + ["operation"] * 8)
        expect(fetch(auditor.api, "GET", "/api/v1/agreement/operations?after=7")[0].status, 400)
        stranger = self.start_with(rules, *members)
        self.meet(stranger, members)
        self.assertIn("NotFollowing", stranger.ask("balance"))
        for route in ("value", "operations"):
            expect(fetch(stranger.api, "GET", f"/api/v1/agreement/{route}")[0].status, 503)
        self.assertIn("agreement.readers", stranger.ask("health"))

    def test_a_group_of_two_goes_on_after_it_has_lost_a_member(self):
        keys = [self.new_key(f"key{number}") for number in range(2)]
        rules = f'[agreement]\ntype = "at2"\nopening_balance = 100\nfounders = {[key for _, key in keys]}\n'
        ann = self.start_with(keys[0][0] + rules)
        bob = self.start_with(keys[1][0] + rules, ann)
        self.meet(bob, [ann])
        for member in (ann, bob):
            member.ask("open 100")
            eventually(lambda member=member: expect(ann.ask(f"balance {member.id}"), "100"))
        bob.stop()
        ann.ask(f"untrust {bob.id}")
        new = self.start_with(rules, ann)
        self.meet(new, [ann])
        self.assertIn("JoinWithoutConsent", ann.ask(f"replace {bob.id} {new.id}"))
        new = self.start_with(ann.ask("group"), ann)
        self.meet(new, [ann])
        ann.ask(f"replace {bob.id} {new.id}")
        eventually(lambda: expect(new.ask("balance me"), "100"))
        new.ask(f"transfer {ann.id} 30")
        eventually(lambda: expect(ann.ask("balance me"), "130"))
        for node in (ann, new):
            node.stop()
        subprocess.run([TROUPE, "lab", "audit", ann.folder, new.folder], check=True, capture_output=True)

    def test_ids_and_positions_survive_what_clients_do_to_them(self):
        node = self.start()
        node.ask("trust me", 'add 1 --id="first"', "wait read {1} 60")
        for name in ("first", "%22first%22"):
            expect(node.json(f"/api/v1/agreement/operation?id={name}"), {"status": "delivered"})
        _, position, _ = next(self.events(node))
        expect(next(self.events(node, f"?after={position}"))[:2], ("subscribed", position))
        later = position.replace(".1.0.", ".2.0.")  # as after a restore from a backup
        expect(fetch(node.api, "GET", f"/api/v1/agreement/operations?after={later}")[0].status, 400)

    def test_an_open_group_moves_to_approval_with_its_value(self):
        old = self.start(*OPEN)
        old.ask("trust me", "add 3", "wait read {3} 60")
        text = old.ask("group next")
        old.stop()
        key = f'[node]\nkey = "{old.folder}/identity.key"\n'
        new = self.start_with(text.replace("[node]\n", key))
        new.ask("add 4", "wait read {3, 4} 60")
        expect((new.ask("group"), new.json("/api/v1/agreement")["group_changes"]), (text, "approved"))
        joiner = self.start_with(text, new)
        new.ask("wait peers 2 60", f"join {joiner.id}")
        joiner.wait_until("read {3, 4}")
        with self.assertRaisesRegex(RuntimeError, "began with another agreement.first_value"):
            self.restart(joiner)
        with self.assertRaisesRegex(RuntimeError, "first_value is no value of the type tree"):
            self.start_with(text.replace("orswot", "tree"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], sys.argv[2]])
