# SPDX-License-Identifier: BSD-3-Clause
"""Which files are new. The linters and some of the rules apply only to those."""

from pathlib import Path

from sources import SKIPPED, Finding, tracked

OLD_FILES = "tools/check/old_files.txt"


def old_paths(root: Path) -> dict[str, int]:
    """Each listed path, with the number of its line."""
    lines = (root / OLD_FILES).read_text().splitlines()
    return {path: number for number, path in enumerate(lines, 1) if not path.startswith("#")}


def new_paths(root: Path) -> set[str]:
    """The files that are not listed as old, whether git tracks them or not."""
    return {path for path in tracked(root) if not path.startswith(SKIPPED)} - set(old_paths(root))


def stale_lines(root: Path) -> list[Finding]:
    """A line without a file would exempt the next file that gets its name."""
    return [
        Finding(OLD_FILES, number, "old-files", f"{path} is gone: delete this line, or name its new place")
        for path, number in old_paths(root).items()
        if not (root / path).exists()
    ]
