# SPDX-License-Identifier: BSD-3-Clause
"""Tests the values, readers and types of troupe.js, with `public_mirror` from the folder that PROGRAMS names."""

import json
import shutil
import ssl
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

from durable_test import main
from rooms_test import EXAMPLE, PRELUDE, Stage, program, run

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools/check"))
from lint import node_tools  # noqa: E402

# Each maker gives a value as the module returns it. `same` also tells -0 from 0, and a BigInt from a number.
MAKERS = r"""
const draw = () => (seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) >>> 8;
const pick = (...all) => all[draw() % all.length];
const many = (make, most = 4) => Array.from({length: draw() % most}, make);
const raw = (count) => Uint8Array.from({length: count}, draw);
const fit = (number) => (Number.isSafeInteger(Number(number)) ? Number(number) : number);
const whole = (bits, signed) => {
  const edge = pick(0n, -1n, 2n ** 53n - 1n, 2n ** 53n, -(2n ** 53n) - 1n, 2n ** BigInt(bits - 1));
  return fit(BigInt[signed ? "asIntN" : "asUintN"](bits, pick(edge, new BigInt64Array(raw(8).buffer)[0])));
};
const double = () => {
  const value = pick(new Float64Array(raw(8).buffer)[0], -0, 0.1, 1e21, 2 ** 63, Number.MIN_VALUE, Number.MAX_VALUE);
  return Number.isFinite(value) ? value : 1;
};
const float = () => pick(0.1, -0, 3.4028235e38, 1e-45, (draw() % 100000) / 100);
const part = () => pick("\0", '"', "\\", "\n", "\u2028", "😀", '{"$bytes":""}', "9".repeat(20));
const text = () => many(part, 6).join("");
const point = () => ({x: whole(8, true), y: double()});
const note = () => ({text: text(), number: whole(64, true)});
const speed = () => pick("Slow", "Normal", "Express");
const everything = (depth) => ({
  yes: pick(true, false), tiny: whole(8, true), huge: whole(64), real: float(), maybe: pick(null, whole(32, true)),
  colour: pick("Red", "Green"), text: text(), line: pick(null, {ends: [point(), point()], colour: "Green"}),
  note: pick(null, note()), ...pick({payload_type: "NONE", payload: null}, {payload_type: "Note", payload: note()}),
  numbers: many(() => whole(16, true)), points: many(point), texts: many(text),
  children: depth ? many(() => everything(depth - 1), 3) : [],
});
const values = () => ({
  single: float(), precise: double(), wide: whole(64, true), unsigned_wide: whole(64), narrow: whole(32, true),
  precises: many(double), data: raw(pick(0, 1, 2, 3, 20_000)), signed_data: new Int8Array(raw(draw() % 9).buffer),
  speed: speed(), speeds: many(speed), rights: pick("Read", "Own", 3, 2n ** 63n + 1n),
});
const same = (a, b) => Object.is(a, b) || (typeof a === "object" && a?.constructor === b?.constructor &&
  Object.keys(a).length === Object.keys(b).length && Object.keys(a).every((name) => same(a[name], b[name])));
"""

TYPED = """import {connect, type Tables} from "./troupe.js";
const client = connect(), mirror = client.at("mirror", "a");
const values: Tables["probe.Values"] = await mirror.call("Values", {data: new Uint8Array(1), wide: 1n, speed: "Slow"});
new Blob([values.data]);
await mirror.call("Values", values);
await mirror.call("Peek");
const all = await mirror.call("Everything", {payload_type: "Note", payload: {text: "a"}});
if (all.payload_type === "Note") console.log(all.payload.number);
await mirror.follow("seen", {onEntry: (entry) => entry.data.byteLength});
"""
MISTAKES = [
    'client.at("miror", "a");',
    'mirror.call("Valeus");',
    'mirror.call("Note", {});',
    'mirror.call("Values", {wdie: 1});',
    'mirror.call("Values", {speed: "Fast"});',
    'mirror.call("Peek", {x: 1});',
    'mirror.call("Strict");',
    'mirror.call("Everything", {payload_type: "Job", payload: {number: 1}});',
    'mirror.read("events");',
    "values.wdie;",
    "all.note.text;",
]


