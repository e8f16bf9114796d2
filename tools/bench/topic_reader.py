#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Times the way of a topic's messages to a reader over HTTP on another node (docs/reference/benchmarks.md)."""

import argparse
import http.client
import itertools
import json
import statistics
import tempfile
import threading
import time
from pathlib import Path

from folders import Figures, node

ROUTE = "/api/v1/pubsub/news"
MESSAGES = 100
PAUSE_S = 0.02


def publish(api: str) -> None:
    """Each message is the time at which its request began."""
    connection = http.client.HTTPConnection(api)
    for _ in range(MESSAGES):
        time.sleep(PAUSE_S)
        connection.request("POST", ROUTE, str(time.monotonic()).encode())
        connection.getresponse().read()


def lateness(troupe: Path) -> Figures:
    with (
        tempfile.TemporaryDirectory() as work,
        node(troupe, Path(work, "author")) as author,
        node(troupe, Path(work, "reader"), author) as reader,
    ):
        connection = http.client.HTTPConnection(reader.api, timeout=10)
        connection.request("GET", ROUTE)
        events = (json.loads(line[5:]) for line in connection.getresponse() if line.startswith(b"data:"))
        next(events)
        time.sleep(2)  # until the author knows of the subscription
        publisher = threading.Thread(target=publish, args=(author.api,))
        publisher.start()
        late_s = [time.monotonic() - float(event["text"]) for event in itertools.islice(events, MESSAGES)]
        publisher.join()
        return {"median_ms": 1000 * statistics.median(late_s), "max_ms": 1000 * max(late_s)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("troupe", type=Path)
    parser.add_argument("--samples", type=int, default=5)
    options = parser.parse_args()
    runs = [lateness(options.troupe) for _ in range(options.samples)]
    print(json.dumps({name: round(statistics.median(run[name] for run in runs), 2) for name in runs[0]}))


if __name__ == "__main__":
    main()
