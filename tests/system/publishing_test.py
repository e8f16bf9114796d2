# SPDX-License-Identifier: BSD-3-Clause
"""Folders with links, sites on hosts of their own, and damaged stores: publishing_test.py TROUPE [TEST...]"""

from __future__ import annotations

import os
import shutil
import time
from pathlib import Path

from gateway_test import ask
from storage_nodes import (
    BLOCKS,
    MIB,
    OVERLAY,
    Node,
    WithNodes,
    command,
    content,
    eventually,
    expect,
    expect_same,
    main,
    metric,
    noise,
    only_hash,
    output,
    refusal,
    report,
)

NAVIGATION = {"Sec-Fetch-Mode": "navigate"}
LINKS = {
    "GB": "Europe/London",
    "right/Europe": "../Europe",
    "right/up": "Europe/../GB",
    "outside": "../secret",
    "absolute": "/Europe/London",
    "dangling": "nowhere",
    "loop": "loop",
    "bytes": os.fsdecode(b"\xff\n"),
}


class Links(WithNodes):
    store = BLOCKS

    def setUp(self) -> None:
        super().setUp()
        (self.work / "secret").write_bytes(b"outside")
        self.source = self.folder("zones", {"Europe/London": b"zone", "right/": None, "z": noise(100_000)})
        for name, target in LINKS.items():
            (self.source / name).symlink_to(target)
        self.holder = self.node("holder")

    def test_links_come_back_as_links_and_paths_follow_them_within_the_folder(self) -> None:
        address = output(self.holder, "put", self.source, *self.store)
        expect(address, only_hash(self.source, *self.store))
        reader = self.node("reader", peers=[self.holder])
        self.expect_folder(reader, address, self.source)
        for path in ("GB", "right/Europe/London", "right/up"):
            expect(content(reader, f"{address}/{path}"), b"zone")
        for path, why in (("outside", "leads out"), ("absolute", "leads out"), ("loop", "16 links"), ("GB/x", "file")):
            self.assertIn(why, refusal(reader, "get", f"{address}/{path}"))

    def test_a_get_goes_on_over_right_and_wrong_links(self) -> None:
        address = output(self.holder, "put", self.source, *self.store)
        copy = shutil.copytree(self.source, self.work / "copy", symlinks=True)
        (copy / f".troupe-{address}.part").touch()
        for name in ("outside", "z"):
            (copy / name).unlink()
            (copy / name).symlink_to("../secret" if name == "z" else "../public")
        command(self.holder, "get", address, "-o", copy)
        expect_same(self.source, copy)
        expect((self.work / "secret").read_bytes(), b"outside")

    def test_links_can_be_followed_and_entries_left_out(self) -> None:
        self.folder("zones", {".git/config": b"", "Europe/.env": b"password", "Europe/z": b"kept"})
        excluded = [f"--exclude={name}" for name in ("absolute", "dang*", "loop", "bytes", "right/", "/z")]
        done = command(self.holder, "put", "--follow-links", "--exclude", ".git", self.source, *excluded, *self.store)
        expect((b"Europe/.env (--hidden stores" in done.stderr, b".git" in done.stderr), (True, False))
        wanted = {"Europe/London": b"zone", "Europe/z": b"kept"}
        wanted |= {"GB": b"zone", "outside": b"outside"}
        expect(done.stdout.decode().strip(), only_hash(self.folder("wanted", wanted), *self.store))

    def test_a_new_file_system_counts_as_empty(self) -> None:
        address = output(self.holder, "put", self.source, *self.store)
        disk = self.folder("disk", {"lost+found": None})
        command(self.holder, "get", address, "-o", disk)
        (disk / "lost+found").rmdir()
        expect_same(self.source, disk)


class OverlayLinks(Links):
    store = OVERLAY


