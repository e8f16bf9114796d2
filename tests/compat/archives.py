# SPDX-License-Identifier: BSD-3-Clause
"""Packs and unpacks recorded data, so that it depends neither on the machine that wrote it nor on today's date."""

from __future__ import annotations

import time
from pathlib import Path

from programs import run

# What is written in the future has not expired when it is checked, and what is written in the past is due.
FUTURE, PAST = "+70y", "-10y"
CERTIFICATES_USED_S = 9 * 365 * 86_400  # they last for ten years


def clock(shift: str) -> list[str]:
    """The words before a command that shift its date. Only recording needs that."""
    libraries = sorted(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    if not libraries:
        raise SystemExit("recording needs the package libfaketime")
    only_the_date = ["FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1"]
    return ["env", f"LD_PRELOAD={libraries[0]}", f"FAKETIME={shift}", *only_the_date]


def pack(folder: Path, archive: Path) -> None:
    for log in folder.rglob("*.log"):
        if log.parent.name not in ("promises", "log", "durable"):
            log.unlink()  # output of the processes, with paths of this machine
    names = sorted(path.name for path in folder.iterdir())
    run("tar", "-czf", archive, "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "-C", folder, *names)


def unpack(archive: Path, folder: Path) -> None:
    run("tar", "--extract", "--no-same-owner", "--file", archive, "--directory", folder)


def renew_if_outdated(program: Path, cluster: Path) -> None:
    """A recorded cluster runs with its own certificates for as long as they are valid."""
    age_s = time.time() - (cluster / "certificates/authority.pem").stat().st_mtime
    if not 0 <= age_s < CERTIFICATES_USED_S:
        run(program, "cluster", "renew", "--folder", cluster)
