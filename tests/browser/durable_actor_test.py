# SPDX-License-Identifier: BSD-3-Clause
"""Tests the tables of kinds, the collections of an actor and the form for messages in Chromium, with a fake node,
and with the program that ROOMS names. Without Chromium it ends as durable_test.py does."""

import json
import os
import tempfile
from pathlib import Path

from durable_test import DurableTest, Node, click, disabled, main, visible
from fake_node import HOSTILE
from page_test import count, search, text
from programs import eventually

LARGE = 2**64 - 1
DEPOSIT = {"$ref": "#/components/schemas/Deposit-in"}
FIELDS = {
    "amount": {"type": ["integer", "string", "null"], "default": LARGE, "description": HOSTILE},
    "note": {"type": "string"},
    "urgent": {"type": ["boolean", "null"], "default": True},
    "status": {"anyOf": [{"type": "string", "enum": ["Open", "Paid"]}, {"type": "integer", "enum": [0, 1]}]},
    "rights": {"anyOf": [{"type": "string", "enum": ["Read", "Write"]}, {"type": "integer"}], "default": 0},
    "parts": {"type": ["array", "null"], "items": DEPOSIT, "default": []},
}
OPENAPI = {
    "paths": {
        "/api/v1/blocks": {},
        "/api/v1/durable/account/{key}/Deposit": {
            "post": {"requestBody": {"content": {"application/json": {"schema": DEPOSIT}}}}
        },
    },
    "components": {"schemas": {"Deposit-in": {"type": "object", "properties": FIELDS, "required": ["note"]}}},
}
LOG_NUMBERS = "#durable-log td:first-child"


def event(number, value=0):
    return f"id: {LARGE}-{number}\ndata: {json.dumps(value, ensure_ascii=False)}\n\n"


