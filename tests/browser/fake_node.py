# SPDX-License-Identifier: BSD-3-Clause
"""Serves the files of node/page with made-up answers of the HTTP API (docs/reference/http-api.md). Each fake has its own port."""
import hashlib
import http.server
import json
import pathlib
import re
import threading
import urllib.parse

PAGE = pathlib.Path(__file__).parents[2] / "node/page"
D3 = pathlib.Path("/usr/share/nodejs/d3/dist/d3.min.js")
POLICY = re.search(r'default-src.*?(?=";)', (PAGE / "page_files.hpp").read_text(), re.DOTALL).group().replace('"\n  "', "")
TYPES = {".html": "text/html; charset=utf-8", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"}
BEGUN = 1797724800000
PART = 1 << 20  # bytes of a file that are sent together
HOSTILE = "<script>document.title = 'hacked'</script><img src=x onerror=\"document.title = 'hacked'\">"
PING, LARGE = "4bf92f3577b34da6a3ce929d0e0e4736", "00000000000000000000000000010000"
BROADCAST = "51d0c7b1a9e04f0e8b6f0d4c3a2b1908"


def span(number, name, node, actor, begun, us, parent=0, kind="internal", queue=0, why="", attributes=None, links=()):
    return {"id": f"{number:016x}", "parent": f"{parent:016x}" if parent else "", "name": name, "kind": kind, "node": node,
            "actor": f"{node}/{actor}", "begun_us": begun, "us": us, "queue_us": queue, "failed": bool(why), "why": why,
            "attributes": attributes or {}, "links": [f"{link:016x}" for link in links]}


def traces(nodes):
    """Spans of each trace: a ping, one that fails, one with 10,000 spans, and a broadcast."""
    a, b, c = nodes[:3]
    ping, peers = "services/testbed/ping", "peers"
    large = [span(1, "FLOOD", a, ping, 0, 200_000)]
    for i in range(2, 10_001):
        large.append(span(i, f"FLOOD {i}", nodes[i % len(nodes)], ping, 20 * i, 15 + i % 90, i // 8 or 1, "consumer", i % 12,
                          "the mailbox is full" if i % 997 == 0 else ""))
    return {
        PING: [
            span(1, "PING", a, ping, 0, 1110, attributes={"peer": b, "bytes": 48, "note": HOSTILE}),
            span(2, "PING", a, peers, 60, 40, 1, "consumer", 12),
            span(3, "PING", b, peers, 420, 35, 2, "consumer", 6),
            span(4, "PING", b, ping, 520, 160, 3, "consumer", 45, links=[1]),
            span(5, "PONG", b, peers, 610, 38, 4, "consumer", 9),
            span(6, "PONG", a, ping, 1020, 90, 5, "consumer", 30, links=[1]),
        ],
        "a3ce929d0e0e47364bf92f3577b34da6": [
            span(1, "PING", a, ping, 0, 5_002_000, why=f"no answer of {c} within 5 s", attributes={"peer": c, "resent": 2}),
            span(2, "PING", a, peers, 80, 400, 1, "consumer", 14),
        ],
        LARGE: large,
        BROADCAST: [span(1, "broadcast", a, "services/broadcast/broadcast", 0, 40)] + [
            span(i + 1, "deliver", nodes[i], "services/broadcast/broadcast", 100 * i, 20, 1, "consumer",
                 attributes={"origin": a, "from": nodes[(i - 1) // 3], "route": "tree" if i < 14 else "gossip"})
            for i in range(1, len(nodes))],
    }


def snapshot(nodes, number):
    saved = {node: (140 * i if i < 3 else 260 + 47 * i) for i, node in enumerate(nodes)}
    # The first marker to reach a node is that of the first node; the others come later.
    markers = [{"from": a, "to": b, "sent_us": saved[a] + 4 * j,
                "received_us": max(saved[a] + 230 + (53 * i + 29 * j) % 390, saved[b] + 40) if i else saved[b]}
               for i, a in enumerate(nodes) for j, b in enumerate(nodes) if a != b]
    pairs = [(0, 3), (4, 11), (9, 2), (12, 18)]
    messages = [{"from": nodes[a], "to": nodes[b], "service": "bank", "sent_us": saved[nodes[a]] - 30 - 15 * i,
                 "received_us": max(saved[nodes[a]], saved[nodes[b]]) + 90 + 70 * i, "text": f"transfer {25 + i}"}
                for i, (a, b) in enumerate(pairs) if b < len(nodes)]
    return {"id": f"{nodes[0]}-1-{number}", "state": "complete", "why": "", "consistent": True, "in_flight": len(messages),
            "begun_unix_ms": BEGUN + 1000 * number, "ms": 2.1,
            "participants": [{"node": node, "recorded_us": saved[node], "done_us": 1900 + 9 * i, "state": {"bank": {"balance": 1000 - 7 * i}}}
                             for i, node in enumerate(nodes)], "markers": markers, "messages": messages}


def file(number, name, size, stored=None):
    parts = (size + PART - 1) // PART
    return {"cid": f"zDvZRwzm{number:05}" + 4 * "4NFAf7pQ", "name": name, "type": "", "size": size, "parts": parts,
            "stored": parts if stored is None else stored, "expires_ms": None}


def entry(name, content):
    """Of a folder."""
    return {"kind": "folder" if isinstance(content, dict) else "file", "name": name, "size": len(content),
            "address": None if content == b"" else "zDvEntry"}


def download(of, sent):
    """`sent` and requested parts of each peer."""
    return {**{key: of[key] for key in ("cid", "name", "size", "parts", "stored")}, "peers": [
        {"peer": "12D3KooW" + 7 * node[2:], "actor": node, "has": of["parts"], "sent": parts, "requested": requested}
        for node, (parts, requested) in sent.items()]}


def overlay(nodes):
    """The table of the first node. It is connected to half of the others."""
    bins = [{"bin": bin, "known": len(nodes[1 + bin::4]), "connected": [{"overlay": 10 * node[2:], "actor": node} for node in nodes[1 + bin::8]]}
            for bin in range(4)]
    return {"overlay": 10 * nodes[0][2:], "role": "full", "network": 1, "depth": 2, "healthy": True, "bins": bins,
            "connected": sum(len(each["connected"]) for each in bins), "known": len(nodes) - 1}


def stream(node, bin, lag, newest=120_000):
    """Of chunks from a peer."""
    return {"peer": "12D3KooW" + 7 * node[2:], "actor": node, "bin": bin, "newest": newest, "lag": lag, "synced": not lag}


class FakeNode:
    """`nodes` may be changed while it runs; `changed` then tells the page."""

    def __init__(self, token="", port=0):
        self.nodes = [f"i:{(0x8f4e12 + 0x35a7c1 * i) & 0xffffff:06x}" for i in range(20)]
        self.traces = traces(self.nodes)
        self.snapshots = [snapshot(self.nodes, 1)]
        self.files, self.downloads = [], []
        self.elsewhere = []  # files that only peers have
        self.streams, self.contents, self.pinned = [], {}, []  # of chunks; the contents of files by address
        self.chunks = {}  # fields of the answer about chunks that differ from those below
        self.overlay_files = []
        self.tree = {}  # by address: the bytes of a file, or a folder as a dictionary of the same kind
        self.feeds = {}  # the address in each "feed:ID"
        self.packs = []  # the query and the body of each uploaded folder
        self.answer_pack = lambda: (200, {"address": "zDvNew"})
        self.insurance, self.proofs = None, {}  # the answer about duties; files by cheat
        self.challenges = []  # the query and the body of each
        self.answer_challenge = lambda: (200, [])  # the status, and the pieces of the body
        self.testbed = []  # nodes that the page can stop; none: there is no testbed
        self.durable = None  # a FakeDurable; none: the program has no kinds
        self.openapi = None  # none: the node does not say which routes it has
        self.token, self.version, self.news = token, 0, threading.Condition()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), type("Handler", (Handler,), {"fake": self}))
        self.server.daemon_threads = True
        self.port = self.server.server_port
        self.url = f"http://127.0.0.1:{self.port}/"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def changed(self, topic):
        with self.news:
            self.version, self.topic = self.version + 1, topic
            self.news.notify_all()

    def kill(self, node):
        self.nodes.remove(node)
        self.changed("network")

    def close(self):
        self.changed("")  # ends the streams of events
        self.server.shutdown()
        self.server.server_close()

    def answer(self, path, query):
        """The JSON for a path below /api/v1/, or nothing."""
        nodes = self.nodes
        if path == "openapi.json":
            return self.openapi
        if path == "network":
            return {"nodes": [{"node": node, "peer": "12D3KooW" + 7 * node[2:], "address": f"/ip4/127.0.0.1/tcp/{4001 + i}",
                               "agent": "troupe/0.1.0", "local": True, "connected": True} for i, node in enumerate(nodes)],
                    "links": [[a, b] for i, a in enumerate(nodes) for b in nodes[i + 1:]]}
        if path == "actors":
            return {"actors": [{"name": f"{node}/{actor}".rstrip("/"), "restarts": int(actor == "services/testbed/ping" and i == 1),
                                "waiting": 140 if actor == "peers" and i == 2 else 0, "running": not (actor == "store" and i == 4)}
                               for i, node in enumerate(nodes)
                               for actor in ("", "store", "crypto", "peers", "services", "services/echo", "services/echo/echo",
                                             "services/testbed", "services/testbed/ping")]}
        if path == "pubsub":
            return {"node": nodes[0], "topics": [{"name": "chat", "subscribed": True, "subscribers": 12, "peers": [
                {"peer": "12D3KooW", "actor": node, "in_mesh": i < 6, "dialled": False} for i, node in enumerate(nodes[1:13])]}]}
        if path == "overlay":
            return overlay(nodes)
        if path.startswith("overlay/nodes/"):
            return {"nodes": [{"peer": path[14:], "actor": nodes[5], "overlay": 10 * nodes[5][2:], "addresses": ["/ip4/127.0.0.1/tcp/4006"]}],
                    "hops": 2}
        if path == "testbed":
            return self.testbed and {"nodes": [{"actor": node, "running": True, "healthy": i != 1, "connected": 4, "depth": 2}
                                               for i, node in enumerate(self.testbed)]}
        if path == "blocks":
            return {"files": self.files, "used": sum(each["size"] for each in self.files), "quota": 20 << 30, "downloads": self.downloads}
        if path == "insurance":
            return self.insurance
        if path == "chunks/files":
            return {"files": self.overlay_files}
        if path == "chunks":
            return {"chunks": 733, "used": 3_000_000, "quota": 20 << 30, "only_here": 0, "deleted": 0, "pinned": self.pinned, "incomplete": [],
                    "synced": all(each["synced"] for each in self.streams), "streams": self.streams,
                    "peers": [{"peer": peer, "actor": actor, "synced": True}
                              for peer, actor in sorted({(each["peer"], each["actor"]) for each in self.streams})]} | self.chunks
        if path == "trace":
            return {"traces": [{"id": id, "name": spans[0]["name"], "node": spans[0]["node"], "begun_unix_ms": BEGUN, "spans": len(spans),
                                "us": max(each["begun_us"] + each["us"] for each in spans), "failed": any(each["failed"] for each in spans)}
                               for id, spans in self.traces.items() if query.lower() in f"{id} {spans[0]}".lower()]}
        if path == "snapshot":
            return {"snapshots": [{key: value for key, value in each.items() if not isinstance(value, list)} for each in self.snapshots]}
        kind, _, id = path.partition("/")
        if kind == "trace" and id in self.traces:
            return {"id": id, "begun_unix_ms": BEGUN, "spans": self.traces[id]}
        return next((each for each in self.snapshots if kind == "snapshot" and each["id"] == id), None)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, content_type, body):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", POLICY)
        self.end_headers()
        self.wfile.write(body)

    def is_about_durable(self):
        return self.fake.durable and self.path.startswith("/api/v1/durable")

    def durable(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.refuses_token():
            return
        if self.headers["Accept"] == "text/event-stream":
            self.send_response(200)
            self.send_header("Content-Type", "text/event-stream")
            self.end_headers()
            return self.fake.durable.follow(self.path, self.headers["Last-Event-ID"], self.wfile)
        if body:
            self.fake.durable.calls.append((json.loads(body), self.headers["Idempotency-Key"]))
        status, answer = self.fake.durable.answer(self.command, self.path)
        self.reply(status, "application/json", json.dumps(answer).encode())

    def do_GET(self):
        if self.is_about_durable():
            return self.durable()
        path, _, query = map(urllib.parse.unquote, self.path.partition("?"))
        if path.startswith("/api/v1/"):
            return self.api(path[8:], query)
        file = D3 if path == "/page/d3.min.js" else PAGE / (path.removeprefix("/page/") if path != "/" else "index.html")
        if file.is_file():
            self.reply(200, TYPES[file.suffix], file.read_bytes())
        else:
            self.reply(404, "text/plain", b"")

    def do_POST(self):
        if self.is_about_durable():
            return self.durable()
        if self.path == "/api/v1/snapshot":
            self.fake.snapshots.insert(0, snapshot(self.fake.nodes, len(self.fake.snapshots) + 1))
            self.reply(200, "application/json", json.dumps(self.fake.snapshots[0]).encode())
        elif self.path.startswith("/api/v1/files"):
            self.take_pack()
        elif self.path.startswith("/api/v1/insurance/challenges"):
            self.take_challenge()
        elif self.path.endswith("/pin"):
            self.fake.pinned.append(self.path.split("/")[-2])
            self.reply(202, "application/json", b"{}")
        elif self.path.startswith("/api/v1/blocks/"):
            self.fake.files += [each for each in self.fake.elsewhere if self.path.endswith(each["cid"])]
            self.reply(202, "application/json", b"{}")
        else:
            self.reply(404, "application/json", b'{"error": "no such route"}')

    def do_DELETE(self):
        if self.is_about_durable():
            return self.durable()
        path, _, query = urllib.parse.unquote(self.path).partition("?")
        if path.startswith("/api/v1/blocks/"):
            self.fake.files = [each for each in self.fake.files if not path.endswith(each["cid"])]
        elif path.startswith("/api/v1/chunks/"):
            self.fake.overlay_files = [each for each in self.fake.overlay_files if not path.endswith(each["address"])]
        else:
            self.fake.testbed.remove(path.removeprefix("/api/v1/testbed/nodes/"))
        self.reply(200, "application/json", b'{"result":{}}\n' if query == "wait=true" else b"{}")

    def do_PUT(self):
        if self.is_about_durable():
            return self.durable()
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path.startswith("/api/v1/chunks/"):
            address = hashlib.sha256(content).hexdigest()
            self.fake.contents[address] = content
            if self.path.endswith("?pin=true"):
                self.fake.pinned.append(address)
            return self.reply(200, "application/json", json.dumps({"address": address}).encode())
        self.fake.files.append(file(len(self.fake.files), urllib.parse.unquote(self.path.removeprefix("/api/v1/blocks/")), len(content)))
        self.reply(200, "application/json", json.dumps({"cid": self.fake.files[-1]["cid"]}).encode())

    def refuses_token(self):
        is_wrong = self.fake.token and self.headers["Authorization"] != f"Bearer {self.fake.token}"
        if is_wrong:
            self.reply(401, "application/json", b'{"error": "this needs the API token"}')
        return is_wrong

    def take_pack(self):
        pack = self.rfile.read(int(self.headers["Content-Length"]))
        if not self.refuses_token():
            self.fake.packs.append((self.path.partition("?")[2], pack))
            if answer := self.fake.answer_pack():
                self.reply(answer[0], "application/json", json.dumps(answer[1]).encode())

    def take_challenge(self):
        policy = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.refuses_token():
            return
        self.fake.challenges.append((self.path.partition("?")[2], policy))
        status, pieces = self.fake.answer_challenge()
        self.send_response(status)
        self.send_header("Content-Type", "application/x-ndjson")
        self.end_headers()
        for piece in pieces:
            self.wfile.write(piece.encode())

    def serve_entry(self, query, address, *names):
        root, found = self.fake.feeds.get(address, address), self.fake.tree
        for name in (root, *names):
            if name not in found:
                return self.reply(404, "application/json", json.dumps({"error": f"there is no {name}"}).encode())
            found = found[name]
        answer = entry(names[-1] if names else "", found) | {"root": root}
        if isinstance(found, dict):
            answer["entries"] = [entry(*each) for each in sorted(found.items())]
        elif query != "format=json":
            return self.reply(200, "text/html", found)
        self.reply(200, "application/json", json.dumps(answer).encode())

    def api(self, path, query):
        if self.refuses_token():
            return
        if path.startswith("files/"):
            return self.serve_entry(query, *path.split("/")[1:])
        if proof := self.fake.proofs.get(path.removeprefix("insurance/cheats/")):
            return self.reply(200, "application/octet-stream", proof)
        if path == "events":
            return self.events()
        if path.removeprefix("chunks/") in self.fake.contents:
            return self.reply(200, "application/octet-stream", self.fake.contents[path.removeprefix("chunks/")])
        for each in self.fake.files:
            if path == "blocks/" + each["cid"]:
                return self.reply(200, "application/octet-stream", bytes(each["size"]))
        search = next((part[7:] for part in query.split("&") if part.startswith("search=")), "")
        answer = self.fake.answer(path, search)
        self.reply(200 if answer else 404, "application/json", json.dumps(answer or {"error": f"no {path} here"}).encode())

    def events(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        seen = self.fake.version
        while True:
            with self.fake.news:
                self.fake.news.wait_for(lambda: self.fake.version != seen)
                seen, topic = self.fake.version, self.fake.topic
            if not topic:
                return
            self.wfile.write(f"event: {topic}\ndata: {{}}\n\n".encode())
            self.wfile.flush()
