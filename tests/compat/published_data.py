# SPDX-License-Identifier: BSD-3-Clause
"""Records and checks folders in both file stores, parity, a feed, insured files, a proven cheat and debts.

The record is published.tar.gz with the data directories of a seller and a buyer, which are both insurers,
and of a witness that knows a cheat. published.json has what the release has answered about them.
"""

from __future__ import annotations

import json
import random
import shutil
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.parse import quote

from archives import FUTURE, clock, pack, unpack
from programs import Node, eventually, expect, expect_fields, run

SIZES = {"index.html": 300, "empty": 0, "two words/größe": 4_097, "two words/deeper/large": 30_000}
STORES = [[], ["--overlay", "--pin"], ["--overlay", "--pin", "--parity"]]
PRICE = "3"


def write_folder(folder: Path) -> Path:
    for name, size in SIZES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(random.Random(name).randbytes(size))
    return folder


def start(troupe: Path, folder: Path, ids: list[str], *flags: str, prefix: Sequence[str] = ()) -> Node:
    settings = ["TROUPE_CHUNKS_INSURERS=" + ",".join(ids), "TROUPE_BLOCKS_STRANGERS=2048"]
    return Node(troupe, folder, *flags, prefix=[*prefix, "env", *settings])


def answers(node: Node, paths: list[str]) -> dict[str, Any]:
    return {path: node.json(f"/api/v1/{path}") for path in paths}


def challenge(troupe: Path, node: Node, policy: Path, *flags: str | Path) -> dict[str, Any]:
    verdict = json.loads(run(troupe, "challenge", policy, "--follow", "--json", "--api", node.api, *flags))
    chains = sorted([each["chunks"], *(hop["peer"] for hop in each["chain"])] for each in verdict["findings"])
    return {"verdict": verdict["verdict"], "held": verdict["held"], "chains": chains}


def count_chunks(troupe: Path, node: Node, address: str) -> dict[str, int]:
    """Asks the other node for all chunks of a folder, also for those of its parity, which a download does not need."""
    found = json.loads(run(troupe, "check", address, "--json", "--api", node.api))
    return {field: found[field] for field in ("chunks", "missing")}


def record_cheat(troupe: Path, witness_folder: Path, work: Path) -> str:
    """An insurer loses its chunks, and the witness convicts it. Returns the id of the cheat."""
    folder, policy = work / "cheat", work / "broken-policy"
    with Node(troupe, folder) as node:
        ids = [node.id]
    with start(troupe, folder, ids) as cheat:
        insure = ("put", "--overlay", "--insure", "30d", "--copies", "0", "--api", cheat.api)
        policy.write_text(run(troupe, *insure, typed="soon lost"))
    shutil.rmtree(folder / "chunks")
    (folder / "identity.key.insurer").unlink()  # so that it starts without its chunks
    with start(troupe, folder, ids) as cheat, start(troupe, witness_folder, ids, "--peer", cheat.address) as witness:
        eventually(lambda: expect(witness.json("/api/v1/overlay")["connected"], 1))
        witness.http("/api/v1/insurance/challenges", policy.read_bytes())
        eventually(lambda: expect(witness.json("/api/v1/insurance")["cheats"], ids))
        witness.stop()
    return ids[0]


