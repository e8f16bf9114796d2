#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the commands of the documentation: the `sh` blocks of each page, in order, in a temporary folder, with the built
programs on the path. If the next block is `text`, its lines must appear in the output, in this order.

A comment in the line before a block says what is special about it:
  <!-- own terminal -->      Each line runs in a terminal of its own, until the end of the page. Lines of the `text` block that
                             begin with ">" are typed there.
  <!-- not run: REASON -->   It is skipped. So are blocks that install or build something, which need no comment.
"""
import argparse
import doctest
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"(?:^<!-- (?P<comment>.*) -->\n)?^```(?P<kind>\w+)\n(?P<body>.*?)^```$", re.MULTILINE | re.DOTALL)
INSTALLS = re.compile(r"^(sudo|apt|apt-get|cmake|ctest|ninja|tools/dev|c\+\+|docker|systemctl)(\s|$)", re.MULTILINE)
BLOCK_SECONDS = 90
TERMINAL_SECONDS = 40  # until a program has printed a line; others may use the machine
# A failed check of the laboratory is a result. All other commands have to succeed.
PRELUDE = r"""trap 'code=$?; [[ $code = 1 && $BASH_COMMAND == troupe\ lab* ]] || { echo "exit code $code: $BASH_COMMAND"; exit 99; }' ERR
"""
# What differs from run to run.
VARIES = [(re.compile(pattern), name) for pattern, name in (
    (r"\bi:[0-9a-f]{6}\b", "i:ID"), (r"\b12D3KooW(\w+|\.\.+)", "PEER"), (r"\b[0-9a-f]{32}\b", "TRACE"),
    (r"\b\d+(\.\d+)? (us|ms|s)\b", "TIME"), (r"(?<=127\.0\.0\.1:)\d+|(?<=/tcp/)\d+", "PORT"))]


def plain(line):
    for pattern, name in VARIES:
        line = pattern.sub(name, line)
    return line


def matches(line, wanted):
    """Dots in the page replace a part of the line.

    >>> matches("  ok   agreement   20 slots of i:0a1b2c in 3.5 ms", "ok   agreement .. slots of i:8f4e12 in 612 ms")
    True
    >>> matches("  ok   agreement   20 slots", "FAIL agreement ..") or matches("20 slots", "2 slots")
    False
    """
    parts = [re.escape(part.strip()) for part in re.split(r"\.{2,}", plain(wanted))]
    return re.fullmatch(".*".join(parts), plain(line).strip()) is not None


def missing(wanted, printed):
    """The first of the wanted lines that was not printed behind those before it.

    >>> missing(["b", "c"], ["a", "b", "..", "c"]), missing(["c", "b"], ["a", "b", "c"])
    (None, 'b')
    """
    rest = iter(printed)
    return next((one for one in wanted if not any(matches(line, one) for line in rest)), None)


class Shell:
    """Its output goes to a file, so nobody waits for programs that it leaves in the background."""

    def __init__(self, commands, folder, path):
        self.output = tempfile.NamedTemporaryFile()
        environment = {**os.environ, "PATH": f"{path}{os.pathsep}{os.environ['PATH']}", "CURL_HOME": folder}
        self.process = subprocess.Popen(["bash", "-c", PRELUDE + commands + "\n:"], cwd=folder, env=environment, stdin=subprocess.PIPE,
                                        stdout=self.output, stderr=subprocess.STDOUT, start_new_session=True)

    def lines(self):
        return pathlib.Path(self.output.name).read_text(errors="replace").splitlines()

    def type(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def finish(self):
        self.process.stdin.close()
        try:
            return self.process.wait(BLOCK_SECONDS) == 0
        except subprocess.TimeoutExpired:
            return False

    def kill(self, how):
        try:
            os.killpg(self.process.pid, how)
        except ProcessLookupError:
            pass


def until(holds):
    end = time.monotonic() + TERMINAL_SECONDS
    while not holds() and time.monotonic() < end:
        time.sleep(0.05)
    return holds()


def converse(shell, shown):
    """Types what the page types, and waits for what it shows. Returns the line that did not come."""
    if not shown:  # until it has started, and says no more
        until(lambda: shell.lines() or shell.process.poll() is not None)
        time.sleep(1)
        return None if shell.process.poll() is None else "(it has ended)"
    wanted = []
    for line in shown:
        if line.startswith(">"):
            time.sleep(0.3)  # as people do
            shell.type(line[2:])
        else:
            wanted.append(line)
            if not until(lambda: missing(wanted, shell.lines()) is None):
                return line
    return None


class Page:
    def __init__(self, path, programs):
        self.path, self.programs = path, programs
        self.text = (ROOT / path).read_text()
        self.shells, self.failure = [], None

    def start(self, commands):
        self.shells.append(Shell(commands, self.folder, self.programs))
        return self.shells[-1]

    def run_block(self, commands, terminal, shown):
        if terminal:
            *others, last = commands.splitlines()
            for one in others:
                if lost := converse(self.start(one), []):
                    return lost
            return converse(self.start(last), shown)
        shell = self.start(commands)
        return missing(shown, shell.lines()) if shell.finish() else "(all commands succeed)"

    def run(self):
        blocks = list(BLOCK.finditer(self.text))
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as self.folder:
            os.symlink(ROOT / "tools", f"{self.folder}/tools")
            for name in ("notes.txt", "holiday.mp4"):  # files that pages work with
                pathlib.Path(self.folder, name).write_bytes(os.urandom(1_500_000))
            pathlib.Path(self.folder, ".curlrc").write_text("silent\nshow-error\nfail\n")
            for block, after in zip(blocks, [*blocks[1:], None]):
                comment = block["comment"] or ""
                if block["kind"] != "sh" or comment.startswith("not run: ") or INSTALLS.search(block["body"]):
                    continue
                has_output = after and after["kind"] == "text" and not after["comment"]
                shown = after["body"].splitlines() if has_output else []
                lost = self.run_block(block["body"], comment == "own terminal", shown)
                if lost is not None:  # the blocks behind it may need this one
                    line = self.text.count("\n", 0, block.start("body"))
                    self.failure = "\n".join([f"{self.path}:{line}: missing: {lost}", *self.shells[-1].lines()[-40:]])
                    break
            self.end()

    def end(self):
        for shell in self.shells:
            shell.kill(signal.SIGTERM)
        for network in ("cluster", "localnet"):  # these go on in the background
            if pathlib.Path(self.folder, network).exists():
                subprocess.run([self.programs / "troupe", network, "down"], cwd=self.folder, timeout=BLOCK_SECONDS, capture_output=True)
        time.sleep(0.2)
        for shell in self.shells:
            shell.kill(signal.SIGKILL)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the built programs, such as build/dev/bin")
    parser.add_argument("pages", nargs="*", help="such as README.md; otherwise all")
    given = parser.parse_args()
    if doctest.testmod().failed:
        return 1
    folders = [page for folder in ("docs", "examples") for page in sorted((ROOT / folder).rglob("*.md"))]
    blocks, failures = 0, []
    for path in given.pages or ["README.md", *(str(page.relative_to(ROOT)) for page in folders)]:
        begun = time.monotonic()
        page = Page(path, given.programs.resolve())
        if "\n```sh\n" in page.text:
            page.run()
        blocks += len(page.shells)
        if page.shells:
            print(f"{path}: {time.monotonic() - begun:.1f} s", flush=True)
        if page.failure:
            failures.append(page.failure)
    print(f"{blocks} shells, {len(failures)} failures", *failures, sep="\n\n")
    return 1 if failures or not blocks else 0


if __name__ == "__main__":
    sys.exit(main())
