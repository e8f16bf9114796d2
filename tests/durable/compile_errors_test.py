# SPDX-License-Identifier: BSD-3-Clause
"""compile_errors_test.py COMPILER 'FOLDER;...': the first error of a usual mistake says what to do, and
<troupe/actor.hpp> needs no header of CAF. The folders are the include path of examples/bank."""

import os
import subprocess
import sys

from durable_node import REPOSITORY, expect, run

BANK = (REPOSITORY / "examples/bank/bank.cpp").read_text()
COMPILE = [sys.argv[1], "-std=c++20", *(f"-I{folder}" for folder in sys.argv[2].split(";") if folder), "-xc++", "-"]


def check_mistake(right: str, wrong: str, sentence: str) -> None:
    expect(BANK.count(right), 1)
    done = subprocess.run(
        [*COMPILE, "-fsyntax-only"], input=BANK.replace(right, wrong), capture_output=True, text=True, check=False
    )
    errors = [line for line in done.stderr.splitlines() if "error: " in line]
    assert done.returncode != 0 and sentence in errors[0], f"the first error lacks '{sentence}':\n{done.stderr}"


def headers_of_caf(header: str) -> list[str]:
    return [path for path in run(*COMPILE, "-M", typed=f"#include <{header}>\n").split() if "/caf/" in path]


os.environ["LC_ALL"] = "C"
check_mistake(
    "bank::DepositT{.amount = payment.amount}",
    "bank::AccountT{}",
    "troupe: this kind of actor does not take this message",
)
check_mistake(
    "bank::AccountT on(const bank::BalanceT&, troupe::turn&) const { return state; }",
    "",
    "troupe: a message in the kind's `takes` has no handler",
)
expect(headers_of_caf("troupe/actor.hpp"), [])
assert headers_of_caf("troupe/service.hpp"), "this test cannot see the headers of CAF"
