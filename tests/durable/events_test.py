# SPDX-License-Identifier: BSD-3-Clause
"""events_test.py PROGRAMS [CLASS[.TEST]]: clients follow the logs of the example `rooms`, and ask its index."""

import http.client
import itertools
import json
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

from cluster_test import LOOPBACK, free_port
from durable_node import PATIENCE_S, Case, DurableNode, eventually, expect, run
from workers import TOKEN, Server, Worker, make_folder, wait_until_even

LOG = "room/r/_logs/lines"


class Stream:
    def __init__(self, node, path=LOG, last_id=""):
        connection = node.connect()
        connection.sock.settimeout(PATIENCE_S)
        connection.request(
            "GET",
            f"/api/v1/durable/{path}",
            headers={"Accept": "text/event-stream", "Last-Event-ID": last_id, "Connection": "close"},
        )
        self.response = connection.getresponse()
        self.close = self.response.close
        self.id = last_id

    def next(self):
        event = {}
        while (line := self.response.readline()) != b"\n" or event.keys() <= {"id"}:
            if not line.endswith(b"\n"):
                raise ConnectionError("the stream has ended")
            if b": " in line:
                event.update([line.decode()[:-1].split(": ", 1)])
        return event

    def texts(self, count):
        events = [self.next() for _ in range(count)]
        self.id = events[-1].get("id")
        return [each.get("event") or json.loads(each["data"])["text"] for each in events]


class Rooms(Case):
    program_name = "rooms"

    def follow(self, *where, **how):
        stream = Stream(self.node, *where, **how)
        self.addCleanup(stream.close)
        return stream

    def say(self, *texts):
        self.node.call("room/r/Join", {"name": "ada"})
        for text in texts:
            self.node.call("room/r/Say", {"name": "ada", "text": text})


