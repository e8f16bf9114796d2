# SPDX-License-Identifier: BSD-3-Clause
"""Tests the page of examples/rooms and troupe.js in Chromium, over TLS, with `rooms` and `shop` from the folder that
PROGRAMS names. Without Chromium it ends as durable_test.py does. This command makes the picture of README.md:

    PROGRAMS=build/dev/bin python3 -B tests/browser/rooms_test.py --picture docs/rooms.png
"""

import base64
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from browser import Browser
from durable_test import main
from fake_node import HOSTILE

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "durable"))
from durable_node import REPOSITORY, Node, eventually, expect, run  # noqa: E402

EXAMPLE = REPOSITORY / "examples/rooms"
PUBLIC = r"\[PUBLIC\] (https?://[\d.:]+)"
LINES = "[...document.querySelectorAll('#lines li:not(.note)')]"

# What the scripts of ModuleTest can use. `tamper` gets each message of the server, and returns what the module sees.
PRELUDE = """
const sockets = [], sent = [];
let tamper = (text) => text;
window.RealSocket ??= WebSocket;
window.WebSocket = class extends RealSocket {
  constructor(url) { super(url); sockets.push(this); }
  send(text) { sent.push(text); super.send(text); }
  set onmessage(hear) {
    super.onmessage = hear && ((event) => { const data = tamper(event.data, this); if (data) hear({data}); });
  }
};
const tamperOnce = (how) => { tamper = (text, socket) => { tamper = (same) => same; return how(text, socket); }; };
const loseAnswer = () => tamperOnce((_, socket) => socket.close());
const replaceAnswer = (line) => tamperOnce((text) => `${parseInt(text)} ${line}\\n`);
const until = async (holds) => { while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10)); };
const failure = (promise) => promise.then(() => "no error", (error) => [error.status, error.may_have_happened]);
const {connect} = await import(`${url}/api/v1/troupe.js`);
const say = (room, text, options) => room.call("Say", {name: "ada", text}, options);
const texts = async (room) => (await room.read("lines", {limit: 1000})).entries.map((entry) => entry.value.text);
const join = async (options) => {
  const room = connect({token, ...options}).at("room", key);
  await room.call("Join", {name: "ada"});
  return room;
};
"""


def program(name):
    return Path(os.environ["PROGRAMS"]).resolve() / name


class Worker(Node):
    """A worker of `rooms`. Its kill also ends the process that would restart it, as when its machine dies."""

    def __init__(self, folder, name, prefix):
        self.log = folder / f"{name}.log"
        flags = ["--folder", folder, "--name", name, "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0"]
        command = [*prefix, program("rooms"), "cluster", "worker", "--store", "embedded", *flags]
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)

    def kill(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Stage(contextlib.ExitStack):
    """A folder with a certificate and keys for tokens. All that it starts ends with its `with` block."""

    def __init__(self):
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.settings = {"listen": "127.0.0.1:0", "issuer": "test", "audience": "test", "site": EXAMPLE / "www"}
        self.settings |= {name: self.folder / name for name in ("certificate", "key", "keys")}
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1"
        run(*request.split(), "-out", self.settings["certificate"], "-keyout", self.settings["key"])
        self.ada, self.bob = self.token("ada"), self.token("bob")
        self.workers = []

    def prefix(self, **settings):
        return ["env", *(f"TROUPE_PUBLIC_{key.upper()}={value}" for key, value in (self.settings | settings).items())]

    def token(self, subject, *flags, **settings):
        return run(*self.prefix(**settings), program("rooms"), "token", "--subject", subject, *flags).strip()

    def node(self, name, **settings):
        data = Path(tempfile.mkdtemp(dir=self.folder)) / "data"
        node = self.enter_context(Node(program(name), data, prefix=self.prefix(**settings)))
        node.url = node.wait_for_line(PUBLIC)
        return node

    def add_worker(self):
        """All workers share one port. So a browser that connects while only one of them runs is known to be there."""
        folder, name = self.folder / "cluster", f"worker-{len(self.workers) + 1}"
        if not self.workers:
            run(program("rooms"), "cluster", "init", "--folder", folder, "--workers", "3")
        listen = self.workers[0].url.removeprefix("https://") if self.workers else "127.0.0.1:0"
        worker = Worker(folder, name, self.prefix(listen=listen, shares_port="true"))
        self.callback(worker.kill)
        self.workers.append(worker)
        worker.url = worker.wait_for_line(PUBLIC)
        return worker

    def browser(self):
        return self.enter_context(ChatBrowser("127.0.0.1", "--ignore-certificate-errors"))


class ChatBrowser(Browser):
    def join(self, url, token, room="lobby"):
        self.open(f"{url}/#room={room}&token={token}")
        self.wait("document.querySelector('#state.open')")

    def submit(self, field, value):
        self.run(f"{{ const at = document.getElementById('{field}'); at.value = {json.dumps(value)};"
                 "at.form.requestSubmit(); }")

    def lines(self, count):
        """Waits for so many lines, and returns the number, the name and the text of each line on the page."""
        self.wait(f"{LINES}.length >= {count}")
        return self.run(f"{LINES}.map((li) => [...li.firstChild.textContent.split(' · '), li.lastChild.textContent])")

    def resize(self, width, height):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=2, mobile=False)

    def screenshot(self):
        return self.call("Page.captureScreenshot")["data"]


