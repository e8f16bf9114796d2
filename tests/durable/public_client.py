# SPDX-License-Identifier: BSD-3-Clause
"""An end user of a public port. PyJWT makes the tokens, and websocket-client speaks WebSocket."""

import http.client
import json
import os
import socket
import ssl
import time
from contextlib import closing

import jwt
import websocket
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from durable_node import PATIENCE_S, Case, DurableNode, exchange, run

ACTORS = "/api/v1/durable/"


class Key:
    def __init__(self, algorithm, name, bits=2048):
        self.algorithm, self.name = algorithm, name
        curve = {"ES384": ec.SECP384R1, "ES512": ec.SECP521R1}.get(algorithm, ec.SECP256R1)
        self.private = {
            "Ed": ed25519.Ed25519PrivateKey.generate,
            "ES": lambda: ec.generate_private_key(curve()),
            "RS": lambda: rsa.generate_private_key(65537, bits),
            "PS": lambda: rsa.generate_private_key(65537, bits),
            "HS": lambda: os.urandom(bits // 64),
        }[algorithm[:2]]()
        self.public = self.private if algorithm == "HS256" else self.private.public_key()

    def jwk(self, with_secret=False):
        codec = jwt.algorithms.get_default_algorithms()[self.algorithm]
        named = {"alg": self.algorithm} if self.algorithm in ("RS512", "PS256") else {}
        return json.loads(codec.to_jwk(self.private if with_secret else self.public)) | {"kid": self.name} | named

    def signer(self, algorithm=None):
        return jwt.Key.load(self.private, algorithm or self.algorithm)

    def token(self, sub="ada", header=None, **changes):
        """A claim that is None is left out."""
        claims = {"iss": "https://login.test", "aud": "desk", "sub": sub, "exp": time.time() + 3600} | changes
        claims = {name: value for name, value in claims.items() if value is not None}
        return jwt.encode(claims, self.signer(), self.algorithm, {"kid": self.name} if header is None else header)


def key_set(*keys):
    return json.dumps({"keys": [key.jwk() for key in keys]})


def make_certificate(stem):
    flags = (
        "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    )
    run("openssl", "req", *flags.split(), "-out", f"{stem}.pem", "-keyout", f"{stem}.key")
    return ssl.create_default_context(cafile=f"{stem}.pem")


class Socket:
    def __init__(self, connection):
        self.connection, self.text = connection, ""
        self.send = connection.send

    def line(self):
        """Returns the next line, or the code with which the server has closed."""
        while "\n" not in self.text:
            opcode, data = self.connection.recv_data()
            if opcode == websocket.ABNF.OPCODE_CLOSE:
                return int.from_bytes(data[:2], "big")
            assert len(data) <= 16_384
            self.text += data.decode()
        line, self.text = self.text.split("\n", 1)
        return line

    def ask(self, request):
        self.send(f"0 {request}")
        number, status, body = self.line().split(" ", 2)
        assert number == "0", (number, status, body)
        return int(status), json.loads(body)


class PublicCase(Case):
    program_name = "public_desk"
    key = Key("EdDSA", "first")

    def settings(self, **changes):
        if not (self.folder / "keys.json").exists():
            (self.folder / "keys.json").write_text(key_set(self.key))
            self.tls = make_certificate(self.folder / "site")
        files = {"certificate": "site.pem", "key": "site.key", "keys": "keys.json"}
        values = {"listen": "127.0.0.1:0", "issuer": "https://login.test", "audience": "desk"}
        values |= {name: self.folder / file for name, file in files.items()} | changes
        lines = [f"{name} = {json.dumps(value, default=str)}\n" for name, value in values.items()]
        (self.folder / "node.toml").write_text("[public]\n" + "".join(lines))
        return self.folder / "node.toml"

    def start(self, **changes):
        node = DurableNode(self.program, self.folder / "data", "--config", self.settings(**changes), level="debug")
        self.addCleanup(node.__exit__)
        self.use(node)
        return node

    def use(self, node):
        self.port = int(node.wait_for_line(r"\[PUBLIC\] https?://127.0.0.1:(\d+)"))

    def restart(self, **changes):
        self.kill()
        self.node = self.start(**changes)

    def connect(self):
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=PATIENCE_S, context=self.tls)

    def raw(self, sent=""):
        plain = socket.create_connection(("127.0.0.1", self.port), PATIENCE_S)
        secured = self.enterContext(self.tls.wrap_socket(plain, server_hostname="127.0.0.1"))
        secured.sendall(sent.encode())
        return secured

    def ask(self, token, method, path, body=None, headers=None):
        with closing(self.connect()) as connection:
            bearer = {"Authorization": f"Bearer {token}"} if token else {}
            return exchange(connection, method, path, body, bearer | (headers or {}))

    def show(self, token, key="common"):
        return self.ask(token, "POST", f"desk/{key}/Show")

    def response(self, path, headers=None, method="GET"):
        connection = self.enterContext(closing(self.connect()))
        connection.request(method, path, headers=headers or {})
        return self.enterContext(connection.getresponse())

    def events(self, token, key="common"):
        return self.response(f"{ACTORS}desk/{key}/_logs/news?access_token={token}", {"Accept": "text/event-stream"})

    def socket(self, token, origin=None):
        url = f"wss://127.0.0.1:{self.port}/api/v1/socket?access_token={token}"
        options = {"origin": origin, "suppress_origin": not origin, "skip_utf8_validation": True}
        return Socket(websocket.create_connection(url, PATIENCE_S, socket=self.raw(), **options))
