#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Finds the files that have changed, so that the slow checks can leave out the others. As a program, it prints how it
found them. CONTRIBUTING.md ("What has changed") gives the rules."""

import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
from sources import CPP, TOKEN, tracked  # noqa: E402

# A fresh clone does not say which commits are new, so all commits of so many hours before HEAD count as new.
WORK_HOURS = 6
# Unpacking gives all files of an archive one time, or times that are close together.
UNPACKING_S = 60


class NoHistoryError(Exception):
    """The checkout does not have the commit to compare with."""


@dataclass(frozen=True)
class Change:
    root: Path
    reason: str
    base: str | None = None  # without a base, every file counts as changed
    paths: frozenset[str] = frozenset()  # also those of deleted files

    def touches(self, *paths: str) -> bool:
        return self.base is None or not self.paths.isdisjoint(paths)

    def touches_code(self, path: str) -> bool:
        """Like `touches`, but a C++ file in which only comments have changed does not count."""
        if self.base is None or path not in self.paths or not path.endswith(CPP):
            return self.touches(path)
        before = ask_git(self.root, "cat-file", "blob", f"{self.base}:{path}")
        return before is None or code_of(before) != code_of((self.root / path).read_text(errors="replace"))

    def __str__(self) -> str:
        if self.base is None:
            return f"all files count as changed: {self.reason}"
        return f"{len(self.paths)} files have changed since {self.base[:9]}, {self.reason}"


def code_of(text: str) -> list[str]:
    """The lines of C++ without comments and empty lines."""
    code = TOKEN.sub(lambda token: " " if token[0].startswith("/") else token[0], text)
    return [line.rstrip() for line in code.splitlines() if line.strip()]


def git(root: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", "-c", "safe.directory=*", *arguments], cwd=root, text=True)


def ask_git(root: Path, *arguments: str) -> str | None:
    """What git prints, or None if it has no answer."""
    command = ["git", "-c", "safe.directory=*", *arguments]
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, errors="replace", check=False)
    return done.stdout.strip() if done.returncode == 0 else None


def since(root: Path, base: str, reason: str) -> Change:
    """Compares with the files as they are now, whether they are committed, or tracked at all, or not."""
    listing = git(root, "diff", "-z", "--name-only", "--no-renames", base, "--")
    listing += git(root, "ls-files", "-z", "--others", "--exclude-standard")
    return Change(root, reason, base, frozenset(filter(None, listing.split("\0"))))


def guess(root: Path, head: str) -> Change:
    if ask_git(root, "rev-parse", "--is-shallow-repository") != "false":
        return Change(root, "the clone is shallow")
    fork = ask_git(root, "merge-base", head, "@{upstream}")
    if fork and fork != head:
        return since(root, fork, "where this branch left its upstream branch")
    until = int(git(root, "show", "--no-patch", "--format=%ct", head)) - WORK_HOURS * 3600 - 1
    if older := ask_git(root, "rev-list", "-1", "--first-parent", f"--min-age={until}", head):
        return since(root, older, f"the last commit that is more than {WORK_HOURS} hours older than HEAD")
    return Change(root, f"no commit is more than {WORK_HOURS} hours older than HEAD")


def edited(root: Path) -> Change:
    """Without a history, the files count that were written after the archive was unpacked."""
    if os.environ.get("CI") == "true":
        return Change(root, "continuous integration has no git history to compare with")
    times = {path: (root / path).stat().st_mtime for path in tracked(root)}
    unpacked = min(times.values()) + UNPACKING_S
    paths = frozenset(path for path, written in times.items() if written > unpacked)
    return Change(root, "as their times say", "unpacking", paths)


def find(root: Path) -> Change:
    """In a clone, the result is only empty if TROUPE_BASE asks for that."""
    head = ask_git(root, "rev-parse", "--verify", "HEAD") if (root / ".git").exists() else None
    wanted = os.environ.get("TROUPE_BASE")
    if wanted == "none":
        return Change(root, "TROUPE_BASE is none")
    if wanted:
        base = head and ask_git(root, "rev-parse", "--verify", "--end-of-options", f"{wanted}^{{commit}}")
        if not base:
            raise NoHistoryError(f"TROUPE_BASE is '{wanted}', but this clone has no such commit.")
        return since(root, base, "which TROUPE_BASE names")
    if not head:
        return edited(root)
    change = guess(root, head)
    return change if change.paths or not change.base else Change(root, f"no file differs from {change.base[:8]}")


def find_or_exit(root: Path) -> Change:
    try:
        change = find(root)
    except NoHistoryError as error:
        sys.exit(str(error))
    print(change, file=sys.stderr)
    return change


if __name__ == "__main__":
    find_or_exit(Path(__file__).resolve().parents[2])
