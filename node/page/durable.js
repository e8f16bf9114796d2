// SPDX-License-Identifier: BSD-3-Clause
// The view of durable actors. It has four parts: the overview (#/durable), a kind with one of its actors
// (#/durable/KIND/KEY), the dead letters (#/durable/dead-letters), and a snapshot (#/durable/_snapshot).
import {load_if_there} from "./api.js";
import * as collections from "./durable_collections.js";
import * as dead_letters from "./durable_dead_letters.js";
import {at, release_selection} from "./durable_elements.js";
import * as flows from "./durable_flows.js";
import * as kind_part from "./durable_kind.js";
import * as overview_part from "./durable_overview.js";
import * as pauses from "./durable_pauses.js";
import "./durable_snapshot.js";
import * as work from "./durable_work.js";
import {make, redraw} from "./elements.js";
import {count_text} from "./text.js";

/** @type {string[]} */
export const topics = [];
export const poll_ms = 1000;
export const leave = collections.close;

const ask_again_ms = 5000;
const dead_letters_name = "dead-letters";
/** The parts that are no kinds, by their names in the address. */
const fixed_parts = new Map([[dead_letters_name, {part: "dead", title: "Dead letters"}], ["_snapshot", {part: "cut", title: "Snapshot"}]]);

/** What the address names. The key is percent-encoded. */
let chosen = {name: "", key: "", query: new URLSearchParams()};

/** Shows the link to this view if the node has durable actors. Then it returns the address of their first table. */
export async function offer_tab() {
  try {
    /** @type {import("./durable_overview.js").Overview | undefined} */
    const overview = await load_if_there("durable");
    at("tab").hidden = !overview;
    if (overview?.shards.some(each => each.worker)) // the snapshots of a worker are those of its cluster's actors
      document.querySelector("a[data-view=snapshots]").setAttribute("href", "#/durable/_snapshot");
    const first = overview?.kinds.find(each => each.stored) ?? overview?.kinds[0];
    return first && `#/durable/${first.name}`;
  } catch {
    setTimeout(offer_tab, ask_again_ms); // the open view tells of the trouble
  }
}

/**
 * The key in the address. It is never decoded, as it may have bytes that are not text. In an address that was written by
 * hand, it may have a slash, or a "%" that means nothing.
 */
function encoded_key() {
  const key = location.hash.replace(/^#\/?/, "").split("?")[0].split("/").slice(2).join("/");
  return key.replace(/%(?![\da-f]{2})|[^%\w]/giu, encodeURIComponent);
}

/**
 * @param {string[]} rest
 * @param {URLSearchParams} query
 */
export function show([name = "", key], query) {
  chosen = {name, key: encoded_key(), query};
  release_selection();
  pauses.forget_outcome();
  work.forget_outcome();
  dead_letters.show(query);
  return fixed_parts.get(name)?.title || [name, key].filter(Boolean).join(" ") || "Durable actors";
}

/** @param {import("./durable_overview.js").Overview} overview */
function draw_links_to_parts({kinds, shards}) {
  const parts = [["", "Overview"], ...kinds.map(({name}) => [name, name]), ...[...fixed_parts].map(([name, {title}]) => [name, title])];
  redraw(at("parts"), [parts, chosen.name], () => parts.map(([name, title]) => make("li", {},
    make("a", {href: `#/durable${name && "/"}${name}`, "aria-current": name === chosen.name && "page"}, title,
      name === dead_letters_name && make("span", {id: "durable-dead-count", class: "bad"})))));
  const count = d3.sum(shards, each => each.dead_letters);
  at("dead-count").textContent = count ? ` ${count_text(count)}` : "";
}

export async function refresh() {
  /** @type {import("./durable_overview.js").Overview | undefined} */
  const overview = await load_if_there("durable");
  const {name, key, query} = chosen;
  const kind = overview?.kinds.find(each => each.name === name);
  const part = !overview ? "" : !name ? "overview" : kind ? "kind" : fixed_parts.get(name)?.part;
  for (const each of ["overview", "kind", "dead", "cut"])
    at(each).hidden = each !== part;
  at("tab").hidden = at("parts").hidden = !overview;
  at("absent").hidden = Boolean(part);
  redraw(at("absent"), [Boolean(overview), name], () => overview ? `This program has no kind ${name}.` : "This node runs without durable actors.");
  if (part !== "kind" || !key)
    collections.close();
  if (!overview)
    return;
  draw_links_to_parts(overview);
  overview_part.draw(overview); // also while it is hidden, as the activity is the difference to the answer before
  if (part === "overview" || part === "kind")
    pauses.refresh(name);
  if (part === "kind") {
    kind_part.refresh(kind, key, query);
    flows.refresh(kind, key, query);
    work.refresh(key && `${name}/${key}`);
  } else if (part === "dead") {
    dead_letters.refresh(query.get("after") ?? "");
  }
}
