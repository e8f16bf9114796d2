// SPDX-License-Identifier: BSD-3-Clause
// Takes a snapshot of all durable actors, and shows its verdict, its sums and the first entries of its lists.
import {load} from "./api.js";
import {at, json_element, keep_digits, link_to_actor, note, table} from "./durable_elements.js";
import {flows_table} from "./durable_flows.js";
import {make, tile} from "./elements.js";
import {clock_text, count_text, duration_text} from "./text.js";
import {teller} from "./transfer.js";

/**
 * @typedef {"actors" | "messages" | "timers" | "tasks" | "flows" | "dead_letters" | "entries"} List
 * @typedef {{list: List, kind: string, type: string, count: number, sums: object}} Total
 * @typedef {Record<List, any[]> & {id: string, state: string, consistent: boolean, why: string, in_flight: number, ms: number,
 *   begun_unix_ms: number, checked: string[], left_out: {why: string}[], totals: Total[]}} Cut
 */

const rows_max = 20; // each may have 1 MiB
/** @type {Map<List, string>} */
const titles = new Map([["messages", "Messages in flight"], ["actors", "Actors"], ["timers", "Timers"], ["tasks", "Tasks"],
  ["flows", "Flows"], ["dead_letters", "Dead letters"], ["entries", "Entries"]]);

const tell = teller(at("cut-told"));
const take = /** @type {HTMLButtonElement} */ (at("cut-take"));

/** @param {string} path of an actor, or empty */
function link_to_path(path) {
  const [kind, encoded] = path.split("/");
  // Unlike decodeURIComponent, this takes bytes that are not text.
  return path && link_to_actor({kind, path, key: new URLSearchParams(`key=${encoded}`).get("key")});
}

/**
 * @param {Cut} cut
 * @param {List} list
 */
const count_of = (cut, list) => d3.sum(cut.totals.filter(each => each.list === list), each => each.count);

/** @param {Total} total */
const total_row = ({list, kind, type, count, sums}) => [titles.get(list), kind, type, count_text(count),
  Object.entries(sums).map(([name, sum]) => `${name} ${sum === null ? "too large" : JSON.stringify(sum)}`).join(", ")];

/** @param {Cut} cut */
function summary_section(cut) {
  const verdict = cut.consistent ? "Consistent" : cut.state === "aborted" ? "Aborted" : "Not consistent";
  return make("section", {id: "durable-cut-summary"},
    make("h2", {}, `${cut.id} at ${clock_text(cut.begun_unix_ms)}`),
    make("p", {class: cut.consistent ? "ok" : "bad"}, make("strong", {}, verdict), cut.why && `: ${cut.why}`),
    cut.state === "complete" && make("dl", {class: "tiles"}, tile("Actors", count_text(count_of(cut, "actors"))),
      tile("In flight", count_text(cut.in_flight)), tile("Read in", duration_text(1000 * cut.ms))),
    cut.totals.length > 0 && make("div", {class: "scroll"}, table(["Part", "Kind", "Type", "Count", "Sums"], cut.totals.map(total_row))),
    make("ul", {}, cut.checked.map(each => make("li", {}, `Checked: ${each}.`)),
      cut.left_out.map(each => make("li", {class: "doubt"}, `Left out: ${each.why}.`))));
}

/**
 * @param {Cut} cut
 * @param {List} list
 */
function list_section(cut, list) {
  const entries = cut[list], count = count_of(cut, list);
  return make("section", {id: `durable-cut-${list}`}, make("h2", {}, titles.get(list)),
    make("div", {class: "scroll"}, list === "actors"
      ? table(["Actor", "State"], entries.map(each => [link_to_actor(each), json_element(each.state)]))
      : list === "flows" ? flows_table(entries)
      : list === "entries" ? table(["Actor", "Collection", "Key", "Value"],
        entries.map(each => [link_to_path(each.actor), each.collection, json_element(each.key), json_element(each.value)]))
      : table(["From", "To", "Type", "Body"],
        entries.map(each => [link_to_path(each.from), link_to_path(each.to), each.type, json_element(each.body)]))),
    count > entries.length && note(`${entries.length} of ${count_text(count)}. The command "durable snapshot --json" prints all.`));
}

take.addEventListener("click", async () => {
  take.disabled = true;
  tell("Reading..");
  try {
    /** @type {Cut} */
    const cut = await load(`durable/_snapshot?limit=${rows_max}`, "POST", keep_digits);
    if (!cut.totals)
      throw new Error('the answer has broken off, or took too long. Try the command "durable snapshot".');
    at("cut-result").replaceChildren(summary_section(cut),
      ...[...titles.keys()].filter(list => count_of(cut, list) > 0).map(list => list_section(cut, list)));
    tell("");
  } catch (error) {
    tell(`No snapshot was taken: ${error.message}`, true);
  }
  take.disabled = false;
});
