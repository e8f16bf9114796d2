# SPDX-License-Identifier: BSD-3-Clause
"""deploy_test.py ROOMS [CLASS]: starts rooms with the commands and settings of examples/rooms/deploy.

A machine or a container is a folder and an address of loopback here. The keys of the provider are a file.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "durable"))
from durable_node import PATIENCE_S, REPOSITORY, eventually, expect, run
from workers import Server

DEPLOY = REPOSITORY / "examples/rooms/deploy"
GUIDE = (REPOSITORY / "docs/guides/production.md").read_text()
DOCKERFILE = (DEPLOY / "Dockerfile").read_text()
NOBODY = 65534
# Root could write to a read-only folder.
UNPRIVILEGED = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.geteuid() == 0 else {}


def values(text: str, prefix: str) -> list[str]:
    """The rest of each line that begins with the prefix."""
    return re.findall(rf"^{prefix}(.*)$", text, re.MULTILINE)


IMAGE_VARIABLES = dict(line.split("=", 1) for line in values(DOCKERFILE, "ENV "))
ENTRYPOINT = json.loads(values(DOCKERFILE, "ENTRYPOINT ")[0])


def manifests() -> list[Any]:
    return list(yaml.safe_load_all((DEPLOY / "kubernetes.yaml").read_text()))


def make_certificate(certificate: Path, key: Path) -> None:
    run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=rooms.example",
        "-out", certificate, "-keyout", key)  # fmt: skip


class Machine:
    """Has the program and the site where the image has them."""

    def __init__(self, case: Case, name: str) -> None:
        self.case, self.root, self.log = case, case.folder / name, case.folder / f"{name}.log"
        self.address = "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))
        for folder in ("/etc/rooms", "/var/lib/rooms", "/usr/local/bin"):
            self.path(folder).mkdir(parents=True)
        self.path("/usr/local/bin/rooms").symlink_to(case.folder / "rooms")
        source, target = values(DOCKERFILE, "COPY (?=examples)")[0].split()
        shutil.copytree(REPOSITORY / source, self.path(target))

    def path(self, absolute: str) -> Path:
        return self.root / absolute.lstrip("/")

    def local(self, text: str) -> str:
        text = re.sub(r"/etc/rooms|/var/lib/rooms|/usr/local", rf"{self.root}\g<0>", text)
        text = re.sub(r"(0\.0\.0\.0|127\.0\.0\.1|\[::\]):", f"{self.address}:", text)
        return text.replace(":443", ":8443")

    def start(self, command: list[str], variables: dict[str, str]) -> None:
        variables = variables | {"TROUPE_PUBLIC_KEYS": str(self.case.folder / "keys.json")}
        if UNPRIVILEGED:
            run("chown", "-R", f"{NOBODY}:{NOBODY}", self.root)
            run("chown", f"{NOBODY}:{NOBODY}", self.case.folder, *self.case.folder.iterdir())
        self.variables = os.environ | {name: self.local(value) for name, value in variables.items()}
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [self.local(word) for word in command], env=self.variables, cwd="/", stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True, **UNPRIVILEGED)  # fmt: skip
        self.case.addCleanup(self.kill)

    def kill(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        expect(self.process.wait(PATIENCE_S), 0)

    def exchange(self, connection: http.client.HTTPConnection, *request: Any) -> tuple[int, bytes]:
        if self.process.poll() is not None:
            raise RuntimeError(f"the program has ended:\n{self.log.read_text()}")
        try:
            with contextlib.closing(connection):
                connection.request(*request)
                answer = connection.getresponse()
                return answer.status, answer.read()
        except OSError as failure:
            raise AssertionError(f"{failure}\n{self.log.read_text()}") from failure

    def wait_for(self, path: str, status: int = 200, port: int = 4080, token: str = "", scheme: str = "HTTP") -> None:
        login = {"Authorization": f"Bearer {token}"} if token else {}
        plain = http.client.HTTPConnection(self.address, port, timeout=PATIENCE_S)
        connection = self.secure(port) if scheme == "HTTPS" else plain
        eventually(lambda: expect(self.exchange(connection, "GET", path, None, login)[0], status))

    def secure(self, port: int) -> http.client.HTTPConnection:
        """Trusts only the newest certificate."""
        trust = ssl.create_default_context(cafile=self.case.tls / "tls.crt")
        trust.check_hostname = False
        return http.client.HTTPSConnection(self.address, port, timeout=PATIENCE_S, context=trust)

    def public(self, port: int, *request: Any) -> bytes:
        status, body = self.exchange(self.secure(port), *request)
        assert status == 200, (status, body)
        return body

    def chat(self, port: int = 8443) -> int:
        """Loads the site, says a line, and returns the number of that line."""
        expect(self.public(port, "GET", "/"), (DEPLOY.parent / "www/index.html").read_bytes())
        room, login = "/api/v1/durable/room/lobby", {"Authorization": f"Bearer {self.case.token}"}
        self.public(port, "POST", f"{room}/Join", '{"name": "ada"}', login)
        return json.loads(self.public(port, "POST", f"{room}/Say", '{"name": "ada", "text": "hi"}', login))["number"]


class Case(unittest.TestCase):
    program: Path

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        shutil.copy(self.program, self.folder / "rooms")  # the build may be where only root can look
        self.tls = self.folder / "tls"
        self.tls.mkdir()
        make_certificate(self.tls / "tls.crt", self.tls / "tls.key")
        provider = self.folder / "provider.toml"
        provider.write_text((DEPLOY / "rooms.toml").read_text() + f'keys = "{self.folder}/keys.json"\n')
        self.token = run(self.program, "token", "--config", provider, "--subject", "ada").strip()


class Systemd(Case):
    unit = (DEPLOY / "rooms.service").read_text()

    def renew(self, machine: Machine) -> None:
        make_certificate(self.tls / "fullchain.pem", self.tls / "privkey.pem")
        shutil.copy(self.tls / "fullchain.pem", self.tls / "tls.crt")
        hook = machine.local((DEPLOY / "install-certificate").read_text())
        hook = hook.replace(f"-g {values(self.unit, 'User=')[0]} ", f"-g {UNPRIVILEGED.get('group', os.getgid())} ")
        run("env", f"RENEWED_LINEAGE={self.tls}", "sh", "-c", hook)

    def test_the_unit_is_valid_and_has_the_sandbox_of_troupe(self) -> None:
        copy = self.folder / "rooms.service"
        copy.write_text(Machine(self, "server").local(self.unit))
        self.assertNotIn(copy.name, run("sh", "-c", 'systemd-analyze verify "$0" 2>&1', copy))
        sandbox = (REPOSITORY / "tools/systemd/troupe.service").read_text().split("CapabilityBoundingSet=\n")[1]
        expect(set(sandbox.splitlines()) - set(self.unit.splitlines()), {"PrivateUsers=yes"})

    def test_the_command_reports_serves_and_takes_a_new_certificate(self) -> None:
        machine = Machine(self, "server")
        machine.path("/etc/rooms/rooms.toml").write_text(machine.local((DEPLOY / "rooms.toml").read_text()))
        self.renew(machine)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(self.folder / "notify"))
            manager.settimeout(PATIENCE_S)
            machine.start(values(self.unit, "ExecStart=")[0].split(), {"NOTIFY_SOCKET": manager.getsockname()})
            machine.wait_for("/readyz")
            self.assertIn(b"READY=1", manager.recv(4096))
        expect(machine.chat(), 1)
        self.renew(machine)
        expect(eventually(machine.chat), 2)
        machine.stop()


class Image(Case):
    def test_the_command_keeps_the_actors_in_the_volume(self) -> None:
        machine = Machine(self, "container")
        shutil.copytree(self.tls, machine.path("/etc/rooms/tls"))
        variables = IMAGE_VARIABLES | dict(line.split("=", 1) for line in values(GUIDE, "(?=TROUPE_PUBLIC)"))
        for number in (1, 2):
            machine.start(ENTRYPOINT + json.loads(values(DOCKERFILE, "CMD ")[0]), variables)
            machine.wait_for("/readyz")
            expect(machine.chat(int(values(DOCKERFILE, "EXPOSE ")[0])), number)
            machine.stop()
        self.assertTrue(machine.path(re.findall(r"-v rooms:(\S+)", GUIDE)[0] + "/durable").is_dir())


class Kubernetes(Case):
    def setUp(self) -> None:
        super().setUp()
        self.workers, self.service, *_ = manifests()
        self.pod = self.workers["spec"]["template"]["spec"]
        (self.container,) = self.pod["containers"]
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.server = Server(self.folder / "postgres")
        self.addCleanup(self.server.kill)
        (secrets,) = re.findall(r"```sh\n(umask .*?)```", GUIDE, re.DOTALL)
        run("env", "-C", self.folder, f"PATH={self.folder}:{os.environ['PATH']}", "sh", "-ec", secrets)
        (self.folder / "store.url").write_text(self.server.url)
        (create,) = values(GUIDE, "(?=TROUPE_DURABLE_STORE=)")
        run("env", "-C", self.folder, f"PATH={self.folder}:{os.environ['PATH']}", "sh", "-ec", create)
        (self.folder / "map").mkdir()
        shutil.copy(self.folder / "store.id", self.folder / "map")

    def start_pod(self, number: int, store: str) -> Machine:
        name = f"{self.workers['metadata']['name']}-{number}"
        machine = Machine(self, f"{name}-{random.getrandbits(32)}")
        folders = {"rooms-cluster": "map", "rooms-certificates": "for-pods", "rooms-tls": "tls"}
        for mount in self.container["volumeMounts"]:
            (volume,) = (each for each in self.pod["volumes"] if each["name"] == mount["name"])
            source = volume["secret"]["secretName"] if "secret" in volume else volume["configMap"]["name"]
            shutil.copytree(self.folder / folders[source], machine.path(mount["mountPath"]))
        run("chmod", "-R", "ug=rX,o=", machine.path("/etc/rooms"), machine.path("/var/lib/rooms"))
        fields = {"metadata.name": name, "status.podIP": machine.address}
        tokens = re.findall(r"--from-file=(\S+)=(\S+\.token)", GUIDE)
        secrets = {"rooms": {"store": store} | {key: (self.folder / file).read_text() for key, file in tokens}}
        variables = dict(IMAGE_VARIABLES)
        for each in self.container["env"]:
            if "value" in each:
                variables[each["name"]] = each["value"]
            elif secret := each["valueFrom"].get("secretKeyRef"):
                variables[each["name"]] = secrets[secret["name"]][secret["key"]]
            else:
                variables[each["name"]] = fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
        words = [re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], word) for word in self.container["args"]]
        machine.start(ENTRYPOINT + words, variables)
        return machine

    def probe(self, pod: Machine, kind: str, status: int = 200) -> None:
        request = self.container[f"{kind}Probe"]["httpGet"]
        pod.wait_for(request["path"], status, self.ports[request["port"]], scheme=request["scheme"])

    def test_the_pods_form_a_cluster_and_know_their_store(self) -> None:
        public = self.ports[self.service["spec"]["ports"][0]["targetPort"]]
        pods = [self.start_pod(number, self.server.url) for number in range(self.workers["spec"]["replicas"])]
        for number, pod in enumerate(pods, 1):
            for kind in ("startup", "readiness", "liveness"):
                self.probe(pod, kind)
            expect(pod.chat(public), number)
            pod.wait_for("/metrics", 401, scheme="HTTPS")
            pod.wait_for("/metrics", token=(self.folder / "read.token").read_text(), scheme="HTTPS")
        first = pods[0]
        status = first.local(values(GUIDE, "kubectl exec rooms-0 -- rooms ")[0]).split()
        store = f"TROUPE_DURABLE_STORE={first.variables['TROUPE_DURABLE_STORE']}"
        eventually(lambda: expect(run("env", store, self.program, *status).count("connected"), len(pods)))

        first.process.terminate()
        self.probe(first, "readiness", 503)
        expect(first.chat(public), len(pods) + 1)  # while the balancer has not noticed

        self.server.sql("CREATE DATABASE empty")
        misled = self.start_pod(0, self.server.url.replace("/postgres?", "/empty?"))
        self.assertNotEqual(misled.process.wait(PATIENCE_S), 0)
        self.assertIn("it is empty, but this folder has used the store", misled.log.read_text())
        self.probe(self.start_pod(0, self.server.url), "startup")


if __name__ == "__main__":
    Case.program = Path(sys.argv.pop(1)).resolve()
    unittest.main(verbosity=2)
