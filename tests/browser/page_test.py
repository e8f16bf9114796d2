# SPDX-License-Identifier: BSD-3-Clause
"""Opens the web page of a node in Chromium, without a window.

page_test.py                    tests it with a fake node
page_test.py URL TRACE_ID       tests the page of a real one: 20 nodes in one process, and the trace of a PING

Where there is no Chromium it ends with 77, which means skipped. With CI=true that is a failure."""
import os
import sys
import unittest
import urllib.parse

sys.dont_write_bytecode = True
from browser import Browser, find_chromium  # noqa: E402
from fake_node import BROADCAST, HOSTILE, LARGE, PART, PING, FakeNode, download, file, stream  # noqa: E402


def count(selector):
    return f"document.querySelectorAll({selector!r}).length"


def text(selector):
    return f"(document.querySelector({selector!r})?.textContent ?? '')"


def search(form, value):
    """Fills in a form with one field, and sends it."""
    return f"document.querySelector('#{form} input').value = {value!r}, document.querySelector('#{form} button').click()"


class PageTest(unittest.TestCase):
    url, trace = "", PING  # of the real node

    @classmethod
    def setUpClass(cls):
        cls.browser = Browser(urllib.parse.urlsplit(cls.url).hostname or "127.0.0.1").__enter__()
        cls.addClassCleanup(cls.browser.__exit__)
        cls.resize(1280)

    @classmethod
    def resize(cls, width):
        cls.browser.call("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=False)


class AnyNode(PageTest):
    """What is true for every network of 20 nodes that have exchanged a PING."""

    def setUp(self):
        if not self.url:
            self.fake = FakeNode()
            self.addCleanup(self.fake.close)
        self.at = self.url or self.fake.url

    def test_network_shows_20_nodes(self):
        self.browser.open(self.at)
        self.browser.wait(count("#network-diagram .node[role=option]") + " === 20")
        self.browser.wait(text("#network-title") + ".startsWith('20 nodes')")

    def test_network_shows_the_mesh_of_a_topic(self):
        self.browser.open(self.at)
        self.browser.wait(count("#topic-choice option") + " > 1")
        self.browser.run("(choice => { choice.selectedIndex = 1; choice.dispatchEvent(new Event('change')) })"
                         "(document.getElementById('topic-choice'))")
        self.browser.wait("document.querySelector('.links.mesh').getAttribute('d').startsWith('M')")
        self.assertIn("in its mesh", self.browser.run(text("#topic-text")))

    def test_trace_shows_ping_and_pong(self):
        self.browser.open(f"{self.at}#/traces/{self.trace}")
        self.browser.wait(count("#trace-rows .step") + " > 1")
        names = self.browser.run("[...document.querySelectorAll('#trace-rows .step .text')].map(each => each.textContent)")
        self.assertTrue({"PING", "PONG"} <= set(names), names)
        self.assertIn("PING", self.browser.run(text("#trace-text")))

    def test_snapshot_lists_its_messages_in_flight(self):
        self.browser.open(self.at + "#/snapshots")
        self.browser.wait(text("#connection") + " === 'live'")
        self.browser.run("document.getElementById('snapshot-take').click()")
        self.browser.wait("location.hash.startsWith('#/snapshots/') && " + count("#cut-diagram circle") + " === 20")
        id = self.browser.run("location.hash.slice(12)")
        self.browser.wait(text("#snapshot-story") + f".includes({id!r})")
        answer = f"await (await fetch('api/v1/snapshot/{id}')).json()"
        flying = self.browser.run(f"(async () => ({answer}).messages.length)()")
        self.assertEqual(self.browser.run(count("#cut-diagram .message")), flying)
        self.assertEqual(self.browser.run(count("#snapshot-messages tbody tr[tabindex]")), flying)


class FakeOnly(PageTest):
    """What needs a node that fails, or that answers something odd."""

    def node(self, **options):
        fake = FakeNode(**options)
        self.addCleanup(fake.close)
        return fake

    def test_browser_reaches_only_the_host_of_the_node(self):
        fake = self.node()
        for host, error in (("127.0.0.1", None), ("localhost", "net::ERR_NAME_NOT_RESOLVED")):
            self.assertEqual(error, self.browser.call("Page.navigate", url=f"http://{host}:{fake.port}/").get("errorText"))

    def test_killed_node_disappears(self):
        fake = self.node()
        self.browser.open(fake.url)
        self.browser.wait(count(".node[role=option]") + " === 20 && " + text("#connection") + " === 'live'")
        killed = fake.nodes[7]
        fake.kill(killed)
        self.browser.wait(count(".node") + " === 19")
        self.assertEqual(self.browser.run(count(f".node[data-node='{killed}']")), 0)

    def test_trace_shows_the_path_of_a_broadcast(self):
        fake = self.node()
        self.browser.open(f"{fake.url}#/traces/{BROADCAST}")
        self.browser.wait(count("#path-diagram circle") + " === 20")
        self.assertEqual(19, self.browser.run(count("#path-diagram .hop")))
        self.assertIn("13 over the tree, 6 by gossip", self.browser.run(text("#path-text")))
        self.browser.open(f"{fake.url}#/traces/{PING}")
        self.browser.wait(count("#trace-rows .step") + " > 1")
        self.assertTrue(self.browser.run("document.getElementById('trace-path').hidden"))

    def test_values_are_text_and_never_markup(self):
        fake = self.node()
        self.browser.open(f"{fake.url}#/traces/{PING}/{1:016x}")
        self.browser.wait(text("#span-details") + ".includes('<script>')")
        self.assertIn(HOSTILE, self.browser.run(text("#span-details")))
        self.assertEqual(self.browser.run(count("main script, main img")), 0)
        self.assertNotIn("hacked", self.browser.run("document.title"))

    def test_large_trace_draws_only_the_rows_in_sight(self):
        fake = self.node()
        self.browser.open(f"{fake.url}#/traces/{LARGE}")
        self.browser.wait(count("#trace-rows .step") + " > 10")
        self.assertLess(self.browser.run(count("#trace-rows .step")), 100)
        self.browser.run("document.getElementById('trace-rows').scrollTop = 1e9")
        self.browser.wait("[...document.querySelectorAll('#trace-rows .step')].some(each => each.offsetTop > 259900)")

    def test_failed_step_tells_its_reason(self):
        fake = self.node()
        failed = next(id for id, spans in fake.traces.items() if spans[0]["failed"])
        self.browser.open(f"{fake.url}#/traces/{failed}")
        self.browser.wait(text("#trace-story.failed") + ".includes('no answer of')")
        self.assertIn("no answer of", self.browser.run(text(".step.failed .note")))

    def test_overlay_shows_the_table_and_finds_a_node(self):
        fake = self.node()
        self.browser.open(fake.url + "#/overlay")
        self.browser.wait(count("#overlay-table tbody tr:not(.depth)") + " === 4")
        self.assertIn("Depth 2", self.browser.run(text("#overlay-table .depth")))
        self.assertTrue(self.browser.run("document.getElementById('testbed').hidden"))
        self.browser.run(search("overlay-find", "12D3KooW"))
        self.browser.wait(text("#overlay-found") + f".includes({fake.nodes[5]!r})")

    def test_overlay_stops_nodes_of_a_testbed(self):
        fake = self.node()
        fake.testbed = fake.nodes[:4]
        self.browser.open(fake.url + "#/overlay")
        self.browser.wait(count("#testbed-nodes tbody tr") + " === 4")
        self.assertIn("4 nodes, 3 healthy", self.browser.run(text("#testbed-title")))
        self.browser.run(f"document.querySelector('#testbed-nodes button[aria-label=\"Stop {fake.nodes[2]}\"]').click()")
        self.browser.wait(count("#testbed-nodes tbody tr") + " === 3")

    def test_download_shows_what_each_peer_has_sent(self):
        fake = self.node()
        fake.files = [file(1, HOSTILE, 100 * PART, 60), file(2, "notes.txt", 1834)]
        self.browser.open(fake.url + "#/files")
        self.browser.wait(count("#files-list tbody tr") + " === 2 && " + text("#connection") + " === 'live'")
        a, b, c = fake.nodes[:3]
        fake.downloads = [download(fake.files[0], {a: (30, 2), b: (20, 0), c: (0, 0)})]
        fake.changed("blocks")
        self.browser.wait(count(".download .sent") + " === 2 && " + count("#files-list tbody tr") + " === 1")
        widths = self.browser.run("[...document.querySelectorAll('.bar span')].map(each => each.className[0] + each.style.width)")
        self.assertEqual(["b10%", "s30%", "s20%", "r2%"], widths)
        self.assertIn(HOSTILE, self.browser.run(text(".download")))
        self.assertIn(f"{a} 30 MiB", self.browser.run(text(".download .legend")))
        self.assertEqual(self.browser.run(count("main script, main img")), 0)
        fake.downloads = []
        fake.changed("blocks")
        self.browser.wait("document.getElementById('downloads').hidden && " + count("#files-list tbody tr") + " === 2")

    def test_dropped_file_is_added(self):
        fake = self.node()
        self.browser.open(fake.url + "#/files")
        self.browser.wait(text("#files-list") + ".includes('troupe put FILE')")
        self.browser.run("(data => { data.items.add(new File(['hello'], '100% ours?.txt'));"
                         "document.dispatchEvent(new DragEvent('drop', {dataTransfer: data})) })(new DataTransfer())")
        self.browser.wait(text("#files-list tbody") + ".startsWith('100% ours?.txt5 B100%zDv')")
        self.assertEqual("100% ours?.txt was added.", self.browser.run(text("#files-told")))

    def test_file_is_got_by_its_address_and_deleted(self):
        fake = self.node()
        fake.elsewhere = [file(1, "notes.txt", 1834)]
        address = fake.elsewhere[0]["cid"]
        self.browser.open(fake.url + "#/files")
        self.browser.wait(text("#files-list") + ".includes('troupe put FILE')")
        self.browser.run(search("files-get", address))
        self.browser.wait(text("#files-found") + ".startsWith('A file with 1.79 KiB')")
        self.browser.wait(text("#files-list tbody") + ".startsWith('notes.txt')")
        press = "window.confirm = text => {{ window.asked = text; return {} }}, document.querySelector('#files-list button').click()"
        self.browser.run(press.format("false"))
        self.assertIn("Delete notes.txt", self.browser.run("window.asked"))
        self.assertEqual("", self.browser.run(text("#files-told")))
        self.browser.run(press.format("true"))
        self.browser.wait(text("#files-told") + " === 'notes.txt was deleted.'")
        self.browser.wait(text("#files-list") + ".includes('troupe put FILE')")
        self.assertEqual([], fake.files)

    def test_addresses_of_other_files_lead_to_the_other_view(self):
        fake = self.node()
        for view, form, found, address, other in (("files", "files-get", "files-found", "0" * 64, "chunks"),
                                                  ("chunks", "chunks-find", "chunks-found", "zDvZRwzm", "files")):
            self.browser.open(f"{fake.url}#/{view}")
            self.browser.wait(text("#connection") + " === 'live'")
            self.browser.run(search(form, address))
            self.browser.wait(f"document.querySelector('#{found} a')?.hash === '#/{other}'")

    def test_new_network_has_no_chunks_yet(self):
        fake = self.node()
        fake.chunks = {"chunks": 0, "peers": [{"peer": "12D3KooW", "actor": fake.nodes[1], "synced": True}]}
        self.browser.open(fake.url + "#/chunks")
        self.browser.wait(text("#chunks-alone") + ".includes('no chunks yet: add a file') && " + text("#connection") + " === 'live'")
        self.assertIn("no chunks yet", self.browser.run(text("#chunks-tiles")))
        fake.chunks = {"chunks": 5, "peers": []}
        fake.changed("chunks")
        self.browser.wait(text("#chunks-alone") + ".startsWith('No peer sends chunks')")
        self.assertIn("not syncing", self.browser.run(text("#chunks-tiles")))

    def test_late_answer_to_an_earlier_search_is_ignored(self):
        fake = self.node()
        self.browser.open(fake.url + "#/chunks")
        self.browser.wait(text("#chunks-tiles"))
        # From now on, this test answers. Addresses are told apart by their last digit.
        self.browser.run("window.answer = {}, window.fetch = path => new Promise(done => answer[path.at(-1)] = "
                         "size => done(new Response('', {headers: {'Content-Length': size}}))), undefined")
        self.browser.run(search("chunks-find", "1" * 64))
        self.browser.run(search("chunks-find", "2" * 64))
        for digit, size in ((2, 20), (1, 10)):
            self.browser.run(f"answer[{digit}]({size}), new Promise(done => setTimeout(done))")
            self.assertIn("A file with 20 B", self.browser.run(text("#chunks-found")))

    def test_chunks_show_the_lag_of_each_peer_and_bin(self):
        fake = self.node()
        a, b = fake.nodes[1:3]
        fake.streams = [stream(a, 0, 0), stream(b, 4, 20, 120), stream(b, 5, 12_000), stream(b, 6, 0, 0) | {"synced": False}]
        self.browser.open(fake.url + "#/chunks")
        self.browser.wait(count("#chunks-bins tr") + " === 4 && " + text("#connection") + " === 'live'")
        told = "[...document.querySelectorAll('#chunks-bins .lag')].map(each => `${each.className}: ${each.title}`)"
        self.assertEqual([f"lag synced: {a}, bin 0: fully synced", f"lag low: {b}, bin 4: lag 20 of 120",
                          f"lag high: {b}, bin 5: lag 12,000 of 120,000", f"lag waiting: {b}, bin 6: not begun yet"],
                         self.browser.run(told))
        self.assertIn("syncing", self.browser.run(text("#chunks-tiles .doubt")))
        self.browser.run("document.getElementById('chunks-list').open = true")
        self.browser.wait(text("#chunks-list tbody") + f".includes('{b}312,020')")
        # The squares stay, so that a tooltip can be read while chunks come.
        self.browser.run("window.before = [...document.querySelectorAll('#chunks-bins .lag')]")
        fake.streams = [stream(each["actor"], each["bin"], 0) for each in fake.streams]
        fake.changed("chunks")
        self.browser.wait(count("#chunks-bins .synced") + " === 4 && " + text("#chunks-tiles .ok") + ".includes('fully synced')")
        self.assertTrue(self.browser.run("window.before.every(each => each.isConnected)"))

    def test_chunks_fit_a_narrow_window(self):
        fake = self.node()
        self.resize(360)
        self.addCleanup(self.resize, 1280)
        for peers in (0, 1, 60):
            fake.streams = [stream(f"i:{peer:06x}", bin, 10 ** (peer % 6)) for peer in range(peers) for bin in range(17)]
            self.browser.open(fake.url + "#/chunks")
            self.browser.wait(text("#chunks-tiles") + " && " + count("#chunks-bins .lag") + f" === {17 * peers}")
            self.assertEqual(peers > 0, self.browser.run("document.getElementById('chunks-alone').hidden"))
            self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)

    def test_file_is_added_to_the_overlay_and_found(self):
        fake = self.node()
        self.browser.open(fake.url + "#/chunks")
        self.browser.wait(text("#chunks-tiles"))
        self.browser.run("(data => { data.items.add(new File(['hello'], '100% ours?.txt'));"
                         "document.getElementById('chunks-pin').checked = true;"
                         "const choice = document.getElementById('chunks-choice'); choice.files = data.files;"
                         "choice.dispatchEvent(new Event('change')) })(new DataTransfer())")
        self.browser.wait(text("#chunks-added a"))
        address = self.browser.run(text("#chunks-added a"))
        self.assertEqual(b"hello", fake.contents[address])
        self.browser.wait(text("#chunks-pinned") + f".includes('{address}')")
        self.browser.run(search("chunks-find", address))
        self.browser.wait(text("#chunks-found") + ".startsWith('A file with 5 B')")
        self.browser.run(search("chunks-find", "0" * 64))
        self.browser.wait(text("#chunks-found") + ".startsWith('no chunks/000')")

    def test_lost_node_is_told_and_found_again(self):
        fake = FakeNode()
        self.browser.open(fake.url)
        self.browser.wait(text("#connection") + " === 'live'")
        fake.close()
        self.browser.wait("!document.getElementById('trouble').hidden && " + text("#connection") + " === 'no answer'")
        self.addCleanup(FakeNode(port=fake.port).close)
        self.browser.wait("document.getElementById('trouble').hidden && " + text("#connection") + " === 'live'")

    def test_token_is_asked_for_and_kept(self):
        fake = self.node(token="secret")
        self.browser.open(fake.url)
        enter = "document.getElementById('token-input').value = {!r}, document.querySelector('#token button').click()"
        self.browser.wait("document.getElementById('token').open")
        self.browser.run(enter.format("wrong"))
        self.browser.wait("document.getElementById('token').open && !document.getElementById('token-refused').hidden")
        self.browser.run(enter.format("secret"))
        self.browser.wait(count(".node[role=option]") + " === 20")
        self.browser.open(fake.url + "#/actors")
        self.browser.wait(count("#actors-tree .row") + " >= 20")
        self.assertFalse(self.browser.run("document.getElementById('token').open"))

    def test_keyboard_moves_in_the_lists(self):
        fake = self.node()
        self.browser.open(fake.url + "#/traces")
        self.browser.wait(count("#traces-list a") + " === 4")
        self.browser.run("document.querySelector('#traces-list a').focus()")
        for key in ("ArrowDown", "Enter"):
            self.browser.call("Input.dispatchKeyEvent", type="keyDown", key=key, code=key, text="\r" if key == "Enter" else "",
                              windowsVirtualKeyCode={"ArrowDown": 40, "Enter": 13}[key])
            self.browser.call("Input.dispatchKeyEvent", type="keyUp", key=key, code=key)
        second = list(fake.traces)[1]
        self.browser.wait(f"location.hash.startsWith('#/traces/{second}') && " + count("#trace-rows .step") + " === 2")


if __name__ == "__main__":
    if not find_chromium():
        if os.environ.get("CI") == "true":
            sys.exit("failed: no Chromium, and with CI=true this test may not be skipped")
        print("skipped: no Chromium")
        sys.exit(77)
    real = sys.argv[1:] and sys.argv[1].startswith("http")
    if real:
        PageTest.url, PageTest.trace = sys.argv[1].rstrip("/") + "/", sys.argv[2]
    unittest.main(argv=sys.argv[:1] + (["AnyNode"] if real else sys.argv[1:]))
