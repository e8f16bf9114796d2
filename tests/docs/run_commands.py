#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the commands of the documentation: the `sh` blocks of each page, in order, in a temporary folder, with the built
programs on the path. If the next block is `text`, its lines must appear in the output, in this order.

A comment in the line before a block says what is special about it:
  <!-- own terminal -->      Each line runs in a terminal of its own, until the end of the page. Lines of the `text` block that
                             begin with ">" are typed there, and again if no answer comes.
  <!-- repeat until it works -->   It reads something that takes a moment to arrive.
  <!-- exits with 1 -->      Its last command must exit with 1, as a failed check of the laboratory does.
  <!-- not run: REASON -->   It is skipped. If it builds or installs something, name the test that covers it.
Any other comment is an error, and so is any other command that fails.

Pages name their ports. So this program moves to a network namespace that has only loopback. Where the system allows none, it takes
a lock, and several runs wait for each other.
"""
import argparse
import contextlib
import doctest
import fcntl
import os
import pathlib
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"(?:^<!-- (?P<comment>[^\n]*) -->\n)?^```(?P<kind>\w+)\n(?P<body>.*?)^```$", re.MULTILINE | re.DOTALL)
TERMINAL, REPEAT, FAILS, NOT_RUN = "own terminal", "repeat until it works", "exits with 1", "not run: "
LISTENS = re.compile(r"--(?:api 127\.0\.0\.1:|listen \S+/tcp/)(\d+)")
BLOCK_SECONDS = 240
RETYPE_SECONDS = 4  # a message is dropped while its actor starts
STOP_SECONDS = 10
TERMINAL_SECONDS = 40  # until a program has printed a line; others may use the machine
PRELUDE = r"""trap 'echo "exit code $?: $BASH_COMMAND"; exit 99' ERR
trap 'wait; exit' TERM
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
        self.commands = commands
        self.output = tempfile.NamedTemporaryFile()
        environment = {**os.environ, "PATH": f"{path}{os.pathsep}{os.environ['PATH']}", "CURL_HOME": folder}
        self.process = subprocess.Popen(["bash", "-c", PRELUDE + commands + "\n:"], cwd=folder, env=environment, stdin=subprocess.PIPE,
                                        stdout=self.output, stderr=subprocess.STDOUT, start_new_session=True)

    def lines(self):
        return pathlib.Path(self.output.name).read_text(errors="replace").splitlines()

    def type(self, line):
        with contextlib.suppress(BrokenPipeError):  # the missing answer is reported
            os.write(self.process.stdin.fileno(), line.encode() + b"\n")

    def finish(self):
        self.process.stdin.close()
        try:
            return self.process.wait(BLOCK_SECONDS) == 0
        except subprocess.TimeoutExpired:
            return False

    def kill(self, how):
        """Returns whether one of its processes was left. With 0, it only looks."""
        self.process.poll()
        try:
            os.killpg(self.process.pid, how)
        except ProcessLookupError:
            return False
        return True


def until(holds, seconds=TERMINAL_SECONDS, pause=0.05):
    end = time.monotonic() + seconds
    while not holds():
        if time.monotonic() >= end:
            return False
        time.sleep(pause)
    return True


def listens(port):
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex(("127.0.0.1", int(port))) == 0


def converse(shell, shown):
    """Types what the page types, and waits for what it shows. Returns the line that did not come."""
    if not until(lambda: shell.lines() and all(map(listens, LISTENS.findall(shell.commands)))):
        return "(it starts)"
    wanted, typed = [], []

    def answered():
        for one in typed:
            shell.type(one)
        return until(lambda: missing(wanted, shell.lines()) is None, RETYPE_SECONDS)

    for line in shown:
        if line.startswith(">"):
            typed.append(line[2:])
            continue
        wanted.append(line)
        if not until(answered):
            return line
        typed.clear()
    answered()  # types what the page shows no answer to
    return None if shell.process.poll() is None else "(it goes on)"


def blocks_in(text):
    r"""A comment belongs only to the block directly below it.

    >>> [one["comment"] for one in blocks_in("<!-- a -->\n```sh\n```\n```sh\n```\n<!-- b -->\n```sh\n```")]
    ['a', None, 'b']
    """
    return list(BLOCK.finditer(text))


