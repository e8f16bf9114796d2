# SPDX-License-Identifier: BSD-3-Clause
"""Insured files on real nodes: custody_test.py TROUPE [TEST...]"""

from __future__ import annotations

import hashlib
import json
import shutil
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from storage_nodes import (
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
    kill,
    main,
    metric,
    noise,
    only_hash,
    output,
    refusal,
    report,
)

# Their overlay addresses begin with the bits 0, 10 and 11. So the first hands all chunks that begin with 1 to the
# second, which is next in the list, and that hands those with 11 to the third.
FIRST = "12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq"
SECOND = "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5"
THIRD = "12D3KooWRndVhVZPCiQwHBBBdg769GyrPUW13zxwqQyf9r3ANaba"
KEYS = {  # the secret half, and the public one
    FIRST: "02" * 32 + "8139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b394",
    SECOND: "01" * 32 + "8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c",
    THIRD: "03" * 32 + "ed4928c628d1c2c6eae90338905995612959273a5c63f93636c14614ac8737d1",
}
CHUNK = 4_096
DATA = noise(16 * CHUNK, 1)
CHUNKS = 17
SHARES = [13, 3, 1]  # how many of them begin with 0, as the root does, with 10, and with 11
INSURE = ("put", *OVERLAY, "--insure")


def listing(*insurers: str) -> str:
    return "TROUPE_CHUNKS_INSURERS=" + ",".join(insurers)


def duties(node: Node) -> Any:
    return node.json("/api/v1/insurance")


def stored(node: Node) -> int:
    return node.json("/api/v1/chunks")["chunks"]


def verify(verdict: bytes, *flags: str, code: int = 0) -> str:
    line = [TROUPE, "verify", "-", *flags]
    done = subprocess.run(line, input=verdict, capture_output=True, timeout=PATIENCE_S, check=False)
    told = (done.stdout + done.stderr).decode()
    expect((done.returncode, told), (code, told))
    return told


def chains(verdict: Any) -> set[tuple[Any, ...]]:
    """The outcome, the number of chunks and the nodes of each finding."""
    return {(each["verdict"], each["chunks"], *(hop["peer"] for hop in each["chain"])) for each in verdict["findings"]}


def flipped(data: bytes, place: int) -> bytes:
    changed = bytearray(data)
    changed[place] ^= 1
    return bytes(changed)


class WithInsurers(WithNodes):
    listed = listing(FIRST)

    def setUp(self) -> None:
        super().setUp()
        self.file = self.folder("source", {"file": DATA}) / "file"
        self.policy, self.verdict = self.work / "policy", self.work / "verdict"

    def insurer(self, peer: str, *settings: str, peers: Sequence[Node] = ()) -> Node:
        key = self.work / f"{peer}.key"
        key.touch(0o600)
        key.write_bytes(bytes.fromhex("08011240" + KEYS[peer]))
        return self.node(peer, peers=peers, settings=[f"TROUPE_NODE_KEY={key}", self.listed, *settings])

    def insure(self, node: Node, source: Path, *flags: str, term: str = "30d") -> Any:
        self.policy.write_text(output(node, *INSURE, term, source, *flags))
        return json.loads(self.policy.read_text())

    def challenge(self, node: Node, *flags: str, code: int = 0) -> Any:
        return report(node, "challenge", self.policy, "-o", self.verdict, *flags, code=code)


