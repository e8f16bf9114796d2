#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes the pages of docs/reference that list commands, settings, metrics and routes.

It asks the programs `troupe` and `bank`, so the pages say what the programs do. The nodes that it starts listen on
free ports of loopback, and keep their data in a temporary folder.
"""

from __future__ import annotations

import argparse
import difflib
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

PAGES = Path(__file__).resolve().parents[2] / "docs/reference"
PATIENCE_S = 90  # for anything that takes a moment on an idle machine
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("TROUPE_")}
FREE_PORT = "127.0.0.1:0"

# What a section of the settings is for. A section that is missing here gets a table without a sentence.
SETTING_SECTIONS = {
    "node": "The identity, addresses, data directory and log of a node.",
    "peers": "How many peers a node stays connected to, and who may connect.",
    "transport": "Limits, encryption and multiplexing of connections.",
    "agreement": "The voting group and its replicated data. All members need the same `type`, `opening_balance`, "
    "`group_changes` and `members_max`.",
    "pubsub": "Topics. All nodes of a topic need the same `signed`.",
    "broadcast": "Messages to all nodes. All members of a list need the same `tree`.",
    "overlay": "How nodes find each other.",
    "blocks": "Files that a node stores and shares.",
    "chunks": "Files that the nodes of the overlay store together. They need `overlay.enabled`.",
    "trace": "What a node records of its messages, and where the records go.",
    "durable": "Durable actors. Only a program that has kinds has this section.",
    "public": "The [port for end users](../guides/public-port.md). Only a program that has kinds has this section.",
}

# Metrics by the word behind `troupe_`. All other metrics are about connections and peers.
METRIC_SECTIONS = {
    "durable": "Durable actors",
    "cluster": "Workers of a cluster",
    "actor": "Supervision",
    "http": "HTTP API",
    "public": "The public port",
    "trace": "Traces",
    "snapshot": "Snapshots",
    "agreement": "Voting group",
    "pubsub": "Topics",
    "broadcast": "Broadcasts",
    "overlay": "Overlay",
    "blocks": "Files",
    "chunks": "Files in the overlay",
}
OTHER_METRICS = "Connections and peers"
MISLEADING_METRICS = {"troupe_chunks_dropped_total"}  # counts network buffers, and not the chunks of files
OPEN_LABELS = {"status", "mark", "supervisor"}  # which values they have depends on what the node has done


def output(*words: str | Path) -> str:
    done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_S, env=ENVIRONMENT, check=False)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, words))}: exit code {done.returncode}\n{done.stderr}")
    return done.stdout


def head(title: str, source: str, introduction: str) -> str:
    return (
        f"# {title}\n\n{introduction}\n\n"
        f"This page is generated from {source}.\n"
        "To change the page, change the program, and run `tools/docs/reference.py build/dev/bin`.\n"
    )


def table(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A column that is empty in all rows is left out."""
    cells = [[re.sub(r"([|<*])(?=[^`]*(?:`[^`]*`[^`]*)*$)|(\|)", r"\\\g<0>", cell) for cell in row] for row in rows]
    used = [place for place in range(len(columns)) if any(row[place] for row in cells)]
    lines = ["| " + " | ".join(row[place] for place in used) + " |\n" for row in [columns, *cells]]
    return "".join([lines[0], "|---" * len(used) + "|\n", *lines[1:]])


