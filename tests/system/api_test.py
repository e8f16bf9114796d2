# SPDX-License-Identifier: BSD-3-Clause
"""Uses real nodes as a program in another language does: api_test.py TROUPE BANK [TEST...]"""

from __future__ import annotations

import base64
import http.client
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))
from programs import PATIENCE_S, REPOSITORY, Node, eventually, expect, fetch, join  # noqa: E402

sys.path.insert(0, str(REPOSITORY / "tools/check"))
import lint  # noqa: E402

TROUPE, BANK = map(Path, sys.argv[1:3])
READERS_MAX = 64
SKIPPED = 77


class Reader:
    """A client of server-sent events."""

    def __init__(self, node: Node, path: str) -> None:
        connection = http.client.HTTPConnection(node.api, timeout=PATIENCE_S)
        connection.request("GET", path)
        self.response = connection.getresponse()

    def close(self) -> None:
        self.response.close()

    def event(self) -> tuple[str, Any]:
        fields: dict[str, str] = {}
        for _ in range(12):  # the comments of an idle stream keep the socket from timing out
            line = self.response.readline().decode().rstrip("\n")
            if not line and "data" in fields:
                return fields["event"], json.loads(fields["data"])
            name, _, value = line.partition(": ")
            fields[name] = value
        raise AssertionError("no event has come")


