# SPDX-License-Identifier: BSD-3-Clause
"""requests_test.py PROGRAMS [CLASS[.TEST]]: requests to durable actors mean what they say."""

import base64
import contextlib
import json
import struct
from concurrent.futures import ThreadPoolExecutor

from durable_node import Case, eventually, expect


class WithHeaders(Case):
    def send(self, method, path, *headers, body=b""):
        """Each header is a line such as "If-Match: *". Returns the status, the JSON and the headers of the answer."""
        with contextlib.closing(self.node.connect()) as connection:
            connection.putrequest(method, f"/api/v1/durable/{path}")
            for line in (*headers, f"Content-Length: {len(body)}"):
                name, _, value = line.partition(": ")
                connection.putheader(name, value)
            connection.endheaders(body)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null"), response.headers

    def assert_no_effect(self, answer, status, text=""):
        self.assert_error(answer, status, text)
        self.assertIs(answer[1]["may_have_happened"], False)


class Bank(WithHeaders):
    program_name = "bank"

    def deposit(self, *headers):
        return self.send("POST", "account/ada/Deposit", *headers, body=b'{"amount": 1}')

    def total(self):
        return self.node.call("account/ada/Balance")["total"]

    def etag(self):
        return self.send("GET", "account/ada")[2]["ETag"]


class Conditions(Bank):
    def test_the_etag_follows_the_state(self):
        expect(self.etag(), None)
        self.deposit()
        first = self.etag()
        self.assertRegex(first, r'^"[0-9a-f]+"$')
        self.kill_and_start()
        expect(self.etag(), first)
        expect(self.send("GET", "account/ada", f"If-None-Match: {first}")[0], 304)
        self.deposit()
        status, _, headers = self.send("GET", "account/ada", f"If-None-Match: {first}")
        expect((status, headers["Cache-Control"]), (200, "no-store"))
        self.assertNotEqual(headers["ETag"], first)

    def test_a_condition_that_does_not_hold_prevents_the_effect(self):
        self.deposit()
        old = self.etag()
        self.deposit()
        for value in (old, f"W/{self.etag()}", '"*"', '""', "", f'"{"a" * 65}"', ", ".join([old] * 16)):
            with self.subTest(value):
                self.assert_no_effect(self.deposit(f"If-Match: {value}"), 412)
                for method in ("GET", "DELETE"):
                    self.assert_no_effect(self.send(method, "account/ada", f"If-Match: {value}"), 412)
        expect(self.total(), 2)

    def test_a_condition_that_holds_lets_the_request_pass(self):
        self.assert_no_effect(self.deposit("If-Match: *"), 412)
        self.deposit()
        expect(self.deposit("If-Match: *")[:2], (200, {"total": 2}))
        expect(self.deposit(f'If-Match: "a,b", {self.etag()}')[:2], (200, {"total": 3}))
        expect(self.deposit('If-Match: "a"', f"If-Match: {self.etag()}")[:2], (200, {"total": 4}))
        for method in ("GET", "DELETE"):
            expect(self.send(method, "account/ada", f"If-Match: {self.etag()}")[0], 200)
        expect(self.total(), 0)

    def test_of_callers_with_the_same_etag_one_wins(self):
        self.deposit()
        condition = f"If-Match: {self.etag()}"
        with ThreadPoolExecutor(8) as callers:
            statuses = sorted(callers.map(lambda _: self.deposit(condition)[0], range(8)))
        expect((statuses, self.total()), ([200] + [412] * 7, 2))

    def test_a_repeat_gets_its_first_answer_although_it_has_changed_the_state(self):
        self.deposit()
        headers = (f"If-Match: {self.etag()}", "Idempotency-Key: k")
        for _ in range(2):
            expect(self.deposit(*headers)[:2], (200, {"total": 2}))

    def test_a_condition_that_cannot_be_checked_is_refused(self):
        self.deposit()
        for header in (
            "If-Match: unquoted",
            "If-Match: " + ", ".join([self.etag()] * 17),
            "If-None-Match: *",
            "If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT",
        ):
            for method, path in (
                ("POST", "account/ada/Deposit"),
                ("DELETE", "account/ada"),
                ("DELETE", "dead-letters/1-1"),
                ("POST", "dead-letters/1-1/resend"),
            ):
                with self.subTest(header=header, path=path):
                    self.assert_no_effect(self.send(method, path, header), 400, header.partition(":")[0])
        expect(self.total(), 1)


