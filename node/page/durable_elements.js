// SPDX-License-Identifier: BSD-3-Clause
// What the parts of the view of durable actors share: how they load, and how they show keys, tables and pages.
import {load} from "./api.js";
import {make, redraw} from "./elements.js";

/** @typedef {{kind: string, key: string, path: string}} ActorName */
/** @typedef {Node | string | false} Child */

const json_text_max = 300;
export const entry_text_max = 2000;

/** @param {string} name */
export const at = name => document.getElementById(`durable-${name}`);

/** @param {string} name */
export const button_at = name => /** @type {HTMLButtonElement} */ (at(name));

/**
 * A reviver for JSON.parse. It keeps the digits of an integer that a double would round, and JSON.stringify writes them.
 * @param {string} _name
 * @param {unknown} value
 * @param {{source?: string}} [context] missing in older browsers, which can only admit that they have rounded
 */
export function keep_digits(_name, value, context) {
  if (!Number.isInteger(value) || Number.isSafeInteger(value))
    return value;
  return context ? /** @type {any} */ (JSON).rawJSON(context.source) : `about ${value}`;
}

/**
 * The browser would remove such a segment, even an encoded one, and so ask for another route.
 * @param {string} path
 */
export const ends_with_dots = path => /\/(\.|%2e){1,2}$/i.test(path);

/**
 * @param {string} path
 * @param {RequestInit} options
 */
export async function load_exactly(path, options = {}) {
  if (ends_with_dots(path))
    throw new Error('A browser cannot ask for the keys "." and "..". Use the command "durable show".');
  return load(path, "GET", keep_digits, options);
}

/**
 * Returns a function that loads a path of the API, unless it is waiting for that path already. Nobody waits for it:
 * a shard without a lease is silent for seconds, and the rest of the view has to go on.
 * @param {(answer: any) => void} draw gets the answer, or {error}, or {} while a new path has no answer yet
 * @param {number} rest_factor a path is not loaded again for so many times as long as its answer has taken
 * @returns {(path: string) => Promise<void>}
 */
export function background_loader(draw, rest_factor = 0) {
  let latest = {path: "", next_ms: 0};
  return async path => {
    const begun_ms = performance.now();
    if (path !== latest.path)
      draw({});
    else if (begun_ms < latest.next_ms)
      return;
    latest = {path, next_ms: Infinity};
    const own = latest;
    const answer = await load_exactly(path).catch(error => ({error: error.message}));
    own.next_ms = answer.error ? 0 : performance.now() + Math.min(10_000, rest_factor * (performance.now() - begun_ms));
    if (own === latest)
      draw(answer);
  };
}

/**
 * Like `redraw`, but it leaves `place` alone while the user has selected text in it, or is clicking on it.
 * @param {HTMLElement} place
 * @param {unknown} data
 * @param {() => Child | Child[]} children
 */
export function redraw_unless_held(place, data, children) {
  const selection = getSelection();
  const is_selected = !selection.isCollapsed && selection.getRangeAt(0).intersectsNode(place);
  place.classList.toggle("held", is_selected);
  if (!is_selected && !place.matches(":active"))
    redraw(place, data, children);
}

/** So that nothing of the address before stays on the page. */
export function release_selection() {
  if (!getSelection().isCollapsed)
    getSelection().removeAllRanges();
}

/**
 * A key as text. If that does not tell its bytes, it is shown percent-encoded as well. Lists cut a long one short,
 * so it has a tooltip.
 * @param {ActorName} actor
 */
export function key_element({kind, key, path}) {
  const is_unclear = /[\p{C}\ufffd]|^\s|\s$/u.test(key);
  return make("span", {class: "actor-key", title: key}, make("bdi", {}, key),
    is_unclear && [" ", make("code", {}, path.slice(kind.length + 1))]);
}

/** @param {ActorName} actor */
export const link_to_actor = actor =>
  make("a", {href: `#/durable/${actor.path}`}, make("span", {class: "kind"}, `${actor.kind} `), key_element(actor));

/**
 * @param {string} text
 * @param {number} length_max
 */
export const shortened = (text, length_max) => text.length > length_max ? `${text.slice(0, length_max)}..` : text;

/** @param {unknown} value */
export const json_element = (value, length_max = json_text_max) => make("code", {}, shortened(JSON.stringify(value), length_max));

/** @param {string} text */
export const note = text => make("p", {class: "soft"}, text);

/**
 * What stands in place of an answer of `background_loader` that is not there.
 * @param {string | undefined} error
 */
export const error_or_loading = error => error ? make("p", {class: "bad"}, error) : note("Loading..");

/**
 * @param {string[]} headings
 * @param {Child[][]} rows
 */
export function table(headings, rows) {
  return make("table", {}, make("thead", {}, make("tr", {}, headings.map(each => make("th", {}, each)))),
    make("tbody", {}, rows.map(cells => make("tr", {}, cells.map(each => make("td", {}, each))))));
}

/**
 * The end of an address that names a page of a list.
 * @param {string} after
 * @param {Record<string, string>} filter
 */
export function page_query(after, filter = {}) {
  const query = String(new URLSearchParams({...filter, ...after && {after}}));
  return query && `?${query}`;
}

/**
 * The API only pages forwards. The browser's history leads back.
 * @param {string} path behind #/durable/
 * @param {string} after
 * @param {string | null | undefined} next
 * @param {Record<string, string>} filter
 * @param {string} cursor_name the parameter of the address that names the page
 */
export function page_links(path, after, next, filter = {}, cursor_name = "after") {
  return Boolean(after || next) && make("p", {class: "pages"},
    Boolean(after) && make("a", {href: `#/durable/${path}${page_query("", filter)}`}, "First page"),
    Boolean(next) && make("a", {href: `#/durable/${path}${page_query("", {...filter, [cursor_name]: next})}`, rel: "next"}, "Next page"));
}
