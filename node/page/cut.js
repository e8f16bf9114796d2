// SPDX-License-Identifier: BSD-3-Clause
// The space-time diagram of a snapshot: a line for each node, time from left to right. The cut connects the points where
// the nodes saved their states. Messages in flight cross it.
import {colour_of, duration_text} from "./text.js";
const d3 = window.d3;

/** Rows of the table. More take long to draw, and nobody reads them. The diagram adds as many samples of the rest. */
export const messages_max = 500;
const thick_max = 50; // more messages get thin arrows
const untimed_length = 18; // frames carry no time, so their arrows begin so many pixels before the cut
const names_width = 74, margin = 12, top = 30;
const row_height = 30, dense_row_height = 18, dense = 24; // more nodes than this get the lower rows
const before_max = 0.6; // what was sent long before is cut off at this share of the time in which the nodes saved

const svg = d3.select("#cut-diagram");
const back = svg.append("g"), arrows = svg.append("g"), front = svg.append("g");
let snapshot;

function arrow([x1, y1], [x2, y2]) {
  const back_to = Math.atan2(y1 - y2, x1 - x2);
  const tip = turn => `${(x2 + 7 * Math.cos(back_to + turn)).toFixed(1)} ${(y2 + 7 * Math.sin(back_to + turn)).toFixed(1)}`;
  const end = `${x2.toFixed(1)} ${y2.toFixed(1)}`;
  return `M${x1.toFixed(1)} ${y1.toFixed(1)}L${end}M${tip(0.4)}L${end}L${tip(-0.4)}`;
}

function scales(nodes, width) {
  const saved = d3.extent(nodes, each => each.recorded_us);
  const last = d3.max([...nodes.map(each => each.done_us), ...snapshot.messages.map(each => each.received_us), saved[1] + 1]);
  const first = d3.min([...snapshot.messages.map(each => each.sent_us), saved[0]]);
  const from = Math.max(first, saved[0] - before_max * (last - saved[0]));
  const x = d3.scaleLinear().domain([from - 0.03 * (last - from), last]).range([names_width, width - margin]).clamp(true);
  const high = nodes.length > dense ? dense_row_height : row_height;
  const rows = new Map(nodes.map((each, i) => [each.node, top + (i + 0.5) * high]));
  return {x, rows, height: top + nodes.length * high + 6};
}

function draw_back(nodes, {x, rows, height}, width) {
  const ticks = x.ticks(Math.max(Math.floor(width / 130), 2));
  back.selectAll("line.grid").data(ticks).join("line").attr("class", "grid").attr("x1", x).attr("x2", x)
    .attr("y1", top - 6).attr("y2", height);
  back.selectAll("text.tick").data(ticks).join("text").attr("class", "tick middle").attr("x", x).attr("y", 14)
    .text(us => us === 0 ? "0" : duration_text(us));
  back.selectAll("line.life").data(nodes).join("line").attr("class", each => `life ${colour_of(each.node)}`)
    .attr("x1", names_width).attr("x2", width - margin)
    .attr("y1", each => rows.get(each.node)).attr("y2", each => rows.get(each.node));
  back.selectAll("text.name").data(nodes).join("text").attr("class", "name").attr("x", 0)
    .attr("y", each => rows.get(each.node) + 4).text(each => each.node);
}

function draw_cut(nodes, {x, rows, height}) {
  const points = nodes.map(each => [x(each.recorded_us), rows.get(each.node)]);
  const ends = points.length ? [[points[0][0], top - 6], ...points, [points.at(-1)[0], height]] : [];
  const area = ends.length ? [[names_width, top - 6], ...ends, [names_width, height]] : [];
  back.selectAll("path.saved").data([area])
    .join(enter => enter.insert("path", ":first-child").attr("class", "saved")).attr("d", d3.line());
  front.selectAll("path.cut").data([ends]).join("path").attr("class", "cut").attr("d", d3.line());
  front.selectAll("circle").data(nodes).join(enter => enter.append("circle").attr("r", 4.5).call(each => each.append("title")))
    .attr("class", each => colour_of(each.node))
    .attr("cx", each => x(each.recorded_us)).attr("cy", each => rows.get(each.node))
    .select("title").text(each => `${each.node} saved its state after ${duration_text(each.recorded_us)}`);
}

// Every node sends markers to its peers. The first one to reach each node is drawn stronger.
function draw_arrows(nodes, {x, rows}) {
  const known = each => rows.has(each.from) && rows.has(each.to) && Number.isFinite(each.received_us);
  const start = each => Math.max(names_width, x(each.sent_us) - (each.lane ? untimed_length : 0));
  const line = each => arrow([start(each), rows.get(each.from)], [x(each.received_us), rows.get(each.to)]);
  const first = new Map();
  for (const each of snapshot.markers.filter(known))
    if (!(first.get(each.to)?.received_us <= each.received_us))
      first.set(each.to, each);
  const text = (each, what) => `${what} from ${each.from} to ${each.to}: sent ${
    each.lane ? "before the cut" : `after ${duration_text(each.sent_us)}`}, arrived after ${duration_text(each.received_us)}`;
  const draw_all = (name, data, title) => arrows.selectAll(`path.${name}`).data(data)
    .join(enter => enter.append("path").call(path => path.append("title"))).attr("d", line).attr("class", name)
    .call(path => path.select("title").text(title));
  draw_all("marker", snapshot.markers.filter(known), each => text(each, "Marker"))
    .classed("first", each => first.get(each.to) === each && each.to !== nodes[0].node);
  const step = Math.ceil(snapshot.messages.length / messages_max);
  const drawn = snapshot.messages.filter((each, i) => known(each) && (i < messages_max || i % step === 0));
  svg.classed("crowded", drawn.length > thick_max);
  draw_all("message", drawn, each => `${text(each, each.text)} (${each.service})`).raise();
}

/** Draws the diagram. The nodes stand in the order in which they saved their states. */
export function draw(new_snapshot) {
  snapshot = new_snapshot;
  const width = svg.node().parentNode.clientWidth - 2 * parseFloat(getComputedStyle(svg.node().parentNode).paddingLeft);
  if (!(width > names_width))
    return;
  const nodes = snapshot.participants.filter(each => Number.isFinite(each.recorded_us)).sort((a, b) => a.recorded_us - b.recorded_us);
  const place = scales(nodes, width);
  svg.attr("viewBox", `0 0 ${width} ${place.height}`).attr("width", width).attr("height", place.height);
  draw_back(nodes, place, width);
  draw_arrows(nodes, place);
  draw_cut(nodes, place);
}

/** Highlights the message with this number, or none. */
export function mark(number) {
  arrows.selectAll("path.message").classed("marked", each => each === snapshot.messages[number]);
  svg.classed("marking", number !== undefined);
}

new ResizeObserver(() => snapshot && draw(snapshot)).observe(svg.node().parentNode);
