// SPDX-License-Identifier: BSD-3-Clause
// One kind of durable actors: its messages, its table, and the actor that the address names.
import * as collections from "./durable_collections.js";
import {at, background_loader, error_or_loading, key_element, note, redraw_unless_held, table} from "./durable_elements.js";
import * as send from "./durable_send.js";
import * as actors_table from "./durable_table.js";
import {make, redraw} from "./elements.js";
import {clock_text} from "./text.js";

/**
 * @typedef {import("./durable_elements.js").ActorName} ActorName
 * @typedef {{name: string, answer: string | null, changes_state: boolean}} Message
 * @typedef {{name: string, version: number, stored: boolean, messages: Message[], collections?: {name: string, sort: "log" | "map"}[],
 *   indexes?: {name: string, type: string, values?: string[]}[], flows?: {name: string}[], trouble?: string}} Kind
 * @typedef {ActorName & {shard: number, version: number | null, state: object | null, timers: {name: string, due_ms: number}[],
 *   collections?: {name: string, first?: unknown, last?: unknown}[]}} Actor
 */

/** @type {{kind: Kind, path: string, query: URLSearchParams}} `path` is that of the actor, or else the name of the kind */
let chosen;

/** @param {Kind} kind */
function draw_messages(kind) {
  redraw(at("messages"), kind, () => [make("h2", {}, `The kind ${kind.name}`),
    note(`Version ${kind.version}. ${kind.stored ? "Its actors are stored." : "Its actors live in memory, so there are no keys or states to show."}`),
    make("div", {class: "scroll"}, table(["Message", "Answer", "State"], kind.messages.map(({name, answer, changes_state}) =>
      [name, answer ?? make("span", {class: "soft"}, "none"), changes_state ? "may change" : "only read"])))]);
}

/** @param {Actor} actor */
function facts_text({shard, version}) {
  const {kind} = chosen;
  if (version === null)
    return `Shard ${shard}. ${kind.stored ? "No state is stored for this key." : "It lives in memory."}`;
  return `Shard ${shard}. The state has version ${version}${version < kind.version ? `, and the kind has version ${kind.version}` : ""}.`;
}

/** @param {Actor & {error?: string}} actor has no other fields while it loads, and after an error */
function draw_actor(actor) {
  const {path, state, timers = [], error} = actor;
  const facts = path && facts_text(actor);
  redraw_unless_held(at("actor-facts"), [chosen.path, facts, error], () => path
    ? [make("h2", {}, make("span", {class: "kind"}, `${actor.kind} `), key_element(actor)), note(facts)]
    : [make("h2", {}, chosen.path), error_or_loading(error)]);
  redraw_unless_held(at("state"), state ?? null, () => Boolean(state) && JSON.stringify(state, undefined, 2));
  redraw_unless_held(at("timers"), [timers, Boolean(state)], () => timers.length
    ? table(["Timer", "Due"], [...timers].sort((a, b) => a.due_ms - b.due_ms).map(each => [each.name, clock_text(each.due_ms)]))
    : Boolean(state) && note("No timers."));
  if (path)
    collections.refresh(chosen.kind, actor, chosen.query);
  else if (!error) // another actor is loading. After an error, the open log goes on by itself
    collections.close();
}

const load_actor = background_loader(draw_actor);

/**
 * @param {Kind} kind
 * @param {string} key percent-encoded; empty if no actor is chosen
 * @param {URLSearchParams} query
 */
export function refresh(kind, key, query) {
  const path = key ? `${kind.name}/${key}` : kind.name, is_new = path !== chosen?.path;
  chosen = {kind, path, query};
  draw_messages(kind);
  at("actor").hidden = !key;
  actors_table.refresh(kind, path, query);
  send.refresh(kind, key && path);
  if (key)
    load_actor(`durable/${path}`);
  if (key && is_new)
    at("actor").scrollIntoView({block: "nearest"}); // the table may be far below it
}
