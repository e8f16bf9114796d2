# SPDX-License-Identifier: BSD-3-Clause
"""Adds and browses folders in Chromium, with a fake node.

Where there is no Chromium it ends with 77, which means skipped. With CI=true that is a failure."""

import os
import pathlib
import sys
import tempfile
import threading
import time
import unittest

from browser import STEP_SECONDS, find_chromium
from durable_test import click, texts, visible
from fake_node import HOSTILE, FakeNode, file
from page_test import PageTest, count, search, text

ADDRESS, FEED = "a" * 64, "feed:" + "f" * 64
ODD = "<img src=x onerror=alert(1)> 100%25 ?#&+ é"


class WithFiles(PageTest):
    """A fake node, and a folder for the files that the user chooses and saves."""

    def setUp(self):
        self.fake = FakeNode()
        self.addCleanup(self.fake.close)
        self.disk = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def wait_for_text(self, selector, part):
        self.browser.wait(f"{text(selector)}.includes({part!r})")

    def enter_token(self):
        self.browser.wait("document.getElementById('token').open")
        self.browser.run(search("token", self.fake.token))

    def save(self, selector, name):
        """The content of the file that a click on the link saves."""
        self.browser.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(self.disk))
        self.browser.run(click(selector))
        saved, until = self.disk / name, time.monotonic() + STEP_SECONDS
        while not (saved.exists() and saved.stat().st_size) and time.monotonic() < until:
            time.sleep(0.05)
        return saved.read_bytes()


