# SPDX-License-Identifier: BSD-3-Clause
"""Private files, folders and topics, on real nodes: private_files_test.py TROUPE [TEST...]"""

from __future__ import annotations

import json
import subprocess

from storage_nodes import (
    BLOCKS,
    MIB,
    OVERLAY,
    TROUPE,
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

TEXT = b"the merger is on Monday. " * 8_000


class Private(WithNodes):
    store = BLOCKS
    log_level = "debug"

    def setUp(self):
        super().setUp()
        self.owner = self.node("owner")
        self.storer = self.node("storer", peers=[self.owner])
        self.file = self.work / "merger-plans.txt"
        self.file.write_bytes(TEXT)

    def put(self, source, *flags):
        return output(self.owner, "put", "--private", source, *self.store, *flags)

    def test_a_file_comes_back_whole_and_in_ranges_under_its_name(self):
        address = self.put(self.file)
        self.assertNotEqual(address, self.put(self.file))
        expect(content(self.storer, address), TEXT)
        for first, size in ((0, 1), (65_535, 2), (65_536, 65_536), (len(TEXT) - 3, 10), (len(TEXT), 1)):
            expect(content(self.storer, address, "--offset", str(first), "--length", str(size)), TEXT[first:][:size])
        target = self.folder("target", {})
        command(self.storer, "get", address, "-o", target)
        expect((target / self.file.name).read_bytes(), TEXT)
        expect((target / self.file.name).stat().st_mode & 0o077, 0)
        self.assertIn(b"private key", command(self.owner, "put", typed=address.encode(), code=1).stderr)

    def test_pipes_empty_files_and_keys_can_be_private(self):
        for data in (b"", noise(3 * MIB), b"-----BEGIN OPENSSH PRIVATE KEY-----\n" + b"b3Bl" * 40):
            expect(content(self.storer, output(self.owner, "put", "--private", *self.store, typed=data)), data)

    def test_a_folder_comes_back_whole_and_by_its_paths(self):
        entries = {"a/b/deep.txt": TEXT, "a/empty": b"", "a/none": None, "z": b"last"}
        source = self.folder("papers", entries | {f"many/{n:04}": b"%d" % n for n in range(1_000)})
        (source / "a/link").symlink_to("b/deep.txt")
        address = self.put(source)
        self.expect_folder(self.storer, address, source)
        self.expect_folder(self.storer, address + "/a", source / "a")
        for path, data in (("a/b/deep.txt", TEXT), ("many/0000", b"0"), ("many/0777", b"777"), ("a/empty", b"")):
            expect(content(self.storer, f"{address}/{path}"), data)
        listed = report(self.storer, "ls", address + "/a")["entries"]
        expect([one["name"] for one in listed], ["b", "empty", "link", "none"])
        expect(content(self.storer, address.replace("#", "/z#")), b"last")
        self.assertIn("no entry", refusal(self.storer, "get", address + "/many/1000"))
        self.assertIn("leave out the path", refusal(self.storer, "pin", address + "/a"))

    def test_a_storer_needs_no_key_and_no_node_learns_a_secret(self):
        address = self.put(self.folder("secret-folder", {self.file.name: TEXT}))
        stored, key = address.split("#")
        command(self.storer, "pin", stored)
        expect(content(self.storer, f"{address}/{self.file.name}"), TEXT)
        for words in (("stat",), ("check",), ("unpin",), ("pin",)):
            self.assertNotIn(key, output(self.storer, *words, address))
        for node in (self.owner, self.storer):
            node.stop()
            written = b"".join(path.read_bytes() for path in node.folder.rglob("*") if path.is_file())
            for secret in (b"merger", b"secret-folder", key.encode(), bytes.fromhex(key)):
                self.assertNotIn(secret, written + node.log.read_bytes())

    def test_a_changed_bit_a_cut_and_a_wrong_key_are_errors(self):
        stored, key = self.put(self.file).split("#")
        sealed = content(self.owner, stored)
        for changed in (sealed[:70_000] + bytes([sealed[70_000] ^ 1]) + sealed[70_001:], sealed[: 2 * 65_552]):
            other = output(self.owner, "put", *self.store, typed=changed)
            self.assertIn("was changed", refusal(self.owner, "get", f"{other}#{key}", "-o", self.work / "copy"))
            self.assertFalse((self.work / "copy").exists())
        self.assertIn("does not fit", refusal(self.owner, "get", f"{stored}#{'0' * 64}"))
        self.assertIn("cut off", refusal(self.owner, "get", f"{stored}#{key[:-2]}"))

    def test_a_feed_refuses_the_key(self):
        self.assertIn("would become public", refusal(self.owner, "feed", "put", "news", f"see {self.put(self.file)}."))
        stored, key = self.put(self.file).split("#")
        self.assertIn("would become public", refusal(self.owner, "feed", "put", "news", f"{stored}/a.txt#{key}"))

    def test_a_mistyped_address_keeps_its_key_from_the_node_and_the_terminal(self):
        stored, key = self.put(self.file).split("#")
        for words in (("get", f"{stored}/a#{key[1:]}"), ("feed", "get", f"{stored}#{key}")):
            self.assertIn("which no node may see", refusal(self.owner, *words))
        for words in (("get", f"{stored}%23{key}"), ("challenge", f"{stored}#{key}")):
            self.assertNotIn(key, refusal(self.owner, *words))


class OverlayPrivate(Private):
    store = OVERLAY

    def test_parity_and_insurance_need_no_key(self):
        self.owner.stop()
        self.owner = self.node("owner", settings=["TROUPE_CHUNKS_INSURERS=" + self.owner.id])
        policy = self.put(self.file, "--parity", "--insure", "1d")
        expect(content(self.owner, json.loads(policy)["address"]), TEXT)
        verdict = command(self.owner, "challenge", "-", "--json", typed=policy.encode()).stdout
        expect(json.loads(verdict)["verdict"], "held")


class Topics(WithNodes):
    log_level = "info"

    def test_only_nodes_with_the_key_read_and_write_a_topic(self):
        keyed = ["TROUPE_PUBSUB_KEYS=orders:" + "ab" * 32]
        relay = self.node("relay")
        author, reader = (self.node(name, peers=[relay], settings=keyed) for name in ("author", "reader"))
        for node in (relay, reader):
            node.ask("subscribe orders")
        for node in (author, reader, relay):
            node.wait_until("topic orders")

        def arrives():
            author.ask("publish orders ten crates")
            self.assertIn("ten crates", reader.log.read_text())

        eventually(arrives)
        self.assertNotIn(b"ten crates", relay.log.read_bytes())
        relay.ask("publish orders forged")
        reader.wait_for_line("(does not fit the key)")
        self.assertNotIn("forged", reader.log.read_text())

    def test_a_malformed_key_is_refused_and_not_shown(self):
        line = ["env", "TROUPE_PUBSUB_KEYS=orders:abcdef", TROUPE, "node", "--no-repl"]
        done = subprocess.run(line, capture_output=True, text=True, timeout=60, check=False)
        expect((done.returncode != 0, "pubsub.keys" in done.stderr, "abcdef" in done.stderr), (True, True, False))


if __name__ == "__main__":
    main()
