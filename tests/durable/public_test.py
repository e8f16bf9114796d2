# SPDX-License-Identifier: BSD-3-Clause
"""public_test.py PROGRAMS [CLASS[.TEST]]: the public port of real processes, over TLS."""

import base64
import hmac
import http.client
import http.server
import json
import os
import re
import select
import socket
import ssl
import subprocess
import threading
import time
from contextlib import closing, suppress
from itertools import pairwise
from pathlib import Path
from unittest.mock import patch
from urllib.parse import quote

import jwt
import websocket
from cluster_test import LOOPBACK, free_port
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from durable_node import Case, eventually, expect, run
from public_client import ACTORS, Key, PublicCase, key_set, make_certificate
from workers import Server, Worker, make_folder, wait_until_even

ADA, BOB = PublicCase.key.token("ada"), PublicCase.key.token("bob")
AT_ONCE, ONCE = {"Prefer": "respond-async"}, {"Idempotency-Key": "k"}
ALGORITHMS = ("EdDSA", "ES256", "ES384", "ES512", "RS256", "RS512", "PS256", "HS256")


def encoded(data):
    return jwt.utils.base64url_encode(data).decode()


def with_hmac(header, secret):
    """PyJWT refuses to use a public key as a secret."""
    content = f"{encoded(json.dumps(header).encode())}.{ADA.split('.')[1]}"
    return f"{content}.{encoded(hmac.digest(secret, content.encode(), 'sha256'))}"


def post_head(message, fields):
    return f"POST {ACTORS}desk/ada/{message} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {ADA}\r\n{fields}\r\n\r\n"


class Tokens(PublicCase):
    def test_each_algorithm_takes_only_its_own_signatures(self):
        keys = [Key(name, name) for name in ALGORITHMS]
        untidy = [each.jwk() | {"key_ops": [], "use": None, "d": None} for each in keys]
        (self.folder / "keys.json").write_text(json.dumps({"keys": untidy}))
        for key in keys:
            expect(self.show(key.token(note="!", aud=["other", "desk"], nbf=time.time() + 5)), (200, {"id": "ada!"}))
            expect(self.show(key.token(header={}))[0], 200)
            header, payload, signature = key.token().split(".")
            forged = [f"{header}.{BOB.split('.')[1]}.{signature}", f"{header}.{payload}."]
            forged += [f"{header}.{payload}.{'A' * len(signature)}", Key(key.algorithm, key.name).token()]
            for token in forged:
                self.assert_error(self.show(token), 401, "not signed")

    def test_wrong_claims_are_refused(self):
        now = time.time()
        wrong = [({"exp": now - 1}, "expired"), ({"nbf": now + 600}, "not valid yet"), ({"exp": "9" * 11}, "exp")]
        wrong += [({"iss": "https://login.test/"}, "iss"), ({"aud": "desks"}, "aud"), ({"aud": []}, "aud")]
        wrong += [
            ({"sub": ""}, "sub"),
            ({"sub": 7}, "sub"),
            ({"sub": "a" * 256}, "sub"),
            ({"note": "a" * 19_000}, "24576"),
        ]
        for claims, text in wrong + [({name: None}, name) for name in ("iss", "aud", "exp", "sub")]:
            self.assert_error(self.show(self.key.token(**claims)), 401, text)
        expect(self.show(self.key.token("a" * 255, exp=10**30))[0], 200)

    def test_a_token_chooses_neither_its_key_nor_its_algorithm(self):
        key, stranger = Key("RS256", "rsa"), Key("RS256", "rsa")
        (self.folder / "keys.json").write_text(key_set(key))
        claims = jwt.decode(ADA, options={"verify_signature": False})
        forms = [
            key.public.public_bytes(form, PublicFormat.SubjectPublicKeyInfo) for form in (Encoding.PEM, Encoding.DER)
        ]
        tokens = [with_hmac({"alg": "HS256", "kid": "rsa"}, secret) for secret in [*forms, b""]]
        tokens += [jwt.encode(claims, None, "none"), jwt.encode(claims, key.signer("PS256"), "PS256"), "", "a.b.c"]
        tokens += [stranger.token(header={"jwk": stranger.jwk()})]
        tokens += [key.token(header=each) for each in ({"kid": "unknown"}, {"typ": "logout+jwt"})]
        for token in tokens:
            self.assert_error(self.show(token), 401)
        self.assert_error(self.show(with_hmac({"alg": "HS256", "crit": ["x"]}, b"")), 401, "crit")
        expect(self.show(key.token())[0], 200)

    def test_keys_in_a_file_rotate_and_outlast_damage(self):
        second = Key("ES256", "second")
        line, events = self.socket(ADA), self.events(ADA)
        (self.folder / "keys.json").write_text(key_set(second, self.key))
        expect([self.show(second.token())[0], line.ask("PING")[0]], [200, 200])
        (self.folder / "keys.json").write_text(key_set(second))
        eventually(lambda: expect(self.show(ADA)[0], 401))
        line.send("1 POST desk/common/Receipt")
        expect((line.line(), self.node.call("desk/common/Receipt")), (1008, {"free": 1}))
        expect(events.read(9), b"id: 0-0\n\n")
        self.assertRaises((OSError, http.client.IncompleteRead), events.read, 1)
        (self.folder / "keys.json").write_text('{"keys": [')
        self.node.wait_for_line("(only known ones work)")
        expect(self.show(second.token("bob"))[0], 200)
        (self.folder / "keys.json").write_text(key_set(Key("HS256", "short", 1024)))
        eventually(lambda: expect(self.show(second.token())[0], 401))

    def test_streams_end_with_their_token_which_is_never_logged(self):
        end = time.time() + 4
        token = self.key.token(exp=end)
        events, line = self.events(token), self.socket(token)
        expect((events.status, events.read(), line.line()), (200, b"id: 0-0\n\n", 1008))
        self.assertGreater(time.time(), end - 0.01)
        self.assert_error(self.show(token), 401, "expired")
        for method, path in (("POST", "Show"), ("GET", "_logs/news")):
            self.assert_error(self.ask(None, method, f"desk/ada/{path}?access_token={ADA}"), 401, "only a stream")
        self.assertNotIn("eyJ", self.node.log.read_text())


