#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the linters and type checkers on the new files (history.py says which these are), and exits 1 if one of them
has a finding or cannot run. docs/decisions/0021-linters.md gives the reasons."""

import argparse
import fcntl
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
import change  # noqa: E402
import history  # noqa: E402
import tidy  # noqa: E402

PROJECT = Path(__file__).resolve().parents[2]
PINS = PROJECT / "tools/check/linters"
INSTALLED = PROJECT / "build/linters"
CLANG_FORMAT = ["clang-format-19", f"--style=file:{PROJECT / '.clang-format'}"]
LANGUAGES = {".cpp": "c++", ".hpp": "c++", ".py": "python", ".sh": "shell", ".bash": "shell"}
LANGUAGES |= dict.fromkeys((".js", ".mjs", ".cjs"), "javascript")
INTERPRETERS = {r"python[\d.]*": "python", r"(?:ba|da)?sh": "shell"}

Command = Sequence[str | Path]


class LintError(Exception):
    """A linter has findings or cannot run. The text is for the user."""


@dataclass(frozen=True)
class Job:
    root: Path
    files: list[str]  # relative to root
    build: Path | None
    full: bool


def require(*programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise LintError(f"{program} is not installed: `tools/dev lint` installs what the linters need")


def run(command: Command, folder: Path) -> None:
    require(str(command[0]))
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise LintError(done.stdout.strip() or f"{command[0]} ended with {done.returncode}")


def install(name: str, pins: list[str], commands: list[Command]) -> Path:
    """A folder with copies of the files `pins`, in which `commands` have run. It is made anew when a pin changes."""
    folder = INSTALLED / name
    wanted = "\n".join([sys.version, str(folder), *((PINS / pin).read_text() for pin in pins)])
    stamp = folder / "installed"
    INSTALLED.mkdir(parents=True, exist_ok=True)
    with (INSTALLED / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests run side by side
        if not stamp.exists() or stamp.read_text() != wanted:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            for pin in pins:
                shutil.copy(PINS / pin, folder)
            for command in commands:
                run(command, folder)
            stamp.write_text(wanted)
    return folder


def python_tool(name: str, folder: str = "python", pins: str = "requirements.txt") -> Path:
    programs = INSTALLED / folder / "bin"
    pip: Command = [programs / "pip", "install", "--no-deps", "--only-binary=:all:", "-r", pins]
    install(folder, [pins], [[sys.executable, "-m", "venv", "."], pip])
    return programs / name


def node_tools() -> Path:
    require("node")
    npm = ["npm", "ci", "--ignore-scripts", "--include=dev", "--no-audit", "--no-fund"]
    return install("node", ["package.json", "package-lock.json", "eslint.config.mjs"], [npm])


def clang_format(job: Job) -> None:
    run([*CLANG_FORMAT, "--dry-run", "--Werror", "--ferror-limit=3", *job.files], job.root)


def clang_tidy(job: Job) -> None:
    require(*tidy.PROGRAMS)
    if not job.build or not (job.build / "compile_commands.json").exists():
        raise LintError("clang-tidy needs --build with a folder that has a compile_commands.json")
    findings, cached = tidy.check(job.root, [job.root / file for file in job.files], job.build.resolve(), job.full)
    print(f"{cached} files have passed clang-tidy before", file=sys.stderr)
    if findings:
        raise LintError("\n".join(findings))


def ruff(job: Job) -> None:
    options = ["--no-cache", "--output-format=concise", f"--config={PROJECT / '.ruff.toml'}"]
    run([python_tool("ruff"), "check", *options, *job.files], job.root)


def mypy(job: Job) -> None:
    command: Command = [python_tool("mypy"), f"--config-file={PROJECT / '.mypy.ini'}", f"--cache-dir={os.devnull}"]
    findings = []
    # Scripts import their neighbours, and two folders may each have a module of one name.
    for folder in sorted({os.path.dirname(file) for file in job.files}):
        try:
            run([*command, *(file for file in job.files if os.path.dirname(file) == folder)], job.root)
        except LintError as error:
            findings.append(str(error))
    if findings:
        raise LintError("\n".join(findings))


def shellcheck(job: Job) -> None:
    options = ["--norc", "--format=gcc", "--external-sources", "--source-path=SCRIPTDIR"]
    run(["shellcheck", *options, *job.files], job.root)


def eslint(job: Job) -> None:
    tools = node_tools()
    options = ["--max-warnings=0", f"--config={tools / 'eslint.config.mjs'}"]
    run([tools / "node_modules/.bin/eslint", *options, *job.files], job.root)


def tsc(job: Job) -> None:
    modules = node_tools() / "node_modules"
    options = {
        **dict.fromkeys(("allowJs", "checkJs", "noEmit", "skipLibCheck"), True),
        "strict": False,
        "target": "es2024",
        "module": "preserve",
        "typeRoots": [f"{modules}/@types"],
        "types": ["node"],
        "paths": {"*": [f"{modules}/*"], "/api/v1/troupe.js": [str(job.root / "node/public/troupe.d.ts")]},
    }
    files = [str(job.root / file) for file in job.files] + [str(PINS / "page.d.ts")]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as project:
        json.dump({"compilerOptions": options, "files": files}, project)
        project.flush()
        try:
            run([modules / ".bin/tsc", "--pretty", "false", "--project", project.name], job.root)
        except LintError as error:
            # tsc also reports on the older modules that a new one imports.
            reports = re.split(r"\n(?=\S)", str(error))
            places = [re.match(r"(.+?\.[cm]?js)\(\d+,\d+\): error TS(?!1\d{3}:)", report) for report in reports]
            counted = [text for text, place in zip(reports, places, strict=True) if not place or place[1] in job.files]
            if counted:
                raise LintError("\n".join(counted)) from None


@dataclass(frozen=True)
class Linter:
    check: Callable[[Job], None]
    language: str
    settings: tuple[str, ...]  # a change of one of these files can bring a finding in any file
    checks_types: bool = False  # tests need no types, and a change of one module can bring a finding in another


SCRIPT = "tools/check/lint.py"  # it has the options of all linters but clang-tidy
PYTHON_PINS, NODE_PINS = "tools/check/linters/requirements.txt", "tools/check/linters/package-lock.json"
LINTERS = {
    "clang-format": Linter(clang_format, "c++", (SCRIPT, ".clang-format")),
    "ruff": Linter(ruff, "python", (SCRIPT, PYTHON_PINS, ".ruff.toml")),
    "mypy": Linter(mypy, "python", (SCRIPT, PYTHON_PINS, ".mypy.ini"), checks_types=True),
    "shellcheck": Linter(shellcheck, "shell", (SCRIPT,)),
    "eslint": Linter(eslint, "javascript", (SCRIPT, NODE_PINS, "tools/check/linters/eslint.config.mjs")),
    "tsc": Linter(tsc, "javascript", (SCRIPT, NODE_PINS, "tools/check/linters/page.d.ts"), checks_types=True),
    "clang-tidy": Linter(clang_tidy, "c++", ("tools/check/tidy.py", ".clang-tidy")),
}


def language_of(file: Path) -> str | None:
    """By the extension, or else by the interpreter that the first line names."""
    if file.suffix in LANGUAGES:
        return LANGUAGES[file.suffix]
    with file.open("rb") as stream:
        first_line = stream.readline(200).decode(errors="replace")
    return next((name for program, name in INTERPRETERS.items() if re.match(rf"#!.*\b{program}\b", first_line)), None)


def new_files(root: Path) -> dict[str, str | None]:
    """The files to lint, and the language of each."""
    paths = sorted(history.new_paths(root))
    return {path: language_of(root / path) for path in paths if not (root / path).is_symlink()}


def affected(linter: Linter, files: list[str], changed: change.Change) -> list[str]:
    """Those of the files in which the change can have brought a finding."""
    has_module = any(LANGUAGES.get(Path(path).suffix) == linter.language for path in changed.paths)
    if changed.touches(*linter.settings) or (linter.checks_types and has_module):
        return files
    return [path for path in files if changed.touches(path, re.sub(r"\.cpp$", ".hpp", path))]


def passes(name: str, job: Job) -> bool:
    begun, verdict = time.monotonic(), "passed"
    try:
        if job.files:
            LINTERS[name].check(job)
    except LintError as error:
        print(error)
        verdict = "FAILED"
    print(f"{name}: {verdict}, {len(job.files)} files, {time.monotonic() - begun:.0f} s", flush=True)
    return verdict == "passed"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, help="folder with compile_commands.json and the generated headers")
    parser.add_argument("--full", action="store_true", help="check each C++ file alone, with the static analyzer")
    parser.add_argument("--changed", action="store_true", help="only the files that have changed (change.py)")
    parser.add_argument("--only", nargs="+", choices=LINTERS, default=list(LINTERS), help="run only these linters")
    parser.add_argument("--format", action="store_true", help="only format the new C++ files in place")
    parser.add_argument("--root", type=Path, default=PROJECT, help="the checkout to lint")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    try:
        languages = new_files(root)
        if arguments.format:
            if files := [path for path, language in languages.items() if language == "c++"]:
                run([*CLANG_FORMAT, "-i", *files], root)
            return 0
    except LintError as error:
        sys.exit(str(error))
    changed = change.find_or_exit(root) if arguments.changed else None
    verdicts = []
    for name in arguments.only:
        linter = LINTERS[name]
        files = [path for path, language in languages.items() if language == linter.language]
        files = [path for path in files if not (linter.checks_types and path.startswith("tests/"))]
        files = affected(linter, files, changed) if changed else files
        verdicts.append(passes(name, Job(root, files, arguments.build, arguments.full)))
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main())
