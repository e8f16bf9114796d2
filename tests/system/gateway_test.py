# SPDX-License-Identifier: BSD-3-Clause
"""The gateway of a real node, which serves what another node has: gateway_test.py TROUPE [TEST...]"""

from __future__ import annotations

import html
import http.client
import re
import signal
from contextlib import closing
from typing import NamedTuple
from urllib.parse import quote, urljoin

from storage_nodes import BLOCKS, OVERLAY, PATIENCE_S, WithNodes, eventually, expect, main, noise, output, report

TYPES = {
    "page.html": "text/html",
    "style.css": "text/css",
    "app.min.js": "text/javascript",
    "data.json": "application/json",
    "logo.svg": "image/svg+xml",
    "PHOTO.JPG": "image/jpeg",
    "code.wasm": "application/wasm",
    "file.unknown": "application/octet-stream",
    "html": "application/octet-stream",
}
ODD_NAMES = ["a b", "a+b", "100%", "%2e%2e", "what?#", "é☃", "a\\b", "javascript:x", "\"'><script>&amp;"]
VIDEO = noise(300_000)
SITE = {"index.html": b"<p>home", "my docs?/index.html": b"<p>docs", "video.mp4": VIDEO, "empty.txt": b""}
SITE |= {f"types/{name}": b"<html>" for name in TYPES} | {f"odd/{name}": name.encode() for name in ODD_NAMES}


class Answer(NamedTuple):
    status: int
    body: bytes
    headers: http.client.HTTPMessage


def ask(server: str, path: str, headers: dict[str, str] | None = None, method: str = "GET") -> Answer:
    with closing(http.client.HTTPConnection(server, timeout=PATIENCE_S)) as connection:
        connection.request(method, path, headers=headers or {})
        response = connection.getresponse()
        return Answer(response.status, response.read(), response.headers)


