// SPDX-License-Identifier: BSD-3-Clause
// The overview of durable actors: the shards as a picture, the busiest actors and the kinds.
import {at, link_to_actor, note, redraw_unless_held, table} from "./durable_elements.js";
import {make, redraw, tile} from "./elements.js";
import {count_text, several} from "./text.js";

/**
 * @typedef {{shard: number, worker?: string | null, elsewhere?: boolean, epoch: number, loaded: number,
 * turns: number, messages: number, tasks: number, dead_letters: number, flows?: number, stuck_flows?: number}} Shard
 * @typedef {Shard & {rate: number, backlog: number}} MeasuredShard `rate` is in turns a second
 * @typedef {import("./durable_elements.js").ActorName & {turns: number}} BusyActor
 * @typedef {{kinds: import("./durable_kind.js").Kind[], shards: Shard[], busiest: BusyActor[]}} Overview
 */

const busy_rate = 10, hot_rate = 100, long_backlog = 100; // the legend names them, too
const named_max = 8; // shards in one sentence
const compared_ms_max = 10_000; // an older answer says nothing about the activity now

/** @type {{shards: Shard[], ms: number}} */
let before = {shards: [], ms: -Infinity};

/**
 * Compares the shards with those of the call before. The rates are NaN if there are none to compare with.
 * @param {Shard[]} shards
 * @returns {MeasuredShard[]}
 */
function measure(shards) {
  const ms = performance.now(), passed_ms = ms - before.ms;
  const earlier = passed_ms < compared_ms_max ? before.shards : [];
  before = {shards, ms};
  // The turns begin at 0 again when the node restarts.
  return shards.map((each, i) => ({...each, backlog: each.messages + each.tasks,
    rate: Math.max(0, each.turns - earlier[i]?.turns) * 1000 / passed_ms}));
}

/** @param {number} rate */
const rate_text = rate => Number.isNaN(rate) ? ".." : count_text(Math.round(rate));

/** @param {MeasuredShard} shard */
function classes_of({epoch, elsewhere, rate, backlog}) {
  if (!epoch)
    return elsewhere ? "shard elsewhere" : "shard no-lease";
  return ["shard", rate >= hot_rate ? "hot" : rate >= busy_rate ? "busy" : rate > 0 && "calm",
    backlog >= long_backlog ? "long-backlog" : backlog > 0 && "backlog"].filter(Boolean).join(" ");
}

/** @param {MeasuredShard} shard */
function tooltip_of({shard, worker, elsewhere, epoch, rate, loaded, messages, tasks, dead_letters}) {
  if (!epoch)
    return `Shard ${shard}: ${elsewhere ? `on ${worker}` : "no lease"}`;
  return [`Shard ${shard}`, `turns a second: ${rate_text(rate)}`, `${several(loaded, "actor")} loaded`,
    `${several(messages, "message")} and ${several(tasks, "task")} waiting`, several(dead_letters, "dead letter")].join("\n");
}

/** @param {(string | number)[]} names */
function first_of(names) {
  return names.slice(0, named_max).join(", ") + (names.length > named_max ? ` and ${names.length - named_max} more` : "");
}

/** @param {MeasuredShard[]} shards */
function draw_shards(shards) {
  // The squares stay, so that a tooltip can be read while the numbers change.
  d3.select(at("shards")).selectAll("span").data(shards).join("span").attr("class", classes_of).attr("title", tooltip_of);
  const no_lease = first_of(shards.filter(each => !each.epoch && !each.elsewhere).map(each => each.shard));
  const elsewhere = shards.filter(each => !each.epoch && each.elsewhere).length;
  const backlogs = first_of(shards.filter(each => each.backlog).sort((a, b) => b.backlog - a.backlog)
    .map(each => `${each.shard}\u00a0(${count_text(each.backlog)})`));
  redraw_unless_held(at("shards-text"), [no_lease, backlogs, elsewhere], () => [
    elsewhere > 0 && note(`${several(elsewhere, "shard")} on other workers: these are pale, and not counted here.`),
    no_lease ? make("p", {class: "bad"}, `Shards without a lease: ${no_lease}. Their stored actors cannot answer.`)
      : note(elsewhere ? "All others have a lease." : "All shards have a lease."),
    note(backlogs ? `Shards with a backlog: ${backlogs}.` : "No message or task waits.")]);
}

/**
 * @param {MeasuredShard[]} shards
 * @param {Overview["kinds"]} kinds
 */
function draw_tiles(shards, kinds) {
  /** @param {"rate" | "loaded" | "messages" | "tasks" | "dead_letters" | "flows" | "stuck_flows"} field */
  const sum = field => shards.reduce((total, each) => total + (each[field] ?? 0), 0);
  const tiles = [["turns a second", rate_text(sum("rate"))], ["actors loaded", count_text(sum("loaded"))],
    ["messages waiting", count_text(sum("messages"))], ["tasks waiting", count_text(sum("tasks"))],
    ["dead letters", count_text(sum("dead_letters")), sum("dead_letters") ? "bad" : ""]];
  if (sum("flows") || kinds.some(each => each.flows))
    tiles.push(["open flows", count_text(sum("flows"))], ["stuck flows", count_text(sum("stuck_flows")), sum("stuck_flows") ? "bad" : ""]);
  redraw_unless_held(at("tiles"), tiles, () => tiles.map(([name, value, state]) => tile(name, value, state)));
}

/** @param {Overview} overview */
export function draw({kinds, shards, busiest}) {
  const measured = measure(shards);
  draw_tiles(measured, kinds);
  const has_stuck = shards.some(each => each.stuck_flows);
  redraw_unless_held(at("troubles"), [kinds, has_stuck], () => kinds.flatMap(({name, trouble, flows}) => [
    trouble && make("p", {class: "bad"}, `The kind ${name}: ${trouble}`),
    has_stuck && flows && make("p", {}, make("a", {href: `#/durable/${name}?stuck=true`}, `Look for stuck flows of the kind ${name}`))]));
  draw_shards(measured);
  redraw_unless_held(at("busiest"), busiest, () => busiest.length
    ? [table(["Actor", "Turns"], busiest.map(each => [link_to_actor(each), count_text(each.turns)])), note("Since each actor was loaded.")]
    : note("No actor has had a turn lately."));
  redraw(at("kinds"), kinds, () => table(["Kind", "Version", "Lives", "Messages"], kinds.map(({name, version, stored, messages}) => [
    make("a", {href: `#/durable/${name}`}, name), String(version), stored ? "in the store" : "in memory",
    messages.map(each => each.name).join(", ")])));
}
