# SPDX-License-Identifier: BSD-3-Clause
"""Feeds with real nodes and the command line: feeds_test.py TROUPE [TEST...]"""

from __future__ import annotations

import http.client
import itertools
import json
import select
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from storage_nodes import (
    fetch,
    BLOCKS,
    OVERLAY,
    PATIENCE_S,
    Node,
    WithNodes,
    command,
    content,
    eventually,
    expect,
    kill,
    main,
    metric,
    noise,
    output,
    refusal,
    report,
)

# The first test of RFC 8032, as a libp2p PrivateKey.
RFC_KEY = (
    "08011240"
    "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"
    "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"
)
NEWS_ID = "52afe901cb18ba345f9f275e69944102ec53db91c67f801804fa3847a1c2b1cc"
FIRST_UPDATE = "5ae76f1aa5333948834bb19a5e5a5cee811678fc3d7c573b1a5750be3e5d6776"
CONTENT_MAX = 3_960


def publish(owner: Node, text: str) -> int:
    return owner.json("/api/v1/feeds?topic=news", text.encode())["number"]


def expect_update(follower: subprocess.Popen[bytes], number: int) -> None:
    assert select.select([follower.stdout], [], [], PATIENCE_S)[0], f"update {number} has not come"
    told = json.loads(follower.stdout.readline())
    expect((told["number"], told.get("content")), (number, f"text {number}"))


