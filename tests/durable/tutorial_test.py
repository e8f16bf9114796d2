# SPDX-License-Identifier: BSD-3-Clause
"""tutorial_test.py BUILD: follows docs/tutorial-durable-actors.md outside of the checkout, with an installed BUILD.

It covers the steps that need a compiler: the added check must find the bug, and the fix must pass. The other commands
of the page are run by tests/docs/run_commands.py, with examples/bank."""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from durable_node import REPOSITORY, expect, run

PAGE = (REPOSITORY / "docs/tutorial-durable-actors.md").read_text()
PATIENCE_S = 600


def blocks(language: str, containing: str = "") -> list[str]:
    found = re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)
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


def follow_tutorial() -> None:
    [schema], [project], [program, check, fix] = blocks("fbs"), blocks("cmake", "project("), blocks("cpp")
    # So the first program needs no build here.
    for name, text in (("bank.fbs", schema), ("bank.cpp", program)):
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
    for line in shown.splitlines():
        assert re.search(re.sub(r"\d+", r"\\d+", re.escape(line)), printed), f"no line like '{line}' in:\n{printed}"
    seed = re.search(r"replay: .*(--seed \d+)", printed)[1]
    shrunk = shell(re.sub(r"--seed \d+", seed, shrink))
    assert re.search(r"\b1 nodes?, 0 faults", shrunk), shrunk
    replayed = shell(shrunk.splitlines()[-1].removeprefix("replay: "), exit_code=1)
    assert "was overdrawn" in replayed, replayed
    report = Path(re.search(r"report: (.*)", replayed)[1])
    assert "Deposit" in report.with_name("history.jsonl").read_text()

    begin = "on(const bank::DepositT& deposit, troupe::turn&) {\n"
    expect(program.count(begin), 1)
    Path("bank.cpp").write_text(program.replace(begin, begin + fix))
    shell(sweep)


def main(build: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        prefix, project = Path(folder) / "usr", Path(folder) / "bank"
        run("cmake", "--install", build, "--prefix", prefix, timeout=PATIENCE_S)
        os.environ.update(CMAKE_PREFIX_PATH=str(prefix), CMAKE_GENERATOR="Ninja")
        project.mkdir()
        os.chdir(project)
        follow_tutorial()


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