def setUpModule():
    global stage, browser, rooms
    stage = unittest.enterModuleContext(Stage())
    browser, rooms = stage.browser(), stage.node("rooms")


class PageTest(unittest.TestCase):
    def test_no_line_is_missing_or_doubled_when_workers_are_killed(self):
        cluster = self.enterContext(Stage())
        worker = cluster.add_worker()
        users = {"ada": browser, "bob": cluster.browser()}
        for name, user in users.items():
            user.join(worker.url, cluster.token(name))
            # The page types by itself, so that the kills come in the middle of the traffic.
            user.run("""window.typed = 0; window.typist = setInterval(() => {
              if (typed < window.goal && outbox.childElementCount < 5) { text.value = typed++; say.requestSubmit(); }
            }, 5)""")
        for kills in (1, 2):
            successor = cluster.add_worker()
            for user in users.values():
                user.run(f"window.goal = {100 * kills}")
            browser.lines(200 * (kills - 1) + 10)
            worker.kill()
            worker = successor
            for user in users.values():
                user.wait(f"document.querySelectorAll('.note').length >= {kills} && state.className === 'open'")
                user.wait("typed === goal && !outbox.childElementCount")
        lines = browser.lines(400)
        self.assertEqual(lines, users["bob"].lines(400))
        self.assertEqual(list(range(1, 401)), [int(number) for number, _, _ in lines])
        for name in users:
            self.assertEqual(list(range(200)), [int(text) for _, author, text in lines if author == name])

    def test_texts_stay_text_on_a_narrow_screen_and_after_a_reload(self):
        name, odd = "<img src=x>/zoë" + 60 * "w", HOSTILE + "\u2028" + 200 * "w"
        browser.resize(360, 640)
        browser.join(rooms.url, stage.token(name), "%3Cimg%3E%2F" + 50 * "w")
        browser.submit("text", odd)
        self.assertEqual([["1", name, odd]], browser.lines(1))
        self.assertNotIn("token", browser.run("location.href"))
        browser.open(browser.run("location.href"))
        self.assertEqual([["1", name, odd]], browser.lines(1))
        browser.submit("text", 3001 * "x")
        browser.wait("outbox.textContent.includes('Not sent')")
        self.assertEqual(0, browser.run("document.querySelectorAll('body script, img').length"))
        self.assertLessEqual(browser.run("Math.max(document.documentElement.scrollWidth, scroller.scrollWidth)"), 360)

    def test_an_unsent_line_outlasts_a_reload_and_older_lines_load(self):
        for number in range(230):
            message = "Say" if number else "Join"
            body = {"name": "bob", "text": str(number) * 900} if number else {"name": "bob"}
            rooms.http(f"/api/v1/durable/room/long/{message}", json.dumps(body).encode())
        browser.join(rooms.url, stage.ada, "long")
        browser.lines(100)
        # The first line arrives, but its answer does not. So the second one is not sent.
        browser.run("{ const {send} = WebSocket.prototype; WebSocket.prototype.send = function (text) {"
                    "this.onmessage = () => {}; send.call(this, text); }; }")
        for text in ("sent", "unsent"):
            browser.submit("text", text)
        browser.run("text.value = 'draft'; text.dispatchEvent(new Event('input'))")
        eventually(lambda: expect(json.loads(rooms.http("/api/v1/durable/room/long/Recent", b"{}"))["last"], 230))
        browser.run("window.isOld = true; location.reload()")
        browser.wait(f"!window.isOld && {LINES}.at(-1)?.textContent.endsWith('unsent') && !outbox.childElementCount")
        for count in (200, 231):
            browser.run("older.click()")
            lines = browser.lines(count)
            browser.wait("!older.disabled")
        self.assertEqual(list(range(1, 232)), [int(number) for number, _, _ in lines])
        self.assertEqual(["sent", "unsent"], [text for _, _, text in lines[-2:]])
        self.assertEqual(["draft", True], browser.run("[text.value, older.hidden]"))

    def test_the_form_logs_in_with_the_settings_of_the_example(self):
        copy = shutil.copytree(EXAMPLE, stage.folder / "example")
        prefix, config = ["env", "-C", copy, "TROUPE_PUBLIC_LISTEN=127.0.0.1:0"], ["--config", "troupe.toml"]
        token = run(*prefix, program("rooms"), "token", *config, "--subject", "ada")
        node = self.enterContext(Node(program("rooms"), copy / "data", *config, prefix=prefix))
        browser.open(node.wait_for_line(PUBLIC))
        browser.wait("!login.hidden")
        for wrong in ("nonsense", stage.ada):
            browser.submit("token", wrong)
            browser.wait("!login.hidden && problem.textContent")
        browser.submit("token", token)
        browser.submit("text", "hello")
        self.assertEqual([["1", "ada", "hello"]], browser.lines(1))
        browser.run("leave.click()")
        browser.wait("!login.hidden && !sessionStorage.length")