class WithNodes(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        self.folder = Path(self.stack.enter_context(tempfile.TemporaryDirectory()))

    def node(self, name: str, *flags: str, program: Path = TROUPE) -> Node:
        return self.stack.enter_context(Node(program, self.folder / name, *flags))


class Messages(WithNodes):
    def subscribe(self, node: Node, path: str) -> Reader:
        reader = Reader(node, path)
        self.stack.callback(reader.close)
        expect(reader.response.status, 200)
        expect(reader.response.getheader("Content-Type"), "text/event-stream")
        expect(reader.event(), ("subscribed", {}))
        return reader

    def check_delivery(self, path: str, further_fields: dict[str, bool], largest: int = 900_000) -> None:
        receiver = self.node("receiver")
        sender = self.node("sender", "--peer", receiver.address)
        readers = [self.subscribe(receiver, path) for _ in range(2)]
        text, data = 'é "\0\r\n\ndata: x', bytes(range(256))
        for body, content in (
            (text.encode(), {"text": text}),
            (data, {"base64": base64.b64encode(data).decode()}),
            (b"", {"text": ""}),
            (b"x" * largest, {"text": "x" * largest}),
        ):
            eventually(lambda body=body: sender.http(path, body))  # until it knows of a subscriber
            for reader in readers:
                expect(reader.event(), ("message", {"from": sender.id, **further_fields, **content}))
        expect(fetch(sender.api, "POST", path, body=b"x" * (largest + 1))[0].status, 413)
        begun = time.monotonic()
        for _ in range(40):
            sender.http(path, b"next")
            readers[0].event()
        self.assertLess(time.monotonic() - begun, 8, "the stream pauses between its events")

    def test_a_topic_has_any_bytes(self) -> None:
        self.check_delivery("/api/v1/pubsub/a%2Fb", {}, 1_000_000)

    def test_a_broadcast_has_any_bytes(self) -> None:
        self.check_delivery("/api/v1/broadcast", {"to_all": True})

    def test_a_broadcast_can_name_its_type(self) -> None:
        self.check_delivery("/api/v1/broadcast?type=text/plain", {"to_all": True, "type": "text/plain"})

    def test_a_broadcast_takes_no_receiver(self) -> None:
        node = self.node("node")
        expect(fetch(node.api, "POST", f"/api/v1/broadcast?to={node.id}")[0].status, 400)

    def test_a_type_has_no_spaces(self) -> None:
        node = self.node("node")
        for method in ("GET", "POST"):
            expect(fetch(node.api, method, "/api/v1/broadcast?type=a%20b")[0].status, 400)

    def test_a_subscription_lasts_as_long_as_its_reader(self) -> None:
        node = self.node("node")

        def is_subscribed() -> bool:
            return any(each["name"] == "chat" and each["subscribed"] for each in node.json("/api/v1/pubsub")["topics"])

        reader = self.subscribe(node, "/api/v1/pubsub/chat")
        expect(is_subscribed(), True)
        reader.close()
        eventually(lambda: expect(is_subscribed(), False))
        expect(fetch(node.api, "GET", "/api/v1/pubsub/" + "x" * 1025)[0].status, 400)

    def test_readers_are_limited(self) -> None:
        node = self.node("node")
        for path in ("/api/v1/pubsub/chat", "/api/v1/broadcast"):
            readers = [self.subscribe(node, path) for _ in range(READERS_MAX)]
            refusal = fetch(node.api, "HEAD", path)[0]
            expect((refusal.status, refusal.getheader("Retry-After")), (503, "1"))
            readers[0].close()
            eventually(lambda path=path: self.subscribe(node, path))


class Agreement(WithNodes):
    def post(self, node: Node, route: str, action: str, *arguments: object) -> tuple[int, Any]:
        body = json.dumps({"action": action, "arguments": arguments}).encode()
        response, answer = fetch(node.api, "POST", "/api/v1/agreement/" + route, body)
        expect(response.getheader("Retry-After"), None)
        return response.status, json.loads(answer)

    def test_success_needs_a_quorum(self) -> None:
        first = self.node("first")
        expect(self.post(first, "execute", "add", 1), (409, {"error": "NoGroup"}))
        first.ask("trust me")
        second = self.node("second", "--peer", first.address)
        join(first, second, first, 2)
        group = first.json("/api/v1/agreement")
        expect((group["type"], {each["peer"] for each in group["members"]}), ("orswot", {first.id, second.id}))

        largest = 2**64 - 1
        expect(self.post(first, "execute", "add", "3"), (200, {}))
        expect(self.post(first, "execute", "add", largest), (200, {}))
        value = {"value": f"{{3, {largest}}}", "elements": [3, largest]}
        expect(first.json("/api/v1/agreement/value"), value)
        eventually(lambda: expect(second.json("/api/v1/agreement/value"), value))

        second.stop()
        status, answer = self.post(first, "execute", "add", 4)
        expect(status, 503)
        self.assertIn("may still happen", answer["error"])
        missing = next(each["actor"] for each in group["members"] if each["peer"] == second.id)
        verdict = "not healthy: the group cannot decide: it needs 2 of its 2 members, and this node cannot reach "
        eventually(lambda: self.assertIn(verdict + missing, first.ask("health")))

    def test_a_transfer_with_an_id_is_paid_once(self) -> None:
        def pay(amount: int, key: str = "invoice/17") -> int:
            body = json.dumps({"action": "transfer", "arguments": [payee.id, amount]})
            connection = http.client.HTTPConnection(payer.api, timeout=PATIENCE_S)
            self.addCleanup(connection.close)
            connection.request("POST", "/api/v1/agreement/execute", body, {"Idempotency-Key": key})
            return connection.getresponse().status

        def status(key: str) -> str:
            return str(payer.json(f"/api/v1/agreement/operation?id={key}")["status"])

        settings = self.folder / "payer.toml"
        settings.write_text('[agreement]\ntype = "at2"\nopening_balance = 100\ncheckpoint_every = 1\n')
        payer = self.node("payer", "--config", str(settings))
        payer.ask("trust me", "open 100")
        group = self.folder / "group.toml"
        group.write_bytes(payer.http("/api/v1/agreement/file"))
        payee = self.node("payee", "--config", str(group), "--peer", payer.address)
        payer.wait_until("peers 2")
        payer.ask(f"join {payee.id}")
        payee.wait_until("voting 2")
        expect(self.post(payee, "execute", "open", 100), (200, {}))
        eventually(lambda: expect(self.post(payer, "ask", "balance", payee.id), (200, {"value": "100"})))
        expect([pay(1, f"small-{number}") for number in range(5)], [200] * 5)

        payee.stop()
        expect((pay(10), status("invoice%2F17")), (503, "waiting"))
        payer.process.kill()
        payer.process.wait()
        payer = self.node("payer", "--config", str(settings))
        payee = self.node("payee", "--config", str(group), "--peer", payer.address)
        eventually(lambda: expect(pay(10), 200))
        expect((pay(1, "small-0"), pay(11)), (200, 422))
        expect((status("invoice%2F17"), status("other")), ("delivered", "unknown"))
        payer.ask(f"transfer {payee.id} 10 --id=invoice/17")
        expect(payer.ask("operation small-1", "balance me").split(), ["delivered", "85"])

    def test_a_member_that_has_lost_promises_signs_nothing(self) -> None:
        key = self.folder / "member.key"
        subprocess.run([TROUPE, "keygen", key], stdout=subprocess.DEVNULL, check=True)
        settings = self.folder / "member.toml"
        settings.write_text(f'[node]\nkey = "{key}"\n')
        founder = self.node("founder")
        founder.ask("trust me")
        flags = ("--config", str(settings), "--peer", founder.address)
        member = self.node("member", *flags)
        join(founder, member, founder, 2)
        expect(self.post(member, "execute", "add", 1), (200, {}))
        member.stop()
        shutil.copytree(member.folder, self.folder / "backup")
        member = self.node("member", *flags)
        eventually(lambda: expect(self.post(member, "execute", "add", 2), (200, {})))
        member.stop()
        with self.assertRaisesRegex(RuntimeError, "this key belongs to a member of a group"):
            self.node("empty", *flags)
        restored = self.node("backup", *flags)
        eventually(lambda: expect(self.post(restored, "execute", "add", 3), (409, {"error": "PromisesLost"})))
        self.assertIn("signs nothing more", restored.ask("health"))

    def test_a_newcomer_learns_the_founders_and_has_to_trust_them(self) -> None:
        founder = self.node("founder")
        founder.ask("trust me")
        response, answer = fetch(founder.api, "POST", f"/api/v1/agreement/leave/{founder.id}")
        expect((response.status, b"QuorumAtRisk" in answer), (409, True))
        member = self.node("member", "--peer", founder.address)
        join(founder, member, founder, 2)
        founder.ask("leave me")
        member.wait_until("voting 1")
        founder.stop()
        member.stop()
        member = self.node("member")
        expect([each["peer"] for each in member.json("/api/v1/agreement")["founders"]], [founder.id])
        new = self.node("new", "--peer", member.address)
        member.wait_until("peers 2")
        self.assertIn("JoinWithoutConsent", member.ask(f"join {new.id}"))
        new.ask(*(f"trust {found}" for found in re.findall(r"12D3KooW\w+", member.ask("group"))))
        member.ask(f"join {new.id}")
        new.wait_until("voting 2")
        expect(self.post(new, "execute", "add", 1), (200, {}))

    def test_refusals_and_malformed_commands(self) -> None:
        node = self.node("node", "--type", "at2", "--opening-balance", "10")
        node.ask("trust me")
        expect(self.post(node, "ask", "balance", node.id)[0], 409)
        expect(self.post(node, "execute", "open", 10), (200, {}))
        expect(self.post(node, "execute", "open", 10)[0], 409)
        expect(self.post(node, "ask", "balance", node.id), (200, {"value": "10"}))
        self.assertIn("10", node.json("/api/v1/agreement/value")["value"])
        expect(self.post(node, "ask", "balance", "nobody"), (400, {"error": "BadArgument"}))
        expect(self.post(node, "execute", "steal"), (400, {"error": "UnknownAction"}))
        for argument in (1.5, 2**64, None, []):
            expect(self.post(node, "execute", "open", argument)[0], 400)
        for body in (b"", b"[]", b"{", b"{}", b'{"action": "open", "args": []}', b'{"action": "open", "arguments": 1}'):
            expect(fetch(node.api, "POST", "/api/v1/agreement/execute", body)[0].status, 400)


def operations(document: Any) -> set[tuple[str, str]]:
    return {(path, method) for path, item in document["paths"].items() for method in item}


def references(value: Any) -> Iterator[str]:
    if isinstance(value, dict) and "$ref" in value:
        yield value["$ref"]
    elif isinstance(value, (dict, list)):
        for each in value.values() if isinstance(value, dict) else value:
            yield from references(each)


class OpenApi(WithNodes):
    def setUp(self) -> None:
        super().setUp()
        self.bank = self.node("bank", program=BANK)  # it runs all services
        self.document = self.bank.json("/api/v1/openapi.json")

    def resolved(self, value: Any) -> Any:
        if "$ref" not in value:
            return value
        _, _, section, name = value["$ref"].split("/")
        return self.document["components"][section][name]

    def test_the_descriptions_are_those_of_the_served_routes(self) -> None:
        described = operations(json.loads((REPOSITORY / "node/api/openapi.json").read_text()))
        calls = {(f"/api/v1/durable/account/{{key}}/{name}", "post") for name in ("Deposit", "Pay", "Balance")}
        served = {each for each in operations(self.document) if not each[0].startswith("/page/")}
        self.assertEqual(served, described | calls | {("/", "get")})

    def test_a_service_that_is_off_has_no_routes(self) -> None:
        paths = self.node("plain", "--type", "none").json("/api/v1/openapi.json")["paths"]
        expect([path for path in paths if re.match("/api/v1/(agreement|durable)", path)], [])

    def test_references_parameters_and_ids_fit(self) -> None:
        for reference in references(self.document):
            self.resolved({"$ref": reference})
        ids = []
        for path, method in operations(self.document):
            operation = self.document["paths"][path][method]
            parameters = map(self.resolved, operation.get("parameters", []))
            expect([each["name"] for each in parameters if each["in"] == "path"], re.findall(r"{(\w+)}", path))
            ids.append(operation.get("operationId", path))
        expect(len(set(ids)), len(ids))
        expect(self.document["security"], [{"token": []}, {}])
        expect(self.document["paths"]["/livez"]["get"]["security"], [])

    def test_a_message_has_its_schemas(self) -> None:
        call = self.document["paths"]["/api/v1/durable/account/{key}/Pay"]["post"]
        names = [self.resolved(each)["name"] for each in call["parameters"]]
        expect(names, ["key", "bytes", "Idempotency-Key", "If-Match"])
        taken, answered = (
            self.resolved(each["content"]["application/json"]["schema"])
            for each in (call["requestBody"], call["responses"]["200"])
        )
        expect(list(taken["properties"]), ["to", "amount"])
        expect(answered["required"], list(self.bank.json("/api/v1/durable/account/ada/Balance", b"{}")))

    def fields_of(self, schema: Any) -> set[str]:
        schema = self.resolved(schema)
        return set(schema.get("properties", [])).union(*map(self.fields_of, schema.get("allOf", [])))

    def test_folders_and_feeds_have_the_described_fields(self) -> None:
        pack = b"file 2 - a b\nhiend\n"
        cid = self.bank.json("/api/v1/files", pack)["cid"]
        address = self.bank.json("/api/v1/files?overlay=true&parity=4", pack)["address"]
        feed = self.bank.json("/api/v1/feeds?topic=news", b"\xff")["id"]
        for name, paths in {
            "BlockFile": [f"blocks/{cid}/status"],
            "ChunkFile": [f"chunks/{address}/status"],
            # Generated clients encode the slash.
            "Place": [f"files/{cid}?limit=0", f"files/{address}%2Fa%20b?format=json"],
            "SiteVersions": ["feeds/versions?topic=news"],
            "FeedUpdate": [f"feeds/{feed}"],
        }.items():
            answered = {field for path in paths for field in self.bank.json(f"/api/v1/{path}")}
            self.assertEqual(answered, self.fields_of(self.document["components"]["schemas"][name]))

    def test_work_and_pauses_have_the_described_fields(self) -> None:
        def ask(method: str, path: str) -> Any:
            response, body = fetch(self.bank.api, method, f"/api/v1/durable/{path}")
            expect(response.status, 200)
            return json.loads(body)

        def described(name: str) -> set[str]:
            return self.fields_of(self.document["components"]["schemas"][name])

        ask("PUT", "_paused/account/bob")
        self.bank.json("/api/v1/durable/account/ada/Deposit", b'{"amount": 5}')
        self.bank.json("/api/v1/durable/account/ada/Pay", b'{"to": "bob", "amount": 5}')
        eventually(lambda: expect([each["state"] for each in ask("GET", "account/bob/_work")["work"]], ["waiting"]))
        expect(set(ask("GET", "account/bob/_work")["work"][0]), described("StoredWork"))
        ask("PUT", "_paused/account")
        expect({field for each in ask("GET", "_paused")["paused"] for field in each}, described("Pause"))
        expect(set(ask("DELETE", "dead-letters?all=true")), described("Portion"))


class Validator(WithNodes):
    """Where the validator cannot be installed, as without a network, this is skipped, or fails with CI=true."""

    def validate(self, document: Any) -> subprocess.CompletedProcess[str]:
        try:
            validator = lint.python_tool("openapi-spec-validator", "openapi", "openapi.txt")
        except lint.LintError as error:
            if os.environ.get("CI") == "true":
                raise
            self.skipTest(f"the validator cannot be installed: {error}")
        file = self.folder / "openapi.json"
        file.write_text(json.dumps(document))
        return subprocess.run([validator, file], capture_output=True, text=True, check=False)

    def test_it_accepts_the_document_and_refuses_a_damaged_one(self) -> None:
        document = self.node("bank", program=BANK).json("/api/v1/openapi.json")
        done = self.validate(document)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        del document["info"]["title"]
        done = self.validate(document)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("title", done.stdout)


if __name__ == "__main__":
    result = unittest.main(argv=[sys.argv[0], *sys.argv[3:]], verbosity=2, exit=False).result
    sys.exit(1 if not result.wasSuccessful() else SKIPPED if result.skipped else 0)
