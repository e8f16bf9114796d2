#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The style and layer check: prints `path:line: rule: text` for each finding and exits 1 if there is one."""
import argparse
import pathlib
import sys

import budgets
import classes
import history
import layers
import sources
import style

RULES = layers.RULES + style.RULES + budgets.RULES + classes.RULES


def findings(root, new_paths):
    tree = sources.load(root, new_paths)
    return [finding for rule in RULES for finding in rule(tree)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[2])
    root = parser.parse_args().root
    found = findings(root, history.new_paths(root)) + history.stale_lines(root)
    for finding in found:
        print(finding)
    print(f"{len(found)} findings by {len(RULES)} rules", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