class Feeds(WithNodes):
    def owner(self, *flags: str, name: str = "owner", peers: tuple[Node, ...] = ()) -> Node:
        key = self.folder("keys", {"identity.key": bytes.fromhex(RFC_KEY)}) / "identity.key"
        key.chmod(0o600)
        return self.node(name, *flags, peers=peers, settings=[f"TROUPE_NODE_KEY={key}"])

    def test_key_and_topic_decide_the_addresses(self) -> None:
        owner = self.owner()
        self.assertNotIn("is no file", refusal(owner, "get", FIRST_UPDATE))
        expect(report(owner, "feed", "put", "news", "first", code=3), {"id": NEWS_ID, "number": 1})
        self.assertIn("is no file", refusal(owner, "get", FIRST_UPDATE))
        expect(output(owner, "feed", "put", "news", "--copies", "0", typed=b"second"), f"{NEWS_ID} 2")
        expect(report(owner, "feed", "put", "sport", "other", code=3)["number"], 1)
        self.assertIn(f"{NEWS_ID} 2 second\n", command(owner, "feed", "ls").stdout.decode())
        expect({feed["content"] for feed in report(owner, "feed", "ls")["feeds"]}, {"second", "other"})
        command(owner, "gc", "--all")
        told = report(owner, "feed", "get", NEWS_ID)
        expect(told, {"id": NEWS_ID, "number": 2, "owner": owner.id, "content": "second"})
        expect(output(owner, "feed", "get", NEWS_ID, "--number", "1"), "first")
        refusal(owner, "feed", "get", NEWS_ID, "--number", "3")

    def test_an_update_has_up_to_3960_bytes_of_any_kind(self) -> None:
        owner = self.owner()
        self.assertRegex(refusal(owner, "feed", "put", "news", "x" * (CONTENT_MAX + 1)), "3,?960")
        expect(output(owner, "feed", "put", "news", "--copies", "0", typed=noise(CONTENT_MAX)), f"{NEWS_ID} 1")
        expect(command(owner, "feed", "get", NEWS_ID).stdout, noise(CONTENT_MAX))

    def test_an_update_that_lacks_copies_keeps_its_number(self) -> None:
        owner = self.owner()
        expect(report(owner, "feed", "put", "news", "alone", "--copies", "1", code=3)["number"], 1)
        expect(publish(owner, "next"), 2)

    def test_an_owner_without_a_record_goes_on_after_a_light_one(self) -> None:
        full = self.node("full")
        light = self.owner("--light", peers=(full,))
        for number in (1, 2, 3):
            expect(output(light, "feed", "put", "news", f"text {number}"), f"{NEWS_ID} {number}")
        kill(light.process)
        expect(output(full, "feed", "get", NEWS_ID), "text 3")
        expect(publish(self.owner(name="moved", peers=(full,)), "text 4"), 4)

    def test_a_light_follower_outlives_its_full_node(self) -> None:
        owner = self.owner()
        full = self.node("full", peers=[owner])
        # It knows only one node, so the kill hits the one that serves it.
        light = self.node("light", "--light", peers=[full])
        follower = self.start(light.api, "feed", "follow", NEWS_ID, "--from", "1", "--count", "100", "--json")
        eventually(lambda: expect(metric(light, "chunks_feed_followers"), 1))
        delays = []
        for number in (1, 2, 3):
            publish(owner, f"text {number}")
            began = time.monotonic()
            expect_update(follower, number)
            delays.append(time.monotonic() - began)
        self.assertLess(sorted(delays)[1], 3)  # a busy machine may delay one of them
        for number in range(4, 51):
            publish(owner, f"text {number}")
        expect_update(follower, 4)
        expect(light.json("/api/v1/overlay")["connected"], 1)
        kill(full.process)
        for number in range(51, 101):
            publish(owner, f"text {number}")
        light.ask(f"peer {owner.address}")
        for number in range(5, 101):
            expect_update(follower, number)
        expect((follower.wait(PATIENCE_S), follower.stdout.read()), (0, b""))
        eventually(lambda: expect(metric(light, "chunks_feed_followers"), 0))

    def test_updates_are_pushed_through_a_node_between(self) -> None:
        owner = self.owner()
        light = self.node("light", "--light", peers=[self.node("full", peers=[owner])])
        follower = self.start(light.api, "feed", "follow", NEWS_ID, "--from", "1", "--json")
        eventually(lambda: expect(metric(light, "chunks_feed_followers"), 1))
        delays = []
        for number in range(1, 12):
            time.sleep(0.05)  # The follower has asked in vain by now, so its next poll is a second away.
            publish(owner, f"text {number}")
            began = time.monotonic()
            expect_update(follower, number)
            delays.append(time.monotonic() - began)
        self.assertLess(sorted(delays)[5], 0.5)

    def test_a_killed_owner_never_reuses_a_number(self) -> None:
        texts, answered = map(str, itertools.count()), []

        def publish_until_killed(owner: Node) -> None:
            with suppress(OSError, http.client.HTTPException):
                for text in texts:
                    answered.append((publish(owner, text), text))

        def stored(node: Node, number: int) -> str:
            return node.json(f"/api/v1/feeds/{NEWS_ID}?number={number}")["content"]

        owner = self.owner()
        for _ in range(5):
            witness = self.node("witness", peers=[owner])
            with ThreadPoolExecutor() as pool:
                goal = len(answered) + 5
                writers = [pool.submit(publish_until_killed, owner) for _ in range(3)]
                try:
                    eventually(lambda goal=goal: self.assertGreater(len(answered), goal))
                finally:
                    kill(owner.process)
            for writer in writers:
                writer.result()
            witness.stop()  # so only its own disk can tell the owner what it has sent
            owner = self.owner()
            answered.append((publish(owner, "restarted"), "restarted"))
        expect(len(dict(answered)), len(answered))
        expect([(number, stored(owner, number)) for number, _ in answered], answered)
        witness = self.node("witness", peers=[owner])
        for number in range(1, max(answered)[0] + 1):
            expect(stored(witness, number), stored(owner, number))

    def test_an_owner_that_starts_from_a_backup_goes_on_with_the_right_number(self) -> None:
        full = self.node("full")
        for name, number in (("light", 1), ("light", 2), ("backup", 3)):
            owner = self.node(name, "--light", peers=[full])
            expect(report(owner, "feed", "put", "news", name)["number"], number)
            owner.stop()
            if number == 1:
                shutil.copytree(self.work / name, self.work / "backup")

    def test_an_update_from_a_backup_without_peers_is_published_again_after_a_restart(self) -> None:
        full = self.node("full")
        for text in ("first", "second"):
            owner = self.owner(peers=(full,))
            command(owner, "feed", "put", "news", text)
            owner.stop()
            if text == "first":
                shutil.copytree(self.work / "owner", self.work / "backup")
        full.stop()
        owner = self.owner(name="backup")
        expect(report(owner, "feed", "put", "news", "third", "--copies", "0")["number"], 2)
        owner.stop()
        full = self.node("full", peers=[self.owner(name="backup")])
        eventually(lambda: expect(report(full, "feed", "get", NEWS_ID)["content"], "third"))

    def test_a_feed_stands_for_the_address_in_its_latest_update(self) -> None:
        owner, feed = self.owner(), f"feed:{NEWS_ID}"
        reader = self.node("reader", "--light", peers=[owner])
        for version, store in (("first", BLOCKS), ("second", OVERLAY)):
            source = self.folder(version, {"docs/read me": version.encode()})
            printed = command(owner, "put", source, *store).stdout
            told = command(owner, "feed", "put", "news", "--copies", "0", typed=printed)  # with its newline
            self.assertIn(b"only this node is known to have", told.stderr)
            # A node remembers for a second that it has not found an update.
            eventually(lambda text=version: expect(content(reader, f"{feed}/docs/read me"), text.encode()))
            self.assertIn("read me", output(reader, "ls", f"{feed}/docs"))
            self.expect_folder(reader, feed, source)
            command(reader, "pin", feed)
            expect(report(reader, "stat", feed), report(reader, "stat", printed.decode().strip()))
            for name in ("check", "rm"):
                command(reader, name, feed)
        publish(owner, "just words")
        self.assertIn("address", refusal(owner, "get", f"{feed}/docs"))


