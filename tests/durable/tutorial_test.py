# SPDX-License-Identifier: BSD-3-Clause
"""tutorial_test.py BUILD: follows both tutorials outside of the checkout, with an installed BUILD.

It covers the steps that need a compiler: the added check must find the bug, and the fix must pass. The other commands
of the pages are run by tests/docs/run_commands.py, with examples/bank and examples/shop."""

import os
import re
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path

from durable_node import REPOSITORY, DurableNode, eventually, expect, run

PATIENCE_S = 600


def blocks_of(page: str, language: str, containing: str = "") -> list[str]:
    found = re.findall(rf"^```{language}\n(.*?)^```$", (REPOSITORY / page).read_text(), re.MULTILINE | re.DOTALL)
    return [block for block in found if containing in block]


def shell(commands: str, exit_code: int = 0) -> str:
    done = subprocess.run(
        ["bash", "-ec", commands],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=PATIENCE_S,
        check=False,
    )
    assert done.returncode == exit_code, f"{commands}\nexit code {done.returncode}:\n{done.stdout}"
    return done.stdout


def expect_lines(shown: str, printed: str) -> None:
    """Numbers may differ, and three dots stand for any text."""
    for line in shown.splitlines():
        pattern = re.sub(r"\d+", r"\\d+", ".*".join(map(re.escape, line.split("..."))))
        assert re.search(pattern, printed), f"no line like '{line}' in:\n{printed}"


def shrunk_history(shrink: str, swept: str, failure: str) -> str:
    """Shrinks and replays the seed that has failed in a sweep. The failure must need no fault."""
    seed = re.search(r"replay: .*(--seed \d+)", swept)[1]
    shrunk = shell(re.sub(r"--seed \d+", seed, shrink))
    assert re.search(r"\b1 nodes?, 0 faults", shrunk), shrunk
    replayed = shell(shrunk.splitlines()[-1].removeprefix("replay: "), exit_code=1)
    assert failure in replayed, replayed
    return Path(re.search(r"report: (.*)", replayed)[1]).with_name("history.jsonl").read_text()


def follow_bank() -> None:
    blocks = partial(blocks_of, "docs/tutorial-durable-actors.md")
    [schema], [project], [program, check, fix] = blocks("fbs"), blocks("cmake", "project("), blocks("cpp")
    begin = "on(const bank::DepositT& deposit, troupe::turn&) {\n"
    # So the first program needs no build here.
    for name, text in (("bank.fbs", schema), ("bank.cpp", program.replace(begin, begin + fix))):
        expect(re.sub(r"\A(//.*\n)+", "", (REPOSITORY / "examples/bank" / name).read_text()), text)

    program = program[: program.index("int main(")] + check
    for name, text in (("bank.fbs", schema), ("bank.cpp", program), ("CMakeLists.txt", project)):
        Path(name).write_text(text)
    [first_build], [scenario], [sweep] = (blocks("sh", text) for text in ("cmake -S", "<<'END'\nformat", "build\nbank"))
    shell(first_build)
    os.environ["PATH"] = f"{Path.cwd() / 'build'}:{os.environ['PATH']}"
    shell(scenario[: scenario.index("bank lab sweep")])

    printed = shell(sweep, exit_code=1)
    [shown], [shrink] = blocks("text", "FAIL"), blocks("sh", "lab shrink")
    expect_lines(shown, printed)
    assert "Deposit" in shrunk_history(shrink, printed, "was overdrawn")

    expect(program.count(begin), 1)
    Path("bank.cpp").write_text(program.replace(begin, begin + fix))
    shell(sweep)


def edit_shop(old: str, new: str) -> None:
    program = Path("shop.cpp").read_text()
    expect(program.count(old), 1)
    Path("shop.cpp").write_text(program.replace(old, new))


def shell_at(node: DurableNode, commands: str) -> str:
    return shell(commands.replace("\n", f" --api {node.api}\n"))


def follow_shop() -> None:
    blocks = partial(blocks_of, "docs/tutorial-flows.md")
    [schema], [project], [program, check, fix, pause, version, guard] = map(blocks, ("fbs", "cmake", "cpp"))
    first_build, start, buy, begin, look, scenario, sweep, shrink, try_build, approve = blocks("sh")
    _, receipt, waiting, failure, refusal = blocks("text")
    # The first build already has the check, which saves one build.
    program = program[: program.index("int main(")] + check
    for name, text in (("shop.fbs", schema), ("shop.cpp", program), ("CMakeLists.txt", project)):
        Path(name).write_text(text)
    built = shell(first_build)
    assert "warning" not in built, built
    shop, state = Path.cwd() / "build/shop", Path.cwd() / "state"
    os.environ["PATH"] = f"{shop.parent}:{os.environ['PATH']}"

    with DurableNode(shop, state) as node:
        expect_lines(receipt, shell_at(node, buy))
        flow = shell_at(node, begin).strip()
        eventually(lambda: expect_lines(waiting, shell_at(node, look)))

        printed = shell(scenario + sweep, exit_code=1)
        expect_lines(failure, printed)
        assert "the card was declined" in shrunk_history(shrink, printed, "neither in stock nor paid for")
        edit_shop(re.search(r" *co_await troupe::any.*co_return[^\n]*\n", program, re.DOTALL)[0], fix)
        shell(sweep + try_build)

        edit_shop("    co_await flow.ask<stock>", pause + "    co_await flow.ask<stock>")
        expect_lines(f"{flow}\n{refusal}", shell(try_build, exit_code=1))
        node.process.kill()
    expect_lines(refusal, shell(f"{start.strip()} --api 127.0.0.1:0 </dev/null", exit_code=1))

    edit_shop(pause, guard)
    edit_shop('kind = "order";\n', 'kind = "order";\n' + version)
    shell(try_build)
    with DurableNode(shop, state) as node:
        shell_at(node, approve)
        eventually(lambda: expect_lines(receipt, node.command("durable", "flows", "show", "order", "ada", flow)))
        expect(shell_at(node, look), '{"free":7}\n')


def main(build: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        prefix = Path(folder) / "usr"
        run("cmake", "--install", build, "--prefix", prefix, timeout=PATIENCE_S)
        os.environ["CMAKE_PREFIX_PATH"] = str(prefix)
        for name, follow in (("bank", follow_bank), ("shop", follow_shop)):
            Path(folder, name).mkdir()
            os.chdir(Path(folder, name))
            follow()


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