class Provider(PublicCase):
    def test_keys_rotate_and_outlast_their_provider(self):
        secret, second = Key("HS256", "published"), Key("RS256", "second")
        served, fetches = [], []

        class Keys(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                fetches.append(time.monotonic())
                self.send_response_only(200 if served and self.path == "/keys?p=1" else 500)
                self.end_headers()
                self.wfile.write(key_set(*served).encode())

        provider = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Keys))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "site.pem", self.folder / "site.key")
        provider.socket = context.wrap_socket(provider.socket, server_side=True)
        threading.Thread(target=provider.serve_forever, daemon=True).start()
        self.addCleanup(provider.shutdown)
        url = f"https://127.0.0.1:{provider.server_port}/keys?p=1"
        self.restart(keys=url)
        self.node.wait_for_line("(TLS with .* self.signed)")
        self.enterContext(patch.dict(os.environ, SSL_CERT_FILE=str(self.folder / "site.pem")))
        self.restart(keys=url)
        self.assert_error(self.show(ADA), 503)
        self.assertRaisesRegex(AssertionError, "503", self.node.http, "/readyz")

        served[:] = self.key, secret
        eventually(lambda: self.node.http("/readyz"))
        expect(self.show(ADA)[0], 200)
        served[0] = second
        expect([self.show(second.token())[0], self.show(ADA)[0]], [200, 401])
        self.assertGreater(min(later - earlier for earlier, later in pairwise(fetches)), 2)
        provider.shutdown()  # Its port stays open, so that requests hang.
        expect([self.show(secret.token())[0], self.show(second.token())[0]], [401, 200])
        self.node.wait_for_line("(only known ones work: .* has not answered)")
        self.assert_error(self.show(secret.token()), 503)

        provider.server_close()
        self.restart(keys=url)
        expect([self.show(second.token())[0], self.show(ADA)[0]], [200, 503])
        self.restart(keys=url + "&another")
        self.assert_error(self.show(second.token()), 503)
        os.utime(self.folder / "data/provider-keys", (0, time.time() - 8 * 86_400))
        self.restart(keys=url)
        self.assert_error(self.show(second.token()), 503)
        with (self.folder / "data/provider-keys").open("a") as copy:
            copy.write(" ")
        self.restart(keys=url)
        self.assert_error(self.show(second.token()), 503)


