# SPDX-License-Identifier: BSD-3-Clause
"""Chromium without a window, driven by the DevTools protocol over a pipe. Needs nothing but Python and Chromium."""
import json
import os
import select
import shutil
import subprocess
import tempfile
import time

STEP_SECONDS = 60  # a busy machine starts Chromium slowly
FLAGS = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--remote-debugging-pipe", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-proxy-server"]


def find_chromium():
    names = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")  # the first needs half the CPU time
    return next(filter(None, map(shutil.which, names)), None)


class Browser:
    """One tab. Chromium ends with the `with` block. It can reach `host` and nothing else."""

    def __init__(self, host, *flags):
        self.host, self.flags = host, flags

    def __enter__(self):
        self.profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        commands, self.commands = os.pipe()
        self.answers, answers = os.pipe()

        def use_pipes():  # Chromium reads commands from 3 and writes answers to 4
            ours = os.dup(commands), os.dup(answers)
            for number, pipe in zip((3, 4), ours):
                os.dup2(pipe, number)

        flags = [*FLAGS, f"--user-data-dir={self.profile.name}", f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {self.host}"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # Chromium refuses to start as root with its sandbox
        # Whatever the profile, Chromium writes to these folders of the user.
        environment = dict(os.environ, XDG_CONFIG_HOME=self.profile.name, XDG_CACHE_HOME=self.profile.name)
        self.log = os.path.join(self.profile.name, "stderr.log")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([find_chromium(), *flags, *self.flags, "about:blank"], env=environment,
                                            preexec_fn=use_pipes, close_fds=False, stdout=subprocess.DEVNULL, stderr=log)
        os.close(commands)
        os.close(answers)
        self.buffer, self.number, self.session = b"", 0, None
        try:
            target = self.call("Target.createTarget", url="about:blank")["targetId"]
            self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
            self.call("Page.enable")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.commands)
        os.close(self.answers)
        self.profile.cleanup()

    def call(self, method, **parameters):
        """The result of a DevTools command."""
        self.number += 1
        message = {"id": self.number, "method": method, "params": parameters}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.commands, json.dumps(message).encode() + b"\0")
        while True:
            while b"\0" not in self.buffer:
                if not select.select([self.answers], [], [], STEP_SECONDS)[0]:
                    raise TimeoutError(f"Chromium does not answer {method}")
                self.buffer += os.read(self.answers, 1 << 20) or self.ended()
            line, self.buffer = self.buffer.split(b"\0", 1)
            answer = json.loads(line)
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise RuntimeError(f"{method}: {answer['error']['message']}")
                return answer["result"]

    def ended(self):
        with open(self.log, errors="replace") as log:
            raise RuntimeError(f"Chromium has ended:\n{log.read()[-2000:]}")

    def open(self, url):
        self.call("Page.navigate", url="about:blank")  # otherwise a new hash keeps the page of the test before
        self.call("Page.navigate", url=url)

    def run(self, script):
        """The value of a JavaScript expression."""
        answer = self.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise RuntimeError(answer["exceptionDetails"]["exception"].get("description", script))
        return answer["result"].get("value")

    def wait(self, script):
        """Waits until the expression is true."""
        until = time.monotonic() + STEP_SECONDS
        while time.monotonic() < until:
            try:
                if self.run(f"Boolean({script})"):
                    return
            except RuntimeError:
                pass  # the page has not begun to load
            time.sleep(0.05)
        raise AssertionError(f"not within {STEP_SECONDS} s: {script}\nthe page says:\n{self.run('document.body.innerText')[:2000]}")
