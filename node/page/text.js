// SPDX-License-Identifier: BSD-3-Clause
// Numbers, times and names as people read them, and the colour of each node. Pure but for the colours.

function three_digits(value) {
  return String(Number(value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)));
}

/** 1532 becomes "1.53 ms". */
export function duration_text(us) {
  if (!Number.isFinite(us))
    return "";
  if (us < 0)
    return "-" + duration_text(-us);
  if (us < 999.5)
    return `${three_digits(us)} µs`;
  if (us < 999_500)
    return `${three_digits(us / 1000)} ms`;
  if (us < 120e6)
    return `${three_digits(us / 1e6)} s`;
  return `${Math.round(us / 60e6)} min`;
}

/** 1536 becomes "1.5 KiB". */
export function size_text(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${three_digits(bytes / 1024 ** unit)} ${units[unit]}`;
}

/** (1, 3) becomes "33%". Only the whole is 100%. */
export function share_text(part, whole) {
  return `${Math.floor(100 * part / whole)}%`;
}

export function count_text(value) {
  return Number(value).toLocaleString("en");
}

/** (2, "step") becomes "2 steps". */
export function several(value, what) {
  return `${count_text(value)} ${what}${value === 1 ? "" : "s"}`;
}

/** The time of day, with the date if it was not today. The times of the laboratory count from the start of a run. */
export function clock_text(unix_ms) {
  if (unix_ms >= 0 && unix_ms < 1e10)
    return `${(unix_ms / 1000).toFixed(3)} s`;
  const at = new Date(unix_ms);
  const time = at.toLocaleTimeString("en-GB") + "." + String(at.getMilliseconds()).padStart(3, "0");
  return at.toDateString() === new Date().toDateString() ? time : `${at.toLocaleDateString("en-CA")} ${time}`;
}

/** "i:8f4e12/services/echo/echo" becomes "echo"; an actor for a peer keeps the name above it: "peers/i:0a1b2c". */
export function short_actor(actor) {
  const parts = actor.split("/");
  const last = parts.at(-1);
  return parts.length > 2 && /^\w+:/.test(last) ? `${parts.at(-2)}/${last}` : last;
}

/** The path of an actor below its node. */
export function path_of(actor) {
  return actor.slice(actor.indexOf("/") + 1 || actor.length);
}

// Ten colours can be told apart. The first nodes get one each, and so the same in all views.
const colours = 10;
const colour_numbers = new Map();

/** The CSS class that sets --colour to the colour of this node. */
export function colour_of(node) {
  if (!colour_numbers.has(node))
    colour_numbers.set(node, colour_numbers.size % colours + 1);
  return `k${colour_numbers.get(node)}`;
}