class Settings(PublicCase):
    def test_check_lists_what_is_open_and_refuses_mistakes(self):
        listed = run(self.program, "config", "check", "--config", self.settings())
        self.assertRegex(
            listed, "(?s)desk/KEY/Show +to callers whom desk allows.*_logs/news.*/hooks/payment.*login.test"
        )
        self.assertNotRegex(listed, "Approve|audit")
        make_certificate(self.folder / "other")
        (self.folder / "weak").write_text(key_set(Key("RS256", "a", 1024), Key("HS256", "b", 1024)))
        (self.folder / "many").write_text(key_set(*[self.key] * 101))
        wrong = [
            ("listen", "a"),
            ("key", ""),
            ("key", self.folder / "other.key"),
            ("audience", ""),
            ("origins", ["a.test"]),
            ("origins", ["https://bücher.test"]),
            ("proxies", ["proxy.test"]),
            ("more_issuers", ["http://login.test"]),
            ("blocked", ["192.0.2.0/24"]),
            ("blocked", ["subject ada"]),
        ]
        wrong += [("keys", "http://127.0.0.1/keys"), ("site", self.folder), ("site", self.folder / "none")]
        for name, value in wrong + [("keys", self.folder / file) for file in ("weak", "many", "none", "site.pem")]:
            words = [self.program, "config", "check", "--config", self.settings(**{name: value})]
            done = subprocess.run(words, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, name in done.stderr), (2, True), done)

    def test_the_site_must_not_have_private_files(self):
        site = self.folder / "www"
        site.mkdir()
        (site / "a.toml").write_text(self.settings(site=site).read_text())
        for flags in ([site / "a.toml"], [self.folder / "node.toml", "--data", site / "new"]):
            self.assertRaisesRegex(AssertionError, "would publish", run, self.program, "node", "--config", *flags)

    def test_the_command_makes_tokens_that_others_accept(self):
        made = self.folder / "made.json"
        words = [self.program, "token", "--config", self.settings(keys=made), "--subject", "eve"]
        token = run(*words, "--claim", 'roles=["admin"]', "--claim", "note=!").strip()
        self.restart(keys=made)
        expect((self.show(token, "ada"), made.stat().st_mode & 0o777), ((200, {"id": "eve!"}), 0o600))
        for key in (Key(name, name) for name in ALGORITHMS):
            made.write_text(json.dumps(key.jwk(with_secret=True) | {"key_ops": ["sign", "verify"]}))
            public = jwt.Key.load(key.public, key.algorithm)
            expect(jwt.decode(run(*words).strip(), public, [key.algorithm], audience="desk")["sub"], "eve")

    def test_a_renewed_certificate_is_used_once_both_files_fit(self):
        line, renewed = self.socket(ADA), make_certificate(self.folder / "new")
        (self.folder / "new.pem").replace(self.folder / "site.pem")
        eventually(
            lambda: expect((self.show(ADA)[0], "previous certificate" in self.node.log.read_text()), (200, True))
        )
        (self.folder / "new.key").replace(self.folder / "site.key")
        self.tls = renewed
        wanted = (self.folder / "site.pem").read_text()
        eventually(lambda: expect(ssl.get_server_certificate(("127.0.0.1", self.port)), wanted))
        expect((self.show(ADA)[0], line.ask("PING")[0]), (200, 200))

    def test_workloads_call_as_subjects(self):
        scenario = 'format = 1\nname = "a"\nnodes = 2\nload = "1s"\nchecks = ["all"]\n'
        scenario += '[[workload]]\nkind = "calls"\ncount = 3\n'
        (self.folder / "a.toml").write_text(scenario)
        run(self.program, "lab", "sweep", self.folder / "a.toml", "--seeds", "1..2", "--out", self.folder / "out")

    def test_the_examples_open_what_they_should(self):
        for program, calls in {
            "bank": {"account/ada/Deposit": 404},
            "shop": {"order/ada/Show": 200, "order/bob/Show": 403, "order/ada/Approve": 404, "stock/ada/Count": 404},
            "rooms": {'room/a/Join\n{"name": "ada"}': 200, 'room/a/Join\n{"name": "bob"}': 409},
        }.items():
            self.program = self.programs / program
            self.restart()
            line = self.socket(ADA)
            expect({call: line.ask(f"POST {call}")[0] for call in calls}, calls)