class Gateway(WithNodes):
    store = BLOCKS

    def setUp(self) -> None:
        super().setUp()
        self.publisher = self.node("publisher")
        self.address = output(self.publisher, "put", self.folder("site", SITE), *self.store)
        self.server = self.node("server", "--gateway", "127.0.0.1:0", peers=[self.publisher])
        self.gateway = self.server.wait_for_line(r"\[GATEWAY\] .*?(127\.0\.0\.1:\d+)")

    def get(self, path: str, headers: dict[str, str] | None = None, method: str = "GET") -> Answer:
        return ask(self.gateway, f"/{self.address}{path}", headers, method)

    def test_a_folder_redirects_to_its_index(self) -> None:
        for path, page in (("", b"<p>home"), ("/my%20docs%3F", b"<p>docs")):
            moved, asked = self.get(path), f"/{self.address}{path}"
            self.assertIn(moved.status, (301, 302, 307, 308))
            expect(urljoin(asked, moved.headers["Location"]), asked + "/")
            index = self.get(path + "/?from=elsewhere")
            expect((index.status, index.body, index.headers.get_content_type()), (200, page, "text/html"))
        for path in ("/absent", "/absent/", "/video.mp4/below"):
            expect(self.get(path).status, 404)

    def test_types_and_ranges(self) -> None:
        expect({name: self.get(f"/types/{name}").headers.get_content_type() for name in TYPES}, TYPES)
        expect(self.get("/empty.txt")[:2], (200, b""))
        head = self.get("/video.mp4", method="HEAD")
        expect((head.status, head.headers["Content-Length"], head.headers["Accept-Ranges"]), (200, "300000", "bytes"))
        for asked, first, last in (("4000-8999", 4_000, 8_999), ("7-", 7, 299_999), ("-10", 299_990, 299_999)):
            part = self.get("/video.mp4", {"Range": f"bytes={asked}"})
            expect(part[:2], (206, VIDEO[first : last + 1]))
            expect(part.headers["Content-Range"], f"bytes {first}-{last}/300000")
        expect(self.get("/video.mp4", {"Range": "bytes=300000-"}).status, 416)

    def test_the_list_of_a_folder_links_to_odd_names(self) -> None:
        page = self.get("/odd/").body.decode()
        self.assertNotIn("<script>", page)
        links = [html.unescape(link) for link in re.findall(r'href="([^"]*)"', page) if not link.startswith("..")]
        paths = [urljoin(f"/{self.address}/odd/", link) for link in links]
        expect([ask(self.gateway, path).body.decode() for path in paths], sorted(ODD_NAMES))
        for name in ODD_NAMES:
            expect(self.get("/odd/" + quote(name, safe="+:")).body.decode(), name)

    def test_addresses_are_cached_and_feeds_are_checked_again(self) -> None:
        fixed = self.get("/").headers
        self.assertIn("immutable", fixed["Cache-Control"])
        expect(self.get("/", {"If-None-Match": fixed["ETag"]})[:2], (304, b""))
        feed = "/feed:" + report(self.publisher, "feed", "put", "site", self.address)["id"]
        expect(urljoin(feed, ask(self.gateway, feed).headers["Location"]), feed + "/")
        for path in ("/", "/odd/", "/empty.txt"):
            expect(ask(self.gateway, feed + path).headers.get_all("Cache-Control"), ["no-cache"])
        known = {"If-None-Match": ask(self.gateway, feed + "/").headers["ETag"]}
        expect(ask(self.gateway, feed + "/", known).status, 304)
        changed = output(self.publisher, "put", self.folder("site", {"index.html": b"<p>new"}), *self.store)
        output(self.publisher, "feed", "put", "site", changed)
        expect(ask(self.gateway, feed + "/", known)[:2], (200, b"<p>new"))
        expect(self.get("/").body, b"<p>home")

    def test_the_parts_of_a_page_come_from_its_version(self) -> None:
        def publish(name: str, files: dict[str, bytes]) -> str:
            address = output(self.publisher, "put", self.folder(name, {"index.html": b"", **files}), *self.store)
            return "/feed:" + report(self.publisher, "feed", "put", "site", address)["id"]

        feed = publish("old", {"app.js": b"old"})
        opens, sandboxed = {"Sec-Fetch-Mode": "navigate"}, {"User-Agent": "in a sandbox"}
        host = {"Host": ask(self.gateway, feed + "/", opens | {"Host": "localhost"}).headers["Location"].strip("/")}
        cookie = {"Cookie": ask(self.gateway, "/", opens | host).headers["Set-Cookie"].split(";")[0]}
        self.assertNotIn("Set-Cookie", ask(self.gateway, feed + "/", opens | sandboxed).headers)
        publish("new", {"app.js": b"new", "added": b"added"})
        ask(self.gateway, "/", opens | host)  # Another visitor has the same address and browser.
        expect(ask(self.gateway, "/app.js", host | cookie).body, b"old")
        expect(ask(self.gateway, "/added", host | cookie).body, b"added")
        expect(ask(self.gateway, "/app.js", host | cookie | opens | {"Sec-Fetch-Dest": "iframe"}).body, b"old")
        expect(ask(self.gateway, feed + "/app.js", sandboxed).body, b"old")
        expect(ask(self.gateway, feed + "/app.js").body, b"new")
        ask(self.gateway, feed + "/", opens | sandboxed)
        expect(ask(self.gateway, feed + "/app.js", sandboxed).body, b"new")

    def test_empty_and_named_files_have_their_types(self) -> None:
        expect(self.get("/empty.txt").headers.get_all("Content-Type"), ["text/plain; charset=utf-8"])
        named = output(self.publisher, "put", "--name", "logo.svg", typed=b"<svg/>")
        expect(ask(self.gateway, f"/{named}").headers["Content-Type"], "image/svg+xml")

    def test_a_silent_peer_does_not_take_a_feed_down(self) -> None:
        feed = "/feed:" + report(self.publisher, "feed", "put", "docs", f"{self.address}/my docs?/")["id"]
        silent = self.node("silent", peers=[self.server])
        eventually(lambda: expect(self.server.json("/api/v1/overlay")["connected"], 2))
        silent.process.send_signal(signal.SIGSTOP)
        expect(ask(self.gateway, feed + "/")[:2], (200, b"<p>docs"))

    def test_a_long_list_is_cut_off(self) -> None:
        source = self.folder("long", {str(number): b"" for number in range(2_003)})
        page = ask(self.gateway, f"/{output(self.publisher, 'put', source, *self.store)}/").body
        expect((page.count(b"<a "), b"Further entries" in page), (2_000, True))

    def test_each_name_of_a_large_folder_is_found_and_no_other(self) -> None:
        names = [f"{number:04}{'x' * 200}" for number in range(0, 1_200, 2)]
        source = self.folder("large", {name: name[:4].encode() for name in names})
        address = output(self.publisher, "put", source, *self.store)
        for name in names[::7] + names[-1:]:
            expect(ask(self.gateway, f"/{address}/{name}")[:2], (200, name[:4].encode()))
        for name in ("!", "z", *(f"{number:04}" for number in range(1, 1_200, 38))):
            expect(ask(self.gateway, f"/{address}/{name}").status, 404)

    def test_it_only_reads_and_has_no_api(self) -> None:
        for method in ("POST", "PUT", "DELETE", "PATCH"):
            expect(self.get("/index.html", method=method).status, 405)
        for path in ("/api/v1/blocks", f"/api/v1/files/{self.address}", "/metrics", "/statusz"):
            expect(ask(self.server.api, path).status, 200)
            self.assertIn(ask(self.gateway, path).status, (400, 404))
        for path in ("/../statusz", "/%2e%2e/statusz", "/index.html%00", "/%ff"):
            self.assertIn(self.get(path).status, (400, 404))

    def test_content_never_runs_with_an_origin_of_the_node(self) -> None:
        for path in ("/", "/types/logo.svg", "/odd/"):
            headers = self.get(path).headers
            self.assertRegex(headers["Content-Security-Policy"], r"^sandbox\b.*allow-scripts")
            self.assertNotIn("allow-same-origin", headers["Content-Security-Policy"])
            expect(headers["X-Content-Type-Options"], "nosniff")
        page = ask(self.server.api, f"/api/v1/files/{self.address}/index.html")
        expect(page.headers.get_all("Content-Security-Policy"), ["sandbox"])
        for origin in ("null", f"http://{self.gateway}"):
            expect(ask(self.server.api, "/api/v1/blocks/gc", {"Origin": origin}, "POST").status, 403)


class OverlayGateway(Gateway):
    store = OVERLAY


if __name__ == "__main__":
    main()