class ModuleTest(unittest.TestCase):
    def setUp(self):
        browser.open(f"{rooms.url}/chat.css")  # any document of the site that runs no script of its own
        browser.wait("location.pathname === '/chat.css'")

    def play(self, script, **values):
        """Returns the result of the script, which has the values as constants."""
        values = {"url": rooms.url, "token": stage.ada, "key": self.id()} | values
        return browser.run(f"(async ({{{', '.join(values)}}}) => {{ {PRELUDE} {script} }})({json.dumps(values)})")

    def test_a_call_whose_answer_is_lost_happens_once(self):
        self.assertEqual([{"number": 1}, {"number": 2}, [0, True], [503, True], ["a", "b", "c", "d"]], self.play("""
            const room = await join(), results = [];
            loseAnswer();
            results.push(await say(room, "a"));
            replaceAnswer('503 {"error": "late", "may_have_happened": true}');
            results.push(await say(room, "b"));
            loseAnswer();
            results.push(await failure(say(room, "c", {repeat: false})));
            replaceAnswer('503 {"error": "late"}');
            return [...results, await failure(say(room, "d", {repeat: false})), await texts(room)];"""))

    def test_a_silent_connection_is_replaced(self):
        self.assertEqual({"number": 1}, self.play("""
            const room = await join({pingMs: 400}), silent = sockets.at(-1);
            await until(() => sent.some((text) => text.endsWith("PING")));
            tamper = (text, socket) => socket !== silent && text;
            return say(room, "a");"""))

    def test_an_entry_may_span_several_messages(self):
        self.assertEqual(["\1" * 3000, "b"], self.play(r"""
            const room = await join();
            await say(room, "\u0001".repeat(3000));
            await say(room, "b");
            return texts(room);"""))

    def test_errors_have_their_status(self):
        self.assertEqual([[status, False] for status in (409, 404, 400, 422, 400, 404)], self.play(r"""
            const room = await join(), idempotencyKey = 'a, "b" \\';
            await say(room, "a", {idempotencyKey});
            return Promise.all([
              say(room, "x".repeat(3001)), room.call("No such"), room.call("Say", {colour: 1}),
              say(room, "b", {idempotencyKey}), say(room, "b", {idempotencyKey: "a\nb"}),
              room.follow("nothing", {onEntry() {}}),
            ].map(failure));"""))

    def test_a_call_that_is_given_up_says_whether_it_was_sent(self):
        self.assertEqual([[0, False], [0, False], [0, True], [0, True], [0, True], [0, False], 0], self.play("""
            let logIn;
            const client = connect({token: () => new Promise((resolve) => logIn = resolve)});
            const room = client.at("room", key), stop = new AbortController();
            const results = [await failure(say(room, "unsent", {timeoutMs: 1}))];
            logIn(token);
            await until(() => client.state === "open");
            tamper = () => "";
            results.push(await failure(say(room, "unsent", {signal: AbortSignal.abort()})));
            results.push(await failure(say(room, "a", {timeoutMs: 500})));
            results.push(failure(say(room, "b", {signal: stop.signal})), failure(say(room, "c")));
            stop.abort();
            client.close();
            results.push(failure(say(room, "unsent")), sent.filter((text) => text.includes("unsent")).length);
            return Promise.all(results);"""))

    def test_the_queue_has_limits(self):
        self.assertEqual([1024, 41, 1024], self.play("""
            const room = connect({token: () => new Promise(() => {})}).at("room", key), taken = [];
            for (const [length, text] of [[1100, ""], [50, "x".repeat(200_000)], [1100, ""]]) {
              const ends = await Promise.all(Array.from({length}, () => failure(say(room, text, {timeoutMs: 300}))));
              taken.push(ends.filter(([status]) => status !== 429).length);
            }
            return taken;"""))

    def test_calls_beyond_the_limits_of_the_server_wait(self):
        node = stage.node("rooms", origins=rooms.url, open_calls=2, calls_s=3)
        self.assertEqual([list(range(1, 13)), True], self.play("""
            const room = await join(), said = await Promise.all(Array.from({length: 12}, () => say(room, "a")));
            return [said.map(({number}) => number).sort((a, b) => a - b), sent.length > 13];""", url=node.url))

    def test_an_oversized_message_fails_alone(self):
        self.assertEqual([[413, False], 1, [413, False], "no error", ["small"]], self.play("""
            const huge = "ü".repeat(150_000), known = [await failure(say(await join(), huge)), sockets.length];
            const room = await join({bodyBytes: Infinity});
            const ends = await Promise.all([say(room, huge), say(room, "small")].map(failure));
            return [...known, ...ends, await texts(room)];"""))

    def test_a_reader_goes_on_with_a_new_token(self):
        self.assertEqual([[1, "a"], [2, "b"]], self.play("""
            let asked = 0;
            const room = await join({token: async () => {
              if (++asked === 2) throw new Error("the provider is away");
              return asked === 1 ? brief : token;
            }});
            const seen = [];
            room.follow("lines", {onEntry: ({text}, {number}) => seen.push([number, text])});
            await say(room, "a");
            await until(() => asked > 1);
            await say(room, "b");
            await until(() => seen.length > 1);
            return seen;""", brief=stage.token("ada", "--seconds", "2")))

    def test_a_bad_token_closes_the_client(self):
        self.assertEqual([[[401, False]] * 5, [False, True, True]], self.play("""
            const asked = [], renew = ({refused}) => (asked.push(refused), foreign);
            const tokens = [foreign, renew, "nonsense", () => null, undefined];
            return [await Promise.all(tokens.map((token) => failure(join({token})))), asked];
            """, foreign=stage.token("ada", audience="another")))

    def test_no_call_is_repeated_for_another_subject(self):
        self.assertEqual([[401, True], 1], self.play("""
            const tokens = [token, bob], room = await join({token: () => tokens.shift()});
            loseAnswer();
            return [await failure(say(room, "a")), sockets.length];""", bob=stage.bob))

    def test_readers_repeat_reset_and_stop(self):
        self.assertEqual([["reset 1", "a"], [410, False], "mine", 3], self.play("""
            const room = await join(), seen = [], stop = new AbortController();
            await say(room, "a");
            replaceAnswer('503 {"error": "away"}');
            await room.follow("lines", {after: 99, signal: stop.signal, onReset: (first) => seen.push(`reset ${first}`),
                                        onEntry: ({text}) => (seen.push(text), stop.abort())});
            return [seen, await failure(room.follow("lines", {after: 99, onEntry() {}})),
                    await room.follow("lines", {onEntry() { throw "mine"; }}).catch((thrown) => thrown),
                    sent.filter((text) => text.endsWith("STOP")).length];"""))

    def test_flows_from_another_origin(self):
        shop = stage.node("shop", origins=rooms.url)
        shop.http("/api/v1/durable/stock/tea/Restock", b'{"count": 5}')
        self.assertEqual([[409, True], [403, False], [409, True]], self.play("""
            const client = connect({token}), tea = {item: "tea", count: 1, approve_within_ms: 600_000};
            await new Promise((onFlow) => window.bought = client.at("order", "ada/1").call("Buy", tea, {onFlow}));
            sockets[0].close();
            const stop = new AbortController(), leaves = {signal: stop.signal, onFlow: () => stop.abort()};
            const {flow} = await client.at("order", "ada/2").call("Buy", tea, leaves).catch((error) => error);
            const resumed = connect({token}).at("order", "ada/2");
            await resumed.cancel(flow);
            return Promise.all([resumed.result(flow), client.at("order", "bob").call("Show"),
                                client.at("order", "ada").call("Buy", {...tea, count: 9})].map(failure));
            """, url=shop.url))
        shop.http("/api/v1/durable/order/ada%2F1/Approve", b"{}")
        self.assertEqual(["id"], list(browser.run("bought")))
        eventually(lambda: expect(json.loads(shop.http("/api/v1/durable/stock/tea/Count", b"{}")), {"free": 4}))

    def test_a_caller_without_a_token_joins_its_flow_by_the_key(self):
        # No example is open to such callers, so this server is a script.
        requests = [f'{each} order/a/Buy?bytes=tagged "k"\n{{}}' for each in ("1 BEGIN", "2 POST")]
        self.assertEqual([{"id": "x"}, requests], self.play(r"""
            const answers = ['1 202 {"flow": "f"}\n', '2 200 {"id": "x"}\n'];
            window.WebSocket = class {
              static OPEN = 1;
              constructor() { setTimeout(() => (this.readyState = 1, this.onopen())); }
              send(text) { sent.push(text); setTimeout(() => this.onmessage({data: answers.shift()})); }
            };
            return [await connect().at("order", "a").call("Buy", {}, {idempotencyKey: "k", onFlow() {}}), sent];"""))

    def test_a_kind_in_memory_gets_no_key_and_no_blind_repeat(self):
        # No example opens such a kind, so this server is a script.
        self.assertEqual([[503, True], "2 POST bucket/a/Take?bytes=tagged\n{}", [400, False], 4], self.play(r"""
            const refusal = '400 {"error": "no", "may_have_happened": false, "in_memory": true}\n';
            const answers = [`1 ${refusal}`, '2 503 {"error": "late", "may_have_happened": true}\n', `3 ${refusal}`];
            answers.push("4 200 {}\n");
            window.WebSocket = class {
              static OPEN = 1;
              constructor() { setTimeout(() => (this.readyState = 1, this.onopen())); }
              send(text) { sent.push(text); setTimeout(() => this.onmessage({data: answers.shift()})); }
            };
            const bucket = connect().at("bucket", "a");
            const first = [await failure(bucket.call("Take")), sent[1],
                           await failure(bucket.call("Take", {}, {idempotencyKey: "k"}))];
            await bucket.call("Take"); // The client remembers the kind, and sends no key.
            return [...first, sent.lastIndexOf("4 POST bucket/a/Take?bytes=tagged\n{}") + 1];"""))

    def test_an_origin_that_is_not_listed_cannot_connect(self):
        self.assertEqual("connecting", self.play("return new Promise((onState) => connect({url: to, token, onState}));",
                                                 to=stage.node("rooms").url))