class ActorView(DurableTest):
    def setUp(self):
        super().setUp()
        self.fake.openapi = OPENAPI
        self.durable.states = {b"ada": {"total": 1}, b"bob": {"total": 2}}
        self.durable.kinds[0] |= {
            "collections": [{"name": "cards", "sort": "map"}, *({"name": f"l{i}", "sort": "log"} for i in range(15))],
            "indexes": [{"name": "status", "type": "int", "values": ["Open", "Paid"]}],
        }

    def stream(self, number):
        eventually(lambda: self.assertGreater(len(self.durable.streams), number))
        return self.durable.streams[number]

    def wait_for_streams(self, *targets):
        streams = self.durable.streams
        eventually(lambda: self.assertEqual([*targets], [each.target for each in streams if each.is_open]))

    def test_page_opens_on_the_actors_and_has_only_the_tabs_of_its_services(self):
        self.browser.open(self.fake.url)
        self.wait_for_texts("#durable-keys td", ["ada", 1, "bob", 2])
        self.wait_for_texts("nav a:not(.absent)", ["Network", "Actors", "Files", "Durable actors", "Lab"])
        self.browser.run("location.hash = '#/network'")
        self.wait_for_text("#connection", "live")
        self.browser.run("location.hash = '#/insurance'")
        self.browser.wait(visible("#insurance-off"))

    def test_table_follows_the_states_and_tells_their_errors(self):
        self.durable.states[b"ada"] = {"total": LARGE, "note": HOSTILE, "list": [LARGE]}
        self.durable.errors[b"bob"] = 500, " is damaged"
        self.open("/account")
        ada = ["ada", LARGE, HOSTILE, f"[{LARGE}]"]
        self.wait_for_texts("#durable-keys td", [*ada, "bob is damaged", "", "", ""])
        self.wait_for_texts("#durable-keys th", ["Key", "total", "note", "list"])
        self.durable.errors.clear()
        self.wait_for_texts("#durable-keys td", [*ada, "bob", 2, "", ""])
        self.durable.states[b"bob"] = None
        self.wait_for_texts("#durable-keys td", [*ada, "bob", "", "", ""])

    def test_chosen_actor_stays_in_sight_while_the_table_changes(self):
        self.durable.states = {b"k%d" % number: {"total": 1} for number in range(25)}
        self.open("/account")
        self.wait_for_text("#durable-keys", "k24")
        self.browser.run("document.querySelector('[href$=k24]').focus(), document.activeElement.click()")
        self.browser.wait(visible("#durable-log"))
        self.durable.states[b"k0"] = {"total": 777}
        self.wait_for_text("#durable-keys", "777")
        self.assertGreater(self.browser.run("document.querySelector('#durable-state').getBoundingClientRect().top"), 0)

    def test_slow_states_leave_connections_for_the_rest(self):
        self.durable.states = {b"k%d" % number: {"total": 1} for number in range(24)}
        for key in self.durable.states:
            self.addCleanup(self.durable.hold(key).set)
        self.open("/account/ada")
        self.wait_for_text("#durable-keys .bad", "no answer in time")
        self.send("done")
        self.assertLess(self.browser.run(count("#durable-keys .bad")), 24)

    def test_filter_is_in_the_address_and_stays_on_later_pages(self):
        self.durable.states = {b"k%d" % number: {"status": "Paid" if number else "Open"} for number in range(27)}
        self.durable.left_out = 2
        self.open("/account")
        self.fill("[name=by]", "status")
        self.assertEqual(2, self.browser.run(count("#durable-index-values option")))
        self.fill("[name=is]", "Paid")
        self.assertTrue(self.browser.run(disabled("[name=from]")))
        self.press("#durable-filter button")
        self.press("#durable-keys [rel=next][href*=Paid]")
        self.wait_for_texts("#durable-keys td", ["k26", "Paid"])
        self.wait_for_text("#durable-keys", "2 actors could not be indexed")
        self.durable.errors["status"] = 503, "the index is being filled"
        self.open(f"/account?by=status&until={LARGE}&backward=true")
        self.wait_for_text("#durable-keys .bad", "being filled")
        self.fill("[name=from]", "a&b")
        self.wait_for_polls()
        self.press("#durable-filter button")
        expected = {"by": "status", "from": "a&b", "until": str(LARGE), "backward": "true", "limit": "25"}
        eventually(lambda: self.assertIn(expected, self.durable.queries))

    def test_entries_of_a_map_stay_exact_text_on_its_pages_and_in_a_snapshot(self):
        self.resize(360)
        self.addCleanup(self.resize, 1280)
        self.durable.maps["cards"] = [(HOSTILE, LARGE), ([LARGE], HOSTILE + 150 * "w"), *((i, 0) for i in range(24))]
        shown = [[json.dumps(each) for each in pair] for pair in self.durable.maps["cards"]]
        self.open("/account/ada?collection=cards")
        self.wait_for_texts("#durable-map tr:nth-child(-n+2) td", shown[0] + shown[1])
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)
        self.press("#durable-map [rel=next]")
        self.wait_for_texts("#durable-map td", shown[25])
        self.open("/_snapshot")
        self.press("#durable-cut-take")
        for row in (1, 2):
            cells = ["account ada", "cards", *shown[row - 1]]
            self.wait_for_texts(f"#durable-cut-entries tr:nth-child({row}) td", cells)
        self.wait_for_text("#durable-cut-entries", "20 of 26")

    def test_log_resumes_with_the_token_behind_its_last_whole_event(self):
        self.fake.token = "secret"
        self.durable.collections = [{"name": "l0", "first": 1, "last": LARGE}]
        self.open("/account/ada")
        self.browser.wait(visible("#token"))
        self.browser.run(search("token", "secret"))
        self.wait_for_streams(f"account/ada/_logs/l0?after={LARGE - 100}")
        value = [HOSTILE, LARGE, "ë\u2028"]
        self.stream(0).pieces.put(event(LARGE - 99, value) + event(LARGE - 98)[:-1])
        self.stream(0).pieces.put(None)
        self.assertEqual(f"{LARGE}-{LARGE - 99}", self.stream(1).last_id)
        self.stream(1).pieces.put(event(LARGE - 98))
        self.wait_for_texts("#durable-log td", [LARGE - 98, 0, LARGE - 99, json.dumps(value, ensure_ascii=False)])

    def test_log_begins_again_after_a_reset_and_goes_on_after_a_failure(self):
        self.open("/account/ada")
        reset, failed = 'event: reset\nid: 8-4\ndata: {"first":5}\n\n', 'event: failed\ndata: {"error":"damaged"}\n\n'
        self.stream(0).pieces.put(event(1) + reset + failed)
        self.wait_for_text("#durable-log-told.bad", "damaged")
        self.assertEqual("8-4", self.stream(1).last_id)
        self.stream(1).pieces.put(event(5))
        self.wait_for_texts(LOG_NUMBERS, [5])

    def test_fast_log_takes_bounded_memory(self):
        self.open("/account/ada")
        self.stream(0).pieces.put("".join(event(number, 500 * "w") for number in range(1, 100_000)))
        self.stream(0).pieces.put(event(100_000, 500_000 * "w"))
        self.wait_for_texts(LOG_NUMBERS, range(100_000, 99_900, -1))
        self.assertLess(self.browser.run(text("#durable-log") + ".length"), 100_000)
        self.browser.call("HeapProfiler.collectGarbage")
        self.assertLess(self.browser.call("Runtime.getHeapUsage")["usedSize"], 25 << 20)

    def test_only_the_visible_log_has_a_stream(self):
        self.durable.maps["cards"] = []
        self.open("/account/bob")
        self.wait_for_streams("account/bob/_logs/l0")
        for address in ("durable/account/ada?collection=cards", "durable/account", "durable", "traces"):
            self.browser.run("location.hash = '#/durable/account/ada'")
            self.press("#durable-collection-names [href$='ada?collection=l14']")
            self.wait_for_streams("account/ada/_logs/l14")
            self.browser.run(f"location.hash = '#/{address}'")
            self.wait_for_streams()
        self.open("/account/ada")
        for hidden, targets in (("false", ["account/ada/_logs/l0"]), ("true", []), ("false", ["account/ada/_logs/l0"])):
            self.browser.wait(visible("#durable-log"))
            self.browser.run(
                f"Object.defineProperty(document, 'hidden', {{value: {hidden}, configurable: true}})"
                ".dispatchEvent(new Event('visibilitychange'))"
            )
            self.wait_for_streams(*targets)

    def test_form_sends_exactly_what_was_typed(self):
        self.durable.kinds[0]["messages"][0]["answer"] = "Account"
        self.open("/account/ada")
        self.send("done", rights="Read")
        self.wait_for_text("#durable-send-answer", str(LARGE))
        self.wait_for_text("#durable-send-fields", HOSTILE)
        self.send("the field amount has no valid integer", amount='1, "a": 2', note=HOSTILE)
        self.wait_for_polls()
        parts = [{"amount": LARGE}]
        self.send("done", amount=str(LARGE), urgent="false", status="Paid", rights="3", parts=json.dumps(parts))
        full = {"amount": LARGE, "note": HOSTILE, "urgent": False, "status": "Paid", "rights": 3, "parts": parts}
        self.assertEqual([{"note": "", "rights": "Read"}, full], [body for body, _ in self.durable.calls])
        self.assertEqual(["POST /account/ada/Deposit"] * 2, self.durable.changes)
        self.browser.run(search("durable-find", ".."))
        self.browser.wait("!" + visible("#durable-send"))  # it would reach another route

    def test_only_a_call_in_doubt_is_repeated_with_its_idempotency_key(self):
        self.open("/account/ada")
        for status, why in ((503, "no answer"), (429, "overloaded"), (409, "closed"), (200, ""), (200, "")):
            self.durable.errors["Deposit"] = status, why
            self.send(why or "done")
        keys = [key for _, key in self.durable.calls]
        self.assertEqual([0, 0, 0, 3, 4], [keys.index(key) for key in keys])

    def test_real_room_is_joined_followed_and_found(self):
        with tempfile.TemporaryDirectory() as folder, Node(Path(os.environ["ROOMS"]), Path(folder) / "data") as rooms:
            self.browser.open(f"http://{rooms.api}/")
            self.wait_for_text("#durable-keys", "No actor of the kind room")
            self.browser.run(search("durable-find", "a/b c"))
            self.fill("#durable-send-message", "Join")
            self.send("done", name="ada")
            self.fill("#durable-send-message", "Say")
            self.send("done", name="ada", text="<b>hello</b>")
            self.wait_for_text("#durable-log", "<b>hello</b>")
            self.browser.run(click("#durable-collection-names [href$=members]"))
            self.wait_for_text("#durable-map td", "ada")
            self.browser.run("location.hash = '#/durable/room?by=members&from=2'")
            self.wait_for_text("#durable-keys", "No actor matches")
            self.fill("[name=is]", "1")
            self.press("#durable-filter button")
            self.wait_for_texts("#durable-keys td", ["a/b c", 1])


if __name__ == "__main__":
    main()