class Pins(WithNodes):
    def publish_site(self, text: str) -> str:
        self.feed = output(self.owner, "publish", self.folder(text, {"index.html": noise(20_000, text)}), "site")
        return output(self.owner, "feed", "get", self.feed)

    def pinned(self, node: Node) -> set[str]:
        return {file["address"] for file in report(node, "ls")["overlay"]["files"] if file["pinned"]}

    def test_a_pinned_feed_keeps_its_updates_and_moves_on_with_them(self) -> None:
        self.owner = self.node("owner")
        friend = self.node("friend", peers=[self.owner])
        keeper = self.node("keeper", "--light", peers=[self.owner])
        sites = [self.publish_site(text) for text in ("first", "second")]
        expect(output(keeper, "pin", self.feed), f"pinned {sites[1]}")
        sites.append(self.publish_site("third"))
        eventually(lambda: expect(self.pinned(keeper), {sites[2]}))
        command(keeper, "pin", sites[2])
        keeper.stop()
        sites += [self.publish_site(text) for text in ("fourth", "fifth")]
        keeper = self.node("keeper", "--light", peers=[self.owner])
        state = {"id": self.feed.removeprefix("feed:"), "number": 5, "address": sites[4], "complete": True}
        eventually(lambda: expect(report(keeper, "ls")["feeds"], [state]))
        eventually(lambda: expect(self.pinned(keeper), {sites[2], sites[4]}))
        expect((report(keeper, "pin", self.feed)["all_updates"], output(keeper, "feed", "ls")), (True, ""))

        for node in (self.owner, friend, keeper):
            node.stop()
        keeper = self.node("keeper", "--light")
        command(keeper, "gc", "--all")
        expect([output(keeper, "feed", "get", self.feed, "--number", str(n)) for n in range(1, 6)], sites)
        self.expect_folder(keeper, self.feed, self.work / "fifth")
        self.assertIn(f"{self.feed}  [pinned, update 5]", output(keeper, "ls"))
        self.assertIn("needs this file", refusal(keeper, "rm", sites[4]))
        expect(fetch(keeper.api, "DELETE", f"/api/v1/chunks/{sites[4]}")[0].status, 409)
        self.expect_folder(keeper, self.feed, self.work / "fifth")
        for address in (self.feed, sites[2]):
            command(keeper, "unpin", address)
        command(keeper, "gc", "--all")
        expect((report(keeper, "ls")["feeds"], keeper.json("/api/v1/chunks")["chunks"]), ([], 0))

    def test_a_damaged_update_is_named_and_repaired_and_no_earlier_one_passes_for_it(self) -> None:
        owner = self.node("owner")
        keeper = self.node("keeper", "--light", peers=[owner])
        feed = [report(owner, "feed", "put", "news", text, "--copies", "0")["id"] for text in ("old", "the needle")][0]
        command(keeper, "pin", f"feed:{feed}")
        for node in (owner, keeper):
            node.stop()
        shutil.copytree(self.work / "owner", self.work / "damaged")
        for log in [*self.work.glob("keeper/chunks/log/*.seg"), *self.work.glob("damaged/chunks/log/*.seg")]:
            log.write_bytes(log.read_bytes().replace(b"needle", b"needld"))
        owner = self.node("damaged")
        expect(output(owner, "feed", "ls"), f"{feed} 2 (damaged on the disk)")
        keeper = self.node("keeper", "--light")
        self.assertIn("update 2 of the feed is damaged", refusal(keeper, "feed", "get", feed))
        expect(report(keeper, "check", code=1)["overlay"]["incomplete"], [feed])
        for node in (owner, keeper):
            node.stop()
        keeper = self.node("keeper", "--light", peers=[self.node("owner")])
        eventually(lambda: command(keeper, "check"))
        expect(output(keeper, "feed", "get", feed), "the needle")

    def test_a_feed_of_texts_can_be_pinned_and_an_unknown_one_cannot(self) -> None:
        owner = self.node("owner")
        keeper = self.node("keeper", peers=[owner])
        self.assertIn("no update", refusal(keeper, "pin", f"feed:{NEWS_ID}"))
        feed = "feed:" + report(owner, "feed", "put", "news", "just words")["id"]
        for node in (owner, keeper):
            expect((output(node, "pin", feed), output(node, "unpin", feed)), (f"pinned {feed}", f"unpinned {feed}"))
        expect(report(owner, "feed", "put", "news", "more words")["number"], 2)


if __name__ == "__main__":
    main()
