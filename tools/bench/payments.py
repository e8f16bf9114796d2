#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times a paid download against a free one (docs/protocols/payments.md)."""

import argparse
import json
import os
import statistics
import tempfile
from pathlib import Path

from folders import node, timed

PRICE = 2


def download_seconds(troupe: Path, source: Path, price: int) -> float:
    with tempfile.TemporaryDirectory() as name, node(troupe, Path(name, "seller"), price=price) as seller:
        address = seller.run("put", source)[0]
        os.sync()
        with node(troupe, Path(name, "buyer"), seller) as buyer:
            seconds = buyer.run("get", address, "-o", Path(name, "copy"), f"--max-price={price}")[1]
        timed("cmp", source, Path(name, "copy"))
        owed = sum(peer["owed_to_us"] for peer in json.loads(seller.run("debts", "--json")[0])["peers"])
        if owed != price * source.stat().st_size:
            raise SystemExit(f"the seller is owed {owed}, which is not the price of the file")
        return seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--mb", type=int, default=512, help="MiB of the file")
    parser.add_argument("--samples", type=int, default=5)
    options = parser.parse_args()
    seconds: dict[int, list[float]] = {0: [], PRICE: []}
    with tempfile.TemporaryDirectory() as work:
        source = Path(work, "file")
        source.write_bytes(os.urandom(options.mb << 20))
        for sample in range(options.samples):
            for price in sorted(seconds, reverse=sample % 2 == 1):
                seconds[price].append(round(download_seconds(options.troupe, source, price), 3))
    share = statistics.median(seconds[0]) / statistics.median(seconds[PRICE])
    print(json.dumps({"free_s": seconds[0], "paid_s": seconds[PRICE], "share_of_free_rate": round(share, 3)}))


if __name__ == "__main__":
    main()
