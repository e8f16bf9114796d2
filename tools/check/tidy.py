# SPDX-License-Identifier: BSD-3-Clause
"""Runs clang-tidy for lint.py.

Nearly all of its time goes into the headers of the libraries. So files are checked together, as a unity build
compiles them, and a file that has passed is not checked again until something that it depends on changes."""

import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

TIDY, SCAN_DEPS, COMPILER = PROGRAMS = ("clang-tidy-22", "clang-scan-deps-22", "clang++-22")
CONFIGURATION = Path(__file__).resolve().parents[2] / ".clang-tidy"
# The analyzer is slow, and the others look only at the file that is named on the command line.
FULL_CHECKS = "clang-analyzer-*,-clang-analyzer-optin.*,misc-unused-alias-decls,misc-unused-using-decls"
BATCH_FILES_MAX = 100  # bounds the memory of a run, and leaves work for each core
CACHE_SECONDS_MAX = 30 * 24 * 3600  # since the last use
DIAGNOSTIC = re.compile(r"^(?:(\S.*?):\d+:\d+: )?(warning|error): .*(?:\n(?!(?:\S.*?: )?(?:warning|error): ).+)*", re.M)
# A library or a schema has chosen the name of a class that is only declared.
FOREIGN_NAME = re.compile(r"\[readability-identifier-naming\]\n *\d+ \| *(?:class|struct) \w+;")
# A std::function frees its target. The analyzer misses that if the function is in a braced list or a capture.
FUNCTION_TARGET = re.compile(r"NewDeleteLeaks\]\n.*/bits/std_function\.h:\d+:\d+: note: Memory is allocated", re.S)
ENTRY_POINT = re.compile(r"\bint\s+(?:main|LLVMFuzzerTestOneInput)\s*\(")


@dataclass(frozen=True)
class Diagnostic:
    path: Path | None
    text: str
    is_error: bool  # the code does not compile, so it was not checked


def compiler_flags(build: Path) -> list[str]:
    """The include paths, definitions and standard of all sources together. The other flags may be those of g++."""
    flags: dict[tuple[str, ...], None] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        for word, following in zip(words, [*words[1:], ""], strict=True):
            if word == "-isystem":
                flags[word, following] = None
            elif word.startswith(("-I", "-D", "-std=")) and word != "-DNDEBUG":
                flags[(word,)] = None
    return ["-xc++", "-w", *(word for flag in flags for word in flag)]


def dependencies(files: list[Path], flags: list[str]) -> dict[Path, set[Path]]:
    """Each file with itself and all that it includes. A file with an include that is not found is left out."""
    compiler = shutil.which(COMPILER)
    units = [{"directory": "/", "file": str(file), "arguments": [compiler, *flags, "-c", str(file)]} for file in files]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as database:
        json.dump(units, database)
        database.flush()
        command = [SCAN_DEPS, "-format=experimental-full", "-compilation-database", database.name]
        scan = subprocess.run(command, capture_output=True, text=True, check=False)
    return {
        Path(job["input-file"]): {resolved(path) for path in job["file-deps"]}
        for unit in json.loads(scan.stdout or "{}").get("translation-units", [])
        for job in unit["commands"]
    }


@functools.cache
def resolved(path: str) -> Path:
    return Path(path).resolve()


@functools.cache
def digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def open_cache() -> Path:
    """A folder with an empty file for each check that has passed. It outlives the build folder."""
    folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "troupe" / "clang-tidy"
    folder.mkdir(parents=True, exist_ok=True)
    for entry in folder.iterdir():
        if entry.stat().st_mtime < time.time() - CACHE_SECONDS_MAX:
            entry.unlink(missing_ok=True)
    return folder


def batches(root: Path, files: list[Path]) -> list[list[Path]]:
    """Groups the files of each layer and each tier of tests, in which the unity build keeps names unique."""
    groups: defaultdict[tuple[str, ...], list[Path]] = defaultdict(list)
    for file in sorted(files):
        parts = file.relative_to(root).parts
        is_program = ENTRY_POINT.search(file.read_text(errors="replace"))
        groups[parts if is_program else parts[: 2 if parts[0] == "tests" else 1]].append(file)
    step = BATCH_FILES_MAX
    return [group[first : first + step] for group in groups.values() for first in range(0, len(group), step)]


def run_tidy(file: Path, options: list[str]) -> list[Diagnostic]:
    run = subprocess.run([TIDY, str(file), *options], capture_output=True, text=True, errors="replace", check=False)
    found = [
        Diagnostic(resolved(match[1]) if match[1] else None, match[0], match[2] == "error")
        for match in DIAGNOSTIC.finditer(run.stdout)
        if not FOREIGN_NAME.search(match[0]) and not FUNCTION_TARGET.search(match[0])
    ]
    if run.returncode != 0 and not any(diagnostic.is_error for diagnostic in found):
        found.append(Diagnostic(None, f"{TIDY} failed on {file}:\n{run.stderr}", True))
    return found


def run_together(batch: list[Path], options: list[str]) -> list[tuple[list[Path], list[Diagnostic]]]:
    """Checks the files as one. If they do not compile that way, as when two define one name, it halves the batch."""
    with tempfile.NamedTemporaryFile("w", suffix=".cpp") as unit:
        unit.writelines(f'#include "{file}"\n' for file in batch)
        unit.flush()
        found = run_tidy(Path(unit.name), options)
    if len(batch) > 1 and any(diagnostic.is_error for diagnostic in found):
        half = len(batch) // 2
        return run_together(batch[:half], options) + run_together(batch[half:], options)
    return [(batch, found)]


def check(root: Path, files: list[Path], build: Path, full: bool) -> tuple[list[str], int]:
    """The findings in `files`, and how many of the files were known to pass."""
    flags = compiler_flags(build)
    checks = [f"--checks={FULL_CHECKS}"] if full else []
    options = ["--quiet", f"--config-file={CONFIGURATION}", *checks, "--", *flags]
    version = subprocess.check_output([TIDY, "--version"], text=True).partition("Host CPU")[0]
    setup = [version, digest(CONFIGURATION), digest(Path(__file__)), *checks, *flags]
    included, cache, linted = dependencies(files, flags), open_cache(), set(files)

    def cache_entry(file: Path) -> Path:
        contents = sorted(f"{path} {digest(path)} {path in linted}" for path in included[file])
        # Without the places of the folders, so that checkouts share their results.
        key = "\n".join([str(file), *setup, *contents]).replace(str(build), "BUILD").replace(str(root), "ROOT")
        return cache / hashlib.sha256(key.encode()).hexdigest()

    entries = {file: cache_entry(file) for file in included}
    passed = {file for file, entry in entries.items() if entry.exists()}
    for file in passed:
        entries[file].touch()

    def check_batch(batch: list[Path]) -> list[str]:
        findings = []
        for part, found in [(batch, run_tidy(batch[0], options))] if full else run_together(batch, options):
            counted = [diagnostic for diagnostic in found if diagnostic.is_error or diagnostic.path in linted]
            findings += [diagnostic.text for diagnostic in counted]
            for file in entries.keys() & part:
                if not any(diagnostic.is_error or diagnostic.path in included[file] for diagnostic in counted):
                    entries[file].touch()
        return findings

    unchecked = linted - passed
    alone = unchecked if full else unchecked - included.keys()  # a missing include would fail the whole batch
    work = [[file] for file in alone] + batches(root, list(unchecked - alone))
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = pool.map(check_batch, sorted(work, key=len, reverse=True))
        return sorted({text for findings in results for text in findings}), len(passed)