class Access(PublicCase):
    def test_no_route_of_the_operator_is_there_unless_it_is_open(self):
        flow = self.ask(ADA, "POST", "desk/ada/Buy", None, AT_ONCE)[1]["flow"]
        values, served = {"kind": "desk", "key": "ada", "id": flow, "message": "Approve", "name": "audit"}, set()
        line, public = self.socket(ADA), self.ask(None, "GET", "/api/v1/openapi.json")[1]

        def routes(document):
            fill = lambda path: re.sub(r"\{(\w+)\}", lambda name: values.get(name[1], "ada"), path)  # noqa: E731
            return {(method.upper(), fill(path)) for path, item in document["paths"].items() for method in item}

        tried = routes(self.node.get("/api/v1/openapi.json"))
        self.assertGreater(len(tried), 50)
        for method, path in sorted(tried):
            if self.ask(ADA, method, path, None, AT_ONCE)[0] != 404:
                served.add((method, path))
            else:
                expect(line.ask(f"{method} {path.removeprefix(ACTORS)}")[0], 404)
        wanted = {("POST", name) for name in ("Show", "Buy", "Receipt", "Count", "Restock")}
        wanted |= {("GET", "_logs/news"), ("GET", f"_flows/{flow}"), ("DELETE", f"_flows/{flow}")}
        wanted = {(method, f"{ACTORS}desk/ada/{rest}") for method, rest in wanted}
        expect(served, wanted | {("GET", "/api/v1/openapi.json")})
        expect(routes(public), wanted | {("POST", "/hooks/payment")})
        self.assertNotRegex(json.dumps(public), "Approve|audit|shop.Order|If-Match|force|api_token")
        for section, name in re.findall(r'"#/components/(\w+)/([^"]+)"', json.dumps(public)):
            self.assertIn(name, public["components"][section])

    def test_no_encoding_reaches_the_actor_of_another(self):
        for subject in ("a/b", "auth0|x y", "é@a.test", "a%2Fb"):
            key = quote(quote(subject, safe="") + "/cart", safe="")
            expect(self.show(self.key.token(subject), key), (200, {"id": subject}))
            expect(self.show(self.key.token("a"), key)[0], 403)
        expect(self.show(self.key.token("a/b"), "a%2Fb")[0], 403)
        line = self.socket(BOB)
        for key in ("ada", "%61da", "ada%2Fbob", "bob/../ada", "bob%00", "bobby", "Bob", "bob%252F", "%2562ob", "/ada"):
            statuses = {self.show(BOB, key)[0], self.events(BOB, key).status}
            statuses |= {line.ask(f"{each} desk/{key}/_logs/news")[0] for each in ("GET", "FOLLOW")}
            self.assertLessEqual(statuses, {403, 404}, key)
        self.assert_error(self.ask(BOB, "POST", "desk/ada/Receipt", None, ONCE), 403)
        expect((self.node.get("desk")["actors"], self.node.metric("idempotency_keys")), ([], 0))

    def test_cancelling_a_flow_takes_no_idempotency_key(self):
        self.assert_error(self.ask(ADA, "DELETE", "desk/ada/_flows/1", None, ONCE), 400, "Idempotency-Key")

    def test_each_subject_has_its_own_idempotency_keys(self):
        expect(self.node.call("desk/common/Receipt", None, "k"), {"free": 1})
        tokens = (ADA, BOB, self.key.token("ada"), BOB)
        expect([self.ask(each, "POST", "desk/common/Receipt", None, ONCE)[1]["free"] for each in tokens], [2, 3, 2, 3])

    def test_only_its_subject_reaches_a_flow(self):
        begin = ("POST", "desk/common/Buy", None, AT_ONCE | ONCE)
        own, cancelled = (self.ask(each, *begin)[1]["location"] for each in (self.key.token(note="!"), BOB))
        operators = self.node.request(*begin)[1]["location"]
        self.restart()
        self.assert_error(self.ask(BOB, "DELETE", cancelled + "?force=true"), 400)
        expect((self.ask(BOB, "DELETE", cancelled), self.ask(BOB, "GET", cancelled)[0]), ((200, {}), 409))
        unknown = self.ask(BOB, "GET", "desk/common/_flows/" + "1" * 16)
        for _ in ("open", "ended"):
            for location in (own, operators, own.replace("common", "bob")):
                expect([self.ask(BOB, method, location) for method in ("GET", "DELETE")], [unknown] * 2)
            self.node.call("desk/common/Approve")
        expect((unknown[0], self.ask(ADA, "GET", own)), (404, (200, {"id": "ada!"})))

    def test_callers_without_a_token_need_the_setting(self):
        expect(self.response(f"{ACTORS}desk/common/Show", method="POST").headers["WWW-Authenticate"], "Bearer")
        self.restart(anonymous=True)
        expect([self.show(None), self.show(None, "%2Fa")[0], self.show("bad")[0]], [(200, {"id": ""}), 401, 401])
        location = self.ask(None, "POST", "desk/common/Buy", None, AT_ONCE | ONCE)[1]["location"]
        self.assert_error(self.ask(None, "DELETE", location), 401, "repeat the call")

    def test_send_does_not_pass_the_caller_on_and_secrets_stay_in_the_log(self):
        self.ask(ADA, "POST", "desk/common/Restock")
        self.assertIn(b'{"id":":sent"}', self.events(ADA).read1())
        self.assert_error(self.ask(ADA, "POST", "desk/ada/Show", None, {"If-Match": "*"}), 400)
        self.enterContext(patch.dict(os.environ, RELEASE="unreadable"))
        self.restart()
        answers = [self.ask(ADA, "POST", "desk/ada/Count"), self.show(ADA, "broken")]
        answers += [self.socket(ADA).ask(f"{each} desk/common/_logs/news") for each in ("GET", "FOLLOW")]
        for answer in answers:
            self.assert_error(answer, 500, "log says why")
        self.assertRegex(self.events(ADA).read(), b"^event: failed\n.*log says why")
        for source in ("a handler", "allows", "an entry"):
            self.node.wait_for_line(f"(public .*the secret of {source})")


