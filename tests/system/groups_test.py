# SPDX-License-Identifier: BSD-3-Clause
"""groups_test.py TROUPE CLASS: how operators change a voting group (docs/guides/replicated-data.md)."""

import sys
import unittest

from networks_test import TROUPE, NodesCase
from programs import Node, eventually, expect, fetch

OPEN = ("--group-changes", "open")


class GroupCase(NodesCase):
    def found(self, *flags):
        first = self.start(*flags, level="info")
        members = [first, *(self.start(*flags, "--peer", first.address) for _ in range(3))]
        for node in members:
            node.wait_until("peers 4")
            node.ask(*(f"trust {other.id}" for other in members))
        return members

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


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], sys.argv[2]])