def record(troupe: Path, release: Path, work: Path) -> None:
    data, source, ids = work / "data", write_folder(work / "source"), []
    data.mkdir()
    for name in ("seller", "buyer"):
        with Node(troupe, data / name) as node:
            ids.append(node.id)
    with start(troupe, data / "seller", ids, "--price", PRICE, prefix=clock(FUTURE)) as seller:
        with start(troupe, data / "buyer", ids, "--peer", seller.address, prefix=clock(FUTURE)) as buyer:
            eventually(lambda: expect(seller.json("/api/v1/overlay")["connected"], 1))
            api = ("--api", seller.api)
            folders = [run(troupe, "put", source, *flags, *api).strip() for flags in STORES]
            for address in folders:
                feed = json.loads(run(troupe, "feed", "put", "site", address, "--json", *api))["id"]
            (data / "policy").write_text(run(troupe, "put", source, "--overlay", "--insure", "30d", *api))
            eventually(lambda: expect(seller.json("/api/v1/insurance")["receipts"] > 0, True))
            run(troupe, "get", folders[0], "-o", work / "bought", "--max-price", PRICE, "--api", buyer.api)
            time.sleep(3)  # until the last receipts and accounts are stored
            verdict = challenge(troupe, buyer, data / "policy", "-o", data / "verdict")
            accounts = ["blocks/debts", "insurance"]
            listings = [f"files/{one}/{quote(name)}?format=json" for one in folders for name in ("", list(SIZES)[-1])]
            updates = [f"feeds/{feed}?number={number + 1}" for number in range(len(folders))]
            recorded = {"ids": ids, "folders": folders, "feed": feed, "verdict": verdict}
            recorded["parity"] = count_chunks(troupe, buyer, folders[-1])
            recorded |= {"seller": answers(seller, [*accounts, *listings, *updates]), "buyer": answers(buyer, accounts)}
    recorded["cheat"] = record_cheat(troupe, data / "witness", work)
    (release / "published.json").write_text(json.dumps(recorded, indent=1) + "\n")
    pack(data, release / "published.tar.gz")


def check_alone(troupe: Path, node: Node, recorded: dict[str, Any], addresses: list[str]) -> None:
    """The node has no peer that could supply what it has misread."""
    wanted = recorded[node.folder.name]
    eventually(lambda: expect_fields(answers(node, list(wanted)), wanted, node.folder.name))
    for address in addresses:
        for name, size in SIZES.items():
            expect(node.http(f"/api/v1/files/{address}/{quote(name)}"), random.Random(name).randbytes(size))
    run(troupe, "check", "--api", node.api)


def check(troupe: Path, release: Path, work: Path) -> None:
    recorded = json.loads((release / "published.json").read_text())
    ids, folders, feed = recorded["ids"], recorded["folders"], recorded["feed"]
    unpack(release / "published.tar.gz", work)
    run(troupe, "verify", work / "verdict")
    with start(troupe, work / "witness", [recorded["cheat"]]) as witness:
        eventually(lambda: expect(witness.json("/api/v1/insurance")["cheats"], [recorded["cheat"]]))
        (work / "proof").write_bytes(witness.http(f"/api/v1/insurance/cheats/{recorded['cheat']}"))
        run(troupe, "verify", work / "proof")
    with start(troupe, work / "buyer", ids) as buyer:
        check_alone(troupe, buyer, recorded, folders[:1])
    with start(troupe, work / "seller", ids, "--price", PRICE) as seller:
        check_alone(troupe, seller, recorded, [*folders, f"feed:{feed}"])
        with start(troupe, work / "buyer", ids, "--peer", seller.address) as buyer:
            eventually(lambda: expect(buyer.json("/api/v1/overlay")["connected"], 1))
            expect(challenge(troupe, buyer, work / "policy"), recorded["verdict"])
            expect(count_chunks(troupe, buyer, folders[-1]), recorded["parity"])
            source = write_folder(work / "source")
            expect([run(troupe, "put", source, *flags, "--api", seller.api).strip() for flags in STORES], folders)
            expect_fields(seller.json("/api/v1/feeds?topic=site", b"news"), {"id": feed, "number": len(folders) + 1})
            eventually(lambda: expect(buyer.json(f"/api/v1/feeds/{feed}")["content"], "news"))
            expect(buyer.http(f"{seller.put_files(b'dear')[0]}?max_price={PRICE}"), b"dear")
            debt = recorded["buyer"]["blocks/debts"]["peers"][0]["we_owe"] + len(b"dear") * int(PRICE)
            eventually(lambda: expect(seller.json("/api/v1/blocks/debts")["peers"][0]["owed_to_us"], debt))
