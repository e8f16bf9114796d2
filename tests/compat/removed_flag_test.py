#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""removed_flag_test.py TROUPE: check.py fails for a program whose help has a flag only in examples, and names it."""

import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from programs import expect

HERE = Path(__file__).resolve().parent
WRAPPER = """#!/bin/sh
[ "$*" = "node --help" ] || exec {troupe} "$@"
{troupe} "$@" | grep -v "^ *--no-repl"
cat <<'END'

  troupe node --no-repl
  troupe node \\
    --no-repl

Example:
  troupe node
    --no-repl
END
"""


def main() -> None:
    troupe = shlex.quote(str(Path(sys.argv[1]).resolve()))
    with tempfile.TemporaryDirectory() as work:
        wrapper = Path(work, "troupe")
        wrapper.write_text(WRAPPER.format(troupe=troupe))
        wrapper.chmod(0o700)
        check = [sys.executable, "-B", HERE / "check.py", "surface", wrapper, HERE / "releases/451e352"]
        done = subprocess.run(check, capture_output=True, text=True, check=False)
    expect(done.stderr.splitlines()[-2:], ["AssertionError: gone since 451e352:", "flag node --no-repl"])
    expect(done.returncode, 1)


if __name__ == "__main__":
    main()
