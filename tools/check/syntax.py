#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the changed sources and tests compile on Debian 13, and exits 1 if one does not. It configures the
presets `ci` and `dev` in the root of tools/check/in_debian13, and runs their commands without generating code."""

import argparse
import functools
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
import change  # noqa: E402
import sources  # noqa: E402

PROJECT = Path(__file__).resolve().parents[2]
# A change of one of these files can break any test.
UNDER_ALL_TESTS = ("tests/support/catch3.hpp.in", "tools/packages.txt")
# The preset `dev` compiles each source alone, which takes several seconds for each. A larger change goes without it.
ALONE_MAX = 60
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.MULTILINE)


@dataclass(frozen=True)
class Unit:
    """One run of the compiler in the build."""

    file: Path
    flags: list[str]  # with the compiler, without input and output
    output: str
    members: list[Path]  # the file itself, or the sources that a generated file includes

    @property
    def precompiled_header(self) -> str | None:
        return self.flags[self.flags.index("-include") + 1] + ".gch" if "-include" in self.flags else None


def changed_files(found: change.Change) -> list[str]:
    all_tests = found.touches(*UNDER_ALL_TESTS)
    files = [path for path in sources.tracked(found.root) if path.endswith(sources.CPP)]
    return [path for path in files if (all_tests and path.startswith("tests/")) or found.touches_code(path)]


@functools.cache
def includes_of(root: Path, file: Path) -> list[Path]:
    folders = (root, root / "include", root / "examples", file.parent)
    places = (folder / name for name in INCLUDE.findall(file.read_text(errors="replace")) for folder in folders)
    return [place.resolve() for place in places if place.is_file()]


@functools.cache
def reached_from(root: Path, source: Path) -> set[Path]:
    reached: set[Path] = set()
    latest = {source}
    while latest:
        reached |= latest
        latest = {header for file in latest for header in includes_of(root, file)} - reached
    return reached


def sources_for(root: Path, files: set[Path], built: set[Path]) -> set[Path]:
    """Those of `files` that the build compiles, and for each header among `files` a source that includes it."""
    chosen = files & built
    for header in sorted(file for file in files if file.suffix == ".hpp"):
        candidates = [*({header.with_suffix(".cpp")} & built), *sorted(chosen), *sorted(built)]
        if user := next((source for source in candidates if header in reached_from(root, source)), None):
            chosen.add(user)
        else:
            print(f"not checked, as no source of the build includes it: {header.relative_to(root)}")
    return chosen


def units_of(root: Path, build: Path) -> list[Unit]:
    units = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file, words = Path(entry["file"]), shlex.split(entry["command"])
        members = [file]
        if not file.is_relative_to(root):
            included = includes_of(root, file) if file.exists() else []
            members = [source for source in included if source.suffix == ".cpp"]
        output = words.index("-o")
        units.append(Unit(file, words[:output], str(build / words[output + 1]), sorted(set(members))))
    return units


def passes(command: Sequence[str | Path], folder: Path) -> bool:
    """Prints the output of the command only if it fails."""
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        print(done.stdout.decode(errors="replace") or f"{command[0]} ended with {done.returncode}", flush=True)
    return done.returncode == 0


def generate_headers(build: Path) -> bool:
    outputs = subprocess.check_output(["ninja", "-t", "targets", "rule", "CUSTOM_COMMAND"], cwd=build, text=True)
    return passes(["ninja", *(path for path in outputs.splitlines() if path.endswith((".h", ".hpp")))], build)


def compiles_with(preset: str, root: Path, files: set[Path], build: Path) -> bool:
    if not passes(["cmake", "--preset", preset, "-B", build], root) or not generate_headers(build):
        return False
    units = units_of(root, build)
    chosen = sources_for(root, files, {source for unit in units for source in unit.members})
    needed = [unit for unit in units if chosen.intersection(unit.members)]
    headers = {unit.precompiled_header for unit in needed}

    def precompile(unit: Unit) -> bool:
        return passes([*unit.flags, "-o", unit.output, "-c", unit.file], build)

    def check(unit: Unit) -> bool:
        if unit.members != [unit.file]:  # the generated file loses the sources that have not changed
            unwanted = {f'#include "{source}"' for source in unit.members if source not in chosen}
            lines = unit.file.read_text().splitlines()
            unit.file.write_text("".join(f"{line}\n" for line in lines if line not in unwanted))
        return passes([*unit.flags, "-fsyntax-only", "-fmax-errors=10", unit.file], build)

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        if not all(list(pool.map(precompile, (unit for unit in units if unit.output in headers)))):
            return False
        verdicts = list(pool.map(check, needed))
    print(f"{preset}: {len(chosen)} sources checked in {len(needed)} units, of which {verdicts.count(False)} failed")
    return all(verdicts)


def compiles(root: Path, files: set[Path]) -> bool:
    """The unity build of `ci` hides missing includes and shadowed members, which would break the build of `dev`."""
    presets = ["ci"]
    if len(files) > ALONE_MAX:
        print(f"dev: not checked, as there are more than {ALONE_MAX} files: run `tools/dev build`")
    elif files:
        presets.append("dev")
    with tempfile.TemporaryDirectory() as builds:
        return all(compiles_with(preset, root, files, Path(builds, preset)) for preset in presets)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", help="check these files in place of the changed ones")
    parser.add_argument("--here", action="store_true", help="check the named files on this system, not in the root")
    arguments = parser.parse_args()
    named = {Path(file).resolve() for file in arguments.files}
    if wrong := [str(file) for file in named if not (file.is_file() and file.is_relative_to(PROJECT))]:
        parser.error(f"no files of this checkout: {' '.join(wrong)}")
    if arguments.here:
        return 0 if compiles(PROJECT, named) else 1
    files = [str(file.relative_to(PROJECT)) for file in named] or changed_files(change.find_or_exit(PROJECT))
    command = [str(PROJECT / "tools/check/in_debian13"), "python3", "tools/check/syntax.py", "--here", *files]
    return 1 if subprocess.run(command, check=False).returncode else 0


if __name__ == "__main__":
    sys.exit(main())
