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
        command(self.author, "publish", "--back=3", "home", "--copies", "0")
        expect(content(self.author, link + "/index.html"), b"version 3")
        self.assertIn("no such version", refusal(self.author, "publish", "--back=1", "home"))
        self.assertIn("publish it again", refusal(self.author, "feed", "put", "home", all_of[0]["address"]))

    def test_a_version_stays_if_anybody_else_wants_it(self):
        put_before = output(self.author, "put", *OVERLAY, self.site(1, 1_000))
        self.alone(1)
        pinned = self.alone(2)["address"]
        command(self.author, "pin", pinned)
        promoted = self.alone(3)["address"]
        command(self.author, "feed", "put", "stable", promoted, "--copies", "0")
        self.alone(4, "--pin")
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
        addresses = {self.publish(author, version)["address"] for version in range(2)}
        self.assertIn("no room", refusal(author, "publish", self.site(2, 3 * MIB), "home"))
        self.assertLess(addresses, kept(author))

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