class Sockets(PublicCase):
    def test_one_socket_carries_calls_and_logs(self):
        line, texts = self.socket(ADA), ["é€€€€\ufeff\n\n7 200 {}" * size for size in (1, 10_000, 2)]
        line.send("1 FOLLOW desk/ada/_logs/news")
        line.send("2 POST desk/ada/Buy")
        for text in texts:
            self.node.call("desk/ada/Receipt", {"id": text})
        entries = [line.line().split(" ", 3) for _ in texts]
        self.assertNotIn("\ufeff", entries[0][3], "Node.js would drop it at the start of a message")
        expect([(*each[:2], json.loads(each[3])["id"]) for each in entries], [("1", "entry", ":" + t) for t in texts])
        line.send("1 STOP")
        expect([line.ask('POST desk/ada/Receipt a key\n{"id":\n"x"}') for _ in "12"], [(200, {"free": 4})] * 2)
        line.send(f"3 FOLLOW desk/ada/_logs/news?after={entries[-1][2]}")
        self.assertRegex(line.line(), r'^3 entry \d+-4 {"id":"ada:x"}')
        expect([line.ask(each)[0] for each in ("BEGIN desk/ada/Buy", "GET %", "GET " + "a" * 5000)], [202, 400, 400])
        self.node.call("desk/ada/Approve")
        expect(line.line(), '2 200 {"id":"ada"}')
        line.send("4 FOLLOW desk/ada/_logs/news?after=1-2")
        self.assertRegex(line.line(), "^4 reset ")
        idle = self.socket(ADA)
        self.node.stop()
        expect((self.node.process.returncode, idle.line()), (0, 1001))

    def test_bad_messages_close_the_socket(self):
        for message, code in {"": 1008, "{}": 1008, "1 PING": 1008, "2" * 262_145: 1009, b"2 \xff": 1007}.items():
            line = self.socket(ADA)
            line.send("1 FOLLOW desk/ada/_logs/news")
            line.send(message)
            expect(line.line(), code)
        self.assert_error(self.ask(ADA, "GET", "/api/v1/socket"), 426)
        expect(self.response(f"/api/v1/socket?access_token={ADA}", {"Upgrade": "websocket"}).status, 400)
        eventually(lambda: self.assertIn(b"troupe_public_connections_open 0", self.node.http("/metrics")))


class Web(PublicCase):
    def test_only_listed_origins_may_call(self):
        self.restart(origins=["https://Shop.test:443/"])
        path, asked = f"{ACTORS}desk/ada/Show", {"Access-Control-Request-Headers": "authorization"}
        for origin in ("https://shop.test", f"https://127.0.0.1:{self.port}"):
            preflight, refusal = (self.response(path, asked | {"Origin": origin}, each) for each in ("OPTIONS", "POST"))
            expect((preflight.status, preflight.headers["Access-Control-Allow-Headers"]), (204, "authorization"))
            expect((refusal.status, refusal.headers["Access-Control-Allow-Origin"]), (401, origin))
        for origin in ("https://shop.test.evil.test", "http://shop.test", "null"):
            refusal = self.response(path, {"Origin": origin, "Authorization": f"Bearer {ADA}"}, "POST")
            expect((refusal.status, refusal.headers["Access-Control-Allow-Origin"]), (403, None))
            self.assertRaisesRegex(websocket.WebSocketException, "403", self.socket, ADA, origin)

    def test_the_site_serves_only_its_own_files(self):
        site, large = self.folder / "site", os.urandom(3_000_000)
        files = {"index.html": b"home", "a b/index.html": b"", "app.js": large, ".well-known/x": b"x"}
        for name, content in (files | {".env": b"secret"}).items():
            (site / name).parent.mkdir(exist_ok=True)
            (site / name).write_bytes(content)
        (site / "link").symlink_to(self.folder / "site.key")
        os.mkfifo(site / "pipe")
        self.restart(site=site)
        for name, content in files.items():
            expect(self.response("/" + quote(name.removesuffix("index.html"))).read() == content, True)
        part = self.response("/app.js", {"Range": "bytes=5-9"})
        expect((part.read(), part.headers["Content-Type"]), (large[5:10], "text/javascript"))
        expect(self.response("/app.js", {"If-None-Match": part.headers["ETag"]}).status, 304)
        (site / "copy.js").write_bytes(large)
        (site / "other.js").write_bytes(large[:-1] + bytes([large[-1] ^ 1]))
        tag = part.headers["ETag"]
        conditions = [("copy", tag), ("other", tag), ("app", "W/" + tag), ("app", f'"x", {tag}'), ("other", "*")]
        statuses = [self.response(f"/{name}.js", {"If-Match": value}).status for name, value in conditions]
        expect(statuses, [200, 412, 412, 200, 200])
        expect(self.response("/a%20b?x=1").headers["Location"], "/a%20b/?x=1")
        for path in (
            "../site.key",
            "%2e%2e/site.key",
            "..%2fsite.key",
            ".env",
            ".well-known/../.env",
            "link",
            "pipe",
            "/a%20b",
            "app.js%00",
            "a" * 5000,
        ):
            expect(self.response("/" + path).status, 404)
        with closing(http.client.HTTPConnection("127.0.0.1", self.port)) as plain:
            plain.request("GET", "/")
            self.assertIn("https://", json.load(plain.getresponse())["error"])

    def test_a_webhook_needs_its_signature_and_happens_once(self):
        def send(secret, sort="paid", event="7", form=lambda mac: "sha256=" + mac.hex(), headers=None):
            body = f'{{ "id": {event},\r\n "type": "{sort}", "data": {{"sum": 12}}, "more": "é"}}'.encode()
            signature = form(hmac.digest(secret, body, "sha256"))
            return self.ask(None, "POST", "/hooks/payment?key=ada", body, {"X-Signature": signature} | (headers or {}))

        self.assert_error(send(b""), 403)
        self.enterContext(patch.dict(os.environ, TROUPE_DESK_SECRET="s"))
        self.restart()
        expect([send(b"t")[0], send(b"s", form=lambda _: "")[0]], [403, 403])
        expect([send(b"s"), send(b"s", form=base64.b64encode)], [(200, {"free": 1})] * 2)
        expect([send(b"s", "other"), send(b"s", "slow")], [(200, {}), (202, {})])
        for answer in (send(b"s", "broken"), send(b"s", event="null"), send(b"s", event="'a'")):
            self.assert_error(answer, 500, "log says why")
            expect(answer[1]["may_have_happened"], False)
        self.node.wait_for_line("(/hooks/payment has answered 403)")
        expect(self.node.get("desk/ada/_logs/news")["entries"], [{"number": 1, "value": {"id": ":12"}}])
        # The program names no key for this sort, so that of the sender counts.
        expect([send(b"s", "slow", headers=ONCE) for _ in range(2)], [(202, {})] * 2)
        self.assert_error(send(b"s", "slow", headers={"Idempotency-Key": ""}), 400, "empty")
        expect(self.node.get("desk/common")["flows"], 2)