def setUpModule():
    global stage, browser, mirror
    stage = unittest.enterModuleContext(Stage())
    browser, mirror = stage.browser(), stage.node("public_mirror", anonymous="true", calls_s=1000)


class ModuleTest(unittest.TestCase):
    def play(self, script, **values):
        browser.open(f"{mirror.url}/chat.css")
        browser.wait("location.pathname === '/chat.css'")
        values = {"url": mirror.url, "token": stage.ada, "key": self.id()} | values
        start = PRELUDE + 'const client = connect({token}), own = client.at("mirror", key);'
        return browser.run(f"(async ({{{', '.join(values)}}}) => {{ {start} {script} }})({json.dumps(values)})")

    def test_random_values_of_each_type_come_back_equal(self):
        self.assertEqual([], self.play(MAKERS + """
            const wrong = [], logged = [];
            own.follow("seen", {onEntry: (entry, {number}) => (logged[number] = entry)});
            for (let round = 1; round <= 150; round++) {
              const bodies = {Everything: everything(2), Stamped: {stamp: {digest: raw(3)}}, Values: values()};
              for (const [message, body] of Object.entries(bodies))
                if (!same(body, await own.call(message, body))) wrong.push(`${message} ${round}`);
              while (!logged[round]) await own.call("Peek");
              const {entries} = await own.read("seen", {after: round - 1});
              if (!same([bodies.Values, bodies.Values], [logged[round], entries[0].value])) wrong.push(`log ${round}`);
            }
            return wrong;""", seed=98))

    def test_what_cannot_be_sent_exactly_is_an_error(self):
        self.assertEqual([[[400, False]] * 10, ["NaN", "-Infinity"]], self.play("""
            const bodies = [{precise: NaN}, {precises: [Infinity]}, {wide: 2 ** 60}, {narrow: 0.5}, {data: new Map()},
                            {precises: [undefined]}, {precise: 2n ** 53n + 1n}, {signed_data: Uint8Array.of(200)},
                            {data: Int8Array.of(-1)}, {narrow: new Date(NaN)}];
            return [await Promise.all(bodies.map((body) => failure(own.call("Values", body)))),
                    (await own.call("Peek")).precises.map(String)];"""))

    def test_a_refusal_with_a_code_is_final(self):
        self.assertEqual([[[401, "out_of_stock"], [429, "out_of_stock"]], 1], self.play("""
            const refused = (name) => own.call("Strict", {name}).catch(({status, code}) => [status, code]);
            return [await Promise.all(["401", "429"].map(refused)), sockets.length];"""))

    def test_a_denied_reader_fails_alone(self):
        self.assertEqual([[401, False], "no error", 2], self.play("""
            const guest = connect();
            return [await failure(guest.at("mirror", "members").follow("seen", {onEntry() {}})),
                    await failure(guest.at("mirror", key).call("Peek")), sockets.length];"""))

    def test_surplus_readers_wait_alone(self):
        node = stage.node("public_mirror", origins=mirror.url, streams=4)
        asked, refused_calls, heard = self.play("""
            const stops = Array.from({length: 900}, () => new AbortController()), heard = [];
            const at = (number) => client.at("mirror", `quiet ${number}`);
            let refusedCalls = 0;
            await at(899).call("Values");
            stops.forEach(({signal}, n) => at(n).follow("seen", {signal, onEntry: () => heard.push(n)}));
            await new Promise((resolve) => setTimeout(resolve, 1000));
            for (const caller of [client, connect({token})]) {
              const before = sent.filter((text) => text.includes("Peek")).length;
              await caller.at("mirror", key).call("Peek");
              refusedCalls += sent.filter((text) => text.includes("Peek")).length - before - 1;
            }
            const asked = sent.filter((text) => text.includes("FOLLOW")).length;
            stops.slice(0, 899).reverse().forEach((stop) => stop.abort());
            await until(() => heard.length);
            return [asked, refusedCalls, heard];""", url=node.url)
        self.assertEqual((True, 0, [899]), (asked < 40, refused_calls, heard))

    def test_readers_that_come_and_go_hold_up_no_call(self):
        node = stage.node("public_mirror", origins=mirror.url, anonymous="true")
        self.assertEqual(1, self.play("""
            const guest = connect(), peeks = () => sent.filter((text) => text.includes("Peek")).length;
            await guest.at("mirror", key).call("Stamped");
            for (let round = 0; round < 30; round++) {
              const stop = new AbortController();
              for (const name of ["members", "a", "b", "c", "d", "e", "f", "g"])
                guest.at("mirror", name).follow("seen", {signal: stop.signal, onEntry() {}});
              stop.abort();
            }
            await guest.at("mirror", key).call("Peek", {}, {timeoutMs: 5000});
            return peeks();""", url=node.url))

    def test_a_reader_notices_a_gap_before_its_first_entry(self):
        self.assertEqual(["reset 3", 3, 4, 5], self.play("""
            let logIn, asked = 0, hasStarted = false;
            const seen = [], late = () => (asked++ ? new Promise((resolve) => (logIn = resolve)) : token);
            await own.call("Peek");
            tamper = (text) => ((hasStarted ||= text.includes(" start ")), text);
            connect({token: late}).at("mirror", key).follow("seen", {
              onEntry: (_, {number}) => seen.push(number), onReset: (first) => seen.push(`reset ${first}`)});
            await until(() => hasStarted);
            sockets.at(-1).close();
            await until(() => logIn);
            for (let count = 0; count < 5; count++) await own.call("Values");
            logIn(token);
            await until(() => seen.includes(5));
            return seen;"""))

    def test_the_path_of_the_url_stays(self):
        urls = ["/a/b/", "https://shop.test/a/b", "wss://shop.test/a/b/api/v1/socket", "https://shop.test"]
        self.assertEqual(["/a/b/api/v1/socket"] * 3 + ["/api/v1/socket"], self.play("""
            const paths = [];
            window.WebSocket = class { constructor(to) { paths.push(new URL(to).pathname); } close() {} };
            for (const to of urls) connect({url: to}).close();
            return paths;""", urls=urls))


