# SPDX-License-Identifier: BSD-3-Clause
"""Old versions and removed files give way, on real nodes: versions_test.py TROUPE [TEST...]"""

from __future__ import annotations

import os
import shutil

from storage_nodes import (
    MIB,
    OVERLAY,
    WithNodes,
    command,
    content,
    eventually,
    expect,
    main,
    noise,
    output,
    refusal,
    report,
)

VERSIONS = int(os.environ.get("VERSIONS", "12"))


class WithSite(WithNodes):
    def site(self, version, size):
        shutil.rmtree(self.work / "site", ignore_errors=True)
        return self.folder("site", {"index.html": b"version %d" % version, "app.js": noise(size, version)})

    def publish(self, node, version, *flags, size=1_000, topic="home"):
        return report(node, "publish", self.site(version, size), topic, *flags)

    def small(self, name, *flags, peers=(), quota=4):
        return self.node(name, *flags, peers=peers, settings=[f"TROUPE_CHUNKS_QUOTA_MB={quota}"])


def kept(node):
    return {file["address"] for file in report(node, "ls")["overlay"]["files"]}


class Versions(WithSite):
    def setUp(self):
        super().setUp()
        self.author = self.node("author")

    def alone(self, version, *flags, topic="home"):
        return self.publish(self.author, version, "--copies", "0", *flags, topic=topic)

    def test_the_last_three_stay_and_the_link_goes_back_to_them(self):
        all_of = [self.alone(version) for version in range(1, 6)]
        link = all_of[0]["link"]
        expect(kept(self.author), {one["address"] for one in all_of[2:]})
        expect([one["number"] for one in report(self.author, "publish", "--versions", "home")["versions"]], [5, 4, 3])
        command(self.author, "publish", "--back", "home", "--copies", "0")
        expect(content(self.author, link + "/index.html"), b"version 4")
        for flag, version in (("--back", 3), ("--back=5", 5), ("--back=4", 4)):
            command(self.author, "publish", flag, "home", "--copies", "0")
            expect(content(self.author, link + "/index.html"), b"version %d" % version)
        self.assertIn("no such version", refusal(self.author, "publish", "--back=1", "home"))
        self.assertIn("publish it again", refusal(self.author, "feed", "put", "home", all_of[0]["address"]))

    def test_a_topic_remembers_how_many_versions_it_keeps(self):
        self.alone(0, "--keep", "4")
        self.author.stop()
        self.author = self.node("author")
        latest = [self.alone(version)["address"] for version in range(1, 7)]
        expect(kept(self.author), set(latest[-4:]))

    def test_an_empty_version_does_not_replace_a_site(self):
        link = self.alone(1)["link"]
        for source in ("-", self.folder("failed", {"assets/": None, "index.html": b""})):
            self.assertIn("is empty", refusal(self.author, "publish", source, "home", "--copies", "0"))
        expect(content(self.author, link + "/index.html"), b"version 1")

    def test_a_site_goes_with_all_its_versions_but_those_of_another_site(self):
        self.alone(1, topic="staging")
        staging, live = (self.alone(2, topic=topic) for topic in ("staging", "live"))
        command(self.author, "rm", staging["link"])
        expect(kept(self.author), {live["address"]})
        command(self.author, "rm", live["link"])
        expect(kept(self.author), set())
        pinned = self.alone(3)
        command(self.author, "pin", pinned["address"])
        for _ in range(2):
            self.assertIn(b"still leads to", command(self.author, "rm", pinned["link"]).stderr)
        expect(kept(self.author), {pinned["address"]})

    def test_a_pinned_site_can_be_removed_without_its_copies(self):
        link = self.alone(1, "--pin")["link"]
        command(self.author, "rm", "--keep-copies", link)
        expect(kept(self.author), set())

    def test_a_version_stays_if_anybody_else_wants_it(self):
        put_before = output(self.author, "put", *OVERLAY, self.site(1, 1_000))
        self.alone(1)
        pinned = self.alone(2)["address"]
        command(self.author, "pin", pinned)
        promoted = self.alone(3)["address"]
        command(self.author, "feed", "put", "stable", promoted, "--copies", "0")
        unpinned = self.alone(4, "--pin")["address"]
        for change in ("pin", "unpin"):
            command(self.author, change, unpinned)
        self.author.stop()
        self.author = self.node("author")
        latest = self.alone(5, "--keep", "1")["address"]
        expect(kept(self.author), {put_before, pinned, promoted, latest})


