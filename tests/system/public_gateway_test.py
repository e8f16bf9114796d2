# SPDX-License-Identifier: BSD-3-Clause
"""What a gateway serves to other machines: public_gateway_test.py TROUPE [TEST...]"""

from __future__ import annotations

import http.client
import json
import os
import signal
import ssl
import subprocess
import unittest
from contextlib import closing

from gateway_test import ask
from storage_nodes import (
    BLOCKS,
    OVERLAY,
    TROUPE,
    WithNodes,
    command,
    eventually,
    expect,
    main,
    output,
    report,
    run,
)

VISITOR = {"Host": "gateway.example"}


class PublicGateway(WithNodes):
    def setUp(self) -> None:
        super().setUp()
        self.publisher = self.node("publisher")
        self.site = self.folder("site", {"index.html": b"home", "bad/page.html": b"bad"})
        self.settings = self.work / "server.toml"

    def write_settings(self, **settings: object) -> None:
        lines = [f"gateway_{name} = {json.dumps(value)}" for name, value in settings.items()]
        self.settings.write_text("\n".join(["[node]", 'gateway = "127.0.0.1:0"', *lines, ""]))

    def start_server(self, **settings: object) -> None:
        self.write_settings(**settings)
        self.server = self.node("server", "--no-repl", "--config", str(self.settings), peers=[self.publisher])
        self.gateway = self.server.wait_for_line(r"\[GATEWAY\] .*?(127\.0\.0\.1:\d+)")

    def reload(self, **settings: object) -> None:
        self.write_settings(**settings)
        self.server.process.send_signal(signal.SIGHUP)

    def status(self, path: str, headers: dict[str, str] = VISITOR) -> int:
        return ask(self.gateway, path, headers).status

    def test_visitors_only_get_what_the_operator_keeps(self) -> None:
        self.start_server()
        sites = [output(self.publisher, "put", self.site, *store) for store in (BLOCKS, OVERLAY)]
        sites.append(report(self.publisher, "publish", self.folder("other", {"index.html": b"feed"}), "home")["link"])
        for site in sites:
            expect(self.status(f"/{site}/", {}), 200)  # The node has the site in its cache from now on.
            for visitor in (VISITOR, {"X-Forwarded-For": "192.0.2.1"}, {"Host": "127.0.0.1.example"}):
                expect(self.status(f"/{site}/", visitor), 403)
            command(self.server, "pin", site)
            expect(self.status(f"/{site}/"), 200)
            command(self.server, "unpin", site)
            expect(self.status(f"/{site}/"), 403)
        own = report(self.server, "publish", self.folder("own", {"index.html": b"own"}), "home")
        expect([self.status(f"/{site}/") for site in (own["address"], own["link"].split("/")[3])], [200, 200])
        command(self.server, "rm", own["link"].split("/")[3])
        expect([self.status(f"/{site}/") for site in (own["address"], own["link"].split("/")[3])], [403, 403])

    @unittest.skipUnless(os.getuid() == 0, "only root can act as another user")
    def test_a_proxy_of_another_user_is_a_visitor(self) -> None:
        self.start_server()
        url = f"http://{self.gateway}/{output(self.publisher, 'put', self.site)}/"
        words = ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", url]
        for user, status in (("root", b"200"), ("nobody", b"403")):
            expect(subprocess.run(words, user=user, capture_output=True, check=True).stdout, status)

    def test_a_listed_site_has_its_own_domain(self) -> None:
        feed = report(self.publisher, "publish", self.site, "home", "--copies", "0")["link"]
        address = output(self.publisher, "put", self.folder("other", {"index.html": b"other"}))
        self.start_server(sites=[f"WWW.Example.org = {feed}/", f"fixed.example={address}"])
        expect(ask(self.gateway, "/bad/page", {"Host": "www.example.org.:8080"})[:2], (200, b"bad"))
        expect(self.status(f"/{feed}/"), 200)
        unlisted = output(self.publisher, "put", self.site)
        expect(self.status(f"/{unlisted}/", {"Host": "localhost"}), 403)
        fixed = ask(self.gateway, "/", {"Host": "fixed.example"})
        expect((fixed.body, fixed.headers["Cache-Control"]), (b"other", "no-cache"))

    def test_a_reload_blocks_content_on_every_path_to_it(self) -> None:
        (self.site / "link.html").symlink_to("bad/page.html")
        told = report(self.publisher, "publish", self.site, "home", "--copies", "0")
        feed, root = told["link"], told["address"]
        bad = report(self.publisher, "ls", f"{root}/bad")["address"]
        self.start_server()
        paths = [f"/{bad}/page.html", f"/{root}/bad/page.html", f"/{feed}//bad/./page", f"/{feed}/link.html"]
        expect([self.status(path, {}) for path in paths], [200] * 4)
        self.reload(blocked=[bad])
        eventually(lambda: expect([self.status(path, {}) for path in paths], [410] * 4))
        expect(self.status(f"/{feed}/", {}), 200)
        self.reload(blocked=[f"{feed}/bad/", f"{root}//bad/page.html"])
        eventually(lambda: expect([self.status(path, {}) for path in paths], [200, 410, 410, 410]))
        self.reload(blocked=["nonsense"])
        self.server.wait_for_line("(nothing is changed: node.gateway_blocked)")
        expect(self.status(paths[1], {}), 410)
        for blocked, statuses in ((feed, [410, 200]), (root, [410, 410])):
            self.reload(blocked=[blocked])
            eventually(lambda wanted=statuses: expect([self.status(f"/{site}/", {}) for site in (feed, root)], wanted))

    def test_it_speaks_tls(self) -> None:
        certificate, key = self.work / "site.pem", self.work / "site.key"
        flags = "-x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
        run("openssl", "req", *flags.split(), "-out", certificate, "-keyout", key)
        self.start_server(certificate=str(certificate), key=str(key))
        link = output(self.server, "publish", self.site, "home")
        self.assertRegex(link, r"^https://localhost:\d+/feed:")
        trust = ssl.create_default_context(cafile=certificate)
        with closing(http.client.HTTPSConnection(self.gateway, context=trust)) as connection:
            connection.request("GET", f"/{link.split('/')[3]}/")
            expect(connection.getresponse().read(), b"home")

    def test_mistakes_in_the_settings_are_named(self) -> None:
        site = "feed:" + "1" * 64
        mistakes = [
            ({"sites": ["www.example.org"]}, "is not ADDRESS, feed:ID or DOMAIN=feed:ID"),
            ({"sites": [f"https://example.org={site}"]}, "must have only a domain"),
            ({"sites": [f"a.example={site}", "a.example=" + "2" * 64]}, "another site has already"),
            ({"blocked": ["/page.html"]}, "is not ADDRESS or feed:ID"),
            ({"certificate": "gone.pem", "key": "gone.key"}, "gone.pem"),
        ]
        for settings, why in mistakes:
            self.write_settings(**settings)
            words = [TROUPE, "config", "check", "--config", self.settings]
            done = subprocess.run(words, capture_output=True, text=True, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(why, done.stdout + done.stderr)


if __name__ == "__main__":
    main()
