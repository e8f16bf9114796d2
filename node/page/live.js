// SPDX-License-Identifier: BSD-3-Clause
// Says when the open view should load again: when the node has something new, but at most once a second, and not while
// the page is hidden. Without the node's events it asks every few seconds.
import {is_recorded, no_answer, request} from "./api.js";
import {read_events} from "./events.js";

const pause_ms = 1000; // between two refreshes
const pause_ms_max = 5000; // A refresh may only have been slow because the node was frozen.
const pause_factor = 4; // a node that answers slowly is asked less often
const poll_ms = 3000, poll_with_events_ms = 15_000;
const listen_again_ms = 10_000;
const retry_ms = [1000, 2000, 4000, 8000, 15_000];

let view; // the open one
let topics = new Set(); // what has changed since it was loaded
let urgent = false; // load all of it, and at once
let timer = 0, timer_due = Infinity, next_allowed = 0;
let busy = false, failures = 0;
let stream; // aborts the stream of events

function show(state, text) {
  const place = document.getElementById("connection");
  if (place.textContent !== text)
    place.textContent = text;
  place.dataset.state = state;
}

/** Whether the last failure was a refusal of this user. */
let is_forbidden = false;

function show_state() {
  if (is_recorded())
    show("recorded", "recorded");
  else if (failures)
    show("lost", is_forbidden ? "no access" : "no answer");
  else
    show(stream?.open ? "live" : "polling", stream?.open ? "live" : `every ${(view.poll_ms ?? poll_ms) / 1000} s`);
}

function show_trouble(text) {
  const place = document.getElementById("trouble");
  place.hidden = !text;
  if (text)
    place.textContent = text;
}

function run_in(ms) {
  const due = Math.max(Date.now() + ms, next_allowed);
  if (!view || document.hidden || busy || due >= timer_due)
    return;
  clearTimeout(timer);
  timer_due = due;
  timer = setTimeout(run, due - Date.now());
}

async function run() {
  timer_due = Infinity;
  busy = true;
  const changed = urgent || !topics.size ? new Set(view.topics) : topics, begun = Date.now();
  topics = new Set();
  urgent = false;
  const late = setTimeout(() => failures || show_trouble("The node is slow to answer, so this page may be out of date."), pause_ms_max);
  try {
    await view.refresh(changed);
    failures = 0;
    show_trouble("");
  } catch (error) {
    is_forbidden = error.status === 403;
    const wait = retry_ms[Math.min(failures++, retry_ms.length - 1)];
    const what = error instanceof no_answer ? "The node does not answer" : `The node reports an error: ${error.message}`;
    show_trouble(`${what}. Trying again every ${wait / 1000} s.`);
    if (!(error instanceof no_answer))
      console.error(error);
    next_allowed = Date.now() + wait;
  }
  clearTimeout(late);
  busy = false;
  if (!failures)
    next_allowed = urgent ? 0 : Date.now() + Math.min(pause_ms_max, Math.max(pause_ms, pause_factor * (Date.now() - begun)));
  show_state();
  const told = stream?.open && !view.topics.includes("trace"); // there are no events about traces
  run_in(urgent || topics.size || failures ? 0 : view.poll_ms ?? (told ? poll_with_events_ms : poll_ms));
}

async function listen() {
  const own = stream = new AbortController();
  try {
    const answer = await request("events", {signal: own.signal});
    if (!answer.ok)
      throw new Error(`no events: ${answer.status}`);
    own.open = true;
    show_state();
    await read_events(answer, ({event}) => {
      if (view.topics.includes(event)) {
        topics.add(event);
        run_in(0);
      }
    });
  } catch {
    // The page goes on with polling.
  }
  own.open = false;
  if (own.signal.aborted)
    return;
  run_in(0);
  setTimeout(() => own === stream && listen(), listen_again_ms);
}

/** All tabs of a browser share six connections to a host, so the page only listens while its view needs the events. */
function listen_if_needed() {
  if (document.hidden || !view?.topics.length) {
    stream?.abort();
    stream = undefined;
  } else if (!stream) {
    listen();
  }
}

/** Loads all of the open view now. */
export function refresh_now() {
  urgent = true;
  next_allowed = 0;
  run_in(0);
}

/** From now on this view is open. */
export function keep_fresh(open_view) {
  view = open_view;
  refresh_now();
  listen_if_needed();
}

document.addEventListener("visibilitychange", () => {
  clearTimeout(timer);
  timer_due = Infinity;
  if (!document.hidden)
    refresh_now();
  listen_if_needed();
});