class SmallNetwork(WithSite):
    def test_versions_replace_each_other_while_nodes_restart(self):
        author = self.small("author", quota=8)
        keeper, other = (self.small(name, peers=[author], quota=8) for name in ("keeper", "other"))
        address = output(other, "put", "--overlay", typed=noise(MIB, "other"))
        for version in range(1, VERSIONS + 1):
            link = self.publish(author, version, size=MIB)["link"]
            if version == 1:
                command(keeper, "pin", link)
            expect(content(other, link + "/app.js"), noise(MIB, version))
            if version % 5 == 0:
                keeper.stop()
                keeper = self.small("keeper", peers=[author], quota=8)
        other.stop()
        author.stop()
        expect(content(keeper, address), noise(MIB, "other"))

    def test_old_versions_give_way_if_three_do_not_fit(self):
        storer = self.small("storer")
        for name, flags in (("full", ()), ("light", ("--light",))):
            author = self.node(name, *flags, peers=[storer])
            for version in range(4):
                told = self.publish(author, version + len(name) * 10, size=3 * MIB // 2)
            expect(content(storer, told["link"] + "/index.html"), b"version %d" % (version + len(name) * 10))
            expect(len(kept(author)), 3)
            command(author, "publish", "--back", "home")
            command(author, "check", told["link"])
            self.assertIn("takes the site away", refusal(author, "rm", report(author, "stat", told["link"])["address"]))
            command(author, "rm", told["link"])
            for address in kept(author):
                command(author, "rm", address)
            eventually(lambda: (command(storer, "gc"), self.assertLess(storer.json("/api/v1/chunks")["used"], 10_000)))
            author.stop()

    def test_a_version_that_never_fits_costs_no_older_one(self):
        author = self.node("author", "--light", peers=[self.small("storer")])
        first = self.publish(author, 0)
        addresses = {first["address"], self.publish(author, 1)["address"]}
        self.assertIn("no room", refusal(author, "publish", self.site(2, 3 * MIB), "home"))
        expect(kept(author), addresses)
        self.assertIn("have given way", refusal(author, "rm", "--keep-copies", first["address"]))
        command(author, "put", "--overlay", typed=noise(MIB, "other"))

    def test_old_versions_only_give_way_here_if_that_helps(self):
        author = self.small("author")
        addresses = [self.publish(author, version, "--copies", "0", size=MIB)["address"] for version in range(3)]
        self.assertIn("used up", refusal(author, "publish", self.site(3, 7 * MIB // 2), "home"))
        expect(kept(author), set(addresses))
        latest = self.publish(author, 4, "--copies", "0", size=3 * MIB // 2)["address"]
        self.assertLessEqual({addresses[2], latest}, kept(author))
        self.assertNotIn(addresses[0], kept(author))

    def test_a_file_from_a_backup_gets_new_copies(self):
        storer = self.small("storer")
        owner, data = self.node("owner", peers=[storer]), noise(100_000)
        address = output(owner, "put", "--overlay", typed=data)
        owner.stop()
        shutil.copytree(self.work / "owner", self.work / "backup")
        owner = self.node("owner", peers=[storer])
        command(owner, "rm", address)
        eventually(lambda: (command(storer, "gc"), self.assertLess(storer.json("/api/v1/chunks")["used"], 10_000)))
        owner.stop()
        self.node("backup", peers=[storer])
        eventually(lambda: (command(storer, "gc"), self.assertLess(100_000, storer.json("/api/v1/chunks")["used"])))

    def test_a_removed_file_stays_for_a_second_owner_and_with_keep_copies(self):
        storer = self.small("storer")
        first, second = (self.node(name, peers=[storer]) for name in ("first", "second"))
        files = [noise(100_000, name) for name in ("shared", "left", "removed")]
        shared, left, removed = (output(first, "put", "--overlay", typed=data) for data in files)
        command(second, "put", "--overlay", typed=files[0])
        second.stop()
        for words in ((shared,), (left, "--keep-copies"), (removed,)):
            command(first, "rm", *words)
        eventually(lambda: (command(storer, "gc"), self.assertLess(storer.json("/api/v1/chunks")["used"], 250_000)))
        first.stop()
        expect([content(storer, address) for address in (shared, left)], files[:2])


if __name__ == "__main__":
    main()