class Cluster(PublicCase):
    def test_the_caller_travels_to_the_worker_that_has_the_actor(self):
        server, workers = Server(self.folder / "server"), []
        self.addCleanup(server.kill)
        original = make_folder(self.program, self.folder / "all")
        self.settings().rename(original / "node.toml")
        for number, release in enumerate(("", "closed"), 1):
            with patch.dict(os.environ, RELEASE=release):
                workers.append(Worker(original, number, server.url, *LOOPBACK, "--workers", "2").start(self.program))
            self.addCleanup(workers[-1].kill)
        wait_until_even([each.wait_until_ready() for each in workers])
        self.use(workers[0])
        keys = [f"ada%2F{number}" for number in range(24)]
        for key in keys:
            location = self.ask(self.key.token(note="!"), "POST", f"desk/{key}/Buy", None, AT_ONCE)[1]["location"]
            expect(self.ask(ADA, "GET", location, None, AT_ONCE)[0], 202)
            workers[1].call(f"desk/{key}/Approve")
            expect(self.ask(ADA, "GET", location), (200, {"id": "ada!"}))
        expect({self.show(ADA, key)[0] for key in keys}, {200, 503})  # The second worker does not open Show.

    def test_the_workers_of_up_share_a_port_but_not_with_another_cluster(self):
        self.port = free_port()

        def up(name):
            folder = make_folder(self.program, self.folder / name)
            self.settings(listen=f"127.0.0.1:{self.port}").rename(folder / "node.toml")
            run(self.program, "cluster", "up", "--folder", folder, "--workers", "2", *LOOPBACK, "--store", "embedded\n")
            self.addCleanup(run, self.program, "cluster", "down", "--folder", folder)

        up("first")
        self.assertRaisesRegex(AssertionError, "cannot listen", up, "second")
        expect([self.ask(ADA, "POST", "desk/ada/Receipt")[1]["free"] for _ in range(9)], list(range(1, 10)))


