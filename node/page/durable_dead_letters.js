// SPDX-License-Identifier: BSD-3-Clause
// A page of the dead letters of durable actors. The user sends them again or deletes them, one by one or all that
// match a filter.
import {load} from "./api.js";
import {change_in_portions} from "./durable_changes.js";
import {at, background_loader, error_or_loading, link_to_actor, note, page_links, page_query} from "./durable_elements.js";
import {button, make, redraw} from "./elements.js";
import {refresh_now} from "./live.js";
import {clock_text} from "./text.js";
import {teller} from "./transfer.js";

/**
 * @typedef {import("./durable_elements.js").ActorName} ActorName
 * @typedef {{id: string, role: string, to: ActorName, from: ActorName, message: string, body: object | null, tag: string,
 *   reason: string, time_ms: number, needs_force: boolean}} DeadLetter
 */

const page_size = 20; // each may have a body of 1 MiB
const force_text = "The actor that waited for it has got a refusal, and gets no second answer.";

const tell = teller(at("told"));
const inputs = [...at("dead-filter").querySelectorAll("input")];
const force = /** @type {HTMLInputElement} */ (at("dead-force"));
const sweeps = /** @type {HTMLFieldSetElement} */ (at("dead-sweeps"));
let shown_after = "", is_sweeping = false;
/** @type {Record<string, string>} the kind, the key and the message, as far as the address names them */
let filter = {};

// The values are not trimmed, as spaces may belong to a key.
const typed_filter = () => Object.fromEntries(inputs.filter(each => each.value).map(each => [each.name, each.value]));
const has_filter = () => Object.keys(filter).length > 0;

/** While the form differs from the filter of the list, the buttons would take other letters than the user thinks. */
function enable_sweeps() {
  sweeps.disabled = is_sweeping || page_query("", typed_filter()) !== page_query("", filter);
}

/** @param {URLSearchParams} query of the address */
export function show(query) {
  tell("");
  filter = Object.fromEntries(inputs.filter(({name}) => query.has(name)).map(({name}) => [name, query.get(name)]));
  for (const each of inputs)
    each.value = filter[each.name] ?? "";
  force.checked = false;
  enable_sweeps();
}

/**
 * @param {HTMLElement} element of the letter
 * @param {string} id
 * @param {"sent again" | "deleted"} outcome
 * @param {boolean} is_forced
 */
async function settle(element, id, outcome, is_forced = false) {
  const buttons = element.querySelector("fieldset");
  buttons.disabled = true;
  try {
    await (outcome === "deleted" ? load(`durable/dead-letters/${id}`, "DELETE")
      : load(`durable/dead-letters/${id}/resend${is_forced ? "?force=true" : ""}`, "POST"));
    tell(`The letter ${id} was ${outcome}.`);
  } catch (error) {
    // Without an answer, or after a timeout, it may have happened all the same.
    const is_doubtful = (error.status ?? 503) === 503;
    tell(error.status === 404 ? `The letter ${id} is gone: it was sent again or deleted already.`
      : `The letter ${id} ${is_doubtful ? "may not have been" : "was not"} ${outcome}: ${error.message}`, true);
    buttons.disabled = false;
  }
  refresh_now();
}

/** @param {DeadLetter} letter */
function letter_element({id, role, to, from, message, body, tag, reason, time_ms, needs_force}) {
  const question = `Delete the dead letter ${id} (${message} to ${to.kind} ${to.key})? It cannot be sent again afterwards.`;
  /** @param {MouseEvent} click the second of a double click may hit the letter that has moved up */
  const send_again = click => click.detail < 2 && (!needs_force || confirm(`Send ${id} again by force? ${force_text}`)) &&
    settle(element, id, "sent again", needs_force);
  const element = make("article", {class: "letter"},
    make("div", {},
      make("p", {}, make("strong", {}, message), Boolean(to.kind) && [" to ", link_to_actor(to)]),
      make("p", {class: "bad reason"}, reason),
      make("p", {class: "soft"}, `${id}, ${clock_text(time_ms)}: a ${role}`, Boolean(from.kind) && [" from ", link_to_actor(from)],
        Boolean(tag) && [role === "timer" ? " with the name " : " with the tag ", make("bdi", {}, tag)]),
      needs_force && note(`It needs force. ${force_text}`),
      body !== null && make("details", {}, make("summary", {}, "Body"), make("pre", {tabindex: 0}, JSON.stringify(body, undefined, 2)))),
    make("fieldset", {}, button("Send again", id, send_again),
      button("Delete", id, () => confirm(question) && settle(element, id, "deleted"))));
  return element;
}

/** @param {string | null} next */
function empty_text(next) {
  if (next) // The node reads only so much for one page.
    return "No dead letter on this page matches. The search goes on with the next page.";
  return `No ${shown_after ? "further " : ""}dead letters${has_filter() ? " match" : ""}.`;
}

/** @param {{dead_letters?: DeadLetter[], next?: string | null, error?: string}} answer */
function draw({dead_letters, next, error}) {
  // A letter never changes. So its element stays, with what is selected or opened in it, even through an error.
  if (!error)
    d3.select(at("letters")).selectAll("article").data(dead_letters ?? [], each => `${each.id} ${each.time_ms}`)
      .join(enter => enter.append(letter_element));
  redraw(at("letters-end"), [dead_letters?.length, next, error, shown_after, filter], () => [
    !dead_letters ? error_or_loading(error) : !dead_letters.length && note(empty_text(next)),
    page_links("dead-letters", shown_after, next, filter)]);
}

const load_letters = background_loader(draw);

/** @param {string} after */
export function refresh(after) {
  shown_after = after;
  load_letters(`durable/dead-letters${page_query(after, {limit: String(page_size), ...filter})}`);
}

/** @param {boolean} resends */
async function sweep(resends) {
  const which = has_filter() ? `the dead letters with ${Object.entries(filter).map(([name, value]) => `the ${name} "${value}"`).join(" and ")}`
    : "all dead letters";
  const is_forced = resends && force.checked;
  if (!confirm(resends ? `Send ${which} again${is_forced ? ", also those that need force" : ""}?`
    : `Delete ${which}? They cannot be sent again afterwards.`))
    return;
  const query = page_query("", {...has_filter() ? filter : {all: "true"}, ...is_forced && {force: "true"}});
  is_sweeping = true;
  enable_sweeps();
  await (resends ? change_in_portions(tell, `Sending ${which} again`, "POST", `durable/dead-letters/resend${query}`, "sent")
    : change_in_portions(tell, `Deleting ${which}`, "DELETE", `durable/dead-letters${query}`, "deleted"));
  is_sweeping = false;
  enable_sweeps();
}

at("dead-filter").addEventListener("input", enable_sweeps);
at("dead-filter").addEventListener("submit", event => {
  event.preventDefault();
  location.hash = `#/durable/dead-letters${page_query("", typed_filter())}`;
});
at("dead-resend").addEventListener("click", () => sweep(true));
at("dead-delete").addEventListener("click", () => sweep(false));
