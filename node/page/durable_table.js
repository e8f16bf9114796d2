// SPDX-License-Identifier: BSD-3-Clause
// A page of the actors of one kind, as a table with the fields of their states. The user filters it by an index.
import {at, background_loader, error_or_loading, key_element, load_exactly, note, page_links, page_query, redraw_unless_held,
  shortened, table} from "./durable_elements.js";
import {make, redraw} from "./elements.js";
import {several} from "./text.js";

/**
 * @typedef {import("./durable_elements.js").ActorName} ActorName
 * @typedef {{fields?: [string, string][], error?: string, next_ms: number}} Row
 */

const page_size = 25, cell_text_max = 100;
/** Each state takes a request, and a browser has six connections to a host. So few load at once, and none for long. */
const loading_max = 2, patience_ms = 3000;
/** A state rests before it loads again: for this time, and for so many times as long as its answer has taken. */
const rest_ms = 1500, rest_factor = 10;
const filter_names = ["by", "is", "from", "until", "backward"];

const form = /** @type {HTMLFormElement} */ (at("filter"));
/** @param {string} name */
const input = name => /** @type {HTMLInputElement} */ (form.elements.namedItem(name));

/** @type {{kind: import("./durable_kind.js").Kind, path: string, after: string, filter: Record<string, string>}} */
let chosen;
/** @type {{actors?: ActorName[], next?: string | null, left_out?: number, error?: string}} */
let listed = {};
/** @type {Map<string, Row>} by the paths of the listed actors */
let rows = new Map();
let loading = 0, filter_in_form = "";

function actors_table() {
  const {path, after, filter} = chosen;
  const names = [...new Set([...rows.values()].flatMap(({fields = []}) => fields.map(([name]) => name)))];
  return make("div", {class: "scroll"}, table(["Key", ...names], listed.actors.map(actor => {
    const {fields, error} = rows.get(actor.path), texts = new Map(fields);
    const link = make("a", {href: `#/durable/${actor.path}${page_query(after, filter)}`, "aria-current": actor.path === path && "true"},
      key_element(actor));
    return [make("div", {}, link, Boolean(error) && error_or_loading(error)), ...names.map(name => texts.get(name) ?? "")];
  })));
}

function draw() {
  const {kind, path, after, filter} = chosen, {actors, next, left_out, error} = listed;
  const scrolled = at("keys").querySelector(".scroll")?.scrollLeft;
  redraw_unless_held(at("keys"), [listed, chosen, [...rows.values()].map(row => row.fields ?? row.error)], () => [
    !actors ? error_or_loading(error) : actors.length ? actors_table() : note(after ? "No further keys." : filter.by ? "No actor matches."
      : `No actor of the kind ${kind.name} is stored yet. Look up any key to send it a message.`),
    left_out > 0 && make("p", {class: "doubt"}, `${several(left_out, "actor")} could not be indexed, and may be missing here.`),
    page_links(path, after, next, filter)]);
  at("keys").querySelector(".scroll")?.scrollTo({left: scrolled});
}

/** Loads the states that are due, and first those that have waited longest. */
function load_states() {
  if (document.hidden || at("keys").closest("[hidden]"))
    return;
  const due = [...rows].filter(([, row]) => row.next_ms <= performance.now()).sort(([, a], [, b]) => a.next_ms - b.next_ms);
  for (const [path, row] of due.slice(0, loading_max - loading))
    load_state(path, row);
}

/**
 * @param {string} path
 * @param {Row} row
 */
async function load_state(path, row) {
  const begun_ms = performance.now(), signal = AbortSignal.timeout(patience_ms);
  row.next_ms = Infinity;
  loading++;
  const {state, error} = await load_exactly(`durable/${path}`, {signal}).catch(failure => ({error: failure.message}));
  loading--;
  row.error = error && signal.aborted ? "no answer in time" : error;
  row.fields = error ? undefined : Object.entries(state ?? {}).map(([name, value]) =>
    [name, shortened(typeof value === "string" ? value : JSON.stringify(value), cell_text_max)]);
  row.next_ms = performance.now() + rest_ms + rest_factor * (performance.now() - begun_ms);
  draw();
  load_states();
}

const load_keys = background_loader(answer => {
  listed = answer;
  rows = new Map(listed.actors?.map(({path}) => [path, rows.get(path) ?? {next_ms: 0}]));
  draw();
  load_states();
});

/** Enables the inputs that go together, and suggests the values of the index. */
function adapt_form() {
  const index = chosen.kind.indexes?.find(each => each.name === input("by").value);
  const values = index?.values ?? (index?.type === "bool" ? ["false", "true"] : []);
  redraw(at("index-values"), values, () => values.map(value => make("option", {value})));
  input("is").disabled = input("backward").disabled = !index;
  input("from").disabled = input("until").disabled = !index || input("is").value !== "";
}

/** Shows the filter of the address when that has changed. Otherwise the form keeps what the user is typing. */
function fill_form() {
  const {kind: {name: kind, indexes = []}, filter} = chosen, wanted = JSON.stringify([kind, indexes, filter]);
  if (wanted === filter_in_form)
    return;
  filter_in_form = wanted;
  form.hidden = !indexes.length;
  input("by").replaceChildren(make("option", {value: ""}, "none"), ...indexes.map(({name}) => make("option", {}, name)));
  for (const name of ["by", "is", "from", "until"])
    input(name).value = filter[name] ?? "";
  input("backward").checked = filter.backward === "true";
  adapt_form();
}

/**
 * @param {import("./durable_kind.js").Kind} kind
 * @param {string} path of the chosen actor, or else the name of the kind
 * @param {URLSearchParams} query
 */
export function refresh(kind, path, query) {
  const filter = Object.fromEntries([...query].filter(([name]) => filter_names.includes(name)));
  chosen = {kind, path, after: query.get("after") ?? "", filter};
  fill_form();
  at("keys").hidden = !kind.stored;
  if (kind.stored)
    load_keys(`durable/${kind.name}${page_query(chosen.after, {...filter, limit: String(page_size)})}`);
}

form.addEventListener("input", adapt_form);
form.addEventListener("submit", event => {
  event.preventDefault();
  const filter = Object.fromEntries([...new FormData(form)].filter(([, value]) => value).map(([name, value]) => [name, String(value)]));
  location.hash = `#/durable/${chosen.kind.name}${page_query("", filter)}`;
});

at("find").addEventListener("submit", event => {
  event.preventDefault();
  const key = at("find").querySelector("input").value; // not trimmed, as spaces may belong to a key
  location.hash = `#/durable/${chosen.kind.name}/${encodeURIComponent(key)}${page_query(chosen.after, chosen.filter)}`;
});
