# SPDX-License-Identifier: BSD-3-Clause
"""providers_test.py PROGRAMS [CLASS[.TEST]]: the public port with OpenID providers, webhooks and proxies."""

import base64
import hmac
import http.client
import http.server
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import threading
import time
from contextlib import closing
from unittest.mock import patch
from urllib.parse import urlencode

import jwt
import websocket
from cluster_test import free_port
from durable_node import PATIENCE_S, REPOSITORY, Case, eventually, exchange, expect
from public_client import ACTORS, Key, PublicCase, Socket, key_set

SECRET = b"whsec_c2VjcmV0"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
DISCOVERY = "/.well-known/openid-configuration"


class MirrorCase(PublicCase):
    program_name = "public_mirror"

    def claim(self, token, name="subject"):
        status, answer = self.ask(token, "POST", "mirror/a/Strict", {"name": name})
        return answer["text"] if status == 200 else status


class Providers(MirrorCase):
    def serve(self):
        """Returns the URL of a server. `pages` has the status, the headers and the body for each of its paths."""
        self.pages, self.asked = {}, []
        case = self

        class Pages(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                case.asked.append(self.path)
                status, headers, body = case.pages.get(self.path, (404, {}, ""))
                self.wfile.write(b"HTTP/1.1 103 Early Hints\r\n\r\n")
                self.send_response_only(status)
                for name, value in (headers | {"Content-Length": len(body)}).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body.encode())

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "site.pem", self.folder / "site.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.enterContext(patch.dict(os.environ, SSL_CERT_FILE=str(self.folder / "site.pem")))
        return f"https://127.0.0.1:{server.server_port}"

    def publish(self, url, path, key, issuer=None):
        document = {"issuer": issuer or url + path, "jwks_uri": f"{url}{path}/moved"}
        self.pages[path + DISCOVERY] = 200, {}, json.dumps(document)
        self.pages[path + "/moved"] = 302, {"Location": path + "/keys"}, ""
        self.pages[path + "/keys"] = 200, {}, key_set(key)

    def test_the_issuers_are_enough_and_keep_their_users_apart(self):
        url, other, bound = self.serve(), Key("PS256", "first"), Key("ES256", "bound")
        first, second = url + "/one", url + "/{tenantid}/v2.0"
        self.publish(url, "/one", self.key)
        self.publish(url, "/common/v2.0", other, second)
        self.restart(keys="", issuer=first, more_issuers=[second], more_audiences=["api://desk"])
        tenant = {"iss": url + "/7/v2.0", "tid": "7"}
        expect(self.claim(self.key.token(iss=first)), "ada")
        expect(self.claim(self.key.token(iss=first.removeprefix("https://"), aud="api://desk")), "ada")
        expect(self.claim(other.token(**tenant)), second + "#7#ada")
        self.pages["/common/v2.0/keys"] = 200, {}, json.dumps({"keys": [bound.jwk() | {"issuer": url + "/9/v2.0"}]})
        expect(self.claim(bound.token(iss=url + "/9/v2.0", tid="9")), second + "#9#ada")
        wrong = [other.token(iss=first), self.key.token(**tenant), bound.token(**tenant)]
        wrong += [bound.token(iss=url + "/9/v2.0", tid="8")]
        wrong += [self.key.token(second + "#ada", iss=first), self.key.token(iss=first, aud="other")]
        expect([self.claim(each) for each in wrong], [401] * 6)

    def test_the_log_names_what_is_wrong_with_a_provider(self):
        url = self.serve()
        self.publish(url, "", self.key, url + "/")
        self.restart(keys="", issuer=url)
        self.node.wait_for_line(f"(calls its issuer '{url}/')")
        self.pages["/moved"] = 302, {"Location": url.replace("https", "http") + "/keys"}, ""
        self.restart(keys="", issuer=url + "/")
        self.node.wait_for_line('(Protocol "http")')
        self.pages["/moved"] = 200, {}, key_set(self.key, Key("RS256", "weak", 1024))
        self.node.wait_for_line("(the key 'weak' .* is left out)")
        expect(self.claim(self.key.token(iss=url + "/")), "ada")

    def test_a_busy_provider_gets_its_pause(self):
        url = self.serve()
        self.pages[DISCOVERY] = 429, {"Retry-After": "5"}, ""
        begun = time.monotonic()
        self.restart(keys="", issuer=url)
        eventually(lambda: self.assertIn(DISCOVERY, self.asked))
        self.publish(url, "", self.key)
        eventually(lambda: expect(self.claim(self.key.token(iss=url)), "ada"))
        self.assertGreater(time.monotonic() - begun, 5)

    def test_a_command_takes_no_answer_that_is_cut_off(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        words = ["call", "mirror", "a", "Peek", "--api", f"127.0.0.1:{server.getsockname()[1]}"]
        with subprocess.Popen([self.program, *words], stderr=subprocess.PIPE, text=True) as command:
            with server.accept()[0] as link:
                server.close()
                link.recv(65_536)
                time.sleep(0.2)
                link.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Le")
                link.shutdown(socket.SHUT_WR)
                self.assertNotEqual(command.wait(PATIENCE_S), 0)

    def test_claims_stay_exact(self):
        more = r'"price": 100.0, "name": "a\u0000\ud83d", "big": 123456789012345678901234, "list": [7, 0.10]'
        claims = '{"iss": "https://login.test", "aud": "desk", "sub": "ada", "exp": 4e9, ' + more + "}"
        token = jwt.api_jws.encode(claims.encode(), self.key.signer(), "EdDSA")
        seen = [self.claim(token, name) for name in ("price", "name", "big", "list", "exp")]
        expect(seen, ["100.0", "a\0\ufffd", "123456789012345678901234", "[7,0.10]", "4000000000"])
        expect(self.ask(token, "POST", "mirror/a/Strict", {"name": "list"})[1]["number"], 1)
        expect(self.claim(self.key.token(groups=["g" * 36] * 200)), "ada")
        expect(self.claim(self.key.token("ada\ud83d")), 401)


def signed(sender, body, secret=SECRET, age_s=0, event=None):
    """Returns the headers as the sender's documents describe them."""
    event = event or str(hash(body))
    now = str(int(time.time()) - age_s)
    if sender == "standard":
        mac = hmac.digest(base64.b64decode(secret[6:]), f"{event}.{now}.".encode() + body, "sha256")
        signatures = "v1,AAAA v1," + base64.b64encode(mac).decode()
        return {"Webhook-Id": event, "Webhook-Timestamp": now, "Webhook-Signature": signatures}
    start = {"stripe": f"{now}.", "github": "", "slack": f"v0:{now}:"}[sender]
    mac = hmac.digest(secret, start.encode() + body, "sha256").hex()
    return {
        "stripe": {"Stripe-Signature": f"t={now},v1={'0' * 64},v1={mac},v0=00"},
        "github": {"X-Hub-Signature-256": "sha256=" + mac, "X-GitHub-Delivery": event},
        "slack": {"X-Slack-Request-Timestamp": now, "X-Slack-Signature": "v0=" + mac},
    }[sender]


class Webhooks(MirrorCase):
    def send(self, sender, body, headers=None, **how):
        return self.ask(None, "POST", f"/hooks/{sender}", body, signed(sender, body, **how) | (headers or {}))

    def texts(self):
        return [each["value"]["text"] for each in self.node.get("mirror/hooks/_logs/events")["entries"]]

    def test_each_sender_is_checked_and_its_event_happens_once(self):
        senders = ["stripe", "github", "slack", "standard"]
        for sender in senders:
            body = json.dumps({"id": "a", "event_id": "a", "text": sender}).encode()
            self.assert_error(self.send(sender, body, secret=b"whsec_b3RoZXIh"), 403, "does not fit")
            self.assert_error(self.ask(None, "POST", f"/hooks/{sender}", body + b" ", signed(sender, body)), 403)
            self.assert_error(self.ask(None, "POST", f"/hooks/{sender}", body), 403, "no signature")
            for age_s in () if sender == "github" else (400, -400):
                self.assert_error(self.send(sender, body, age_s=age_s), 403, "five minutes")
            expect([self.send(sender, body, age_s=age_s)[0] for age_s in (0, 9)], [200, 200])
        expect(self.send("stripe", b'{"id": "a", "text": "second try"}'), (200, {}))
        expect([self.send("github", b'{"text": "twice"}', event=each)[0] for each in "12"], [200, 200])
        expect(self.texts(), [*senders, "twice", "twice"])
        expect(self.send("slack", b'{"type": "url_verification", "challenge": "x"}'), (200, {"challenge": "x"}))

    def test_values_arrive_as_they_were_sent(self):
        bodies = {
            b'{"text": 100.0}': "100.0",
            b'{"text": -1.999E1}': "-19.99",
            b'{"text": 5e-3}': "0.005",
            b'{"text": 1.5e41}': "15" + "0" * 40,
            b'\xef\xbb\xbf{"text": "a=b"}': "a=b",
            b'{"text": {"a": [1.50, 18446744073709551617]}}': '{"a":[1.50,18446744073709551617]}',
            b'\xef\xbb\xbf{"text": "bom"}': "bom",
            rb'{"text": "\ud83d\ude00 \\ud83d \ud83d"}': "\U0001f600 \\ud83d \ufffd",
            b'{"note": "caf\xe9", "text": 1, "text": "latin"}': "latin",
            urlencode({"text": "a b&ü"}).encode(): "a b&ü",
            b"text=J%F6rg": "J\ufffdrg",
            b"payload=hello": "",
            # With a parse for each of these fields, the sender would get no answer in time.
            json.dumps({"items": [f"item {number}" for number in range(50_000)]}).encode(): "item 49999",
            urlencode({"payload": '{"text": 17.0}'}).encode(): "17.0",
            b'{"text": "large", "more": "' + b"a" * 20_000_000 + b'"}': "large",
        }
        expect({self.send("github", body, FORM)[0] for body in bodies}, {200})
        self.assert_error(self.send("github", b'<event text="a"/>', FORM), 500)
        expect(self.texts(), list(bodies.values()))

    def test_large_bodies_have_limits_that_spare_small_ones(self):
        self.restart(body_bytes=1024, hook_bytes=100_000)
        head, large = "POST /hooks/github HTTP/1.1\r\nHost: a\r\nContent-Length: {}\r\n\r\n", b"{}".ljust(50_000)
        expect(self.raw(head.format(100_001)).recv(12)[-3:], b"413")
        for _ in range(10):
            self.raw(head.format(100_000))
        expect(self.send("github", large)[0], 200)
        unfinished = []

        def fill():
            """Each try begins anew, as the whole body may come first and take the room of an unfinished one."""
            while unfinished:
                unfinished.pop().close()
            unfinished.extend(self.raw(head.format(100_000) + " " * 99_000) for _ in range(2))
            expect(self.send("github", large)[0], 503)

        eventually(fill)
        expect(self.send("github", b"{}")[0], 200)
        unfinished[0].close()
        eventually(lambda: expect(self.send("github", large)[0], 200))

    def test_an_event_that_has_failed_is_handled_after_the_bug_is_mended(self):
        bodies = [b'{"text": "failed"}', b'{"text": "refused"}']
        with patch.dict(os.environ, MIRROR_BUG="a bug"):
            self.restart()
        expect([self.send("github", each)[0] for each in bodies], [500, 409])
        self.enterContext(patch.dict(os.environ, TROUPE_DURABLE_IDEMPOTENCY_S="1"))
        self.restart()
        expect([self.send("github", each)[0] for each in bodies * 2], [200] * 4)
        expect(self.texts(), ["failed", "refused"])


class Answers(MirrorCase):
    def test_a_caller_chooses_the_form_of_bytes_and_no_other_parameter(self):
        token, sent = self.key.token(), {"data": "-_8", "signed_data": [-1]}
        for query, data in {"": [251, 255], "?bytes=base64": "+/8=", "?bytes=tagged": {"$bytes": "+/8="}}.items():
            expect(self.ask(token, "POST", "mirror/a/Values" + query, sent)[1]["data"], data)
            expect(self.node.get("mirror/a/_logs/seen" + query)["entries"][0]["value"]["data"], data)
        for target in ("mirror/a/Peek?bytes=hex", "mirror/a/Peek?limit=1", "mirror/a/Peek?bytes=base64&bytes=tagged"):
            self.assert_error(self.ask(token, "POST", target), 400)
            self.assert_error(self.node.post(target), 400)
        for target in ("mirror?stage=Paid", "mirror/a?x", "mirror/a/_logs/seen?offset=1", "_paused?kind=mirror"):
            self.assert_error(self.node.request("GET", target), 400, "no parameter")
        self.assert_error(self.ask(token, "GET", "mirror/a/_logs/seen?offset=1"), 400, "no parameter")

    def test_a_repeat_from_before_a_field_was_deprecated_may_have_happened(self):
        token = self.key.token()
        for message, wrong, is_doubtful in (("Everything", "gone", True), ("Strict", "other", False)):
            target, once = f"mirror/a/{message}", {"Idempotency-Key": message}
            field = "text" if is_doubtful else "name"
            expect(self.ask(token, "POST", target, {field: "a"}, once)[0], 200)
            for body, headers, wanted in (
                ({wrong: 1}, once, (400, is_doubtful)),
                ({field: "b"}, once, (422, is_doubtful)),
                ({wrong: 1}, {}, (400, False)),
            ):
                status, answer = self.ask(token, "POST", target, body, headers)
                expect((status, answer["may_have_happened"]), wanted)

    def test_a_refusal_keeps_its_code_and_status(self):
        token, once = self.key.token(), {"Idempotency-Key": "k"}
        refusal = {"error": "no tea", "code": "out_of_stock", "may_have_happened": False}
        for _ in range(2):
            expect(self.ask(token, "POST", "mirror/a/Strict", {"name": "402"}, once), (402, refusal))
            through_flow = self.ask(token, "POST", "mirror/b/Job", {"text": "404"}, once)
            expect(through_flow, (404, refusal | {"may_have_happened": True}))
            self.restart()
        self.assert_error(self.ask(token, "POST", "mirror/a/Strict", {"name": "200"}), 500)
        self.assert_error(self.ask(token, "POST", "mirror/b/Job", {"text": "200"}), 409, "the log says why")


class Proxies(MirrorCase):
    def visitor(self, forwarded, port=None, source="127.0.0.1"):
        """Returns a text that stands for the address by which the port counts this request."""
        with closing(http.client.HTTPConnection("127.0.0.1", port or self.port, PATIENCE_S, (source, 0))) as link:
            headers = {"X-Forwarded-For": forwarded} if forwarded else {}
            return exchange(link, "POST", "mirror/a/Strict", {"name": "address_hash"}, headers)[1]["text"]

    def test_only_the_named_proxies_are_believed(self):
        self.restart(certificate="", key="", anonymous=True, proxies=["127.0.0.1", "203.0.113.0/24", "2001:db8::1"])
        ada = self.visitor("192.0.2.1")
        for chain in ("192.0.2.1, 203.0.113.9", "192.0.2.2, 192.0.2.1, [2001:db8::1]:80, ::ffff:203.0.113.1"):
            expect(self.visitor(chain), ada)
        for chain in ("192.0.2.2, 203.0.113.9", "192.0.2.1, 2001:db8::2", "192.0.2.1, unknown"):
            self.assertNotEqual(self.visitor(chain), ada)
        expect(self.visitor("192.0.2.1", source="127.0.0.2"), self.visitor("127.0.0.2"))

    def test_an_idle_connection_ends_after_its_setting(self):
        self.restart(idle_s=1)
        with closing(self.connect()) as link:
            exchange(link, "POST", "mirror/a/Peek", None, {})
            link.sock.settimeout(8)
            expect(link.sock.recv(1), b"")

    def check_proxy(self, program, language, wrap, *command):
        """Runs the settings of the guide, without their TLS."""
        if not shutil.which(program):
            self.assertNotEqual(os.environ.get("CI"), "true", f"{program} is missing")
            self.skipTest(f"{program} is missing")
        self.restart(certificate="", key="", anonymous=True, proxies=["127.0.0.1"])
        (block,) = re.findall(f"```{language}\n(.*?)```", (REPOSITORY / "docs/guides/public-port.md").read_text(), re.S)
        port, settings = free_port(), self.folder / "proxy.conf"
        block = block.replace("443 ssl", f"127.0.0.1:{port}").replace(":8080", f":{self.port}")
        settings.write_text(wrap(re.sub(r" *ssl_.*\n", "", block).replace("shop.example {", f"http://:{port} {{")))
        log = self.folder / "proxy.log"
        with log.open("w") as errors:
            variables = os.environ | {"HOME": str(self.folder)}
            proxy = subprocess.Popen([program, *command, settings], env=variables, stderr=errors)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.terminate)
        eventually(lambda: expect(self.enterContext(socket.socket()).connect_ex(("127.0.0.1", port)), 0))
        expect(self.visitor("192.0.2.1", port, "127.0.0.2"), self.visitor("127.0.0.2"))
        token, origin = self.key.token(groups=["g" * 36] * 200), f"http://127.0.0.1:{port}"
        url = f"ws://127.0.0.1:{port}/api/v1/socket?access_token={token}"
        with closing(websocket.create_connection(url, PATIENCE_S, origin=origin)) as connection:
            expect(Socket(connection).ask("POST mirror/a/Values\n{}")[0], 200)
        with closing(http.client.HTTPConnection("127.0.0.1", port, PATIENCE_S)) as link:
            body = b'{"text": "' + b"a" * 1000 + b'", "more": "' + b"a" * 2_000_000 + b'"}'
            expect(exchange(link, "POST", "/hooks/github", body, signed("github", body))[0], 200)
            expect(exchange(link, "POST", "mirror/a%2F%2Fb/Values", {}, {})[0], 200)
            link.request("GET", ACTORS + "mirror/a%2F%2Fb/_logs/seen", headers={"Accept": "text/event-stream"})
            events = link.getresponse()
            self.assertTrue(any(events.readline().startswith(b"data: ") for _ in range(8)))
        expect(self.node.get("mirror/a%2F%2Fb/_logs/seen")["last"], 1)
        self.node.process.kill()
        with self.assertRaisesRegex(websocket.WebSocketException, "502"):
            websocket.create_connection(url, PATIENCE_S, origin=origin)
        self.assertNotIn(token[:100], log.read_text())

    def test_the_settings_for_nginx(self):
        places = "".join(f"{name}_temp_path .;" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        start = f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {places}"
        self.check_proxy("nginx", "nginx", lambda block: f"{start}\n{block}}}", "-e", "stderr", "-p", self.folder, "-c")

    def test_the_settings_for_caddy(self):
        start = "{\nadmin off\ndefault_bind 127.0.0.1"
        self.check_proxy("caddy", "caddy", lambda block: start + block[1:], "run", "--adapter", "caddyfile", "--config")


if __name__ == "__main__":
    os.environ["PATH"] += ":/usr/sbin"
    Case.main()