class Folders(WithFiles):
    def open(self, rest=""):
        self.browser.open(f"{self.fake.url}#/files{rest}")
        self.wait_for_text("#files-space", "used")

    def wait_for_rows(self, *names):
        self.browser.wait(f"{visible('#folder-rows')} && {texts('#folder-rows a')}.join() === {','.join(names)!r}")

    def write(self, files):
        site = self.disk / "site"
        for name, content in files.items():
            (site / name).parent.mkdir(parents=True, exist_ok=True)
            (site / name).write_text(content)
        return site

    def choose(self, folder, store="blocks"):
        self.browser.run(f"document.getElementById('folder-store').value = {store!r}")
        choice = self.browser.call("Runtime.evaluate", expression="document.getElementById('folder-choice')")
        self.browser.call("DOM.setFileInputFiles", objectId=choice["result"]["objectId"], files=[str(folder)])

    def drop(self, folder):
        data = {"items": [], "files": [str(folder)], "dragOperationsMask": 1}
        for step in ("dragEnter", "dragOver", "drop"):
            self.browser.call("Input.dispatchDragEvent", type=step, x=300, y=100, data=data)

    def test_chosen_folder_goes_to_either_store_in_the_order_of_utf8(self):
        site = self.write({"\U0001f600": "4", "\uff5e": "3", "a.txt": "", "a/b c": "2\n", "Z": "1"})
        pack = "file 1 - Z\n1folder 0 - a\nfile 2 - b c\n2\nend\nfile 0 - a.txt\n"
        pack += "file 1 - \uff5e\n3file 1 - \U0001f600\n4end\n"
        for store, query in (("blocks", ""), ("overlay", "overlay=true"), ("parity", "overlay=true&parity=32")):
            self.open()
            self.choose(site, store)
            self.wait_for_text("#files-told", "site was added.")
            self.assertEqual((query, pack.encode()), self.fake.packs.pop())
            self.assertEqual(1, self.browser.run(count("#folder-outcome a[href='#/files/zDvNew']")))

    def test_dropped_folder_keeps_empty_folders_and_all_entries(self):
        names = [f"{i:03}" for i in range(110)]  # the browser tells 100 at a time
        site = self.write({name: name for name in names})
        (site / "empty").mkdir()
        self.open()
        self.drop(site)
        self.wait_for_text("#files-told", "site was added.")
        pack = "".join(f"file 3 - {name}\n{name}" for name in names) + "folder 0 - empty\nend\nend\n"
        self.assertEqual([("", pack.encode())], self.fake.packs)

    def test_hidden_entries_are_left_out_and_named(self):
        self.open()
        self.drop(self.write({".well-known/.env": "secret", ".well-known/a": "1"}))
        self.wait_for_text("#folder-outcome", "Hidden entries are left out: .well-known/.env.")
        self.assertEqual([("", b"folder 0 - .well-known\nfile 1 - a\n1end\nend\n")], self.fake.packs)

    def test_what_cannot_be_stored_is_named_and_nothing_is_sent(self):
        self.open()
        self.choose(self.write({"a/two\nlines": "1", "d/" * 64 + "deep": "2", "e/" * 63 + "fits": "3"}))
        self.wait_for_text("#files-told.bad", "nothing was sent")
        self.assertEqual(
            ['"a/two\\nlines" has a control character in its name', f'"{"d/" * 63}d" is more than 64 levels deep'],
            self.browser.run(texts("#folder-outcome li")),
        )
        self.assertEqual([], self.fake.packs)

    def test_unreadable_files_and_long_names_are_named(self):
        self.open()
        problems = self.browser.run("""import("./page/folder_pack.js").then(({make_pack}) => make_pack(new Map([
            ["gone", {isFile: true, file: (_, fail) => fail(new Error())}],
            ["é".repeat(128), new Map()]]), () => {}))""")["problems"]
        for problem, part in zip(problems, ('"gone" cannot be read', "255 bytes"), strict=True):
            self.assertIn(part, problem)

    def test_upload_shows_progress_and_is_cancelled_or_refused(self):
        site, ended = self.write({"a": "1"}), threading.Event()
        self.addCleanup(ended.set)
        self.fake.answer_pack = lambda: not ended.wait()
        self.open()
        self.choose(site)
        self.browser.wait(f"{visible('progress')} && document.querySelector('progress').value === 1")
        self.assertEqual(2, self.browser.run(count("#files-add:disabled, #folder-add:disabled")))
        self.browser.run(click("#folder-sending button"))
        self.wait_for_text("#files-told.bad", "cancelled")
        self.fake.answer_pack = lambda: (507, {"error": "the quota is full"})
        self.choose(site)
        self.wait_for_text("#files-told.bad", "site was not added: the quota is full")
        self.assertFalse(self.browser.run(visible("progress")))

    def test_stored_folders_are_opened_and_deleted(self):
        self.fake.files = [file(1, "", 90) | {"folder": True, "entries": 4, "missing": 1, "total": 2048}]
        self.fake.overlay_files = [{"address": ADDRESS, "folder": True, "parity": 32}, {"address": "b" * 64}]
        self.fake.tree = {self.fake.files[0]["cid"]: {"here": b""}, ADDRESS: {"there": b"1"}}
        self.fake.pinned = [ADDRESS]
        self.open()
        self.wait_for_text("#files-list", "folder ..FAf7pQat least 2 KiB75%")
        for view, link, name in (
            ("chunks", "#chunks-pinned a", "there"),
            ("files", "#files-list a", "here"),
            ("files", "#files-overlay a", "there"),
        ):
            self.browser.run(f"location.hash = '#/{view}'")
            self.browser.wait(visible(link))
            self.browser.run(click(link))
            self.wait_for_rows(name)
        self.open()
        self.browser.run("window.confirm = () => true, " + click("#files-overlay button"))
        self.browser.wait(count("#files-overlay tr") + " === 0")

    def test_folder_is_got_from_peers_with_its_entries(self):
        self.fake.elsewhere = [file(1, "", 90)]
        cid = self.fake.elsewhere[0]["cid"]
        self.fake.tree = {cid: {"a": b"1"}}
        self.open()
        self.browser.run(search("files-get", cid))
        self.wait_for_text("#files-found", "A folder")
        self.assertEqual([cid], self.fake.pinned)

    def test_the_key_of_a_private_file_stays_in_the_page(self):
        self.open()
        self.browser.run(search("files-get", f"{ADDRESS}#{'c' * 63}"))
        self.wait_for_text("#files-found", "This file is private")
        self.open(f"/{ADDRESS}%23{'c' * 64}")
        self.wait_for_text("#folder-told.bad", "this file is private")

    def test_file_that_is_gone_after_the_choice_is_named(self):
        site = self.write({"a": "1", "b": "2", "c": "3"})
        self.open()
        hold = "event => { event.stopPropagation(); window.choice = event.target }"
        self.browser.run(f"addEventListener('change', {hold}, {{capture: true, once: true}})")
        self.choose(site)
        self.browser.wait("window.choice")
        (site / "b").unlink()
        self.browser.run("choice.dispatchEvent(new Event('change'))")
        self.wait_for_text("#files-told", "site was")
        self.assertEqual(['"b" cannot be read'], self.browser.run(texts("#folder-outcome li")))

    def test_odd_names_stay_text_and_breadcrumbs_lead_back(self):
        self.fake.tree = {ADDRESS: {"0": b"", ODD: {"empty": {}, "x" * 255: b"1"}}}
        self.resize(360)
        self.addCleanup(self.resize, 1280)
        self.open()
        self.browser.run(f"document.querySelector('#files-get input').value = {ADDRESS!r}, " + click("#files-browse"))
        for names in ((ODD + "/", "0"), ("empty/", "x" * 255)):
            self.wait_for_rows(*names)
            self.assertEqual(0, self.browser.run(count("main img")))
            self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)
            self.browser.run(click("#folder-rows a"))
        self.wait_for_text("#folder-count", "This folder is empty.")
        self.wait_for_text("#folder-path", f" / {ODD} / empty")
        self.browser.run(click("#folder-path a"))
        self.wait_for_rows(ODD + "/", "0")
        for path, error in (("absent", "there is no absent"), ("../../blocks", "a path cannot contain")):
            self.browser.run(search("files-get", f"{ADDRESS}/{path}"))
            self.wait_for_text("#folder-told.bad", error)
            self.assertFalse(self.browser.run(visible("#folder-rows")))

    def test_feed_gives_the_listed_version_until_it_is_browsed_again(self):
        self.fake.tree = {"old": {"a.html": b"old"}, "new": {"a.html": b"new", "b": b""}}
        self.fake.feeds[FEED] = "old"
        self.open("/" + FEED)
        self.wait_for_rows("a.html")
        self.fake.feeds[FEED] = "new"
        self.assertEqual(b"old", self.save("#folder-rows a", "a.html"))
        self.browser.run(search("files-get", FEED))
        self.wait_for_rows("a.html", "b")

    def test_large_folder_has_pages_and_a_search(self):
        self.fake.tree = {ADDRESS: {f"File {i:05}": b"1" for i in range(50_000)}}
        self.open("/" + ADDRESS)
        self.wait_for_text("#folder-count", "1 to 200 of 50,000")
        self.browser.run(click("#folder-next"))
        self.assertEqual([f"File {i:05}" for i in range(200, 400)], self.browser.run(texts("#folder-rows a")))
        self.browser.run("document.getElementById('folder-search').focus()")
        self.browser.call("Input.insertText", text="file 49999")
        self.wait_for_rows("File 49999")

    def test_token_is_sent_and_a_saved_page_cannot_run(self):
        self.fake.tree = {ADDRESS: {ODD: {"a.html": HOSTILE.encode()}}}
        self.open()
        self.fake.token = "secret"
        self.choose(self.write({"a": "1"}))
        self.enter_token()
        self.wait_for_text("#files-told", "site was added.")
        self.browser.run(search("files-get", f"{ADDRESS}/{ODD}/a.html"))
        self.wait_for_rows("a.html")
        self.browser.run("(make => URL.createObjectURL = blob => make(window.saved = blob))(URL.createObjectURL)")
        self.assertEqual(HOSTILE.encode(), self.save("#folder-rows a", "a.html"))
        self.assertEqual("application/octet-stream", self.browser.run("saved.type"))


if __name__ == "__main__":
    if not find_chromium():
        if os.environ.get("CI") == "true":
            sys.exit("failed: no Chromium, and with CI=true this test may not be skipped")
        print("skipped: no Chromium")
        sys.exit(77)
    unittest.main()
