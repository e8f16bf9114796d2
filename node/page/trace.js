// SPDX-License-Identifier: BSD-3-Clause
// One trace: what happened to the message, its steps (waterfall.js), and the details of the selected step.
import {load} from "./api.js";
import {facts, make, redraw} from "./elements.js";
import {refresh_now} from "./live.js";
import * as path from "./path.js";
import {story} from "./story.js";
import {clock_text, colour_of, count_text, duration_text, several} from "./text.js";
import * as waterfall from "./waterfall.js";

export const topics = ["trace"];

const nodes_max = 24; // in the legend
const links_max = 50;
const clock_precision_us = 1000; // a process reads the date in whole milliseconds
const kinds = {
  internal: "works", producer: "sends a message", consumer: "handles a message", client: "asks another program",
  server: "answers another program",
};

const header = document.getElementById("trace-story"), details = document.getElementById("span-details");
let id = "", span_id = "";
let trace; // undefined until it is loaded
let missing = false;
let settled = false; // the last answer had no new steps

export function show([new_id, new_span = ""]) {
  span_id = new_span;
  if (new_id !== id) {
    id = new_id;
    trace = undefined;
    missing = false;
    document.getElementById("trace-view").classList.add("loading");
    redraw(header, "loading", () => make("p", {class: "soft"}, "Loading the trace ..."));
  } else if (trace)
    waterfall.select(span_id);
  return `Trace ${id.slice(0, 8)}`;
}

export async function refresh() {
  const wanted = id;
  if (missing || trace && settled && !await has_grown())
    return;
  let loaded;
  try {
    loaded = await load(`trace/${encodeURIComponent(wanted)}`);
  } catch (error) {
    if (error.status !== 404)
      throw error;
  }
  if (wanted !== id)
    return;
  settled = !loaded?.nodes || trace?.spans.length >= loaded.spans.length;
  if (trace && (!loaded || settled && outline(loaded) === outline(trace)))
    return; // the user's zoom stays
  missing = !loaded;
  if (missing || !loaded.spans.length)
    return redraw(header, "missing", () => [make("h1", {id: "trace-title"}, "This trace is gone"),
      make("p", {}, "A node keeps only the latest ones in memory. ", make("a", {href: "#/traces"}, "Show all traces"))]);
  trace = loaded;
  document.getElementById("trace-view").classList.remove("loading");
  draw();
}

const outline = answer => JSON.stringify([answer.spans.length, answer.missing]);

// Each load asks the whole network. So a trace that has settled is loaded again only if it has new steps in this process.
async function has_grown() {
  const {traces} = await load(`trace?limit=1&search=${encodeURIComponent(id)}`);
  const known = trace?.nodes?.reduce((sum, node) => sum + (node.local ? node.spans : 0), 0) ?? trace?.spans.length;
  return traces.length > 0 && traces[0].spans > known;
}

function ask_again() {
  settled = false;
  refresh_now();
}

const node_entry = name => trace.nodes?.find(entry => entry.node === name);

function clock_of(name) {
  const {local = true, clock_ahead_us, clock_error_us} = node_entry(name) ?? {};
  const offset = `${duration_text(Math.abs(clock_ahead_us ?? 0))} ${clock_ahead_us > 0 ? "ahead" : "behind"}`;
  return local ? "" : `${clock_ahead_us ? `${offset}, which is corrected` : "as this one"} (± ${duration_text(clock_error_us)})`;
}

// The view of actors has those of this process, under the names of their nodes.
function actor_link({node, actor}) {
  return node_entry(node)?.local === false || trace.nodes && node.startsWith("worker-") ? actor : make("a", {href: `#/actors/${actor}`}, actor);
}

function coverage() {
  if (!trace.nodes)
    return [];
  const {nodes, missing: absent} = trace;
  const corrected = nodes.filter(node => Math.abs(node.clock_ahead_us) > node.clock_error_us + clock_precision_us).length;
  return [
    absent.length > 0 && make("h2", {class: "bad"}, "Steps may be missing"),
    absent.length > 0 && make("ul", {id: "trace-missing"},
      absent.slice(0, nodes_max).map(({node, why}) => make("li", {}, make("strong", {}, node), `: ${why}`)),
      absent.length > nodes_max && make("li", {}, `and ${count_text(absent.length - nodes_max)} more`)),
    make("p", {class: "soft", id: "trace-coverage"}, `Collected from ${several(nodes.length, "node")}`,
      corrected ? `, with ${several(corrected, "clock")} corrected. ` : ". ", make("button", {type: "button", click: ask_again}, "Ask again")),
  ];
}

function draw() {
  const {spans} = trace, told = story(spans);
  header.className = told.state === "passed" && trace.missing?.length ? "" : told.state;
  redraw(header, [id, told, trace.nodes, trace.missing], () => [
    make("p", {class: "soft"}, make("a", {href: "#/traces"}, "Traces"), ` / ${clock_text(trace.begun_unix_ms)} / `, make("code", {}, id)),
    make("h1", {id: "trace-title"}, spans[0].name, " ", make("span", {class: "verdict"}, told.verdict)),
    make("p", {id: "trace-text"}, told.text),
    spans.length > 1 && make("p", {}, make("a", {href: `#/traces/${id}/${told.span}`, id: "trace-cause"},
      told.state === "passed" ? "Show the step that handled it" : "Show the step that failed")),
    ...coverage(),
  ]);
  const nodes = [...new Set(spans.map(span => span.node))];
  redraw(document.getElementById("trace-legend"), nodes, () => [
    ...nodes.slice(0, nodes_max).map(node => make("li", {}, make("span", {class: `swatch ${colour_of(node)}`}), node)),
    nodes.length > nodes_max && make("li", {}, `and ${count_text(nodes.length - nodes_max)} more`),
    make("li", {}, make("span", {class: "swatch waiting"}), "in the mailbox"),
  ]);
  path.draw(spans);
  waterfall.open(spans, draw_details);
  waterfall.select(span_id || told.span);
}

function step_link(other_id) {
  const span = trace.spans.find(each => each.id === other_id);
  return span ? make("a", {href: `#/traces/${id}/${other_id}`}, `${span.name} on ${span.node}`) : make("code", {}, other_id);
}

function draw_details(span) {
  if (span && span.id !== span_id) {
    span_id = span.id;
    history.replaceState(null, "", `#/traces/${id}/${span_id}`);
  }
  redraw(details, span ?? "", () => {
    if (!span)
      return make("p", {class: "soft"}, "Select a step to see its details.");
    const attributes = Object.entries(span.attributes);
    return [
      make("h2", {}, make("span", {class: `swatch ${colour_of(span.node)}`}), span.name),
      span.failed && make("p", {class: "bad"}, `Failed: ${span.why || "no reason given"}`),
      facts([
        ["Actor", actor_link(span)],
        ["What it does", kinds[span.kind] ?? span.kind],
        ["Begun after", duration_text(span.begun_us)],
        ["Clock of its node", clock_of(span.node)],
        ["Waited in the mailbox", duration_text(span.queue_us)],
        ["Took", duration_text(span.us)],
        ["Caused by", span.parent && step_link(span.parent)],
      ]),
      span.links.length > 0 && make("h3", {}, `Depends on ${several(span.links.length, "other step")}`),
      span.links.length > 0 && make("ul", {class: "marks"}, span.links.slice(0, links_max).map(each => make("li", {}, step_link(each)))),
      attributes.length > 0 && make("h3", {}, "Attributes"),
      facts(attributes.map(([name, value]) => [name, make("code", {}, typeof value === "string" ? value : JSON.stringify(value))])),
    ];
  });
}