class Chain(WithInsurers):
    listed = listing(FIRST, SECOND, THIRD)

    def line(self, *settings: str) -> list[Node]:
        nodes: list[Node] = []
        for peer in KEYS:
            nodes.append(self.insurer(peer, *settings, peers=nodes[-1:]))
        return nodes

    def hand_over(self, *settings: str) -> list[Node]:
        nodes = self.line(*settings)
        self.address = self.insure(nodes[0], self.file)["address"]
        eventually(lambda: expect([duties(node)["held"] for node in nodes], SHARES))
        return nodes

    def leave_single_copies(self) -> None:
        """Each node deletes what it has a receipt for, and is killed."""
        nodes = self.hand_over(NO_SYNC)
        command(nodes[0], "rm", self.address)
        for node in nodes:
            command(node, "gc", "--all")
        expect([stored(node) for node in nodes], SHARES)
        for node in nodes:
            kill(node.process)

    def expect_chains(self, verdict: Any, last: str) -> None:
        honest = {("held", SHARES[0], FIRST), ("held", SHARES[1], FIRST, SECOND)}
        expect(chains(verdict), {*honest, (last, SHARES[2], FIRST, SECOND, THIRD)})
        expect(verdict["verdict"], last)

    def test_receipts_outlive_chunks_and_restarts(self) -> None:
        self.leave_single_copies()
        verdict = self.challenge(self.line(NO_SYNC)[1])
        self.expect_chains(verdict, "held")
        expect(json.loads(verify(self.verdict.read_bytes(), "--json")), verdict)
        self.assertIn("custody: i:813977 -> i:8a88e3 -> i:ed4928\n", verify(self.verdict.read_bytes()))

    def test_follow_passes_nodes_that_still_have_the_chunk(self) -> None:
        nodes = self.hand_over()
        expect(chains(self.challenge(nodes[1])), {("held", CHUNKS, FIRST)})
        self.expect_chains(self.challenge(nodes[1], "--follow"), "held")
        expect([duties(node)["leaves"] for node in nodes], [CHUNKS, sum(SHARES[1:]), SHARES[2]])
        expect([metric(node, "chunks_insured") for node in nodes], SHARES)
        expect([metric(node, "chunks_receipts") for node in nodes], [1, 1, 0])
        self.assertGreaterEqual(metric(nodes[2], "chunks_challenges_total"), SHARES[2])

    def test_a_challenger_without_the_list_finds_the_insurers(self) -> None:
        last = self.hand_over()[2]
        for name, flags in (("full", []), ("light", ["--light"])):
            stranger = self.node(name, *flags, peers=[last])
            expect(stranger.json("/api/v1/overlay")["connected"], 1)
            self.expect_chains(self.challenge(stranger, "--follow"), "held")

    def convict_the_third(self) -> tuple[Any, bytes]:
        """Returns the verdict, and the proof that another node has got. No node runs afterwards."""
        self.leave_single_copies()
        shutil.rmtree(self.work / THIRD)
        with self.assertRaisesRegex(RuntimeError, "is an insurer whose chunks were in"):
            self.insurer(THIRD)
        self.assertFalse((self.work / THIRD).exists())
        (self.work / f"{THIRD}.key.insurer").unlink()
        nodes = self.line(NO_SYNC)
        verdict = self.challenge(nodes[1], code=1)
        eventually(lambda: expect([duties(node)["cheats"] for node in nodes[:2]], [[THIRD]] * 2))
        proof = nodes[0].http(f"/api/v1/insurance/cheats/{THIRD}")
        for node in nodes:
            node.stop()
        return verdict, proof

    def test_anybody_can_verify_who_has_lost_chunks(self) -> None:
        verdict, proof = self.convict_the_third()
        self.expect_chains(verdict, "guilty")
        saved = self.verdict.read_bytes()
        expect(json.loads(verify(saved, "--json")), verdict)
        self.assertIn(f"guilty: {THIRD} has signed that it lacks the chunk", verify(proof))
        for changed in (b"", saved[:-1], *(flipped(saved, place) for place in (0, len(saved) // 2, -1))):
            self.assertIn("is refused", verify(changed, code=1))
        forged = flipped(proof[:-32], -32)  # in the signature of the last answer; a new checksum does not help
        self.assertIn("not one that the node has signed", verify(forged + hashlib.sha256(forged).digest(), code=1))

    def test_a_cheat_stays_known_and_gets_no_more_duties(self) -> None:
        self.convict_the_third()
        first, second, third = self.line(NO_SYNC)
        newcomer = self.node("newcomer", peers=[first], settings=[self.listed])
        eventually(lambda: expect([metric(node, "chunks_cheats") for node in (first, second, newcomer)], [1] * 3))
        with self.assertRaisesRegex(AssertionError, "status 404"):
            first.http(f"/api/v1/insurance/cheats/{SECOND}")
        self.insure(first, self.file, term="60d")
        wanted = {("held", SHARES[0], FIRST), ("held", sum(SHARES[1:]), FIRST, SECOND)}
        eventually(lambda: expect(chains(self.challenge(second, "--follow")), wanted))
        expect((duties(third)["leaves"], stored(third)), (0, 0))


class Policies(WithInsurers):
    def setUp(self) -> None:
        super().setUp()
        self.holder = self.insurer(FIRST)

    def test_a_policy_is_challenged_whole_or_by_a_sample(self) -> None:
        begun = int(time.time())
        policy = self.insure(self.holder, self.file, "--json")
        expect((policy["address"], policy["insurer"]), (only_hash(self.file, "--overlay"), FIRST))
        self.assertTrue(begun - 1 <= policy["until"] - 30 * 86_400 <= time.time() + 1)
        told = output(self.holder, "challenge", "-", typed=self.policy.read_bytes())
        expect(told.splitlines()[-1], f"verdict: held (chunks: {CHUNKS} held)")
        for sample, asked in (("1", 2), ("5", 6), ("100000", CHUNKS)):
            expect(self.challenge(self.holder, "--sample", sample)["held"], asked)

    def test_an_empty_file_and_an_empty_folder(self) -> None:
        self.file.write_bytes(b"")
        for source in (self.file, self.folder("empty", {})):
            self.insure(self.holder, source)
            expect(self.challenge(self.holder)["held"], 1)
            expect(self.challenge(self.holder, "--sample", "3")["held"], 1)

    def insure_and_delete(self, source: Path, *flags: str) -> str:
        address = self.insure(self.holder, source, *flags)["address"]
        command(self.holder, "rm", address)
        command(self.holder, "gc", "--all")
        expect(self.challenge(self.holder)["held"], stored(self.holder))
        return address

    def test_rm_and_gc_keep_only_insured_chunks(self) -> None:
        other = self.folder("other", {"file": DATA + noise(CHUNK)}) / "file"
        address = self.insure_and_delete(self.file)
        kill(self.holder.process)
        holder = self.insurer(FIRST)
        command(holder, "rm", output(holder, "put", *OVERLAY, other))
        command(holder, "gc", "--all")
        expect((stored(holder), content(holder, address)), (CHUNKS, DATA))

    def test_an_insurer_replaces_a_rotten_chunk_before_it_signs(self) -> None:
        uploader = self.node("uploader", peers=[self.holder], settings=[self.listed, NO_SYNC])
        output(self.holder, "put", *OVERLAY, self.file)
        segment = next(self.holder.folder.glob("chunks/**/*.seg"))
        with segment.open("r+b") as log:
            log.seek(log.read().index(DATA[-CHUNK:]))
            log.write(b"rot")
        self.insure(uploader, self.file)
        kill(uploader.process)
        expect((metric(self.holder, "chunks_damaged_total"), self.challenge(self.holder)["held"]), (1, CHUNKS))

    def test_an_insurer_repairs_from_parity_before_it_admits_a_loss(self) -> None:
        self.insure(self.holder, self.file, "--parity")
        segment = next(self.holder.folder.glob("chunks/**/*.seg"))
        with segment.open("r+b") as log:
            log.seek(log.read().index(DATA[-CHUNK:]))
            log.write(b"rot")
        expect((self.challenge(self.holder)["verdict"], metric(self.holder, "chunks_damaged_total")), ("held", 1))

    def test_the_damaged_field_of_a_policy_is_named(self) -> None:
        policy = self.insure(self.holder, self.file)
        for field in ("address", "until", "insurer", "insurers", "signature"):
            self.policy.write_text(json.dumps(policy | {field: "1"}))
            self.assertIn(f'field "{field}"', refusal(self.holder, "challenge", self.policy))

    def test_all_of_a_folder_is_insured(self) -> None:
        source = self.folder("site", {"a": DATA, "b/same": DATA, "b/c/d": noise(5_000), "empty": b"", "none": None})
        self.expect_folder(self.holder, self.insure_and_delete(source), source)
        self.assertLess(self.challenge(self.holder, "--sample", "1")["held"], CHUNKS)

    def test_parity_is_insured_too(self) -> None:
        address = self.insure_and_delete(self.file, "--parity")
        self.assertGreater(stored(self.holder), CHUNKS)
        expect(content(self.holder, address), DATA)

    def test_light_and_unlisted_nodes_can_leave_once_they_have_a_policy(self) -> None:
        for name, flags in (("unlisted", []), ("light", ["--light"])):
            with self.subTest(name):
                uploader = self.node(name, *flags, peers=[self.holder], settings=[self.listed])
                source = self.folder(f"of {name}", {"a/b": noise(200 * CHUNK, name)})
                policy = self.insure(uploader, source)
                expect((policy["insurer"], duties(uploader)["is_insurer"]), (FIRST, False))
                kill(uploader.process)
                self.assertGreater(self.challenge(self.holder)["held"], 200)
                self.expect_folder(self.holder, policy["address"], source)

    def test_a_loss_after_the_end_is_no_guilt(self) -> None:
        until = self.insure(self.holder, self.file, term="1s")["until"]
        kill(self.holder.process)
        shutil.rmtree(self.holder.folder)
        (self.work / f"{FIRST}.key.insurer").unlink()
        holder = self.insurer(FIRST)
        eventually(lambda: self.assertGreater(time.time(), until))
        expect(self.challenge(holder, code=1)["verdict"], "expired")


class Refusals(WithInsurers):
    def test_without_insurers_nothing_is_stored(self) -> None:
        node = self.node("node")
        self.assertIn("chunks.insurers", refusal(node, *INSURE, "1d", self.file))
        expect(stored(node), 0)

    def test_an_insurer_refuses_and_takes_no_duty(self) -> None:
        holder = self.insurer(FIRST, "TROUPE_CHUNKS_INSURE_DAYS_MAX=2", "TROUPE_CHUNKS_QUOTA_MB=4")
        self.assertIn("chunks.insure_days_max", refusal(holder, *INSURE, "49h", self.file))
        large = self.folder("large", {"file": noise(2 * MIB)}) / "file"
        self.assertRegex(refusal(holder, *INSURE, "1d", large), r"stored as \w{64}, but .* half of its chunks.quota_mb")
        expect(duties(holder)["leaves"], 0)
        self.insure(holder, self.file, term="48h")

    def test_an_insurer_with_another_list_refuses(self) -> None:
        holders = [self.insurer(FIRST), self.insurer(SECOND)]
        uploader = self.node("uploader", peers=holders, settings=[listing(FIRST, SECOND)])
        self.assertIn("has another list", refusal(uploader, *INSURE, "1d", self.file))

    def test_wrong_terms_and_flags(self) -> None:
        holder = self.insurer(FIRST)
        for term in ("", "30", "d", "0d", "-1d", "1.5d", "1M", "101y", "9" * 30 + "s"):
            with self.subTest(term):
                self.assertIn(b"--insure", command(holder, *INSURE, term, self.file, code=2).stderr)
                with self.assertRaisesRegex(AssertionError, "status 400.*term"):
                    holder.http(f"/api/v1/insurance/policies?address={'a' * 64}&term={term}", b"")
        for flags in (["--name", "a"], ["--overlay", "--only-hash"]):
            self.assertIn(b"--insure", command(holder, "put", self.file, "--insure", "1d", *flags, code=2).stderr)
        for sample in ("0", "-1", "100001", "some"):
            self.assertIn(b"--sample", command(holder, "challenge", self.policy, "--sample", sample, code=2).stderr)
        expect(stored(holder), 0)

    def test_a_changed_policy_is_not_challenged(self) -> None:
        holder = self.insurer(FIRST)
        self.assertIn(str(self.policy), refusal(holder, "challenge", self.policy))
        policy = self.insure(holder, self.file)
        self.assertIn("another network", refusal(self.node("other", "--network", "other"), "challenge", self.policy))
        changes = {"until": policy["until"] + 1, "insurer": SECOND, "insurers": [FIRST, SECOND], "network": "other"}
        for name, value in (changes | {"address": "a" * 64, "index": "a" * 64, "signature": "a" * 128}).items():
            self.policy.write_text(json.dumps(policy | {name: value}))
            self.assertIn("was changed", refusal(holder, "challenge", self.policy), name)
            with self.assertRaisesRegex(AssertionError, "status 400.*was changed"):
                holder.http("/api/v1/insurance/challenges", self.policy.read_bytes())
        for text in ("", "{}", policy["address"]):
            self.policy.write_text(text)
            self.assertIn("is no policy", refusal(holder, "challenge", self.policy))
        expect(metric(holder, "chunks_challenges_total"), 0)

    def test_output_errors_lose_neither_policy_nor_verdict(self) -> None:
        holder = self.insurer(FIRST)
        self.insure(holder, self.file)
        for target in ("-", self.policy):
            command(holder, "challenge", self.policy, "-o", target, code=2)
        for target in (self.work / "absent/verdict", self.file.parent):
            done = command(holder, "challenge", self.policy, "-o", target, code=1)
            self.assertIn(b"cannot be written", done.stderr)
            self.assertIn(b"verdict: held", done.stdout)
        expect(list(self.work.glob(".*")), [])
        self.challenge(holder)
        refusal(holder, "challenge", self.file, "-o", self.verdict)
        self.assertIn("verdict: held", verify(self.verdict.read_bytes()))


if __name__ == "__main__":
    main()