class Events(Rooms):
    def test_entries_stay_text_and_come_as_events_or_pages(self):
        early = self.follow()
        texts = ["a\n\nevent: reset\r\ndata: x", "\0\u2028é😀", "x" * 3000]
        self.say(*texts)
        expect(early.texts(3), texts)
        expect(self.follow(LOG + "?after=2").texts(1), texts[2:])
        pages = [self.node.get(LOG + "?limit=2")]
        pages.append(self.node.get(f"{LOG}?after={pages[0]['next']}"))
        expect(
            [(each["number"], each["value"]["text"]) for page in pages for each in page["entries"]],
            list(enumerate(texts, 1)),
        )
        expect(
            self.node.get(LOG + "?after=3"), {"entries": [], "first": 1, "last": 3, "reset": False, "next": early.id}
        )
        for wrong in ("-1", "x", "1-2-3", "1" * 30):
            self.assert_error(self.node.request("GET", f"{LOG}?after={wrong}"), 400, "number of an entry")
        self.assert_error(self.node.request("GET", "room/r/_logs/members"), 404, "but lines")
        expect(self.follow(f"room/{'k' * 257}/_logs/lines").response.status, 400)
        described = self.node.get("/api/v1/openapi.json")["paths"]["/api/v1/durable/room/{key}/_logs/lines"]
        self.assertIn("rooms.Line", str(described["get"]["responses"]["200"]["content"]["text/event-stream"]))

    def test_an_id_outlasts_a_kill_but_no_restore(self):
        self.say("1")
        run(self.program, "durable", "backup", "--data", self.folder / "data", self.folder / "copy")
        self.say("2")
        before = self.follow()
        before.texts(2)
        self.kill_and_start()
        self.say("3")
        expect(self.follow(LOG + "?after=0", last_id=before.id).texts(1), ["3"])
        self.kill()
        shutil.rmtree(self.folder / "data/durable")
        shutil.copytree(self.folder / "copy", self.folder / "data/durable")
        self.node = self.start()
        self.say("two", "three")
        stream = self.follow(last_id=before.id)
        expect(stream.texts(4), ["reset", "1", "two", "three"])
        self.node.command("durable", "delete", "room", "r")
        self.say("anew")
        expect(stream.texts(2), ["reset", "anew"])
        self.node.stop()

    def test_readers_that_stop_reading_cost_little_and_miss_nothing(self):
        def anonymous_kib():
            return int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{self.node.process.pid}/status").read_text())[1])

        stuck, awake = [self.follow() for _ in range(200)], self.follow()
        eventually(lambda: expect(self.node.metric("log_watches"), 1))
        before, begun = anonymous_kib(), time.monotonic()
        texts = [str(number).ljust(3000) for number in range(500)]
        for text in texts:
            self.say(text)
            expect(awake.texts(1), [text])
        if not self.is_sanitized():  # Sanitizers keep freed memory.
            self.assertLess(anonymous_kib() - before, 50_000)
        got = []
        try:
            for _ in texts:
                got += stuck[0].texts(1)
        except ConnectionError:  # With a sanitizer, the reader can pause for longer than the server allows.
            self.assertTrue(self.is_sanitized())
            self.assertGreater(time.monotonic() - begun, 30)
            got += self.follow(last_id=stuck[0].id).texts(len(texts) - len(got))
        expect(got, texts)

    def test_streams_have_a_limit_that_leaves_room_for_calls(self):
        limited = self.folder / "limited"
        limited.write_text(f'#!/bin/sh\nulimit -n 400\nexec "{self.program}" "$@"\n')
        limited.chmod(0o755)
        with DurableNode(limited, self.folder / "other") as self.node:
            streams = [self.follow() for _ in range(101)]
            expect([each.response.status for each in streams], [200] * 100 + [503])
            self.say("still")
            expect(streams[0].texts(1), ["still"])
            streams[1].close()
            eventually(lambda: expect(self.follow().response.status, 200))

    def test_a_shell_follows_through_a_restart(self):
        self.say("1", "2\x1b")
        words = ["durable", "follow", "room", "r", "lines"]
        expect(self.node.command(*words, "--no-wait", "--after", "1"), '2 {"name":"ada","text":"2\\u001b"}\n')
        expect(self.node.command(*words, "--no-wait", "--after", self.node.get(LOG)["next"]), "")
        self.assertIn("map members\nlog lines has 2 entries", self.node.command("durable", "show", "room", "r"))
        self.assertIn("but lines", self.node.failing_command(*words[:-1], "line"))

        api = f"127.0.0.1:{free_port()}"
        self.node = Worker(make_folder(self.program, self.folder / "all"), 1, "embedded", *LOOPBACK[:2], "--api", api)
        self.addCleanup(self.node.kill)
        self.node.start(self.program).wait_until_ready()
        with subprocess.Popen(
            [self.program, *words, "--json", "--api", api, "--token", TOKEN], stdout=subprocess.PIPE
        ) as shell:
            try:
                self.say("before")
                expect(json.loads(shell.stdout.readline())["value"]["text"], "before")
                self.node.kill()
                self.node.start(self.program).wait_until_ready()
                self.say("after")
                expect(json.loads(shell.stdout.readline())["value"]["text"], "after")
            finally:
                shell.kill()
        expect(keys(self.node, "is=1"), ["r"])
        expect((self.node.folder / "durable/format").read_text(), "troupe durable actors 5\n")


def keys(node, query):
    return [each["key"] for each in node.get(f"room?by=members&{query}")["actors"]]


class Queries(Rooms):
    def test_a_query_sees_each_answered_call(self):
        if self.is_sanitized():  # The first fill of the index then takes longer than a query waits for it.
            eventually(lambda: keys(self.node, "is=1"))
        expect(keys(self.node, "is=1"), [])
        for room, size in {"a": 11, "b": 2, "c": 9, "d": 2}.items():
            for count in range(1, size + 1):
                self.node.call(f"room/{room}/Join", {"name": str(count)})
                self.assertIn(room, keys(self.node, f"is={count}"))
        self.kill_and_start()
        expect(keys(self.node, "from=2&until=11"), ["b", "d", "c"])
        after = self.node.get("room?by=members&backward=true&limit=3")["next"]
        expect(keys(self.node, f"backward=true&after={after}"), ["b"])
        self.node.command("durable", "delete", "room", "c")
        expect(
            self.node.command("durable", "keys", "room", "--by", "members", "--from", "2", "--backward"), "a\nd\nb\n"
        )
        for wrong in (
            "by=member",
            "is=1",
            "by=members&is=",
            "by=members&is=-1",
            "by=members&after=00",
            "by=members&limit=1001",
        ):
            self.assert_error(self.node.request("GET", f"room?{wrong}"), 400)
        self.assert_error(self.node.request("GET", "room/a/_maps/members?backward=true"), 400)
        pages = self.node.pages("room/a/_maps/members", "entries", 4)
        expect([each["key"] for page in pages for each in page], sorted(map(str, range(1, 12))))
        expect(self.node.get("room/c/_maps/members"), {"entries": [], "next": None})
        run(self.program, "durable", "check", "--data", self.folder / "data")


