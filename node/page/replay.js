// SPDX-License-Identifier: BSD-3-Clause
// Shows recent traces in the network diagram, one after the other and slowed down: each message that went from node to
// node is a dot on its way.
import {load} from "./api.js";
import {make} from "./elements.js";
import {colour_of, count_text, duration_text} from "./text.js";
const d3 = window.d3;

const spans_max = 300; // larger traces are loaded only if the user opens them
const show_ms = 2600, rest_ms = 1200;
const names_max = 8; // more messages fly without their names

const caption = document.getElementById("replay-caption"), toggle = document.getElementById("replay-toggle");
let playing = !matchMedia("(prefers-reduced-motion: reduce)").matches;
let busy_until = 0;
let last = {}; // trace that was shown last

/** The messages of a trace that went from one node to another. */
export function hops(spans) {
  const by_id = new Map(spans.map(each => [each.id, each]));
  const found = [];
  for (const span of spans) {
    const parent = by_id.get(span.parent), arrives = span.begun_us - span.queue_us;
    if (parent && !parent.story && parent.node !== span.node) {
      const done = parent.begun_us + parent.us;
      found.push({name: span.name, from: parent.node, to: span.node, leaves: done < arrives ? done : parent.begun_us, arrives});
    } else if (span.failed && span.attributes.peer)
      found.push({name: span.name, from: span.node, to: span.attributes.peer, leaves: span.begun_us,
                  arrives: span.begun_us + span.us, lost: true});
  }
  return found.filter(each => each.arrives >= each.leaves);
}

function fly(layer, place_of, ways) {
  const begun = d3.min(ways, each => each.leaves), ended = d3.max(ways, each => each.arrives);
  const scale = d3.scaleLinear([begun, Math.max(ended, begun + 1)], [0, show_ms]);
  const timer = d3.timer(elapsed => {
    const under_way = ways.filter(each => scale(each.leaves) <= elapsed && elapsed <= scale(each.arrives) + 1);
    const dots = layer.selectAll("g").data(playing ? under_way : [], each => ways.indexOf(each)).join(enter => {
      const dot = enter.append("g").attr("class", each => `flying ${colour_of(each.from)} ${each.lost ? "lost" : ""}`);
      dot.append("circle").attr("r", 5);
      if (ways.length <= names_max)
        dot.append("text").attr("class", "label").attr("x", 9).attr("y", 4).text(each => each.name);
      return dot;
    });
    dots.attr("transform", each => {
      const from = place_of(each.from), to = place_of(each.to);
      // What is lost does not arrive.
      const done = (elapsed - scale(each.leaves)) / Math.max(scale(each.arrives) - scale(each.leaves), 1) * (each.lost ? 0.6 : 1);
      return from && to ? `translate(${from.x + done * (to.x - from.x)} ${from.y + done * (to.y - from.y)})` : "translate(-99)";
    });
    if (elapsed > show_ms + 50 || !playing) {
      layer.selectAll("g").remove();
      timer.stop();
    }
  });
}

/** Loads and shows the latest trace, if the one before has ended. */
export async function play_latest(layer, place_of) {
  toggle.textContent = playing ? "Pause" : "Play";
  if (!playing || Date.now() < busy_until)
    return;
  const {traces} = await load("trace?limit=20");
  const fresh = traces.filter(each => each.spans <= spans_max && each.spans > 1 && each.id !== last.id);
  // Rare messages would never be seen among many others.
  const next = fresh.find(each => each.name !== last.name) ?? fresh[0];
  if (!next)
    return;
  const ways = hops((await load(`trace/${next.id}?local=true`)).spans);
  last = next;
  if (!ways.length)
    return;
  busy_until = Date.now() + show_ms + rest_ms;
  const slower = Math.round(1000 * show_ms / Math.max(next.us, 1));
  caption.replaceChildren("Now showing ", make("a", {href: `#/traces/${next.id}`}, next.name), ` from ${next.node}, which took ${
    duration_text(next.us)}${slower > 1 ? `, ${count_text(slower)} times slower` : ""}.`);
  fly(layer, place_of, ways);
}

toggle.addEventListener("click", () => {
  playing = !playing;
  busy_until = 0;
  toggle.textContent = playing ? "Pause" : "Play";
});