class TypesTest(unittest.TestCase):
    def errors_in(self, name, *flags):
        """Returns the numbers of the lines with errors."""
        command = [node_tools() / "node_modules/.bin/tsc", "--noEmit", "--target", "es2022", "--module", "preserve"]
        done = subprocess.run([*command, *flags, name], cwd=stage.folder, capture_output=True, text=True, check=False)
        return [line.split(",")[0] for line in done.stdout.splitlines() if "): error" in line], done.stdout

    def test_a_misspelt_kind_message_or_field_is_an_error(self):
        run(program("public_mirror"), "types", stage.folder / "troupe.d.ts")
        trusting = ssl._create_unverified_context()
        with urllib.request.urlopen(mirror.url + "/api/v1/troupe.d.ts", context=trusting) as got:
            self.assertEqual(got.read().decode(), (stage.folder / "troupe.d.ts").read_text())
        (stage.folder / "page.ts").write_text(TYPED + "\n".join(MISTAKES))
        found, output = self.errors_in("page.ts", "--strict")
        first = TYPED.count("\n") + 1
        self.assertEqual([f"page.ts({first + line}" for line in range(len(MISTAKES))], found, output)

    def test_the_chat_fits_the_types_of_its_program(self):
        run(program("rooms"), "types", stage.folder / "troupe.d.ts")
        chat = Path(shutil.copy(EXAMPLE / "www/chat.js", stage.folder))
        chat.write_text(chat.read_text().replace("/api/v1/troupe.js", "./troupe.js"))
        self.assertEqual(([], ""), self.errors_in("chat.js", "--allowJs", "--checkJs", "--strict", "false"))


if __name__ == "__main__":
    main()
