// SPDX-License-Identifier: BSD-3-Clause
// Sends the requests that pause durable actors or end their work, and tells the user how they went.
import {load, no_answer} from "./api.js";
import {refresh_now} from "./live.js";
import {count_text} from "./text.js";

/** @typedef {(text: string, failed?: boolean) => void} Teller */
/** @typedef {{count: number, skipped: number, why: string | null, next: string | null}} Portion */

// The node waits for messages that are on their way. They never come if their worker is down for good.
const idle_pause_ms = 250, idle_ms_max = 60_000;
/** @type {Set<string>} */
const under_way = new Set();

/**
 * The node's own errors say whether the request may have happened.
 * @param {Error} error
 */
const failure_text = error => error instanceof no_answer ? `${error.message} (the request may have happened)` : error.message;

/**
 * @param {Teller} tell
 * @param {string} subject such as "Pausing the kind account". The user may have gone on to another one when the answer comes.
 * @param {string} method
 * @param {string} path
 */
export async function change(tell, subject, method, path) {
  if (under_way.has(method + path)) // A second request would fail because the first one has worked.
    return;
  under_way.add(method + path);
  tell(`${subject}..`);
  try {
    // Anything but `{}` is the 202 of a search that has not found its subject in time.
    const {count, state} = await load(path, method);
    if (state === "stuck" && method === "POST")
      throw new Error("the flow is still stuck");
    tell(count === 0 ? `${subject} has taken too long. Try again.` : `${subject}: done.`, count === 0);
  } catch (error) {
    tell(`${subject} has failed: ${failure_text(error)}`, true);
  }
  under_way.delete(method + path);
  refresh_now();
}

/**
 * Repeats a request until the node has done all its portions (docs/reference/http-api.md, "Requests in portions").
 * @param {Teller} tell
 * @param {string} subject
 * @param {string} method
 * @param {string} path with a query
 * @param {string} verb says what is counted, such as "removed"
 */
export async function change_in_portions(tell, subject, method, path, verb) {
  let count = 0, skipped = 0, why = "", progress_ms = performance.now();
  const counts = () => `${count_text(count)} ${verb}${skipped ? `, ${count_text(skipped)} skipped` : ""}`;
  try {
    // An empty `next` is not the end. Only null is.
    for (let after = ""; after !== null;) {
      tell(`${subject}: ${counts()} so far..`);
      /** @type {Portion} */
      const portion = await load(`${path}&${new URLSearchParams({after})}`, method);
      if (portion.next === undefined)
        throw new Error("the node's release is too old, and has left the work alone");
      count += portion.count;
      skipped += portion.skipped;
      why ||= portion.why ?? "";
      if (portion.count > 0 || portion.next !== after)
        progress_ms = performance.now();
      else if (performance.now() - progress_ms > idle_ms_max)
        throw new Error("further messages do not arrive (are all workers up?)");
      else
        await new Promise(resolve => setTimeout(resolve, idle_pause_ms));
      after = portion.next;
    }
    tell(`${subject}: done, ${counts()}${skipped ? `: ${why}` : "."}`, skipped > 0);
  } catch (error) {
    tell(`${subject} has failed${count + skipped ? ` after ${counts()}` : ""}: ${failure_text(error)}`, true);
  }
  refresh_now();
}
