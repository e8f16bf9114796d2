#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes a copy of a source file that can go wrong on request: mutate.py SOURCE OUT (NAME EXPRESSION|STATEMENT RIGHT WRONG)...

Where the source has RIGHT, the copy runs WRONG if the variable TROUPE_MUTATION is NAME. A statement comes without its semicolon.
RIGHT must occur exactly once, so a mutation that no longer fits its source fails the build instead of proving nothing.
"""
import itertools
import pathlib
import re
import sys

CHOICES = {
    "EXPRESSION": '(troupe::test::mutation == "{name}" ? ({wrong}) : ({otherwise}))',
    "STATEMENT": 'if (troupe::test::mutation == "{name}") {{ {wrong}; }} else {otherwise}',
}


def main() -> int:
    source, out, *mutations = sys.argv[1:]
    text = pathlib.Path(source).read_text()
    choices: dict[str, str] = {}
    for name, form, right, wrong in itertools.batched(mutations, 4, strict=True):
        if text.count(right) != 1:
            print(f"{source}: '{right}' occurs {text.count(right)} times instead of once: fit the mutation {name} to the source",
                  file=sys.stderr)
            return 1
        choices[right] = CHOICES[form].format(name=name, wrong=wrong, otherwise=choices.get(right, right))
    text = re.sub("|".join(map(re.escape, choices)), lambda found: choices[found[0]], text)
    pathlib.Path(out).write_text(f'#include "tests/mutation/mutation.hpp"\n#line 1\n{text}')
    return 0


if __name__ == "__main__":
    sys.exit(main())
