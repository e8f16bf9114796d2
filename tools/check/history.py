# SPDX-License-Identifier: BSD-3-Clause
"""Which files are new. The linters and some of the rules apply only to files that were added after a fixed commit."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from sources import SKIPPED

BASELINE = "01d6d71"


class NoHistoryError(Exception):
    """The checkout does not have the commit that tells old files from new ones."""


def git(root: Path, *arguments: str, index: Path | None = None) -> str:
    environment = dict(os.environ, GIT_INDEX_FILE=str(index)) if index else None
    command = ["git", "-c", "safe.directory=*", *arguments]
    return subprocess.check_output(command, cwd=root, env=environment, text=True)


def new_paths(root: Path, baseline: str = BASELINE) -> set[str]:
    """The files that `baseline` lacks, whether git tracks them or not. A file that was moved is not among them,
    as long as git finds half of its text unchanged."""
    need = f"The checks need the commit {baseline} to tell new files from old ones"
    if not (root / ".git").exists():
        raise NoHistoryError(f"{root} has no git history. {need}: use a clone, not an archive.")
    try:
        git(root, "rev-parse", "--quiet", "--verify", f"{baseline}^{{commit}}")
    except subprocess.CalledProcessError:
        raise NoHistoryError(f"The history of {root} is incomplete. {need}: run `git fetch --unshallow`.") from None
    with tempfile.TemporaryDirectory() as folder:
        # git finds moves only among the files of an index. A copy of it takes the untracked ones.
        index = Path(folder) / "index"
        shutil.copy2(root / git(root, "rev-parse", "--git-path", "index").strip(), index)
        git(root, "add", "--intent-to-add", ".", index=index)
        options = ["-z", "--name-only", "--find-renames", "-l0", "--diff-filter=A"]
        # Left out here already, or git could take a frozen copy for the place that a file has moved to.
        skipped = [f":(exclude){folder}" for folder in SKIPPED]
        added = git(root, "diff", *options, baseline, "--", *skipped, index=index)
    return set(filter(None, added.split("\0")))
