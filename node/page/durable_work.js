// SPDX-License-Identifier: BSD-3-Clause
// The stored work of the chosen actor. The user removes that work, pauses the actor, or deletes the actor with its work.
import {change, change_in_portions} from "./durable_changes.js";
import {at, background_loader, button_at, ends_with_dots, error_or_loading, json_element, link_to_actor, note, redraw_unless_held}
  from "./durable_elements.js";
import {button, make, redraw} from "./elements.js";
import {clock_text, duration_text, several} from "./text.js";
import {teller} from "./transfer.js";

/**
 * A running call has only the first five fields.
 * @typedef {{id: string | null, role: string, message: string, state: string, running_ms: number | null, body?: object | null,
 *   from?: import("./durable_elements.js").ActorName, tag?: string, reason?: string, time_ms?: number, period_ms?: number, at_once?: string,
 *   failures?: number}} Work
 */

const listed_max = 20; // each may have a body of 1 MiB
/** A listing may read all outboxes, and commits wait meanwhile. So the page rests twice as long as the last one took. */
const rest_factor = 2;

const tell = teller(at("work-told"));
const sweeps = /** @type {HTMLFieldSetElement} */ (at("work-sweeps"));
/** The path of the chosen actor. */
let chosen = "";

export const forget_outcome = () => tell("");

/** @param {Work} work */
function state_text({role, state, running_ms, time_ms, period_ms, at_once}) {
  if (state === "queued")
    return `waits for a place in the limit ${at_once}`;
  const now = state === "running" ? `running for ${duration_text(1000 * running_ms)}` : state === "sent" ? "on its way" : state;
  const time = time_ms !== undefined && `${role === "timer" || role === "task" ? "due" : "sent"} ${clock_text(time_ms)}`;
  return [now, time, period_ms > 0 && `every ${duration_text(1000 * period_ms)}`].filter(Boolean).join(", ");
}

/** @param {Work} work */
function work_element(work) {
  const {id, role, message, body, from, tag, failures, reason} = work, path = chosen;
  // The id of a timer has percent signs of its own, so it is encoded once more.
  const remove = () => confirm(`Remove ${id} (${message}) of ${path}? It cannot be brought back.`) &&
    change(tell, `Removing ${id} of ${path}`, "DELETE", `durable/${path}/_work/${encodeURIComponent(id)}`);
  return make("article", {class: "letter"},
    make("div", {},
      make("p", {}, make("strong", {}, message), " ", Boolean(body) && json_element(body)),
      make("p", {class: "soft"}, id ? `${id}: a ${role}` : `A ${role}`,
        (role === "message" || role === "question") && Boolean(from.kind) && [" from ", link_to_actor(from)],
        Boolean(tag) && [role === "timer" ? " with the name " : " with the tag ", make("bdi", {}, tag)], `, ${state_text(work)}`),
      failures > 0 && make("p", {class: "bad reason"}, `${several(failures, "failure")}, the last: ${reason}`)),
    id !== null && make("fieldset", {}, button("Remove", id, remove)));
}

/** @param {{work?: Work[], paused?: boolean, put_off_until_ms?: number | null, has_more?: boolean, error?: string}} answer */
function draw({work, paused, put_off_until_ms, has_more, error}) {
  // All buttons work while it is unknown whether the actor is paused. The node then says what it refuses.
  button_at("pause").disabled = paused === true;
  button_at("remove-all").disabled = paused === false;
  button_at("resume").disabled = paused === false && !put_off_until_ms;
  redraw(at("actor-paused"), paused ?? null, () => paused ? make("p", {class: "doubt"}, "The actor or its kind is paused. Its calls fail, and its work waits.")
    : note("To remove all work, pause the actor first. Otherwise it would handle the messages that are on their way."));
  redraw_unless_held(at("work-list"), [chosen, work, put_off_until_ms, has_more, error], () => !work ? error_or_loading(error) : [
    Boolean(put_off_until_ms) && make("p", {class: "doubt"}, `Some work waits until ${clock_text(put_off_until_ms)}, `,
      "as several processes have ended while that work was under way. Resume the actor to end the wait."),
    ...work.map(work_element),
    has_more ? note('The actor may have more work. The command "durable work list" prints up to 1,000 entries.')
      : !work.length && note("No timer, task or message waits.")]);
}

const load_work = background_loader(draw, rest_factor);

/** @param {string} path of the actor, or empty if none is chosen */
export function refresh(path) {
  // With such a key, the buttons would act on another actor.
  chosen = ends_with_dots(path) ? "" : path;
  at("work").hidden = !chosen;
  if (chosen)
    load_work(`durable/${chosen}/_work?limit=${listed_max}`);
}

/**
 * @param {string} question
 * @param {string} subject
 * @param {string} path
 */
async function sweep(question, subject, path) {
  if (!confirm(question))
    return;
  sweeps.disabled = true;
  await change_in_portions(tell, subject, "DELETE", path, "removed");
  sweeps.disabled = false;
}

at("pause").addEventListener("click", () => change(tell, `Pausing ${chosen}`, "PUT", `durable/_paused/${chosen}`));
at("resume").addEventListener("click", () => change(tell, `Resuming ${chosen}`, "DELETE", `durable/_paused/${chosen}`));
at("remove-all").addEventListener("click", () => sweep(
  `Remove all timers, tasks and waiting messages of ${chosen}? Refusals stay, as they tell the actor that its tasks and questions have ended.`,
  `Removing all work of ${chosen}`, `durable/${chosen}/_work?all=true`));
at("delete").addEventListener("click", () => sweep(
  `Delete the state of ${chosen}, and all its timers, tasks and waiting messages? If this breaks off, the actor stays paused.`,
  `Deleting ${chosen} with its work`, `durable/${chosen}?work=true`));
