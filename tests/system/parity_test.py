# SPDX-License-Identifier: BSD-3-Clause
"""Files with parity on real nodes: parity_test.py TROUPE [TEST...]"""

from __future__ import annotations

from collections.abc import Iterable

from storage_nodes import (
    MIB,
    NO_SYNC,
    OVERLAY,
    TROUPE,
    Node,
    WithNodes,
    command,
    content,
    eventually,
    expect,
    kill,
    main,
    noise,
    only_hash,
    output,
    refusal,
    report,
    run,
)

CHUNK = 4_096
GROUP = 96  # data chunks, with the default of 32 parity chunks
DATA = noise(10 * GROUP * CHUNK)
CHUNKS = 1_323 + 8  # with the copies of the root


class Parity(WithNodes):
    def setUp(self) -> None:
        super().setUp()
        self.file = self.folder("source", {"file": DATA}) / "file"
        self.holder = self.node("holder")

    def put(self, node: Node) -> str:
        return output(node, "put", *OVERLAY, "--parity", self.file)

    def lose(self, numbers: Iterable[int]) -> None:
        """Damages these data chunks on the disk of the holder, which drops each when it reads it."""
        chunks = [DATA[number * CHUNK : (number + 1) * CHUNK] for number in numbers]
        for segment in self.holder.folder.glob("chunks/log/*.seg"):
            stored = segment.read_bytes()
            with segment.open("r+b") as file:
                for chunk in chunks:
                    if (place := stored.find(chunk[:32])) >= 0:
                        file.seek(place)
                        file.write(bytes(32))

    def test_ten_groups_have_1323_chunks_and_8_copies_of_the_root(self) -> None:
        address = self.put(self.holder)
        expect(self.holder.json("/api/v1/chunks")["chunks"], CHUNKS)
        told = report(self.holder, "stat", address)
        expect((told["size"], told["parity"]), (3_932_160, 32))
        expect(only_hash(self.file, "--overlay", "--parity=32"), address)
        self.assertNotEqual(only_hash(self.file, "--overlay", "--parity=31"), address)
        keeper = self.node("keeper", peers=[self.holder], settings=[NO_SYNC])
        command(keeper, "pin", address)
        self.assertGreaterEqual(keeper.json("/api/v1/chunks")["chunks"], 1_323)  # a pinned root needs no copies
        command(keeper, "rm", address)
        command(keeper, "gc")  # it has also cached what it has read
        expect(keeper.json("/api/v1/chunks")["chunks"], 0)

    def test_wrong_flags_are_refused(self) -> None:
        for flags in (["--parity", "--name", "a"], ["--overlay", "--parity=65"], ["--overlay", "--parity=many"]):
            self.assertIn(b"--parity", command(self.holder, "put", self.file, *flags, code=2).stderr)

    def test_a_light_node_hands_over_files_and_folders(self) -> None:
        light = self.node("light", "--light", peers=[self.holder])
        address = self.put(light)
        expect(self.holder.json("/api/v1/chunks")["chunks"], CHUNKS)
        source = self.folder("sizes", {f"of/{size}": noise(size) for size in (0, 1, CHUNK, CHUNK + 1, 64 * CHUNK + 1)})
        folder = output(light, "put", source, "--overlay", "--parity=64")
        expect(only_hash(source, "--overlay", "--parity=64"), folder)
        kill(light.process)
        reader = self.node("reader", "--light", peers=[self.holder])
        expect(content(reader, address), DATA)
        self.expect_folder(reader, folder, source)
        expect(report(reader, "check", folder)["missing"], 0)

    def test_a_killed_get_goes_on(self) -> None:
        folder = output(self.holder, "put", self.file.parent, *OVERLAY, "--parity")
        for number, address in enumerate((self.put(self.holder), f"{folder}/file", folder)):
            with self.subTest(address):
                self.check_resuming(address, f"target {number}")

    def check_resuming(self, address: str, name: str) -> None:
        target = self.folder(name, {})
        get = ("get", address, "-o", target)
        process = self.start(self.relay(self.holder.api, 3 * MIB).address, *get)
        eventually(lambda: self.assertGreater(sum(file.stat().st_size for file in target.iterdir()), 2 * MIB))
        kill(process)
        relay = self.relay(self.holder.api)
        run(TROUPE, *get, "--api", relay.address)
        expect([file.read_bytes() for file in target.iterdir()], [DATA])
        self.assertLess(relay.passed, 2 * MIB)

    def test_check_counts_lost_chunks_and_repair_stores_them_again(self) -> None:
        address = self.put(self.holder)
        self.lose([*range(32), *range(9 * GROUP, 10 * GROUP, 12)])
        light = self.node("light", "--light", peers=[self.holder])
        expect(content(light, address), DATA)
        health = {"available": True, "chunks": CHUNKS, "missing": 40, "repaired": 0}
        expect(report(light, "check", address), health)
        mender = self.node("mender", peers=[self.holder])
        expect(report(mender, "check", address, "--repair"), health | {"repaired": 40})
        eventually(lambda: expect(report(mender, "check", address), health | {"missing": 0}))

    def test_a_light_node_repairs_a_folder(self) -> None:
        address = output(self.holder, "put", self.file.parent, *OVERLAY, "--parity")
        whole = self.holder.json("/api/v1/chunks")["chunks"]
        self.lose(range(5))
        light = self.node("light", "--light", peers=[self.holder])
        expect(report(light, "check", address, "--repair")["repaired"], 5)
        expect(report(self.holder, "check")["overlay"]["checked"], whole)

    def test_33_lost_chunks_of_a_group_are_too_many(self) -> None:
        address = self.put(self.holder)
        self.lose(range(GROUP, GROUP + 33))
        reader = self.node("reader", peers=[self.holder], settings=[NO_SYNC])
        told = report(reader, "check", address, "--repair", code=1)
        expect((told["available"], told["missing"], told["repaired"]), (False, 33, 0))
        self.assertIn(str(GROUP * CHUNK), refusal(reader, "get", address, "-o", self.work / "copy"))
        expect(content(reader, address, "--offset", str(2 * GROUP * CHUNK)), DATA[2 * GROUP * CHUNK :])


if __name__ == "__main__":
    main()
