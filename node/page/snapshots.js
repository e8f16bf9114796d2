// SPDX-License-Identifier: BSD-3-Clause
// The list of snapshots, and one of them: the latest, or the one in the address. cut.js draws its diagram.
import {load} from "./api.js";
import * as cut from "./cut.js";
import {arrow_keys, make, redraw} from "./elements.js";
import {refresh_now} from "./live.js";
import {clock_text, colour_of, count_text, duration_text, several, size_text} from "./text.js";
const d3 = window.d3;

export const topics = ["snapshot"];

const unfolded_max = 40; // characters of a field

const list = document.getElementById("snapshots-list"), take = document.getElementById("snapshot-take");
const refused = document.getElementById("snapshot-refused");
const coverage = make("section", {id: "snapshot-coverage", "aria-label": "What the snapshot covers"});
document.getElementById("snapshot-story").after(coverage);
let selected = ""; // as in the address
let snapshots = [];
let snapshot; // the one that is shown

export function show([id = ""]) {
  selected = id;
  return id ? `Snapshot ${id}` : "Snapshots";
}

export async function refresh() {
  ({snapshots} = await load("snapshot"));
  const wanted = selected || snapshots[0]?.id;
  const done = snapshot?.id === wanted && snapshot?.state !== "running";
  if (!done)
    snapshot = wanted && await load(`snapshot/${encodeURIComponent(wanted)}`).catch(error => {
      if (error.status !== 404)
        throw error;
      return {id: wanted, state: "gone"};
    });
  draw();
}

// The result in a word or two, and its colour.
function verdict({state, consistent}) {
  return state === "running" ? ["Running", ""] : state === "aborted" ? ["Aborted", "failed"]
    : consistent ? ["Consistent", "passed"] : ["Not consistent", "failed"];
}

function draw_list() {
  redraw(list, [snapshots, snapshot?.id], () => snapshots.length ? snapshots.map(each => {
    const [word, state] = verdict(each);
    return make("div", {class: "row", role: "listitem"}, make("a", {
      href: `#/snapshots/${each.id}`, "data-snapshot": each.id, "aria-current": each.id === snapshot?.id && "true"},
    make("span", {class: "time"}, clock_text(each.begun_unix_ms)), make("strong", {}, each.id),
    make("span", {class: `result ${{passed: "ok", failed: "bad"}[state] ?? ""}`}, word),
    make("span", {class: "flight"}, `${count_text(each.in_flight)} in flight`),
    make("span", {class: "took"}, duration_text(1000 * each.ms))));
  }) : make("p", {class: "soft"}, "No snapshot yet. Take the first one."));
}

function told() {
  const {participants, in_flight, why, left_out = []} = snapshot;
  if (snapshot.state !== "complete")
    return why || "The nodes are still saving their states.";
  const saved = participants.map(each => each.recorded_us);
  const within = participants.length > 1 ? ` within ${duration_text(Math.max(...saved) - Math.min(...saved))}` : "";
  const flight = in_flight ? `${several(in_flight, "message")} ${in_flight === 1 ? "was" : "were"} on the way`
    : "No message was on its way";
  const checked = snapshot.consistent ? (snapshot.checked?.length === 0 ? "There was nothing to check."
    : "No state shows a message that was not sent yet.")
    : `${why || "The states contradict each other"}.`;
  const missing = left_out.filter(each => each.node).length;
  const gaps = missing ? ` ${several(missing, "node")} ${missing === 1 ? "is" : "are"} left out, or only shown in part.` : "";
  return `${several(participants.length, "node")} saved their state${within}. ${flight} between them. ${checked}${gaps}`;
}

const node_name = node => [make("span", {class: `swatch ${colour_of(node)}`}), node];
const head = names => make("thead", {}, make("tr", {}, names.map(name => make("th", {}, name))));

function draw_coverage() {
  const {checked = [], left_out = []} = snapshot;
  coverage.hidden = !checked.length && !left_out.length;
  const part = (id, title, lines) => lines.length > 0
    && make("div", {id}, make("h2", {}, title), make("ul", {}, lines.map(line => make("li", {}, line))));
  redraw(coverage, [checked, left_out], () => [
    part("snapshot-checked", "Checked", checked),
    part("snapshot-left-out", "Left out", left_out.map(({node, why}) => node ? [make("strong", {}, node), `: ${why}`] : why)),
  ]);
}

// A frame of a lane opens to show its first bytes.
function message_text({text, lane, type, bytes, payload}) {
  if (!lane)
    return text;
  const rest = payload.length < 2 * bytes ? ".." : "";
  return make("details", {}, make("summary", {}, text),
    make("p", {}, `Frame 0x${type.toString(16).padStart(4, "0")} on ${lane}`), make("code", {}, payload + rest));
}