def code(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def commands_in(text: str) -> list[str]:
    return re.findall(r"^  ([a-z][\w-]*)", text, re.MULTILINE)


def command_sections(troupe: Path, *path: str) -> Iterator[str]:
    text = output(troupe, *path, "--help")
    shown = re.sub(r"^  -h,--help .*\n", "", text, flags=re.MULTILINE).replace("\nOptions:\n\n", "\n")
    shown = shown.removesuffix("\nOptions:\n")
    yield f"\n{'###' if len(path) == 1 else '####'} troupe {' '.join(path)}\n\n```text\n{shown}```\n"
    for name in commands_in(text):
        yield from command_sections(troupe, *path, name)


def commands_page(troupe: Path) -> str:
    page = head(
        "Commands",
        "what `troupe help COMMAND` prints",
        "These are the commands of `troupe`. A [program of your own](../guides/durable-actors.md) has its commands "
        "under its own\nname, such as `bank node`. Commands that ask a running node take its address from "
        "[`--api`](http-api.md#commands).\n"
        "The exit code is 0 for success, 1 for a failure, 2 for a wrong command line or setting, "
        "and 3 if only a part was done.",
    )
    sections = re.findall(r"^(\w.*):\n((?:  .*\n)+)", output(troupe, "--help"), re.MULTILINE)
    groups = {title: names for title, rows in sections if (names := commands_in(rows))}
    links = [(title, ", ".join(f"[{name}](#troupe-{name})" for name in names)) for title, names in groups.items()]
    page += "\n" + table(["group", "commands"], links)
    for title, names in groups.items():
        page += f"\n## {title}\n" + "".join(text for name in names for text in command_sections(troupe, name))
    return page


def settings_of(program: Path, work: Path) -> dict[str, list[str]]:
    """A row for each key. Only the manual page has the limits and flags."""
    output(program, "man", work)
    roff = (work / f"{program.name}-node.1").read_text().partition(".SH SETTINGS")[2]
    for escape, letter in ((r"\fB", ""), (r"\fR", ""), (r"\&", ""), (r"\-", "-"), (r"\(aq", "'"), (r"\(ti", "~")):
        roff = roff.replace(escape, letter)
    items = re.findall(r"^\.TP\n([\w.]+)(?:, (\S+))?\n(.*) \(default: .*\)$", roff, re.MULTILINE)
    described = {key: (flag, meaning) for key, flag, meaning in items}
    rows = {}
    for key, default in re.findall(r"^([\w.]+) = (.*?)  # ", output(program, "config", "show"), re.MULTILINE):
        flag, meaning = described[key]
        rows[key] = [code([key.partition(".")[2]]), code([flag]) if flag else "", code([default]), meaning]
    return rows


def settings_page(programs: Sequence[Path], work: Path) -> str:
    page = head(
        "Settings",
        "`config show` and the manual page of `node`, of the programs `troupe` and `bank`",
        "A setting can come from a flag, a variable, a TOML file (`--config FILE`) or its default. The first of these "
        "wins. The key\n`data` of the section `[node]` is called `node.data` in messages, and its variable is "
        "`TROUPE_NODE_DATA`. In a variable,\ncommas separate the items of a list; the flag of a list is repeated. "
        "A program only has the sections of the services that it\nruns. [Running a node](../guides/operations.md) "
        "explains how to check and reload settings.",
    )
    sections: dict[str, dict[str, list[str]]] = {}
    for program in programs:
        for key, row in settings_of(program, work).items():
            sections.setdefault(key.partition(".")[0], {}).setdefault(key, row)
    for name, rows in sections.items():
        about = f"{SETTING_SECTIONS[name]}\n\n" if name in SETTING_SECTIONS else ""
        page += f"\n## `[{name}]`\n\n{about}" + table(["key", "flag", "default", "meaning"], rows.values())
    return page


def fetch(api: str, path: str) -> str:
    """Empty unless the status is 200."""
    connection = http.client.HTTPConnection(api, timeout=PATIENCE_S)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.read().decode() if answer.status == http.client.OK else ""
    finally:
        connection.close()


@contextmanager
def running(words: Sequence[str | Path], log: Path, variables: Mapping[str, str]) -> Iterator[subprocess.Popen[bytes]]:
    with log.open("w") as file:
        process = subprocess.Popen(
            [*words, "--api", FREE_PORT],
            stdin=subprocess.PIPE,
            stdout=file,
            stderr=file,
            env={**ENVIRONMENT, **variables},
        )
    try:
        yield process
    finally:
        process.terminate()  # and not kill: a worker has to end its child
        process.communicate(timeout=PATIENCE_S)


@dataclass
class Answers:
    metrics: str
    openapi: Any


def ask(words: Sequence[str | Path], work: Path, awaited: str, typed: str = "", **variables: str) -> Answers:
    """Starts a node or worker, and asks it when it is ready and has the metric `awaited`."""
    log = work / "log"
    with running(words, log, variables) as process:
        assert process.stdin
        process.stdin.write(typed.encode())
        process.stdin.flush()
        deadline = time.monotonic() + PATIENCE_S
        while process.poll() is None and time.monotonic() < deadline:
            api = re.search(r"\[API\] http://(127\.0\.0\.1:\d+)\D", log.read_text())
            if api and fetch(api[1], "/readyz") and awaited in (metrics := fetch(api[1], "/metrics")):
                return Answers(metrics, json.loads(fetch(api[1], "/api/v1/openapi.json")))
            time.sleep(0.05)
    sys.exit(f"{' '.join(map(str, words))} has not served {awaited}:\n{log.read_text()}")


def ask_all(troupe: Path, bank: Path, work: Path) -> list[Answers]:
    """Some metrics only exist with a voter, with a list for broadcasts, or with a collector of traces."""
    with socket.socket() as collector:
        collector.bind(("127.0.0.1", 0))
        node = ask(
            [troupe, "node", "--data", work / "node"],
            work,
            "troupe_peers_marked",
            "trust me\n",
            TROUPE_TRACE_OTLP=f"http://127.0.0.1:{collector.getsockname()[1]}",
            TROUPE_BROADCAST_MEMBERS="voting",
        )
    with_kinds = ask(
        [bank, "node", "--data", work / "bank"], work, "troupe_durable_shards", TROUPE_PUBLIC_LISTEN=FREE_PORT
    )
    folder: list[str | Path] = ["--folder", work / "cluster"]
    output(bank, "cluster", "init", *folder)
    flags = ["--name", "worker-1", "--store", "embedded", "--listen", FREE_PORT, "--address", "127.0.0.1"]
    return [node, with_kinds, ask([bank, "cluster", "worker", *folder, *flags], work, "troupe_cluster_ready")]


@dataclass
class Metric:
    meaning: str
    kind: str
    labels: dict[str, set[str]] = field(default_factory=dict)

    def labels_in_words(self) -> str:
        return "; ".join(
            f"`{name}`" if name in OPEN_LABELS else f"`{name}`: {code(sorted(values))}"
            for name, values in self.labels.items()
        )


def metrics_page(answers: Sequence[Answers]) -> str:
    page = head(
        "Metrics",
        "`/metrics` of a node of `troupe`, and of a node and a worker of `bank`",
        "Each node and worker serves these metrics for Prometheus at `/metrics` of its [HTTP API](http-api.md). "
        "Counters start at 0\nwhen the process starts. A process only has the metrics of the services that it runs. "
        "The two metrics about the collector\nof traces need the setting `trace.otlp`, and `troupe_peers_marked` "
        "appears with the first marked peer, such as a voter.",
    )
    metrics: dict[str, Metric] = {}
    text = "".join(each.metrics for each in answers)
    for name, meaning, kind, samples in re.findall(r"# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n((?:\w.*\n)*)", text):
        metric = metrics.setdefault(name, Metric(meaning, kind))
        for label, value in re.findall(r'(\w+)="(.*?)"', samples):
            if label != "le":  # the buckets of a histogram
                metric.labels.setdefault(label, set()).add(value)
    sections: dict[str, list[list[str]]] = {title: [] for title in [*METRIC_SECTIONS.values(), OTHER_METRICS]}
    for name, metric in sorted(metrics.items()):
        title = OTHER_METRICS if name in MISLEADING_METRICS else METRIC_SECTIONS.get(name.split("_")[1], OTHER_METRICS)
        row = [code([name]), metric.kind, metric.meaning, metric.labels_in_words()]
        sections[title].append(row)
    for title, rows in sections.items():
        page += f"\n## {title}\n\n" + table(["metric", "type", "meaning", "labels"], rows) if rows else ""
    return page


def resolved(document: Any, item: Any) -> Any:
    if "$ref" not in item:
        return item
    for step in item["$ref"].split("/")[1:]:
        document = document[step]
    return document


def route_row(document: Any, method: str, path: str, operation: Any) -> list[str]:
    parameters = [resolved(document, each) for each in operation.get("parameters", [])]
    body = resolved(document, operation.get("requestBody", {})).get("content", {})
    return [
        code([f"{method.upper()} {path}"]),
        f"{operation['summary']}. {operation.get('description', '')}".strip(),
        code(each["name"] for each in parameters if each["in"] != "path"),
        "" if not body else "JSON" if "application/json" in body else "bytes",
    ]


def routes_page(answers: Sequence[Answers]) -> str:
    page = head(
        "HTTP routes",
        "`/api/v1/openapi.json` of a node of `troupe`, and of a node and a worker of `bank`",
        "A process serves the routes of the services that it runs. [HTTP API](http-api.md) explains access, errors and "
        "formats. The\nOpenAPI document of a running node also has the schemas, the status codes, and a route for each "
        "message of its kinds.",
    )
    sections: dict[str, dict[tuple[str, str], list[str]]] = {}
    for document in (each.openapi for each in answers):
        for path, methods in document["paths"].items():
            for method, operation in methods.items():
                # The files of the page have no id, and the calls of one kind have one such as `account.Pay`.
                if operation.get("operationId", ".").isidentifier():
                    rows = sections.setdefault(operation["tags"][0], {})
                    rows[path, method] = route_row(document, method, path, operation)
    for tag, rows in sections.items():
        columns = ["route", "what it does", "query and headers", "body"]
        page += f"\n## {tag.capitalize()}\n\n" + table(columns, (rows[key] for key in sorted(rows)))
    # A worker adds these routes as any program can, so the document only has their paths.
    paths = {path: item for each in answers for path, item in each.openapi["paths"].items()}
    of_workers = sorted(
        (path, method) for path in paths if path.startswith("/api/v1/cluster") for method in paths[path]
    )
    page += "\n## Cluster\n\nWorkers and the controller also serve the routes behind the commands of "
    page += "[`cluster`](commands.md#troupe-cluster).\n\n"
    return page + "".join(f"- `{method.upper()} {path.replace('segment5', 'name')}`\n" for path, method in of_workers)


def make_pages(programs: Path) -> dict[str, str]:
    troupe, bank = programs / "troupe", programs / "bank"
    for program in (troupe, bank):
        if not program.is_file():
            sys.exit(f"there is no program {program} (build it first)")
    with tempfile.TemporaryDirectory() as folder:
        answers = ask_all(troupe, bank, Path(folder))
        return {
            "commands.md": commands_page(troupe),
            "settings.md": settings_page([troupe, bank], Path(folder)),
            "metrics.md": metrics_page(answers),
            "routes.md": routes_page(answers),
        }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, metavar="BIN_FOLDER", help="the folder with troupe and bank")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a page is out of date")
    options = parser.parse_args()
    outdated = []
    for name, text in make_pages(options.programs.resolve()).items():
        page = PAGES / name
        before = page.read_text() if page.exists() else ""
        if not options.check:
            page.write_text(text)
        elif before != text:
            outdated.append(name)
            sys.stdout.writelines(
                difflib.unified_diff(before.splitlines(True), text.splitlines(True), name, "programs")
            )
    if outdated:
        print(f"out of date: {', '.join(outdated)} (run tools/docs/reference.py {options.programs})")
    return 1 if outdated else 0


if __name__ == "__main__":
    sys.exit(main())
