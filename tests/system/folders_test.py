# SPDX-License-Identifier: BSD-3-Clause
"""Folders with real nodes and the command line, in both stores: folders_test.py TROUPE [TEST...]"""

from __future__ import annotations

import os
import shutil
import stat
import subprocess
from contextlib import suppress
from pathlib import Path

from storage_nodes import (
    BLOCKS,
    MIB,
    NO_SYNC,
    OVERLAY,
    PATIENCE_S,
    TROUPE,
    Node,
    WithNodes,
    command,
    content,
    eventually,
    expect,
    expect_same,
    kill,
    main,
    metric,
    noise,
    only_hash,
    output,
    refusal,
    report,
    run,
)

HELLO_ADDRESS = "4c8dfcef6d144517e7cb4f45ec313d76fc855b3330ab7a009c2926102e8b9151"
SITE = {"a/b/deep": noise(3_000), "a/beside": noise(200_000), "c/other": noise(90_000), "empty": b"", "void": None}


class InStore(WithNodes):
    """Tests the block store. A subclass with another `store` repeats the tests in the overlay."""

    store = BLOCKS

    def put(self, node: Node, source: Path) -> str:
        return output(node, "put", source, *self.store)

    def state(self, node: Node) -> dict:
        told = report(node, "ls")
        return told["overlay"] if self.store == OVERLAY else told

    def readers(self, holder: Node) -> list[Node]:
        return [
            self.node("full", peers=[holder], settings=[NO_SYNC]),
            self.node("light", "--light", peers=[holder]),
        ]


