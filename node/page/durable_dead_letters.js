// SPDX-License-Identifier: BSD-3-Clause
// A page of the dead letters of durable actors. The user sends them again, or deletes them.
import {load} from "./api.js";
import {at, background_loader, error_or_loading, link_to_actor, note, page_links} from "./durable_elements.js";
import {button, make, redraw} from "./elements.js";
import {refresh_now} from "./live.js";
import {clock_text} from "./text.js";
import {teller} from "./transfer.js";

/**
 * @typedef {import("./durable_elements.js").ActorName} ActorName
 * @typedef {{id: string, role: string, to: ActorName, from: ActorName, message: string, body: object | null, tag: string,
 *   reason: string, time_ms: number}} DeadLetter
 */

const page_size = 20; // each may have a body of 1 MiB

const tell = teller(at("told"));
let shown_after = "";

export const forget_outcome = () => tell("");

/**
 * @param {HTMLElement} element of the letter
 * @param {string} id
 * @param {"sent again" | "deleted"} outcome
 */
async function settle(element, id, outcome) {
  const buttons = element.querySelector("fieldset");
  buttons.disabled = true;
  try {
    await (outcome === "deleted" ? load(`durable/dead-letters/${id}`, "DELETE") : load(`durable/dead-letters/${id}/resend`, "POST"));
    tell(`The letter ${id} was ${outcome}.`);
  } catch (error) {
    // Without an answer, or after a timeout, it may have happened all the same.
    const is_doubtful = (error.status ?? 503) === 503;
    tell(`The letter ${id} ${is_doubtful ? "may not have been" : "was not"} ${outcome}: ${error.message}`, true);
    buttons.disabled = false;
  }
  refresh_now();
}

/** @param {DeadLetter} letter */
function letter_element({id, role, to, from, message, body, tag, reason, time_ms}) {
  const question = `Delete the dead letter ${id} (${message} to ${to.kind} ${to.key})? It cannot be sent again afterwards.`;
  /** @param {MouseEvent} click the second of a double click may hit the letter that has moved up */
  const send_again = click => click.detail < 2 && settle(element, id, "sent again");
  const element = make("article", {class: "letter"},
    make("div", {},
      make("p", {}, make("strong", {}, message), Boolean(to.kind) && [" to ", link_to_actor(to)]),
      make("p", {class: "bad reason"}, reason),
      make("p", {class: "soft"}, `${id}, ${clock_text(time_ms)}: a ${role}`, Boolean(from.kind) && [" from ", link_to_actor(from)],
        Boolean(tag) && [role === "timer" ? " with the name " : " with the tag ", make("bdi", {}, tag)]),
      body !== null && make("details", {}, make("summary", {}, "Body"), make("pre", {tabindex: 0}, JSON.stringify(body, undefined, 2)))),
    make("fieldset", {}, button("Send again", id, send_again),
      button("Delete", id, () => confirm(question) && settle(element, id, "deleted"))));
  return element;
}

/** @param {{dead_letters?: DeadLetter[], next?: string | null, error?: string}} answer */
function draw({dead_letters, next, error}) {
  // A letter never changes. So its element stays, with what is selected or opened in it, even through an error.
  if (!error)
    d3.select(at("letters")).selectAll("article").data(dead_letters ?? [], each => `${each.id} ${each.time_ms}`)
      .join(enter => enter.append(letter_element));
  redraw(at("letters-end"), [dead_letters?.length, next, error, shown_after], () => [
    !dead_letters ? error_or_loading(error) : !dead_letters.length && note(shown_after ? "No further dead letters." : "No dead letters."),
    page_links("dead-letters", shown_after, next)]);
}

const load_letters = background_loader(draw);

/** @param {string} after */
export function refresh(after) {
  shown_after = after;
  load_letters(`durable/dead-letters?${new URLSearchParams({limit: String(page_size), ...after && {after}})}`);
}
