# SPDX-License-Identifier: BSD-3-Clause
"""collections_test.py PROGRAMS [CLASS[.TEST]]: the example `rooms`, with more lines than a state could hold."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor

from durable_node import Case, DurableNode, eventually, expect, run
from workers import Server

LINES = 500


class Rooms(Case):
    program_name = "rooms"

    def setUp(self):
        super().setUp()
        self.node.call("room/big/Join", {"name": "ada"})

        def say(index):
            line = {"name": "ada", "text": f"line {index} ".ljust(3000, ".")}
            return self.node.call("room/big/Say", line)["number"], line

        with ThreadPoolExecutor(8) as callers:
            said = dict(callers.map(say, range(LINES)))
        self.lines = [said[number] for number in range(1, LINES + 1)]

    def check_room(self, node):
        expect(node.call("room/big/Recent", {"count": 255}), {"lines": self.lines[-255:], "last": LINES})
        self.assert_error(node.post("room/big/Say", {"name": "bob"}), 409, "join first")
        kept = [{"name": "members"}, {"name": "lines", "first": 1, "last": LINES}]
        expect(node.get("room/big")["collections"], kept)
        expect(node.request("GET", "room/big", headers={"If-Match": "*"})[0], 200)
        cut = node.call("_snapshot")
        expect((cut["consistent"], cut["left_out"]), (True, []))
        expect([each["key"] for each in cut["entries"] if each["collection"] == "members"], ["ada"])
        lines = [(each["key"], each["value"]) for each in cut["entries"] if each["collection"] == "lines"]
        expect(lines, list(enumerate(self.lines, 1)))
        expect(node.call("room/big/Say", {"name": "ada"}), {"number": LINES + 1})

    def test_entries_outlive_a_kill_and_are_in_a_backup(self):
        run(self.program, "durable", "backup", "--data", self.folder / "data", self.folder / "copy")
        report = json.loads(run(self.program, "durable", "check", "--data", self.folder / "copy", "--json"))
        expect((report["kinds"][0]["entries"], report["failures"]), (LINES + 1, []))
        self.kill_and_start()
        self.check_room(self.node)
        self.kill()
        shutil.rmtree(self.folder / "data/durable")
        shutil.copytree(self.folder / "copy", self.folder / "data/durable")
        self.check_room(self.start())

    def test_entries_move_to_postgres_and_go_with_their_actor(self):
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        self.node.stop()
        run(self.program, "durable", "copy", self.folder / "data", server.url)
        with DurableNode(self.program, self.folder / "other", "--store", server.url) as node:
            self.check_room(node)
            rows = "SELECT count(*) FROM troupe_records WHERE shard < 256 AND key >= 'e' AND key < 'h'"
            expect(int(run("psql", server.url, "-Atc", rows)), LINES + 2)
            node.command("durable", "delete", "room", "big")
            expect(node.call("room/big/Recent")["last"], 0)
            eventually(lambda: expect(int(run("psql", server.url, "-Atc", rows)), 0))

    def test_a_damaged_entry_only_fails_its_readers(self):
        self.node.stop()
        text = self.lines[-100]["text"][:20].encode()
        (table,) = (each for each in (self.folder / "data/durable").glob("*.sst") if text in each.read_bytes())
        table.write_bytes(table.read_bytes().replace(text, text.upper()))
        node = self.start()
        self.assert_error(node.post("room/big/Recent", {"count": 255}), 500, "restore a backup")
        after = 0
        while (page := node.request("GET", f"room/big/_logs/lines?after={after}"))[0] == 200:
            after = page[1]["entries"][-1]["number"]
        self.assert_error(page, 500, f"the entry {after + 1} of the log is damaged")
        self.assertGreater(after, LINES - 105)
        expect(node.call("room/big/Recent")["lines"], self.lines[-20:])
        expect(node.call("room/big/Say", {"name": "ada"}), {"number": LINES + 1})


if __name__ == "__main__":
    Case.main()