def make_picture(file):
    before = ["We are both on worker-1.", "Then I will kill it now."]
    after = ["I sent this right after the kill.", "Got it, from worker-2.", "No line is missing, and none came twice."]
    with Stage() as cluster:
        doomed, users = cluster.add_worker(), [cluster.browser(), cluster.browser()]
        for user, token in zip(users, (cluster.ada, cluster.bob), strict=True):
            user.resize(430, 460)
            user.join(doomed.url, token)
        cluster.add_worker()
        said = []
        for number, line in enumerate(before + after):
            if number == len(before):
                doomed.kill()
            users[number % 2].submit("text", line)
            said.append(line)
            for user in users:
                expect([text for _, _, text in user.lines(len(said))], said)
                user.wait("!outbox.childElementCount")
        frame = "width: 430px; border-radius: 10px; box-shadow: 0 2px 10px #0004"
        images = "".join(f'<img style="{frame}" src="data:image/png;base64,{user.screenshot()}">' for user in users)
        page = f'<!doctype html><body style="display: flex; gap: 20px; margin: 20px; background: #dbe0ea">{images}'
        easel = cluster.browser()
        easel.resize(920, 500)
        easel.run(f"document.write({json.dumps(page)}), document.close()")
        easel.run("Promise.all([...document.images].map((image) => image.decode()))")
        file.write_bytes(base64.b64decode(easel.screenshot()))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--picture"]:
        make_picture(Path(sys.argv[2]))
    else:
        main()
