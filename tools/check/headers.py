#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Each header that embedders can include compiles alone: it includes what it uses."""
import argparse
import concurrent.futures
import itertools
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

from sources import Finding, load

LAYERS = ("messages", "transport", "actors", "node")
KEPT = ("-I", "-D", "-std=")


def flags_of(database):
    """The include paths, definitions and standard of all sources together."""
    flags = []
    for entry in json.loads(database.read_text()):
        words = shlex.split(entry["command"])
        for word, following in zip(words, words[1:] + [""]):
            found = [word, following] if word == "-isystem" else [word] if word.startswith(KEPT) else []
            if found and found not in flags:
                flags.append(found)
    return [word for found in flags for word in found]


def compile_alone(compiler, root, path, flags):
    cache = ["ccache"] if shutil.which("ccache") else []
    command = [*cache, compiler, "-fsyntax-only", "-w", *flags, "-I", str(root), "-x", "c++", "-c", path]
    done = subprocess.run(command, text=True, cwd=root, stderr=subprocess.PIPE, env=dict(os.environ, CCACHE_BASEDIR=str(root)))
    errors = [line for line in done.stderr.splitlines() if " error: " in line]
    return None if done.returncode == 0 else Finding(path, 1, "self-contained", errors[0] if errors else done.stderr[:200])


def findings(root, compiler, flags, jobs):
    headers = [source for source in load(root) if source.path.endswith(".hpp") and source.folder in LAYERS]
    # What a header includes first has nothing before it, so it is proved by that one.
    proved = {target for header in headers for _, target, _ in itertools.islice(header.includes(), 1)}
    paths = [header.path for header in headers if header.path not in proved]
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        runs = [pool.submit(compile_alone, compiler, root, path, flags) for path in paths]
        return len(paths), [run.result() for run in runs if run.result()]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[2])
    parser.add_argument("--build", type=pathlib.Path, required=True, help="folder with compile_commands.json")
    parser.add_argument("--compiler", default="c++")
    arguments = parser.parse_args()
    flags = flags_of(arguments.build / "compile_commands.json")
    count, found = findings(arguments.root, arguments.compiler, flags, os.cpu_count() or 2)
    for finding in found:
        print(finding)
    print(f"{count} headers compiled, {len(found)} findings", file=sys.stderr)
    return 1 if found or not count else 0


if __name__ == "__main__":
    sys.exit(main())
