// SPDX-License-Identifier: BSD-3-Clause
// Draws steps of a flow on a time line.
import {entry_text_max, shortened, table} from "./durable_elements.js";
import {make} from "./elements.js";
import {clock_text, duration_text} from "./text.js";

/**
 * @typedef {{number: number, sort: string, text: string, begun_ms: number, ended_ms: number | null, due_ms?: unknown,
 *   cancelled_ms?: number, refusal?: string}} Step
 */

const hour_ms = 3_600_000, day_ms = 24 * hour_ms;

/** @param {number} ms is negative if the clocks of two workers differ */
const length_text = ms => ms >= 2 * day_ms ? `${Math.round(ms / day_ms)} days` : ms >= 2 * hour_ms ? `${Math.round(ms / hour_ms)} h`
  : ms >= 1 ? duration_text(1000 * ms) : "0 ms";

/** @param {unknown} due_ms is beyond all dates if the flow sleeps for ever */
const due_text = due_ms => typeof due_ms === "number" && new Date(due_ms).toJSON() ? `due ${clock_text(due_ms)}` : "never due";

/**
 * Maps the times of the steps to places from 0 to 100. The gap between two times grows with the logarithm of its length:
 * on a linear scale, a sleep of a month would squeeze all other steps into one pixel.
 * @param {Step[]} steps
 * @returns {Map<number | null, number>} null stands for the end of an open step
 */
function places_of(steps) {
  const times = [...new Set(steps.flatMap(each => [each.begun_ms, each.ended_ms ?? each.begun_ms]))].sort((a, b) => a - b);
  const sums = d3.cumsum(times, (time, i) => i && Math.log1p(time - times[i - 1]));
  // Open steps get a fixed tail, as the clock of the browser may differ from that of the node.
  const tail = steps.some(each => each.ended_ms === null) ? Math.max(Math.log1p(hour_ms), sums.at(-1) / 4) : 0;
  return new Map(times.map((time, i) => [time, 100 * sums[i] / (sums.at(-1) + tail || 1)])).set(null, 100);
}

/**
 * @param {Step[]} steps
 * @param {boolean} has_ended whether the flow waits for nothing any more
 */
export function time_line(steps, has_ended) {
  const places = places_of(steps);
  return table(["Step", "Begun", "Took", "Time line"], steps.map(({number, sort, text, begun_ms, ended_ms, due_ms, cancelled_ms, refusal}) => {
    const is_open = ended_ms === null, is_refused = refusal !== undefined;
    const bar = make("div", {class: "flow-bar", "data-state": is_open ? has_ended ? "left" : "open" : is_refused ? "refused" : "done"});
    bar.style.marginLeft = `${places.get(begun_ms)}%`;
    bar.style.width = `${Math.max(0, places.get(ended_ms) - places.get(begun_ms))}%`;
    const name = make("div", {}, make("span", {class: "soft"}, `${number} `), text,
      is_open && !has_ended && sort === "sleep" && make("span", {class: "soft"}, ` ${due_text(due_ms)}`),
      cancelled_ms !== undefined && make("span", {class: "soft"}, " (cancelled)"),
      is_refused && make("div", {class: "bad"}, `refused: ${shortened(refusal, entry_text_max)}`));
    return [name, clock_text(begun_ms), is_open ? has_ended ? "left open" : "open" : length_text(ended_ms - begun_ms), bar];
  }));
}