class Page:
    def __init__(self, path, programs):
        self.path, self.programs = path, programs
        self.text = (ROOT / path).read_text()
        self.shells, self.failure = [], None

    def start(self, commands):
        self.shells.append(Shell(commands, self.folder, self.programs))
        return self.shells[-1]

    def run_block(self, commands, comment, shown):
        if comment == REPEAT:
            works = until(lambda: self.run_block(commands, "", shown) is None, pause=0.5)
            return None if works else self.run_block(commands, "", shown)
        if comment == TERMINAL:
            *others, last = commands.splitlines()
            for one in others:
                if lost := converse(self.start(one), []):
                    return lost
            return converse(self.start(last), shown)
        if comment == FAILS:
            commands = commands.rstrip() + " || last_code=$?\n[[ $last_code = 1 ]]"
        shell = self.start(commands)
        if shell.finish():
            return missing(shown, shell.lines())
        return "(only the last command fails, with 1)" if comment == FAILS else "(all commands succeed)"

    def run(self):
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as self.folder:
            os.symlink(ROOT / "tools", f"{self.folder}/tools")
            for name in ("notes.txt", "holiday.mp4"):  # files that pages work with
                pathlib.Path(self.folder, name).write_bytes(os.urandom(1_500_000))
            pathlib.Path(self.folder, ".curlrc").write_text("silent\nshow-error\nfail\n")
            try:
                self.failure = self.first_failure()
            finally:
                self.end()

    def first_failure(self):
        blocks = blocks_in(self.text)
        for block, after in zip(blocks, [*blocks[1:], None]):
            comment = block["comment"] or ""
            line = self.text.count("\n", 0, block.start("body"))
            if comment.startswith(NOT_RUN):
                continue
            if comment not in (("", TERMINAL, REPEAT, FAILS) if block["kind"] == "sh" else ("",)):
                return f"{self.path}:{line}: unknown comment: {comment}"
            if block["kind"] != "sh":
                continue
            has_output = after and after["kind"] == "text" and not after["comment"]
            lost = self.run_block(block["body"], comment, after["body"].splitlines() if has_output else [])
            if lost is not None:  # the blocks behind it may need this one
                return "\n".join([f"{self.path}:{line}: missing: {lost}", *self.shells[-1].lines()[-40:]])
        return None

    def end(self):
        try:
            for network in ("cluster", "localnet"):  # these go on in the background
                if pathlib.Path(self.folder, network).exists():
                    subprocess.run([self.programs / "troupe", network, "down"], cwd=self.folder, timeout=BLOCK_SECONDS, capture_output=True)
        finally:
            for how in (signal.SIGTERM, signal.SIGKILL):
                left = [shell for shell in self.shells if shell.kill(how)]
                until(lambda: not any(shell.kill(0) for shell in left), STOP_SECONDS)
            for shell in self.shells:
                shell.process.wait()


def raise_loopback():
    """Does what `ip link set lo up` does; a bare system has no `ip`."""
    siocsifflags, iff_up = 0x8914, 1
    with socket.socket() as control:
        fcntl.ioctl(control, siocsifflags, struct.pack("16sH22x", b"lo", iff_up))


def enter_namespace():
    """Starts this program again in a new network namespace. Returns only if the system allows none."""
    for unshare in (["unshare", "--net"], ["unshare", "--net", "--map-root-user"]):
        again = [*unshare, sys.executable, __file__, "--in-namespace"]
        with contextlib.suppress(FileNotFoundError):
            if subprocess.run([*again, "probe", *sys.argv[1:]], capture_output=True).returncode == 0:
                os.execvp("unshare", [*again, "run", *sys.argv[1:]])


def wait_for_other_runs():
    """The lock lasts until this process ends. The programs that it starts do not inherit it."""
    lock = os.open(pathlib.Path(tempfile.gettempdir(), f"troupe-docs-{os.getuid()}.lock"), os.O_RDONLY | os.O_CREAT, 0o600)
    fcntl.flock(lock, fcntl.LOCK_EX)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the built programs, such as build/dev/bin")
    parser.add_argument("pages", nargs="*", help="such as README.md; otherwise all")
    parser.add_argument("--in-namespace", choices=("probe", "run"), help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.in_namespace:
        raise_loopback()
    else:
        enter_namespace()
        wait_for_other_runs()
    if given.in_namespace == "probe":
        return 0
    if doctest.testmod().failed:
        return 1
    folders = [page for folder in ("docs", "examples") for page in sorted((ROOT / folder).rglob("*.md"))]
    blocks, failures = 0, []
    for path in given.pages or ["README.md", *(str(page.relative_to(ROOT)) for page in folders)]:
        begun = time.monotonic()
        page = Page(path, given.programs.resolve())
        if "\n```sh\n" in page.text:
            page.run()
        blocks += sum(one["kind"] == "sh" for one in blocks_in(page.text))
        if page.shells:
            print(f"{path}: {time.monotonic() - begun:.1f} s", flush=True)
        if page.failure:
            failures.append(page.failure)
    print(f"{blocks} blocks, {len(failures)} failures", *failures, sep="\n\n")
    return 1 if failures or not blocks else 0


if __name__ == "__main__":
    sys.exit(main())