class Limits(PublicCase):
    def test_a_subject_has_a_rate_and_others_are_not_affected(self):
        self.restart(calls_s=1, anonymous=True, behind_proxy=True)
        for token, proxied in ((ADA, "192.0.2.{}"), (None, "{0}, 192.0.2.1:{0}"), (None, "2001:db8::{}"), (BOB, "")):
            statuses = [
                self.ask(token, "POST", "desk/common/Show", None, {"X-Forwarded-For": proxied.format(n)})[0]
                for n in range(12)
            ]
            expect((statuses[:5], 429 in statuses), ([200] * 5, True))
        eventually(lambda: expect(self.show(ADA)[0], 200))

    def test_a_subject_has_few_open_calls_and_streams(self):
        self.restart(open_calls=1, streams=2)
        line, events = self.socket(ADA), self.events(ADA)
        line.send("1 POST desk/ada/Buy")
        line.send("2 FOLLOW desk/ada/_logs/news")
        self.assert_error(line.ask("FOLLOW desk/ada/_logs/news"), 429, "2 streams")
        self.assert_error(line.ask("POST desk/ada/Show"), 429, "1 open calls")
        begun = time.monotonic()
        expect(self.events(ADA).headers["Retry-After"], "1")
        self.assertGreater(time.monotonic() - begun, 0.2)  # The answer has waited.
        second = self.socket(ADA)
        self.assertRaises(websocket.WebSocketBadStatusException, self.socket, ADA)
        second.connection.close()
        expect((self.show(BOB)[0], self.events(BOB).status), (200, 200))
        self.node.call("desk/ada/Approve")
        events.close()
        line.connection.close()
        for _ in range(2):
            eventually(lambda: expect((self.events(ADA).status, self.show(ADA)[0]), (200, 200)))

    def test_large_requests_and_bad_tokens_count_for_more(self):
        self.restart(calls_s=1)
        expect([self.ask(ADA, "POST", "desk/ada/Show", b"{}".ljust(250_000))[0] for _ in "12"], [200, 429])
        self.node.call("desk/bob/Receipt", {"id": "a" * 500_000})
        expect([self.ask(BOB, "GET", "desk/bob/_logs/news")[0] for _ in "12"], [200, 429])
        known, forged = self.key.token("eve"), Key("EdDSA", "first").token()
        expect([self.show(each)[0] for each in (known, forged, forged, known)], [200, 401, 429, 200])

    def test_an_address_has_a_rate_of_connections(self):
        self.restart(connections_s=1)
        line = self.socket(ADA)
        self.assertRaises(OSError, lambda: [self.raw() for _ in range(30)])
        expect(line.ask("PING")[0], 200)
        with socket.create_connection(("127.0.0.1", self.port), 30, ("127.0.0.2", 0)) as neighbour:
            self.tls.wrap_socket(neighbour, server_hostname="127.0.0.1").close()
        self.restart(connections_s=1, behind_proxy=True)
        expect({self.show(ADA)[0] for _ in range(30)}, {200})

    def test_an_address_has_a_rate_of_pages(self):
        (self.folder / "www").mkdir()
        (self.folder / "www/large").write_bytes(bytes(500_000))
        self.restart(pages_s=1, behind_proxy=True, site=self.folder / "www")
        expect([self.response("/large").status, self.response("/").status, self.show(ADA)[0]], [200, 429, 200])
        statuses = [self.response(ACTORS, {"X-Forwarded-For": "192.0.2.1"}, "OPTIONS").status for _ in range(12)]
        expect((statuses[:5], 429 in statuses), ([204] * 5, True))

    def test_a_subject_has_a_daily_budget_but_can_still_read(self):
        self.restart(daily_mb=1)
        expect({self.ask(ADA, "POST", "desk/ada/Receipt", {"id": "a" * 250_000})[0] for _ in range(5)}, {200})
        self.assert_error(self.show(ADA), 429, "1 MiB a day")
        expect([self.ask(ADA, "GET", "desk/ada/_logs/news")[0], self.show(BOB)[0]], [200, 200])

    def test_a_heavy_caller_is_named_and_can_be_blocked(self):
        self.restart(daily_mb=1)
        for token in (BOB, ADA, ADA):
            self.ask(token, "POST", "desk/common/Receipt", {"id": "a" * 100_000})
        expect(self.node.wait_for_line(r"subject (\w+) sends more than a tenth"), "ada")
        self.restart(blocked=["ada", "2001:db8::", "192.0.2.1"], anonymous=True, behind_proxy=True)
        expect([self.show(each)[0] for each in (ADA, None, BOB)] + [self.events(ADA).status], [403, 200, 200, 403])
        for address, status in {"2001:db8::2": 403, "::ffff:192.0.2.1": 403, "::ffff:192.0.2.2": 200}.items():
            expect(self.ask(None, "POST", "desk/common/Show", None, {"X-Forwarded-For": address})[0], status)

    def test_callers_without_a_token_have_their_flows_by_address_and_leave_room(self):
        self.restart(anonymous=True, behind_proxy=True)
        hosts = [1] * 101 + [2, 3, 4, 5] * 100 + [6]
        senders = [AT_ONCE | {"X-Forwarded-For": f"192.0.2.{host}"} for host in hosts]
        statuses = [self.ask(None, "POST", "desk/common/Buy", None, each)[0] for each in senders]
        expect(statuses, [202] * 100 + [429] + [202] * 400 + [429])
        expect(self.socket(ADA).ask("BEGIN desk/common/Buy")[0], 202)

    def test_a_body_in_chunks_counts_by_its_size_for_the_daily_budget(self):
        self.restart(daily_mb=1)
        head, statuses = post_head("Show", "Transfer-Encoding: chunked"), []
        for size in [2] * 10 + [250_000] * 5 + [2]:
            statuses.append(self.raw(f"{head}{size:x}\r\n{'{}'.ljust(size)}\r\n0\r\n\r\n").recv(12)[-3:])
        expect(statuses, [b"200"] * 15 + [b"429"])

    def test_a_subject_cannot_take_all_flows_of_a_shared_actor(self):
        line = self.socket(ADA)
        expect({line.ask("BEGIN desk/ada/Buy")[0] for _ in range(101)}, {202})
        flows = [line.ask("BEGIN desk/common/Buy")[1]["flow"] for _ in range(100)]
        self.restart()
        line = self.socket(ADA)
        self.assert_error(line.ask("BEGIN desk/common/Buy"), 429, "100 open flows")
        expect(self.socket(BOB).ask("BEGIN desk/common/Buy")[0], 202)
        expect([line.ask(f"DELETE desk/common/_flows/{flows[0]}")[0], line.ask("BEGIN desk/common/Buy")[0]], [200, 202])

    def test_users_who_wait_for_flows_leave_room_for_the_operator(self):
        self.restart(open_calls=2000, calls_s=2000)
        line = self.socket(ADA)
        for number in range(1025):
            line.send(f"{number} POST desk/ada%2F{number}/Buy")
        self.assertRegex(line.line(), "^1024 202 ")
        threading.Timer(0.5, self.node.call, ["desk/bob/Approve"]).start()
        self.assertNotIn("flow", self.node.call("desk/bob/Buy"))

    def test_a_socket_that_is_too_fast_pauses(self):
        self.restart(calls_s=3)
        line, begun = self.socket(ADA), time.monotonic()
        statuses = [line.ask("PING")[0] for _ in range(16)]
        self.assertGreater(time.monotonic() - begun, 0.2 * max(1, statuses.count(429) - 1))

    def test_a_busy_log_slows_down_alone(self):
        self.restart(calls_s=8)  # 131,072 bytes a second, after a burst of 655,360
        self.node.call("desk/common/Receipt", {"id": "a" * 900_000})
        begun = time.monotonic()
        self.events(ADA).read(900_000)
        self.assertGreater(time.monotonic() - begun, 1.5)
        expect({self.show(ADA)[0] for _ in range(20)}, {200})

    def test_an_unread_answer_counts_as_open(self):
        self.restart(open_calls=1)
        self.node.call("desk/ada/Receipt", {"id": "\1" * 900_000})
        unread = self.response(f"{ACTORS}desk/ada/_logs/news", {"Authorization": f"Bearer {ADA}"})
        self.assert_error(self.show(ADA), 429, "open calls")
        unread.read()
        # The last byte can arrive before the thread that has written it counts the answer as sent.
        eventually(lambda: expect(self.show(ADA)[0], 200), patience_s=2 if self.is_sanitized() else 0)

    def test_a_flood_of_empty_frames_ends_its_socket(self):
        for start, frame in ((b"", b"\x8a\x80mask"), (b"\x01\x80mask", b"\0\x80mask")):
            line = self.socket(ADA)
            for _ in range(3):
                line.connection.pong()
                expect(line.ask("POST desk/ada/Show\n" + "{}".ljust(250_000))[0], 200)
            line.connection.sock.sendall(start + frame * 20_000)
            self.assertRaises(websocket.WebSocketConnectionClosedException, line.line)

    def test_huge_slow_and_endless_requests_are_refused(self):
        chunks = post_head("Show", "Transfer-Encoding: chunked") + f"1000\r\n{' ' * 4096}\r\n" * 65
        for sent, status in (
            (post_head("Show", "Content-Length: 262145"), 413),
            (chunks, 413),
            (post_head("Show", "A: " + "a" * 32_768), 431),
        ):
            self.assertIn(b" %d " % status, self.raw(sent).recv(20))
        expect(self.ask(ADA, "POST", "desk/ada/Show", b"{}".ljust(262_144))[0], 200)
        begun, silent = time.monotonic(), self.enterContext(socket.create_connection(("127.0.0.1", self.port), 30))
        header, body = self.raw("GET / HTTP/1.1\r\nA: "), self.raw(post_head("Show", "Content-Length: 999"))
        while not select.select([silent], [], [], 0.3)[0] and time.monotonic() < begun + 8:
            header.send(b"a")
            body.send(b" ")
        expect((silent.recv(1), header.recv(1), body.recv(12)), (b"", b"", b"HTTP/1.1 408"))
        self.assertLess(time.monotonic() - begun, 17)

    def test_a_client_that_never_reads_cannot_pile_up_answers(self):
        self.restart(calls_s=10**9)
        line = self.socket(self.key.token(note="a" * 5000))
        line.connection.settimeout(2)
        line.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
        with suppress(websocket.WebSocketTimeoutException):
            for number in range(100_000):
                line.send(f"{number} POST desk/ada/Show\n" + "{}".ljust(1000))
        self.assertLess(self.node.metric("calls_total"), 5000)
        expect(self.show(BOB)[0], 200)

    def test_connections_leave_descriptors_for_calls_and_the_operator(self):
        limited = Path(self.folder, "limited")
        limited.write_text(f'#!/bin/sh\nulimit -n 256\nexec "{self.program}" "$@"\n')
        limited.chmod(0o755)
        self.program = limited
        self.restart(streams=1000, calls_s=1000)
        expect([self.events(ADA).status for _ in range(113)], [200] * 112 + [503])
        for _ in range(200):
            self.raw("GET / HTTP/1.1\r\n")
        expect((self.show(BOB)[0], self.node.call("desk/ada/Approve")), (200, {}))


if __name__ == "__main__":
    Case.main()
