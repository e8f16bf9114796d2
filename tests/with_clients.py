# SPDX-License-Identifier: BSD-3-Clause
"""with_clients.py SCRIPT [ARGS]: runs a test with the libraries of tools/check/linters/clients.txt."""

import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tools/check"))
import lint  # noqa: E402

python = lint.python_tool("python", "clients", "clients.txt")
os.execv(python, [python, "-B", *sys.argv[1:]])