class Sites(WithNodes):
    def start_gateway(self, *settings: str) -> None:
        self.publisher = self.node("publisher")
        settings += ("TROUPE_NODE_GATEWAY_DOMAIN=sites.example", "TROUPE_NODE_GATEWAY_SERVES_ALL=true")
        self.server = self.node("server", "--gateway", "127.0.0.1:0", peers=[self.publisher], settings=settings)
        self.gateway = self.server.wait_for_line(r"\[GATEWAY\] .*?(127\.0\.0\.1:\d+)")

    def host_of(self, site: str, base: str = "localhost:8080") -> dict[str, str]:
        moved = ask(self.gateway, f"/{site}/a%20b/?c=d", {"Host": base} | NAVIGATION)
        expect(moved.status, 302)
        self.assertRegex(moved.headers["Location"], rf"^//[bof][a-z2-7]{{52}}\.{base}/a%20b/\?c=d$")
        return {"Host": moved.headers["Location"].split("/")[2]}

    def test_a_browser_gets_a_host_for_each_site_and_other_clients_keep_their_paths(self) -> None:
        self.start_gateway()
        source = self.folder("site", {"index.html": b"home", "assets/app.js": b"script"})
        feed = report(self.publisher, "publish", source, "home")
        for site in (output(self.publisher, "put", source), feed["address"], feed["link"]):
            for base in ("localhost:8080", "sites.example"):
                script = ask(self.gateway, "/assets/app.js", self.host_of(site, base) | NAVIGATION)
                expect((script.status, script.body, script.headers["Content-Security-Policy"]), (200, b"script", None))
                expect("immutable" in script.headers["Cache-Control"], site != feed["link"])
            for headers in ({"Host": "localhost"}, NAVIGATION):
                page = ask(self.gateway, f"/{site}/", headers)
                expect((page.body, page.headers["Content-Type"]), (b"home", "text/html"))
                self.assertIn("sandbox", page.headers["Content-Security-Policy"])
        stranger = self.host_of(feed["address"])["Host"].replace("localhost", "other.example")
        expect(ask(self.gateway, "/assets/app.js", {"Host": stranger}).status, 404)

    def test_a_missing_page_gets_the_page_for_errors_or_else_the_application(self) -> None:
        self.start_gateway()
        source = self.folder("site", {"index.html": b"home", "about.html": b"about", "docs/": None})
        (source / "docs/index.html").symlink_to("../about.html")
        address = output(self.publisher, "put", source)
        host = self.host_of(address)
        for path, page in (("/users/j.doe", b"home"), ("/about", b"about"), ("/docs/", b"about")):
            expect(ask(self.gateway, path, host | {"Accept": "text/html,*/*"})[:2], (200, page))
        for path, status in (("/users/7", 200), ("/setup.exe", 404), ("/.well-known/acme-challenge/x", 404)):
            expect(ask(self.gateway, path, host).status, status)
        expect((ask(self.gateway, "/gone.js", host).status, ask(self.gateway, f"/{address}/users").status), (404, 404))
        host = self.host_of(output(self.publisher, "put", self.folder("site", {"404.html": b"sorry"})))
        for path in ("/users/j.doe", "/gone.js"):
            expect(ask(self.gateway, path, host | {"Range": "bytes=1-"})[:2], (404, b"sorry"))

    def test_a_page_wins_over_a_folder_of_its_name_and_a_query_stays_as_it_is(self) -> None:
        self.start_gateway()
        pages = ("index.html", "about.html", "blog.html", "blog/first.html", "docs.html", "docs/index.html", "a/b.html")
        pages += ("next.js.html",)
        address = output(self.publisher, "put", self.folder("site", {name: name.encode() for name in pages}))
        query = "?a=%7e+b&c=&&d=/e;f"
        for start, host in ((f"/{address}", {}), ("", self.host_of(address))):
            for path, page in (("/blog", "blog"), ("/blog/first", "blog/first"), ("/docs/", "docs/index")):
                expect(ask(self.gateway, start + path, host)[:2], (200, f"{page}.html".encode()))
            for path, target in (("/about/", "../about"), ("/blog/", "../blog"), ("/a", "./a/")):
                expect(ask(self.gateway, start + path + query, host).headers["Location"], target + query)
        expect(ask(self.gateway, f"/{address}/about%2F").status, 404)
        expect(ask(self.gateway, f"/{address}/next.js").body, b"next.js.html")
        proxied = {"Host": "localhost", "X-Forwarded-For": "192.0.2.1"}
        expect(ask(self.gateway, f"/{address}/", proxied | NAVIGATION).status, 200)
        moved = ask(self.gateway, f"/{address}/{query}", {"Host": "localhost"} | NAVIGATION)
        self.assertTrue(moved.headers["Location"].endswith(f".localhost/{query}"))

    def test_a_single_file_keeps_its_type(self) -> None:
        self.start_gateway()
        source = self.folder("site", {"my page.html": b"<p>hello", ".env": b"secret"})
        told = report(self.publisher, "publish", source / "my page.html", "home")
        for path, host in ((f"/{told['link']}/", {}), ("/", self.host_of(told["link"]))):
            page = ask(self.gateway, path, host)
            expect((page.body, page.headers["Content-Type"]), (b"<p>hello", "text/html"))
        expect(content(self.server, told["link"]), b"<p>hello")
        expect([each["name"] for each in report(self.server, "ls", told["address"])["entries"]], ["my page.html"])
        expect(report(self.publisher, "stat", told["link"])["address"], told["address"])
        command(self.publisher, "rm", told["link"] + "/")
        self.assertNotIn(told["address"], output(self.publisher, "ls"))
        command(self.publisher, "publish", source / ".env", "hidden")

    def test_publish_refuses_links_that_no_reader_could_follow(self) -> None:
        publisher = self.node("publisher")
        source = self.folder("site", {"index.html": b"home", ".hidden": b"left out"})
        (self.work / "outside").write_bytes(b"text")
        for target, why in (("../outside", "leads out of the folder"), (".hidden", "leads nowhere")):
            (source / "link").unlink(missing_ok=True)
            (source / "link").symlink_to(target)
            self.assertIn(f"link is a link that {why}", refusal(publisher, "publish", source, "home", "--copies=0"))
        expect(output(publisher, "feed", "ls"), "")
        command(publisher, "publish", source, "home", "--copies=0", "--follow-links")

    def test_the_oldest_sites_give_way_in_a_full_cache(self) -> None:
        self.start_gateway("TROUPE_BLOCKS_QUOTA_MB=8")
        pinned = output(self.server, "put", typed=noise(MIB))
        for seed in range(5):
            address = output(self.publisher, "put", self.folder("site", {"video.mp4": noise(3 * MIB, seed + 1)}))
            self.assertTrue(ask(self.gateway, f"/{address}/video.mp4").body == noise(3 * MIB, seed + 1))
        self.assertTrue(content(self.server, pinned) == noise(MIB))

    def test_publish_keeps_its_link_and_the_site_outlives_the_publisher(self) -> None:
        publisher = self.node("publisher", "--gateway", "127.0.0.1:0")
        port = publisher.wait_for_line(r"\[GATEWAY\] .*?127\.0\.0\.1:(\d+)")
        self.assertIn("is empty", refusal(publisher, "publish", self.folder("site", {}), "home"))
        source = self.folder("site", {"index.html": b"first"})
        self.assertIn(b"the link has not moved", command(publisher, "publish", source, "home", code=3).stderr)
        expect(output(publisher, "feed", "ls"), "")
        link = report(publisher, "publish", source, "home", "--copies", "0")["link"]
        self.assertRegex(link, rf"^http://localhost:{port}/feed:[0-9a-f]{{64}}/$")
        friend = self.node("friend", peers=[publisher])
        expect(output(publisher, "publish", self.folder("site", {"index.html": b"second"}), "home"), link)
        publisher.stop()
        expect(content(friend, link.split("/")[3] + "/index.html"), b"second")

    def test_copies_imply_the_overlay_and_a_get_without_peers_ends_soon(self) -> None:
        holder = self.node("holder")
        expect(len(output(holder, "put", "--copies", "0", "--pin", typed=b"text")), 64)
        reader = self.node("reader", peers=[holder])
        address = output(holder, "put", typed=noise(40 * MIB))
        content(reader, address, "--length", "10")
        holder.stop()
        begun = time.monotonic()
        self.assertIn("no connected peer", refusal(reader, "get", address, "-o", self.work / "copy"))
        self.assertLess(time.monotonic() - begun, 25)  # 15 s on a machine without other work