class InMemory(WithHeaders):
    program_name = "rate_limiter"

    def test_an_actor_in_memory_matches_nothing(self):
        expect(self.node.call("bucket/ada/Take"), {"left": 9})
        for method, path in (("POST", "bucket/ada/Take"), ("GET", "bucket/ada"), ("DELETE", "bucket/ada")):
            self.assert_no_effect(self.send(method, path, "If-Match: *"), 412)

    def test_an_idempotency_key_is_refused(self):
        answer = self.send("POST", "bucket/ada/Take", "Idempotency-Key: k")
        self.assert_no_effect(answer, 400, "in memory")
        self.assertIs(answer[1]["in_memory"], True)
        self.assertIn("in memory", self.node.failing_command("call", "bucket", "ada", "Take", "--idempotency-key", "k"))
        expect(self.node.call("bucket/ada/Take"), {"left": 9})


class Repeats(Bank):
    def test_a_key_under_another_name_is_refused(self):
        for name in ("X-Idempotency-Key", "Idempotency_Key"):
            self.assert_no_effect(self.deposit(f"{name}: k"), 400, "only counts in the header")
        self.assert_no_effect(self.send("POST", "account/ada/Deposit?idempotency_key=k"), 400, "only counts")
        expect(self.total(), 0)

    def test_a_route_that_keeps_no_keys_refuses_them(self):
        self.deposit()
        for method, path in (
            ("PUT", "_paused/account"),
            ("POST", "dead-letters/resend?all=true"),
            ("DELETE", "dead-letters/1-1"),
            ("DELETE", "account/ada/_work?all=true"),
            ("DELETE", "account/ada/_flows/1"),
            ("DELETE", "account/ada?work=true"),
        ):
            for header in ("Idempotency-Key: k", "Idempotency-Key: "):
                with self.subTest(path=path, header=header):
                    self.assert_no_effect(self.send(method, path, header), 400, "Idempotency-Key")
        expect(self.total(), 1)

    def test_all_ways_to_write_a_key_are_the_same_key(self):
        for value in ("a\\b", r'"a\\b"', r'"a\\b";try=2', r'"a\\b"; late;by="x,y"'):
            expect(self.deposit(f"Idempotency-Key: {value}")[:2], (200, {"total": 1}))

    def test_two_keys_are_refused(self):
        for values in (["a", "b"], ["a", "a"], ['"a", "b"'], ["a, b"]):
            self.assert_no_effect(self.deposit(*(f"Idempotency-Key: {each}" for each in values)), 400, "more than one")
        expect(self.total(), 0)

    def test_the_command_takes_any_text_as_a_key(self):
        for total, (key, header) in enumerate((("a,b", '"a,b"'), ('"c', r'"\"c"'), ('"d"', "d"), ("e;f", "e;f")), 1):
            printed = self.node.command("call", "account", "ada", "Deposit", '{"amount": 1}', "--idempotency-key", key)
            expect(json.loads(printed), {"total": total})
            expect(self.deposit(f"Idempotency-Key: {header}")[:2], (200, {"total": total}))

    def test_a_repeat_is_compared_by_its_meaning(self):
        first = self.node.call("account/ada/Deposit", {"amount": 0}, once="k")
        self.deposit()
        for body in (None, {}, {"amount": None}, {"amount": "0"}, {"amount": -0.0}):
            expect(self.node.call("account/ada/Deposit", body, once="k"), first)
        self.assert_no_effect(self.node.post("account/ada/Deposit", {"amount": 1}, once="k"), 422)

    def test_a_repeated_delete_leaves_the_new_state_alone(self):
        for total in (0, 1):
            self.deposit()
            expect(self.send("DELETE", "account/ada", "Idempotency-Key: k")[:2], (200, {}))
            expect(self.total(), total)


