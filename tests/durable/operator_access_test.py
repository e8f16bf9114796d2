# SPDX-License-Identifier: BSD-3-Clause
"""TLS and the three tokens of the operator's API, on nodes, workers and the controller."""

from __future__ import annotations

import http.client
import json
import os
import re
import shutil
import ssl
import subprocess
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Any

from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect, run

FULL, READ, CALL = "secret-of-all", "secret-of-readers", "secret-of-callers"
PROBES_AND_PAGE = r"GET /(livez|readyz|node|page/.*|)"
CALLS = r"POST /api/v1/durable/(?!dead-letters)[^/]+/\{key\}/[^/]+|GET .*/\{key\}/_(flows|logs)/[^/]+"
GETS_WITH_EFFECTS = r"GET /api/v1/(broadcast|pubsub/.*|(blocks|chunks)/\{file\}|files/.*|feeds/\{feed\}.*)"


class Access(Case):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.authority = self.certify("api")
        self.settings = {"api_token": FULL, "api_read_token": READ, "api_call_token": CALL}
        self.settings |= {"api_certificate": str(self.authority), "api_key": str(self.folder / "api.key")}
        self.variables = {"TROUPE_CA_FILE": str(self.authority)}
        self.program = self.programs / "troupe"

    def certify(self, name: str, subject: str = "IP:127.0.0.1") -> Path:
        flags = f"-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} -addext"
        file = self.folder / f"{name}.pem"
        names = f"subjectAltName={subject}"
        run("openssl", "req", *flags.split(), names, "-out", file, "-keyout", file.with_suffix(".key"))
        return file

    def write(self, name: str, text: str) -> Path:
        (self.folder / name).write_text(text)
        return self.folder / name

    def config(self, name: str = "node.toml", **changes: str) -> Path:
        lines = [f'{key} = "{value}"\n' for key, value in (self.settings | changes).items() if value]
        return self.write(name, "[node]\n" + "".join(lines))

    def serve(self, program: str) -> None:
        self.program = self.programs / program
        self.node = DurableNode(self.program, self.folder / program, "--config", str(self.config()))
        self.addCleanup(self.node.__exit__)
        self.url = self.node.wait_for_line(r"\[API\] (https://\S+)")

    def ask(self, route: str, token: str = "", **headers: str) -> tuple[int, bytes]:
        context = ssl.create_default_context(cafile=self.authority)
        address = self.url.removeprefix("https://")
        with closing(http.client.HTTPSConnection(address, timeout=PATIENCE_S, context=context)) as connection:
            connection.request(*route.split(), headers={"Authorization": f"Bearer {token}", **headers})
            answer = connection.getresponse()
            return answer.status, b"" if "event-stream" in answer.getheader("Content-Type", "") else answer.read()

    def shell(self, *words: Any, code: int = 0, **variables: Any) -> str:
        """Returns the output of the command, or its complaint if it is to fail."""
        environment = os.environ | self.variables | variables
        done = subprocess.run(
            [self.program, *words], env=environment, capture_output=True, text=True, timeout=180, check=False
        )
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr if code else done.stdout

    def command(self, *words: Any, **options: Any) -> str:
        return self.shell(*words, "--api", self.url, **options)

    def check_routes(self) -> None:
        paths = json.loads(self.ask("GET /api/v1/openapi.json", READ)[1])["paths"]
        routes = [f"{method.upper()} {path}" for path in paths for method in paths[path] if method != "parameters"]
        self.assertGreater(len(routes), 30)
        for route in routes:
            is_open = re.fullmatch(PROBES_AND_PAGE, route)
            reads = route.startswith("GET") and not re.fullmatch(GETS_WITH_EFFECTS, route)
            refusals = {"": 401, FULL + "x": 401, READ: 0 if reads else 403}
            refusals[CALL] = 0 if re.fullmatch(CALLS, route) else 403
            if not route.startswith("POST /api/v1/cluster"):  # These orders would end the cluster.
                refusals[FULL] = 0
            for token, refusal in refusals.items():
                with self.subTest(route=route, token=token):
                    status, body = self.ask(re.sub(r"\{\w+\}", "x", route), token)
                    self.assertEqual(status if status in (401, 403) else 0, 0 if is_open else refusal, body)
                    self.assertNotIn(b"secret-of", body)

    def test_each_route_with_each_token(self) -> None:
        for program in ("troupe", "shop", "rooms"):
            self.serve(program)
            self.check_routes()
            self.assertNotIn(b"secret-of", self.ask("GET /api/v1/trace/export?format=otlp", READ)[1])

    def test_routes_that_look_like_calls(self) -> None:
        self.serve("shop")
        for path in ("dead-letters/1/resend/", "dead%2Dletters/1/%72esend", "order/a/_flows/1/retry"):
            self.assertEqual(self.ask(f"POST /api/v1/durable/{path}", CALL)[0], 403, path)
        for path in ("_paused/order/a", "order/a/_work", "order/a/_flows%2F1%2Fretry"):
            self.assertIn(self.ask(f"POST /api/v1/durable/{path}", CALL)[0], (404, 405), path)

    def test_the_calling_token_awaits_flows_and_follows_logs(self) -> None:
        self.variables["TROUPE_NODE_API_TOKEN"] = CALL
        self.serve("shop")
        self.command("call", "stock", "tea", "Restock", '{"count": 1}')
        self.command("call", "order", "bob", "Approve")
        order = '{"item": "tea", "count": 1, "approve_within_ms": 60000}'
        self.assertIn("id", json.loads(self.command("call", "order", "bob", "Buy", order)))
        self.assertIn("only calls", self.command("durable", "delete", "order", "bob", code=1))
        self.serve("rooms")
        self.command("call", "room", "a", "Join", '{"name": "ada"}')
        self.command("call", "room", "a", "Say", '{"name": "ada", "text": "hello"}')
        self.assertIn("hello", self.command("durable", "follow", "room", "a", "lines", "--no-wait"))

    def test_the_page_loads_under_a_name_of_the_certificate(self) -> None:
        self.serve("shop")
        self.assertEqual(self.ask("GET /", Host="api.example.org")[0], 200)
        self.assertEqual(self.ask("GET /metrics", Host="api.example.org")[0], 401)
        self.assertEqual(self.ask("GET /metrics", READ, Origin="https://other.example.org")[0], 403)

    def test_token_files(self) -> None:
        self.serve("shop")
        status, file = ("durable", "status"), self.write("token", READ + "\r\n")
        self.command(*status, "--token-file", file, TROUPE_NODE_API_TOKEN="wrong")
        self.command(*status, TROUPE_TOKEN_FILE=file, TROUPE_NODE_API_TOKEN="wrong")
        self.command(*status, "--token", READ, TROUPE_TOKEN_FILE=self.folder / "missing")
        self.assertIn("--token-file", self.command(*status, code=1))
        for bad in (self.folder / "missing", self.write("empty", "\n"), self.write("two", f"{READ}\n{READ}")):
            complaint = self.command(*status, "--token-file", bad, code=2)
            self.assertIn(str(bad), complaint)
            self.assertNotIn(READ, complaint)

    def test_certificates_are_checked_and_renewed(self) -> None:
        self.serve("shop")
        self.variables = {"TROUPE_NODE_API_TOKEN": READ}
        status = ("durable", "status")
        self.shell(*status, "--api", self.url.upper() + "/", SSL_CERT_FILE=self.authority)
        self.assertIn("TLS with", self.command(*status, code=1))
        self.assertIn("needs https://", self.shell(*status, "--api", self.node.api, code=1))
        by_name = ("--api", self.url.replace("127.0.0.1", "localhost"))
        self.assertIn("host name", self.shell(*status, *by_name, "--ca-file", self.authority, code=1))
        renewed = self.certify("renewed", "DNS:localhost")
        self.assertIn("TLS with", self.shell(*status, *by_name, "--ca-file", renewed, code=1))
        for suffix in (".pem", ".key"):
            shutil.copy(renewed.with_suffix(suffix), self.authority.with_suffix(suffix))
        eventually(lambda: self.shell(*status, *by_name, "--ca-file", renewed))
        self.assertIn("host name", self.command(*status, "--ca-file", renewed, code=1))

    def test_a_large_file(self) -> None:
        self.serve("troupe")
        file, copy = self.folder / "large", self.folder / "copy"
        file.write_bytes(os.urandom(80 << 20))
        self.assertIn("only reads", self.command("put", file, "--token", READ, code=1))
        address = re.findall(r"zDv\w+", self.command("put", file, "--token", FULL))[0]
        self.command("get", address, "-o", copy, "--token", FULL)
        self.assertTrue(copy.read_bytes() == file.read_bytes())

    def test_mistakes_in_settings(self) -> None:
        self.shell("config", "check", "--config", self.config())
        self.assertNotIn("secret-of", self.shell("config", "show", "--config", self.config()))
        for key, value, words in (
            ("api_token", "", "needs node.api_token"),
            ("api_read_token", FULL, "must differ"),
            ("api_call_token", FULL, "must differ"),
            ("api_call_token", READ, "must differ"),
            ("api_key", "", "needs node.api_key"),
            ("api_certificate", "", "needs node.api_certificate"),
            ("api_certificate", str(self.certify("other")), "the certificate's key"),
            ("api", "https://127.0.0.1:0", "only host:port"),
        ):
            complaint = self.shell("config", "check", "--config", self.config(**{key: value}), code=2)
            self.assertIn(words, complaint)
            self.assertNotIn("secret-of", complaint)

    def cluster(self, *words: Any) -> str:
        return self.shell("cluster", *words, "--folder", self.folder / "cluster")

    def start_cluster(self, nodes: int) -> None:
        """Only the full token is in a variable, which whole nodes do not read."""
        self.cluster("init", "--nodes", str(nodes))
        self.config("cluster/node.toml", api_token="")
        self.variables["TROUPE_NODE_API_TOKEN"] = FULL
        shown = self.cluster("up", "--workers", "2", "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0")
        self.addCleanup(self.cluster, "down")
        del self.variables["TROUPE_NODE_API_TOKEN"]
        self.url = re.findall(r"page: (https://\S+)", shown)[0]
        for token, statuses in {"": (401, 401), READ: (200, 403), CALL: (403, 403), FULL: (200, 200)}.items():
            routes = ("GET /api/v1/cluster", "POST /api/v1/cluster/balance")
            expect(tuple(self.ask(route, token)[0] for route in routes), statuses)

    def test_workers(self) -> None:
        self.program = self.programs / "bank"
        self.start_cluster(0)
        for worker in json.loads(self.cluster("status", "--json"))["workers"]:
            self.url = worker["api"]
            answer = self.command("call", "account", "ada", "Deposit", '{"amount": 21}', "--token", CALL)
        self.assertIn("42", answer)
        self.assertIn("ada", self.cluster("snapshot", "--json", "--token-file", self.write("token", FULL)))
        self.check_routes()

    def test_a_controller(self) -> None:
        self.start_cluster(1)
        expect([node["state"] for node in json.loads(self.cluster("status", "--json"))["nodes"]], ["running"])

    def test_localnet(self) -> None:
        self.variables |= {f"TROUPE_NODE_{key.upper()}": value for key, value in self.settings.items()}
        folder = ("--folder", self.folder / "net")
        shown = self.shell("localnet", "up", "--group-changes", "open", *folder, TROUPE_NODE_API="127.0.0.1:0")
        self.addCleanup(self.shell, "localnet", "down", *folder)
        self.url = re.findall(r"https://[\d.:]+", shown)[0]
        self.assertEqual(self.ask("GET /api/v1/agreement", READ)[0], 200)


if __name__ == "__main__":
    Case.main()