function draw_messages() {
  const {messages, in_flight} = snapshot, shown = messages.slice(0, cut.messages_max);
  const counts = d3.rollups(messages, all => all.length, each => each.lane ?? each.service).sort((a, b) => b[1] - a[1]);
  const caption = [in_flight > shown.length && `The first ${shown.length} of ${count_text(in_flight)}.`,
    counts.map(([name, count]) => `${count_text(count)} of ${name}`).join(", ")].filter(Boolean).join(" ");
  redraw(document.querySelector("#snapshot-messages table"), [shown, caption], () => shown.length ? [
    make("caption", {}, caption), head(["Message", "From", "To", "Sent", "Arrived", "Service", "Size"]),
    make("tbody", {}, shown.map((each, i) => make("tr", {
      tabindex: 0, mouseenter: () => cut.mark(i), mouseleave: () => cut.mark(), focus: () => cut.mark(i), blur: () => cut.mark()},
    make("td", {class: "text"}, message_text(each)), make("td", {class: "number"}, node_name(each.from)),
    make("td", {class: "number"}, node_name(each.to)),
    make("td", {class: "number"}, each.lane ? "before the cut" : duration_text(each.sent_us)),
    make("td", {class: "number"}, duration_text(each.received_us)), make("td", {}, each.service),
    make("td", {class: "number"}, each.lane ? size_text(each.bytes) : "")))),
  ] : make("tbody", {}, make("tr", {}, make("td", {class: "soft"}, in_flight ? "They were only counted." : "None."))));
}

const is_record = value => value !== null && typeof value === "object" && !Array.isArray(value);

// {"balance": 998, "to": ["a", "b"]} becomes "balance: 998, to: (a, b)".
function plain(value) {
  const inner = each => each !== null && typeof each === "object" ? `(${plain(each)})` : String(each);
  if (Array.isArray(value))
    return value.map(inner).join(", ");
  return is_record(value) ? Object.entries(value).map(([name, each]) => `${name}: ${inner(each)}`).join(", ") : String(value);
}

// Long values are folded. `omitted` is the number of entries that the node has cut off, or true for a text.
function field_text(value, omitted) {
  const text = plain(value), is_list = Array.isArray(value);
  if (text.length <= unfolded_max && !omitted)
    return text || make("span", {class: "soft"}, "none");
  const title = !is_list ? `${text.slice(0, unfolded_max / 2)}..${omitted ? " (cut)" : ""}`
    : omitted ? `the first ${count_text(value.length)} of ${count_text(value.length + omitted)}` : several(value.length, "item");
  return make("details", {}, make("summary", {}, title), make("div", {class: "whole"}, is_list ? value.map(plain).join("\n") : text));
}

// A row for each node and a column for each field, so that the nodes can be compared.
function state_table(title, rows) {
  const all = [...new Set(rows.flatMap(([, fields]) => Object.keys(fields)))];
  const names = all.filter(name => !(name.endsWith("_cut") && all.includes(name.slice(0, -4))));
  const cell = (fields, name) => !Object.hasOwn(fields, name) ? make("td")
    : name === "unavailable" ? make("td", {class: "bad"}, plain(fields[name]))
      : make("td", {}, field_text(fields[name], fields[`${name}_cut`]));
  return names.length > 0 && make("table", {"data-service": title}, title && make("caption", {}, title),
    head(["Node", ...names.map(name => name.replaceAll("_", " "))]),
    make("tbody", {}, rows.map(([node, fields]) => make("tr", {},
      make("td", {class: "number"}, node_name(node)), names.map(name => cell(fields, name))))));
}

function draw_states() {
  const participants = [...snapshot.participants].sort((a, b) => a.recorded_us - b.recorded_us);
  const services = [...new Set(participants.flatMap(each => Object.keys(each.state ?? {})))].sort();
  const times = ({node, recorded_us, clock_ahead_us: ahead}) => [node, {"Saved after": duration_text(recorded_us),
    "Clock correction": ahead ? `its clock is ${duration_text(Math.abs(ahead))} ${ahead > 0 ? "ahead" : "behind"}` : ""}];
  const fields_of = (state = {}) => is_record(state) ? state : {state};
  redraw(document.querySelector("#snapshot-states .scroll"), participants, () => [
    state_table("", participants.map(times)),
    ...services.map(name => state_table(name, participants.map(each => [each.node, fields_of(each.state?.[name])]))),
  ]);
}

function draw() {
  draw_list();
  const place = document.getElementById("snapshot"), header = document.getElementById("snapshot-story");
  place.hidden = !snapshot;
  if (!snapshot)
    return;
  const gone = snapshot.state === "gone", [word, state] = gone ? ["", ""] : verdict(snapshot);
  header.className = state;
  redraw(header, snapshot, () => gone
    ? [make("h1", {id: "snapshot-title"}, "This snapshot is gone"), make("p", {}, "A node keeps only the latest ones in memory.")]
    : [make("h1", {id: "snapshot-title"}, snapshot.id, " ", make("span", {class: "verdict"}, word)), make("p", {}, told())]);
  for (const section of place.querySelectorAll("section"))
    section.hidden = gone;
  if (gone)
    return;
  draw_coverage();
  cut.draw(snapshot);
  draw_messages();
  draw_states();
}

take.addEventListener("click", async () => {
  take.disabled = true;
  refused.hidden = true;
  try {
    snapshot = await load("snapshot", "POST");
    location.hash = `/snapshots/${snapshot.id}`;
    refresh_now();
  } catch (error) {
    refused.textContent = `No snapshot was taken: ${error.message}`;
    refused.hidden = false;
  }
  take.disabled = false;
});
arrow_keys(list);
