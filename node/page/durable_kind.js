// SPDX-License-Identifier: BSD-3-Clause
// One kind of durable actors: its messages, a page of its keys, and the state and the timers of the actor that the address names.
import {at, background_loader, error_or_loading, key_element, note, page_links, page_query, redraw_unless_held, table}
  from "./durable_elements.js";
import {make, redraw} from "./elements.js";
import {clock_text} from "./text.js";

/**
 * @typedef {import("./durable_elements.js").ActorName} ActorName
 * @typedef {{name: string, answer: string | null, changes_state: boolean}} Message
 * @typedef {{name: string, version: number, stored: boolean, messages: Message[]}} Kind
 * @typedef {ActorName & {shard: number, version: number | null, state: object | null, timers: {name: string, due_ms: number}[]}} Actor
 */

const page_size = 25;

/** @type {{kind: Kind, path: string, after: string}} `path` is that of the actor, or else the name of the kind */
let chosen;

/** @param {Kind} kind */
function draw_messages(kind) {
  redraw(at("messages"), kind, () => [make("h2", {}, `The kind ${kind.name}`),
    note(`Version ${kind.version}. ${kind.stored ? "Its actors are stored." : "Its actors live in memory, so there are no keys or states to show."}`),
    make("div", {class: "scroll"}, table(["Message", "Answer", "State"], kind.messages.map(({name, answer, changes_state}) =>
      [name, answer ?? make("span", {class: "soft"}, "none"), changes_state ? "may change" : "only read"])))]);
}

/** @param {{actors?: ActorName[], next?: string | null, error?: string}} answer */
function draw_keys({actors, next, error}) {
  const {kind, path, after} = chosen;
  /** @param {ActorName} actor */
  const item = actor => make("li", {},
    make("a", {href: `#/durable/${actor.path}${page_query(after)}`, "aria-current": actor.path === path && "true"}, key_element(actor)));
  redraw_unless_held(at("keys"), [actors, next, error, chosen], () => [
    !actors ? error_or_loading(error) : actors.length ? make("ul", {}, actors.map(item))
      : note(after ? "No further keys." : `No actor of the kind ${kind.name} is stored yet.`),
    page_links(path, after, next)]);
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
}

const load_keys = background_loader(draw_keys), load_actor = background_loader(draw_actor);

/**
 * @param {Kind} kind
 * @param {string} key percent-encoded; empty if no actor is chosen
 * @param {string} after
 */
export function refresh(kind, key, after) {
  const path = key ? `${kind.name}/${key}` : kind.name, is_new = path !== chosen?.path;
  chosen = {kind, path, after};
  draw_messages(kind);
  at("stored").hidden = !kind.stored;
  at("actor").hidden = !key;
  if (kind.stored)
    load_keys(`durable/${kind.name}?${new URLSearchParams({limit: String(page_size), ...after && {after}})}`);
  if (key)
    load_actor(`durable/${path}`);
  if (key && is_new)
    at("actor").scrollIntoView({block: "nearest"}); // in a narrow window, the keys are far below it
}

at("find").addEventListener("submit", event => {
  event.preventDefault();
  const key = at("find").querySelector("input").value; // not trimmed, as spaces may belong to a key
  location.hash = `#/durable/${chosen.kind.name}/${encodeURIComponent(key)}${page_query(chosen.after)}`;
});
