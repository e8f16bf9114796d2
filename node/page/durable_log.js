// SPDX-License-Identifier: BSD-3-Clause
// Follows one log of an actor, and shows its newest entries. They are never parsed, so their integers stay exact.
import {request} from "./api.js";
import {at, entry_text_max, note, redraw_unless_held, shortened, table} from "./durable_elements.js";
import {make} from "./elements.js";
import {read_events} from "./events.js";
import {teller} from "./transfer.js";

/** @typedef {{path: string, query: string, last_id: string, entries: [string, string][]}} Log an entry is a number and a text */

const entries_max = 100;
const draw_pause_ms = 100, retry_ms = 2000;

const tell = teller(at("log-told"));
/** @type {Log | undefined} */
let log;
let stream = new AbortController();
let draw_timer = 0;

function draw() {
  const entries = log?.entries ?? [];
  draw_timer = 0;
  redraw_unless_held(at("log-entries"), entries, () => entries.length
    ? table(["Number", "Value"], entries.map(([number, text]) => [number, make("code", {}, text)]).reverse()) : note("No entries."));
}

/** @param {import("./events.js").ServerEvent} event */
function take({event, id, data}) {
  if (event === "failed")
    throw new Error(JSON.parse(data).error);
  log.last_id = id ?? log.last_id;
  if (event === "reset") {
    log.entries = [];
    tell("Live. Earlier entries are gone from the log, so the list has begun again.");
  } else if (!event) {
    log.entries.push([id.split("-")[1], shortened(data, entry_text_max)]);
    if (log.entries.length > entries_max)
      log.entries.shift();
  }
  draw_timer ||= window.setTimeout(draw, draw_pause_ms);
}

/** Replaces the stream. A hidden page has none, as all tabs of a browser share its six connections to a host. */
async function connect() {
  stream.abort();
  const {signal} = stream = new AbortController();
  if (!log || document.hidden)
    return;
  let why = "the stream has ended";
  try {
    const headers = {Accept: "text/event-stream", ...log.last_id && {"Last-Event-ID": log.last_id}};
    const answer = await request(log.path + log.query, {signal, headers, cache: "no-store"});
    if (!answer.ok)
      throw new Error((await answer.json().catch(() => ({}))).error ?? `the node answered ${answer.status}`);
    tell(`Live. Up to ${entries_max} entries, the newest first.`);
    await read_events(answer, event => signal.aborted || take(event));
  } catch (error) {
    why = error.message;
  }
  if (signal.aborted)
    return;
  tell(`Not live: ${why}. Trying again.`, true);
  setTimeout(() => signal.aborted || connect(), retry_ms);
}

/**
 * Goes on if the page follows this log already.
 * @param {string} path in the API
 * @param {{first?: unknown, last?: unknown}} bounds as `keep_digits` leaves them; missing if the log was never written
 */
export function follow(path, {first = 1, last = 0}) {
  if (path !== log?.path) {
    const after = BigInt(JSON.stringify(last)) - BigInt(entries_max);
    log = {path, query: after >= BigInt(JSON.stringify(first)) ? `?after=${after}` : "", last_id: "", entries: []};
    tell("Connecting..");
    connect();
  }
  draw();
}

export function stop() {
  log = undefined;
  stream.abort();
}

document.addEventListener("visibilitychange", connect);
