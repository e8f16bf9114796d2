# SPDX-License-Identifier: BSD-3-Clause
"""compile_errors_test.py COMPILER 'FOLDER;...': the first error of a usual mistake says what to do, and
<troupe/actor.hpp> needs no header of CAF. The folders are the include path of examples/bank."""

import os
import subprocess
import sys

from durable_node import REPOSITORY, expect, run

BANK = (REPOSITORY / "examples/bank/bank.cpp").read_text()
COMPILE = [sys.argv[1], "-std=c++23", *(f"-I{folder}" for folder in sys.argv[2].split(";") if folder), "-xc++", "-"]
# A kind with an internal message, and all that may be done with it.
INTERNAL = """
struct teller : account {
  using takes = troupe::messages<bank::PayT>;
  using internal = troupe::messages<bank::DepositT, bank::BalanceT>;
  using tasks = troupe::messages<bank::PayT>;
  static bank::DepositT run(const bank::PayT&, troupe::task&) { return {}; }
};
void from_an_actor(troupe::turn& turn) {
  turn.send<teller>("ada", bank::DepositT{});
  turn.ask<teller>("ada", bank::BalanceT{});
}
template <class Kind>
auto made = troupe::durable::kind_of<Kind>();
auto valid = made<teller>;
"""


def check_mistake(right: str, wrong: str, sentence: str) -> None:
    expect(BANK.count(right), 1)
    done = subprocess.run(
        [*COMPILE, "-fsyntax-only"], input=BANK.replace(right, wrong), capture_output=True, text=True, check=False
    )
    errors = [line for line in done.stderr.splitlines() if "error: " in line]
    assert done.returncode != 0 and sentence in errors[0], f"the first error lacks '{sentence}':\n{done.stderr}"


def check_each_mistake(sentences: dict[str, str]) -> None:
    """Compiles the mistakes together, to save time. Each must give one error with its sentence, and no other."""
    source = BANK + INTERNAL + "\n".join(sentences)
    done = subprocess.run([*COMPILE, "-fsyntax-only"], input=source, capture_output=True, text=True, check=False)
    errors = [line for line in done.stderr.splitlines() if "error: " in line]
    for sentence in sentences.values():
        assert any(sentence in error for error in errors), f"no error has '{sentence}':\n{done.stderr}"
    assert len(errors) == len(sentences), done.stderr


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
check_each_mistake(
    {
        'void outside(troupe::user& user) { user.call<teller>("ada", bank::DepositT{}); }': "so only actors, timers",
        "struct twice : account { using internal = troupe::messages<bank::PayT>; };"
        "auto a = made<twice>;": "troupe: a message is both in",
        "struct deaf : account { using internal = troupe::messages<bank::AccountT>; };"
        "auto b = made<deaf>;": "troupe: a message in the kind's `internal` has no handler",
        'struct lossy { static constexpr auto kind = "l"; using takes = troupe::messages<>; bank::AccountT state_; };'
        "auto l = made<lossy>;": "write `static constexpr bool in_memory = true;`",
        "struct torn : account { static constexpr bool in_memory = true; };"
        "auto t = made<torn>;": "Remove those, or `in_memory`",
        "struct wide : account { using opens = takes; }; auto o = made<wide>;": "must say to whom",
        'struct loud : account { static constexpr troupe::stored_log<bank::PayT> l{"l", {.is_open = true}};'
        "using keeps = troupe::collections<l>; }; auto p = made<loud>;": "must say to whom",
        "struct leaky : teller { using opens = internal;"
        "static bool allows(const troupe::caller&, std::string_view); };"
        "auto q = made<leaky>;": "must be in its `takes`, too",
        "struct odd : account { static void migrate(bank::AccountT&, bank::PayT, unsigned); };"
        "auto c = made<odd>;": "troupe: write `static void migrate(",
        "struct both : account { static void migrate(bank::AccountT&, unsigned);"
        "static void migrate(bank::AccountT&, const bank::PayT&, unsigned); };"
        "auto d = made<both>;": "troupe: the kind has two functions `migrate`",
    }
)
expect(headers_of_caf("troupe/actor.hpp"), [])
assert headers_of_caf("troupe/service.hpp"), "this test cannot see the headers of CAF"