class Transfers(InStore):
    def test_the_listing_decides_the_address(self) -> None:
        node, source = self.node("node"), self.folder("hello", {"hello.txt": b"hello world"})
        address = self.put(node, source)
        entry = output(node, "put", *self.store, typed=b"hello world")
        listing = f"troupe-folder 1\nfile 11 {entry} hello.txt\n".encode()
        expect(content(node, address), listing)
        expect(output(node, "put", *self.store, typed=listing), address)
        expect(only_hash(source, *self.store), address)
        if self.store == OVERLAY:
            expect(address, HELLO_ADDRESS)

    def test_a_thousand_files_come_back_from_another_node(self) -> None:
        files = {f"part {n % 7}/{n % 3}/file {n}": noise(n % 10 * 600, n) for n in range(1_000)}
        odd = {name: name.encode() for name in (" a ", "-", "end", ".well-known", "Z", "é", "a\\b", "%41", "x" * 255)}
        source = self.folder("many", files | odd | SITE | {"no listing": b"troupe-folder 1\n", "run": b"#!/bin/sh\n"})
        for program in ("run", "empty"):
            (source / program).chmod(0o755)
        holder = self.node("holder")
        address = self.put(holder, source)
        expect(only_hash(source, *self.store), address)
        for reader in self.readers(holder):
            copy = self.expect_folder(reader, address, source)
            programs = {file.name for file in copy.rglob("*") if file.is_file() and file.stat().st_mode & 0o111}
            expect(programs, {"run", "empty"})

    def test_paths_lead_to_entries(self) -> None:
        node, source = self.node("node"), self.folder("site", SITE | {"a/50% #1?": b"odd", "pin": b"no route"})
        address = self.put(node, source)
        entries = report(node, "ls", f"{address}/a")["entries"]
        expect({one["name"]: one["kind"] for one in entries}, {"50% #1?": "file", "b": "folder", "beside": "file"})
        self.assertIn("beside", output(node, "ls", f"{address}/a/"))
        for path in ("a/b/deep", "a/50% #1?", "pin", "empty"):
            expect(content(node, f"{address}/{path}"), (source / path).read_bytes())
        for path in ("a", "void"):
            self.expect_folder(node, f"{address}/{path}", source / path)
        self.assertIn("absent", refusal(node, "get", f"{address}/a/absent"))
        self.assertIn("beside", refusal(node, "get", f"{address}/a/beside/below"))

    def test_a_change_stores_only_the_file_and_the_listings_above_it(self) -> None:
        node, source = self.node("node"), self.folder("site", SITE)
        first = self.put(node, source)
        before = self.state(node)["used"]
        (source / "a/b/deep").write_bytes(noise(3_000, "changed"))
        second = self.put(node, source)
        alone = self.node("alone")
        for path in ("", "/a", "/a/b", "/a/b/deep"):
            output(alone, "put", *self.store, typed=content(node, second + path))
        expect(self.state(node)["used"] - before, self.state(alone)["used"])
        expect(content(node, f"{first}/a/b/deep"), SITE["a/b/deep"])
        self.expect_folder(node, second, source)

    def test_a_range_moves_little_of_a_large_entry(self) -> None:
        video, holder = noise(100_000_000), self.node("holder")
        address = self.put(holder, self.folder("films", {"new/video": video}))
        first = 50 * MIB - 2_500  # in two parts, and two batches of chunks
        for reader in self.readers(holder):
            got = content(reader, f"{address}/new/video", "--offset", str(first), "--length", "5000")
            expect(got, video[first : first + 5_000])
            self.assertLess(metric(reader, "received_bytes_total"), 3 * MIB)

    def test_a_light_node_puts_a_folder(self) -> None:
        full, source = self.node("full"), self.folder("site", SITE)
        light = self.node("light", "--light", peers=[full])
        address = self.put(light, source)
        expect(address, only_hash(source, *self.store))
        if self.store == OVERLAY:
            kill(light.process)
        self.expect_folder(full, address, source)

    def test_put_names_all_that_it_cannot_store_before_it_sends(self) -> None:
        bad = {"z/secret": b"1", "z/locked": None, "z/two\nlines": b"2", os.fsdecode(b"z/latin\xe9"): b"3"}
        source = self.folder("site", SITE | bad)
        (source / "z/shortcut").symlink_to("..")
        (source / "z/dangling").symlink_to("nowhere")
        os.mkfifo(source / "z/queue")
        names = ["secret", "locked", "two", "latin", "shortcut", "dangling", "queue"]
        with suppress(PermissionError):
            os.mknod(source / "z/null", stat.S_IFCHR | 0o600, os.stat(os.devnull).st_rdev)
            names.append("null")
        for name in ("secret", "locked"):
            (source / "z" / name).chmod(0)
        as_user = ["setpriv", "--inh-caps=-all", "--bounding-set=-all"] if os.geteuid() == 0 else []  # root reads all
        relay = self.relay(self.node("node").api)
        for flags in (["--api", relay.address], ["--only-hash"]):
            line = [*as_user, TROUPE, "put", "--follow-links", source, *self.store, *flags]
            done = subprocess.run(line, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            expect((done.returncode, done.stdout, relay.passed), (1, "", 0))
            for name in names:
                self.assertIn(f"z/{name}", done.stderr)


class Resuming(InStore):
    def setUp(self) -> None:
        """Kills a `get` that has written the folder a, and the greater part of b/large."""
        super().setUp()
        files = {"a/one": noise(5_000), "a/two": noise(70_000), "b/large": noise(4 * MIB), "c/last": b"3", "d": b"4"}
        self.holder, self.source = self.node("holder"), self.folder("source", files)
        self.outside, self.target = self.folder("outside", {"kept": b"kept"}), self.work / "target"
        address = self.put(self.holder, self.source)
        self.get = ("get", address, "-o", self.target)
        process = self.start(self.relay(self.holder.api, 3 * MIB).address, *self.get)
        eventually(lambda: self.assertGreater(sum(file.stat().st_size for file in self.target.glob("b/*")), 2 * MIB))
        kill(process)
        self.assertTrue((self.target / f".troupe-{address}.part").exists())

    def test_only_the_rest_is_sent(self) -> None:
        relay = self.relay(self.holder.api)
        run(TROUPE, *self.get, "--api", relay.address)
        expect_same(self.source, self.target)
        self.assertLess(relay.passed, 2.1 * MIB)

    def test_files_that_were_changed_meanwhile_come_again(self) -> None:
        for name in ("a/two", "b/large"):
            with (self.target / name).open("r+b") as file:
                file.write(b"changed")
        command(self.holder, *self.get)
        expect_same(self.source, self.target)

    def test_planted_links_are_replaced(self) -> None:
        interrupted = self.target.rename(self.work / "interrupted")
        for name, goal in {"a": "", "c": "", "a/one": "kept", "b/large": "kept", "d": "new"}.items():
            with self.subTest(name):
                shutil.rmtree(self.target, ignore_errors=True)
                link = shutil.copytree(interrupted, self.target) / name
                run("rm", "-rf", link)
                link.symlink_to(self.outside / goal)
                command(self.holder, *self.get)
                expect_same(self.source, self.target)
                expect({file.name: file.read_bytes() for file in self.outside.iterdir()}, {"kept": b"kept"})

    def test_nothing_is_appended_to_a_hard_link(self) -> None:
        (self.target / "b/large").unlink()
        os.link(self.outside / "kept", self.target / "b/large")
        command(self.holder, *self.get)
        expect_same(self.source, self.target)
        expect((self.outside / "kept").read_bytes(), b"kept")

    def test_a_target_with_other_files_is_refused(self) -> None:
        other = self.put(self.holder, self.folder("other", {"kept": b"replaced"}))
        for target in (self.target, self.outside):
            self.assertIn("empty", refusal(self.holder, "get", other, "-o", target))
        expect((self.outside / "kept").read_bytes(), b"kept")


class Listings(InStore):
    """Listings that `put DIR` never makes. They are put as plain files, and read through another node."""

    def setUp(self) -> None:
        super().setUp()
        self.holder = self.node("holder")
        self.full, self.light = self.readers(self.holder)
        self.around = self.folder("around", {})
        self.file = self.entry("file", "content")

    def entry(self, kind: str, text: str) -> str:
        """Stores the text, and returns its line without a name."""
        route, field = ("chunks", "address") if self.store == OVERLAY else ("blocks", "cid")
        return f"{kind} {len(text)} {self.holder.json(f'/api/v1/{route}', text.encode())[field]}"

    def listing(self, entry: str, *names: str) -> str:
        return self.entry("folder", "troupe-folder 1\n" + "".join(f"{entry} {name}\n" for name in names))

    def expect_refused(self, folder: str, reason: str) -> None:
        for reader in (self.full, self.light):
            self.assertRegex(refusal(reader, "get", folder.split()[2], "-o", self.around / "target"), reason)
            expect(list(self.around.iterdir()), [])

    def test_bad_names_write_nothing(self) -> None:
        inner = self.listing(self.file, "escaped")
        for names in ([".."], ["."], ["a/b"], ["../b"], [f"{self.around}/b"], ["a", "a"], ["b", "a"], ["a\0"], [""]):
            with self.subTest(names):
                self.expect_refused(self.listing(inner, *names), "invalid")
        self.expect_refused(self.listing(self.listing(self.file, "../../b"), "below"), "below.*invalid")

    def test_64_levels_are_the_limit(self) -> None:
        folder = self.file
        for _ in range(64):
            folder = self.listing(folder, "d")
        source = self.folder("deep", {"/".join("d" * 65): b"content"})
        self.expect_folder(self.full, folder.split()[2], source / "d")
        self.expect_refused(self.listing(folder, "d"), "64 levels")
        expect(self.put(self.holder, source / "d"), folder.split()[2])
        self.assertIn("64 levels", refusal(self.holder, "put", source, *self.store))

    def test_repetition_ends_at_a_million_entries(self) -> None:
        folder = "file 0 -"
        for _ in range(5):
            folder = self.listing(folder, *(f"{n:03}" for n in range(500)))
        self.expect_refused(folder, "million|does not fit")  # a disk may have fewer inodes

    def test_a_folder_must_fit_on_the_disk(self) -> None:
        tenth = f"file {shutil.disk_usage(self.work).free // 10} {self.file.split()[2]}"
        self.expect_refused(self.listing(self.listing(tenth, *"12345"), *"12345678"), "does not fit")
        giant = f"file {1 << 56} {self.file.split()[2]}"  # 256 of them have 0 bytes in 64 bits
        self.expect_refused(self.listing(giant, *(f"{n:03}" for n in range(256))), "does not fit")

    def test_an_entry_must_have_the_listed_size(self) -> None:
        addresses = [self.listing(f"file {size} {self.file.split()[2]}", "liar").split()[2] for size in (6, 8)]
        gets = [self.start(self.full.api, "get", address, "-o", self.around / address) for address in addresses]
        expect([get.wait(PATIENCE_S) for get in gets], [1, 1])
        expect(list(self.around.rglob("liar")), [])


class Keeping(InStore):
    def test_rm_keeps_what_another_folder_lists(self) -> None:
        node = self.node("node")
        sources = [self.folder(name, SITE | {"a/own": noise(100_000, name)}) for name in ("first", "second")]
        kept = self.put(node, sources[0])
        used = self.state(node)["used"]
        removed = self.put(node, sources[1])
        expect([file["folder"] for file in self.state(node)["files"]], [True, True])
        kill(node.process)
        node = self.node("node")
        command(node, "rm", removed)
        command(node, "gc")
        ending = 40 if self.store == OVERLAY else 0  # the chunk that ends a claim
        expect(self.state(node)["used"], used + ending)
        self.expect_folder(node, kept, sources[0])
        command(node, "rm", kept)
        expect((self.state(node)["files"], self.state(node)["used"]), ([], 2 * ending))

    def test_a_file_and_a_folder_that_lists_it_outlive_each_other(self) -> None:
        node, source = self.node("node"), self.folder("site", SITE)
        file = output(node, "put", *self.store, typed=SITE["a/beside"])
        command(node, "rm", self.put(node, source))
        expect(content(node, file), SITE["a/beside"])
        address = self.put(node, source)
        command(node, "rm", file)
        command(node, "gc")
        self.expect_folder(node, address, source)

    def test_a_pin_covers_all_entries_until_it_is_taken_off(self) -> None:
        holder, source = self.node("holder"), self.folder("site", SITE)
        address = self.put(holder, source)
        readers = self.readers(holder)
        for reader in readers:
            expect(report(reader, "check", address)["available"], True)
            command(reader, "pin", address)
            command(reader, "pin", f"{address}/a")
        kill(holder.process)
        for reader in readers:
            command(reader, "gc", "--all")
            expect(report(reader, "stat", address)["pinned"], True)
            self.expect_folder(reader, address, source)
            inner, used = only_hash(source / "a", *self.store), self.state(reader)["used"]
            command(reader, "unpin", address)
            command(reader, "gc", "--all")
            self.assertLess(self.state(reader)["used"], used - len(SITE["c/other"]))
            self.expect_folder(reader, inner, source / "a")
            command(reader, "unpin", inner)
            command(reader, "gc", "--all")
            expect(self.state(reader)["used"], 0)

    def test_check_notices_a_missing_entry(self) -> None:
        holder = self.node("holder")
        absent = only_hash(self.folder("void", {}), *self.store)
        address = output(holder, "put", *self.store, typed=f"troupe-folder 1\nfile 16 {absent} gone\n".encode())
        expect(report(self.node("reader", peers=[holder]), "check", address, code=1)["available"], False)

    def test_a_pin_goes_on_after_a_restart(self) -> None:
        holder = self.node("holder")
        source = self.folder("site", {f"{n % 4}/{n}": noise(200_000, n) for n in range(40)})
        address = self.put(holder, source)
        relay = self.relay(holder.address, 6 * MIB)
        keeper = self.node("keeper", peers=[relay], settings=[NO_SYNC])
        pin = self.start(keeper.api, "pin", address)
        relay.wait_for_limit()
        eventually(lambda: self.assertGreater(self.state(keeper)["used"], MIB))
        self.assertIsNone(pin.poll())
        kill(keeper.process)
        kill(pin)
        keeper = self.node("keeper", peers=[holder], settings=[NO_SYNC])
        whole = self.state(holder)["used"]
        eventually(lambda: expect(self.state(keeper)["used"], whole))
        kill(holder.process)
        command(keeper, "gc", "--all")
        self.expect_folder(keeper, address, source)


class SmallFiles(InStore):
    def test_a_get_that_exceeds_the_quota_fails_only_when_no_file_fits(self) -> None:
        size = 20_000
        holder, source = self.node("holder"), self.folder("many", {str(n): noise(size, n) for n in range(500)})
        address = self.put(holder, source)
        reader = self.node("reader", peers=[holder], settings=["TROUPE_BLOCKS_QUOTA_MB=6"])
        self.assertIn("quota", refusal(reader, "get", address, "-o", source.with_name("copy"), "--wait", "0"))
        self.assertIn(self.state(reader)["used"], range(6 * MIB - size, 6 * MIB + 1))


class OverlayTransfers(Transfers):
    store = OVERLAY


class OverlayResuming(Resuming):
    store = OVERLAY


class OverlayListings(Listings):
    store = OVERLAY


class OverlayKeeping(Keeping):
    store = OVERLAY


if __name__ == "__main__":
    main()