class Shelves(WithHeaders):
    program_name = "requests"

    def test_numbers_and_bytes_come_back_exactly(self):
        reals = [1 / number for number in range(1, 500)] + [-0.0, 5e-324, 1.7976931348623157e308]
        data = bytes(range(256))
        values = {"reals": reals, "single": 3.4028235e38, "id": str(2**64 - 1), "data": base64.b64encode(data).decode()}
        for _ in range(2):  # the second round sends the answer of the first
            self.node.call("shelf/a/Values", values)
            values = self.node.call("shelf/a/Read")
            expect([struct.pack("d", each) for each in values["reals"]], [struct.pack("d", each) for each in reals])
            expect((values["single"], values["id"], bytes(values["data"])), (3.4028235e38, 2**64 - 1, data))

    def test_each_error_says_that_nothing_has_happened(self):
        for method, path, body, status, text in (
            ("POST", "shelf/a/Values", b'{"speed": 2}', 400, "speed must be one of Normal, Express"),
            ("POST", "shelf/a/Values", b'{"id": 1, "id": 2}', 400, "the field id twice"),
            ("POST", "shelf/a/Values", b" " * ((8 << 20) + 1), 413, "bytes"),
            ("POST", "shelf/a/Refuse", b"", 409, "not here"),
            ("POST", "shelf/a/Unknown", b"", 404, "takes no message Unknown, but Values"),
            ("GET", "cupboard/a", b"", 404, "no kind"),
            ("GET", "shelf?limit=0", b"", 400, "limit"),
            ("DELETE", "dead-letters/1-1", b"", 404, "no such dead letter"),
        ):
            with self.subTest(path=path, status=status):
                self.assert_no_effect(self.send(method, path, body=body), status, text)
        expect(self.node.get("shelf/a")["state"], None)

    def test_an_internal_message_only_comes_from_inside(self):
        self.assert_no_effect(self.node.post("shelf/a/Ring"), 404, "(it is internal), but Values, Read, Remind, Refuse")
        public = ["Values", "Read", "Remind", "Refuse"]
        expect([message["name"] for message in self.node.get("")["kinds"][0]["messages"]], public)
        document = self.node.get("/api/v1/openapi.json")
        expect([path.rpartition("/")[2] for path in document["paths"] if "/shelf/" in path], public)
        self.assertNotIn("requests.Ring-in", document["components"]["schemas"])
        self.node.call("shelf/a/Remind", {"in_ms": 1})
        eventually(lambda: expect(self.node.call("shelf/a/Read")["id"], 1))

    def test_the_comment_of_a_message_describes_its_route(self):
        paths = self.node.get("/api/v1/openapi.json")["paths"]
        expect(paths["/api/v1/durable/shelf/{key}/Values"]["post"]["description"], "Replaces all values.")

    def test_a_dead_letter_matches_only_the_asterisk(self):
        self.node.call("shelf/relay/Refuse")
        eventually(lambda: expect(len(self.node.dead_letters()), 1))
        [letter] = self.node.dead_letters()
        path = f"dead-letters/{letter['id']}"
        self.assert_no_effect(self.send("DELETE", path, 'If-Match: "a"'), 412)
        self.assert_no_effect(self.send("POST", f"{path}/resend", 'If-Match: "a"'), 412)
        expect(self.node.dead_letters(), [letter])
        expect(self.send("DELETE", path, "If-Match: *")[0], 200)
        expect(self.node.dead_letters(), [])


if __name__ == "__main__":
    Case.main()
