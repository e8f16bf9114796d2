// SPDX-License-Identifier: BSD-3-Clause
// The maps and logs of the chosen actor. Only one is open at a time: a log needs one of the browser's six connections
// to a host, and a kind may have 16 logs.
import {at, background_loader, entry_text_max, error_or_loading, json_element, note, page_links, page_query, redraw_unless_held, table}
  from "./durable_elements.js";
import * as log from "./durable_log.js";
import {make, redraw} from "./elements.js";

const page_size = 25, rest_factor = 2;
/** The page of a map in the address. `after` names the page of the kind's table. */
const cursor_name = "entries_after";

/** @type {{path: string, after: string, kept: Record<string, string>}} `kept` is the rest of the address's query */
let chosen;

/** @param {{entries?: {key: unknown, value: unknown}[], next?: string | null, error?: string}} answer */
function draw_map({entries, next, error}) {
  const {path, after, kept} = chosen;
  redraw_unless_held(at("map-entries"), [entries, error], () => !entries ? error_or_loading(error) : entries.length
    ? table(["Key", "Value"], entries.map(({key, value}) => [key, value].map(each => json_element(each, entry_text_max))))
    : note("No entries."));
  redraw(at("map-pages"), [chosen, next], () => page_links(path, after, next, kept, cursor_name));
}

const load_map = background_loader(draw_map, rest_factor);

export function close() {
  at("collections").hidden = true;
  log.stop();
}

/**
 * Opens the collection that the query names, or else the first log, or else the first map.
 * @param {import("./durable_kind.js").Kind} kind
 * @param {import("./durable_kind.js").Actor} actor
 * @param {URLSearchParams} query
 */
export function refresh({collections = []}, {path, collections: written = []}, query) {
  const {[cursor_name]: after = "", ...kept} = Object.fromEntries(query);
  const open = collections.find(each => each.name === kept.collection) ?? collections.find(each => each.sort === "log") ?? collections[0];
  if (!open || at("actor").closest("[hidden]")) // the actor's answer may come after the user has left
    return close();
  chosen = {path, after, kept};
  at("collections").hidden = false;
  redraw(at("collection-names"), [collections, chosen], () => collections.map(({name, sort}) => make("li", {},
    make("a", {href: `#/durable/${path}${page_query("", {...kept, collection: name})}`, "aria-current": name === open.name && "true"},
      make("span", {class: "kind"}, `${sort} `), name))));
  for (const sort of ["log", "map"])
    at(sort).hidden = sort !== open.sort;
  const route = `durable/${path}/_${open.sort}s/${encodeURIComponent(open.name)}`;
  if (open.sort === "log") {
    log.follow(route, written.find(each => each.name === open.name) ?? {});
  } else {
    log.stop();
    load_map(route + page_query(after, {limit: String(page_size)}));
  }
}