class Values(Case):
    program_name = "requests"

    def test_each_type_is_asked_for_as_json_shows_it(self):
        key, text = "k" * 256, "x" * 500
        self.node.call(
            f"shelf/{key}/Values", {"speed": "Express", "single": 0.1, "id": 2**64 - 1, "data": [*text.encode()]}
        )
        self.node.call("shelf/plain/Values", {})
        for wanted, queries in {
            key: (
                "speed&is=Express",
                "speed&from=1",
                "single&is=0.1",
                f"id&is={2**64 - 1}",
                f"text&is={text}",
                "text&from=x",
            ),
            "plain": ("speed&is=Normal", "single&is=-0", "text&is=", "empty&is=true", f"text&until={text[:100]}"),
        }.items():
            for query in queries:
                expect([each["key"] for each in self.node.get(f"shelf?by={query}")["actors"]], [wanted])
        expect(self.node.get(f"shelf?by=text&is={text}x")["actors"], [])
        self.assert_error(self.node.request("GET", "shelf?by=speed&is=Slow"), 400, "one of Normal, Express")
        self.assert_error(self.node.request("GET", f"shelf?by=text&from={text[:101]}"), 400, "at most 100 bytes")


class Cluster(Rooms):
    def test_a_log_that_the_owner_does_not_know_yet_is_no_final_error(self):
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        original = make_folder(self.program, self.folder / "all")
        for number, program in enumerate((Case.programs / "bank", self.program), 1):
            worker = Worker(original, number, server.url, *LOOPBACK).start(program)
            self.addCleanup(worker.kill)
            worker.wait_until_ready()
        for path in (LOG, "room?by=members"):
            self.assert_error(worker.request("GET", path), 503, "on the worker that has the shard")

    def test_100_readers_miss_nothing_while_the_workers_are_killed_in_turn(self):
        server = Server(self.folder / "server")
        self.addCleanup(server.kill)
        original = make_folder(self.program, self.folder / "all")
        workers = [Worker(original, number, server.url, *LOOPBACK).start(self.program) for number in (1, 2, 3)]
        for worker in workers:
            self.addCleanup(worker.kill)
            worker.wait_until_ready()
        wait_until_even(workers)
        up, rooms, said = list(workers), range(10), []
        deadline = time.monotonic() + 180

        def on_any_worker(first, work):
            for number in itertools.count(first):
                self.assertLess(time.monotonic(), deadline)
                with suppress(OSError, http.client.HTTPException, IndexError):
                    if work(up[number % 3]):
                        return

        def read(reader):
            events = []

            def go_on(worker):
                with closing(
                    Stream(worker, f"room/{reader % 10}/_logs/lines", events[-1]["id"] if events else "")
                ) as stream:
                    while not events or '"end"' not in events[-1]["data"]:
                        events.append(stream.next())
                return True

            on_any_worker(reader, go_on)
            return [
                (each.get("event"), int(each["id"].split("-")[1]), json.loads(each["data"]).get("text"))
                for each in events
            ]

        def say(room, text):
            on_any_worker(
                room, lambda worker: worker.post(f"room/{room}/Say", {"name": "ada", "text": text}, text)[0] == 200
            )

        def kill_in_turn():
            for worker in workers:
                up.remove(worker)
                worker.kill()
                wait_until_even(up)
                up.append(worker.start(self.program).wait_until_ready())
                wait_until_even(up)

        for room in rooms:
            workers[0].call(f"room/{room}/Join", {"name": "ada"})
        with ThreadPoolExecutor(111) as pool:
            readers, killer = pool.map(read, range(100)), pool.submit(kill_in_turn)
            while "end" not in said:
                said.append("end" if killer.done() else str(len(said)))
                list(pool.map(say, rooms, itertools.repeat(said[-1])))
            killer.result()
            for got in readers:
                expect(got, [(None, *each) for each in enumerate(said, 1)])
        for worker in workers:
            expect(keys(worker, "is=1"), [str(room) for room in rooms])
        expect(server.sql("SELECT version FROM troupe_format"), "4")


if __name__ == "__main__":
    Case.main()