class Damage(WithNodes):
    def spoil(self, node: Node, name: str, text: bytes) -> None:
        """Stops the node, and flips a bit of the text in its log."""
        node.stop()
        (segment,) = (file for file in Path(self.work, name).glob("*/log/*.seg") if text in file.read_bytes())
        stored = bytearray(segment.read_bytes())
        stored[stored.index(text)] ^= 1
        segment.write_bytes(stored)

    def test_a_log_that_is_cut_short_after_a_clean_stop_is_reported(self) -> None:
        for name, store in (("files", BLOCKS), ("chunks", (*OVERLAY, "--pin"))):
            holder = self.node(name)
            for seed in range(4):
                output(holder, "put", *store, typed=noise(500_000, seed))
            holder.process.terminate()
            expect(holder.process.wait(), 0)
            (segment,) = Path(self.work, name, name).glob("log/*.seg")
            os.truncate(segment, segment.stat().st_size // 2)
            command(self.node(name), "check", code=1)

    def test_a_damaged_block_costs_no_other_and_check_reports_it_until_a_peer_has_it(self) -> None:
        data, holder = noise(MIB), self.node("holder")
        address = output(holder, "put", typed=data)
        self.spoil(holder, "holder", data[70_000:70_100])
        shutil.rmtree(self.work / "holder/files/index")
        holder = self.node("holder")
        for first, size in ((0, 65_536), (131_072, MIB - 131_072)):
            self.assertTrue(content(holder, address, f"--offset={first}", f"--length={size}") == data[first:][:size])
        told = report(holder, "check", code=1)["blocks"]
        expect((told["missing"], told["incomplete"]), (1, [address]))
        output(self.node("friend", peers=[holder]), "put", typed=data)
        expect(report(holder, "check")["missing"], 0)
        self.assertTrue(content(holder, address) == data)

    def test_check_restores_from_parity_what_was_lost_before_the_start(self) -> None:
        data, holder = noise(100_000), self.node("holder")
        output(holder, "put", "--parity", "--copies", "0", typed=data)
        plain = output(holder, "put", "--pin", "--copies", "0", typed=noise(9_000, "plain"))
        self.spoil(holder, "holder", data[5_000:5_100])
        self.spoil(holder, "holder", noise(9_000, "plain")[100:200])
        (self.work / "holder/chunks/index/data.mdb").write_bytes(noise(50_000))
        holder = self.node("holder")
        holder.wait_for_line("(index of the store was damaged)")
        eventually(lambda: expect(metric(holder, "chunks_damaged_total"), 2))
        for repaired in (1, 0):
            told = report(holder, "check", code=1)["overlay"]
            expect((told["repaired"], told["missing"], told["incomplete"]), (repaired, 1, [plain]))
        command(holder, "rm", plain)
        expect(report(holder, "check")["missing"], 0)


if __name__ == "__main__":
    main()
